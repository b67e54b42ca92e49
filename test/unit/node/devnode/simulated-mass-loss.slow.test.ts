/** Reference nodes in three zones, of which some lose their network, in virtual time. */
import { describe, expect, it } from "vitest";

import type { TimedFinding } from "../../../../src/master/api/findings-report.js";
import { clusterHealth } from "../../../../src/master/state/health.js";
import { featureVersionMax } from "../../../../src/master/state/versions.js";
import { DevNodeCluster } from "../../../support/devnode/dev-node-cluster.js";
import { findingsMonitorOf } from "../../../support/devnode/simulated-findings.js";
import { indexCreate } from "../../../support/state/commands.js";

const key = "cluster.routing.allocation.mass_loss_delay";
const minuteMs = 60_000;
const patienceMs = 120_000;

/** Nodes a0, b0, c0, a1, ... with 6 copies each. A recovery takes 10 s. */
async function zonedCluster(nodesCount: number): Promise<DevNodeCluster> {
  const cluster = await DevNodeCluster.withNodes(1, 0);
  cluster.plane.useClock(cluster.clock);
  cluster.plane.fixture.isThorough = false;
  const changes = { "cluster.routing.allocation.awareness.attributes": "zone" };
  await cluster.propose({ kind: "cluster.settings", changes });
  const starts: Promise<void>[] = [];
  for (let n = 0; n < nodesCount; n += 1) {
    const zone = "abc".charAt(n % 3);
    const machine = { labels: { zone }, equipment: { copyBytes: 2 ** 30, recoveryMs: 10_000 } };
    starts.push(cluster.addNode(`${zone}${String(Math.floor(n / 3))}`, machine).start());
  }
  await cluster.clock.advance(3_000);
  await Promise.all(starts);
  const tiering = { defaultTier: "", tierRules: {} };
  const settings = { numberOfShards: 2 * nodesCount, numberOfReplicas: 2, tiering };
  await cluster.propose(indexCreate("logs", { ...settings, delayedTimeoutMs: minuteMs }));
  expect(await cluster.untilComplete("logs", 5 * minuteMs)).toBe(true);
  await cluster.clock.advance(30_000);
  expect(cluster.isComplete("logs")).toBe(true);
  return cluster;
}

function cutOff(cluster: DevNodeCluster, isLost: (nodeId: string) => boolean): void {
  const all = [...cluster.nodes.keys()];
  const others = ["master", "client", ...all.filter((nodeId) => !isLost(nodeId))];
  for (const lost of all.filter(isLost)) for (const other of others) cluster.cut(lost, other);
}

const isInB = (nodeId: string): boolean => nodeId.startsWith("b");

/** Returns a function that counts the copies that nodes were ordered to build and never had. */
function watchCopying({ plane }: DevNodeCluster): () => number {
  const places = (): string[] =>
    plane.fixture
      .index("logs")
      .shards.flatMap(({ number, copies }) =>
        copies.map(({ nodeId }) => `${nodeId}/${String(number)}`),
      );
  const seen = new Set(places());
  const beforeCount = seen.size;
  plane.watch(undefined, {
    onDelta: () => {
      for (const place of places()) seen.add(place);
    },
    onSnapshot: () => undefined,
    onEnd: () => undefined,
  });
  return () => seen.size - beforeCount;
}

async function delayFinding(cluster: DevNodeCluster): Promise<TimedFinding | undefined> {
  const monitor = findingsMonitorOf(cluster);
  const reported = monitor.report(false);
  await cluster.clock.advance(100);
  monitor.close();
  return (await reported).findings.find(({ kind }) => kind === "copying_delayed");
}

/** Writes a document to each shard. */
async function writeAll(cluster: DevNodeCluster, id: string): Promise<void> {
  const { shards } = cluster.plane.fixture.index("logs");
  const writes = shards.map(({ number }) => cluster.write("logs", number, { id, body: id }));
  await cluster.clock.advance(20_000);
  expect(new Set(await Promise.all(writes))).toEqual(new Set([true]));
}

