/** A node creates a copy after the leader has recorded that the node has no such files. */
import { expect, it } from "vitest";

import { assertDefined } from "../../../src/base/assert.js";
import { CleanedCopies } from "../../../src/data-nodes/cleaned-copies.js";
import { limits } from "../../../src/data-nodes/limits.js";
import type { FakeDataNode } from "../../support/data-nodes/fake-data-node.js";
import { Harness } from "../../support/data-nodes/harness.js";

type Received = FakeDataNode["received"][number];

/** Returns the node with the replica, and the order that has created it. */
async function withReplica(): Promise<{ harness: Harness; node: FakeDataNode; order: Received }> {
  const harness = await Harness.leading({ capable: 2 });
  await harness.createIndex("logs", { numberOfReplicas: 1 });
  await harness.clock.advance(5_000);
  const replica = harness.copies("logs").find(({ role }) => role === "replica");
  const node = harness.node(replica?.nodeId ?? "");
  const order = node.received.find(({ kind }) => kind === "create");
  return { harness, node, order: assertDefined(order, "the replica was ordered") };
}

async function arriveLate(harness: Harness, node: FakeDataNode, order: Received): Promise<void> {
  await harness.clock.advance(10_000);
  expect(node.shards).toEqual([]);
  const { state } = harness.plane.cluster;
  expect(state.tombstones.size).toBe(0);
  expect(state.indices.get("logs")?.shards[0]?.superseded ?? []).toEqual([]);
  await node
    .client()
    .send(order, order, { deadlineMs: 1000, signal: new AbortController().signal });
  expect(node.shards).toEqual(["logs/0"]);
  await harness.clock.advance(10_000);
}

const endings = {
  "was removed": { kind: "index.settings", name: "logs", patch: { numberOfReplicas: 0 } },
  "belongs to a purged index": { kind: "index.delete", name: "logs" },
} as const;

it.each(Object.entries(endings))("deletes a late copy that %s", async (_, command) => {
  const { harness, node, order } = await withReplica();
  await harness.propose(command);
  await arriveLate(harness, node, order);
  expect(node.shards).toEqual([]);
  expect(harness.plane.cluster.state.nodes.get(node.nodeId)?.dangling).toEqual([]);
});

it.each(Object.entries(endings))("keeps another copy than the one that %s", async (_, command) => {
  const { harness, node, order } = await withReplica();
  await harness.propose(command);
  const indexUuid = command.kind === "index.delete" ? "other" : order.indexUuid;
  await arriveLate(harness, node, { ...order, indexUuid, allocationId: "other" });
  expect(node.shards).toEqual(["logs/0"]);
  expect(harness.plane.cluster.state.nodes.get(node.nodeId)?.dangling).toHaveLength(1);
});

it("requests a report after an order that was sent before the node registered again", async () => {
  const harness = await Harness.leading({ capable: 1 });
  const node = harness.node("n1");
  await harness.clock.advance(5_000);
  node.answerMs = 400;
  await harness.createIndex("logs", { numberOfReplicas: 0 });
  await harness.clock.advance(10);
  node.answerMs = 0;
  await harness.propose({ kind: "index.delete", name: "logs" });
  await harness.join(node);
  await harness.clock.advance(600);
  expect(node.orders).toEqual(["create logs/0", "delete logs/0"]);
  expect(node.shards).toEqual([]);
});

it("remembers only the newest records, each for its own node", () => {
  const cleaned = new CleanedCopies();
  const count = limits.cleanedCopiesCount;
  for (let n = 0; n <= 2 * count; n += 1)
    cleaned.note("n1", { superseded: [], tombstones: [String(n)] });
  const known = [0, count, count + 1, 2 * count].map((n) => cleaned.has("n1", String(n)));
  expect(known).toEqual([false, false, true, true]);
  expect(cleaned.has("n2", String(2 * count))).toBe(false);
});
