/** Parses the responses of data nodes to GetNodeStats, with their statistics and their reports. */
import type {
  DiskStats,
  NodeConnectionProblem,
  NodeCpuLoad,
} from "../../placement/view/leader-stats.js";
import type { ConnectionProblem__Output } from "../../../common/generated/quidditch/data/ConnectionProblem.js";
import type { CopyLoad__Output } from "../../../common/generated/quidditch/data/CopyLoad.js";
import type { DataNodeStats__Output } from "../../../common/generated/quidditch/data/DataNodeStats.js";
import { limits as bounds } from "../limits.js";
import { ProtoBytes } from "../../../common/net/protocol/proto-bytes.js";
import {
  emptyReport,
  isSameCondition,
  isSameContent,
  type Mutable,
  type NodeResponse,
  type ReportedShard,
  type ReportedWorkload,
} from "./data-node.js";

type StatsMessage = Omit<DataNodeStats__Output, "uptime_seconds" | "shards">;

export function responseWith(stats: StatsMessage, shards: readonly ReportedShard[]): NodeResponse {
  return {
    nodeId: stats.node_id,
    clusterUuid: stats.cluster_uuid ?? "",
    epoch: stats.epoch ?? 0,
    processUuid: stats.process_uuid ?? "",
    connectionProblems: problemsOf(stats.connection_problems),
    coordinationCallAgeMs: callAgeOf(stats),
    copiesWithPoints: stats.copies_with_points,
    stats: {
      totalShards: stats.total_shards,
      docsCount: stats.total_docs,
      storeSizeBytes: stats.total_size_bytes,
      cpuUsagePercent: stats.cpu_usage_percent,
      memoryUsagePercent: stats.memory_usage_percent,
      diskUsagePercent: stats.disk_usage_percent,
      searchQueriesPerSec: stats.search_queries_per_sec ?? 0,
      indexingRatePerSec: stats.indexing_rate_per_sec ?? 0,
      disk: diskOf(stats),
      cpuLoad: cpuLoadOf(stats),
    },
    shards,
    workloads: workloadsOf(stats),
  };
}

function workloadsOf({ load }: StatsMessage): readonly ReportedWorkload[] | undefined {
  const isSane = (msPerSec: number): boolean =>
    msPerSec >= 0 && msPerSec <= bounds.workloadMsPerSecMax;
  return load?.copies
    .slice(0, bounds.workloadsPerNodeCountMax)
    .filter((copy) => isSane(copy.search_ms_per_sec) && isSane(copy.write_ms_per_sec))
    .map((copy) => ({
      indexName: copy.index_name,
      shard: copy.shard_id,
      allocationId: copy.allocation_id,
      searchMsPerSec: copy.search_ms_per_sec,
      writeMsPerSec: copy.write_ms_per_sec,
    }));
}

function problemsOf(
  problems: readonly ConnectionProblem__Output[],
): readonly NodeConnectionProblem[] | undefined {
  if (problems.length === 0) return undefined;
  return problems.slice(0, bounds.problemsPerNodeCountMax).map((problem) => ({
    address: problem.address.slice(0, bounds.detailLengthMax),
    reason: problem.reason.slice(0, bounds.detailLengthMax),
    remedy: problem.remedy.slice(0, bounds.detailLengthMax),
    lastsMs: problem.lasts_ms,
    isMaster: problem.is_master,
  }));
}

function callAgeOf({ coordination_call_age_ms: ageMs }: StatsMessage): number | undefined {
  return ageMs !== undefined && ageMs >= 0 ? ageMs : undefined;
}

function diskOf(stats: StatsMessage): DiskStats | undefined {
  const { disk_total_bytes: totalBytes, disk_used_bytes: usedBytes } = stats;
  if (totalBytes === undefined || usedBytes === undefined) return undefined;
  const isSane = totalBytes > 0 && usedBytes >= 0 && usedBytes <= totalBytes;
  return isSane ? { totalBytes, usedBytes } : undefined;
}

/**
 * Returns the CPU usage and the request rates, or undefined if they are impossible or missing (the
 * older data nodes, written in Go, report no rates).
 */
