/** Inverts the word lists of a text, so that sorts and aggregations can read its words by document. */
import { Buffer } from "node:buffer";
import type { Steps } from "../../../common/base/steps.js";
import { derivingBytesMax } from "../limits.js";
import { invalidValue } from "../request-error.js";
import { SegmentWriter, toTypedSums } from "./bytes.js";
import type { Cost } from "./collections.js";
import type { DerivedColumns } from "./columns-builder.js";
import { SegmentBytes } from "./segment-bytes.js";
import type { Segment } from "./segment.js";
import { bytesPerValue, Column, ValueColumnBuilder } from "./value-column.js";
import { uncachedSlotsOf } from "./word-column.js";

/** @param key Identifies the field and its rules. @throws RequestError if the column is too large */
export function wordValuesOf(
  { segment, checkTime }: { readonly segment: Segment; readonly checkTime: () => void },
  words: Column,
  key: string,
): Column | undefined {
  if (words.head.keysCount * bytesPerValue > derivingBytesMax)
    throw invalidValue("the text has too many words for [fielddata]; use a keyword field");
  const derived = segment.bytes.derived(`words ${key}`, checkTime, (cost) =>
    invert(segment, words, cost),
  );
  return derived.columns.get("");
}

function* invert(segment: Segment, words: Column, cost: Cost): Steps<DerivedColumns> {
  const { slotsCount } = segment.facts;
  const lists: Uint16Array[] = [];
  const ends = new Uint32Array(slotsCount + 1);
  for (let ordinal = 0; ordinal < words.keys.head.count; ordinal++) {
    const slots = uncachedSlotsOf(words, words.keys.entryAt(ordinal));
    for (const slot of slots) ends[slot + 1] = (ends[slot + 1] ?? 0) + 1;
    lists.push(slots);
    yield;
  }
  const ordinals = new Uint32Array(toTypedSums(ends).at(-1) ?? 0);
  for (const [ordinal, slots] of lists.entries()) {
    for (const slot of slots) {
      ordinals[ends[slot] ?? 0] = ordinal;
      ends[slot] = (ends[slot] ?? 0) + 1;
    }
  }
  const keyAt = words.keys.reader("uncached");
  const keys = lists.map((_, ordinal) => keyAt(ordinal));
  const builder = new ValueColumnBuilder(cost);
  for (let slot = 0, at = 0; slot < slotsCount; slot++) {
    for (; at < (ends[slot] ?? 0); at++) builder.add(slot, keys[ordinals[at] ?? 0] ?? "");
    yield;
  }
  const writer = new SegmentWriter();
  const head = builder.write(writer, slotsCount);
  const bytes = SegmentBytes.inMemory(segment.bytes.cache, Buffer.from(writer.written));
  const columns = new Map(head && [["", new Column(bytes, head)]]);
  return { columns, memoryBytes: writer.length };
}
