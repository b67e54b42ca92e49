/**
 * Fakes the queries for data that exists only in the leader's memory: node statistics, shard
 * reports and planned moves. Tests set the results in the public fields.
 */
import { ClusterView, shardKey } from "../../../src/master/placement/view/cluster-view.js";
import type { UpcomingMoves } from "../../../src/master/placement/explain/explain.js";
import {
  type LeaderStats,
  type ReportedNodeStats,
  noLeaderStats,
  type RecoveringCopy,
  type NodeReportedCopy,
} from "../../../src/master/placement/view/leader-stats.js";
import type {
  LeaderLifecycle,
  LeaderQueries,
  LeaderSnapshots,
} from "../../../src/master/leader/controller.js";
import { type PendingMoves, noMoves } from "../../../src/master/leader/allocation/pending-moves.js";
import type { DataNodeClient } from "../../../src/master/leader/requests/data-node-calls.js";
import type { ShardRef } from "../../../src/common/model/model.js";
import type { FakeControlPlane } from "../fake-control-plane.js";

export class FakeLeaderQueries implements LeaderQueries {
  statsOverrides: Partial<LeaderStats> = {};
  plannedMoves: PendingMoves = noMoves;
  readonly statsByNode: Map<string, ReportedNodeStats> = new Map<string, ReportedNodeStats>();
  /** Bytes that each recovery has copied. Keys name the node and the shard: `n1 logs/0`. */
  readonly recoveredBytesByCopy: Map<string, number> = new Map<string, number>();
  /** Reported copies by node ID and shard (`logs/0`). Nodes without an entry sent no report. */
  readonly copiesByNode: Map<string, Readonly<Record<string, readonly NodeReportedCopy[]>>> =
    new Map();
  readonly clients: Map<string, DataNodeClient> = new Map<string, DataNodeClient>();
  leaderSnapshots: LeaderSnapshots | undefined;
  leaderLifecycle: LeaderLifecycle | undefined;
  viewReadsCount = 0;
  /** Number of upcoming calls of `view` that return undefined, as on a newly elected leader. */
  viewCallsToFailCount = 0;
  readonly #controlPlane: FakeControlPlane;

  constructor(controlPlane: FakeControlPlane) {
    this.#controlPlane = controlPlane;
  }

  /** The node has reported these copies, and returns them to each call. */
  report(nodeId: string, shards: readonly (NodeReportedCopy & ShardRef)[]): void {
    const byKey = Map.groupBy(shards, ({ indexName, shard }) => shardKey(indexName, shard));
    this.copiesByNode.set(nodeId, Object.fromEntries(byKey));
    const getNodeStats = (): Promise<object> =>
      Promise.resolve({ ok: true, value: { nodeId, shards } });
    this.clients.set(nodeId, { getNodeStats } as unknown as DataNodeClient);
  }

  view(): ClusterView | undefined {
    this.viewReadsCount += 1;
    if (this.viewCallsToFailCount > 0) {
      this.viewCallsToFailCount -= 1;
      return undefined;
    }
    const { isSelf: isLeader } = this.#controlPlane.leaderView;
    return isLeader ? new ClusterView(this.#controlPlane.state, 0) : undefined;
  }

  /** Predicts no move for any shard copy. `plannedMoves` affects only `pendingMoves`. */
  moves(): UpcomingMoves {
    return { upcoming: () => undefined };
  }

  pendingMoves(): PendingMoves {
    return this.plannedMoves;
  }

  leaderStats(): LeaderStats | undefined {
    return { ...noLeaderStats, nowMs: 1_000, ...this.statsOverrides };
  }

  nodeStats(nodeId: string): ReportedNodeStats | undefined {
    return this.statsByNode.get(nodeId);
  }

  recoveredBytes(nodeId: string, { key: shard }: RecoveringCopy): number | undefined {
    return this.recoveredBytesByCopy.get(`${nodeId} ${shard}`);
  }

  reportedCopies(nodeId: string, shard: string): readonly NodeReportedCopy[] | undefined {
    const report = this.copiesByNode.get(nodeId);
    return report === undefined ? undefined : (report[shard] ?? []);
  }

  clientOf(nodeId: string): DataNodeClient | undefined {
    return this.clients.get(nodeId);
  }

  snapshots(): LeaderSnapshots | undefined {
    return this.leaderSnapshots;
  }

  lifecycle(): LeaderLifecycle | undefined {
    return this.leaderLifecycle;
  }

  versionCounts(): ReadonlyMap<string, number> {
    const counts = new Map<string, number>();
    for (const node of this.#controlPlane.state.nodes.values()) {
      const { version } = node.attributes;
      counts.set(version, (counts.get(version) ?? 0) + 1);
    }
    return counts;
  }
}
