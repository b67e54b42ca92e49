/** Indices made of shards that data nodes hold already: never created, only resumed. */
import { describe, expect, it } from "vitest";

import {
  indexAdopt,
  indexCreate,
  indexSettings,
  nodeOffline,
  nodeRegister,
} from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

/** Two nodes that know shards by name only, and a capable one. */
function begin(): StateFixture {
  const cluster = new StateFixture();
  cluster.upgrade();
  for (const nodeId of ["g1", "g2"]) cluster.ok(nodeRegister(nodeId, { capabilities: [] }));
  cluster.ok(nodeRegister("n1"));
  return cluster;
}

describe("importing a dangling index", () => {
  it("reserves each primary for the node that has the shard's files", () => {
    const cluster = begin();
    const { indexUuid } = cluster.ok(indexAdopt("logs", ["g2", "g1"], { state: "closed" }));
    expect(indexUuid).toBe("uuid-logs");
    expect(cluster.index("logs")).toMatchObject({
      uuid: "uuid-logs",
      state: "closed",
      createdAtMs: 500,
      version: cluster.state.version,
    });
    expect(cluster.copies("logs", 0)).toEqual(["0 primary UNASSIGNED g2 index_adopted"]);
    expect(cluster.copies("logs", 1)).toEqual(["0 primary UNASSIGNED g1 index_adopted"]);
  });

  it("lets a primary start only from its existing files, never as an empty copy", () => {
    const cluster = begin();
    const shards = [{ nodeId: "n1", allocationId: "a", primaryTerm: 7 }];
    cluster.ok(indexAdopt("logs", ["n1"], { shards }));
    const empty = { action: "assign", slot: 0, nodeId: "g1", allocationId: "b" } as const;
    const { message } = cluster.rejects(
      cluster.assignCommand("logs", { ...empty, source: "empty" }),
      "wrong_state",
    );
    expect(message).toContain("held documents, so it can only be resumed");
    cluster.ok(cluster.assignCommand("logs", { action: "resume", slot: 0 }));
    expect(cluster.copies("logs")).toEqual(["0 primary STARTED n1"]);
    expect(cluster.shard("logs").primaryTerm).toBe(8);
  });

  it("succeeds even if the node with the primary's files is offline", () => {
    const cluster = begin();
    cluster.ok(nodeOffline("g1"));
    const settings = indexSettings({ numberOfReplicas: 1 });
    cluster.ok(indexAdopt("logs", ["g1"], { settings }));
    expect(cluster.copies("logs")).toEqual([
      "0 primary UNASSIGNED g1 index_adopted",
      "1 replica UNASSIGNED  index_created",
    ]);
  });

  it("fails if the request does not fit the cluster's indices and nodes", () => {
    const cluster = begin();
    cluster.ok(indexCreate("books"));
    const { uuid } = cluster.index("books");
    cluster.rejects(indexAdopt("books", ["g1"]), "index_already_exists");
    cluster.rejects(indexAdopt("logs", ["g1"], { uuid }), "wrong_state");
    cluster.rejects(indexAdopt("logs", ["g9"]), "node_not_found");
    cluster.ok(nodeRegister("c1", { nodeType: "coordination" }));
    cluster.rejects(indexAdopt("logs", ["c1"]), "wrong_state");
    const [place] = indexAdopt("logs", ["g1"]).shards;
    const shards = place === undefined ? [] : [place, place];
    const { message } = cluster.rejects(indexAdopt("logs", ["g1"], { shards }), "invalid_argument");
    expect(message).toContain("2 locations for 1 shard");
  });

  it("rejects the files of an index that was deleted in this cluster", () => {
    const cluster = begin();
    cluster.ok(indexAdopt("logs", ["g1"]));
    cluster.ok({ kind: "index.delete", name: "logs" });
    const same = cluster.rejects(indexAdopt("logs", ["g1"]), "wrong_state");
    expect(same.message).toContain("index [logs/uuid-logs] was deleted here");
    const other = cluster.rejects(indexAdopt("logs", ["g1"], { uuid: "other" }), "wrong_state");
    expect(other.message).toContain(
      "shard [logs][0]: the files of node [g1] belong to an index of this name",
    );
    cluster.ok(indexAdopt("logs", ["g2"], { uuid: "other" }));
  });
});
