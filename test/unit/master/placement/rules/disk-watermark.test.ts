import { describe, expect, it } from "vitest";
import {
  decideDisk,
  decideDiskRemain,
} from "../../../../../src/master/placement/rules/capacity.js";
import type { LeaderStats } from "../../../../../src/master/placement/view/leader-stats.js";
import {
  nodeQuestion,
  configure,
  registerCommand,
  decisionText,
} from "../../../../support/placement/rule-inputs.js";
import { createIndex, goCluster } from "../../../../support/data-nodes/report-builders.js";
import { nodeOffline, nodeRegister } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const prefix = "cluster.routing.allocation.disk";
const low = `${prefix}.watermark.low`;
const high = `${prefix}.watermark.high`;
const gib = 2 ** 30;

/** Disks of 100 GiB. Usage and shard sizes are given in GiB. */
function disks(used: Readonly<Record<string, number>>, shardGib = 0): Partial<LeaderStats> {
  return {
    disk: (nodeId) => {
      const usedGib = used[nodeId];
      return usedGib === undefined
        ? undefined
        : { totalBytes: 100 * gib, usedBytes: usedGib * gib };
    },
    shardBytes: () => shardGib * gib,
  };
}

/** Primaries of three shards on n1, their replicas unassigned; n2 and n3 are empty. */
function primaries(): StateFixture {
  const cluster = StateFixture.withNodes(3);
  createIndex(cluster, "logs", { numberOfShards: 3, numberOfReplicas: 1 });
  for (const shard of [0, 1, 2]) {
    cluster.assign("logs", 0, "n1", shard);
    cluster.start("logs", 0, shard);
  }
  return cluster;
}

function comes(cluster: StateFixture, leaderStats: Partial<LeaderStats>, slot = 1): string {
  return decisionText(decideDisk(nodeQuestion(cluster, "n2", { slot, leaderStats })));
}

function stays(cluster: StateFixture, leaderStats: Partial<LeaderStats>, nodeId = "n1"): string {
  return decisionText(decideDiskRemain(nodeQuestion(cluster, nodeId, { leaderStats })));
}

function lowNo(percent: string, value = "85%"): string {
  const what = `n2 would use ${percent} % of its 100.0 GiB disk, above the low watermark`;
  return `no disk_low_watermark: ${what} [${low}=${value}] (${low})`;
}

