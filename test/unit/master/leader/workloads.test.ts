/** Placement by load, with the real leader and a few nodes in virtual time. */
import { describe, expect, it } from "vitest";

import { assertDefined } from "../../../../src/common/base/assert.js";
import { Planner } from "../../../../src/master/placement/balancer/planner.js";
import {
  explainShardInSteps,
  type UpcomingMoves,
} from "../../../../src/master/placement/explain/explain.js";
import { planWhatIf } from "../../../../src/master/placement/explain/what-if.js";
import {
  encodePlacement,
  PlacementDecoder,
} from "../../../../src/master/placement/threads/messages.js";
import type { ClusterView } from "../../../../src/master/placement/view/cluster-view.js";
import type { LeaderStats } from "../../../../src/master/placement/view/leader-stats.js";
import { WorkloadModel, hourMs, minuteMs } from "../../../support/data-nodes/workload-model.js";

/** Nodes with eight copies each. The first `busyCount` copies on n1 have this workload. */
async function withBusyNode(
  msPerSec: number,
  { nodesCount = 3, busyCount = 3 } = {},
): Promise<{ readonly model: WorkloadModel; readonly busy: readonly string[] }> {
  const model = await WorkloadModel.withNodes(nodesCount);
  await model.createIndex("logs", 8 * nodesCount, 0, false);
  await model.endSetup();
  const busy = model.leader.node("n1").loadedShardKeys.slice(0, busyCount);
  for (const key of busy) model.workloads.set(key, msPerSec);
  return { model, busy };
}

function leaderOf(model: WorkloadModel): {
  view: ClusterView;
  leaderStats: LeaderStats;
  plan: UpcomingMoves;
} {
  const leader = model.leader.controller.leader();
  return {
    view: assertDefined(leader.view(), "it leads"),
    leaderStats: assertDefined(leader.leaderStats(), "it leads"),
    plan: assertDefined(leader.moves(), "it leads"),
  };
}

function nextStepOf(model: WorkloadModel, key: string): unknown {
  const { view, leaderStats, plan } = leaderOf(model);
  const query = { indexName: "logs", shard: Number(key.slice("logs/".length)) };
  const survey = explainShardInSteps(view, leaderStats, query, { plan, nodesMax: 1 });
  for (let step = survey.next(); ; step = survey.next()) {
    if (step.done === true) return step.value?.copies[0]?.next;
  }
}

function movesForLoad(model: WorkloadModel): string[] {
  const moves = model.moves().filter(({ reason }) => reason === "load spread evenly");
  return moves.map(({ indexName, shard }) => `${indexName}/${String(shard)}`);
}

