/**
 * Fakes `ControlPlane`, through which one cluster member reads and changes the cluster state. There
 * is no Raft log: each proposal is applied at once. A test sets the leader and injects failures.
 */
import type { Clock } from "../../src/common/base/clock.js";
import { MasterError } from "../../src/common/base/errors.js";
import type {
  CallOptions,
  Consistency,
  ControlPlane,
  LeaderView,
  Proposed,
  ProposeOptions,
  ReadView,
  Subscription,
  WatchSink,
} from "../../src/master/cluster/control-plane.js";
import { ClusterTime, policyStepOf } from "../../src/master/cluster/machine/machine.js";
import { apply, type Command } from "../../src/master/state/commands.js";
import type { StateDelta } from "../../src/master/state/changes.js";
import type { CommandResult } from "../../src/master/state/outcome.js";
import type { Applied } from "../../src/master/state/draft.js";
import type { ClusterState } from "../../src/common/model/model.js";
import { StateFixture } from "./state/state-fixture.js";

export class FakeControlPlane implements ControlPlane {
  /** Holds the cluster state. */
  fixture: StateFixture = new StateFixture();
  leaderView: LeaderView = {
    epoch: 1,
    nodeId: "master-1",
    grpcAddress: "127.0.0.1:9301",
    electedAtMs: 1_700_000_000_000,
    isSelf: true,
  };
  /** If false, linearizable reads and proposals wait until they are aborted or time out. */
  hasLeader = true;
  /** If true, linearizable reads and proposals fail with `falling_behind`, as on a full disk. */
  fallsBehind = false;
  /** If false, `confirmLeadership` returns false, as if the leader had lost its quorum. */
  confirmsLeadership = true;
  /** Errors that a test injects. Each proposal removes the first one and throws it. */
  readonly failures: MasterError[] = [];
  /** All proposals, including those that failed. */
  readonly proposals: { readonly command: Command; readonly options: ProposeOptions }[] = [];
  /** Applied proposals, after any rewrite by {@link completeCommands}. */
  readonly appliedCommands: Command[] = [];
  /** Number of reads and proposals that wait for a leader. */
  waitingCount = 0;
  /** A watch that starts before this version receives a snapshot instead of deltas. */
  historyStartVersion = 0;
  readonly #history: StateDelta[] = [];
  readonly #watchers = new Set<WatchSink>();
  readonly #leaderListeners = new Set<(leader: LeaderView) => void>();
  readonly #waitingListeners: (() => void)[] = [];
  /** Undefined only in an instance from {@link withInvariantChecks}. */
  readonly #clock: Clock | undefined;
  #clusterTime: ClusterTime | undefined; // Set by `useClock`.
  #rewriteHook: ((command: Command) => Command) | undefined;
  /** Delays each proposal, as the replication of a log entry does. */
  beforeCommit: (() => Promise<void>) | undefined;
  #areMembersLost = false;
  #commandsCount = 0;

  /**
   * Creates the leader of an initialized cluster. It checks no invariants, so a test can set any
   * state. Always pass a clock: undefined is only for {@link withInvariantChecks}.
   */
  constructor(clock: Clock | undefined) {
    this.#clock = clock;
    if (clock === undefined) return;
    this.commit({ kind: "cluster.init", clusterUuid: "cluster-uuid", clusterName: "test-cluster" });
  }

  /** Creates a follower with an empty state, which checks the invariants after each command. */
  static withInvariantChecks(): FakeControlPlane {
    const plane = new FakeControlPlane(undefined);
    plane.historyStartVersion = Infinity; // Keeps no history of deltas.
    plane.setLeading(false);
    return plane;
  }

  get state(): ClusterState {
    return this.fixture.state;
  }

  /** Replaces the state without notifying watchers. */
  set state(state: ClusterState) {
    this.fixture.state = state;
  }

  /** Takes the timestamps of later commands from `clock`, as a real leader does. */
  useClock(clock: Clock): void {
    // `ClusterTime` reads the timestamp of the latest command from `state.timeMs`.
    const lastStampMs = (): number => this.fixture.nowMs;
    const liveState = {
      get timeMs() {
        return lastStampMs();
      },
    };
    this.#clusterTime = new ClusterTime(clock, { state: liveState });
  }

