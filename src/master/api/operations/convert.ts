/**
 * Converts between gRPC messages and the types of the cluster state, and validates fields of
 * requests. "Existing clients" are the older nodes, written in Go.
 */
import {
  type AliasOptions,
  type Capability,
  type ClusterState,
  type FieldMapping,
  capabilityNames,
  type IndexRecord,
  isActive,
  type NodeRecord,
  type NodeStatus,
  type NodeType,
  primaryOf,
  type ShardCopy,
  type ShardRecord,
} from "../../../common/model/model.js";
import type { NodeAttributes } from "../../../common/model/node-facts.js";
import { type HealthStatus, whyUnassigned } from "../../state/health.js";
import { sourceFilterOf, toFieldMappings } from "../../state/mappings/mapping.js";
import type { LeaderView } from "../../cluster/control-plane.js";
import type { ClusterStatus__Output } from "../../../common/generated/quidditch/master/ClusterStatus.js";
import type { AliasOptions as AliasOptionsMessage } from "../../../common/generated/quidditch/master/AliasOptions.js";
import type { IndexMetadata } from "../../../common/generated/quidditch/master/IndexMetadata.js";
import type { IndexRoutingTable } from "../../../common/generated/quidditch/master/IndexRoutingTable.js";
import type { MasterNode } from "../../../common/generated/quidditch/master/MasterNode.js";
import type { NodeInfo } from "../../../common/generated/quidditch/master/NodeInfo.js";
import type { NodeStatus__Output } from "../../../common/generated/quidditch/master/NodeStatus.js";
import type { NodeType__Output } from "../../../common/generated/quidditch/master/NodeType.js";
import type { ShardAllocation } from "../../../common/generated/quidditch/master/ShardAllocation.js";
import type { ShardCopy as WireCopy } from "../../../common/generated/quidditch/master/ShardCopy.js";
import type { ShardRouting } from "../../../common/generated/quidditch/master/ShardRouting.js";
import type { Timestamp } from "../../../common/generated/google/protobuf/Timestamp.js";
import type { ReportedStats } from "../../placement/view/leader-stats.js";
import { type ErrorDetails, invalidField, MasterError } from "../../../common/base/errors.js";
import { entriesOf, objectSteps } from "../../../common/base/large-json.js";
import type { Steps } from "../../../common/base/steps.js";
import type { RequestedSettings } from "../../state/settings/requested-settings.js";
import type { IndexPrecondition } from "../../state/draft.js";
import type { FieldMapping__Output } from "../../../common/generated/quidditch/master/FieldMapping.js";
import type { IndexSettings__Output } from "../../../common/generated/quidditch/master/IndexSettings.js";
import type { NodeAttributes__Output } from "../../../common/generated/quidditch/master/NodeAttributes.js";
import type { NodeStats__Output } from "../../../common/generated/quidditch/master/NodeStats.js";
import { entriesPerPageCountMax, indexNamesPerRequestMax } from "../limits.js";
import { declaredVersionOf } from "../../../common/model/index-formats.js";

export type RoutingState = "INITIALIZING" | "STARTED" | "UNASSIGNED";

/**
 * Location of a shard's primary, as published to clients that do not support replicas. While the
 * primary moves, this is the node that it leaves.
 */
export interface Published {
  /** Empty if the shard is unassigned. */
  readonly nodeId: string;
  readonly state: RoutingState;
}

const nodeTypeMessages: Readonly<Record<NodeType, NodeType__Output>> = {
  unknown: "NODE_TYPE_UNKNOWN",
  master: "NODE_TYPE_MASTER",
  coordination: "NODE_TYPE_COORDINATION",
  data: "NODE_TYPE_DATA",
  ingest: "NODE_TYPE_INGEST",
};

const nodeStatusMessages: Readonly<Record<NodeStatus, NodeStatus__Output>> = {
  healthy: "NODE_STATUS_HEALTHY",
  degraded: "NODE_STATUS_DEGRADED",
  unhealthy: "NODE_STATUS_UNHEALTHY",
  offline: "NODE_STATUS_OFFLINE",
};

