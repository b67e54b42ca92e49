import { expect, it } from "vitest";

import { encodePage, Page } from "../../../../src/node/search/blocks/page.js";
import { bufferOf } from "../../../../src/node/search/blocks/bytes.js";
import { PartCache } from "../../../../src/node/search/blocks/part-cache.js";
import { buildSegment } from "../../../../src/node/search/blocks/segment-builder.js";
import { SegmentBytes } from "../../../../src/node/search/blocks/segment-bytes.js";
import { SegmentFields } from "../../../../src/node/search/blocks/segment-fields.js";
import { Segment } from "../../../../src/node/search/blocks/segment.js";
import { emptyRules, type IndexRules } from "../../../../src/node/search/fields/index-rules.js";
import { Mapping } from "../../../../src/node/search/fields/mapping.js";
import { defaultBlockSizes } from "../../../../src/node/search/limits.js";
import { PendingColumnError } from "../../../../src/node/search/request-error.js";
import { declaring, openShard, withValues } from "./opened-shard.js";

const source = {
  a: "text",
  time: "2031-03-01T10:00:00Z",
  code: "404",
  inner: { count: 1, share: 0.5, is: true },
};

function segmentOf(rules: IndexRules, sources: readonly object[] = [source]): Segment {
  const pages = sources.map((one, number) => {
    const body = Buffer.from(`\n${JSON.stringify(one)}`);
    const documents = [{ id: String(number), number, sequence: 0, term: 1, version: 1, body }];
    return { page: new Page(encodePage(documents)), documents };
  });
  const { segment } = buildSegment(pages, new Mapping(rules), defaultBlockSizes);
  const built = segment ?? expect.unreachable();
  return new Segment(SegmentBytes.inMemory(new PartCache(2 ** 24), bufferOf(built.bytes)), built);
}

function fieldsOf(
  segment: Segment,
  rules: IndexRules,
  checkTime = (): void => undefined,
): SegmentFields {
  return new SegmentFields(segment, new Mapping(rules), checkTime);
}

function staysCurrent(before: IndexRules, after: IndexRules): boolean {
  return fieldsOf(segmentOf(before), after).isCurrent();
}

it.each([1, 2])(
  "the usual guesses need no rewrite in an index that began in format %i",
  (format) => {
    const shard = openShard({ createdFormat: format });
    const before = { ...shard.rules, format };
    shard.write("a", source);
    expect(shard.rules.mapping).toMatchObject({ properties: { time: { type: "date" } } });
    expect(staysCurrent(before, shard.rules)).toBe(true);
  },
);

it("another type needs a rewrite", () => {
  expect(staysCurrent(emptyRules, { ...emptyRules, ...declaring({ type: "keyword" }) })).toBe(
    false,
  );
});

it("only the first paths outside the mapping get columns, and the others need no rewrite", () => {
  const sources = Array.from({ length: 1000 }, (_, at) => ({ [`user${at}`]: at }));
  const segment = segmentOf(emptyRules, sources);
  expect(segment.head.paths.count).toBe(sources.length);
  expect(segment.head.columns.count).toBe(defaultBlockSizes.outsidePathsMax);
  expect(fieldsOf(segment, emptyRules).isCurrent()).toBe(true);
});

it.each<[object, string, boolean]>([
  [{ type: "date" }, "2031-03-01", true],
  [{ type: "date" }, "a misfit", false],
  [{ type: "date", meta: { guessed: "true" } }, "2031-03-01", true],
  [{ type: "date", meta: { guessed: "mixed" } }, "a misfit", false],
])("in a segment of release 0.7, %j with [%s] is current: %s", (field, a, isCurrent) => {
  const rules = { ...emptyRules, ...declaring(field) };
  const segment = segmentOf(rules, [{ a }]);
  expect(fieldsOf(segment, rules).isCurrent()).toBe(true);
  Object.assign(segment.head, { readsRegions: undefined });
  expect(fieldsOf(segment, rules).isCurrent()).toBe(isCurrent);
});

it("a derived column keeps its progress when searches reach their time limit", () => {
  const sources = Array.from({ length: 200 }, (_, at) => ({ a: `text ${at}` }));
  const segment = segmentOf(emptyRules, sources);
  const rules = { ...emptyRules, ...declaring({ type: "keyword" }) };
  const attempt = (): number | undefined => {
    let checksCount = 0;
    const checkTime = (): void => {
      if (++checksCount > 30) throw new RangeError();
    };
    try {
      return fieldsOf(segment, rules, checkTime).column({ name: "a", kind: "keyword" })?.head
        .length;
    } catch (error) {
      if (error instanceof RangeError) return undefined;
      throw error;
    }
  };
  const lengths = Array.from({ length: 10 }, attempt);
  expect([lengths[0], lengths.at(-1)]).toEqual([undefined, sources.length]);
});

it("a search does not derive a column that would fill the memory", () => {
  const segment = segmentOf(emptyRules, Array(3000).fill({ a: "quidditch".repeat(400) }));
  const settings = { "index.analysis.analyzer.grams.tokenizer": "ngram" };
  const rules = { ...emptyRules, settings, ...declaring({ type: "text", analyzer: "grams" }) };
  const column = { name: "a", kind: "text" } as const;
  expect(() => fieldsOf(segment, rules).column(column)).toThrow(PendingColumnError);
});

it("an update continues with the rest of a segment after another rebuild has shortened it", () => {
  const shard = withValues(openShard(declaring({ type: "long" })), [1, 2, 3, 4, 5, 6, 7, 8]);
  shard.sizes = { ...shard.sizes, pageBytesTarget: 1 };
  shard.seal();
  shard.change(declaring({ type: "keyword" }));
  shard.sizes = { ...shard.sizes, segmentCostBytesMax: 1 };
  const update = (belowNumber = 0): number | undefined =>
    shard.build({ is: "update", belowNumber })();
  const belowNumber = update(Infinity);
  shard.build({ is: "cleanup", belowNumber: Infinity, shareMax: 0 })();
  expect(update(belowNumber)).toBeDefined();
});
