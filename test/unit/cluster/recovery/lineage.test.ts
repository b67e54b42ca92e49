import { describe, expect, it } from "vitest";

import { createRandom } from "../../../../src/base/random.js";
import { firstNumberOf } from "../../../../src/base/unused-numbers.js";
import {
  isOlderLineage,
  lineageOf,
} from "../../../../src/cluster/raft-backend/recovery/lineage.js";
import type { Lineage } from "../../../../src/net/peers/types.js";

const nowMs = 1_800_000_000_000;
const random = createRandom(1);
const draw = (): number => random.uint32() * 65_536 + random.below(65_536);

function recorded(id: number, firstTerm: number, logTerm = firstTerm): Lineage {
  return lineageOf({ id, firstTerm, formerAddresses: [] }, logTerm);
}

describe("the first Raft term after a disaster recovery (derived from the wall clock)", () => {
  it.each([
    ["at zero", 0],
    ["months behind", nowMs - 1e10],
    ["correct", nowMs],
    ["months ahead", nowMs + 1e10],
    ["millennia ahead", 9e15],
  ])("exceeds all known terms when the clock is %s", (_, wallMs) => {
    for (const highestKnown of [0, 5, 1e9 + 7, nowMs * 1000]) {
      const first = firstNumberOf({ highestKnown, wallMs, random: draw() });
      expect(Number.isSafeInteger(first + 1e15)).toBe(true);
      expect(isOlderLineage(lineageOf(undefined, highestKnown + 1), recorded(1, first + 1))).toBe(
        true,
      );
    }
  });

  it("exceeds the terms of all earlier recoveries, even if older data is recovered", () => {
    let highestKnown = 20;
    for (let n = 0; n < 5; n += 1) {
      highestKnown =
        firstNumberOf({ highestKnown, wallMs: nowMs + n * 10_000, random: draw() }) + 1000;
    }
    const later = firstNumberOf({ highestKnown: 20, wallMs: nowMs + 50_000, random: draw() });
    expect(later).toBeGreaterThan(highestKnown);
  });

  it("differs widely between recoveries from the same data if the clock is unset", () => {
    const firsts = Array.from({ length: 20 }, () =>
      firstNumberOf({ highestKnown: 20, wallMs: 60_000, random: draw() }),
    ).sort((a, b) => a - b);
    const gaps = firsts.slice(1).map((first, at) => first - (firsts[at] ?? 0));
    expect(Math.min(...gaps)).toBeGreaterThan(1_000_000);
  });
});

describe("deciding which of two masters is outdated after a disaster recovery", () => {
  const first = nowMs * 1000;

  it.each([
    [
      "a master of the original cluster is outdated compared with a master of the recovered cluster",
      lineageOf(undefined, 7),
      recorded(5, first),
    ],
    [
      "the master whose recovery began at the lower Raft term is outdated",
      recorded(9, first, first + 50),
      recorded(5, first + 1),
    ],
    [
      "the master with the lower recovery ID is outdated if both recoveries began at the same Raft term",
      recorded(5, first),
      recorded(9, first),
    ],
    [
      "a master of the original cluster is outdated even if an older release performed the recovery",
      lineageOf(undefined, 7),
      lineageOf(undefined, 1e9 + 5),
    ],
    [
      "a master is outdated if the other master's much higher Raft term implies a later recovery",
      recorded(5, first),
      lineageOf(undefined, first + 1e7),
    ],
  ])("%s", (_, older, newer) => {
    expect([isOlderLineage(older, newer), isOlderLineage(newer, older)]).toEqual([true, false]);
  });

  it.each([
    [
      "both belong to the original cluster but have different Raft terms",
      lineageOf(undefined, 1),
      lineageOf(undefined, 5000),
    ],
    [
      "both belong to the same recovered cluster",
      recorded(5, first, 0),
      recorded(5, first, first + 1e9),
    ],
    [
      "both belong to the recovered cluster but one runs an older release",
      recorded(5, first),
      lineageOf(undefined, first + 3),
    ],
    [
      "one belongs to the recovered cluster and the other has an empty log",
      lineageOf(undefined, 0),
      recorded(5, first),
    ],
  ])("neither master is outdated if %s", (_, one, other) => {
    expect([isOlderLineage(one, other), isOlderLineage(other, one)]).toEqual([false, false]);
  });
});
