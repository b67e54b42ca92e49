/**
 * Placement rules that spread copies, so that a failure destroys only one copy of a shard, and no
 * node gets most of an index.
 */
import { counted } from "../../../common/base/counted.js";
import { allocationSettings } from "../../state/settings/allocation-settings.js";
import { copiesCountOf, type IndexSettings } from "../../../common/model/model.js";
import { isLostReplica } from "../../state/indices/lost-replicas.js";
import { labelOf } from "../../state/nodes/node-attributes.js";
import { forcePrefix } from "../../../common/model/setting-families.js";
import { clusterSettings } from "../../../common/model/settings-table.js";
import { yes, type Decision, type NodeQuestion } from "./decision.js";
import { awarenessSetting, decideLabels, eligibleNodes } from "./node-selection.js";

const hostSetting = clusterSettings.sameShardHost.key;

/**
 * A node never has two copies of a shard. With the setting `same_shard.host`, the same applies to a
 * host.
 */
export function decideSameShard(question: NodeQuestion): Decision {
  const { loads, key, node, view } = question;
  if (loads.holds(node.nodeId, key) || replacesLostReplica(question)) {
    const text = `${node.nodeId} already has a copy of this shard`;
    return { verdict: "no", code: "same_shard", text };
  }
  return allocationSettings(view.state.settings).sameShardHost ? decideSameHost(question) : yes;
}

/** The primary may be lost, too. For unassigned copies, `decideRecoverable` checks that. */
function replacesLostReplica({ copy, shard, node }: NodeQuestion): boolean {
  if (copy.state === "UNASSIGNED") return false;
  return shard.copies.some((one) => one.nodeId === node.nodeId && isLostReplica(shard, one));
}

function decideSameHost({ loads, key, node, view, shard, copy }: NodeQuestion): Decision {
  const others = new Set(loads.nodesOf(key));
  // A copy that is leaving a node is still on its host.
  for (const other of shard.copies) if (other.state === "RELOCATING") others.add(other.nodeId);
  // A copy may move between two nodes of a host.
  if (copy.state !== "UNASSIGNED") others.delete(copy.nodeId);
  for (const nodeId of others) {
    if (view.state.nodes.get(nodeId)?.bindAddr !== node.bindAddr) continue;
    const host = `host ${node.bindAddr} already has a copy of this shard, on ${nodeId}`;
    const text = `${host} [${hostSetting}=true]`;
    return { verdict: "no", code: "same_host", text, setting: hostSetting };
  }
  return yes;
}

/**
 * The copies of a shard are spread over the values of node labels (`attribute`), such as zones. A
 * value that the setting `awareness.force` lists gets its share of the copies even if no node has
 * that value: those copies stay unassigned, so that the other nodes are not overloaded.
 */
export function decideAwareness(question: NodeQuestion): Decision {
  const { view, node, index } = question;
  const { awarenessAttributes } = allocationSettings(view.state.settings);
  if (awarenessAttributes.length === 0) return yes;
  const labels = decideLabels(view.state.settings, node);
  if (labels !== yes) return labels;
  for (const attribute of awarenessAttributes) {
    const value = labelOf(node, attribute) ?? "";
    const limit = copiesPerValueMax(index.settings, valuesCount(question, attribute));
    const others = othersWith(question, attribute, value);
    if (others >= limit) {
      return tooManyCopies(question, { attribute, value, count: others + 1, limit });
    }
  }
  return yes;
}

export function copiesPerValueMax(
  { numberOfReplicas }: IndexSettings,
  valuesCount: number,
): number {
  return Math.ceil((1 + numberOfReplicas) / Math.max(1, valuesCount));
}

function valuesCount(question: NodeQuestion, attribute: string): number {
  const present = eligibleNodes(question).valuesOf(attribute);
  return present.size + absentForcedCount(question, attribute, present);
}

function absentForcedCount(
  { view }: NodeQuestion,
  attribute: string,
  present: ReadonlySet<string>,
): number {
  let count = 0;
  for (const value of allocationSettings(view.state.settings).awarenessForced.get(attribute) ??
    []) {
    if (!present.has(value)) count += 1;
  }
  return count;
}

/**
 * Counts the other copies of the shard on nodes with this label value, excluding those that are
 * leaving.
 */
function othersWith(question: NodeQuestion, attribute: string, value: string): number {
  const { loads, key, view, copy } = question;
  const own = copy.state === "UNASSIGNED" ? "" : copy.nodeId;
  let count = 0;
  for (const nodeId of loads.nodesOf(key)) {
    if (nodeId === own) continue;
    const node = view.state.nodes.get(nodeId);
    if (node !== undefined && labelOf(node, attribute) === value) count += 1;
  }
  return count;
}

function tooManyCopies(
  question: NodeQuestion,
  details: {
    readonly attribute: string;
    readonly value: string;
    readonly count: number;
    readonly limit: number;
  },
): Decision {
  const { attribute, value, count, limit } = details;
  const { index, view } = question;
  const copies = counted(1 + index.settings.numberOfReplicas, "copy", "copies");
  const reason = `${attribute}=${value} would have ${String(count)} of ${copies} of this shard`;
  const { awarenessAttributes, awarenessForced } = allocationSettings(view.state.settings);
  const present = eligibleNodes(question).valuesOf(attribute);
  const hasAbsentForcedValue = absentForcedCount(question, attribute, present) > 0;
  const setting = hasAbsentForcedValue ? `${forcePrefix}${attribute}.values` : awarenessSetting;
  const values = hasAbsentForcedValue
    ? (awarenessForced.get(attribute) ?? [])
    : awarenessAttributes;
  const text = `${reason}, the maximum is ${String(limit)} [${setting}=${values.join(",")}]`;
  return { verdict: "no", code: "awareness", text, setting };
}

/**
 * A node that already has its even share of an index gets another copy only if no other node may
 * have it. Otherwise, this node would do more than its share of the work and slow down the whole
 * index.
 */
export function decideIndexSpread(question: NodeQuestion): Decision {
  const { node, index, loads } = question;
  const share = evenShare(index.settings, eligibleNodes(question).nodes.length);
  const count = loads.indexCopies(node.nodeId, index.name);
  if (count < share) return yes;
  const copies = `${counted(count, "copy", "copies")} of index ${index.name}`;
  const text = `${node.nodeId} has ${copies}; an even spread would give it ${String(share)}`;
  return { verdict: "not_preferred", code: "index_spread", text };
}

export function evenShare(settings: IndexSettings, nodesCount: number): number {
  return nodesCount === 0 ? Infinity : Math.ceil(copiesCountOf(settings) / nodesCount);
}
