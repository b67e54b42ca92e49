import { describe, expect, it } from "vitest";
import { exposeCluster } from "../../../../../src/master/api/cluster-gauges.js";
import { lossFindings } from "../../../../../src/master/api/findings/loss-risks.js";
import { createMetrics } from "../../../../../src/master/api/metrics.js";
import { MasterError } from "../../../../../src/common/base/errors.js";
import { trendOf } from "../../../../../src/master/placement/explain/growth.js";
import {
  checkLosses,
  type LossReport,
} from "../../../../../src/master/placement/explain/loss-check.js";
import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import { FakeControlPlane } from "../../../../support/fake-control-plane.js";
import { testDeps } from "../../../../support/api/grpc-harness.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import { DiskModel, gib } from "../../../../support/placement/disk-model.js";
import { hourMs, LossCheckFixture } from "../../../../support/placement/loss-check-fixture.js";
import { intentSet, nodeOffline } from "../../../../support/state/commands.js";

const allocation = "cluster.routing.allocation";
const awareness = { [`${allocation}.awareness.attributes`]: "zone" };
const minuteMs = 60_000;

interface Layout {
  readonly zones?: string;
  readonly perZone?: number;
  readonly replicas?: number;
  readonly settings?: Readonly<Record<string, string>>;
  /** Mean usage of the disks. */
  readonly percent: number;
}

/** Adds nodes in zones with one-letter names. Two each in "ab" are a0, a1, b0 and b1. */
function addZones(model: DiskModel, zones: string, countPerZone: number): void {
  for (const zone of zones) {
    for (let n = 0; n < countPerZone; n += 1)
      model.addNode(`${zone}${String(n)}`, { labels: { zone } });
  }
}

/** Each node has 12 copies and a disk of 100 GiB. */
function modelOf(layout: Layout): DiskModel {
  const { zones = "abc", perZone = 2, replicas = 1, settings = awareness, percent } = layout;
  const model = new DiskModel();
  model.driver.ok({ kind: "cluster.settings", changes: settings });
  addZones(model, zones, perZone);
  const keys = model.addIndex("logs", (12 * zones.length * perZone) / (1 + replicas), replicas);
  for (const key of keys) model.sizes.set(key, (percent * gib) / 12);
  return model;
}

function fillTo({ sizes }: DiskModel, percent: number): void {
  for (const key of sizes.keys()) sizes.set(key, (percent * gib) / 12);
}

function reportOf({ driver }: DiskModel, checksCountMax?: number): LossReport {
  return checkLosses(driver.view, driver.leaderStats, [], checksCountMax);
}

function linesOf(model: DiskModel, checksCountMax?: number): string[] {
  const findings = lossFindings({ ...reportOf(model, checksCountMax), checkedMs: 0 });
  return findings.map(({ severity, text }) => `${severity}: ${text}`);
}

function kindsOf(model: DiskModel, checksCountMax?: number): string[] {
  const findings = lossFindings({ ...reportOf(model, checksCountMax), checkedMs: 0 });
  return findings.map(({ kind }) => kind);
}

function watchOf({ driver }: DiskModel): LossCheckFixture {
  return new LossCheckFixture({
    view: () => driver.view,
    leaderStats: () => driver.leaderStats,
  });
}

