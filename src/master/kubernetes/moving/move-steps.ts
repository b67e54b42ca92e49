/**
 * The next step of a Raft leader that moves its cluster to the Kubernetes API, as a pure function
 * of the replicated state (state/backend-move.ts) and of the log on the API. So a new leader
 * continues where the old one stopped, and a step with an unknown outcome needs no special case.
 *
 *     phase       log on the API                    step
 *     ----------  --------------------------------  ---------------------------------------------
 *     copying     empty, or an older copy           copy: copy state and entries, then close Raft
 *     copying     other data, damaged, or marked    refuse
 *     closed      lacks the entry that closed Raft  handOver: copy the final state
 *     closed      complete                          awaitLeader
 *     cancelling  not led in Kubernetes mode        fence: start a log of an open Raft; reopen
 *     either      led in Kubernetes mode, or marked finish
 *     either      damaged, or lacks this move       blocked, until an operator accepts data loss
 *
 * Only one side ever accepts writes. Masters in Kubernetes mode cannot lead before they have read
 * the entry that closed Raft. Their first entry and the fence need the same object, so only one of
 * the two is written. After the phase `cancelling` is committed, no leader hands over again.
 *
 * The caller must confirm its leadership after it has read the log, and before it uses the state.
 * Then a deposed leader has read the log before its successor wrote to it, and its own write fails.
 */
import { unrecordedMoveId } from "../../state/backend-move.js";
import type { BackendMove } from "../../../common/model/backend-move-record.js";
import { type ClusterState, backendOf } from "../../../common/model/model.js";
import type { EpochLeader } from "../../cluster/machine/machine.js";
import { type LogSurvey, masterBeyond, reportedBy } from "../log/log-fences.js";
import { markedVersion } from "../log/raft-mark.js";

export type MoveStep =
  | { readonly kind: "copy" | "handOver" | "awaitLeader" | "fence" | "reopen" | "finish" }
  | { readonly kind: "refuse" | "blocked"; readonly why: string };

export interface MovingCluster extends Pick<ClusterState, "clusterUuid" | "version"> {
  /** In the phase `copying`, `closed` or `cancelling`. */
  readonly move: BackendMove;
}

/** The log on the API, as far as it can be read. */
export interface ApiLogSummary {
  readonly cluster: Pick<
    ClusterState,
    "clusterUuid" | "clusterName" | "version" | "home" | "backendMove"
  >;
  /** True if users have stored nothing in that cluster. */
  readonly holdsNothing: boolean;
  readonly leader: Pick<EpochLeader, "epoch" | "home">;
  /** Last position that was read. */
  readonly position: number;
  /** True if damage stopped the reader. */
  readonly isDamaged: boolean;
  /** From after the read. */
  readonly survey: LogSurvey;
}

export function nextMoveStep(raft: MovingCluster, log: ApiLogSummary): MoveStep {
  const unread = unreadOf(log);
  const isSameCluster = log.cluster.clusterUuid === raft.clusterUuid;
  const isForeign = !isSameCluster && !isReplaceable(log);
  if (raft.move.phase === "copying") {
    if (isMarkedByOthers(raft, log)) return { kind: "refuse", why: markedText };
    const hasOwnData = wasLastLedInKubernetes(log, unread) || isNewer(raft, log);
    return (isSameCluster && hasOwnData) || isForeign
      ? { kind: "refuse", why: foreignText(log) }
      : copyStep(log, unread);
  }
  if (isFinished(raft, log)) return { kind: "finish" };
  const hasThisMove = isSameCluster && moveIdOf(log) === raft.move.id;
  if (hasThisMove && !unread.isIncomplete) return closedStep(raft, log, unread);
  // Masters in Kubernetes mode may have led the cluster, and the entries that prove it are lost.
  if (raft.move.acceptsDataLoss === true) return { kind: isForeign ? "reopen" : "fence" };
  return { kind: "blocked", why: lostText(isForeign ? foreignText(log) : incompleteText) };
}

/** True if the log or the Lease proves that other masters have continued the closed cluster. */
export function isFinished(raft: MovingCluster, log: ApiLogSummary): boolean {
  if (isMarkedByOthers(raft, log)) return true;
  if (log.cluster.clusterUuid !== raft.clusterUuid) return false;
  // A restore of etcd can bring back a log that was led in Kubernetes mode before this move.
  const wasLed = backendOf(log.leader) === "kubernetes" && log.cluster.version >= raft.move.id;
  return wasLed || isNewer(raft, log);
}

/**
 * True if a master in Kubernetes mode was the last leader, and no later move has claimed the log.
 * In a full ring, a claim overwrites the first position after the snapshot, so the entry of the
 * takeover can no longer be read.
 */
function wasLastLedInKubernetes(
  { leader, cluster }: ApiLogSummary,
  { claimedMoveId }: Unread,
): boolean {
  return backendOf(leader) === "kubernetes" && (claimedMoveId ?? 0) <= cluster.version;
}

/** True if other Raft masters have served the cluster after this move began (log/raft-mark.ts). */
function isMarkedByOthers(raft: MovingCluster, { survey }: ApiLogSummary): boolean {
  const ownMax = raft.move.id === unrecordedMoveId ? raft.version : raft.move.id;
  return markedVersion(survey.raftMarks, raft) > ownMax;
}