describe("a node with a high load", () => {
  it("exchanges busy shard copies for idle ones until the load is even", async () => {
    const { model, busy } = await withBusyNode(1_000);
    await model.leader.clock.advance(3 * minuteMs);
    expect(model.workloadPerNode()).toEqual([1_000, 1_000, 1_000]);
    expect(model.copiesPerNode()).toEqual([8, 8, 8]);
    expect(movesForLoad(model)).toHaveLength(2);
    expect(busy).toEqual(expect.arrayContaining(movesForLoad(model)));
    expect(model.moves()).toHaveLength(4);
  });

  it("causes shard moves for which 'shard explain' gives load as the reason", async () => {
    const { model, busy } = await withBusyNode(1_000);
    await model.leader.setSettings({
      "cluster.routing.allocation.cluster_concurrent_rebalance": "0",
    });
    await model.leader.clock.advance(2 * minuteMs);
    expect(model.moves()).toEqual([]);
    const steps = busy.map((key) => nextStepOf(model, key));
    expect(steps).toContainEqual(expect.objectContaining({ kind: "move", cause: "load" }));
    await model.leader.setSettings({
      "cluster.routing.allocation.cluster_concurrent_rebalance": null,
    });
    await model.leader.clock.advance(10_000);
    expect(nextStepOf(model, movesForLoad(model)[0] ?? "")).toMatchObject({
      kind: "stay",
      why: { text: "the shard has moved recently, and can be rebalanced again in 60 min" },
    });
  });

  it("keeps its shards while rebalancing is off, but a dry run can preview a rebalance", async () => {
    const { model } = await withBusyNode(1_000);
    await model.leader.setSettings({ "cluster.routing.rebalance.enable": "none" });
    await model.leader.clock.advance(2 * minuteMs);
    expect(model.moves()).toEqual([]);
    const { view, leaderStats } = leaderOf(model);
    const decoder = new PlacementDecoder();
    for (const part of encodePlacement(view.state, leaderStats))
      decoder.take(structuredClone(part));
    const settings = { "cluster.routing.rebalance.enable": null };
    const change = { drain: [], addNodes: [], settings, indexSettings: {}, removeNodes: [] };
    const answer = planWhatIf(decoder.view(), decoder.leaderStats(), change, () => new Planner());
    expect(answer).toMatchObject({ ok: true, plan: { stepsCount: 4, isComplete: true } });
  });

  it("hands over busy shards only to nodes that report their load", async () => {
    const model = await WorkloadModel.withNodes(2);
    await model.addNodes(1, { isMeasuring: false });
    await model.createIndex("logs", 24, 0, false);
    await model.endSetup();
    for (const key of model.leader.node("n1").loadedShardKeys.slice(0, 4))
      model.workloads.set(key, 900);
    await model.leader.clock.advance(3 * minuteMs);
    expect(model.workloadPerNode()).toEqual([1_800, 1_800, 0]);
  });

  it("keeps its only busy shard if that shard would overload any other node", async () => {
    const { model } = await withBusyNode(5_000, { busyCount: 1 });
    for (const key of model.leader.node("n1").loadedShardKeys.slice(1)) model.workloads.set(key, 5);
    await model.leader.clock.advance(4 * minuteMs);
    expect(model.moves()).toEqual([]);
  });

  it("spreads its busy shards evenly over the other nodes when it is drained", async () => {
    const { model } = await withBusyNode(1_000, { nodesCount: 5, busyCount: 4 });
    await model.leader.setSettings({ "cluster.routing.rebalance.enable": "none" });
    await model.leader.clock.advance(minuteMs);
    await model.leader.setSettings({ "cluster.routing.allocation.exclude._name": "n1" });
    await model.leader.clock.advance(20_000);
    expect(model.workloadPerNode()).toEqual([0, 1_000, 1_000, 1_000, 1_000]);
  });
});

describe("a shard that has moved", () => {
  it("is not moved again for an hour, even if the leader changes", async () => {
    const { model } = await withBusyNode(1_000, { nodesCount: 2, busyCount: 4 });
    await model.leader.clock.advance(3 * minuteMs);
    const moved = movesForLoad(model);
    expect(model.workloadPerNode()).toEqual([2_000, 2_000]);
    for (const key of model.workloads.keys()) if (!moved.includes(key)) model.workloads.delete(key);
    await model.leader.changeLeader();
    model.leader.clock.wallOffsetMs += hourMs - 6 * minuteMs;
    await model.leader.clock.advance(3 * minuteMs);
    expect(model.workloadPerNode()).toEqual([0, 2_000]);
    await model.leader.clock.advance(4 * minuteMs);
    expect(model.workloadPerNode()).toEqual([1_000, 1_000]);
    expect(model.shardsMovedTwice()).toEqual([]);
  });
});

describe("load balancing in a cluster that grows from two nodes to six", () => {
  it("moves both the primary and the replica of a busy shard if necessary", async () => {
    const model = await WorkloadModel.withNodes(2);
    const keys = await model.createIndex("logs", 3, 1, false);
    await model.leader.setSettings({ "cluster.routing.rebalance.enable": "none" });
    await model.addNodes(4);
    await model.endSetup();
    for (const key of keys) model.workloads.set(key, 1_000);
    await model.leader.clock.advance(minuteMs);
    await model.leader.setSettings({ "cluster.routing.rebalance.enable": null });
    await model.leader.clock.advance(3 * minuteMs);
    expect(model.workloadPerNode()).toEqual(new Array(6).fill(1_000));
    expect(model.shardsMovedTwice()).toHaveLength(1);
    expect(model.copiesMovedTwice()).toEqual([]);
  });
});

