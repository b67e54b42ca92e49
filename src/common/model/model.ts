/**
 * The records of the replicated cluster state, each with its type and its JSON codec. Records are
 * immutable. Each change creates a new {@link ClusterState} that shares all unchanged parts with
 * the old one, so readers can keep old versions. Timestamps are wall-clock milliseconds since 1970.
 *
 * Stores, snapshots, hashes and messages between members (the masters) contain the encoded records.
 * A change of a codec is therefore a change of the format, and needs a feature version
 * (versions.ts).
 */
import { ownValue } from "../base/own-value.js";
import { PersistentMap } from "../base/persistent-map.js";
import type { AccessToken } from "./access-token.js";
import type { AdoptedCluster } from "./adopted-cluster.js";
import type { BackendMove } from "./backend-move-record.js";
import type { BackupRecord } from "./backup-record.js";
import {
  boolean,
  integer,
  lazily,
  list,
  natural,
  object,
  oneOf,
  optional,
  record,
  string,
  trueCodec,
  union,
  withText,
  type Codec,
  type Fields,
} from "./codec.js";
import {
  type Absence,
  type AddressChange,
  addressChangeCodec,
  type NodeAttributes,
  nodeAttributesCodec,
} from "./node-facts.js";
import { limits } from "./limits.js";
import type { LossRecord } from "./loss-record.js";
import type { PurgeRecord } from "./purge-record.js";
import { type RolloverRecord, rolloverRecordCodec } from "./rollover-record.js";
import { noSettingsHistory, type SettingsHistory } from "./settings-history.js";
import { type DanglingShard, type ShardRef, shardRefCodec, shardRefFields } from "./shard-ref.js";
import type { Template } from "./template.js";
import type { Repository } from "./repository.js";
import type { SnapshotJob } from "./snapshot-job.js";
import type { SnapshotPolicy } from "./snapshot-policy.js";
import { type RestoreOrigin, restoreOriginCodec } from "./restore-origin.js";
import {
  type GuessSpan,
  guessSpanCodec,
  type IndexFormats,
  indexFormatsCodec,
} from "./index-formats.js";
import { type Capability, capabilityCodec } from "./capability.js";
import { type IndexLifecycle, indexLifecycleCodec } from "./index-lifecycle.js";
import type { LifecyclePolicy } from "./lifecycle-policy.js";
import { type StreamMark, streamMarkCodec } from "./stream.js";

/** The backend that stores the replicated log: the Raft members, or the Kubernetes API. */
export type Backend = "raft" | "kubernetes";

/** In stored records, a missing `home` means Raft. */
export interface WithBackend {
  readonly home?: "kubernetes" | undefined;
}

const nodeTypes = ["unknown", "master", "coordination", "data", "ingest"] as const;
export type NodeType = (typeof nodeTypes)[number];
export const nodeTypeCodec: Codec<NodeType> = oneOf(...nodeTypes);

const nodeStatuses = ["healthy", "degraded", "unhealthy", "offline"] as const;
/**
 * Health of a node, as judged by the leader. Offline nodes stay in the list until they unregister.
 */
export type NodeStatus = (typeof nodeStatuses)[number];
export const nodeStatusCodec: Codec<NodeStatus> = oneOf(...nodeStatuses);

export { type Capability, capabilityCodec, capabilityNames } from "./capability.js";
export { type DanglingShard, type ShardRef, shardRefCodec, shardRefFields } from "./shard-ref.js";

