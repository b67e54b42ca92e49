/** Work that each step can request. One attempt runs at a time, with a pause after a failure. */
import { doubledMs } from "../../../common/base/backoff.js";
import { crashLaterIfAssertion } from "../../../common/base/crash-later.js";
import { errorText, hasErrorCode } from "../../../common/base/errors.js";
import type { Context } from "./context.js";
import type { Problem } from "./leader-snapshots.js";
import { limits } from "./limits.js";

export class BackgroundTask {
  /** Set from a failure of the repository until the next success. */
  problem: Problem | undefined;
  isRunning = false;
  readonly #context: Context;
  readonly #name: string;
  #failuresCount = 0;
  #failingSinceMs = Infinity;
  #notBeforeMs = -Infinity;

  constructor(context: Context, name: string) {
    this.#context = context;
    this.#name = name;
  }

  /** Negative unless the last attempt has failed. */
  get failingForMs(): number {
    return this.#context.monotonicMs() - this.#failingSinceMs;
  }

  request(attempt: () => Promise<unknown>): void {
    if (this.isRunning || this.#context.monotonicMs() < this.#notBeforeMs) return;
    this.isRunning = true;
    attempt().then(
      () => {
        this.forgetFailures();
        this.#end();
      },
      (thrown: unknown) => {
        this.noteFailure(thrown);
        this.#end();
      },
    );
  }

  forgetFailures(): void {
    this.problem = undefined;
    this.#failuresCount = 0;
    this.#failingSinceMs = Infinity;
    this.#notBeforeMs = -Infinity;
  }

  noteFailure(thrown: unknown): void {
    const context = this.#context;
    const { clock, log, signal } = context.session;
    if (crashLaterIfAssertion(thrown, clock) || signal.aborted) return;
    const message = errorText(thrown);
    if (this.#failuresCount === 0) {
      log.warn(
        { event: "snapshot-task-failed", task: this.#name, message },
        "snapshot task failed",
      );
    }
    if (hasErrorCode(thrown, "repository_failed")) {
      this.problem = { message, sinceMs: this.problem?.sinceMs ?? context.wallMs() };
    }
    const pauseMs = doubledMs(limits.retryMsMin, this.#failuresCount, context.tuning.retryMsMax);
    this.#failuresCount += 1;
    this.#failingSinceMs = Math.min(this.#failingSinceMs, context.monotonicMs());
    this.#notBeforeMs = context.monotonicMs() + pauseMs;
  }

  #end(): void {
    this.isRunning = false;
    this.#context.wake();
  }
}
