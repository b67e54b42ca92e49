/**
 * Converts between the leader's types for data nodes (data-node.ts: requests to create, update or
 * delete a copy, and reports of statistics and shards) and the protobuf messages of the gRPC
 * service DataService. The transport is a separate interface, so that simulations use the same
 * messages.
 */
import { status } from "@grpc/grpc-js";

import type {
  DiskStats,
  NodeConnectionProblem,
  NodeCpuLoad,
} from "../../placement/view/leader-stats.js";
import type { ConnectionProblem__Output } from "../../../common/generated/quidditch/data/ConnectionProblem.js";
import type { CopyLoad__Output } from "../../../common/generated/quidditch/data/CopyLoad.js";
import type { CreateShardRequest } from "../../../common/generated/quidditch/data/CreateShardRequest.js";
import type { CreateShardResponse__Output } from "../../../common/generated/quidditch/data/CreateShardResponse.js";
import type { DataNodeStats__Output } from "../../../common/generated/quidditch/data/DataNodeStats.js";
import type { DeleteShardRequest } from "../../../common/generated/quidditch/data/DeleteShardRequest.js";
import type { DeleteShardResponse__Output } from "../../../common/generated/quidditch/data/DeleteShardResponse.js";
import type { GetNodeStatsRequest } from "../../../common/generated/quidditch/data/GetNodeStatsRequest.js";
import type { GetShardInfoRequest } from "../../../common/generated/quidditch/data/GetShardInfoRequest.js";
import type { PeerCopy } from "../../../common/generated/quidditch/data/PeerCopy.js";
import type { ShardInfo__Output } from "../../../common/generated/quidditch/data/ShardInfo.js";
import type { ShardOrder } from "../../../common/generated/quidditch/data/ShardOrder.js";
import type { StoreIndexRequest } from "../../../common/generated/quidditch/data/StoreIndexRequest.js";
import type { StoreIndexResponse__Output } from "../../../common/generated/quidditch/data/StoreIndexResponse.js";
import type { UpdateShardRequest } from "../../../common/generated/quidditch/data/UpdateShardRequest.js";
import type { UpdateShardResponse__Output } from "../../../common/generated/quidditch/data/UpdateShardResponse.js";
import {
  type CreateCopyRequest,
  isSameCondition,
  isSameContent,
  type Mutable,
  type NodeResponse,
  type ShardRequest,
  type ShardRequestAuthority,
  type Peer,
  type ReportedShard,
  type ReportedWorkload,
  emptyReport,
} from "./data-node.js";
import type { CallFailure, CallLimits, CallResult, DataNodeClient } from "./data-node-calls.js";
import { wireRestoreSource } from "./restore-wire.js";
import { limits as bounds } from "../limits.js";
import { ProtoBytes } from "../../../common/net/protocol/proto-bytes.js";
import { recordClientOver, type RecordExchanges, wireStoredIndex } from "./record-wire.js";
import type { SnapshotExchanges } from "./snapshot-wire.js";

interface Exchange<Request, Response> {
  readonly request: Request;
  readonly response: Response;
}

export interface DataNodeExchanges extends RecordExchanges, SnapshotExchanges {
  /** {@link NodeResponseReader} parses the response from the bytes, because reports are large. */
  readonly GetNodeStats: Exchange<GetNodeStatsRequest, NodeResponse>;
  readonly GetShardInfo: Exchange<GetShardInfoRequest, ShardInfo__Output>;
  readonly CreateShard: Exchange<CreateShardRequest, CreateShardResponse__Output>;
  readonly UpdateShard: Exchange<UpdateShardRequest, UpdateShardResponse__Output>;
  readonly StoreIndex: Exchange<StoreIndexRequest, StoreIndexResponse__Output>;
  readonly DeleteShard: Exchange<DeleteShardRequest, DeleteShardResponse__Output>;
}

/** Calls never throw. */
export interface DataNodeLink {
  call<M extends keyof DataNodeExchanges>(
    method: M,
    request: DataNodeExchanges[M]["request"],
    limits: CallLimits,
  ): Promise<CallResult<DataNodeExchanges[M]["response"]>>;
  close(): void;
}

export function clientOver(link: DataNodeLink): DataNodeClient {
  return {
    records: recordClientOver(link),
    snapshots: link,
    getNodeStats: ({ includeShards, includeWorkloads, leader, clusterVersion }, limits) => {
      const leaderFields =
        leader === undefined ? {} : { cluster_uuid: leader.clusterUuid, epoch: leader.epoch };
      const request: GetNodeStatsRequest = { include_shards: includeShards, ...leaderFields };
      if (includeWorkloads === true) request.include_load = true;
      if (clusterVersion !== undefined) request.cluster_version = clusterVersion;
      return link.call("GetNodeStats", request, limits);
    },
    getShardPhase: async ({ indexName, shard }, limits) => {
      const request = { index_name: indexName, shard_id: shard };
      const response = await link.call("GetShardInfo", request, limits);
      return response.ok ? { ok: true, value: phaseOf(response.value.state) } : response;
    },
    send: async (shardRequest, authority, limits) => {
      const response = await sendShardRequest(link, shardRequest, authority, limits);
      if (!response.ok) return response;
      return response.value.acknowledged ? { ok: true, value: undefined } : unacknowledged;
    },
    close: () => {
      link.close();
    },
  };
}

