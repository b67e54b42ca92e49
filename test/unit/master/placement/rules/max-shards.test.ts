import { describe, expect, it } from "vitest";
import { OperatorRequestChecker } from "../../../../../src/master/placement/assignment/operator-requests.js";
import { decideMaxShards } from "../../../../../src/master/placement/rules/capacity.js";
import {
  copyQuestion,
  nodeQuestion,
  registerCommand,
  decisionText,
} from "../../../../support/placement/rule-inputs.js";
import { createIndex, createIndexOn } from "../../../../support/data-nodes/report-builders.js";
import { nodeOffline } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

/** Returns the decision for a node with the given registered limit and shard count. */
function answer(maxShards: number, held: number): string {
  const cluster = new StateFixture();
  cluster.ok(registerCommand("n1", { maxShards }));
  for (let n = 0; n < held; n += 1) createIndexOn(cluster, `other-${String(n)}`, "n1");
  createIndex(cluster, "logs");
  return decisionText(decideMaxShards(nodeQuestion(cluster, "n1")));
}

function full(held: number, most: number): string {
  const what = `n1 holds ${String(held)} shards, its configured maximum`;
  return `no max_shards: ${what} (max_shards=${String(most)})`;
}

describe("a node's shard limit (max_shards)", () => {
  it.each([
    ["accepts a copy if the node has no limit", 0, 2, "yes"],
    ["accepts a copy on an empty node", 1, 0, "yes"],
    ["accepts a copy on a node that is one below its limit", 2, 1, "yes"],
    ["rejects a node that is at its limit", 2, 2, full(2, 2)],
    ["rejects a node that is above its limit", 1, 2, full(2, 1)],
  ])("%s", (_, most, held, expected) => {
    expect(answer(most, held)).toBe(expected);
  });

  it.each(["stalePrimary", "emptyPrimary"] as const)(
    "rejects a replica if a forced primary has just filled the node (request type '%s')",
    (kind) => {
      const cluster = StateFixture.withNodes(2);
      cluster.ok(registerCommand("n3", { maxShards: 1 }));
      createIndexOn(cluster, "lost", "n1");
      createIndexOn(cluster, "logs", "n2");
      cluster.ok({ kind: "index.settings", name: "logs", patch: { numberOfReplicas: 1 } });
      cluster.ok(nodeOffline("n1"));
      const { view, leaderStats } = copyQuestion(cluster);
      const target = { shard: 0, nodeId: "n3" };
      const forced = { ...target, kind, indexName: "lost", replacesActive: false };
      for (const acceptDataLoss of [false, true]) {
        const checker = new OperatorRequestChecker(view, leaderStats, () => "new");
        const primary = checker.check({ ...forced, acceptDataLoss });
        const replica = checker.check({ ...target, kind: "allocateReplica", indexName: "logs" });
        expect(primary.assignment !== undefined).toBe(acceptDataLoss);
        expect(replica.assignment === undefined).toBe(acceptDataLoss);
        expect(replica.text.includes("max_shards=1")).toBe(acceptDataLoss);
      }
    },
  );
});
