/**
 * Lists the recovery of each assigned shard copy, for `/_recovery` and `/_cat/recovery`. A running
 * recovery is read from the copy's record in the cluster state. A completed one is reconstructed
 * from the shard history (`state.moves`), whose size is limited, so the recovery disappears when
 * newer events overwrite its records.
 */
import { sortedBy } from "../../../../common/base/sorted.js";
import {
  type ClusterState,
  type IndexRecord,
  type InitializingCopy,
  isActive,
  type MoveEvent,
  moveKey,
  type MoveRecord,
  primaryOf,
  type RecoverySource,
  type ShardCopy,
  type ShardRecord,
} from "../../../../common/model/model.js";
import { addressOf } from "../../../state/nodes/node-attributes.js";
import { type RecoveredBytes, recoveryKey, type ShardStatsByIndex } from "../../rest/stats.js";
import { recoverySources } from "./shard-routing.js";
import {
  type RestoreOrigin,
  awaitsRestore,
  firstSourceOf,
} from "../../../../common/model/restore-origin.js";

export interface RecoveryNode {
  readonly id: string;
  readonly host: string;
  /** host:port. Empty if the node is not registered. */
  readonly address: string;
}

export interface Recovery {
  readonly index: string;
  readonly shard: number;
  readonly isPrimary: boolean;
  /** OpenSearch's name for the kind of recovery source, such as `PEER`. */
  readonly type: string;
  readonly isDone: boolean;
  /** In the stage `INIT`, a restore waits for a node, and `target` is empty. */
  readonly stage: "INIT" | "INDEX" | "DONE";
  readonly startMs: number;
  /**
   * 0 while the recovery is running. The shard history has an end time only for moves between
   * nodes. For any other completed recovery, this equals `startMs`.
   */
  readonly stopMs: number;
  /** Node that sends the data, or undefined if no data is copied. */
  readonly source: RecoveryNode | undefined;
  /** Defined if the documents come from a snapshot. */
  readonly origin: RestoreOrigin | undefined;
  readonly target: RecoveryNode;
  /** Size of the shard, if the statistics from data nodes include it. */
  readonly bytes: number | undefined;
}

export interface KnownCopies {
  readonly state: ClusterState;
  readonly stats: ShardStatsByIndex;
}

type RecoveryDetails = Pick<Recovery, "type" | "isPrimary" | "startMs" | "stopMs"> & {
  /** Empty if no data is copied. */
  readonly fromNode: string;
};

/** Yields the recoveries of an index, sorted by shard and then by target node. */
export function* recoveriesOf(
  index: IndexRecord,
  { state, stats }: KnownCopies,
): Generator<Recovery, undefined> {
  const { name, shards, restoredFrom } = index;
  const nodeOf = (id: string): RecoveryNode => {
    const node = state.nodes.get(id);
    return { id, host: node?.bindAddr ?? "", address: node === undefined ? "" : addressOf(node) };
  };
  for (const shard of shards) {
    for (const copy of sortedBy(shard.copies, ({ nodeId }) => nodeId)) {
      const details = detailsOf(index, shard, copy, state);
      if (details === undefined) continue;
      const { fromNode, ...common } = details;
      yield {
        index: name,
        shard: shard.number,
        isDone: isActive(copy),
        stage: stages[copy.state],
        source: fromNode === "" ? undefined : nodeOf(fromNode),
        origin: common.type === recoverySources.snapshot ? restoredFrom : undefined,
        target: nodeOf(copy.state === "UNASSIGNED" ? "" : copy.nodeId),
        bytes: stats.get(name)?.get(shard.number)?.bytes,
        ...common,
      };
    }
  }
}

const stages = {
  UNASSIGNED: "INIT",
  INITIALIZING: "INDEX",
  STARTED: "DONE",
  RELOCATING: "DONE",
} as const;

function detailsOf(
  index: IndexRecord,
  shard: ShardRecord,
  copy: ShardCopy,
  state: ClusterState,
): RecoveryDetails | undefined {
  if (isActive(copy)) return completedRecovery(index, shard, copy, state);
  if (copy.state === "INITIALIZING") return runningRecovery(shard, copy);
  if (copy.role === "replica" || !awaitsRestore(index, shard)) return undefined;
  // Curator takes a restore for finished as soon as all listed recoveries are done.
  const type = recoverySources.snapshot;
  return { type, isPrimary: true, startMs: copy.sinceMs, stopMs: 0, fromNode: "" };
}

