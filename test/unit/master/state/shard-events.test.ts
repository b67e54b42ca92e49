/** Tests reports about copies, and the effect of a lost node or copy on a shard. */
import { describe, expect, it } from "vitest";
import type { ErrorCode } from "../../../../src/common/base/errors.js";
import type {
  ShardFailedItem,
  ShardStarted,
} from "../../../../src/master/state/commands/shard-reports.js";
import {
  failedItem,
  indexCreate,
  nodeOffline,
  nodeRegister,
} from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

function started(replicas = 1, nodes = 4): StateFixture {
  const cluster = StateFixture.withNodes(nodes);
  cluster.startedIndex("logs", replicas);
  return cluster;
}

function failure(
  cluster: StateFixture,
  slot: number,
  overrides: Partial<ShardFailedItem> = {},
): { kind: "shard.failed"; epoch: number; items: readonly ShardFailedItem[] } {
  const { allocationId } = cluster.copy("logs", slot);
  const item = failedItem(cluster.ref("logs"), allocationId, overrides);
  return { kind: "shard.failed", epoch: cluster.epoch, items: [item] };
}

/** The report of the present primary that a replica failed. */
function primaryFails(cluster: StateFixture, slot: number): ReturnType<typeof failure> {
  const primary = cluster.shard("logs").copies.find((copy) => copy.role === "primary");
  const byPrimary = {
    allocationId: primary?.allocationId ?? "",
    primaryTerm: cluster.shard("logs").primaryTerm,
  };
  return failure(cluster, slot, { reason: "primary_failed", byPrimary });
}

function relocate(cluster: StateFixture, slot: number, nodeId: string): void {
  const decision = { action: "relocate", slot, nodeId, allocationId: `to-${nodeId}` } as const;
  cluster.ok(cluster.assignCommand("logs", decision));
}

describe("a node's shard-started report", () => {
  const report = (cluster: StateFixture, slot: number, primaryTerm: number): ShardStarted => {
    const { allocationId } = cluster.copy("logs", slot);
    const item = { ...cluster.ref("logs"), allocationId, primaryTerm };
    return { kind: "shard.started", items: [item] };
  };

  it("is accepted for a new primary even without a primary term", () => {
    for (const primaryTerm of [0, 1]) {
      const cluster = StateFixture.withNodes(1);
      cluster.ok(indexCreate("logs"));
      const allocationId = cluster.assign("logs", 0, "n1");
      cluster.ok(report(cluster, 0, primaryTerm));
      expect(cluster.shard("logs")).toMatchObject({
        everStarted: true,
        primaryTerm: 1,
        inSync: [allocationId],
        copies: [{ slot: 0, role: "primary", state: "STARTED", nodeId: "n1", allocationId }],
      });
    }
  });

  it("changes nothing for a copy that is already started", () => {
    const cluster = started();
    cluster.unchanged(report(cluster, 0, 1));
    cluster.unchanged(report(cluster, 1, 0));
  });

  it("adds a replica to the in-sync set only if the report has the current primary term", () => {
    const cluster = started(1);
    cluster.ok({ kind: "index.settings", name: "logs", patch: { numberOfReplicas: 2 } });
    cluster.assign("logs", 2, "n3");
    cluster.ok(cluster.assignCommand("logs", { action: "swapPrimary", slot: 1 }));
    for (const term of [0, 1, 3]) cluster.rejects(report(cluster, 2, term), "wrong_state");
    cluster.ok(report(cluster, 2, 2));
    expect(cluster.shard("logs").inSync).toHaveLength(3);
  });

  it("is rejected for a replica while the primary is unassigned", () => {
    const cluster = started(0);
    cluster.ok({ kind: "index.settings", name: "logs", patch: { numberOfReplicas: 1 } });
    cluster.assign("logs", 1, "n2");
    cluster.ok(nodeOffline("n1"));
    expect(cluster.copies("logs")).toEqual([
      "0 primary UNASSIGNED n1 node_left",
      "1 replica INITIALIZING n2",
    ]);
    cluster.rejects(report(cluster, 1, 1), "wrong_state");
  });

  it("is rejected for an unknown or unassigned copy", () => {
    const cluster = started(1);
    const item = { ...cluster.ref("logs"), allocationId: "other", primaryTerm: 1 };
    cluster.rejects({ kind: "shard.started", items: [item] }, "shard_not_found");
    cluster.ok(nodeOffline("n2"));
    cluster.rejects(report(cluster, 1, 1), "wrong_state");
  });
});

