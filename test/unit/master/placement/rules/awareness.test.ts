import { describe, expect, it } from "vitest";
import { decideAwareness } from "../../../../../src/master/placement/rules/spread.js";
import { AllocationDriver } from "../../../../support/data-nodes/allocation-driver.js";
import {
  nodeQuestion,
  configure,
  setIntent,
  registerCommand,
  decisionText,
} from "../../../../support/placement/rule-inputs.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";
import { adviseShard } from "../../../../support/placement/sync-queries.js";
import { nodeOffline, indexCreate } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const setting = "cluster.routing.allocation.awareness.attributes";
const forcedSetting = "cluster.routing.allocation.awareness.force.zone.values";

/** Nodes a1, a2 in zone a, b1, b2 in zone b and so on; x1 has no zone. */
function zones(...names: readonly string[]): StateFixture {
  const cluster = new StateFixture();
  for (const zone of names) {
    for (const n of ["1", "2"]) cluster.ok(registerCommand(`${zone}${n}`, { labels: { zone } }));
  }
  cluster.ok(registerCommand("x1"));
  configure(cluster, { [setting]: "zone" });
  return cluster;
}

/** An index of one shard whose copies are started on these nodes in turn. */
function placed(cluster: StateFixture, replicas: number, ...nodeIds: readonly string[]): void {
  createIndex(cluster, "logs", { numberOfReplicas: replicas });
  for (const [slot, nodeId] of nodeIds.entries()) {
    cluster.assign("logs", slot, nodeId);
    cluster.start("logs", slot);
  }
}

function comes(cluster: StateFixture, nodeId: string, slot: number): string {
  return decisionText(decideAwareness(nodeQuestion(cluster, nodeId, { slot })));
}

function stays(cluster: StateFixture, nodeId: string, slot: number): string {
  return decisionText(decideAwareness(nodeQuestion(cluster, nodeId, { slot })));
}

function tooMany(count: number, copies: number, zone: string, forced = ""): string {
  const what = `${String(count)} of ${String(copies)} copies of this shard`;
  const [key, value] = forced === "" ? [setting, "zone"] : [forcedSetting, forced];
  return `no awareness: zone=${zone} would have ${what}, the maximum is 1 [${key}=${value}] (${key})`;
}

