/** Checks that the writes and reads of each document are linearizable. */
import { checkLinearizable } from "../../faults/linearizability/checker.js";
import type { Findings } from "../violation.js";
import type { History } from "./clients.js";
import { documentModel } from "./document-model.js";
import { versionModel } from "./version-model.js";

export function checkHistory(findings: Findings, history: History): void {
  if (findings.isFailed()) return;
  const hasVersions = history.some(({ input }) => input.version !== undefined);
  const { verdict, counterexample } = hasVersions
    ? checkLinearizable(versionModel, history)
    : checkLinearizable(documentModel, history);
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
