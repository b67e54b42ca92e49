/** Drained, replaced, removed and restarting nodes, together with other operations and faults. */
import { expect, it } from "vitest";

import { pause } from "../../../src/host/pause.js";
import { primaryOf } from "../../../src/state/model/model.js";
import { featureVersionMax } from "../../../src/state/versions.js";
import { runSimulatedAdmin } from "../../support/cli/simulated-admin.js";
import { type Restart, SimulatedRollout } from "../../support/cli/simulated-rollout.js";
import { reportAsOpening } from "../../support/devnode/opening-copies.js";
import { OperatedCluster } from "../../support/devnode/operated-cluster.js";

async function rollOut(
  { cluster }: OperatedCluster,
  flags: string,
  restart: Restart,
): Promise<SimulatedRollout> {
  const rollout = new SimulatedRollout(cluster, `--yes ${flags} -- restart {node}`, restart);
  await cluster.clock.advanceUntil(() => rollout.exit !== undefined, 1_500_000);
  return rollout;
}

function shardsOn({ state }: OperatedCluster, nodeId: string): number[] {
  return (state.indices.get("logs")?.shards ?? [])
    .filter(({ copies }) =>
      copies.some((copy) => copy.nodeId === nodeId && copy.state === "STARTED"),
    )
    .map(({ number }) => number);
}

it("replicas are rebuilt without extra delay after two nodes crash if one of those nodes was empty", async () => {
  const operated = await OperatedCluster.start(6);
  const { cluster } = operated;
  await operated.admin("node drain n6");
  await operated.createIndex("logs", 4, 2);
  cluster.node("n6").crash();
  await cluster.clock.advance(40_000);
  cluster.node("n1").crash();
  await cluster.clock.advance(120_000);
  expect(cluster.isComplete("logs")).toBe(true);
});

it("a rolling restart continues after a drained node was stopped and removed", async () => {
  const operated = await OperatedCluster.start(4);
  const { cluster } = operated;
  await operated.admin("node drain n4");
  await operated.createIndex("logs", 2, 1);
  const rollout = await rollOut(operated, "--limit 1", async (nodeId) => {
    if (cluster.node("n4").isUp) {
      await cluster.node("n4").stop();
      await runSimulatedAdmin(cluster, "node remove n4");
    }
    await cluster.node(nodeId).restart();
    return undefined;
  });
  expect(rollout.exit).toBe(0);
  expect(rollout.commands.toSorted()).toEqual(["n1", "n2", "n3"]);
});

it("a rolling restart tolerates unreplicated shards that are slow to start", async () => {
  const operated = await OperatedCluster.start(2);
  const { clock, nodes } = operated.cluster;
  await operated.createIndex("logs", 2, 0);
  const openAtMs = new Map<string, number>();
  for (const [nodeId, node] of nodes) {
    reportAsOpening(node, () => clock.monotonicMs() < (openAtMs.get(nodeId) ?? 0));
  }
  const rollout = await rollOut(operated, "--allow-downtime", async (nodeId) => {
    await nodes.get(nodeId)?.stop();
    await pause(clock, 3000);
    openAtMs.set(nodeId, clock.monotonicMs() + 180_000);
    await nodes.get(nodeId)?.start();
    return undefined;
  });
  expect(rollout).toMatchObject({ exit: 0, error: "" });
});

it("a node that is replacing another node keeps the shard copies it has received, even if it restarts", async () => {
  const machine = { equipment: { recoveryMs: 60_000 } };
  const operated = await OperatedCluster.start(2, machine);
  await operated.createIndex("logs", 12, 1);
  await operated.admin("settings set cluster.routing.rebalance.enable=none");
  for (const nodeId of ["n3", "n4"]) await operated.addNode(nodeId, machine);
  await operated.admin("node replace n1 n3");
  await operated.cluster.clock.advance(150_000);
  const before = shardsOn(operated, "n3");
  expect(before).not.toEqual([]);
  await operated.admin("node restart n3");
  await operated.stopNode("n3");
  await operated.startNode("n3");
  await operated.cluster.clock.advance(600_000);
  expect(shardsOn(operated, "n3")).toEqual(expect.arrayContaining(before));
});

