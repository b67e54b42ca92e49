/** Draws the cluster and the faults of a run in the mode `documents`. */
import { defaultTuning, type Tuning } from "../../../src/node/library/replication/limits.js";
import type { Drawn } from "../mode.js";
import type { Fault } from "../plan.js";
import { between, chance, exponential, pick, streamOf, wholeBetween } from "../seeded.js";

export interface DocumentsConfig {
  readonly mastersCount: number;
  readonly indicesCount: number;
  readonly nodesCount: number;
  readonly shardsCount: number;
  readonly replicasCount: number;
  /** True if the operator only moves copies. Then no request may fail. */
  readonly isCalm: boolean;
  readonly tuning: Tuning;
  readonly diskMsMax: number;
  readonly delayMsMax: number;
  readonly requestEveryMs: number;
  readonly stormMs: number;
}

export function drawDocuments(
  seed: number,
  kinds: { readonly all: readonly string[]; readonly calm: readonly string[] },
): Drawn & { config: DocumentsConfig } {
  const random = streamOf(seed, "documents");
  // Only a long run trims its logs, and needs snapshots.
  const isLong = chance(random, 0.4);
  const config = {
    mastersCount: 1,
    indicesCount: 1,
    nodesCount: wholeBetween(random, 3, 5),
    shardsCount: pick(random, [1, 1, 2]),
    replicasCount: pick(random, [1, 2, 2]),
    isCalm: chance(random, 0.1),
    tuning: {
      ...defaultTuning,
      batchBytesTarget: pick(random, isLong ? [60, 400] : [60, 400, 100_000]),
      repairBytesMax: pick(random, [300, 100_000, 100_000]),
      logBytesMax: pick(random, [0, 2000]),
      recoveryBytesPerSecMax: pick(random, [0, 10_000]),
    },
    diskMsMax: pick(random, [2, 20]),
    delayMsMax: pick(random, [2, 20]),
    requestEveryMs: isLong ? 4000 : pick(random, [300, 1000]),
    stormMs: isLong ? 400_000 : 45_000,
  };
  const chosen = config.isCalm ? kinds.calm : kinds.all.filter(() => chance(random, 0.6));
  const faultEveryMs = pick(random, [2000, 5000]) * (isLong ? 2 : 1);
  const faults: Fault<string>[] = [];
  for (let atMs = 1000; atMs < config.stormMs; atMs += exponential(random, faultEveryMs)) {
    faults.push({
      no: faults.length + 1,
      atMs,
      kind: pick(random, chosen.length > 0 ? chosen : kinds.all),
      who: random.below(2 ** 30),
      amount: between(random, 0, 1),
      lastsMs: between(random, 10, pick(random, [300, 4000, 20_000])),
    });
  }
  return { config, plan: { faults, requests: [] } };
}
