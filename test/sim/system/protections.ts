/** Checks the blocks of the cluster, its limit of shards, and replicas that follow the nodes. */
import type { Change, StateDelta } from "../../../src/master/state/changes.js";
import { type ClusterState, type IndexRecord, isActive } from "../../../src/common/model/model.js";
import type { Scene } from "./scene.js";

export const requiredOfProtections: readonly string[] = [
  "replicas expanded",
  "replicas reduced",
  "claim: read-only",
];

/** Time in which a leader tells the nodes that it can reach about a block. */
const deliveryMs = 3000;
const expansionKey = "index.auto_expand_replicas";

function hasBlock({ settings }: ClusterState, ...names: readonly string[]): boolean {
  return names.some((name) => settings[`cluster.blocks.${name}`] === "true");
}

export function isClusterReadOnly(state: ClusterState): boolean {
  return hasBlock(state, "read_only", "read_only_allow_delete");
}

/** True if a leader has had the time to send the last block to each node. */
export function isBlockDelivered(scene: Scene, atMs: number): boolean {
  return scene.machines.isKnown && atMs > scene.blockedSinceMs + deliveryMs && !scene.isBlockHeld;
}

export function checkProtections(scene: Scene, delta: StateDelta): void {
  const { before, after, changes } = delta;
  const { coverage } = scene;
  if (!isClusterReadOnly(before) && isClusterReadOnly(after)) {
    scene.blockedSinceMs = scene.nowMs;
    coverage.count("claim: read-only");
  }
  const command = scene.cluster.plane.appliedCommands.at(-1);
  const isByOperator =
    command?.kind === "index.purge" && command.reasons?.[0]?.reason.includes("operator") === true;
  const isForbidden =
    isByOperator && hasBlock(before, "read_only") && scene.nowMs > scene.blockedSinceMs;
  scene.findings.expect(!isForbidden, "protection", () => "an operator has purged an index");
  for (const change of changes) {
    if (change.kind === "index") checkIndexChange(scene, delta, change);
  }
}

function checkIndexChange(
  scene: Scene,
  { before, after }: StateDelta,
  { name, before: old, after: index }: Extract<Change, { kind: "index" }>,
): void {
  const command = scene.cluster.plane.appliedCommands.at(-1);
  const isForbidden =
    (old === undefined && isClusterReadOnly(before)) ||
    (index === undefined && hasBlock(before, "read_only")) ||
    (command?.kind === "index.create" && (hasBlock(before, "create_index") || isFull(after)));
  scene.findings.expect(
    !isForbidden,
    "protection",
    () => `${command?.kind ?? ""} has changed ${name}`,
  );
  if (command?.kind === "index.settings" && command.epoch !== undefined && old && index)
    checkExpansion(scene, old, index);
}

function isFull({ settings, nodes, indices }: ClusterState): boolean {
  const nodesCount = nodes.sortedValues().filter(({ status }) => status !== "offline").length;
  const copiesCount = indices
    .sortedValues()
    .filter(({ state }) => state === "open")
    .reduce((sum, one) => sum + one.shards.length * (one.settings.numberOfReplicas + 1), 0);
  const perNode = Number(settings["cluster.max_shards_per_node"] ?? Infinity);
  return nodesCount > 0 && copiesCount > perNode * nodesCount;
}

function checkExpansion(scene: Scene, old: IndexRecord, index: IndexRecord): void {
  const isReduced = index.settings.numberOfReplicas < old.settings.numberOfReplicas;
  scene.coverage.count(isReduced ? "replicas reduced" : "replicas expanded");
  const isUsable = index.shards.every((one) => !one.everStarted || one.copies.some(isActive));
  scene.findings.expect(
    !isReduced || isUsable,
    "protection",
    () => `${index.name} has lost replicas while a shard had no active copy`,
  );
}

/** For the final check: indices with fewer replicas than the nodes surely allow, or with more. */
export function unexpandedIndices({ state, machines, kinds }: Scene): string[] {
  const up = machines.ids.filter((nodeId) => machines.isUp(nodeId) && !machines.isGo(nodeId));
  const intents = [...state.intents.values()];
  return state.indices.sortedValues().flatMap((index) => {
    const { name, settings, shards } = index;
    const running = up.filter((nodeId) => kinds.fits(nodeId, index));
    const free = running.filter((id) => !intents.some(({ nodeId }) => nodeId === id));
    const countMax = { "0-1": 1, "0-all": Infinity }[settings.custom[expansionKey] ?? ""];
    if (countMax === undefined) return [];
    const count = settings.numberOfReplicas;
    const isUsable = shards.every(({ copies }) => copies.some(isActive));
    const isRight =
      count >= Math.min(countMax, free.length - 1) &&
      (!isUsable || count <= Math.min(countMax, Math.max(0, running.length - 1)));
    return isRight ? [] : [`${name} has ${String(count)} replicas`];
  });
}