/** The time of a node's last heartbeat is not in the record, only in the leader's memory. */
export interface NodeRecord {
  readonly nodeId: string;
  readonly nodeType: NodeType;
  /** Host name or IP address without port. Never a wildcard. */
  readonly bindAddr: string;
  readonly grpcPort: number;
  readonly attributes: NodeAttributes;
  /** Sorted. */
  readonly capabilities: readonly Capability[];
  readonly status: NodeStatus;
  /** Empty if the node is healthy. */
  readonly statusReason: string;
  /**
   * Number of registrations since this record was created. It distinguishes a restarted process
   * from the old one.
   */
  readonly incarnation: number;
  /** Process that registered last. Empty if the node sends no process UUID. */
  readonly processUuid: string;
  readonly joinedAtMs: number;
  /** Sorted by index name, UUID and shard. At most `limits.danglingShardsPerNodeMax`. */
  readonly dangling: readonly DanglingShard[];
  /** Storage engine of a data node, such as `sqlite-1`. Omitted if it has none (engine-kind.ts). */
  readonly engineKind?: string | undefined;
  /** Address for clients, as host:port. Never a wildcard. */
  readonly httpAddress?: string | undefined;
  /** Time by which Go coordination nodes have connected to the node (coordination-nodes.ts). */
  readonly reachableAtMs?: number | undefined;
  /** Set until a coordination node calls the node at its new address. */
  readonly addressChange?: AddressChange | undefined;
}
export const nodeCodec: Codec<NodeRecord> = object<NodeRecord>({
  nodeId: string,
  nodeType: nodeTypeCodec,
  bindAddr: string,
  grpcPort: natural,
  attributes: nodeAttributesCodec,
  capabilities: list(capabilityCodec),
  status: nodeStatusCodec,
  statusReason: string,
  incarnation: natural,
  processUuid: string,
  joinedAtMs: natural,
  dangling: list(shardRefCodec),
  engineKind: optional(string),
  httpAddress: optional(string),
  reachableAtMs: optional(natural),
  addressChange: optional(addressChangeCodec),
});

export interface FieldMapping {
  readonly type: string;
  readonly index: boolean;
  readonly store: boolean;
  readonly analyzer: string;
  readonly properties: Readonly<Record<string, FieldMapping>>;
}
const fieldMappingCodec: Codec<FieldMapping> = object<FieldMapping>({
  type: string,
  index: boolean,
  store: boolean,
  analyzer: string,
  properties: record(lazily(() => fieldMappingCodec)),
});
const fieldMappingsCodec = record(fieldMappingCodec);

/**
 * Mapping of an index: fields if it came over gRPC, or canonical JSON if it came in OpenSearch's
 * format. mapping.ts converts between them.
 */
export type Mappings = Readonly<Record<string, FieldMapping>> | string;
export const mappingsCodec: Codec<Mappings> = withText({
  encode: (value) => (typeof value === "string" ? value : fieldMappingsCodec.encode(value)),
  decode: (json) => (typeof json === "string" ? json : fieldMappingsCodec.decode(json)),
});

export interface AliasOptions {
  readonly indexRouting?: string;
  readonly searchRouting?: string;
  /**
   * True for the index that receives writes to the alias. Not needed if the alias has one index.
   */
  readonly isWriteIndex?: boolean;
  /** The same on all indices with this alias. */
  readonly isHidden?: boolean;
}
export const aliasOptionsCodec: Codec<AliasOptions> = object<AliasOptions>({
  indexRouting: optional(string),
  searchRouting: optional(string),
  isWriteIndex: optional(boolean),
  isHidden: optional(boolean),
});

interface Compression {
  readonly codec: string;
  readonly level: number;
}
export const compressionCodec: Codec<Compression> = object({ codec: string, level: integer });

interface Tiering {
  readonly defaultTier: string;
  readonly tierRules: Readonly<Record<string, string>>;
}
export const tieringCodec: Codec<Tiering> = object<Tiering>({
  defaultTier: string,
  tierRules: record(string),
});

export interface IndexSettings {
  readonly numberOfShards: number;
  readonly numberOfReplicas: number;
  /** Empty = the default of the node. The same applies to compression and tiering. */
  readonly refreshInterval: string;
  readonly compression: Compression;
  readonly tiering: Tiering;
  /** `index.unassigned.node_left.delayed_timeout`. Default: 60 seconds. */
  readonly delayedTimeoutMs: number;
  /** Other OpenSearch settings by flat name, such as `index.routing.allocation.enable`. */
  readonly custom: Readonly<Record<string, string>>;
}
export const indexSettingsCodec: Codec<IndexSettings> = object<IndexSettings>({
  numberOfShards: natural,
  numberOfReplicas: natural,
  refreshInterval: string,
  compression: compressionCodec,
  tiering: tieringCodec,
  delayedTimeoutMs: natural,
  custom: record(string),
});

/** A closed index accepts no searches and no writes. Its copies are still allocated and moved. */
export type IndexState = "open" | "closed";
export const indexStateCodec: Codec<IndexState> = oneOf("open", "closed");

