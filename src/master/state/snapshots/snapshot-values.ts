/**
 * Checks that keep the records of snapshots small and readable for all members. The API checks the
 * meaning of the values.
 */
import type { Codec } from "../../../common/model/codec.js";
import { limits } from "../../../common/model/limits.js";
import type { Rejection } from "../outcome.js";
import { invalid, wordProblem } from "../validation.js";
import { introducedBy, type Versioned } from "../versions.js";

export const snapshotsGate: (state: Versioned) => Rejection | undefined = introducedBy(
  "snapshots",
  "using snapshots",
);

export function nameProblem(
  kind: "repository" | "snapshot" | "policy",
  name: string,
): Rejection | undefined {
  return wordProblem(`${kind} name`, name, limits.snapshotNameLengthMax);
}

export function snapshotIdProblem(id: string): Rejection | undefined {
  return keyPartProblem("snapshot ID", id);
}

/** Checks an ID that becomes a part of keys in the repository. */
export function keyPartProblem(label: string, id: string): Rejection | undefined {
  if (/^[\w-]*$/.test(id)) return wordProblem(label, id, limits.uuidLengthMax);
  return invalid(label, "must consist of letters, digits, [_] and [-]");
}

/** Checks all numbers of `value`, and its total length. */
export function storedValueProblem<T>(
  label: string,
  codec: Codec<T>,
  value: T,
): Rejection | undefined {
  const text = codec.text(value);
  if (text.length > limits.snapshotSpecLengthMax) {
    const max = String(limits.snapshotSpecLengthMax);
    return invalid(label, `has ${String(text.length)} characters as JSON; use at most ${max}`);
  }
  if (codec.parse(text) !== undefined) return undefined;
  const max = String(Number.MAX_SAFE_INTEGER);
  return invalid(label, `has an invalid number; use integers from 0 to ${max}`);
}
