/** The plan of a revision of the chart for the masters, and the observations of its Job. */
import type { Member__Output as Member } from "../../common/generated/quidditch/master/Member.js";

export type { Member };
export type Mode = "raft" | "k8s";

export interface MastersPlan {
  /** The name of both workloads. Raft pods and members have this name, a hyphen and a number. */
  readonly name: string;
  readonly mode: Mode;
  /** False for `controlPlane.mode=auto`. */
  readonly mayMove: boolean;
  /** True if the revision has both workloads, for a move by hand. */
  readonly keepsBoth: boolean;
  readonly raftCount: number;
  /** False if `controlPlane.raft.join` leaves new masters to the operator. */
  readonly addsMembers: boolean;
}

export interface Workload {
  readonly count: number;
  /**
   * Set on the StatefulSet from the first change of a Job until its last one. The volumes from this
   * number on were created for that change.
   */
  readonly firstNewNumber?: number | undefined;
}

export interface Pod {
  readonly name: string;
  readonly mode: Mode;
  /** host:port of the gRPC API. */
  readonly address: string;
  /** A master is `empty` if it has no cluster, and `moved` if its cluster has left it. */
  readonly state: "silent" | "empty" | "member" | "moved";
  /** Empty unless it is a `member` or `moved`. */
  readonly clusterUuid: string;
  /** The members that this master knows. */
  readonly memberNames: readonly string[];
  readonly believesToLead: boolean;
  readonly release: string | undefined;
}

export interface Volume {
  /** The name of its Raft pod. */
  readonly pod: string;
  /** The cluster that needs this volume only as long as the pod is one of its members. */
  readonly releasedBy: string | undefined;
  readonly isDeleted: boolean;
}

export interface Leader {
  readonly mode: Mode;
  readonly address: string;
  readonly clusterUuid: string;
  readonly featureVersion: number;
  readonly members: readonly Member[];
  readonly isJoint: boolean;
}

/** The parts are read one after the other, so they can contradict each other. */
export interface Seen {
  readonly workloads: Readonly<Partial<Record<Mode, Workload>>>;
  /** True if a Raft master that starts now waits to take the cluster over. */
  readonly takesOver: boolean;
  readonly pods: readonly Pod[];
  readonly volumes: readonly Volume[];
  readonly leader: Leader | undefined;
}

/** Returns NaN for a name that is not that of a pod of this StatefulSet. */
export function numberOf(pod: string, { name }: Pick<MastersPlan, "name">): number {
  const [, prefix, number] = /^(.*)-(\d+)$/.exec(pod) ?? [];
  return prefix === name ? Number(number) : Number.NaN;
}

export function claimOf(pod: string): string {
  return `data-${pod}`;
}
