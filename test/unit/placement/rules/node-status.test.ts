import { describe, expect, it } from "vitest";
import { decideNodeStatus } from "../../../../src/placement/rules/node-state.js";
import type { NodeStatus, NodeType } from "../../../../src/state/model/model.js";
import { askNode, said } from "../../../support/placement/questions.js";
import { createIndex } from "../../../support/data-nodes/report-builders.js";
import { nodeOffline, nodeRegister } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

function answer(nodeType: NodeType, status: NodeStatus, isReady: boolean): string {
  const cluster = new StateFixture();
  cluster.ok(nodeRegister("n1", { nodeType }));
  if (status !== "healthy") cluster.ok(nodeOffline("n1", { status, reason: "no answer" }));
  createIndex(cluster, "logs");
  const leaderStats = { isReady: () => isReady };
  return said(decideNodeStatus(askNode(cluster, "n1", { leaderStats })));
}

describe("node_status", () => {
  it.each([
    ["data", "healthy", true, "yes"],
    [
      "data",
      "healthy",
      false,
      "no node_not_reported: n1 has not reported its shards since it registered",
    ],
    ["data", "degraded", true, "no node_status: n1 is degraded: no answer"],
    ["data", "unhealthy", true, "no node_status: n1 is unhealthy: no answer"],
    ["data", "offline", false, "no node_status: n1 is offline: no answer"],
    ["coordination", "healthy", true, "no node_status: n1 is not a data node"],
    ["master", "healthy", true, "no node_status: n1 is not a data node"],
  ] as const)("decides for a %s node, %s, reported: %s", (nodeType, status, isReady, expected) => {
    expect(answer(nodeType, status, isReady)).toBe(expected);
  });

  it("omits the reason if none was given", () => {
    const cluster = StateFixture.withNodes(1);
    createIndex(cluster, "logs");
    const question = askNode(cluster, "n1");
    const node = { ...question.node, status: "degraded" as const, statusReason: "" };
    const text = "no node_status: n1 is degraded";
    expect(said(decideNodeStatus({ ...question, node }))).toBe(text);
  });
});
