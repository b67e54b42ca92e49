/** Creates the statistics that a data node reports: documents, sizes, rates and load. */
import { status } from "@grpc/grpc-js";

import type { Clock } from "../../../common/base/clock.js";
import type { DataNodeStats } from "../../../common/generated/quidditch/data/DataNodeStats.js";
import type { LoadReport } from "../../../common/generated/quidditch/data/LoadReport.js";
import type { ShardInfo } from "../../../common/generated/quidditch/data/ShardInfo.js";
import type { ShardStats } from "../../../common/generated/quidditch/data/ShardStats.js";
import type { NodeStats } from "../../../common/generated/quidditch/master/NodeStats.js";
import { CallError } from "../call-error.js";
import { diskPercentOf, type HostLoad } from "../host-load.js";
import { reportedLoadsCountMax } from "../limits.js";
import { RateMeter, TimeMeter } from "../meters.js";
import type { ConnectionProblems } from "../network/connection-problems.js";
import type { CopyRegistry } from "./copy-registry.js";
import type { FenceRecord } from "./fence.js";
import type { ControlledCopy } from "./controlled-copy.js";
import type { Reporter } from "./reports.js";

export interface StatsDeps<Copy extends ControlledCopy> {
  readonly reporter: Reporter;
  readonly registry: Pick<CopyRegistry<Copy>, "all" | "size">;
  readonly bytesOf: (copy: Copy) => number;
  /** Returns the fields about the disk format and the restore of a copy. */
  readonly detailsOf?: (copy: Copy) => ShardStats;
  /** True for a copy that the statistics omit. */
  readonly isHidden?: (copy: Copy) => boolean;
  /** Returns values that replace the measured ones. */
  readonly overrides?: () => Partial<Totals>;
  readonly clock: Clock;
  readonly hostLoad: () => Promise<HostLoad>;
  readonly problems: Pick<ConnectionProblems, "all">;
}

export interface Totals extends HostLoad {
  readonly docsCount: number;
  readonly sizeBytes: number;
  readonly searchPerSec: number;
  readonly indexingPerSec: number;
}

export class StatsCollector<Copy extends ControlledCopy> {
  /** The last batch that any copy has stored, in monotonic time. */
  lastWrite: { readonly endMs: number; readonly durationMs: number } | undefined;
  readonly #deps: StatsDeps<Copy>;
  readonly #startedMs: number;
  readonly #rates = { searches: new RateMeter(), writes: new RateMeter() };
  readonly #times = new WeakMap<Copy, CopyTimes>();

  constructor(deps: StatsDeps<Copy>) {
    this.#deps = deps;
    this.#startedMs = deps.clock.monotonicMs();
  }

  /** If `search` returns a promise, the time until its result counts. */
  timeSearch<T>(copy: Copy, search: () => T): T {
    copy.searchesCount += 1;
    return this.#time(copy, "searches", search);
  }

  /**
   * Calls `write` synchronously, and measures the time until the write (from a client or from the
   * primary) is durable.
   */
  timeWrite(copy: Copy, write: () => Promise<void>): Promise<void> {
    copy.writesCount += 1;
    return this.#time(copy, "writes", write);
  }

