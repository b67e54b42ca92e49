/**
 * Canonical JSON: objects have sorted keys, so equal values have equal texts. The state stores,
 * compares and hashes these texts. Numbers keep their digits, so 1 and 1.0 differ.
 */
import { compareKeys } from "./canonical-text.js";
import { ExactNumber } from "./exact-number.js";
import { entriesOf, isLongerThan, keysOf, objectOf, smallJsonLength } from "./large-json.js";
import { sortSteps } from "./sorted.js";
import { filterSteps, type Steps } from "./steps.js";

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

const charactersPerStepCount = 512;

/** Like {@link canonicalJson}, for a value that may be large. */
export function* canonicalJsonSteps(value: unknown, depthMax: number): Steps<string | undefined> {
  if (!isLarge(value)) return canonicalJson(value, depthMax);
  if (depthMax === 0) return undefined;
  if (Array.isArray(value)) {
    const items = yield* joinedTexts(value.length, (at) =>
      canonicalJsonSteps(value[at] ?? null, depthMax - 1),
    );
    return items === undefined ? undefined : `[${items}]`;
  }
  const present = yield* filterSteps(keysOf(value), (key) => value[key] !== undefined);
  const keys = yield* sortSteps(present, compareKeys);
  const members = yield* joinedTexts(keys.length, function* (at) {
    const key = keys[at] ?? "";
    const text = yield* canonicalJsonSteps(value[key], depthMax - 1);
    return text === undefined ? undefined : `${JSON.stringify(key)}:${text}`;
  });
  return members === undefined ? undefined : `{${members}}`;
}

/** Returns undefined if one of the texts is undefined. */
function* joinedTexts(
  count: number,
  textAt: (position: number) => Steps<string | undefined>,
): Steps<string | undefined> {
  const runs: string[] = [];
  let run: string[] = [];
  let runLength = 0;
  for (let at = 0; at < count; at += 1) {
    const text = yield* textAt(at);
    if (text === undefined) return undefined;
    run.push(text);
    runLength += text.length;
    if (runLength < charactersPerStepCount) continue;
    runs.push(run.join(","));
    [run, runLength] = [[], 0];
    yield;
  }
  return runs.concat(run).join(",");
}

function isLarge(value: unknown): value is JsonObject | unknown[] {
  return (isJsonObject(value) || Array.isArray(value)) && isLongerThan(value, smallJsonLength);
}

export function isDeeper(value: unknown, depthMax: number): boolean {
  if (!isJsonObject(value) && !Array.isArray(value)) return false;
  if (depthMax === 0) return true;
  if (Array.isArray(value)) return value.some((each) => isDeeper(each, depthMax - 1));
  return keysOf(value).some((key) => isDeeper(value[key], depthMax - 1));
}

/** Like {@link isDeeper}, for a value that may be large. */
export function* isDeeperSteps(value: unknown, depthMax: number): Steps<boolean> {
  if (depthMax === 0 || !isLarge(value)) return isDeeper(value, depthMax);
  const members = Array.isArray(value) ? value.entries() : entriesOf(value);
  for (const [, member] of members) {
    if (yield* isDeeperSteps(member, depthMax - 1)) return true;
    yield;
  }
  return false;
}

/** Sorts keys at every level. An object that is already sorted is not copied. */
function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted);
  if (!isJsonObject(value)) return value;
  const keys = Object.keys(value);
  const members = keys.map((key) => sorted(value[key]));
  const isSame = keys.every(
    (key, at) => members[at] === value[key] && (at === 0 || (keys[at - 1] ?? "") < key),
  );
  if (isSame) return value;
  const entries = keys.map((key, at) => [key, members[at]] as const);
  return objectOf(entries.sort((a, b) => (a[0] < b[0] ? -1 : 1)));
}
