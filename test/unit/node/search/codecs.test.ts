import { isIPv4 } from "node:net";
import { zstdDecompressSync } from "node:zlib";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { parseJson } from "../../../../src/common/base/exact-number.js";
import { findJsonFault } from "../../../../src/common/base/json-fault.js";
import { parseStrictJson } from "../../../../src/common/base/strict-json.js";
import { ByteReader, ByteWriter, SegmentWriter } from "../../../../src/node/search/blocks/bytes.js";
import {
  hashOfKey,
  bloomFilterOf,
  passes,
} from "../../../../src/node/search/blocks/bloom-filter.js";
import { Codes } from "../../../../src/node/search/blocks/codes.js";
import { contentOf, frameOf } from "../../../../src/node/search/blocks/zstd.js";
import { KeyList } from "../../../../src/node/search/blocks/key-list.js";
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
import { writeDictionary } from "../../../../src/node/search/blocks/key-dictionary.js";
import { dictionaryOf } from "../../../../src/node/search/blocks/value-column.js";
import { hashOf, murmurOf } from "../../../../src/node/search/aggregations/core/hashes.js";
import { writeNumbers } from "../../../../src/node/search/blocks/number-dictionary.js";
import type { Dictionary, KeyVisitor } from "../../../../src/node/search/blocks/dictionary.js";
import { assertDefined } from "../../../../src/common/base/assert.js";
import { regexpPatternOf } from "../../../../src/node/search/patterns/regexp.js";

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

it.each(
  [1, 63, 64, 65, 128, 64 * 128 + 1].flatMap(
    (length) =>
      [
        [length, 2],
        [length, 3],
      ] as const,
  ),
)("a dictionary with %i keys in format %i finds each key and gap", (length, format) => {
  const keys = Array.from({ length }, (_, at) => "\xff".repeat(at % 60) + keyOfNumber(at)).sort();
  const writer = new SegmentWriter(format);
  const head = writeDictionary(writer, KeyList.of(keys), (ordinal) => {
    writer.json(ordinal);
    return 3 * ordinal;
  });
  const bytes = SegmentBytes.inMemory(new PartCache(30_000), writer.written);
  const dictionary = dictionaryOf(bytes, head);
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
});

function scanned(dictionary: Dictionary, start: number, end: number): string[] {
  const keys: string[] = [];
  dictionary.scan(start, end, (bytes, shared, length, ordinal) => {
    const rest = Buffer.from(bytes).toString("latin1", shared, length);
    keys[ordinal - start] = (keys.at(-1) ?? "").slice(0, shared) + rest;
  });
  return keys;
}

it.each([1, 2, 3, 16, 17, 33, 64, 65])("keys of %i different bytes are read back", (count) => {
  const { some, below } = diceOf(count);
  const keyOf = (): string => String.fromCharCode(...some(0, 40, () => 255 - 3 * below(count)));
  const keys = [...new Set(some(300, 300, keyOf))].sort();
  const writer = new SegmentWriter();
  const head = writeDictionary(writer, KeyList.of(keys), () => 0);
  const dictionary = dictionaryOf(SegmentBytes.inMemory(new PartCache(0), writer.written), head);
  expect(head.alphabet?.length).toBe(count > 64 ? undefined : count);
  expect(keys.map((key) => dictionary.ordinalOf(key))).toEqual([...keys.keys()]);
  expect(scanned(dictionary, 7, keys.length - 1)).toEqual(keys.slice(7, -1));
});

it.each([64, 65, 5000])("a filter passes all %i keys, and few others", (count) => {
  const all = Array.from({ length: 2 * count }, (_, at) => String(1e6 + at));
  const keys = all.filter((_, at) => at % 2 === 0);
  const writer = new SegmentWriter();
  const head = writeDictionary(writer, KeyList.of(keys), () => 1, true);
  const dictionary = dictionaryOf(SegmentBytes.inMemory(new PartCache(0), writer.written), head);
  expect(all.filter((key) => dictionary.find(key) !== undefined)).toEqual(keys);
  const passedCount = all.filter((key) => dictionary.mayHave(key)).length;
  expect(passedCount < 1.05 * count).toBe(count > 64);
});

it("a scan for a pattern omits only groups without its letters", () => {
  const { some, below, pick } = diceOf(1);
  const keyOf = (): string => `${below(1e6)}${below(300) === 0 ? pick(["Zap", "zap", "zip"]) : ""}`;
  const keys = [...new Set(some(5000, 5000, keyOf))].sort();
  const writer = new SegmentWriter();
  const head = writeDictionary(writer, KeyList.of(keys), () => 0);
  const dictionary = dictionaryOf(SegmentBytes.inMemory(new PartCache(0), writer.written), head);
  const visited: string[] = [];
  const visit: KeyVisitor = (bytes, _, length) =>
    visited.push(Buffer.from(bytes).toString("latin1", 0, length));
  dictionary.scan(0, keys.length, visit, regexpPatternOf(".*[zZ]a[p-q]").letters);
  expect(visited.filter((key) => /zap/i.test(key))).toEqual(keys.filter((key) => /zap/i.test(key)));
  expect(visited.length).toBeLessThan(keys.length / 3);
});

