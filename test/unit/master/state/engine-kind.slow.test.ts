import { describe, expect, it } from "vitest";
import { createRandom } from "../../../../src/common/base/random.js";
import type { Command } from "../../../../src/master/state/commands.js";
import {
  defaultReplicas,
  newIndexWarnings,
  requireNodeWithoutOldFiles,
} from "../../../../src/master/state/indices/allocation-forecast.js";
import { clusterHealth } from "../../../../src/master/state/health.js";
import { itemsOf, stateFromItems } from "../../../../src/master/state/encoding/items.js";
import { engineKindFor } from "../../../../src/master/state/nodes/kind-choice.js";
import {
  indexAdopt,
  indexCreate,
  nodeOffline,
  nodeRegister,
} from "../../../support/state/commands.js";
import { type PartialAssignment, StateFixture } from "../../../support/state/state-fixture.js";

const sqlite = { engineKind: "sqlite-1" };
const rule = "all copies of an index stay on one kind of node";

/** n1 and n2 have no engine. e1 and e2 have one. */
function mixed(): StateFixture {
  const cluster = StateFixture.withNodes(2);
  cluster.upgrade();
  for (const nodeId of ["e1", "e2"]) cluster.ok(nodeRegister(nodeId, sqlite));
  return cluster;
}

function assignment(nodeId: string, slot = 0): PartialAssignment {
  const source = slot === 0 ? "empty" : "peer";
  return { action: "assign", slot, nodeId, allocationId: `on-${nodeId}`, source };
}

describe("a data node that declares its storage engine at registration", () => {
  it("is rejected until the cluster's rolling upgrade is finished", () => {
    const cluster = new StateFixture();
    cluster.ok({ kind: "cluster.init", clusterUuid: "c", clusterName: "c", featureVersion: 17 });
    const { message } = cluster.rejects(nodeRegister("e1", sqlite), "wrong_state");
    expect(message).toMatch(/engine sqlite-1 needs feature version 18.*upgrade finish/);
    cluster.ok({ kind: "cluster.upgrade", featureVersion: 18 });
    cluster.ok(nodeRegister("e1", sqlite));
    expect(cluster.state.nodes.get("e1")?.engineKind).toBe("sqlite-1");
  });

  it.each([
    ["is empty", ""],
    ["is too long", "x".repeat(1_000)],
    ["contains a newline", "a\nb"],
  ])("is rejected if the engine's name %s", (_, engineKind) => {
    const { message } = mixed().rejects(nodeRegister("e3", { engineKind }), "invalid_argument");
    expect(message).toContain("engine_kind");
  });

  it("loses its shard copies if it had another engine before", () => {
    const cluster = mixed();
    cluster.startedIndex("logs", 1);
    cluster.ok(nodeRegister("n1", sqlite));
    expect(cluster.copies("logs")).toEqual([
      "0 replica UNASSIGNED n1 copy_missing",
      "1 primary STARTED n2",
    ]);
  });

  it("cannot reopen shards that another engine wrote", () => {
    const cluster = mixed();
    cluster.startedIndex("logs", 0);
    cluster.ok(nodeRegister("n1", sqlite));
    const resume = cluster.assignCommand("logs", { action: "resume", slot: 0 });
    expect(cluster.rejects(resume, "wrong_state").message).toContain(rule);
    cluster.ok(nodeRegister("n1"));
    cluster.ok(resume);
  });
});

