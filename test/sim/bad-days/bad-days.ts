/**
 * The mode `raft` with its scripted phases. After their random faults, some seeds start a new
 * cluster for power failures or for slow disks.
 */
import { drawConfig, type SwarmConfig } from "../config.js";
import { requiredOfRaft } from "../coverage.js";
import { joined, type Outcome, type SimMode } from "../mode.js";
import { drawRaftPlan } from "../plan.js";
import { pick, streamOf } from "../seeded.js";
import { simulate, simulateWith } from "../simulation.js";
import { PowerFailures, requiredOfPowerFailures } from "./power-failures.js";
import { requiredOfSlowDisks, SlowDisks } from "./slow-disks.js";
import { walMergedBytesMax } from "../../../src/master/storage/limits.js";

type Phase = "power failures" | "slow disks";

const noPlan = { faults: [], requests: [] };

const phases: Readonly<Record<Phase, (seed: number) => Promise<Outcome>>> = {
  "power failures": simulatePowerFailures,
  "slow disks": simulateSlowDisks,
};

export const raftMode: SimMode = {
  name: "raft",
  required: [...requiredOfRaft, ...requiredOfPowerFailures, ...requiredOfSlowDisks],
  largeSeedsCount: 400,
  draw: (seed) => {
    const config = drawConfig(seed);
    return { config: { ...config, lastPhase: phaseOf(seed) }, plan: drawRaftPlan(seed, config) };
  },
  simulate: async (seed, dropped) => {
    const outcome = await simulate(seed, dropped);
    const phase = phaseOf(seed);
    if (outcome.violation !== undefined || phase === undefined) return outcome;
    return joined(outcome, await phases[phase](seed), phase);
  },
};

function phaseOf(seed: number): Phase | undefined {
  if (seed % 10 === 8) return "power failures";
  return seed % 10 === 9 ? "slow disks" : undefined;
}

export function simulatePowerFailures(
  seed: number,
  nodes: Pick<SwarmConfig, "hostNode" | "usesDevnode"> = {},
): Promise<Outcome> {
  const random = streamOf(seed, "power failures");
  const config = { ...usualConfig(seed), ...nodes, dataNodesCount: pick(random, [2, 3, 3, 4]) };
  return simulateWith(seed, config, noPlan, (stage) => new PowerFailures(stage, random).run());
}

function simulateSlowDisks(seed: number): Promise<Outcome> {
  const random = streamOf(seed, "slow disks");
  // Reads are as slow as syncs here, so a snapshot of a few entries would never arrive in time.
  const snapshot = { entriesCount: 8192, logBytes: 2 ** 30, trailingEntries: 1024 };
  const log = { snapshot, walMergedBytesMax, walSegmentBytes: 2 ** 18 };
  const config = { ...usualConfig(seed), ...log, mastersCount: pick(random, [3, 3, 5]) };
  return simulateWith(seed, config, noPlan, (stage) => new SlowDisks(stage, random).run());
}

/** The masters have the default intervals. */
function usualConfig(seed: number): SwarmConfig {
  return {
    ...drawConfig(seed),
    mastersCount: 3,
    unusedCount: 0,
    dataNodesCount: 0,
    goNodesCount: 0,
    adaptsElectionTimeout: true,
    tickMs: 100,
    electionTimeoutTicks: 10,
    appendEntriesCountMax: 100,
    lossRate: 0,
    faults: [],
  };
}
