/** Creating, deleting and changing indices, with their copies and tombstones. */
import { describe, expect, it } from "vitest";
import { apply, type Command } from "../../../../src/master/state/commands.js";
import { limits } from "../../../../src/common/model/limits.js";
import type { IndexSettingsPatch } from "../../../../src/master/state/commands/indices.js";
import { indexCreate, indexSettings, nodeOffline } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

describe("creating an index", () => {
  it("adds all its shard copies as unassigned", () => {
    const cluster = new StateFixture();
    const result = cluster.ok(indexCreate("logs", { numberOfShards: 2, numberOfReplicas: 1 }));
    const index = cluster.index("logs");
    expect(index).toMatchObject({ uuid: result.indexUuid, version: 1, state: "open" });
    expect(index.shards.map((shard) => shard.number)).toEqual([0, 1]);
    expect(cluster.shard("logs", 1)).toMatchObject({
      version: 1,
      primaryTerm: 0,
      inSync: [],
      everStarted: false,
      superseded: [],
    });
    expect(cluster.copies("logs", 1)).toEqual([
      "0 primary UNASSIGNED  index_created",
      "1 replica UNASSIGNED  index_created",
    ]);
  });

  it("emits a single cluster state change for the index and all its shards", () => {
    const cluster = new StateFixture();
    const { changes } = cluster.apply(indexCreate("logs", { numberOfShards: 3 }));
    expect(changes).toEqual([
      { kind: "index", name: "logs", before: undefined, after: cluster.index("logs") },
    ]);
  });

  it("fails if its name is in use, or if one of its aliases is the name of another index", () => {
    const cluster = new StateFixture();
    cluster.ok(indexCreate("logs", {}, { aliases: { current: "" } }));
    cluster.rejects(indexCreate("logs"), "index_already_exists");
    cluster.rejects(indexCreate("current"), "invalid_argument");
    cluster.rejects(indexCreate("more", {}, { aliases: { logs: "" } }), "invalid_argument");
    cluster.ok(indexCreate("more", {}, { aliases: { current: "filter" } }));
    cluster.ok({ kind: "index.delete", name: "logs" });
    expect(cluster.rejects(indexCreate("current"), "invalid_argument").message).toContain("more");
    cluster.ok({ kind: "index.delete", name: "more" });
    cluster.ok(indexCreate("current"));
  });

  it("fails if it would exceed the cluster's limit on shard copies", () => {
    const cluster = new StateFixture();
    cluster.ok(indexCreate("one", { numberOfShards: 100, numberOfReplicas: 32 }));
    const one = cluster.index("one");
    let { indices } = cluster.state;
    const fits = Math.floor(limits.shardCopiesCountMax / (100 * 33));
    for (let n = 1; n < fits; n += 1) indices = indices.set(`x${String(n)}`, { ...one });
    const state = { ...cluster.state, indices };
    const create = indexCreate("two", { numberOfShards: 100, numberOfReplicas: 32 });
    const { result } = apply(state, create, { nowMs: 1, uuid: "u", epoch: 1 });
    expect(result).toMatchObject({
      ok: false,
      code: "limit_exceeded",
      details: { count: (fits + 1) * 3_300, limit: limits.shardCopiesCountMax },
    });
    const small = apply(state, indexCreate("two"), { nowMs: 1, uuid: "u", epoch: 1 });
    expect(small.result.ok).toBe(true);
  });
});

