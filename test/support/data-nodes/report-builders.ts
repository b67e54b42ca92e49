/** Builds cluster states and data node reports, for tests of the leader's shard allocation. */
import { ClusterView } from "../../../src/master/placement/view/cluster-view.js";
import {
  noLeaderStats,
  type LeaderStats,
} from "../../../src/master/placement/view/leader-stats.js";
import { nextDecisions, type Plan } from "../../../src/master/placement/assignment/plan.js";
import { emptyReport, type ReportedShard } from "../../../src/master/leader/requests/data-node.js";
import { HeldShards } from "../../../src/master/leader/health/held-shards.js";
import type { NodeContext } from "../../../src/master/leader/requests/keep-or-delete.js";
import type { IndexSettings } from "../../../src/common/model/model.js";
import { anyTier, indexCreate, nodeRegister } from "../state/commands.js";
import { StateFixture } from "../state/state-fixture.js";

/** Returns a cluster of older Go data nodes (g1, g2, …), which have no optional features. */
export function goCluster(count: number): StateFixture {
  const cluster = new StateFixture();
  for (let n = 1; n <= count; n += 1) {
    cluster.ok(nodeRegister(`g${String(n)}`, { capabilities: [] }));
  }
  return cluster;
}

/** Creates an index that is allowed on every storage tier. */
export function createIndex(
  cluster: StateFixture,
  name: string,
  settings: Partial<IndexSettings> = {},
): void {
  cluster.ok(indexCreate(name, { tiering: anyTier, ...settings }));
}

/** Creates an index of one shard, and starts its first copy (slot 0) on the node. */
export function createIndexOn(cluster: StateFixture, name: string, nodeId: string): void {
  createIndex(cluster, name);
  cluster.assign(name, 0, nodeId);
  cluster.start(name, 0);
}

/** Computes the allocator's next decisions without applying them. */
export function planOnce(cluster: StateFixture, leaderStats: Partial<LeaderStats> = {}): Plan {
  return nextDecisions(new ClusterView(cluster.state, 0), {
    leaderStats: { ...noLeaderStats, ...leaderStats },
    newId: () => cluster.freshId(),
  });
}

/** Counts the started copies and primaries of an index by node ID. */
export function countsPerNode(
  cluster: StateFixture,
  name: string,
): Readonly<Record<string, readonly [copies: number, primaries: number]>> {
  const counts: Record<string, [number, number]> = {};
  for (const node of cluster.state.nodes.sortedValues()) counts[node.nodeId] = [0, 0];
  for (const { copies } of cluster.index(name).shards) {
    for (const copy of copies) {
      const count = counts[copy.nodeId];
      if (count === undefined || copy.state !== "STARTED") continue;
      count[0] += 1;
      if (copy.role === "primary") count[1] += 1;
    }
  }
  return counts;
}

/** Builds a node's report of one shard. By default it has no allocation ID, as on a Go node. */
export function shardReport(
  indexName: string,
  shard: number,
  overrides: Partial<ReportedShard> = {},
): ReportedShard {
  return { ...emptyReport, indexName, shard, ...overrides };
}

/** Builds the report of copy number `slot` of shard 0, with the values in the cluster state. */
export function reportedCopy(
  cluster: StateFixture,
  name: string,
  slot: number,
  overrides: Partial<ReportedShard> = {},
): ReportedShard {
  const copy = cluster.copy(name, slot);
  const shard = cluster.shard(name);
  return shardReport(name, 0, {
    indexUuid: cluster.index(name).uuid,
    allocationId: copy.allocationId,
    primaryTerm: shard.primaryTerm,
    isPrimary: copy.role === "primary",
    phase: copy.state === "INITIALIZING" ? "initializing" : "started",
    shardVersion: shard.version,
    ...overrides,
  });
}

/** Builds the leader's view of a node that has reported exactly `shards`. */
export function nodeContextOf(
  cluster: StateFixture,
  nodeId: string,
  shards: readonly ReportedShard[],
  options: {
    /** Age of the report, in state versions. */
    readonly versionsBehind?: number;
    /** Allocation IDs of the copies that the leader may have requested. Default: all. */
    readonly requestedIds?: readonly string[];
    /** Allocation IDs whose recovery makes no progress. */
    readonly idleIds?: readonly string[];
    /** True if the node reports all files that it still has of deleted indices. */
    readonly showsFiles?: boolean;
  } = {},
): NodeContext {
  const { state } = cluster;
  const node = state.nodes.get(nodeId);
  if (node === undefined) throw new Error(`no node ${nodeId}`);
  const heldShards = new HeldShards();
  const requestedAtVersion = state.version - (options.versionsBehind ?? 0);
  // A binding report would stay valid for later versions of the state.
  heldShards.applyReport({ shards, requestedAtVersion, isBinding: false });
  return {
    state,
    node,
    held: heldShards,
    tombstonesOf: (name) =>
      state.tombstones
        .sortedValues()
        .filter(({ indexName, holders }) => indexName === name && Object.hasOwn(holders, nodeId)),
    maybeRequested: (allocationId) => options.requestedIds?.includes(allocationId) ?? true,
    showsFilesOf: () => options.showsFiles ?? false,
    isIdle: (allocationId) => options.idleIds?.includes(allocationId) === true,
    isFullOfDeleted: () => false,
    hasSpaceFor: () => true,
    isConfirmed: () => true,
    isSilentSinceLoss: () => false,
    wasAbandoned: () => false,
    hasUnreadRecord: () => false,
  };
}
