/** Checks that the writes and reads of each document are linearizable. */
import { checkLinearizable, type CheckResult } from "../../faults/linearizability/checker.js";
import type { Model } from "../../faults/linearizability/model.js";
import type { Findings } from "../violation.js";
import type { History } from "./clients.js";
import { type DocumentAnswer, type DocumentCall, documentModel } from "./document-model.js";
import { inStampOrder } from "./stamp-order.js";
import { versionModel } from "./version-model.js";

export function checkHistory(findings: Findings, history: History): void {
  if (findings.isFailed()) return;
  const hasVersions = history.some(({ input }) => input.version !== undefined);
  const { verdict, counterexample } = hasVersions
    ? check(versionModel, history)
    : check(documentModel, history);
  if (verdict === "linearizable") return;
  const calls = history
    .filter(({ input }) => input.id === counterexample?.partition)
    .map(({ calledAt, returnedAt, input, output }) => {
      const times = `${calledAt.toFixed(0)}-${returnedAt.toFixed(0)}`;
      return `${times} ${(hasVersions ? versionModel : documentModel).describe(input, output)}`;
    });
  const orderedCount = counterexample?.placed.length ?? 0;
  const near = calls.slice(Math.max(0, orderedCount - 4), orderedCount + 4).join("; ");
  findings.add("linearizability", `${verdict} for ${counterexample?.partition}: ${near}`);
}

function check<State>(
  model: Model<State, DocumentCall, DocumentAnswer>,
  history: History,
): CheckResult<DocumentCall, DocumentAnswer> {
  const result = checkLinearizable(model, history);
  if (result.verdict !== "unknown") return result;
  const ordered = checkLinearizable(inStampOrder(model, history), history);
  return ordered.verdict === "linearizable" ? ordered : result;
}
