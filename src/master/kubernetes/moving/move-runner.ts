/**
 * Carries out the steps of move-steps.ts on the Raft leader, one at a time. The state is copied
 * while the cluster works normally. Writes pause only from the entry that closes Raft until a
 * master in Kubernetes mode has read that entry. After any error, the runner reads the log again.
 */
import { Backoff } from "../../../common/base/backoff.js";
import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import { MasterError } from "../../../common/base/errors.js";
import type { Logger } from "../../../common/base/log.js";
import { pause } from "../../../common/host/pause.js";
import {
  fencedFields,
  isPending,
  moveFrom,
  type MoveEvent,
  unrecordedMoveId,
} from "../../state/backend-move.js";
import type { BackendMove } from "../../../common/model/backend-move-record.js";
import {
  copyIntervalMs,
  logRereadMs,
  moveProposeMs,
  startCheckMs,
  tailEntriesMax,
} from "../limits.js";
import { withClusterFields } from "../log/edited-state.js";
import { proposeStep, stateCopiedText } from "../log/move-requests.js";
import type { ApiLog, FoundLog } from "./api-log.js";
import type { LogCopy } from "./log-copy.js";
import { type MoveStep, nextMoveStep } from "./move-steps.js";
import type { RaftSide, Recording } from "./raft-side.js";

export interface MoveRunnerDeps {
  readonly side: RaftSide;
  /** @throws MasterError if the location of the log is not configured. */
  readonly openLog: () => ApiLog;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onFatal: (error: unknown) => void;
}

/** One step, for one phase of a move under one leader. */
interface Attempt {
  readonly log: ApiLog;
  readonly found: FoundLog;
  readonly move: BackendMove;
  readonly epoch: number;
}

export class MoveRunner {
  readonly #deps: MoveRunnerDeps;
  readonly #backoff = new Backoff({ minMs: startCheckMs, maxMs: logRereadMs });
  #log: ApiLog | undefined;
  #contact: TimerHandle | undefined;
  #isRunning = false;
  #isStopped = false;
  #progress: { readonly moveId: number | undefined; readonly text: string } | undefined;
  #blockedMove: BackendMove | undefined;
  /**
   * Phase of a move that release 0.5 began, which its members cannot record. A cancellation becomes
   * durable with its fence, because each leader that finds the fence reopens Raft.
   */
  #unrecorded: Pick<BackendMove, "phase" | "acceptsDataLoss"> | undefined;

  constructor(deps: MoveRunnerDeps) {
    this.#deps = deps;
  }

  get progressText(): string {
    return this.#progress?.moveId === this.move?.id ? (this.#progress?.text ?? "") : "";
  }

  /** The last move away from Raft, if any. */
  get move(): BackendMove | undefined {
    const move = moveFrom(this.#deps.side.state().cluster, "raft");
    if (move?.id === unrecordedMoveId) return { ...move, ...this.#unrecorded };
    this.#unrecorded = undefined;
    return move;
  }

  /** True if the current phase needs an operator. {@link progressText} has the reason. */
  get isBlocked(): boolean {
    return isSamePhase(this.#blockedMove, this.move);
  }

  cancelUnrecorded(acceptsDataLoss: boolean): void {
    const { phase, acceptsDataLoss: hasAccepted = false } = this.#unrecorded ?? {};
    if (phase === "finished" && !acceptsDataLoss) return;
    this.#unrecorded = { phase: "cancelling", acceptsDataLoss: acceptsDataLoss || hasAccepted };
  }

  /** @throws MasterError `wrong_state` if the location of the log is not configured. */
  openLog(): ApiLog {
    this.#log ??= this.#deps.openLog();
    return this.#log;
  }

  stop(): void {
    this.#isStopped = true;
    this.#endContact();
  }

  #endContact(): void {
    this.#contact?.cancel();
    this.#contact = undefined;
  }

  /** Continues the move, if there is one and this member leads. */
  wake(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#run()
      .catch((thrown: unknown) => {
        if (thrown instanceof MasterError) this.#warn(thrown.code, thrown.message);
        else this.#deps.onFatal(thrown);
      })
      .finally(() => {
        this.#isRunning = false;
        this.#endContact();
      });
  }

  async #run(): Promise<void> {
    const { side, clock } = this.#deps;
    while (!this.#isStopped && isPending(this.move)) {
      const epoch = side.epoch();
      if (epoch === undefined) return;
      const log = await this.#openOrRefuse(epoch);
      this.#contact ??= log.keepContact();
      const found = await log.read();
      if (!(await side.confirm(epoch, { deadlineMs: clock.monotonicMs() + moveProposeMs }))) return;
      const { move } = this;
      if (!isPending(move)) return;
      const { clusterUuid, version } = side.state().cluster;
      const step = nextMoveStep({ clusterUuid, version, move }, found);
      this.#blockedMove = step.kind === "blocked" ? move : undefined;
      const waitMs = needsWitnesses(step, log) ? log.witnessWaitMs(found) : undefined;
      if (waitMs === undefined) await this.#attempt(step, { log, found, move, epoch });
      else await pause(clock, waitMs);
    }
  }

  /** Waits longer after each failure, because the next read lists all objects of the log. */
  async #attempt(step: MoveStep, attempt: Attempt): Promise<void> {
    try {
      await this.#perform(step, attempt);
      this.#backoff.reset();
    } catch (thrown) {
      if (!(thrown instanceof MasterError)) throw thrown;
      this.#warn(thrown.code, thrown.message);
      await this.#waitUntil(isNever, attempt, this.#backoff.nextMs());
    }
  }

