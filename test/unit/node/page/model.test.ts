/** The parts of the search page that need no browser. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

import { fieldCompletion, typedWordOf } from "../../../../src/node/page/model/completion.js";
import { csvRowOf } from "../../../../src/node/page/model/exports.js";
import { fieldsOf, type FieldTypes, filterFor } from "../../../../src/node/page/model/fields.js";
import {
  entriesOf,
  namesIn,
  parseExactly,
  valuesAt,
} from "../../../../src/node/page/model/json.js";
import { barsOf, readTyped } from "../../../../src/node/page/model/times.js";
import { addressOf, firstView, type View, viewAt } from "../../../../src/node/page/model/view.js";
import { marks, partsOf } from "../../../../src/node/page/model/text.js";

const numRuns = 300;
const text = fc.string({ unit: fc.constantFrom(...Array.from("a1 .:\"'\\=+-@;,&#%*(\t\n")) });

describe("typed times", () => {
  const nowMs = Date.parse("2026-03-14T03:12:00Z");

  it.each([
    ["03:00", "3:30", "2026-03-14T03:00:00.000Z", "2026-03-14T03:30:00.000Z"],
    ["23:50", "00:10", "2026-03-13T23:50:00.000Z", "2026-03-14T00:10:00.000Z"],
    ["2026-03-01", "now", "2026-03-01T00:00:00.000Z", "now"],
    ["2026-03-14T04:00:00.5+02:00", "now-5m", "2026-03-14T02:00:00.500Z", "now-5m"],
  ])("%s to %s is a range", (from, to, start, end) => {
    expect(readTyped({ from, to }, nowMs, true)).toEqual({ from: start, to: end });
  });

  it.each(["", "T", "yesterday", "25:00", "2026-02-30", "2026-13-01", "now+1h"])(
    "%j is rejected",
    (from) => {
      expect(readTyped({ from, to: "now" }, nowMs, true)).toContain("is not a time");
    },
  );

  it("give at most 100 bars", async () => {
    const hasFewBars = (toMs: number): boolean =>
      toMs / barsOf({ fromMs: 0, toMs }, true).intervalMs <= 100;
    expect(
      (await fc.sample(fc.integer({ min: 1, max: 2 ** 45 }), { seed: 1, numRuns })).every(
        hasFewBars,
      ),
    ).toBe(true);
  });
});

it("an address returns its view", async () => {
  for (const one of await fc.sample(text, { seed: 1, numRuns })) {
    const view: View = {
      ...firstView,
      q: one,
      index: one,
      columns: [one],
      filters: [["-", "term", one, one]],
      context: [5, one, one],
    };
    expect(viewAt(addressOf(view))).toEqual({ view, ignored: [] });
  }
});

it("integers keep their digits at each place of a response", async () => {
  for (const number of await fc.sample(fc.bigInt({ min: -(2n ** 64n), max: 2n ** 64n }), {
    seed: 1,
    numRuns,
  })) {
    for (const json of [`{"a":${number}}`, `[1,${number}]`, `[${number}]`])
      expect(JSON.stringify(parseExactly(json))).toBe(json);
  }
});

it("a field has the same values by its name as in the list of all values", () => {
  const source = { "a.b": 1, a: [{ b: [2, { c: 3 }] }, { "b.c": null }], constructor: "x" };
  expect([...namesIn([source])]).toEqual(["a.b", "a.b.c", "constructor"]);
  for (const name of ["a", "a.b", "a.b.c", "constructor", "toString"]) {
    const listed = [...entriesOf(source)].filter(([one]) => one === name).map(([, value]) => value);
    expect(valuesAt(source, name).sort()).toEqual(listed.sort());
  }
});

it("no text begins a formula, whichever separator a spreadsheet uses", async () => {
  for (const one of await fc.sample(text, { seed: 1, numRuns }))
    expect(csvRowOf([[one]])).not.toMatch(/(^|[;\t\n])[" ]*[=+\-@]/);
  expect(csvRowOf([[-5], ["-5"], undefined, ["a", 'b"']])).toBe(`-5,"'-5","","a, b"""\r\n`);
});

it("a completed name is read back as that field", async () => {
  for (const field of (await fc.sample(text, { seed: 1, numRuns })).filter((one) =>
    /^[^\n]+$/.test(one),
  ))
    expect(typedWordOf(`a AND (${fieldCompletion(field)}"w x`)).toMatchObject({
      field,
      prefix: "w x",
    });
  expect(typedWordOf('"a phra')).toBeUndefined();
});

it("a filter uses a phrase if some index could lack the exact value", () => {
  const types: FieldTypes = new Map(
    Object.entries({
      guessed: { text: [] },
      "guessed.keyword": { keyword: [] },
      mixed: { text: [] },
      "mixed.keyword": { keyword: ["a"], unmapped: ["b"] },
    }),
  );
  const queryFor = (name: string, value: string): unknown =>
    filterFor(fieldsOf(types, ""), name, value)?.slice(1, 3);
  expect(queryFor("guessed", "a")).toEqual(["term", "guessed.keyword"]);
  expect(queryFor("guessed", "a".repeat(257))).toEqual(["match_phrase", "guessed"]);
  expect(queryFor("mixed", "a")).toEqual(["match_phrase", "mixed"]);
});

it.each([
  "\u001B[1;31mERROR",
  "#033[31mERROR\u001B(B",
  "\u001B]8;;x\u0007ERROR",
  `\u001B[1;${marks.start}31mERROR${marks.end}`,
])("the codes of %j are hidden", (line) => {
  expect(partsOf(line, 100).parts.join("")).toBe("ERROR");
});
