/**
 * Statistics for the HTTP routes: disk usage of data nodes, sizes of shards and
 * progress of recoveries. Data nodes report them only to the leader, so every member requests them
 * from the leader and caches them for a few seconds. Without a leader, the last values stay in use.
 * Counts of a few shards bypass the cache, so they are current on each member after each write.
 */
import { Cache } from "../../../common/base/cache.js";
import type { Clock } from "../../../common/base/clock.js";
import { hasErrorCode, type ErrorCode } from "../../../common/base/errors.js";
import { clusterHealth, indexHealth } from "../../state/health.js";
import { type ClusterState, type IndexRecord, isActive } from "../../../common/model/model.js";
import { type CallContext, withLimits } from "../call-context.js";
import {
  entriesPerPageCountMax,
  freshShardsCountMax,
  indexNamesPerRequestMax,
  statsTtlMs,
  statsWaitMs,
  nodesPerStatsPageCount,
} from "../limits.js";
import type { LocalApi } from "../operations/local-api.js";
import { Slicer } from "../slicer.js";
import type { DataNode__Output } from "../../../common/generated/quidditch/master/DataNode.js";
import type { IndexFigures__Output } from "../../../common/generated/quidditch/master/IndexFigures.js";

interface RestStatsDeps {
  readonly api: LocalApi;
  readonly clock: Clock;
}

export class RestStats {
  readonly #deps: RestStatsDeps;
  readonly #shards: Cache<ShardStatsByIndex>;
  readonly #nodes: Cache<NodeStatsById>;
  readonly #recoveries: Cache<RecoveredBytes>;
  /** Monotonic time. Keeps requests from waiting for a missing leader again and again. */
  #unavailableUntilMs = -Infinity;

  constructor(deps: RestStatsDeps) {
    this.#deps = deps;
    this.#shards = new Cache(deps.clock, { ttlMs: statsTtlMs });
    this.#nodes = new Cache(deps.clock, { ttlMs: statsTtlMs });
    this.#recoveries = new Cache(deps.clock, { ttlMs: statsTtlMs });
  }

  /** Omits shards that no data node has reported. */
  shards(callerContext: CallContext): Promise<ShardStatsByIndex> {
    return this.#cached(this.#shards, listShards, callerContext);
  }

  /** Like `shards`, but current if the indices have few shards. Other indices can be missing. */
  async shardsOf(indices: Iterable<IndexRecord>, context: CallContext): Promise<ShardStatsByIndex> {
    const names: string[] = [];
    let shardsCount = 0;
    for (const { name, shards } of indices) {
      shardsCount += shards.length;
      if (shardsCount > freshShardsCountMax) return this.shards(context);
      names.push(name);
    }
    if (names.length === 0 || this.#isUnavailable) return this.shards(context);
    return this.freshShards(names, context);
  }

  /** Reads the primaries of these indices. Returns the last values if there is no leader. */
  async freshShards(names: string[], context: CallContext): Promise<ShardStatsByIndex> {
    const [fresh, cached] = await Promise.all([
      this.#tryLeader(context, (limited) => listShards(this.#deps, limited, names)),
      this.shards(context),
    ]);
    return fresh ?? cached;
  }

  /** Updates the statistics of the leader and of this member. Has no effect without a leader. */
  async refresh(names: string[], context: CallContext): Promise<void> {
    if (names.length === 0 || this.#isUnavailable) return;
    const index_names = names.length > indexNamesPerRequestMax ? [] : names;
    await this.#tryLeader(context, async (limited) => {
      await this.#deps.api.call("ListShardFigures", { index_names, refresh: true }, limited);
      this.#shards.expire("");
    });
  }

  nodes(callerContext: CallContext): Promise<NodeStatsById> {
    return this.#cached(this.#nodes, listNodes, callerContext);
  }

  /** Omits recoveries that no data node has reported. */
  async recoveries(state: ClusterState, callerContext: CallContext): Promise<RecoveredBytes> {
    if (clusterHealth(state).initializingShards === 0) return new Map();
    return this.#cached(this.#recoveries, listRecoveries, callerContext);
  }