  /** Applies a command and notifies the watchers. Unlike `propose`, ignores injected failures. */
  commit(command: Command): CommandResult {
    const before = this.state;
    const { state, changes, result } = this.#applyToState(command);
    this.#clusterTime?.update();
    if (state !== before) {
      const delta = { before, after: state, changes, policyStep: policyStepOf(command) };
      if (state.version >= this.historyStartVersion) this.#history.push(delta);
      for (const sink of [...this.#watchers]) sink.onDelta(delta);
    }
    return result;
  }

  /** Like {@link commit}, but throws if the command or any item in it is rejected. */
  accept(command: Command): void {
    const result = this.commit(command);
    if (!result.ok) throw new Error(result.message);
    for (const item of result.items) if (!item.ok) throw new Error(item.message);
  }

  /** Replaces the state, as an installed snapshot does. */
  install(state: ClusterState): void {
    this.state = state;
    this.#history.length = 0;
    this.historyStartVersion = state.version;
    for (const sink of [...this.#watchers]) sink.onSnapshot(state);
  }

  /** Simulates the loss of all members. Proposals fail until {@link restoreAsFollower}. */
  loseAllMembers(): void {
    this.#areMembersLost = true;
    this.setLeading(false);
  }

  /** Continues as a follower with `state`, as after a restore from a backup. */
  restoreAsFollower(state: ClusterState): void {
    this.#areMembersLost = false;
    this.setLeading(false);
    const { epoch, nowMs, isThorough } = this.fixture;
    this.fixture = Object.assign(StateFixture.from(state, this.fixture), {
      epoch,
      nowMs,
      isThorough,
    });
  }

  /** Resolves when a read or a proposal waits for a leader. */
  async untilCallWaits(): Promise<void> {
    if (this.waitingCount > 0) return;
    await new Promise<void>((resolve) => {
      this.#waitingListeners.push(resolve);
    });
  }

  get watchCount(): number {
    return this.#watchers.size;
  }

  /** Ends every watch, as a stopping member does. */
  endWatches(): void {
    for (const sink of [...this.#watchers]) sink.onEnd();
  }

  setLeader(leader: LeaderView): void {
    this.leaderView = leader;
    this.fixture.epoch = leader.epoch;
    for (const listener of this.#leaderListeners) listener(leader);
  }

  /** Makes this member the leader in a new epoch (Raft term) if `isSelf`, or else a follower. */
  setLeading(isSelf: boolean): void {
    const epoch = this.fixture.epoch + (isSelf ? 1 : 0);
    const nodeId = isSelf ? "m1" : "m2"; // The leader: this member, or an imaginary other one.
    this.setLeader({ epoch, nodeId, grpcAddress: "127.0.0.1:9301", electedAtMs: 0, isSelf });
  }

  /** Registers a hook that can rewrite each proposal while this member is the leader. */
  completeCommands(complete: (command: Command) => Command): Subscription {
    this.#rewriteHook = complete;
    return {
      close: () => {
        if (this.#rewriteHook === complete) this.#rewriteHook = undefined;
      },
    };
  }

  async propose(original: Command, options: ProposeOptions): Promise<Proposed> {
    this.#throwIfFallingBehind();
    this.proposals.push({ command: original, options });
    const failure = this.failures.shift();
    if (failure !== undefined) throw failure;
    if (!this.hasLeader) await this.#waitAndFail(options);
    // Yields first, so that the caller's own watch does not fire before `propose` has returned.
    if (this.#checksInvariants) await Promise.resolve();
    if (this.beforeCommit !== undefined) await this.beforeCommit();
    const rewritten = this.leaderView.isSelf ? this.#rewriteHook?.(original) : undefined;
    const command = rewritten ?? original;
    if (this.#areMembersLost) throw new MasterError("no_leader", "all members are lost");
    if (options.epoch !== undefined && !this.#leadsIn(options.epoch)) {
      throw new MasterError("not_leader", "this epoch is over");
    }
    this.appliedCommands.push(command);
    const result = this.commit(command);
    return { version: this.state.version, result };
  }

  async read(consistency: Consistency, options: CallOptions): Promise<ReadView> {
    if (consistency === "linearizable") this.#throwIfFallingBehind();
    if (consistency === "linearizable" && !this.hasLeader) await this.#waitAndFail(options);
    return this.local();
  }

  local(): ReadView {
    return { state: this.state, leader: this.leaderView, stale: false };
  }

  watch(fromVersion: number | undefined, sink: WatchSink): Subscription {
    const from = fromVersion ?? this.state.version;
    const needsSnapshot =
      fromVersion !== undefined && (from === 0 || from < this.historyStartVersion);
    if (needsSnapshot) {
      sink.onSnapshot(this.state);
    } else {
      for (const delta of this.#history) if (delta.after.version > from) sink.onDelta(delta);
    }
    this.#watchers.add(sink);
    return {
      close: () => {
        this.#watchers.delete(sink);
      },
    };
  }

  nowMs(): number {
    return this.#clusterTime?.nowMs() ?? this.#clock?.wallMs() ?? this.fixture.nowMs;
  }

  leader(): LeaderView {
    return this.leaderView;
  }

  onLeaderChange(listener: (leader: LeaderView) => void): Subscription {
    this.#leaderListeners.add(listener);
    return {
      close: () => {
        this.#leaderListeners.delete(listener);
      },
    };
  }

  confirmLeadership(epoch: number): Promise<boolean> {
    return Promise.resolve(this.hasLeader && this.confirmsLeadership && this.#leadsIn(epoch));
  }

  #leadsIn(epoch: number): boolean {
    return this.leaderView.isSelf && epoch === this.leaderView.epoch;
  }

  get #checksInvariants(): boolean {
    return this.#clock === undefined;
  }

  /** Changes the state without notifying watchers. Only `fixture.apply` checks the invariants. */
  #applyToState(command: Command): Applied {
    if (this.#checksInvariants) {
      this.fixture.nowMs = this.nowMs();
      return this.fixture.apply(command);
    }
    this.#commandsCount += 1;
    const uuid = `uuid-${String(this.#commandsCount).padStart(17, "0")}`; // As long as a real one.
    const context = {
      nowMs: 1_700_000_000_000 + this.#commandsCount, // A fixed date, plus 1 ms per command.
      uuid,
      epoch: this.leaderView.epoch,
    };
    const applied = apply(this.state, command, context);
    this.state = applied.state;
    return applied;
  }

  #throwIfFallingBehind(): void {
    if (this.fallsBehind) throw new MasterError("falling_behind", "ask another master: no room");
  }

  /** Waits until the call is aborted or times out, and then throws `no_leader`. */
  async #waitAndFail(options: CallOptions): Promise<never> {
    this.waitingCount += 1;
    for (const resolve of this.#waitingListeners.splice(0)) resolve();
    try {
      await new Promise<void>((resolve) => {
        if (options.signal?.aborted === true) resolve();
        options.signal?.addEventListener("abort", () => {
          resolve();
        });
        const { deadlineMs } = options;
        if (deadlineMs !== undefined)
          this.#clock?.after(deadlineMs - this.#clock.monotonicMs(), resolve);
      });
      throw new MasterError("no_leader", "there is no leader");
    } finally {
      this.waitingCount -= 1;
    }
  }
}