describe("the simulation of node and zone outages", () => {
  it("predicts as many unassigned shards as the real loss of a zone causes", () => {
    const model = modelOf({ percent: 65 });
    expect(model.unassignedAfterLoss(["a0", "a1"])).toBe(12);
    expect(lossFindings({ ...reportOf(model), checkedMs: 0 })).toEqual([
      {
        kind: "zone_loss_risk",
        subjects: ["a", "b", "c"],
        severity: "warning",
        text: "If zone a is lost, 12 shards cannot be placed",
        consequences: [
          expect.stringMatching(/^For example, \w+ would use 86.7 % of its 100.0 GiB disk, above/),
          "Other losses that would put shards at risk: zone b and zone c",
        ],
        advice: "Add data nodes, delete data, or raise the limit that rejects the copies",
        commands: ["plan --remove-zone zone=a", "node list"],
      },
    ]);
  });

  it.each<[string, Layout]>([
    ["enough space", { percent: 50 }],
    ["one node", { zones: "a", perZone: 1, replicas: 0, percent: 84 }],
    ["no replicas", { replicas: 0, percent: 84 }],
    ["as many copies as nodes", { zones: "a", perZone: 3, replicas: 2, percent: 84 }],
    [
      "three single-node zones that each hold every shard",
      { perZone: 1, replicas: 2, percent: 84 },
    ],
    ["one zone", { zones: "a", perZone: 4, percent: 50 }],
    [
      "forced zone awareness",
      {
        ...{ zones: "ab", perZone: 4, percent: 55 },
        settings: { ...awareness, [`${allocation}.awareness.force.zone.values`]: "a,b" },
      },
    ],
  ])("gives no capacity warning for a cluster with %s", (_, layout) => {
    expect(linesOf(modelOf(layout))).toEqual([]);
  });

  it("reports unassignable replicas at severity 'info' in a two-zone cluster", () => {
    expect(linesOf(modelOf({ zones: "ab", perZone: 4, percent: 55 }))).toEqual([
      "info: If zone a is lost, 24 shards cannot be placed",
    ]);
  });

  it("counts unassigned shards correctly for indices with different replica counts", () => {
    const model = modelOf({ percent: 60 });
    for (const key of model.addIndex("wide", 4, 2)) model.sizes.set(key, 6 * gib);
    const count = String(model.unassignedAfterLoss(["a0", "a1"]));
    expect(linesOf(model)[0]).toBe(`warning: If zone a is lost, ${count} shards cannot be placed`);
  });

  it("warns if the other nodes lack the capacity for a failed node's shards", () => {
    const layout = { zones: "a", perZone: 4, settings: {} };
    const full = modelOf({ ...layout, percent: 70 });
    const limited = modelOf({ ...layout, percent: 1 });
    limited.driver.ok({
      kind: "cluster.settings",
      changes: { [`${allocation}.total_shards_per_node`]: "14" },
    });
    for (const model of [full, limited]) {
      expect(model.unassignedAfterLoss(["a0"])).toBe(8);
      expect(kindsOf(model)).toEqual(["node_loss_risk"]);
      expect(linesOf(model)).toEqual([
        "warning: If data node a0 is lost, 8 shards cannot be placed",
      ]);
    }
  });

  it("warns about shards that have all their copies in one zone", () => {
    const model = modelOf({ zones: "a", settings: {}, percent: 1 });
    addZones(model, "b", 2);
    expect(linesOf(model)).toEqual(["warning: If zone a is lost, 12 shards have no copy left"]);
  });

  it("names the soft-deleted indices that an outage would leave incomplete", () => {
    const model = modelOf({ percent: 65 });
    model.driver.apply({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    model.addIndex("single", 6, 0);
    model.addIndex("spread", 6, 1);
    for (const name of ["single", "spread"]) model.driver.apply({ kind: "index.delete", name });
    const [finding] = lossFindings({ ...reportOf(model), checkedMs: 0 });
    expect(finding?.text).toBe("If zone a is lost, 12 shards cannot be placed");
    expect(finding?.consequences).toContain(
      "Deleted indices that could no longer be restored completely: single",
    );
    model.driver.apply({
      kind: "index.purge",
      uuids: [...model.driver.view.state.tombstones.keys()],
    });
    expect(reportOf(model).zone?.deletedIndexNames).toEqual([]);
  });

  it.each([0, 1])(
    "does not warn about losing the shards of a soft-deleted index with replica count %i",
    (replicas) => {
      const model = modelOf({ zones: "a", settings: {}, replicas, percent: 1 });
      addZones(model, "b", 2);
      model.driver.apply({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
      model.driver.apply({ kind: "index.delete", name: "logs" });
      expect(linesOf(model)).toEqual([]);
    },
  );

  it("treats a restarting node as spare capacity, but not a cordoned node", () => {
    const model = modelOf({ percent: 50 });
    model.driver.apply(intentSet("b0", { intent: "restart" }));
    expect(linesOf(model)).toEqual([]);
    model.driver.apply(intentSet("b0", { intent: "exclude" }));
    expect(linesOf(model)[0]).toMatch(/^warning: If zone a is lost/);
  });

  it("reports no risk while a drain moves copies between nodes with enough space", () => {
    const model = modelOf({ percent: 20 });
    model.driver.apply(intentSet("a0", { intent: "drain" }));
    model.driver.computeMoves();
    model.driver.planAndApplyAll();
    expect(model.driver.view.relocations).toBeGreaterThan(0);
    expect(linesOf(model)).toEqual([]);
  });

  it("reports that it is incomplete if it reaches its work limit", () => {
    expect(kindsOf(modelOf({ percent: 50 }), 30)).toEqual(["loss_check_incomplete"]);
    expect(linesOf(modelOf({ percent: 50 }), 30)).toEqual([
      "info: The hourly simulation of losses reached its limit, so it skipped some nodes or zones",
    ]);
  });
});

describe("the disk usage forecast", () => {
  it.each<[string, number[], number]>([
    ["extrapolates steady daily growth", [130, 120, 110, 100], 10],
    ["assumes zero growth if the history is just three days long", [120, 110, 100], 0],
    ["does not mistake a single bulk load of data for growth", [200, 150, 100, 100], 0],
    ["leaves a single bulk load of data out of the daily growth rate", [230, 220, 110, 100], 10],
    [
      "predicts zero growth if new data is deleted every week",
      [130, 120, 110, 100, 160, 150, 140, 130],
      0,
    ],
    ["predicts zero growth if usage shrinks", [100, 110, 120], 0],
  ])("%s", (_, peaks, perDayBytes) => {
    const days = peaks.map((peak) => [peak - 5, peak]);
    expect(trendOf(days, peaks[0] ?? 0)).toEqual({ riseBytes: 0, perDayBytes });
  });

  it("allows for the usual daily fluctuation", () => {
    const day = [90, 100];
    expect(trendOf([day, day, day, day], 93).riseBytes).toBe(7);
    expect(trendOf([[40, 100], day, day, day], 40).riseBytes).toBe(10);
  });
});

describe("the leader's periodic simulations of node and zone outages", () => {
  it("start after five minutes, and repeat each hour", async () => {
    const watch = watchOf(modelOf({ percent: 50 }));
    await watch.findingsAfter(4 * minuteMs);
    expect(watch.checksCount).toBe(0);
    for (let minute = 0; minute < 180; minute += 1) await watch.findingsAfter(minuteMs);
    expect(watch.checksCount).toBe(4);
  });

  it("clear a warning within five minutes after the disk usage has dropped", async () => {
    const model = modelOf({ percent: 65 });
    const watch = watchOf(model);
    expect(await watch.findingsAfter(5 * minuteMs)).toHaveLength(1);
    fillTo(model, 50);
    expect(await watch.findingsAfter(5 * minuteMs)).toEqual([]);
  });

  it("predict when disks will be too full to absorb a zone outage", async () => {
    const model = modelOf({ percent: 0 });
    const watch = watchOf(model);
    const textAt = async (hour: number): Promise<string | undefined> => {
      fillTo(model, 48 + hour / 24);
      return (await watch.findingsAfter(hourMs))[0]?.text;
    };
    for (let hour = 0; hour < 84; hour += 1) expect(await textAt(hour)).toBeUndefined();
    for (let hour = 84; hour < 96; hour += 1) await textAt(hour);
    // Two zones must hold everything, below 85 %: the harm begins at 56.7 %.
    expect(await textAt(96)).toMatch(
      /^If zone a is lost on 2023-11-23 or later \(in 5 days, at the current growth\), \d+ shards/,
    );
  });

  it("are postponed by at most half an hour while a node is lost", async () => {
    const model = modelOf({ percent: 30 });
    const watch = watchOf(model);
    model.driver.apply(nodeOffline("a0"));
    await watch.findingsAfter(34 * minuteMs);
    expect(watch.checksCount).toBe(0);
    await watch.findingsAfter(minuteMs);
    expect(watch.checksCount).toBe(1);
  });

  it("keep their previous warnings if the leader is too busy to run them", async () => {
    const watch = watchOf(modelOf({ percent: 65 }));
    await watch.findingsAfter(5 * minuteMs);
    watch.checkHook = () => Promise.reject(new MasterError("overloaded", "a plan is running"));
    expect(await watch.findingsAfter(5 * minuteMs)).toHaveLength(1);
    watch.checkHook = () => Promise.reject(new Error("out of memory"));
    expect(await watch.findingsAfter(minuteMs)).toEqual([]);
    expect(watch.errors).toMatchObject([{ event: "loss-check-failed" }]);
  });

  it("are cancelled, with their warnings cleared, when leadership is lost", async () => {
    const watch = watchOf(modelOf({ percent: 65 }));
    await watch.findingsAfter(5 * minuteMs);
    const signals: { readonly aborted: boolean }[] = [];
    watch.checkHook = (_, signal) => new Promise(() => signals.push(signal));
    watch.findingsAfter(hourMs).catch((error: unknown) => watch.errors.push(error));
    expect(await watch.findingsAfter(hourMs)).toHaveLength(1);
    watch.plane.setLeading(false);
    expect(await watch.findingsAfter(0)).toEqual([]);
    expect(signals.map(({ aborted }) => aborted)).toEqual([true]);
  });
});

describe("the metrics of simulated node and zone outages", () => {
  async function samplesOf(report: LossReport | undefined): Promise<string[]> {
    const clock = new VirtualClock();
    const metrics = createMetrics();
    const deps = testDeps(new FakeControlPlane(clock), clock);
    exposeCluster({ ...deps, metrics, lossReport: () => report });
    const lines = (await metrics.registry.metrics()).split("\n");
    return lines.flatMap((line) => /^quidditch_master_loss_harm_(.*)/.exec(line)?.[1] ?? []);
  }

  it("show how many shards an outage would leave unassigned", async () => {
    expect(await samplesOf(undefined)).toEqual([]);
    expect(await samplesOf(reportOf(modelOf({ percent: 65 })))).toEqual([
      ...['days{loss="node"} +Inf', 'days{loss="zone"} 0'],
      ...['shards{loss="node"} 0', 'shards{loss="zone"} 12'],
    ]);
    const expected = reportOf(modelOf({ zones: "ab", perZone: 4, percent: 55 }));
    expect(await samplesOf(expected)).toContain('days{loss="zone"} +Inf');
  });
});
