/** Green, yellow, red, and the numbers behind them. */
import { describe, expect, it } from "vitest";
import type { Command } from "../../../../src/master/state/commands.js";
import {
  clusterHealth,
  indexHealth,
  indexNamesOfAlias,
  isDelayed,
  shardHealth,
} from "../../../../src/master/state/health.js";
import { initialState } from "../../../../src/common/model/model.js";
import { itemsOf, stateFromItems } from "../../../../src/master/state/encoding/items.js";
import {
  failedItem,
  indexCreate,
  intentSet,
  nodeOffline,
  nodeRegister,
} from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

function statuses(cluster: StateFixture): readonly string[] {
  const index = cluster.index("logs");
  return [
    shardHealth(cluster.shard("logs")),
    indexHealth(index).status,
    clusterHealth(cluster.state).status,
  ];
}

describe("cluster health", () => {
  it("is green without indices", () => {
    expect(clusterHealth(initialState())).toEqual({
      status: "GREEN",
      redShards: 0,
      activePrimaryShards: 0,
      activeShards: 0,
      relocatingShards: 0,
      initializingShards: 0,
      unassignedShards: 0,
      awaitedShards: 0,
      totalShards: 0,
      numberOfNodes: 0,
      numberOfDataNodes: 0,
    });
  });

  it("changes color as an index is created, loses its copies, and recovers", () => {
    const cluster = StateFixture.withNodes(2);
    cluster.ok(indexCreate("logs", { numberOfReplicas: 1 }));
    expect(statuses(cluster)).toEqual(["YELLOW", "YELLOW", "YELLOW"]);
    cluster.assign("logs", 0, "n1");
    expect(statuses(cluster)).toEqual(["YELLOW", "YELLOW", "YELLOW"]);
    cluster.start("logs", 0);
    expect(statuses(cluster)).toEqual(["YELLOW", "YELLOW", "YELLOW"]);
    cluster.assign("logs", 1, "n2");
    cluster.start("logs", 1);
    expect(statuses(cluster)).toEqual(["GREEN", "GREEN", "GREEN"]);
    cluster.ok(nodeOffline("n1"));
    expect(statuses(cluster)).toEqual(["YELLOW", "YELLOW", "YELLOW"]);
    cluster.ok(nodeOffline("n2"));
    expect(statuses(cluster)).toEqual(["RED", "RED", "RED"]);
    cluster.ok(nodeRegister("n2"));
    cluster.ok(cluster.assignCommand("logs", { action: "resume", slot: 1 }));
    expect(statuses(cluster)).toEqual(["YELLOW", "YELLOW", "YELLOW"]);
    cluster.ok({ kind: "index.delete", name: "logs" });
    expect(clusterHealth(cluster.state).status).toBe("GREEN");
  });

  it("is red after the allocation of a new primary failed, until the primary starts", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.ok(indexCreate("logs"));
    const id = cluster.assign("logs", 0, "n1");
    const items = [failedItem(cluster.ref("logs"), id)];
    cluster.ok({ kind: "shard.failed", epoch: 0, items });
    expect(statuses(cluster)).toEqual(["RED", "RED", "RED"]);
    cluster.assign("logs", 0, "n1");
    expect(statuses(cluster)).toEqual(["RED", "RED", "RED"]);
    cluster.start("logs", 0);
    expect(statuses(cluster)).toEqual(["GREEN", "GREEN", "GREEN"]);
  });

  it("stays yellow if a node goes offline while it initializes the primary of a new index", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.ok(indexCreate("logs"));
    cluster.assign("logs", 0, "n1");
    cluster.ok(nodeOffline("n1"));
    expect(statuses(cluster)).toEqual(["YELLOW", "YELLOW", "YELLOW"]);
  });

  it("is the status of the worst shard", () => {
    const cluster = StateFixture.withNodes(3);
    cluster.startedIndex("logs", 0);
    cluster.ok(indexCreate("books"));
    expect(clusterHealth(cluster.state).status).toBe("YELLOW");
    cluster.ok(nodeOffline("n1"));
    expect(clusterHealth(cluster.state).status).toBe("RED");
    expect(indexHealth(cluster.index("books")).status).toBe("YELLOW");
  });

  it("is red while the allocation rules allow no node for a new primary", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.ok({ kind: "cluster.init", clusterUuid: "c", clusterName: "c" });
    cluster.ok(indexCreate("logs", { numberOfShards: 2 }));
    const tell = (hasPlace: boolean): Command => {
      const expectedShardVersion = cluster.shard("logs").version;
      const item = { ...cluster.ref("logs"), expectedShardVersion, hasPlace };
      return { kind: "shard.noPlace", epoch: cluster.epoch, items: [item] };
    };
    // Members of earlier versions do not know the command, nor what it leaves in the state.
    cluster.rejects(tell(false), "wrong_state");
    cluster.upgrade();
    const early = tell(false);
    cluster.ok(early);
    expect(statuses(cluster)).toEqual(["RED", "RED", "RED"]);
    expect(clusterHealth(cluster.state).redShards).toBe(1);
    cluster.rejects(early, "version_conflict");
    cluster.unchanged(tell(false));
    cluster.ok(tell(true));
    expect(statuses(cluster)).toEqual(["YELLOW", "YELLOW", "YELLOW"]);
    cluster.ok(tell(false));
    cluster.assign("logs", 0, "n1");
    expect(statuses(cluster)).toEqual(["YELLOW", "YELLOW", "YELLOW"]);
    cluster.start("logs", 0);
    cluster.rejects(tell(false), "wrong_state");
  });

  it("counts a lost replica as delayed until delayed_timeout ends or its node returns", () => {
    const cluster = StateFixture.withNodes(3);
    cluster.startedIndex("logs", 2);
    cluster.ok(indexCreate("books", { numberOfReplicas: 1, delayedTimeoutMs: 0 }));
    for (const slot of [0, 1]) {
      cluster.assign("books", slot, `n${String(slot + 1)}`);
      cluster.start("books", slot);
    }
    cluster.ok(nodeOffline("n2"));
    const lostMs = cluster.nowMs;
    const delayed = (name: string, nowMs: number): number[] =>
      cluster
        .shard(name)
        .copies.filter((copy) => isDelayed(cluster.state, cluster.index(name), copy, nowMs))
        .map(({ slot }) => slot);
    expect(clusterHealth(cluster.state).awaitedShards).toBe(2);
    expect(delayed("logs", lostMs + 59_999)).toEqual([1]);
    expect(delayed("logs", lostMs + 60_000)).toEqual([]);
    expect(delayed("books", lostMs)).toEqual([]);
    cluster.ok(intentSet("n2", { intent: "restart", expiresAtMs: lostMs + 900_000 }));
    expect(delayed("books", lostMs + 60_000)).toEqual([1]);
    cluster.ok(nodeRegister("n2"));
    expect(delayed("logs", lostMs)).toEqual([]);
  });

  it("counts active, relocating, initializing and unassigned shard copies", () => {
    const cluster = StateFixture.withNodes(3);
    cluster.startedIndex("logs", 1, 2);
    const move = { action: "relocate", slot: 1, nodeId: "n3", allocationId: "moved" } as const;
    cluster.ok(cluster.assignCommand("logs", move));
    expect(clusterHealth(cluster.state)).toMatchObject({
      status: "GREEN",
      redShards: 0,
      activePrimaryShards: 2,
      activeShards: 4,
      relocatingShards: 1,
      initializingShards: 1,
      unassignedShards: 0,
      totalShards: 5,
    });
    cluster.ok(nodeOffline("n1"));
    expect(indexHealth(cluster.index("logs"))).toEqual({
      status: "YELLOW",
      redShards: 0,
      activePrimaryShards: 2,
      activeShards: 2,
      relocatingShards: 1,
      initializingShards: 1,
      unassignedShards: 2,
      awaitedShards: 2,
      totalShards: 5,
    });
  });

  it("counts the nodes and the data nodes, except for offline ones", () => {
    const cluster = StateFixture.withNodes(3);
    cluster.ok(nodeRegister("c1", { nodeType: "coordination" }));
    cluster.ok(nodeOffline("n1"));
    cluster.ok(nodeOffline("n2", { status: "unhealthy" }));
    const expected = { numberOfNodes: 3, numberOfDataNodes: 2 };
    expect(clusterHealth(cluster.state)).toMatchObject(expected);
    cluster.ok({ kind: "node.unregister", nodeId: "n1" });
    cluster.ok(nodeRegister("n2"));
    expect(clusterHealth(cluster.state)).toMatchObject(expected);
  });

  it("resolves an alias to its current indices after indices are created or deleted", () => {
    const cluster = new StateFixture();
    cluster.ok(indexCreate("b", {}, { aliases: { all: "" } }));
    cluster.ok(indexCreate("a", {}, { aliases: { all: "", constructor: "" } }));
    expect(indexNamesOfAlias(cluster.state, "all")).toEqual(["a", "b"]);
    cluster.ok({ kind: "index.delete", name: "b" });
    expect(indexNamesOfAlias(cluster.state, "all")).toEqual(["a"]);
    expect(indexNamesOfAlias(cluster.state, "none")).toEqual([]);
  });

  it("is the same whether updated incrementally or recomputed", () => {
    const cluster = StateFixture.withNodes(3);
    cluster.startedIndex("logs", 2, 4);
    cluster.startedIndex("books", 1, 2);
    cluster.ok(nodeOffline("n2"));
    cluster.ok({ kind: "index.delete", name: "books" });
    const decoded = stateFromItems(itemsOf(cluster.state));
    if (!decoded.ok) throw new Error(decoded.problem);
    expect(clusterHealth(decoded.state)).toEqual(clusterHealth(cluster.state));
  });
});
