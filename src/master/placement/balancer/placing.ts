/**
 * The first phase of a plan finds nodes for unassigned copies, so that these copies take priority
 * over moves if capacity is scarce. A copy whose node left waits for this node for the
 * `delayed_timeout` of its index, and returns to it if possible. Until then, it counts as a copy on
 * this node, so that no other copy takes its place. A primary that was started before is not placed
 * here: it can only return to a node with its documents.
 */
import type { Steps } from "../../../common/base/steps.js";
import {
  bits,
  cellBits,
  cellStates,
  cellWidth,
  flagsAt,
  currentNodeAt,
  int,
  slotAt,
  stateOf,
  plannedNodeAt,
} from "./cells.js";
import type { CellRef, IndexColumns } from "./index-columns.js";
import { limits } from "../limits.js";
import type { PlacementDraft } from "./placement-draft.js";
import { intentKey } from "../../../common/model/model.js";

export function* planPlacing(draft: PlacementDraft): Steps<void> {
  for (const index of draft.model.indices) {
    draft.spent += 1;
    if (index.unassignedCount === 0) continue;
    draft.enter(index);
    for (let shard = index.nextUnassigned(0); shard >= 0; shard = index.nextUnassigned(shard + 1)) {
      draft.spent += index.stride / cellWidth;
      placeShard(draft, index, shard);
      yield;
    }
  }
}

function placeShard(draft: PlacementDraft, index: IndexColumns, shard: number): void {
  const { cells, stride } = index;
  const begin = index.begin(shard);
  let newPrimary = -1;
  for (const role of [cellBits.primary, 0]) {
    for (let at = begin; at < begin + stride; at += cellWidth) {
      const flags = int(cells, at + flagsAt);
      if (stateOf(flags) !== cellStates.unassigned || (flags & cellBits.primary) !== role) continue;
      const isPlaced = tryPlaceOnNewNode(draft, index, at);
      if (role === 0) continue;
      // Without a primary, there is no source for the replicas (role 0).
      if (!isPlaced) return;
      newPrimary = at;
    }
  }
  // The primary may swap its planned node with a replica only if the shard is empty, because data
  // may not fit on the other node.
  if (newPrimary >= 0 && index.bytesOf(shard) === 0) choosePrimaryNode(draft, index, newPrimary);
}

function tryPlaceOnNewNode(draft: PlacementDraft, index: IndexColumns, at: number): boolean {
  const { cells } = index;
  const flags = int(cells, at + flagsAt);
  const rules = draft.indexRules;
  const isPrimary = (flags & cellBits.primary) !== 0;
  if (isPrimary && (flags & cellBits.everStarted) !== 0) return false;
  if (!(isPrimary ? rules.placesNewPrimaries : rules.placesReplicas)) return false;
  if ((flags & cellBits.returning) !== 0 && waitsOrReturns(draft, index, at)) return false;
  const target = draft.bestTarget(at);
  if (target < 0) return false;
  draft.want(at, target);
  addWithinLimit(isPrimary ? draft.placedPrimaries : draft.placedReplicas, { index, at });
  return true;
}

function addWithinLimit(list: CellRef[], placed: CellRef): void {
  if (list.length < limits.placesListedCountMax) list.push(placed);
}

function waitsOrReturns(draft: PlacementDraft, index: IndexColumns, at: number): boolean {
  const { model, nowMs } = draft;
  const formerNode = int(index.cells, at + currentNodeAt);
  if (canReturnNow(draft, index, at)) {
    addWithinLimit(draft.placedReplicas, { index, at });
    return true;
  }
  const { nodeId, record, ready } = model.nodes.entry(formerNode);
  const isBack = record?.status === "healthy" && ready;
  const isRestarting = model.intents.has(intentKey("restart", nodeId));
  if (isRestarting) return true;
  if (isBack) return false;
  if (draft.massLossNodes.has(formerNode) && canWaitLonger(index, at)) return true;
  const slot = int(index.cells, at + slotAt);
  const sinceMs = index.waitingSinceMs(index.shardOf(at), slot) ?? nowMs;
  return nowMs < sinceMs + index.settings.delayedTimeoutMs;
}

/**
 * Returns true if the copy may wait longer after the loss of many nodes at once, which requires two
 * assigned copies of its shard and a `delayed_timeout` above 0 (as in state/nodes/mass-loss.ts). A copy
 * that this plan has placed counts as assigned.
 */
function canWaitLonger(index: IndexColumns, at: number): boolean {
  const { cells, stride } = index;
  const begin = index.begin(index.shardOf(at));
  let count = 0;
  for (let other = begin; other < begin + stride; other += cellWidth) {
    const state = stateOf(int(cells, other + flagsAt));
    if (state === cellStates.none) continue;
    const isPlaced = int(cells, other + plannedNodeAt) !== int(cells, other + currentNodeAt);
    if (state !== cellStates.unassigned || isPlaced) count += 1;
  }
  return count >= 2 && index.settings.delayedTimeoutMs > 0;
}

function canReturnNow(draft: PlacementDraft, index: IndexColumns, at: number): boolean {
  const formerNode = int(index.cells, at + currentNodeAt);
  if (formerNode < 0 || int(index.cells, at + plannedNodeAt) !== formerNode) return false;
  if (bits(draft.indexRules.canPlace, formerNode) === 0) return false;
  return draft.mayReturn(at, formerNode);
}

/**
 * Among the planned nodes of a new shard, gives the primary to the one with the fewest primaries of
 * this index (`primariesHere`), and breaks ties by the primaries of all indices.
 */
function choosePrimaryNode(draft: PlacementDraft, index: IndexColumns, primary: number): void {
  const { cells, stride } = index;
  const { primaries, primariesHere } = draft;
  // A swap puts a replica on the primary's node, whose disk may be too full for replicas.
  if (!draft.isBelowLow(int(cells, primary + plannedNodeAt))) return;
  const begin = index.begin(index.shardOf(primary));
  let best = primary;
  for (let at = begin; at < begin + stride; at += cellWidth) {
    const flags = int(cells, at + flagsAt);
    const planned = int(cells, at + plannedNodeAt);
    if (stateOf(flags) !== cellStates.unassigned || planned < 0 || at === primary) continue;
    const bestNode = int(cells, best + plannedNodeAt);
    // The counts already include the new primary on its planned node, so it is subtracted there.
    const counted = best === primary ? 1 : 0;
    const byIndex = int(primariesHere, planned) - (int(primariesHere, bestNode) - counted);
    const byTotal = int(primaries, planned) - (int(primaries, bestNode) - counted);
    if (byIndex < 0 || (byIndex === 0 && byTotal < 0)) best = at;
  }
  if (best === primary) return;
  const [from, to] = [int(cells, primary + plannedNodeAt), int(cells, best + plannedNodeAt)];
  draft.movePrimary(from, to);
  cells[primary + plannedNodeAt] = to;
  cells[best + plannedNodeAt] = from;
}
