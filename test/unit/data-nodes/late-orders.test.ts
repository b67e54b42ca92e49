/** A node creates a copy late, after its end, when the state no longer lists it. */
import { describe, expect, it } from "vitest";

import type { ReportedShard } from "../../../src/data-nodes/data-node.js";
import { shardDispositionOf } from "../../../src/data-nodes/shard-fate.js";
import { Harness } from "../../support/data-nodes/harness.js";
import { createIndex, pictureOf, reported } from "../../support/data-nodes/pictures.js";
import { nodeOffline } from "../../support/state/commands.js";
import { TestCluster } from "../../support/state/test-cluster.js";

/** The replica on n2 was cancelled, its slot is on n3, and n2 has confirmed that it has no files. */
function afterCancellation(): { readonly cluster: TestCluster; readonly late: ReportedShard } {
  const cluster = TestCluster.withNodes(3);
  createIndex(cluster, "logs", { numberOfReplicas: 1 });
  cluster.assign("logs", 0, "n1");
  cluster.start("logs", 0);
  const allocationId = cluster.assign("logs", 1, "n2");
  cluster.ok(cluster.decide("logs", { action: "cancel", slot: 1 }));
  cluster.assign("logs", 1, "n3");
  const copy = { ...cluster.ref("logs"), allocationId };
  const { epoch } = cluster;
  cluster.ok({ kind: "shard.cleaned", epoch, nodeId: "n2", superseded: [copy], tombstones: [] });
  expect(cluster.shard("logs").superseded).toEqual([]);
  return { cluster, late: reported("logs", 0, copy) };
}

function kindOn(cluster: TestCluster, nodeId: string, entry: ReportedShard): string {
  return shardDispositionOf(pictureOf(cluster, nodeId, [entry]), entry).kind;
}

it.each(["initializing", "started"] as const)("deletes the copy if it is %s", (phase) => {
  const { cluster, late } = afterCancellation();
  expect(kindOn(cluster, "n2", { ...late, phase })).toBe("delete");
});

it("keeps the copy while no in-sync copy is active", () => {
  const { cluster, late } = afterCancellation();
  cluster.ok(nodeOffline("n1"));
  expect(kindOn(cluster, "n2", late)).toBe("keep");
});

it("leaves a copy dangling if the history has no cancellation of it on this node", () => {
  const { cluster, late } = afterCancellation();
  expect(kindOn(cluster, "n2", { ...late, allocationId: "unknown" })).toBe("dangling");
  expect(kindOn(cluster, "n1", late)).toBe("dangling");
});

describe("a copy that failed", () => {
  function afterFailure(): ReturnType<typeof afterCancellation> {
    const { cluster } = afterCancellation();
    const copy = { ...cluster.ref("logs"), allocationId: cluster.copy("logs", 1).allocationId };
    const { epoch } = cluster;
    cluster.ok({
      kind: "shard.failed",
      epoch,
      items: [{ ...copy, reason: "allocation_failed", detail: "no answer" }],
    });
    cluster.assign("logs", 1, "n2");
    cluster.ok({ kind: "shard.cleaned", epoch, nodeId: "n3", superseded: [copy], tombstones: [] });
    expect(cluster.shard("logs").superseded).toEqual([]);
    return { cluster, late: reported("logs", 0, copy) };
  }

  it("is deleted on its own node only", () => {
    const { cluster, late } = afterFailure();
    expect([kindOn(cluster, "n3", late), kindOn(cluster, "n1", late)]).toEqual([
      "delete",
      "dangling",
    ]);
  });

  it("stays after an empty primary was forced on another node", () => {
    const { cluster, late } = afterFailure();
    cluster.ok(cluster.decide("logs", { action: "cancel", slot: 1 }));
    cluster.ok(nodeOffline("n1"));
    const forced = { slot: 0, nodeId: "n2", allocationId: cluster.freshId(), acceptDataLoss: true };
    cluster.ok(cluster.decide("logs", { action: "emptyPrimary", ...forced }));
    cluster.start("logs", 0);
    expect(kindOn(cluster, "n3", late)).toBe("dangling");
  });
});

describe("a copy of a deleted index", () => {
  function afterPurge(): ReturnType<typeof afterCancellation> {
    const { cluster, late } = afterCancellation();
    const tombstones = [late.indexUuid];
    cluster.ok({ kind: "index.delete", name: "logs" });
    for (const nodeId of ["n1", "n3"])
      cluster.ok({
        kind: "shard.cleaned",
        epoch: cluster.epoch,
        nodeId,
        superseded: [],
        tombstones,
      });
    expect(cluster.state.tombstones.size).toBe(0);
    return { cluster, late: { ...late, isPrimary: false, docsCount: 5 } };
  }

  it("is deleted, also if a new index has its name", () => {
    const { cluster, late } = afterPurge();
    expect(kindOn(cluster, "n2", late)).toBe("delete");
    createIndex(cluster, "logs", { numberOfReplicas: 1 });
    expect(kindOn(cluster, "n2", late)).toBe("delete");
  });

  it.each([
    ["is a primary with documents", "n2", { isPrimary: true, docsCount: 1 }],
    ["is on another node", "n1", {}],
    ["was never assigned", "n2", { allocationId: "unknown" }],
    ["belongs to an unknown index", "n2", { indexUuid: "unknown" }],
  ])("stays if it %s", (_, nodeId, differences) => {
    const { cluster, late } = afterPurge();
    expect(kindOn(cluster, nodeId, { ...late, ...differences })).toBe("dangling");
  });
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

describe("files on a node that was forced to open an old copy", () => {
  function force(
    cluster: TestCluster,
    action: "stalePrimary" | "emptyPrimary",
    nodeId: string,
  ): string {
    const allocationId = cluster.freshId();
    const decision = { action, slot: 0, nodeId, allocationId, acceptDataLoss: true } as const;
    cluster.ok(cluster.decide("logs", decision));
    return allocationId;
  }

  /** The operator gives up the old copy on n2, and starts an empty primary on n3. */
  function afterSecondForce(): {
    readonly cluster: TestCluster;
    readonly cancelled: ReportedShard;
    readonly stale: ReportedShard;
  } {
    const { cluster, late } = afterCancellation();
    cluster.ok(cluster.decide("logs", { action: "cancel", slot: 1 }));
    cluster.ok(nodeOffline("n1"));
    const allocationId = force(cluster, "stalePrimary", "n2");
    cluster.ok(cluster.decide("logs", { action: "cancel", slot: 0 }));
    force(cluster, "emptyPrimary", "n3");
    cluster.start("logs", 0);
    return { cluster, cancelled: late, stale: { ...late, allocationId } };
  }

  it.each(["cancelled", "stale"] as const)("stay if they have the ID of the %s copy", (id) => {
    const after = afterSecondForce();
    expect(kindOn(after.cluster, "n2", after[id])).toBe("dangling");
  });
});
