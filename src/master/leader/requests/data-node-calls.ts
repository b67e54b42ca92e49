/**
 * The interface through which the leader calls a data node, and the interpretation of the node's
 * response to a request to create, update or delete a copy.
 */
import type {
  Leadership,
  NodeResponse,
  ShardRequest,
  ShardRequestAuthority,
  ReportedShard,
} from "./data-node.js";
import { grpcStatus } from "../../../common/base/errors.js";
import type { StoredIndex } from "../../state/encoding/stored-index.js";
import { limits as bounds } from "../limits.js";
import type { SnapshotExchanges } from "./snapshot-wire.js";

/**
 * - `unreachable`: the connection was refused or reset.
 * - `timeout`: there was no response in time, or the host name does not resolve.
 * - `answered`: the node responded with an error.
 */
export interface CallFailure {
  readonly kind: "unreachable" | "timeout" | "cancelled" | "unimplemented" | "answered";
  readonly code: number;
  readonly message: string;
}

export type CallResult<T> =
  { readonly ok: true; readonly value: T } | { readonly ok: false; readonly failure: CallFailure };

export interface CallLimits {
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
}

export interface IndexDescription {
  /** The newest record on the node. Undefined if it has none, or if none was requested. */
  readonly stored: StoredIndex | undefined;
  /** For each shard on the node, the nodes that had the other copies. */
  readonly peerNodeIds: ReadonlyMap<number, readonly string[]>;
}

export interface CopyComparison {
  /** Describes the writes of the copy to other nodes. Empty during a recovery. */
  readonly history: string;
  /** Number of documents with writes that the other copy lacks. Undefined if that is unknown. */
  readonly changedCount: number | undefined;
  /** The first few of these documents. */
  readonly changedIds: readonly string[];
}

/** The calls to a node whose copies report an `indexVersion`. */
export interface RecordClient {
  describeIndex(
    query: { readonly indexUuid: string; readonly includesRecord: boolean },
    limits: CallLimits,
  ): Promise<CallResult<IndexDescription>>;
  /** With an empty `otherHistory`, it only returns the history of the copy. */
  compareCopy(
    query: { readonly indexUuid: string; readonly shard: number; readonly otherHistory: string },
    limits: CallLimits,
  ): Promise<CallResult<CopyComparison>>;
}

interface SnapshotClient {
  call<M extends keyof SnapshotExchanges>(
    method: M,
    request: SnapshotExchanges[M]["request"],
    limits: CallLimits,
  ): Promise<CallResult<SnapshotExchanges[M]["response"]>>;
}

/** A client for one data node, which connects on demand. */
export interface DataNodeClient {
  /** Omitted if the node certainly stores no records. */
  readonly records?: RecordClient | undefined;
  /** Omitted if the node certainly takes no snapshots. */
  readonly snapshots?: SnapshotClient | undefined;
  /**
   * Requests the statistics of the node, and optionally its shards. If `leader` is given, a node
   * with the capability `fencing` stores that leader's epoch (term), and from then on rejects the
   * requests of earlier leaders.
   */
  getNodeStats(
    options: {
      readonly includeShards: boolean;
      readonly includeWorkloads?: boolean;
      readonly clusterVersion?: number;
      readonly leader?: Leadership | undefined;
    },
    limits: CallLimits,
  ): Promise<CallResult<NodeResponse>>;
  /**
   * Returns the phase of a shard (such as `started`), or a failure if the node has not loaded it.
   */
  getShardPhase(
    shard: { readonly indexName: string; readonly shard: number },
    limits: CallLimits,
  ): Promise<CallResult<ReportedShard["phase"]>>;
  send(
    shardRequest: ShardRequest,
    authority: ShardRequestAuthority,
    limits: CallLimits,
  ): Promise<CallResult<void>>;
  close(): void;
}

export type ShardRequestOutcome =
  /** The node has carried out the request, or had done so before. */
  | { readonly kind: "done" }
  /** The node has accepted the request. It reports when the copy is complete. */
  | { readonly kind: "recovering" }
  /**
   * The node cannot carry out the request, so the copy needs another node. If `lasting` is true,
   * this node does not get the shard again until it restarts.
   */
  | { readonly kind: "refused"; readonly detail: string; readonly lasting: boolean }
  /** The result is unclear or temporary. The request can be repeated. */
  | { readonly kind: "retry"; readonly detail: string }
  /** The node rejected the request, because it has accepted a newer leader or another cluster. */
  | { readonly kind: "fenced"; readonly detail: string }
  /** The call was cancelled. The result is unknown. */
  | { readonly kind: "dropped" };

