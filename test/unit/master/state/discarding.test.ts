/**
 * Tests dangling shards that an operator discards: the evidence that this creates, and what is
 * never discarded.
 */
import { describe, expect, it } from "vitest";

import type { IndexDiscard, StrayShard } from "../../../../src/master/state/commands/adoption.js";
import { indexAdopt, nodeRegister } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

function discard(name: string, uuid: string, ...shards: readonly StrayShard[]): IndexDiscard {
  return { kind: "index.discard", name, uuid, shards };
}

function stray(nodeId: string, shard = 0, allocationId = "stray"): StrayShard {
  return { nodeId, shard, allocationId };
}

describe("the command that deletes dangling shards", () => {
  it("creates an index tombstone if their index is not in the cluster state", () => {
    const cluster = StateFixture.withNodes(3);
    cluster.upgrade();
    cluster.ok(discard("old", "u", stray("n2", 1), stray("n1", 3), stray("n1", 0)));
    expect(cluster.state.tombstones.get("u")).toMatchObject({
      indexName: "old",
      holders: { n1: [0, 3], n2: [1] },
    });
    const { version } = cluster.state;
    cluster.ok(discard("old", "u", stray("n1", 3)));
    expect(cluster.state.version).toBe(version);
    cluster.ok(discard("old", "u", stray("n3", 3), stray("n1", 1)));
    expect(cluster.state.tombstones.get("u")?.holders).toEqual({ n1: [0, 1, 3], n2: [1], n3: [3] });
    cluster.rejects(indexAdopt("old", ["n1"], { uuid: "u" }), "wrong_state");
  });

  it("marks a dangling copy of an existing index for deletion and leaves the assigned copies unchanged", () => {
    const cluster = StateFixture.withNodes(3);
    cluster.upgrade();
    cluster.startedIndex("logs", 1);
    const { uuid } = cluster.index("logs");
    const copies = cluster.copies("logs");
    cluster.ok(discard("logs", uuid, stray("n3")));
    cluster.ok(discard("logs", uuid, stray("n3")));
    expect(cluster.shard("logs").superseded).toEqual([{ nodeId: "n3", allocationId: "stray" }]);
    expect(cluster.copies("logs")).toEqual(copies);
    expect(cluster.state.tombstones.size).toBe(0);
  });

  it("is rejected if a listed copy cannot be deleted", () => {
    const cluster = StateFixture.withNodes(2);
    cluster.upgrade();
    cluster.ok(nodeRegister("g1", { capabilities: [] }));
    cluster.startedIndex("logs", 1);
    const { uuid } = cluster.index("logs");
    for (const { nodeId, allocationId } of cluster.shard("logs").copies) {
      const own = discard("logs", uuid, stray(nodeId, 0, allocationId));
      expect(cluster.rejects(own, "wrong_state").message).toContain(
        "belongs to this shard and is not dangling",
      );
    }
    cluster.rejects(discard("logs", uuid, stray("n1", 1)), "shard_not_found");
    cluster.rejects(discard("other", uuid, stray("n1")), "wrong_state");
    cluster.rejects(discard("old", "u", stray("n9")), "node_not_found");
    cluster.rejects(discard("old", "u"), "invalid_argument");
    const kept = cluster.rejects(discard("old", "u", stray("n1"), stray("g1")), "wrong_state");
    expect(kept.message).toContain("shard [old][0]: node [g1] cannot delete the files");
    expect(cluster.state.tombstones.size).toBe(0);
  });
});
