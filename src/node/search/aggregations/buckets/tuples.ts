/** Joins the keys of several fields into one key, which sorts by the first field first. */
import type { Key } from "../../fields/keys.js";

const end = "\0\0";
const escapedZero = "\0\u0001";

export function appended(tuple: Key, key: Key): Key {
  return tuple + key.replaceAll("\0", escapedZero) + end;
}

export function keysOfTuple(tuple: Key): Key[] {
  const keys = tuple.split(end).slice(0, -1);
  return keys.map((key) => key.replaceAll(escapedZero, "\0"));
}
