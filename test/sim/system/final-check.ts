/** Lists what is left to do in a cluster in which some nodes stay dead, and some drains stay active. */
import {
  type IndexRecord,
  isActive,
  type NodeRecord,
  type ShardRecord,
} from "../../../src/common/model/model.js";
import { unevenPrimaries } from "./balance.js";
import { protectedDocuments } from "./claims.js";
import { LibraryMachine } from "./library-machine.js";
import { rolloutOf } from "./operator.js";
import { unexpandedIndices } from "./protections.js";
import { type Scene, shardsOf } from "./scene.js";

const shardsPerNodeKey = "cluster.routing.allocation.total_shards_per_node";

export function openWork(scene: Scene): string[] {
  const { state, machines } = scene;
  const rollout = rolloutOf(scene);
  const expiring = [...state.intents.values()].filter(({ expiresAtMs }) => expiresAtMs > 0);
  const unhealthy = machines.ids.filter(
    (nodeId) => !machines.dead.has(nodeId) && state.nodes.get(nodeId)?.status !== "healthy",
  );
  return [
    ...(rollout?.exit === -1 ? [`the rollout has failed: ${rollout.error}`] : []),
    ...expiring.map(({ kind, nodeId }) => `the ${kind} of ${nodeId} has not expired`),
    ...Object.keys(state.settingsHistory.expiries).map((key) => `${key} has not expired`),
    ...unhealthy.map((nodeId) => `${nodeId} is not healthy`),
    ...shardsOf(state).flatMap(({ index, shard }) =>
      shardProblems(scene, index, shard).map(
        (text) => `${index.name}/${String(shard.number)} ${text}`,
      ),
    ),
    ...leftovers(scene),
    ...unexpandedIndices(scene),
    ...unevenPrimaries(scene),
  ];
}

function shardProblems(scene: Scene, index: IndexRecord, shard: ShardRecord): string[] {
  const { state, machines, cluster } = scene;
  const isUsable = shard.copies.some(isActive);
  const waiting = shard.copies.filter((copy) => copy.state === "UNASSIGNED");
  const free = freeNodeFor(scene, index, shard);
  const returned = waiting.find(
    (copy) =>
      shard.inSync.includes(copy.allocationId) &&
      state.nodes.has(copy.nodeId) &&
      cluster
        .node(copy.nodeId)
        .heldShards()
        .some((one) => one.allocationId === copy.allocationId && one.state === "STARTED"),
  );
  // Old files stay while no node can take the lost second copy.
  const lacksSecondCopy =
    shard.copies.filter(isActive).length === 1 && waiting.some(({ nodeId }) => nodeId !== "");
  const mayDelete = isUsable && !(lacksSecondCopy && free === undefined);
  const isOnGo = shard.copies.some((copy) => isActive(copy) && machines.isGo(copy.nodeId));
  const conditions: readonly (readonly [boolean, string])[] = [
    [index.settings.custom["index.blocks.read_only_allow_delete"] === "true", "is blocked"],
    [shard.copies.some((copy) => copy.state === "INITIALIZING"), "has a copy that does not start"],
    [free !== undefined, `has an unassigned copy, although ${free ?? ""} is free`],
    [!isUsable && returned !== undefined, `does not use its copy on ${returned?.nodeId ?? ""}`],
    [isUsable && !isOnGo && !cluster.acceptsWrites(shard), "accepts no writes"],
    [
      shard.superseded.some(
        ({ nodeId }) => (mayDelete && deletesFiles(scene, nodeId)) || isRemoved(scene, nodeId),
      ),
      "waits for the deletion of an old copy",
    ],
  ];
  return conditions.filter(([holds]) => holds).map(([, text]) => text);
}

function isRemoved({ state }: Scene, nodeId: string): boolean {
  return state.absences.get(nodeId)?.cause === "removed";
}

function deletesFiles({ machines }: Scene, nodeId: string): boolean {
  return machines.isUp(nodeId) && !machines.isGo(nodeId);
}

/** Returns a node that can take an unassigned copy of the shard, if its disk has space. */
export function freeNodeFor(
  scene: Scene,
  index: IndexRecord,
  shard: ShardRecord,
): string | undefined {
  const { state, machines } = scene;
  const { copies, everStarted } = shard;
  const hasSource = copies.some((copy) => isActive(copy) && !machines.isGo(copy.nodeId));
  if (copies.every((copy) => copy.state !== "UNASSIGNED") || (everStarted && !hasSource))
    return undefined;
  return state.nodes
    .sortedValues()
    .filter(({ nodeId }) => !machines.isGo(nodeId) && scene.kinds.fits(nodeId, index))
    .find((node) => isFree(scene, node, index, shard))?.nodeId;
}

