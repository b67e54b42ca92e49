/**
 * Drills: sequences that need exact timing or an idle cluster, and so hardly ever arise from random
 * steps. One follows the faults of each run, on the cluster that those faults have left.
 */
import { exitCode } from "../../../src/base/errors.js";
import { checkLosses } from "../../../src/placement/explain/loss-check.js";
import { isActive, primaryOf } from "../../../src/state/model.js";
import { runSimulatedAdmin } from "../../support/cli/simulated-admin.js";
import { SimulatedRollout } from "../../support/cli/simulated-rollout.js";
import { between, chance, pick } from "../seeded.js";
import { followAdvice } from "./advice.js";
import { checkHistory, stopSafeNodes, usableShards } from "./claims.js";
import { writeEverywhere, writeUntil } from "./clients.js";
import { changeLeader, restoreBackup } from "./faults.js";
import { freeNodeFor } from "./final-check.js";
import { gib } from "./machines.js";
import { type Action, type Scene, shardsOf, type Step } from "./scene.js";
import { checkStatus } from "./status.js";

function runningNodes({ machines }: Scene): string[] {
  return machines.ids.filter((nodeId) => machines.isUp(nodeId) && !machines.isGo(nodeId));
}

/** Waits until the leader knows of each fault, and the state has not changed for a while. */
async function untilIdle(scene: Scene): Promise<void> {
  for (let version = -1; version !== scene.state.version || !scene.machines.isKnown;) {
    ({ version } = scene.state);
    await scene.wait(8000);
  }
}

/** Fills each disk to just below the low watermark, and causes the loss that the warning names. */
async function loseAfterWarning(scene: Scene, { random }: Step): Promise<void> {
  const { cluster, machines } = scene;
  for (const { indexUuid } of scene.state.tombstones.sortedValues()) {
    await scene.call("PurgeIndex", { index: indexUuid });
  }
  await scene.createIndex("d3", 1);
  await scene.createIndex("old2", random.below(3));
  await untilIdle(scene);
  if (chance(random, 0.6)) await scene.call("DeleteIndex", { index_name: "old2" });
  for (const nodeId of runningNodes(scene).filter(() => chance(random, 0.9))) {
    const held = cluster.node(nodeId).heldShards();
    const isDeleted = !scene.state.indices.has("old2");
    const oldGib = isDeleted ? 30 : 1;
    const usedGib = held.reduce((sum, one) => sum + (one.indexName === "old2" ? oldGib : 1), 0);
    const ballastBytes = (84.5 - usedGib) * gib;
    cluster.node(nodeId).setFaults({ ballastBytes, indexBytes: { old2: oldGib * gib } });
  }
  await scene.wait(30_000);
  const leader = cluster.controller.leader();
  const [view, stats] = [leader.view(), leader.leaderStats()];
  if (view === undefined || stats === undefined) return;
  const risk = checkLosses(view, stats, []).node;
  const victim = risk?.name ?? pick(random, runningNodes(scene));
  const keys = usableShards(scene, []).filter((key) => view.load(victim).held.has(key));
  scene.note(`the loss warning: ${JSON.stringify(risk)}`);
  machines.crash(victim);
  await scene.wait(70_000);
  await untilIdle(scene);
  const incomplete = shardsOf(scene.state).filter(
    ({ index, shard }) =>
      keys.includes(`${index.name}/${String(shard.number)}`) && !shard.copies.every(isActive),
  );
  // These surely lack nothing but space. The others may also lack an allowed node.
  const lacking = incomplete.filter(({ index, shard }) => freeNodeFor(scene, index, shard));
  const warnedCount = risk?.unplacedCount ?? 0;
  const isRight = lacking.length <= warnedCount && warnedCount <= incomplete.length;
  scene.findings.expect(isRight, "warning", () => {
    const truth = `${String(lacking.length)} to ${String(incomplete.length)} shards lack space`;
    return `without ${victim}, ${truth}, not ${String(warnedCount)}`;
  });
  scene.coverage.count(`claim: ${risk === undefined ? "no " : ""}loss warning`);
  for (const nodeId of runningNodes(scene)) cluster.node(nodeId).setFaults({});
}

