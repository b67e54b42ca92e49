/**
 * Settings that the masters define, with the names and values of OpenSearch where it has them, but
 * not always its defaults. Code reads a setting through its row (an {@link OwnedSetting}), and
 * requests are checked against the rows (requested-settings.ts). docs/settings.md shows the table.
 */
import { ownValue } from "../base/own-value.js";
import { limits } from "./limits.js";
import {
  countForm,
  delayForm,
  integerForm,
  listForm,
  replicaRangeForm,
  switchForm,
  textForm,
  timeForm,
  watermarkForm,
  versionForm,
  wordForm,
  type ReplicaRange,
  type SettingForm,
  type Watermark,
} from "./setting-values.js";

/** The block that the leader sets on the indices of a node with a full disk. */
export const floodBlockSetting = "index.blocks.read_only_allow_delete";

export interface OwnedSetting<T = unknown> {
  readonly key: string;
  readonly form: SettingForm<T>;
  /** Value while the setting is not set. */
  readonly fallback: T;
  /** One line for the manual. */
  readonly help: string;
  /** The setting cannot change after the creation of an index. */
  readonly isFixed?: true;
  /** The masters only store the setting, for other programs to read. */
  readonly isStoredOnly?: true;
  /** Warning for clients that set this setting, instead of the general "has no effect here". */
  readonly warning?: string;
}

type Stored = Readonly<Record<string, string>>;

/** Returns the default if the setting is not set, or if its stored text is invalid. */
export function settingValue<T>(settings: Stored, setting: OwnedSetting<T>): T {
  return valueIfSet(settings, setting) ?? setting.fallback;
}

export function valueIfSet<T>(settings: Stored, { key, form }: OwnedSetting<T>): T | undefined {
  const text = ownValue(settings, key);
  return text === undefined ? undefined : form.parse(text);
}

type SettingsTable<Values> = { readonly [Name in keyof Values]: OwnedSetting<Values[Name]> };

export type AllocationEnable = "all" | "primaries" | "new_primaries" | "none";

export type RebalanceEnable = "all" | "primaries" | "replicas" | "none";

export type AllowRebalance = "always" | "indices_primaries_active" | "indices_all_active";

/**
 * Cluster settings whose values the state machine (`apply` in commands.ts) checks. This list is
 * frozen, because members of two releases must accept the same commands. A limit below 0 means no
 * limit.
 */
export interface ValidatedSettings {
  readonly allocationEnable: AllocationEnable;
  readonly rebalanceEnable: RebalanceEnable;
  readonly allowRebalance: AllowRebalance;
  readonly clusterConcurrentRebalance: number;
  readonly clusterConcurrentRecoveries: number;
  /** Default of `nodeIncomingRecoveries` and `nodeOutgoingRecoveries`. */
  readonly nodeRecoveries: number;
  readonly nodeIncomingRecoveries: number;
  readonly nodeOutgoingRecoveries: number;
  readonly nodeInitialPrimaries: number;
  readonly sameShardHost: boolean;
  readonly totalShardsPerNode: number;
  readonly awarenessAttributes: readonly string[];
  readonly diskThresholdEnabled: boolean;
  readonly diskLow: Watermark;
  readonly diskHigh: Watermark;
  readonly diskFlood: Watermark;
}

const int32Max = 2_147_483_647;
const allocation = "cluster.routing.allocation";
const indexAllocation = "index.routing.allocation";
const allocationEnableForm = wordForm("all", "primaries", "new_primaries", "none");
const rebalanceEnableForm = wordForm("all", "primaries", "replicas", "none");

function row<T>(key: string, form: SettingForm<T>, fallback: T, help: string): OwnedSetting<T> {
  return { key, form, fallback, help };
}

function usedRatio(text: string, ratio: number): Watermark {
  return { kind: "used_ratio", ratio, text };
}

