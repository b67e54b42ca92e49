/**
 * Placement rules that delay copies. They limit concurrent recoveries, which slow down the normal
 * work of data nodes, and wait until the previous leader's shard requests have
 * expired.
 */
import { counted } from "../../../common/base/counted.js";
import { allocationSettings } from "../../state/settings/allocation-settings.js";
import { hasCapability, primaryOf, type ShardRecord } from "../../../common/model/model.js";
import { clusterSettings } from "../../../common/model/settings-table.js";
import { yes, type CopyQuestion, type NodeQuestion, type SoftDecision } from "./decision.js";
import { startsEmpty } from "../../../common/model/restore-origin.js";

const incomingSetting = clusterSettings.nodeIncomingRecoveries.key;
const outgoingSetting = clusterSettings.nodeOutgoingRecoveries.key;
const initialSetting = clusterSettings.nodeInitialPrimaries.key;
const clusterSetting = clusterSettings.clusterConcurrentRecoveries.key;
const rebalanceSetting = clusterSettings.clusterConcurrentRebalance.key;

/**
 * Limits the copies that a node receives, the copies that it sends, and all recoveries in the
 * cluster. New primaries have a separate limit, because no node sends their data. Replicas of a
 * new shard that are created empty have no limit.
 */
export function decideThrottle(question: NodeQuestion): SoftDecision {
  const { loads, copy, view, shard } = question;
  const { nodeId } = question.node;
  const limits = allocationSettings(view.state.settings);
  if (isEmptyReplica(question)) return yes;
  if (copy.role === "primary" && copy.state === "UNASSIGNED") {
    const limit = limits.nodeInitialPrimaries;
    if (loads.initialPrimaries(nodeId) < limit) return yes;
    const primaries = counted(limit, "new primary", "new primaries");
    const reason = `${nodeId} is already creating ${primaries}, the maximum`;
    return throttle(reason, initialSetting, limit);
  }
  const incomingLimit = limits.nodeIncomingRecoveries;
  if (loads.incoming(nodeId) >= incomingLimit) {
    const reason = `${nodeId} is already receiving ${copies(incomingLimit)}, the maximum`;
    return throttle(reason, incomingSetting, incomingLimit);
  }
  const sender = senderOf(shard);
  const outgoingLimit = limits.nodeOutgoingRecoveries;
  if (sender !== "" && loads.outgoing(sender) >= outgoingLimit) {
    const activity = `is already sending ${copies(outgoingLimit)}, the maximum`;
    return throttle(`${sender} has the primary and ${activity}`, outgoingSetting, outgoingLimit);
  }
  const clusterLimit = limits.clusterConcurrentRecoveries;
  const isUnlimited = clusterLimit < 0;
  if (isUnlimited || loads.recoveries() < clusterLimit) return yes;
  const reason = `the cluster is already recovering ${copies(clusterLimit)}, the maximum`;
  return throttle(reason, clusterSetting, clusterLimit);
}

function isEmptyReplica({ copy, index, shard, node }: NodeQuestion): boolean {
  if (copy.role === "primary" || copy.state !== "UNASSIGNED") return false;
  return startsEmpty(index, shard) && hasCapability(node, "empty_replicas");
}

/**
 * Limits moves that only improve the balance. Such a move must leave one recovery slot free on the
 * receiving node and on the sending node: a large copy can take hours to move, and an unassigned
 * copy must not wait for it. If a node has only one slot, moves may use it.
 */
export function decideThrottleBalance({ node, loads, view, shard }: NodeQuestion): SoftDecision {
  const limits = allocationSettings(view.state.settings);
  const incomingLimit = limits.nodeIncomingRecoveries;
  if (needsLastSlot(loads.incoming(node.nodeId), incomingLimit)) {
    return reserveSlot(node.nodeId, incomingSetting, incomingLimit);
  }
  const sender = senderOf(shard);
  const outgoingLimit = limits.nodeOutgoingRecoveries;
  if (sender !== "" && needsLastSlot(loads.outgoing(sender), outgoingLimit)) {
    return reserveSlot(sender, outgoingSetting, outgoingLimit);
  }
  return yes;
}

export function decideConcurrentRebalance({ view, loads }: CopyQuestion): SoftDecision {
  const limit = allocationSettings(view.state.settings).clusterConcurrentRebalance;
  const isUnlimited = limit < 0;
  const movesCount = loads.relocations();
  if (isUnlimited || movesCount < limit) return yes;
  const reason = `the cluster is already moving ${copies(movesCount)}`;
  return throttle(reason, rebalanceSetting, limit);
}

/**
 * A node without the capability `fencing` does not reject outdated leaders, so it may still carry
 * out an order of the previous leader to create or delete a copy. Until the deadline of such an
 * request, the allocator does not assign a copy that the request may create, and gives the node no
 * copies of an index whose shards the request may delete.
 */
export function decideUnfencedNodeDelay({
  node,
  index,
  copy,
  leaderStats,
}: NodeQuestion): SoftDecision {
  const { nodeId } = node;
  const place = { nodeId, indexName: index.name, allocationId: copy.allocationId };
  const atMs = leaderStats.unfencedUntilMs(place);
  if (atMs <= leaderStats.nowMs) return yes;
  const text = `${nodeId} may still carry out an order of the previous leader`;
  return { verdict: "throttle", code: "held_back", text, atMs };
}

/**
 * Returns the node of the primary, which sends the data of new copies, or an empty string if the
 * primary has no current or former node.
 */
function senderOf(shard: ShardRecord): string {
  return primaryOf(shard)?.nodeId ?? "";
}

function needsLastSlot(usedCount: number, limit: number): boolean {
  return limit > 1 && usedCount >= limit - 1;
}

function copies(count: number): string {
  return counted(count, "copy", "copies");
}

function reserveSlot(nodeId: string, setting: string, limit: number): SoftDecision {
  const reason = `${nodeId} reserves its last recovery slot for unassigned copies`;
  return throttle(reason, setting, limit);
}

function throttle(reason: string, setting: string, limit: number): SoftDecision {
  const text = `${reason} [${setting}=${String(limit)}]`;
  return { verdict: "throttle", code: "throttled", text, setting };
}
