/**
 * The gRPC calls between a data node and the masters as interfaces. Tests replace gRPC with a
 * simulated network. A failed call throws an error with a gRPC status (call-error.ts).
 */
import type { CreateShardRequest__Output } from "../../net/protocol/gen/quidditch/data/CreateShardRequest.js";
import type { CreateShardResponse } from "../../net/protocol/gen/quidditch/data/CreateShardResponse.js";
import type { DataNodeStats } from "../../net/protocol/gen/quidditch/data/DataNodeStats.js";
import type { DeleteShardRequest__Output } from "../../net/protocol/gen/quidditch/data/DeleteShardRequest.js";
import type { DeleteShardResponse } from "../../net/protocol/gen/quidditch/data/DeleteShardResponse.js";
import type { FlushShardRequest__Output } from "../../net/protocol/gen/quidditch/data/FlushShardRequest.js";
import type { FlushShardResponse } from "../../net/protocol/gen/quidditch/data/FlushShardResponse.js";
import type { GetNodeStatsRequest__Output } from "../../net/protocol/gen/quidditch/data/GetNodeStatsRequest.js";
import type { GetShardInfoRequest__Output } from "../../net/protocol/gen/quidditch/data/GetShardInfoRequest.js";
import type { GetShardStatsRequest__Output } from "../../net/protocol/gen/quidditch/data/GetShardStatsRequest.js";
import type { RefreshShardRequest__Output } from "../../net/protocol/gen/quidditch/data/RefreshShardRequest.js";
import type { RefreshShardResponse } from "../../net/protocol/gen/quidditch/data/RefreshShardResponse.js";
import type { SearchRequest__Output } from "../../net/protocol/gen/quidditch/data/SearchRequest.js";
import type { SearchResponse } from "../../net/protocol/gen/quidditch/data/SearchResponse.js";
import type { ShardInfo } from "../../net/protocol/gen/quidditch/data/ShardInfo.js";
import type { ShardStats } from "../../net/protocol/gen/quidditch/data/ShardStats.js";
import type { UpdateShardRequest__Output } from "../../net/protocol/gen/quidditch/data/UpdateShardRequest.js";
import type { UpdateShardResponse } from "../../net/protocol/gen/quidditch/data/UpdateShardResponse.js";
import type { ClusterStateResponse__Output } from "../../net/protocol/gen/quidditch/master/ClusterStateResponse.js";
import type { GetAccessRequest } from "../../net/protocol/gen/quidditch/master/GetAccessRequest.js";
import type { GetAccessResponse__Output } from "../../net/protocol/gen/quidditch/master/GetAccessResponse.js";
import type { GetClusterStateRequest } from "../../net/protocol/gen/quidditch/master/GetClusterStateRequest.js";
import type { GetIndexMetadataRequest } from "../../net/protocol/gen/quidditch/master/GetIndexMetadataRequest.js";
import type { IndexMetadataResponse__Output } from "../../net/protocol/gen/quidditch/master/IndexMetadataResponse.js";
import type { NodeHeartbeatRequest } from "../../net/protocol/gen/quidditch/master/NodeHeartbeatRequest.js";
import type { NodeHeartbeatResponse__Output } from "../../net/protocol/gen/quidditch/master/NodeHeartbeatResponse.js";
import type { NodeStats } from "../../net/protocol/gen/quidditch/master/NodeStats.js";
import type { RegisterNodeRequest } from "../../net/protocol/gen/quidditch/master/RegisterNodeRequest.js";
import type { RegisterNodeResponse__Output } from "../../net/protocol/gen/quidditch/master/RegisterNodeResponse.js";
import type { ReportShardFailedRequest } from "../../net/protocol/gen/quidditch/master/ReportShardFailedRequest.js";
import type { ReportShardFailedResponse__Output } from "../../net/protocol/gen/quidditch/master/ReportShardFailedResponse.js";
import type { ReportShardStartedRequest } from "../../net/protocol/gen/quidditch/master/ReportShardStartedRequest.js";
import type { ReportShardStartedResponse__Output } from "../../net/protocol/gen/quidditch/master/ReportShardStartedResponse.js";
import type { UnregisterNodeRequest } from "../../net/protocol/gen/quidditch/master/UnregisterNodeRequest.js";
import type { UnregisterNodeResponse__Output } from "../../net/protocol/gen/quidditch/master/UnregisterNodeResponse.js";