/** True only if each rule surely allows the node. */
function isFree(
  { state, config }: Scene,
  node: NodeRecord,
  index: IndexRecord,
  shard: ShardRecord,
): boolean {
  const { nodeId, status, dangling } = node;
  const zoneOf = (id: string): string | undefined => state.nodes.get(id)?.attributes.labels["zone"];
  const holders = shard.copies
    .filter((copy) => copy.state !== "UNASSIGNED")
    .map((copy) => copy.nodeId);
  // A suggested command can set this limit for good.
  const copiesCountMax = Number(state.settings[shardsPerNodeKey] ?? Infinity);
  const copiesCount = shardsOf(state)
    .flatMap((place) => place.shard.copies)
    .filter((copy) => copy.state !== "UNASSIGNED" && copy.nodeId === nodeId).length;
  return (
    status === "healthy" &&
    copiesCount < copiesCountMax &&
    ![...state.intents.values()].some((intent) => intent.nodeId === nodeId) &&
    !dangling.some(({ indexName }) => indexName === index.name) &&
    !holders.some((id) => id === nodeId || (config.hasZones && zoneOf(id) === zoneOf(nodeId)))
  );
}

/** The files on the running nodes must equal the state. */
function leftovers(scene: Scene): string[] {
  const { state, machines, cluster } = scene;
  const known = new Set(
    shardsOf(state).flatMap(({ shard }) =>
      [...shard.copies, ...shard.superseded].map((one) => one.allocationId),
    ),
  );
  const files = machines.ids.flatMap((nodeId) =>
    cluster
      .node(nodeId)
      .heldShards()
      .filter(
        ({ allocationId, indexUuid }) =>
          !known.has(allocationId) && !state.tombstones.get(indexUuid)?.kept,
      )
      .filter(
        ({ indexUuid }) =>
          !state.nodes.get(nodeId)?.dangling.some((one) => one.indexUuid === indexUuid),
      )
      .map(
        ({ indexName, shard }) => `${nodeId} has unlisted files of ${indexName}/${String(shard)}`,
      ),
  );
  const tombstones = [...state.tombstones.values()].flatMap(({ indexName, kept, holders }) =>
    Object.keys(holders)
      .filter(
        (nodeId) => kept === undefined && (isRemoved(scene, nodeId) || deletesFiles(scene, nodeId)),
      )
      .map((nodeId) => `the tombstone of ${indexName} waits for ${nodeId}`),
  );
  return [...files, ...tombstones];
}

/** The active copies of a shard on the library's nodes must have the same documents. */
export function compareCopies({ state, cluster, findings, coverage }: Scene): void {
  for (const { index, shard } of shardsOf(state)) {
    const contents = shard.copies.filter(isActive).flatMap(({ nodeId }) => {
      const node = cluster.node(nodeId);
      return node instanceof LibraryMachine ? [node.contentOf(index.uuid, shard.number)] : [];
    });
    const rare = contents.flat().find((one) => !contents.every((all) => all.includes(one)));
    findings.expect(rare === undefined, "copies", () => {
      return `not each copy of ${index.name}/${String(shard.number)} has ${rare ?? ""}`;
    });
    if (contents.length > 1) coverage.count("claim: equal copies");
  }
}

/** Acknowledged documents that an active copy lacks. */
export function lostDocuments(scene: Scene): string[] {
  const { state, machines } = scene;
  const documents = protectedDocuments(scene);
  const disks = new Map(machines.ids.map((nodeId) => [nodeId, machines.documentsOn(nodeId)]));
  return shardsOf(state).flatMap(({ index, shard }) => {
    const own = documents.filter(
      (one) => one.indexUuid === index.uuid && one.shard === shard.number,
    );
    return shard.copies
      .filter(isActive)
      .flatMap(({ nodeId }) =>
        own
          .filter(({ id }) => !disks.get(nodeId)?.has(id))
          .map(({ id }) => `${nodeId} lacks ${id} of ${index.name}/${String(shard.number)}`),
      );
  });
}
