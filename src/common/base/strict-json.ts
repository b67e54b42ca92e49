/** Parses JSON from a client, and rejects what {@link findJsonFault} rejects. */
import { ExactNumber, parseJson, parseJsonSteps } from "./exact-number.js";
import { findJsonFault, type JsonFault, jsonFaultSteps } from "./json-fault.js";
import { smallJsonLength } from "./large-json.js";
import type { Steps } from "./steps.js";

export interface StrictJson {
  readonly value?: unknown;
  readonly fault?: JsonFault;
}

/** A short text needs no separate check if the parsed value has a key for each colon after a key. */
export function parseStrictJson(text: string, levelsMax: number): StrictJson {
  if (text.length <= smallJsonLength) {
    try {
      const value = parseJson(text);
      if (keysCountOf(value, levelsMax) === colonsCountOf(text)) return { value };
    } catch {
      // The check below describes the fault.
    }
  }
  const fault = findJsonFault(text, levelsMax);
  return fault === undefined ? { value: parseJson(text) } : { fault };
}

/** Like {@link parseStrictJson}, for a text that may be long. */
export function* strictJsonSteps(text: string, levelsMax: number): Steps<StrictJson> {
  if (text.length <= smallJsonLength) return parseStrictJson(text, levelsMax);
  const fault = yield* jsonFaultSteps(text, {
    levelsMax,
    numberLengthMax: Infinity,
    allowsComments: false,
  });
  return fault === undefined ? { value: yield* parseJsonSteps(text) } : { fault };
}

/** Returns NaN if the value is nested too deeply. */
function keysCountOf(value: unknown, levelsMax: number): number {
  if (typeof value !== "object" || value === null || value instanceof ExactNumber) return 0;
  if (levelsMax === 0) return NaN;
  const members: readonly unknown[] = Array.isArray(value) ? value : Object.values(value);
  let count = members === value ? 0 : members.length;
  for (const member of members) count += keysCountOf(member, levelsMax - 1);
  return count;
}

/** Counts the colons after a quote or white space, which is at least the number of keys. */
function colonsCountOf(text: string): number {
  let count = 0;
  for (let at = text.indexOf(":"); at > 0; at = text.indexOf(":", at + 1)) {
    if (text.charCodeAt(at - 1) <= 0x22) count++;
  }
  return count;
}