export function toClusterStatus(status: HealthStatus): ClusterStatus__Output {
  return `CLUSTER_STATUS_${status}`;
}

export function toNodeStatus(status: NodeStatus): NodeStatus__Output {
  return nodeStatusMessages[status];
}

export function primaryLocationOf(shard: ShardRecord): Published {
  const primary = primaryOf(shard);
  if (primary === undefined || primary.state === "UNASSIGNED") {
    return { nodeId: "", state: "UNASSIGNED" };
  }
  return { nodeId: primary.nodeId, state: isActive(primary) ? "STARTED" : "INITIALIZING" };
}

function toAliasOptions(
  all: Readonly<Record<string, AliasOptions>>,
): Record<string, AliasOptionsMessage> {
  const toMessage = (options: AliasOptions): AliasOptionsMessage => ({
    index_routing: options.indexRouting ?? "",
    search_routing: options.searchRouting ?? "",
    is_hidden: options.isHidden === true,
    ...(options.isWriteIndex !== undefined && { is_write_index: options.isWriteIndex }),
  });
  return Object.fromEntries(Object.entries(all).map(([name, one]) => [name, toMessage(one)]));
}

/**
 * Responses that list many indices omit the mappings, because the size of a message is limited.
 * `settings` must always be present: existing clients fail without it.
 */
export function toIndexMetadata(record: IndexRecord, withMappings: boolean): IndexMetadata {
  const { settings, stream } = record;
  const sourceFilter = sourceFilterOf(record.mappings);
  return {
    index_name: record.name,
    index_uuid: record.uuid,
    version: record.version,
    settings: {
      number_of_shards: settings.numberOfShards,
      number_of_replicas: settings.numberOfReplicas,
      refresh_interval: settings.refreshInterval,
      compression: settings.compression,
      tiering: {
        default_tier: settings.tiering.defaultTier,
        tier_rules: settings.tiering.tierRules,
      },
      node_left_delayed_timeout_ms: settings.delayedTimeoutMs,
      custom: settings.custom,
    },
    mappings: withMappings ? toFieldMappings(record.mappings) : {},
    aliases: record.aliases,
    ...(record.aliasOptions && { alias_options: toAliasOptions(record.aliasOptions) }),
    state: record.state === "open" ? "INDEX_STATE_OPEN" : "INDEX_STATE_CLOSED",
    created_at: toTimestamp(record.createdAtMs),
    ...(record.formats && {
      disk_format: record.formats.current,
      created_disk_format: record.formats.created,
      declared_version: declaredVersionOf(record),
    }),
    ...(stream && {
      stream: {
        name: stream.name,
        generation: stream.generation,
        timestamp_field: stream.timestampField,
      },
    }),
    ...(sourceFilter && { source_filter: sourceFilter }),
  };
}

export function toIndexRouting(record: IndexRecord): IndexRoutingTable {
  const shards: Record<number, ShardRouting> = {};
  for (const shard of record.shards) shards[shard.number] = toShardRouting(shard);
  return { index_name: record.name, shards };
}

/** `allocation` must always be present: existing clients fail without it. */
export function toShardRouting(shard: ShardRecord): ShardRouting {
  const { nodeId, state } = primaryLocationOf(shard);
  return {
    shard_id: shard.number,
    is_primary: true,
    allocation: { node_id: nodeId, state: `SHARD_STATE_${state}` },
    copies: shard.copies.map((copy) => toCopy(copy, shard)),
    primary_term: shard.primaryTerm,
    in_sync_allocation_ids: [...shard.inSync],
  };
}

export function toAllocation(copy: ShardCopy): ShardAllocation {
  const nodeId = copy.state === "UNASSIGNED" ? "" : copy.nodeId;
  return { node_id: nodeId, state: `SHARD_STATE_${copy.state}` };
}

