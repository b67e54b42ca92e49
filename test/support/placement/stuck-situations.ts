/**
 * Seeded random clusters for tests of allocation explanations and advice. Shard copies are often
 * stuck unassigned, because of conflicting settings, draining or lost nodes, or disk problems.
 */
import { createRandom, type Random } from "../../../src/common/base/random.js";
import { isRelocationTarget, type NodeIntentKind } from "../../../src/common/model/model.js";
import { pick } from "../../sim/seeded.js";
import {
  anyTier,
  failedItem,
  indexCreate,
  intentSet,
  nodeOffline,
  nodeRegister,
} from "../state/commands.js";
import { AllocationDriver } from "../data-nodes/allocation-driver.js";
import { applyAdvice } from "./apply-advice.js";

/** Name of the index whose copies may be impossible to place. */
export const stuckIndex = "logs";

const nodesCountMax = 6;
const shardsCountMax = 3;
/** One more than the default of `index.allocation.max_retries`. */
const failuresCountMax = 6;
const gibibyte = 2 ** 30;
const clusterPrefix = "cluster.routing.allocation";
const indexPrefix = "index.routing.allocation";

export function stuckCluster(seed: number): AllocationDriver {
  const random = createRandom(seed);
  const driver = AllocationDriver.withReports();
  addNodes(driver, random);
  addIndexThatUsesCapacity(driver, random);
  const restrictsBeforeCreation = random.below(3) === 0;
  if (restrictsBeforeCreation) addRestrictions(driver, random);
  addStuckIndex(driver, random);
  if (!restrictsBeforeCreation) {
    driver.settle();
    addRestrictions(driver, random);
  }
  injectFaults(driver, random);
  if (random.below(4) > 0) driver.settle();
  if (random.below(2) === 0) addRestrictions(driver, random);
  return driver;
}

/** Also gives some nodes a disk, and some shards of the stuck index a size. */
function addNodes(driver: AllocationDriver, random: Random): void {
  const count = 1 + random.below(nodesCountMax);
  for (let n = 1; n <= count; n += 1) {
    const base = nodeRegister(`n${String(n)}`, {
      bindAddr: `10.0.0.${String(random.below(4) === 0 ? 1 : n)}`, // Some nodes share a host.
      capabilities: random.below(8) === 0 ? [] : ["peer_recovery", "fencing"],
    });
    const zone = pick(random, ["a", "b", "b", ""]); // Repeated values are more likely.
    driver.ok({
      ...base,
      attributes: {
        ...base.attributes,
        storageTier: pick(random, ["hot", "hot", "hot", "warm"]),
        maxShards: pick(random, [0, 0, 0, 2, 3]), // 0 means no limit.
        version: pick(random, ["1.0.0", "1.0.0", "1.1.0"]),
        labels: zone === "" ? {} : { zone },
      },
    });
    if (random.below(3) === 0) {
      const usedBytes = pick(random, [10, 60, 84, 91, 97]) * gibibyte; // Watermarks: 85, 90, 95%.
      driver.reports.disks.set(`n${String(n)}`, { totalBytes: 100 * gibibyte, usedBytes });
    }
  }
  for (let shard = 0; shard < shardsCountMax; shard += 1) {
    if (random.below(2) === 0)
      driver.reports.sizes.set(`${stuckIndex}/${String(shard)}`, 3 * gibibyte);
  }
}

function addIndexThatUsesCapacity(driver: AllocationDriver, random: Random): void {
  const numberOfShards = 1 + random.below(4);
  driver.ok(indexCreate("fill", { numberOfShards, tiering: anyTier }));
  driver.settle();
}

function addStuckIndex(driver: AllocationDriver, random: Random): void {
  // "" allows any tier. No node has the tier "cold".
  const defaultTier = pick(random, ["", "", "hot", "warm", "warm,hot", "cold"]);
  driver.ok(
    indexCreate(stuckIndex, {
      numberOfShards: 1 + random.below(shardsCountMax),
      numberOfReplicas: random.below(4),
      tiering: { defaultTier, tierRules: {} },
      delayedTimeoutMs: 60_000,
    }),
  );
}

function addRestrictions(driver: AllocationDriver, random: Random): void {
  const count = random.below(4);
  for (let i = 0; i < count; i += 1) addRestriction(driver, random);
}