describe("a report that a shard copy failed to initialize", () => {
  it("is recorded as one more failed attempt, with a truncated error message", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.ok(indexCreate("logs"));
    cluster.assign("logs", 0, "n1");
    cluster.ok(failure(cluster, 0, { detail: "x".repeat(3_000) }));
    expect(cluster.copy("logs", 0)).toMatchObject({
      state: "UNASSIGNED",
      reason: "allocation_failed",
      failedAttempts: 1,
      detail: "x".repeat(1_024),
      nodeId: "n1",
    });
    cluster.assign("logs", 0, "n1");
    cluster.ok(failure(cluster, 0));
    expect(cluster.copy("logs", 0)).toMatchObject({ failedAttempts: 2 });
    cluster.unchanged(failure(cluster, 0));
  });

  it("cancels the relocation if that copy is a relocation target", () => {
    const cluster = started();
    relocate(cluster, 0, "n3");
    cluster.ok(failure(cluster, 2));
    expect(cluster.copies("logs")).toEqual(["0 primary STARTED n1", "1 replica STARTED n2"]);
    expect(cluster.shard("logs")).toMatchObject({
      primaryTerm: 1,
      superseded: [{ nodeId: "n3", allocationId: "to-n3" }],
    });
  });

  it("is rejected if the copy is not initializing", () => {
    const cluster = started();
    cluster.rejects(failure(cluster, 0), "wrong_state");
    const item = failedItem(cluster.ref("logs"), "other");
    cluster.rejects({ kind: "shard.failed", epoch: 0, items: [item] }, "shard_not_found");
    cluster.rejects({ ...failure(cluster, 0), epoch: 9 }, "wrong_state");
  });
});

describe("a report that a shard copy is missing from its node", () => {
  it("promotes an in-sync replica at once if the missing copy is the primary", () => {
    const cluster = started(2);
    const missing = cluster.copy("logs", 0).allocationId;
    cluster.ok(failure(cluster, 0, { reason: "copy_missing" }));
    expect(cluster.copies("logs")).toEqual([
      "0 replica UNASSIGNED n1 copy_missing",
      "1 primary STARTED n2",
      "2 replica STARTED n3",
    ]);
    expect(cluster.shard("logs").primaryTerm).toBe(2);
    expect(cluster.shard("logs").inSync).not.toContain(missing);
  });

  it("does not remove the shard's only copy from the in-sync set, in case the files reappear", () => {
    const cluster = started(0);
    const { allocationId } = cluster.copy("logs", 0);
    cluster.ok(failure(cluster, 0, { reason: "copy_missing" }));
    expect(cluster.shard("logs").inSync).toEqual([allocationId]);
    expect(cluster.copies("logs")).toEqual(["0 primary UNASSIGNED n1 copy_missing"]);
    cluster.ok(cluster.assignCommand("logs", { action: "resume", slot: 0 }));
    expect(cluster.copies("logs")).toEqual(["0 primary STARTED n1"]);
  });

  it("updates the reason of a copy that is already unassigned", () => {
    const cluster = started(0);
    cluster.ok(nodeOffline("n1"));
    cluster.ok(nodeRegister("n1"));
    cluster.ok(failure(cluster, 0, { reason: "copy_missing", detail: "empty disk" }));
    expect(cluster.copy("logs", 0)).toMatchObject({ reason: "copy_missing", detail: "empty disk" });
    cluster.unchanged(failure(cluster, 0, { reason: "copy_missing" }));
  });

  it("has no effect on a stale or initializing copy", () => {
    const cluster = started(1);
    cluster.ok(nodeOffline("n2"));
    cluster.unchanged(failure(cluster, 1, { reason: "copy_missing" }));
    cluster.assign("logs", 1, "n3");
    cluster.rejects(failure(cluster, 1, { reason: "copy_missing" }), "wrong_state");
  });

  it("turns the relocation target into a normal replica if the missing copy was relocating", () => {
    const cluster = started();
    relocate(cluster, 1, "n3");
    cluster.ok(failure(cluster, 1, { reason: "copy_missing" }));
    expect(cluster.copies("logs")).toEqual(["0 primary STARTED n1", "2 replica INITIALIZING n3"]);
    cluster.start("logs", 2);
    expect(cluster.shard("logs").inSync).toHaveLength(2);
  });
});

