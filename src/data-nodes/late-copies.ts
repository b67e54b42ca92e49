/**
 * Recognizes a copy that a late order has created. The state forgets an obsolete copy once its node
 * has reported that it has no such files, but an order that timed out can still arrive after that
 * report. As a dangling shard, the copy would keep all copies of an index with its name away from
 * the node. The history of the copies (`state.moves`) proves that it is obsolete.
 */
import {
  type ClusterState,
  type MoveEvent,
  moveKey,
  type MoveRecord,
  type ShardRecord,
  type SupersededCopy,
} from "../state/model.js";
import type { ReportedShard } from "./data-node.js";

/** Events after which the leader orders a node to create a new copy. */
const assignments: readonly MoveEvent[] = ["assigned", "relocating", "empty_primary"];
const endings: readonly MoveEvent[] = ["cancelled", "failed", "lost", "removed"];

/**
 * Returns true if the copy was assigned to its node and has ended since.
 *
 * Returns false if the files may have the only copy of some documents. That is possible if a stale
 * primary was forced on the node since the assignment, or, unless the copy was cancelled before it
 * started, any primary on any node.
 */
export function hasEnded(
  state: ClusterState,
  shard: ShardRecord,
  { nodeId, allocationId }: SupersededCopy,
): boolean {
  if (allocationId === "" || shard.inSync.includes(allocationId)) return false;
  const events = [...historyOf(state, shard)];
  const assignedAt = events.findIndex(
    (one) => one.allocationId === allocationId && assignments.includes(one.event),
  );
  if (events[assignedAt]?.toNode !== nodeId) return false;
  const since = events.slice(0, assignedAt);
  const own = since.filter((one) => one.allocationId === allocationId);
  if (own[0] === undefined || !endings.includes(own[0].event)) return false;
  const forced = since.filter(
    ({ event }) => event === "stale_primary" || event === "empty_primary",
  );
  if (own.length > 1 || own[0].event !== "cancelled") return forced.length === 0;
  return !forced.some(({ event, toNode }) => event === "stale_primary" && toNode === nodeId);
}

/** Yields the newest event first. */
function* historyOf({ moves }: ClusterState, shard: ShardRecord): Generator<MoveRecord> {
  for (let seq = shard.lastMoveSeq; ;) {
    const move = moves.get(moveKey(seq));
    if (move?.seq !== seq) return;
    yield move;
    seq = move.previous;
  }
}

/**
 * Returns true if the copy was assigned to this node, and its index was deleted since and cannot be
 * restored. A late order never creates a primary with documents, so such a copy stays: an operator
 * may have adopted it after the backup from which this state was restored.
 */
export function isOfPurgedIndex(
  state: ClusterState,
  nodeId: string,
  { indexName, indexUuid, allocationId, isPrimary, docsCount }: ReportedShard,
): boolean {
  if (allocationId === "" || (isPrimary && docsCount > 0)) return false;
  if (state.indices.get(indexName)?.uuid === indexUuid) return false;
  if (state.tombstones.get(indexUuid)?.kept !== undefined) return false;
  const assignment = assignmentsOf(state).get(allocationId);
  return assignment?.toNode === nodeId && assignment.indexUuid === indexUuid;
}

/** The history is read once for all dangling shards that are checked against it. */
const assignmentsByHistory = new WeakMap<object, ReadonlyMap<string, MoveRecord>>();

function assignmentsOf({ moves }: ClusterState): ReadonlyMap<string, MoveRecord> {
  let found = assignmentsByHistory.get(moves);
  if (found === undefined) {
    const records = [...moves.values()].filter(({ event }) => assignments.includes(event));
    found = new Map(records.map((one) => [one.allocationId, one]));
    assignmentsByHistory.set(moves, found);
  }
  return found;
}
