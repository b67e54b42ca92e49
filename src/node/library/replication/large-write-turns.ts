/**
 * A primary accepts one write with a very large document at a time, because two in a row can need
 * more time than the second request has. It refuses the others, so that they use no memory. The
 * first refused one is next, or a bulk request could keep the turn until its end.
 */
import type { Clock } from "../../../common/base/clock.js";
import { largeSourceBytesMin, largeTurnReservedMs } from "./limits.js";
import type { WireOperation } from "./messages.js";

export function isLargeWrite(operations: readonly WireOperation[]): boolean {
  return operations.some(({ source }) => source.length >= largeSourceBytesMin);
}

export class LargeWriteTurns {
  readonly #clock: Clock;
  #isTaken = false;
  #nextRequestId = "";
  #reservedUntilMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns false if the request must be sent again later. */
  take(requestId: string): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < this.#reservedUntilMs && requestId !== this.#nextRequestId) return false;
    if (this.#isTaken) {
      this.#nextRequestId = requestId;
      this.#reservedUntilMs = nowMs + largeTurnReservedMs;
      return false;
    }
    this.#isTaken = true;
    this.#reservedUntilMs = -Infinity;
    return true;
  }

  release(): void {
    this.#isTaken = false;
  }
}
