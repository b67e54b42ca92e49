/** Deleted indices together with drains, restarts, lost files and reused names. */
import { expect, it } from "vitest";

import { primaryOf } from "../../../src/common/model/model.js";
import { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import {
  callMaster,
  findingsOf,
  joinNode,
  requestIndex,
  runCommand,
  startIndex,
  startNode,
  stopNode,
  writeDocument,
} from "../../support/devnode/operator-actions.js";

const deletion = { kind: "index.delete", name: "logs" } as const;

it("a soft-deleted index is reported as incomplete after a legacy data node's disk is wiped", async () => {
  const cluster = await DevNodeCluster.upgraded(2, { isGo: true });
  await requestIndex(cluster, "logs", 2, 0);
  await cluster.clock.advance(5000);
  await cluster.propose(deletion);
  expect((await runCommand(cluster, "index deleted")).output).not.toContain("incomplete");
  cluster.node("n1").crash();
  cluster.disks.get("n1")?.wipe();
  await startNode(cluster, "n1");
  await cluster.clock.advance(60_000);
  expect((await runCommand(cluster, "index deleted")).output).toContain("incomplete");
});

it("'status' warns if a stopped, draining node has the last copy of a soft-deleted index", async () => {
  const cluster = await DevNodeCluster.upgraded(1);
  await startIndex(cluster, "logs", 1, 0);
  await joinNode(cluster, "n2");
  await cluster.propose(deletion);
  await runCommand(cluster, "node drain n1");
  await stopNode(cluster, "n1");
  const { findings } = await findingsOf(cluster);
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
    const cluster = await DevNodeCluster.upgraded(2);
    const kept = gone === "n1" ? "n2" : "n1";
    await startIndex(cluster, "logs", 1, 1);
    await writeDocument(cluster, "logs", "a");
    await cluster.propose(deletion);
    if (isDrained) await runCommand(cluster, `node drain ${gone}`);
    cluster.node(gone).crash();
    await cluster.clock.advance(60_000);
    await stopNode(cluster, kept);
    await runCommand(cluster, "index undelete logs");
    await startNode(cluster, kept);
    expect(cluster.acceptsWrites(cluster.shard("logs"))).toBe(true);
    expect(cluster.writesLostOnCopies("logs")).toEqual([]);
  },
);

it("a deleted index's unfinished recovery does not make a node unsafe to restart", async () => {
  const cluster = await DevNodeCluster.upgraded(2);
  await startIndex(cluster, "logs", 1, 0);
  for (const node of cluster.nodes.values()) node.setFaults({ recoveryMs: 3_000_000 });
  await cluster.setReplicas("logs", 1);
  await cluster.clock.advance(1000);
  await cluster.propose(deletion);
  for (const node of cluster.nodes.values()) node.setFaults({});
  await startIndex(cluster, "logs", 1, 1);
  await cluster.clock.advance(30_000);
  expect((await runCommand(cluster, "node safe-to-restart")).output).not.toContain("NOT SAFE");
});

it.each([0, 1])(
  "a primary that missed the deletion of its index rejects writes after reconnecting (replicas: %i)",
  async (replicasCount) => {
    const cluster = await DevNodeCluster.upgraded(2);
    await startIndex(cluster, "logs", 1, replicasCount);
    const node = cluster.node(primaryOf(cluster.shard("logs"))?.nodeId ?? "");
    cluster.cut(node.nodeId, "master");
    await cluster.clock.advance(30_000);
    await cluster.propose(deletion);
    cluster.cuts.clear();
    await cluster.clock.advance(15_000);
    const request = { index_name: "logs", shard_id: 0, document_id: "a", body: Buffer.from("x") };
    await expect(cluster.runUntilDone(node.handle("PutDocument", request))).rejects.toThrow(
      /not acknowledged/,
    );
    await runCommand(cluster, "index undelete logs");
    await cluster.untilComplete("logs");
    await writeDocument(cluster, "logs", "b");
    expect(cluster.writesLostOnCopies("logs")).toEqual([]);
  },
);

it("importing a stale dangling index does not reuse a primary term", async () => {
  const cluster = await DevNodeCluster.upgraded(2);
  await startIndex(cluster, "logs", 1, 1);
  const nodeId = primaryOf(cluster.shard("logs"))?.nodeId ?? "";
  cluster.node(nodeId).crash();
  await cluster.clock.advance(30_000);
  const usedTerm = cluster.shard("logs").primaryTerm;
  await callMaster(cluster, "RemoveNode", { node_id: nodeId });
  await cluster.propose(deletion);
  await callMaster(cluster, "PurgeIndex", { index: "logs" });
  await startNode(cluster, nodeId);
  await cluster.clock.advance(15_000);
  expect(await runCommand(cluster, "index adopt logs --shards 1")).toMatchObject({ exit: 0 });
  await cluster.untilComplete("logs");
  expect(cluster.shard("logs").primaryTerm).toBeGreaterThan(usedTerm);
});

it("the leader refuses to purge a soft-deleted index while the cluster is read-only", async () => {
  const cluster = await DevNodeCluster.upgraded(2);
  const block = (value: string | null): Promise<unknown> =>
    cluster.propose({ kind: "cluster.settings", changes: { "cluster.blocks.read_only": value } });
  await startIndex(cluster, "logs", 1, 1);
  await cluster.propose(deletion);
  await block("true");
  await expect(callMaster(cluster, "PurgeIndex", { index: "logs" })).rejects.toThrow(/read-only/);
  await block(null);
  expect(await runCommand(cluster, "index undelete logs")).toMatchObject({ exit: 0 });
});
