/** Adds a deadline and cancellation, in virtual time, to a call on a simulated network. */
import { status } from "@grpc/grpc-js";

import type { Clock } from "../../src/common/base/clock.js";
import { CallError } from "../../src/node/library/call-error.js";

export interface DeadlineAndSignal {
  /** Timeout from the start of the call, or Infinity for none. */
  readonly deadlineMs: number;
  /** Cancels the call. */
  readonly signal: AbortSignal;
}

/**
 * Runs `call`. On a timeout or cancellation, rejects and aborts the signal that `call` received.
 * @throws CallError DEADLINE_EXCEEDED or CANCELLED, or the error of the call.
 */
export function limitedCall<T>(
  clock: Clock,
  limits: DeadlineAndSignal,
  call: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  return new Promise<T>((resolve, reject) => {
    const callController = new AbortController();
    const cleanUp = (): void => {
      deadlineTimer?.cancel();
      limits.signal.removeEventListener("abort", cancel);
    };
    const abortWith = (code: status, text: string): void => {
      cleanUp();
      reject(new CallError(code, text));
      callController.abort();
    };
    const cancel = (): void => {
      abortWith(status.CANCELLED, "cancelled by the caller");
    };
    const deadlineTimer =
      limits.deadlineMs === Infinity
        ? undefined
        : clock.after(limits.deadlineMs, () => {
            abortWith(status.DEADLINE_EXCEEDED, "no answer in time");
          });
    if (limits.signal.aborted) {
      cancel();
      return;
    }
    limits.signal.addEventListener("abort", cancel, { once: true });
    call(callController.signal).then(
      (value) => {
        cleanUp();
        resolve(value);
      },
      (error: unknown) => {
        cleanUp();
        reject(errorOf(error));
      },
    );
  });
}

export function errorOf(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}
