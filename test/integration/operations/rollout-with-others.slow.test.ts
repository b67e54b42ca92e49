/** `node rollout` together with slow, degraded and excluded nodes, and with other operations. */
import { expect, it } from "vitest";

import { pause } from "../../../src/common/host/pause.js";
import { type Restart, SimulatedRollout } from "../../support/cli/simulated-rollout.js";
import { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import {
  callMaster,
  findingsOf,
  joinNode,
  requestIndex,
  setIntent,
  startIndex,
} from "../../support/devnode/operator-actions.js";

const command = "-- restart {node}";

async function rollOut(
  cluster: DevNodeCluster,
  line: string,
  restart?: Restart,
): Promise<SimulatedRollout> {
  const rollout = new SimulatedRollout(cluster, line, restart);
  await cluster.clock.advanceUntil(() => rollout.exit !== undefined, 1_200_000);
  return rollout;
}

function quickRestart(cluster: DevNodeCluster): Restart {
  return async (nodeId) => {
    await cluster.node(nodeId).restart();
    return undefined;
  };
}

/** Returns the rollout, and the time between its first two restarts. */
async function rollOutSlowNodes(
  cluster: DevNodeCluster,
  flags: string,
  openMs: number,
): Promise<{ readonly rollout: SimulatedRollout; readonly gapMs: number }> {
  const { nodes, clock } = cluster;
  const restartedAtMs = new Map<string, number>();
  for (const node of nodes.values()) {
    const handle = node.handle.bind(node);
    node.handle = async (method, request) => {
      const response: { readonly shards?: readonly object[] } = await handle(method, request);
      const openAtMs = (restartedAtMs.get(node.nodeId) ?? -Infinity) + openMs;
      if (method !== "GetNodeStats" || clock.monotonicMs() >= openAtMs) return response;
      const opening = { state: "SHARD_STATE_INITIALIZING", is_primary: false };
      return { ...response, shards: response.shards?.map((shard) => ({ ...shard, ...opening })) };
    };
  }
  const rollout = await rollOut(cluster, `${flags} ${command}`, (nodeId, signal) => {
    restartedAtMs.set(nodeId, clock.monotonicMs());
    return quickRestart(cluster)(nodeId, signal);
  });
  const [firstMs = 0, secondMs = 0] = restartedAtMs.values();
  return { rollout, gapMs: secondMs - firstMs };
}

it.each([
  [5_000, 0],
  [60_000, 0],
  [60_000, 2],
  [60_000, 60],
])(
  "a rolling restart waits out a shard startup delay of %i ms (%i shards have no replica)",
  async (openMs, soloCount) => {
    const cluster = await DevNodeCluster.upgraded(2);
    await startIndex(cluster, "logs", 1, 1);
    if (soloCount > 0) await startIndex(cluster, "a", soloCount, 0);
    const flags = soloCount > 0 ? "--allow-downtime" : "";
    const { rollout, gapMs } = await rollOutSlowNodes(cluster, flags, openMs);
    expect(rollout).toMatchObject({ exit: 0, commands: ["n1", "n2"] });
    expect(gapMs).toBeGreaterThanOrEqual(openMs);
  },
);

it("a rolling restart aborts if a restarted node's shards never start", async () => {
  const cluster = await DevNodeCluster.upgraded(2);
  await startIndex(cluster, "logs", 1, 1);
  const { rollout } = await rollOutSlowNodes(cluster, "--allow-downtime", 10 ** 9);
  expect(rollout).toMatchObject({ exit: 10, commands: ["n1"] });
  expect(rollout.error).toContain("n1 has not opened its copies");
});

it("a rolling restart skips a node that was already degraded", async () => {
  const cluster = await DevNodeCluster.upgraded(3);
  await startIndex(cluster, "logs", 1, 1);
  await joinNode(cluster, "n4");
  cluster.node("n4").handle = () => new Promise(() => undefined);
  await cluster.clock.advance(15_000);
  const rollout = await rollOut(cluster, command, quickRestart(cluster));
  expect(rollout.exit).toBe(0);
  expect(rollout.commands.toSorted()).toEqual(["n1", "n2", "n3"]);
});

it("a rolling restart does not skip a node that was initially unreachable", async () => {
  const cluster = await DevNodeCluster.upgraded(2);
  cluster.cut("n2", "master");
  await cluster.clock.advance(40_000);
  expect((await rollOut(cluster, "")).exit).toBe(0);
  await cluster.runUntilDone(cluster.node("n1").restart());
  cluster.cuts.clear();
  await cluster.clock.advance(20_000);
  expect((await rollOut(cluster, "")).terminal.stdout.join()).toContain("n2");
  await cluster.runUntilDone(cluster.node("n2").stop());
  const last = new SimulatedRollout(cluster, "");
  await cluster.clock.advance(60_000);
  expect(last.exit).toBeUndefined();
  await cluster.runUntilDone(cluster.node("n2").start());
  await cluster.clock.advance(10_000);
  expect(last.exit).toBe(3);
  expect(last.terminal.stdout).toEqual(["restarted 2 of 2 data nodes"]);
  expect(cluster.state.intents.size).toBe(0);
});

it("a shard stays writable if it is created just as a rolling restart begins", async () => {
  const cluster = await DevNodeCluster.upgraded(2);
  for (const node of cluster.nodes.values()) {
    const handle = node.handle.bind(node);
    node.handle = async (method, request) => {
      if (method === "CreateShard") await pause(cluster.clock, 500);
      return handle(method, request);
    };
  }
  const writes: boolean[] = [];
  const rollout = new SimulatedRollout(cluster, command, async (nodeId) => {
    await pause(cluster.clock, 2_000);
    await cluster.node(nodeId).stop();
    await pause(cluster.clock, 2_000);
    writes.push(await cluster.write("logs", 0, { id: nodeId, body: "x" }));
    await cluster.node(nodeId).start();
    return undefined;
  });
  rollout.beforeCall = async (method) => {
    if (method !== "SetNodeIntent" || cluster.state.indices.has("logs")) return;
    await requestIndex(cluster, "logs", 1, 1);
    await pause(cluster.clock, 100);
  };
  await cluster.clock.advanceUntil(() => rollout.exit !== undefined, 600_000);
  expect(rollout.exit).toBe(0);
  expect(writes).toEqual([true, true]);
});

it("a node that is excluded from new allocations keeps its existing shard copies through a rolling restart", async () => {
  const cluster = await DevNodeCluster.upgraded(3);
  await startIndex(cluster, "logs", 1, 2);
  await setIntent(cluster, "exclude", "n1");
  const rollout = await rollOut(cluster, command, async (nodeId) => {
    await cluster.node(nodeId).stop();
    await cluster.node(nodeId).start();
    return undefined;
  });
  expect(rollout.exit).toBe(0);
  expect(cluster.isComplete("logs")).toBe(true);
});

it("'rollout --dry-run' fails for an index without replicas, unless downtime is allowed", async () => {
  const cluster = await DevNodeCluster.upgraded(2);
  await startIndex(cluster, "solo", 2, 0);
  const refused = await rollOut(cluster, "--dry-run");
  expect(refused.exit).toBe(1);
  expect(refused.error).toContain("index solo");
  expect((await rollOut(cluster, "--dry-run --allow-downtime")).exit).toBe(0);
});

it("'status' lists an unfinished rolling restart as a pending operation until it is cancelled", async () => {
  const cluster = await DevNodeCluster.upgraded(2);
  await startIndex(cluster, "logs", 1, 1);
  expect((await rollOut(cluster, command)).exit).toBe(1);
  expect((await findingsOf(cluster)).pending).toContainEqual(
    expect.objectContaining({
      kind: "rollout",
      owner: "eve",
      cancel_command: "node rollout --cancel",
    }),
  );
  expect((await rollOut(cluster, "--cancel")).exit).toBe(0);
  expect((await findingsOf(cluster)).pending.map(({ kind }) => kind)).not.toContain("rollout");
  expect(await callMaster(cluster, "ListSettingsHistory")).toMatchObject({ changes: [] });
  const { records } = cluster.state.settingsHistory;
  expect(records).toHaveLength(2);
  for (const { version } of records) {
    const revert = callMaster(cluster, "RevertSettings", { version });
    await expect(revert).rejects.toThrow("belongs to a rollout");
  }
});

it("cancelling a rolling restart names the nodes that are still marked as restarting", async () => {
  const cluster = await DevNodeCluster.upgraded(2);
  await startIndex(cluster, "logs", 1, 1);
  const rollout = new SimulatedRollout(cluster, command, () => new Promise(() => undefined));
  await cluster.clock.advanceUntil(() => rollout.commands.length > 0, 60_000);
  rollout.kill();
  const { terminal } = await rollOut(cluster, "--cancel");
  expect(terminal.stderr.join("\n")).toMatch(/restart of n1 stays announced.*node include/s);
});