export const validatedSettings: SettingsTable<ValidatedSettings> = {
  allocationEnable: row<AllocationEnable>(
    `${allocation}.enable`,
    allocationEnableForm,
    "all",
    "kinds of copies that can be allocated",
  ),
  rebalanceEnable: row<RebalanceEnable>(
    "cluster.routing.rebalance.enable",
    rebalanceEnableForm,
    "all",
    "kinds of copies that can be moved to balance the cluster",
  ),
  allowRebalance: row<AllowRebalance>(
    `${allocation}.allow_rebalance`,
    wordForm("always", "indices_primaries_active", "indices_all_active"),
    "always",
    "condition that the cluster must meet before copies are rebalanced",
  ),
  clusterConcurrentRebalance: row(
    `${allocation}.cluster_concurrent_rebalance`,
    integerForm(-1),
    2,
    "maximum number of simultaneous moves to balance the cluster",
  ),
  clusterConcurrentRecoveries: row(
    `${allocation}.cluster_concurrent_recoveries`,
    integerForm(-1),
    -1,
    "maximum number of simultaneous recoveries in the cluster",
  ),
  nodeRecoveries: row(
    `${allocation}.node_concurrent_recoveries`,
    integerForm(0),
    2,
    "default of the maximum numbers of incoming and outgoing recoveries",
  ),
  nodeIncomingRecoveries: row(
    `${allocation}.node_concurrent_incoming_recoveries`,
    integerForm(0),
    2,
    "maximum number of copies that a node receives at the same time",
  ),
  nodeOutgoingRecoveries: row(
    `${allocation}.node_concurrent_outgoing_recoveries`,
    integerForm(0),
    2,
    "maximum number of copies that a node sends at the same time",
  ),
  nodeInitialPrimaries: row(
    `${allocation}.node_initial_primaries_recoveries`,
    integerForm(1),
    256,
    "maximum number of new primaries that a node creates at the same time",
  ),
  sameShardHost: row(
    `${allocation}.same_shard.host`,
    switchForm,
    false,
    "if true, nodes with the same address never have two copies of a shard",
  ),
  totalShardsPerNode: row(
    `${allocation}.total_shards_per_node`,
    integerForm(-1),
    -1,
    "maximum number of copies on a node",
  ),
  awarenessAttributes: row<readonly string[]>(
    `${allocation}.awareness.attributes`,
    listForm,
    [],
    "node labels to spread copies across, such as zone; nodes without these labels get no copies",
  ),
  diskThresholdEnabled: row(
    `${allocation}.disk.threshold_enabled`,
    switchForm,
    true,
    "if true, the watermarks for disk space are in effect",
  ),
  diskLow: row(
    `${allocation}.disk.watermark.low`,
    watermarkForm,
    usedRatio("85%", 0.85),
    "disk usage above which a node gets no new copies",
  ),
  diskHigh: row(
    `${allocation}.disk.watermark.high`,
    watermarkForm,
    usedRatio("90%", 0.9),
    "disk usage above which copies are moved off a node",
  ),
  diskFlood: row(
    `${allocation}.disk.watermark.flood_stage`,
    watermarkForm,
    usedRatio("95%", 0.95),
    "disk usage above which the indices on a node reject writes",
  ),
};

interface ProtectiveSettings {
  readonly readOnly: boolean;
  readonly readOnlyAllowDelete: boolean;
  readonly createIndexBlock: boolean;
  readonly shardsPerNodeMax: number;
}

/**
 * Cluster settings that protect the cluster. Older releases stored them without an effect, so a
 * value counts only if it was set with the feature `protections` (protections.ts). The state machine
 * records these names, so a new one needs a feature version (versions.ts).
 */
export const protectiveSettings: SettingsTable<ProtectiveSettings> = {
  readOnly: row(
    "cluster.blocks.read_only",
    switchForm,
    false,
    "if true, clients cannot change documents, indices, templates and other settings",
  ),
  readOnlyAllowDelete: row(
    "cluster.blocks.read_only_allow_delete",
    switchForm,
    false,
    "like `read_only`, but clients can delete indices",
  ),
  createIndexBlock: row(
    "cluster.blocks.create_index",
    switchForm,
    false,
    "if true, clients cannot create indices",
  ),
  shardsPerNodeMax: row(
    "cluster.max_shards_per_node",
    countForm(1, int32Max),
    -1,
    "maximum number of copies of open indices, divided by the number of running data nodes",
  ),
};

interface ClusterSettings extends ValidatedSettings, ProtectiveSettings {
  readonly namesRequired: boolean;
  readonly reportedVersion: string;
  readonly reportsVersion7: boolean;
  readonly defaultReplicas: number;
  readonly replaceLostMasters: number;
  readonly keepDeleted: number;
  readonly massLossDelay: number;
  readonly lifecycleEnabled: boolean;
  readonly lateDeleteDelay: number;
  readonly coordinationDelays: "auto" | "on" | "off";
}

