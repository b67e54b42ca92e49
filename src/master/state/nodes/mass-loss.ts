/**
 * Detects a mass loss: the loss of a fifth of the data nodes, or of a whole zone, within a minute.
 * Its usual cause is a network or power failure, which ends before the copies could be rebuilt.
 * Detection uses only the replicated state, so a new leader finds the same loss. The state machine
 * does not use this file, so its rules may differ between releases.
 */
import { asNodeRecord, isLeaving, isRunning } from "./absence.js";
import { allocationSettings } from "../settings/allocation-settings.js";
import { unregisteredDetail } from "../commands/nodes.js";
import { indexHealth } from "../health.js";
import {
  type ClusterState,
  type IndexRecord,
  intentKey,
  isRelocationTarget,
  type ShardCopy,
  type ShardRecord,
  type UnassignedCopy,
} from "../../../common/model/model.js";
import { labelOf } from "./node-attributes.js";
import { clusterSettings, settingValue } from "../../../common/model/settings-table.js";

const windowMs = 60_000;
const massLossDivisor = 5;
/** One lost node is never a mass loss, even if it is a fifth of the cluster or a whole zone. */
const lostCountMin = 2;

/**
 * Time and detail of the loss of a node. Without a record of its absence, as in older feature
 * versions, both come from its most recently unassigned copy.
 */
export type NodeLoss = Pick<UnassignedCopy, "sinceMs" | "detail">;

/**
 * Returns the loss of a node if it counts although no copy waits for it. An empty node that was
 * stopped or drained is no loss.
 */
export function recordedLoss(state: ClusterState, nodeId: string): NodeLoss | undefined {
  const absence = state.absences.get(nodeId);
  if (absence === undefined || absence.cause === "removed") return undefined;
  const isUnplanned = absence.cause === "lost" && !isLeaving(state, nodeId);
  return isUnplanned || absence.hadCopies ? { ...absence, detail: "" } : undefined;
}

export function massLossDelayMs(settings: ClusterState["settings"]): number {
  return settingValue(settings, clusterSettings.massLossDelay);
}

export function zoneLabels(settings: ClusterState["settings"]): readonly string[] {
  const { awarenessAttributes } = allocationSettings(settings);
  return awarenessAttributes.length > 0 ? awarenessAttributes : ["zone"];
}

export function isUnassignedByNodeLoss(copy: ShardCopy): copy is UnassignedCopy {
  return copy.state === "UNASSIGNED" && copy.reason === "node_left" && copy.nodeId !== "";
}

/** True if the copy should return to its last node, because that node still has its files. */
export function prefersLastNode(copy: ShardCopy): boolean {
  if (copy.state !== "UNASSIGNED" || copy.nodeId === "") return false;
  const isAdoptedReplica = copy.reason === "index_adopted" && copy.role === "replica";
  return isAdoptedReplica || copy.reason === "node_left";
}

/**
 * Returns true if the lost replicas of a shard may wait for their nodes during a mass loss, longer
 * than the index's usual delay. A shard with fewer than two assigned copies, or whose index has no
 * delay, gets no such wait.
 */
export function canWaitLonger({ settings }: IndexRecord, { copies }: ShardRecord): boolean {
  let count = 0;
  for (const copy of copies) if (copy.state !== "UNASSIGNED" && !isRelocationTarget(copy)) count++;
  return count >= 2 && settings.delayedTimeoutMs > 0;
}

/**
 * Returns true if an operator removed the node after its loss, so the node is not expected back. A
 * node that lost its copies by unregistering does not count, because it may only be restarting.
 */
export function isRemovedAfterLoss(
  { nodes, absences }: ClusterState,
  nodeId: string,
  loss: NodeLoss,
): boolean {
  const absence = absences.get(nodeId);
  if (absence !== undefined) return absence.cause === "removed";
  return !nodes.has(nodeId) && loss.detail !== unregisteredDetail;
}

/**
 * Returns the IDs of the nodes in `losses` that are part of a mass loss. The result omits lost
 * nodes that have returned, that an operator has removed, or that have an announced restart.
 */
