import { describe, expect, it } from "vitest";
import { OperatorRequestChecker } from "../../../../src/placement/assignment/operator-requests.js";
import { decideUnfencedNodeDelay } from "../../../../src/placement/rules/throttle.js";
import type { LeaderStats } from "../../../../src/placement/view/leader-stats.js";
import {
  copyQuestion,
  nodeQuestion,
  decisionText,
} from "../../../support/placement/rule-inputs.js";
import { createIndex } from "../../../support/data-nodes/report-builders.js";
import { nodeOffline } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

describe("a node that may still execute a request from the previous leader", () => {
  it.each([
    ["receives no shard until that request expires", "n1", 49],
    ["can receive a shard as soon as that request expires", "n1", 50],
    ["does not delay shard allocation to other nodes", "n2", 0],
  ])("%s", (_, nodeId, nowMs) => {
    const cluster = StateFixture.withNodes(2);
    createIndex(cluster, "logs");
    const leaderStats: Partial<LeaderStats> = {
      nowMs,
      unfencedUntilMs: (place) => (place.nodeId === "n1" ? 50 : 0),
    };
    const order = "n1 may still carry out an order of the previous leader";
    const expected = nodeId === "n1" && nowMs < 50 ? `throttle held_back: ${order} @50` : "yes";
    expect(
      decisionText(decideUnfencedNodeDelay(nodeQuestion(cluster, nodeId, { leaderStats }))),
    ).toBe(expected);
  });

  it.each(["stalePrimary", "emptyPrimary"] as const)(
    "receives no manually forced primary until that request expires (allocation type '%s')",
    (kind) => {
      const cluster = StateFixture.withNodes(2);
      cluster.startedIndex("logs", 0);
      cluster.ok(nodeOffline("n1"));
      const resultAt = (nowMs: number): ReturnType<OperatorRequestChecker["check"]> => {
        const stats = { nowMs, unfencedUntilMs: (): number => 50 };
        const { view, leaderStats } = copyQuestion(cluster, { leaderStats: stats });
        const target = { indexName: "logs", shard: 0, nodeId: "n2" };
        const order = { ...target, kind, acceptDataLoss: true, replacesActive: false };
        return new OperatorRequestChecker(view, leaderStats, () => "new").check(order);
      };
      expect(resultAt(49).assignment).toBeUndefined();
      expect(resultAt(49).text).toBe("n2 may still carry out an order of the previous leader");
      expect(resultAt(50).assignment).toMatchObject({ action: kind, nodeId: "n2" });
    },
  );

  it("is detected by a lookup of the node ID, index name and allocation ID", () => {
    const cluster = StateFixture.withNodes(2);
    createIndex(cluster, "logs");
    const allocationId = cluster.assign("logs", 0, "n1");
    cluster.ok(nodeOffline("n1"));
    const asked: unknown[] = [];
    const unfencedUntilMs: LeaderStats["unfencedUntilMs"] = (place) => asked.push(place) - 1;
    decideUnfencedNodeDelay(nodeQuestion(cluster, "n2", { leaderStats: { unfencedUntilMs } }));
    expect(asked).toEqual([{ nodeId: "n2", indexName: "logs", allocationId }]);
  });
});
