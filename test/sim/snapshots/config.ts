/** Draws the clusters, the faults and the drills of a run in the mode `snapshots`. */
import type { Random } from "../../../src/common/base/random.js";
import type { SnapshotTuning as LeaderTuning } from "../../../src/master/leader/snapshots/limits.js";
import { defaultTuning } from "../../../src/node/library/replication/limits.js";
import type { SnapshotTuning } from "../../../src/node/library/snapshots/limits.js";
import type { Fault } from "../plan.js";
import type { DocumentsConfig } from "../replication/config.js";
import { between, chance, exponential, pick, streamOf } from "../seeded.js";

export const repository = "backups";
export const policyName = "often";
export const minuteMs = 60_000;
export const keepDeletedMs: number = 10 * minuteMs;
export const monthMs: number = 31 * 1440 * minuteMs;

export interface SnapshotsConfig extends DocumentsConfig {
  readonly drill: string;
  readonly hasPolicy: boolean;
  /** True if the storm also changes the metadata, and then the cluster is lost. It has no drill. */
  readonly isLost: boolean;
  /** True if `home` begins with the feature version before format 2, which a step can raise. */
  readonly beginsInFormat1: boolean;
  /** True if the nodes convert their copies to disk format 2 during the storm. */
  readonly converts: boolean;
  /** Documents that never change. They let a chain last longer. */
  readonly coldDocumentsCount: number;
  readonly storeDelayMsMax: number;
  readonly keysPerPage: number;
  readonly nodeTuning: Partial<SnapshotTuning>;
  readonly leaderTuning: Partial<LeaderTuning>;
}

export function drawConfig(seed: number, drills: readonly string[]): SnapshotsConfig {
  const random = streamOf(seed, "snapshots");
  const isCalm = chance(random, 0.1);
  const isLost = seed % 4 === 3;
  const drill = drills[(seed - Math.floor(seed / 4)) % drills.length] ?? "";
  return {
    mastersCount: 1,
    indicesCount: 1,
    nodesCount: 3,
    shardsCount: pick(random, [1, 1, 2]),
    replicasCount: pick(random, [1, 1, 2]),
    isCalm,
    tuning: {
      ...defaultTuning,
      batchBytesTarget: pick(random, [400, 100_000]),
      logBytesMax: pick(random, [0, 100_000]),
    },
    diskMsMax: pick(random, [2, 20]),
    delayMsMax: pick(random, [2, 20]),
    requestEveryMs: pick(random, [700, 2000]),
    stormMs: isLost ? 45_000 : 25_000,
    drill: isLost ? "lostCluster" : drill,
    hasPolicy: chance(random, 0.6) || isLost,
    isLost,
    beginsInFormat1: chance(random, 0.25),
    converts: !isCalm && chance(random, 0.2),
    coldDocumentsCount: pick(random, [0, 40, 40]),
    storeDelayMsMax: pick(random, [2, 10, 50]),
    keysPerPage: pick(random, [5, 1000, 1000]),
    nodeTuning: {
      objectBytesTarget: pick(random, [300, 1000, 100_000]),
      uploadIntervalMs: pick(random, [1000, 5000]),
      uploadBytesMin: pick(random, [300, 100_000]),
      unsentBytesMax: pick(random, [500, 100_000, 100_000]),
      orderWaitMs: 5000,
      logObjectsCountMax: pick(random, [8, 1000, 1000]),
      retryMsMax: 1000,
    },
    leaderTuning: {
      manifestPartBytes: pick(random, [500, 100_000, 100_000]),
      callMs: 5000,
      retryMsMax: 1000,
      stallMs: 12_000,
      sweepIntervalMs: pick(random, [10_000, 1440 * minuteMs]),
      extraGapMs: 10_000,
      recordIntervalMs: pick(random, [2000, 8000]),
      journalUploadsCountMax: pick(random, [4, 500]),
    },
  };
}

/** Returns steps at random times of the storm, without their numbers. */
export function drawSteps(
  random: Random,
  kinds: readonly string[],
  everyMs: number,
  stormMs: number,
): Omit<Fault<string>, "no">[] {
  const steps = [];
  for (
    let atMs = exponential(random, everyMs);
    atMs < stormMs;
    atMs += exponential(random, everyMs)
  ) {
    steps.push({
      atMs,
      kind: pick(random, kinds),
      who: random.below(2 ** 30),
      amount: between(random, 0, 1),
      lastsMs: between(random, 10, pick(random, [300, 4000, 10_000])),
    });
  }
  return steps;
}
