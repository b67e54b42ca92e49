/** Tests which changes of statistics trigger planning. */
import { describe, expect, it } from "vitest";
import { noLeaderStats } from "../../../../src/master/placement/view/leader-stats.js";
import { ClusterView } from "../../../../src/master/placement/view/cluster-view.js";
import { assertDefined } from "../../../../src/common/base/assert.js";
import type { ReportedStats } from "../../../../src/master/placement/view/leader-stats.js";
import type { ReportedShard } from "../../../../src/master/leader/requests/data-node.js";
import { NodeAgenda, NodeTracker } from "../../../../src/master/leader/health/node-tracker.js";
import { ChangedStats, ShardSizes } from "../../../../src/master/leader/health/leader-stats.js";
import { limits } from "../../../../src/master/leader/limits.js";
import { NodeChecks } from "../../../../src/master/leader/health/node-checks.js";
import { Proposer } from "../../../../src/master/leader/leadership.js";
import { silentLogger } from "../../../support/cluster/silent-logger.js";
import { VirtualClock } from "../../../support/virtual-clock.js";
import { FakeControlPlane } from "../../../support/fake-control-plane.js";
import { FakeDataNode } from "../../../support/data-nodes/fake-data-node.js";
import { indexCreate, nodeRegister } from "../../../support/state/commands.js";

const stats: ReportedStats = {
  totalShards: 1,
  docsCount: 0,
  storeSizeBytes: 0,
  cpuUsagePercent: 0,
  memoryUsagePercent: 0,
  diskUsagePercent: 0,
  searchQueriesPerSec: 0,
  indexingRatePerSec: 0,
  disk: undefined,
  cpuLoad: undefined,
};

/** One node that a leader takes care of, with an index of one shard on it. */
class CaredFor {
  readonly clock: VirtualClock = VirtualClock.repeatable(1_000_000);
  readonly plane: FakeControlPlane = FakeControlPlane.withInvariantChecks();
  readonly view: ClusterView;
  readonly changedStats: ChangedStats = new ChangedStats();
  readonly tracker: NodeTracker;
  readonly checks: NodeChecks;
  /** Times at which planning was triggered. */
  readonly told: number[] = [];

  constructor() {
    const { fixture } = this.plane;
    fixture.ok(nodeRegister("n1"));
    fixture.ok(indexCreate("logs"));
    fixture.assign("logs", 0, "n1");
    this.plane.setLeading(true);
    this.view = new ClusterView(fixture.state, this.clock.nowMs);
    const record = assertDefined(fixture.state.nodes.get("n1"), "the node is registered");
    const client = new FakeDataNode("n1", 9_400, true).client();
    this.tracker = new NodeTracker(record, client, this.clock.nowMs, new NodeAgenda());
    const trackers = new Map([["n1", this.tracker]]);
    const { signal } = new AbortController();
    const { plane: controlPlane } = this;
    const shared = { epoch: fixture.epoch, signal, log: silentLogger, controlPlane };
    const session = {
      ...shared,
      clock: this.clock,
      view: this.view,
      trackers,
      changedStats: this.changedStats,
      hasStuckMoves: () => false,
      leaderStats: () => noLeaderStats,
      sizes: new ShardSizes(this.view, trackers),
      proposer: new Proposer({ ...shared, clock: this.clock }),
    };
    this.checks = new NodeChecks(session, (nowMs) => {
      this.told.push(nowMs);
    });
  }

  uses(usedBytes: number): void {
    this.checks.noteStats(this.tracker, { ...stats, disk: { totalBytes: 1_000, usedBytes } });
  }

  holds(sizeBytes: number): void {
    const entry: ReportedShard = {
      indexName: "logs",
      shard: 0,
      indexUuid: "",
      allocationId: "",
      primaryTerm: 1,
      isPrimary: true,
      phase: "started",
      shardVersion: 1,
      failure: "",
      docsCount: 0,
      sizeBytes,
    };
    const report = { shards: [entry], requestedAtVersion: 1, isBinding: true };
    const { held, changed, resized } = this.tracker.applyReport(report, 1, 0);
    this.checks.noteReport(held, [...changed, ...resized]);
  }

  /** Advances time tick by tick and returns how often planning was triggered. */
  tick(forMs: number): number {
    const before = this.told.length;
    for (let passedMs = 0; passedMs < forMs; passedMs += limits.tickMs) {
      this.clock.nowMs += limits.tickMs;
      this.checks.tick(this.clock.nowMs);
    }
    return this.told.length - before;
  }
}

describe("replanning of shard placement", () => {
  it("runs after a node's first disk report, but not after a small change in disk usage", () => {
    const cared = new CaredFor();
    expect(cared.tick(5_000)).toBe(0);
    cared.uses(500);
    cared.uses(505);
    expect(cared.tick(limits.statsQuietMs - limits.tickMs)).toBe(0);
    expect(cared.tick(5_000)).toBe(1);
    expect(cared.changedStats.take()).toEqual({ nodeIds: ["n1"], shardKeys: [] });
    cared.uses(540);
    expect(cared.tick(5_000)).toBe(0);
    // The comparison is with the value that last triggered planning, not with the latest report.
    cared.uses(560);
    expect(cared.tick(5_000)).toBe(1);
  });

  it("runs when disk usage crosses a watermark, or the watermark setting changes", () => {
    const cared = new CaredFor();
    cared.uses(849);
    expect(cared.tick(5_000)).toBe(1);
    cared.uses(850);
    expect(cared.tick(5_000)).toBe(1);
    cared.uses(851);
    expect(cared.tick(5_000)).toBe(0);
    cared.uses(849);
    expect(cared.tick(5_000)).toBe(1);
    const changes = { "cluster.routing.allocation.disk.watermark.low": "80%" };
    const { fixture } = cared.plane;
    const before = fixture.state;
    const { state: after, changes: list } = fixture.apply({ kind: "cluster.settings", changes });
    cared.view.apply({ before, after, changes: list }, cared.clock.nowMs);
    cared.uses(849);
    expect(cared.tick(5_000)).toBe(1);
  });

  it("runs when a shard's size changes a lot, but not when it changes by one byte", () => {
    const cared = new CaredFor();
    cared.holds(1_000);
    expect(cared.tick(5_000)).toBe(1);
    expect(cared.changedStats.take()).toEqual({ nodeIds: [], shardKeys: ["logs/0"] });
    cared.holds(1_001);
    expect(cared.tick(5_000)).toBe(0);
    cared.holds(1_500);
    expect(cared.tick(5_000)).toBe(1);
  });
});