  async #openOrRefuse(epoch: number): Promise<ApiLog> {
    try {
      return this.openLog();
    } catch (thrown) {
      const { move } = this;
      const reason = MasterError.from(thrown).message;
      if (move?.phase === "copying")
        await this.#commit({ step: "refuse", id: move.id, reason }, epoch);
      throw thrown;
    }
  }

  /** Uses the state before its first `await`, so that it is the state that `step` was chosen for. */
  async #perform(step: MoveStep, attempt: Attempt): Promise<void> {
    const { side } = this.#deps;
    const { log, found, move, epoch } = attempt;
    const isCurrent = (): boolean => this.#isCurrent(attempt);
    switch (step.kind) {
      case "copy":
        return this.#copyAndClose(attempt);
      case "handOver":
        this.#report("copying the last entries");
        await log.begin(found, side.state(), isCurrent);
        return undefined;
      case "awaitLeader":
        return this.#awaitLeader(found.position, attempt);
      case "fence": {
        this.#report("cancelling the move");
        const reopened = withClusterFields(side.state(), fencedFields(move));
        await log.begin(found, reopened, isCurrent);
        return this.#reopen(attempt);
      }
      case "reopen":
        return this.#reopen(attempt);
      case "finish":
        if (move.id !== unrecordedMoveId)
          return this.#commit({ step: "finish", id: move.id }, epoch);
        this.#unrecorded = { phase: "finished" };
        return undefined;
      case "refuse":
        this.#warn("wrong_state", step.why);
        return this.#commit({ step: "refuse", id: move.id, reason: step.why }, epoch);
      case "blocked":
        this.#warn("wrong_state", step.why);
        return this.#waitUntil(isNever, attempt);
    }
  }

  /** Returns early if the phase or the leader changes, or if the copy must be restarted. */
  async #copyAndClose(attempt: Attempt): Promise<void> {
    const { side, logger, clock } = this.#deps;
    const { log, found, move, epoch } = attempt;
    // There must be no `await` between these two calls, so that no entry is applied between the
    // state and the first recorded entry.
    const recording = side.record();
    const state = side.state();
    try {
      this.#report("copying the state");
      const copy = await log.begin(found, state, () => this.#isCurrent(attempt));
      if (!(await this.#copyUntilReady(copy, recording, attempt))) return;
      this.#report("closing the Raft log");
      const closedAtMs = clock.monotonicMs();
      await this.#commit({ step: "close", id: move.id }, epoch);
      const closed: Attempt = { ...attempt, move: { ...move, phase: "closed" } };
      const isClosed = (): boolean => this.#isCurrent(closed);
      const rest = recording.take();
      if (rest === undefined || !isClosed() || !(await copy.write(rest, isClosed))) return;
      const tookMs = Math.round(clock.monotonicMs() - closedAtMs);
      logger.info(
        { event: "handed-over", position: copy.first, tookMs },
        "handed over the cluster",
      );
      await this.#awaitLeader(copy.position, closed);
    } finally {
      recording.stop();
    }
  }

  /**
   * Copies new entries, and returns true once a master in Kubernetes mode follows the copy and few
   * entries remain, or false if this attempt must end.
   */
  async #copyUntilReady(copy: LogCopy, recording: Recording, attempt: Attempt): Promise<boolean> {
    const { log } = attempt;
    const isCurrent = (): boolean => this.#isCurrent(attempt);
    const { clock } = this.#deps;
    const rereadMs = clock.monotonicMs() + logRereadMs;
    let hasReader = false;
    while (isCurrent()) {
      const entries = recording.take();
      if (entries === undefined || !(await copy.write(entries, isCurrent))) return false;
      if (hasReader && entries.length <= tailEntriesMax) return isCurrent();
      // Stop before the copy wraps around the ring. The next attempt starts a new copy.
      if (copy.length > log.ring.size / 2) return false;
      if (hasReader) continue;
      const readers = await log.readersOf(copy.first);
      hasReader = readers === "following";
      if (hasReader) continue;
      // The damage may be in this copy, which only a read of the whole log shows.
      if (readers === "damaged" && clock.monotonicMs() >= rereadMs) return false;
      this.#report(stateCopiedText);
      await pause(clock, copyIntervalMs);
      if (!(await copy.isIntact())) return false;
    }
    return false;
  }

  /** Waits for a write after `position`, normally the first entry of a leader in Kubernetes mode. */
  #awaitLeader(position: number, attempt: Attempt): Promise<void> {
    this.#report("waiting for a master in Kubernetes mode to lead the cluster");
    const isContinued = async (): Promise<boolean> =>
      ((await attempt.log.ring.get(position + 1))?.position ?? 0) > position;
    return this.#waitUntil(isContinued, attempt);
  }

  /** Also returns if the phase or the leader changes, and when the log must be read again. */
  async #waitUntil(
    isReady: () => Promise<boolean>,
    attempt: Attempt,
    waitMs = logRereadMs,
  ): Promise<void> {
    const { clock } = this.#deps;
    const endMs = clock.monotonicMs() + waitMs;
    do await pause(clock, startCheckMs);
    while (this.#isCurrent(attempt) && clock.monotonicMs() < endMs && !(await isReady()));
  }

  async #reopen({ move, epoch }: Attempt): Promise<void> {
    const { side, clock, logger } = this.#deps;
    if (move.id === unrecordedMoveId) {
      const options = { origin: "move", epoch };
      await proposeStep(side, clock, { kind: "cluster.move", to: "raft" }, options);
    } else await this.#commit({ step: "reopen", id: move.id }, epoch);
    logger.warn({ event: "move-taken-back" }, "cancelled the move");
  }

  #commit(event: MoveEvent, epoch: number): Promise<void> {
    const { side, clock } = this.#deps;
    const options = { origin: "move", epoch };
    return proposeStep(side, clock, { kind: "cluster.moveStep", event }, options);
  }

  /** False once the step is useless. Safety depends only on the conditions of its writes. */
  #isCurrent({ move, epoch }: Attempt): boolean {
    return !this.#isStopped && this.#deps.side.epoch() === epoch && isSamePhase(move, this.move);
  }

  #report(text: string): void {
    if (this.progressText !== text) this.#deps.logger.info({ event: "moving" }, text);
    this.#progress = { moveId: this.move?.id, text };
  }

  #warn(code: MasterError["code"], text: string): void {
    if (this.progressText !== text) this.#deps.logger.warn({ event: "move-waits", code }, text);
    this.#progress = { moveId: this.move?.id, text };
  }
}

/**
 * A handover and a fence rely on the log to show that no master in Kubernetes mode has led the
 * cluster. A copy only avoids the positions that etcd has lost, so it does not wait at the start.
 */
function needsWitnesses({ kind }: MoveStep, { outages }: ApiLog): boolean {
  if (kind === "copy") return outages.hasBroken;
  return kind === "handOver" || kind === "fence";
}

function isNever(): Promise<boolean> {
  return Promise.resolve(false);
}

function isSamePhase(one: BackendMove | undefined, other: BackendMove | undefined): boolean {
  if (one === undefined || other === undefined) return false;
  const isSameMove = one.id === other.id && one.acceptsDataLoss === other.acceptsDataLoss;
  return isSameMove && one.phase === other.phase;
}
