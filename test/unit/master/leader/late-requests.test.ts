/** A node creates a copy late, after its cancellation, when the state no longer lists it. */
import { describe, expect, it } from "vitest";

import type { ReportedShard } from "../../../../src/master/leader/requests/data-node.js";
import { shardDispositionOf } from "../../../../src/master/leader/requests/keep-or-delete.js";
import {
  createIndex,
  nodeContextOf,
  shardReport,
} from "../../../support/data-nodes/report-builders.js";
import { nodeOffline } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

/** The replica on n2 was cancelled, its slot is on n3, and n2 has confirmed that it has no files. */
function afterCancellation(): { readonly cluster: StateFixture; readonly late: ReportedShard } {
  const cluster = StateFixture.withNodes(3);
  createIndex(cluster, "logs", { numberOfReplicas: 1 });
  cluster.assign("logs", 0, "n1");
  cluster.start("logs", 0);
  const allocationId = cluster.assign("logs", 1, "n2");
  cluster.ok(cluster.assignCommand("logs", { action: "cancel", slot: 1 }));
  cluster.assign("logs", 1, "n3");
  const copy = { ...cluster.ref("logs"), allocationId };
  const { epoch } = cluster;
  cluster.ok({ kind: "shard.cleaned", epoch, nodeId: "n2", superseded: [copy], tombstones: [] });
  expect(cluster.shard("logs").superseded).toEqual([]);
  return { cluster, late: shardReport("logs", 0, copy) };
}

function kindOn(cluster: StateFixture, nodeId: string, entry: ReportedShard): string {
  return shardDispositionOf(nodeContextOf(cluster, nodeId, [entry]), entry).kind;
}

it.each(["initializing", "started"] as const)(
  "the leader deletes a shard copy that a node reports as %s after its allocation was cancelled",
  (phase) => {
    const { cluster, late } = afterCancellation();
    expect(kindOn(cluster, "n2", { ...late, phase })).toBe("delete");
  },
);

it("the files of a cancelled allocation are kept while the shard has no active copy", () => {
  const { cluster, late } = afterCancellation();
  cluster.ok(nodeOffline("n1"));
  expect(kindOn(cluster, "n2", late)).toBe("keep");
});

it("a shard copy counts as dangling if it was never allocated to the node that holds it", () => {
  const { cluster, late } = afterCancellation();
  expect(kindOn(cluster, "n2", { ...late, allocationId: "unknown" })).toBe("dangling");
  expect(kindOn(cluster, "n1", late)).toBe("dangling");
});

describe("cancelling allocate-stale-primary", () => {
  function force(
    cluster: StateFixture,
    action: "stalePrimary" | "emptyPrimary",
    nodeId: string,
  ): string {
    const allocationId = cluster.freshId();
    const decision = { action, slot: 0, nodeId, allocationId, acceptDataLoss: true } as const;
    cluster.ok(cluster.assignCommand("logs", decision));
    return allocationId;
  }

  /** The operator abandons the old copy on n2, and starts an empty primary on n3. */
  function afterSecondForce(): {
    readonly cluster: StateFixture;
    readonly cancelled: ReportedShard;
    readonly stale: ReportedShard;
  } {
    const { cluster, late } = afterCancellation();
    cluster.ok(cluster.assignCommand("logs", { action: "cancel", slot: 1 }));
    cluster.ok(nodeOffline("n1"));
    const allocationId = force(cluster, "stalePrimary", "n2");
    cluster.ok(cluster.assignCommand("logs", { action: "cancel", slot: 0 }));
    force(cluster, "emptyPrimary", "n3");
    cluster.start("logs", 0);
    return { cluster, cancelled: late, stale: { ...late, allocationId } };
  }

  it.each(["cancelled", "stale"] as const)(
    "keeps shard data that carries the %s allocation ID",
    (id) => {
      const after = afterSecondForce();
      expect(kindOn(after.cluster, "n2", after[id])).toBe("dangling");
    },
  );
});
