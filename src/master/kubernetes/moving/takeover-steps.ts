/**
 * The next step of a Raft master that waits to take over a cluster from the Kubernetes API, as a
 * pure function of the log that it has read to its end.
 */
import { type ClusterState, backendOf } from "../../../common/model/model.js";
import type { EpochLeader } from "../../cluster/machine/machine.js";

/**
 * - `wait`: no move to Raft is requested.
 * - `take`: write the takeover entry directly after the last applied position.
 * - `resume`: that entry names this member, which has never served the cluster.
 * - `takenByOther`: another Raft master has the cluster.
 * - `outdated`: this member has served the cluster, so its data directory is an old copy.
 */
export type TakeoverStep = "wait" | "take" | "resume" | "takenByOther" | "outdated";

export interface FollowedLog {
  readonly cluster: Pick<ClusterState, "clusterUuid" | "home" | "backendMove">;
  readonly leader: Pick<EpochLeader, "memberId" | "home">;
}

export function nextTakeoverStep({ cluster, leader }: FollowedLog, selfId: number): TakeoverStep {
  if (cluster.clusterUuid === "" || backendOf(cluster) === "kubernetes") return "wait";
  if (backendOf(leader) === "kubernetes") return "take";
  if (leader.memberId !== selfId) return "takenByOther";
  // Releases up to 0.5 record no move.
  const { to = "raft", phase = "closed" } = cluster.backendMove ?? {};
  return to === "raft" && phase === "closed" ? "resume" : "outdated";
}
