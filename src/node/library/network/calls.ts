/**
 * The gRPC calls between a data node and the masters as interfaces. Tests replace gRPC with a
 * simulated network. A failed call throws an error with a gRPC status (call-error.ts).
 */
import type { handleUnaryCall } from "@grpc/grpc-js";
import type { DataServiceHandlers } from "../../../common/generated/quidditch/data/DataService.js";
import type { NodeStats } from "../../../common/generated/quidditch/master/NodeStats.js";
import type {
  MethodName,
  MethodWith,
  RequestOf,
  ResponseOf,
} from "../../../common/net/protocol/methods.js";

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
  /** Rejects unless the master serves calls. Needs no leader. */
  probe(limits: CallLimits): Promise<unknown>;
  close(): void;
}

export type UnaryCall<Req, Res> = (request: Req) => Res | Promise<Res>;

/** The unary methods of a generated service, as functions from the request to the response. */
export type UnaryCalls<Handlers, Names extends keyof Handlers> = {
  readonly [Name in Names]: Handlers[Name] extends handleUnaryCall<infer Req, infer Res>
    ? UnaryCall<Req, Res>
    : never;
};

export interface WireShardName {
  readonly index_name: string;
  readonly shard_id: number;
}

type CopyMethod = "CreateShard" | "UpdateShard" | "DeleteShard" | "RefreshShard" | "FlushShard";
type StatsMethod = "GetShardInfo" | "GetShardStats" | "GetNodeStats";

/** The calls of a node whose copies store the record of their index. */
export type RecordCalls = UnaryCalls<
  DataServiceHandlers,
  "StoreIndex" | "DescribeIndex" | "CompareCopy"
>;

/** The calls of a node with the capability `snapshots`. */
export type SnapshotCalls = UnaryCalls<DataServiceHandlers, "CallRepository" | "SyncSnapshots">;

/** DataService: the calls of the masters, and of clients that search. */
export type DataCalls = UnaryCalls<DataServiceHandlers, CopyMethod | StatsMethod | "Search">;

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
  /** Receives the response to each heartbeat. */
  onHeartbeat?(response: ResponseOf<"NodeHeartbeat">): void;
  /** Ends all background work immediately, without further calls to other processes. */
  halt(): void;
  /** Before a clean stop, brings the files into a form that older releases can read, too. */
  prepareStop(): Promise<void>;
  close(): Promise<void>;
}
