import fc from "fast-check";
import { expect, it } from "vitest";

import { editDistance } from "../../../src/base/edit-distance.js";

it.each([
  ["", "abc", 3],
  ["abcd", "acbd", 1],
  ["kitten", "sitting", 3],
])("the distance of [%s] and [%s] is %d", (a, b, distance) => {
  expect([editDistance(a, b), editDistance(b, a)]).toEqual([distance, distance]);
});

it("a distance above the given maximum is Infinity, and other distances are unchanged", () => {
  const words = fc.string({ unit: fc.constantFrom("a", "b", "c"), maxLength: 8 });
  const property = fc.property(words, words, fc.nat(10), (a, b, halves) => {
    const distance = editDistance(a, b);
    expect(editDistance(a, b, halves / 2)).toBe(distance > halves / 2 ? Infinity : distance);
  });
  fc.assert(property, { seed: 1, numRuns: 2_000 });
});
