/**
 * Runs the planner (balancer/), which searches for the best placement of all copies, in a thread,
 * so that a search over a million copies does not delay the leader.
 */
import { Worker } from "node:worker_threads";
import { assert, assertDefined } from "../../../common/base/assert.js";
import { FatalError, exitCode } from "../../../common/base/errors.js";
import type {
  DesiredMove,
  FeedItem,
  PlanHandle,
  PlannerPort,
  PlanRequest,
  PlanResult,
} from "../balancer/planner-port.js";
import { limits } from "../limits.js";
import { Packer, type PackedItem } from "../balancer/cells.js";
import { moveOf, movesCount, type PlannerOrder, type PlannerReport } from "./messages.js";
import { threadProgram } from "../../../common/host/thread-program.js";

type Unsent =
  | { readonly kind: "feed"; readonly items: Iterator<FeedItem, unknown> }
  | { readonly kind: "order"; readonly order: PlannerOrder };

interface Unpacking {
  readonly report: PlannerReport;
  readonly moves: DesiredMove[];
}

/**
 * Collects changes of the cluster (`feed`), and sends them to the thread with the next request for
 * a plan, or when many are waiting. Packing changes into arrays of integers and unpacking results
 * happen in small parts, one per iteration of the event loop. Each leader has one such thread.
 */
export class WorkerPlanner implements PlannerPort {
  readonly #defer: (callback: () => void) => void;
  readonly #worker: Worker;
  readonly #packer = new Packer();
  readonly #unsent: Unsent[] = [];
  #unpacking: Unpacking | undefined;
  #isDeferred = false;
  #isClosed = false;
  #requestNo = 0;
  #onResult: ((result: PlanResult) => void) | undefined;

  constructor(defer: (callback: () => void) => void) {
    this.#defer = defer;
    const { url, options } = threadProgram("worker", import.meta.url);
    this.#worker = new Worker(url, options);
    this.#worker.on("message", (report: PlannerReport) => {
      this.#onReport(report);
    });
    this.#worker.on("error", (error) => {
      throw new FatalError(exitCode.bug, `the planner's thread failed: ${String(error)}`);
    });
    this.#worker.on("exit", () => {
      if (!this.#isClosed) throw new FatalError(exitCode.bug, "the planner's thread ended");
    });
  }

  feed(items: Iterable<FeedItem>): void {
    assert(!this.#isClosed, "the planner is open");
    this.#unsent.push({ kind: "feed", items: items[Symbol.iterator]() });
    // Changes are sent in batches, because waking the thread takes as long as applying a log entry.
    if (this.#unsent.length >= limits.untoldFeedsCountMax) this.#workSoon();
  }

  request(request: PlanRequest, onResult: (result: PlanResult) => void): PlanHandle {
    assert(!this.#isClosed, "the planner is open");
    this.#requestNo += 1;
    this.#onResult = onResult;
    this.#unpacking = undefined;
    const requestNo = this.#requestNo;
    this.#send({ kind: "request", requestNo, request });
    return {
      cancel: () => {
        if (requestNo !== this.#requestNo || this.#isClosed) return;
        this.#onResult = undefined;
        this.#send({ kind: "cancel", requestNo });
      },
    };
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#onResult = undefined;
    this.#unsent.length = 0;
    const last: PlannerOrder = { kind: "close" };
    this.#worker.postMessage(last);
  }

  #send(order: PlannerOrder): void {
    this.#unsent.push({ kind: "order", order });
    this.#workSoon();
  }

  #workSoon(): void {
    if (this.#isDeferred) return;
    this.#isDeferred = true;
    this.#defer(() => {
      this.#isDeferred = false;
      if (this.#isClosed) return;
      this.#sendSome();
      this.#unpackSome();
      if (this.#unsent.length > 0 || this.#unpacking !== undefined) this.#workSoon();
    });
  }

  /**
   * Sends a limited part of the queued changes and orders to the thread, in their original order.
   */
  #sendSome(): void {
    let items: PackedItem[] = [];
    let buffers: ArrayBuffer[] = [];
    const post = (): void => {
      if (items.length === 0) return;
      const order: PlannerOrder = { kind: "items", items };
      this.#worker.postMessage(order, buffers);
      items = [];
      buffers = [];
    };
    let packedCount = 0;
    let sentCount = 0;
    while (sentCount < this.#unsent.length && packedCount < limits.packedCopiesPerSliceCountMax) {
      const unsent = assertDefined(this.#unsent[sentCount], "the unsent item exists");
      if (unsent.kind === "order") {
        post();
        this.#worker.postMessage(unsent.order);
        sentCount += 1;
        continue;
      }
      const next = unsent.items.next();
      if (next.done === true) {
        sentCount += 1;
        continue;
      }
      for (const packed of this.#packer.pack(next.value)) {
        items.push(packed);
        packedCount += 1;
        if (packed.kind !== "packedIndex") continue;
        // The array with the packed copies of an index is transferred to the thread, not copied.
        buffers.push(packed.cells.buffer);
        packedCount += packed.shardsCount * packed.width;
      }
    }
    post();
    this.#unsent.splice(0, sentCount);
  }

  #onReport(report: PlannerReport): void {
    if (report.requestNo !== this.#requestNo || this.#onResult === undefined) return;
    this.#unpacking = { report, moves: [] };
    this.#workSoon();
  }

  #unpackSome(): void {
    if (this.#unpacking === undefined || this.#onResult === undefined) return;
    const { report, moves } = this.#unpacking;
    const count = movesCount(report);
    const end = Math.min(count, moves.length + limits.unpackedMovesPerSliceCountMax);
    while (moves.length < end) moves.push(moveOf(report, moves.length));
    if (moves.length < count) return;
    this.#unpacking = undefined;
    this.#onResult({ ...report.result, moves });
  }
}
