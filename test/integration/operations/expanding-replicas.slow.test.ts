/** `index.auto_expand_replicas`, and the documents of a read-only cluster. */
import { expect, it } from "vitest";

import type { ListRecoveriesResponse__Output as Recoveries } from "../../../src/common/generated/quidditch/master/ListRecoveriesResponse.js";
import { clusterHealth } from "../../../src/master/state/health.js";
import { featureVersionMax, featureVersions } from "../../../src/master/state/versions.js";
import { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import {
  callMaster,
  findingsOf,
  joinNode,
  runCommand,
  startIndex,
  stopNode,
  writeDocument,
} from "../../support/devnode/operator-actions.js";

const key = "index.auto_expand_replicas";

async function withRange(nodesCount: number, range: string): Promise<DevNodeCluster> {
  const cluster = await DevNodeCluster.upgraded(nodesCount);
  const settings = { number_of_shards: 1, number_of_replicas: 1, custom: { [key]: range } };
  await callMaster(cluster, "CreateIndex", { index_name: "logs", settings });
  await cluster.untilComplete("logs");
  return cluster;
}

async function replicasAfter(cluster: DevNodeCluster, ms: number): Promise<number | undefined> {
  await cluster.clock.advance(ms);
  return cluster.state.indices.get("logs")?.settings.numberOfReplicas;
}

it.each([
  { range: "0-1", counts: [0, 1, 1] },
  { range: "0-all", counts: [0, 1, 2] },
  { range: "1-5", counts: [1, 1, 2] },
  { range: "false", counts: [1, 1, 1] },
])(
  "with auto_expand_replicas=$range, an index has the replica counts $counts on one, two and three nodes",
  async ({ range, counts }) => {
    const cluster = await withRange(1, range);
    const seen = [await replicasAfter(cluster, 0)];
    for (const nodeId of ["n2", "n3"]) {
      await joinNode(cluster, nodeId);
      seen.push(await replicasAfter(cluster, 5000));
    }
    expect(seen).toEqual(counts);
  },
);

it.each(["crash", "stop"])(
  "after a node %s, auto_expand_replicas waits before removing a replica",
  async (how) => {
    const cluster = await withRange(3, "0-all");
    if (how === "crash") cluster.node("n2").crash();
    else await stopNode(cluster, "n2");
    expect(await replicasAfter(cluster, 50_000)).toBe(2);
    expect(await replicasAfter(cluster, 30_000)).toBe(1);
    expect(cluster.isComplete("logs")).toBe(true);
  },
);

it("auto_expand_replicas keeps the replica count while all data nodes are down", async () => {
  const cluster = await withRange(2, "0-1");
  for (const node of cluster.nodes.values()) node.crash();
  expect(await replicasAfter(cluster, 2_000_000)).toBe(1);
});

it("auto_expand_replicas removes a replica so that a node drain can finish", async () => {
  const cluster = await withRange(3, "0-all");
  await writeDocument(cluster, "logs", "a");
  await runCommand(cluster, "node drain n1");
  expect(await replicasAfter(cluster, 15_000)).toBe(1);
  expect(cluster.node("n1").heldShards()).toEqual([]);
  expect(cluster.writesLostOnCopies("logs")).toEqual([]);
});

/** The wait of `wait_for_no_relocating_shards`. */
async function untilMovesEnd(cluster: DevNodeCluster): Promise<void> {
  const { version } = cluster.state;
  for (;;) {
    const { upcoming } = await callMaster<Recoveries>(cluster, "ListRecoveries", {
      only_upcoming: true,
    });
    const isPlanned = (upcoming?.unplanned_version ?? Infinity) > version;
    const isMoving = clusterHealth(cluster.state).relocatingShards > 0;
    if (isPlanned && upcoming?.index_names.length === 0 && !isMoving) return;
    await cluster.clock.advance(10);
  }
}

it.each([
  { range: "0-all", line: "settings set cluster.routing.allocation.exclude._name=n1", count: 1 },
  {
    range: "0-all",
    line: "index settings logs index.routing.allocation.exclude._name=n1",
    count: 1,
  },
  { range: "0-all", line: "node drain n1", count: 1 },
  { range: "0-1", line: `index settings logs ${key}=0-all`, count: 2 },
])("auto_expand_replicas adjusts the replica count after the command '$line'", async (one) => {
  const cluster = await withRange(3, one.range);
  await cluster.clock.advance(5000);
  expect(await runCommand(cluster, one.line)).toMatchObject({ exit: 0 });
  await untilMovesEnd(cluster);
  const nodeIds = (): unknown =>
    cluster.state.indices.get("logs")?.shards[0]?.copies.map(({ nodeId }) => nodeId);
  const atEnd = nodeIds();
  expect(atEnd).toHaveLength(one.count + 1);
  await cluster.clock.advance(30_000);
  expect(nodeIds()).toEqual(atEnd);
});

it("a cluster upgrade does not activate a previously ignored auto_expand_replicas setting", async () => {
  const cluster = await DevNodeCluster.upgraded(2, {}, 1, featureVersions.protections - 1);
  await startIndex(cluster, "logs", 1, 0);
  await cluster.setCustomSettings("logs", { [key]: "0-1" });
  await cluster.propose({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
  expect(await replicasAfter(cluster, 5000)).toBe(0);
  const { findings } = await findingsOf(cluster);
  const [line = ""] =
    findings.find(({ kind }) => kind === "setting_without_effect")?.commands ?? [];
  expect(await runCommand(cluster, line)).toMatchObject({ exit: 0 });
  expect(await replicasAfter(cluster, 5000)).toBe(1);
});

it("data nodes reject document writes while the cluster is read-only", async () => {
  const cluster = await withRange(2, "0-1");
  await runCommand(cluster, "settings set cluster.blocks.read_only=true");
  await cluster.clock.advance(1000);
  await expect(writeDocument(cluster, "logs", "a")).rejects.toThrow("not acknowledged");
  await runCommand(cluster, "settings unset cluster.blocks.read_only");
  await cluster.clock.advance(1000);
  await writeDocument(cluster, "logs", "b");
});
