/** The in-sync set after the loss of nodes. The fixture also checks the invariants of each state. */
import { describe, expect, it } from "vitest";

import type { Command } from "../../../../src/master/state/commands.js";
import type { PartialAssignment } from "../../../support/state/state-fixture.js";
import { failedItem, nodeOffline, nodeRegister } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

/** The primary is on n1, and the replicas are on n2 and n3. */
function afterLossOf(...nodeIds: string[]): StateFixture {
  const cluster = StateFixture.withNodes(4);
  cluster.upgrade();
  cluster.startedIndex("logs", 2);
  for (const nodeId of nodeIds) cluster.ok(nodeOffline(nodeId));
  return cluster;
}

function inSyncNodes(cluster: StateFixture): string[] {
  const { copies, inSync } = cluster.shard("logs");
  return copies.filter((one) => inSync.includes(one.allocationId)).map(({ nodeId }) => nodeId);
}

function outdated(cluster: StateFixture): Command {
  const item = { ...cluster.ref("logs"), expectedShardVersion: cluster.shard("logs").version };
  return { kind: "shard.outdated", epoch: 1, items: [item] };
}

function resume(cluster: StateFixture, slot: number): Command {
  return cluster.assignCommand("logs", { action: "resume", slot });
}

const orders = ["n1 n2 n3", "n1 n3 n2", "n2 n1 n3", "n2 n3 n1", "n3 n1 n2", "n3 n2 n1"];

describe.each(orders)("after the loss of %s", (order) => {
  it.each([0, 1, 2])("the copy in slot %i starts alone, and then outdates the others", (slot) => {
    const cluster = afterLossOf(...order.split(" "));
    cluster.ok(nodeRegister(`n${slot + 1}`));
    cluster.ok(resume(cluster, slot));
    expect(cluster.copy("logs", slot)).toMatchObject({ role: "primary", state: "STARTED" });
    cluster.ok(outdated(cluster));
    expect(inSyncNodes(cluster)).toEqual([`n${slot + 1}`]);
    cluster.ok(nodeOffline(`n${slot + 1}`, { incarnation: 2 }));
    const other = (slot + 1) % 3;
    cluster.ok(nodeRegister(`n${other + 1}`));
    cluster.rejects(resume(cluster, other), "wrong_state");
  });

  it("fewer replicas keep the last primary", () => {
    const cluster = afterLossOf(...order.split(" "));
    cluster.ok({ kind: "index.settings", name: "logs", patch: { numberOfReplicas: 0 } });
    expect(inSyncNodes(cluster)).toEqual(order.split(" ").slice(-1));
  });

  it("fewer replicas keep another copy if the last primary is missing", () => {
    const cluster = afterLossOf(...order.split(" "));
    const last = order.slice(-2);
    cluster.ok(nodeRegister(last));
    const { allocationId } = cluster.copy("logs", Number(last.slice(1)) - 1);
    const item = {
      ...cluster.ref("logs"),
      allocationId,
      reason: "copy_missing",
      detail: "",
    } as const;
    cluster.ok({ kind: "shard.failed", epoch: 1, items: [item] });
    cluster.ok({ kind: "index.settings", name: "logs", patch: { numberOfReplicas: 0 } });
    expect(inSyncNodes(cluster)).toHaveLength(1);
    expect(inSyncNodes(cluster)).not.toContain(last);
  });
});

describe("a lost replica", () => {
  it("leaves the in-sync set at once before the upgrade", () => {
    const cluster = StateFixture.withNodes(2);
    cluster.ok({ kind: "cluster.init", clusterUuid: "u", clusterName: "c", featureVersion: 23 });
    cluster.startedIndex("logs", 1);
    cluster.ok(nodeOffline("n2"));
    expect(inSyncNodes(cluster)).toEqual(["n1"]);
    cluster.rejects(outdated(cluster), "wrong_state");
  });

  it("stays if the shard has changed since the response of the primary, or has none", () => {
    const cluster = afterLossOf("n2");
    const early = outdated(cluster);
    cluster.ok(nodeOffline("n3"));
    cluster.rejects(early, "version_conflict");
    cluster.ok(nodeOffline("n1"));
    cluster.rejects(outdated(cluster), "wrong_state");
    expect(inSyncNodes(cluster)).toEqual(["n1", "n2", "n3"]);
  });

  it("leaves the set with an accepted report of the primary", () => {
    const cluster = afterLossOf("n2", "n3");
    const { primaryTerm } = cluster.shard("logs");
    const report = (term: number): Command => {
      const byPrimary = { allocationId: cluster.copy("logs", 0).allocationId, primaryTerm: term };
      const { allocationId } = cluster.copy("logs", 1);
      const item = failedItem(cluster.ref("logs"), allocationId, {
        reason: "primary_failed",
        byPrimary,
      });
      return { kind: "shard.failed", epoch: 0, items: [item] };
    };
    cluster.rejects(report(primaryTerm + 1), "wrong_state");
    cluster.ok(report(primaryTerm));
    expect(inSyncNodes(cluster)).toEqual(["n1", "n3"]);
  });

  it("leaves the set when a primary is forced", () => {
    const cluster = afterLossOf("n2", "n3", "n1");
    const target = { slot: 0, nodeId: "n4", allocationId: "forced", acceptDataLoss: true };
    const decision: PartialAssignment = { action: "emptyPrimary", ...target };
    const { allocationId } = cluster.copy("logs", 0);
    cluster.ok(cluster.assignCommand("logs", decision));
    expect(cluster.shard("logs").inSync).toEqual([allocationId]);
  });

  it("leaves the set of a deleted index, whose primary can still finish a write", () => {
    const cluster = afterLossOf("n2");
    const { uuid } = cluster.index("logs");
    cluster.ok({ kind: "index.delete", name: "logs" });
    expect(cluster.state.tombstones.get(uuid)?.kept?.shards[0]?.inSync).toHaveLength(2);
  });

  it.each([
    ["restarts", ["n2", "n3"]],
    ["returns", ["n2", "n3", "n1"]],
  ])("leaves the set if the primary %s without peer_recovery", (how, lost) => {
    const cluster = afterLossOf(...lost);
    cluster.ok(nodeRegister("n1", { capabilities: [] }));
    if (how === "returns") cluster.ok(resume(cluster, 0));
    expect(inSyncNodes(cluster)).toEqual(["n1"]);
  });
});
