/** The interface for the API, which proposes creations, deletions and restores itself. */
import type {
  FailedShard,
  IndexShards,
  ManifestHead,
  StateLine,
  StoredShard,
} from "../../../common/repository/manifest.js";
import type { RepositorySpec } from "../../../common/model/repository.js";
import type { IndexMetadata } from "../../../common/model/model.js";

export interface ListedIndex {
  readonly name: string;
  readonly uuid: string;
  readonly version: number;
  /** True if the snapshot has all shards of the index. */
  readonly isComplete: boolean;
  readonly shards: readonly Pick<StoredShard, "number" | "chain" | "replaced">[];
}

export interface ListedSnapshot extends ManifestHead {
  /** Folder of the manifest. */
  readonly folder: string;
  readonly indices: readonly ListedIndex[];
  /** Sums over all shards. */
  readonly storedShardsCount: number;
  readonly failedShardsCount: number;
  readonly docsCount: number;
  readonly totalBytes: number;
  readonly addedBytes: number;
  /** Time of its first mark, on the clock of that primary. */
  readonly firstMarkMs: number;
  /** True if a shard can also be restored to the moments before its mark. */
  readonly hasWholeLog: boolean;
  /** The first failed shards. */
  readonly failures: readonly (FailedShard & { indexName: string; indexUuid: string })[];
}

/** In the folder of this cluster, it stops all sweeps until it is repaired or deleted. */
export interface UnreadableSnapshot {
  readonly id: string;
  /** The ID if the name is unknown. */
  readonly name: string;
  readonly clusterUuid: string;
  /** Names the object. */
  readonly reason: string;
}

/** Omits each snapshot that has a job in the state at the time of the call. */
export interface SnapshotList {
  /** The oldest first, with the anchors. Two clusters can use the same name. */
  readonly snapshots: readonly ListedSnapshot[];
  readonly unreadable: readonly UnreadableSnapshot[];
}

export interface ShardProgress {
  readonly indexName: string;
  readonly indexUuid: string;
  readonly shard: number;
  readonly stage: "INIT" | "STARTED" | "DONE" | "FAILURE";
  readonly nodeId: string;
  /** Reason of the failure, or of the last failed attempt. */
  readonly reason: string;
  /** Uploads so far. */
  readonly docsCount: number;
  readonly addedBytes: number;
  readonly totalBytes: number;
}

/** The moments to which an index of a snapshot can be restored. */
export interface Coverage {
  /** Time of the last mark of its shards. */
  readonly fromMs: number;
  /** Before `fromMs` if the chains have the whole log. */
  readonly earliestMs: number;
  /** The chains have each write that was acknowledged before this time. */
  readonly untilMs: number;
  /** After `untilMs` if clocks disagree, or if no primary can say how long a chain was continued. */
  readonly possibleUntilMs: number;
}

export interface RestoreTestStatus {
  readonly snapshotId: string;
  readonly snapshotName: string;
  readonly state: "IN_PROGRESS" | "SUCCESS" | "FAILED";
  readonly reason: string;
  readonly startedAtMs: number;
  /** 0 while the test runs. */
  readonly endedAtMs: number;
  readonly shardsCount: number;
  readonly testedShardsCount: number;
}

/** The metadata of a cluster at one version of its state. */
export interface MetadataRecord {
  readonly version: number;
  /** Time of its last change. */
  readonly atMs: number;
  readonly featureVersion: number;
  /** The policies that have selected its indices. */
  readonly policies: readonly string[];
  /** By name. */
  readonly indices: ReadonlyMap<string, IndexMetadata>;
  /** Undefined if no policy includes the global state. */
  readonly globalState: readonly StateLine[] | undefined;
  /** Set if the metadata may have changed between `atMs` and the requested moment. */
  readonly gap?: "stopped" | "interrupted" | "clock" | undefined;
}

export interface RecordHistory {
  /** The cluster had this version of its state at some time in this range, which can be endless. */
  timesOf(version: number): { readonly fromMs: number; readonly toMs: number };
  /** Returns the time of the last upload that has begun before this time. */
  lastUploadBefore(atMs: number): number | undefined;
  /** Returns the times between the uploads of two leaders, whose changes can be lost. */
  handovers(): { readonly fromMs: number; readonly toMs: number }[];
  /** Returns the record in force at this time. Infinity selects the last one. */
  recordAt(momentMs: number): Promise<MetadataRecord | undefined>;
  /** Returns the indices that `select` last found in the records from a version up to a time. */
  lastFound(
    select: (index: IndexMetadata) => boolean,
    range: { readonly fromVersion: number; readonly untilMs: number },
  ): Promise<readonly IndexMetadata[]>;
}

