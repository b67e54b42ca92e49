import { describe, expect, it } from "vitest";

import type { Command } from "../../../../src/master/state/commands.js";
import { clusterHealth } from "../../../../src/master/state/health.js";
import { itemsOf, stateFromItems } from "../../../../src/master/state/encoding/items.js";
import { featureVersionMax } from "../../../../src/master/state/versions.js";
import {
  aliasAdd,
  indexAliases,
  indexCreate,
  nodeOffline,
} from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

const remove: Command = { kind: "index.delete", name: "logs" };

function undelete(uuid: string, withoutAliases = false): Command {
  return { kind: "index.undelete", uuid, withoutAliases };
}

function withLogs(featureVersion = featureVersionMax): StateFixture {
  const cluster = StateFixture.withNodes(3);
  cluster.ok({ kind: "cluster.init", clusterUuid: "c", clusterName: "c", featureVersion });
  cluster.startedIndex("logs", 1);
  cluster.ok(indexAliases(aliasAdd("logs", "all", { isWriteIndex: true })));
  return cluster;
}

describe("a deleted index", () => {
  it("can be restored unchanged, even after the cluster state was reloaded from storage", () => {
    const first = withLogs();
    const { shards, version, ...metadata } = first.index("logs");
    first.ok(remove);
    expect([first.state.indices.size, clusterHealth(first.state).totalShards]).toEqual([0, 0]);
    const stored = stateFromItems(itemsOf(first.state));
    if (!stored.ok) throw new Error(stored.problem);
    const cluster = StateFixture.from(stored.state);
    cluster.ok(undelete(metadata.uuid));
    expect(cluster.index("logs")).toEqual({
      ...metadata,
      version: version + 2,
      shards: shards.map((shard) => ({ ...shard, version: version + 2 })),
    });
    expect(cluster.state.tombstones.size).toBe(0);
    cluster.rejects(undelete(metadata.uuid), "index_not_found");
  });

  it("cannot be restored once it is purged, even while nodes still have its files", () => {
    const cluster = withLogs();
    const { indexUuid } = cluster.ok(remove);
    cluster.ok({ kind: "index.purge", uuids: [indexUuid, "unknown"] });
    cluster.unchanged({ kind: "index.purge", uuids: [indexUuid] });
    cluster.rejects(undelete(indexUuid), "index_not_found");
    expect(cluster.state.tombstones.get(indexUuid)?.holders).toEqual({ n1: [0], n2: [0] });
  });

  it("is not restorable if it was deleted during a rolling upgrade or with the setting keep_deleted_for at 0", () => {
    const disabled = withLogs();
    disabled.ok({ kind: "cluster.settings", changes: { "cluster.indices.keep_deleted_for": "0" } });
    for (const cluster of [withLogs(9), disabled]) {
      const { indexUuid } = cluster.ok(remove);
      expect(cluster.state.tombstones.get(indexUuid)).not.toHaveProperty("kept");
    }
  });

  it("can be restored if it was deleted by a remove_index alias action", () => {
    const cluster = withLogs();
    const { uuid } = cluster.index("logs");
    cluster.ok(indexAliases({ action: "removeIndex", indexName: "logs" }));
    cluster.ok(undelete(uuid));
  });

  it.each([
    [
      "its replica promoted if the primary's node went offline after the deletion",
      ["n1"],
      ["0 replica UNASSIGNED n1 node_left", "1 primary STARTED n2"],
    ],
    [
      "its only replica unassigned if that replica's node went offline after the deletion",
      ["n2"],
      ["0 primary STARTED n1", "1 replica UNASSIGNED n2 node_left"],
    ],
    [
      "no active copy if the replica's node and then the primary's node went offline",
      ["n2", "n1"],
      ["0 primary UNASSIGNED n1 node_left", "1 replica UNASSIGNED n2 node_left"],
    ],
    [
      "no active copy if the primary's node and then the replica's node went offline",
      ["n1", "n2"],
      ["0 replica UNASSIGNED n1 node_left", "1 primary UNASSIGNED n2 node_left"],
    ],
  ])("is restored with %s", (_label, lost, copies) => {
    const cluster = withLogs();
    const { indexUuid } = cluster.ok(remove);
    for (const nodeId of lost) cluster.ok(nodeOffline(nodeId));
    cluster.ok(undelete(indexUuid));
    expect(cluster.copies("logs")).toEqual(copies);
    expect(cluster.shard("logs").inSync).toHaveLength(1);
  });

  it("is restored with its replica as primary if the primary's node has left the cluster", () => {
    const cluster = withLogs();
    const { allocationId } = cluster.copy("logs", 1);
    const { indexUuid } = cluster.ok(remove);
    cluster.ok({ kind: "node.unregister", nodeId: "n1" });
    cluster.ok(nodeOffline("n2"));
    cluster.ok(undelete(indexUuid));
    expect(cluster.shard("logs").inSync).toEqual([allocationId]);
    expect(cluster.copies("logs")).toContain("1 primary UNASSIGNED n2 node_left");
  });

  it("is restored without the relocation that was running at its deletion", () => {
    const cluster = withLogs();
    const move = { action: "relocate", slot: 0, nodeId: "n3", allocationId: "target" } as const;
    cluster.ok(cluster.assignCommand("logs", move));
    cluster.ok(undelete(cluster.ok(remove).indexUuid));
    expect(cluster.copies("logs")).toEqual(["0 primary STARTED n1", "1 replica STARTED n2"]);
    expect(cluster.shard("logs").superseded).toEqual([{ nodeId: "n3", allocationId: "target" }]);
  });

  it("cannot be restored while another index of the same name is on disk", () => {
    const cluster = withLogs();
    const first = cluster.ok(remove).indexUuid;
    cluster.startedIndex("logs", 0);
    const { message } = cluster.rejects(undelete(first), "index_already_exists");
    expect(message).toContain("first delete and purge this one");
    const second = cluster.ok(remove).indexUuid;
    expect(cluster.rejects(undelete(first), "wrong_state").message).toContain(second);
    cluster.ok({ kind: "index.purge", uuids: [second] });
    expect(cluster.rejects(undelete(first), "wrong_state").message).toContain("try again");
    const cleaned = { epoch: 1, nodeId: "n1", superseded: [], tombstones: [second] };
    cluster.ok({ kind: "shard.cleaned", ...cleaned });
    cluster.ok(undelete(first));
  });

  it.each([
    ["is now the name of an index", indexCreate("all"), "invalid_argument"],
    [
      "now has another write index",
      indexAliases(aliasAdd("next", "all", { isWriteIndex: true })),
      "wrong_state",
    ],
  ] as const)("can be restored only without aliases if its alias %s", (_, conflict, code) => {
    const cluster = withLogs();
    const { indexUuid } = cluster.ok(remove);
    cluster.ok(indexCreate("next"));
    cluster.ok(conflict);
    const { message } = cluster.rejects(undelete(indexUuid), code);
    expect(message).toContain("without its aliases");
    cluster.ok(undelete(indexUuid, true));
    expect(cluster.index("logs").aliases).toEqual({});
  });
});

describe("the setting index.blocks.delete", () => {
  const block = (value: string): Command => ({
    kind: "index.settings",
    name: "logs",
    patch: { custom: { "index.blocks.delete": value } },
  });

  it("blocks deleting the index, directly or by a remove_index alias action", () => {
    const cluster = withLogs();
    cluster.ok(block("true"));
    for (const command of [remove, indexAliases({ action: "removeIndex", indexName: "logs" })]) {
      const { message } = cluster.rejects(command, "wrong_state");
      expect(message).toContain("index settings logs index.blocks.delete=false");
    }
    cluster.ok(block("false"));
    cluster.ok(remove);
  });

  it("has no effect until the cluster has finished upgrading to a release that supports it", () => {
    const cluster = withLogs(9);
    cluster.ok(block("true"));
    cluster.ok(remove);
  });
});
