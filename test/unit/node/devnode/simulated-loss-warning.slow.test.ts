/** Reference nodes whose disks fill, and the real loss of a zone after the warning. */
import { describe, expect, it } from "vitest";

import { assertDefined } from "../../../../src/common/base/assert.js";
import { checkLosses } from "../../../../src/master/placement/explain/loss-check.js";
import {
  encodePlacement,
  PlacementDecoder,
} from "../../../../src/master/placement/threads/messages.js";
import { featureVersionMax } from "../../../../src/master/state/versions.js";
import { DevNodeCluster } from "../../../support/devnode/dev-node-cluster.js";
import { findingsMonitorOf } from "../../../support/devnode/simulated-findings.js";
import { hourMs, LossCheckFixture } from "../../../support/placement/loss-check-fixture.js";

const gib = 2 ** 30;

/** Two nodes in each of three zones, with four copies each. */
async function zonedCluster(): Promise<DevNodeCluster> {
  const cluster = await DevNodeCluster.withNodes(1, 0);
  cluster.plane.fixture.isThorough = false;
  const changes = { "cluster.routing.allocation.awareness.attributes": "zone" };
  await cluster.plane.propose(
    { kind: "cluster.settings", changes },
    { deadlineMs: undefined, origin: "test" },
  );
  const starts: Promise<void>[] = [];
  for (const nodeId of ["a0", "a1", "b0", "b1", "c0", "c1"]) {
    const machine = { labels: { zone: nodeId.charAt(0) }, equipment: { diskBytes: 100 * gib } };
    starts.push(cluster.addNode(nodeId, machine).start());
  }
  await cluster.clock.advance(3_000);
  await Promise.all(starts);
  await cluster.createIndex("logs", 12, 1);
  expect(await cluster.untilComplete("logs")).toBe(true);
  return cluster;
}

/** Returns when the leader knows the new sizes. */
async function fillTo(
  { nodes, clock, controller }: DevNodeCluster,
  percent: number,
): Promise<void> {
  const logs = Math.round((percent * gib) / 4);
  for (const node of nodes.values()) node.setFaults({ indexBytes: { logs } });
  const isKnown = (): boolean => {
    const [view, stats] = [controller.leader().view(), controller.leader().leaderStats()];
    return [...nodes.keys()].every((nodeId) => {
      const held = [...(view?.load(nodeId).held ?? [])];
      const perCopyBytes = (stats?.disk(nodeId)?.usedBytes ?? 0) / held.length;
      const sizes = [perCopyBytes, ...held.map((key) => stats?.shardBytes(key) ?? 0)];
      // The files of a copy have a header.
      return sizes.every((bytes) => Math.abs(bytes - logs) < 100);
    });
  };
  expect(await clock.advanceUntil(isKnown, 120_000)).toBe(true);
}

async function unassignedAfterLoss(cluster: DevNodeCluster): Promise<number | undefined> {
  for (const nodeId of ["a0", "a1"]) cluster.node(nodeId).crash();
  await cluster.clock.advance(60_000);
  return cluster.controller.leader().view()?.unassigned.size;
}

describe("the warning about too little capacity to survive a zone loss", () => {
  it("predicts the first day on which losing a zone leaves copies unassigned", async () => {
    const cluster = await zonedCluster();
    // An hour of the checks passes whenever the nodes have reported their sizes.
    const watch = new LossCheckFixture(cluster.controller.leader());
    const percentOn = (day: number): number => 42 + 2 * day;
    for (let hour = 0; hour <= 96; hour += 1) {
      await fillTo(cluster, percentOn(hour / 24));
      await watch.findingsAfter(hourMs);
    }
    expect((await watch.findingsAfter(0))[0]?.text).toMatch(
      /^If zone a is lost on .* \(in 4 days, /,
    );
    await fillTo(cluster, percentOn(4 + 3));
    expect(await unassignedAfterLoss(cluster)).toBe(0);
    const later = await zonedCluster();
    await fillTo(later, percentOn(4 + 4));
    expect(await unassignedAfterLoss(later)).toBeGreaterThan(0);
  });

  it("ends when deleting an index frees enough space", async () => {
    const cluster = await zonedCluster();
    const { plane, clock, controller, nodes } = cluster;
    const options = { deadlineMs: undefined, origin: "test" };
    await plane.propose({ kind: "cluster.upgrade", featureVersion: featureVersionMax }, options);
    await cluster.createIndex("old", 12, 1);
    expect(await cluster.untilComplete("old")).toBe(true);
    const indexBytes = { logs: 9 * gib, old: 9 * gib };
    for (const node of nodes.values()) node.setFaults({ indexBytes });
    const risksAfter = async (ms: number): Promise<number> => {
      await clock.advance(ms);
      const [view, stats] = [controller.leader().view(), controller.leader().leaderStats()];
      const decoder = new PlacementDecoder();
      const { state } = assertDefined(view, "there is a leader");
      for (const portion of encodePlacement(state, assertDefined(stats, "there is a leader")))
        decoder.take(portion);
      return checkLosses(decoder.view(), decoder.leaderStats(), []).zone?.unplacedCount ?? 0;
    };
    expect(await risksAfter(120_000)).toBeGreaterThan(0);
    await plane.propose({ kind: "index.delete", name: "old" }, options);
    expect(await risksAfter(30_000)).toBe(0);
    expect([...plane.fixture.state.tombstones.values()][0]?.kept).toBeDefined();
    await unassignedAfterLoss(cluster);
    expect(await cluster.untilComplete("logs", 120_000)).toBe(true);
  });

  it("disappears once a zone is actually lost", async () => {
    const cluster = await zonedCluster();
    await fillTo(cluster, 60);
    const monitor = findingsMonitorOf(cluster);
    monitor.start();
    await cluster.clock.advance(310_000);
    const { findings } = await monitor.report(false);
    const count = await unassignedAfterLoss(cluster);
    const afterLoss = await monitor.report(false);
    monitor.close();
    expect(afterLoss.findings.map(({ kind }) => kind)).not.toContain("zone_loss_risk");
    expect(findings.map(({ text }) => text)).toEqual([
      `If zone a is lost, ${String(count)} shards cannot be placed`,
    ]);
  });
});
