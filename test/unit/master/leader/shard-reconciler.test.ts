/** Every rule of what may be created, deleted, adopted or called missing, valid beside invalid. */
import { describe, expect, it } from "vitest";
import {
  danglingOf,
  shardDispositionOf,
  isTombstoneDone,
} from "../../../../src/master/leader/requests/keep-or-delete.js";
import { reconcileShard } from "../../../../src/master/leader/requests/shard-reconciler.js";
import { nodeOffline } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";
import {
  createIndex,
  goCluster,
  nodeContextOf,
  shardReport,
  reportedCopy,
  createIndexOn,
} from "../../../support/data-nodes/report-builders.js";

describe("a shard copy that is missing from its assigned node", () => {
  it("is created empty if it is a new primary", () => {
    const cluster = StateFixture.withNodes(1);
    createIndex(cluster, "logs");
    const allocationId = cluster.assign("logs", 0, "n1");
    const { shardRequest } = reconcileShard(nodeContextOf(cluster, "n1", []), "logs/0");
    expect(shardRequest).toMatchObject({
      kind: "create",
      source: "empty",
      primary: true,
      allocationId,
    });
  });

  it("is recovered from the primary if the missing copy is a replica", () => {
    const cluster = StateFixture.withNodes(2);
    createIndex(cluster, "logs", { numberOfReplicas: 1 });
    cluster.assign("logs", 0, "n1");
    cluster.start("logs", 0);
    cluster.assign("logs", 1, "n2");
    const { shardRequest } = reconcileShard(nodeContextOf(cluster, "n2", []), "logs/0");
    expect(shardRequest).toMatchObject({
      kind: "create",
      source: "peer",
      from: { nodeId: "n1", address: "10.0.0.1:9303", inSync: true },
    });
  });

  it("is marked as failed, not recreated, if it had already started", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.startedIndex("logs", 0);
    const { shardRequest, failed } = reconcileShard(nodeContextOf(cluster, "n1", []), "logs/0");
    expect(shardRequest).toBeUndefined();
    expect(failed).toMatchObject({ reason: "copy_missing" });
  });

  it("causes no action if the node's report predates the shard's last change", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.startedIndex("logs", 0);
    const found = reconcileShard(nodeContextOf(cluster, "n1", [], { versionsBehind: 1 }), "logs/0");
    expect(found).toEqual({ stale: true });
  });

  it("is marked as failed if it was in sync before the node went offline", () => {
    const cluster = goCluster(1);
    createIndexOn(cluster, "logs", "g1");
    cluster.ok(nodeOffline("g1"));
    const away = reconcileShard(nodeContextOf(cluster, "g1", []), "logs/0");
    expect(away).toEqual({});
    cluster.ok(nodeOffline("g1", { status: "healthy", reason: "" }));
    const back = reconcileShard(nodeContextOf(cluster, "g1", []), "logs/0");
    expect(back.shardRequest).toBeUndefined();
    expect(back.failed).toMatchObject({ reason: "copy_missing" });
    const found = reconcileShard(nodeContextOf(cluster, "g1", [shardReport("logs", 0)]), "logs/0");
    expect(found).toEqual({});
  });

  it.each([
    { disk: "empty", slots: [], isMissing: true },
    { disk: "outdated", slots: [0], isMissing: true },
    { disk: "current", slots: [1], isMissing: false },
  ])("is looked for on a disk that is $disk, although an earlier slot names its node", (given) => {
    const cluster = StateFixture.withNodes(2);
    cluster.startedIndex("logs", 1);
    const healthy = { status: "healthy", reason: "" } as const;
    for (const nodeId of ["n1", "n2"]) cluster.ok(nodeOffline(nodeId));
    cluster.ok(nodeOffline("n1", healthy));
    const forced = { slot: 1, nodeId: "n1", allocationId: "forced", acceptDataLoss: true } as const;
    cluster.ok(cluster.assignCommand("logs", { action: "stalePrimary", ...forced }));
    cluster.start("logs", 1);
    const reports = given.slots.map((slot) => reportedCopy(cluster, "logs", slot));
    cluster.ok(nodeOffline("n1"));
    cluster.ok(nodeOffline("n1", healthy));
    expect(cluster.shard("logs").copies.map(({ nodeId }) => nodeId)).toEqual(["n1", "n1"]);
    const { failed } = reconcileShard(nodeContextOf(cluster, "n1", reports), "logs/0");
    expect(failed?.allocationId).toBe(given.isMissing ? "forced" : undefined);
  });

  it.each([[[]], [[1]], [[2]]])("is found beside the failed copies %j on its node", (slots) => {
    const cluster = StateFixture.withNodes(3);
    cluster.upgrade();
    cluster.startedIndex("logs", 2);
    const healthy = { status: "healthy", reason: "" } as const;
    for (const nodeId of ["n2", "n3"]) cluster.ok(nodeOffline(nodeId));
    cluster.ok(nodeOffline("n2", healthy));
    cluster.assign("logs", 2, "n2");
    cluster.start("logs", 2);
    for (const nodeId of ["n1", "n2"]) cluster.ok(nodeOffline(nodeId));
    cluster.ok(nodeOffline("n2", healthy));
    const reports = slots.map((slot) => {
      return { ...reportedCopy(cluster, "logs", slot), failure: "corrupt" };
    });
    for (let round = 0; round < 2; round += 1) {
      const { failed } = reconcileShard(nodeContextOf(cluster, "n2", reports), "logs/0");
      if (failed) cluster.ok({ kind: "shard.failed", epoch: cluster.epoch, items: [failed] });
    }
    const missing = { nodeId: "n2", reason: "copy_missing" };
    expect(cluster.shard("logs").copies).toMatchObject([{ nodeId: "n1" }, missing, missing]);
  });
});

