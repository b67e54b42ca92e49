/**
 * Creates the statistics that the reference data node (quidditch-devnode) reports: documents,
 * sizes, rates and load. Tests can override some values, or hide copies, with the gRPC service
 * FaultService (faults.ts).
 */
import { statfs } from "node:fs/promises";
import { availableParallelism, freemem, totalmem } from "node:os";

import { status } from "@grpc/grpc-js";

import type { Clock } from "../base/clock.js";
import { countedBlockBytes } from "../base/files.js";
import type { DataNodeStats } from "../net/protocol/gen/quidditch/data/DataNodeStats.js";
import type { LoadReport } from "../net/protocol/gen/quidditch/data/LoadReport.js";
import type { ShardInfo } from "../net/protocol/gen/quidditch/data/ShardInfo.js";
import type { ShardStats } from "../net/protocol/gen/quidditch/data/ShardStats.js";
import type { NodeStats } from "../net/protocol/gen/quidditch/master/NodeStats.js";
import { CallError } from "../node-library/call-error.js";
import type { ConnectionProblems } from "../node-library/network/connection-problems.js";
import type { DiskSpace } from "./disk-space.js";
import type { FaultGate } from "./faults.js";
import type { FenceRecord } from "../node-library/copies/fence.js";
import { loadFadeMs, loadSpanMinMs, rateFadeMs, reportedLoadsCountMax } from "./limits.js";
import type { Reporter } from "../node-library/copies/reports.js";
import type { ShardCopy } from "./shard-copy.js";
import type { ShardRegistry } from "./shard-registry.js";

export interface StatsDeps {
  readonly reporter: Reporter;
  readonly registry: ShardRegistry;
  readonly disk: DiskSpace;
  readonly gate: FaultGate;
  readonly clock: Clock;
  readonly hostLoad: () => Promise<HostLoad>;
  readonly problems: Pick<ConnectionProblems, "all">;
}

interface Totals {
  readonly docsCount: number;
  readonly sizeBytes: number;
  readonly cpuPercent: number;
  readonly memoryPercent: number;
  readonly diskTotalBytes: number;
  readonly diskUsedBytes: number;
  readonly searchPerSec: number;
  readonly indexingPerSec: number;
}

export class StatsCollector {
  readonly #deps: StatsDeps;
  readonly #startedMs: number;
  readonly #searches: RateMeter = new RateMeter();
  readonly #writes: RateMeter = new RateMeter();
  readonly #times = new WeakMap<ShardCopy, CopyTimes>();

  constructor(deps: StatsDeps) {
    this.#deps = deps;
    this.#startedMs = deps.clock.monotonicMs();
  }

  timeSearch<T>(copy: ShardCopy, search: () => T): T {
    const { clock } = this.#deps;
    const startMs = clock.monotonicMs();
    copy.searchesCount += 1;
    this.#searches.note(startMs);
    const found = search();
    this.#timesOf(copy).searches.note(startMs, clock.monotonicMs());
    return found;
  }

