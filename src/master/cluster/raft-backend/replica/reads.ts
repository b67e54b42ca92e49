/**
 * Implements linearizable reads with Raft's read index. Waiting reads share one request to the
 * leader, called a round. The reads continue once this member has applied the log up to the
 * returned index. If there is no response, the request is repeated with the same ID. A response to
 * any of these attempts is valid, because all of them were sent after the reads had arrived.
 */
import type { Clock, TimerHandle } from "../../../../common/base/clock.js";
import { MasterError } from "../../../../common/base/errors.js";
import type { ReadState } from "../../../raft/types.js";
import { Deadline, isExpired } from "../../machine/deadline.js";
import type { CallOptions } from "../../control-plane.js";
import { readRetryMs, readRoundPauseMs, readRoundsMax, waitingReadsMax } from "../../limits.js";
import type { Driver } from "./driver.js";

/** Reads that wait for the same log position. */
type Batch = Set<Waiter>;

interface Waiter {
  readonly onSafe: () => void;
  /** Undefined once the read has finished. */
  batch: Batch | undefined;
}

interface Round {
  askedMs: number;
  readonly waiters: Batch;
}

/** `wake` schedules the loop of the driver, which calls {@link Reads.startRound}. */
type ReadDriver = Pick<Driver, "requestReadIndex" | "appliedLogIndex" | "wake">;

export class Reads {
  readonly #clock: Clock;
  /** Undefined until {@link open} is called, and reads wait until then. */
  #driver: ReadDriver | undefined;
  #nextId = 0;
  readonly #deadlines = new Set<Deadline>();
  #retryTimer: TimerHandle | undefined;
  /** Monotonic time at which the last round started. */
  #roundStartMs = Number.NEGATIVE_INFINITY;
  #pauseTimer: TimerHandle | undefined;
  #stopped = false;
  #waitingCount = 0;
  #nextRound: Batch = new Set();
  readonly #rounds = new Map<number, Round>();
  /**
   * Reads whose read index has arrived, keyed by that index, which must be applied before they
   * continue. No batch is empty.
   */
  readonly #waitingApply = new Map<number, Batch>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * `firstId` is the first request ID. It must differ between processes, so that a late response
   * for an earlier process is not used.
   */
  open(driver: ReadDriver, firstId: number): void {
    this.#driver = driver;
    this.#nextId = firstId;
    driver.wake();
  }

  /** Ends the waiting reads as unconfirmed. New reads wait for the next {@link open}. */
  leave(): void {
    this.#driver = undefined;
    this.endWaiting();
  }

  /** Ends all waiting and future reads as unconfirmed. */
  stop(): void {
    this.#stopped = true;
    this.#retryTimer?.cancel();
    this.#pauseTimer?.cancel();
    this.endWaiting();
  }

  endWaiting(): void {
    for (const deadline of [...this.#deadlines]) deadline.expire();
  }

  /**
   * Waits until the applied state includes all earlier writes. Returns false on timeout.
   *
   * @throws MasterError `overloaded` if too many reads are waiting.
   */
  async confirm(options: CallOptions): Promise<boolean> {
    if (this.#waitingCount >= waitingReadsMax) {
      throw new MasterError("overloaded", "too many reads are waiting; try again later");
    }
    const deadline = new Deadline(options, this.#clock);
    if (this.#stopped) deadline.expire();
    this.#deadlines.add(deadline);
    const response = await deadline.wait<true>((resolve) => {
      const cancel = this.request(() => {
        resolve(true);
      });
      this.#driver?.wake();
      this.#armRetry();
      return cancel;
    });
    this.#deadlines.delete(deadline);
    deadline.close();
    return !isExpired(response);
  }

  get waitingCount(): number {
    return this.#waitingCount;
  }

  get awaitedCount(): number {
    return this.#waitingApply.size;
  }

  /**
   * Calls `onSafe` once the applied state includes all earlier writes, which may never happen
   * without a leader. If the caller stops waiting, it must call the returned function, which
   * removes the read.
   */
  request(onSafe: () => void): () => void {
    const waiter: Waiter = { onSafe, batch: undefined };
    enter(this.#nextRound, waiter);
    this.#waitingCount += 1;
    return () => {
      this.#leave(waiter);
    };
  }

  startRound(): void {
    if (this.#driver === undefined || this.#nextRound.size === 0) return;
    if (this.#rounds.size >= readRoundsMax) return;
    // While a round has no response, the next one waits briefly, to collect more reads.
    const leftMs = this.#roundStartMs + readRoundPauseMs - this.#clock.monotonicMs();
    if (this.#rounds.size > 0 && leftMs > 0) {
      this.#armPause(leftMs);
      return;
    }
    const requestId = this.#nextId;
    this.#nextId += 1;
    if (!this.#driver.requestReadIndex(requestId)) return;
    this.#roundStartMs = this.#clock.monotonicMs();
    this.#rounds.set(requestId, { askedMs: this.#roundStartMs, waiters: this.#nextRound });
    this.#nextRound = new Set();
  }

  onReadState(response: ReadState): void {
    const round = this.#rounds.get(response.requestId);
    if (round === undefined) return;
    this.#rounds.delete(response.requestId);
    if (this.#nextRound.size > 0) this.#driver?.wake();
    if (response.logIndex <= (this.#driver?.appliedLogIndex ?? 0)) {
      this.#release(round.waiters);
      return;
    }
    const batch = this.#waitingApply.get(response.logIndex) ?? new Set();
    for (const waiter of round.waiters) enter(batch, waiter);
    if (batch.size > 0) this.#waitingApply.set(response.logIndex, batch);
  }

  onApplied(logIndex: number): void {
    for (const [awaited, batch] of this.#waitingApply) {
      if (awaited > logIndex) continue;
      this.#waitingApply.delete(awaited);
      this.#release(batch);
    }
  }

  retry(which: "all" | "overdue"): void {
    const now = this.#clock.monotonicMs();
    for (const [requestId, round] of this.#rounds) {
      if (which === "overdue" && now - round.askedMs < readRetryMs) continue;
      if (round.waiters.size === 0) this.#rounds.delete(requestId);
      else if (this.#driver?.requestReadIndex(requestId) === true) round.askedMs = now;
    }
  }

  #armPause(leftMs: number): void {
    this.#pauseTimer ??= this.#clock.after(leftMs, () => {
      this.#pauseTimer = undefined;
      this.#driver?.wake();
    });
  }

  #armRetry(): void {
    if (this.#retryTimer !== undefined || this.#stopped) return;
    this.#retryTimer = this.#clock.after(readRetryMs, () => {
      this.#retryTimer = undefined;
      if (this.#waitingCount === 0) return;
      this.retry("overdue");
      this.#driver?.wake();
      this.#armRetry();
    });
  }

  #release(batch: Batch): void {
    for (const waiter of batch) {
      this.#leave(waiter);
      waiter.onSafe();
    }
  }

  #leave(waiter: Waiter): void {
    const { batch } = waiter;
    if (batch === undefined) return;
    waiter.batch = undefined;
    batch.delete(waiter);
    this.#waitingCount -= 1;
    if (batch.size > 0) return;
    for (const [awaited, waiting] of this.#waitingApply) {
      if (waiting === batch) this.#waitingApply.delete(awaited);
    }
  }
}

function enter(batch: Batch, waiter: Waiter): void {
  waiter.batch = batch;
  batch.add(waiter);
}
