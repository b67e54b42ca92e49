/**
 * Detects that this master had no contact with the API server for long enough to miss both new
 * entries and a restore of etcd that removed them. Such a master finds nothing wrong in the log. So
 * it waits until masters that have applied those entries had the time to record their position. The
 * same holds for a master that has just started.
 */
import type { Clock } from "../../base/clock.js";
import type { KubeApi } from "../client/types.js";
import { leaseWitnessMs, outageMs } from "../limits.js";

/** Other responses, such as 429 or 503, do not come from etcd. */
const storedStatuses = new Set([200, 201, 404, 409]);

export class OutageWatch {
  readonly #clock: Pick<Clock, "monotonicMs">;
  #contactMs = Number.NEGATIVE_INFINITY;
  #witnessedAtMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /** Monotonic time from which the position in the Lease shows entries that etcd has lost. */
  get witnessedAtMs(): number {
    const nowMs = this.#clock.monotonicMs();
    return nowMs - this.#contactMs > outageMs ? nowMs + leaseWitnessMs : this.#witnessedAtMs;
  }

  /** Wraps a connection. A pause of its requests also counts as an outage. */
  following(kube: KubeApi): KubeApi {
    return {
      call: async (method, path, options) => {
        const answer = await kube.call(method, path, options);
        if (storedStatuses.has(answer.status)) {
          this.#witnessedAtMs = this.witnessedAtMs;
          this.#contactMs = this.#clock.monotonicMs();
        }
        return answer;
      },
      watch: (path, resourceVersion, sink) => kube.watch(path, resourceVersion, sink),
      close: () => {
        kube.close();
      },
    };
  }
}
