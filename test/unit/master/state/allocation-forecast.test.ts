/** Compares the outlook for a new index with a scan of all nodes. */
import { expect, it } from "vitest";
import { assertDefined } from "../../../../src/common/base/assert.js";
import { counted } from "../../../../src/common/base/counted.js";
import { PersistentMap } from "../../../../src/common/base/persistent-map.js";
import { createRandom, type Random } from "../../../../src/common/base/random.js";
import {
  hasEligibleNode,
  newIndexWarnings,
  replicaWarnings,
  requireNodeWithoutOldFiles,
} from "../../../../src/master/state/indices/allocation-forecast.js";
import {
  hasCapability,
  type ClusterState,
  type Tombstone,
} from "../../../../src/common/model/model.js";
import { PlannedCluster } from "../../../support/placement/planned-cluster.js";
import { indexSettings } from "../../../support/state/commands.js";

const names = ["logs", "metrics"];

function chosen<T>(random: Random, values: readonly T[]): T {
  const value = values[random.below(values.length)];
  if (value === undefined) throw new Error("there is something to choose from");
  return value;
}

/** A few nodes, some of them old, some with files of indices that are gone. */
function randomState(random: Random): ClusterState {
  const cluster = new PlannedCluster();
  const isOldCluster = random.below(3) === 0;
  for (let n = 0; n < random.below(5); n += 1) {
    const nodeId = `n${String(n)}`;
    cluster.addNode(nodeId, {
      tier: chosen(random, ["hot", "cold"]),
      status: chosen(random, ["healthy", "healthy", "offline"]),
      capabilities: isOldCluster || random.below(3) === 0 ? [] : ["peer_recovery"],
    });
    const node = cluster.nodes.get(nodeId);
    if (node === undefined || random.below(3) > 0) continue;
    const dangling = [{ indexName: chosen(random, names), indexUuid: "u", shard: 0 }];
    cluster.nodes.set(nodeId, { ...node, dangling });
  }
  const graves = new Map<string, Tombstone>();
  for (let n = 0; n < random.below(4); n += 1) {
    const indexUuid = `u${String(n)}`;
    const holders = { [`n${String(random.below(5))}`]: [0] };
    graves.set(indexUuid, { indexUuid, indexName: chosen(random, names), deletedAtMs: 0, holders });
  }
  return { ...cluster.state, tombstones: PersistentMap.from(graves) };
}

it("index creation correctly predicts whether any node can hold the new shards, in random clusters", () => {
  const seen = { refused: 0, warned: 0, hopeless: 0 };
  for (let seed = 1; seed <= 400; seed += 1) {
    const random = createRandom(seed);
    const state = randomState(random);
    const defaultTier = chosen(random, ["", "hot", "cold", "warm"]);
    const tiering = { defaultTier, tierRules: {} };
    const index = {
      name: chosen(random, names),
      settings: indexSettings({ tiering, numberOfReplicas: random.below(2) }),
    };
    const suitable = [...state.nodes.values()].filter(
      ({ attributes }) => defaultTier === "" || attributes.storageTier === defaultTier,
    );
    const graves = [...state.tombstones.values()].filter(
      ({ indexName }) => indexName === index.name,
    );
    const keepers = suitable.filter(
      (node) =>
        node.dangling.some(({ indexName }) => indexName === index.name) ||
        (!hasCapability(node, "peer_recovery") &&
          graves.some(({ holders }) => Object.hasOwn(holders, node.nodeId))),
    );
    const isRefused = suitable.length > 0 && keepers.length === suitable.length;
    if (isRefused) {
      seen.refused += 1;
      expect(() => {
        requireNodeWithoutOldFiles(state, index);
      }).toThrow(
        keepers
          .map(({ nodeId }) => `[${nodeId}]`)
          .sort()
          .join(", "),
      );
    } else requireNodeWithoutOldFiles(state, index);
    const canCopy = suitable.some((node) => hasCapability(node, "peer_recovery"));
    const isAlone = index.settings.numberOfReplicas > 0 && suitable.length > 0 && !canCopy;
    const outlook = newIndexWarnings(state, index);
    expect(outlook.filter((text) => text.startsWith("replicas "))).toHaveLength(isAlone ? 1 : 0);
    const others = String(suitable.length - keepers.length);
    const count = `only ${others} of ${counted(suitable.length, "data node")} can`;
    expect(outlook.filter((text) => text.startsWith(count))).toHaveLength(
      keepers.length > 0 ? 1 : 0,
    );
    const takers = suitable.filter((one) => one.status === "healthy" && !keepers.includes(one));
    expect(hasEligibleNode(state, index)).toBe(takers.length > 0);
    if (outlook.length > 0) seen.warned += 1;
    if (takers.length === 0) seen.hopeless += 1;
  }
  for (const count of Object.values(seen)) expect(count).toBeGreaterThan(10);
});

it.each([
  ["default_tier", { tiering: { defaultTier: "warm,cold,hot", tierRules: {} } }],
  [
    "_tier_preference",
    {
      tiering: { defaultTier: "frozen", tierRules: {} },
      custom: { "index.routing.allocation.include._tier_preference": "warm,cold,hot" },
    },
  ],
])("a new index skips storage tiers that have no healthy node (setting: %s)", (_label, tiers) => {
  const cluster = new PlannedCluster();
  cluster.addNode("n1", { tier: "warm", status: "offline" });
  cluster.addNode("n2", { tier: "cold" });
  cluster.addNode("n3", { tier: "hot" });
  const dangling = [{ indexName: "logs", indexUuid: "u", shard: 0 }];
  cluster.nodes.set("n2", { ...assertDefined(cluster.nodes.get("n2"), "the node"), dangling });
  const settings = indexSettings(tiers);
  expect(hasEligibleNode(cluster.state, { name: "metrics", settings })).toBe(true);
  const replicated = { name: "metrics", settings: { ...settings, numberOfReplicas: 1 } };
  const [warning] = replicaWarnings(cluster.state, replicated);
  expect(warning).toMatch(/node \[n[13]\] has tier \[(warm|hot)\]/);
  expect(() => {
    requireNodeWithoutOldFiles(cluster.state, { name: "logs", settings });
  }).toThrow("because [n2] held shards");
});
