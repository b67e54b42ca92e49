/**
 * The real search for the engine in memory. The documents of that engine are plain texts, so each
 * text is the seed of a JSON source.
 */
import { crc32 } from "node:zlib";

import { assertDefined } from "../../../src/common/base/assert.js";
import { bodyOf } from "../../../src/node/search/blocks/body.js";
import { bufferOf } from "../../../src/node/search/blocks/bytes.js";
import { MarkedSegment } from "../../../src/node/search/blocks/marked-segment.js";
import { encodePage, Page } from "../../../src/node/search/blocks/page.js";
import { PartCache } from "../../../src/node/search/blocks/part-cache.js";
import { buildSegment } from "../../../src/node/search/blocks/segment-builder.js";
import { SegmentBytes } from "../../../src/node/search/blocks/segment-bytes.js";
import { Segment } from "../../../src/node/search/blocks/segment.js";
import { emptyRules } from "../../../src/node/search/fields/index-rules.js";
import { Mapping } from "../../../src/node/search/fields/mapping.js";
import { defaultBlockSizes } from "../../../src/node/search/limits.js";
import { searchSegments } from "../../../src/node/search/matching/shard-search.js";
import type { Hit, ShardRequest, ShardResult } from "../../../src/node/search/queries/messages.js";
import { type Source, sourceOf } from "../../unit/node/search/aggregations/plain-aggregations.js";
import { randomSource } from "../../unit/node/search/model/inputs.js";
import { diceOf } from "../node/dice.js";

/** All documents of a copy at one time, with their texts. A deletion marker has no source. */
export type CopyState = readonly (Hit & { readonly number?: number | undefined })[];
/** The coordinator ignores the state. A test computes the expected response from it. */
export type ResultWithState = ShardResult & { readonly state?: CopyState };

export const titleWords: readonly string[] = ["broom", "snitch", "goal"];
const long = { type: "long" };
/** The fields of `randomSource` stay unmapped, so no random query is rejected. */
const properties = {
  id: long,
  sequence: long,
  one: long,
  many: long,
  word: { type: "keyword" },
  title: { type: "text" },
  tokens: { type: "keyword" },
};
export const mapping: Mapping = new Mapping({ ...emptyRules, mapping: { properties } });
const segmentSlotsMax = 16;
/** The sources have more unmapped paths, so some of their columns are derived. */
const outsidePathsMax = 4;

export function jsonSourceOf({ id, source, sequence }: Hit): Source & {
  readonly title: string;
  readonly sequence: number;
  readonly tokens: readonly string[];
} {
  const dice = diceOf(crc32(`${id} ${source}`));
  const title = dice.some(1, 3, () => dice.pick(titleWords)).join(" ");
  const fields = { ...randomSource(dice, 0), ...sourceOf(dice, crc32(id)), title };
  return { ...fields, sequence, tokens: dice.some(0, 12, () => `t${dice.below(40)}`) };
}

export function searchState(
  state: CopyState,
  request: ShardRequest,
  storeId?: string,
): ResultWithState {
  const shard = {
    segments: [...segmentsOf(state)],
    documentsCount: state.filter(({ source }) => source !== undefined).length,
    mapping,
    nowMs: 0,
    storeId,
    outsidePathsMax,
    checkTime: (): void => undefined,
  };
  return { ...searchSegments(shard, request), state };
}

export function* segmentsOf(state: CopyState): Generator<MarkedSegment> {
  const cache = new PartCache(Infinity);
  const all = state.map((hit, at) => {
    const { number = at } = hit;
    if (hit.source === undefined) return { ...hit, number, body: undefined };
    return { ...hit, number, body: bodyOf(Buffer.from(JSON.stringify(jsonSourceOf(hit)))) };
  });
  // The builder reuses a page of this size instead of compressing it again.
  const sizes = { ...defaultBlockSizes, pageBytesTarget: 1, outsidePathsMax };
  while (all.length > 0) {
    const documents = all.splice(0, segmentSlotsMax);
    const page = new Page(encodePage(documents));
    const { segment } = buildSegment([{ page, documents }], mapping, sizes);
    const built = assertDefined(segment, "the page has documents");
    yield new MarkedSegment(
      new Segment(SegmentBytes.inMemory(cache, bufferOf(built.bytes)), built),
    );
  }
}