describe("the extra delay of replica allocation in a mass outage", () => {
  it(
    "prevents shard copying during a four-minute zone outage",
    async () => {
      const cluster = await zonedCluster(42);
      const { clock, plane } = cluster;
      await writeAll(cluster, "before");
      const copiedCount = watchCopying(cluster);
      const returnMs = clock.monotonicMs() + 4 * minuteMs;
      cutOff(cluster, isInB);
      await clock.advance(90_000);
      await writeAll(cluster, "meanwhile");
      const found = await delayFinding(cluster);
      expect(found?.text).toMatch(/copying is delayed until \S+Z \(28 min left\)$/);
      expect(found?.consequences[0]).toBe("84 copies wait for 14 data nodes to return");
      expect(found?.commands).toEqual([`settings set ${key}=0`]);

      plane.setLeading(false);
      plane.setLeading(true);
      await clock.advance(returnMs - clock.monotonicMs());
      const endOf = (text = ""): string | undefined => /until (\S+)/.exec(text)?.[1];
      const later = await delayFinding(cluster);
      expect(endOf(later?.text)).toBe(endOf(found?.text));
      expect(later?.text).toContain("(26 min left)");

      cluster.cuts.clear();
      expect(await cluster.untilComplete("logs", 2 * minuteMs)).toBe(true);
      await clock.advance(returnMs + 2 * minuteMs - clock.monotonicMs());
      expect(clusterHealth(plane.fixture.state).status).toBe("GREEN");
      expect(copiedCount()).toBe(0);
      expect(cluster.writesLostOnCopies("logs")).toEqual([]);
      expect(await delayFinding(cluster)).toBeUndefined();
    },
    patienceMs,
  );

  it(
    "ends when an operator sets mass_loss_delay to 0",
    async () => {
      const cluster = await zonedCluster(6);
      const copiedCount = watchCopying(cluster);
      cutOff(cluster, isInB);
      await cluster.clock.advance(3 * minuteMs);
      expect(copiedCount()).toBe(0);
      await cluster.propose({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
      const command = `settings set ${key}=0 --expires 30m`;
      expect((await delayFinding(cluster))?.commands).toEqual([command]);
      await cluster.propose({ kind: "cluster.settings", changes: { [key]: "0" } });
      expect(await cluster.untilComplete("logs", minuteMs)).toBe(true);
      expect(copiedCount()).toBeGreaterThanOrEqual(12);
    },
    patienceMs,
  );

  it(
    "is not extended by a leader change",
    async () => {
      const cluster = await zonedCluster(6);
      const { clock, plane } = cluster;
      await cluster.propose({ kind: "cluster.settings", changes: { [key]: "5m" } });
      const copiedCount = watchCopying(cluster);
      const lostMs = clock.monotonicMs();
      cutOff(cluster, isInB);
      await clock.advance(2 * minuteMs);
      plane.setLeading(false);
      plane.setLeading(true);
      await clock.advanceUntil(() => copiedCount() > 0, 10 * minuteMs);
      expect(clock.monotonicMs() - lostMs).toBeGreaterThan(5 * minuteMs);
      expect(clock.monotonicMs() - lostMs).toBeLessThan(5 * minuteMs + 25_000);
    },
    patienceMs,
  );

  it.each([4, 42])(
    "is not triggered by the loss of one node out of %i",
    async (nodesCount) => {
      const cluster = await zonedCluster(nodesCount);
      const { clock } = cluster;
      const copiedCount = watchCopying(cluster);
      const lostMs = clock.monotonicMs();
      cutOff(cluster, (nodeId) => nodeId === "b0");
      await clock.advance(45_000);
      expect(await delayFinding(cluster)).toBeUndefined();
      await clock.advanceUntil(() => copiedCount() > 0, minuteMs);
      expect(clock.monotonicMs() - lostMs).toBeGreaterThan(minuteMs);
      expect(clock.monotonicMs() - lostMs).toBeLessThan(minuteMs + 25_000);
      expect(await cluster.untilComplete("logs", minuteMs)).toBe(true);
    },
    patienceMs,
  );
});
