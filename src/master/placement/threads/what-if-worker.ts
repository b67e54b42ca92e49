/**
 * Program of a thread that what-if-threads.ts starts for a long placement calculation: it receives
 * the cluster state and statistics in portions, responds to one request, and ends.
 */
import { parentPort } from "node:worker_threads";
import { Planner } from "../balancer/planner.js";
import { planRebalance, planWhatIf } from "../explain/what-if.js";
import type { UsageSample } from "../explain/growth.js";
import { checkLosses } from "../explain/loss-check.js";
import { PlacementDecoder, type SnapshotPortion } from "./messages.js";
import type { Hypothetical } from "../explain/what-if-types.js";
import { assert } from "../../../common/base/assert.js";

/** The request, which must arrive after all portions of the data. */
export type LongQuestion =
  | { readonly kind: "plan"; readonly hypothetical: Hypothetical }
  | { readonly kind: "losses"; readonly history: readonly UsageSample[] }
  | { readonly kind: "rebalance"; readonly indexNames: readonly string[] };

export type WhatIfMessage =
  { readonly kind: "portion"; readonly portion: SnapshotPortion } | LongQuestion;

const port = parentPort;
assert(port !== null, "this program runs in a separate thread");
const decoder = new PlacementDecoder();

port.on("message", (message: WhatIfMessage) => {
  if (message.kind === "portion") {
    decoder.take(message.portion);
    return;
  }
  port.postMessage(responseTo(message));
  port.close();
});

function responseTo(question: LongQuestion): unknown {
  const view = decoder.view();
  if (question.kind === "rebalance") return planRebalance(view.state, question.indexNames);
  if (question.kind === "losses") return checkLosses(view, decoder.leaderStats(), question.history);
  return planWhatIf(view, decoder.leaderStats(), question.hypothetical, () => new Planner());
}
