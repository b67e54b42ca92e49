/**
 * The second phase of a plan moves copies that may not stay on their node, for example because of a
 * drain, a filter, a limit, a zone with too many copies, or a full disk. If moving either a replica
 * or the primary satisfies a rule, the replica moves. The largest copies leave a full disk first,
 * so that few moves are needed. A copy stays if no other node may have it.
 */
import { assert } from "../../../common/base/assert.js";
import type { Steps } from "../../../common/base/steps.js";
import {
  bits,
  cellBits,
  cellStates,
  cellWidth,
  flagsAt,
  currentNodeAt,
  int,
  num,
  stateOf,
  plannedNodeAt,
} from "./cells.js";
import type { CellRef, IndexColumns } from "./index-columns.js";
import type { PlacementDraft } from "./placement-draft.js";

export function* planLeaving(draft: PlacementDraft): Steps<void> {
  const { indices } = draft.model;
  // Copies of one index can raise a node above the limit, and then those of any index may leave.
  const copiesMax = draft.rules.settings.totalShardsPerNode;
  const isAboveLimit = copiesMax > 0 && draft.staying.some((count) => count > copiesMax);
  for (const index of indices) {
    draft.spent += 1;
    if (!index.needsCheck && !index.hasLeavers && !isAboveLimit) continue;
    if (!mayHaveLeavers(draft, index)) {
      index.hasLeavers = false;
      continue;
    }
    draft.enter(index);
    index.hasLeavers = false;
    for (let shard = 0; shard < index.shardsCount; shard += 1) {
      for (const at of cellsThatMustLeave(draft, index, shard)) {
        index.hasLeavers = true;
        if (!moveAway(draft, index, at)) draft.strandedCount += 1;
        yield;
      }
    }
    yield;
  }
  yield* relieveDisks(draft);
}

/** True if some rule can force a copy of the index to leave its node (to be a "leaver"). */
function mayHaveLeavers(draft: PlacementDraft, index: IndexColumns): boolean {
  const { isLeaving, labels, copiesPerNodeMax } = draft.rules.of(index);
  const { totalShardsPerNode } = draft.rules.settings;
  return isLeaving || labels.length > 0 || copiesPerNodeMax > 0 || totalShardsPerNode > 0;
}

function* cellsThatMustLeave(
  draft: PlacementDraft,
  index: IndexColumns,
  shard: number,
): Generator<number, undefined> {
  const { cells, stride } = index;
  const begin = index.begin(shard);
  draft.spent += stride / cellWidth;
  // Replicas (0) first, then the primary.
  for (const role of [0, cellBits.primary]) {
    for (let at = begin; at < begin + stride; at += cellWidth) {
      if ((int(cells, at + flagsAt) & cellBits.primary) !== role) continue;
      if (isMovable(cells, at) && mustLeave(draft, index, at)) yield at;
    }
  }
}

function isMovable(cells: Int32Array, at: number): boolean {
  const flags = int(cells, at + flagsAt);
  return (
    stateOf(flags) === cellStates.started &&
    int(cells, at + currentNodeAt) === int(cells, at + plannedNodeAt)
  );
}

function mustLeave(draft: PlacementDraft, index: IndexColumns, at: number): boolean {
  const rules = draft.indexRules;
  const currentNode = int(index.cells, at + currentNodeAt);
  if (bits(rules.mustLeave, currentNode) === 1) return true;
  const { totalShardsPerNode } = draft.rules.settings;
  if (totalShardsPerNode > 0 && int(draft.staying, currentNode) > totalShardsPerNode) return true;
  // `draft.here`, the planned copies of this index per node, is a fast check before the exact
  // count.
  const copiesMax = rules.copiesPerNodeMax;
  if (
    copiesMax > 0 &&
    int(draft.here, currentNode) > copiesMax &&
    stayingOnNode(index, currentNode) > copiesMax
  )
    return true;
  // A copy must leave a node that lacks an awareness label such as the zone (`value < 0`), or whose
  // label value has too many copies of the shard.
  for (const { valueOf, valuesCount } of rules.labels) {
    const value = int(valueOf, currentNode);
    if (value < 0) return true;
    const copies = 1 + index.settings.numberOfReplicas;
    if (countOthersStayingWithLabel(index, at, valueOf, value) >= Math.ceil(copies / valuesCount))
      return true;
  }
  return false;
}

