/**
 * Random disorder under a seed: many short runs with every checker after every step, each
 * followed by a healed world in which the cluster must work again.
 */
import { describe, expect, it } from "vitest";
import { casesCount } from "../../../support/cases.js";
import { Chaos } from "../../../support/raft/chaos.js";
import type { ChaosCounts } from "../../../support/raft/chaos.js";

const seedCount = casesCount({ fast: 40, all: 200 });
const stepCount = 1200;
const groupCount = 20;

/** Events that the whole suite must reach. Without them the runs prove nothing. */
const expected = [
  "became-leader",
  "append-rejected",
  "snapshot-offered",
  "snapshot-installed",
  "membership-changed",
  "joint-leaving",
  "transfer-started",
  "transfer-ordered",
  "transfer-aborted",
  "quorum-lost",
  "vote-ignored-in-lease",
  "leader-forgotten",
  "campaign-refused",
  "crash",
  "restart",
  "bounce",
  "deposed",
  "storm",
  "commit-learned",
  "proposed-ok",
  "proposed-refused",
];

describe("a cluster under random faults", () => {
  const total: ChaosCounts = {};

  const groups = Array.from({ length: groupCount }, (_, at) => at);
  it.each(groups)("keeps the Raft invariants and recovers (seed group %i)", (group) => {
    let electionsCount = 0;
    for (let seed = group + 1; seed <= seedCount; seed += groupCount) {
      const chaos = new Chaos(seed);
      try {
        chaos.run(stepCount);
        chaos.recover();
      } catch (error) {
        throw new Error(`seed ${String(seed)}`, { cause: error });
      }
      electionsCount += chaos.counts["became-leader"] ?? 0;
      for (const [what, count] of Object.entries(chaos.counts)) {
        total[what] = (total[what] ?? 0) + count;
      }
    }
    expect(electionsCount).toBeGreaterThan(0);
  });

  it("goes through each expected event, such as elections and snapshots, in at least one run [slow]", () => {
    expect(expected.filter((event) => (total[event] ?? 0) === 0)).toEqual([]);
  });
});