export function failureOf(code: status, message: string): CallFailure {
  const wasNeverSent =
    code === status.UNAVAILABLE && unsentErrorPrefixes.some((one) => message.startsWith(one));
  return { kind: wasNeverSent ? "timeout" : kindOf(code), code, message };
}

/**
 * Beginnings of error messages for calls that never reached a node, and that count as timeouts
 * because they do not show that the node's process has ended.
 */
const unsentErrorPrefixes: readonly string[] = [
  "Name resolution failed",
  "Channel closed before call started",
];

const unacknowledged: CallResult<void> = {
  ok: false,
  failure: {
    kind: "answered",
    code: status.OK,
    message: "the node answered with acknowledged=false and no reason",
  },
};

function sendShardRequest(
  link: DataNodeLink,
  shardRequest: ShardRequest,
  authority: ShardRequestAuthority,
  limits: CallLimits,
): Promise<CallResult<{ readonly acknowledged: boolean }>> {
  const order = wireOrder(shardRequest, authority);
  if (shardRequest.kind === "create") {
    return link.call("CreateShard", createRequest(shardRequest, order), limits);
  }
  const commonFields = { index_name: shardRequest.indexName, shard_id: shardRequest.shard, order };
  switch (shardRequest.kind) {
    case "update": {
      const request = {
        ...commonFields,
        is_primary: shardRequest.primary,
        peers: shardRequest.peers.map(wirePeer),
        shard_version: shardRequest.shardVersion,
        write_block: shardRequest.writeBlocked,
        ...(authority.stateVersion !== undefined && { state_version: authority.stateVersion }),
        ...(shardRequest.keepsRole && { keeps_role: true }),
      };
      return link.call("UpdateShard", request, limits);
    }
    case "record": {
      const request = { ...commonFields, stored_index: wireStoredIndex(shardRequest.storedIndex) };
      return link.call("StoreIndex", request, limits);
    }
    case "delete":
      return link.call("DeleteShard", commonFields, limits);
  }
}

const wireSources = {
  empty: "RECOVERY_SOURCE_EMPTY",
  peer: "RECOVERY_SOURCE_PEER",
  stale: "RECOVERY_SOURCE_STALE",
  snapshot: "RECOVERY_SOURCE_SNAPSHOT",
} as const;

function createRequest(shardRequest: CreateCopyRequest, order: ShardOrder): CreateShardRequest {
  return {
    index_name: shardRequest.indexName,
    shard_id: shardRequest.shard,
    order,
    is_primary: shardRequest.primary,
    settings: shardRequest.settings,
    source: wireSources[shardRequest.source],
    accept_data_loss: shardRequest.acceptDataLoss,
    shard_version: shardRequest.shardVersion,
    primary: shardRequest.from === undefined ? null : wirePeer(shardRequest.from),
    stored_index:
      shardRequest.storedIndex === undefined ? null : wireStoredIndex(shardRequest.storedIndex),
    ...(shardRequest.snapshot && { snapshot: wireRestoreSource(shardRequest.snapshot) }),
    ...(shardRequest.formats && {
      allowed_disk_format: shardRequest.formats.allowed,
      index_disk_format: shardRequest.formats.ofIndex,
    }),
  };
}

function wireOrder(shardRequest: ShardRequest, authority: ShardRequestAuthority): ShardOrder {
  return {
    cluster_uuid: authority.clusterUuid,
    epoch: authority.epoch,
    index_uuid: shardRequest.indexUuid,
    allocation_id: shardRequest.allocationId,
    primary_term: shardRequest.primaryTerm,
    ...(authority.processUuid === "" ? {} : { process_uuid: authority.processUuid }),
  };
}

function wirePeer(peer: Peer): PeerCopy {
  return {
    node_id: peer.nodeId,
    address: peer.address,
    allocation_id: peer.allocationId,
    in_sync: peer.inSync,
  };
}

function kindOf(code: status): CallFailure["kind"] {
  switch (code) {
    case status.UNAVAILABLE:
      return "unreachable";
    case status.DEADLINE_EXCEEDED:
      return "timeout";
    case status.CANCELLED:
      return "cancelled";
    case status.UNIMPLEMENTED:
      return "unimplemented";
    default:
      return "answered";
  }
}

type StatsMessage = Omit<DataNodeStats__Output, "uptime_seconds" | "shards">;

export function responseWith(stats: StatsMessage, shards: readonly ReportedShard[]): NodeResponse {
  return {
    nodeId: stats.node_id,
    clusterUuid: stats.cluster_uuid ?? "",
    epoch: stats.epoch ?? 0,
    processUuid: stats.process_uuid ?? "",
    connectionProblems: problemsOf(stats.connection_problems),
    coordinationCallAgeMs: callAgeOf(stats),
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

export function phaseOf(state: string | undefined): ReportedShard["phase"] {
  switch (state) {
    case "SHARD_STATE_INITIALIZING":
      return "initializing";
    case "SHARD_STATE_STARTED":
    case "SHARD_STATE_RELOCATING":
      return "started";
    default:
      return "unknown";
  }
}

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
