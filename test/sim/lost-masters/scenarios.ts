/**
 * Scripted runs with lost masters. Clients read and write meanwhile, all checks
 * apply, and the calm follows. The seed decides the latencies, the clocks and the snapshots.
 */
import { assertDefined } from "../../../src/common/base/assert.js";
import { steadyChecksMin } from "../../../src/master/cluster/limits.js";
import type { MemberPosition } from "../../../src/master/cluster/raft-backend/member-options.js";
import { drawConfig, type SwarmConfig } from "../config.js";
import type { Outcome } from "../mode.js";
import { drawPlan } from "../plan.js";
import { simulateWith } from "../simulation.js";
import type { Script, Stage } from "./stage.js";

export interface Scenario {
  readonly name: string;
  readonly votersCount: number;
  readonly sparesCount: number;
  readonly hasUnusedMachine?: boolean;
  readonly script: Script;
}

const lostAfterMs = 3000;
/** The leader notices an absence within an election timeout, and checks once a second. */
const lostMs = lostAfterMs + 2500;
/** Time until a member that has just started, or has a new leader, can get a vote. */
const steadyMs = steadyChecksMin * 1000 + 4000;
/** A member that is behind may need two snapshots, and the leader offers the second 3 s later. */
const caughtUpMs = steadyMs + 4000;
const electionMs = 3000;

async function loseThreeOfFive(stage: Stage): Promise<void> {
  stage.stop(1);
  await stage.becomes(electionMs + steadyMs, "234 | 1x 5");
  await stage.stays(1000, "234 | 1x 5");
  stage.stop(2);
  await stage.becomes(electionMs + steadyMs, "345 | 1x 2x");
  await stage.stays(1000, "345 | 1x 2x");
  stage.expect(stage.warnings.length === 0, "status has no warning");
  stage.stop(3);
  await stage.stays(electionMs + steadyMs, "3x45 | 1x 2x");
}

async function shrink(stage: Stage): Promise<void> {
  stage.stop(5);
  await stage.stays(2 * lostAfterMs, "12345x");
  stage.stop(4);
  await stage.becomes(lostMs, "123 | d4x d5x");
  stage.start(4);
  await stage.stays(steadyMs, "123 | d4 d5x");
}

