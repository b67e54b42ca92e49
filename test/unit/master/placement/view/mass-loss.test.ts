import { describe, expect, it } from "vitest";
import { Planner } from "../../../../../src/master/placement/balancer/planner.js";
import { feedOfState } from "../../../../../src/master/placement/balancer/planner-port.js";
import { planWhatIf } from "../../../../../src/master/placement/explain/what-if.js";
import { decideDelayed } from "../../../../../src/master/placement/rules/copy.js";
import { ClusterView } from "../../../../../src/master/placement/view/cluster-view.js";
import { noLeaderStats } from "../../../../../src/master/placement/view/leader-stats.js";
import { lateNodeWaitMs } from "../../../../../src/master/placement/view/lost-nodes.js";
import { scanMassLoss } from "../../../../../src/master/state/nodes/mass-loss.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";
import { LeaderFixture } from "../../../../support/data-nodes/leader-fixture.js";
import { InlinePlanner } from "../../../../support/data-nodes/inline-planner.js";
import { AllocationDriver } from "../../../../support/data-nodes/allocation-driver.js";
import {
  copyQuestion,
  registerCommand,
  decisionText,
} from "../../../../support/placement/rule-inputs.js";
import { intentSet, nodeOffline } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const key = "cluster.routing.allocation.mass_loss_delay";
const minuteMs = 60_000;
const delayMs = 30 * minuteMs;

interface Layout {
  readonly nodes: number;
  readonly zoneOf?: (n: number) => string;
  /** Nodes of the copies of each shard. By default, each node from n2 on has one third copy. */
  readonly shards?: readonly (readonly number[])[];
  readonly delayedTimeoutMs?: number;
}

function lifeOf({ nodes, zoneOf, shards, delayedTimeoutMs = minuteMs }: Layout): AllocationDriver {
  const cluster = new StateFixture();
  cluster.isThorough = false;
  for (let n = 0; n < nodes; n += 1) {
    cluster.ok(registerCommand(`n${String(n)}`, { labels: zoneOf ? { zone: zoneOf(n) } : {} }));
  }
  const all = shards ?? Array.from({ length: nodes - 2 }, (_, n) => [0, 1, n + 2]);
  const numberOfReplicas = (all[0]?.length ?? 1) - 1;
  createIndex(cluster, "logs", { numberOfShards: all.length, numberOfReplicas, delayedTimeoutMs });
  for (const [shard, holders] of all.entries()) {
    for (const [slot, n] of holders.entries()) {
      cluster.assign("logs", slot, `n${String(n)}`, shard);
      cluster.start("logs", slot, shard);
    }
  }
  return new AllocationDriver(cluster);
}

function pass(life: AllocationDriver, byMs: number): void {
  life.nowMs += byMs;
  life.cluster.nowMs += byMs;
}

function lose(life: AllocationDriver, ...nodes: readonly number[]): void {
  for (const n of nodes) life.apply(nodeOffline(`n${String(n)}`));
}

/** Lets time pass and the allocator work. Returns the number of copies that are still missing. */
function missingAfter(life: AllocationDriver, byMs: number): number {
  pass(life, byMs);
  life.settle();
  const copies = life.cluster.index("logs").shards.flatMap((shard) => shard.copies);
  return copies.filter(({ state }) => state === "UNASSIGNED").length;
}