describe("the disk watermark check for incoming shard copies", () => {
  it.each([
    ["allows a copy on a node far below the low watermark", 10, 5, "yes"],
    ["allows a copy on a node just below the low watermark", 84.9, 0, "yes"],
    ["rejects a node at the low watermark", 85, 0, lowNo("85.0")],
    ["rejects a copy that would fill the disk to the low watermark", 80, 5, lowNo("85.0")],
    ["allows a copy that leaves the disk just below the low watermark", 80, 4.9, "yes"],
    ["rejects a node above the high watermark", 96, 1, lowNo("97.0")],
  ])("%s", (_, used, size, expected) => {
    expect(comes(primaries(), disks({ n2: used }, size))).toBe(expected);
  });

  it("counts the bytes of running and planned recoveries", () => {
    const cluster = primaries();
    const leaderStats = disks({ n2: 65 }, 8);
    expect(comes(cluster, leaderStats)).toBe("yes");
    cluster.assign("logs", 1, "n2", 1);
    expect(comes(cluster, leaderStats)).toBe("yes");
    const question = nodeQuestion(cluster, "n2", {
      slot: 1,
      leaderStats,
      planned: (loads) => {
        const placement = { nodeId: "n2", indexName: "logs", key: "logs/2" };
        loads.place({ ...placement, primary: false, empty: false });
      },
    });
    expect(decisionText(decideDisk(question))).toBe(lowNo("89.0"));
  });

  it("allows a new, empty primary up to the high watermark", () => {
    const cluster = primaries();
    createIndex(cluster, "new");
    const asked = (used: number): string => {
      const leaderStats = disks({ n2: used }, 50);
      return decisionText(decideDisk(nodeQuestion(cluster, "n2", { name: "new", leaderStats })));
    };
    expect(asked(86)).toBe("yes");
    expect(asked(89.9)).toBe("yes");
    const what = "n2 would use 90.0 % of its 100.0 GiB disk, above the high watermark";
    expect(asked(90)).toBe(`no disk_high_watermark: ${what} [${high}=90%] (${high})`);
  });

  it("adds no bytes for a copy that returns to a node that still has its files", () => {
    const cluster = primaries();
    cluster.assign("logs", 1, "n2");
    cluster.start("logs", 1);
    cluster.ok(nodeOffline("n2"));
    cluster.ok(nodeRegister("n2"));
    const full = disks({ n2: 86, n3: 86 }, 5);
    expect(comes(cluster, { ...full, holds: () => true })).toBe("yes");
    expect(comes(cluster, { ...full, holds: () => false })).toBe(lowNo("91.0"));
    expect(comes(cluster, { ...disks({ n2: 90 }, 5), holds: () => true })).toMatch(/^no disk_high/);
    const elsewhere = { slot: 1, leaderStats: { ...full, holds: () => true } };
    expect(decideDisk(nodeQuestion(cluster, "n3", elsewhere)).code).toBe("disk_low_watermark");
  });

  it("rejects relocating a primary to a node above the low watermark", () => {
    expect(comes(primaries(), disks({ n2: 86 }), 0)).toBe(lowNo("86.0"));
  });

  it("accepts a node whose disk usage is unknown", () => {
    expect(comes(primaries(), disks({ n1: 99 }))).toBe("yes");
    const empty = { disk: () => ({ totalBytes: 0, usedBytes: 0 }) };
    expect(comes(primaries(), empty)).toBe("yes");
  });

  it("accepts full disks if threshold_enabled is false", () => {
    const cluster = primaries();
    configure(cluster, { [`${prefix}.threshold_enabled`]: "false" });
    expect(comes(cluster, disks({ n2: 99 }))).toBe("yes");
    expect(stays(cluster, disks({ n1: 99 }))).toBe("yes");
  });

  it("ignores the watermarks if there is only one data node", () => {
    const cluster = new StateFixture();
    cluster.ok(registerCommand("n1"));
    createIndex(cluster, "logs");
    const asked = { leaderStats: disks({ n1: 99 }) };
    expect(decisionText(decideDisk(nodeQuestion(cluster, "n1", asked)))).toBe("yes");
    expect(decisionText(decideDiskRemain(nodeQuestion(cluster, "n1", asked)))).toBe("yes");
    cluster.ok(registerCommand("n2"));
    expect(decideDisk(nodeQuestion(cluster, "n1", asked)).code).toBe("disk_high_watermark");
  });

  it("accepts watermarks as ratios or as free space", () => {
    const cluster = primaries();
    configure(cluster, { [low]: "0.5", [high]: "0.6" });
    expect(comes(cluster, disks({ n2: 49 }))).toBe("yes");
    expect(comes(cluster, disks({ n2: 50 }))).toBe(lowNo("50.0", "0.5"));
    const free = { [low]: "30gb", [high]: "20gb", [`${prefix}.watermark.flood_stage`]: "10gb" };
    configure(cluster, free);
    expect(comes(cluster, disks({ n2: 60 }, 9))).toBe("yes");
    expect(comes(cluster, disks({ n2: 60 }, 10))).toBe(lowNo("70.0", "30gb"));
    expect(stays(cluster, disks({ n1: 79 }))).toBe("yes");
    expect(stays(cluster, disks({ n1: 80 }))).toMatch(/^no disk_high_watermark/);
  });
});

function highNo(percent: string): string {
  const what = `n1 uses ${percent} % of its 100.0 GiB disk, above the high watermark`;
  return `no disk_high_watermark: ${what} [${high}=90%] (${high})`;
}

/** Begins to move the primary of a shard from n1 to n2. */
function moving(cluster: StateFixture, shard: number): void {
  const allocationId = cluster.freshId();
  const move = { action: "relocate", slot: 0, nodeId: "n2", allocationId } as const;
  cluster.ok(cluster.assignCommand("logs", move, shard));
}

const question = { shard: 2 };

