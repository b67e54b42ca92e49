/**
 * Seeded random situations in which copies cannot be placed, or appear so: different kinds of
 * nodes, conflicting settings, operator requests, lost nodes and files, and full disks.
 */
import { createRandom, type Random } from "../../../src/base/random.js";
import type { NodeIntentKind, NodeRecord } from "../../../src/state/model/model.js";
import { indexCreate, nodeOffline, nodeRegister } from "../state/commands.js";
import { PlacementCluster } from "./placement-cluster.js";

/** Name of the affected index. */
export const stuckIndex = "logs";

const gibibyte = 2 ** 30;
const clusterPrefix = "cluster.routing.allocation";
const indexPrefix = "index.routing.allocation";

/** Returns a cluster after the faults of one seed and time to recover. */
export function stuckWorld(seed: number): PlacementCluster {
  const random = createRandom(seed);
  const world = new PlacementCluster();
  addNodes(world, random);
  addFill(world, random);
  const trouble = random.below(3);
  if (trouble === 0) troubles(world, random);
  addIndex(world, random);
  if (trouble !== 0) world.settle();
  if (trouble !== 0) troubles(world, random);
  accidents(world, random);
  if (random.below(4) > 0) world.settle();
  if (random.below(2) === 0) troubles(world, random);
  return world;
}

function pick<T>(random: Random, of: readonly T[]): T {
  const found = of[random.below(of.length)];
  if (found === undefined) throw new Error("nothing to pick from");
  return found;
}

function addNodes(world: PlacementCluster, random: Random): void {
  const count = 1 + random.below(6);
  for (let n = 1; n <= count; n += 1) {
    const base = nodeRegister(`n${String(n)}`, {
      bindAddr: `10.0.0.${String(random.below(4) === 0 ? 1 : n)}`,
      capabilities: random.below(8) === 0 ? [] : ["peer_recovery", "fencing"],
    });
    const zone = pick(random, ["a", "b", "b", ""]);
    world.ok({
      ...base,
      attributes: {
        ...base.attributes,
        storageTier: pick(random, ["hot", "hot", "hot", "warm"]),
        maxShards: pick(random, [0, 0, 0, 2, 3]),
        version: pick(random, ["1.0.0", "1.0.0", "1.1.0"]),
        labels: zone === "" ? {} : { zone },
      },
    });
    if (random.below(3) === 0) {
      const usedBytes = pick(random, [10, 60, 84, 91, 97]) * gibibyte;
      world.disks.set(`n${String(n)}`, { totalBytes: 100 * gibibyte, usedBytes });
    }
  }
  for (let shard = 0; shard < 3; shard += 1) {
    if (random.below(2) === 0) world.sizes.set(`${stuckIndex}/${String(shard)}`, 3 * gibibyte);
  }
}

/** Adds other copies that use capacity. */
function addFill(world: PlacementCluster, random: Random): void {
  const tiering = { defaultTier: "", tierRules: {} };
  const numberOfShards = 1 + random.below(4);
  world.ok(indexCreate("fill", { numberOfShards, tiering }));
  world.settle();
}

function addIndex(world: PlacementCluster, random: Random): void {
  const defaultTier = pick(random, ["", "", "hot", "warm", "warm,hot", "cold"]);
  world.ok(
    indexCreate(stuckIndex, {
      numberOfShards: 1 + random.below(3),
      numberOfReplicas: random.below(4),
      tiering: { defaultTier, tierRules: {} },
      delayedTimeoutMs: 60_000,
    }),
  );
}

function troubles(world: PlacementCluster, random: Random): void {
  const count = random.below(4);
  for (let i = 0; i < count; i += 1) trouble(world, random);
}

