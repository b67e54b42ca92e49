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
import { tinyBlocks } from "../../../support/node/tiny-blocks.js";
import { declaring, openShard } from "./opened-shard.js";

const source = {
  a: "text",
  time: "2031-03-01T10:00:00Z",
  code: "404",
  inner: { count: 1, share: 0.5, is: true },
};

function staysCurrent(before: IndexRules, after: IndexRules): boolean {
  const body = Buffer.from(`\n${JSON.stringify(source)}`);
  const documents = [{ id: "a", number: 0, sequence: 0, term: 1, version: 1, body }];
  const pages = [{ page: new Page(encodePage(documents)), documents }];
  const { segment: built = expect.unreachable() } = buildSegment(
    pages,
    new Mapping(before),
    tinyBlocks,
  );
  const segment = new Segment(
    SegmentBytes.inMemory(new PartCache(2 ** 20), bufferOf(built.bytes)),
    built,
  );
  return new SegmentFields(segment, new Mapping(after), () => undefined).isCurrent();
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
