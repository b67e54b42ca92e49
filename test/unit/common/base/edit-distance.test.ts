import * as fc from "fast-check";
import { expect, it } from "vitest";

import { editDistance } from "../../../../src/common/base/edit-distance.js";

it.each([
  ["", "abc", 3],
  ["abcd", "acbd", 1],
  ["kitten", "sitting", 3],
])("the edit distance between %j and %j is %d", (a, b, distance) => {
  expect([editDistance(a, b), editDistance(b, a)]).toEqual([distance, distance]);
});

it("editDistance returns Infinity only if the distance is above the given maximum", async () => {
  const words = fc.string({ unit: fc.constantFrom("a", "b", "c"), maxLength: 8 });
  const property = fc.property(words, words, fc.nat(10), (a, b, halves) => {
    const distance = editDistance(a, b);
    expect(editDistance(a, b, halves / 2)).toBe(distance > halves / 2 ? Infinity : distance);
  });
  await fc.assert(property, { seed: 1, numRuns: 2_000 });
});
