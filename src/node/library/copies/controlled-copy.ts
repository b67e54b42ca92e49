/**
 * The part of a shard copy that the masters control with shard requests: the calls CreateShard,
 * UpdateShard and DeleteShard, which shard-requests.ts handles. Each kind of data node adds its
 * documents.
 */
import type { SnapshotSource__Output } from "../../../common/generated/quidditch/data/SnapshotSource.js";
import type { IndexFile } from "./index-file.js";

export interface RecoverySource {
  /** Address of the primary, as `host:port`. Empty in a restore. */
  readonly address: string;
  readonly snapshot?: SnapshotSource__Output;
  readonly term: number;
  /** True if the copy has all documents, and only waits for the masters to accept its start. */
  readonly isFilled: boolean;
}

/** The part of a copy that survives a restart. */
export interface ShardRecord {
  readonly indexName: string;
  readonly indexUuid: string;
  readonly shard: number;
  readonly allocationId: string;
  /** Highest known primary term. Writes with a lower term are rejected. */
  readonly primaryTerm: number;
  readonly role: "primary" | "replica";
  readonly state: "INITIALIZING" | "STARTED";
  /** Shard version in the last UpdateShard request. Older requests are ignored. */
  readonly shardVersion: number;
  /** True if the copy was ever started. Then it may contain acknowledged documents. */
  readonly everStarted: boolean;
  readonly createdAtMs: number;
  /** Null if the copy was created empty, or has started. */
  readonly source: RecoverySource | null;
  /** Nodes of the other copies, from the last UpdateShard request. Only with an index file. */
  readonly peerNodeIds?: readonly string[];
  /** Disk format of the index when the masters ordered this copy. Default: 1. */
  readonly indexFormat?: number;
}

/** The last write of a copy. */
export interface LogEnd {
  /** Term of the primary that accepted the write. */
  readonly term: number;
  readonly position: number;
}

export interface Peer {
  readonly nodeId: string;
  readonly address: string;
  readonly allocationId: string;
  readonly inSync: boolean;
}

/**
 * Permission to act as primary. Only a request of a leader grants it, and it ends with the process.
 * It is revoked by a request that demotes or replaces the copy, by a higher term, or if a master
 * rejects a request of this primary.
 */
export interface Authority {
  readonly term: number;
  peers: readonly Peer[];
  /** Allocation IDs of copies that have started a recovery from this primary. */
  readonly recovering: Set<string>;
  /** Running requests to remove a copy from the in-sync set, by allocation ID. */
  readonly removals: Map<string, Promise<void>>;
}

export abstract class ControlledCopy {
  /**
   * Authority from a request that arrived before the copy has started. It becomes effective at the
   * start.
   */
  authorityWhenStarted: Authority | undefined;
  recovery: AbortController | undefined;
  /** True if the last request blocks writes of clients. */
  writeBlocked = false;
  /** The last state in which a deletion has relied on the block. No older request can lift it. */
  blockFence: { readonly epoch: number; readonly version: number } = { epoch: 0, version: 0 };
  /** Epoch of the last request that this process has carried out without a write block, or 0. */
  confirmedEpoch = 0;
  /** Numbers of reads and of writes that this process has served on this copy. */
  searchesCount = 0;
  writesCount = 0;
  /**
   * Shard version in the last UpdateShard request that this process has carried out. 0 makes the
   * masters repeat the request.
   */
  obeyedVersion = 0;
  /** Reason why the copy cannot be used, or empty. */
  failure = "";
  /** True after the files were deleted. Then no write may be acknowledged. */
  removed = false;
  /** Undefined if this kind of node does not store the record of the index. */
  readonly indexFile: IndexFile | undefined;
  /** The last record that became durable. Undefined before the first write of a new copy. */
  protected storedRecord: ShardRecord | undefined;

  abstract get record(): ShardRecord;
  abstract get authority(): Authority | undefined;
  abstract set authority(authority: Authority | undefined);
  /** False if the files are damaged. Then `failure` has the reason. */
  abstract get readable(): boolean;
  /** True if an earlier process has had this copy. */
  abstract get isReloaded(): boolean;
  /** 0 if the copy is not readable. */
  abstract get documentsCount(): number;

