/** Faults of data nodes, of the network and of the masters. */
import { limits } from "../../../src/master/leader/limits.js";
import { danglingOn } from "../../../src/master/state/nodes/absence.js";
import type { ClusterState } from "../../../src/common/model/model.js";
import { pick } from "../seeded.js";
import { gib } from "./machines.js";
import { isBlockDelivered } from "./protections.js";
import { type Action, indexNames, type Scene, shardsOf, type Step } from "./scene.js";

const calmWeather = { delayMsMax: 2, lostOf1000: 0 };

export async function crash(scene: Scene, nodeIds: readonly string[], step: Step): Promise<void> {
  const { machines } = scene;
  for (const nodeId of nodeIds) machines.crash(nodeId, pick(step.random, ["process", "power"]));
  await scene.wait(step.lastsMs);
  for (const nodeId of nodeIds) machines.start(nodeId);
}

function someZone({ machines }: Scene, { random }: Step): string[] {
  const zone = random.below(3);
  return machines.ids.filter((_, at) => at % 3 === zone);
}

function someNode({ machines }: Scene, { random }: Step): string {
  return pick(random, machines.ids);
}

export async function withFaults(scene: Scene, step: Step, faults: object): Promise<void> {
  const node = scene.cluster.node(someNode(scene, step));
  if (!node.isUp) return;
  scene.note(`${node.nodeId} has ${JSON.stringify(faults)}`);
  node.setFaults(faults);
  await scene.wait(step.lastsMs);
  if (scene.machines.isUp(node.nodeId)) node.setFaults({});
}

/** Excuses the shards that the node has, because the leader learns of the loss only later. */
function excuseCopiesOn(scene: Scene, nodeId: string): void {
  const { state } = scene;
  for (const { indexUuid, shard } of danglingOn(state, nodeId)) scene.excuse(indexUuid, shard, 0);
  const kept = [...state.tombstones.values()].flatMap((one) => one.kept ?? []);
  for (const { uuid, shards } of [...state.indices.values(), ...kept]) {
    for (const { number, copies } of shards) {
      if (copies.some((copy) => copy.nodeId === nodeId)) scene.excuse(uuid, number, 0);
    }
  }
}

async function loseDisk(scene: Scene, step: Step): Promise<void> {
  const nodeId = someNode(scene, step);
  excuseCopiesOn(scene, nodeId);
  scene.machines.wipe(nodeId);
  await crash(scene, [nodeId], step);
}

/** The later mount hides the documents that the node has stored meanwhile. */
function startUnmounted(scene: Scene, step: Step): Promise<void> {
  const nodeId = someNode(scene, step);
  const excuse = (): void => {
    excuseCopiesOn(scene, nodeId);
  };
  excuse();
  return scene.machines.startUnmounted(nodeId, step.lastsMs, excuse);
}

export async function changeLeader(scene: Scene, electionMs: number): Promise<void> {
  if (!scene.hasLeader) return;
  scene.note("the leader steps down");
  scene.machines.disturb();
  scene.cluster.plane.setLeading(false);
  await scene.wait(electionMs);
  scene.cluster.plane.setLeading(true);
}

export async function restoreBackup(scene: Scene, backup: ClusterState): Promise<void> {
  const { cluster, machines } = scene;
  if (!scene.hasLeader) return;
  scene.note(`restoring the backup of version ${String(backup.version)}`);
  const { state, nowMs: startMs } = scene;
  scene.isBlockHeld = !isBlockDelivered(scene, startMs);
  machines.disturb();
  await cluster.restore(backup);
  scene.isBlockHeld = false;
  scene.kinds.onRestored();
  // A node that the restore has not reached may have the only copy with the newest documents.
  const isPartial = scene.nowMs - startMs >= limits.restoreWaitMsMax;
  for (const { index, shard } of shardsOf(backup)) {
    const isDeleted = state.indices.get(index.name)?.uuid !== index.uuid;
    if (isDeleted || isPartial) scene.excuse(index.uuid, shard.number);
  }
  machines.disturb();
  scene.note("restored the backup");
  scene.coverage.count("backup restored");
}

export const faultActions: Readonly<Record<string, Action>> = {
  crash: (scene, step) => crash(scene, [someNode(scene, step)], step),
  crashZone: (scene, step) => crash(scene, someZone(scene, step), step),
  stop: async (scene, step) => {
    const nodeId = someNode(scene, step);
    await scene.machines.stop(nodeId);
    await scene.wait(step.lastsMs);
    scene.machines.start(nodeId);
  },
  cutNode: (scene, step) => scene.machines.cutOff([someNode(scene, step)], step.lastsMs),
  cutFromLeader: (scene, step) =>
    scene.machines.cutOff([someNode(scene, step)], step.lastsMs, "the leader"),
  cutFromPeers: (scene, step) =>
    scene.machines.cutOff([someNode(scene, step)], step.lastsMs, "the data nodes"),
  deafen: (scene, step) => scene.machines.deafen(someNode(scene, step), step.lastsMs),
  restartAtOnce: (scene, step) => crash(scene, [someNode(scene, step)], { ...step, lastsMs: 0 }),
  startUnmounted: (scene, step) => (step.amount < 0.3 ? startUnmounted(scene, step) : undefined),
  cutZone: (scene, step) => scene.machines.cutOff(someZone(scene, step), 2 * step.lastsMs),
  loseDisk: (scene, step) => (step.amount < 0.3 ? loseDisk(scene, step) : undefined),
  fillDisk: (scene, step) =>
    withFaults(scene, step, { ballastBytes: pick(step.random, [84, 91, 96]) * gib }),
  failCopies: (scene, step) =>
    withFaults(scene, step, pick(step.random, [{ failCreate: true }, { failRecoveryPercent: 50 }])),
  badNetwork: async (scene, { random, lastsMs }) => {
    const durationMs = Math.min(lastsMs, 15_000);
    scene.machines.disturb(durationMs);
    scene.cluster.networkConditions = { delayMsMax: pick(random, [20, 200, 1000]), lostOf1000: 20 };
    await scene.wait(durationMs);
    scene.cluster.networkConditions = calmWeather;
  },
  limitMemory: (scene, step) => scene.memory.limit(step, indexNames),
  newLeader: (scene, { amount }) => changeLeader(scene, amount * 2000),
  pauseLeader: (scene, { amount }) => {
    scene.note("the leader is paused");
    scene.machines.disturb(amount * 5000);
    scene.cluster.pauseLeader(amount * 5000);
  },
  emptyMaster: (scene, { lastsMs }) => scene.masters.emptyOne(lastsMs),
  backUp: (scene) => {
    if (scene.hasLeader) scene.backups.push(scene.state);
    return scene.propose({ kind: "cluster.backedUp", version: scene.state.version });
  },
  restoreBackup: (scene, { amount, random }) =>
    amount < 0.3 && scene.backups.length > 0
      ? restoreBackup(scene, pick(random, scene.backups))
      : undefined,
};