describe("deleting an index", () => {
  it("leaves no index tombstone if none of its shards was ever assigned to a node", () => {
    const cluster = new StateFixture();
    cluster.ok(indexCreate("logs"));
    cluster.ok({ kind: "index.delete", name: "logs" });
    expect(cluster.state.indices.size).toBe(0);
    expect(cluster.state.tombstones.size).toBe(0);
  });

  it("leaves a tombstone that lists every node that may still have files of the index", () => {
    const cluster = StateFixture.withNodes(4);
    cluster.startedIndex("logs", 1, 2);
    cluster.ok(nodeOffline("n2"));
    cluster.assign("logs", 1, "n3", 1);
    const { uuid } = cluster.index("logs");
    cluster.ok({ kind: "index.delete", name: "logs" });
    expect(cluster.state.tombstones.get(uuid)).toEqual({
      indexUuid: uuid,
      indexName: "logs",
      deletedAtMs: cluster.nowMs,
      holders: { n1: [0, 1], n2: [0, 1], n3: [1] },
    });
  });

  it("fails with the index name in the error if the index does not exist", () => {
    const cluster = new StateFixture();
    const { message } = cluster.rejects({ kind: "index.delete", name: "logs" }, "index_not_found");
    expect(message).toBe("index not found: logs");
  });

  it("fails if the index's UUID or version differs from the one that the caller expects", () => {
    const cluster = new StateFixture();
    cluster.ok(indexCreate("logs"));
    const { uuid } = cluster.index("logs");
    const command = { kind: "index.delete", name: "logs" } as const;
    const conflict = cluster.rejects({ ...command, expectedVersion: 7 }, "version_conflict");
    expect(conflict.details).toEqual({ index: "logs", currentVersion: 1, currentUuid: uuid });
    cluster.rejects({ ...command, expectedUuid: "another" }, "version_conflict");
    cluster.ok({ ...command, expectedVersion: 1, expectedUuid: uuid });
  });

  it("drops the oldest index tombstone if the maximum number of tombstones is stored", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.startedIndex("first", 0);
    cluster.startedIndex("second", 0);
    cluster.ok({ kind: "index.delete", name: "first" });
    const [oldest] = cluster.state.tombstones.values();
    let { tombstones } = cluster.state;
    for (let n = 1; n < limits.tombstonesCountMax; n += 1) {
      const indexUuid = `t${String(n)}`;
      const deletedAtMs = cluster.nowMs + 1;
      tombstones = tombstones.set(indexUuid, {
        indexUuid,
        indexName: "x",
        deletedAtMs,
        holders: { n1: [0] },
      });
    }
    const full = { ...cluster.state, tombstones };
    const command = { kind: "index.delete", name: "second" } as const;
    const context = { nowMs: cluster.nowMs, uuid: "u", epoch: 1 };
    const after = apply(full, command, context).state.tombstones;
    expect(after.size).toBe(limits.tombstonesCountMax);
    expect(after.has(oldest?.indexUuid ?? "")).toBe(false);
  });
});

describe("updating the settings of an index", () => {
  const change = (patch: IndexSettingsPatch) =>
    ({ kind: "index.settings", name: "logs", patch }) as const;

  it("changes only the index metadata, not the shards", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.startedIndex("logs", 0);
    const shard = cluster.shard("logs");
    const { changes } = cluster.apply(
      change({ refreshInterval: "5s", delayedTimeoutMs: 0, custom: { "index.a": "1" } }),
    );
    expect(changes.map((each) => each.kind)).toEqual(["index"]);
    expect(cluster.index("logs")).toMatchObject({
      version: cluster.state.version,
      settings: { refreshInterval: "5s", delayedTimeoutMs: 0, custom: { "index.a": "1" } },
    });
    expect(cluster.shard("logs")).toBe(shard);
    cluster.ok(change({ custom: { "index.a": null } }));
    expect(cluster.index("logs").settings.custom).toEqual({});
  });

  it("changes nothing if the values are already set", () => {
    const cluster = new StateFixture();
    cluster.ok(indexCreate("logs"));
    cluster.unchanged(change({}));
    const { numberOfReplicas, refreshInterval, compression, tiering } = indexSettings();
    cluster.unchanged(change({ numberOfReplicas, refreshInterval, compression, tiering }));
  });

  it("fails for an unknown index, a version conflict, or too many settings", () => {
    const cluster = new StateFixture();
    cluster.rejects(change({ refreshInterval: "5s" }), "index_not_found");
    cluster.ok(indexCreate("logs"));
    cluster.rejects({ ...change({}), expectedVersion: 9 }, "version_conflict");
    cluster.ok({ ...change({ refreshInterval: "2s" }), expectedVersion: 1 });
    cluster.rejects(
      { ...change({ refreshInterval: "3s" }), expectedVersion: 1 },
      "version_conflict",
    );
    const many = (prefix: string): Record<string, string> =>
      Object.fromEntries(Array.from({ length: 600 }, (_, n) => [`${prefix}${String(n)}`, "x"]));
    cluster.ok(change({ custom: many("a") }));
    cluster.rejects(change({ custom: many("b") }), "limit_exceeded");
  });

  it("adds unassigned replicas if the number of replicas increases", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.startedIndex("logs", 0, 2);
    const { changes } = cluster.apply(change({ numberOfReplicas: 2 }));
    expect(changes.map((each) => each.kind)).toEqual(["index", "shard", "shard"]);
    expect(cluster.copies("logs", 1)).toEqual([
      "0 primary STARTED n1",
      "1 replica UNASSIGNED  replica_added",
      "2 replica UNASSIGNED  replica_added",
    ]);
  });

  it("removes surplus replicas in this order: unassigned, initializing, started", () => {
    const cluster = StateFixture.withNodes(4);
    cluster.startedIndex("logs", 2);
    cluster.ok(change({ numberOfReplicas: 4 }));
    cluster.assign("logs", 3, "n4");
    cluster.ok(change({ numberOfReplicas: 3 }));
    expect(cluster.copies("logs").at(-1)).toBe("3 replica INITIALIZING n4");
    cluster.ok(change({ numberOfReplicas: 2 }));
    expect(cluster.copies("logs").at(-1)).toBe("2 replica STARTED n3");
    const removed = cluster.copy("logs", 2);
    cluster.ok(change({ numberOfReplicas: 1 }));
    expect(cluster.copies("logs")).toEqual(["0 primary STARTED n1", "1 replica STARTED n2"]);
    const shard = cluster.shard("logs");
    expect(shard.superseded).toContainEqual({ nodeId: "n3", allocationId: removed.allocationId });
    expect(shard.superseded.map((copy) => copy.nodeId)).toEqual(["n4", "n3"]);
    expect(shard.inSync).not.toContain(removed.allocationId);
    expect(shard.inSync).toHaveLength(2);
  });

  it("keeps the current primary, not the original one, if the number of replicas drops to 0", () => {
    const cluster = StateFixture.withNodes(2);
    cluster.startedIndex("logs", 1);
    cluster.ok(cluster.assignCommand("logs", { action: "swapPrimary", slot: 1 }));
    cluster.ok(change({ numberOfReplicas: 0 }));
    expect(cluster.copies("logs")).toEqual(["1 primary STARTED n2"]);
  });

  it("cancels a replica's relocation if a lower replica count removes that replica", () => {
    const cluster = StateFixture.withNodes(3);
    cluster.startedIndex("logs", 1);
    const move = { action: "relocate", slot: 1, nodeId: "n3", allocationId: "moved" } as const;
    cluster.ok(cluster.assignCommand("logs", move));
    cluster.ok(change({ numberOfReplicas: 0 }));
    expect(cluster.copies("logs")).toEqual(["0 primary STARTED n1"]);
    expect(cluster.shard("logs").superseded.map((copy) => copy.nodeId)).toEqual(["n3", "n2"]);
  });

  it("does not count a relocation target as a replica when it adds replicas", () => {
    const cluster = StateFixture.withNodes(3);
    cluster.startedIndex("logs", 1);
    const move = { action: "relocate", slot: 0, nodeId: "n3", allocationId: "moved" } as const;
    cluster.ok(cluster.assignCommand("logs", move));
    cluster.ok(change({ numberOfReplicas: 2 }));
    expect(cluster.copies("logs")).toEqual([
      "0 primary RELOCATING n1",
      "1 replica STARTED n2",
      "2 replica INITIALIZING n3",
      "3 replica UNASSIGNED  replica_added",
    ]);
  });
});