describe("the shard reconciler", () => {
  it.each([{ indexVersion: 3 }, { failure: "its primary is gone" }])(
    "does not wait for an in-sync copy whose recovery cannot end: %j",
    (fields) => {
      const cluster = StateFixture.withNodes(1);
      cluster.startedIndex("logs", 0);
      const { allocationId } = cluster.shard("logs").copies[0] ?? expect.unreachable();
      cluster.ok(nodeOffline("n1"));
      cluster.ok(nodeOffline("n1", { status: "healthy", reason: "" }));
      const names = { ...cluster.ref("logs"), allocationId };
      const entry = shardReport("logs", 0, { ...names, phase: "initializing", ...fields });
      const { failed } = reconcileShard(nodeContextOf(cluster, "n1", [entry]), "logs/0");
      expect(failed).toMatchObject({ reason: "copy_missing" });
    },
  );

  it("marks a copy on a legacy Go node as started only after the node confirms creating it", () => {
    const cluster = goCluster(1);
    createIndex(cluster, "logs");
    const allocationId = cluster.assign("logs", 0, "g1");
    const acknowledged = shardReport("logs", 0, { allocationId });
    const known = reconcileShard(nodeContextOf(cluster, "g1", [acknowledged]), "logs/0");
    expect(known.started).toMatchObject({ allocationId, primaryTerm: 0 });
    const unknown = reconcileShard(
      nodeContextOf(cluster, "g1", [shardReport("logs", 0)]),
      "logs/0",
    );
    expect(unknown.started).toBeUndefined();
  });

  it("does not mistake a node's leftover files for a newly assigned shard copy", () => {
    const cluster = goCluster(1);
    createIndex(cluster, "logs");
    cluster.assign("logs", 0, "g1");
    const shards = [shardReport("logs", 0)];
    const picture = nodeContextOf(cluster, "g1", shards, { requestedIds: [] });
    expect(reconcileShard(picture, "logs/0")).toEqual({});
    const dangling = danglingOf(picture, shards);
    expect(dangling).toHaveLength(1);
    cluster.ok({ kind: "node.dangling", epoch: 1, nodeId: "g1", dangling });
    const listed = nodeContextOf(cluster, "g1", shards, { requestedIds: [] });
    expect(reconcileShard(listed, "logs/0")).toMatchObject({
      failed: { reason: "allocation_failed" },
    });
    expect(danglingOf(listed, shards)).toHaveLength(1);
  });

  it("repeats a replica's recovery if it finished under an outdated primary term", () => {
    const cluster = StateFixture.withNodes(2);
    createIndex(cluster, "logs", { numberOfReplicas: 1 });
    cluster.assign("logs", 0, "n1");
    cluster.start("logs", 0);
    const allocationId = cluster.assign("logs", 1, "n2");
    const ready = reportedCopy(cluster, "logs", 1, { phase: "started" });
    const picture = nodeContextOf(cluster, "n2", [ready]);
    expect(reconcileShard(picture, "logs/0").started).toMatchObject({ allocationId });
    const older = nodeContextOf(cluster, "n2", [{ ...ready, primaryTerm: 0 }]);
    const again = reconcileShard(older, "logs/0");
    expect(again.started).toBeUndefined();
    expect(again.shardRequest).toMatchObject({ kind: "create", source: "peer" });
  });

  it("requests a recovery if a node holds its assigned shard under an old allocation ID", () => {
    const cluster = StateFixture.withNodes(3);
    cluster.startedIndex("logs", 2);
    cluster.ok(nodeOffline("n1"));
    const left = reportedCopy(cluster, "logs", 1);
    cluster.ok(nodeOffline("n2"));
    cluster.ok(nodeOffline("n2", { status: "healthy", reason: "" }));
    const allocationId = cluster.assign("logs", 0, "n2");
    expect(cluster.copy("logs", 1)).toMatchObject({ state: "UNASSIGNED", nodeId: "n2" });
    const term = cluster.shard("logs").primaryTerm;
    const found = reconcileShard(
      nodeContextOf(cluster, "n2", [{ ...left, primaryTerm: term }]),
      "logs/0",
    );
    expect(found.started).toBeUndefined();
    expect(found.failed).toBeUndefined();
    expect(found.shardRequest).toMatchObject({ kind: "create", source: "peer", allocationId });
  });

  it("waits for a recovering copy unless its node reports a failure", () => {
    const cluster = StateFixture.withNodes(1);
    createIndex(cluster, "logs");
    cluster.assign("logs", 0, "n1");
    const waiting = nodeContextOf(cluster, "n1", [reportedCopy(cluster, "logs", 0)]);
    expect(reconcileShard(waiting, "logs/0")).toEqual({ recovering: true });
    const failing = reportedCopy(cluster, "logs", 0, { failure: "disk full" });
    const failed = reconcileShard(nodeContextOf(cluster, "n1", [failing]), "logs/0");
    expect(failed.failed).toMatchObject({ reason: "allocation_failed", detail: "disk full" });
  });

  it("applies the 30 min timeout for stalled recoveries only to replicas", () => {
    const cluster = StateFixture.withNodes(2);
    createIndex(cluster, "logs", { numberOfReplicas: 1 });
    const outcomes = ["n1", "n2"].map((nodeId, slot) => {
      const allocationId = cluster.assign("logs", slot, nodeId);
      const held = [reportedCopy(cluster, "logs", slot)];
      const found = reconcileShard(
        nodeContextOf(cluster, nodeId, held, { idleIds: [allocationId] }),
        "logs/0",
      );
      cluster.start("logs", slot);
      return found;
    });
    expect(outcomes[0]).toEqual({ recovering: true });
    const detail = "the recovery made no progress for 30 min";
    expect(outcomes[1]?.failed).toMatchObject({ reason: "allocation_failed", detail });
  });
});

