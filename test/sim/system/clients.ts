/** Clients that write during every fault, some with old routing, and some without the index UUID. */
import type { Random } from "../../../src/common/base/random.js";
import { isActive, primaryOf } from "../../../src/common/model/model.js";
import type { SimulatedNode } from "../../support/devnode/simulated-node.js";
import { chance, exponential, pick } from "../seeded.js";
import { isBlockDelivered, isClusterReadOnly } from "./protections.js";
import { type Scene, shardsOf } from "./scene.js";

/** Time in which the nodes learn that a name means another index. */
const renameMs = 3000;

export const requiredOfClients: readonly string[] = [
  "write with old routing",
  "write without a UUID",
  "write to a Go node",
];

interface Target {
  readonly node: SimulatedNode;
  readonly indexName: string;
  readonly indexUuid: string;
  readonly shard: number;
}

export function writeUntil(scene: Scene, random: Random, endMs: number): void {
  scene.clients.runWhile(random, () => scene.nowMs < endMs);
  scene.run("clients", async () => {
    while (scene.nowMs < endMs) {
      const targets = chance(random, 0.5) ? routedTargets(scene) : actingTargets(scene);
      const hasUuid = chance(random, 0.7);
      const target = targets.length === 0 ? undefined : pick(random, targets);
      if (target !== undefined) scene.run("write", () => write(scene, target, hasUuid));
      await scene.wait(exponential(random, scene.config.writeEveryMs));
    }
  });
}

/** Writes to each copy that acts as a primary, with and without the UUID. */
export function writeEverywhere(scene: Scene): void {
  for (const target of actingTargets(scene)) {
    for (const hasUuid of [true, false]) scene.run("write", () => write(scene, target, hasUuid));
  }
}

function routedTargets({ state, cluster }: Scene): Target[] {
  return shardsOf(state).flatMap(({ index, shard }) => {
    const primary = primaryOf(shard);
    if (primary === undefined || !isActive(primary)) return [];
    const node = cluster.node(primary.nodeId);
    return [{ node, indexName: index.name, indexUuid: index.uuid, shard: shard.number }];
  });
}

/** An old routing table can name any copy that still acts as a primary. */
function actingTargets({ cluster }: Scene): Target[] {
  return [...cluster.nodes.values()].flatMap((node) =>
    node
      .heldShards()
      .filter(({ actingTerm }) => actingTerm !== undefined)
      .map(({ indexName, indexUuid, shard }) => ({ node, indexName, indexUuid, shard })),
  );
}

async function write(scene: Scene, target: Target, wantsUuid: boolean): Promise<void> {
  const { node, indexName, shard } = target;
  // The protocol of the library has no request without the UUID.
  const isLibrary = scene.machines.isLibrary(node.nodeId);
  const hasUuid = wantsUuid || isLibrary;
  const id = `d${String(scene.writtenAtMs.size)}`;
  scene.writtenAtMs.set(id, scene.nowMs);
  const request = {
    index_name: indexName,
    shard_id: shard,
    document_id: id,
    body: Buffer.from("x"),
  };
  const isRouted = routedTargets(scene).some(
    (one) => one.node === node && one.indexUuid === target.indexUuid && one.shard === shard,
  );
  const startMs = scene.nowMs;
  try {
    await node.handle(
      "PutDocument",
      hasUuid ? { ...request, index_uuid: target.indexUuid } : request,
    );
  } catch {
    return;
  }
  const holder = (isLibrary ? [] : node.heldShards()).find((one) =>
    node.documents(one.indexUuid, one.shard).some((document) => document.id === id),
  );
  const { indexUuid } = holder ?? target;
  scene.cluster.acknowledgedWrites.set(id, { indexUuid, shard, id, body: "x" });
  scene.acknowledgedAtMs.set(id, scene.nowMs);
  if (!isRouted) scene.coverage.count("write with old routing");
  if (scene.machines.isGo(node.nodeId)) scene.coverage.count("write to a Go node");
  const isBlocked = isClusterReadOnly(scene.state) && isBlockDelivered(scene, startMs);
  scene.findings.expect(
    !isBlocked || scene.machines.isGo(node.nodeId),
    "protection",
    () => `${node.nodeId} has stored ${id} in a read-only cluster`,
  );
  if (!scene.machines.isKnown || startMs < scene.namesChangedMs + renameMs) return;
  if (!hasUuid) scene.coverage.count("write without a UUID");
  scene.findings.expect(
    scene.state.indices.get(indexName)?.uuid === indexUuid,
    "name",
    () => `${node.nodeId} has stored ${id} in ${indexUuid}, which is not the index ${indexName}`,
  );
}