function addRestriction(driver: AllocationDriver, random: Random): void {
  const setClusterSetting = (key: string, value: string): void => {
    driver.ok({ kind: "cluster.settings", changes: { [key]: value } });
  };
  switch (random.below(9)) {
    case 0:
      setClusterSetting(`${clusterPrefix}.awareness.attributes`, "zone");
      return;
    case 1:
      setClusterSetting(`${clusterPrefix}.awareness.attributes`, "zone");
      setClusterSetting(`${clusterPrefix}.awareness.force.zone.values`, "a,b,c");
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
      const filter = `${action}.${attribute}`;
      if (random.below(2) === 0) setClusterSetting(`${clusterPrefix}.${filter}`, value);
      else setOnStuckIndex(driver, `${indexPrefix}.${filter}`, value);
      return;
    }
    case 3:
      setClusterSetting(`${clusterPrefix}.total_shards_per_node`, String(1 + random.below(3)));
      return;
    case 4:
      setOnStuckIndex(driver, `${indexPrefix}.total_shards_per_node`, "1");
      return;
    case 5: {
      const value = pick(random, ["none", "primaries", "new_primaries"]);
      if (random.below(2) === 0) setClusterSetting(`${clusterPrefix}.enable`, value);
      else setOnStuckIndex(driver, `${indexPrefix}.enable`, value);
      return;
    }
    case 6:
      setClusterSetting(`${clusterPrefix}.same_shard.host`, "true");
      return;
    case 7:
      setClusterSetting(`${clusterPrefix}.node_concurrent_recoveries`, "0");
      return;
    default:
      addOperatorIntent(driver, random);
  }
}

function setOnStuckIndex(driver: AllocationDriver, key: string, value: string): void {
  if (!driver.cluster.state.indices.has(stuckIndex)) return; // Not created yet.
  driver.ok({ kind: "index.settings", name: stuckIndex, patch: { custom: { [key]: value } } });
}

function addOperatorIntent(driver: AllocationDriver, random: Random): void {
  const intent = pick<NodeIntentKind>(random, ["drain", "exclude", "restart", "replace"]);
  const nodeId = `n${String(1 + random.below(nodesCountMax))}`;
  const otherId = nodeId === "n1" ? "n2" : "n1";
  const replacementId = intent === "replace" ? otherId : "";
  // The node may not exist, so a rejection is ignored.
  driver.apply(intentSet(nodeId, { intent, replacementId, owner: "ops", reason: "" }));
}

function injectFaults(driver: AllocationDriver, random: Random): void {
  const count = random.below(4);
  for (let i = 0; i < count; i += 1) injectFault(driver, random);
}

function injectFault(driver: AllocationDriver, random: Random): void {
  const nodes = driver.cluster.state.nodes.sortedValues();
  if (nodes.length === 0) return;
  const { nodeId, incarnation } = pick(random, nodes);
  switch (random.below(8)) {
    case 0:
      driver.ok(nodeOffline(nodeId, { incarnation }));
      return;
    case 1:
      driver.ok(nodeOffline(nodeId, { incarnation, status: "unhealthy" }));
      return;
    case 2:
      driver.ok({ kind: "node.unregister", nodeId });
      return;
    case 3:
      reportCopyMissing(driver, random);
      return;
    case 4:
      exhaustRetries(driver);
      return;
    case 5:
      driver.reports.rejectingNodes.add(nodeId);
      return;
    case 6: // The node restarts.
      driver.ok(nodeOffline(nodeId, { incarnation }));
      applyAdvice(driver, { kind: "return_node", nodeId }, { indexName: stuckIndex, shard: 0 });
      return;
    default:
      driver.reports.unreportedNodes.add(nodeId);
  }
}

function reportCopyMissing(driver: AllocationDriver, random: Random): void {
  const { copies } = driver.cluster.shard(stuckIndex);
  const copy = pick(random, copies);
  if (copy.allocationId === "" || copy.state === "INITIALIZING") return;
  const cause = { reason: "copy_missing", detail: "no such directory" } as const;
  const lost = failedItem(driver.cluster.ref(stuckIndex), copy.allocationId, cause);
  driver.apply({ kind: "shard.failed", epoch: 1, items: [lost] });
}

/** Fails an initializing copy until the allocator reaches its retry limit. */
function exhaustRetries(driver: AllocationDriver): void {
  for (let failures = 0; failures < failuresCountMax; failures += 1) {
    driver.planAndApply();
    const { copies } = driver.cluster.shard(stuckIndex);
    const copy = copies.find((each) => each.state === "INITIALIZING" && !isRelocationTarget(each));
    if (copy === undefined) return;
    const ref = driver.cluster.ref(stuckIndex);
    const failed = failedItem(ref, copy.allocationId, { detail: "broken" });
    driver.ok({ kind: "shard.failed", epoch: 1, items: [failed] });
  }
}
