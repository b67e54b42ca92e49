/** The configuration of a run with both kinds of masters, drawn from its seed. */
import type { Backend } from "../../../src/common/model/model.js";
import { drawConfig, type SwarmConfig } from "../config.js";
import { chance, pick, streamOf, wholeBetween } from "../seeded.js";

/** Number of machines for Raft masters. Their places start at 0. */
export const machinesCount = 7;
export const firstPodPlace = 10;

/** `mastersCount` is the number of Raft masters that found the cluster, if it starts on Raft. */
export interface SiteConfig extends Omit<SwarmConfig, "faults" | "replacement"> {
  readonly startsOn: Backend;
  /** Number of masters in Kubernetes mode. */
  readonly podsCount: number;
  readonly ringSize: number;
  /** True if the founders have a spare. */
  readonly hasSpare: boolean;
}

export function drawSiteConfig(seed: number): SiteConfig {
  const random = streamOf(seed, "site config");
  return {
    ...drawConfig(seed),
    startsOn: pick(random, ["raft", "raft", "kubernetes"] as const),
    mastersCount: pick(random, [1, 3, 3, 3, 3]),
    podsCount: pick(random, [1, 2, 2, 3]),
    ringSize: pick(random, [8, 16, 64, 512, 512]),
    hasSpare: chance(random, 0.2),
    unusedCount: chance(random, 0.25) ? 1 : 0,
    dataNodesCount: pick(random, [0, 0, 0, 0, 0, 0, 1, 2]),
    goNodesCount: 0,
    tickMs: pick(random, [100, 200, 200]),
    electionTimeoutTicks: wholeBetween(random, 5, 8),
    walSegmentBytes: 512 * pick(random, [32, 128]),
    stormMs: wholeBetween(random, 20_000, 40_000),
    requestEveryMs: pick(random, [200, 400, 800]),
    faultEveryMs: pick(random, [1500, 4000, 10_000, 30_000]),
    faultLastsMs: pick(random, [500, 2000, 5000]),
  };
}
