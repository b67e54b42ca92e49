import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

import {
  canonicalJson,
  canonicalJsonSteps,
  isJsonObject,
} from "../../../../src/common/base/canonical-json.js";
import { canonicalMembers, joinedMembers } from "../../../../src/common/base/canonical-text.js";
import {
  ExactNumber,
  parseJson,
  parseJsonSteps,
} from "../../../../src/common/base/exact-number.js";
import {
  isLongerThan,
  jsonStart,
  jsonTextSteps,
  keysOf,
  objectSteps,
  smallJsonLength,
} from "../../../../src/common/base/large-json.js";
import { compareNumbers, sortSteps } from "../../../../src/common/base/sorted.js";
import { runToEnd } from "../../../../src/common/base/steps.js";
import { countedSteps } from "../../../support/counted-steps.js";

const depthMax = 4;
const keys = fc.constantFrom(
  ...["", "a", "b", "-1", "0", "00", "9", "10", "4294967294", "4294967295", "__proto__", "toJSON"],
  ...['"', "\\", "\n", "\u007f", "é", "\ud800", "😀", "\uffff"],
);
const numbers = ["1.0", "-0", "1e400", "1E5", "12345678901234567890"].map(
  (text) => new ExactNumber(text),
);
const { object: objects } = fc.letrec<{ value: unknown; object: object }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 6 },
    fc.oneof(
      keys,
      fc.double({ noNaN: true, noDefaultInfinity: true }),
      fc.constantFrom(null, true, ...numbers),
    ),
    fc.array(tie("value"), { maxLength: 3 }),
    tie("object"),
  ),
  object: fc
    .array(fc.tuple(keys, tie("value")), { maxLength: 4 })
    .map((entries) => Object.fromEntries(entries)),
}));

function isCanonicalByParsing(text: string): boolean {
  try {
    const value = parseJson(text);
    return isJsonObject(value) && canonicalJson(value, depthMax) === text;
  } catch {
    return false;
  }
}

function manyKeys(count: number): Record<string, number> {
  return Object.fromEntries(
    Array.from({ length: count }, (_, at) => [`k${String(count - at)}`, at]),
  );
}

describe("the check for canonical JSON (sorted keys, no whitespace)", () => {
  it("accepts exactly the texts that parsing and serializing leave unchanged", async () => {
    const insertions = fc.constantFrom(
      ...[
        "",
        " ",
        "0",
        ".",
        "e",
        "-",
        ",",
        ":",
        '"',
        "\\",
        "\\/",
        "\\u0041",
        "\\ud800",
        "\ud800",
        "\t",
      ],
      ...["{", "}", "[", "]", '"a":1,', "null"],
    );
    const edits = fc.option(fc.tuple(fc.nat(), fc.nat(2), insertions), { freq: 3 });
    const property = fc.property(objects, fc.boolean(), edits, (value, isSorted, edit) => {
      const whole = (isSorted ? canonicalJson(value, Infinity) : JSON.stringify(value)) ?? "";
      const [position, removedCount, inserted] = edit ?? [0, 0, ""];
      const at = position % (whole.length + 1);
      const text = whole.slice(0, at) + inserted + whole.slice(at + removedCount);
      const members = canonicalMembers(text, depthMax);
      expect(members !== undefined, text).toBe(isCanonicalByParsing(text));
      if (members !== undefined) expect(joinedMembers(new Map([...members].reverse()))).toBe(text);
    });
    await fc.assert(property, { seed: 1, numRuns: 5_000 });
  });

  it.each([
    ["a duplicate key", '{"a":1,"a":1}'],
    ["an integer key after a non-integer key", '{"a":1,"0":1}'],
    ["the key '10' before the key '9'", '{"10":1,"9":1}'],
    ["a number with a leading zero", '{"a":01}'],
    ["text after the closing brace", '{"a":1}x'],
    ["an array at the top level", "[]"],
    ["an empty text", ""],
  ])("rejects %s", (_label, text) => {
    expect(canonicalMembers(text, depthMax)).toBeUndefined();
  });
});

