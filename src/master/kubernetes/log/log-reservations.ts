/**
 * Creates the object for a position before the position before it is written.
 *
 * In the first pass through the ring, a missing object at the end of the log is either unused or
 * deleted. A master that lags behind, or a late request, could create it again with other entries,
 * and a new master would take the shortened log for complete. So each position names the object of
 * the next one (`Slot.next`), and only an update of that object continues the log. Later passes
 * need no reservation, because all objects exist.
 *
 * Each reservation costs one request, in parallel to the write. Finalizers would be cheaper, but
 * they block the deletion of a namespace.
 */
import { MasterError } from "../../../common/base/errors.js";
import type { ClusterState } from "../../../common/model/model.js";
import { isEnabled } from "../../state/versions.js";
import type { LogRing, NextObject } from "./log-ring.js";

export interface ReservingLog {
  /** Position after which the log starts. */
  readonly base: number;
  readonly cluster: Pick<ClusterState, "featureVersion">;
}

/** True if the object at `position` must name the object of the next position. */
export function namesNext(position: number, ringSize: number, log: ReservingLog): boolean {
  return position < log.base + ringSize && isEnabled(log.cluster, "reservedObjects");
}

export class LogReservations {
  readonly #ring: Pick<LogRing, "reserve">;
  /** The value is undefined if another process had already written the position. */
  readonly #reserved = new Map<number, NextObject | undefined>();
  readonly #pending = new Map<number, Promise<void>>();

  constructor(ring: Pick<LogRing, "reserve">) {
    this.#ring = ring;
  }

  has(position: number): boolean {
    return this.#reserved.has(position);
  }

  get(position: number): NextObject | undefined {
    return this.#reserved.get(position);
  }

  /** @throws MasterError `no_leader`. */
  async reserve(position: number): Promise<void> {
    if (this.#reserved.has(position)) return;
    const pending = this.#pending.get(position) ?? this.#request(position);
    this.#pending.set(position, pending);
    await pending;
  }

  /** Ignores a failed request, because the write that needs the object repeats it. */
  async reserveAhead(position: number): Promise<void> {
    await this.reserve(position).catch((thrown: unknown) => {
      if (!(thrown instanceof MasterError)) throw thrown;
    });
  }

  forgetAll(): void {
    this.#reserved.clear();
  }

  forgetUpTo(position: number): void {
    for (const one of this.#reserved.keys()) if (one <= position) this.#reserved.delete(one);
  }

  async #request(position: number): Promise<void> {
    try {
      this.#reserved.set(position, await this.#ring.reserve(position));
    } finally {
      this.#pending.delete(position);
    }
  }
}
