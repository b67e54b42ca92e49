/** Bodies in CBOR and Smile have the content of the same JSON. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

import { runToEnd } from "../../../../src/common/base/steps.js";
import { parseJson } from "../../../../src/common/base/exact-number.js";
import * as cbor from "../../../../src/master/api/rest/formats/cbor.js";
import { encodedWhole } from "../../../../src/master/api/rest/response-format.js";
import * as smile from "../../../../src/master/api/rest/formats/smile.js";

const cborToJson = (bytes: Uint8Array): string => runToEnd(cbor.cborToJson(bytes));
const smileToJson = (bytes: Uint8Array): string => runToEnd(smile.smileToJson(bytes));

const formats = [
  ["cbor", cborToJson],
  ["smile", smileToJson],
] as const;

describe.each(formats)("the %s format", (format, toJson) => {
  it("preserves any JSON value in a round trip", async () => {
    await fc.assert(
      fc.property(fc.jsonValue({ stringUnit: "binary" }), (value) => {
        const text = toJson(encodedWhole(value, format, false));
        expect(JSON.parse(text)).toEqual(JSON.parse(JSON.stringify(value)));
      }),
      { seed: 1 },
    );
  });

  it.each([
    ...["0", "-1", "15", "-16", "16", "23", "24", "255", "256", "65536", "-4294967297"],
    ...[
      "9223372036854775807",
      "-9223372036854775808",
      "1.0",
      "-0.5",
      "1e+300",
      "1524753829371840599",
      ...["18446744073709551615", "-18446744073709551617", "9".repeat(1_000), "-0.0"],
      ...["3.14159265358979323846", "-1.5E+400", "1E-400"],
    ],
  ])("preserves a number in a round trip: %s", (number) => {
    expect(toJson(encodedWhole([parseJson(number)], format, false))).toBe(`[${number}]`);
  });

  it.each([0, 1, 23, 24, 32, 33, 57, 58, 64, 65, 66, 67, 300])(
    "preserves a %i-byte string in a round trip",
    (count) => {
      for (const text of ["x".repeat(count), `\u00e9${"x".repeat(Math.max(count - 2, 0))}`]) {
        const value = { [text]: text };
        expect(JSON.parse(toJson(encodedWhole(value, format, false)))).toEqual(value);
      }
    },
  );
});

describe("the decoder of OpenSearch's binary formats", () => {
  it.each([
    ["ASCII", "n".repeat(65)],
    ["non-ASCII", "\u00e9".repeat(30)],
  ])("reads Smile that repeats a long %s key", (_case, name) => {
    const hex = `3a290a01f8fa34${Buffer.from(name).toString("hex")}fcc28061c4fbfa40c241c4fbf9`;
    const item = { [name]: 1, a: 2 };
    expect(JSON.parse(smileToJson(Buffer.from(hex, "hex")))).toEqual([item, item]);
  });

  const nodes = [
    { name: "o1", "node.role": "dimr", version: "2.19.6" },
    { name: "o2", "node.role": "dimr", version: "2.19.6" },
  ];

  it.each([
    [
      "Smile with back references to keys",
      smileToJson,
      "3a290a05f8fa836e616d65416f31886e6f64652e726f6c654364696d728676657273696f6e45322e31392e36fb" +
        "fa40416f32414364696d724245322e31392e36fbf9",
      nodes,
    ],
    [
      "Smile with a floating-point number",
      smileToJson,
      "3a290a05fa9e6163746976655f7368617264735f70657263656e745f61735f6e756d6265722900402c4000000000" +
        "0000fb",
      { active_shards_percent_as_number: 100 },
    ],
    [
      "CBOR",
      cborToJson,
      "9fbf646e616d65626f31696e6f64652e726f6c656464696d726776657273696f6e66322e31392e36ff" +
        "bf646e616d65626f32696e6f64652e726f6c656464696d726776657273696f6e66322e31392e36ffff",
      nodes,
    ],
    [
      "CBOR with the self-describe tag and definite lengths",
      cborToJson,
      "d9d9f7a16873657474696e6773a1706e756d6265725f6f665f73686172647301",
      { settings: { number_of_shards: 1 } },
    ],
  ])("reads %s", (_format, toJson, hex, value) => {
    expect(JSON.parse(toJson(Buffer.from(hex, "hex")))).toEqual(value);
  });
});

/** The expected texts and bytes come from the parsers and generators of OpenSearch 2.19. */
describe("the converter between JSON and binary formats", () => {
  const inSmile = (hex: string): Buffer => Buffer.from(`3a290a00${hex}`, "hex");

  it.each([
    ["a decimal fraction", "c48221196ab3", "273.15"],
    ["a decimal with a positive exponent", "c4820203", "3E+2"],
    ["a decimal with the exponent 0", "c4820003", "3"],
    ["a very small decimal", "c4822903", "3E-10"],
    ["a decimal below 1", "c4822103", "0.03"],
    ["a negative decimal", "c48221386c", "-1.09"],
    ["a decimal with a bignum mantissa", "c48221c249010000000000000000", "184467440737095516.16"],
    ["a 32-bit float", "fa3dcccccd", "0.1"],
    ["a 16-bit float", "f92e66", "0.099975586"],
    ["a 16-bit negative zero", "f98000", "-0.0"],
    ["a map with non-text keys", "a301022003416104", '{"1":2,"-1":3,"a":4}'],
    ["a 64-bit negative zero", "fb8000000000000000", "-0.0"],
  ])("decodes %s from the CBOR format", (_case, hex, text) => {
    expect(cborToJson(Buffer.from(hex, "hex"))).toBe(text);
  });

  it.each([
    ["a decimal", "2a8482352c03", "273.15"],
    ["a very small negative decimal", "2a98817a00", "-1.2E-11"],
    ["a 32-bit float", "28036e33194d", "0.1"],
    ["raw binary data", "fd826869", '"aGk="'],
    ["7-bit binary data", "e882341a01", '"aGk="'],
  ])("decodes %s from the Smile format", (_case, hex, text) => {
    expect(smileToJson(inSmile(hex))).toBe(text);
  });

  it.each([
    ["2689003f7f7f7f7f7f7f7f7f03", "18446744073709551615"],
    ["26897f40000000000000000000", "-18446744073709551616"],
    ["2a0c9f810001", "1E+400"],
  ])("converts the Smile bytes 0x%s to the huge number %s and back", (hex, text) => {
    expect(smileToJson(inSmile(hex))).toBe(text);
    expect(encodedWhole(parseJson(text), "smile", false)).toEqual(inSmile(hex));
  });

  it.each([
    ["invalid UTF-8 in a string", "64636166e9", "not UTF-8"],
    ["invalid UTF-8 in a key", "a161e901", "not UTF-8"],
    ["invalid UTF-8 in a string of indefinite length", "7f61e9ff", "not UTF-8"],
    ["a decimal fraction of indefinite length", "c49f2103ff", "a list of two integers"],
    ["a decimal fraction whose mantissa is text", "c482216161", "a list of two integers"],
  ])("rejects CBOR with %s", (_case, hex, reason) => {
    expect(() => cborToJson(Buffer.from(hex, "hex"))).toThrow(reason);
  });

  it.each(["8061e9", "e461e9fc", "fac061e921fb", "fa3461e9fc21fb"])(
    "rejects Smile with invalid UTF-8: 0x%s",
    (hex) => {
      expect(() => smileToJson(inSmile(hex))).toThrow("not UTF-8");
    },
  );

  it("rejects a CBOR or Smile number with more than 1000 digits", () => {
    const bignum = Buffer.concat([Buffer.from("c25a000f0000", "hex"), Buffer.alloc(0xf0000, 1)]);
    expect(() => cborToJson(bignum)).toThrow("more than 1000 characters");
    const long = encodedWhole(parseJson("9".repeat(1_001)), "smile", false);
    expect(() => smileToJson(long)).toThrow("more than 1000 characters");
  });
});
