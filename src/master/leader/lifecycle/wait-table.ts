/** The present wait of each managed index, with the times at which waits end. */
import type { Clock } from "../../../common/base/clock.js";
import { TimeQueue } from "../../placement/view/time-queue.js";
import type { Wait, WaitCause } from "../../state/lifecycle/wait.js";
import type { LifecycleHealth, WaitingIndex } from "./leader-lifecycle.js";

interface Entry {
  readonly policy: string;
  readonly wait: Wait;
  /** Monotonic time since which the wait has had its cause. */
  readonly sinceMs: number;
}

const listedCauses: readonly WaitCause[] = ["late_deletion", "held_deletion", "paused"];

export class WaitTable {
  readonly #clock: Clock;
  readonly #entries = new Map<string, Entry>();
  /** Indices that `health` lists, so that it need not read the others. */
  readonly #listed = new Set<string>();
  /** Wall-clock times, which stay valid when the clock jumps. */
  readonly #endsAtMs = new Map<string, number>();
  readonly #ends = new TimeQueue((name, atMs) => this.#endsAtMs.get(name) === atMs);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get(indexName: string): WaitingIndex | undefined {
    const entry = this.#entries.get(indexName);
    if (entry === undefined) return undefined;
    const { policy, wait, sinceMs } = entry;
    return { indexName, policy, wait, waitedMs: this.#clock.monotonicMs() - sinceMs };
  }

  set(name: string, policy: string, wait: Wait): void {
    const { cause, isBlocked, untilMs } = wait;
    const known = this.#entries.get(name);
    const sinceMs = known?.wait.cause === cause ? known.sinceMs : this.#clock.monotonicMs();
    this.#entries.set(name, { policy, wait, sinceMs });
    if (isBlocked || listedCauses.includes(cause)) this.#listed.add(name);
    else this.#listed.delete(name);
    if (untilMs === undefined) {
      this.#endsAtMs.delete(name);
    } else if (this.#endsAtMs.get(name) !== untilMs) {
      this.#endsAtMs.set(name, untilMs);
      this.#ends.add(name, untilMs);
    }
  }

  delete(name: string): void {
    this.#entries.delete(name);
    this.#listed.delete(name);
    this.#endsAtMs.delete(name);
  }

  /** Returns the indices whose waits have ended since the last call. */
  takeEnded(wallMs: number): readonly string[] {
    const names = this.#ends.takeDue(wallMs);
    for (const name of names) this.#endsAtMs.delete(name);
    return names;
  }

  health(): Omit<LifecycleHealth, "managedCount"> {
    const listed = [...this.#listed].flatMap((name) => this.get(name) ?? []);
    return {
      blocked: listed.filter(({ wait }) => wait.isBlocked),
      lateDeletions: listed.filter(({ wait }) => wait.cause === "late_deletion"),
      heldDeletions: listed.filter(({ wait }) => wait.cause === "held_deletion"),
      paused: listed.filter(({ wait }) => wait.cause === "paused"),
    };
  }
}
