/**
 * Canonical JSON: objects have sorted keys, so equal values have equal texts. The state stores,
 * compares and hashes these texts. Numbers keep their digits, so 1 and 1.0 differ.
 */
import { ExactNumber, parseJson } from "./exact-number.js";
import { compareStrings } from "./sorted.js";

export type JsonObject = Readonly<Record<string, unknown>>;

export function isJsonObject(value: unknown): value is JsonObject {
  return (
    typeof value === "object" &&
    value !== null &&
    !Array.isArray(value) &&
    !(value instanceof ExactNumber)
  );
}

/** Returns undefined if the value has more than `depthMax` levels. */
export function canonicalJson(value: unknown, depthMax: number): string | undefined {
  return isDeeper(value, depthMax) ? undefined : JSON.stringify(sorted(value));
}

/** Returns undefined if the text is not canonical, or has more than `depthMax` levels. */
export function parseCanonical(text: string, depthMax: number): JsonObject | undefined {
  const value = parse(text);
  return isJsonObject(value) && canonicalJson(value, depthMax) === text ? value : undefined;
}

function parse(text: string): unknown {
  try {
    return parseJson(text);
  } catch {
    return undefined;
  }
}

function isDeeper(value: unknown, depthMax: number): boolean {
  if (!isJsonObject(value) && !Array.isArray(value)) return false;
  if (depthMax === 0) return true;
  return Object.values(value).some((each) => isDeeper(each, depthMax - 1));
}

/** Sorts keys at every level, with `Object.fromEntries` so that a key `__proto__` is kept. */
function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted);
  if (!isJsonObject(value)) return value;
  const entries = Object.entries(value).sort(([a], [b]) => compareStrings(a, b));
  return Object.fromEntries(entries.map(([key, each]) => [key, sorted(each)]));
}
