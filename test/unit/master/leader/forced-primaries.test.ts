/**
 * Tests the orders to nodes when an operator forces a primary or an index is blocked for writes.
 */
import { describe, expect, it } from "vitest";

import {
  danglingOf,
  shardDispositionOf,
} from "../../../../src/master/leader/requests/keep-or-delete.js";
import {
  isBlockChange,
  isWriteBlocked,
  type Reconciled,
  reconcileShard,
} from "../../../../src/master/leader/requests/shard-reconciler.js";
import type { ReportedShard } from "../../../../src/master/leader/requests/data-node.js";
import type { Command } from "../../../../src/master/state/commands.js";
import { featureVersionMax } from "../../../../src/master/state/versions.js";
import { nodeOffline, nodeRegister } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";
import {
  createIndex,
  nodeContextOf,
  shardReport,
  reportedCopy,
} from "../../../support/data-nodes/report-builders.js";

interface Forced {
  readonly cluster: StateFixture;
  readonly allocationId: string;
  /** The lost primary, as its node n1 would report it. */
  readonly lost: ReportedShard;
  /** A copy that was superseded before, as its node n2 reports it. */
  readonly old: ReportedShard;
}

/** A shard whose only complete copy went with n1, and whose primary is forced onto a node. */
function force(action: "stalePrimary" | "emptyPrimary", nodeId: string): Forced {
  const cluster = StateFixture.withNodes(3);
  cluster.startedIndex("logs", 1);
  const old = reportedCopy(cluster, "logs", 1);
  cluster.ok(nodeOffline("n2"));
  const failed = { ...cluster.ref("logs"), allocationId: old.allocationId };
  cluster.apply({
    kind: "shard.failed",
    epoch: 1,
    items: [{ ...failed, reason: "copy_missing", detail: "gone" }],
  });
  const lost = reportedCopy(cluster, "logs", 0);
  cluster.ok(nodeOffline("n1"));
  cluster.ok(nodeOffline("n2", { status: "healthy", reason: "" }));
  const allocationId = cluster.freshId();
  const decision = { action, slot: 0, nodeId, allocationId, acceptDataLoss: true } as const;
  cluster.ok(cluster.assignCommand("logs", decision));
  return { cluster, allocationId, lost, old };
}

function look({ cluster }: Forced, nodeId: string, held: readonly ReportedShard[]): Reconciled {
  return reconcileShard(nodeContextOf(cluster, nodeId, [...held]), "logs/0");
}

describe("a force-allocated primary", () => {
  it("starts from a stale copy only if its node can open that copy", () => {
    const forced = force("stalePrimary", "n2");
    const { cluster, allocationId, old } = forced;
    expect(look(forced, "n2", [old]).shardRequest).toMatchObject({
      kind: "create",
      source: "stale",
      primary: true,
      allocationId,
      primaryTerm: cluster.shard("logs").primaryTerm,
      acceptDataLoss: false,
      from: undefined,
    });
    const opened = reportedCopy(cluster, "logs", 0, { phase: "started" });
    expect(look(forced, "n2", [opened]).started).toMatchObject({ allocationId });
    expect(look(forced, "n2", [{ ...opened, failure: "damaged" }]).failed).toMatchObject({
      reason: "allocation_failed",
      detail: "damaged",
    });
  });

  it("is created with the flag that accepts data loss", () => {
    const forced = force("emptyPrimary", "n3");
    expect(look(forced, "n3", []).shardRequest).toMatchObject({
      source: "empty",
      acceptDataLoss: true,
    });
    const fresh = StateFixture.withNodes(1);
    createIndex(fresh, "new");
    fresh.assign("new", 0, "n1");
    const { shardRequest } = reconcileShard(nodeContextOf(fresh, "n1", []), "new/0");
    expect(shardRequest).toMatchObject({ source: "empty", acceptDataLoss: false });
  });

  it("causes the old primary's files to be deleted only once it has started", () => {
    const forced = force("emptyPrimary", "n3");
    const { cluster, lost } = forced;
    cluster.ok(nodeOffline("n1", { status: "healthy", reason: "" }));
    const before = nodeContextOf(cluster, "n1", [lost]);
    expect(shardDispositionOf(before, lost)).toEqual({ kind: "keep" });
    expect(danglingOf(before, [lost])).toEqual([]);
    expect(look(forced, "n1", [lost]).shardRequest).toBeUndefined();
    cluster.start("logs", 0);
    expect(look(forced, "n1", [lost]).shardRequest).toMatchObject({
      kind: "delete",
      allocationId: lost.allocationId,
    });
    expect(look(forced, "n1", []).cleaned).toEqual([lost.allocationId]);
  });

  it("leaves the old primary's copy usable if the allocation is cancelled", () => {
    const forced = force("emptyPrimary", "n3");
    const { cluster, lost } = forced;
    cluster.ok(cluster.assignCommand("logs", { action: "cancel", slot: 0 }));
    cluster.ok(nodeOffline("n1", { status: "healthy", reason: "" }));
    expect(shardDispositionOf(nodeContextOf(cluster, "n1", [lost]), lost)).toMatchObject({
      kind: "copy",
    });
    expect(look(forced, "n1", [lost]).shardRequest).toBeUndefined();
  });

  it("fails if its node registers again without the capability to open stale copies", () => {
    const forced = force("stalePrimary", "n2");
    forced.cluster.ok(nodeRegister("n2", { capabilities: [] }));
    expect(look(forced, "n2", [shardReport("logs", 0)]).failed).toMatchObject({
      reason: "allocation_failed",
      detail: expect.stringContaining("cannot open the files of another copy") as string,
    });
  });
});

