/** Measures the stages of a write on this member, for the metrics. */
import type { Clock } from "../../../../common/base/clock.js";

/**
 * Stages of a write: "log" until it is durable here, "commit" until a quorum has it, "apply" until
 * it is applied.
 */
type WriteStage = "log" | "commit" | "apply";

export type OnWriteStage = (stage: WriteStage, seconds: number) => void;

const sampleGapMs = 20;

/**
 * Samples the duration of one write at a time, at least `sampleGapMs` apart, to keep the cost low.
 */
export class WriteTimer {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #onStage: OnWriteStage;
  #stage: WriteStage | undefined;
  #mark = 0;
  #logIndex = 0;
  #sinceMs = -sampleGapMs;

  constructor(clock: Pick<Clock, "monotonicMs">, onStage: OnWriteStage) {
    this.#clock = clock;
    this.#onStage = onStage;
  }

  /** A batch whose last entry is `logIndex` was passed to the log. */
  onLogged(mark: number, logIndex: number): void {
    if (this.#stage !== undefined) return;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#sinceMs < sampleGapMs) return;
    this.#stage = "log";
    this.#mark = mark;
    this.#logIndex = logIndex;
    this.#sinceMs = nowMs;
  }

  onDurable(mark: number): void {
    if (this.#stage === "log" && mark >= this.#mark) this.#end("log", "commit");
  }

  onCommitted(logIndex: number): void {
    if (this.#stage === "commit" && logIndex >= this.#logIndex) this.#end("commit", "apply");
  }

  /**
   * Drops the measurement if the position is applied before the stage "apply" has begun, for
   * example through a snapshot.
   */
  onApplied(logIndex: number): void {
    if (this.#stage === undefined || logIndex < this.#logIndex) return;
    if (this.#stage === "apply") this.#end("apply", undefined);
    else this.#stage = undefined;
  }

  #end(stage: WriteStage, next: WriteStage | undefined): void {
    const nowMs = this.#clock.monotonicMs();
    this.#onStage(stage, (nowMs - this.#sinceMs) / 1000);
    this.#stage = next;
    this.#sinceMs = nowMs;
  }
}
