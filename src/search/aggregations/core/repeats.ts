/**
 * Finds numbers that a document has several times, as in `[5, 5]`. A column has each of them once,
 * but a sum needs all. So the first such search on a segment scans its sources for arrays.
 */
import { Buffer } from "node:buffer";
import { parsedSourceOf } from "../../blocks/body.js";
import { NumberList } from "../../blocks/collections.js";
import type { Page } from "../../blocks/page.js";
import type { Segment } from "../../blocks/segment.js";
import { byteLengthOf, type Column } from "../../blocks/value-column.js";
import { columnIdOf, indexersOf } from "../../fields/indexers.js";
import type { Key } from "../../fields/keys.js";
import { isWithin, type Mapping } from "../../fields/mapping.js";
import type { Rule } from "../../fields/rule.js";
import { SourceWalker } from "../../fields/source-walker.js";
import type { Part } from "../../matching/plan.js";

/** The starts of the stored columns without repeats. A full cache must not cause another scan. */
const plainColumns = new WeakMap<Segment, Set<number>>();
const noRepeats = new Uint32Array();

/** Returns a slot and an ordinal for each repetition. */
export function repeatsOf(part: Part, column: Column, rule: Rule, mapping: Mapping): Uint32Array {
  const { segment } = part.marked;
  const [start] = column.head.values;
  const isStored = column.bytes === segment.bytes;
  const plain = plainColumns.get(segment) ?? new Set();
  if (isStored && plain.has(start)) return noRepeats;
  const load = (): Uint32Array => scan(part, column, rule, mapping);
  const repeats = column.bytes.get(`${start} repeats`, load, byteLengthOf);
  if (isStored && repeats.length === 0) plainColumns.set(segment, plain.add(start));
  return repeats;
}

function scan(part: Part, column: Column, rule: Rule, mapping: Mapping): Uint32Array {
  const repeats = new NumberList();
  const seen = new Set<Key>();
  let slot = 0;
  const walker = keysWalkerOf(rule, mapping, (key) => {
    const ordinal = seen.has(key) ? column.keys.ordinalOf(key) : undefined;
    seen.add(key);
    if (ordinal === undefined) return;
    repeats.push(slot);
    repeats.push(ordinal);
  });
  const mayRepeat = quickTestOf(rule, mapping);
  for (const { page, firstSlot } of part.marked.segment.pages()) {
    part.checkTime();
    if (!mayRepeat(bodiesTextOf(page))) continue;
    for (const [at, { body }] of page.documents().entries()) {
      slot = firstSlot + at;
      seen.clear();
      if (body !== undefined) walker.walk(parsedSourceOf(body));
    }
  }
  return repeats.values.slice();
}

function keysWalkerOf(rule: Rule, mapping: Mapping, use: (key: Key) => void): SourceWalker {
  return new SourceWalker(mapping, (path, shape) => {
    const indexers = indexersOf(mapping, path, shape).filter(
      ({ column }) => columnIdOf(column) === columnIdOf(rule),
    );
    return (value, source) => {
      for (const { convert } of indexers) {
        const key = convert(value, source);
        if (typeof key === "string") use(key);
      }
    };
  });
}

/** The bodies of a page follow each other in one buffer. */
function bodiesTextOf(page: Page): string {
  const hasBody = (_: number, at: number): boolean => !page.isMarkerAt(at);
  const positions = [page.numbers.findIndex(hasBody), page.numbers.findLastIndex(hasBody)];
  const [first, last] = positions.map((at) => (at < 0 ? undefined : page.documentAt(at).body));
  if (first === undefined || last === undefined) return "";
  const length = last.byteOffset + last.length - first.byteOffset;
  return Buffer.from(first.buffer, first.byteOffset, length).toString("latin1");
}

/**
 * The test is false if no source in a text can have several values. That needs `copy_to`, an array
 * on the path, or two spellings of it, as in `{"a.b": 1, "a": {"b": 1}}`. Escapes can hide a name.
 */
function quickTestOf({ name }: Rule, mapping: Mapping): (text: string) => boolean {
  const targets = mapping.copied.flatMap(({ copyTargets }) => copyTargets);
  if (/[^\w@.-]/.test(name) || targets.some((target) => isWithin(name, target))) return () => true;
  const names = name.split(".");
  const array = new RegExp(`(?:${names.join("|")})"\\s*(?:/|:\\s*[[/])`);
  const pairs = names.slice(1).map((inner, at) => [`${names[at]}.${inner}`, `${names[at]}"`]);
  return (text) =>
    (text.includes("[") && array.test(text)) ||
    (text.includes("\\u00") && /\\u00(?:2[de]|3\d|[4-7])/i.test(text)) ||
    pairs.some((spellings) => spellings.every((one) => text.includes(one)));
}
