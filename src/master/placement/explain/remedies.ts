/**
 * Proposes remedies: changes by which an operator could remove a placement rule's rejection
 * (`objection`) of a copy on a node, the easiest first. fix-search.ts tests them in a simulation,
 * because rules affect each other.
 */
import { ownValue } from "../../../common/base/own-value.js";
import {
  allocationSettings,
  indexAllocationSettings,
} from "../../state/settings/allocation-settings.js";
import { engineKindField } from "../../state/nodes/engine-kind.js";
import { engineKindFor } from "../../state/nodes/kind-choice.js";
import {
  hasCapability,
  type IndexRecord,
  type NodeIntent,
  type NodeIntentKind,
  type NodeRecord,
  primaryOf,
} from "../../../common/model/model.js";
import { type Change, hypotheticalNodePrefix } from "./changes.js";
import type { CopyQuestion, Decision, NodeQuestion } from "../rules/decision.js";
import { reasonOf } from "../rules/rule-table.js";
import type { RemedyName } from "../rules/rule.js";
import { attributeOf, labelOf } from "../../state/nodes/node-attributes.js";
import { forcePrefix } from "../../../common/model/setting-families.js";
import { clusterSettings, indexSettings } from "../../../common/model/settings-table.js";
import { addTo } from "../view/loads.js";

const tierSetting = indexSettings.tierPreference.key;

type Remedy = (question: NodeQuestion, objection: Decision) => readonly Change[];

/** Returns changes of which any one may remove the rejection, or none if no change helps. */
export function remediesFor(question: NodeQuestion, objection: Decision): readonly Change[] {
  return remedies[reasonOf(objection.code).remedy](question, objection);
}

const remedies: Readonly<Record<RemedyName, Remedy>> = {
  none: () => [],
  retry: () => [{ kind: "retry" }],
  clearIntents: (question) =>
    blockingIntents(question).map(({ nodeId, kind }) => ({
      kind: "clear_intent",
      nodeId,
      intent: kind,
    })),
  returnNode: ({ node }) => [{ kind: "return_node", nodeId: node.nodeId }],
  returnHolder: (question) =>
    lostHolders(question).map((nodeId) => ({ kind: "return_node", nodeId })),
  resolveDangling: ({ node, index }) => {
    const isDangling = node.dangling.some(({ indexName }) => indexName === index.name);
    const canDiscard = isDangling && hasCapability(node, "peer_recovery");
    return canDiscard ? [{ kind: "resolve_dangling", nodeId: node.nodeId }] : [];
  },
  switchOn: (question, { setting: key }) =>
    key === undefined ? [] : enableRemedies(question, key),
  changeTier: (question) => [setting(question, tierSetting, question.node.attributes.storageTier)],
  changeFilter: (question, objection) => filterRemedies(question, objection.setting ?? ""),
  relaxAwareness: awarenessRemedies,
  relieveDisk: diskRemedies,
  raiseMaxShards: ({ node, loads }) => {
    const from = node.attributes.maxShards;
    const to = Math.max(from, loads.held(node.nodeId)) + 1;
    return [{ kind: "raise_max_shards", nodeId: node.nodeId, from, to }];
  },
  raiseShardLimit,
  // Only a limit of 0 throttles a copy permanently, so 1 is enough.
  raiseThrottle: (question, objection) => [setting(question, objection.setting ?? "", "1")],
};

/** Returns a new node that passes the rules for kinds, tiers, filters and zones. */
export function newNodeFor(question: CopyQuestion): Extract<Change, { kind: "add_node" }> {
  const { view, index, shard } = question;
  const ofCluster = allocationSettings(view.state.settings);
  const ofIndex = indexAllocationSettings(index.settings);
  const labels = new Map<string, string>();
  let tier = ofIndex.tiers[0] ?? "";
  for (const attribute of ofCluster.awarenessAttributes) {
    labels.set(attribute, scarcestValue(question, attribute));
  }
  for (const { include, require } of [ofCluster.filters, ofIndex.filters]) {
    const [first] = include;
    for (const filter of first === undefined ? require : [first, ...require]) {
      const value = (filter.values[0] ?? "").replaceAll("*", "");
      if (filter.attribute === "_tier") tier = value;
      else if (!filter.attribute.startsWith("_")) labels.set(filter.attribute, value);
    }
  }
  const source = view.state.nodes.get(primaryOf(shard)?.nodeId ?? "");
  const version = source?.attributes.version ?? "";
  const engine = engineKindField({ engineKind: engineKindFor(view.state, index) });
  return {
    kind: "add_node",
    tier,
    labels: Object.fromEntries(labels),
    version,
    ...engine,
    count: 1,
  };
}

