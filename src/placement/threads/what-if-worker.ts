/**
 * Program of the threads in what-if-threads.ts: receives the data, answers one request, and ends.
 */
import { parentPort } from "node:worker_threads";
import { Planner } from "../balancer/planner.js";
import { planRebalance, planWhatIf } from "../explain/what-if.js";
import type { UsageSample } from "../explain/growth.js";
import { checkLosses } from "../explain/loss-check.js";
import { PlacementDecoder, type SnapshotPortion } from "./messages.js";
import type { Hypothetical } from "../explain/what-if-types.js";
import { assert } from "../../base/assert.js";

/** Must follow the data. */
export type LongQuestion =
  | { readonly kind: "plan"; readonly hypothetical: Hypothetical }
  | { readonly kind: "losses"; readonly history: readonly UsageSample[] }
  | { readonly kind: "rebalance"; readonly indexNames: readonly string[] };

export type WhatIfMessage =
  { readonly kind: "portion"; readonly portion: SnapshotPortion } | LongQuestion;

const port = parentPort;
assert(port !== null, "this program runs in a separate thread");
const leader = new PlacementDecoder();

port.on("message", (message: WhatIfMessage) => {
  if (message.kind === "portion") {
    leader.take(message.portion);
    return;
  }
  port.postMessage(answerTo(message));
  port.close();
});

function answerTo(question: LongQuestion): unknown {
  const view = leader.view();
  if (question.kind === "rebalance") return planRebalance(view.state, question.indexNames);
  if (question.kind === "losses") return checkLosses(view, leader.leaderStats(), question.history);
  return planWhatIf(view, leader.leaderStats(), question.hypothetical, () => new Planner());
}