export interface CallLimits {
  /** Maximum duration of the call, or Infinity for no limit. */
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
}

interface Exchange<Req, Res> {
  readonly request: Req;
  readonly response: Res;
}

export interface MasterCalls {
  readonly RegisterNode: Exchange<RegisterNodeRequest, RegisterNodeResponse__Output>;
  readonly UnregisterNode: Exchange<UnregisterNodeRequest, UnregisterNodeResponse__Output>;
  readonly NodeHeartbeat: Exchange<NodeHeartbeatRequest, NodeHeartbeatResponse__Output>;
  readonly ReportShardStarted: Exchange<
    ReportShardStartedRequest,
    ReportShardStartedResponse__Output
  >;
  readonly ReportShardFailed: Exchange<ReportShardFailedRequest, ReportShardFailedResponse__Output>;
}

/** The calls of a node that serves clients. */
export interface MasterReads {
  readonly GetClusterState: Exchange<GetClusterStateRequest, ClusterStateResponse__Output>;
  readonly GetIndexMetadata: Exchange<GetIndexMetadataRequest, IndexMetadataResponse__Output>;
  readonly GetAccess: Exchange<GetAccessRequest, GetAccessResponse__Output>;
}

/** Connects to one master when a call needs it, and again after a failure. */
export interface MasterLink {
  call<M extends keyof MasterCalls>(
    method: M,
    request: MasterCalls[M]["request"],
    limits: CallLimits,
  ): Promise<MasterCalls[M]["response"]>;
  close(): void;
}

export type UnaryCall<Req, Res> = (request: Req) => Res | Promise<Res>;

/** DataService: the calls of the masters, and of clients that search. */
export interface DataCalls {
  readonly CreateShard: UnaryCall<CreateShardRequest__Output, CreateShardResponse>;
  readonly UpdateShard: UnaryCall<UpdateShardRequest__Output, UpdateShardResponse>;
  readonly DeleteShard: UnaryCall<DeleteShardRequest__Output, DeleteShardResponse>;
  readonly GetShardInfo: UnaryCall<GetShardInfoRequest__Output, ShardInfo>;
  readonly GetShardStats: UnaryCall<GetShardStatsRequest__Output, ShardStats>;
  readonly RefreshShard: UnaryCall<RefreshShardRequest__Output, RefreshShardResponse>;
  readonly FlushShard: UnaryCall<FlushShardRequest__Output, FlushShardResponse>;
  readonly GetNodeStats: UnaryCall<GetNodeStatsRequest__Output, DataNodeStats>;
  readonly Search: UnaryCall<SearchRequest__Output, SearchResponse>;
}

/** The part of a data node that processes calls. */
export interface NodeBehaviour {
  /** Sent with the registration. */
  readonly capabilities: readonly string[];
  /** Sent with the registration, to distinguish processes with the same node ID. */
  readonly processUuid: string | undefined;
  /** Sent with the registration. Omitted by a node without a storage engine. */
  readonly engineKind?: string;
  readonly data: DataCalls;
  /** Returns the statistics for the next heartbeat, or undefined if the node sends none. */
  heartbeatStats(): Promise<NodeStats | undefined>;
  onRegistered(): void;
  /** Ends all background work immediately, without further calls to other processes. */
  halt(): void;
  /** Before a clean stop, brings the files into a form that older releases can read, too. */
  prepareStop(): Promise<void>;
  close(): Promise<void>;
}
