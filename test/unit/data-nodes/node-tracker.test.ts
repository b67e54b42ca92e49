/** How long a data node must not get a shard. */
import { expect, it } from "vitest";
import { assertDefined } from "../../../src/base/assert.js";
import { NodeAgenda, NodeTracker } from "../../../src/data-nodes/node-tracker.js";
import { FakeDataNode } from "../../support/data-nodes/fake-data-node.js";
import { TestCluster } from "../../support/state/test-cluster.js";

it.each([60_000, Infinity])("a later failure does not shorten a refusal until %d", (untilMs) => {
  const record = assertDefined(TestCluster.withNodes(1).state.nodes.get("n1"), "the node");
  const client = new FakeDataNode("n1", 9_400, true).client();
  const tracker = new NodeTracker(record, client, 0, new NodeAgenda());
  tracker.refuseUntil("logs/0", 10);
  tracker.refuseUntil("logs/0", untilMs);
  tracker.refuseUntil("logs/0", 20);
  tracker.noteBroken("logs/0", 0);
  tracker.noteBroken("logs/0", 1);
  expect(tracker.refusals.get("logs/0")).toBe(untilMs);
});
