import { describe, expect, it } from "vitest";
import { OperatorRequestChecker } from "../../../../../src/master/placement/assignment/operator-requests.js";
import { decideCoordinationDelay } from "../../../../../src/master/placement/rules/coordination.js";
import {
  copyQuestion,
  nodeQuestion,
  decisionText,
} from "../../../../support/placement/rule-inputs.js";
import { indexCreate } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const leaderStats = { nowMs: 500, primaryWaitMs: (id: string) => (id === "n2" ? 19_001 : 0) };
const wait =
  "waiting 20 s until Go coordination nodes reach n2; to end such waits, set " +
  "cluster.routing.allocation.coordination_delays=off";

/** The index logs has its primary on n1, and its replicas on n2 and n3. */
function cluster(): StateFixture {
  const built = StateFixture.withNodes(4);
  built.startedIndex("logs", 2);
  built.ok(indexCreate("new", { numberOfReplicas: 1 }));
  return built;
}

describe("a newly joined data node", () => {
  it.each([
    [
      "must wait before it receives a relocating primary",
      "logs",
      0,
      "n2",
      `throttle coordination_delay: ${wait} @19501`,
    ],
    ["does not delay relocations between other nodes", "logs", 0, "n4", "yes"],
    ["can receive a relocating replica at once", "logs", 2, "n2", "yes"],
    ["can receive a new replica at once", "new", 1, "n2", "yes"],
    [
      "is a less preferred location for a new primary",
      "new",
      0,
      "n2",
      "not_preferred coordination_delay: Go coordination nodes may not reach n2 yet",
    ],
  ])("%s", (...[, name, slot, nodeId, expected]) => {
    const question = nodeQuestion(cluster(), nodeId, { name, slot, leaderStats });
    expect(decisionText(decideCoordinationDelay(question))).toBe(expected);
  });

  it.each([
    ["is not chosen automatically", "", "n3", ""],
    ["can be chosen by name", "n2", "n2", wait],
  ])("%s if an operator requests a new primary", (...[, nodeId, toNode, text]) => {
    const question = copyQuestion(cluster(), { leaderStats });
    const checker = new OperatorRequestChecker(question.view, question.leaderStats, () => "a");
    const result = checker.check({ kind: "swapPrimary", indexName: "logs", shard: 0, nodeId });
    expect(result).toMatchObject({ assignment: { action: "swapPrimary" }, toNode, text });
  });
});
