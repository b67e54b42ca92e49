/**
 * Reads JSON values that may be large. One call of `Object.entries` or `JSON.stringify` on an object
 * with 100,000 keys blocks the event loop for about 50 ms.
 */
import type { Steps } from "./steps.js";

type Members = Readonly<Record<string, unknown>>;

/** The keys of an object are remembered from this number on. */
export const manyKeysCount = 1_024;
/** JSON of at most this length takes only a few milliseconds to parse, check or write. */
export const smallJsonLength: number = 32 * 1024;

/** Each step resumes the generators of all outer levels, so it must not be too short. */
const stepTextLengthMin = 4_096;
const hugeIndex = 2 ** 30 - 1;
const knownKeys = new WeakMap<object, readonly string[]>();

/** The caller must keep `keys` complete while it adds members to the object. */
export function rememberKeys(object: object, keys: readonly string[]): void {
  knownKeys.set(object, keys);
}

/**
 * Like `Object.keys`, for an object that no longer changes. In a large object, integer keys may be
 * at any position.
 */
export function keysOf(object: object): readonly string[] {
  const keys = knownKeys.get(object) ?? Object.keys(object);
  if (keys.length >= manyKeysCount) knownKeys.set(object, keys);
  return keys;
}

/** Like `Object.entries`, but creates each entry when it is read. */
export function* entriesOf<Value>(
  object: Readonly<Record<string, Value>>,
): Generator<readonly [string, Value], undefined> {
  for (const key of keysOf(object)) yield [key, object[key] as Value];
}

/** Like `Object.fromEntries`. */
export function* objectSteps<Value>(
  entries: Iterable<readonly [string, Value]>,
): Steps<Record<string, Value>> {
  const object: Record<string, Value> = {};
  const keys: string[] = [];
  for (const [key, value] of entries) {
    if (!Object.hasOwn(object, key)) keys.push(key);
    setMember(object, key, value);
    if (keys.length % manyKeysCount === 0) yield;
  }
  if (keys.length >= manyKeysCount) rememberKeys(object, keys);
  return object;
}

/** Like `Object.fromEntries`. Keeps the object small if a client has chosen numeric keys. */
export function objectOf<Value>(
  entries: Iterable<readonly [string, Value]>,
): Record<string, Value> {
  const object: Record<string, Value> = {};
  for (const [key, value] of entries) setMember(object, key, value);
  return object;
}

export function setMember(object: Record<string, unknown>, key: string, value: unknown): void {
  // For the key "1000", V8 would allocate an array of 12 KB, unless the object had a huge index.
  const first = key.charAt(0);
  if (first >= "0" && first <= "9" && !(hugeIndex in object)) {
    object[hugeIndex] = 0;
    Reflect.deleteProperty(object, hugeIndex);
  }
  if (key !== "__proto__") {
    object[key] = value;
    return;
  }
  // An assignment would replace the prototype.
  const property = { value, enumerable: true, writable: true, configurable: true };
  Object.defineProperty(object, key, property);
}

/**
 * True if the JSON of the value is certainly longer than `length`. Reads only that much of the
 * value, and counts each number as one character.
 */
export function isLongerThan(value: unknown, length: number): boolean {
  return remainingLength(value, length) < 0;
}

function remainingLength(value: unknown, length: number): number {
  if (typeof value === "string") return length - value.length - 2;
  let left = length - 1;
  if (!isCollection(value)) return left;
  if (Array.isArray(value)) {
    for (const item of value) {
      if (left < 0) break;
      left = remainingLength(item, left - 1);
    }
    return left;
  }
  for (const key of keysOf(value)) {
    if (left < 0) break;
    left = remainingLength((value as Members)[key], left - key.length - 4);
  }
  return left;
}

/** Like `JSON.stringify`, for a value that was parsed from JSON. */
export function* jsonTextSteps(value: unknown): Steps<string> {
  if (!isCollection(value) || !isLongerThan(value, smallJsonLength)) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${yield* itemsTextSteps(value)}]`;
  let text = "";
  let stepStart = 0;
  for (const key of Object.keys(value)) {
    const member = yield* jsonTextSteps((value as Members)[key]);
    text += `${text === "" ? "" : ","}${JSON.stringify(key)}:${member}`;
    if (text.length - stepStart < stepTextLengthMin) continue;
    stepStart = text.length;
    yield;
  }
  return `{${text}}`;
}

/** Halves the list until each part is small. The text has no brackets. */
function* itemsTextSteps(items: readonly unknown[], from = 0, to = items.length): Steps<string> {
  yield;
  if (to - from === 1) return yield* jsonTextSteps(items[from]);
  const part = to - from <= manyKeysCount && items.slice(from, to);
  if (part && !isLongerThan(part, smallJsonLength)) return JSON.stringify(part).slice(1, -1);
  const middle = (from + to) >> 1;
  const first = yield* itemsTextSteps(items, from, middle);
  return `${first},${yield* itemsTextSteps(items, middle, to)}`;
}

/** True for an array or an object, unless it has its own JSON form, like an `ExactNumber`. */
export function isCollection(value: unknown): value is object {
  if (typeof value !== "object" || value === null) return false;
  return typeof (value as Members)["toJSON"] !== "function";
}

/** Returns the first `length` characters of the JSON of a value, for a message. */
export function jsonStart(value: unknown, length: number): string {
  let text = "";
  const write = (one: unknown): void => {
    if (!isCollection(one)) {
      text += (JSON.stringify(one) as string | undefined) ?? "nothing";
      return;
    }
    const isList = Array.isArray(one);
    let separator = "";
    text += isList ? "[" : "{";
    for (const [key, member] of isList ? one.entries() : entriesOf(one as Members)) {
      if (text.length >= length) return;
      text += isList ? separator : `${separator}${JSON.stringify(key)}:`;
      separator = ",";
      write(member);
    }
    text += isList ? "]" : "}";
  };
  write(value);
  return text.slice(0, length);
}
