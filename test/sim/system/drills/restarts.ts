/** Drills in which nodes restart. */
import { exitCode } from "../../../../src/common/base/errors.js";
import { isLeaving } from "../../../../src/master/state/nodes/absence.js";
import { isActive } from "../../../../src/common/model/model.js";
import { runSimulatedAdmin } from "../../../support/cli/simulated-admin.js";
import { SimulatedRollout } from "../../../support/cli/simulated-rollout.js";
import { chance, pick } from "../../seeded.js";
import { checkHistory, stopSafeNodes, usableShards } from "../claims.js";
import { writeEverywhere, writeUntil } from "../clients.js";
import { type Scene, shardsOf, type Step } from "../scene.js";
import { checkStatus } from "../status.js";
import { checkDrains, runningNodes, untilIdle } from "./shared-steps.js";

/** In an idle cluster, a rollout ends, and makes no shard unusable that has a second copy. */
export async function rollOutIdleCluster(scene: Scene, { random }: Step): Promise<void> {
  const { cluster, machines, findings } = scene;
  await runSimulatedAdmin(cluster, "node rollout --cancel");
  await scene.createIndex("d2", random.below(3));
  await untilIdle(scene);
  const unused = runningNodes(scene).find((id) => cluster.node(id).heldShards().length === 0);
  if (unused !== undefined) machines.deaf.add(unused);
  await scene.wait(30_000);
  const dryRun = await runSimulatedAdmin(cluster, "node rollout --dry-run");
  findings.expect(
    !/recover|checking whether/.test(dryRun.output),
    "rollout",
    () => `the dry run says: ${dryRun.output}`,
  );
  const replicated = shardsOf(scene.state)
    .filter(({ shard }) => shard.copies.filter(isActive).length > 1)
    .map(({ index, shard }) => `${index.name}/${String(shard.number)}`);
  writeUntil(scene, random, scene.nowMs + 30_000);
  const mayLoseCopies = hasMisplacedCopy(scene);
  const line = "--yes --allow-downtime --timeout 20m -- restart {node}";
  const rollout = new SimulatedRollout(cluster, line, async (nodeId) => {
    if (chance(random, 0.5)) await machines.stop(nodeId);
    else machines.crash(nodeId);
    const usable = usableShards(scene, []);
    const lost = replicated.find((key) => !usable.includes(key));
    findings.expect(
      lost === undefined,
      "safe",
      () => `the rollout has stopped ${nodeId}, which ${lost ?? ""} needs`,
    );
    await scene.wait(pick(random, [0, 5000]));
    machines.start(nodeId);
    await checkStatus(scene);
    return undefined;
  });
  while (rollout.exit === undefined) await scene.wait(1000);
  machines.deaf.clear();
  const isExcused = mayLoseCopies && / unassigned\./.test(rollout.error);
  findings.expect(
    rollout.exit === exitCode.clean || isExcused,
    "rollout",
    () => `it fails: ${rollout.error}`,
  );
  await checkHistory(scene);
  scene.coverage.count("claim: rollout");
}

/** True if the rules may keep a copy from returning to its node, because of its zone, a drain or old files. */
function hasMisplacedCopy({ state, config, dangling }: Scene): boolean {
  return shardsOf(state).some(({ index, shard }) => {
    const zones = shard.copies
      .filter(isActive)
      .map(({ nodeId }) => state.nodes.get(nodeId)?.attributes.labels["zone"]);
    const sharesZone = config.hasZones && new Set(zones).size < zones.length;
    const isDrained = shard.copies.some((copy) => isActive(copy) && isLeaving(state, copy.nodeId));
    return sharesZone || isDrained || dangling.some(({ indexName }) => indexName === index.name);
  });
}

/** The leader does not notice the restart, so the copies stay active while the node opens them. */
export async function restartUnnoticed(scene: Scene, step: Step): Promise<void> {
  await scene.createIndex("d3", 1);
  await untilIdle(scene);
  const nodeId = pick(step.random, runningNodes(scene));
  scene.machines.crash(nodeId);
  const isStuck = chance(step.random, 0.1);
  scene.machines.start(nodeId, isStuck ? 720_000 : 90_000);
  await untilIdle(scene);
  if (isStuck) await checkUnopened(scene, nodeId);
  await stopSafeNodes(scene, step);
}

async function checkUnopened(scene: Scene, nodeId: string): Promise<void> {
  await scene.wait(610_000);
  const { findings } = await scene.status();
  const hasCopy = shardsOf(scene.state).some(({ shard }) =>
    shard.copies.some((copy) => isActive(copy) && copy.nodeId === nodeId),
  );
  const isReported = findings.some(({ kind }) => kind === "copies_not_opened");
  scene.findings.expect(
    isReported || !hasCopy,
    "status",
    () => `it omits that ${nodeId} opens no copy`,
  );
}

/** A node starts once without its disk, and then opens its copies slowly. */
export async function remountDisk(scene: Scene, { random }: Step): Promise<void> {
  const { machines } = scene;
  await scene.createIndex("d3", 0);
  await untilIdle(scene);
  writeEverywhere(scene);
  await scene.wait(1000);
  const nodeId = pick(random, runningNodes(scene));
  // Without an allocation, no new copy gets documents that the real disk would hide.
  const changes = [{ key: "cluster.routing.allocation.enable", value: "none" }];
  await scene.call("SetExpiringSettings", { changes, expires_in_ms: 20_000 });
  await machines.startUnmounted(nodeId, 10_000, () => undefined);
  machines.crash(nodeId);
  machines.start(nodeId, 40_000);
  await scene.wait(5000);
  await checkDrains(scene, [nodeId]);
}
