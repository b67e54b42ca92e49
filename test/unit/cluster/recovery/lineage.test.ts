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

describe("the first Raft term after a disaster recovery", () => {
  it.each([
    ["at zero", 0],
    ["months behind", nowMs - 1e10],
    ["correct", nowMs],
    ["months ahead", nowMs + 1e10],
    ["millennia ahead", 9e15],
  ])("exceeds all known terms if the wall clock is %s", (_, wallMs) => {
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

describe("ordering masters by their last disaster recovery", () => {
  const first = nowMs * 1000;

  it.each([
    [
      "the original cluster before a recovered cluster",
      lineageOf(undefined, 7),
      recorded(5, first),
    ],
    [
      "the recovery with the lower first Raft term first",
      recorded(9, first, first + 50),
      recorded(5, first + 1),
    ],
    [
      "the recovery with the lower ID first if the Raft terms are equal",
      recorded(5, first),
      recorded(9, first),
    ],
    [
      "the original cluster before one that an older release recovered",
      lineageOf(undefined, 7),
      lineageOf(undefined, 1e9 + 5),
    ],
    [
      "a recovery before a later one that is known only by its Raft term",
      recorded(5, first),
      lineageOf(undefined, first + 1e7),
    ],
  ])("puts %s", (_, older, newer) => {
    expect([isOlderLineage(older, newer), isOlderLineage(newer, older)]).toEqual([true, false]);
  });

  it.each([
    [
      "never-recovered members in different Raft terms",
      lineageOf(undefined, 1),
      lineageOf(undefined, 5000),
    ],
    [
      "members of the same recovered cluster",
      recorded(5, first, 0),
      recorded(5, first, first + 1e9),
    ],
    [
      "a recovered cluster and its member on an older release",
      recorded(5, first),
      lineageOf(undefined, first + 3),
    ],
    [
      "a recovered cluster and a new member with an empty log",
      lineageOf(undefined, 0),
      recorded(5, first),
    ],
  ])("finds no difference between %s", (_, one, other) => {
    expect([isOlderLineage(one, other), isOlderLineage(other, one)]).toEqual([false, false]);
  });
});
