/**
 * OpenSearch's thread pools. Quidditch nodes have none, but monitoring tools expect them in
 * responses.
 */
import { sortedBy } from "../../../base/sorted.js";

export interface ThreadPool {
  readonly type: "fixed" | "fixed_auto_queue_size" | "scaling";
  /** Number of threads, only in pools with a fixed size. */
  readonly size?: number;
  /** Minimum number of threads. Only scaling pools have `core`, `max` and `keep_alive`. */
  readonly core?: number;
  readonly max?: number;
  /** Time after which an idle thread ends. */
  readonly keep_alive?: string;
  /** -1 if it is unlimited. */
  readonly queue_size: number;
}

const fixedPools: readonly (readonly [name: string, size: number, queueSize: number])[] = [
  ["analyze", 1, 16],
  ["force_merge", 1, -1],
  ["get", 2, 1_000],
  ["listener", 1, -1],
  ["remote_state_checksum", 11, 1_000],
  ["remote_state_read", 8, 120_000],
  ["system_read", 1, 2_000],
  ["system_write", 1, 1_000],
  ["translog_sync", 8, 10_000],
  ["write", 2, 10_000],
];
const searchPools: typeof fixedPools = [
  ["index_searcher", 4, 1_000],
  ["search", 4, 1_000],
  ["search_throttled", 1, 100],
];
const scalingPools: readonly (readonly [name: string, max: number, core?: number])[] = [
  ["fetch_shard_started", 4],
  ["fetch_shard_store", 4],
  ["flush", 1],
  ["generic", 128, 4],
  ["management", 5],
  ["refresh", 1],
  ["remote_purge", 1],
  ["remote_recovery", 4],
  ["remote_refresh_retry", 1],
  ["snapshot", 1],
  ["snapshot_deletion", 64],
  ["translog_transfer", 1],
  ["warmer", 1],
];

const pools: readonly (readonly [name: string, pool: ThreadPool])[] = [
  ...fixedPools.map(([name, size, queue_size]) => {
    return [name, { type: "fixed", size, queue_size }] as const;
  }),
  ...searchPools.map(([name, size, queue_size]) => {
    return [name, { type: "fixed_auto_queue_size", size, queue_size }] as const;
  }),
  ...scalingPools.map(([name, max, core = 1]) => {
    const keep_alive = name === "generic" ? "30s" : "5m";
    return [name, { type: "scaling", core, max, keep_alive, queue_size: -1 }] as const;
  }),
];

/** All pools by name, with OpenSearch's default sizes for a machine with 2 processors. */
export const threadPools: Readonly<Record<string, ThreadPool>> = Object.fromEntries(
  sortedBy(pools, ([name]) => name),
);

/** True if OpenSearch measures how long tasks wait in this type of pool. */
export function hasWaitTime({ type }: ThreadPool): boolean {
  return type === "fixed_auto_queue_size";
}