describe("a primary's report that a replica has failed", () => {
  it("unassigns the replica and removes it from the in-sync set", () => {
    const cluster = started();
    const { allocationId } = cluster.copy("logs", 1);
    cluster.ok(primaryFails(cluster, 1));
    expect(cluster.copies("logs")[1]).toBe("1 replica UNASSIGNED n2 primary_failed");
    expect(cluster.shard("logs").inSync).not.toContain(allocationId);
    cluster.assign("logs", 1, "n3");
    expect(cluster.shard("logs").superseded).toEqual([{ nodeId: "n2", allocationId }]);
  });

  it("is accepted only from the current primary in the current term", () => {
    const cluster = started(2);
    const old = primaryFails(cluster, 2);
    cluster.ok(cluster.assignCommand("logs", { action: "swapPrimary", slot: 1 }));
    const cases: readonly (readonly [ReturnType<typeof failure>, ErrorCode])[] = [
      [old, "wrong_state"],
      [failure(cluster, 2, { reason: "primary_failed" }), "wrong_state"],
      [primaryFails(cluster, 1), "wrong_state"],
    ];
    for (const [command, code] of cases) cluster.rejects(command, code);
    cluster.ok(primaryFails(cluster, 2));
  });

  it("is rejected if the sender is no longer the primary", () => {
    const cluster = started();
    const gone = (): ReturnType<typeof failure> => {
      const { items, ...command } = primaryFails(cluster, 1);
      return { ...command, items: items.map((item) => ({ ...item, allocationId: "gone" })) };
    };
    const old = gone();
    cluster.unchanged(old);
    cluster.ok(cluster.assignCommand("logs", { action: "swapPrimary", slot: 1 }));
    cluster.rejects(old, "wrong_state");
  });

  it("cancels the recovery or relocation of the failed copy", () => {
    const cluster = started();
    relocate(cluster, 1, "n3");
    cluster.ok(primaryFails(cluster, 2));
    expect(cluster.copies("logs")).toEqual(["0 primary STARTED n1", "1 replica STARTED n2"]);
    cluster.ok(nodeOffline("n2"));
    cluster.assign("logs", 1, "n4");
    cluster.ok(primaryFails(cluster, 1));
    expect(cluster.copy("logs", 1)).toMatchObject({ reason: "primary_failed", failedAttempts: 1 });
  });
});

