/** Sends each node its complete orders: after each change, and again to get new reports. */
import { crashLaterIfAssertion } from "../../../common/base/crash-later.js";
import type { SyncSnapshotsRequest } from "../../../common/generated/quidditch/data/SyncSnapshotsRequest.js";
import type { SyncSnapshotsResponse__Output } from "../../../common/generated/quidditch/data/SyncSnapshotsResponse.js";
import type { NodeTracker } from "../health/node-tracker.js";
import type { Context } from "./context.js";
import { limits } from "./limits.js";

export type NodeOrders = Required<
  Pick<SyncSnapshotsRequest, "repositories" | "chains" | "tests" | "checks">
>;

type ReportListener = (nodeId: string, reports: SyncSnapshotsResponse__Output) => void;

interface Sent {
  /** The orders and the process that has received them. */
  readonly text: string;
  /** Infinity while the call runs, and after a node has confirmed that it has no orders. */
  repeatAtMs: number;
}

export class NodeSync {
  readonly #context: Context;
  readonly #onReports: ReportListener;
  readonly #sent = new WeakMap<NodeTracker, Sent>();
  #number = 0;

  constructor(context: Context, onReports: ReportListener) {
    this.#context = context;
    this.#onReports = onReports;
  }

  /**
   * `isComplete` is false while the chains of a repository are unknown. A node without other work
   * then keeps the orders of the previous leader, and with them its log.
   */
  step(ordersOf: (nodeId: string) => NodeOrders, isComplete: boolean): void {
    const nowMs = this.#context.monotonicMs();
    for (const node of this.#context.usableNodes()) {
      const orders = ordersOf(node.nodeId);
      const last = this.#sent.get(node);
      if (last === undefined && !isComplete && isEmpty(orders)) continue;
      const text = JSON.stringify([node.record.processUuid, orders]);
      if (last?.text === text && nowMs < last.repeatAtMs) continue;
      const sent = { text, repeatAtMs: Infinity };
      this.#sent.set(node, sent);
      this.#send(node, orders, sent).catch((thrown: unknown) => {
        crashLaterIfAssertion(thrown, this.#context.session.clock);
        sent.repeatAtMs = this.#context.monotonicMs() + limits.retryMsMin;
      });
    }
  }

  async #send(node: NodeTracker, orders: NodeOrders, sent: Sent): Promise<void> {
    const context = this.#context;
    const startMs = context.monotonicMs();
    // The clock keeps the numbers growing if one epoch has a second session.
    this.#number = Math.max(this.#number + 1, Math.floor(startMs) * 1000);
    const request = {
      ...orders,
      number: this.#number,
      wait_ms: limits.syncWaitMs,
      time_ms: Math.floor(context.wallMs()),
    };
    const reports = await context.call(node, "SyncSnapshots", request);
    if (this.#sent.get(node) !== sent || isEmpty(orders)) return;
    const isBusy = isUnfinished(orders, reports);
    sent.repeatAtMs = startMs + (isBusy ? limits.syncGapMs : context.tuning.reportIntervalMs);
    this.#onReports(node.nodeId, reports);
    if (isBusy) context.session.clock.after(limits.syncGapMs, context.wake);
    if (isAwaited(orders)) context.wake();
  }
}

function isEmpty({ chains, tests, checks }: NodeOrders): boolean {
  return chains.length + tests.length + checks.length === 0;
}

/** False if the node only follows chains. Such reports can wait for the next regular step. */
function isAwaited({ chains, tests, checks }: NodeOrders): boolean {
  if (tests.length + checks.length > 0) return true;
  return chains.some((one) => one.snapshot_id !== "" || one.flush_id !== "");
}

function isUnfinished(orders: NodeOrders, reports: SyncSnapshotsResponse__Output): boolean {
  return (
    reports.checks.some((check) => !check.has_passed && check.defect === "") ||
    reports.tests.some((test) => !test.is_done) ||
    reports.chains.some((report, at) => {
      const flushId = orders.chains[at]?.flush_id ?? "";
      const lacksMark = report.snapshot_id !== "" && report.result?.chain === undefined;
      return lacksMark || (flushId !== "" && report.flushed_id !== flushId);
    })
  );
}
