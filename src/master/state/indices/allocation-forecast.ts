/**
 * Predicts for the API whether the registered data nodes can hold a new index, warns about shard
 * copies that cannot be allocated, and chooses the default number of replicas. Nodes that are full,
 * busy or offline count as available, because this can change without an operator. A tier is a
 * class of storage, such as hot or cold, to which an index can be restricted.
 */
import { counted } from "../../../common/base/counted.js";
import { MasterError } from "../../../common/base/errors.js";
import {
  type ClusterState,
  hasCapability,
  type IndexSettings,
  type NodeRecord,
} from "../../../common/model/model.js";
import { allocationSettings, indexAllocationSettings } from "../settings/allocation-settings.js";
import { engineText } from "../nodes/engine-kind.js";
import { engineKindFor, type KindSubject } from "../nodes/kind-choice.js";
import { filterObjection, labelOf } from "../nodes/node-attributes.js";
import {
  clusterSettings,
  indexFields,
  indexSettings,
  settingValue,
} from "../../../common/model/settings-table.js";
import { commandFor } from "../../../common/base/text.js";
import { lacksFormatOf, olderFormatText, isFormat2Allowed } from "../nodes/disk-formats.js";

export interface NewIndex extends KindSubject {
  readonly name: string;
}

const namedNodesMax = 5;

/**
 * Rejects an index if every suitable node may have files of an earlier index with this name. The
 * older Go data nodes do not delete the files of deleted shards.
 *
 * @throws MasterError `wrong_state`
 */
export function requireNodeWithoutOldFiles(state: ClusterState, index: NewIndex): void {
  const { nodes } = nodesOfIndexTier(state, index);
  const blockedNodes = nodesWithOldFiles(state, index);
  if (nodes.length === 0 || blockedNodes.length < nodes.length) return;
  const text =
    `index [${index.name}] cannot be created: no data node can take its shards, because ` +
    `${listed(blockedNodes)} ${oldFilesText(index.name, blockedNodes)}`;
  throw new MasterError("wrong_state", text, { index: index.name });
}

export function newIndexWarnings(state: ClusterState, index: NewIndex): string[] {
  const { nodes, withoutRecovery } = nodesOfIndexTier(state, index);
  const blockedNodes = nodesWithOldFiles(state, index);
  const warnings: string[] = [];
  if (blockedNodes.length > 0) {
    const others = String(nodes.length - blockedNodes.length);
    const text = `only ${others} of ${counted(nodes.length, "data node")} can take shards of`;
    warnings.push(
      `${text} index [${index.name}]: ${listed(blockedNodes)} ${oldFilesText(index.name, blockedNodes)}`,
    );
  }
  const canCopy = withoutRecovery.length < nodes.length;
  if (index.settings.numberOfReplicas > 0 && nodes.length > 0 && !canCopy) {
    warnings.push(
      `replicas of index [${index.name}] stay unassigned, and the index yellow, because no data ` +
        "node can copy shards; set index.number_of_replicas=0",
    );
    return warnings;
  }
  return [...warnings, ...replicaWarnings(state, index)];
}

function canCopyShards(state: ReplicasBasis, settings: IndexSettings): boolean {
  const { nodes: eligibleNodes, withoutRecovery } = nodesOfIndexTier(state, { settings });
  return eligibleNodes.length === 0 || withoutRecovery.length < eligibleNodes.length;
}

/**
 * True if a healthy node could have shards of the index. Limits on the number of copies are
 * ignored.
 */
export function hasEligibleNode(state: ClusterState, index: NewIndex): boolean {
  const blockedNodes = new Set(nodesWithOldFiles(state, index));
  const { nodes } = nodesOfIndexTier(state, index);
  return nodes.some((node) => node.status === "healthy" && !blockedNodes.has(node));
}

interface TierNodes {
  readonly nodes: NodeRecord[];
  /**
   * Nodes without the capability `peer_recovery`, which neither copy shards nor delete the files of
   * deleted shards.
   */
  readonly withoutRecovery: NodeRecord[];
  /** Nodes that have files of shards that the cluster state does not know. */
  readonly withDangling: NodeRecord[];
}

/**
 * Data nodes by engine kind and tier, where the tier "" contains all nodes of the kind. Cached for
 * each version of `state.nodes`, because each creation of an index reads it several times.
 */
const tiersOf = new WeakMap<ClusterState["nodes"], ReadonlyMap<string, TierNodes>>();
/** Shared by all callers, so none may change it. */
const emptyTier = newTier();

