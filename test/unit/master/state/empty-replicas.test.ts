/** Replicas that are created empty: only the entry that first starts their primary starts them. */
import { describe, expect, it } from "vitest";
import type { Command } from "../../../../src/master/state/commands.js";
import type { NewCopyPlace } from "../../../../src/master/state/commands/shard-assign.js";
import { indexCreate, nodeRegister } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

const capabilities = ["empty_replicas", "fencing", "peer_recovery"] as const;

function clusterOf(nodesCount: number): StateFixture {
  const cluster = new StateFixture();
  cluster.upgrade();
  for (let n = 1; n <= nodesCount; n += 1) {
    cluster.ok(nodeRegister(`n${String(n)}`, { capabilities }));
  }
  return cluster;
}

const placesOf = (...nodeIds: readonly string[]): readonly NewCopyPlace[] =>
  nodeIds.map((nodeId, slot) => ({ shard: 0, slot, nodeId, allocationId: `id${String(slot)}` }));

/** An index whose copies are in slot order on these nodes. */
function placed(...nodeIds: readonly string[]): StateFixture {
  const cluster = clusterOf(4);
  const settings = { numberOfReplicas: nodeIds.length - 1 };
  cluster.ok(indexCreate("logs", settings, { places: placesOf(...nodeIds) }));
  return cluster;
}

function started(cluster: StateFixture, ...slots: readonly number[]): Command {
  const items = slots.map((slot) => {
    const { allocationId } = cluster.copy("logs", slot);
    return { ...cluster.ref("logs"), allocationId, primaryTerm: 1 };
  });
  return { kind: "shard.started", items };
}

describe("creating an index with a target node for each shard copy", () => {
  it("assigns the primary and the replica at once", () => {
    const cluster = placed("n1", "n2");
    expect(cluster.copies("logs")).toEqual([
      "0 primary INITIALIZING n1",
      "1 replica INITIALIZING n2",
    ]);
    expect(cluster.shard("logs")).toMatchObject({ primaryTerm: 1, inSync: [], lastMoveSeq: 2 });
  });

  it("leaves a copy unassigned if its node is unknown or already holds that shard", () => {
    const cluster = placed("n1", "n1", "n9");
    expect(cluster.copies("logs")).toEqual([
      "0 primary INITIALIZING n1",
      "1 replica UNASSIGNED  index_created",
      "2 replica UNASSIGNED  index_created",
    ]);
  });

  it("leaves a replica unassigned if its own node requires peer recovery", () => {
    const cluster = clusterOf(1);
    cluster.ok(nodeRegister("old"));
    const places = placesOf("n1", "old");
    cluster.ok(indexCreate("logs", { numberOfReplicas: 1 }, { places }));
    expect(cluster.copy("logs", 1).state).toBe("UNASSIGNED");
  });

  it("leaves a replica unassigned if the primary's node requires peer recovery", () => {
    const cluster = clusterOf(1);
    cluster.ok(nodeRegister("old"));
    const places = placesOf("old", "n1");
    cluster.ok(indexCreate("logs", { numberOfReplicas: 1 }, { places }));
    expect(cluster.copy("logs", 1).state).toBe("UNASSIGNED");
  });
});

describe("replicas that are created empty, without peer recovery", () => {
  it("become in-sync together with their primary", () => {
    const cluster = placed("n1", "n2");
    cluster.ok(started(cluster, 0, 1));
    expect(cluster.copies("logs")).toEqual(["0 primary STARTED n1", "1 replica STARTED n2"]);
    expect(cluster.shard("logs").inSync).toEqual(["id0", "id1"]);
  });

  it("are cancelled if the primary starts first", () => {
    const cluster = placed("n1", "n2");
    const late = started(cluster, 1);
    cluster.ok(started(cluster, 0));
    expect(cluster.copies("logs")).toEqual([
      "0 primary STARTED n1",
      "1 replica UNASSIGNED n2 allocation_cancelled",
    ]);
    cluster.rejects(late, "wrong_state");
    expect(cluster.shard("logs").inSync).toEqual(["id0"]);
  });

  it("do not start before their primary", () => {
    const cluster = placed("n1", "n2");
    cluster.rejects(started(cluster, 1), "wrong_state");
  });

  it("are not allowed once the primary has started", () => {
    const cluster = placed("n1", "n2");
    cluster.ok(started(cluster, 0));
    const place = { slot: 1, nodeId: "n3", allocationId: "id9" } as const;
    const decision = { action: "assign", source: "empty", ...place } as const;
    cluster.rejects(cluster.assignCommand("logs", decision), "wrong_state");
  });

  it("can be assigned in the same log entry as the primary", () => {
    const cluster = clusterOf(2);
    cluster.ok(indexCreate("logs", { numberOfReplicas: 1 }));
    const [first, second] = [0, 1].map((slot) =>
      cluster.assignCommand("logs", {
        action: "assign",
        source: "empty",
        slot,
        nodeId: `n${String(slot + 1)}`,
        allocationId: `id${String(slot)}`,
      }),
    );
    const assignments = [...(first?.assignments ?? []), ...(second?.assignments ?? [])];
    if (first !== undefined) cluster.ok({ ...first, assignments });
    expect(cluster.copies("logs")).toEqual([
      "0 primary INITIALIZING n1",
      "1 replica INITIALIZING n2",
    ]);
  });
});