  get #isUnavailable(): boolean {
    return this.#deps.clock.monotonicMs() < this.#unavailableUntilMs;
  }

  #cached<Value>(
    cache: Cache<ReadonlyMap<string, Value>>,
    list: (deps: RestStatsDeps, context: CallContext) => Promise<ReadonlyMap<string, Value>>,
    callerContext: CallContext,
  ): Promise<ReadonlyMap<string, Value>> {
    return cache.get("", async (last = new Map()) => {
      return (await this.#tryLeader(callerContext, (limited) => list(this.#deps, limited))) ?? last;
    });
  }

  /**
   * Replaces the deadline and abort signal of the caller's context, because other requests can wait
   * for the same call to the leader and must not fail when this caller cancels.
   */
  async #tryLeader<Result>(
    callerContext: CallContext,
    call: (context: CallContext) => Promise<Result>,
  ): Promise<Result | undefined> {
    const { clock } = this.#deps;
    const deadlineMs = clock.monotonicMs() + statsWaitMs;
    const limits = { deadlineMs, signal: new AbortController().signal };
    try {
      return await call(withLimits(callerContext, limits));
    } catch (thrown) {
      if (!hasErrorCode(thrown, ...unavailableCodes)) throw thrown;
      this.#unavailableUntilMs = clock.monotonicMs() + statsTtlMs;
      return undefined;
    }
  }
}

/** Returns undefined if no data node has reported a shard of the index. */
export function indexTotals(index: IndexRecord, stats: ShardStatsByIndex): IndexTotals | undefined {
  return stats.get(index.name)?.totalsOf(index);
}

/**
 * Errors after which the last statistics stay in use, for example because there is no leader or the
 * leader runs an older release.
 */
const unavailableCodes: readonly ErrorCode[] = [
  ...(["no_leader", "not_leader", "leader_lost", "deadline", "stopping"] as const),
  ...(["overloaded", "unimplemented", "wrong_state", "cluster_moved", "falling_behind"] as const),
];

export type ShardStatsByIndex = ReadonlyMap<string, ReportedShardStats>;

export type NodeStatsById = ReadonlyMap<string, DataNode__Output>;

async function listShards(
  { api, clock }: RestStatsDeps,
  context: CallContext,
  freshNames: string[] = [],
): Promise<ShardStatsByIndex> {
  const found = new Map<string, ReportedShardStats>();
  await eachPage(clock, async (page_token) => {
    const refresh = freshNames.length > 0 && page_token === "";
    const request = { page_token, index_names: freshNames, refresh };
    const page = await api.call("ListShardFigures", request, context);
    for (const index of page.indices) found.set(index.index_name, new ReportedShardStats(index));
    return page.next_page_token;
  });
  return found;
}

/** @throws MasterError */
export async function listNodes(
  { api, clock }: RestStatsDeps,
  context: CallContext,
  { withStopped = false }: { readonly withStopped?: boolean } = {},
): Promise<NodeStatsById> {
  const found = new Map<string, DataNode__Output>();
  await eachPage(clock, async (page_token) => {
    const request = { page_size: nodesPerStatsPageCount, page_token };
    const page = await api.call("ListDataNodes", request, context);
    const stopped = withStopped ? page.stopped_nodes : [];
    for (const node of [...page.nodes, ...stopped]) found.set(node.node_id, node);
    return page.next_page_token;
  });
  return found;
}

/** Received bytes of running recoveries by {@link recoveryKey}. */
export type RecoveredBytes = ReadonlyMap<string, ByteCounts>;

interface ByteCounts {
  readonly done: number;
  readonly total: number;
}

export function recoveryKey(indexName: string, shard: number, targetNode: string): string {
  return `${indexName}/${String(shard)}/${targetNode}`;
}

async function listRecoveries(
  { api }: RestStatsDeps,
  context: CallContext,
): Promise<RecoveredBytes> {
  const found = new Map<string, ByteCounts>();
  const request = { page_size: entriesPerPageCountMax };
  const { recoveries } = await api.call("ListRecoveries", request, context);
  for (const { index_name, shard_id, target_node, bytes_done, bytes_total = 0 } of recoveries) {
    if (bytes_done !== undefined) {
      found.set(recoveryKey(index_name, shard_id, target_node), {
        done: bytes_done,
        total: bytes_total,
      });
    }
  }
  return found;
}

/** `load` reads one page and returns the token of the next page, or "" after the last one. */
async function eachPage(clock: Clock, load: (token: string) => Promise<string>): Promise<void> {
  const slicer = new Slicer(clock);
  for (let token = await load(""); token !== ""; token = await load(token)) await slicer.pause();
}

export interface CopyStats {
  readonly docsCount: number;
  readonly bytes: number;
}

