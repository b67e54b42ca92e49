/**
 * A rollout over 100 reference nodes in virtual time.
 *
 * CI checks the same behaviour faster: unit/cli/rollout, e2e/rollout.
 */
import { expect, it } from "vitest";

import { clusterHealth } from "../../../src/master/state/health.js";
import { inBackground, RolloutFixture } from "../../support/cli/simulated-rollout.js";

const minuteMs = 60_000;

it("a rolling restart of 100 nodes finishes within 30 minutes, although the leader and the CLI are killed midway", async () => {
  const scene = await RolloutFixture.create({
    nodesCount: 100,
    zones: ["a", "b", "c"],
    indicesCount: 10,
    shardsCount: 50,
    replicasCount: 1,
    recoveryMs: 10_000,
  });
  const { cluster } = scene;
  const { clock } = cluster;
  const write = async (id: string): Promise<void> => {
    for (let shard = 0; shard < 50; shard += 1)
      inBackground(cluster.write("i1", shard, { id, body: id }));
    await clock.advance(5_000);
  };
  await write("before");
  const processes = new Set([...scene.state.nodes.values()].map((node) => node.processUuid));
  const restart = scene.restartWithDowntime(2 * minuteMs);
  const startMs = clock.monotonicMs();

  // While zone a is down, the leader is killed, and then the command.
  const first = scene.start("-- restart {node}", restart);
  await clock.advance(30_000);
  await scene.killLeader(5_000);
  await write("zone a is down");
  await clock.advance(30_000);
  expect(first).toMatchObject({ exit: undefined, commands: { length: 34 } });
  first.kill();

  // The next command is killed in the middle of its announcements for zone b.
  const second = scene.start("-- restart {node}", restart);
  await scene.until(() => scene.state.intents.has("restart/n29"));
  second.kill();
  expect(second.commands).toEqual([]);

  // The leader is killed again while copies recover.
  const third = scene.start("-- restart {node}", restart);
  await scene.until(() => clusterHealth(scene.state).initializingShards > 0);
  await scene.killLeader(5_000);
  await write("copies recover");
  await scene.until(() => third.exit !== undefined);
  const minutes = (clock.monotonicMs() - startMs) / minuteMs;

  expect(third).toMatchObject({ exit: 0, error: "" });
  expect(third.terminal.stdout).toEqual(["restarted 100 of 100 data nodes"]);
  expect(minutes).toBeLessThan(30);
  expect(clusterHealth(scene.state).status).toBe("GREEN");
  expect([...scene.stoppedNodeIds].sort()).toEqual([...cluster.nodes.keys()].sort());
  const nodes = [...scene.state.nodes.values()];
  expect(nodes.filter((node) => !processes.has(node.processUuid))).toHaveLength(100);
  const zones = scene.stoppedNodeIds.map(
    (id) => scene.state.nodes.get(id)?.attributes.labels["zone"],
  );
  expect(zones.join("")).toMatch(/^a+b+c+$/);

  // Moves for balance would start after the last announcement has ended.
  await clock.advance(2 * minuteMs);
  expect(scene.redShardsCountMax).toBe(0);
  expect(scene.strayCopies).toEqual([]);
  expect(cluster.acknowledgedWrites.size).toBeGreaterThan(100);
  expect(cluster.writesLostOnCopies("i1")).toEqual([]);
  expect(scene.state.intents.size).toBe(0);
  expect(Object.keys(scene.state.settings).join()).not.toContain("rollout");
}, 1_800_000);