describe("processing of large JSON values", () => {
  it("gives the same text whether it serializes in steps or all at once", async () => {
    const long = "x".repeat(smallJsonLength);
    const property = fc.property(objects, objects, (one, other) => {
      const value = { ...one, z: [other, undefined, { ...other, long }], omitted: undefined };
      expect(runToEnd(canonicalJsonSteps(value, 6))).toBe(canonicalJson(value, 6));
    });
    await fc.assert(property, { seed: 1, numRuns: 300 });
  });

  it("pauses many times while it serializes, parses, builds or sorts 20,000 keys", () => {
    const value = manyKeys(20_000);
    const written = countedSteps(canonicalJsonSteps(value, 1));
    const parsed = countedSteps(parseJsonSteps(written.result ?? ""));
    const built = countedSteps(objectSteps(Object.entries(value)));
    const sorted = countedSteps(sortSteps(Object.values(value).reverse(), compareNumbers));
    expect([parsed.result, built.result]).toEqual([value, value]);
    expect(sorted.result).toEqual(Object.values(value));
    for (const { stepsCount } of [written, parsed, built, sorted])
      expect(stepsCount).toBeGreaterThan(15);
  });

  it("caches the keys of a large object during parsing instead of enumerating them again", () => {
    const text = JSON.stringify(manyKeys(5_000)).replace(/\}$/, ',"k1":0,"__proto__":0}');
    const value = runToEnd(parseJsonSteps(text)) as object;
    const expected = Object.keys(value);
    // A listing of the keys would find this one.
    Object.assign(value, { late: 0 });
    expect(keysOf(value)).toEqual(expected);
  });

  it("reads only the first items of a long array for a preview or a length check", () => {
    let readsCount = 0;
    const item = {
      get a(): number {
        return (readsCount += 1);
      },
    };
    const list = Array.from({ length: 10_000 }, () => item);
    expect(jsonStart(list, 12)).toBe('[{"a":1},{"a');
    expect(isLongerThan(list, 100)).toBe(true);
    expect(readsCount).toBeLessThan(30);
  });

  it("returns a prefix of a value's JSON text that matches JSON.stringify", async () => {
    const property = fc.property(objects, fc.nat(60), (value, length) => {
      const text = JSON.stringify(value);
      expect(isLongerThan(value, text.length)).toBe(false);
      expect(jsonStart(value, length)).toBe(text.slice(0, length));
    });
    await fc.assert(property, { seed: 1, numRuns: 1_000 });
  });
});

describe("jsonTextSteps", () => {
  it("writes the same text as JSON.stringify", async () => {
    const long = `${"\\".repeat(smallJsonLength)}"\\`;
    const members = Array.from({ length: 5000 }, (_, at) => `"${5000 - at}":[1.0]`);
    const wide = runToEnd(parseJsonSteps(`{${members.join()}}`));
    const property = fc.property(objects, (object) => {
      const value = { ...object, wide, list: [object, [long], [], { long }, null] };
      const text = JSON.stringify(value);
      expect(runToEnd(jsonTextSteps(value))).toBe(text);
      expect(JSON.stringify(runToEnd(parseJsonSteps(text)))).toBe(text);
    });
    await fc.assert(property, { seed: 1, numRuns: 10 });
  });

  it("can pause within a long list", () => {
    const value = { list: Array.from({ length: 100_001 }, (_, at) => at) };
    expect([...jsonTextSteps(value)].length).toBeGreaterThan(100);
    expect(runToEnd(jsonTextSteps(value))).toBe(JSON.stringify(value));
  });

  it("writes many small members in each step, because a step resumes all outer levels", () => {
    const value = Object.fromEntries(Array.from({ length: 20_000 }, (_, at) => [`k${at}`, 0]));
    const { result, stepsCount } = countedSteps(jsonTextSteps(value));
    expect(result).toBe(JSON.stringify(value));
    expect(stepsCount).toBeGreaterThan(10);
    expect(stepsCount).toBeLessThan(200);
  });
});