function runningRecovery(shard: ShardRecord, copy: InitializingCopy): RecoveryDetails {
  const relocated = shard.copies.find(({ slot }) => slot === copy.relocatesSlot);
  const isPrimary = (relocated ?? copy).role === "primary";
  const common = { isPrimary, startMs: copy.sinceMs, stopMs: 0 };
  // In OpenSearch, a replica always recovers from its primary.
  const isFromPeer = copy.role === "replica" || copy.source === "peer";
  const type = isFromPeer ? recoverySources.peer : recoverySources[copy.source];
  return { ...common, type, fromNode: isFromPeer ? (primaryOf(shard)?.nodeId ?? "") : "" };
}

/**
 * Recovery source by the event that assigned a copy. For a replica, `completedRecovery` treats the
 * event `assigned` as a recovery from a peer.
 */
const sourcesOfEvents: Partial<Readonly<Record<MoveEvent, RecoverySource>>> = {
  assigned: "empty",
  relocating: "peer",
  empty_primary: "empty",
  stale_primary: "stale",
  resumed: "stale",
};

function sourceOfEvent(index: IndexRecord, event: MoveEvent): RecoverySource | undefined {
  return event === "assigned" ? firstSourceOf(index) : sourcesOfEvents[event];
}

function completedRecovery(
  index: IndexRecord,
  shard: ShardRecord,
  copy: ShardCopy,
  state: ClusterState,
): RecoveryDetails | undefined {
  const moves = historyOf(shard, copy, state);
  const start = moves.at(-1);
  const source = start && sourceOfEvent(index, start.event);
  if (start === undefined || source === undefined) return undefined;
  const isPrimary = copy.role === "primary";
  const roleChange = moves.findLast(({ event }) => event === "promoted" || event === "swapped");
  const wasPrimary = roleChange === undefined ? isPrimary : roleChange.fromNode === copy.nodeId;
  // The sender of the data is taken to be the current primary or, for a promoted replica, the
  // primary that it replaced. A copy that was the primary from the start has no `primaryId`.
  const primaryId = wasPrimary ? undefined : (roleChange?.fromNode ?? primaryOf(shard)?.nodeId);
  const { event, fromNode, atMs: startMs } = start;
  const end = moves.find((move) => move.event === "moved");
  const common = { isPrimary, startMs, stopMs: end?.atMs ?? startMs };
  if (event === "relocating" || (event === "assigned" && primaryId !== undefined)) {
    return { ...common, type: recoverySources.peer, fromNode: primaryId ?? fromNode };
  }
  return { ...common, type: recoverySources[source], fromNode: "" };
}

/** Returns the events of a copy, including demotions, newest first, back to its assignment. */
function historyOf(
  shard: ShardRecord,
  { allocationId, nodeId }: ShardCopy,
  state: ClusterState,
): readonly MoveRecord[] {
  const found: MoveRecord[] = [];
  let move = recordAt(shard.lastMoveSeq, state);
  for (; move !== undefined; move = recordAt(move.previous, state)) {
    const isDemotion = move.event === "swapped" && move.fromNode === nodeId;
    if (move.allocationId !== allocationId && !isDemotion) continue;
    found.push(move);
    if (sourcesOfEvents[move.event] !== undefined) break;
  }
  return found;
}

/** Returns undefined if a newer event has overwritten the record. */
function recordAt(seq: number, { moves }: ClusterState): MoveRecord | undefined {
  const move = seq === 0 ? undefined : moves.get(moveKey(seq));
  return move?.seq === seq ? move : undefined;
}

export interface Progress {
  readonly totalBytes: number;
  /** At most `totalBytes`, because the reported size of the shard can be older or missing. */
  readonly doneBytes: number;
}

/** A running restore counts the bytes in the repository, which are compressed. */
export function progressOf(recovery: Recovery, reported: RecoveredBytes): Progress {
  const { index, shard, source, origin, target, isDone, bytes = 0 } = recovery;
  const shardBytes = (source ?? origin) === undefined ? 0 : bytes;
  if (isDone) return { totalBytes: shardBytes, doneBytes: shardBytes };
  const { done = 0, total = 0 } = reported.get(recoveryKey(index, shard, target.id)) ?? {};
  const totalBytes = origin === undefined ? shardBytes : total;
  return { totalBytes, doneBytes: Math.min(totalBytes, done) };
}

export function percentText(part: number, whole: number): string {
  return `${(whole === 0 ? 0 : (100 * part) / whole).toFixed(1)}%`;
}