  /**
   * The change is durable when the promise resolves. It is visible immediately, unless it has a new
   * allocation ID: the masters forget the old ID as soon as the statistics omit it.
   */
  abstract change(patch: Partial<ShardRecord>): Promise<void>;
  /**
   * Changes the record in memory. The change is durable before the next document is acknowledged.
   * Until then, a crash loses nothing, because the master repeats its request.
   */
  abstract changeWithNextDocument(patch: Partial<ShardRecord>): void;
  /** Sets damaged files aside, so that they can be examined, and starts without documents. */
  abstract replaceDamaged(): Promise<void>;

  /** Like `change`. A kind of node may treat it like `changeWithNextDocument` if the write fails. */
  changeIfPossible(patch: Partial<ShardRecord>): Promise<void> {
    return this.change(patch);
  }

  /** Undefined if the copy has no log, or if a recovery has replaced only some documents. */
  get logEnd(): LogEnd | undefined {
    return undefined;
  }

  /** True while clients read a state that only this copy has, as in a scroll. */
  get hasPoints(): boolean {
    return false;
  }

  get key(): string {
    return `${this.record.indexName}:${this.record.shard}`;
  }

  /**
   * True if the copy has all documents that its primary has acknowledged. It stays true, because
   * the primary sends all later writes to the copy until the masters remove the copy. The node's
   * statistics show such a copy as started, in case the masters have missed the report about the
   * recovery. They can then make it the only in-sync copy, so the end of the recovery counts only
   * when it is durable.
   */
  get isFilled(): boolean {
    const { state, source } = this.record;
    if (state === "STARTED") return true;
    return source?.isFilled === true && source === this.storedRecord?.source;
  }

  /**
   * Primary term in which this copy was recovered, even if later writes had a higher term.
   * Undefined unless the recovery is complete and the masters have not accepted it yet.
   */
  get filledTerm(): number | undefined {
    return this.record.source?.isFilled === true ? this.record.source.term : undefined;
  }

  becomeStarted(): void {
    this.authority = this.authorityWhenStarted;
    this.authorityWhenStarted = undefined;
    // This change can wait: if a crash loses it, the copy reports again that it has all documents.
    this.changeWithNextDocument({ state: "STARTED", everStarted: true, source: null });
  }

  /** Stops acting as primary until a leader sends another request. */
  standDown(): void {
    this.authority = undefined;
    this.authorityWhenStarted = undefined;
    this.obeyedVersion = 0;
  }

  /** Cancels a running recovery, but keeps the documents that it has received. */
  stopRecovery(): void {
    this.recovery?.abort();
    this.recovery = undefined;
  }
}

/** Returns undefined if the value is not a valid record. Keeps unknown fields. */
export function parseRecord(value: unknown): ShardRecord | undefined {
  if (typeof value !== "object" || value === null) return undefined;
  const record = value as Readonly<Record<keyof ShardRecord, unknown>>;
  const texts = [record.indexName, record.indexUuid, record.allocationId];
  const numbers = [record.shard, record.primaryTerm, record.shardVersion, record.createdAtMs];
  const valid =
    texts.every((text) => typeof text === "string") &&
    numbers.every((number) => Number.isSafeInteger(number)) &&
    typeof record.everStarted === "boolean" &&
    (record.role === "primary" || record.role === "replica") &&
    (record.state === "INITIALIZING" || record.state === "STARTED");
  return valid ? { ...(value as ShardRecord), source: parseSource(value) } : undefined;
}

function parseSource(record: object): RecoverySource | null {
  const value: unknown = "source" in record ? record.source : null;
  if (typeof value !== "object" || value === null) return null;
  const { address, term, isFilled } = value as Readonly<Record<keyof RecoverySource, unknown>>;
  const isValid =
    typeof address === "string" && typeof term === "number" && typeof isFilled === "boolean";
  return isValid ? (value as RecoverySource) : null;
}
