/**
 * The states of the search. Raft is a register with a queue of uncommitted entries. The Kubernetes
 * API is a small ring, a snapshot and the recorded positions. The model only delivers requests and
 * entries: pure functions of the product make every decision.
 */
import type { EpochLeader } from "../../../src/master/cluster/machine/machine.js";
import type { Fence, NewLogPlan } from "../../../src/master/kubernetes/log/log-fences.js";
import type { ApiLogSummary } from "../../../src/master/kubernetes/moving/move-steps.js";
import {
  afterMoveEvent,
  cancelledMoveMs,
  type MoveEvent,
} from "../../../src/master/state/backend-move.js";
import { type ClusterState, backendField, backendOf } from "../../../src/common/model/model.js";

export const ringSize = 4;
export const ownUuid = "own";
/** The cluster that masters in Kubernetes mode create if they find no log. */
export const otherUuid = "other";

export interface Cluster extends Pick<
  ClusterState,
  "clusterUuid" | "version" | "home" | "backendMove"
> {
  /** Number of client writes in this state. */
  readonly writesCount: number;
}

export interface Machine {
  readonly cluster: Cluster;
  readonly leader: Pick<EpochLeader, "epoch" | "memberId" | "home">;
}

export type Entry =
  | { readonly kind: "write" }
  | { readonly kind: "event"; readonly event: MoveEvent }
  /** `cluster.move`, which reopens Raft after a move that release 0.5 began. */
  | { readonly kind: "reopenUnrecorded" }
  | { readonly kind: "epoch"; readonly leader: Machine["leader"]; readonly moveId: number }
  /** Entries of the Raft log, which lead to this state. */
  | { readonly kind: "copied"; readonly cluster: Cluster }
  | { readonly kind: "rewrite" };

export interface Slot {
  readonly position: number;
  /** Serves as `resourceVersion` and as checksum. */
  readonly id: number;
  readonly previous: number | undefined;
  readonly entry: Entry;
}

/** A state at a position of the log: a snapshot, or the memory of a master. */
export interface View {
  readonly position: number;
  readonly base: number;
  readonly checksum: number | undefined;
  readonly machine: Machine;
}

export type Request =
  | ({ readonly kind: "put"; readonly slot: Slot } & Pick<Fence, "over">)
  | { readonly kind: "verify"; readonly plan: NewLogPlan }
  | { readonly kind: "snapshot"; readonly view: View };

/** Requests that arrive in order, each at any later time. A conflict discards the remaining ones. */
export interface Flight {
  readonly requests: readonly Request[];
  /** Number of the master in Kubernetes mode that waits for the result, if any. */
  readonly pod?: number;
  /** Number of the Raft master that waits for the result of its takeover, if any. */
  readonly taker?: number;
}

/** The progress of the runner of a Raft leader. */
export type Job =
  | { readonly at: "read"; readonly view: View; readonly isDamaged: boolean }
  | { readonly at: "surveyed"; readonly log: ApiLogSummary }
  | {
      readonly at: "writing";
      readonly requests: readonly Request[];
      readonly next: Job | undefined;
    }
  | { readonly at: "copied" | "closing"; readonly moveId: number; readonly last: Slot }
  | { readonly at: "fenced"; readonly moveId: number };

export interface RaftGroup {
  readonly machine: Machine;
  readonly uncommitted: readonly Entry[];
  readonly job: Job | undefined;
  /** Phase in the leader's memory, for a move that release 0.5 began. */
  readonly unrecorded: "cancelling" | "finished" | undefined;
}

export interface Pod {
  /** Undefined before its first read. */
  readonly view: View | undefined;
  /** Position in the list of masters. */
  readonly published: number;
  readonly isRewriting: boolean;
}

/** Remaining numbers of the events that the search limits. */
export interface Budget {
  readonly writes: number;
  readonly requests: number;
  readonly cancels: number;
  readonly elections: number;
  readonly timeouts: number;
  readonly deletions: number;
  readonly rewrites: number;
  /** 1 if a master in Kubernetes mode may create a cluster in an empty log. */
  readonly foundings: number;
}

export interface World {
  /** The first is the original Raft cluster. The others exist after their takeover. */
  readonly rafts: readonly (RaftGroup | undefined)[];
  readonly pods: readonly Pod[];
  readonly slots: readonly (Slot | undefined)[];
  readonly snapshot: View | undefined;
  readonly leasePosition: number;
  readonly flights: readonly Flight[];
  readonly budget: Budget;
  /** The remaining fields exist only for the checks. */
  readonly acknowledged: Readonly<Record<string, number>>;
  readonly cancelledMoveIds: readonly number[];
  readonly wasDeleted: boolean;
}

export interface Step {
  readonly name: string;
  readonly world: World;
  /** True if the masters take this step without an operator, a client or a fault. */
  readonly isProgress: boolean;
}

export function progress(name: string, world: World): Step {
  return { name, world, isProgress: true };
}

/** Yields a step that uses one event of the budget, unless that is used up. */
export function* limited(kind: keyof Budget, name: string, world: World): Generator<Step, void> {
  const { budget } = world;
  if (budget[kind] === 0) return;
  yield {
    name,
    isProgress: false,
    world: { ...world, budget: { ...budget, [kind]: budget[kind] - 1 } },
  };
}

export const emptyMachine: Machine = {
  cluster: { clusterUuid: "", version: 0, writesCount: 0 },
  leader: { epoch: 0, memberId: 0 },
};

export function applied(machine: Machine, entry: Entry): Machine {
  const { cluster, leader } = machine;
  const changed = (fields: Partial<Cluster>): Machine => ({
    leader,
    cluster: { ...cluster, ...fields, version: cluster.version + 1 },
  });
  switch (entry.kind) {
    case "write":
      return isOpen(machine) ? changed({ writesCount: cluster.writesCount + 1 }) : machine;
    case "event": {
      // Requests come late enough after a cancellation to start a new move.
      const nowMs = entry.event.step === "request" ? cancelledMoveMs : 0;
      const context = { side: backendOf(leader), nowMs, version: cluster.version };
      const after = afterMoveEvent(cluster, entry.event, context);
      return "code" in after || after === cluster ? machine : changed(after);
    }
    case "reopenUnrecorded":
      return backendOf(cluster) === "raft" ? machine : changed(backendField("raft"));
    case "epoch": {
      const isFounding = cluster.clusterUuid === "" && backendOf(entry.leader) === "kubernetes";
      const founded = { ...cluster, clusterUuid: otherUuid, ...backendField("kubernetes") };
      return { cluster: isFounding ? founded : cluster, leader: entry.leader };
    }
    case "copied":
      return { cluster: entry.cluster, leader };
    case "rewrite":
      return machine;
  }
}

/** True if the backend of the last leader accepts writes. */
export function isOpen({ cluster, leader }: Machine): boolean {
  return backendOf(cluster) === backendOf(leader);
}

/** Records what clients and operators learn when an entry is committed. */
export function acknowledging(world: World, before: Machine, after: Machine): World {
  const { clusterUuid, writesCount, backendMove } = after.cluster;
  if (writesCount > before.cluster.writesCount) {
    return { ...world, acknowledged: { ...world.acknowledged, [clusterUuid]: writesCount } };
  }
  const isCancelled = backendMove?.phase === "cancelled" && after !== before;
  if (!isCancelled || clusterUuid !== ownUuid || world.cancelledMoveIds.includes(backendMove.id))
    return world;
  return { ...world, cancelledMoveIds: [...world.cancelledMoveIds, backendMove.id] };
}