function finish<T>(steps: Generator<undefined, T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

describe("delayed allocation after node loss", () => {
  it.each([
    {
      effect: "extends the delay",
      name: "a fifth of the nodes",
      nodes: 15,
      lost: [2, 3, 4],
      waiting: 3,
    },
    {
      effect: "does not extend the delay",
      name: "less than a fifth of the nodes",
      nodes: 16,
      lost: [2, 3, 4],
      waiting: 0,
    },
    {
      effect: "does not extend the delay",
      name: "a single node out of five",
      nodes: 5,
      lost: [2],
      waiting: 0,
    },
    {
      effect: "extends the delay",
      name: "two nodes out of five",
      nodes: 5,
      lost: [2, 3],
      waiting: 2,
    },
    {
      effect: "extends the delay",
      name: "a whole zone",
      nodes: 16,
      zone: [2, 3],
      lost: [2, 3],
      waiting: 2,
    },
    {
      effect: "does not extend the delay",
      name: "only part of a small zone",
      nodes: 16,
      zone: [2, 3, 4],
      lost: [2, 3],
      waiting: 0,
    },
    {
      effect: "does not extend the delay",
      name: "a single-node zone",
      nodes: 4,
      zone: [2],
      lost: [2],
      waiting: 0,
    },
    {
      effect: "extends the delay only for that zone",
      name: "a whole zone and one other node",
      nodes: 16,
      zone: [2, 3],
      lost: [2, 3, 4],
      waiting: 2,
    },
  ])("losing $name $effect", ({ nodes, zone = [], lost, waiting }) => {
    const life = lifeOf({ nodes, zoneOf: (n) => (zone.includes(n) ? "b" : "a") });
    lose(life, ...lost);
    expect(missingAfter(life, minuteMs - 1)).toBe(lost.length);
    expect(missingAfter(life, 1)).toBe(waiting);
    expect(life.view.awaitsNodes(life.nowMs)).toBe(waiting > 0);
    expect(missingAfter(life, delayMs - minuteMs - 1)).toBe(waiting);
    expect(missingAfter(life, 1)).toBe(0);
  });

  it.each([
    ["within a minute extends the delay", 59_000, 2],
    ["more than a minute apart does not extend the delay", 61_000, 0],
  ])("losing two of ten nodes %s", (_label, gapMs, waiting) => {
    const life = lifeOf({ nodes: 10 });
    lose(life, 2);
    pass(life, gapMs);
    lose(life, 3);
    expect(missingAfter(life, minuteMs)).toBe(waiting);
  });

  it("a node that fails five minutes after a mass outage gets only the normal delay", () => {
    const life = lifeOf({ nodes: 10 });
    lose(life, 2, 3);
    expect(missingAfter(life, 5 * minuteMs)).toBe(2);
    lose(life, 4);
    expect(missingAfter(life, minuteMs)).toBe(2);
  });

  it("a mass outage does not extend the delay for a shard with only one copy left", () => {
    const life = lifeOf({ nodes: 6, shards: [[0, 2, 3]] });
    lose(life, 2, 3);
    expect(missingAfter(life, minuteMs)).toBe(1);
    lose(life, 0);
    expect(missingAfter(life, minuteMs)).toBe(1);
    const pairs = lifeOf({ nodes: 6, shards: [2, 3].map((n) => [0, n]) });
    lose(pairs, 2, 3);
    expect(missingAfter(pairs, minuteMs)).toBe(0);
  });

  it("a mass outage causes no delay for an index whose delayed_timeout is 0", () => {
    const life = lifeOf({ nodes: 6, delayedTimeoutMs: 0 });
    lose(life, 2, 3);
    expect(missingAfter(life, 0)).toBe(0);
  });

  it("a change of the setting mass_loss_delay also applies to a delay that has already begun", () => {
    const life = lifeOf({ nodes: 6 });
    lose(life, 2, 3);
    life.apply({ kind: "cluster.settings", changes: { [key]: "10m" } });
    expect(missingAfter(life, 2 * minuteMs)).toBe(2);
    const question = { ...copyQuestion(life.cluster, { slot: 2 }), view: life.view };
    expect(decisionText(decideDelayed({ ...question, leaderStats: life.leaderStats }))).toBe(
      "throttle delayed: waiting 480 s for n2 to return, because many nodes were lost at once " +
        `[${key}=600000ms] (${key}) @601000`,
    );
    life.apply({ kind: "cluster.settings", changes: { [key]: "0" } });
    expect(missingAfter(life, 0)).toBe(0);
  });

  it("announced restarts of many nodes do not extend the delay", () => {
    const life = lifeOf({ nodes: 10 });
    const restarting = ["n2", "n3", "n4"];
    for (const nodeId of restarting) life.apply(intentSet(nodeId, { intent: "restart" }));
    lose(life, 2, 3, 4, 5);
    expect(missingAfter(life, minuteMs)).toBe(3);
    const ended = { intent: "restart", onlyExpired: false, epoch: 0 } as const;
    for (const nodeId of restarting) life.apply({ kind: "node.intentClear", nodeId, ...ended });
    expect(missingAfter(life, 0)).toBe(0);
  });

  it("the wait for an offline node ends when that node is unregistered", () => {
    const stopped = lifeOf({ nodes: 10 });
    for (const nodeId of ["n2", "n3"]) stopped.apply({ kind: "node.unregister", nodeId });
    expect(missingAfter(stopped, minuteMs)).toBe(2);
    const removed = lifeOf({ nodes: 10 });
    lose(removed, 2, 3, 4);
    expect(missingAfter(removed, minuteMs)).toBe(3);
    removed.apply({ kind: "node.unregister", nodeId: "n2" });
    expect(missingAfter(removed, 0)).toBe(2);
  });

  it("the delay for a mass outage ends five minutes after all but one node have returned", () => {
    const life = lifeOf({ nodes: 10 });
    lose(life, 2, 3, 4);
    expect(missingAfter(life, 4 * minuteMs)).toBe(3);
    for (const nodeId of ["n2", "n3"]) life.apply(registerCommand(nodeId));
    expect(missingAfter(life, 0)).toBe(1);
    expect(missingAfter(life, lateNodeWaitMs - 1)).toBe(1);
    expect(missingAfter(life, 1)).toBe(0);
  });

  it("a node that returns from a mass outage and fails again gets only the normal delay", () => {
    const life = lifeOf({ nodes: 10 });
    lose(life, 2, 3);
    for (const nodeId of ["n2", "n3"]) life.apply(registerCommand(nodeId));
    expect(missingAfter(life, 10_000)).toBe(0);
    life.apply(nodeOffline("n2", { incarnation: 2 }));
    expect(missingAfter(life, minuteMs)).toBe(0);
  });

  it("a leader change does not restart the delay for a mass outage", () => {
    const life = lifeOf({ nodes: 6 });
    lose(life, 2, 3);
    const { state, nowMs: lostMs } = life.cluster;
    const endOf = (timeMs: number): unknown =>
      finish(ClusterView.buildInSteps(state, 500, timeMs)).lostNodes.massLossEnd("n3");
    const timeMs = lostMs + delayMs;
    expect(life.view.lostNodes.massLossEnd("n3")?.timeMs).toBe(timeMs);
    expect(endOf(lostMs + 10 * minuteMs)).toEqual({ atMs: 500 + 20 * minuteMs, timeMs });
    expect(endOf(lostMs - 1_000)).toEqual({ atMs: 500 + delayMs, timeMs });
  });

  it("the list of delayed shard copies can be computed from the cluster state", () => {
    const life = lifeOf({
      nodes: 6,
      shards: [
        [0, 1, 2],
        [0, 1, 3],
        [0, 2, 3],
      ],
    });
    lose(life, 2, 3);
    const index = life.cluster.index("logs");
    const countAt = (afterMs: number): number => {
      const waits = finish(scanMassLoss(life.cluster.state, life.cluster.nowMs + afterMs));
      return index.shards.flatMap((shard) =>
        shard.copies.filter((copy) => waits(index, shard, copy)),
      ).length;
    };
    expect([countAt(2 * minuteMs), countAt(delayMs)]).toEqual([2, 0]);
  });

  it("rebalancing pauses while a node is unresponsive", () => {
    const life = lifeOf({ nodes: 6 });
    life.apply(nodeOffline("n2", { status: "unhealthy", reason: "silent" }));
    expect(life.view.awaitsNodes(life.nowMs)).toBe(true);
    life.apply(nodeOffline("n2", { status: "healthy", reason: "" }));
    expect(life.view.awaitsNodes(life.nowMs)).toBe(false);
  });

  it("in a mass outage, a new replica is planned only for a shard with one copy left", () => {
    const life = lifeOf({
      nodes: 6,
      shards: [
        [0, 1, 2],
        [0, 2, 3],
      ],
    });
    lose(life, 2, 3);
    const placedShards = (massLossNodeIds: readonly string[]): number[] => {
      const planner = new Planner();
      planner.feed(feedOfState(life.view.state, 0));
      planner.feed(
        life.view.dataNodes.map(({ nodeId }) => ({ kind: "ready", nodeId, isReady: true })),
      );
      planner.begin({ nowMs: 2 * minuteMs, massLossNodeIds });
      while (planner.step(1_000_000) === "more");
      return planner.result().moves.flatMap(({ kind, shard }) => (kind === "place" ? shard : []));
    };
    expect(placedShards([])).toEqual([1, 1, 0]);
    expect(placedShards(["n2", "n3"])).toEqual([1]);
  });

  it("the leader passes the IDs of the lost nodes to the shard planner", async () => {
    let named: readonly string[] | undefined;
    const planner = new InlinePlanner(() => undefined);
    planner.request = ({ massLossNodeIds }) => {
      named = massLossNodeIds;
      return { cancel: () => undefined };
    };
    const harness = await LeaderFixture.start({ capable: 4, startPlanner: () => planner });
    await harness.createIndex("logs", { numberOfReplicas: 3 });
    await harness.clock.advance(2_000);
    for (const nodeId of ["n3", "n4"]) await harness.propose({ kind: "node.unregister", nodeId });
    await harness.clock.advance(5_000);
    expect(named).toEqual(["n3", "n4"]);
  });

  it("a dry run of shard placement does not wait for lost nodes", () => {
    const life = lifeOf({ nodes: 6 });
    lose(life, 2, 3);
    const nothing = { drain: [], addNodes: [], settings: {}, indexSettings: {} };
    for (const removeNodes of [[], ["n4"]]) {
      const asked = { ...nothing, removeNodes };
      const answer = planWhatIf(life.view, noLeaderStats, asked, () => new Planner());
      expect(answer).toMatchObject({ plan: { unassignedCount: 0, isComplete: true } });
    }
  });
});
