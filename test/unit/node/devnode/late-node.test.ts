/**
 * A data node with the newest documents is down while the masters are restored from a backup and
 * other primaries are chosen. Its copy is kept and listed, no two copies accept writes in one term,
 * and an operator can restore or discard it.
 */
import { beforeEach, describe, expect, it } from "vitest";

import { limits } from "../../../../src/master/leader/limits.js";
import type { Command } from "../../../../src/master/state/commands.js";
import { primaryOf, type DanglingShard } from "../../../../src/common/model/model.js";
import { featureVersionMax } from "../../../../src/master/state/versions.js";
import { documentIdsOn, writeDocument } from "../../../support/devnode/documents.js";
import { DevNodeCluster } from "../../../support/devnode/dev-node-cluster.js";

let cluster: DevNodeCluster;

const index = "books";
const uuid = (): string => cluster.plane.fixture.index(index).uuid;

const write = (id: string): Promise<boolean> => writeDocument(cluster, index, id);
const idsOn = (nodeId: string): string[] => documentIdsOn(cluster, index, nodeId);

function primaryNode(): string {
  return primaryOf(cluster.shard(index))?.nodeId ?? "";
}

async function start(nodeId: string): Promise<void> {
  const started = cluster.node(nodeId).start();
  await cluster.clock.advance(10_000);
  await started;
}

function danglingOn(nodeId: string): readonly DanglingShard[] {
  return cluster.plane.fixture.state.nodes.get(nodeId)?.dangling ?? [];
}

/**
 * After the backup the primaries are lost one by one, so the last one has a term that no other node
 * knows, and only it has the document "late". Gives its node.
 */
async function outgrowBackup(): Promise<string> {
  const gone = new Set<string>();
  for (;;) {
    await cluster.clock.advanceUntil(() => cluster.acceptsWrites(cluster.shard(index)), 60_000);
    const nodeId = primaryNode();
    await write(`with ${String(gone.size)} lost`);
    gone.add(nodeId);
    if (gone.size === cluster.nodes.size) break;
    cluster.node(nodeId).crash();
    // Another one is built before the next is lost.
    await cluster.clock.advanceUntil(() => primaryNode() !== nodeId, 60_000);
    const left = cluster.nodes.size - gone.size;
    await cluster.clock.advanceUntil(() => activeCount() >= Math.min(2, left), 60_000);
  }
  const last = primaryNode();
  expect(await write("late")).toBe(true);
  return last;
}

function activeCount(): number {
  return cluster.shard(index).copies.filter((copy) => copy.state === "STARTED").length;
}

async function restore(backup: DevNodeCluster["plane"]["fixture"]["state"]): Promise<void> {
  const seen = { isOver: false };
  const restoring = cluster.restore(backup).finally(() => (seen.isOver = true));
  await cluster.clock.advanceUntil(() => seen.isOver, 2 * limits.restoreWaitMsMax);
  await restoring;
}

/** All is back but the node with the newest copy, which is `away` by being cut off or stopped. */
async function restoreWithout(away: "cut" | "stopped"): Promise<string> {
  const backup = cluster.plane.fixture.state;
  const late = await outgrowBackup();
  if (away === "stopped") cluster.node(late).crash();
  else for (const other of ["master", ...cluster.nodes.keys()]) cluster.cut(late, other);
  cluster.plane.loseAllMembers();
  for (const node of cluster.nodes.values()) {
    if (node.nodeId !== late && !node.isUp) await start(node.nodeId);
  }
  await restore(backup);
  expect(await cluster.untilComplete(index)).toBe(true);
  return late;
}

beforeEach(async () => {
  cluster = await DevNodeCluster.withNodes(1, 3);
  await propose({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
  await cluster.createIndex(index, 1, 1);
  expect(await cluster.untilComplete(index)).toBe(true);
  await write("early");
});

async function propose(command: Command): Promise<void> {
  const { result } = await cluster.plane.propose(command, { deadlineMs: undefined, origin: "eve" });
  expect(result).toMatchObject({ ok: true });
}

describe("a former primary that missed a cluster restore", () => {
  it("never has the same primary term as its successor", async () => {
    const late = await restoreWithout("cut");
    expect(cluster.node(late).heldShards()).toMatchObject([{ role: "primary" }]);
    expect(cluster.duplicatePrimaries()).toEqual([]);
    expect(await write("after")).toBe(true);
    cluster.cuts.clear();
    await cluster.clock.advance(30_000);
    expect(cluster.duplicatePrimaries()).toEqual([]);
    expect(danglingOn(late)).toEqual([{ indexName: index, indexUuid: uuid(), shard: 0 }]);
    expect(idsOn(late)).toContain("late");
    const [held] = cluster.node(late).heldShards();
    const shards = [{ nodeId: late, shard: 0, allocationId: held?.allocationId ?? "" }];
    await propose({ kind: "index.discard", name: index, uuid: uuid(), shards });
    await cluster.clock.advance(10_000);
    expect(cluster.node(late).heldShards()).toEqual([]);
    expect(danglingOn(late)).toEqual([]);
    expect(cluster.shard(index).superseded).toEqual([]);
    expect(cluster.isComplete(index)).toBe(true);
  });

  it("can be forced to become the primary again", async () => {
    const late = await restoreWithout("stopped");
    await start(late);
    expect(primaryNode()).not.toBe(late);
    expect(danglingOn(late)).toHaveLength(1);
    expect(cluster.writesLostEverywhere(index)).toEqual([]);
    const { slot } = primaryOf(cluster.shard(index)) ?? { slot: 0 };
    const place = { slot, nodeId: late, allocationId: "forced----------------" };
    const consent = { acceptDataLoss: true, replacesActive: true };
    await cluster.applyAssignment(index, { action: "stalePrimary", ...place, ...consent });
    expect(await cluster.untilComplete(index)).toBe(true);
    await cluster.clock.advance(10_000);
    expect(primaryNode()).toBe(late);
    for (const { nodeId } of cluster.shard(index).copies) expect(idsOn(nodeId)).toContain("late");
    expect(danglingOn(late)).toEqual([]);
    expect(await write("after")).toBe(true);
  });
});
