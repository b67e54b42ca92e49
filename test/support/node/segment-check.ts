/** Compares a segment, which can have copied columns, with a build from its sources. */
import { deepStrictEqual, ok } from "node:assert";
import { assertDefined } from "../../../src/common/base/assert.js";
import { bufferOf } from "../../../src/node/search/blocks/bytes.js";
import { valuesIn, wordsIn } from "../../../src/node/search/blocks/copied-columns.js";
import type { StoredColumn } from "../../../src/node/search/blocks/fields-builder.js";
import { MarkedSegment } from "../../../src/node/search/blocks/marked-segment.js";
import { PartCache } from "../../../src/node/search/blocks/part-cache.js";
import {
  type BuiltSegment,
  buildSegment,
} from "../../../src/node/search/blocks/segment-builder.js";
import { SegmentBytes } from "../../../src/node/search/blocks/segment-bytes.js";
import { pathsOf } from "../../../src/node/search/blocks/segment-paths.js";
import { Segment } from "../../../src/node/search/blocks/segment.js";
import { Column, dictionaryOf } from "../../../src/node/search/blocks/value-column.js";
import type { Mapping } from "../../../src/node/search/fields/mapping.js";
import type { BlockSizes } from "../../../src/node/search/limits.js";

/**
 * Also fails if the segment far exceeds the limit of memory.
 * @throws AssertionError
 */
export function checkAgainstSources(
  built: BuiltSegment,
  mapping: Mapping,
  sizes: BlockSizes,
): void {
  const segment = segmentOf(built);
  const pages = new MarkedSegment(segment).keptPages();
  const larger = {
    ...sizes,
    segmentSlotsMax: Infinity,
    segmentCostBytesMax: 2 * sizes.segmentCostBytesMax,
    layoutStepsMax: 0,
  };
  const { segment: fresh, rest } = buildSegment(pages, mapping, larger, built.format ?? 2);
  ok(rest === undefined, `a segment of ${built.costBytes} bytes exceeds twice the limit of memory`);
  deepStrictEqual(fieldsOf(segment), fieldsOf(segmentOf(assertDefined(fresh, "it has documents"))));
}

export function segmentOf(built: BuiltSegment): Segment {
  return new Segment(SegmentBytes.inMemory(new PartCache(Infinity), bufferOf(built.bytes)), built);
}

function fieldsOf(segment: Segment): object {
  const ids = dictionaryOf(segment.bytes, segment.head.columns);
  const columns = Array.from({ length: ids.head.count }, (_, at) => {
    const text = segment.bytes.read(ids.entryAt(at).payload).toString();
    const { signature, head } = JSON.parse(text) as StoredColumn;
    const id = ids.keyAt(at);
    return [id, signature, head && contentOf(id, new Column(segment.bytes, head))];
  });
  return { paths: [...pathsOf(segment)], columns };
}

function contentOf(id: string, column: Column): object {
  const { keys, ...values } = id.startsWith("text:") ? wordsIn(column) : valuesIn(column);
  const { documentsCount, keysCount, isRising } = column.head;
  const texts = Array.from({ length: keys.count }, (_, at) => keys.keyAt(at));
  return { texts, values, documentsCount, keysCount, isRising };
}
