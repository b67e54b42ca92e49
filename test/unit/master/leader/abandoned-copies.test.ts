/** Files appear on a node after the leader has recorded that the node has no such copy. */
import { describe, expect, it } from "vitest";

import { assertDefined } from "../../../../src/common/base/assert.js";
import { AbandonedCopies } from "../../../../src/master/leader/requests/abandoned-copies.js";
import { limits } from "../../../../src/master/leader/limits.js";
import type { Command } from "../../../../src/master/state/commands.js";
import type { FakeDataNode } from "../../../support/data-nodes/fake-data-node.js";
import { LeaderFixture } from "../../../support/data-nodes/leader-fixture.js";

type Received = FakeDataNode["fullShardRequests"][number];

interface Scene {
  readonly harness: LeaderFixture;
  readonly node: FakeDataNode;
  /** The first order to create the replica. */
  readonly order: Received;
}

function replicas(numberOfReplicas: number): Command {
  return { kind: "index.settings", name: "logs", patch: { numberOfReplicas } };
}

/** Orders a replica, and ends it with `ending`. */
async function afterEnd(ending: Command, { starts }: { starts: boolean }): Promise<Scene> {
  const harness = await LeaderFixture.start({ capable: 2 });
  await harness.createIndex("logs", { numberOfReplicas: 0 });
  await harness.clock.advance(5_000);
  const node = harness.node(harness.copies("logs")[0]?.nodeId === "n1" ? "n2" : "n1");
  node.forgetsRecoveries = !starts;
  await harness.propose(replicas(1));
  await harness.clock.advance(starts ? 5_000 : 20);
  expect(harness.copies("logs")[1]?.state).toBe(starts ? "STARTED" : "INITIALIZING");
  await harness.propose(ending);
  await harness.clock.advance(10_000);
  node.forgetsRecoveries = false;
  expect(node.loadedShardKeys).toEqual([]);
  const { state } = harness.plane.fixture;
  expect(state.tombstones.size).toBe(0);
  expect(state.indices.get("logs")?.shards[0]?.superseded ?? []).toEqual([]);
  return {
    harness,
    node,
    order: assertDefined(node.fullShardRequests[0], "the replica was ordered"),
  };
}

/** Creates the copy on the node, and returns true if it is still there later. */
async function isKept({ harness, node, order }: Scene): Promise<boolean> {
  const { signal } = new AbortController();
  await node.client().send(order, order, { deadlineMs: 1000, signal });
  expect(node.loadedShardKeys).toHaveLength(1);
  await harness.clock.advance(10_000);
  const dangling = harness.plane.fixture.state.nodes.get(node.nodeId)?.dangling;
  expect(dangling).toHaveLength(node.loadedShardKeys.length);
  return node.loadedShardKeys.length > 0;
}

describe.each<[string, Command]>([
  ["of a removed replica", replicas(0)],
  ["of a deleted index", { kind: "index.delete", name: "logs" }],
])("the data %s", (_, ending) => {
  it("is cleaned up if a delayed request recreates a shard copy", async () => {
    expect(await isKept(await afterEnd(ending, { starts: false }))).toBe(false);
  });

  it("is kept as dangling if a formerly active copy reappears", async () => {
    expect(await isKept(await afterEnd(ending, { starts: true }))).toBe(true);
  });

  it("is kept as dangling if the copy has an unknown allocation ID", async () => {
    const scene = await afterEnd(ending, { starts: false });
    expect(await isKept({ ...scene, order: { ...scene.order, allocationId: "other" } })).toBe(true);
  });
});

it("the leader deletes a shard copy that a node creates after the index was deleted", async () => {
  const harness = await LeaderFixture.start({ capable: 1 });
  const node = harness.node("n1");
  await harness.clock.advance(5_000);
  node.responseDelayMs = 400;
  await harness.createIndex("logs", { numberOfReplicas: 0 });
  await harness.clock.advance(10);
  node.responseDelayMs = 0;
  await harness.propose({ kind: "index.delete", name: "logs" });
  await harness.join(node);
  await harness.clock.advance(600);
  expect(node.shardRequests).toEqual(["create logs/0", "delete logs/0"]);
  expect(node.loadedShardKeys).toEqual([]);
});

it("the leader remembers only a limited number of cancelled shard creation requests", () => {
  const abandoned = new AbandonedCopies();
  const count = limits.abandonedCopiesCount;
  for (let n = 0; n <= 2 * count; n += 1) {
    abandoned.noteFirstRequest(String(n));
    abandoned.noteEnd(String(n), undefined);
  }
  abandoned.noteEnd("inherited", undefined);
  const known = [0, count, count + 1, 2 * count, "inherited"].map((n) => abandoned.has(String(n)));
  expect(known).toEqual([false, false, true, true, false]);
});
