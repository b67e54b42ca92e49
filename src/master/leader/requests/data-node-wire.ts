/**
 * Converts between the leader's types for data nodes (data-node.ts: requests to create, update or
 * delete a copy, and reports of statistics and shards) and the protobuf messages of the gRPC
 * service DataService. The transport is a separate interface, so that simulations use the same
 * messages.
 */
import { status } from "@grpc/grpc-js";

import type { CreateShardRequest } from "../../../common/generated/quidditch/data/CreateShardRequest.js";
import type { CreateShardResponse__Output } from "../../../common/generated/quidditch/data/CreateShardResponse.js";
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
import type {
  CreateCopyRequest,
  NodeResponse,
  ShardRequest,
  ShardRequestAuthority,
  Peer,
  ReportedShard,
} from "./data-node.js";
import type { CallFailure, CallLimits, CallResult, DataNodeClient } from "./data-node-calls.js";
import { wireRestoreSource } from "./restore-wire.js";
import { recordClientOver, type RecordExchanges, wireStoredIndex } from "./record-wire.js";
import type { SnapshotExchanges } from "./snapshot-wire.js";

interface Exchange<Request, Response> {
  readonly request: Request;
  readonly response: Response;
}

export interface DataNodeExchanges extends RecordExchanges, SnapshotExchanges {
  /** node-response-reader.ts parses the response from the bytes, because reports are large. */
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
      ...(shardRequest.formats.allowsFormat3 === true && { allows_disk_format_3: true }),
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