export interface IndexRecord {
  readonly name: string;
  readonly uuid: string;
  /** Cluster version at the last change of the index, apart from its shards. */
  readonly version: number;
  readonly settings: IndexSettings;
  readonly mappings: Mappings;
  /** Maps each alias to its filter query. Empty = no filter. */
  readonly aliases: Readonly<Record<string, string>>;
  /** Only for aliases that have options. Omitted if there are none. */
  readonly aliasOptions?: Readonly<Record<string, AliasOptions>> | undefined;
  readonly state: IndexState;
  readonly createdAtMs: number;
  /** Set if `index.auto_expand_replicas` has an effect. Older releases only stored that setting. */
  readonly expandsReplicas?: true | undefined;
  /** The last rollover of each alias away from this index. */
  readonly rollovers?: Readonly<Record<string, RolloverRecord>> | undefined;
  /** `engineKind` of the nodes of all its copies, set by the first assignment (engine-kind.ts). */
  readonly engineKind?: string | undefined;
  /** Omitted while the index has disk format 1 (disk-formats.ts). */
  readonly formats?: IndexFormats | undefined;
  readonly guessSpan?: GuessSpan | undefined;
  readonly restoredFrom?: RestoreOrigin | undefined;
  readonly stream?: StreamMark | undefined;
  readonly lifecycle?: IndexLifecycle | undefined;
  /** `shards[n].number` is `n`. */
  readonly shards: readonly ShardRecord[];
}

/** An index without its shards, which are stored separately. */
export type IndexMetadata = Omit<IndexRecord, "shards">;
const indexMetadataFields: Fields<IndexMetadata> = {
  name: string,
  uuid: string,
  version: natural,
  settings: indexSettingsCodec,
  mappings: mappingsCodec,
  aliases: record(string),
  aliasOptions: optional(record(aliasOptionsCodec)),
  state: indexStateCodec,
  createdAtMs: natural,
  expandsReplicas: optional(trueCodec),
  rollovers: optional(record(rolloverRecordCodec)),
  engineKind: optional(string),
  formats: optional(indexFormatsCodec),
  guessSpan: optional(guessSpanCodec),
  restoredFrom: optional(restoreOriginCodec),
  stream: optional(streamMarkCodec),
  lifecycle: optional(indexLifecycleCodec),
};
export const indexMetadataCodec: Codec<IndexMetadata> = object(indexMetadataFields);

export type CopyRole = "primary" | "replica";
const roleCodec: Codec<CopyRole> = oneOf("primary", "replica");

const recoverySources = ["empty", "peer", "stale", "snapshot"] as const;
/**
 * Source of the documents of a new copy. `stale` means the files that the node already has,
 * although they may be incomplete. Only an operator can choose `stale`. `snapshot` means
 * `restoredFrom` of the index.
 */
export type RecoverySource = (typeof recoverySources)[number];
export const recoverySourceCodec: Codec<RecoverySource> = oneOf(...recoverySources);

const unassignedReasons = [
  "index_created",
  "index_adopted",
  "index_restored",
  "replica_added",
  "node_left",
  "copy_missing",
  "allocation_failed",
  "primary_failed",
  "relocation_cancelled",
  "allocation_cancelled",
] as const;
export type UnassignedReason = (typeof unassignedReasons)[number];
const unassignedReasonCodec: Codec<UnassignedReason> = oneOf(...unassignedReasons);

interface CopyBase {
  /**
   * Identifies the copy within its shard. Another copy can get this number only after this copy is
   * removed.
   */
  readonly slot: number;
  readonly role: CopyRole;
  readonly nodeId: string;
  readonly allocationId: string;
}

/** A copy without a node. `nodeId` and `allocationId` are from its last assignment, or empty. */
export interface UnassignedCopy extends CopyBase {
  readonly state: "UNASSIGNED";
  readonly reason: UnassignedReason;
  readonly sinceMs: number;
  /** Number of consecutive failures. */
  readonly failedAttempts: number;
  /** Message of the last failure, or empty. */
  readonly detail: string;
  /**
   * Set if this is a primary that has never started, and the allocation rules allow no node for it.
   */
  readonly noPlace?: true;
}

export interface InitializingCopy extends CopyBase {
  readonly state: "INITIALIZING";
  readonly source: RecoverySource;
  /** Slot of the copy that this relocation target replaces. -1 if it is not a target. */
  readonly relocatesSlot: number;
  readonly sinceMs: number;
  readonly failedAttempts: number;
  /** The lost primary, if an operator has forced this copy to replace it. */
  readonly former?: FormerPrimary;
}

