/** Drills for the nodes of the library, while clients use one index. */
import { type IndexRecord, isActive } from "../../../../src/common/model/model.js";
import { runSimulatedAdmin } from "../../../support/cli/simulated-admin.js";
import { SimulatedRollout } from "../../../support/cli/simulated-rollout.js";
import { between, chance, pick, wholeBetween } from "../../seeded.js";
import { writeEverywhere } from "../clients.js";
import { GoCoordinator } from "../go-coordinator.js";
import { diverge } from "../library-faults.js";
import type { Scene, Step } from "../scene.js";
import { runningNodes, untilIdle } from "./shared-steps.js";

const calmName = "calm3";

/** Returns undefined unless the library's nodes serve each shard of the new index. */
async function createOnLibrary(
  scene: Scene,
  name: string,
  replicasCount: number,
): Promise<IndexRecord | undefined> {
  await scene.createIndex(name, replicasCount);
  await untilIdle(scene);
  const index = scene.state.indices.get(name);
  const isServed = index?.shards.every(({ copies }) =>
    copies.some((copy) => isActive(copy) && scene.machines.isLibrary(copy.nodeId)),
  );
  return isServed === true ? index : undefined;
}

export async function promoteDuringResync(scene: Scene, step: Step): Promise<void> {
  const index = await createOnLibrary(scene, "d1", 2);
  for (let count = 0; index !== undefined && count < 3; count += 1) {
    scene.clients.burst(index, step.random);
    await scene.wait(1000);
    await diverge(scene, step);
    scene.clients.burst(index, step.random);
    await scene.wait(12_000);
  }
}

/**
 * Without other faults, no request fails during a drain, a rebalancing, a join or a rollout.
 * In most runs, a Go coordination node searches, too.
 */
export async function moveUnderLoad(scene: Scene, step: Step): Promise<void> {
  const { clients } = scene;
  const { random } = step;
  await runSimulatedAdmin(scene.cluster, "node rollout --cancel");
  const changes = [{ key: "cluster.routing.rebalance.enable", value: "all" }];
  await scene.call("UpdateClusterSettings", { changes });
  const index = await createOnLibrary(scene, calmName, wholeBetween(random, 0, 2));
  if (index === undefined) return;
  writeEverywhere(scene);
  clients.calmUuid = index.uuid;
  let isMoving = true;
  clients.runWhile(random, () => isMoving, index);
  if (chance(random, 0.7)) {
    const coordinator = new GoCoordinator(scene, random);
    scene.run("coordination node", () => coordinator.searchWhile(calmName, () => isMoving));
    // The leader learns of the first call with its next probe.
    await scene.wait(10_000);
    scene.coverage.count("claim: coordination node under load");
  }
  for (let count = 0; count < 2; count += 1) {
    await pick(random, [drainAndRefill, joinAndDrain, returnAndDrain, rollOut])(scene, step);
  }
  isMoving = false;
  while (!clients.isIdle) await scene.wait(1000);
  clients.calmUuid = "";
}

/** After the drain, the rebalancing moves copies back. */
async function drainAndRefill(scene: Scene, { random }: Step): Promise<void> {
  const nodeId = pick(
    random,
    runningNodes(scene).filter((id) => scene.machines.isLibrary(id)),
  );
  const drain = { kind: "NODE_INTENT_KIND_DRAIN", owner: "eve", node_id: nodeId };
  const before = copiesCountOn(scene, nodeId);
  await scene.call("SetNodeIntent", drain);
  await scene.wait(between(random, 1000, 45_000));
  const drained = copiesCountOn(scene, nodeId);
  await scene.call("ClearNodeIntent", drain);
  await scene.wait(15_000);
  if (drained < before) scene.coverage.count("claim: drain under load");
  if (drained < copiesCountOn(scene, nodeId)) scene.coverage.count("claim: rebalancing under load");
}

async function joinAndDrain(scene: Scene, step: Step): Promise<void> {
  await scene.wait(between(step.random, 0, 10_000));
  scene.machines.start(scene.machines.add());
  await scene.wait(1000);
  await drainAndRefill(scene, step);
  scene.coverage.count("claim: join under load");
}

/** A node without a copy of the index stops for a long time. */
async function returnAndDrain(scene: Scene, step: Step): Promise<void> {
  const { machines } = scene;
  const nodeId = machines.add();
  const drain = { kind: "NODE_INTENT_KIND_DRAIN", owner: "eve", node_id: nodeId };
  machines.start(nodeId);
  await scene.wait(1000);
  await scene.call("SetNodeIntent", drain);
  await scene.wait(30_000);
  if (copiesCountOn(scene, nodeId) === 0) await machines.stop(nodeId);
  await scene.call("ClearNodeIntent", drain);
  await scene.wait(between(step.random, 0, 150_000));
  machines.start(nodeId, 0);
  await drainAndRefill(scene, step);
  await drainAndRefill(scene, step);
}

function copiesCountOn({ state }: Scene, nodeId: string): number {
  return (state.indices.get(calmName)?.shards ?? [])
    .flatMap(({ copies }) => copies)
    .filter((copy) => isActive(copy) && copy.nodeId === nodeId).length;
}

/** A shard with one copy cannot be used while its node restarts, so each needs a second one. */
async function rollOut(scene: Scene, step: Step): Promise<void> {
  const { machines, cluster } = scene;
  const shards = scene.state.indices.get(calmName)?.shards ?? [];
  if (shards.some(({ copies }) => copies.filter(isActive).length < 2))
    return drainAndRefill(scene, step);
  const line = "--yes --allow-downtime --timeout 5m -- restart {node}";
  const rollout = new SimulatedRollout(cluster, line, async (nodeId) => {
    await machines.stop(nodeId);
    await scene.wait(pick(step.random, [0, 5000]));
    machines.start(nodeId, 0);
    scene.coverage.count("claim: rollout under load");
    return undefined;
  });
  while (rollout.exit === undefined) await scene.wait(1000);
  await runSimulatedAdmin(cluster, "node rollout --cancel");
}