function stayingOnNode({ cells }: IndexColumns, node: number): number {
  let count = 0;
  for (let at = 0; at < cells.length; at += cellWidth) if (staysOn(cells, at) === node) count += 1;
  return count;
}

function countOthersStayingWithLabel(
  index: IndexColumns,
  at: number,
  valueOf: Int32Array,
  value: number,
): number {
  const begin = index.begin(index.shardOf(at));
  let count = 0;
  for (let other = begin; other < begin + index.stride; other += cellWidth) {
    const node = other === at ? -1 : staysOn(index.cells, other);
    if (node >= 0 && int(valueOf, node) === value) count += 1;
  }
  return count;
}

/** Returns the node of the copy, or -1 if the copy is unassigned or the plan moves it. */
function staysOn(cells: Int32Array, at: number): number {
  const state = stateOf(int(cells, at + flagsAt));
  if (state !== cellStates.started && state !== cellStates.underWay) return -1;
  const currentNode = int(cells, at + currentNodeAt);
  return int(cells, at + plannedNodeAt) === currentNode ? currentNode : -1;
}

/**
 * Plans a move of the copy off its node, or returns false if the settings forbid the move, no node
 * may take the copy, or no started primary can send the data.
 */
function moveAway(draft: PlacementDraft, index: IndexColumns, at: number): boolean {
  const { cells, stride } = index;
  const flags = int(cells, at + flagsAt);
  const rules = draft.indexRules;
  const isPrimary = (flags & cellBits.primary) !== 0;
  if (!(isPrimary ? rules.placesPrimaries : rules.placesReplicas)) return false;
  const begin = index.begin(index.shardOf(at));
  let others = 0;
  let hasSource = isPrimary;
  for (let other = begin; other < begin + stride; other += cellWidth) {
    const otherFlags = int(cells, other + flagsAt);
    if (other === at || stateOf(otherFlags) !== cellStates.started) continue;
    others += 1;
    if ((otherFlags & cellBits.primary) !== 0) hasSource = true;
  }
  if (!hasSource) return false;
  const to = draft.bestTarget(at);
  if (to < 0) return false;
  draft.relocate(at, to, { cause: "must_leave", rank: others });
  return true;
}

interface Candidate extends CellRef {
  readonly bytes: number;
}

/** Moves copies from full disks until they are below the low watermark. */
function* relieveDisks(draft: PlacementDraft): Steps<void> {
  const { disks, model } = draft;
  if (!disks.hasExcess) return;
  const bytesToFree = disks.excessBytes.slice();
  for (const { from, bytes } of draft.relocations)
    bytesToFree[from] = num(bytesToFree, from) - bytes;
  const candidates: Candidate[] = [];
  for (const index of model.indices) {
    const { cells } = index;
    draft.spent += cells.length / cellWidth;
    for (let at = 0; at < cells.length; at += cellWidth) {
      const currentNode = int(cells, at + currentNodeAt);
      if (currentNode < 0 || num(bytesToFree, currentNode) <= 0 || !isMovable(cells, at)) continue;
      candidates.push({ index, at, bytes: index.bytesOf(index.shardOf(at)) });
    }
    yield;
  }
  candidates.sort((a, b) => b.bytes - a.bytes);
  const strandedOn: number[] = [];
  for (const { index, at, bytes } of candidates) {
    const currentNode = int(index.cells, at + currentNodeAt);
    if (num(bytesToFree, currentNode) <= 0 || draft.isSettled(index, index.shardOf(at))) continue;
    draft.enter(index);
    if (moveAway(draft, index, at))
      bytesToFree[currentNode] = num(bytesToFree, currentNode) - Math.max(1, bytes);
    else strandedOn.push(currentNode);
    assert(bytes >= 0, "sizes are not negative");
    yield;
  }
  draft.strandedCount += strandedOn.filter((node) => num(bytesToFree, node) > 0).length;
}
