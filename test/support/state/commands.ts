/** Builds commands that change the cluster state. A test sets only the fields that matter to it. */
import type { TokenSet } from "../../../src/master/state/commands/tokens.js";
import type { IndexAdopt } from "../../../src/master/state/commands/adoption.js";
import type { AliasAction, IndexAliases } from "../../../src/master/state/commands/aliases.js";
import type {
  AliasOptions,
  FieldMapping,
  IndexSettings,
  ShardRef,
} from "../../../src/common/model/model.js";
import type { IndexCreate } from "../../../src/master/state/commands/indices.js";
import type { NodeIntentSet } from "../../../src/master/state/commands/node-intents.js";
import type { NodeRegister, NodeVerdict } from "../../../src/master/state/commands/nodes.js";
import type { ShardFailedItem } from "../../../src/master/state/commands/shard-reports.js";

/** Tiering that lets an index use nodes of every storage tier. */
export const anyTier: IndexSettings["tiering"] = { defaultTier: "", tierRules: {} };

/** Returns the master's default settings for an index, with `overrides`. */
export function indexSettings(overrides: Partial<IndexSettings> = {}): IndexSettings {
  return {
    numberOfShards: 1,
    numberOfReplicas: 0,
    refreshInterval: "1s",
    compression: { codec: "lz4", level: 1 },
    tiering: { defaultTier: "hot", tierRules: {} },
    delayedTimeoutMs: 60_000,
    custom: {},
    ...overrides,
  };
}

export function indexCreate(
  name: string,
  settings: Partial<IndexSettings> = {},
  overrides: Partial<IndexCreate> = {},
): IndexCreate {
  return {
    kind: "index.create",
    name,
    settings: indexSettings(settings),
    mappings: {},
    aliases: {},
    ...overrides,
  };
}

/** Imports an index that so far exists only on data nodes. Shard i is on `nodeIds[i]`. */
export function indexAdopt(
  name: string,
  nodeIds: readonly string[],
  overrides: Partial<IndexAdopt> = {},
): IndexAdopt {
  const settings = indexSettings({ numberOfShards: nodeIds.length });
  return {
    kind: "index.adopt",
    name,
    settings,
    mappings: {},
    aliases: {},
    uuid: `uuid-${name}`,
    state: "open",
    createdAtMs: 500,
    shards: nodeIds.map((nodeId, shard) => {
      return { nodeId, allocationId: `${name}-${String(shard)}`, primaryTerm: 0 };
    }),
    ...overrides,
  };
}

/** Registers a data node that supports replicas (peer recovery and fencing). */
export function nodeRegister(nodeId: string, overrides: Partial<NodeRegister> = {}): NodeRegister {
  return {
    kind: "node.register",
    nodeId,
    nodeType: "data",
    bindAddr: "10.0.0.1",
    grpcPort: 9303,
    attributes: {
      storageTier: "hot",
      maxShards: 0, // No limit.
      simdEnabled: true,
      version: "1.0.0",
      labels: { zone: "a" },
    },
    capabilities: ["peer_recovery", "fencing"],
    processUuid: "",
    ...overrides,
  };
}

/** The leader's verdict that a node is offline. */
export function nodeOffline(nodeId: string, overrides: Partial<NodeVerdict> = {}): NodeVerdict {
  return {
    kind: "node.verdict",
    epoch: 1, // Term of the leader.
    nodeId,
    status: "offline",
    reason: "no answer",
    incarnation: 1, // Must match the node's count of registrations.
    ...overrides,
  };
}

/** One failed copy in a `shard.failed` command. By default, the copy could not be created. */
export function failedItem(
  ref: ShardRef,
  allocationId: string,
  overrides: Partial<ShardFailedItem> = {},
): ShardFailedItem {
  return { ...ref, allocationId, reason: "allocation_failed", detail: "disk full", ...overrides };
}

/** An intent is an operator's request to drain, exclude, restart or replace a node. */
export function intentSet(nodeId: string, overrides: Partial<NodeIntentSet> = {}): NodeIntentSet {
  return {
    kind: "node.intent",
    nodeId,
    intent: "drain",
    replacementId: "",
    owner: "ann",
    reason: "old disks",
    expiresAtMs: 0, // Never.
    ...overrides,
  };
}

/** Creates or replaces a token. The hash of its secret is one hexadecimal digit, repeated. */
export function tokenSet(
  name: string,
  hashDigit: string,
  overrides: Partial<TokenSet> = {},
): TokenSet {
  return {
    kind: "token.set",
    name,
    role: "reader",
    hash: hashDigit.repeat(64),
    expiresAtMs: 0, // Never.
    createdBy: "ann",
    formerUntilMs: 0, // A previous secret of the token becomes invalid at once.
    ...overrides,
  };
}

export function indexAliases(...actions: readonly AliasAction[]): IndexAliases {
  return { kind: "index.aliases", actions };
}

export function aliasAdd(
  indexName: string,
  alias: string,
  options: AliasOptions = {},
): Extract<AliasAction, { action: "add" }> {
  return { action: "add", indexName, alias, filter: "", options };
}

export function aliasRemove(
  indexName: string,
  alias: string,
  mustExist = true,
): Extract<AliasAction, { action: "remove" }> {
  return { action: "remove", indexName, alias, mustExist };
}

/** Builds a mapping with the keyword fields k0, k1, …, in the format of the gRPC API. */
export function keywordFields(count: number): Record<string, FieldMapping> {
  const field = { type: "keyword", index: true, store: false, analyzer: "", properties: {} };
  const names = Array.from({ length: count }, (_, index) => `k${String(index)}`);
  return Object.fromEntries(names.map((name) => [name, field]));
}

/** Registers a node with an engine whose newest disk format is `format`. */
export function engineNode(nodeId: string, format: 1 | 2, engineKind = "sqlite-1"): NodeRegister {
  const capabilities = [
    "fencing",
    "peer_recovery",
    ...(format === 2 ? ["disk_format_2" as const] : []),
  ] as const;
  return nodeRegister(nodeId, { engineKind, capabilities });
}
