/** JSON that people write: no digit is lost, and each fault has a position and a remedy. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

import { canonicalJson } from "../../../../src/common/base/canonical-json.js";
import { asInteger, exactNumberIn, parseJson } from "../../../../src/common/base/exact-number.js";
import { faultText, findJsonFault } from "../../../../src/common/base/json-fault.js";

const levelsMax = 100;

const numberText = fc
  .tuple(
    fc.constantFrom("", "-"),
    fc.oneof(fc.constant("0"), fc.stringMatching(/^[1-9]\d{0,24}$/)),
    fc.oneof(fc.constant(""), fc.stringMatching(/^\.\d{1,20}$/)),
    fc.oneof(fc.constant(""), fc.stringMatching(/^[eE][-+]?\d{1,3}$/)),
  )
  .map((parts) => parts.join(""));

describe("parseJson", () => {
  it("keeps every digit of a number at the top level, in arrays and in objects", async () => {
    await fc.assert(
      fc.property(numberText, (number) => {
        for (const text of [
          number,
          `[${number}]`,
          `{"a":${number}}`,
          `{"a":[0,{"b":${number}}]}`,
        ]) {
          expect(JSON.stringify(parseJson(text))).toBe(text);
          expect(canonicalJson(parseJson(text), 9)).toBe(text);
        }
        expect(JSON.stringify(parseJson(`[1, \n ${number} ]`))).toBe(`[1,${number}]`);
        const isPlain = JSON.stringify(Number(number)) === number;
        expect(exactNumberIn(`{"a":${number}}`)?.text).toBe(isPlain ? undefined : number);
      }),
      { seed: 1 },
    );
  });

  it("returns a native JavaScript number if that loses no digit of the JSON text", () => {
    expect(parseJson("[0,-1.5,1e+21,9007199254740991]")).toEqual([0, -1.5, 1e21, 9007199254740991]);
    expect(String(parseJson("1524753829371840599"))).toBe("1524753829371840599");
  });
});

it("asInteger converts 1.0 to 1, but leaves 1.5 unchanged", () => {
  const texts = ["1.0", "-20.00", "9007199254740993.0", "1.5", "1e2", '"1.0"'];
  expect(JSON.stringify(texts.map((text) => asInteger(parseJson(text))))).toBe(
    '[1,-20,9007199254740993,1.5,1e2,"1.0"]',
  );
});

describe("the JSON syntax checker", () => {
  it("finds a syntax error in exactly the texts that JSON.parse rejects", async () => {
    const edits = fc.array(
      fc.tuple(
        fc.nat(200),
        fc.nat(2),
        fc.constantFrom("", ...`{}[],:"'/01-.eEtn x\\\n\t\0`.split(/(?:)/u)),
      ),
      { maxLength: 3 },
    );
    await fc.assert(
      fc.property(fc.json({ maxDepth: 4 }), edits, (json, changes) => {
        const text = changes.reduce((before, [at, removed, added]) => {
          const place = at % (before.length + 1);
          return before.slice(0, place) + added + before.slice(place + removed);
        }, json);
        const fault = findJsonFault(text, levelsMax);
        if (fault?.text.startsWith("the key") !== true) {
          expect([text, fault === undefined]).toEqual([text, isJson(text)]);
        }
      }),
      { seed: 1, numRuns: 1_000 },
    );
  });

  it.each([
    ['{"a":1,}', "line 1, column 8: unexpected `}`; remove the comma before it"],
    ["[1,\n 2,\n]", "line 3, column 1: unexpected `]`; remove the comma before it"],
    ['{"a":1,,"b":2}', "line 1, column 8: unexpected `,`; remove the comma before it"],
    ['{"a":1\n "b":2}', 'line 2, column 2: unexpected `"`; write `,` or `}` before it'],
    ['{"a" 1}', "line 1, column 6: unexpected `1`; write `:` between a key and its value"],
    ['{"a":}', "line 1, column 6: unexpected `}`; write a value before it"],
    ["{a:1}", "line 1, column 2: unexpected `a`; write a key in double quotes"],
    ["{'a':1}", "line 1, column 2: unexpected `'`; put strings in `\"`"],
    ['{"ä😀":yes}', "line 1, column 8: unexpected `yes`; write strings in double quotes"],
    ['{"a":.5}', "line 1, column 6: unexpected `.5`; write numbers as in `-1.5` or `2e3`"],
    ['{"a":1} // one', "line 1, column 9: unexpected `/`; remove the comment"],
    ["{} {}", "line 1, column 4: unexpected `{`; remove everything after the first value"],
    ['"C:\\dir"', "line 1, column 4: unexpected `\\d`; write `\\` as `\\\\`"],
    ['"a\nb"', "line 1, column 3: a string has a control character; write it as `\\n`"],
    ['{"a":"b', 'line 1, column 6: a string has no end; add the closing `"`'],
    [
      '{"a":[1,2',
      "line 1, column 10: the text ends, but the `[` at line 1, column 6 is still open; " +
        "complete the text and close it with `]`",
    ],
    [
      '{"a":{"b":1,\n"c":2,"\\u0062":1}}',
      "line 2, column 7: the key [b] appears twice in one object, first at line 1, column 7; " +
        "remove one of them",
    ],
  ])("locates the error and suggests a fix in the invalid JSON %j", (text, expected) => {
    const fault = findJsonFault(text, levelsMax);
    expect(fault && faultText(fault)).toBe(expected);
  });

  it("reports the first bracket beyond the nesting limit, even in very deep JSON", () => {
    const nested = (levels: number): string => `${"[".repeat(levels)}${"]".repeat(levels)}`;
    expect(findJsonFault(nested(levelsMax), levelsMax)).toBeUndefined();
    expect(findJsonFault(nested(1_000_000), levelsMax)).toMatchObject({ line: 1, column: 101 });
  });

  it("accepts the same key in two different objects", () => {
    expect(findJsonFault('[{"a":1},{"a":{"a":1}}]', levelsMax)).toBeUndefined();
  });
});

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

it("the lossless JSON parser agrees with JSON.parse on random values", async () => {
  const special = '{"__proto__":{"a":1},"b":1,"2":[],"b":{"":"\\\\"}}';
  await fc.assert(
    fc.property(fc.json({ stringUnit: "binary" }), (text) => {
      const [, value] = parseJson(`[1.0, ${text}]`) as unknown[];
      expect(JSON.stringify(value)).toBe(JSON.stringify(JSON.parse(text)));
    }),
    { seed: 1, examples: [[special]] },
  );
});