function copyStep(log: ApiLogSummary, unread: Unread): MoveStep {
  const hasObjects = log.position > 0 || unread.hasObjects;
  if (unread.isIncomplete && hasObjects) return { kind: "refuse", why: damagedText };
  // After the deletion of all objects, the memory of that master has the only copy of its cluster.
  const holder = masterBeyond(log.survey, unread.explainedPosition);
  if (holder === undefined) return { kind: "copy" };
  const why =
    `master ${holder.nodeId} (${holder.grpcAddress}) in Kubernetes mode still has the state of a ` +
    "log that was deleted: stop it to discard that state, or run `quidditch-admin cluster rewrite` there";
  return { kind: "blocked", why };
}

function closedStep(raft: MovingCluster, { cluster }: ApiLogSummary, unread: Unread): MoveStep {
  // The version of a closed cluster is above that of each copy from before it was closed.
  const isFinal = cluster.version === raft.version;
  // For a move that release 0.5 began, the fence is the only record of its cancellation. Each leader
  // writes its own fence, because an earlier leader may still be handing over.
  const isCancelled = isFinal && backendOf(cluster) === "raft";
  if (isCancelled || raft.move.phase === "cancelling") return { kind: "fence" };
  return { kind: isFinal && unread.claimedMoveId === undefined ? "awaitLeader" : "handOver" };
}

/** The part of the log after the position at which the reader stopped. */
interface Unread {
  /** Move of the highest claim without a snapshot, if there is such a claim. */
  readonly claimedMoveId: number | undefined;
  /**
   * Position of that claim, or else the last position that was read. The writer of a claim has
   * checked that the log may be replaced up to the end that it found, one pass of the ring lower.
   */
  readonly explainedPosition: number;
  /** True if there is an entry or a snapshot that neither the reader nor that writer has checked. */
  readonly hasObjects: boolean;
  /** True if the log may have had entries that the reader does not know. */
  readonly isIncomplete: boolean;
}

export function unreadOf({ position, isDamaged, survey }: ApiLogSummary): Unread {
  let claimedMoveId: number | undefined;
  let explainedPosition = position;
  for (const { marker, position: at } of survey.slots.values()) {
    if (marker?.kind !== "move" || at <= explainedPosition) continue;
    claimedMoveId = marker.moveId;
    explainedPosition = at;
  }
  const hasClaim = claimedMoveId !== undefined;
  const checkedPosition = hasClaim
    ? Math.max(position, explainedPosition - 1 - survey.ringSize)
    : position;
  // The snapshot of the claim, and its readers, are at the position before the claim.
  const isUnchecked = (at: number): boolean =>
    at > checkedPosition && at !== explainedPosition && at !== explainedPosition - 1;
  const hasEntries = [...survey.slots.values()].some(
    (slot) => slot.marker?.kind !== "move" && slot.position > checkedPosition,
  );
  const hasObjects = hasEntries || isUnchecked(survey.snapshot?.position ?? 0);
  const isIncomplete =
    hasObjects || reportedBy(survey).some(isUnchecked) || (isDamaged && !hasClaim);
  return { claimedMoveId, explainedPosition, hasObjects, isIncomplete };
}

/** True if the log has a later move or a later version than the Raft masters. */
function isNewer(raft: MovingCluster, log: ApiLogSummary): boolean {
  const newestMoveId = Math.max(moveIdOf(log), unreadOf(log).claimedMoveId ?? unrecordedMoveId);
  return newestMoveId > raft.move.id || log.cluster.version > raft.version;
}

function moveIdOf({ cluster }: ApiLogSummary): number {
  return cluster.backendMove?.id ?? unrecordedMoveId;
}

/** Masters in Kubernetes mode create an empty cluster if they start before the move. */
function isReplaceable({ cluster, leader, holdsNothing }: ApiLogSummary): boolean {
  if (cluster.clusterUuid === "") return holdsNothing;
  return holdsNothing && backendOf(cluster) === "kubernetes" && backendOf(leader) === "kubernetes";
}

const discardAdvice =
  "set another kubernetes_namespace, or stop its masters in Kubernetes mode and discard the log " +
  "with `kubectl delete quidditchlogs,quidditchsnapshots --all`";
const damagedText = `the log on the Kubernetes API is damaged, so its content is unknown: ${discardAdvice}`;
export const unmarkCommand = "`kubectl annotate lease --all quidditch.io/on-raft-`";
const markedText =
  "other Raft masters have taken over this cluster after these ones, and have marked its Lease: " +
  `use those masters. Only if they are lost or stopped for good, remove the mark with ${unmarkCommand}`;
const incompleteText =
  "objects of the log on the Kubernetes API were deleted, or etcd was restored";

function foreignText({ cluster: { clusterUuid, clusterName, version } }: ApiLogSummary): string {
  return (
    `the log on the Kubernetes API has newer or other data (cluster ${clusterUuid}, named ` +
    `"${clusterName}", version ${String(version)}): ${discardAdvice}`
  );
}

function lostText(what: string): string {
  return (
    `${what}. Masters in Kubernetes mode may have led the cluster. If one of them still runs, run ` +
    "`quidditch-admin cluster rewrite` there. Only if no other masters serve the cluster, return " +
    "to these Raft masters with `quidditch-admin cluster move --cancel --accept-data-loss`"
  );
}
