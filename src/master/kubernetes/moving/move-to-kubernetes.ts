/**
 * Handles `cluster move` on a Raft master. A request and a cancellation only commit an entry
 * (state/backend-move.ts). The current leader then carries them out (move-runner.ts).
 */
import type { TimerHandle } from "../../../common/base/clock.js";
import { MasterError, hasErrorCode, throwIfRejected } from "../../../common/base/errors.js";
import {
  isPending,
  isSourceClosed,
  type MoveEvent,
  unrecordedMoveId,
} from "../../state/backend-move.js";
import type { BackendMove } from "../../../common/model/backend-move-record.js";
import { type Backend, backendOf } from "../../../common/model/model.js";
import { isEnabled, upgradeNeeded } from "../../state/versions.js";
import { Deadline } from "../../cluster/machine/deadline.js";
import type {
  AdministerOptions,
  MoveAdmin,
  MoveOptions,
  MoveView,
  RepairOptions,
} from "../../cluster/member.js";
import { cancelCheckMs, cancelWaitMs, moveCheckMs } from "../limits.js";
import { idFieldOf, proposeStep, requireNotCancelled } from "../log/move-requests.js";
import { LogGuard } from "./log-guard.js";
import { MoveRunner, type MoveRunnerDeps } from "./move-runner.js";
import { isFinished, unmarkCommand } from "./move-steps.js";

const onRaftView: MoveView = {
  backend: "raft",
  isDone: true,
  text: "the cluster is on Raft masters",
};

export class MoveToKubernetes implements MoveAdmin {
  readonly #deps: MoveRunnerDeps;
  readonly #runner: MoveRunner;
  readonly #guard: LogGuard;
  #timer: TimerHandle | undefined;
  #isClosed = false;

  constructor(deps: MoveRunnerDeps) {
    this.#deps = deps;
    this.#runner = new MoveRunner(deps);
    this.#guard = new LogGuard({ ...deps, openLog: () => this.#runner.openLog() });
  }

  start(): void {
    this.#guard.start();
    this.#wakeRegularly();
  }

