/**
 * Reads the history of copies for the timeline. The events of one kind in one log entry form a
 * group, so that the loss of a node with a thousand copies takes two rows.
 */
import { limits as stateLimits } from "../../../common/model/limits.js";
import {
  type ClusterState,
  moveKey,
  type MoveEvent,
  type MoveRecord,
} from "../../../common/model/model.js";
import { counted, listed } from "../words.js";
import type { TimelineRow } from "./responses.js";

type Group = [MoveRecord, ...MoveRecord[]];

const recordsPerStepCount = 64;

/** Yields the groups of the selected events, oldest first, and undefined where it may pause. */
export function* copyEventGroups(
  state: ClusterState,
  isSelected: (move: MoveRecord) => boolean,
): Generator<Group | undefined, undefined> {
  const oldest = oldestSeqOf(state);
  let groups: Group[] = [];
  for (let seq = oldest; seq <= state.lastMoveSeq; seq += 1) {
    if (seq % recordsPerStepCount === 0) yield undefined;
    const move = state.moves.get(moveKey(seq));
    if (move?.seq !== seq || !isSelected(move)) continue;
    if (groups[0]?.[0].version !== move.version) {
      yield* groups;
      groups = [];
    }
    const group = groups.find(([{ event }]) => event === move.event);
    if (group === undefined) groups.push([move]);
    else group.push(move);
  }
  yield* groups;
}

export function oldestSeqOf({ lastMoveSeq }: ClusterState): number {
  return Math.max(1, lastMoveSeq - stateLimits.moveRecordsCountMax + 1);
}

/** True if the history may have dropped other events of the same log entry. */
function mayBeIncomplete(state: ClusterState, { version }: MoveRecord): boolean {
  const oldest = oldestSeqOf(state);
  return oldest > 1 && state.moves.get(moveKey(oldest))?.version === version;
}

export function isAboutNode({ fromNode, toNode }: MoveRecord, nodeId: string): boolean {
  return fromNode === nodeId || toNode === nodeId;
}

const eventWords: Readonly<Record<MoveEvent, string>> = {
  assigned: "allocated",
  resumed: "resumed",
  relocating: "started to move",
  moved: "moved",
  cancelled: "cancelled",
  swapped: "handed the primary role",
  promoted: "became primary",
  lost: "lost",
  failed: "failed",
  removed: "removed",
  stale_primary: "forced to be a stale primary",
  empty_primary: "forced to be an empty primary",
};

/** The row has only the details that all events of the group share. */
export function copyEventRow(state: ClusterState, group: Readonly<Group>): TimelineRow {
  const [first] = group;
  const shared = (detail: (move: MoveRecord) => string): string => {
    const value = detail(first);
    return group.every((move) => detail(move) === value) ? value : "";
  };
  const subject = shared((move) => move.indexName);
  const nameOf = ({ indexName, shard }: MoveRecord): string => `${indexName}/${String(shard)}`;
  const shards = [...new Set(group.map(nameOf))];
  const count = counted(group.length, "copy", "copies");
  const qualifier = mayBeIncomplete(state, first) ? "at least " : "";
  const copies =
    group.length === 1
      ? `copy of shard ${String(first.shard)}`
      : `${qualifier}${count} (${listed(shards)})`;
  const reason = shared((move) => move.reason);
  return {
    atMs: first.atMs,
    kind: "copy",
    subject,
    text: `${copies} ${eventWords[first.event]}${shared(nodesText)}${reason && `: ${reason}`}`,
    origin: shared((move) => move.origin),
  };
}

function nodesText({ event, fromNode, toNode }: MoveRecord): string {
  const isMove = event === "relocating" || event === "moved" || event === "swapped";
  if (isMove) return ` from ${fromNode} to ${toNode}`;
  const isEnd =
    event === "cancelled" || event === "lost" || event === "failed" || event === "removed";
  const nodeId = isEnd ? fromNode || toNode : toNode || fromNode;
  return nodeId && ` on ${nodeId}`;
}