/**
 * A lost primary that an operator is replacing with a stale or empty one (a forced primary). The
 * lost primary stays in the in-sync set until the forced primary starts, and gets its slot back if
 * the forced primary fails.
 */
export interface FormerPrimary {
  readonly nodeId: string;
  readonly allocationId: string;
  readonly reason: UnassignedReason;
}

export interface StartedCopy extends CopyBase {
  readonly state: "STARTED";
}

/**
 * An active copy that is moving to another node, where the copy in `targetSlot` will replace it.
 */
export interface RelocatingCopy extends CopyBase {
  readonly state: "RELOCATING";
  readonly targetSlot: number;
}

export type ShardCopy = UnassignedCopy | InitializingCopy | StartedCopy | RelocatingCopy;

function copyFields<State>(state: Codec<State>): Fields<CopyBase> & { state: Codec<State> } {
  return { slot: natural, role: roleCodec, state, nodeId: string, allocationId: string };
}

const copyCodec: Codec<ShardCopy> = union<ShardCopy, "state">("state", {
  UNASSIGNED: {
    ...copyFields(oneOf("UNASSIGNED")),
    reason: unassignedReasonCodec,
    sinceMs: natural,
    failedAttempts: natural,
    detail: string,
    noPlace: optional(trueCodec),
  },
  INITIALIZING: {
    ...copyFields(oneOf("INITIALIZING")),
    source: recoverySourceCodec,
    relocatesSlot: integer,
    sinceMs: natural,
    failedAttempts: natural,
    former: optional(
      object<FormerPrimary>({
        nodeId: string,
        allocationId: string,
        reason: unassignedReasonCodec,
      }),
    ),
  },
  STARTED: copyFields(oneOf("STARTED")),
  RELOCATING: { ...copyFields(oneOf("RELOCATING")), targetSlot: natural },
});

/** A replaced copy whose files its node may delete. */
export interface SupersededCopy {
  readonly nodeId: string;
  readonly allocationId: string;
}

export interface ShardRecord {
  readonly number: number;
  /**
   * Cluster version at the last change. A command that expects another version of the shard is
   * rejected.
   */
  readonly version: number;
  /** Increases whenever a copy becomes primary, even if it was the primary before. */
  readonly primaryTerm: number;
  /**
   * Allocation IDs of the copies that have every acknowledged document, sorted. When a forced
   * primary starts, it becomes the only entry.
   */
  readonly inSync: readonly string[];
  /** True once a primary has started. From then on, only an operator can force an empty primary. */
  readonly everStarted: boolean;
  /** Sorted by slot. Exactly one has the role `primary`. Relocation targets are always replicas. */
  readonly copies: readonly ShardCopy[];
  /** Copies whose nodes have not yet confirmed the deletion of their files. */
  readonly superseded: readonly SupersededCopy[];
  /** `seq` of the shard's newest {@link MoveRecord}, which links to the earlier ones. 0 = none. */
  readonly lastMoveSeq: number;
}
export const shardCodec: Codec<ShardRecord> = object<ShardRecord>({
  number: natural,
  version: natural,
  primaryTerm: natural,
  inSync: list(string),
  everStarted: boolean,
  copies: list(copyCodec),
  superseded: list(object<SupersededCopy>({ nodeId: string, allocationId: string })),
  lastMoveSeq: natural,
});

/** A deleted index. It is kept until every node that had copies has confirmed their deletion. */
export interface Tombstone {
  readonly indexUuid: string;
  readonly indexName: string;
  readonly deletedAtMs: number;
  /**
   * Numbers of the shards whose files a node may still have, by node ID. A node that cannot delete
   * files stays in the list until it restarts without the files of the index.
   */
  readonly holders: Readonly<Record<string, readonly number[]>>;
  /** The deleted index, while it can be restored. Nodes keep its files while this is set. */
  readonly kept?: IndexRecord;
  /** Numbers of the shards of `kept` that a node has reported without, by node ID. */
  readonly missing?: Readonly<Record<string, readonly number[]>>;
}
export const tombstoneCodec: Codec<Tombstone> = object<Tombstone>({
  indexUuid: string,
  indexName: string,
  deletedAtMs: natural,
  holders: record(list(natural)),
  kept: optional(object<IndexRecord>({ ...indexMetadataFields, shards: list(shardCodec) })),
  missing: optional(record(list(natural))),
});

