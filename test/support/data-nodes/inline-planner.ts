/**
 * Runs the shard balancing planner in the caller's thread, in short slices. Each slice does a fixed
 * amount of work, so that simulations are repeatable. A real master uses a worker thread instead:
 * src/master/placement/threads/worker-planner.ts.
 */
import { assert } from "../../../src/common/base/assert.js";
import type {
  FeedItem,
  PlanHandle,
  PlannerPort,
  PlanRequest,
  PlanResult,
} from "../../../src/master/placement/balancer/planner-port.js";
import { limits } from "../../../src/master/placement/limits.js";
import { Packer } from "../../../src/master/placement/balancer/cells.js";
import { PlanRunner, type NumberedResult } from "../../../src/master/placement/balancer/planner.js";

export class InlinePlanner implements PlannerPort {
  /** Schedules a callback, like `setImmediate`. */
  readonly #defer: (callback: () => void) => void;
  readonly #packer = new Packer();
  readonly #runner = new PlanRunner();
  #requestNo = 0;
  #onResult: ((result: PlanResult) => void) | undefined;
  #slicesCount = 0;
  /** Value of `#slicesCount` at which the caller next gets an interim plan: the best so far. */
  #nextInterimAtSlice = 0;
  #isSliceScheduled = false;
  #isClosed = false;

  constructor(defer: (callback: () => void) => void) {
    this.#defer = defer;
  }

  feed(items: Iterable<FeedItem>): void {
    assert(!this.#isClosed, "`feed` is not called after `close`");
    for (const item of items) {
      // `PlanRunner` accepts items only in the packed form in which a worker thread receives them.
      for (const packed of this.#packer.pack(item)) this.#runner.apply(packed);
    }
  }

  request(request: PlanRequest, onResult: (result: PlanResult) => void): PlanHandle {
    assert(!this.#isClosed, "`request` is not called after `close`");
    this.#requestNo += 1;
    this.#onResult = onResult;
    this.#slicesCount = 0;
    this.#nextInterimAtSlice = limits.interimAfterSlicesCount;
    const requestNo = this.#requestNo;
    this.#runner.request(requestNo, request);
    this.#scheduleSlice();
    return {
      cancel: () => {
        this.#runner.cancel(requestNo);
      },
    };
  }

  close(): void {
    this.#isClosed = true;
    this.#runner.cancel(this.#requestNo);
  }

  #scheduleSlice(): void {
    if (this.#isSliceScheduled) return;
    this.#isSliceScheduled = true;
    this.#defer(() => {
      this.#isSliceScheduled = false;
      if (this.#runner.hasWork) this.#runSlice();
    });
  }

  /** Delivers the plan if it is final. Until then, delivers interim plans at growing intervals. */
  #runSlice(): void {
    this.#slicesCount += 1;
    let plan: NumberedResult | undefined = this.#runner.slice(limits.unitsPerSliceCount);
    if (this.#runner.hasWork) {
      this.#scheduleSlice();
      if (this.#slicesCount < this.#nextInterimAtSlice) return;
      this.#nextInterimAtSlice = this.#slicesCount * limits.interimGrowthRatio;
      plan = this.#runner.interim();
    }
    if (plan?.requestNo === this.#requestNo) this.#onResult?.(plan.result);
  }
}
