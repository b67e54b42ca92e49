/** Counts the buckets and the memory of a search. Each method can throw a RequestError. */
import { RequestError } from "../../request-error.js";
import { workingBytesMax } from "../limits.js";

export class BudgetError extends RequestError {}

export interface BudgetLimits {
  /** The limit of the response. */
  readonly bucketsCountMax: number;
  readonly extraBucketsCount: number;
  readonly resultBytesMax: number;
  /** Called regularly with the growth of the result. It throws to end the search. */
  readonly check: (addedBytes: number) => void;
}

const bytesPerBucket = 32;
const checkedBytes = 4096;

export class AggregationBudget {
  #limits: BudgetLimits;
  #bucketsCount = 0;
  #resultBytes = 0;
  #uncheckedBytes = 0;
  #workingBytes = 0;

  constructor(limits: BudgetLimits) {
    this.#limits = limits;
  }

  /** Checks that so many more buckets would fit. */
  requireBuckets(count: number): void {
    const { bucketsCountMax, extraBucketsCount } = this.#limits;
    const total = this.#bucketsCount + count;
    if (total <= bucketsCountMax + extraBucketsCount) return;
    throw new BudgetError(
      "too_many_buckets_exception",
      `Trying to create too many buckets. Must be less than or equal to: [${bucketsCountMax}] ` +
        `but was [${total}]. Use a larger interval, a lower [size] or the pages of [composite], ` +
        "or raise the cluster setting [search.max_buckets]",
    );
  }

  addBuckets(count: number): void {
    this.requireBuckets(count);
    this.#bucketsCount += count;
    this.addResult(count * bytesPerBucket);
  }

  limitResult(resultBytesMax: number): void {
    if (resultBytesMax >= this.#limits.resultBytesMax) return;
    this.#limits = { ...this.#limits, resultBytesMax };
  }

  addResult(bytes: number): void {
    const { resultBytesMax, check } = this.#limits;
    this.#resultBytes += bytes;
    if (this.#resultBytes > resultBytesMax) throw tooLarge("their result", resultBytesMax);
    this.#uncheckedBytes += bytes;
    if (this.#uncheckedBytes < checkedBytes) return;
    check(this.#uncheckedBytes);
    this.#uncheckedBytes = 0;
  }

  /** Counts memory until the surrounding call of {@link releasing} ends. */
  hold(bytes: number): void {
    this.#workingBytes += bytes;
    if (this.#workingBytes > workingBytesMax) throw tooLarge("one shard", workingBytesMax);
  }

  releasing<Result>(work: () => Result): Result {
    const before = this.#workingBytes;
    const result = work();
    this.#workingBytes = before;
    return result;
  }

  /** Like {@link releasing}, for work whose buckets and results are not kept either. */
  discarding<Result>(work: () => Result): Result {
    const before = [this.#bucketsCount, this.#resultBytes] as const;
    const result = this.releasing(work);
    [this.#bucketsCount, this.#resultBytes] = before;
    return result;
  }

  /** Returns a budget for steps whose result is not kept. They keep the time limit. */
  separate(): AggregationBudget {
    const check = (): void => {
      this.#limits.check(0);
    };
    return new AggregationBudget({ ...this.#limits, check });
  }
}

function tooLarge(purpose: string, bytesMax: number): BudgetError {
  return new BudgetError(
    "illegal_argument_exception",
    `the aggregations need more than ${bytesMax} bytes for ${purpose}; ` +
      "use fewer buckets or sub-aggregations, or a narrower query",
  );
}
