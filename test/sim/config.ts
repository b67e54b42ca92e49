/**
 * The configuration of a run: sizes, times, limits and kinds of faults, all drawn from the seed.
 * Seeds differ in which features and faults they use at all. Small limits make rare paths common.
 */
import type { Random } from "../../src/common/base/random.js";
import type { SnapshotPolicy } from "../../src/master/cluster/raft-backend/member-options.js";
import { faultKinds, type FaultKind } from "./fault-kinds.js";
import { between, chance, pick, streamOf, wholeBetween } from "./seeded.js";
import type { NodeHost } from "./library-host.js";

/** Automatic replacement of lost masters. */
export interface ReplacementConfig {
  /** Masters that join as spares. */
  readonly sparesCount: number;
  /** Absence after which a master is replaced. */
  readonly lostAfterMs: number;
  /** True if each master has one of three zones. */
  readonly hasZones: boolean;
  /** True if all founders are lost one after the other, and start again with empty disks. */
  readonly losesFounders: boolean;
}

export interface SwarmConfig {
  readonly mastersCount: number;
  /** Number of places for new members. If there are any, the members change during the run. */
  readonly unusedCount: number;
  readonly dataNodesCount: number;
  /** Number of data nodes that behave like the Go node. They come first. */
  readonly goNodesCount: number;
  /** True if the other data nodes run the devnode instead of the library. Absent: by the seed. */
  readonly usesDevnode?: boolean;
  /** Replaces the code of those nodes. */
  readonly hostNode?: NodeHost;
  readonly tickMs: number;
  readonly electionTimeoutTicks: number;
  /** True if all masters adapt their election timeout, and false if none does. Absent: most. */
  readonly adaptsElectionTimeout?: boolean;
  readonly appendEntriesCountMax: number;
  readonly walSegmentBytes: number;
  /** Bytes that one sync can store. Absent: few. */
  readonly walMergedBytesMax?: number;
  readonly snapshot: SnapshotPolicy;
  readonly latencyMinMs: number;
  readonly latencyMeanMs: number;
  readonly overtakes: boolean;
  /** Rates of the network while no fault is active. */
  readonly lossRate: number;
  readonly repeatRate: number;
  readonly diskMinMs: number;
  readonly diskMeanMs: number;
  /** Maximum fraction by which a clock runs fast or slow. */
  readonly driftMax: number;
  /** Duration of the phase with faults. */
  readonly stormMs: number;
  readonly requestEveryMs: number;
  readonly faultEveryMs: number;
  readonly faultLastsMs: number;
  readonly faults: readonly FaultKind[];
  readonly indicesCount: number;
  /** Maximum length of the values that clients write. */
  readonly valueLengthMax: number;
  /** Absent if no run time of a master is long enough for a replacement. */
  readonly replacement?: ReplacementConfig;
}

export function drawConfig(seed: number): SwarmConfig {
  const random = streamOf(seed, "config");
  const dataNodesCount = wholeBetween(random, 0, 4);
  const latencyMinMs = between(random, 0.05, 1);
  return {
    mastersCount: pick(random, [3, 3, 3, 3, 5, 5, 7]),
    unusedCount: chance(random, 0.35) ? wholeBetween(random, 1, 3) : 0,
    dataNodesCount,
    goNodesCount: chance(random, 0.3) ? random.below(dataNodesCount + 1) : 0,
    tickMs: pick(random, [50, 100, 100, 100]),
    electionTimeoutTicks: wholeBetween(random, 5, 12),
    appendEntriesCountMax: pick(random, [1, 3, 10, 100]),
    walSegmentBytes: 512 * pick(random, [8, 16, 32, 64, 128]),
    snapshot: drawSnapshots(random),
    latencyMinMs,
    latencyMeanMs: between(random, 0.1, 6),
    overtakes: chance(random, 0.3),
    lossRate: chance(random, 0.3) ? between(random, 0, 0.05) : 0,
    repeatRate: chance(random, 0.3) ? between(random, 0, 0.05) : 0,
    diskMinMs: between(random, 0.05, 1),
    diskMeanMs: between(random, 0.05, 4),
    driftMax: chance(random, 0.3) ? between(random, 0, 0.05) : 0.0005,
    stormMs: wholeBetween(random, 15_000, 40_000),
    requestEveryMs: pick(random, [100, 200, 400, 800]),
    faultEveryMs: pick(random, [400, 1000, 2000, 4000]),
    faultLastsMs: pick(random, [300, 1000, 3000]),
    faults: faultKinds.filter(() => chance(random, 0.5)),
    indicesCount: wholeBetween(random, 1, 6),
    valueLengthMax: pick(random, [12, 12, 600, 4000]),
  };
}

function drawSnapshots(random: Random): SnapshotPolicy {
  return {
    entriesCount: pick(random, [5, 20, 50, 200]),
    logBytes: pick(random, [2_000, 20_000, 2 ** 30]),
    trailingEntries: pick(random, [0, 0, 5, 50]),
  };
}