/** Sums the documents and bytes of the active copies on each node. */
export function* sumsByNode(
  indices: Iterable<IndexRecord>,
  stats: ShardStatsByIndex,
): Generator<undefined, ReadonlyMap<string, CopyStats>> {
  const sums = new Map<string, { docsCount: number; bytes: number }>();
  for (const { name, shards } of indices) {
    const ofIndex = stats.get(name);
    for (const { number, copies } of ofIndex === undefined ? [] : shards) {
      const { docsCount = 0, bytes = 0 } = ofIndex?.get(number) ?? {};
      for (const copy of copies) {
        if (!isActive(copy)) continue;
        const sum = sums.get(copy.nodeId) ?? { docsCount: 0, bytes: 0 };
        sums.set(copy.nodeId, sum);
        sum.docsCount += docsCount;
        sum.bytes += bytes;
      }
    }
    yield;
  }
  return sums;
}

export interface IndexTotals {
  readonly primaries: CopyStats;
  /** The sum of all active copies. Replicas are assumed to be as large as their primary. */
  readonly total: CopyStats;
}

/** Document counts and sizes of the shards of one index, in a typed array to save memory. */
class ReportedShardStats {
  /** Two numbers for each shard: its document count and its bytes. NaN if not reported. */
  readonly #pairs: Float64Array;
  #cachedTotals: { readonly index: IndexRecord; readonly totals: IndexTotals } | undefined;

  constructor({ shard_ids: ids, docs_counts: docs, sizes_bytes: sizes }: IndexFigures__Output) {
    this.#pairs = new Float64Array(2 * (1 + Math.max(-1, ...ids))).fill(NaN);
    for (const [at, id] of ids.entries()) {
      this.#pairs[2 * id] = docs[at] ?? 0;
      this.#pairs[2 * id + 1] = sizes[at] ?? 0;
    }
  }

  get(shard: number): CopyStats | undefined {
    const { [2 * shard]: docsCount = NaN, [2 * shard + 1]: bytes = NaN } = this.#pairs;
    return Number.isNaN(docsCount) ? undefined : { docsCount, bytes };
  }

  /** Returns 0 if no data node has reported the shard. */
  bytesOf(shard: number): number {
    const bytes = this.#pairs[2 * shard + 1] ?? 0;
    return Number.isNaN(bytes) ? 0 : bytes;
  }

  totalsOf(index: IndexRecord): IndexTotals {
    if (this.#cachedTotals?.index !== index) {
      this.#cachedTotals = { index, totals: this.#sum(index) };
    }
    return this.#cachedTotals.totals;
  }

  #sum({ shards }: IndexRecord): IndexTotals {
    let [primaryDocsCount, primaryBytes, docsCount, bytes] = [0, 0, 0, 0];
    for (const { number, copies } of shards) {
      const { [2 * number]: docs = NaN, [2 * number + 1]: size = 0 } = this.#pairs;
      if (Number.isNaN(docs)) continue;
      let activeCount = 0;
      for (const copy of copies) if (isActive(copy)) activeCount += 1;
      primaryDocsCount += docs;
      primaryBytes += size;
      docsCount += docs * activeCount;
      bytes += size * activeCount;
    }
    return {
      primaries: { docsCount: primaryDocsCount, bytes: primaryBytes },
      total: { docsCount, bytes },
    };
  }
}

export interface KnownStats {
  readonly stats: ShardStatsByIndex;
  /** Current cluster time: the wall clock that the timestamps in the state use. */
  readonly nowMs: number;
}

/** A new index without a report is shown as empty for this long after its creation. */
const firstReportMs: number = 2 * statsTtlMs;
export const emptyStats: CopyStats = { docsCount: 0, bytes: 0 };

/**
 * Returns undefined if the index is closed or has no active copy, as OpenSearch shows no statistics
 * then. If no data node has reported the index, returns zeros for `firstReportMs` after its
 * creation, and undefined later.
 */
export function shownTotals(index: IndexRecord, known: KnownStats): IndexTotals | undefined {
  if (index.state === "closed" || indexHealth(index).activeShards === 0) return undefined;
  const totals = indexTotals(index, known.stats);
  return totals ?? (isNew(index, known) ? { primaries: emptyStats, total: emptyStats } : undefined);
}

/**
 * Returns a function that gives the statistics of a shard. For a shard without a report, it gives
 * zeros while the index is new, and undefined later.
 */
export function shownStats(
  index: IndexRecord,
  known: KnownStats,
): (shard: number) => CopyStats | undefined {
  const stats = known.stats.get(index.name);
  const fallback = isNew(index, known) ? emptyStats : undefined;
  return (shard) => stats?.get(shard) ?? fallback;
}

function isNew({ createdAtMs }: IndexRecord, { nowMs }: KnownStats): boolean {
  return nowMs - createdAtMs < firstReportMs;
}
