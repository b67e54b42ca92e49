/**
 * Random disorder under a seed: many short runs with every checker after every step, each
 * followed by a healed world in which the cluster must work again.
 */
import { describe, expect, it } from "vitest";
import { Chaos } from "../../../support/raft/chaos.js";
import type { ChaosCounts } from "../../../support/raft/chaos.js";

const stepCount = 1200;
const groupCount = 20;

/** Runs the seeds from 1 to `seedCount`, and adds their events to `total`. */
export function describeChaos(seedCount: number, total: ChaosCounts = {}): void {
  describe("a cluster under random faults", () => {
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
  });
}