function trouble(world: PlacementCluster, random: Random): void {
  const set = (key: string, value: string): void => {
    world.ok({ kind: "cluster.settings", changes: { [key]: value } });
  };
  switch (random.below(9)) {
    case 0:
      set(`${clusterPrefix}.awareness.attributes`, "zone");
      return;
    case 1:
      set(`${clusterPrefix}.awareness.attributes`, "zone");
      set(`${clusterPrefix}.awareness.force.zone.values`, "a,b,c");
      return;
    case 2: {
      const action = pick(random, ["include", "require", "exclude"]);
      const attribute = pick(random, ["_name", "zone", "_tier", "_ip"]);
      const values: Record<string, readonly string[]> = {
        _name: ["n1", "n2,n3", "n*"],
        zone: ["a", "b", "a,b"],
        _tier: ["hot", "warm"],
        _ip: ["10.0.0.1", "10.0.0.*"],
      };
      const value = pick(random, values[attribute] ?? ["none"]);
      if (random.below(2) === 0) set(`${clusterPrefix}.${action}.${attribute}`, value);
      else setOfIndex(world, `${indexPrefix}.${action}.${attribute}`, value);
      return;
    }
    case 3:
      set(`${clusterPrefix}.total_shards_per_node`, String(1 + random.below(3)));
      return;
    case 4:
      setOfIndex(world, `${indexPrefix}.total_shards_per_node`, "1");
      return;
    case 5: {
      const value = pick(random, ["none", "primaries", "new_primaries"]);
      if (random.below(2) === 0) set(`${clusterPrefix}.enable`, value);
      else setOfIndex(world, `${indexPrefix}.enable`, value);
      return;
    }
    case 6:
      set(`${clusterPrefix}.same_shard.host`, "true");
      return;
    case 7:
      set(`${clusterPrefix}.node_concurrent_recoveries`, "0");
      return;
    default:
      addIntent(world, random);
  }
}

function setOfIndex(world: PlacementCluster, key: string, value: string): void {
  if (!world.cluster.state.indices.has(stuckIndex)) return;
  world.ok({ kind: "index.settings", name: stuckIndex, patch: { custom: { [key]: value } } });
}

function addIntent(world: PlacementCluster, random: Random): void {
  const intent = pick<NodeIntentKind>(random, ["drain", "exclude", "restart", "replace"]);
  const nodeId = `n${String(1 + random.below(6))}`;
  const other = nodeId === "n1" ? "n2" : "n1";
  world.apply({
    kind: "node.intent",
    nodeId,
    intent,
    replacementId: intent === "replace" ? other : "",
    owner: "ops",
    reason: "",
    expiresAtMs: 0,
  });
}

function nodesOf(world: PlacementCluster): readonly NodeRecord[] {
  return world.cluster.state.nodes.sortedValues();
}

function accidents(world: PlacementCluster, random: Random): void {
  const count = random.below(4);
  for (let i = 0; i < count; i += 1) accident(world, random);
}

function accident(world: PlacementCluster, random: Random): void {
  const nodes = nodesOf(world);
  if (nodes.length === 0) return;
  const { nodeId, incarnation } = pick(random, nodes);
  switch (random.below(8)) {
    case 0:
      world.ok(nodeOffline(nodeId, { incarnation }));
      return;
    case 6:
      world.ok(nodeOffline(nodeId, { incarnation }));
      world.follow({ kind: "return_node", nodeId }, { indexName: stuckIndex, shard: 0 });
      return;
    case 1:
      world.ok(nodeOffline(nodeId, { incarnation, status: "unhealthy" }));
      return;
    case 2:
      world.ok({ kind: "node.unregister", nodeId });
      return;
    case 3:
      loseFiles(world, random);
      return;
    case 4:
      failOften(world);
      return;
    case 5:
      world.refusing.add(nodeId);
      return;
    default:
      world.silent.add(nodeId);
  }
}

/** Makes a node report its copy as missing. */
function loseFiles(world: PlacementCluster, random: Random): void {
  const { copies } = world.cluster.shard(stuckIndex);
  const copy = pick(random, copies);
  if (copy.allocationId === "" || copy.state === "INITIALIZING") return;
  const item = { ...world.cluster.ref(stuckIndex), allocationId: copy.allocationId };
  const lost = { ...item, reason: "copy_missing", detail: "no such directory" } as const;
  world.apply({ kind: "shard.failed", epoch: 1, items: [lost] });
}

/** Fails an initializing copy until the allocator reaches its retry limit. */
function failOften(world: PlacementCluster): void {
  for (let tries = 0; tries < 6; tries += 1) {
    world.placeOnce();
    const copy = world.cluster
      .shard(stuckIndex)
      .copies.find((one) => one.state === "INITIALIZING" && one.relocatesSlot < 0);
    if (copy === undefined) return;
    const item = { ...world.cluster.ref(stuckIndex), allocationId: copy.allocationId };
    const failed = { ...item, reason: "allocation_failed", detail: "broken" } as const;
    world.ok({ kind: "shard.failed", epoch: 1, items: [failed] });
  }
}