/**
 * Returns the nodes of the tier that the index uses. This is the first of its preferred tiers with
 * a healthy node (as in the allocator), or else the first with any node. An index without a tier
 * can be on all data nodes of its engine kind.
 */
function nodesOfIndexTier(state: ReplicasBasis, index: KindSubject): TierNodes {
  const kind = engineKindFor(state, index);
  const ofTier = (tier: string): TierNodes => nodesOfTier(state.nodes, tierKey(kind, tier));
  const tiers = indexAllocationSettings(index.settings).tiers.map(ofTier);
  if (tiers.length === 0) return ofTier("");
  const inUse = tiers.find((tier) => tier.nodes.some((node) => node.status === "healthy"));
  return inUse ?? tiers.find((tier) => tier.nodes.length > 0) ?? emptyTier;
}

function tierKey(engineKind: string | undefined, tier: string): string {
  return `${engineKind ?? ""}\n${tier}`;
}

function nodesOfTier(nodes: ClusterState["nodes"], key: string): TierNodes {
  const tiers = tiersOf.get(nodes) ?? groupByTier(nodes);
  tiersOf.set(nodes, tiers);
  return tiers.get(key) ?? emptyTier;
}

function groupByTier(nodes: ClusterState["nodes"]): ReadonlyMap<string, TierNodes> {
  const tiers = new Map<string, TierNodes>();
  for (const node of nodes.values()) {
    if (node.nodeType !== "data") continue;
    for (const name of new Set(["", node.attributes.storageTier])) {
      const key = tierKey(node.engineKind, name);
      const tier = tiers.get(key) ?? newTier();
      tiers.set(key, tier);
      tier.nodes.push(node);
      if (!hasCapability(node, "peer_recovery")) tier.withoutRecovery.push(node);
      if (node.dangling.length > 0) tier.withDangling.push(node);
    }
  }
  return tiers;
}

function newTier(): TierNodes {
  return { nodes: [], withoutRecovery: [], withDangling: [] };
}

/**
 * Returns the nodes of the index's tier that may still have files of an earlier index with this
 * name, and will not delete them.
 */
function nodesWithOldFiles(state: ClusterState, index: NewIndex): NodeRecord[] {
  const { nodes, withoutRecovery, withDangling } = nodesOfIndexTier(state, index);
  const tombstonesOfName =
    withoutRecovery.length === 0
      ? []
      : [...state.tombstones.values()].filter((one) => one.indexName === index.name);
  const candidates = tombstonesOfName.length === 0 ? withDangling : nodes;
  return candidates.filter(
    (node) =>
      node.dangling.some((dangling) => dangling.indexName === index.name) ||
      (!hasCapability(node, "peer_recovery") &&
        tombstonesOfName.some(({ holders }) => Object.hasOwn(holders, node.nodeId))),
  );
}

function listed(nodes: readonly NodeRecord[]): string {
  const ids = nodes.map(({ nodeId }) => `[${nodeId}]`).sort();
  const more = ids.length > namedNodesMax ? ` and ${String(ids.length - namedNodesMax)} more` : "";
  return `${ids.slice(0, namedNodesMax).join(", ")}${more}`;
}

function oldFilesText(indexName: string, nodes: readonly NodeRecord[]): string {
  const isDangling = nodes.some(({ dangling }) =>
    dangling.some((one) => one.indexName === indexName),
  );
  if (nodes.every((node) => hasCapability(node, "peer_recovery"))) {
    return (
      `held shards of an earlier index [${indexName}], and these are dangling; to keep their ` +
      `documents, run \`${commandFor("quidditch-admin index adopt", indexName)}\`. ` +
      "`quidditch-admin status` shows how to delete them"
    );
  }
  const adoption = isDangling ? ". To keep their documents, adopt the index instead" : "";
  return (
    `held shards of an earlier index [${indexName}] and may still have their files; stop such a ` +
    `node, remove the folder ${indexName} from its data directory, and start it again, ` +
    `or choose another name${adoption}`
  );
}

/** Clients recognize warnings about unallocatable copies by this text. */
export const neverAllocated = "can never be allocated";

interface CopiesBound {
  readonly count: number;
  readonly why: string;
}

