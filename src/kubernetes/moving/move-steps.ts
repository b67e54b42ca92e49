/**
 * The steps of a move from Raft members to the Kubernetes API. The next step depends only on the
 * state of the members and on the log on the Kubernetes API, so that a new leader can continue. The
 * home of a cluster is the backend that stores its log, according to the cluster state.
 *
 *     home       | log on the API  | step   | action of the leader
 *     -----------+-----------------+--------+--------------------------------------------------
 *     raft       | free, behind    | move   | on request: copies state and entries, closes Raft
 *     kubernetes | free, behind    | finish | copies the last entries and continues the move
 *     kubernetes | complete        | wait   | waits; the move can still be cancelled
 *     kubernetes | ahead           | leave  | nothing: the cluster continues there
 *     raft       | complete, ahead | refuse | rejects the move
 *     any        | outranked       | pause  | nothing: a later leader runs the move
 *     any        | foreign         | refuse | rejects the move: another cluster uses the log
 *
 * The cluster never accepts writes on both sides. An entry in the Raft log closes Raft for writes.
 * The leader copies this entry after its commit, and masters in Kubernetes mode cannot lead before
 * they have read it. To cancel the move, the leader first writes to the next position of the log on
 * the API, and then reopens Raft. A new leader in Kubernetes mode would write to the same position,
 * and only one of the two writes can succeed.
 */
import { homeOf, type Home } from "../../state/model.js";
import type { MachineState } from "../../cluster/machine/machine.js";

/**
 * State of the log on the Kubernetes API, compared with the Raft members:
 *
 * - `free`: it contains no cluster, or an empty one.
 * - `behind`: it lacks entries of this cluster.
 * - `complete`: it contains all entries, including the one that closes Raft.
 * - `ahead`: masters in Kubernetes mode have continued the cluster.
 * - `outranked`: a later Raft leader writes to it.
 * - `foreign`: it contains another cluster.
 */
export type LogStatus = "free" | "behind" | "complete" | "ahead" | "outranked" | "foreign";

export type Step = "move" | "finish" | "wait" | "leave" | "pause" | "refuse";

export const steps: Readonly<Record<Home, Readonly<Record<LogStatus, Step>>>> = {
  raft: {
    free: "move",
    behind: "move",
    complete: "refuse",
    ahead: "refuse",
    outranked: "pause",
    foreign: "refuse",
  },
  kubernetes: {
    free: "finish",
    behind: "finish",
    complete: "wait",
    ahead: "leave",
    outranked: "pause",
    foreign: "refuse",
  },
};

export interface ApiLogSummary extends Pick<MachineState, "cluster" | "leader"> {
  /**
   * Epoch (term) of a Raft leader that has started to copy the cluster state by writing a first
   * entry (its claim) beyond the end of this log, or 0 if there is no such entry.
   */
  readonly claimedEpoch: number;
}

export function logStatusOf(
  raftState: Pick<MachineState, "cluster">,
  raftEpoch: number,
  { cluster, leader, claimedEpoch }: ApiLogSummary,
): LogStatus {
  const { clusterUuid, version } = raftState.cluster;
  const isSameUuid = cluster.clusterUuid === clusterUuid;
  if (isSameUuid && (cluster.version > version || homeOf(leader) === "kubernetes")) return "ahead";
  if (!isSameUuid && !holdsNothing(cluster)) return "foreign";
  if (claimedEpoch > raftEpoch) return "outranked";
  if (!isSameUuid) return "free";
  if (leader.epoch > raftEpoch) return "outranked";
  const isComplete = cluster.version === version && homeOf(cluster) === "kubernetes";
  return isComplete && claimedEpoch === 0 ? "complete" : "behind";
}

/**
 * True for an empty cluster, which a move may replace. Masters in Kubernetes mode create one if
 * they start before the move.
 */
function holdsNothing({ indices, nodes, settings }: MachineState["cluster"]): boolean {
  return indices.size === 0 && nodes.size === 0 && Object.keys(settings).length === 0;
}
