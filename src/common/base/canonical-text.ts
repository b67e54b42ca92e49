/**
 * Checks that a text is canonical JSON (canonical-json.ts) without building its values. The state
 * machine checks texts of up to 1 MiB in one step, and it reads only some of their members.
 */
import { parseJson } from "./exact-number.js";
import { lastResult } from "./last-result.js";
import { compareStrings } from "./sorted.js";

const invalid = -1;
const scalar = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?|true|false|null/y;
/** Characters that JSON never escapes. */
const plainCharacters = /[ !#-[\]-\ud7ff\ue000-\uffff]*/y;
/** A command is validated and then applied, and both read its text. */
const lastMembers = lastResult<ReadonlyMap<string, string> | undefined>();
const arrayIndexMax = 2 ** 32 - 2;

/**
 * Returns the text of each member of an object, by key. Returns undefined if the text is not the
 * canonical JSON of an object, or has more than `depthMax` levels.
 */
export function canonicalMembers(
  text: string,
  depthMax: number,
): ReadonlyMap<string, string> | undefined {
  return lastMembers([text, depthMax], () => {
    const members = new Map<string, string>();
    const isValid = text.startsWith("{") && objectEnd(text, 0, depthMax, members) === text.length;
    return isValid ? members : undefined;
  });
}

/** Parses those of the members that have one of the `keys`. */
export function parsedMembers(
  members: ReadonlyMap<string, string>,
  keys: readonly string[],
): Readonly<Record<string, unknown>> {
  const wanted = keys.filter((key) => members.has(key));
  return Object.fromEntries(wanted.map((key) => [key, parseJson(members.get(key) ?? "")]));
}

/** The reverse of {@link canonicalMembers}. */
export function joinedMembers(members: ReadonlyMap<string, string>): string {
  const sorted = [...members].sort((a, b) => compareKeys(a[0], b[0]));
  return `{${sorted.map(([key, text]) => `${JSON.stringify(key)}:${text}`).join(",")}}`;
}

/** The order of keys in canonical JSON. JavaScript puts array indices before all other keys. */
export function compareKeys(a: string, b: string): number {
  const isIndex = isArrayIndex(a);
  if (isIndex !== isArrayIndex(b)) return isIndex ? -1 : 1;
  return isIndex ? Number(a) - Number(b) : compareStrings(a, b);
}

function isArrayIndex(key: string): boolean {
  return key.charCodeAt(0) <= 0x39 && /^(?:0|[1-9]\d*)$/.test(key) && Number(key) <= arrayIndexMax;
}

/** Like the functions below, returns the position after the value at `start`, or `invalid`. */
function valueEnd(text: string, start: number, depthMax: number): number {
  switch (text[start]) {
    case '"':
      return stringEnd(text, start);
    case "{":
      return objectEnd(text, start, depthMax);
    case "[":
      return arrayEnd(text, start, depthMax);
    default:
      scalar.lastIndex = start;
      return scalar.test(text) ? scalar.lastIndex : invalid;
  }
}

function objectEnd(
  text: string,
  start: number,
  depthMax: number,
  members?: Map<string, string>,
): number {
  if (depthMax === 0) return invalid;
  if (text[start + 1] === "}") return start + 2;
  let previous: string | undefined;
  for (let at = start + 1; ;) {
    const keyEnd = text[at] === '"' ? stringEnd(text, at) : invalid;
    if (text[keyEnd] !== ":") return invalid;
    const written = text.slice(at + 1, keyEnd - 1);
    const key = written.includes("\\") ? (JSON.parse(`"${written}"`) as string) : written;
    if (previous !== undefined && compareKeys(previous, key) >= 0) return invalid;
    previous = key;
    const end = valueEnd(text, keyEnd + 1, depthMax - 1);
    members?.set(key, text.slice(keyEnd + 1, end));
    if (text[end] !== ",") return text[end] === "}" ? end + 1 : invalid;
    at = end + 1;
  }
}

function arrayEnd(text: string, start: number, depthMax: number): number {
  if (depthMax === 0) return invalid;
  if (text[start + 1] === "]") return start + 2;
  for (let at = start + 1; ;) {
    const end = valueEnd(text, at, depthMax - 1);
    if (text[end] !== ",") return text[end] === "]" ? end + 1 : invalid;
    at = end + 1;
  }
}

function stringEnd(text: string, start: number): number {
  plainCharacters.lastIndex = start + 1;
  plainCharacters.test(text);
  let end = plainCharacters.lastIndex;
  if (text[end] === '"') return end + 1;
  while (end < text.length && text[end] !== '"') end += text[end] === "\\" ? 2 : 1;
  return isCanonical(text.slice(start, end + 1)) ? end + 1 : invalid;
}

function isCanonical(quoted: string): boolean {
  try {
    return JSON.stringify(JSON.parse(quoted)) === quoted;
  } catch {
    return false;
  }
}
