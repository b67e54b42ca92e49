/** Deleted indices together with drains, restarts, lost files and reused names. */
import { expect, it } from "vitest";

import { primaryOf } from "../../../src/state/model/model.js";
import { OperatedCluster } from "../../support/devnode/operated-cluster.js";

const deletion = { kind: "index.delete", name: "logs" } as const;

it("a soft-deleted index is reported as incomplete after a legacy data node's disk is wiped", async () => {
  const operated = await OperatedCluster.start(2, { isGo: true });
  const { cluster } = operated;
  await operated.requestIndex("logs", 2, 0);
  await cluster.clock.advance(5000);
  await operated.propose(deletion);
  expect((await operated.admin("index deleted")).output).not.toContain("incomplete");
  cluster.node("n1").crash();
  cluster.disks.get("n1")?.wipe();
  await operated.startNode("n1");
  await cluster.clock.advance(60_000);
  expect((await operated.admin("index deleted")).output).toContain("incomplete");
});

it("'status' warns if a stopped, draining node has the last copy of a soft-deleted index", async () => {
  const operated = await OperatedCluster.start(1);
  await operated.createIndex("logs", 1, 0);
  await operated.addNode("n2");
  await operated.propose(deletion);
  await operated.admin("node drain n1");
  await operated.stopNode("n1");
  const { findings } = await operated.findings();
  expect(findings).toMatchObject([{ severity: "warning", commands: ["node undrain n1"] }]);
  expect(findings[0]?.consequences.join()).toContain("last copies");
});

const losses = ["n1", "n2"].flatMap((gone) =>
  [true, false].map((isDrained) => ({
    gone,
    isDrained,
    how: isDrained ? "crashes during a drain" : "crashes",
  })),
);

it.each(losses)(
  "a replicated, soft-deleted index can be restored after node $gone $how",
  async ({ gone, isDrained }) => {
    const operated = await OperatedCluster.start(2);
    const { cluster } = operated;
    const kept = gone === "n1" ? "n2" : "n1";
    await operated.createIndex("logs", 1, 1);
    await operated.write("logs", "a");
    await operated.propose(deletion);
    if (isDrained) await operated.admin(`node drain ${gone}`);
    cluster.node(gone).crash();
    await cluster.clock.advance(60_000);
    await operated.stopNode(kept);
    await operated.admin("index undelete logs");
    await operated.startNode(kept);
    expect(cluster.acceptsWrites(cluster.shard("logs"))).toBe(true);
    expect(cluster.writesLostOnCopies("logs")).toEqual([]);
  },
);

it("a deleted index's unfinished recovery does not make a node unsafe to restart", async () => {
  const operated = await OperatedCluster.start(2);
  const { cluster } = operated;
  await operated.createIndex("logs", 1, 0);
  for (const node of cluster.nodes.values()) node.setFaults({ recoveryMs: 3_000_000 });
  await cluster.setReplicas("logs", 1);
  await cluster.clock.advance(1000);
  await operated.propose(deletion);
  for (const node of cluster.nodes.values()) node.setFaults({});
  await operated.createIndex("logs", 1, 1);
  await cluster.clock.advance(30_000);
  expect((await operated.admin("node safe-to-restart")).output).not.toContain("NOT SAFE");
});

it.each([0, 1])(
  "a primary that missed the deletion of its index rejects writes after reconnecting (replicas: %i)",
  async (replicasCount) => {
    const operated = await OperatedCluster.start(2);
    const { cluster } = operated;
    await operated.createIndex("logs", 1, replicasCount);
    const node = cluster.node(primaryOf(cluster.shard("logs"))?.nodeId ?? "");
    cluster.cut(node.nodeId, "master");
    await cluster.clock.advance(30_000);
    await operated.propose(deletion);
    cluster.cuts.clear();
    await cluster.clock.advance(15_000);
    const request = { index_name: "logs", shard_id: 0, document_id: "a", body: Buffer.from("x") };
    await expect(operated.runUntilDone(node.handle("PutDocument", request))).rejects.toThrow(
      /not acknowledged/,
    );
    await operated.admin("index undelete logs");
    await cluster.untilComplete("logs");
    await operated.write("logs", "b");
    expect(cluster.writesLostOnCopies("logs")).toEqual([]);
  },
);

it("importing a stale dangling index does not reuse a primary term", async () => {
  const operated = await OperatedCluster.start(2);
  const { cluster } = operated;
  await operated.createIndex("logs", 1, 1);
  const nodeId = primaryOf(cluster.shard("logs"))?.nodeId ?? "";
  cluster.node(nodeId).crash();
  await cluster.clock.advance(30_000);
  const usedTerm = cluster.shard("logs").primaryTerm;
  await operated.call("RemoveNode", { node_id: nodeId });
  await operated.propose(deletion);
  await operated.call("PurgeIndex", { index: "logs" });
  await operated.startNode(nodeId);
  await cluster.clock.advance(15_000);
  expect(await operated.admin("index adopt logs --shards 1")).toMatchObject({ exit: 0 });
  await cluster.untilComplete("logs");
  expect(cluster.shard("logs").primaryTerm).toBeGreaterThan(usedTerm);
});

it("the leader refuses to purge a soft-deleted index while the cluster is read-only", async () => {
  const operated = await OperatedCluster.start(2);
  const block = (value: string | null): Promise<unknown> =>
    operated.propose({ kind: "cluster.settings", changes: { "cluster.blocks.read_only": value } });
  await operated.createIndex("logs", 1, 1);
  await operated.propose(deletion);
  await block("true");
  await expect(operated.call("PurgeIndex", { index: "logs" })).rejects.toThrow(/read-only/);
  await block(null);
  expect(await operated.admin("index undelete logs")).toMatchObject({ exit: 0 });
});
