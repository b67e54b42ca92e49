/** Tests which changes of figures are reported, the computed disk usage, and version reports. */
import { describe, expect, it } from "vitest";
import type { LogFields, Logger } from "../../../../src/common/base/log.js";
import { NodeAgenda, NodeTracker } from "../../../../src/master/leader/health/node-tracker.js";
import { diskStage } from "../../../../src/master/placement/rules/capacity.js";
import {
  ChangedStats,
  isDiskChanged,
  isCpuLoadChanged,
  isSizeChanged,
} from "../../../../src/master/leader/health/leader-stats.js";
import type { DataNodeClient } from "../../../../src/master/leader/requests/data-node-calls.js";
import { limits } from "../../../../src/master/leader/limits.js";
import { VersionWatch } from "../../../../src/master/leader/health/node-checks.js";
import { nodeRegister } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

const disk = (usedBytes: number, totalBytes = 1_000): Parameters<typeof isDiskChanged>[0] => ({
  totalBytes,
  usedBytes,
});
const cpuLoad = (
  cpuPercent: number,
  searchPerSec = 0,
  indexingPerSec = 0,
): Parameters<typeof isCpuLoadChanged>[0] => ({ cpuPercent, searchPerSec, indexingPerSec });

describe("the check for load changes that trigger rebalancing", () => {
  it.each([
    ["ignores a node whose disk usage stays unknown", undefined, undefined, false],
    ["fires when a node's disk usage first becomes known", undefined, disk(1), true],
    ["ignores a disk usage rise of 5 percentage points", disk(100), disk(150), false],
    ["fires if disk usage rises by over 5 percentage points", disk(100), disk(151), true],
    ["fires if disk usage drops by over 5 percentage points", disk(151), disk(100), true],
    ["fires if a node's disk size changes", disk(100), disk(100, 2_000), true],
  ])("%s", (_, told, now, isNews) => {
    expect(isDiskChanged(told, now)).toBe(isNews);
  });

  it.each([
    ["ignores a node whose CPU load stays unknown", undefined, undefined, false],
    ["fires on a node's first report of CPU usage", undefined, cpuLoad(1), true],
    [
      "ignores a rise of 9 percentage points in a node's CPU usage",
      cpuLoad(50),
      cpuLoad(59),
      false,
    ],
    [
      "fires on a rise of 10 percentage points in a node's CPU usage",
      cpuLoad(50),
      cpuLoad(60),
      true,
    ],
    ["ignores changes in a very low search rate", cpuLoad(50, 1), cpuLoad(50, 9), false],
    [
      "ignores a node's search rate that less than doubles",
      cpuLoad(50, 100),
      cpuLoad(50, 180),
      false,
    ],
    ["fires if a node's search rate more than doubles", cpuLoad(50, 100), cpuLoad(50, 201), true],
    [
      "fires if a node's write rate drops to a tenth",
      cpuLoad(50, 0, 100),
      cpuLoad(50, 0, 10),
      true,
    ],
  ])("%s", (_, told, now, isNews) => {
    expect(isCpuLoadChanged(told, now)).toBe(isNews);
  });

  it("fires only a few times while a shard doubles in size byte by byte", () => {
    expect(isSizeChanged(0, 0)).toBe(false);
    expect(isSizeChanged(0, 1)).toBe(true);
    let news = 0;
    for (let bytes = 1_000; bytes < 2_000; bytes += 1)
      news += Number(isSizeChanged(bytes, bytes + 1));
    expect(news).toBe(8);
  });

  it("collects changes in node and shard statistics for 1 s, then fires once", () => {
    const news = new ChangedStats();
    expect(news.isDue(0)).toBe(false);
    news.noteNode("n1", 100);
    news.noteNode("n1", 500);
    news.noteShard("logs/0", 600);
    news.noteShard("gone/0", 600);
    news.forgetShard("gone/0");
    expect(news.isDue(99 + limits.statsQuietMs)).toBe(false);
    expect(news.isDue(100 + limits.statsQuietMs)).toBe(true);
    expect(news.isDue(100 + limits.statsQuietMs)).toBe(false);
    expect(news.take()).toEqual({ nodeIds: ["n1"], shardKeys: ["logs/0"] });
    expect(news.take()).toEqual({ nodeIds: [], shardKeys: [] });
  });
});

describe("disk watermarks", () => {
  const watermark = "cluster.routing.allocation.disk.watermark";
  const absolute = {
    [`${watermark}.low`]: "300b",
    [`${watermark}.high`]: "200b",
    [`${watermark}.flood_stage`]: "100b",
  };

  it.each([
    [849, "is below the default low watermark", {}, "roomy"],
    [850, "reaches the default low watermark", {}, "low"],
    [899, "reaches only the default low watermark", {}, "low"],
    [900, "reaches the default high watermark", {}, "high"],
    [949, "reaches the default high watermark, but not the flood stage", {}, "high"],
    [950, "reaches the default flood-stage watermark", {}, "flood"],
    [1_000, "is past the default flood-stage watermark", {}, "flood"],
    [699, "is below a low watermark given in free bytes", absolute, "roomy"],
    [700, "reaches a low watermark given in free bytes", absolute, "low"],
    [800, "reaches a high watermark given in free bytes", absolute, "high"],
    [900, "reaches a flood-stage watermark given in free bytes", absolute, "flood"],
  ] as const)("a disk with %i of 1000 bytes in use %s", (usedBytes, _, settings, stage) => {
    expect(diskStage({ totalBytes: 1_000, usedBytes }, settings)).toBe(stage);
  });
});

describe("mixed versions of data nodes", () => {
  const client: DataNodeClient = {
    getNodeStats: () => Promise.reject(new Error("nobody asks")),
    getShardPhase: () => Promise.reject(new Error("nobody asks")),
    send: () => Promise.reject(new Error("nobody sends")),
    close: () => undefined,
  };

  function trackers(...versions: readonly string[]): NodeTracker[] {
    const cluster = new StateFixture();
    return versions.map((version, at) => {
      const nodeId = `n${String(at)}`;
      const { attributes } = nodeRegister(nodeId);
      cluster.ok(nodeRegister(nodeId, { attributes: { ...attributes, version } }));
      const record = cluster.state.nodes.get(nodeId);
      if (record === undefined) throw new Error("it was registered");
      return new NodeTracker(record, client, 0, new NodeAgenda());
    });
  }

  it("are logged once per change, with the number of nodes per version", () => {
    const lines: string[] = [];
    const say =
      (level: string) =>
      (fields: LogFields): void => {
        lines.push(`${level} ${String(fields["versions"])}`);
      };
    const log: Logger = {
      error: say("error"),
      warn: say("warn"),
      info: say("info"),
      debug: say("debug"),
      child: () => log,
    };
    const watch = new VersionWatch(log);
    watch.check(trackers("1.0", "1.0"));
    expect(lines).toEqual([]);
    const mixed = trackers("1.1", "1.0", "");
    for (let times = 0; times < 3; times += 1) watch.check(mixed);
    watch.check(trackers("1.1", "1.1", "1.0"));
    watch.check(trackers("1.1", "1.1"));
    watch.check(trackers("1.1"));
    expect(lines).toEqual([
      "warn unknown: 1, 1.0: 1, 1.1: 1",
      "warn 1.0: 1, 1.1: 2",
      "info 1.1: 2",
    ]);
  });
});