function cpuLoadOf(stats: StatsMessage): NodeCpuLoad | undefined {
  const {
    cpu_usage_percent: cpuPercent,
    search_queries_per_sec: searchPerSec,
    indexing_rate_per_sec: indexingPerSec,
  } = stats;
  if (searchPerSec === undefined || indexingPerSec === undefined) return undefined;
  const isSane = [cpuPercent, searchPerSec, indexingPerSec].every(
    (value) => Number.isFinite(value) && value >= 0,
  );
  return isSane ? { cpuPercent, searchPerSec, indexingPerSec } : undefined;
}

/** Phase for each number of the protobuf enum ShardState, where RELOCATING counts as started. */
const phases: readonly ReportedShard["phase"][] = ["unknown", "initializing", "started", "started"];

/**
 * Number of entries of the previous report, from the expected position on, in which the reader
 * looks for a reported shard. One entry is not enough, because the node may have removed shards
 * since then.
 */
const guessesCountMax = 8;

/**
 * Parses the responses of one node to GetNodeStats. Most of a report repeats the previous one. For
 * an unchanged shard, the reader returns the object of the previous report, which saves memory and
 * makes comparisons fast.
 */
export class NodeResponseReader {
  /** Shards of the last response that contained any. */
  #previousShards: readonly ReportedShard[] = [];
  #nextPosition = 0;