export function findMassLoss(
  state: ClusterState,
  losses: ReadonlyMap<string, NodeLoss>,
): ReadonlySet<string> {
  const lost = [...losses]
    .filter(([nodeId, loss]) => isAway(state, nodeId) && !isRemovedAfterLoss(state, nodeId, loss))
    .map(([nodeId, { sinceMs }]) => ({ nodeId, sinceMs }))
    .sort((a, b) => a.sinceMs - b.sinceMs);
  if (lost.length < lostCountMin) return new Set();
  const registered = [...state.nodes.values()].filter(({ nodeType }) => nodeType === "data");
  // Nodes that stopped long before the last loss are no longer part of the cluster.
  const recentMs = (lost.at(-1)?.sinceMs ?? 0) - massLossDelayMs(state.settings) - windowMs;
  const members = lost.filter((one) => state.nodes.has(one.nodeId) || one.sinceMs >= recentMs);
  const stopped = members.filter((one) => !state.nodes.has(one.nodeId));
  const nodesCount = registered.length + stopped.length;
  const found = new Set(lostTogether(lost, Math.ceil(nodesCount / massLossDivisor)));
  for (const label of zoneLabels(state.settings)) {
    const running = registered.filter(({ status }) => status !== "offline");
    const runningZones = new Set(running.map((node) => labelOf(node, label)));
    const byZone = new Map<string, LostNode[]>();
    for (const one of members) {
      const absence = state.absences.get(one.nodeId);
      const node = state.nodes.get(one.nodeId) ?? (absence && asNodeRecord(absence));
      const zone = node && labelOf(node, label);
      if (zone === undefined || runningZones.has(zone)) continue;
      const inZone = byZone.get(zone) ?? [];
      byZone.set(zone, inZone);
      inZone.push(one);
    }
    for (const inZone of byZone.values()) {
      // In a zone without a running node, it is enough that a majority of the lost nodes failed
      // within one minute, because the others may have failed long before.
      const countMin = Math.floor(inZone.length / 2) + 1;
      for (const nodeId of lostTogether(inZone, countMin)) found.add(nodeId);
    }
  }
  return found;
}

function isAway(state: ClusterState, nodeId: string): boolean {
  return !isRunning(state, nodeId) && !state.intents.has(intentKey("restart", nodeId));
}

interface LostNode {
  readonly nodeId: string;
  readonly sinceMs: number;
}

/**
 * Returns the nodes that were lost within any period of `windowMs` in which at least `countMin`
 * nodes were lost. `lost` is sorted by time.
 */
function lostTogether(lost: readonly LostNode[], countMin: number): string[] {
  const found: string[] = [];
  let first = 0;
  let foundUntil = 0;
  for (const [last, { sinceMs }] of lost.entries()) {
    while ((lost[first]?.sinceMs ?? Infinity) < sinceMs - windowMs) first += 1;
    if (last - first + 1 < Math.max(countMin, lostCountMin)) continue;
    for (const { nodeId } of lost.slice(Math.max(first, foundUntil), last + 1)) found.push(nodeId);
    foundUntil = last + 1;
  }
  return found;
}

export type MassLossWait = (index: IndexRecord, shard: ShardRecord, copy: ShardCopy) => boolean;

/**
 * Returns a predicate that is true for unassigned copies that wait for their node because of a mass
 * loss. The scan needs only the state, so followers can run it. `nowMs` is wall clock time. The
 * generator yields for each index, so that the caller can pause the scan.
 */
export function* scanMassLoss(
  state: ClusterState,
  nowMs: number,
): Generator<undefined, MassLossWait> {
  const losses = new Map<string, NodeLoss>();
  for (const index of state.indices.values()) {
    yield;
    if (indexHealth(index).unassignedShards === 0) continue;
    for (const copy of index.shards.flatMap(({ copies }) =>
      copies.filter(isUnassignedByNodeLoss),
    )) {
      if (copy.sinceMs > (losses.get(copy.nodeId)?.sinceMs ?? -1)) losses.set(copy.nodeId, copy);
    }
  }
  for (const { nodeId, sinceMs } of state.absences.values()) {
    const loss = losses.get(nodeId) ?? recordedLoss(state, nodeId);
    if (loss !== undefined) losses.set(nodeId, { detail: loss.detail, sinceMs });
  }
  const lost = findMassLoss(state, losses);
  const oldestMs = nowMs - massLossDelayMs(state.settings);
  return (index, shard, copy) =>
    isUnassignedByNodeLoss(copy) &&
    lost.has(copy.nodeId) &&
    (losses.get(copy.nodeId)?.sinceMs ?? oldestMs) > oldestMs &&
    canWaitLonger(index, shard);
}