export function replicaWarnings(state: ClusterState, index: NewIndex): string[] {
  const { name, settings } = index;
  const { numberOfReplicas: replicas, numberOfShards: shards } = settings;
  if (replicas === 0) return [];
  const ofKind = nodesOfTier(state.nodes, tierKey(engineKindFor(state, index), ""));
  const copyingCount = ofKind.nodes.length - ofKind.withoutRecovery.length;
  if (!hasAllocationRules(state, index) && replicas < copyingCount) return [];
  const dataNodes = [...state.nodes.values()].filter((node) => node.nodeType === "data");
  if (dataNodes.length === 0) return [];
  const disabled = disabledBy(state, settings);
  if (disabled !== undefined) {
    return [`replicas of index [${name}] stay unassigned while ${disabled}`];
  }
  const { nodes, why } = eligibleNodes(dataNodes, state, index);
  const { count, why: cause } = tightestBound(nodes, { state, copies: replicas + 1, why });
  const advice = (countMax: number): string =>
    `: add such nodes, or set ${indexFields.numberOfReplicas.key}=${String(Math.max(0, countMax))}`;
  if (count < replicas + 1) {
    const missing = Math.min(replicas, replicas + 1 - count);
    const all = counted(replicas, "replica");
    const what = `${String(missing)} of ${all} of each shard of index [${name}] ${neverAllocated}`;
    return [`${what}, because ${cause}${advice(count - 1)}`];
  }
  const perNode = indexAllocationSettings(settings).totalShardsPerNode;
  const capacity = nodes.length * perNode;
  const copies = shards * (replicas + 1);
  if (perNode <= 0 || capacity >= copies) return [];
  const limit = `${indexSettings.totalShardsPerNode.key}=${String(perNode)}`;
  const excess = copies - capacity;
  const what = `${String(excess)} of ${counted(copies, "copy", "copies")} of index [${name}]`;
  const because = `${counted(nodes.length, "data node")} can hold ${String(capacity)} [${limit}]`;
  return [
    `${what} ${neverAllocated}, because ${because}${advice(Math.floor(capacity / shards) - 1)}`,
  ];
}

function hasAllocationRules(state: ClusterState, index: KindSubject): boolean {
  const { settings: ofIndex, formats, engineKind } = index;
  if (formats !== undefined && !isFormat2Allowed(state, engineKind)) return true;
  const cluster = allocationSettings(state.settings);
  const own = indexAllocationSettings(ofIndex);
  const filters = [cluster.filters, own.filters].flatMap(({ include, require, exclude }) => [
    ...include,
    ...require,
    ...exclude,
  ]);
  return (
    filters.length + cluster.awarenessAttributes.length + own.tiers.length > 0 ||
    cluster.sameShardHost ||
    state.intents.size > 0 ||
    own.totalShardsPerNode > 0 ||
    (own.allocationEnable ?? cluster.allocationEnable) !== "all"
  );
}

function disabledBy({ settings }: ClusterState, ofIndex: IndexSettings): string | undefined {
  const own = indexAllocationSettings(ofIndex).allocationEnable;
  const enable = own ?? allocationSettings(settings).allocationEnable;
  if (enable === "all") return undefined;
  const { key } = (own === undefined ? clusterSettings : indexSettings).allocationEnable;
  return `${key}=${enable}`;
}

/**
 * Returns the nodes that match the kind, tier and allocation filters, have all awareness labels,
 * can copy shards, and have no permanent intent (an operator's request to drain, exclude or replace the
 * node, without an expiry). `why` is a suffix for a warning that says why the other nodes are left
 * out.
 */
function eligibleNodes(
  dataNodes: readonly NodeRecord[],
  state: ClusterState,
  index: KindSubject,
): { readonly nodes: readonly NodeRecord[]; readonly why: string } {
  const ofIndex = index.settings;
  const engineKind = engineKindFor(state, index);
  const { filters, awarenessAttributes } = allocationSettings(state.settings);
  const own = indexAllocationSettings(ofIndex);
  const [nodeOfTier] = nodesOfIndexTier(state, index).nodes;
  const tier = nodeOfTier && tierOf(nodeOfTier);
  const objections = new Set<string>();
  const nodes = dataNodes.filter((node) => {
    const missing = awarenessAttributes.find((label) => labelOf(node, label) === undefined);
    const text =
      own.tiers.length > 0 && tierOf(node) !== tier
        ? `node [${node.nodeId}] has tier [${tierOf(node)}] [${own.tiersSetting}=${own.tiers.join(",")}]`
        : (otherKindOf(node, engineKind, index) ??
          filterObjection(filters, node)?.text ??
          filterObjection(own.filters, node)?.text ??
          (missing === undefined ? undefined : `node [${node.nodeId}] has no label [${missing}]`) ??
          (hasCapability(node, "peer_recovery") ? undefined : cannotCopy(node)) ??
          permanentIntentText(node, state));
    if (text !== undefined) objections.add(text);
    return text === undefined;
  });
  const [first] = objections;
  const others = objections.size - 1;
  const more = others > 0 ? `, and ${counted(others, "more node")} cannot have copies` : "";
  return { nodes, why: first === undefined ? "" : ` (${first}${more})` };
}

