/**
 * Types of the messages between the leader and the data nodes. A shard request tells a node to
 * create, update or delete a copy. A probe (GetNodeStats) checks that the node is alive, and can
 * request a report of all its shards.
 */
import type {
  CopyWorkload,
  NodeConnectionProblem,
  NodeReportedCopy,
  ReportedStats,
  ReportedFormat,
} from "../../placement/view/leader-stats.js";
import type { StoredIndex } from "../../state/encoding/stored-index.js";
import type { RecoverySource, ShardRef } from "../../../common/model/model.js";
import type { RestoreOrigin } from "../../../common/model/restore-origin.js";
import type { RepositorySpec } from "../../../common/model/repository.js";

export type Mutable<T> = { -readonly [K in keyof T]: T[K] };

/** A node without the capability `peer_recovery` reports no UUID, allocation ID or term. */
export interface ReportedShard extends ShardRef, NodeReportedCopy, ReportedFormat {
  /**
   * Version of the shard record in the last request that the node has received, or 0 if unknown.
   */
  readonly shardVersion: number;
  /** True if the copy rejects writes of clients. Undefined if the node does not report it. */
  readonly writeBlocked?: boolean | undefined;
  readonly sizeBytes: number;
}

export const emptyReport: ReportedShard = {
  indexName: "",
  shard: 0,
  indexUuid: "",
  allocationId: "",
  primaryTerm: 0,
  isPrimary: false,
  phase: "unknown",
  shardVersion: 0,
  failure: "",
  // Listed so that all reports have their fields in the same order, which keeps access fast.
  writeBlocked: undefined,
  logTerm: undefined,
  logPosition: undefined,
  indexVersion: undefined,
  storedShardVersion: undefined,
  diskFormat: undefined,
  convertedDocsCount: undefined,
  conversionProblem: undefined,
  restoredBytes: undefined,
  restoreTotalBytes: undefined,
  docsCount: 0,
  sizeBytes: 0,
};

/** Compares two reports of a copy, ignoring IDs and the values of {@link isSameContent}. */
export function isSameCondition(one: ReportedShard, other: ReportedShard): boolean {
  return (
    one.shardVersion === other.shardVersion &&
    one.primaryTerm === other.primaryTerm &&
    one.phase === other.phase &&
    one.isPrimary === other.isPrimary &&
    one.writeBlocked === other.writeBlocked &&
    one.indexVersion === other.indexVersion &&
    one.failure === other.failure
  );
}

/** Compares the values that a write, a restore or a conversion changes. */
export function isSameContent(one: ReportedShard, other: ReportedShard): boolean {
  return (
    one.docsCount === other.docsCount &&
    one.sizeBytes === other.sizeBytes &&
    one.logPosition === other.logPosition &&
    one.logTerm === other.logTerm &&
    one.diskFormat === other.diskFormat &&
    one.restoredBytes === other.restoredBytes &&
    one.restoreTotalBytes === other.restoreTotalBytes &&
    one.convertedDocsCount === other.convertedDocsCount &&
    one.conversionProblem === other.conversionProblem
  );
}

export interface NodeResponse {
  readonly nodeId: string;
  readonly stats: ReportedStats;
  /**
   * Cluster whose requests the node accepts. Empty before the node's first request, or if the node
   * lacks the capability `fencing`.
   */
  readonly clusterUuid: string;
  /**
   * Newest leader epoch that the node has accepted. 0 if there is none, or if the node lacks
   * `fencing`.
   */
  readonly epoch: number;
  readonly processUuid: string;
  readonly connectionProblems?: readonly NodeConnectionProblem[] | undefined;
  /** Time since the last call of a Go coordination node. Undefined if this process got none. */
  readonly coordinationCallAgeMs?: number | undefined;
  /** Allocation IDs of the copies with an open scroll or point in time. */
  readonly copiesWithPoints?: readonly string[] | undefined;
  /** Empty unless the probe requested shards. */
  readonly shards: readonly ReportedShard[];
  /**
   * Undefined unless the probe requested workloads (search and write time of each copy), and the
   * node measures them.
   */
  readonly workloads?: readonly ReportedWorkload[] | undefined;
}

export interface ReportedWorkload extends CopyWorkload {
  readonly allocationId: string;
}

export interface Peer {
  readonly nodeId: string;
  /** host:port. */
  readonly address: string;
  readonly allocationId: string;
  readonly inSync: boolean;
}

interface ShardRequestBase extends ShardRef {
  readonly nodeId: string;
  /** Empty only for the deletion of a shard from a node that does not know allocation IDs. */
  readonly allocationId: string;
  readonly primaryTerm: number;
}

export interface RestoreSource {
  readonly repository: RepositorySpec;
  readonly origin: RestoreOrigin;
}

export interface CreateCopyRequest extends ShardRequestBase {
  readonly kind: "create";
  readonly primary: boolean;
  readonly source: RecoverySource;
  /** True if an operator accepted that an empty copy replaces one with documents. */
  readonly acceptDataLoss: boolean;
  readonly settings: Readonly<Record<string, string>>;
  /** The primary to copy from. Set if the source is `peer`. */
  readonly from: Peer | undefined;
  /** Set if the source is `snapshot`. */
  readonly snapshot?: RestoreSource | undefined;
  /** Version of the shard record for which the request was created. */
  readonly shardVersion: number;
  /** Only for a node with a storage engine. */
  readonly storedIndex?: StoredIndex | undefined;
  /** Disk formats for new files, and of the index. Undefined if both are 1. */
  readonly formats?:
    | { readonly allowed: number; readonly ofIndex: number; readonly allowsFormat3?: true }
    | undefined;
}

/** Replaces the record of the index that a copy stores. */
export interface StoreIndexRequest extends ShardRequestBase {
  readonly kind: "record";
  readonly storedIndex: StoredIndex;
}

/** Changes the role, primary term and peers (the other copies of the shard) of a copy. */
export interface UpdateCopyRequest extends ShardRequestBase {
  readonly kind: "update";
  readonly primary: boolean;
  readonly peers: readonly Peer[];
  readonly writeBlocked: boolean;
  readonly shardVersion: number;
  /** The copy stops acting as primary, but keeps reporting that role. */
  readonly keepsRole?: true;
}

export interface DeleteCopyRequest extends ShardRequestBase {
  readonly kind: "delete";
}

export type ShardRequest =
  CreateCopyRequest | UpdateCopyRequest | StoreIndexRequest | DeleteCopyRequest;

/**
 * Identifies a leader by its epoch, which increases with each new leader. Nodes with the capability
 * `fencing` reject requests of earlier leaders.
 */
export interface Leadership {
  readonly clusterUuid: string;
  readonly epoch: number;
}

export interface ShardRequestAuthority extends Leadership {
  /** Process of the data node that the request is for, or empty if it registered without a UUID. */
  readonly processUuid: string;
  /** Version of the cluster state from which the request was computed. */
  readonly stateVersion?: number;
}