it.each([1, 2, 127, 128, 129, 300])("%i numbers with gaps of each size are read back", (length) => {
  const { pick, below } = diceOf(length);
  for (let width = 0; width <= 44; width++) {
    const [gap, factor] = [pick([1, 1000, 2 ** 32]), pick([1, 1, 1, 0.5, 0.1])];
    let last = pick([0, -5000, 1.7e12, 1 - 2 ** 53]);
    const next = (): number =>
      (last += gap + pick([0, 2 ** width - 1, below(2 ** Math.min(width, 32))]));
    const numbers = [...new Set(Array.from({ length }, () => factor * next()))];
    numbers.push(...pick([[], [], [Infinity]]));
    const [keys, writer] = [numbers.map(keyOfNumber), new ByteWriter()];
    const head = assertDefined(
      writeNumbers(writer, KeyList.of(keys)),
      "doubles have all their digits",
    );
    const dictionary = dictionaryOf(SegmentBytes.inMemory(new PartCache(0), writer.written), head);
    const numberAt = dictionary.numberReader();
    expect(numbers.map((_, at) => numberAt(at))).toEqual(numbers);
    expect(keys.map((key) => dictionary.ordinalOf(key))).toEqual([...keys.keys()]);
    expect(scanned(dictionary, 0, keys.length)).toEqual(keys);
  }
});

it("a long with more digits than a double is not stored as a number", () => {
  const writer = new ByteWriter();
  expect([
    writeNumbers(writer, KeyList.of([1, 2n ** 53n + 1n].map(keyOfNumber))),
    writer.length,
  ]).toEqual([undefined, 0]);
});

it("the hash of a key is that of release 0.7, so that their distinct counts can be merged", () => {
  const { some, below } = diceOf(1);
  for (const key of some(500, 500, () => String.fromCharCode(...some(0, 9, () => below(256))))) {
    const low = murmurOf(key, 0x5bd1e995) & (2 ** 20 - 1);
    expect(hashOf(key)).toBe((murmurOf(key, 0x1b56c4e9) >>> 0) * 2 ** 20 + low);
  }
});

it("keys sort like their numbers, and keep all digits", async () => {
  const edges = [0n, 2n ** 53n, 2n ** 63n, 2n ** 64n - 2049n].flatMap((edge) =>
    [-2049n, -1025n, -1n, 0n, 1n, 1025n, 2048n].flatMap((step) => [edge + step, -edge - step]),
  );
  const random = await fc.sample(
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

it.each([1, 2, 3, 256])("keys of %i different bytes get codes, and are sorted", (count) => {
  const { some, below } = diceOf(count);
  const keyOf = (): string => String.fromCharCode(...some(0, 30, () => (255 * below(count)) % 256));
  const [given, codes] = [some(3000, 3000, keyOf), new Codes({ bytes: 0 })];
  const found = given.map((key) => codes.codeOf(key));
  const { keys, ordinals } = codes.sorted();
  expect(found.map((code) => keys.keyAt(ordinals[code] ?? 0))).toEqual(given);
  const sorted = Array.from({ length: keys.count }, (_, at) => keys.keyAt(at));
  expect(sorted).toEqual([...new Set(given)].sort());
});

it("only four plain numbers up to 255 are an IPv4 address", () => {
  const { some, pick } = diceOf(1);
  const part = (): string => pick(["0", "7", "10", "255", "255", "9", "256", "01", "", "1 ", "a"]);
  for (const text of some(5000, 5000, () => some(3, 5, part).join("."))) {
    const key = keyOfAddress(text);
    expect(key && addressOfKey(key)).toBe(isIPv4(text) ? text : undefined);
  }
});

it("a kept context of zstd gives the bytes of a new one, also after an invalid frame", () => {
  const { some, pick, below } = diceOf(1);
  const textOf = (): Buffer => Buffer.from(some(0, pick([9, 30_000]), () => below(99)).join());
  const dictionaries = [undefined, Buffer.from("1,2,3,4,5,6,7,8,9"), Buffer.alloc(9000, "12,")];
  for (let count = 0; count < 60; count++) {
    const [text, dictionary] = [textOf(), pick(dictionaries)];
    const frame = Buffer.from(frameOf(text, dictionary));
    expect(zstdDecompressSync(frame, { ...(dictionary && { dictionary }) }).equals(text)).toBe(
      true,
    );
    if (below(3) === 0) expect(() => contentOf(frame.subarray(1), 9, dictionary)).toThrow(/frame/i);
    expect(contentOf(frame, text.length, dictionary).equals(text)).toBe(true);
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
  const hashes = Uint32Array.from({ length: length + 100_000 }, (_, at) => hashOfKey(`id-${at}`));
  const filter = bloomFilterOf(hashes.subarray(0, length));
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