  /** Parses one response, or throws a RangeError if the message is invalid. */
  read(bytes: Buffer): NodeResponse {
    const fields = new ProtoBytes(bytes);
    const stats = emptyStats();
    const shards: ReportedShard[] = [];
    this.#nextPosition = 0;
    while (fields.at < fields.length) {
      const tag = fields.uint();
      if (tag === shardsTag) shards.push(this.#readShardEntry(fields));
      else if (tag === problemsTag) stats.connection_problems.push(readProblem(fields));
      else if (tag === loadTag) stats.load = { copies: readLoads(fields) };
      else if (tag === callAgeTag) stats.coordination_call_age_ms = fields.int();
      else if (tag === pointsTag) stats.copies_with_points.push(fields.text(""));
      else readStats(stats, tag, fields);
    }
    mustEndAt(fields, fields.length);
    if (shards.length > 0) this.#previousShards = shards;
    return responseWith(stats, shards);
  }

  #readShardEntry(fields: ProtoBytes): ReportedShard {
    const guess = this.#previousShards[this.#nextPosition] ?? emptyReport;
    const shard: Mutable<ReportedShard> = { ...emptyReport };
    const end = fields.end();
    while (fields.at < end) readShard(shard, fields.uint(), fields, guess);
    mustEndAt(fields, end);
    // Looks for the same shard in the previous report, to reuse its object if nothing has changed.
    const last = Math.min(this.#nextPosition + guessesCountMax, this.#previousShards.length);
    for (let at = this.#nextPosition; at < last; at += 1) {
      const known = this.#previousShards[at];
      if (known?.shard !== shard.shard || known.indexName !== shard.indexName) continue;
      this.#nextPosition = at + 1;
      return isSame(known, shard) ? known : shard;
    }
    return shard;
  }
}

/** Each tag in this file is the number of a protobuf field times eight, plus its wire type. */
const shardsTag = 74;
const problemsTag = 858;
const loadTag = 866;
const callAgeTag = 872;
const pointsTag = 882;

function emptyStats(): StatsMessage {
  return {
    node_id: "",
    total_shards: 0,
    total_docs: 0,
    total_size_bytes: 0,
    cpu_usage_percent: 0,
    memory_usage_percent: 0,
    disk_usage_percent: 0,
    connection_problems: [],
    copies_with_points: [],
  };
}

function readStats(stats: StatsMessage, tag: number, fields: ProtoBytes): void {
  switch (tag) {
    case 10:
      stats.node_id = fields.text("");
      return;
    case 16:
      stats.total_shards = fields.int();
      return;
    case 24:
      stats.total_docs = fields.int();
      return;
    case 32:
      stats.total_size_bytes = fields.int();
      return;
    case 41:
      stats.cpu_usage_percent = fields.double();
      return;
    case 49:
      stats.memory_usage_percent = fields.double();
      return;
    case 57:
      stats.disk_usage_percent = fields.double();
      return;
    case 802:
      stats.cluster_uuid = fields.text("");
      return;
    case 808:
      stats.epoch = fields.int();
      return;
    case 816:
      stats.disk_total_bytes = fields.int();
      return;
    case 824:
      stats.disk_used_bytes = fields.int();
      return;
    case 833:
      stats.search_queries_per_sec = fields.double();
      return;
    case 841:
      stats.indexing_rate_per_sec = fields.double();
      return;
    case 850:
      stats.process_uuid = fields.text("");
      return;
    default:
      fields.skip(tag);
  }
}

function readProblem(fields: ProtoBytes): ConnectionProblem__Output {
  const problem = { address: "", reason: "", lasts_ms: 0, is_master: false, remedy: "" };
  const end = fields.end();
  while (fields.at < end) {
    const tag = fields.uint();
    if (tag === 10) problem.address = fields.text("");
    else if (tag === 18) problem.reason = fields.text("");
    else if (tag === 24) problem.lasts_ms = fields.int();
    else if (tag === 32) problem.is_master = fields.bool();
    else if (tag === 42) problem.remedy = fields.text("");
    else fields.skip(tag);
  }
  mustEndAt(fields, end);
  return problem;
}

function readLoads(fields: ProtoBytes): CopyLoad__Output[] {
  const copies: CopyLoad__Output[] = [];
  const end = fields.end();
  while (fields.at < end) {
    const tag = fields.uint();
    if (tag === 10 && copies.length < bounds.workloadsPerNodeCountMax)
      copies.push(readLoad(fields));
    else fields.skip(tag);
  }
  mustEndAt(fields, end);
  return copies;
}

function readLoad(fields: ProtoBytes): CopyLoad__Output {
  const copy = {
    index_name: "",
    shard_id: 0,
    allocation_id: "",
    search_ms_per_sec: 0,
    write_ms_per_sec: 0,
  };
  const end = fields.end();
  while (fields.at < end) {
    const tag = fields.uint();
    if (tag === 10) copy.index_name = fields.text("");
    else if (tag === 16) copy.shard_id = fields.int();
    else if (tag === 26) copy.allocation_id = fields.text("");
    else if (tag === 33) copy.search_ms_per_sec = fields.double();
    else if (tag === 41) copy.write_ms_per_sec = fields.double();
    else fields.skip(tag);
  }
  mustEndAt(fields, end);
  return copy;
}

/** Reads one field into `shard`, and reuses an equal string of `guess` to avoid an allocation. */
function readShard(
  shard: Mutable<ReportedShard>,
  tag: number,
  fields: ProtoBytes,
  guess: ReportedShard,
): void {
  switch (tag) {
    case 10:
      shard.indexName = fields.text(guess.indexName);
      return;
    case 16:
      shard.shard = fields.int();
      return;
    case 24:
      shard.isPrimary = fields.bool();
      return;
    case 32:
      shard.docsCount = fields.int();
      return;
    case 48:
      shard.sizeBytes = fields.int();
      return;
    case 802:
      shard.indexUuid = fields.text(guess.indexUuid);
      return;
    case 810:
      shard.allocationId = fields.text(guess.allocationId);
      return;
    case 816:
      shard.primaryTerm = fields.int();
      return;
    case 824:
      shard.phase = phases[fields.int()] ?? "unknown";
      return;
    case 832:
      shard.shardVersion = fields.int();
      return;
    case 842:
      shard.failure = fields.text(guess.failure);
      return;
    case 848:
      shard.writeBlocked = fields.bool();
      return;
    default:
      readProgress(shard, tag, fields);
  }
}

function readProgress(shard: Mutable<ReportedShard>, tag: number, fields: ProtoBytes): void {
  if (tag === 856) shard.logTerm = fields.int();
  else if (tag === 864) shard.logPosition = fields.int();
  else if (tag === 872) shard.indexVersion = fields.int();
  else if (tag === 880) shard.diskFormat = fields.int();
  else if (tag === 888) shard.convertedDocsCount = fields.int();
  else if (tag === 898) shard.conversionProblem = fields.text("").slice(0, bounds.detailLengthMax);
  else if (tag === 904) shard.restoredBytes = fields.int();
  else if (tag === 912) shard.restoreTotalBytes = fields.int();
  else if (tag === 920) shard.storedShardVersion = fields.int();
  else fields.skip(tag);
}

function isSame(known: ReportedShard, shard: ReportedShard): boolean {
  return (
    isSameContent(known, shard) &&
    known.indexUuid === shard.indexUuid &&
    known.allocationId === shard.allocationId &&
    isSameCondition(known, shard)
  );
}

function mustEndAt(fields: ProtoBytes, end: number): void {
  if (fields.at !== end) throw new RangeError("a field extends beyond the end of its message");
}
