/**
 * Finds the entries of a chain whose times are from a clock that was ahead. A restore to a later
 * moment would otherwise stop at the first one.
 *
 * A step back does not show which time was wrong. So a correction needs the leader's clock to agree
 * that the old time is in the future. It is withdrawn if the node's clock jumps past that time.
 */
import type { Clock } from "../../../common/base/clock.js";
import {
  type ChainPoint,
  type ClockCorrection,
  correctionName,
  withdrawalName,
} from "./chain-format.js";
import { clockStepMsMin, correctionsCountMax } from "./limits.js";
import type { LogEntry } from "../replication/messages.js";

type TimedPoint = Omit<ClockCorrection, "stepMs">;

interface Suspicion {
  correction: ClockCorrection;
  /** The time that the clock had before it was set back. */
  readonly oldMs: number;
  /** The monotonic time at which a clock without jumps has nearly reached `oldMs`. */
  readonly endMs: number;
  isWanted: boolean;
  isStored: boolean;
}

export class ClockCorrections {
  readonly #clock: Clock;
  readonly #leaderMs: () => number;
  #suspicions: Suspicion[] = [];
  /** The wall clock minus the monotonic clock, at the last call of {@link watch}. */
  #offsetMs = -Infinity;
  #last: TimedPoint | undefined;

  constructor(clock: Clock, leaderMs: () => number) {
    this.#clock = clock;
    this.#leaderMs = leaderMs;
  }

  get isDue(): boolean {
    return this.#suspicions.some(({ isWanted, isStored }) => isWanted !== isStored);
  }

  /** True while only the leader's clock prevents a correction. That clock can be the wrong one. */
  get isDisputed(): boolean {
    return this.#suspicions.some((one) => !one.isWanted && isFuture(one, this.#clock.wallMs()));
  }

  /** Must be called regularly. */
  watch(logEnd: () => ChainPoint): void {
    const [timeMs, monotonicMs] = [Math.floor(this.#clock.wallMs()), this.#clock.monotonicMs()];
    const oldMs = monotonicMs + this.#offsetMs;
    if (oldMs - timeMs >= clockStepMsMin) this.#suspect({ ...logEnd(), timeMs }, oldMs);
    this.#offsetMs = timeMs - monotonicMs;
    this.#review();
  }

  /** Takes the entries and marks in their order. They reveal a short jump, and one before a restart. */
  noteTime(point: ChainPoint, timeMs: number): void {
    const last = this.#last;
    // An upload is repeated after a failure.
    if (last !== undefined && point.position < last.position) return;
    this.#last = { ...point, timeMs };
    if (last === undefined || last.timeMs - timeMs < clockStepMsMin) return;
    this.#suspect({ ...last, timeMs }, last.timeMs);
    this.#review();
  }

  async store(write: (name: string) => Promise<unknown>): Promise<void> {
    for (const one of this.#suspicions) {
      const { correction, isWanted, isStored } = one;
      if (isWanted === isStored) continue;
      await write(isWanted ? correctionName(correction) : withdrawalName(correction));
      one.isStored = isWanted;
      // A withdrawal is final, so a later correction needs another name.
      if (!isWanted) one.correction = { ...correction, timeMs: correction.timeMs + 1 };
    }
  }

  #suspect(point: TimedPoint, oldMs: number): void {
    const clock = this.#clock;
    const correction = { ...point, stepMs: Math.floor(oldMs - point.timeMs) };
    const endMs = clock.monotonicMs() + oldMs - clock.wallMs() - clockStepMsMin / 2;
    const suspicion = { correction, oldMs, endMs, isWanted: false, isStored: false };
    this.#suspicions = [...this.#suspicions.slice(1 - correctionsCountMax), suspicion];
  }

  #review(): void {
    if (this.#suspicions.length === 0) return;
    const nowMs = this.#clock.monotonicMs();
    for (const one of this.#suspicions.filter(({ endMs }) => nowMs < endMs)) {
      one.isWanted =
        isFuture(one, this.#clock.wallMs()) && (one.isWanted || isFuture(one, this.#leaderMs()));
    }
    this.#suspicions = this.#suspicions.filter(
      ({ endMs, isWanted, isStored }) => nowMs < endMs || isWanted !== isStored,
    );
  }
}

function isFuture({ oldMs }: Suspicion, nowMs: number): boolean {
  return oldMs - nowMs > clockStepMsMin / 4;
}

/** Returns the real time of an entry. The corrections must be on its path. */
export function correctedMsOf(
  { start, time_ms: givenMs }: Pick<LogEntry, "start" | "time_ms">,
  corrections: readonly ClockCorrection[],
): number {
  const later = corrections.filter((one) => start.position < one.position && givenMs > one.timeMs);
  // One jump can have several corrections. A later jump has another step.
  const firstMs = Math.min(...later.map(({ timeMs }) => timeMs));
  const own = later.filter(({ timeMs }) => timeMs - firstMs < clockStepMsMin);
  return Math.min(givenMs - Math.max(0, ...own.map(({ stepMs }) => stepMs)), firstMs);
}