export function toNodeInfo(node: NodeRecord, lastSeenMs: number | undefined): NodeInfo {
  return {
    node_id: node.nodeId,
    node_name: node.nodeId,
    node_type: nodeTypeMessages[node.nodeType],
    bind_addr: node.bindAddr,
    grpc_port: node.grpcPort,
    attributes: {
      storage_tier: node.attributes.storageTier,
      max_shards: node.attributes.maxShards,
      simd_enabled: node.attributes.simdEnabled,
      version: node.attributes.version,
      labels: node.attributes.labels,
    },
    status: toNodeStatus(node.status),
    joined_at: toTimestamp(node.joinedAtMs),
    ...(lastSeenMs === undefined ? {} : { last_seen: toTimestamp(lastSeenMs) }),
    capabilities: [...node.capabilities],
    status_reason: node.statusReason,
    ...(node.engineKind === undefined ? {} : { engine_kind: node.engineKind }),
    dangling_shards: node.dangling.map((shard) => ({
      index_name: shard.indexName,
      index_uuid: shard.indexUuid,
      shard_id: shard.shard,
    })),
  };
}

/** `node_id` is empty if there is no leader. */
export function toMasterNode(leader: LeaderView): MasterNode {
  return {
    node_id: leader.nodeId,
    node_name: leader.nodeId,
    term: leader.epoch,
    ...(leader.electedAtMs === 0 ? {} : { elected_at: toTimestamp(leader.electedAtMs) }),
  };
}

function toCopy(copy: ShardCopy, shard: ShardRecord): WireCopy {
  const base = {
    allocation_id: copy.allocationId,
    is_primary: copy.role === "primary",
    node_id: copy.nodeId,
    state: `SHARD_STATE_${copy.state}` as const,
  };
  switch (copy.state) {
    case "UNASSIGNED":
      return {
        ...base,
        unassigned_reason: copy.reason,
        unassigned_since: toTimestamp(copy.sinceMs),
        failed_attempts: copy.failedAttempts,
        unassigned_detail: whyUnassigned(copy),
      };
    case "INITIALIZING":
      return { ...base, failed_attempts: copy.failedAttempts };
    case "STARTED":
      return base;
    case "RELOCATING": {
      const target = shard.copies.find((other) => other.slot === copy.targetSlot);
      return { ...base, relocating_node_id: target?.nodeId ?? "" };
    }
  }
}

function toTimestamp(ms: number): Timestamp {
  const seconds = Math.floor(ms / 1000);
  return { seconds, nanos: Math.round((ms - seconds * 1000) * 1e6) };
}

/** Clients match the text of this error, so it must not change. */
export function indexNotFound(name: string): MasterError {
  return new MasterError("index_not_found", `index not found: ${name}`, { index: name });
}

export function requireText(value: string, field: string): string {
  if (value === "") throw invalidField(field, `${field} is required`);
  return value;
}

export function requireCount(value: number, field: string): number {
  if (Number.isSafeInteger(value) && value >= 0) return value;
  throw invalidField(field, `${field} is ${String(value)}, but must be a non-negative integer`);
}

export function requireNode({ nodes }: ClusterState, nodeId: string): void {
  if (nodes.has(nodeId)) return;
  throw new MasterError("node_not_found", `node not found: ${nodeId}`, { nodeId });
}

export function requireFewIndexNames(names: readonly string[]): void {
  if (names.length <= indexNamesPerRequestMax) return;
  const text = `index_names has more than ${String(indexNamesPerRequestMax)} names: send several requests`;
  throw new MasterError("invalid_argument", text);
}

export function invalidPageToken(details?: ErrorDetails): MasterError {
  const text = "page_token is invalid: use the token of the previous page";
  return new MasterError("invalid_argument", text, details);
}

export function pageSizeOf(requested: number, defaultCount: number): number {
  const count = requireCount(requested, "page_size");
  return count === 0 ? defaultCount : Math.min(count, entriesPerPageCountMax);
}