describe("a request to update a shard copy's configuration", () => {
  it("is sent only if the node reports an outdated shard version", () => {
    const cluster = StateFixture.withNodes(2);
    cluster.startedIndex("logs", 1);
    const current = reportedCopy(cluster, "logs", 0);
    expect(reconcileShard(nodeContextOf(cluster, "n1", [current]), "logs/0")).toEqual({});
    const behind = { ...current, shardVersion: current.shardVersion - 1 };
    const { shardRequest } = reconcileShard(nodeContextOf(cluster, "n1", [behind]), "logs/0");
    expect(shardRequest).toMatchObject({
      kind: "update",
      primary: true,
      peers: [{ nodeId: "n2", inSync: true }],
      shardVersion: cluster.shard("logs").version,
    });
  });

  it("is not sent to a primary that is still initializing", () => {
    const cluster = StateFixture.withNodes(1);
    createIndex(cluster, "logs");
    cluster.assign("logs", 0, "n1");
    const opening = {
      ...reportedCopy(cluster, "logs", 0),
      phase: "initializing" as const,
      shardVersion: 0,
    };
    const found = reconcileShard(nodeContextOf(cluster, "n1", [opening]), "logs/0");
    expect(found).toEqual({ recovering: true });
  });

  it("is not sent to a data node that runs the legacy Go implementation", () => {
    const cluster = goCluster(1);
    createIndexOn(cluster, "logs", "g1");
    const picture = nodeContextOf(cluster, "g1", [shardReport("logs", 0)]);
    expect(reconcileShard(picture, "logs/0")).toEqual({});
  });
});

