/**
 * Finds numbers that a document has several times, as in `[5, 5]`. A column has each of them once,
 * but a sum needs all. So the first such search scans the sources of a segment that has some.
 */
import { parsedSourceOf } from "../../blocks/body.js";
import { NumberList } from "../../blocks/collections.js";
import { byteLengthOf, type Column } from "../../blocks/value-column.js";
import { columnIdOf, indexersOf } from "../../fields/indexers.js";
import type { Key } from "../../fields/keys.js";
import type { Mapping } from "../../fields/mapping.js";
import type { Rule } from "../../fields/rule.js";
import { SourceWalker } from "../../fields/source-walker.js";
import type { Part } from "../../matching/plan.js";

const noRepeats = new Uint32Array();

/** Returns a slot and an ordinal for each repetition. */
export function repeatsOf(part: Part, column: Column, rule: Rule, mapping: Mapping): Uint32Array {
  if (column.head.hasRepeats === false) return noRepeats;
  const load = (): Uint32Array => scan(part, column, rule, mapping);
  return column.bytes.get(`${column.head.values[0]} repeats`, load, byteLengthOf);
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
  for (const { page, firstSlot } of part.marked.segment.pages()) {
    part.checkTime();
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
