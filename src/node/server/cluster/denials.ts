/** Counts all denied requests, and logs them at a limited rate. */
import type { Clock } from "../../../common/base/clock.js";
import type { Logger } from "../../../common/base/log.js";
import { TokenBucket } from "../../../common/base/token-buckets.js";
import { loggedDenials } from "../limits.js";

export const denialReasons = ["credentials", "role", "index"] as const;
export type DenialReason = (typeof denialReasons)[number];

export class Denials {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #log: Pick<Logger, "warn">;
  readonly #count: (reason: DenialReason) => void;
  readonly #lines: TokenBucket;
  #omittedCount = 0;

  constructor(
    clock: Pick<Clock, "monotonicMs">,
    log: Pick<Logger, "warn">,
    count: (reason: DenialReason) => void,
  ) {
    this.#clock = clock;
    this.#log = log;
    this.#count = count;
    this.#lines = new TokenBucket(loggedDenials, clock.monotonicMs());
  }

  /** @param peer Address of the client. */
  add({ message }: Error, reason: DenialReason, peer?: string): void {
    this.#count(reason);
    if (!this.#lines.take(this.#clock.monotonicMs())) {
      this.#omittedCount += 1;
      return;
    }
    const fields = { event: "access-denied", reason, peer, omittedCount: this.#omittedCount };
    this.#log.warn({ ...fields, detail: message }, "A request was denied");
    this.#omittedCount = 0;
  }
}