describe("the cleanup of shard copies", () => {
  it("identifies a deleted index by its UUID, or by name on a legacy Go node", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.startedIndex("logs", 0);
    const mine = reportedCopy(cluster, "logs", 0);
    cluster.ok({ kind: "index.delete", name: "logs" });
    const picture = nodeContextOf(cluster, "n1", [mine]);
    expect(reconcileShard(picture, "logs/0").shardRequest).toMatchObject({ kind: "delete" });
    expect(shardDispositionOf(picture, { ...mine, indexUuid: "other" })).toEqual({
      kind: "dangling",
    });

    const go = goCluster(1);
    createIndexOn(go, "logs", "g1");
    go.ok({ kind: "index.delete", name: "logs" });
    const goPicture = nodeContextOf(go, "g1", [shardReport("logs", 0)]);
    expect(reconcileShard(goPicture, "logs/0").shardRequest).toMatchObject({ kind: "delete" });
    expect(shardDispositionOf(goPicture, shardReport("logs", 7))).toEqual({ kind: "dangling" });
    expect(shardDispositionOf(goPicture, shardReport("other", 0))).toEqual({ kind: "dangling" });
  });

  it("deletes an obsolete copy only if another node has an active in-sync copy", () => {
    const cluster = StateFixture.withNodes(3);
    cluster.startedIndex("logs", 1);
    const old = reportedCopy(cluster, "logs", 1);
    cluster.ok(nodeOffline("n2"));
    cluster.assign("logs", 1, "n3");
    cluster.ok(nodeOffline("n2", { status: "healthy", reason: "" }));
    const rebuilding = nodeContextOf(cluster, "n2", [old]);
    expect(shardDispositionOf(rebuilding, old)).toEqual({ kind: "keep" });
    const uselessFates = [
      shardDispositionOf(rebuilding, { ...old, phase: "initializing" }),
      shardDispositionOf(rebuilding, { ...old, failure: "damaged" }),
      shardDispositionOf({ ...rebuilding, hasSpaceFor: () => false }, old),
    ];
    expect(uselessFates.map(({ kind }) => kind)).toEqual(["delete", "delete", "delete"]);
    cluster.start("logs", 1);
    const picture = nodeContextOf(cluster, "n2", [old]);
    expect(reconcileShard(picture, "logs/0").shardRequest).toMatchObject({
      kind: "delete",
      allocationId: old.allocationId,
    });
    cluster.ok(nodeOffline("n1"));
    cluster.ok(nodeOffline("n3"));
    const unsafe = nodeContextOf(cluster, "n2", [old]);
    expect(shardDispositionOf(unsafe, old)).toEqual({ kind: "keep" });
    expect(reconcileShard(unsafe, "logs/0").shardRequest).toBeUndefined();
  });

  it("keeps an old copy's files if a new copy is assigned to the same node", () => {
    const cluster = StateFixture.withNodes(2);
    cluster.startedIndex("logs", 1);
    const old = reportedCopy(cluster, "logs", 1);
    cluster.ok(nodeOffline("n2"));
    cluster.ok(nodeOffline("n2", { status: "healthy", reason: "" }));
    const allocationId = cluster.assign("logs", 1, "n2");
    const picture = nodeContextOf(cluster, "n2", [old]);
    expect(shardDispositionOf(picture, old)).toEqual({ kind: "keep" });
    expect(danglingOf(picture, [old])).toEqual([]);
    expect(reconcileShard(picture, "logs/0").shardRequest).toMatchObject({
      kind: "create",
      allocationId,
    });
  });

  it("lists unknown copies as dangling, whether or not their index exists", () => {
    const cluster = StateFixture.withNodes(2);
    cluster.startedIndex("logs", 0);
    const stray = shardReport("logs", 0, {
      indexUuid: cluster.index("logs").uuid,
      allocationId: "zz",
    });
    const picture = nodeContextOf(cluster, "n2", [stray, shardReport("what", 3)]);
    expect(danglingOf(picture, [stray, shardReport("what", 3)])).toHaveLength(2);
    expect(reconcileShard(picture, "logs/0")).toEqual({});
    expect(reconcileShard(picture, "what/3")).toEqual({});
  });

  it("does not mistake a dangling shard for the remains of a failed allocation", () => {
    const cluster = goCluster(2);
    createIndex(cluster, "logs");
    const allocationId = cluster.assign("logs", 0, "g1");
    const dangling = [{ indexName: "logs", indexUuid: "", shard: 0 }];
    cluster.ok({ kind: "node.dangling", epoch: 1, nodeId: "g1", dangling });
    const detail = "files in the way";
    const reason = "allocation_failed" as const;
    const item = { ...cluster.ref("logs"), allocationId, reason, detail };
    cluster.ok({ kind: "shard.failed", epoch: 1, items: [item] });
    cluster.assign("logs", 0, "g2");
    cluster.start("logs", 0);
    expect(cluster.shard("logs").superseded).toHaveLength(1);
    const picture = nodeContextOf(cluster, "g1", [shardReport("logs", 0)]);
    expect(reconcileShard(picture, "logs/0").shardRequest).toBeUndefined();
  });
});