  /**
   * Calls `write` synchronously, and measures the time until the write (from a client or from the
   * primary) is durable.
   */
  timeWrite(copy: ShardCopy, write: () => Promise<void>): Promise<void> {
    const { clock } = this.#deps;
    const startMs = clock.monotonicMs();
    copy.writesCount += 1;
    this.#writes.note(startMs);
    const durable = write();
    const end = (): void => {
      this.#timesOf(copy).writes.note(startMs, clock.monotonicMs());
    };
    durable.then(end, end);
    return durable;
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
      cpu_usage_percent: totals.cpuPercent,
      memory_usage_percent: totals.memoryPercent,
      disk_usage_percent: diskPercent(totals),
      search_queries_per_sec: Math.round(totals.searchPerSec),
      indexing_rate_per_sec: Math.round(totals.indexingPerSec),
      disk_total_bytes: totals.diskTotalBytes,
      disk_used_bytes: totals.diskUsedBytes,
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
      cpu_usage_percent: totals.cpuPercent,
      memory_usage_percent: totals.memoryPercent,
      disk_usage_percent: diskPercent(totals),
      disk_total_bytes: totals.diskTotalBytes,
      disk_used_bytes: totals.diskUsedBytes,
      search_queries_per_sec: totals.searchPerSec,
      indexing_rate_per_sec: totals.indexingPerSec,
      uptime_seconds: Math.floor((clock.monotonicMs() - this.#startedMs) / 1000),
      shards: includeShards ? this.#visibleCopies().map((copy) => this.shardStats(copy)) : [],
      cluster_uuid: fence.clusterUuid,
      epoch: fence.epoch,
      connection_problems: this.#deps.problems.all.map((problem) => ({
        address: problem.address,
        reason: problem.reason,
        remedy: problem.remedy,
        lasts_ms: Math.round(problem.lastsMs),
        is_master: problem.role === "master",
      })),
    };
  }

  shardInfo(copy: ShardCopy): ShardInfo {
    const { record } = this.#requireVisible(copy);
    return {
      index_name: record.indexName,
      shard_id: record.shard,
      is_primary: record.role === "primary",
      state: stateOf(copy),
      docs_count: copy.readable ? copy.documents.count : 0,
      size_bytes: this.#deps.disk.bytesOf(copy),
      created_at: {
        seconds: Math.floor(record.createdAtMs / 1000),
        nanos: (record.createdAtMs % 1000) * 1_000_000,
      },
    };
  }

  shardStats(copy: ShardCopy): ShardStats {
    const { record } = this.#requireVisible(copy);
    const times = this.#times.get(copy);
    return {
      index_name: record.indexName,
      shard_id: record.shard,
      is_primary: record.role === "primary",
      docs_count: copy.readable ? copy.documents.count : 0,
      size_bytes: this.#deps.disk.bytesOf(copy),
      search_queries_total: copy.searchesCount,
      search_queries_time_millis: Math.round(times?.searches.totalMs ?? 0),
      indexing_total: copy.writesCount,
      indexing_time_millis: Math.round(times?.writes.totalMs ?? 0),
      index_uuid: record.indexUuid,
      allocation_id: record.allocationId,
      primary_term: copy.filledTerm ?? record.primaryTerm,
      state: stateOf(copy),
      shard_version: copy.obeyedVersion,
      failure: copy.failure,
      write_block: copy.writeBlocked,
    };
  }

  async #totals(): Promise<Totals> {
    const { registry, disk, gate, clock, hostLoad } = this.#deps;
    const { faults } = gate;
    const load = await hostLoad();
    const nowMs = clock.monotonicMs();
    const readable = registry.all().filter((copy) => copy.readable);
    const isDiskSimulated = disk.totalBytes > 0;
    // The simulated files can exceed the size of the disk.
    const usedBytes = isDiskSimulated
      ? Math.min(disk.usedBytes, disk.totalBytes)
      : load.diskUsedBytes;
    return {
      docsCount: readable.reduce((sum, copy) => sum + copy.documents.count, 0),
      sizeBytes: readable.reduce((sum, copy) => sum + disk.bytesOf(copy), 0),
      cpuPercent: faults.cpuPercent ?? load.cpuPercent,
      memoryPercent: load.memoryPercent,
      diskTotalBytes: isDiskSimulated ? disk.totalBytes : load.diskTotalBytes,
      diskUsedBytes: usedBytes,
      searchPerSec: faults.searchPerSec ?? this.#searches.perSecond(nowMs),
      indexingPerSec: faults.indexingPerSec ?? this.#writes.perSecond(nowMs),
    };
  }

  #timesOf(copy: ShardCopy): CopyTimes {
    let times = this.#times.get(copy);
    if (times === undefined) {
      times = { searches: new TimeMeter(), writes: new TimeMeter() };
      this.#times.set(copy, times);
    }
    return times;
  }

  #visibleCopies(): ShardCopy[] {
    const { registry, gate } = this.#deps;
    return registry.all().filter((copy) => !gate.omits(copy.record));
  }

  #requireVisible(copy: ShardCopy): ShardCopy {
    if (!this.#deps.gate.omits(copy.record)) return copy;
    throw new CallError(status.NOT_FOUND, `shard ${copy.key} not found`);
  }
}