/** Clients send 0 shards if the number is not set. A new index then has 1, as in OpenSearch. */
export function toRequestedSettings(settings: IndexSettings__Output): RequestedSettings {
  const { number_of_replicas: replicas, node_left_delayed_timeout_ms: delayMs } = settings;
  const { compression, tiering } = settings;
  const shards = requireCount(settings.number_of_shards, "settings.number_of_shards");
  const fields = {
    ...(shards === 0 ? {} : { numberOfShards: shards }),
    ...(replicas === undefined
      ? {}
      : { numberOfReplicas: requireCount(replicas, "settings.number_of_replicas") }),
    ...(settings.refresh_interval === "" ? {} : { refreshInterval: settings.refresh_interval }),
    ...(compression && { compression: { codec: compression.codec, level: compression.level } }),
    ...(tiering && {
      tiering: { defaultTier: tiering.default_tier, tierRules: tiering.tier_rules },
    }),
    ...(delayMs === undefined
      ? {}
      : { delayedTimeoutMs: requireCount(delayMs, "settings.node_left_delayed_timeout_ms") }),
  };
  return { fields, named: settings.custom };
}

export function toPrecondition(request: {
  readonly expected_version?: number;
  readonly expected_index_uuid?: string;
}): IndexPrecondition {
  const { expected_version: version, expected_index_uuid: uuid } = request;
  return {
    ...(version === undefined
      ? {}
      : { expectedVersion: requireCount(version, "expected_version") }),
    ...(uuid === undefined ? {} : { expectedUuid: uuid }),
  };
}

export function* toMappings(
  mappings: Readonly<Record<string, FieldMapping__Output>>,
): Steps<Record<string, FieldMapping>> {
  const fields: [string, FieldMapping][] = [];
  for (const [name, mapping] of entriesOf(mappings)) {
    fields.push([name, { ...mapping, properties: yield* toMappings(mapping.properties) }]);
    yield;
  }
  return yield* objectSteps(fields);
}

const nodeTypes: Readonly<Record<NodeType__Output, NodeType>> = {
  NODE_TYPE_UNKNOWN: "unknown",
  NODE_TYPE_MASTER: "master",
  NODE_TYPE_COORDINATION: "coordination",
  NODE_TYPE_DATA: "data",
  NODE_TYPE_INGEST: "ingest",
};

/** Types that a later release has added become `unknown`. */
export function toNodeType(type: NodeType__Output): NodeType {
  const known: Partial<Record<string, NodeType>> = nodeTypes;
  return known[type] ?? "unknown";
}

export function toAttributes(attributes: NodeAttributes__Output | null): NodeAttributes {
  return {
    storageTier: attributes?.storage_tier ?? "",
    maxShards: requireCount(attributes?.max_shards ?? 0, "attributes.max_shards"),
    simdEnabled: attributes?.simd_enabled ?? false,
    version: attributes?.version ?? "",
    labels: attributes?.labels ?? {},
  };
}

export function toCapabilities(names: readonly string[]): Capability[] {
  return capabilityNames.filter((known) => names.includes(known)).sort();
}

export function unknownCapabilities(names: readonly string[]): string[] {
  const known: readonly string[] = capabilityNames;
  return [...new Set(names)].filter((name) => !known.includes(name)).slice(0, 10);
}

export function toStats(stats: NodeStats__Output | null): ReportedStats {
  const finite = (value: number | undefined): number =>
    value !== undefined && Number.isFinite(value) ? value : 0;
  return {
    totalShards: finite(stats?.total_shards),
    docsCount: finite(stats?.docs_count),
    storeSizeBytes: finite(stats?.store_size_bytes),
    cpuUsagePercent: finite(stats?.cpu_usage_percent),
    memoryUsagePercent: finite(stats?.memory_usage_percent),
    diskUsagePercent: finite(stats?.disk_usage_percent),
    searchQueriesPerSec: finite(stats?.search_queries_per_sec),
    indexingRatePerSec: finite(stats?.indexing_rate_per_sec),
    disk: toDisk(stats),
    // The leader takes the load of a node only from its own calls to the node, because in
    // a heartbeat an unknown load looks like zero.
    cpuLoad: undefined,
  };
}

function toDisk(stats: NodeStats__Output | null): ReportedStats["disk"] {
  const totalBytes = stats?.disk_total_bytes;
  const usedBytes = stats?.disk_used_bytes;
  if (totalBytes === undefined || usedBytes === undefined) return undefined;
  const isSane = totalBytes > 0 && usedBytes >= 0 && usedBytes <= totalBytes;
  return isSane ? { totalBytes, usedBytes } : undefined;
}