/** Returns the shards of a deleted index that this node should have, but lacks. */
export function missingOn({ missing = {} }: Tombstone, nodeId: string): readonly number[] {
  return ownValue(missing, nodeId) ?? [];
}

const nodeIntentKinds = ["drain", "exclude", "restart", "replace"] as const;
/**
 * Kinds of intents, which are an operator's requests about a node:
 *
 * - `drain`: all copies leave the node.
 * - `exclude`: the node receives no new copies and keeps the ones that it has.
 * - `restart`: the node receives no new copies. If it stops, its copies wait for it until the
 *   intent expires, regardless of the `delayed_timeout` of their index.
 * - `replace`: all copies move to one other node.
 */
export type NodeIntentKind = (typeof nodeIntentKinds)[number];
export const intentKindCodec: Codec<NodeIntentKind> = oneOf(...nodeIntentKinds);

/** An operator's intent for a node, which need not be registered. */
export interface NodeIntent {
  readonly nodeId: string;
  readonly kind: NodeIntentKind;
  /** Node that receives the copies of a `replace`, or empty. */
  readonly replacementId: string;
  readonly owner: string;
  readonly reason: string;
  readonly sinceMs: number;
  /** Wall-clock time at which the intent expires, or 0 if it lasts until an operator clears it. */
  readonly expiresAtMs: number;
  /**
   * Copies and bytes on the node when the intent began. Both are -1 until the leader has set them.
   */
  readonly copiesAtStart: number;
  readonly bytesAtStart: number;
}
export const intentCodec: Codec<NodeIntent> = object<NodeIntent>({
  nodeId: string,
  kind: intentKindCodec,
  replacementId: string,
  owner: string,
  reason: string,
  sinceMs: natural,
  expiresAtMs: natural,
  copiesAtStart: integer,
  bytesAtStart: integer,
});

const moveEvents = [
  "assigned",
  "resumed",
  "relocating",
  "moved",
  "cancelled",
  "swapped",
  "promoted",
  "lost",
  "failed",
  "removed",
  "stale_primary",
  "empty_primary",
] as const;
export type MoveEvent = (typeof moveEvents)[number];

/**
 * Any event in the history of a shard copy, not only a move. The newest
 * `limits.moveRecordsCountMax` are kept.
 */
export interface MoveRecord extends ShardRef {
  /** Sequence number in the cluster, from 1. */
  readonly seq: number;
  /** Cluster version after the event. */
  readonly version: number;
  readonly atMs: number;
  readonly slot: number;
  /** Empty if the copy was never on a node. */
  readonly allocationId: string;
  readonly event: MoveEvent;
  /** Node that the copy, or its role, left. Empty if there is none. */
  readonly fromNode: string;
  /** Node that the copy, or its role, moved to or stays on. Empty if there is none. */
  readonly toNode: string;
  readonly reason: string;
  /** ID of the allocation plan that contains the decision, or empty. */
  readonly plan: string;
  /** Author of the decision, such as `planner` or `operator ann`. */
  readonly origin: string;
  /** `seq` of the previous record of this shard, which may already be overwritten, or 0 if none. */
  readonly previous: number;
}
export const moveCodec: Codec<MoveRecord> = object<MoveRecord>({
  seq: natural,
  version: natural,
  atMs: natural,
  ...shardRefFields,
  slot: natural,
  allocationId: string,
  event: oneOf(...moveEvents),
  fromNode: string,
  toNode: string,
  reason: string,
  plan: string,
  origin: string,
  previous: natural,
});

/**
 * Everything that the members agree on. `home` is the backend (Raft or Kubernetes) that the cluster
 * currently runs on. After a move to the other backend, the members on the old one reject every
 * command except the steps of a move.
 */