describe("allocation awareness", () => {
  it("puts the two copies of a shard into different zones", () => {
    const cluster = zones("a", "b");
    placed(cluster, 1, "a1");
    expect(comes(cluster, "a2", 1)).toBe(tooMany(2, 2, "a"));
    expect(comes(cluster, "b1", 1)).toBe("yes");
    expect(comes(cluster, "b2", 1)).toBe("yes");
  });

  it("has no effect if no awareness attributes are set", () => {
    const cluster = zones("a", "b");
    configure(cluster, { [setting]: null });
    placed(cluster, 1, "a1");
    expect(comes(cluster, "a2", 1)).toBe("yes");
    expect(comes(cluster, "x1", 1)).toBe("yes");
    expect(stays(cluster, "x1", 0)).toBe("yes");
  });

  it("allows no copies on a node without the zone label", () => {
    const cluster = zones("a", "b");
    placed(cluster, 1, "a1");
    const text = `no awareness: x1 has no label zone [${setting}=zone] (${setting})`;
    expect(comes(cluster, "x1", 1)).toBe(text);
    expect(stays(cluster, "x1", 1)).toBe(text);
  });

  it("does not treat the inherited property 'constructor' as a node label", () => {
    const cluster = zones("a", "b");
    placed(cluster, 1, "a1");
    configure(cluster, { [setting]: "constructor" });
    expect(comes(cluster, "b1", 1)).toContain("b1 has no label constructor");
  });

  it("allows two of three copies in one of two zones, but not all three", () => {
    const cluster = zones("a", "b");
    placed(cluster, 2, "a1", "a2");
    expect(comes(cluster, "b1", 2)).toBe("yes");
    expect(stays(cluster, "a1", 0)).toBe("yes");
    const text = "no awareness: zone=a would have 3 of 3 copies of this shard, the maximum is 2";
    cluster.ok(registerCommand("a3", { labels: { zone: "a" } }));
    expect(comes(cluster, "a3", 2)).toBe(`${text} [${setting}=zone] (${setting})`);
  });

  it("counts a copy only once while it moves within its zone", () => {
    const cluster = zones("a", "b");
    placed(cluster, 1, "a1", "b1");
    expect(comes(cluster, "a2", 0)).toBe("yes");
    expect(comes(cluster, "b2", 0)).toBe(tooMany(2, 2, "b"));
  });

  it("counts a moving copy in its target zone, not in its source zone", () => {
    const cluster = zones("a", "b");
    placed(cluster, 1, "a1");
    const move = { action: "relocate", slot: 0, nodeId: "b1", allocationId: "m1" } as const;
    cluster.ok(cluster.assignCommand("logs", move));
    expect(comes(cluster, "a2", 1)).toBe("yes");
    expect(comes(cluster, "b2", 1)).toBe(tooMany(2, 2, "b"));
  });

  it("moves exactly one of a shard's two copies when a second zone appears", () => {
    const cluster = zones("a");
    placed(cluster, 1, "a1", "a2");
    expect(stays(cluster, "a1", 0)).toBe("yes");
    cluster.ok(registerCommand("b1", { labels: { zone: "b" } }));
    expect(stays(cluster, "a1", 0)).toBe(tooMany(2, 2, "a"));
    expect(stays(cluster, "a2", 1)).toBe(tooMany(2, 2, "a"));
    expect(comes(cluster, "b1", 0)).toBe("yes");
    const question = nodeQuestion(cluster, "a2", {
      slot: 1,
      planned: (loads) => {
        loads.leave({ nodeId: "a1", indexName: "logs", key: "logs/0", primary: true });
      },
    });
    expect(decisionText(decideAwareness(question))).toBe("yes");
  });

  it("lets other zones take the copies of a lost zone, unless forced awareness is set", () => {
    const cluster = zones("a", "b", "c");
    placed(cluster, 2, "a1", "b1", "c1");
    expect(comes(cluster, "a2", 2)).toBe(tooMany(2, 3, "a"));
    for (const nodeId of ["c1", "c2"]) cluster.ok(nodeOffline(nodeId));
    expect(comes(cluster, "a2", 2)).toBe("yes");
    configure(cluster, { [forcedSetting]: "a,b,c" });
    expect(comes(cluster, "a2", 2)).toBe(tooMany(2, 3, "a", "a,b,c"));
    expect(comes(cluster, "b2", 2)).toBe(tooMany(2, 3, "b", "a,b,c"));
    expect(stays(cluster, "a1", 0)).toBe("yes");
  });

  it("divides copies among the zones in force.zone.values plus the zones that have nodes", () => {
    const cluster = zones("a", "b");
    configure(cluster, { [forcedSetting]: "b,c" });
    placed(cluster, 2, "a1");
    expect(comes(cluster, "a2", 1)).toBe(tooMany(2, 3, "a", "b,c"));
  });

  it("ignores a zone that the index cannot use because of a tier, a filter or a drain", () => {
    const cluster = zones("a", "b");
    cluster.ok(registerCommand("d1", { labels: { zone: "d" }, tier: "cold" }));
    createIndex(cluster, "logs", {
      numberOfReplicas: 2,
      tiering: { defaultTier: "hot", tierRules: {} },
    });
    cluster.assign("logs", 0, "a1");
    cluster.start("logs", 0);
    expect(comes(cluster, "a2", 1)).toBe("yes");
    cluster.ok(registerCommand("c1", { labels: { zone: "c" } }));
    expect(comes(cluster, "a2", 1)).toBe(tooMany(2, 3, "a"));
    setIntent(cluster, "c1", "restart");
    expect(comes(cluster, "a2", 1)).toBe(tooMany(2, 3, "a"));
    setIntent(cluster, "c1", "drain");
    expect(comes(cluster, "a2", 1)).toBe("yes");
    const back = { nodeId: "c1", intent: "drain", onlyExpired: false, epoch: 0 } as const;
    cluster.ok({ kind: "node.intentClear", ...back });
    configure(cluster, { "cluster.routing.allocation.exclude._name": "c1" });
    expect(comes(cluster, "a2", 1)).toBe("yes");
  });

  it("spreads copies by both zone and rack if both attributes are set", () => {
    const cluster = new StateFixture();
    for (const [nodeId, zone, rack] of [
      ["n1", "a", "r1"],
      ["n2", "a", "r2"],
      ["n3", "b", "r1"],
      ["n4", "b", "r2"],
    ] as const) {
      cluster.ok(registerCommand(nodeId, { labels: { zone, rack } }));
    }
    configure(cluster, { [setting]: "zone,rack" });
    placed(cluster, 1, "n1");
    expect(comes(cluster, "n2", 1)).toContain("zone=a would");
    expect(comes(cluster, "n3", 1)).toContain("rack=r1 would");
    expect(comes(cluster, "n4", 1)).toBe("yes");
  });
});

describe("a node that lacks one of two awareness labels", () => {
  function withoutRack(replicasCount: number): AllocationDriver {
    const world = AllocationDriver.withReports();
    for (const [nodeId, zone, rack] of [
      ["n1", "a", "1"],
      ["n2", "a", "2"],
      ["n3", "b", "3"],
    ] as const) {
      world.ok(registerCommand(nodeId, { labels: { zone, rack } }));
    }
    world.ok(registerCommand("n4", { labels: { zone: "c" } }));
    world.ok({ kind: "cluster.settings", changes: { [setting]: "zone,rack" } });
    world.ok(indexCreate("logs", { numberOfShards: 1, numberOfReplicas: replicasCount }));
    world.settle();
    return world;
  }

  it("does not reduce the copies for each zone", () => {
    const { copies } = withoutRack(2).cluster.shard("logs", 0);
    expect(copies.map(({ nodeId }) => nodeId).sort()).toEqual(["n1", "n2", "n3"]);
  });

  it("is advised to get the label if a copy needs the node", () => {
    const { view, leaderStats } = withoutRack(3);
    expect(adviseShard(view, leaderStats, { indexName: "logs", shard: 0 })).toMatchObject({
      changes: [{ kind: "add_labels", nodeId: "n4" }],
      text: expect.stringContaining("restart n4 with the missing label, such as rack=") as string,
    });
  });
});
