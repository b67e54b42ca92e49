/** Builds texts and JSON values that are expensive for their size. */
import { bodyLevelsCountMax } from "../../../src/master/api/limits.js";
import { indexPatternsMax } from "../../../src/common/rest/limits.js";

/** Returns a value whose JSON has at most `bytes` bytes. */
type Shape = (bytes: number) => unknown;

export function listOf<Item>(count: number, item: (position: number) => Item): Item[] {
  return Array.from({ length: Math.floor(count) }, (_, position) => item(position));
}

export function recordOf<Value>(
  count: number,
  entry: (position: number) => readonly [string, Value],
): Record<string, Value> {
  return Object.fromEntries(listOf(count, entry));
}

/** Returns a different word for each position. Up to 1.6 million, it has at most 5 letters. */
export function word(position: number): string {
  return `k${position.toString(36)}`;
}

/** Returns as many items as fit into `bytes` as JSON. */
export function itemsWithin<Item>(bytes: number, item: (position: number) => Item): Item[] {
  const items: Item[] = [];
  for (let left = bytes - 2; ;) {
    const next = item(items.length);
    left -= JSON.stringify(next).length + 1;
    if (left < 0) return items;
    items.push(next);
  }
}

/** Returns an object with as many members as fit into `bytes` as JSON. */
export function membersWithin<Value>(
  bytes: number,
  entry: (position: number) => readonly [string, Value],
): Record<string, Value> {
  const entries: (readonly [string, Value])[] = [];
  for (let left = bytes - 2; ;) {
    const next = entry(entries.length);
    left -= JSON.stringify(next).length - 1;
    if (left < 0) return Object.fromEntries(entries);
    entries.push(next);
  }
}

export function nested(
  levelsCount: number,
  inner: unknown,
  wrap: (one: unknown) => unknown,
): unknown {
  let value = inner;
  for (let level = 0; level < levelsCount; level += 1) value = wrap(value);
  return value;
}

/** Leaves some levels for the objects around a value. */
const levelsCount = bodyLevelsCountMax - 10;

export type ShapeName =
  | `many ${"keys" | "objects" | "items" | "texts"}`
  | "long text"
  | "long list in a text"
  | "dotted key"
  | "deep nesting";

export const valueShapes: Readonly<Record<ShapeName, Shape>> = {
  "many keys": (bytes) => membersWithin(bytes, (at) => [word(at), 1]),
  "many objects": (bytes) => membersWithin(bytes, (at) => [word(at), {}]),
  "many items": (bytes) => itemsWithin(bytes, () => 1),
  "many texts": (bytes) => itemsWithin(bytes, word),
  "long text": (bytes) => "a".repeat(bytes - 2),
  "long list in a text": (bytes) => listOf(bytes / 6 - 1, word).join(","),
  "dotted key": (bytes) => ({ [`${"a.".repeat(bytes / 2 - 10)}a`]: 1 }),
  "deep nesting": (bytes) =>
    membersWithin(bytes, (at) => [word(at), nested(levelsCount, 1, (a) => ({ a }))]),
};

/** Patterns that compare many characters with each name, and then match none. */
export function widePatterns(count: number = indexPatternsMax): string {
  return listOf(count, (at) => `*e*-*${word(at)}!*`).join(",");
}

/** Texts for the path or the query, each with at most `length` characters. */
export const textShapes: Readonly<Record<string, (length: number) => string>> = {
  "long text": (length) => "1".repeat(length),
  "long list": (length) => listOf(length / 5, word).join(","),
  "many patterns": (length) => listOf(length / 7, (at) => `*${word(at)}*`).join(","),
  "many commas": (length) => `${",".repeat(length - 1)}a`,
  "many stars": (length) => `${"*".repeat(length - 2)}!*`,
};
