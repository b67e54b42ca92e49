/** Drills in which nodes or copies are lost. */
import type { SafeToRestartResponse__Output } from "../../../../src/common/generated/quidditch/master/SafeToRestartResponse.js";
import { checkLosses } from "../../../../src/master/placement/explain/loss-check.js";
import type { ClusterView } from "../../../../src/master/placement/view/cluster-view.js";
import type { LeaderStats } from "../../../../src/master/placement/view/leader-stats.js";
import { isActive, primaryOf } from "../../../../src/common/model/model.js";
import { between, chance, pick } from "../../seeded.js";
import { followAdvice } from "../advice.js";
import { usableShards } from "../claims.js";
import { writeEverywhere, writeUntil } from "../clients.js";
import { changeLeader } from "../faults.js";
import { freeNodeFor } from "../final-check.js";
import { gib } from "../machines.js";
import { type Scene, shardsOf, type Step } from "../scene.js";
import { checkStatus } from "../status.js";
import { runningNodes, untilIdle } from "./shared-steps.js";

/** Fills each disk to just below the low watermark, and causes the loss that the warning names. */
export async function loseAfterWarning(scene: Scene, { random }: Step): Promise<void> {
  const { cluster, machines } = scene;
  for (const { indexUuid } of scene.state.tombstones.sortedValues()) {
    await scene.call("PurgeIndex", { index: indexUuid });
  }
  // The warning does not expect that moves of other copies make space.
  const changes = [{ key: "cluster.routing.rebalance.enable", value: "none" }];
  await scene.call("UpdateClusterSettings", { changes });
  await scene.createIndex("d3", 1);
  await scene.createIndex("old2", random.below(3));
  await untilIdle(scene);
  if (chance(random, 0.6)) await scene.call("DeleteIndex", { index_name: "old2" });
  for (const nodeId of runningNodes(scene).filter(() => chance(random, 0.9))) {
    // A copy that has never started takes no space. Spare space would let the order decide.
    const held = cluster
      .node(nodeId)
      .heldShards()
      .filter(({ state }) => state !== "INITIALIZING");
    const isDeleted = !scene.state.indices.has("old2");
    const oldGib = isDeleted ? 30 : 1;
    const usedGib = held.reduce((sum, one) => sum + (one.indexName === "old2" ? oldGib : 1), 0);
    const ballastBytes = (84.5 - usedGib) * gib;
    cluster.node(nodeId).setFaults({ ballastBytes, indexBytes: { old2: oldGib * gib } });
  }
  await scene.wait(30_000);
  await checkRestartWithDeleted(scene);
  const leader = cluster.controller.leader();
  const [view, stats] = [leader.view(), leader.leaderStats()];
  if (view === undefined || stats === undefined) return;
  const risk = checkLosses(view, stats, []).node;
  const victim = risk?.name ?? pick(random, runningNodes(scene));
  const keys = usableShards(scene, []).filter((key) => view.load(victim).held.has(key));
  scene.note(`the loss warning: ${JSON.stringify(risk)}`);
  checkNamedDeleted(scene, view, stats);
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

/** Returns the index name of each shard of a restorable index whose files only this node has. */
function deletedOnlyOn({ cluster, machines, state }: Scene, nodeId: string): string[] {
  const others = machines.ids
    .filter((id) => id !== nodeId && machines.isUp(id))
    .flatMap((id) => cluster.node(id).heldShards());
  return cluster
    .node(nodeId)
    .heldShards()
    .filter(({ indexUuid }) => state.tombstones.get(indexUuid)?.kept !== undefined)
    .filter(
      (own) => !others.some((one) => one.indexUuid === own.indexUuid && one.shard === own.shard),
    )
    .map(({ indexName }) => indexName);
}

/** The files of Go data nodes have no index UUID, so their index is not certain. */
function areFilesKnown({ machines }: Scene): boolean {
  return machines.isCalm && !machines.ids.some((id) => machines.isGo(id) && machines.isUp(id));
}

/** Provokes a warning about each node, by reporting the disks of all other nodes as full. */
function checkNamedDeleted(scene: Scene, view: ClusterView, stats: LeaderStats): void {
  if (!areFilesKnown(scene)) return;
  for (const spared of runningNodes(scene)) {
    const disk: LeaderStats["disk"] = (id) => ({
      totalBytes: 1000 * gib,
      usedBytes: id === spared ? 0 : 1000 * gib,
    });
    const risk = checkLosses(view, { ...stats, disk }, []).node;
    if (risk === undefined || !scene.machines.isUp(risk.name)) continue;
    const lost = [...new Set(deletedOnlyOn(scene, risk.name))].sort().join();
    const named = risk.deletedIndexNames.join();
    scene.findings.expect(lost === named, "warning", () => {
      return `the deleted indices [${lost}] need ${risk.name}, not [${named}]`;
    });
    if (lost !== "") scene.coverage.count("claim: loss of a deleted index");
  }
}

/** A deleted index makes no restart unsafe, but the reason counts its last copies. */
async function checkRestartWithDeleted(scene: Scene): Promise<void> {
  const { findings, state } = scene;
  const answer = await scene.call<SafeToRestartResponse__Output>("SafeToRestart", {});
  if (answer === undefined || scene.state !== state || !areFilesKnown(scene)) return;
  for (const { node_id: nodeId, is_safe: isSafe, why, shards_at_risk: atRisk } of answer.nodes) {
    const isExplained =
      atRisk.length > 0 && atRisk.every((one) => state.indices.has(one.index_name));
    findings.expect(isSafe || isExplained, "safe", () => `no existing index needs ${nodeId}`);
    if (!isSafe || !scene.machines.isUp(nodeId)) continue;
    const count = deletedOnlyOn(scene, nodeId).length;
    const claimed = Number(/deleted indices would need (\d+)/.exec(why)?.[1] ?? 0);
    findings.expect(claimed === count, "safe", () => {
      return `${String(count)} deleted shards need ${nodeId}, but the reason is: ${why}`;
    });
    if (count > 0) scene.coverage.count("claim: safe with a deleted index");
  }
}

/** Two nodes are lost together, or minutes apart, while their index may be deleted. */
export async function loseTwoNodes(scene: Scene, { random }: Step): Promise<void> {
  const { machines } = scene;
  await scene.createIndex("d6", pick(random, [2, 3]));
  await untilIdle(scene);
  const [first, second] = runningNodes(scene);
  if (first === undefined || second === undefined) return;
  const uuid = scene.state.indices.get("d6")?.uuid ?? "";
  const gapMs = pick(random, [0, 100_000, 100_000]);
  if (chance(random, 0.7)) await scene.call("DeleteIndex", { index_name: "d6" });
  writeUntil(scene, random, scene.nowMs + 20_000);
  scene.run("loss", () => machines.cutOff([first], gapMs + 130_000));
  await scene.wait(gapMs);
  scene.run("loss", () => machines.cutOff([second], 130_000));
  await scene.wait(25_000);
  await scene.call("UndeleteIndex", { index: uuid });
  await checkStatus(scene);
  const { findings } = await scene.status();
  const delayed = findings.find(({ kind }) => kind === "copying_delayed")?.subjects ?? [];
  // The first node can form a mass loss with a node that was lost just before the drill.
  const hasEarlierLoss = [...scene.state.absences.values()].some(
    ({ nodeId }) => nodeId !== first && nodeId !== second,
  );
  const isDelayed = hasEarlierLoss ? delayed.includes(second) : delayed.length > 0;
  scene.findings.expect(
    !isDelayed || gapMs === 0,
    "delayed",
    () => "two separate losses count as one",
  );
  await scene.wait(between(random, 0, 60_000));
  await changeLeader(scene, 500);
}

/** A primary restarts during a recovery, and then misses that its replica replaces it and moves. */
export async function outdateRestartedPrimary(scene: Scene, { random }: Step): Promise<void> {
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
  scene.run("cut", () => machines.cutOff([old], 60_000, "the leader"));
  await scene.wait(25_000);
  const drain = { kind: "NODE_INTENT_KIND_DRAIN", owner: "eve", expires_in_ms: 40_000 };
  await scene.call("SetNodeIntent", { ...drain, node_id: primaryNode() });
  // While the shard waits for its replica, the drained node would keep its files.
  await scene.propose({ kind: "index.settings", name: "d1", patch: { numberOfReplicas: 0 } });
  await scene.wait(25_000);
  writeEverywhere(scene);
}

/** No node can create a copy until the leader has given up. */
export async function failEachCopy(scene: Scene, step: Step): Promise<void> {
  const nodes = runningNodes(scene).map((nodeId) => scene.cluster.node(nodeId));
  for (const node of nodes) node.setFaults({ failCreate: true });
  await scene.createIndex("d1", 0);
  const custom = { "index.allocation.max_retries": "1" };
  await scene.propose({ kind: "index.settings", name: "d1", patch: { custom } });
  await scene.wait(15_000);
  for (const node of nodes) node.setFaults({});
  await followAdvice(scene, step, "shard retry");
}

/** A removed node still acts as a primary when it reaches the leader again, but not its replicas. */
export async function returnRemovedNode(scene: Scene, { random }: Step): Promise<void> {
  const { machines } = scene;
  await scene.createIndex("d3", 1);
  await untilIdle(scene);
  const nodeId = pick(random, runningNodes(scene));
  scene.run("cut", () => machines.cutOff([nodeId], 50_000, "the data nodes"));
  scene.run("cut", () => machines.cutOff([nodeId], 30_000, "the leader"));
  await scene.wait(15_000);
  await scene.call("RemoveNode", { node_id: nodeId });
  await scene.wait(15_000);
  // The writes must be running when the leader sends its first order.
  for (let count = 0; count < 10_000 && !scene.state.nodes.has(nodeId); count += 1) {
    await scene.wait(1);
  }
  writeEverywhere(scene);
  await untilIdle(scene);
}
