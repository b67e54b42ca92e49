/**
 * Fakes the queries with which the API reads the leader's data about nodes and shards. A test sets
 * the results. `view` returns the cluster state, but only while `FakeControlPlane` is the leader.
 */
import { ClusterView } from "../../../src/placement/view/cluster-view.js";
import type { UpcomingMoves } from "../../../src/placement/explain/explain.js";
import {
  type LeaderStats,
  type ReportedNodeStats,
  noLeaderStats,
  type RecoveringCopy,
  type NodeReportedCopy,
} from "../../../src/placement/view/leader-stats.js";
import type { LeaderQueries } from "../../../src/data-nodes/controller.js";
import { type PendingMoves, noMoves } from "../../../src/data-nodes/allocation/pending-moves.js";
import type { FakeControlPlane } from "../fake-control-plane.js";

export class FakeLeaderQueries implements LeaderQueries {
  /** Overrides fields in the result of `leaderStats`. */
  statsOverrides: Partial<LeaderStats> = {};
  plannedMoves: PendingMoves = noMoves;
  readonly statsByNode: Map<string, ReportedNodeStats> = new Map<string, ReportedNodeStats>();
  /** Recovered bytes by node and shard, such as `n1 logs/0`. */
  readonly recoveredByCopy: Map<string, number> = new Map<string, number>();
  /** Reported copies by node ID and shard (`logs/0`). Nodes without an entry sent no report. */
  readonly copiesByNode: Map<string, Readonly<Record<string, readonly NodeReportedCopy[]>>> =
    new Map();
  viewReadsCount = 0;
  /** Number of upcoming calls of `view` that return undefined, as just after an election. */
  missingViewsCount = 0;
  readonly #controlPlane: FakeControlPlane;

  constructor(controlPlane: FakeControlPlane) {
    this.#controlPlane = controlPlane;
  }

  view(): ClusterView | undefined {
    this.viewReadsCount += 1;
    if (this.missingViewsCount > 0) {
      this.missingViewsCount -= 1;
      return undefined;
    }
    const { isSelf } = this.#controlPlane.leaderView;
    return isSelf ? new ClusterView(this.#controlPlane.state, 0) : undefined;
  }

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

  recoveredBytes(nodeId: string, { key }: RecoveringCopy): number | undefined {
    return this.recoveredByCopy.get(`${nodeId} ${key}`);
  }

  reportedCopies(nodeId: string, key: string): readonly NodeReportedCopy[] | undefined {
    const report = this.copiesByNode.get(nodeId);
    return report === undefined ? undefined : (report[key] ?? []);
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
