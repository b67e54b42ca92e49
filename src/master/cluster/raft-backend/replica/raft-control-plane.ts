/**
 * Implements {@link ControlPlane} (writes, reads and watches of the cluster state) on Raft. A
 * write or linearizable read waits, up to its deadline, until the member has found its cluster.
 */
import type { Clock } from "../../../../common/base/clock.js";
import { MasterError, hasErrorCode } from "../../../../common/base/errors.js";
import type { Command } from "../../../state/commands.js";
import type { ClusterState } from "../../../../common/model/model.js";
import { CommandBytes } from "../../machine/log-entry.js";
import { movedError } from "../../machine/machine.js";
import { SharedTimer } from "../../../../common/base/shared-timer.js";
import type { WatchHub } from "../../machine/watch-hub.js";
import {
  isSameLeader,
  unknownLeader,
  type CallOptions,
  type Consistency,
  type ControlPlane,
  type LeaderView,
  type Proposed,
  type ProposeOptions,
  type ReadView,
  type ResumingSink,
  type Subscription,
} from "../../control-plane.js";
import { commandBytesMax } from "../../limits.js";
import type { DiskWatch } from "./disk-watch.js";
import { notInCluster, Proposals } from "./proposals.js";
import { Reads } from "./reads.js";
import type { Replica } from "./replica.js";

export const stoppingText = "this member is stopping; use another one";

interface Joined {
  readonly replica: Replica;
  readonly disk: Pick<DiskWatch, "refusal" | "fallsBehind">;
}

export interface ControlPlaneDeps {
  readonly hub: WatchHub;
  readonly clock: Clock;
  /** Reason why the member has no cluster yet, if known. */
  readonly waitsBecause: () => string | undefined;
}

export class RaftControlPlane implements ControlPlane {
  readonly proposals: Proposals;
  readonly reads: Reads;
  readonly #deps: ControlPlaneDeps;
  readonly #initial: ClusterState;
  readonly #leaderListeners = new Set<(leader: LeaderView) => void>();
  #joined: Joined | undefined;
  #complete: ((command: Command) => Command) | undefined;
  #lastLeader: LeaderView = unknownLeader;
  /** Undefined until {@link stop} is called. */
  #stoppingReason: string | undefined;
  #isQuarantined = false;

  constructor(initial: ClusterState, deps: ControlPlaneDeps) {
    this.#initial = initial;
    this.#deps = deps;
    const timer = new SharedTimer(deps.clock);
    this.proposals = new Proposals(timer);
    this.reads = new Reads(timer);
  }

  /** Called once the member has its cluster, to start processing the waiting calls. */
  join(joined: Joined): void {
    this.#joined = joined;
    const { route, driver, identity } = joined.replica;
    route.complete = (command) => this.#complete?.(command) ?? command;
    this.proposals.open(route);
    this.reads.open(driver, identity.boot);
    this.announceLeader();
  }

  /** Ends all calls and watches, and returns to the state before {@link join}. */
  leave(): void {
    this.#joined = undefined;
    this.#deps.hub.close();
    this.#deps.hub.replace(this.#initial);
    this.proposals.leave();
    this.reads.leave();
    this.announceLeader();
  }

