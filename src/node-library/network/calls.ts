/**
 * The gRPC calls between a data node and the masters as interfaces. Tests replace gRPC with a
 * simulated network. A failed call throws an error with a gRPC status (call-error.ts).
 */
import type { CreateShardRequest__Output } from "../../generated/quidditch/data/CreateShardRequest.js";
import type { CreateShardResponse } from "../../generated/quidditch/data/CreateShardResponse.js";
import type { DataNodeStats } from "../../generated/quidditch/data/DataNodeStats.js";
import type { DeleteShardRequest__Output } from "../../generated/quidditch/data/DeleteShardRequest.js";
import type { DeleteShardResponse } from "../../generated/quidditch/data/DeleteShardResponse.js";
import type { FlushShardRequest__Output } from "../../generated/quidditch/data/FlushShardRequest.js";
import type { FlushShardResponse } from "../../generated/quidditch/data/FlushShardResponse.js";
import type { GetNodeStatsRequest__Output } from "../../generated/quidditch/data/GetNodeStatsRequest.js";
import type { GetShardInfoRequest__Output } from "../../generated/quidditch/data/GetShardInfoRequest.js";
import type { GetShardStatsRequest__Output } from "../../generated/quidditch/data/GetShardStatsRequest.js";
import type { RefreshShardRequest__Output } from "../../generated/quidditch/data/RefreshShardRequest.js";
import type { RefreshShardResponse } from "../../generated/quidditch/data/RefreshShardResponse.js";
import type { SearchRequest__Output } from "../../generated/quidditch/data/SearchRequest.js";
import type { SearchResponse } from "../../generated/quidditch/data/SearchResponse.js";
import type { ShardInfo } from "../../generated/quidditch/data/ShardInfo.js";
import type { ShardStats } from "../../generated/quidditch/data/ShardStats.js";
import type { UpdateShardRequest__Output } from "../../generated/quidditch/data/UpdateShardRequest.js";
import type { UpdateShardResponse } from "../../generated/quidditch/data/UpdateShardResponse.js";
import type { NodeStats } from "../../generated/quidditch/master/NodeStats.js";
import type { MethodName, MethodWith, RequestOf, ResponseOf } from "../../net/protocol/methods.js";

export interface CallLimits {
  /** Maximum duration of the call, or Infinity for no limit. */
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
}

type Exchanges<Names extends MethodName> = {
  readonly [M in Names]: { readonly request: RequestOf<M>; readonly response: ResponseOf<M> };
};

/** The calls of a node that serves clients. */
export type MasterReads = Exchanges<"GetClusterState" | "GetIndexMetadata" | "GetAccess">;

export type MasterCalls = Exchanges<Exclude<MethodWith<{ permission: "node" }>, keyof MasterReads>>;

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
