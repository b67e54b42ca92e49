/** Compares the fast way for sources of a known layout with the parsing of each source. */
import { expect, it, vi } from "vitest";

import { bufferOf } from "../../../../src/node/search/blocks/bytes.js";
import { documentsCountOf, draftOfBodies } from "../../../../src/node/search/blocks/drafts.js";
import { emptyRules, type IndexRules } from "../../../../src/node/search/fields/index-rules.js";
import { defaultBlockSizes } from "../../../../src/node/search/limits.js";
import { type Drafted, draftSources } from "../../../../src/node/server/sqlite/drafting.js";
import { packedBytes } from "../../../../src/node/server/sqlite/packed-documents.js";
import { ParsedRules } from "../../../../src/node/server/sqlite/parsed-rules.js";
import { preparerFor } from "../../../../src/node/server/sqlite/prepare.js";
import { allocateOwn } from "../../../../src/node/server/sqlite/shared-buffers.js";
import { type Dice, diceOf } from "../../../support/node/dice.js";
import { storedMapping } from "../../../support/node/local-shard.js";

const sizes = { ...defaultBlockSizes, draftDocumentsMin: 1 };
const guessed = (type: string): object => ({ type, meta: { guessed: "true" } });
const fields: readonly object[] = [
  ..."keyword text long byte float boolean date ip wildcard flat_object geo_point object nested"
    .split(" ")
    .map((type) => ({ type })),
  ...["keyword", "text", "long", "date", "boolean", "object"].map(guessed),
  { type: "keyword", ignore_above: 3, null_value: "none" },
  { type: "keyword", normalizer: "lowercase" },
  { type: "long", coerce: false },
  { type: "long", ignore_malformed: true },
  { type: "text", fields: { raw: { type: "keyword" }, number: { type: "long" } } },
  { type: "text", copy_to: "c" },
  { type: "constant_keyword", value: "x" },
  { type: "object", enabled: false },
  { type: "object", dynamic: "strict" },
  { properties: { a: { type: "long" }, 1: { type: "text" } } },
];
/** Each `?` stands for a value. */
const layouts = [
  '{"t":?,"a":?}',
  '{"t":?,"a":?,"b":?}',
  '{ "t" : ?, "a": [?, ?], "b": {"a": ?} }\r',
  '{"t":?,"a":[?,[?]],"a.a":?,"c":?}',
  '{"t":[?,?],"b":{},"c":[]}',
  '{"t":?,"b":{"1":?,"a":?,"0":?}}',
  '{"t":?,"\\u0061":?,"b":{"\\"":?}}',
  '{"t":?,"a":?,"a":?}',
  '{"t":?,"_id":?}',
  '{"t":?,"a":?}}',
];
const usualValues = ['"x"', '"Two words"', "1", "200", '"2026-01-02"', '"10.0.0.1"', "true"];
const rareValues = [
  ...String.raw`null false -0 1.0 1.5 -3 1e3 1e999 01 1. - +1 0x1 9007199254740993 tru nulll`.split(
    " ",
  ),
  ...String.raw`"" "12" "1.2.3" "é😀" "a\"b" "\\" "\u00e9\n" "\ud800" "\x" "\u12" "a "a"b" 'a'`.split(
    " ",
  ),
  ...['"a\tb"', '"\ufffd"', '"a\\":b"', "[]", "[1]", "{}", '{"a":1}', "", " 1", "1 ", '1,"z":2'],
];

function rulesOf({ pick, below }: Dice): IndexRules {
  const properties = { t: { type: "date" }, a: pick(fields), b: pick(fields), c: pick(fields) };
  const mapping = { dynamic: pick(["true", "true", "false", "strict"]), properties };
  return { ...emptyRules, mapping, ...(below(3) === 0 && { timestampField: "t" }) };
}

function sourcesOf({ pick, below, some }: Dice): Buffer[] {
  const used = some(1, 3, () => pick(layouts));
  const frequent = some(1, 2, () => pick(usualValues));
  return some(40, 40, () => {
    let count = 0;
    const valueAt = (): string => {
      if (below(10) === 0)
        return pick([...rareValues, `"${"é".repeat(16_384 - 8400 * below(2))}"`]);
      return count++ === 0 ? '"2026-01-02T03:04:05Z"' : pick(frequent);
    };
    const source = Buffer.from(pick(used).replaceAll("?", valueAt));
    if (below(40) === 0) source[below(source.length)] = pick([0xff, 0x22, 0x5c, 0x20]);
    return source;
  });
}

/** The estimated memory depends on the way. */
function contentOf(draft: Uint8Array | undefined): string | undefined {
  return (
    draft &&
    bufferOf(draft)
      .toString("latin1")
      .replace(/^[^]*?"costBytes":\d+/, "")
  );
}

function drafted(sources: readonly Buffer[], rules: ParsedRules, given = sizes): Drafted {
  return draftSources(packedBytes(sources, allocateOwn), rules, given);
}

it.each([1, 2, 3])("a known layout changes no finding and no draft (seed %i)", (seed) => {
  const dice = diceOf(seed);
  for (let round = 0; round < 150; round++) {
    const [rules, sources] = [new ParsedRules(rulesOf(dice)), sourcesOf(dice)];
    const prepare = preparerFor(rules);
    const results = sources.map((source) => prepare({ id: "", source, mergeInto: undefined }));
    const expected = results.map((one) => (one.kind === "body" ? one.newFields : one));
    const bodies = results.flatMap((one) => (one.kind === "body" ? one.body : []));
    const parsed = draftOfBodies(bodies, rules.mapping, { ...sizes, layoutStepsMax: 0 });
    const { findings, draft } = drafted(sources, rules);
    expect(
      sources.map((_, at) => findings.get(at)),
      rules.text,
    ).toEqual(expected);
    expect(contentOf(draft), rules.text).toBe(bodies.length > 0 ? contentOf(parsed) : undefined);
    expect(contentOf(draftOfBodies(bodies, rules.mapping, sizes))).toBe(contentOf(parsed));
  }
});

it("only the first source of a layout is parsed", () => {
  const mapping = storedMapping({ properties: { a: { type: "text" }, n: { type: "long" } } });
  const rules = new ParsedRules({ ...emptyRules, mapping });
  const sources = Array.from({ length: 100 }, (_, at) =>
    Buffer.from(at % 2 === 0 ? `{"a":"line ${at}","n":${at}}` : `{"n":[${at},1.5]}`),
  );
  const parse = vi.spyOn(JSON, "parse");
  const { draft = new Uint8Array() } = drafted(sources, rules);
  const parsed = parse.mock.calls.filter(([text]) => text.includes('"n":'));
  parse.mockRestore();
  expect([parsed.length, documentsCountOf(bufferOf(draft))]).toEqual([2, 100]);
});

it("sources that need too much memory are checked, but get no draft", () => {
  const rules = new ParsedRules({
    ...emptyRules,
    mapping: { dynamic: "strict", properties: { a: { type: "text" } } },
  });
  const sources = ['{"a":"b"}', '{"a":"c"}', '{"b":1}'].map((text) => Buffer.from(text));
  const { findings, draft } = drafted(sources, rules, { ...sizes, draftCostBytesMax: 1 });
  expect([[...findings.keys()], draft]).toEqual([[2], undefined]);
});