/**
 * All cluster settings. Add new rows here. Their values are checked before a request is proposed,
 * and the state machine accepts any value, as in older releases.
 */
export const clusterSettings: SettingsTable<ClusterSettings> = {
  ...validatedSettings,
  coordinationDelays: row<"auto" | "on" | "off">(
    `${allocation}.coordination_delays`,
    wordForm("auto", "on", "off"),
    "auto",
    "if `on`, primaries wait until Go coordination nodes reach a node; `auto`: for a day after their calls",
  ),
  namesRequired: row(
    "action.destructive_requires_name",
    switchForm,
    false,
    "if true, HTTP requests cannot delete or close indices by `*` or `_all`",
  ),
  reportedVersion: row(
    "cluster.reported_version",
    versionForm,
    "3.1.0",
    "version of OpenSearch in `GET /` and `_nodes`, by which [programs](programs.md) choose their requests",
  ),
  reportsVersion7: row(
    "compatibility.override_main_response_version",
    switchForm,
    false,
    "if true, `GET /` reports Elasticsearch 7.10.2 instead",
  ),
  defaultReplicas: row(
    "cluster.default_number_of_replicas",
    countForm(0, limits.replicasPerShardCountMax),
    1,
    "default of `index.number_of_replicas`",
  ),
  keepDeleted: row(
    "cluster.indices.keep_deleted_for",
    delayForm(limits.delayedTimeoutMsMax),
    86_400_000,
    "time for which a deleted index can be restored",
  ),
  replaceLostMasters: row(
    "cluster.masters.replace_lost_after",
    delayForm(limits.delayedTimeoutMsMax),
    600_000,
    "time without contact after which a spare master replaces a lost voting master",
  ),
  massLossDelay: row(
    `${allocation}.mass_loss_delay`,
    delayForm(limits.delayedTimeoutMsMax),
    1_800_000,
    "delay before rebuilding copies if a fifth of the data nodes, or a zone, is lost within a minute",
  ),
  // The state machine reads this row and `rolloverAlias`, so a change needs a feature version.
  lifecycleEnabled: row(
    "plugins.index_state_management.enabled",
    switchForm,
    true,
    "if false, all lifecycle policies pause",
  ),
  lateDeleteDelay: row(
    "cluster.lifecycle.late_delete_delay",
    delayForm(limits.delayedTimeoutMsMax),
    3_600_000,
    "time between the announcement of a late deletion by a policy and that deletion",
  ),
  ...protectiveSettings,
};

/**
 * Index settings that are stored by name in `IndexSettings.custom`, except for `delayedTimeout`,
 * which has its own field.
 */