describe("closing or opening an index", () => {
  const set = (state: "open" | "closed"): Command => ({ kind: "index.state", name: "logs", state });

  it("leaves its shard copies unchanged", () => {
    const cluster = StateFixture.withNodes(2);
    cluster.startedIndex("logs", 1);
    const copies = cluster.copies("logs");
    const { shards } = cluster.index("logs");
    const { version } = cluster.state;
    cluster.unchanged(set("open"));
    const { changes } = cluster.apply(set("closed"));
    expect(changes.map((change) => change.kind)).toEqual(["index"]);
    expect(cluster.index("logs")).toMatchObject({ state: "closed", version: version + 1, shards });
    cluster.unchanged(set("closed"));
    expect(cluster.copies("logs")).toEqual(copies);
    cluster.ok(set("open"));
    expect(cluster.index("logs")).toMatchObject({ state: "open", version: version + 2 });
  });

  it("a closed index still fails over and recovers its shards", () => {
    const cluster = StateFixture.withNodes(3);
    cluster.startedIndex("logs", 1);
    cluster.ok(set("closed"));
    cluster.ok(nodeOffline("n1"));
    expect(cluster.copies("logs")[1]).toBe("1 primary STARTED n2");
    cluster.assign("logs", 0, "n3");
    cluster.start("logs", 0);
    cluster.ok({ kind: "index.settings", name: "logs", patch: { numberOfReplicas: 0 } });
    expect(cluster.copies("logs")).toEqual(["1 primary STARTED n2"]);
    expect(cluster.index("logs").state).toBe("closed");
    cluster.ok({ kind: "index.delete", name: "logs" });
  });

  it("fails if the index is unknown, or its UUID or version is not the expected one", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.rejects(set("closed"), "index_not_found");
    cluster.ok(indexCreate("logs"));
    const { uuid, version } = cluster.index("logs");
    cluster.rejects({ ...set("closed"), expectedUuid: "x" } as Command, "version_conflict");
    cluster.rejects({ ...set("closed"), expectedVersion: 99 } as Command, "version_conflict");
    const expected = { expectedUuid: uuid, expectedVersion: version };
    cluster.ok({ ...set("closed"), ...expected });
  });
});