export interface ClusterState extends WithBackend {
  /** Increases by one with each entry that changes the state. */
  readonly version: number;
  /** Empty until the cluster is initialized. */
  readonly clusterUuid: string;
  readonly clusterName: string;
  /** Determines which commands and rules are in effect (versions.ts). */
  readonly featureVersion: number;
  /** By flat name, such as `cluster.routing.rebalance.enable`. */
  readonly settings: Readonly<Record<string, string>>;
  readonly settingsHistory: SettingsHistory;
  /** Oldest first. At most `limits.backupsCountMax`. */
  readonly backups: readonly BackupRecord[];
  /** Oldest first. At most `limits.purgesCountMax`. */
  readonly purges: readonly PurgeRecord[];
  /** Oldest first. At most `limits.lossesCountMax`. */
  readonly losses: readonly LossRecord[];
  readonly nodes: PersistentMap<NodeRecord>;
  /** By node ID. */
  readonly absences: PersistentMap<Absence>;
  /** By name. */
  readonly indices: PersistentMap<IndexRecord>;
  /** By index UUID. */
  readonly tombstones: PersistentMap<Tombstone>;
  /** By {@link intentKey}. */
  readonly intents: PersistentMap<NodeIntent>;
  /** By name. */
  readonly tokens: PersistentMap<AccessToken>;
  /** By kind and name (`templateKey` in template.ts). */
  readonly templates: PersistentMap<Template>;
  /** By name. */
  readonly repositories: PersistentMap<Repository>;
  /** By snapshot ID. */
  readonly snapshotJobs: PersistentMap<SnapshotJob>;
  /** By name. */
  readonly snapshotPolicies: PersistentMap<SnapshotPolicy>;
  /** By name. */
  readonly lifecyclePolicies: PersistentMap<LifecyclePolicy>;
  /**
   * History of copies, as a ring buffer keyed by {@link moveKey}. Records are overwritten, never
   * deleted.
   */
  readonly moves: PersistentMap<MoveRecord>;
  /** `seq` of the newest record in `moves`. 0 = none. */
  readonly lastMoveSeq: number;
  /** The last move between the backends, or the current one. */
  readonly backendMove?: BackendMove | undefined;
  /** Time of the last recorded call of a Go coordination node (coordination-nodes.ts). */
  readonly coordinationCallAtMs?: number | undefined;
  readonly adopted?: AdoptedCluster | undefined;
}
export const clusterSettingsCodec: Codec<ClusterState["settings"]> = record(string);

export function initialState(): ClusterState {
  return {
    version: 0,
    clusterUuid: "",
    clusterName: "",
    featureVersion: 1,
    settings: {},
    settingsHistory: noSettingsHistory,
    backups: [],
    purges: [],
    losses: [],
    nodes: PersistentMap.empty(),
    absences: PersistentMap.empty(),
    indices: PersistentMap.empty(),
    tombstones: PersistentMap.empty(),
    intents: PersistentMap.empty(),
    tokens: PersistentMap.empty(),
    templates: PersistentMap.empty(),
    repositories: PersistentMap.empty(),
    snapshotJobs: PersistentMap.empty(),
    snapshotPolicies: PersistentMap.empty(),
    lifecyclePolicies: PersistentMap.empty(),
    moves: PersistentMap.empty(),
    lastMoveSeq: 0,
  };
}

export function backendOf({ home }: WithBackend): Backend {
  return home ?? "raft";
}

export function backendField(backend: Backend): Required<WithBackend> {
  return { home: backend === "raft" ? undefined : backend };
}

/** A node has at most one intent of each kind. */
export function intentKey(kind: NodeIntentKind, nodeId: string): string {
  return `${kind}/${nodeId}`;
}

export function moveKey(seq: number): string {
  return String(seq % limits.moveRecordsCountMax);
}

export function copiesCountOf({ numberOfShards, numberOfReplicas }: IndexSettings): number {
  return numberOfShards * (1 + numberOfReplicas);
}

export function isActive(copy: ShardCopy): copy is StartedCopy | RelocatingCopy {
  return copy.state === "STARTED" || copy.state === "RELOCATING";
}

/** Returns the primary, even if it is unassigned. Undefined only if the record is damaged. */
export function primaryOf(shard: ShardRecord): ShardCopy | undefined {
  return shard.copies.find((copy) => copy.role === "primary" && !isRelocationTarget(copy));
}

/** Returns the lost primary that a forced primary is replacing, or an empty list. */
export function formerPrimaries(shard: ShardRecord): readonly FormerPrimary[] {
  return shard.copies.flatMap((copy) =>
    copy.state === "INITIALIZING" && copy.former !== undefined ? [copy.former] : [],
  );
}

export function isRelocationTarget(copy: ShardCopy): boolean {
  return copy.state === "INITIALIZING" && copy.relocatesSlot >= 0;
}

export function hasCapability(
  node: Pick<NodeRecord, "capabilities">,
  capability: Capability,
): boolean {
  return node.capabilities.includes(capability);
}