function diskPercent(totals: Totals): number {
  const { diskTotalBytes, diskUsedBytes } = totals;
  return diskTotalBytes === 0 ? 0 : (diskUsedBytes / diskTotalBytes) * 100;
}

function stateOf(
  copy: ShardCopy,
): "SHARD_STATE_INITIALIZING" | "SHARD_STATE_STARTED" | "SHARD_STATE_CLOSED" {
  if (!copy.readable) return "SHARD_STATE_CLOSED";
  return copy.isFilled ? "SHARD_STATE_STARTED" : "SHARD_STATE_INITIALIZING";
}

/**
 * Measures events per second with a count that decays exponentially, so it needs neither a timer
 * nor a list of events. All times must be monotonic.
 */
export class RateMeter {
  #weight = 0;
  #atMs = 0;

  note(nowMs: number): void {
    this.#weight = this.#decayed(nowMs) + 1;
    this.#atMs = nowMs;
  }

  perSecond(nowMs: number): number {
    return (this.#decayed(nowMs) * 1000) / rateFadeMs;
  }

  #decayed(nowMs: number): number {
    return this.#weight * Math.exp(-Math.max(0, nowMs - this.#atMs) / rateFadeMs);
  }
}

interface CopyTimes {
  readonly searches: TimeMeter;
  readonly writes: TimeMeter;
}

const idleMsPerSec = 0.01;

/** Measures busy time, which decays like the events of a {@link RateMeter}. */
export class TimeMeter {
  totalMs = 0;
  #weightMs = 0;
  #firstMs: number | undefined;
  #endMs = 0;

  /** Overlapping times count once, because writes wait for the same sync. */
  note(startMs: number, endMs: number): void {
    this.#firstMs ??= startMs;
    const busyMs = endMs - Math.max(startMs, this.#endMs);
    this.totalMs += busyMs;
    this.#weightMs = this.#decayed(endMs) + busyMs;
    this.#endMs = endMs;
  }

  msPerSec(nowMs: number): number {
    const ageMs = Math.max(loadSpanMinMs, nowMs - (this.#firstMs ?? nowMs));
    // The elapsed time decays like the busy time, so that a new meter does not report too little.
    const spanMs = loadFadeMs * (1 - Math.exp(-ageMs / loadFadeMs));
    return (this.#decayed(nowMs) * 1000) / spanMs;
  }

  #decayed(nowMs: number): number {
    return this.#weightMs * Math.exp(-(nowMs - this.#endMs) / loadFadeMs);
  }
}

export interface HostLoad {
  /** Processor time of this process, as a share of all processors. */
  readonly cpuPercent: number;
  readonly memoryPercent: number;
  readonly diskTotalBytes: number;
  readonly diskUsedBytes: number;
}

export function hostLoadOf(directory: string): () => Promise<HostLoad> {
  let beforeMs = performance.now();
  let before = process.cpuUsage();
  let cpuPercent = 0;
  return async () => {
    const nowMs = performance.now();
    // A shorter interval gives only values near 0 and 100.
    if (nowMs - beforeMs >= 500) {
      const { user, system } = process.cpuUsage(before);
      const availableMs = (nowMs - beforeMs) * availableParallelism();
      cpuPercent = Math.min(100, ((user + system) / 1000 / availableMs) * 100);
      beforeMs = nowMs;
      before = process.cpuUsage();
    }
    const disk = await statfs(directory);
    const blockBytes = countedBlockBytes(disk);
    const usedBlocks = disk.blocks - disk.bfree;
    return {
      cpuPercent,
      memoryPercent: (1 - freemem() / totalmem()) * 100,
      // Space that is reserved for root is not available for shards.
      diskTotalBytes: (usedBlocks + disk.bavail) * blockBytes,
      diskUsedBytes: usedBlocks * blockBytes,
    };
  };
}