describe("the storage engine of an index", () => {
  it("is recorded when the first shard is assigned to a node", () => {
    const cluster = mixed();
    cluster.ok(indexCreate("logs"));
    const { version } = cluster.state;
    cluster.ok(cluster.assignCommand("logs", assignment("e1")));
    expect(cluster.state.indices.get("logs")).toMatchObject({ ...sqlite, version });
  });

  it("is not recorded if no data node reports a storage engine", () => {
    const cluster = StateFixture.withNodes(2);
    cluster.upgrade();
    cluster.startedIndex("logs", 1);
    cluster.ok(nodeOffline("n1"));
    expect([...itemsOf(cluster.state)].join()).not.toMatch(/engine|reachable|coordination/i);
  });

  it.each([
    ["is copied from the node that receives the index's first shard", "e1", "n1", "sqlite-1"],
    [
      "stays unset if the node that receives the first shard reports no engine",
      "n1",
      "e1",
      undefined,
    ],
  ])("%s", (_title, first, second, kind) => {
    const cluster = mixed();
    cluster.ok(indexCreate("logs", { numberOfShards: 2 }));
    const command = cluster.assignCommand("logs", assignment(first));
    const { assignments } = cluster.assignCommand("logs", assignment(second), 1);
    const { result } = cluster.apply({
      ...command,
      assignments: [...command.assignments, ...assignments],
    });
    expect(result).toMatchObject({ items: [{ ok: true }, { ok: false }] });
    expect(cluster.index("logs").engineKind).toBe(kind);
  });

  it("is taken from the first known node that the create request names", () => {
    const cluster = mixed();
    const places = ["gone", "e1", "n1", "e2"].map((nodeId, shard) => ({
      shard,
      slot: 0,
      nodeId,
      allocationId: nodeId,
    }));
    cluster.ok(indexCreate("logs", { numberOfShards: 4 }, { places }));
    const { engineKind, shards } = cluster.index("logs");
    expect(engineKind).toBe("sqlite-1");
    expect(shards.map(({ copies }) => copies[0]?.nodeId)).toEqual(["", "e1", "", "e2"]);
  });

  it("can still change before any shard has started", () => {
    const cluster = mixed();
    cluster.ok(indexCreate("logs"));
    cluster.assign("logs", 0, "e1");
    cluster.ok(nodeOffline("e1"));
    cluster.assign("logs", 0, "n1");
    expect(cluster.index("logs").engineKind).toBeUndefined();
  });

  it("prevents any allocation of its shards to nodes with another engine", () => {
    const cluster = mixed();
    cluster.ok(indexCreate("logs", { numberOfReplicas: 1 }));
    cluster.assign("logs", 0, "e1");
    cluster.start("logs", 0);
    const place = { slot: 0, nodeId: "n1", allocationId: "new" };
    const expectRejected = (decision: PartialAssignment): void => {
      const { message } = cluster.rejects(cluster.assignCommand("logs", decision), "wrong_state");
      expect(message).toContain(
        `n1 has no engine, but index logs is on nodes with engine sqlite-1`,
      );
    };
    expectRejected(assignment("n1", 1));
    expectRejected({ action: "relocate", ...place });
    cluster.ok(nodeOffline("e1"));
    expectRejected({ action: "emptyPrimary", ...place, acceptDataLoss: true });
    expectRejected({ action: "stalePrimary", ...place, acceptDataLoss: true });
  });

  it("must be the same on all nodes from which a dangling index is imported", () => {
    const cluster = mixed();
    expect(cluster.rejects(indexAdopt("logs", ["n1", "e1"]), "wrong_state").message).toContain(
      rule,
    );
    cluster.ok(indexAdopt("logs", ["e1", "e2"]));
    expect(cluster.index("logs").engineKind).toBe("sqlite-1");
  });

  it("keeps a restored index off nodes with another engine", () => {
    const cluster = mixed();
    cluster.startedIndex("logs", 1);
    const { uuid } = cluster.index("logs");
    cluster.ok({ kind: "index.delete", name: "logs" });
    cluster.ok(nodeRegister("n1", sqlite));
    cluster.ok({ kind: "index.undelete", uuid, withoutAliases: false });
    expect(cluster.copies("logs")).toContain("0 replica UNASSIGNED n1 copy_missing");
  });

  it("causes a warning at index creation if too few nodes have that engine", () => {
    const [warning] = newIndexWarnings(mixed().state, indexCreate("logs", { numberOfReplicas: 2 }));
    expect(warning).toMatch(/only 2 data nodes .*needs nodes with engine sqlite-1/);
  });

  // `StateFixture` checks after each command that no index has a copy on another kind of node.
  it("matches the engine of every node that holds one of its shards, after random commands", () => {
    const kinds = new Set<string | undefined>();
    let rejectedCount = 0;
    for (let seed = 1; seed <= 60; seed += 1) {
      const random = createRandom(seed);
      const cluster = mixed();
      cluster.isThorough = seed <= 5;
      for (let step = 0; step < 60; step += 1) {
        const { result } = cluster.apply(randomCommand(cluster, (count) => random.below(count)));
        if (JSON.stringify(result).includes(rule)) rejectedCount += 1;
        kinds.add(cluster.state.indices.get("logs")?.engineKind);
      }
      const decoded = stateFromItems(itemsOf(cluster.state));
      expect(decoded.ok && clusterHealth(decoded.state)).toEqual(clusterHealth(cluster.state));
    }
    expect(kinds).toEqual(new Set([undefined, "sqlite-1", "other-1"]));
    expect(rejectedCount).toBeGreaterThan(50);
  });
});

