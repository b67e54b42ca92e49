import { describe, expect, it } from "vitest";
import { decideNodeStatus } from "../../../../../src/master/placement/rules/node-state.js";
import type { NodeStatus, NodeType } from "../../../../../src/common/model/model.js";
import { nodeQuestion, decisionText } from "../../../../support/placement/rule-inputs.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";
import { nodeOffline, nodeRegister } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

function answer(nodeType: NodeType, status: NodeStatus, isReady: boolean): string {
  const cluster = new StateFixture();
  cluster.ok(nodeRegister("n1", { nodeType }));
  if (status !== "healthy") cluster.ok(nodeOffline("n1", { status, reason: "no answer" }));
  createIndex(cluster, "logs");
  const leaderStats = { isReady: () => isReady };
  return decisionText(decideNodeStatus(nodeQuestion(cluster, "n1", { leaderStats })));
}

describe("the placement rule for node status", () => {
  it.each([
    ["accepts a healthy data node", "data", "healthy", true, "yes"],
    [
      "rejects a healthy data node that has not reported its shards",
      "data",
      "healthy",
      false,
      "no node_not_reported: n1 has not reported its shards since it registered",
    ],
    [
      "rejects a degraded node",
      "data",
      "degraded",
      true,
      "no node_status: n1 is degraded: no answer",
    ],
    [
      "rejects an unhealthy node",
      "data",
      "unhealthy",
      true,
      "no node_status: n1 is unhealthy: no answer",
    ],
    [
      "rejects an offline node",
      "data",
      "offline",
      false,
      "no node_status: n1 is offline: no answer",
    ],
    [
      "rejects a healthy coordination node, because only data nodes hold shards",
      "coordination",
      "healthy",
      true,
      "no node_status: n1 is not a data node",
    ],
    [
      "rejects a healthy master node, because only data nodes hold shards",
      "master",
      "healthy",
      true,
      "no node_status: n1 is not a data node",
    ],
  ] as const)("%s", (...[, nodeType, status, isReady, expected]) => {
    expect(answer(nodeType, status, isReady)).toBe(expected);
  });

  it("omits the cause from its message if a degraded node has no recorded cause", () => {
    const cluster = StateFixture.withNodes(1);
    createIndex(cluster, "logs");
    const question = nodeQuestion(cluster, "n1");
    const node = { ...question.node, status: "degraded" as const, statusReason: "" };
    const text = "no node_status: n1 is degraded";
    expect(decisionText(decideNodeStatus({ ...question, node }))).toBe(text);
  });
});