function lostHolders(question: CopyQuestion): string[] {
  return holdersOfInSync(question).filter((nodeId) => {
    const node = question.view.state.nodes.get(nodeId);
    return node !== undefined && node.status !== "healthy";
  });
}

/** Returns the last nodes of unassigned in-sync copies, except nodes that have lost the files. */
export function holdersOfInSync({ shard }: Pick<CopyQuestion, "shard">): string[] {
  const holders: string[] = [];
  for (const copy of shard.copies) {
    if (copy.state !== "UNASSIGNED" || copy.reason === "copy_missing") continue;
    if (copy.nodeId !== "" && shard.inSync.includes(copy.allocationId)) holders.push(copy.nodeId);
  }
  return holders;
}

function setting(question: CopyQuestion, key: string, to: string | null): Change {
  const { view, index } = question;
  const isOfIndex = key.startsWith("index.");
  const from = isOfIndex ? fromIndex(index, key) : ownValue(view.state.settings, key);
  return { kind: "setting", scope: isOfIndex ? "index" : "cluster", key, from, to };
}

function fromIndex(index: IndexRecord, key: string): string | undefined {
  const custom = ownValue(index.settings.custom, key);
  if (custom !== undefined || key !== tierSetting) return custom;
  return index.settings.tiering.defaultTier;
}

/**
 * For a setting that forbids the placement, proposes first to remove the setting, so that the
 * cluster setting or the default applies.
 */
function enableRemedies(question: CopyQuestion, key: string): readonly Change[] {
  if (key.endsWith(".same_shard.host")) return [setting(question, key, null)];
  return [setting(question, key, null), setting(question, key, "all")];
}

/**
 * Returns the intents (requests of operators, such as a drain) that may keep the copy off the node:
 * those that involve this node, and those of the copy's current or last node.
 */
function blockingIntents({ view, node, copy }: NodeQuestion): NodeIntent[] {
  const found = [...view.intentsOf(node.nodeId), ...view.intentsWithReplacement(node.nodeId)];
  if (copy.nodeId !== "" && copy.nodeId !== node.nodeId) {
    const kinds: readonly NodeIntentKind[] =
      copy.state === "UNASSIGNED" ? ["restart", "replace"] : ["replace"];
    found.push(...view.intentsOf(copy.nodeId).filter((intent) => kinds.includes(intent.kind)));
  }
  return found;
}

function raiseShardLimit(question: NodeQuestion, objection: Decision): readonly Change[] {
  const key = objection.setting ?? "";
  const { loads, node, index } = question;
  const held = key.startsWith("index.")
    ? loads.indexHeld(node.nodeId, index.name)
    : loads.held(node.nodeId);
  return [setting(question, key, String(held + 1))];
}

/** Returns changes of a filter that allow this node and as few others as possible. */
function filterRemedies(question: NodeQuestion, key: string): readonly Change[] {
  const removed = setting(question, key, null);
  const from = removed.kind === "setting" ? (removed.from ?? "") : "";
  const attribute = key.slice(key.lastIndexOf(".") + 1);
  const value = nameableValue(question.node, attribute);
  if (value === undefined || value === "" || from === "") return [removed];
  if (key.includes(".include.")) return [setting(question, key, `${from},${value}`), removed];
  if (!key.includes(".exclude.")) return [removed];
  const others = from.split(",").filter((part) => part.trim() !== value);
  return others.length === 0 ? [removed] : [setting(question, key, others.join(",")), removed];
}

/**
 * Returns an attribute of a node, or undefined for the name or address of a hypothetical node,
 * which no filter can name.
 */
