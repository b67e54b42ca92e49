/** A field of 64-bit integers never rounds a decimal number to a double. */
import { expect, it } from "vitest";

import { ExactNumber } from "../../../../src/common/base/exact-number.js";
import { declaring, openShard, withValues } from "./opened-shard.js";

it.each([
  ["long", 2n ** 53n + 1n],
  ["long", 2n ** 52n + 1n],
  ["long", -(2n ** 62n) - 3n],
  ["unsigned_long", 2n ** 64n - 9n],
])("%s cuts the fraction after %i in a document, and keeps it in a query", (type, whole) => {
  const shard = withValues(openShard(declaring({ type })), [
    `${whole - 1n}`,
    `${whole}.9`,
    `${whole + 1n}`,
  ]);
  const [below, above] = whole < 0 ? ["0", "1 2"] : ["0 1", "2"];
  for (const a of [`${whole}`, `${whole}.0`]) expect(shard.find({ term: { a } })).toBe("1");
  expect(shard.find({ term: { a: `${whole}.9` } })).toBe("");
  for (const [key, ids] of Object.entries({ lt: below, lte: below, gt: above, gte: above }))
    expect(shard.find({ range: { a: { [key]: `${whole}.5` } } })).toBe(ids);
});

it.each([10n ** 15n, 2n ** 53n + 1n])("without coerce, only zeros can follow %s", (whole) => {
  const a = new ExactNumber(`${whole}.0`);
  const shard = withValues(openShard(declaring({ type: "long", coerce: false })), [a]);
  for (const term of [{ a }, { a: `${whole}` }]) expect(shard.find({ term })).toBe("0");
  expect(shard.write("1", { a: new ExactNumber(`${whole}.01`) })).not.toBe("written");
});