  load(): LoadReport {
    const nowMs = this.#deps.clock.monotonicMs();
    const loads = this.#visibleCopies().flatMap((copy) => {
      const times = this.#times.get(copy);
      const search = times?.searches.msPerSec(nowMs) ?? 0;
      const write = times?.writes.msPerSec(nowMs) ?? 0;
      return search + write < idleMsPerSec ? [] : [{ record: copy.record, search, write }];
    });
    loads.sort((a, b) => b.search + b.write - a.search - a.write);
    const copies = loads.slice(0, reportedLoadsCountMax).map(({ record, search, write }) => ({
      index_name: record.indexName,
      shard_id: record.shard,
      allocation_id: record.allocationId,
      search_ms_per_sec: search,
      write_ms_per_sec: write,
    }));
    return { copies };
  }

  async heartbeat(): Promise<NodeStats> {
    const totals = await this.#totals();
    return {
      total_shards: this.#deps.registry.size,
      docs_count: totals.docsCount,
      store_size_bytes: totals.sizeBytes,
      ...hostFields(totals),
      search_queries_per_sec: Math.round(totals.searchPerSec),
      indexing_rate_per_sec: Math.round(totals.indexingPerSec),
    };
  }

  async nodeStats(includeShards: boolean, fence: FenceRecord): Promise<DataNodeStats> {
    const { reporter, registry, clock } = this.#deps;
    const totals = await this.#totals();
    return {
      node_id: reporter.nodeId,
      process_uuid: reporter.processUuid,
      total_shards: registry.size,
      total_docs: totals.docsCount,
      total_size_bytes: totals.sizeBytes,
      ...hostFields(totals),
      search_queries_per_sec: totals.searchPerSec,
      indexing_rate_per_sec: totals.indexingPerSec,
      uptime_seconds: Math.floor((clock.monotonicMs() - this.#startedMs) / 1000),
      shards: includeShards ? this.#visibleCopies().map((copy) => this.shardStats(copy)) : [],
      cluster_uuid: fence.clusterUuid,
      epoch: fence.epoch,
      copies_with_points: registry
        .all()
        .filter((copy) => copy.hasPoints)
        .map((copy) => copy.record.allocationId),
      connection_problems: this.#deps.problems.all.map((problem) => ({
        address: problem.address,
        reason: problem.reason,
        remedy: problem.remedy,
        lasts_ms: Math.round(problem.lastsMs),
        is_master: problem.role === "master",
      })),
    };
  }

  shardInfo(copy: Copy): ShardInfo {
    const { record } = this.#requireVisible(copy);
    return {
      index_name: record.indexName,
      shard_id: record.shard,
      is_primary: record.role === "primary",
      state: stateOf(copy),
      docs_count: copy.documentsCount,
      size_bytes: this.#deps.bytesOf(copy),
      created_at: {
        seconds: Math.floor(record.createdAtMs / 1000),
        nanos: (record.createdAtMs % 1000) * 1_000_000,
      },
    };
  }

  shardStats(copy: Copy): ShardStats {
    const { record } = this.#requireVisible(copy);
    const times = this.#times.get(copy);
    const { logEnd, indexFile } = copy;
    return {
      index_name: record.indexName,
      shard_id: record.shard,
      is_primary: record.role === "primary",
      docs_count: copy.documentsCount,
      size_bytes: this.#deps.bytesOf(copy),
      search_queries_total: copy.searchesCount,
      search_queries_time_millis: Math.round(times?.searches.totalMs ?? 0),
      indexing_total: copy.writesCount,
      indexing_time_millis: Math.round(times?.writes.totalMs ?? 0),
      index_uuid: record.indexUuid,
      allocation_id: record.allocationId,
      primary_term: copy.filledTerm ?? record.primaryTerm,
      state: stateOf(copy),
      shard_version: copy.obeyedVersion,
      ...(copy.obeyedVersion === 0 && { stored_shard_version: record.shardVersion }),
      failure: copy.failure,
      write_block: copy.writeBlocked,
      ...(logEnd && { log_term: logEnd.term, log_position: logEnd.position }),
      ...(indexFile && { index_version: indexFile.version }),
      ...this.#deps.detailsOf?.(copy),
    };
  }

  async #totals(): Promise<Totals> {
    const { registry, bytesOf, clock, hostLoad, overrides } = this.#deps;
    const load = await hostLoad();
    const nowMs = clock.monotonicMs();
    const readable = registry.all().filter((copy) => copy.readable);
    return {
      docsCount: readable.reduce((sum, copy) => sum + copy.documentsCount, 0),
      sizeBytes: readable.reduce((sum, copy) => sum + bytesOf(copy), 0),
      ...load,
      searchPerSec: this.#rates.searches.perSecond(nowMs),
      indexingPerSec: this.#rates.writes.perSecond(nowMs),
      ...overrides?.(),
    };
  }

  #time<T>(copy: Copy, kind: keyof CopyTimes, work: () => T): T {
    const { clock } = this.#deps;
    const startMs = clock.monotonicMs();
    this.#rates[kind].note(startMs);
    const result = work();
    const end = (): void => {
      const endMs = clock.monotonicMs();
      this.#timesOf(copy)[kind].note(startMs, endMs);
      if (kind === "writes") this.lastWrite = { endMs, durationMs: endMs - startMs };
    };
    if (result instanceof Promise) result.then(end, end);
    else end();
    return result;
  }

  #timesOf(copy: Copy): CopyTimes {
    let times = this.#times.get(copy);
    if (times === undefined) {
      times = { searches: new TimeMeter(), writes: new TimeMeter() };
      this.#times.set(copy, times);
    }
    return times;
  }

  #visibleCopies(): Copy[] {
    const { registry, isHidden } = this.#deps;
    return registry.all().filter((copy) => isHidden?.(copy) !== true);
  }

  #requireVisible(copy: Copy): Copy {
    if (this.#deps.isHidden?.(copy) !== true) return copy;
    throw new CallError(status.NOT_FOUND, `shard ${copy.key} not found`);
  }
}

function hostFields(load: HostLoad): NodeStats & DataNodeStats {
  const { diskTotalBytes, diskUsedBytes } = load;
  return {
    cpu_usage_percent: load.cpuPercent,
    memory_usage_percent: load.memoryPercent,
    disk_usage_percent: diskPercentOf(load),
    disk_total_bytes: diskTotalBytes,
    disk_used_bytes: diskUsedBytes,
  };
}

function stateOf(copy: ControlledCopy): NonNullable<ShardStats["state"]> {
  if (!copy.readable) return "SHARD_STATE_CLOSED";
  return copy.isFilled ? "SHARD_STATE_STARTED" : "SHARD_STATE_INITIALIZING";
}

interface CopyTimes {
  readonly searches: TimeMeter;
  readonly writes: TimeMeter;
}

const idleMsPerSec = 0.01;
