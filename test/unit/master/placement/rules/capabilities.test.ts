import { describe, expect, it } from "vitest";
import { decideCapabilities } from "../../../../../src/master/placement/rules/node-state.js";
import { nodeQuestion, decisionText } from "../../../../support/placement/rule-inputs.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";
import { nodeRegister } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const target = "no no_peer_recovery: g1 cannot copy shards from other nodes";
const source = "no no_peer_recovery: g1 has the primary and cannot send it to other nodes";

/** n1 and n2 have all capabilities and g1 has none. The primary is started on the given node. */
function primaryOn(nodeId: string | undefined): StateFixture {
  const cluster = StateFixture.withNodes(2);
  cluster.ok(nodeRegister("g1", { capabilities: [] }));
  createIndex(cluster, "logs", { numberOfReplicas: 1 });
  if (nodeId === undefined) return cluster;
  cluster.assign("logs", 0, nodeId);
  cluster.start("logs", 0);
  return cluster;
}

describe("the placement rule that checks for peer recovery support", () => {
  it.each([
    [
      "allows a new primary on a node that does not support peer recovery",
      undefined,
      "g1",
      0,
      "yes",
    ],
    ["rejects a replica on a node that does not support peer recovery", "n1", "g1", 1, target],
    ["allows a replica if source and target support peer recovery", "n1", "n2", 1, "yes"],
    [
      "rejects a replica if the primary's node does not support peer recovery",
      "g1",
      "n1",
      1,
      source,
    ],
    [
      "rejects moving a primary to a node that does not support peer recovery",
      "n1",
      "g1",
      0,
      target,
    ],
    [
      "rejects moving a primary off a node that does not support peer recovery",
      "g1",
      "n1",
      0,
      source,
    ],
    ["allows moving a primary if both nodes support peer recovery", "n1", "n2", 0, "yes"],
    ["allows a replica that has no recovery source yet", undefined, "n1", 1, "yes"],
  ])("%s", (...[, primary, nodeId, slot, expected]) => {
    const question = nodeQuestion(primaryOn(primary), nodeId, { slot });
    expect(decisionText(decideCapabilities(question))).toBe(expected);
  });
});