describe("load balancing", () => {
  it("moves no copy if the load is uneven but light", async () => {
    const { model } = await withBusyNode(100);
    await model.leader.clock.advance(6 * minuteMs);
    expect(model.leader.controller.leader().nodeStats("n1")?.workload?.msPerSec).toBeGreaterThan(
      100,
    );
    expect(leaderOf(model).leaderStats.workloads).toBeUndefined();
    expect(model.moves()).toEqual([]);
  });

  it("moves no copy if the load is heavy but even, despite noise and a short peak", async () => {
    const { model, busy } = await withBusyNode(0, { busyCount: 8 });
    for (let shard = 0; shard < 24; shard += 1) model.workloads.set(`logs/${String(shard)}`, 500);
    await model.leader.clock.advance(6 * minuteMs);
    for (const key of busy) model.workloads.set(key, 1_000);
    await model.leader.clock.advance(30_000);
    for (const key of busy) model.workloads.set(key, 500);
    await model.leader.clock.advance(2 * minuteMs);
    expect(leaderOf(model).leaderStats.workloads).toBeDefined();
    expect(model.moves()).toEqual([]);
  });
});

describe("a node that has just joined", () => {
  /** Returns its copies of 20 new indices with one shard. It is one of five nodes. */
  async function todaysCopies(msPerSec: number): Promise<number> {
    const model = await WorkloadModel.withNodes(4);
    const old = await model.createIndex("old", 100, 0, false);
    await model.endSetup();
    for (const node of ["n1", "n2", "n3", "n4"]) {
      for (const key of model.leader.node(node).loadedShardKeys.slice(0, 5))
        model.workloads.set(key, msPerSec);
    }
    await model.leader.setSettings({ "cluster.routing.rebalance.enable": "none" });
    await model.leader.clock.advance(minuteMs);
    await model.addNodes(1);
    for (let n = 0; n < 20; n += 1) await model.createIndex(`new-${String(n)}`, 1, 0, false);
    await model.leader.clock.advance(1_000);
    expect(model.copiesPerNode().reduce((sum, one) => sum + one)).toBe(old.length + 20);
    return model.copiesPerNode("new")[4] ?? 0;
  }

  it("gets roughly its fair share of new shards in a busy cluster", async () => {
    const count = await todaysCopies(800);
    expect(count).toBeGreaterThanOrEqual(4);
    expect(count).toBeLessThanOrEqual(7);
  });

  it("gets all new shards in an idle cluster, which avoids later moves", async () => {
    expect(await todaysCopies(0)).toBe(20);
  });
});

describe("the average load measured for a shard copy", () => {
  it("keeps up with rising traffic after the copy is relocated", async () => {
    const { model, busy } = await withBusyNode(3_000);
    model.noiseRatio = 0;
    await model.leader.clock.advance(2 * minuteMs);
    expect(movesForLoad(model)).toHaveLength(2);
    for (const key of busy) model.workloads.set(key, 9_000);
    await model.leader.clock.advance(2 * minuteMs);
    const { workloads } = leaderOf(model).leaderStats;
    const figures = busy.map((key) => workloads?.ofShard(key)?.primary ?? 0);
    expect(Math.min(...figures) / Math.max(...figures)).toBeGreaterThan(0.9);
  });
});

describe("the measured workload of a deleted index", () => {
  it("is not carried over to a new index of the same name", async () => {
    const { model } = await withBusyNode(1_000);
    await model.leader.clock.advance(30_000);
    const workloadOf = (): number | undefined =>
      leaderOf(model).leaderStats.workloads?.ofNode("n1");
    expect(workloadOf()).toBeGreaterThan(0);
    model.workloads.clear();
    await model.leader.propose({ kind: "index.delete", name: "logs" });
    await model.createIndex("logs", 24, 0, false);
    expect(workloadOf()).toBe(0);
  });
});
