/**
 * The mark with which Raft masters declare old logs of their cluster obsolete. A move to Raft and a
 * cancelled move both close the log on the API, but a restore of etcd can open it again. A revival
 * or the restore of a backup leaves it open. Raft masters therefore keep this mark in the Lease
 * (moving/log-guard.ts). Pure.
 */
import { ownValue } from "../../../common/base/own-value.js";
import type { EpochLeader } from "../../cluster/machine/machine.js";
import { isPending, moveFrom, unrecordedMoveId } from "../../state/backend-move.js";
import { type ClusterState, backendOf } from "../../../common/model/model.js";

export interface RaftMark {
  readonly clusterUuid: string;
  /** States and moves below this version are obsolete. The ID of a move is a version. */
  readonly version: number;
}

/** Versions by cluster UUID, because several clusters may have used the same Lease. */
export type RaftMarks = Readonly<Record<string, number>>;

type MarkedState = Pick<ClusterState, "clusterUuid" | "version" | "home" | "backendMove">;

/**
 * The mark that a Raft master with this state may write, also at any later time: it is never above
 * the ID of a pending or future move. After a finished move, the other side has the witnesses.
 */
export function markOf(cluster: MarkedState): RaftMark | undefined {
  const { clusterUuid, version } = cluster;
  const move = moveFrom(cluster, "raft");
  if (clusterUuid === "" || move?.id === unrecordedMoveId) return undefined;
  if (isPending(move)) return { clusterUuid, version: move.id };
  return backendOf(cluster) === "raft" ? { clusterUuid, version: version + 1 } : undefined;
}

/** True if masters could continue a log with this state, although its cluster runs on Raft. */
export function isObsolete(
  cluster: MarkedState,
  leader: Pick<EpochLeader, "home">,
  marks: RaftMarks | undefined,
): boolean {
  const isClosed = backendOf(leader) === "raft" && backendOf(cluster) === "raft";
  return !isClosed && (cluster.backendMove?.id ?? cluster.version) < markedVersion(marks, cluster);
}

/** Returns 0 if the cluster has no mark. */
export function markedVersion(
  marks: RaftMarks | undefined,
  { clusterUuid }: Pick<ClusterState, "clusterUuid">,
): number {
  return ownValue(marks ?? {}, clusterUuid) ?? 0;
}

export function encodeMarks(marks: RaftMarks): string {
  return Object.entries(marks)
    .map(([clusterUuid, version]) => `${String(version)} ${clusterUuid}`)
    .join(",");
}

export function decodeMarks(text: string): RaftMarks {
  const matches = [...text.matchAll(/(\d{1,16}) ([^,]+)/g)];
  return Object.fromEntries(matches.map(([, version, uuid = ""]) => [uuid, Number(version)]));
}
