/** Draws the cluster and the steps of a run in the mode `system`. */
import { defaultTuning, type Tuning } from "../../../src/node/library/replication/limits.js";
import type { Drawn } from "../mode.js";
import type { Fault } from "../plan.js";
import { between, chance, exponential, pick, streamOf, wholeBetween } from "../seeded.js";

export interface SystemConfig {
  readonly mastersCount: number;
  readonly indicesCount: number;
  readonly nodesCount: number;
  /** The first nodes run the library. */
  readonly libraryNodesCount: number;
  readonly tuning: Tuning;
  /** The last nodes behave like Go data nodes. */
  readonly goNodesCount: number;
  /** The first nodes report no disk. */
  readonly disklessNodesCount: number;
  readonly hasZones: boolean;
  /** Value of `allow_rebalance` until the operator changes it. */
  readonly allowRebalance: string;
  readonly recoveryMs: number;
  /** Time for which a restarted node reports its copies as initializing. */
  readonly openingMs: number;
  readonly writeEveryMs: number;
  readonly stepEveryMs: number;
  readonly stormMs: number;
  /** Name of the drill that follows the faults. */
  readonly drill: string;
}

const minuteMs = 60_000;

export const allowRebalanceValues: readonly string[] = [
  "always",
  "indices_primaries_active",
  "indices_all_active",
];

/** Names of steps and of drills. A name that occurs twice is twice as likely. */
export interface Choices {
  readonly kinds: readonly string[];
  readonly drills: readonly string[];
}

/** `library` has the additional choices of a cluster with nodes of the library. */
export function drawSystem(
  seed: number,
  common: Choices,
  library: Choices,
): Drawn & { config: SystemConfig } {
  const libraryRandom = streamOf(seed, "library");
  const hasLibrary = chance(libraryRandom, 0.75);
  const kinds = [...common.kinds, ...(hasLibrary ? library.kinds : [])];
  const drills = [...common.drills, ...(hasLibrary ? library.drills : [])];
  const random = streamOf(seed, "system");
  const isLong = chance(random, 0.03);
  const stepEveryMs = isLong ? 60_000 : pick(random, [1000, 2500, 5000]);
  const nodesCount = wholeBetween(random, 2, 6);
  const goNodesCount = Math.min(nodesCount - 1, pick(random, [0, 0, 0, 0, 1, 2]));
  const isMixed = hasLibrary && chance(libraryRandom, 0.2);
  const mixedCount = wholeBetween(libraryRandom, 1, nodesCount - 1);
  const libraryNodesCount = isMixed ? mixedCount : hasLibrary ? nodesCount : 0;
  const config = {
    mastersCount: 1,
    indicesCount: 3,
    nodesCount,
    libraryNodesCount,
    tuning: {
      ...defaultTuning,
      batchBytesTarget: pick(libraryRandom, [1000, 100_000]),
      repairBytesMax: pick(libraryRandom, [300, 100_000, 100_000]),
      logBytesMax: pick(libraryRandom, [0, 2000]),
    },
    goNodesCount: Math.min(goNodesCount, nodesCount - libraryNodesCount),
    disklessNodesCount: pick(random, [0, 0, 1]),
    hasZones: chance(random, 0.5),
    allowRebalance: pick(streamOf(seed, "balance"), ["always", ...allowRebalanceValues]),
    recoveryMs: pick(random, [0, 500, 5000]),
    openingMs: pick(random, [0, 0, 20_000, 45_000]),
    writeEveryMs: isLong ? 5000 : pick(random, hasLibrary ? [700, 2000] : [300, 1500]),
    stepEveryMs,
    stormMs: isLong ? 120 * minuteMs : Math.min(100 * stepEveryMs, 5 * minuteMs),
    drill: pick(random, drills),
  };
  const chosen = kinds.filter((kind) => kind === "CreateIndex" || chance(random, 0.55));
  const faults: Fault<string>[] = [];
  for (let atMs = 0; atMs < config.stormMs; atMs += exponential(random, stepEveryMs)) {
    faults.push({
      no: faults.length + 1,
      atMs,
      kind: faults.length < 3 ? "CreateIndex" : pick(random, chosen),
      who: random.below(2 ** 30),
      amount: between(random, 0, 1),
      lastsMs: between(random, 100, pick(random, [1500, 15_000, 100_000])),
    });
  }
  return { config, plan: { faults, requests: [] } };
}