/** In an idle cluster, a rollout ends, and makes no shard unusable that has a second copy. */
async function rollOutIdleCluster(scene: Scene, { random }: Step): Promise<void> {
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
  findings.expect(rollout.exit === exitCode.clean, "rollout", () => `it fails: ${rollout.error}`);
  await checkHistory(scene);
  scene.coverage.count("claim: rollout");
}

/** The restored index has a newer namesake on the nodes, and another index is unknown. */
async function restoreOlderIndex(scene: Scene, step: Step): Promise<void> {
  await scene.createIndex("d2", step.random.below(2));
  await untilIdle(scene);
  const block = (value: string | null): Promise<void> =>
    scene.propose({
      kind: "index.settings",
      name: "d2",
      patch: { custom: { "index.blocks.write": value } },
    });
  if (chance(step.random, 0.3)) await block("true");
  scene.backup = scene.state;
  await scene.call("DeleteIndex", { index_name: "d2" });
  await scene.createIndex("d2", step.random.below(2));
  await scene.createIndex("late1", 1);
  await untilIdle(scene);
  writeEverywhere(scene);
  await restoreBackup(scene);
  await untilIdle(scene);
  writeEverywhere(scene);
  await block(null);
  for (const prefix of ["index adopt", "index", "index"]) {
    await followAdvice(scene, step, prefix);
    await untilIdle(scene);
  }
}

/** Two nodes are lost together, or minutes apart, while their index may be deleted. */
async function loseTwoNodes(scene: Scene, { random }: Step): Promise<void> {
  const { machines } = scene;
  await scene.createIndex("d6", pick(random, [2, 3]));
  await untilIdle(scene);
  const [first, second] = runningNodes(scene);
  if (first === undefined || second === undefined) return;
  const uuid = scene.state.indices.get("d6")?.uuid ?? "";
  const gapMs = pick(random, [0, 100_000]);
  if (chance(random, 0.5)) await scene.call("DeleteIndex", { index_name: "d6" });
  writeUntil(scene, random, scene.nowMs + 20_000);
  scene.run("loss", () => machines.cutOff([first], gapMs + 130_000));
  await scene.wait(gapMs);
  scene.run("loss", () => machines.cutOff([second], 130_000));
  await scene.wait(25_000);
  await scene.call("UndeleteIndex", { index: uuid });
  await checkStatus(scene);
  const { findings } = await scene.status();
  const isDelayed = findings.some(({ kind }) => kind === "copying_delayed");
  scene.findings.expect(
    !isDelayed || gapMs === 0,
    "delayed",
    () => "two separate losses count as one",
  );
  await scene.wait(between(random, 0, 60_000));
  await changeLeader(scene, 500);
}

/** A primary restarts during a recovery, and then misses that its replica replaces it and moves. */
async function outdateRestartedPrimary(scene: Scene, { random }: Step): Promise<void> {
  const { cluster, machines } = scene;
  await scene.createIndex("d1", 0, 3_600_000);
  await untilIdle(scene);
  const primaryNode = (): string => {
    const shard = scene.state.indices.get("d1")?.shards[0];
    return (shard && primaryOf(shard)?.nodeId) ?? "";
  };
  const old = primaryNode();
  if (old === "") return;
  for (const nodeId of runningNodes(scene)) cluster.node(nodeId).setFaults({ recoveryMs: 3000 });
  await scene.propose({ kind: "index.settings", name: "d1", patch: { numberOfReplicas: 1 } });
  await scene.wait(between(random, 0, 1000));
  machines.crash(old);
  machines.start(old);
  await scene.wait(between(random, 500, 2000));
  scene.run("cut", () => machines.cutOff([old], 60_000, true));
  await scene.wait(25_000);
  const drain = { kind: "NODE_INTENT_KIND_DRAIN", owner: "eve", expires_in_ms: 40_000 };
  await scene.call("SetNodeIntent", { ...drain, node_id: primaryNode() });
  await scene.wait(25_000);
  writeEverywhere(scene);
}

/** The leader does not notice the restart, so the copies stay active while the node opens them. */
async function restartUnnoticed(scene: Scene, step: Step): Promise<void> {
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

export const drills: Readonly<Record<string, Action>> = {
  loseAfterWarning,
  rollOutIdleCluster,
  restoreOlderIndex,
  loseTwoNodes,
  outdateRestartedPrimary,
  restartUnnoticed,
};

export const requiredOfDrills: readonly string[] = [
  "claim: loss warning",
  "claim: no loss warning",
  "claim: rollout",
];