function nameableValue(node: NodeRecord, attribute: string): string | undefined {
  const isHypothetical = node.nodeId.startsWith(hypotheticalNodePrefix);
  if (isHypothetical && ["_name", "_id", "_ip", "_host"].includes(attribute)) return undefined;
  return attributeOf(node, attribute);
}

function awarenessRemedies(question: NodeQuestion): readonly Change[] {
  const { view } = question;
  const { awarenessAttributes } = allocationSettings(view.state.settings);
  const changes: Change[] = [...labelRemedies(question, awarenessAttributes)];
  for (const attribute of awarenessAttributes) {
    const key = `${forcePrefix}${attribute}.values`;
    if (view.state.settings[key] !== undefined) changes.push(setting(question, key, null));
  }
  for (const attribute of awarenessAttributes) {
    const others = awarenessAttributes.filter((one) => one !== attribute);
    const to = others.length === 0 ? null : others.join(",");
    changes.push(setting(question, clusterSettings.awarenessAttributes.key, to));
  }
  return changes;
}

/** Proposes nothing if no node has a missing label, because the setting is then the likely error. */
function labelRemedies(question: NodeQuestion, attributes: readonly string[]): readonly Change[] {
  const { view, node } = question;
  const missing = attributes.filter((attribute) => labelOf(node, attribute) === undefined);
  const isInUse = (attribute: string): boolean =>
    view.dataNodes.some((other) => labelOf(other, attribute) !== undefined);
  if (missing.length === 0 || !missing.every(isInUse)) return [];
  const labels = missing.map((name) => [name, scarcestValue(question, name)] as const);
  return [{ kind: "add_labels", nodeId: node.nodeId, labels: Object.fromEntries(labels) }];
}

/**
 * Proposes to raise the watermark, at most to the next higher watermark, or to free disk space.
 * Raises only a percentage: a watermark in bytes or as a ratio is assumed to be a value that an
 * operator has calculated deliberately.
 */
function diskRemedies(question: NodeQuestion, objection: Decision): readonly Change[] {
  const { node, leaderStats, loads, key, view } = question;
  const disk = leaderStats.disk(node.nodeId);
  if (disk === undefined) return [];
  const settings = allocationSettings(view.state.settings);
  const { diskLow: low, diskHigh: high, diskFlood: floodStage } = settings;
  const isLow = objection.code === "disk_low_watermark";
  const usedBytes =
    disk.usedBytes + loads.arrivingBytes(node.nodeId) + (isLow ? leaderStats.shardBytes(key) : 0);
  const changes: Change[] = [];
  const [mark, nextMark] = isLow ? [low, high] : [high, floodStage];
  const percent = Math.floor((100 * usedBytes) / disk.totalBytes) + 1;
  if (
    mark.text.endsWith("%") &&
    nextMark.kind === "used_ratio" &&
    percent <= nextMark.ratio * 100
  ) {
    changes.push(setting(question, objection.setting ?? "", `${String(percent)}%`));
  }
  const watermarkBytes =
    mark.kind === "used_ratio" ? disk.totalBytes * mark.ratio : disk.totalBytes - mark.freeBytes;
  const bytes = Math.floor(usedBytes - watermarkBytes) + 1;
  if (bytes <= disk.usedBytes) changes.push({ kind: "free_disk", nodeId: node.nodeId, bytes });
  return changes;
}

/**
 * Returns the label value with the fewest copies of the shard. In a tie, the values of
 * `awareness.force` come first, even if no node has them.
 */
function scarcestValue(question: CopyQuestion, attribute: string): string {
  const { view, loads, key } = question;
  const counts = new Map<string, number>();
  for (const value of allocationSettings(view.state.settings).awarenessForced.get(attribute) ??
    []) {
    counts.set(value, 0);
  }
  for (const node of view.dataNodes) {
    const value = labelOf(node, attribute);
    if (value !== undefined) addTo(counts, value, 0);
  }
  for (const nodeId of loads.nodesOf(key)) {
    const node = view.state.nodes.get(nodeId);
    const value = node === undefined ? undefined : labelOf(node, attribute);
    if (value !== undefined) addTo(counts, value, 1);
  }
  let best = "new";
  let least = Infinity;
  for (const [value, count] of counts) {
    if (count >= least) continue;
    best = value;
    least = count;
  }
  return best;
}
