import { expect, it, vi } from "vitest";
import { assertDefined } from "../../../../src/common/base/assert.js";
import { bodyOf } from "../../../../src/node/search/blocks/body.js";
import { indexedFieldsOf } from "../../../../src/node/search/blocks/copied-columns.js";
import { MarkedSegment } from "../../../../src/node/search/blocks/marked-segment.js";
import { encodePage, Page } from "../../../../src/node/search/blocks/page.js";
import {
  type BuiltSegment,
  buildSegment,
  type KeptPage,
} from "../../../../src/node/search/blocks/segment-builder.js";
import { storedColumnOf } from "../../../../src/node/search/blocks/stored-columns.js";
import { emptyRules } from "../../../../src/node/search/fields/index-rules.js";
import { Mapping } from "../../../../src/node/search/fields/mapping.js";
import { defaultBlockSizes as sizes } from "../../../../src/node/search/limits.js";
import { checkAgainstSources, segmentOf } from "../../../support/node/segment-check.js";
import { declaring } from "./opened-shard.js";

const mappingOf = (a: object): Mapping => new Mapping({ ...emptyRules, ...declaring(a) });

function partOf(mapping: Mapping, values: readonly unknown[], first = 0): MarkedSegment {
  const pages = values.map((a, at) => {
    const [number, body] = [first + at, bodyOf(Buffer.from(JSON.stringify({ a })))];
    const documents = [{ number, id: String(number), sequence: number, term: 1, version: 1, body }];
    return { page: new Page(encodePage(documents)), documents };
  });
  const { segment } = buildSegment(pages, mapping, sizes);
  return new MarkedSegment(segmentOf(assertDefined(segment, "there are documents")));
}

function merged(parts: readonly MarkedSegment[], mapping: Mapping, given = sizes): BuiltSegment {
  const pages = parts.flatMap((part) => {
    const indexed = indexedFieldsOf(part);
    return [...part.keptPages()].map((kept) => ({ ...kept, indexed }));
  });
  return assertDefined(buildSegment(pages, mapping, given).segment, "there are documents");
}

function withoutSources(part: MarkedSegment): KeptPage[] {
  const indexed = indexedFieldsOf(part);
  return [...part.keptPages()].map(({ page, documents }) => {
    const unreadable = documents.map((one) => ({ ...one, body: Buffer.from("\n{") }));
    return { page, documents: unreadable, indexed };
  });
}

it("a merge of current columns parses no source", () => {
  const mapping = mappingOf({ type: "text", fields: { raw: { type: "keyword" } } });
  const pages = withoutSources(partOf(mapping, ["red fox", ["owl", "owl"]]));
  expect(buildSegment(pages, mapping, sizes).segment?.slotsCount).toBe(2);
});

it.each([
  [{ type: "object", enabled: false }, { type: "object" }],
  [{ type: "object" }, { type: "object", enabled: false }],
  [{ type: "flat_object" }, { type: "object" }],
])("a merge lists the present paths after a change from %j to %j", (before, after) => {
  const built = merged([partOf(mappingOf(before), [{ b: 1 }])], mappingOf(after));
  expect(() => {
    checkAgainstSources(built, mappingOf(after), sizes);
  }).not.toThrow();
});

it.each([
  { type: "date", meta: { guessed: "true" } },
  { type: "date", ignore_malformed: true },
])("a merge copies no date of release 0.7 for the field %j", (field) => {
  const mapping = mappingOf(field);
  // That release took the first text for no date, like the second one.
  const part = partOf(mapping, ["2020-01-01T00:00:00Europe/Paris"]);
  const old = partOf(mapping, ["no date"]);
  Object.assign(old.segment.head, { readsRegions: undefined });
  const indexed = indexedFieldsOf(old);
  const pages = [...part.keptPages()].map((kept) => ({ ...kept, indexed }));
  const built = assertDefined(buildSegment(pages, mapping, sizes).segment, "there is a document");
  expect(storedColumnOf(segmentOf(built), "date:a")?.head?.length).toBe(1);
});

it("a merge keeps its limit of memory if only the small documents were removed", () => {
  const mapping = mappingOf({ type: "keyword" });
  const parts = [0, 100, 200].map((first) => {
    const values = Array.from({ length: 100 }, (_, at) =>
      at % 4 === 0 ? String(first + at).padEnd(8000) : null,
    );
    const part = partOf(mapping, values, first);
    for (const [at, value] of values.entries()) if (value === null) part.mark(first + at);
    return part;
  });
  const segmentCostBytesMax = 1.3 * (parts[0]?.segment.facts.costBytes ?? 0);
  const { costBytes } = merged(parts, mapping, { ...sizes, segmentCostBytesMax });
  expect(costBytes / segmentCostBytesMax).toBeLessThan(1.05);
});

it.each([
  { hasMarks: false, share: 1 / 2 },
  { hasMarks: false, share: 1 / 16 },
  { hasMarks: true, share: 1 / 2 },
  { hasMarks: true, share: 1 / 16 },
])("a node keeps its limit of memory for a segment of a larger node: %j", ({ hasMarks, share }) => {
  const mapping = mappingOf({ type: "keyword" });
  const values = Array.from({ length: 400 }, (_, at) => String(at).padEnd(8000));
  const part = partOf(mapping, values);
  if (hasMarks) part.mark(1);
  const indexed = indexedFieldsOf(part);
  const column = vi.spyOn(indexed, "column");
  const pages = [...part.keptPages()].map((kept) => ({ ...kept, indexed }));
  const segmentCostBytesMax = share * indexed.costBytes;
  const { segment } = buildSegment(pages, mapping, { ...sizes, segmentCostBytesMax });
  expect((segment?.costBytes ?? Infinity) / segmentCostBytesMax).toBeLessThan(1.5);
  // A column can only be decoded as a whole.
  expect(column).not.toHaveBeenCalled();
});

it("a rewrite copies the columns of a segment that the same node has filled", () => {
  const mapping = mappingOf({ type: "keyword" });
  const values = Array.from({ length: 400 }, (_, at) => String(at).padEnd(8000));
  const large = partOf(mapping, values);
  const smaller = { ...sizes, segmentCostBytesMax: large.segment.facts.costBytes / 2 };
  const { segment: full } = buildSegment(large.keptPages(), mapping, smaller);
  const part = new MarkedSegment(segmentOf(assertDefined(full, "there are documents")));
  expect(part.segment.facts.costBytes).toBeGreaterThan(smaller.segmentCostBytesMax);
  const pages = withoutSources(part);
  expect(buildSegment(pages, mapping, smaller).segment?.slotsCount).toBe(full?.slotsCount);
});
