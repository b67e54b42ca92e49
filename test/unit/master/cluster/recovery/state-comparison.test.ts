/** Tests which member's state counts as wrong, for each combination of known hashes. */
import { describe, expect, it } from "vitest";

import {
  comparedChangesMax,
  comparedPositionsCount,
} from "../../../../../src/master/cluster/limits.js";
import {
  compareStates,
  StateHashes,
} from "../../../../../src/master/cluster/raft-backend/recovery/self-check.js";

const three = { voters: [1, 2, 3], votersOutgoing: [] };
const five = { voters: [1, 2, 3, 4, 5], votersOutgoing: [] };
const two = { voters: [1, 2], votersOutgoing: [] };
const joint = { voters: [1, 2, 4], votersOutgoing: [1, 2, 3] };

/** "1a 2b" = member 1 has hash a, member 2 has b. */
function hashes(text: string): ReadonlyMap<number, string> {
  return new Map(text.split(" ").map((one) => [Number(one.slice(0, -1)), one.slice(-1)]));
}

describe("a member's comparison of state hashes", () => {
  it.each([
    ["finds no mismatch if only the local hash is known", three, "1a", { kind: "equal" }],
    ["finds no mismatch if all hashes are equal", three, "1a 2a 3a", { kind: "equal" }],
    ["finds no mismatch if the only known peer hash is equal", three, "1a 2a", { kind: "equal" }],
    [
      "reports the local state as diverged if both peers agree on another hash",
      three,
      "1a 2b 3b",
      { kind: "selfDiffers", majority: [2, 3] },
    ],
    [
      "identifies the one voter of three whose hash differs from the majority's",
      three,
      "1a 2a 3b",
      { kind: "peersDiffer", members: [3] },
    ],
    [
      "is undecided if the only peer to respond disagrees",
      three,
      "1a 2b",
      { kind: "undecided", members: [2] },
    ],
    [
      "is undecided if all three hashes differ",
      three,
      "1a 2b 3c",
      { kind: "undecided", members: [2, 3] },
    ],
    [
      "is undecided if the cluster's only two voters have different hashes",
      two,
      "1a 2b",
      { kind: "undecided", members: [2] },
    ],
    [
      "is undecided if only 2 of 5 voters share a hash that differs from the local one",
      five,
      "1a 2b 3b",
      { kind: "undecided", members: [2, 3] },
    ],
    [
      "reports the local state as diverged if 3 of 5 voters agree on another hash",
      five,
      "1a 2b 3b 4b",
      { kind: "selfDiffers", majority: [2, 3, 4] },
    ],
    [
      "identifies the two voters of five whose hashes differ from the majority's",
      five,
      "1a 2a 3a 4b 5c",
      { kind: "peersDiffer", members: [4, 5] },
    ],
    [
      "is undecided if five voters split 2:2:1 among three hashes",
      five,
      "1a 2a 3b 4b 5c",
      { kind: "undecided", members: [3, 4, 5] },
    ],
    [
      "is undecided in a joint configuration if a hash has a majority only among the old voters",
      joint,
      "1a 2b 3b",
      { kind: "undecided", members: [2, 3] },
    ],
    [
      "reports the local state as diverged if outvoted in a joint configuration",
      joint,
      "1a 2b 3b 4b",
      { kind: "selfDiffers", majority: [2, 3, 4] },
    ],
    [
      "detects divergence on a learner that disagrees with all voters",
      { voters: [2, 3], votersOutgoing: [] },
      "1a 2b 3b",
      { kind: "selfDiffers", majority: [2, 3] },
    ],
    [
      "does not count a learner toward a majority",
      three,
      "1a 2b 9b",
      { kind: "undecided", members: [2, 9] },
    ],
    [
      "is undecided if no voters are known yet",
      { voters: [], votersOutgoing: [] },
      "1a 2b",
      { kind: "undecided", members: [2] },
    ],
  ] as const)("%s", (_, membership, known, verdict) => {
    expect(compareStates({ self: 1, membership, hashes: hashes(known) })).toEqual(verdict);
  });

  it("never reports the local state as diverged unless a majority agrees on another hash", () => {
    const letters = ["a", "b", "c", "-"];
    for (let picture = 0; picture < 4 ** 5; picture += 1) {
      const known = new Map<number, string>();
      for (let at = 0; at < 5; at += 1) {
        const letter = letters[Math.floor(picture / 4 ** at) % 4] ?? "-";
        if (letter !== "-") known.set(at + 1, letter);
      }
      const suspects = [...known.keys()].filter((self) => {
        const verdict = compareStates({ self, membership: five, hashes: known });
        return verdict.kind === "selfDiffers";
      });
      // The members that suspect their own state are a minority, and the rest of a quorum agrees.
      expect(suspects.length).toBeLessThanOrEqual(2);
      const rest = [...known.keys()].filter((member) => !suspects.includes(member));
      if (suspects.length > 0) {
        const counts = rest.map((m) => rest.filter((o) => known.get(o) === known.get(m)).length);
        expect(Math.max(...counts)).toBeGreaterThanOrEqual(3);
      }
    }
  });
});

