/** Bodies in CBOR and Smile have the content of the same JSON. */
import fc from "fast-check";
import { describe, expect, it } from "vitest";

import { parseJson } from "../../../src/base/exact-number.js";
import { cborToJson } from "../../../src/api/http/cbor.js";
import { encodedWhole } from "../../../src/api/http/response-format.js";
import { smileToJson } from "../../../src/api/http/smile.js";

const formats = [
  ["cbor", cborToJson],
  ["smile", smileToJson],
] as const;

describe.each(formats)("%s", (format, toJson) => {
  it("keeps every value", () => {
    fc.assert(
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
    ],
  ])("keeps the digits of %s", (number) => {
    expect(toJson(encodedWhole([parseJson(number)], format, false))).toBe(`[${number}]`);
  });

  it.each([0, 1, 23, 24, 32, 33, 57, 58, 64, 65, 66, 67, 300])(
    "keeps a text of %i bytes",
    (count) => {
      for (const text of ["x".repeat(count), `\u00e9${"x".repeat(Math.max(count - 2, 0))}`]) {
        const value = { [text]: text };
        expect(JSON.parse(toJson(encodedWhole(value, format, false)))).toEqual(value);
      }
    },
  );
});

describe("a document of OpenSearch", () => {
  it.each(["n".repeat(65), "\u00e9".repeat(30)])("in Smile repeats the long name %s", (name) => {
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
      "Smile, which repeats names by their number",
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
      "CBOR with its tag and known lengths",
      cborToJson,
      "d9d9f7a16873657474696e6773a1706e756d6265725f6f665f73686172647301",
      { settings: { number_of_shards: 1 } },
    ],
  ])("in %s is read", (_format, toJson, hex, value) => {
    expect(JSON.parse(toJson(Buffer.from(hex, "hex")))).toEqual(value);
  });
});