describe("creating an index when only some nodes report a storage engine", () => {
  it("defaults to one replica if those nodes are in a fallback data tier", () => {
    const cluster = new StateFixture();
    cluster.ok({ kind: "cluster.init", clusterUuid: "c", clusterName: "c", featureVersion: 18 });
    cluster.ok(nodeRegister("go", { capabilities: [] }));
    const attributes = { ...nodeRegister("").attributes, storageTier: "warm" };
    for (const nodeId of ["e1", "e2"]) cluster.ok(nodeRegister(nodeId, { ...sqlite, attributes }));
    const custom = { "index.routing.allocation.include._tier_preference": "hot,warm" };
    const index = indexCreate("logs", { custom, numberOfReplicas: 1 });
    expect(engineKindFor(cluster.state, index)).toBe("sqlite-1");
    expect(defaultReplicas(cluster.state, index.settings)).toEqual({ count: 1, warnings: [] });
    expect(newIndexWarnings(cluster.state, index)).toEqual([]);
  });

  it("fails if all those nodes hold a dangling index of the same name", () => {
    const { state } = mixed();
    const withOldFiles = (...nodeIds: string[]): typeof state => {
      const dangling = [{ indexName: "logs", indexUuid: "old", shard: 0 }];
      let { nodes } = state;
      for (const node of state.nodes.values()) {
        if (nodeIds.includes(node.nodeId)) nodes = nodes.set(node.nodeId, { ...node, dangling });
      }
      return { ...state, nodes };
    };
    expect(() => {
      requireNodeWithoutOldFiles(withOldFiles("e1", "e2"), indexCreate("logs"));
    }).toThrow("no data node can take its shards");
    expect(newIndexWarnings(withOldFiles("n1", "n2"), indexCreate("logs"))).toEqual([]);
  });
});

function randomCommand(cluster: StateFixture, below: (count: number) => number): Command {
  const nodeId = ["n1", "n2", "e1", "e2"][below(4)] ?? "n1";
  const choice = below(20);
  if (choice < 2) return nodeRegister(nodeId, [{}, sqlite, { engineKind: "other-1" }][below(3)]);
  if (choice === 2) return { kind: "node.unregister", nodeId };
  const index = cluster.state.indices.get("logs");
  if (index === undefined) {
    const [uuid] = cluster.state.tombstones.sortedKeys();
    if (uuid !== undefined && choice > 10) {
      return { kind: "index.undelete", uuid, withoutAliases: false };
    }
    return indexCreate("logs", { numberOfShards: 2, numberOfReplicas: 1 });
  }
  if (choice === 3) return { kind: "index.delete", name: "logs" };
  const number = below(2);
  const { copies, primaryTerm } = cluster.shard("logs", number);
  const { slot, role, state, allocationId } = cluster.copy(
    "logs",
    copies[below(copies.length)]?.slot ?? 0,
    number,
  );
  if (state === "INITIALIZING") {
    const item = { ...cluster.ref("logs", number), allocationId, primaryTerm };
    return { kind: "shard.started", items: [item] };
  }
  const place = { slot, nodeId, allocationId: cluster.freshId() };
  const source = role === "primary" ? "empty" : "peer";
  const decisions: PartialAssignment[] = [
    { action: "resume", slot },
    { action: "emptyPrimary", ...place, acceptDataLoss: true },
    { action: "stalePrimary", ...place, acceptDataLoss: true },
  ];
  const usual: PartialAssignment =
    state === "STARTED" ? { action: "relocate", ...place } : { action: "assign", ...place, source };
  return cluster.assignCommand("logs", decisions[below(8)] ?? usual, number);
}
