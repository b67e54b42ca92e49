import { describe, expect, it } from "vitest";

import { createRandom } from "../../../../../src/common/base/random.js";
import { firstNumberOf } from "../../../../../src/common/base/unused-numbers.js";
import {
  isOlderLineage,
  lineageOf,
} from "../../../../../src/master/cluster/raft-backend/recovery/lineage.js";
import type { Lineage } from "../../../../../src/master/peers/types.js";

const nowMs = 1_800_000_000_000;
const random = createRandom(1);
const draw = (): number => random.uint32() * 65_536 + random.below(65_536);

function recorded(id: number, firstTerm: number, logTerm = firstTerm): Lineage {
  return lineageOf({ id, firstTerm, formerAddresses: [] }, logTerm);
}

describe("the first Raft term after a disaster recovery (derived from the wall clock)", () => {
  it.each([
    ["reset to 1970", 0],
    ["months behind", nowMs - 1e10],
    ["correct", nowMs],
    ["months ahead", nowMs + 1e10],
    ["millennia ahead", 9e15],
  ])("is a safe integer above the old cluster's terms if the clock is %s", (_, wallMs) => {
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

  it("differs between recoveries even if the clock is stuck in 1970", () => {
    const firsts = Array.from({ length: 20 }, () =>
      firstNumberOf({ highestKnown: 20, wallMs: 60_000, random: draw() }),
    ).sort((a, b) => a - b);
    const gaps = firsts.slice(1).map((first, at) => first - (firsts[at] ?? 0));
    expect(Math.min(...gaps)).toBeGreaterThan(1_000_000);
  });
});

describe("deciding which of two masters has the newer data", () => {
  const first = nowMs * 1000;

  it.each([
    [
      "the recovered cluster wins over the original cluster",
      lineageOf(undefined, 7),
      recorded(5, first),
    ],
    [
      "of two recoveries, the one that began at the higher Raft term wins",
      recorded(9, first, first + 50),
      recorded(5, first + 1),
    ],
    [
      "of two recoveries at the same Raft term, the one with the higher ID wins",
      recorded(5, first),
      recorded(9, first),
    ],
    [
      "the recovered cluster wins even if an old software release performed the recovery",
      lineageOf(undefined, 7),
      lineageOf(undefined, 1e9 + 5),
    ],
    [
      "a much higher Raft term wins because it implies a later recovery",
      recorded(5, first),
      lineageOf(undefined, first + 1e7),
    ],
  ])("%s", (_, older, newer) => {
    expect([isOlderLineage(older, newer), isOlderLineage(newer, older)]).toEqual([true, false]);
  });

  it.each([
    [
      "no disaster recovery has taken place, even if their Raft terms differ",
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
  ])("neither of two masters wins if %s", (_, one, other) => {
    expect([isOlderLineage(one, other), isOlderLineage(other, one)]).toEqual([false, false]);
  });
});