interface ShardRequestCall {
  readonly shardRequest: ShardRequest;
  readonly authority: ShardRequestAuthority;
  readonly limits: CallLimits;
  readonly client: DataNodeClient;
  /**
   * True if the node has the capability `peer_recovery`: it copies a shard from the primary after
   * it has responded, and reports when the copy is complete.
   */
  readonly peerRecovery: boolean;
}

/**
 * Sends a request and interprets the response. The older data nodes, written in Go, respond
 * "already exists" both for a loaded shard and for the files of a deleted one, so a second call
 * finds out which it is.
 */
export async function executeShardRequest(call: ShardRequestCall): Promise<ShardRequestOutcome> {
  const response = await call.client.send(call.shardRequest, call.authority, call.limits);
  if (response.ok) return successOutcome(call);
  const { failure } = response;
  switch (failure.kind) {
    case "cancelled":
      return { kind: "dropped" };
    case "unreachable":
    case "timeout":
      return { kind: "retry", detail: detailOf(failure) };
    case "unimplemented":
      // An update only carries roles and peers, which a node without this method does not use.
      if (call.shardRequest.kind === "update") return { kind: "done" };
      // A node of release 0.6 stores no records, which its next report shows.
      if (call.shardRequest.kind === "record") return { kind: "done" };
      return { kind: "refused", detail: detailOf(failure), lasting: true };
    case "answered":
      return await interpret(call, failure);
  }
}

function successOutcome({ shardRequest, peerRecovery }: ShardRequestCall): ShardRequestOutcome {
  const source = shardRequest.kind === "create" ? shardRequest.source : undefined;
  const recovers = source === "snapshot" || (source === "peer" && peerRecovery);
  return { kind: recovers ? "recovering" : "done" };
}

async function interpret(
  call: ShardRequestCall,
  failure: CallFailure,
): Promise<ShardRequestOutcome> {
  const detail = detailOf(failure);
  if (failure.code === grpcStatus.failedPrecondition) return { kind: "fenced", detail };
  switch (call.shardRequest.kind) {
    case "create":
      return await interpretCreate(call, failure);
    case "delete":
      return isNotFound(failure) ? { kind: "done" } : { kind: "retry", detail };
    case "update":
    case "record":
      return { kind: "retry", detail };
  }
}

async function interpretCreate(
  call: ShardRequestCall,
  failure: CallFailure,
): Promise<ShardRequestOutcome> {
  const detail = detailOf(failure);
  if (/already exists/.test(failure.message)) return await resolveAlreadyExists(call, detail);
  if (/max shards limit reached/.test(failure.message)) {
    return { kind: "refused", detail, lasting: false };
  }
  if (failure.code === grpcStatus.invalidArgument)
    return { kind: "refused", detail, lasting: true };
  // A request with the source `stale` opens existing files, but the node has no usable ones, so a
  // retry cannot succeed.
  const isGone = failure.code === grpcStatus.notFound || failure.code === grpcStatus.dataLoss;
  if (call.shardRequest.kind === "create" && call.shardRequest.source === "stale" && isGone) {
    return { kind: "refused", detail, lasting: false };
  }
  return { kind: "retry", detail };
}

async function resolveAlreadyExists(
  call: ShardRequestCall,
  detail: string,
): Promise<ShardRequestOutcome> {
  const { client, shardRequest, limits } = call;
  const loaded: CallResult<string> = await client.getShardPhase(shardRequest, limits);
  if (loaded.ok)
    return loaded.value === "started" ? successOutcome(call) : { kind: "retry", detail };
  if (loaded.failure.kind === "cancelled") return { kind: "dropped" };
  if (isNotFound(loaded.failure)) return { kind: "refused", detail, lasting: true };
  return { kind: "retry", detail };
}

function isNotFound(failure: CallFailure): boolean {
  return failure.code === grpcStatus.notFound || /not found/.test(failure.message);
}

function detailOf(failure: CallFailure): string {
  return failure.message.slice(0, bounds.detailLengthMax);
}
