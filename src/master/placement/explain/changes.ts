/**
 * Defines the changes, such as a setting or a new node, by which an operator can get a shard copy
 * placed on a node, and converts each change into a command, a step of a simulation, or a text.
 */
import { assertNever } from "../../../common/base/assert.js";
import type { Command } from "../../state/commands.js";
import { shardRefOf } from "../../state/indices/shard-copies.js";
import { engineKindField, engineText } from "../../state/nodes/engine-kind.js";
import type { ClusterState, NodeIntentKind, NodeRecord } from "../../../common/model/model.js";
import { bytesText } from "../../../common/base/text.js";
import type { Simulation } from "./simulation.js";

export type Change =
  | { readonly kind: "retry" }
  /** Cancel an intent: an operator's request to drain, exclude, restart or replace the node. */
  | { readonly kind: "clear_intent"; readonly nodeId: string; readonly intent: NodeIntentKind }
  | {
      readonly kind: "setting";
      readonly scope: "cluster" | "index";
      readonly key: string;
      /** Current value, or undefined if the default applies. */
      readonly from: string | undefined;
      /** Null removes the setting. */
      readonly to: string | null;
    }
  /** Restart the node with a higher `max_shards`. For `to`, 0 means no limit. */
  | {
      readonly kind: "raise_max_shards";
      readonly nodeId: string;
      readonly from: number;
      readonly to: number;
    }
  /** Restart the node with awareness labels that it lacks. The values are examples. */
  | {
      readonly kind: "add_labels";
      readonly nodeId: string;
      readonly labels: Readonly<Record<string, string>>;
    }
  | { readonly kind: "free_disk"; readonly nodeId: string; readonly bytes: number }
  /** Start the node again, with the files on its disk. */
  | { readonly kind: "return_node"; readonly nodeId: string }
  /** Use or delete the node's dangling shards of an index with this name. */
  | { readonly kind: "resolve_dangling"; readonly nodeId: string }
  | {
      readonly kind: "add_node";
      readonly tier: string;
      readonly labels: Readonly<Record<string, string>>;
      /** Minimum version of the software, or empty for any version. */
      readonly version: string;
      readonly engineKind?: string;
      readonly count: number;
    }
  /** Lower the number of replicas, so that the unassigned one is removed. */
  | { readonly kind: "replicas"; readonly from: number; readonly to: number }
  /**
   * Accept the loss of documents. `stalePrimary` uses an older copy, `emptyPrimary` an empty one.
   */
  | {
      readonly kind: "accept_data_loss";
      readonly action: "stalePrimary" | "emptyPrimary";
      readonly nodeId: string;
      readonly slot: number;
    };

/** Prefix of the IDs of hypothetical nodes. No registered node has it. */
export const hypotheticalNodePrefix = "+";

export interface ChangeScope {
  readonly indexName: string;
  readonly shard: number;
  readonly newId: () => string;
}

/**
 * Returns the command for a change, or undefined if there is none (as for adding a node), or if the
 * shard no longer exists.
 */
export function commandOf(
  state: ClusterState,
  change: Change,
  scope: ChangeScope,
): Command | undefined {
  const index = state.indices.get(scope.indexName);
  const shard = index?.shards[scope.shard];
  if (index === undefined || shard === undefined) return undefined;
  switch (change.kind) {
    case "retry":
      return { kind: "shard.retry", shards: [shardRefOf(index, shard)] };
    case "clear_intent": {
      const { nodeId, intent } = change;
      return { kind: "node.intentClear", nodeId, intent, onlyExpired: false, epoch: 0 };
    }
    case "setting":
      return settingCommand(change, index.name);
    case "replicas":
      return {
        kind: "index.settings",
        name: index.name,
        patch: { numberOfReplicas: change.to },
      };
    case "accept_data_loss":
      return {
        kind: "shard.assign",
        epoch: 0,
        reason: "data loss accepted",
        plan: "",
        origin: "operator",
        assignments: [
          {
            ...shardRefOf(index, shard),
            action: change.action,
            expectedShardVersion: shard.version,
            slot: change.slot,
            nodeId: change.nodeId,
            allocationId: scope.newId(),
            acceptDataLoss: true,
          },
        ],
      };
    case "resolve_dangling":
      return withoutDangling(state, change.nodeId, index.name);
    case "raise_max_shards":
    case "add_labels":
    case "free_disk":
    case "return_node":
    case "add_node":
      return undefined;
    default:
      return assertNever(change, "an unknown change");
  }
}

