/**
 * The interface through which the rest of the master reads, changes and watches the cluster state.
 * One implementation uses Raft, the other the Kubernetes API. It exposes only the `version` of the
 * state and the `epoch` (sequence number) of the leader: no terms, log positions, quorums or
 * members. Each implementation passes the contract tests in test/integration/contract.
 */
import { type CommandResult } from "../state/outcome.js";
import type { CancelSignal } from "../../common/base/cancel-signal.js";
import type { PastDelta, StateDelta } from "../state/changes.js";
import type { Command } from "../state/commands.js";
import type { ClusterState, Backend } from "../../common/model/model.js";

export interface CallOptions {
  /**
   * Deadline of the whole call, on the monotonic clock of this process. If undefined, only `signal`
   * limits the call.
   */
  readonly deadlineMs: number | undefined;
  /** Ends the call when its caller disconnects. */
  readonly signal?: CancelSignal | undefined;
}

export interface ProposeOptions extends CallOptions {
  /** Requester to record in the log: the address of a caller, or "controller". */
  readonly origin: string;
  /**
   * If set, the proposal succeeds only on this member and only while it leads in this epoch;
   * otherwise it fails with `not_leader`. If absent, any member forwards the proposal to the
   * leader.
   */
  readonly epoch?: number;
}

export interface Proposed {
  /** Version of the state after the entry. */
  readonly version: number;
  readonly result: CommandResult;
}

export interface LeaderView {
  /** Increases with each new leader, like a Raft term. 0 before the first leader is elected. */
  readonly epoch: number;
  /** Empty if there is no leader. */
  readonly nodeId: string;
  /** host:port of the leader's gRPC API, or empty. */
  readonly grpcAddress: string;
  /**
   * Time at which this leader created its first entry, in milliseconds since the Unix epoch, as
   * returned by `nowMs` on that leader. 0 if unknown.
   */
  readonly electedAtMs: number;
  /** True if this member is the leader and has applied the first entry of its epoch. */
  readonly isSelf: boolean;
  /**
   * New backend (Raft or Kubernetes) of the state, set after `cluster move` has moved it there.
   * This member then reports no leader, and `local` reads return the last applied state.
   */
  readonly movedTo?: Backend;
}

export const unknownLeader: LeaderView = {
  epoch: 0,
  nodeId: "",
  grpcAddress: "",
  electedAtMs: 0,
  isSelf: false,
};

export function isSameLeader(one: LeaderView, other: LeaderView): boolean {
  return (
    one.epoch === other.epoch &&
    one.nodeId === other.nodeId &&
    one.isSelf === other.isSelf &&
    one.electedAtMs === other.electedAtMs &&
    one.movedTo === other.movedTo &&
    one.grpcAddress === other.grpcAddress
  );
}

export interface ReadView {
  readonly state: ClusterState;
  readonly leader: LeaderView;
  /** True if no leader has confirmed that this is the newest version. */
  readonly stale: boolean;
}

/**
 * "linearizable" returns the newest version; "local" returns the last version that this member has
 * applied, which may be older.
 */
export type Consistency = "linearizable" | "local";

/** Events for a watcher, in log order. */
export interface WatchSink {
  /** The first delta leads from the `fromVersion` of `ControlPlane.watch` to the next version. */
  onDelta(delta: StateDelta): void;
  /**
   * Replaces all earlier events. Sent if the history of recent versions does not reach back to
   * `fromVersion`, or if a snapshot has replaced the state.
   */
  onSnapshot(state: ClusterState): void;
  onEnd(): void;
}

/**
 * A {@link WatchSink} for watches that start at an earlier version. The deltas of past versions
 * contain the changes, but not the full state.
 */
export interface ResumingSink extends Omit<WatchSink, "onDelta"> {
  onDelta(delta: PastDelta): void;
}

export interface Subscription {
  close(): void;
}

/** Any member accepts these calls unless noted. */
export interface ControlPlane {
  /**
   * Commits a command and waits until this member has applied it. If the state machine rejects the
   * command, the call does not throw, but returns the rejection in `result`.
   *
   * @throws MasterError `no_leader`, `stopping`, `overloaded`, `falling_behind` (nothing was
   *   proposed), `leader_lost`, `deadline` (the outcome is unknown), `not_leader` (only with
   *   `epoch`).
   */
  propose(command: Command, options: ProposeOptions): Promise<Proposed>;
  /**
   * @throws MasterError `no_leader`, `deadline`, `stopping`; `falling_behind` if this member cannot
   *   receive new versions and the caller must use another member; `wrong_state` if the cluster has
   *   moved to the other backend.
   */
  read(consistency: Consistency, options: CallOptions): Promise<ReadView>;
  local(): ReadView;
  /**
   * Delivers every version after `fromVersion` once and in order. If `fromVersion` is undefined,
   * the watch starts at the current version. If it is 0 or older than the history of recent
   * versions, the watch starts with a snapshot. The sink is called synchronously while entries are
   * applied, so it must not block or throw.
   *
   * @throws MasterError `stopping`, or `falling_behind` if this member cannot receive new versions.
   */
  watch(fromVersion: undefined, sink: WatchSink): Subscription;
  watch(fromVersion: number | undefined, sink: ResumingSink): Subscription;
  /**
   * Time stamp that an entry proposed now would get, in milliseconds since the Unix epoch. It is
   * never less than the time stamp of the last applied entry, even if a clock goes back. Use it for
   * all times that are stored in the state or compared with it.
   */
  nowMs(): number;
  /**
   * Registers `complete`, which may add details to each command before this member, as the leader,
   * appends the command to the log.
   */
  completeCommands?(complete: (command: Command) => Command): Subscription;
  leader(): LeaderView;
  onLeaderChange(listener: (leader: LeaderView) => void): Subscription;
  /**
   * Confirms with a quorum that this member still leads in `epoch`. Returns false if it does not,
   * or if no quorum responds in time. Call this before an action that cannot be reverted.
   */
  confirmLeadership(epoch: number, options: CallOptions): Promise<boolean>;
}