  announceLeader(): void {
    const leader = this.leader();
    if (isSameLeader(leader, this.#lastLeader)) return;
    this.#lastLeader = leader;
    for (const listener of [...this.#leaderListeners]) listener(leader);
  }

  stop(why?: string): void {
    this.#stoppingReason = why ?? this.#stoppingReason ?? stoppingText;
    this.#deps.hub.close();
    this.proposals.stop();
    this.reads.stop();
  }

  /**
   * Ends all waiting calls and watches, because this member has started to drop incoming log
   * entries (its disk is nearly full).
   */
  endWaiting(): void {
    this.#deps.hub.close();
    this.proposals.endWaiting();
    this.reads.endWaiting();
  }

  /**
   * Rejects all calls, because the state of this member is not trusted. From now on, {@link local}
   * returns the initial state instead of the applied one.
   */
  quarantine(why: string): void {
    this.#isQuarantined = true;
    this.#joined = undefined;
    this.stop(why);
    this.announceLeader();
  }

  nowMs(): number {
    return this.#joined?.replica.time.nowMs() ?? this.#deps.clock.wallMs();
  }

  async propose(command: Command, options: ProposeOptions): Promise<Proposed> {
    this.#throwIfStopping();
    if (options.epoch !== undefined && this.#joined === undefined) {
      throw new MasterError("not_leader", notInCluster);
    }
    const commands = this.#joined?.replica.commands ?? new CommandBytes();
    const bytes = commands.encode(command);
    if (bytes.length > commandBytesMax) {
      const text = `the encoded command has ${String(bytes.length)} bytes; the maximum is ${String(commandBytesMax)}`;
      throw new MasterError("limit_exceeded", text);
    }
    this.#throwIfBehind();
    const refusal = this.#joined?.disk.refusal;
    if (refusal !== undefined) throw new MasterError("overloaded", refusal);
    try {
      return await this.proposals.propose(bytes, options);
    } catch (thrown) {
      // The call may have ended because this member started to drop log entries (nearly full disk).
      if (hasErrorCode(thrown, "no_leader")) {
        this.#throwIfBehind();
        const text = `${this.#noClusterReason()}; nothing was proposed`;
        if (this.#joined === undefined) throw new MasterError("no_leader", text);
      }
      throw thrown;
    }
  }

  async read(consistency: Consistency, options: CallOptions): Promise<ReadView> {
    if (consistency === "local" && !this.#isQuarantined) return this.local();
    this.#throwIfStopping();
    this.#throwIfBehind();
    const confirmed = await this.reads.confirm(options);
    const joined = this.#joined;
    if (confirmed && joined !== undefined) {
      const view = joined.replica.local(false);
      if (view.leader.movedTo !== undefined) throw movedError(view.leader.movedTo);
      return view;
    }
    this.#throwIfStopping();
    this.#throwIfBehind();
    const unconfirmed = "no leader responded in time";
    throw new MasterError(
      "no_leader",
      joined === undefined ? this.#noClusterReason() : unconfirmed,
    );
  }

  #noClusterReason(): string {
    return this.#deps.waitsBecause() ?? notInCluster;
  }

  local(): ReadView {
    return (
      this.#joined?.replica.local(true) ?? {
        state: this.#initial,
        leader: unknownLeader,
        stale: true,
      }
    );
  }

  watch(fromVersion: number | undefined, sink: ResumingSink): Subscription {
    this.#throwIfStopping();
    this.#throwIfBehind();
    return this.#deps.hub.subscribe(fromVersion, sink);
  }

  /** Sets the function with which the leader adds details to a command before appending it. */
  completeCommands(complete: (command: Command) => Command): Subscription {
    this.#complete = complete;
    return {
      close: () => {
        if (this.#complete === complete) this.#complete = undefined;
      },
    };
  }

  leader(): LeaderView {
    return this.#joined?.replica.leaderOfCluster() ?? unknownLeader;
  }

  onLeaderChange(listener: (leader: LeaderView) => void): Subscription {
    this.#leaderListeners.add(listener);
    return {
      close: () => {
        this.#leaderListeners.delete(listener);
      },
    };
  }

  async confirmLeadership(epoch: number, options: CallOptions): Promise<boolean> {
    const leads = (): boolean => {
      const leader = this.leader();
      return leader.isSelf && leader.epoch === epoch;
    };
    if (!leads()) return false;
    this.#throwIfBehind();
    return (await this.reads.confirm(options)) && leads();
  }

  /**
   * @throws MasterError `falling_behind` if this member drops log entries because its disk is
   * nearly full. Its applied state is then out of date.
   */
  #throwIfBehind(): void {
    const disk = this.#joined?.disk;
    if (disk?.fallsBehind !== true) return;
    throw new MasterError("falling_behind", `use another master: ${disk.refusal ?? ""}`);
  }

  #throwIfStopping(): void {
    if (this.#stoppingReason !== undefined) throw new MasterError("stopping", this.#stoppingReason);
  }
}
