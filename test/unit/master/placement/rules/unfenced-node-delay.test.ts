import { describe, expect, it } from "vitest";
import { OperatorRequestChecker } from "../../../../../src/master/placement/assignment/operator-requests.js";
import { decideUnfencedNodeDelay } from "../../../../../src/master/placement/rules/throttle.js";
import type { LeaderStats } from "../../../../../src/master/placement/view/leader-stats.js";
import {
  copyQuestion,
  nodeQuestion,
  decisionText,
} from "../../../../support/placement/rule-inputs.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";
import { nodeOffline } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

describe("shard allocation after a leader change", () => {
  it.each([
    ["waits until the old leader's requests to the target node expire", "n1", 49],
    ["resumes as soon as the old leader's requests to the target node expire", "n1", 50],
    ["does not wait for the old leader's requests to other nodes", "n2", 0],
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
    "refuses a forced primary until the old leader's requests expire (allocation type '%s')",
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

  it("looks up the old leader's requests by node ID, index name and allocation ID", () => {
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