describe("when a data node is lost, the master", () => {
  it("promotes the first active in-sync replica, in a new primary term", () => {
    const cluster = started(2);
    const lost = cluster.copy("logs", 0).allocationId;
    cluster.ok(nodeOffline("n1"));
    expect(cluster.copies("logs")).toEqual([
      "0 replica UNASSIGNED n1 node_left",
      "1 primary STARTED n2",
      "2 replica STARTED n3",
    ]);
    expect(cluster.shard("logs")).toMatchObject({ primaryTerm: 2 });
    expect(cluster.shard("logs").inSync).not.toContain(lost);
  });

  it("never promotes a replica that is still recovering", () => {
    const cluster = started(0);
    cluster.ok({ kind: "index.settings", name: "logs", patch: { numberOfReplicas: 1 } });
    cluster.assign("logs", 1, "n2");
    const { inSync } = cluster.shard("logs");
    cluster.ok(nodeOffline("n1"));
    expect(cluster.copies("logs")[0]).toBe("0 primary UNASSIGNED n1 node_left");
    expect(cluster.shard("logs")).toMatchObject({ primaryTerm: 1, inSync });
  });

  it("keeps a shard's last copy in the in-sync set", () => {
    const cluster = started(1);
    const survivor = cluster.copy("logs", 1).allocationId;
    cluster.ok(nodeOffline("n1"));
    cluster.ok(nodeOffline("n2"));
    expect(cluster.copies("logs")).toEqual([
      "0 replica UNASSIGNED n1 node_left",
      "1 primary UNASSIGNED n2 node_left",
    ]);
    expect(cluster.shard("logs").inSync).toEqual([survivor]);
    cluster.ok(nodeRegister("n1"));
    cluster.rejects(cluster.assignCommand("logs", { action: "resume", slot: 0 }), "wrong_state");
  });

  it("cancels a relocation to that node", () => {
    const cluster = started();
    relocate(cluster, 0, "n3");
    cluster.ok(nodeOffline("n3"));
    expect(cluster.copies("logs")).toEqual(["0 primary STARTED n1", "1 replica STARTED n2"]);
    expect(cluster.shard("logs").superseded).toEqual([{ nodeId: "n3", allocationId: "to-n3" }]);
  });

  it("turns a relocation target into a normal replica if the source was on the lost node", () => {
    const cluster = started();
    const lost = cluster.copy("logs", 1).allocationId;
    relocate(cluster, 1, "n3");
    cluster.ok(nodeOffline("n2"));
    expect(cluster.copies("logs")).toEqual(["0 primary STARTED n1", "2 replica INITIALIZING n3"]);
    expect(cluster.copy("logs", 2)).toMatchObject({ relocatesSlot: -1 });
    expect(cluster.shard("logs").superseded).toEqual([{ nodeId: "n2", allocationId: lost }]);
  });

  it("replaces a relocating primary with a replica, not with the relocation target", () => {
    const cluster = started();
    relocate(cluster, 0, "n3");
    cluster.ok(nodeOffline("n1"));
    expect(cluster.copies("logs")).toEqual([
      "0 replica UNASSIGNED n1 node_left",
      "1 primary STARTED n2",
    ]);
  });

  it("cancels the relocation of a shard's only copy from that node", () => {
    const cluster = started(0);
    relocate(cluster, 0, "n3");
    const { inSync } = cluster.shard("logs");
    cluster.ok(nodeOffline("n1"));
    expect(cluster.copies("logs")).toEqual(["0 primary UNASSIGNED n1 node_left"]);
    expect(cluster.shard("logs").inSync).toEqual(inSync);
  });

  it("promotes a replica even if that replica is relocating", () => {
    const cluster = started();
    relocate(cluster, 1, "n3");
    cluster.ok(nodeOffline("n1"));
    expect(cluster.copies("logs")).toEqual([
      "0 replica UNASSIGNED n1 node_left",
      "1 primary RELOCATING n2",
      "2 replica INITIALIZING n3",
    ]);
    cluster.start("logs", 2);
    expect(cluster.copies("logs")[1]).toBe("2 primary STARTED n3");
    expect(cluster.shard("logs").primaryTerm).toBe(3);
  });

  it("does not move a shard copy's state-change time backward if the clock has gone back", () => {
    const cluster = StateFixture.withNodes(2);
    cluster.ok(indexCreate("logs"));
    cluster.assign("logs", 0, "n1");
    const sinceMs = cluster.nowMs;
    cluster.nowMs -= 500;
    cluster.ok(nodeOffline("n1"));
    expect(cluster.copy("logs", 0)).toMatchObject({ sinceMs });
  });
});

describe("a node's confirmation that it has deleted shard files", () => {
  it("removes only that node's copy from the list of copies to delete", () => {
    const cluster = started();
    const { allocationId } = cluster.copy("logs", 1);
    cluster.ok(nodeOffline("n2"));
    cluster.assign("logs", 1, "n3");
    const superseded = [{ ...cluster.ref("logs"), allocationId }];
    const cleaned = { kind: "shard.cleaned", epoch: 1, superseded, tombstones: [] } as const;
    cluster.unchanged({ ...cleaned, nodeId: "n4" });
    cluster.rejects({ ...cleaned, nodeId: "n2", epoch: 3 }, "wrong_state");
    cluster.ok({ ...cleaned, nodeId: "n2" });
    expect(cluster.shard("logs").superseded).toEqual([]);
    cluster.unchanged({ ...cleaned, nodeId: "n2" });
  });

  it("removes the tombstone of a deleted index once all nodes have confirmed", () => {
    const cluster = started();
    const { uuid } = cluster.index("logs");
    const superseded = [{ ...cluster.ref("logs"), allocationId: "gone" }];
    cluster.ok({ kind: "index.delete", name: "logs" });
    const cleaned = { kind: "shard.cleaned", epoch: 1, superseded, tombstones: [uuid] } as const;
    cluster.ok({ ...cleaned, nodeId: "n1" });
    expect(cluster.state.tombstones.get(uuid)?.holders).toEqual({ n2: [0] });
    cluster.unchanged({ ...cleaned, nodeId: "n1" });
    cluster.ok({ ...cleaned, nodeId: "n2" });
    expect(cluster.state.tombstones.size).toBe(0);
    cluster.unchanged({ ...cleaned, nodeId: "n2" });
  });
});