function otherKindOf(
  node: NodeRecord,
  engineKind: string | undefined,
  index: KindSubject,
): string | undefined {
  if (lacksFormatOf(node, index)) return olderFormatText(node.nodeId);
  if (node.engineKind === engineKind) return undefined;
  const needed = engineText({ engineKind });
  return `node [${node.nodeId}] has ${engineText(node)}, and the index needs nodes with ${needed}`;
}

/** Counts those of the nodes that can take a replica of the index. */
export function copyTakersCount(
  nodes: readonly NodeRecord[],
  state: ClusterState,
  index: KindSubject,
): number {
  const dataNodes = nodes.filter(({ nodeType }) => nodeType === "data");
  return eligibleNodes(dataNodes, state, index).nodes.length;
}

function cannotCopy({ nodeId }: NodeRecord): string {
  return `node [${nodeId}] cannot copy a shard from another node`;
}

function tierOf(node: NodeRecord): string {
  return node.attributes.storageTier;
}

function permanentIntentText(
  { nodeId }: NodeRecord,
  { intents }: ClusterState,
): string | undefined {
  for (const intent of intents.values()) {
    if (intent.nodeId !== nodeId || intent.kind === "restart" || intent.expiresAtMs > 0) continue;
    return `node [${nodeId}] has the intent ${intent.kind}`;
  }
  return undefined;
}

/** Returns how many copies of one shard the nodes can hold, and the rule that limits them most. */
function tightestBound(
  nodes: readonly NodeRecord[],
  request: { readonly state: ClusterState; readonly copies: number; readonly why: string },
): CopiesBound {
  const { copies, why } = request;
  const settings = allocationSettings(request.state.settings);
  const only = `only ${counted(nodes.length, "data node")} can have a copy${why}`;
  const bounds: CopiesBound[] = [
    { count: nodes.length, why: nodes.length === 0 ? `no data node can have a copy${why}` : only },
  ];
  if (settings.sameShardHost) {
    const count = new Set(nodes.map((node) => node.bindAddr)).size;
    const limit = `[${clusterSettings.sameShardHost.key}=true]`;
    bounds.push({ count, why: `the data nodes are on ${counted(count, "host")} ${limit}` });
  }
  for (const attribute of settings.awarenessAttributes) {
    const perValue = new Map<string, number>();
    for (const value of settings.awarenessForced.get(attribute) ?? []) perValue.set(value, 0);
    for (const node of nodes) {
      const value = labelOf(node, attribute) ?? "";
      perValue.set(value, (perValue.get(value) ?? 0) + 1);
    }
    // Each value of the attribute (each zone, for example) holds at most an equal share of the
    // copies, and at most one copy for each of its nodes.
    const countMax = Math.ceil(copies / Math.max(1, perValue.size));
    const count = [...perValue.values()].reduce((sum, held) => sum + Math.min(held, countMax), 0);
    const limit = `[${clusterSettings.awarenessAttributes.key}=${attribute}]`;
    const each = `each value of [${attribute}] can hold ${counted(countMax, "copy", "copies")}`;
    bounds.push({ count, why: `${each}, and some have too few nodes ${limit}` });
  }
  return bounds.reduce((least, one) => (one.count < least.count ? one : least));
}

export type ReplicasBasis = Pick<ClusterState, "nodes" | "settings" | "intents">;

/**
 * The default number of replicas is 0 if no data node of the tier can copy shards, because the
 * replicas would stay unassigned.
 */
export function defaultReplicas(
  state: ReplicasBasis,
  index: IndexSettings,
): { readonly count: number; readonly warnings: readonly string[] } {
  const count = settingValue(state.settings, clusterSettings.defaultReplicas);
  if (count === 0 || canCopyShards(state, index)) return { count, warnings: [] };
  const text =
    "the index gets no replicas, because no data node can copy shards: " +
    "if a node is lost, its documents are lost";
  return { count: 0, warnings: [text] };
}
