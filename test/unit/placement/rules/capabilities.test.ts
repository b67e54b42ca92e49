import { describe, expect, it } from "vitest";
import { decideCapabilities } from "../../../../src/placement/rules/node-state.js";
import { askNode, said } from "../../../support/placement/questions.js";
import { createIndex } from "../../../support/data-nodes/report-builders.js";
import { nodeRegister } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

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

describe("capabilities", () => {
  it.each([
    ["a new primary copies nothing", undefined, "g1", 0, "yes"],
    ["a replica to a node that cannot copy", "n1", "g1", 1, target],
    ["a replica to one that can", "n1", "n2", 1, "yes"],
    ["a replica from a node that cannot give", "g1", "n1", 1, source],
    ["the primary moves to a node that cannot copy", "n1", "g1", 0, target],
    ["the primary moves from one that cannot give", "g1", "n1", 0, source],
    ["the primary moves between two that can", "n1", "n2", 0, "yes"],
    ["a replica whose primary is nowhere", undefined, "n1", 1, "yes"],
  ])("checks peer recovery support: %s", (...[, primary, nodeId, slot, expected]) => {
    const question = askNode(primaryOn(primary), nodeId, { slot });
    expect(said(decideCapabilities(question))).toBe(expected);
  });
});
