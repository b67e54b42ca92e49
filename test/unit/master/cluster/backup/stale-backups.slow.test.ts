/**
 * Tests data nodes whose masters are restored from a backup older than the copies. No promotion,
 * overwrite or deletion loses an acknowledged document. If the newest copy cannot be determined,
 * all copies are kept until an operator chooses one.
 */
import { beforeEach, describe, expect, it } from "vitest";

import { type ClusterState, primaryOf } from "../../../../../src/common/model/model.js";
import { inBackground } from "../../../../support/cli/simulated-rollout.js";
import { DevNodeCluster } from "../../../../support/devnode/dev-node-cluster.js";
import { keepWriting } from "../../../../support/devnode/documents.js";

const index = "books";
let cluster: DevNodeCluster;
let backup: ClusterState;
let stopWriting: () => string[];

/** The backup has one replica, and the cluster has three. */
beforeEach(async () => {
  cluster = await DevNodeCluster.withNodes(1, 4);
  await cluster.createIndex(index, 1, 1);
  await cluster.untilComplete(index);
  backup = cluster.plane.state;
  await cluster.setReplicas(index, 3);
  await cluster.untilComplete(index);
  stopWriting = keepWriting(cluster, index);
  await cluster.clock.advance(1_000);
});

function nodeOf(role: "primary" | "replica"): string {
  return cluster.shard(index).copies.find((copy) => copy.role === role)?.nodeId ?? "";
}

async function until(isDone: () => boolean): Promise<void> {
  expect(await cluster.clock.simulateUntil(isDone, 400_000)).toBe(true);
}

async function promoteReplica(): Promise<void> {
  const { primaryTerm } = cluster.shard(index);
  cluster.node(nodeOf("primary")).crash();
  await until(() => cluster.shard(index).primaryTerm > primaryTerm);
}

/** Loses the masters now. The faults end after the messages in flight have been dropped. */
async function restore(): Promise<void> {
  const restoring = cluster.restore(backup);
  await cluster.clock.advance(100);
  cluster.cuts.clear();
  for (const node of cluster.nodes.values()) if (!node.isUp) inBackground(node.start());
  await cluster.runUntilDone(restoring, 400_000);
  expect(stopWriting()).toEqual([]);
  await cluster.clock.advance(30_000);
}

async function expectRecovered(): Promise<void> {
  expect(await cluster.untilComplete(index)).toBe(true);
  await cluster.clock.advance(30_000);
  expect(cluster.acknowledgedWrites.size).toBeGreaterThan(20);
  expect(cluster.writesLostOnCopies(index)).toEqual([]);
  expect(cluster.duplicatePrimaries()).toEqual([]);
}

describe("restoring the masters from an outdated backup", () => {
  it("loses no write if no node has learned of the last promotion", async () => {
    await promoteReplica();
    for (const nodeId of cluster.nodes.keys()) cluster.cut("master", nodeId);
    await restore();
    await expectRecovered();
  });

  it("loses no write of a primary that was promoted after the backup", async () => {
    await promoteReplica();
    await until(() => cluster.acknowledgedWrites.size > 100);
    await restore();
    await expectRecovered();
  });

  it.each([0, 1, 5, 500])("loses no write %i ms after the removal of a replica", async (ms) => {
    cluster.cut(nodeOf("primary"), nodeOf("replica"));
    await until(() => cluster.shard(index).inSync.length < 4);
    await cluster.clock.advance(ms);
    await restore();
    await expectRecovered();
  });

  it("keeps all copies until an operator chooses, if only replicas know the newest term", async () => {
    await promoteReplica();
    const nodeId = nodeOf("primary");
    cluster.cut("master", nodeId);
    await cluster.clock.advance(200);
    await restore();
    const copiesCount = (): number =>
      [...cluster.nodes.values()].flatMap((node) => node.heldShards()).length;
    const primary = primaryOf(cluster.shard(index));
    expect(primary).toMatchObject({ state: "UNASSIGNED", reason: "copy_missing" });
    expect(cluster.writesLostEverywhere(index)).toEqual([]);
    expect(copiesCount()).toBe(4);
    await cluster.applyAssignment(index, {
      action: "stalePrimary",
      allocationId: cluster.plane.fixture.freshId(),
      acceptDataLoss: true,
      slot: primary?.slot ?? 0,
      nodeId,
    });
    await expectRecovered();
    expect(copiesCount()).toBe(2);
  });
});
