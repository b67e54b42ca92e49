/** Rate limits with one token bucket per name, such as the address of a caller. */

export interface BucketSize {
  readonly burst: number;
  readonly perSecond: number;
}

export class TokenBucket {
  readonly #size: BucketSize;
  #tokens: number;
  #refilledAtMs: number;

  constructor(size: BucketSize, nowMs: number) {
    this.#size = size;
    this.#tokens = size.burst;
    this.#refilledAtMs = nowMs;
  }

  take(nowMs: number): boolean {
    const { burst, perSecond } = this.#size;
    const gained = ((nowMs - this.#refilledAtMs) / 1000) * perSecond;
    this.#tokens = Math.min(burst, this.#tokens + gained);
    this.#refilledAtMs = nowMs;
    if (this.#tokens < 1) return false;
    this.#tokens -= 1;
    return true;
  }
}

/** Beyond this number, the least recently used bucket is dropped. */
const bucketsCountMax = 4_096;

export class TokenBuckets {
  readonly #size: BucketSize;
  readonly #buckets = new Map<string, TokenBucket>();

  constructor(size: BucketSize) {
    this.#size = size;
  }

  take(name: string, nowMs: number): boolean {
    const bucket = this.#buckets.get(name) ?? new TokenBucket(this.#size, nowMs);
    this.#buckets.delete(name);
    this.#buckets.set(name, bucket);
    const [oldest] = this.#buckets.keys();
    if (this.#buckets.size > bucketsCountMax && oldest !== undefined) this.#buckets.delete(oldest);
    return bucket.take(nowMs);
  }
}