describe("write blocks", () => {
  const blocks = ["write", "read_only", "read_only_allow_delete"].map(
    (one) => `index.blocks.${one}`,
  );

  it.each(blocks)("the setting %s is enforced on the primary, but not on the replica", (name) => {
    const cluster = StateFixture.withNodes(2);
    cluster.startedIndex("logs", 1);
    const primary = reportedCopy(cluster, "logs", 0, { writeBlocked: false });
    const replica = reportedCopy(cluster, "logs", 1, { writeBlocked: false });
    const before = cluster.index("logs");
    const set = (value: string): void => {
      const custom = { [name]: value };
      cluster.ok({ kind: "index.settings", name: "logs", patch: { custom } });
    };
    set("true");
    expect(isBlockChange({ before, after: cluster.index("logs") })).toBe(true);
    const orders = (held: ReportedShard): Reconciled =>
      reconcileShard(nodeContextOf(cluster, held === replica ? "n2" : "n1", [held]), "logs/0");
    expect(orders(primary).shardRequest).toMatchObject({ kind: "update", writeBlocked: true });
    expect(orders(replica)).toEqual({});
    expect(orders({ ...primary, writeBlocked: true })).toEqual({});
    expect(orders(reportedCopy(cluster, "logs", 0))).toEqual({});
    set("false");
    expect(isWriteBlocked(cluster.index("logs"))).toBe(false);
    expect(orders({ ...primary, writeBlocked: true }).shardRequest).toMatchObject({
      writeBlocked: false,
    });
  });

  const blockers: Readonly<Record<string, Command>> = {
    "the index has a write block": {
      kind: "index.settings",
      name: "logs",
      patch: { custom: { "index.blocks.write": "true" } },
    },
    "the cluster is read-only": {
      kind: "cluster.settings",
      changes: { "cluster.blocks.read_only": "true" },
    },
  };

  it.each(Object.entries(blockers))(
    "a primary that comes back online is made read-only if %s",
    (_, blocker) => {
      const cluster = StateFixture.withNodes(1);
      cluster.startedIndex("logs", 0);
      const lost = reportedCopy(cluster, "logs", 0, { writeBlocked: false });
      cluster.ok(nodeOffline("n1"));
      cluster.ok(nodeOffline("n1", { status: "healthy", reason: "" }));
      const orderFor = (held: ReportedShard): Reconciled["shardRequest"] =>
        reconcileShard(nodeContextOf(cluster, "n1", [held]), "logs/0").shardRequest;
      expect(orderFor(lost)).toBeUndefined();
      cluster.ok({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
      cluster.ok(blocker);
      expect(orderFor(lost)).toMatchObject({ writeBlocked: true, keepsRole: true });
      expect(orderFor({ ...lost, writeBlocked: true })).toBeUndefined();
    },
  );

  it.each(Object.entries(blockers))("a former primary is made read-only if %s", (_, blocker) => {
    const forced = force("emptyPrimary", "n3");
    forced.cluster.ok(nodeOffline("n1", { status: "healthy", reason: "" }));
    forced.cluster.ok({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    forced.cluster.ok(blocker);
    expect(
      look(forced, "n1", [{ ...forced.lost, writeBlocked: false }]).shardRequest,
    ).toMatchObject({
      allocationId: forced.lost.allocationId,
      writeBlocked: true,
      keepsRole: true,
    });
  });

  it("closing an index sets a write block, but creating or deleting one does not", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.startedIndex("logs", 0);
    const before = cluster.index("logs");
    cluster.ok({ kind: "index.state", name: "logs", state: "closed" });
    const after = cluster.index("logs");
    expect(isWriteBlocked(after)).toBe(true);
    expect(isBlockChange({ before, after })).toBe(true);
    expect(isBlockChange({ before: undefined, after })).toBe(false);
    expect(isBlockChange({ before: after, after: undefined })).toBe(false);
    expect(isBlockChange({ before: after, after })).toBe(false);
  });
});