describe("the leader", () => {
  it("drops a deleted index's tombstone once a node's report proves the files are gone", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.startedIndex("logs", 0);
    const mine = reportedCopy(cluster, "logs", 0);
    cluster.ok({ kind: "index.delete", name: "logs" });
    for (const [shards, isDone] of [
      [[mine], false],
      [[], true],
    ] as const) {
      const picture = nodeContextOf(cluster, "n1", shards);
      const [tombstone] = picture.tombstonesOf("logs");
      if (tombstone === undefined) throw new Error("no tombstone");
      expect(isTombstoneDone(picture, tombstone)).toBe(isDone);
    }
    const go = goCluster(1);
    createIndexOn(go, "logs", "g1");
    go.ok({ kind: "index.delete", name: "logs" });
    const left = [shardReport("logs", 0)];
    for (const [shards, showsFiles, isDone] of [
      [[], false, false],
      [left, true, false],
      [[], true, true],
    ] as const) {
      const picture = nodeContextOf(go, "g1", shards, { showsFiles });
      const [tombstone] = picture.tombstonesOf("logs");
      if (tombstone === undefined) throw new Error("no tombstone");
      expect(isTombstoneDone(picture, tombstone)).toBe(isDone);
    }
  });

  it("needs an up-to-date node report to record a shard copy as deleted", () => {
    const cluster = StateFixture.withNodes(3);
    cluster.startedIndex("logs", 1);
    const { allocationId } = cluster.copy("logs", 1);
    cluster.ok(nodeOffline("n2"));
    cluster.assign("logs", 1, "n3");
    cluster.start("logs", 1);
    cluster.ok(nodeOffline("n2", { status: "healthy", reason: "" }));
    const fresh = reconcileShard(nodeContextOf(cluster, "n2", []), "logs/0");
    expect(fresh.cleaned).toEqual([allocationId]);
    const stale = reconcileShard(nodeContextOf(cluster, "n2", [], { versionsBehind: 3 }), "logs/0");
    expect(stale.cleaned).toBeUndefined();
  });
});
