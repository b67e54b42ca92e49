/** Long computations in separate threads give the same answer as in the main thread. */
import { describe, expect, it } from "vitest";
import {
  noLeaderStats,
  type LeaderStats,
} from "../../../../../src/master/placement/view/leader-stats.js";
import { limits } from "../../../../../src/master/placement/limits.js";
import {
  encodePlacement,
  PlacementDecoder,
} from "../../../../../src/master/placement/threads/messages.js";
import type { Hypothetical } from "../../../../../src/master/placement/explain/what-if-types.js";
import { WhatIfThreads } from "../../../../../src/master/placement/threads/what-if-threads.js";
import type { ClusterState } from "../../../../../src/common/model/model.js";
import { createRandom } from "../../../../../src/common/base/random.js";
import { PlannedCluster } from "../../../../support/placement/planned-cluster.js";
import { inlineWhatIf } from "../../../../support/api/inline-what-if.js";
import { indexCreate, nodeRegister } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const drain: Hypothetical = {
  drain: ["n1"],
  addNodes: [],
  settings: {},
  indexSettings: {},
  removeNodes: [],
};

function startedState(): ClusterState {
  const shards = 6;
  const cluster = new StateFixture();
  for (let n = 1; n <= 4; n += 1) cluster.ok(nodeRegister(`n${String(n)}`));
  const anyTier = { defaultTier: "", tierRules: {} };
  cluster.ok(indexCreate("logs", { numberOfShards: shards, tiering: anyTier }));
  for (let shard = 0; shard < shards; shard += 1) {
    cluster.assign("logs", 0, `n${String(1 + (shard % 4))}`, shard);
    cluster.start("logs", 0, shard);
  }
  return cluster.state;
}

const leaderStats: LeaderStats = {
  ...noLeaderStats,
  disk: () => ({ totalBytes: 1_000, usedBytes: 200 }),
  shardBytes: () => 100,
  isRefused: (nodeId) => nodeId === "n2",
  refusedBy: (nodeId) => (nodeId === "n2" ? ["logs/0", "logs/4"] : []),
};

const { signal } = new AbortController();

describe("a what-if allocation plan in a worker thread", () => {
  it("gives the same results as in the main thread", async () => {
    const state = startedState();
    const threads = new WhatIfThreads(setImmediate);
    const answer = await threads.plan({ state, leaderStats, hypothetical: drain }, signal);
    expect(answer).toEqual(
      await inlineWhatIf.plan({ state, leaderStats, hypothetical: drain }, signal),
    );
    if (!answer.ok) throw new Error(answer.problem);
    expect(answer.plan.steps.filter((step) => step.cause === "must_leave")).toHaveLength(2);
    expect(answer.plan.steps.map((step) => step.toNode)).not.toContain("n2");
    const asked = { state, indexNames: ["logs"] };
    expect(await threads.rebalance(asked, signal)).toEqual(
      await inlineWhatIf.rebalance(asked, signal),
    );
  });

  it("is rejected as overloaded if two other plans are pending", async () => {
    const state = startedState();
    const threads = new WhatIfThreads(setImmediate);
    const caller = new AbortController();
    const ask = (): Promise<unknown> =>
      threads.plan({ state, leaderStats, hypothetical: drain }, caller.signal);
    const outcomes = Promise.allSettled([ask(), ask(), ask()]);
    caller.abort();
    const codes = (await outcomes).map((one) =>
      one.status === "rejected" ? (one.reason as { readonly code: string }).code : "",
    );
    expect(codes).toEqual(["cancelled", "cancelled", "overloaded"]);
    await expect(threads.rebalance({ state, indexNames: [] }, signal)).resolves.toEqual([]);
  });
});

describe("the simulation of node and zone outages in a worker thread", () => {
  it("gives the same report as in the main thread", async () => {
    const state = startedState();
    const threads = new WhatIfThreads(setImmediate);
    const usage = new Map([["hot", { copiesBytes: 600, otherBytes: 50 }]]);
    const history = Array.from({ length: 96 }, (_, hoursAgo) => ({ hoursAgo, usage }));
    const asked = { state, leaderStats, history };
    const report = await threads.losses(asked, signal);
    expect(report).toEqual(await inlineWhatIf.losses(asked, signal));
    expect(report).toMatchObject({ forecastDays: 6, usage });
    const plan = (): Promise<unknown> =>
      threads.plan({ state, leaderStats, hypothetical: drain }, signal);
    const check = (): Promise<unknown> => threads.losses(asked, signal);
    expect(await Promise.allSettled([check(), plan(), plan(), check()])).toMatchObject([
      { reason: { code: "cancelled" } },
      { value: { ok: true } },
      { value: { ok: true } },
      { reason: { code: "overloaded" } },
    ]);
  });
});

describe("sending the leader's state to a worker thread", () => {
  it("uses bounded chunks that reassemble to the same data", () => {
    const cluster = new PlannedCluster();
    cluster.addNodes(4);
    for (const name of ["a", "b", "c"]) cluster.addIndex(name, 500);
    cluster.placeAll(createRandom(1));
    const { state } = cluster;
    const refusedBy = (nodeId: string): string[] => (nodeId === "n001" ? ["b/4"] : []);
    const leader = new PlacementDecoder();
    let portions = 0;
    for (const portion of encodePlacement(state, { ...leaderStats, refusedBy })) {
      expect(portion.items.length).toBeLessThanOrEqual(limits.snapshotPortionItemsCountMax);
      leader.take(structuredClone(portion));
      portions += 1;
    }
    expect(portions).toBeGreaterThan(2);
    const view = leader.view();
    expect(view.state.version).toBe(state.version);
    expect(view.state.indices.get("b")).toEqual(state.indices.get("b"));
    const known = leader.leaderStats();
    const ref = { indexName: "b", indexUuid: "", shard: 4 };
    expect(known.isRefused("n001", ref)).toBe(true);
    expect(known.isRefused("n001", { ...ref, shard: 1 })).toBe(false);
    expect(known.shardBytes("c/499")).toBe(100);
    expect(known.disk("n003")).toEqual({ totalBytes: 1_000, usedBytes: 200 });
  });
});