  #wakeRegularly(): void {
    this.#timer = this.#deps.clock.after(moveCheckMs, () => {
      this.#runner.wake();
      this.#wakeRegularly();
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#runner.stop();
    this.#guard.stop();
    this.#timer?.cancel();
  }

  get isMoving(): boolean {
    const { move } = this.#runner;
    // Only the leader knows whether a move that release 0.5 began has finished.
    return (
      isPending(move) && (move.id !== unrecordedMoveId || this.#deps.side.epoch() !== undefined)
    );
  }

  get blockedBecause(): string | undefined {
    return this.#runner.isBlocked ? this.#runner.progressText : undefined;
  }

  async move(to: Backend, options: MoveOptions): Promise<MoveView> {
    const last = this.#runner.move;
    if (to === "raft") {
      if (!this.isMoving && !isSourceClosed(last)) return onRaftView;
      throw new MasterError("wrong_state", movedAwayText);
    }
    await this.#startUnlessKnown(last, options);
    this.#runner.wake();
    const { move } = this.#runner;
    if (move?.phase === "cancelled") requireNotCancelled(move.id, move);
    if (move?.phase === "cancelling") throw new MasterError("wrong_state", cancellingText);
    return this.#progressOf(move);
  }

  async #startUnlessKnown(
    last: BackendMove | undefined,
    { moveId, ...options }: MoveOptions,
  ): Promise<void> {
    const epoch = this.#requireLeadership();
    if (last?.phase === "refused" && (moveId ?? last.id) === last.id) {
      // The reason is reported once, so that the operator can repeat the request after a repair.
      await this.#propose({ step: "dismiss", id: last.id }, { ...options, epoch }).catch(
        unlessDismissed,
      );
      requireNotCancelled(last.id, last);
    } else if (moveId !== undefined) requireNotCancelled(moveId, last);
    else if (!this.isMoving && !isSourceClosed(last)) {
      this.#requireMovable();
      await this.#propose({ step: "request" }, { ...options, epoch });
    }
  }

  async cancel({ acceptsDataLoss = false, ...options }: RepairOptions): Promise<MoveView> {
    const { side, clock } = this.#deps;
    const epoch = this.#requireLeadership();
    const deadlineMs = options.deadlineMs ?? clock.monotonicMs() + cancelWaitMs;
    if (acceptsDataLoss) await this.#requireNoDataNodes();
    if (this.#runner.move?.id === unrecordedMoveId) this.#runner.cancelUnrecorded(acceptsDataLoss);
    else if (isEnabled(side.state().cluster, "moveRecord")) {
      // This is also written without a known move, because it must follow any request that timed
      // out.
      await this.#propose({ step: "cancel", acceptsDataLoss }, { ...options, epoch });
    } else if (!(await side.confirm(epoch, { ...options, deadlineMs }))) throw notLeader();
    this.#runner.wake();
    return this.#awaitCancellation({ ...options, deadlineMs });
  }

  /** Data nodes may have newer primaries and epochs, which only a revival adopts. */
  async #requireNoDataNodes(): Promise<void> {
    const { move } = this.#runner;
    const { clusterUuid, version, nodes } = this.#deps.side.state().cluster;
    if (move === undefined || !isSourceClosed(move) || nodes.size === 0) return;
    const isRevived = move.acceptsDataLoss === true;
    if (isRevived || move.id === unrecordedMoveId) return;
    // A revival would take the data nodes away from masters that still serve the cluster.
    const hasMoved = isFinished(
      { clusterUuid, version, move },
      await this.#runner.openLog().read(),
    );
    throw new MasterError("wrong_state", hasMoved ? alreadyMovedText : reviveText);
  }

  async #awaitCancellation(options: AdministerOptions): Promise<MoveView> {
    const deadline = new Deadline(options, this.#deps.clock);
    try {
      for (;;) {
        const { move } = this.#runner;
        if (move?.phase === "finished") throw new MasterError("wrong_state", alreadyMovedText);
        if (move?.phase !== "cancelling") return onRaftView;
        this.#requireLeadership();
        const { blockedBecause } = this;
        if (blockedBecause !== undefined) throw new MasterError("wrong_state", blockedBecause);
        if (!(await deadline.pause(cancelCheckMs)) || this.#isClosed) return this.#progressOf(move);
      }
    } finally {
      deadline.close();
    }
  }

  #progressOf(move: BackendMove | undefined): MoveView {
    const backend = backendOf(this.#deps.side.state().cluster);
    if (move?.phase === "finished") return { backend, isDone: true, text: finishedText };
    return { backend, isDone: false, text: this.#runner.progressText, ...idFieldOf(move) };
  }

  #requireMovable(): void {
    throwIfRejected(
      upgradeNeeded(this.#deps.side.state().cluster, "moveRecord", "moving the cluster"),
    );
    this.#runner.openLog();
  }

  #requireLeadership(): number {
    const epoch = this.#deps.side.epoch();
    if (epoch === undefined) throw notLeader();
    return epoch;
  }

  #propose(
    event: MoveEvent,
    options: AdministerOptions & { readonly epoch: number },
  ): Promise<void> {
    const { side, clock } = this.#deps;
    return proposeStep(side, clock, { kind: "cluster.moveStep", event }, options);
  }
}

/** Another client may have received the same reason first. */
function unlessDismissed(thrown: unknown): void {
  if (!hasErrorCode(thrown, "version_conflict")) throw thrown;
}

function notLeader(): MasterError {
  return new MasterError("not_leader", "only the leader can move the cluster");
}

const finishedText = "the cluster is led by masters in Kubernetes mode";
const cancellingText =
  "the move is being cancelled. To wait for the result: `quidditch-admin cluster move --cancel`";
const reviveText =
  "the data nodes may have newer primaries than these masters know. Nothing was changed. Only if no " +
  "master in Kubernetes mode can continue the cluster, stop all masters, and run `quidditch-admin " +
  "cluster revive` on one Raft master, as docs/members.md describes. It then cancels the move";
const movedAwayText =
  "the cluster is moving to the Kubernetes API or has moved: cancel the move with --cancel, or use " +
  "the masters in Kubernetes mode";
const alreadyMovedText =
  "the cluster is already led by masters in Kubernetes mode: use those to move it (`--to raft`). " +
  "Only if they and their log are lost, and no other masters serve the cluster, return to the state " +
  "from before the move with `quidditch-admin cluster move --cancel --accept-data-loss`. If the " +
  `cluster had moved on to other Raft masters that are lost, first remove their mark: ${unmarkCommand}`;
