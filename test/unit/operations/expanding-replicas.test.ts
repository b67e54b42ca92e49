/** `index.auto_expand_replicas`, and the documents of a read-only cluster. */
import { expect, it } from "vitest";

import type { ListRecoveriesResponse__Output as Recoveries } from "../../../src/generated/quidditch/master/ListRecoveriesResponse.js";
import { clusterHealth } from "../../../src/state/health.js";
import { featureVersionMax, featureVersions } from "../../../src/state/versions.js";
import { OperatedCluster } from "../../support/devnode/operated-cluster.js";

const key = "index.auto_expand_replicas";

async function withRange(nodesCount: number, range: string): Promise<OperatedCluster> {
  const operated = await OperatedCluster.start(nodesCount);
  const settings = { number_of_shards: 1, number_of_replicas: 1, custom: { [key]: range } };
  await operated.call("CreateIndex", { index_name: "logs", settings });
  await operated.cluster.untilComplete("logs");
  return operated;
}

async function replicasAfter(operated: OperatedCluster, ms: number): Promise<number | undefined> {
  await operated.cluster.clock.advance(ms);
  return operated.state.indices.get("logs")?.settings.numberOfReplicas;
}

it.each([
  { range: "0-1", counts: [0, 1, 1] },
  { range: "0-all", counts: [0, 1, 2] },
  { range: "1-5", counts: [1, 1, 2] },
  { range: "false", counts: [1, 1, 1] },
])(
  "with auto_expand_replicas=$range, an index has the replica counts $counts on one, two and three nodes",
  async ({ range, counts }) => {
    const operated = await withRange(1, range);
    const seen = [await replicasAfter(operated, 0)];
    for (const nodeId of ["n2", "n3"]) {
      await operated.addNode(nodeId);
      seen.push(await replicasAfter(operated, 5000));
    }
    expect(seen).toEqual(counts);
  },
);

it.each(["crash", "stop"])(
  "after a node %s, auto_expand_replicas waits before removing a replica",
  async (how) => {
    const operated = await withRange(3, "0-all");
    if (how === "crash") operated.cluster.node("n2").crash();
    else await operated.stopNode("n2");
    expect(await replicasAfter(operated, 50_000)).toBe(2);
    expect(await replicasAfter(operated, 30_000)).toBe(1);
    expect(operated.cluster.isComplete("logs")).toBe(true);
  },
);

it("auto_expand_replicas keeps the replica count while all data nodes are down", async () => {
  const operated = await withRange(2, "0-1");
  for (const node of operated.cluster.nodes.values()) node.crash();
  expect(await replicasAfter(operated, 2_000_000)).toBe(1);
});

it("auto_expand_replicas removes a replica so that a node drain can finish", async () => {
  const operated = await withRange(3, "0-all");
  await operated.write("logs", "a");
  await operated.admin("node drain n1");
  expect(await replicasAfter(operated, 15_000)).toBe(1);
  expect(operated.cluster.node("n1").heldShards()).toEqual([]);
  expect(operated.cluster.writesLostOnCopies("logs")).toEqual([]);
});

/** The wait of `wait_for_no_relocating_shards`. */
async function untilMovesEnd(operated: OperatedCluster): Promise<void> {
  const { version } = operated.state;
  for (;;) {
    const { upcoming } = await operated.call<Recoveries>("ListRecoveries", { only_upcoming: true });
    const isPlanned = (upcoming?.unplanned_version ?? Infinity) > version;
    const isMoving = clusterHealth(operated.state).relocatingShards > 0;
    if (isPlanned && upcoming?.index_names.length === 0 && !isMoving) return;
    await operated.cluster.clock.advance(10);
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
  const operated = await withRange(3, one.range);
  await operated.cluster.clock.advance(5000);
  expect(await operated.admin(one.line)).toMatchObject({ exit: 0 });
  await untilMovesEnd(operated);
  const nodeIds = (): unknown =>
    operated.state.indices.get("logs")?.shards[0]?.copies.map(({ nodeId }) => nodeId);
  const atEnd = nodeIds();
  expect(atEnd).toHaveLength(one.count + 1);
  await operated.cluster.clock.advance(30_000);
  expect(nodeIds()).toEqual(atEnd);
});

it("a cluster upgrade does not activate a previously ignored auto_expand_replicas setting", async () => {
  const operated = await OperatedCluster.start(2, {}, 1, featureVersions.protections - 1);
  await operated.createIndex("logs", 1, 0);
  await operated.cluster.setCustomSettings("logs", { [key]: "0-1" });
  await operated.propose({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
  expect(await replicasAfter(operated, 5000)).toBe(0);
  const { findings } = await operated.findings();
  const [line = ""] =
    findings.find(({ kind }) => kind === "setting_without_effect")?.commands ?? [];
  expect(await operated.admin(line)).toMatchObject({ exit: 0 });
  expect(await replicasAfter(operated, 5000)).toBe(1);
});

it("data nodes reject document writes while the cluster is read-only", async () => {
  const operated = await withRange(2, "0-1");
  await operated.admin("settings set cluster.blocks.read_only=true");
  await operated.cluster.clock.advance(1000);
  await expect(operated.write("logs", "a")).rejects.toThrow("not acknowledged");
  await operated.admin("settings unset cluster.blocks.read_only");
  await operated.cluster.clock.advance(1000);
  await operated.write("logs", "b");
});
