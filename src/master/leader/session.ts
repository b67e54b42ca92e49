/**
 * A controller starts a new `LeaderSession` each time this member becomes the leader. `Session`
 * contains the data and functions that its components share. The other types configure the
 * controller.
 */
import type { ClusterView } from "../placement/view/cluster-view.js";
import type { LeaderStats } from "../placement/view/leader-stats.js";
import type { Clock } from "../../common/base/clock.js";
import type { Logger } from "../../common/base/log.js";
import type { Random } from "../../common/base/random.js";
import type { ControlPlane } from "../cluster/control-plane.js";
import type { ScannedState } from "./allocation/initial-scan.js";
import { NodeAgenda, type NodeTracker, Readiness } from "./health/node-tracker.js";
import { ChangedStats, leaderStatsOf, ShardSizes } from "./health/leader-stats.js";
import { type FenceDeps, LeadershipFence, Proposer } from "./leadership.js";
import type { DataNodeClient, ShardRequestOutcome } from "./requests/data-node-calls.js";
import { WorkloadTracker } from "./health/workload-tracker.js";
import type { ShardRequest } from "./requests/data-node.js";
import type { PlannerPort } from "../placement/balancer/planner-port.js";
import type { SnapshotTuning } from "./snapshots/limits.js";
import type { Steps } from "../../common/base/steps.js";
import type { Command } from "../state/commands.js";
import type { IndexCreate } from "../state/commands/indices.js";
import type { ClusterState, IndexRecord } from "../../common/model/model.js";
import type { RolloverRecord } from "../../common/model/rollover-record.js";

type SessionDeps = Omit<ControllerDeps, "startPlanner" | "defer">;

/**
 * A session covers one leadership, whose number is `epoch`. It starts after the first log entry of
 * this leadership is applied, and ends when `signal` is aborted.
 */
export interface Session extends SessionDeps {
  readonly epoch: number;
  readonly signal: AbortSignal;
  /** The cluster state with lookup tables, such as the copies on each node. */
  readonly view: ClusterView;
  /** The leader's data about each data node (liveness, reported shards), by node ID. */
  readonly trackers: Map<string, NodeTracker>;
  /** Nodes with work for the next iteration. */
  readonly agenda: NodeAgenda;
  readonly readiness: Readiness;
  readonly sizes: ShardSizes;
  readonly workloads: WorkloadTracker;
  /**
   * Changed statistics that were not yet sent to the planner (the search for a better placement).
   */
  readonly changedStats: ChangedStats;
  readonly leaderStats: (nowMs: number) => LeaderStats;
  /** Stops calls that change copies on data nodes while another leader may exist. */
  readonly fence: LeadershipFence;
  readonly proposer: Proposer;
  /**
   * Schedules an iteration: one run of all components of the {@link LeaderSession}. Several calls
   * lead to one iteration.
   */
  readonly wake: () => void;
}

export function createSession(
  deps: SessionDeps & FenceDeps & Pick<Session, "wake">,
  { view, unfencedDelays }: ScannedState,
): Session {
  const { controlPlane } = deps;
  const trackers = new Map<string, NodeTracker>();
  const sizes = new ShardSizes(view, trackers);
  const workloads = new WorkloadTracker(view, controlPlane);
  const sources = { view, trackers, sizes, workloads, unfencedDelays, controlPlane };
  return {
    ...deps,
    ...sources,
    agenda: new NodeAgenda(),
    readiness: new Readiness(),
    changedStats: new ChangedStats(),
    leaderStats: (nowMs) => leaderStatsOf(sources, nowMs),
    fence: new LeadershipFence(deps),
    proposer: new Proposer(deps),
  };
}

export interface ControllerOptions {
  /**
   * If the process pauses for longer than this, a quorum must confirm the leader before it sends
   * requests to create, update or delete a copy to data nodes.
   */
  readonly electionTimeoutMs: number;
  /** Maximum number of waiting requests. The default is in limits.ts. */
  readonly requestsQueuedCountMax?: number;
  readonly snapshotTuning?: Partial<SnapshotTuning>;
}

interface DueRollover extends Pick<RolloverRecord, "metConditions"> {
  readonly alias: string;
  /** The present write index. */
  readonly index: IndexRecord;
}

export interface ControllerDeps {
  readonly controlPlane: ControlPlane;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly onShardRequestFinished: (
    kind: ShardRequest["kind"],
    outcome: ShardRequestOutcome["kind"],
  ) => void;
  /**
   * Called with the number of empty replicas that were cancelled because their primary started
   * before they existed, so that they could have missed its first writes.
   */
  readonly onLateReplicas?: (count: number) => void;
  /** Returns a new allocation ID with 22 characters. */
  readonly newId: () => string;
  /**
   * Returns a client for `address` (host:port) that connects at the first call. `tlsName` is the
   * node ID that the certificate of the node must contain. Without `tlsName`, the client uses plain
   * text. `onDisconnect` is called when an established connection ends.
   */
  readonly dialDataNode: (
    address: string,
    tlsName?: string,
    onDisconnect?: () => void,
  ) => DataNodeClient;
  /** Builds the next index of a rollover from the templates, or throws a `MasterError`. */
  readonly nextIndex: (state: ClusterState, due: DueRollover, nowMs: number) => Steps<IndexCreate>;
  /** Proposes the step of a policy if the masters have memory for it, or throws a `MasterError`. */
  readonly admit?: <T>(command: Command, propose: (command: Command) => Promise<T>) => Promise<T>;
  /** The session closes the returned planner. */
  readonly startPlanner: () => PlannerPort;
  /** Returns true if work should be postponed briefly, for example during a garbage collection. */
  readonly mayWait?: () => boolean;
  /** Runs the callback in the next iteration of the event loop. */
  readonly defer: (callback: () => void) => void;
}
