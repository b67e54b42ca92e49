/**
 * Estimates the clock of the API server from the `Date` header of its responses, which has whole
 * seconds. Masters use it for time stamps, so that a wrong clock on one master has no effect.
 */
import type { Clock } from "../../../common/base/clock.js";
import { withCall } from "../client/requests.js";
import type { KubeApi } from "../client/types.js";

export class ServerTime implements Pick<Clock, "wallMs" | "monotonicMs"> {
  readonly #clock: Clock;
  /** Difference between the server's clock and the monotonic clock of this process. */
  #offsetMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    // The clock of this machine is used until the first response.
    this.#offsetMs = clock.wallMs() - clock.monotonicMs();
  }

  /** The server's clock, in milliseconds since the Unix epoch. */
  wallMs(): number {
    return Math.floor(this.#clock.monotonicMs() + this.#offsetMs);
  }

  monotonicMs(): number {
    return this.#clock.monotonicMs();
  }

  /** Wraps a connection, so that this clock uses the dates of its responses. */
  following(kube: KubeApi): KubeApi {
    return withCall(kube, async (method, path, options) => {
      const sentMs = this.#clock.monotonicMs();
      const response = await kube.call(method, path, options);
      if (response.dateMs !== undefined) this.onResponse(response.dateMs, sentMs);
      return response;
    });
  }

  /**
   * Updates the clock after a response to a request that was sent at `sentMs`. At some moment
   * between request and response, the server's time was in the second that starts at `dateMs`. This
   * gives a range of possible offsets, and an offset outside the range moves to its nearest end.
   */
  onResponse(dateMs: number, sentMs: number): void {
    const earliestMs = dateMs - this.#clock.monotonicMs();
    const latestMs = dateMs + 999 - sentMs;
    this.#offsetMs = Math.min(latestMs, Math.max(earliestMs, this.#offsetMs));
  }
}
