/**
 * The control-plane port over one state in memory: a proposal is applied at once, watchers get
 * every delta, leadership is whatever the test says. Every applied entry passes the checks of
 * StateFixture.
 */
import type { Clock } from "../../../src/base/clock.js";
import { MasterError } from "../../../src/base/errors.js";
import { ClusterTime } from "../../../src/cluster/machine/machine.js";
import type {
  ControlPlane,
  LeaderView,
  Proposed,
  ProposeOptions,
  ReadView,
  Subscription,
  WatchSink,
} from "../../../src/cluster/control-plane.js";
import type { Command } from "../../../src/state/commands.js";
import type { ClusterState } from "../../../src/state/model.js";
import { StateFixture } from "../state/state-fixture.js";

/** See the file comment. */
export class FakeControlPlane implements ControlPlane {
  cluster: StateFixture = new StateFixture();
  /** Everything that was proposed, in order. */
  readonly proposed: Command[] = [];
  /** What a quorum says when it is asked. */
  confirms = true;
  /** How often it was asked. */
  confirmations = 0;
  /** The time of a leader with this clock; absent: it passes with each entry only. */
  #time: ClusterTime | undefined;
  #complete: (command: Command) => Command = (command) => command;
  #isSelf = false;
  #isLost = false;
  readonly #sinks = new Set<WatchSink>();
  readonly #listeners = new Set<(leader: LeaderView) => void>();

  /** From now on entries are stamped as a leader with this clock does it. */
  useClock(clock: Clock): void {
    const stamped = (): number => this.cluster.nowMs;
    const state = {
      get timeMs() {
        return stamped();
      },
    };
    this.#time = new ClusterTime(clock, { state });
  }

  /** Makes this member lead under a new epoch, or not. */
  lead(isSelf: boolean): void {
    if (isSelf) this.cluster.epoch += 1;
    this.#isSelf = isSelf;
    for (const listener of this.#listeners) listener(this.leader());
  }

  /** All members are lost: nobody takes a proposal until the state is replaced. */
  lose(): void {
    this.#isLost = true;
    this.lead(false);
  }

  /** Nobody leads, and the state is another one: what came of all masters' loss and a backup. */
  replace(state: ClusterState): void {
    this.#isLost = false;
    this.lead(false);
    const { epoch, nowMs, isThorough } = this.cluster;
    this.cluster = Object.assign(StateFixture.from(state, this.cluster), {
      epoch,
      nowMs,
      isThorough,
    });
  }

  completeCommands(complete: (command: Command) => Command): Subscription {
    this.#complete = complete;
    return {
      close: () => {
        if (this.#complete === complete) this.#complete = (command) => command;
      },
    };
  }

  async propose(given: Command, options: ProposeOptions): Promise<Proposed> {
    await Promise.resolve();
    const command = this.#isSelf ? this.#complete(given) : given;
    const { epoch } = options;
    if (this.#isLost) throw new MasterError("no_leader", "all members are lost");
    if (epoch !== undefined && (!this.#isSelf || epoch !== this.cluster.epoch)) {
      throw new MasterError("not_leader", "this epoch is over");
    }
    this.proposed.push(command);
    this.cluster.nowMs = this.nowMs();
    const before = this.cluster.state;
    const { state, changes, result } = this.cluster.apply(command);
    this.#time?.update();
    if (state !== before) {
      for (const sink of this.#sinks) sink.onDelta({ before, after: state, changes });
    }
    return { version: state.version, result };
  }

  read(): Promise<ReadView> {
    return Promise.resolve(this.local());
  }

  local(): ReadView {
    return { state: this.cluster.state, leader: this.leader(), stale: false };
  }

  watch(_fromVersion: number | undefined, sink: WatchSink): Subscription {
    this.#sinks.add(sink);
    return { close: () => this.#sinks.delete(sink) };
  }

  nowMs(): number {
    return this.#time?.nowMs() ?? this.cluster.nowMs;
  }

  leader(): LeaderView {
    const isSelf = this.#isSelf;
    return {
      epoch: this.cluster.epoch,
      nodeId: isSelf ? "m1" : "m2",
      grpcAddress: "127.0.0.1:9301",
      electedAtMs: 0,
      isSelf,
    };
  }

  onLeaderChange(listener: (leader: LeaderView) => void): Subscription {
    this.#listeners.add(listener);
    return { close: () => this.#listeners.delete(listener) };
  }

  confirmLeadership(epoch: number): Promise<boolean> {
    this.confirmations += 1;
    return Promise.resolve(this.confirms && this.#isSelf && epoch === this.cluster.epoch);
  }
}
