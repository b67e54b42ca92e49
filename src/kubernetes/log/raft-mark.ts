/**
 * The mark with which Raft masters declare old logs of their cluster obsolete. A move to Raft and a
 * cancelled move both close the log on the API, but a restore of etcd can open it again. Raft
 * masters therefore keep this mark in the Lease (moving/log-guard.ts). Pure.
 */
import type { EpochLeader } from "../../cluster/machine/machine.js";
import { type ClusterState, homeOf } from "../../state/model.js";

export interface RaftMark {
  readonly clusterUuid: string;
  /** States and moves below this version are obsolete. The ID of a move is a version. */
  readonly version: number;
}

type MarkedState = Pick<ClusterState, "clusterUuid" | "version" | "home" | "backendMove">;

/** The mark that a Raft master with this state keeps, if its last move has ended on Raft. */
export function markOf(cluster: MarkedState): RaftMark | undefined {
  const { clusterUuid, backendMove: move } = cluster;
  if (move === undefined || homeOf(cluster) !== "raft") return undefined;
  const hasEnded = move.to === "raft" || move.phase === "cancelled";
  return hasEnded ? { clusterUuid, version: move.id + 1 } : undefined;
}

/** True if masters could continue a log with this state, although its cluster runs on Raft. */
export function isObsolete(
  cluster: MarkedState,
  leader: Pick<EpochLeader, "home">,
  mark: RaftMark | undefined,
): boolean {
  if (mark?.clusterUuid !== cluster.clusterUuid) return false;
  const isClosed = homeOf(leader) === "raft" && homeOf(cluster) === "raft";
  return !isClosed && (cluster.backendMove?.id ?? cluster.version) < mark.version;
}

export function encodeMark({ clusterUuid, version }: RaftMark): string {
  return `${String(version)} ${clusterUuid}`;
}

export function decodeMark(text: string | undefined): RaftMark | undefined {
  const [, version, clusterUuid] = /^(\d{1,16}) (.+)$/.exec(text ?? "") ?? [];
  return clusterUuid === undefined ? undefined : { clusterUuid, version: Number(version) };
}
