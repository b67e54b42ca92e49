/** An index is placed at its creation as the allocation loop would place it afterwards. */
import { describe, expect, it } from "vitest";
import { placeNewIndex } from "../../../../../src/master/placement/assignment/unassigned.js";
import { nextDecisions } from "../../../../../src/master/placement/assignment/plan.js";
import type { Placement } from "../../../../../src/master/placement/view/loads.js";
import { createRandom, type Random } from "../../../../../src/common/base/random.js";
import type { IndexCreate } from "../../../../../src/master/state/commands/indices.js";
import type { Capability, NodeIntentKind } from "../../../../../src/common/model/model.js";
import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import { AllocationDriver } from "../../../../support/data-nodes/allocation-driver.js";
import { indexCreate, nodeRegister } from "../../../../support/state/commands.js";

const recovers = ["fencing", "peer_recovery"] as const;
const all: readonly Capability[] = ["empty_replicas", ...recovers];
const anyTier = { defaultTier: "", tierRules: {} };

function pick<T>(random: Random, values: readonly [T, ...T[]]): T {
  return values[random.below(values.length)] ?? values[0];
}

/** Nodes and settings of all kinds, and some indices whose copies are placed. */
function randomWorld(random: Random): AllocationDriver {
  const world = AllocationDriver.withReports();
  world.cluster.isThorough = false;
  const nodesCount = 2 + random.below(7);
  for (let n = 1; n <= nodesCount; n += 1) {
    const nodeId = `n${String(n)}`;
    const labels = random.below(10) === 0 ? {} : { zone: `z${String(n % 3)}` };
    const storageTier = random.below(4) === 0 ? "cold" : "hot";
    const maxShards = random.below(5) === 0 ? 1 + random.below(8) : 0;
    const attributes = { storageTier, maxShards, simdEnabled: true, version: "1.0.0", labels };
    const capabilities = pick<readonly Capability[]>(random, [all, all, all, recovers, []]);
    world.ok(nodeRegister(nodeId, { bindAddr: `h${String(n)}`, attributes, capabilities }));
    const usedBytes = pick(random, [100, 100, 860, 910]);
    if (random.below(3) === 0) world.reports.disks.set(nodeId, { totalBytes: 1_000, usedBytes });
    if (random.below(12) === 0) world.reports.unreportedNodes.add(nodeId);
  }
  for (let i = random.below(4); i > 0; i -= 1) {
    world.apply(indexCreate(`old${String(i)}`, { numberOfShards: 1 + random.below(4) }));
  }
  world.settle();
  world.ok({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
  restrict(world, random, nodesCount);
  // Copies that the settings leave unassigned are parked before the new index is created.
  world.planAndApplyAll();
  return world;
}

function restrict(world: AllocationDriver, random: Random, nodesCount: number): void {
  const routing = "cluster.routing.allocation";
  const changes: Record<string, string> = {};
  const sometimes = (name: string, value: string): void => {
    if (random.below(4) === 0) changes[`${routing}.${name}`] = value;
  };
  sometimes("awareness.attributes", "zone");
  sometimes("total_shards_per_node", String(2 + random.below(8)));
  sometimes("node_initial_primaries_recoveries", String(1 + random.below(3)));
  sometimes("exclude._name", `n${String(1 + random.below(nodesCount))}`);
  if (random.below(3) === 0) {
    changes[`${routing}.enable`] = pick(random, ["primaries", "new_primaries", "none"]);
  }
  if (Object.keys(changes).length > 0) world.ok({ kind: "cluster.settings", changes });
  if (random.below(3) > 0) return;
  const intent = pick<NodeIntentKind>(random, ["drain", "exclude", "restart"]);
  const nodeId = `n${String(1 + random.below(nodesCount))}`;
  const why = { replacementId: "", owner: "ops", reason: "", expiresAtMs: 0 };
  world.ok({ kind: "node.intent", nodeId, intent, ...why });
}

function randomIndex(random: Random): IndexCreate {
  const custom: Record<string, string> = {};
  if (random.below(5) === 0)
    custom["index.routing.allocation.enable"] = pick(random, ["all", "none"]);
  if (random.below(5) === 0) custom["index.routing.allocation.total_shards_per_node"] = "2";
  if (random.below(5) === 0) custom["index.routing.allocation.include.zone"] = "z0,z1";
  return indexCreate("new", {
    numberOfShards: 1 + random.below(10),
    numberOfReplicas: random.below(3),
    tiering: random.below(3) === 0 ? { defaultTier: "hot", tierRules: {} } : anyTier,
    custom,
  });
}

function placesNow(world: AllocationDriver, command: IndexCreate): string[] {
  const inputs = { leaderStats: world.leaderStats, newId: () => "id", underWay: [] };
  const { places } = placeNewIndex(world.view, command, inputs);
  return places
    .map(({ shard, slot, nodeId }) => `${String(shard)}/${String(slot)} ${nodeId}`)
    .sort();
}

describe("the placement of shards as part of index creation", () => {
  it("chooses the same nodes as the background allocator, under random settings", () => {
    let placedCount = 0;
    let replicasCount = 0;
    for (let seed = 1; seed <= 400; seed += 1) {
      const random = createRandom(seed);
      const world = randomWorld(random);
      const command = randomIndex(random);
      const atCreation = placesNow(world, command);
      // The choice leaves nothing behind.
      expect(placesNow(world, command), `seed ${String(seed)}`).toEqual(atCreation);
      world.ok(command);
      const newId = (): string => world.cluster.freshId();
      const { batches } = nextDecisions(world.view, { leaderStats: world.leaderStats, newId });
      const afterwards = batches.flatMap(({ assignments }) =>
        assignments
          .filter(({ indexName }) => indexName === "new")
          .map(
            (one) =>
              `${String(one.shard)}/${String(one.slot)} ${one.action === "assign" ? one.nodeId : ""}`,
          ),
      );
      expect(atCreation, `seed ${String(seed)}`).toEqual(afterwards.sort());
      placedCount += atCreation.length;
      replicasCount += atCreation.filter((place) => !/\/0 /.test(place)).length;
    }
    expect(placedCount).toBeGreaterThan(500);
    expect(replicasCount).toBeGreaterThan(100);
  });

  it("counts the copies of other indices that are being created at the same time", () => {
    const world = AllocationDriver.withReports();
    for (const nodeId of ["n1", "n2", "n3"]) {
      world.ok(nodeRegister(nodeId, { bindAddr: nodeId, capabilities: all }));
    }
    world.ok({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    const inputs = { leaderStats: world.leaderStats, newId: () => "id" };
    const underWay: Placement[] = [];
    for (const name of ["a", "b", "c"]) {
      const command = indexCreate(name, { numberOfReplicas: 1 });
      underWay.push(...placeNewIndex(world.view, command, { ...inputs, underWay }).placements);
    }
    const perNode = ["n1", "n2", "n3"].map(
      (nodeId) => underWay.filter((copy) => copy.nodeId === nodeId).length,
    );
    expect(perNode).toEqual([2, 2, 2]);
  });

  it("is left to the background allocator if the index has 201 shards", () => {
    const world = AllocationDriver.withReports();
    world.ok(nodeRegister("n1", { capabilities: all }));
    expect(placesNow(world, indexCreate("new", { numberOfShards: 201 }))).toEqual([]);
  });
});