/** Applies a change to a simulation. Returns false if the change is impossible or rejected. */
export function suppose(
  simulation: Simulation,
  change: Change,
  ref: { readonly indexName: string; readonly shard: number },
): boolean {
  const { state } = simulation.view;
  switch (change.kind) {
    case "raise_max_shards": {
      const node = state.nodes.get(change.nodeId);
      if (node === undefined) return false;
      const attributes = { ...node.attributes, maxShards: change.to };
      return simulation.register({ ...node, attributes });
    }
    case "add_labels": {
      const node = state.nodes.get(change.nodeId);
      if (node === undefined) return false;
      const labels = { ...node.attributes.labels, ...change.labels };
      return simulation.register({ ...node, attributes: { ...node.attributes, labels } });
    }
    case "return_node": {
      const node = state.nodes.get(change.nodeId);
      return node !== undefined && simulation.register(node);
    }
    case "add_node": {
      for (let number = 1; number <= change.count; number += 1) {
        const nodeId = freeNodeId(simulation.view.state);
        if (!simulation.register(hypotheticalNode(nodeId, change))) return false;
      }
      return true;
    }
    case "free_disk": {
      const disk = simulation.leaderStats.disk(change.nodeId);
      if (disk === undefined) return false;
      const usedBytes = Math.max(0, disk.usedBytes - change.bytes);
      simulation.setDisk(change.nodeId, { ...disk, usedBytes });
      return true;
    }
    default: {
      const newId = (): string => simulation.freshId();
      const command = commandOf(state, change, { ...ref, newId });
      return command !== undefined && simulation.apply(command);
    }
  }
}

export function freeNodeId(state: ClusterState): string {
  let number = 1;
  while (state.nodes.has(`${hypotheticalNodePrefix}${String(number)}`)) number += 1;
  return `${hypotheticalNodePrefix}${String(number)}`;
}

export function hypotheticalNode(
  nodeId: string,
  options: {
    readonly tier: string;
    readonly labels: Readonly<Record<string, string>>;
    readonly version: string;
    readonly engineKind?: string | undefined;
  },
): NodeRecord {
  const { tier: storageTier, labels, version } = options;
  return {
    nodeId,
    nodeType: "data",
    // Each hypothetical node has a separate host, so that `same_shard.host` does not reject it.
    bindAddr: `supposed-${nodeId.slice(1)}.invalid`,
    grpcPort: 1,
    attributes: { storageTier, maxShards: 0, simdEnabled: false, version, labels },
    capabilities: ["disk_format_2", "fencing", "peer_recovery", "snapshots"],
    processUuid: "",
    status: "healthy",
    statusReason: "",
    incarnation: 1,
    joinedAtMs: 0,
    dangling: [],
    ...engineKindField(options),
  };
}

export function describeChange(change: Change, indexName: string): string {
  switch (change.kind) {
    case "retry":
      return "retry the failed copy";
    case "clear_intent":
      return `cancel the intent to ${change.intent} ${change.nodeId}`;
    case "setting":
      return describeSetting(change, indexName);
    case "raise_max_shards":
      return `restart ${change.nodeId} with max_shards=${String(change.to)} or more`;
    case "add_labels":
      return `restart ${change.nodeId} with ${describeLabels(change.labels)}`;
    case "free_disk":
      return `free ${bytesText(change.bytes)} on the disk of ${change.nodeId}`;
    case "return_node":
      return `bring ${change.nodeId} back into service`;
    case "resolve_dangling":
      return `use or discard the dangling shards of index ${indexName} on ${change.nodeId}`;
    case "add_node":
      return `add ${describeNodes(change)}`;
    case "replicas": {
      const [from, to] = [String(change.from), String(change.to)];
      return `lower the number of replicas of index ${indexName} from ${from} to ${to}`;
    }
    case "accept_data_loss": {
      const what = change.action === "stalePrimary" ? "an older copy" : "an empty copy";
      return `accept the loss of documents and make ${what} on ${change.nodeId} the primary`;
    }
    default:
      return assertNever(change, "an unknown change");
  }
}

function settingCommand(
  { key, to, scope }: Extract<Change, { kind: "setting" }>,
  name: string,
): Command {
  const changes = { [key]: to };
  if (scope === "cluster") return { kind: "cluster.settings", changes };
  return { kind: "index.settings", name, patch: { custom: changes } };
}

function withoutDangling({ nodes }: ClusterState, nodeId: string, name: string): Command {
  const dangling = (nodes.get(nodeId)?.dangling ?? []).filter((one) => one.indexName !== name);
  return { kind: "node.dangling", epoch: 0, nodeId, dangling };
}

function describeSetting(change: Extract<Change, { kind: "setting" }>, indexName: string): string {
  const where = change.scope === "cluster" ? "" : ` for index ${indexName}`;
  const from = change.from === undefined ? "" : ` (now ${change.from})`;
  if (change.to === null) return `remove ${change.key}${where}${from}`;
  return `set ${change.key}=${change.to}${where}${from}`;
}

function describeLabels(labels: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(labels).map(([key, value]) => `${key}=${value}`);
  return `the missing ${pairs.length === 1 ? "label" : "labels"}, such as ${pairs.join(" ")}`;
}

function describeNodes(change: Extract<Change, { kind: "add_node" }>): string {
  const labels = Object.entries(change.labels).map(([key, value]) => `${key}=${value}`);
  const parts = [
    change.count === 1 ? "a data node" : `${String(change.count)} data nodes`,
    ...(change.engineKind === undefined ? [] : [`with ${engineText(change)}`]),
    ...(change.tier === "" ? [] : [`of tier ${change.tier}`]),
    ...(labels.length === 0 ? [] : [`with ${labels.join(" ")}`]),
    ...(change.version === "" ? [] : [`of version ${change.version} or newer`]),
  ];
  return parts.join(" ");
}

export function changeKey(change: Change): string {
  return JSON.stringify(change);
}
