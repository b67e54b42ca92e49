/**
 * Detects that this master had no contact with the API server for long enough to miss both new
 * entries and a restore of etcd that removed them. Such a master finds nothing wrong in the log. So
 * it waits until masters that have applied those entries had the time to record their position. The
 * same holds for a master that has just started.
 */
import type { Clock } from "../../../common/base/clock.js";
import { RetryAfterApi } from "../client/retry-after.js";
import type { KubeApi, KubeResponse } from "../client/types.js";
import { leaseWitnessMs, outageMs, restoreMinMs } from "../limits.js";

/** Other responses, such as 429 or 503, do not come from etcd. */
const storedStatuses = new Set([200, 201, 404, 409]);
/** An API server that has just started rejects watches with this status. */
const tooManyRequests = 429;

export class OutageWatch {
  readonly #clock: Pick<Clock, "monotonicMs">;
  #contactMs = Number.NEGATIVE_INFINITY;
  /**
   * Start of the newest request to which etcd has responded. Its response may have arrived much
   * later.
   */
  #provenMs = Number.NEGATIVE_INFINITY;
  /** Time at which a request last failed or a watch ended. */
  #brokenMs = Number.NEGATIVE_INFINITY;
  #witnessedAtMs = Number.NEGATIVE_INFINITY;
  /** Stays true between two watches, because the end of the first has counted as a break. */
  #hasWatch = false;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /** Monotonic time from which the position in the Lease shows entries that etcd has lost. */
  get witnessedAtMs(): number {
    const nowMs = this.#clock.monotonicMs();
    const wasBroken = this.#brokenMs >= this.#provenMs && nowMs - this.#provenMs > restoreMinMs;
    const isOutage = wasBroken || nowMs - this.#contactMs > outageMs;
    return isOutage ? nowMs + leaseWitnessMs : this.#witnessedAtMs;
  }

  /** True if a request has ever failed, or a watch has ended. */
  get hasBroken(): boolean {
    return this.#brokenMs > Number.NEGATIVE_INFINITY;
  }

  /** Like {@link following}, and obeys `Retry-After`. */
  connect(kube: KubeApi): KubeApi {
    const isOutage = (): boolean => this.witnessedAtMs > this.#clock.monotonicMs();
    return new RetryAfterApi(this.following(kube), this.#clock, isOutage);
  }

  /** Wraps a connection. A pause of its requests also counts as an outage. */
  following(kube: KubeApi): KubeApi {
    return {
      call: async (method, path, options) => {
        const sentMs = this.#clock.monotonicMs();
        const response = await kube.call(method, path, options).catch((thrown: unknown) => {
          this.#onBroken();
          throw thrown;
        });
        this.#onResponse(response, sentMs);
        return response;
      },
      watch: (path, resourceVersion, sink) => {
        this.#hasWatch = true;
        return kube.watch(path, resourceVersion, {
          onObject: sink.onObject.bind(sink),
          onEnd: (why, retryAfterMs) => {
            if (why !== tooManyRequests) this.#onBroken();
            sink.onEnd(why, retryAfterMs);
          },
        });
      },
      close: kube.close.bind(kube),
    };
  }

  #onResponse({ status }: KubeResponse, sentMs: number): void {
    // A load balancer sends such a status while the API server is down. So does an overloaded
    // server, but its watches stay open.
    if (status >= 500 && !this.#hasWatch) this.#onBroken();
    if (!storedStatuses.has(status)) return;
    this.#witnessedAtMs = this.witnessedAtMs;
    this.#contactMs = this.#clock.monotonicMs();
    this.#provenMs = Math.max(this.#provenMs, sentMs);
  }

  #onBroken(): void {
    this.#brokenMs = this.#clock.monotonicMs();
  }
}