export interface Problem {
  readonly message: string;
  readonly sinceMs: number;
}

export interface RepositoryHealth {
  readonly name: string;
  /** True once this leader has listed the snapshots. */
  readonly isLoaded: boolean;
  /** Set while requests of the leader or uploads of a node fail or hang. */
  readonly problem: Problem | undefined;
  /** These three cover only the snapshots of this cluster. */
  readonly newestSuccess: ListedSnapshot | undefined;
  readonly newest: ListedSnapshot | undefined;
  readonly unreadable: readonly UnreadableSnapshot[];
}

export interface PolicyHealth {
  readonly name: string;
  readonly repository: string;
  readonly isEnabled: boolean;
  /** False until the repository is listed and the nodes had time to report. */
  readonly isKnown: boolean;
  /** Time of the first scheduled run after the last success. It can be in the future. */
  readonly snapshotDueAtMs: number | undefined;
  readonly testDueAtMs: number | undefined;
  /** The newest moment for which the record and the logs are complete, except for `unprotected`. */
  readonly restorableAtMs: number | undefined;
  /** The index that determines `restorableAtMs`, or "" for the record. The reason can be empty. */
  readonly lagging: { readonly indexName: string; readonly reason: string } | undefined;
  /** Names of the indices without a snapshot. */
  readonly unprotected: readonly string[];
  /** The expired snapshots, while deletions are held and the repository is listed. */
  readonly heldNames?: readonly string[];
  /** Set while a late deletion waits. */
  readonly announced?: { readonly names: readonly string[]; readonly untilMs: number } | undefined;
}

export interface SnapshotHealth {
  readonly repositories: readonly RepositoryHealth[];
  readonly policies: readonly PolicyHealth[];
  /** The present time on the wall clock, and on the clock of the times in policies. */
  readonly wallMs: number;
  readonly policyMs: number;
}

export interface Verification {
  /** Only a registration creates the folder of this cluster. */
  readonly isRegistration: boolean;
  /** If false, one node is enough. */
  readonly checksAllNodes: boolean;
}

export interface Verified {
  /** The nodes that have passed. */
  readonly nodeIds: readonly string[];
  /** The ID that a registration has found or created. */
  readonly id?: string | undefined;
}

/**
 * Calls throw a `MasterError`, such as `repository_not_found`, `repository_failed` or `not_leader`.
 * A call to a hanging repository can take a minute, so callers need their own deadline.
 */
export interface LeaderSnapshots {
  /** It proposes nothing. */
  verify(repository: RepositorySpec, options: Verification): Promise<Verified>;
  /** Reads the changes of the repository into the cache: of this cluster, or of all clusters. */
  refresh(repository: string, scope: "own" | "all"): Promise<void>;
  /** Returns the cache, which always has the changes of this leader. Undefined until a refresh. */
  list(repository: string): SnapshotList | undefined;
  /** Undefined unless the snapshot runs. */
  progress(repository: string, snapshotId: string): readonly ShardProgress[] | undefined;
  readShards(repository: string, snapshot: ListedSnapshot): AsyncIterable<IndexShards>;
  readState(repository: string, snapshot: ListedSnapshot): AsyncIterable<StateLine>;
  /** Makes running primaries upload their log. Returns the complete indices by their UUID. */
  flush(
    repository: string,
    snapshot: ListedSnapshot,
    indexUuids: readonly string[],
  ): Promise<ReadonlyMap<string, Coverage>>;
  /** Uploads the changes of the metadata, and the new indices. False if the record stays behind. */
  flushRecords(repository: string): Promise<boolean>;
  /** Lists the records that a cluster has uploaded. */
  listRecords(repository: string, clusterUuid: string): Promise<RecordHistory>;
  /** Both return the number of deleted objects. */
  cleanUp(repository: string): Promise<number>;
  removeCluster(repository: string, clusterUuid: string): Promise<number>;
  /** Joins a running test of the snapshot. The policy of the snapshot records the result. */
  startTest(repository: string, snapshot: ListedSnapshot): RestoreTestStatus;
  testStatus(repository: string, snapshotId: string): RestoreTestStatus | undefined;
  /** Begins a snapshot that counts as a scheduled one. */
  runPolicy(name: string): Promise<{ readonly id: string; readonly name: string }>;
  /** Reads only memory. */
  health(): SnapshotHealth;
}