describe("a member's history of state hashes", () => {
  const at = (logIndex: number): { logIndex: number; hash: string } => ({
    logIndex,
    hash: `h${String(logIndex)}`,
  });
  const applyTo = (known: StateHashes, logIndex: number, changesCount = 1): void => {
    known.onApplied(logIndex, { changesCount, read: () => at(logIndex).hash });
  };

  it("holds only recent log positions that the member applied itself", () => {
    const known = new StateHashes(1);
    for (let logIndex = 1; logIndex <= 10; logIndex += 1) applyTo(known, logIndex);
    applyTo(known, comparedPositionsCount + 5);
    expect(known.toReport(7)).toEqual(at(7));
    expect(known.toReport(5)).toEqual(at(comparedPositionsCount + 5));
    expect(known.toReport(11)).toEqual(at(comparedPositionsCount + 5));
    expect(known.compare(5, three)).toBeUndefined();
    expect(known.compare(11, three)).toBeUndefined();
    expect(known.compare(7, three)?.hashes).toEqual(new Map([[1, "h7"]]));
  });

  it("computes each hash only on first use", () => {
    const known = new StateHashes(1);
    const read: number[] = [];
    for (let logIndex = 1; logIndex <= 4; logIndex += 1) {
      const changesCount = comparedChangesMax / 2;
      known.onApplied(logIndex, {
        changesCount,
        read: () => `h${String(read.push(logIndex))}`,
      });
    }
    expect(known.toReport(3)).toEqual({ logIndex: 3, hash: "h1" });
    expect(known.toReport(3)).toEqual({ logIndex: 3, hash: "h1" });
    expect(read).toEqual([3]);
    expect(known.compare(2, three)).toBeUndefined();
  });

  it("always keeps its newest hash when it is pruned", () => {
    const known = new StateHashes(1);
    for (let logIndex = 1; logIndex <= 4; logIndex += 1) applyTo(known, logIndex);
    known.forgetBefore(3);
    expect(known.compare(2, three)).toBeUndefined();
    expect(known.compare(3, three)?.hashes).toEqual(new Map([[1, "h3"]]));
    known.forgetBefore(100);
    expect(known.compare(3, three)).toBeUndefined();
    expect(known.compare(4, three)?.hashes).toEqual(new Map([[1, "h4"]]));
  });

  it("compares each hash only with peers' hashes for the same log position", () => {
    const known = new StateHashes(1);
    applyTo(known, 1);
    applyTo(known, 2);
    known.onReport(2, { logIndex: 1, hash: "x" });
    known.onReport(2, { logIndex: 2, hash: "y" });
    known.onReport(3, { logIndex: 2, hash: "z" });
    expect(known.compare(1, three)?.hashes).toEqual(new Map([[1, "h1"], [2, "x"]])); // prettier-ignore
    expect(known.compare(2, three)?.hashes.size).toBe(3);
    known.retain([1, 3]);
    expect(known.compare(2, three)?.hashes).toEqual(new Map([[1, "h2"], [3, "z"]])); // prettier-ignore
  });

  it("offers no hash to compare at log position 0", () => {
    const known = new StateHashes(1);
    applyTo(known, 0);
    expect(known.compare(0, three)).toBeUndefined();
  });
});
