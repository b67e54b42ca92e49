import { expect, it } from "vitest";

import { MemorySupply } from "../../../../src/node/server/sqlite/memory-supply.js";

it.each([
  ["little memory", [400, 500, 600], "spare spare spare"],
  ["a growing node", [620, 660, 700, 740], "spare scarce scarce exhausted"],
  ["memory that was freed, but not returned", [720, 720, 720], "exhausted exhausted scarce"],
  ["heaps that shrink and grow", [700, 670, 702, 670, 703], "scarce scarce spare spare spare"],
  ["growth after a pause", [720, 720, 720, 740], "exhausted exhausted scarce exhausted"],
  ["growth after an earlier peak", [900, 650, 650, 720], "exhausted scarce spare exhausted"],
  ["too much memory", [820, 820, 820], "exhausted exhausted exhausted"],
])("judges %s in each second", (_, mibs, expected) => {
  const supply = new MemorySupply();
  const found = mibs.map((mib, second) => supply.at(mib * 2 ** 20, 1000 * second));
  expect(found.join(" ")).toBe(expected);
});