it("the 'status' command warns if a replacement node was removed", async () => {
  const operated = await OperatedCluster.start(2);
  await operated.createIndex("logs", 1, 1);
  await operated.addNode("n3");
  await operated.stopNode("n3");
  await operated.admin("node replace n1 n3 --future");
  await operated.admin("node remove n3");
  const { findings } = await operated.findings();
  expect(findings).toMatchObject([{ severity: "warning", commands: ["node undrain n1"] }]);
  expect(findings[0]?.consequences).toContain("Its replacement n3 was removed");
});

it("'status' does not suggest removing a lost node that has a shard's last copy", async () => {
  const operated = await OperatedCluster.start(2);
  await operated.createIndex("logs", 2, 0);
  operated.cluster.node("n1").crash();
  await operated.cluster.clock.advance(120_000);
  const { findings } = await operated.findings();
  expect(findings.map(({ kind }) => kind)).toContain("node_lost");
  expect(JSON.stringify(findings)).not.toContain("node remove");
});

it("a draining node does not count as empty while it is opening a shard's last copy", async () => {
  const operated = await OperatedCluster.start(1);
  const { cluster } = operated;
  await operated.createIndex("logs", 1, 0);
  await operated.write("logs", "a");
  await operated.stopNode("n1");
  const mount = cluster.disks.get("n1")?.hideFiles();
  await operated.startNode("n1");
  await operated.stopNode("n1");
  mount?.();
  await operated.startNode("n1", 120_000);
  await operated.admin("node drain n1");
  expect((await operated.admin("node intents")).output).toContain("1 last copy cannot move");
});

it.each([10, featureVersionMax])(
  "a replica is not reallocated during a planned restart of its node (cluster feature version %i)",
  async (version) => {
    const operated = await OperatedCluster.start(3, {}, 1, version);
    const { cluster } = operated;
    await operated.createIndex("logs", 1, 1);
    const shard = cluster.shard("logs");
    const nodeId = shard.copies.find((copy) => copy !== primaryOf(shard))?.nodeId ?? "";
    await operated.admin(`node restart ${nodeId}`);
    for (const other of ["master", ...cluster.nodes.keys()]) cluster.cut(nodeId, other);
    await operated.write("logs", "a");
    await cluster.clock.advance(120_000);
    expect(cluster.shard("logs").copies).toContainEqual(
      expect.objectContaining({ nodeId, state: "UNASSIGNED" }),
    );
    await operated.admin(`node include ${nodeId}`);
    expect(await cluster.untilComplete("logs")).toBe(true);
  },
);

it("the advice for a lost primary uses a placeholder node name if no node is eligible", async () => {
  const operated = await OperatedCluster.start(1);
  await operated.createIndex("logs", 1, 0);
  await operated.stopNode("n1");
  operated.cluster.disks.get("n1")?.wipe();
  await operated.startNode("n1");
  await operated.admin("node drain n1");
  const { output } = await operated.admin("shard explain logs 0");
  expect(output).toContain("shard allocate-empty-primary logs 0 NEW_NODE");
});

it("a draining node does not count as empty if its stale copy is all that is left of a shard", async () => {
  const operated = await OperatedCluster.start(2);
  const { cluster } = operated;
  await operated.createIndex("logs", 1, 1);
  await operated.addNode("n3", { equipment: { recoveryMs: 600_000 } });
  await operated.write("logs", "a");
  await operated.stopNode("n2");
  const isReplaced = (): boolean => cluster.shard("logs").superseded.length > 0;
  expect(await cluster.clock.advanceUntil(isReplaced, 200_000)).toBe(true);
  cluster.node("n1").crash();
  await operated.startNode("n2");
  expect(cluster.shard("logs").superseded).toMatchObject([{ nodeId: "n2" }]);
  await operated.admin("node drain n2");
  expect((await operated.admin("node intents")).output).toContain("an outdated copy");
});

it("replacing a primary's node with the replica's node empties the old node", async () => {
  const operated = await OperatedCluster.start(2);
  await operated.createIndex("logs", 1, 1);
  await operated.stopNode("n2");
  await operated.addNode("n3");
  await operated.admin("node replace n1 n2 --future");
  await operated.startNode("n2");
  await operated.cluster.clock.advance(300_000);
  expect(shardsOn(operated, "n1")).toEqual([]);
});