export const indexSettings: SettingsTable<{
  readonly allocationEnable: AllocationEnable;
  readonly rebalanceEnable: RebalanceEnable;
  readonly totalShardsPerNode: number;
  readonly tierPreference: readonly string[];
  readonly maxRetries: number;
  readonly writeBlock: boolean;
  readonly readOnlyBlock: boolean;
  readonly readOnlyAllowDelete: boolean;
  readonly deleteBlock: boolean;
  readonly readBlock: boolean;
  readonly metadataBlock: boolean;
  readonly totalPrimariesPerNode: number;
  readonly existingShardsAllocator: string;
  readonly delayedTimeout: number;
  readonly autoExpandReplicas: ReplicaRange | false;
  readonly rolloverAlias: string;
  readonly rolloverSkip: boolean;
}> = {
  rolloverAlias: row(
    "index.plugins.index_state_management.rollover_alias",
    textForm(limits.indexNameBytesMax),
    "",
    "alias that the lifecycle policy of the index rolls over",
  ),
  rolloverSkip: row(
    "index.plugins.index_state_management.rollover_skip",
    switchForm,
    false,
    "if true, the lifecycle policy of the index skips the action `rollover`",
  ),
  autoExpandReplicas: row(
    "index.auto_expand_replicas",
    replicaRangeForm,
    false,
    "range in which `number_of_replicas` follows the number of allowed nodes",
  ),
  allocationEnable: row<AllocationEnable>(
    `${indexAllocation}.enable`,
    allocationEnableForm,
    "all",
    "kinds of copies of the index that can be allocated; overrides the cluster setting",
  ),
  rebalanceEnable: row<RebalanceEnable>(
    "index.routing.rebalance.enable",
    rebalanceEnableForm,
    "all",
    "kinds of copies of the index that can be rebalanced; overrides the cluster setting",
  ),
  totalShardsPerNode: row(
    `${indexAllocation}.total_shards_per_node`,
    integerForm(-1),
    -1,
    "maximum number of copies of the index on a node",
  ),
  tierPreference: row<readonly string[]>(
    `${indexAllocation}.include._tier_preference`,
    listForm,
    [],
    "allowed tiers, the preferred one first",
  ),
  maxRetries: row(
    "index.allocation.max_retries",
    integerForm(0),
    5,
    "number of automatic retries for a copy that fails",
  ),
  writeBlock: row("index.blocks.write", switchForm, false, "if true, clients cannot write"),
  readOnlyBlock: row("index.blocks.read_only", switchForm, false, "if true, clients cannot write"),
  readOnlyAllowDelete: row(
    floodBlockSetting,
    switchForm,
    false,
    "if true, clients can only delete the index; the master sets it while a disk is too full",
  ),
  deleteBlock: row(
    "index.blocks.delete",
    switchForm,
    false,
    "if true, clients cannot delete the index",
  ),
  readBlock: {
    ...row(
      "index.blocks.read",
      switchForm,
      false,
      "if true, quidditch-node rejects reads and searches",
    ),
    isStoredOnly: true,
    warning: "blocks reads and searches only on quidditch-node",
  },
  metadataBlock: {
    ...row(
      "index.blocks.metadata",
      switchForm,
      false,
      "stored only: use roles to protect settings and mappings",
    ),
    isStoredOnly: true,
    warning: "does not protect settings and mappings: give callers roles that cannot change them",
  },
  totalPrimariesPerNode: {
    ...row(
      `${indexAllocation}.total_primary_shards_per_node`,
      integerForm(-1),
      -1,
      "stored only: `total_shards_per_node` limits the copies for each node",
    ),
    isStoredOnly: true,
    warning: `does not limit allocation: use ${indexAllocation}.total_shards_per_node`,
  },
  existingShardsAllocator: {
    ...row(
      "index.allocation.existing_shards_allocator",
      textForm(limits.wordLengthMax),
      "gateway_allocator",
      "stored only: there is one allocator",
    ),
    isStoredOnly: true,
    warning: "does not change allocation: there is one allocator",
  },
  delayedTimeout: row(
    "index.unassigned.node_left.delayed_timeout",
    timeForm(limits.delayedTimeoutMsMax),
    60_000,
    "delay before the copies of a node that has left are rebuilt on other nodes",
  ),
};

/** Index settings that have separate fields in the API and in the state. */
export const indexFields: SettingsTable<{
  readonly numberOfShards: number;
  readonly numberOfReplicas: number;
  readonly defaultTier: string;
  readonly refreshInterval: string;
  readonly compressionCodec: string;
  readonly compressionLevel: number;
}> = {
  numberOfShards: {
    ...row(
      "index.number_of_shards",
      countForm(1, limits.shardsPerIndexCountMax),
      1,
      "number of shards",
    ),
    isFixed: true,
  },
  numberOfReplicas: row(
    "index.number_of_replicas",
    countForm(0, limits.replicasPerShardCountMax),
    1,
    "number of copies of each shard besides the primary",
  ),
  defaultTier: row(
    "index.tiering.default_tier",
    textForm(limits.wordLengthMax),
    "",
    "allowed tiers if `_tier_preference` is not set",
  ),
  refreshInterval: {
    ...row(
      "index.refresh_interval",
      textForm(limits.wordLengthMax),
      "",
      "time until searches find a new document",
    ),
    isStoredOnly: true,
  },
  compressionCodec: {
    ...row(
      "index.compression.codec",
      textForm(limits.wordLengthMax),
      "",
      "compression of documents",
    ),
    isStoredOnly: true,
  },
  compressionLevel: {
    ...row(
      "index.compression.level",
      countForm(-int32Max - 1, int32Max),
      0,
      "compression level, if the codec has levels",
    ),
    isStoredOnly: true,
  },
};

/** A request is rejected if it sets an unknown name with one of these prefixes. */
export const ownedNamespaces: readonly string[] = [
  "cluster.masters.",
  "cluster.routing.",
  "index.routing.",
  "index.allocation.",
  "index.blocks.",
  "index.unassigned.",
];
