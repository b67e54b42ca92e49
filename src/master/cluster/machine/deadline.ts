/**
 * A `Deadline` limits all waits of one call, such as a proposal or a read. It expires at
 * `deadlineMs`, when the caller aborts, or on {@link expire}. Call {@link close} when the call has
 * finished.
 */
import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import { MasterError } from "../../../common/base/errors.js";
import type { CallOptions } from "../control-plane.js";

export type Expired = { readonly kind: "expired" };
const expired: Expired = { kind: "expired" };

export function isExpired(value: unknown): value is Expired {
  return value === expired;
}

export class Deadline {
  readonly #clock: Clock;
  readonly #timer: TimerHandle | undefined;
  readonly #signal: CallOptions["signal"];
  readonly #onAbort: () => void;
  readonly #listeners = new Set<() => void>();
  #over = false;

  constructor({ deadlineMs, signal }: CallOptions, clock: Clock) {
    this.#clock = clock;
    this.#onAbort = () => {
      this.expire();
    };
    if (deadlineMs !== undefined) {
      const leftMs = deadlineMs - clock.monotonicMs();
      if (leftMs > 0) this.#timer = clock.after(leftMs, this.#onAbort);
      else this.#over = true;
    }
    this.#signal = signal;
    if (signal?.aborted === true) this.#over = true;
    signal?.addEventListener("abort", this.#onAbort, { once: true });
  }

  get isOver(): boolean {
    return this.#over;
  }

  /**
   * Waits until `register` calls its argument, or until the deadline expires. `register` returns a
   * cleanup function, which is called in both cases.
   */
  wait<T>(register: (resolve: (value: T) => void) => () => void): Promise<T | Expired> {
    if (this.#over) return Promise.resolve(expired);
    return new Promise((resolve) => {
      let settled = false as boolean;
      const registered: { stop?: () => void } = {};
      const settle = (value: T | Expired): void => {
        if (settled) return;
        settled = true;
        this.#listeners.delete(onExpired);
        registered.stop?.();
        resolve(value);
      };
      const onExpired = (): void => {
        settle(expired);
      };
      this.#listeners.add(onExpired);
      registered.stop = register(settle);
      // If `register` has resolved synchronously, `settle` could not call the cleanup function yet.
      if (settled) registered.stop();
    });
  }

  /** Waits for `delayMs`, and returns false if the deadline expires first. */
  async pause(delayMs: number): Promise<boolean> {
    const waited = await this.wait<true>((resolve) => {
      const timer = this.#clock.after(delayMs, () => {
        resolve(true);
      });
      return () => {
        timer.cancel();
      };
    });
    return waited === true;
  }

  /** After this call, pending waits never resolve. */
  close(): void {
    this.#timer?.cancel();
    this.#signal?.removeEventListener("abort", this.#onAbort);
    this.#listeners.clear();
  }

  /** Ends all waits now, for example because the process stops. */
  expire(): void {
    this.#over = true;
    for (const listener of [...this.#listeners]) listener();
  }
}

export function unknownOutcome(): MasterError {
  const text = "the outcome was not known in time; read the state before you repeat the request";
  return new MasterError("leader_lost", text);
}