function lastStays(cluster: StateFixture, leaderStats: Partial<LeaderStats>): string {
  return decisionText(decideDiskRemain(nodeQuestion(cluster, "n1", { ...question, leaderStats })));
}

describe("disk-based shard eviction", () => {
  it.each([
    ["copies may stay if disk usage is below the low watermark", 84, "yes"],
    ["copies may stay if disk usage is between the low and the high watermark", 89.9, "yes"],
    ["copies must move away if disk usage equals the high watermark", 90, highNo("90.0")],
    ["copies must move away if disk usage exceeds the high watermark", 97, highNo("97.0")],
  ])("%s", (_, used, expected) => {
    expect(stays(primaries(), disks({ n1: used }, 1))).toBe(expected);
  });

  it("copies must move away until the remaining data is below the low watermark", () => {
    const cluster = primaries();
    const leaderStats = disks({ n1: 91 }, 4);
    expect(lastStays(cluster, leaderStats)).toBe(highNo("91.0"));
    moving(cluster, 0);
    expect(lastStays(cluster, leaderStats)).toBe(highNo("87.0"));
    moving(cluster, 1);
    expect(lastStays(cluster, leaderStats)).toBe("yes");
  });

  it("a copy may stay if the planned moves of other copies will free enough space", () => {
    const cluster = primaries();
    const planned = (keys: readonly string[]): string =>
      decisionText(
        decideDiskRemain(
          nodeQuestion(cluster, "n1", {
            ...question,
            leaderStats: disks({ n1: 91 }, 4),
            planned: (loads) => {
              const departure = { nodeId: "n1", indexName: "logs", primary: true };
              for (const key of keys) loads.leave({ ...departure, key });
            },
          }),
        ),
      );
    expect(planned(["logs/0"])).toBe(highNo("87.0"));
    expect(planned(["logs/0", "logs/1"])).toBe("yes");
  });

  it("copies keep moving away after disk usage drops just below the high watermark", () => {
    const cluster = primaries();
    moving(cluster, 0);
    const relieved = "n1 is moving copies away, but still uses 87.0 % of its 100.0 GiB disk";
    const expected = `no disk_low_watermark: ${relieved}, above the low watermark [${low}=85%] (${low})`;
    expect(lastStays(cluster, disks({ n1: 89 }, 2))).toBe(expected);
    expect(lastStays(cluster, disks({ n1: 86 }, 2))).toBe("yes");
    expect(lastStays(cluster, disks({ n1: 84 }, 2))).toBe("yes");
  });

  it("a copy may stay if pending deletions will free enough space, unless the node cannot delete files", () => {
    const cluster = primaries();
    for (const shard of [0, 1]) {
      moving(cluster, shard);
      cluster.start("logs", 2, shard);
    }
    const leaderStats = disks({ n1: 91 }, 4);
    expect(lastStays(cluster, leaderStats)).toBe("yes");
    cluster.ok(nodeRegister("n1", { capabilities: ["fencing"] }));
    expect(lastStays(cluster, leaderStats)).toBe(highNo("91.0"));
  });

  it("an incoming copy counts towards the node's disk usage", () => {
    const cluster = primaries();
    createIndex(cluster, "other", { numberOfReplicas: 1 });
    cluster.assign("other", 0, "n3");
    cluster.start("other", 0);
    moving(cluster, 0);
    moving(cluster, 1);
    const leaderStats = disks({ n1: 91 }, 4);
    expect(lastStays(cluster, leaderStats)).toBe("yes");
    cluster.assign("other", 1, "n1");
    expect(lastStays(cluster, leaderStats)).toBe(highNo("87.0"));
  });

  it("the message about a full disk gives the disk size in a suitable unit", () => {
    const cluster = goCluster(2);
    createIndex(cluster, "logs");
    const text = (totalBytes: number): string =>
      decideDisk(
        nodeQuestion(cluster, "g1", {
          leaderStats: { disk: () => ({ totalBytes, usedBytes: totalBytes }) },
        }),
      ).text;
    expect(text(512)).toContain("100.0 % of its 512 B disk");
    expect(text(1536)).toContain("of its 1.5 KiB disk");
    expect(text(2 ** 60)).toContain("of its 1024.0 PiB disk");
  });
});
