/** Remembers why a follower of the log makes no progress, for messages to operators. */
import type { Clock } from "../../../common/base/clock.js";
import { troubleMs } from "../limits.js";

const missingText = "the log continues after a snapshot that does not exist yet";

export class FollowerTrouble {
  readonly #clock: Pick<Clock, "monotonicMs">;
  #failure: { readonly text: string; readonly sinceMs: number } | undefined;
  /** Monotonic time at which the wait for a missing snapshot began. */
  #missingSinceMs: number | undefined;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /** Describes the last failed request or the wait for a missing snapshot, if there is one. */
  get text(): string | undefined {
    return this.isMissingSnapshot ? missingText : this.#failure?.text;
  }

  /** Like {@link text}, but only if the problem has lasted for 3 s. */
  get lastingText(): string | undefined {
    const sinceMs = this.#missingSinceMs ?? this.#failure?.sinceMs ?? Number.POSITIVE_INFINITY;
    return this.#clock.monotonicMs() - sinceMs > troubleMs ? this.text : undefined;
  }

  get isMissingSnapshot(): boolean {
    return this.#missingSinceMs !== undefined;
  }

  onFailure(text: string): void {
    this.#failure = { text, sinceMs: this.#failure?.sinceMs ?? this.#clock.monotonicMs() };
  }

  onResponse(): void {
    this.#failure = undefined;
  }

  /** Returns the time for which the snapshot has been missing. */
  onSnapshotMissing(): number {
    const nowMs = this.#clock.monotonicMs();
    this.#missingSinceMs ??= nowMs;
    return nowMs - this.#missingSinceMs;
  }

  onSnapshotRestored(): void {
    this.#missingSinceMs = undefined;
  }
}