export const scenarios: readonly Scenario[] = [
  {
    name: "a lost voter rejoins as a spare after it was replaced",
    votersCount: 3,
    sparesCount: 1,
    script: async (stage) => {
      stage.stop(3);
      await stage.becomes(lostMs, "124 | 3x");
      stage.start(3);
      await stage.stays(steadyMs, "124 | 3");
      await stage.until("3 accepts a write", 1000, stage.write(3));
    },
  },
  {
    name: "the cluster survives losing three of five masters one at a time",
    votersCount: 3,
    sparesCount: 2,
    script: async (stage) => {
      await loseThreeOfFive(stage);
      const isWarned = stage.warnings.some((text) => text.includes("one more master is lost"));
      stage.expect(isWarned, "status warns of the next loss");
      await stage.until("4 accepts a write", 1000, stage.write(4));
    },
  },
  {
    name: "no second cluster forms if the initial members return with empty disks",
    votersCount: 3,
    sparesCount: 2,
    script: async (stage) => {
      await loseThreeOfFive(stage);
      for (const machine of [1, 2, 3]) stage.machine(machine).erase();
      stage.start(1, 2, 3);
      // A new spare may be steady before the replacement of 3.
      const outcomes = ["3'45 | 1' 2'", "2'45 | 1' 3'", "1'45 | 2' 3'"];
      await stage.until("one new ID votes", 2 * steadyMs, () => outcomes.includes(stage.text));
      await stage.pass(1000);
      await stage.stays(steadyMs, stage.text);
      stage.expect(outcomes.includes(stage.text), "one new ID votes");
      stage.expect(stage.sparesCount === 2, "two new IDs are spares");
    },
  },
  {
    name: "the membership does not change without a majority",
    votersCount: 3,
    sparesCount: 2,
    script: async (stage) => {
      stage.stop(2);
      await stage.stays(1000, "12x3 | 4 5");
      stage.stop(3);
      await stage.stays(electionMs, "12x3x | 4 5");
      for (let ms = electionMs; ms < 30_000; ms += 1000) {
        stage.expect(!stage.hasLeader, "there is no leader");
        await stage.stays(1000, "12x3x | 4 5");
      }
      stage.start(3);
      await stage.becomes(electionMs + steadyMs, "134 | 2x 5");
    },
  },
  {
    name: "a cluster returns from three voters to five once both lost members are back",
    votersCount: 5,
    sparesCount: 0,
    script: async (stage) => {
      await shrink(stage);
      stage.start(5);
      await stage.becomes(caughtUpMs, "12345");
    },
  },
  {
    name: "a previously demoted member becomes a voter again when another voter is lost",
    votersCount: 5,
    sparesCount: 0,
    script: async (stage) => {
      await shrink(stage);
      stage.stop(3);
      await stage.becomes(lostMs, "124 | d3x d5x");
      stage.start(3, 5);
      await stage.becomes(caughtUpMs, "12345");
    },
  },
  {
    name: "short outages of members do not change the membership",
    votersCount: 3,
    sparesCount: 1,
    script: async (stage) => {
      for (const [at, text] of ["1x23 | 4", "12x3 | 4", "123x | 4"].entries()) {
        stage.stop(at + 1);
        await stage.stays(lostAfterMs / 2, text);
        stage.start(at + 1);
        await stage.stays(lostAfterMs / 2, "123 | 4");
      }
      await stage.stays(steadyMs, "123 | 4");
    },
  },
  {
    name: "the members of a partitioned minority become non-voters",
    votersCount: 5,
    sparesCount: 0,
    script: async (stage) => {
      const standingOf = (machine: number): MemberPosition =>
        assertDefined(stage.machine(machine).standing(), "it runs");
      const { lastLogIndex } = standingOf(1);
      stage.cutOff(1, 2);
      const writes = [stage.write(1), stage.write(2)];
      const endMs = stage.nowMs + 3 * lostAfterMs;
      await stage.becomes(3 * lostAfterMs, "345 | d1x d2x");
      await stage.stays(endMs - stage.nowMs, "345 | d1x d2x");
      stage.expect(standingOf(1).lastLogIndex > lastLogIndex, "1 has appended the write");
      const hasCommitted = [1, 2].some((one) => standingOf(one).commitLogIndex > lastLogIndex);
      stage.expect(!hasCommitted && !writes.some((isDone) => isDone()), "1 and 2 commit nothing");
      stage.connect();
      await stage.becomes(caughtUpMs, "12345");
    },
  },
  {
    name: "a master's old disk is rejected after the master has rejoined with an empty disk",
    votersCount: 3,
    sparesCount: 0,
    script: async (stage) => {
      const machine = stage.machine(3);
      stage.stop(3);
      const [oldDisk, oldId] = [machine.disk, stage.idOf(3)];
      machine.erase();
      stage.start(3);
      await stage.stays(lostAfterMs - 1200, "123x");
      await stage.becomes(lostMs + caughtUpMs, "123x | 3'", "123'");
      await stage.stays(1000, "123'");
      stage.stop(3);
      const [newDisk, newId] = [machine.disk, stage.idOf(3)];
      machine.mount(oldDisk, oldId);
      stage.start(3);
      await stage.until("the old ID exits with status 79", 3000, () => stage.rejectedCount === 1);
      machine.mount(newDisk, newId);
      stage.start(3);
      await stage.stays(steadyMs, "123'");
    },
  },
  {
    name: "a member that an operator replaces is not replaced a second time",
    votersCount: 3,
    sparesCount: 1,
    hasUnusedMachine: true,
    script: async (stage) => {
      stage.stop(3);
      stage.replace(3);
      await stage.becomes(caughtUpMs, "123x | 4 6", "126 | 4");
      await stage.stays(steadyMs, "126 | 4");
      stage.expect([...stage.votersCounts].join() === "3", "there are always three voters");
    },
  },
  {
    name: "a removed member exits on restart, even if all voters that it knew are gone",
    votersCount: 3,
    sparesCount: 2,
    hasUnusedMachine: true,
    script: async (stage) => {
      stage.stop(3);
      stage.replace(3);
      await stage.becomes(caughtUpMs, "123x | 4 5 6", "126 | 4 5");
      stage.stop(2);
      await stage.becomes(steadyMs, "146 | 2x 5");
      stage.stop(1);
      await stage.becomes(electionMs + steadyMs, "456 | 1x 2x");
      stage.start(3);
      await stage.until("3 exits with status 79", 3000, () => stage.rejectedCount === 1);
    },
  },
];

export function simulateScenario(seed: number, scenario: Scenario): Promise<Outcome> {
  const { votersCount, sparesCount, hasUnusedMachine = false, script } = scenario;
  const config: SwarmConfig = {
    ...drawConfig(seed),
    mastersCount: votersCount,
    unusedCount: Number(hasUnusedMachine),
    dataNodesCount: 0,
    goNodesCount: 0,
    tickMs: 100,
    electionTimeoutTicks: 10,
    lossRate: 0,
    faults: [],
    stormMs: 120_000,
    requestEveryMs: 800,
    replacement: { sparesCount, lostAfterMs, hasZones: false, losesFounders: false },
  };
  return simulateWith(seed, config, { ...drawPlan(seed, config), faults: [] }, script);
}
