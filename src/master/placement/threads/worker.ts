/**
 * Program of the thread in which the planner searches for the best placement of all copies. The
 * search pauses often, so that the thread receives new messages quickly, and reports its best plan
 * so far (an interim plan) at growing intervals.
 */
import { parentPort } from "node:worker_threads";
import { assert, assertNever } from "../../../common/base/assert.js";
import { limits } from "../limits.js";
import { PlanRunner, type NumberedResult } from "../balancer/planner.js";
import { reportOf, type PlannerOrder } from "./messages.js";

const port = parentPort;
assert(port !== null, "this program runs in a separate thread");
const runner = new PlanRunner();
let isScheduled = false;
let searchedMs = 0;
/**
 * Value of `searchedMs`, the search time of the current request, at which an interim plan is due.
 */
let interimAtMs = 0;

port.on("message", (order: PlannerOrder) => {
  switch (order.kind) {
    case "items":
      for (const item of order.items) runner.apply(item);
      return;
    case "request":
      runner.request(order.requestNo, order.request);
      searchedMs = 0;
      interimAtMs = limits.interimAfterMs;
      searchSoon();
      return;
    case "cancel":
      runner.cancel(order.requestNo);
      return;
    case "close":
      port.close();
      runner.close();
      return;
    default:
      assertNever(order, "unknown message from the leader");
  }
});

function searchSoon(): void {
  if (isScheduled) return;
  isScheduled = true;
  setImmediate(() => {
    isScheduled = false;
    if (runner.hasWork) search();
  });
}

function search(): void {
  const beganMs = performance.now();
  const done = runner.slice(limits.unitsPerCheckCount);
  if (done !== undefined) {
    report(done);
    return;
  }
  searchSoon();
  searchedMs += performance.now() - beganMs;
  if (searchedMs < interimAtMs) return;
  interimAtMs = searchedMs * limits.interimGrowthRatio;
  const interim = runner.interim();
  if (interim !== undefined) report(interim);
}

function report(result: NumberedResult): void {
  const message = reportOf(result);
  port?.postMessage(message, [message.moves.buffer]);
}
