/**
 * Limits the rate at which this member writes log batches and snapshots, because etcd is shared
 * with all of Kubernetes.
 */
import type { Clock } from "../../../common/base/clock.js";
import type { BucketSize } from "../../../common/base/token-buckets.js";
import { pause } from "../../../common/host/pause.js";
import {
  batchesPerSecond,
  burstBatchesMax,
  burstBytesMax,
  bytesPerSecond,
  logReservedBytes,
} from "../limits.js";

export class WriteLimits {
  readonly #clock: Clock;
  readonly #batches: RateBudget;
  readonly #bytes: RateBudget;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#batches = new RateBudget(clock, { perSecond: batchesPerSecond, burst: burstBatchesMax });
    this.#bytes = new RateBudget(clock, { perSecond: bytesPerSecond, burst: burstBytesMax });
  }

  get waitMs(): number {
    return Math.max(this.#batches.waitMs(), this.#bytes.waitMs());
  }

  /** Reason why proposals are rejected, or undefined if they are accepted. */
  get refusal(): string | undefined {
    const waitMs = this.#bytes.waitMs();
    if (waitMs === 0) return undefined;
    const text = `this master has reached its write limit for etcd: ${String(bytesPerSecond)} bytes a second`;
    return `${text}; try again in ${String(Math.ceil(waitMs / 1000))} s`;
  }

  onBatch(bytes: number): void {
    this.#batches.take(1);
    this.#bytes.take(bytes);
  }

  /**
   * Waits until a part of a snapshot may be written. A snapshot that blocks log writes or a move
   * between Raft and Kubernetes is urgent, and may also use the bytes that are reserved for the
   * log.
   */
  async beforeSnapshotBytes(count: number, isUrgent: boolean): Promise<void> {
    for (;;) {
      const waitMs = this.#bytes.waitMs(isUrgent ? 0 : logReservedBytes);
      if (waitMs === 0) break;
      await pause(this.#clock, waitMs);
    }
    this.#bytes.take(count);
  }
}

/**
 * A token bucket. {@link take} may take more than is available; {@link waitMs} then includes the
 * time to refill the deficit.
 */
export class RateBudget {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #perSecond: number;
  readonly #burst: number;
  #left: number;
  #atMs: number;

  constructor(clock: Pick<Clock, "monotonicMs">, { perSecond, burst }: BucketSize) {
    this.#clock = clock;
    this.#perSecond = perSecond;
    this.#burst = burst;
    this.#left = burst;
    this.#atMs = clock.monotonicMs();
  }

  take(amount: number): void {
    this.#refill();
    this.#left -= amount;
  }

  /** Time until more than `amount` is available. */
  waitMs(amount = 0): number {
    this.#refill();
    const lacking = amount - this.#left;
    return lacking < 0 ? 0 : Math.max(1, Math.ceil((lacking / this.#perSecond) * 1000));
  }

  #refill(): void {
    const nowMs = this.#clock.monotonicMs();
    const gained = ((nowMs - this.#atMs) / 1000) * this.#perSecond;
    this.#left = Math.min(this.#burst, this.#left + gained);
    this.#atMs = nowMs;
  }
}
