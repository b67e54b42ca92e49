import fc from "fast-check";
import { expect, it } from "vitest";
import { parseJson } from "../../../../src/common/base/exact-number.js";
import { findJsonFault } from "../../../../src/common/base/json-fault.js";
import { parseStrictJson } from "../../../../src/common/base/strict-json.js";
import { ByteReader, ByteWriter } from "../../../../src/node/search/blocks/bytes.js";
import { Dictionary, writeDictionary } from "../../../../src/node/search/blocks/dictionary.js";
import { hashOfId, idFilterOf, passes } from "../../../../src/node/search/blocks/id-filter.js";
import { PartCache } from "../../../../src/node/search/blocks/part-cache.js";
import { SegmentBytes } from "../../../../src/node/search/blocks/segment-bytes.js";
import {
  addressOfKey,
  keyOfAddress,
  keyOfNumber,
  keyOfText,
  numberOfKey,
  textOfKey,
} from "../../../../src/node/search/fields/keys.js";
import { diceOf } from "../../../support/node/dice.js";

const compare = <T>(one: T, other: T): number => Number(one > other) - Number(one < other);

it.each([0, 1, 2, 127, 128, 129, 257])(
  "a list of %i numbers of each width is read back",
  (length) => {
    const { some, pick, below } = diceOf(length);
    for (let width = 0; width <= 52; width++) {
      const min = pick([0, 2 ** 31, 2 ** 52]);
      const values = some(
        length,
        length,
        () => min + pick([0, 2 ** width - 1, below(2 ** Math.min(width, 32))]),
      );
      const writer = new ByteWriter(1);
      writer.list(values);
      const reader = new ByteReader(writer.written);
      expect([reader.list(length), reader.at]).toEqual([values, writer.length]);
    }
  },
);

it.each([1, 63, 64, 65, 128, 64 * 128 + 1])(
  "a dictionary with %i keys finds each key and gap",
  (length) => {
    const keys = Array.from({ length }, (_, at) => "\xff".repeat(at % 60) + keyOfNumber(at)).sort();
    const writer = new ByteWriter();
    const head = writeDictionary(writer, keys, (ordinal) => {
      writer.json(ordinal);
      return 3 * ordinal;
    });
    const bytes = SegmentBytes.inMemory(new PartCache(30_000), writer.written);
    const dictionary = new Dictionary(bytes, head);
    const found = keys.map((key, at) => {
      const payload = bytes.read(dictionary.entryAt(at).payload).toString();
      return [
        dictionary.keyAt(at),
        dictionary.find(key)?.number,
        payload,
        dictionary.countBefore(`${key}\0`),
        dictionary.find(`${key}\0`),
      ];
    });
    expect(found).toEqual(keys.map((key, at) => [key, 3 * at, String(at), at + 1, undefined]));
  },
);

it("keys sort like their numbers, and keep all digits", () => {
  const edges = [0n, 2n ** 53n, 2n ** 63n, 2n ** 64n - 2049n].flatMap((edge) =>
    [-2049n, -1025n, -1n, 0n, 1n, 1025n, 2048n].flatMap((step) => [edge + step, -edge - step]),
  );
  const random = fc.sample(
    fc.oneof(fc.double({ noNaN: true }), fc.integer(), fc.bigInt(-(2n ** 63n), 2n ** 64n)),
    { seed: 1, numRuns: 2000 },
  );
  const values = [...edges, ...edges.map(Number), ...random, -0, Infinity, -Infinity].sort(compare);
  for (const [at, value] of values.entries()) {
    const next = values[at + 1] ?? 0;
    expect(compare(keyOfNumber(value), keyOfNumber(next))).toBe(compare(value, next));
    expect(compare(numberOfKey(keyOfNumber(value)), value)).toBe(0);
  }
});

it("keys sort like their texts and addresses", () => {
  const texts = ["", "\0", "a", "a\0", "é", "\ufeffa", "\uff5e", "😀"];
  expect(texts.map(keyOfText).sort().map(textOfKey)).toEqual(texts);
  const addresses = ["::", "::1", "0.0.0.0", "9.0.0.1", "10.0.0.1", "2001:db8::1", "ffff::"];
  expect(
    addresses
      .map((text) => keyOfAddress(text) ?? "")
      .sort()
      .map(addressOfKey),
  ).toEqual(addresses);
});

it.each([100, 4096, 65_536])("a filter of %i IDs passes them all, and few others", (length) => {
  const hashes = Uint32Array.from({ length: length + 100_000 }, (_, at) => hashOfId(`id-${at}`));
  const filter = idFilterOf(hashes.subarray(0, length));
  expect(hashes.subarray(0, length).every((hash) => passes(filter, hash))).toBe(true);
  expect(hashes.subarray(length).filter((hash) => passes(filter, hash)).length).toBeLessThan(100);
});

it("the fast parser for sources finds the same faults as the full check", () => {
  const { pick, some, below } = diceOf(1);
  const texts = [
    '"a"',
    '"\\u0061"',
    '"b"',
    '":"',
    '"\\":"',
    '" :"',
    '"__proto__"',
    '"1"',
    '"\\ud800"',
    '""',
  ];
  const valueOf = (levels: number): string => {
    if (levels === 0 || below(4) === 0)
      return pick([...texts, "1.0", "-0", "1e999", "9007199254740993", "null"]);
    if (below(3) === 0) return `[${some(0, 2, () => valueOf(levels - 1)).join()}]`;
    return `{${some(0, 3, () => pick(texts) + pick([":", " :", "\n: "]) + valueOf(levels - 1)).join()}}`;
  };
  for (let count = 0; count < 5000; count++) {
    const valid = valueOf(below(5));
    const at = below(valid.length + 1);
    const text = pick([
      valid,
      valid.slice(0, at) +
        pick(["", ",", "0", ".", '"', "\t", "\ufeff", "/**/"]) +
        valid.slice(at + below(2)),
    ]);
    const fault = findJsonFault(text, 3);
    expect(parseStrictJson(text, 3), text).toEqual(
      fault === undefined ? { value: parseJson(text) } : { fault },
    );
  }
});
