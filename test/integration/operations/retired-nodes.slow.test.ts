/** Drained, replaced, removed and restarting nodes, together with other operations and faults. */
import { expect, it } from "vitest";

import { pause } from "../../../src/common/host/pause.js";
import { primaryOf } from "../../../src/common/model/model.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import { runSimulatedAdmin } from "../../support/cli/simulated-admin.js";
import { type Restart, SimulatedRollout } from "../../support/cli/simulated-rollout.js";
import { reportAsOpening } from "../../support/devnode/opening-copies.js";
import { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import {
  findingsOf,
  joinNode,
  runCommand,
  startIndex,
  startNode,
  stopNode,
  writeDocument,
} from "../../support/devnode/operator-actions.js";

async function rollOut(
  cluster: DevNodeCluster,
  flags: string,
  restart: Restart,
): Promise<SimulatedRollout> {
  const rollout = new SimulatedRollout(cluster, `--yes ${flags} -- restart {node}`, restart);
  await cluster.clock.advanceUntil(() => rollout.exit !== undefined, 1_500_000);
  return rollout;
}

function shardsOn({ state }: DevNodeCluster, nodeId: string): number[] {
  return (state.indices.get("logs")?.shards ?? [])
    .filter(({ copies }) =>
      copies.some((copy) => copy.nodeId === nodeId && copy.state === "STARTED"),
    )
    .map(({ number }) => number);
}

it("replicas are rebuilt without extra delay after two nodes crash if one of those nodes was empty", async () => {
  const cluster = await DevNodeCluster.upgraded(6);
  await runCommand(cluster, "node drain n6");
  await startIndex(cluster, "logs", 4, 2);
  cluster.node("n6").crash();
  await cluster.clock.advance(40_000);
  cluster.node("n1").crash();
  await cluster.clock.advance(120_000);
  expect(cluster.isComplete("logs")).toBe(true);
});

it("a rolling restart continues after a drained node was stopped and removed", async () => {
  const cluster = await DevNodeCluster.upgraded(4);
  await runCommand(cluster, "node drain n4");
  await startIndex(cluster, "logs", 2, 1);
  const rollout = await rollOut(cluster, "--limit 1", async (nodeId) => {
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
  const cluster = await DevNodeCluster.upgraded(2);
  const { clock, nodes } = cluster;
  await startIndex(cluster, "logs", 2, 0);
  const openAtMs = new Map<string, number>();
  for (const [nodeId, node] of nodes) {
    reportAsOpening(node, () => clock.monotonicMs() < (openAtMs.get(nodeId) ?? 0));
  }
  const rollout = await rollOut(cluster, "--allow-downtime", async (nodeId) => {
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
  const cluster = await DevNodeCluster.upgraded(2, machine);
  await startIndex(cluster, "logs", 12, 1);
  await runCommand(cluster, "settings set cluster.routing.rebalance.enable=none");
  for (const nodeId of ["n3", "n4"]) await joinNode(cluster, nodeId, machine);
  await runCommand(cluster, "node replace n1 n3");
  await cluster.clock.advance(150_000);
  const before = shardsOn(cluster, "n3");
  expect(before).not.toEqual([]);
  await runCommand(cluster, "node restart n3");
  await stopNode(cluster, "n3");
  await startNode(cluster, "n3");
  await cluster.clock.advance(600_000);
  expect(shardsOn(cluster, "n3")).toEqual(expect.arrayContaining(before));
});

it("the 'status' command warns if a replacement node was removed", async () => {
  const cluster = await DevNodeCluster.upgraded(2);
  await startIndex(cluster, "logs", 1, 1);
  await joinNode(cluster, "n3");
  await stopNode(cluster, "n3");
  await runCommand(cluster, "node replace n1 n3 --future");
  await runCommand(cluster, "node remove n3");
  const { findings } = await findingsOf(cluster);
  expect(findings).toMatchObject([{ severity: "warning", commands: ["node undrain n1"] }]);
  expect(findings[0]?.consequences).toContain("Its replacement n3 was removed");
});

it("'status' does not suggest removing a lost node that has a shard's last copy", async () => {
  const cluster = await DevNodeCluster.upgraded(2);
  await startIndex(cluster, "logs", 2, 0);
  cluster.node("n1").crash();
  await cluster.clock.advance(120_000);
  const { findings } = await findingsOf(cluster);
  expect(findings.map(({ kind }) => kind)).toContain("node_lost");
  expect(JSON.stringify(findings)).not.toContain("node remove");
});

it("a draining node does not count as empty while it is opening a shard's last copy", async () => {
  const cluster = await DevNodeCluster.upgraded(1);
  await startIndex(cluster, "logs", 1, 0);
  await writeDocument(cluster, "logs", "a");
  await stopNode(cluster, "n1");
  const mount = cluster.disks.get("n1")?.hideFiles();
  await startNode(cluster, "n1");
  await stopNode(cluster, "n1");
  mount?.();
  await startNode(cluster, "n1", 120_000);
  await runCommand(cluster, "node drain n1");
  expect((await runCommand(cluster, "node intents")).output).toContain("1 last copy cannot move");
});

it.each([10, featureVersionMax])(
  "a replica is not reallocated during a planned restart of its node (cluster feature version %i)",
  async (version) => {
    const cluster = await DevNodeCluster.upgraded(3, {}, 1, version);
    await startIndex(cluster, "logs", 1, 1);
    const shard = cluster.shard("logs");
    const nodeId = shard.copies.find((copy) => copy !== primaryOf(shard))?.nodeId ?? "";
    await runCommand(cluster, `node restart ${nodeId}`);
    for (const other of ["master", ...cluster.nodes.keys()]) cluster.cut(nodeId, other);
    await writeDocument(cluster, "logs", "a");
    await cluster.clock.advance(120_000);
    expect(cluster.shard("logs").copies).toContainEqual(
      expect.objectContaining({ nodeId, state: "UNASSIGNED" }),
    );
    await runCommand(cluster, `node include ${nodeId}`);
    expect(await cluster.untilComplete("logs")).toBe(true);
  },
);

it("the advice for a lost primary uses a placeholder node name if no node is eligible", async () => {
  const cluster = await DevNodeCluster.upgraded(1);
  await startIndex(cluster, "logs", 1, 0);
  await stopNode(cluster, "n1");
  cluster.disks.get("n1")?.wipe();
  await startNode(cluster, "n1");
  await runCommand(cluster, "node drain n1");
  const { output } = await runCommand(cluster, "shard explain logs 0");
  expect(output).toContain("shard allocate-empty-primary logs 0 NEW_NODE");
});

it("a draining node does not count as empty if its stale copy is all that is left of a shard", async () => {
  const cluster = await DevNodeCluster.upgraded(2);
  await startIndex(cluster, "logs", 1, 1);
  await joinNode(cluster, "n3", { equipment: { recoveryMs: 600_000 } });
  await writeDocument(cluster, "logs", "a");
  await stopNode(cluster, "n2");
  const isReplaced = (): boolean => cluster.shard("logs").superseded.length > 0;
  expect(await cluster.clock.advanceUntil(isReplaced, 200_000)).toBe(true);
  cluster.node("n1").crash();
  await startNode(cluster, "n2");
  expect(cluster.shard("logs").superseded).toMatchObject([{ nodeId: "n2" }]);
  await runCommand(cluster, "node drain n2");
  expect((await runCommand(cluster, "node intents")).output).toContain("an outdated copy");
});

it("replacing a primary's node with the replica's node empties the old node", async () => {
  const cluster = await DevNodeCluster.upgraded(2);
  await startIndex(cluster, "logs", 1, 1);
  await stopNode(cluster, "n2");
  await joinNode(cluster, "n3");
  await runCommand(cluster, "node replace n1 n2 --future");
  await startNode(cluster, "n2");
  await cluster.clock.advance(300_000);
  expect(shardsOn(cluster, "n1")).toEqual([]);
});
