/** The planner's thread plans the same as a local planner, keeps the order, and stops. */
import { afterEach, describe, expect, it } from "vitest";

import type {
  PlannerPort,
  PlanResult,
} from "../../../../../src/master/placement/balancer/planner-port.js";
import { limits } from "../../../../../src/master/placement/limits.js";
import { createRandom } from "../../../../../src/common/base/random.js";
import { Planner } from "../../../../../src/master/placement/balancer/planner.js";
import { WorkerPlanner } from "../../../../../src/master/placement/threads/worker-planner.js";
import { InlinePlanner } from "../../../../support/data-nodes/inline-planner.js";
import { PlannedCluster } from "../../../../support/placement/planned-cluster.js";
import { mixedCluster, planToEnd } from "../../../../support/placement/random-clusters.js";

const opened: PlannerPort[] = [];

afterEach(() => {
  for (const planner of opened.splice(0)) planner.close();
});

const kinds = [
  ["in a worker thread", (): PlannerPort => new WorkerPlanner(setImmediate)],
  ["on the main thread", (): PlannerPort => new InlinePlanner(setImmediate)],
] as const;

describe.each(kinds)("a shard placement planner %s", (_, create) => {
  const open = (): PlannerPort => {
    const port = create();
    opened.push(port);
    return port;
  };

  it("returns the same plan through its asynchronous interface as the synchronous algorithm does", async () => {
    const port = open();
    for (let seed = 1; seed <= 20; seed += 1) {
      const cluster = mixedCluster(createRandom(seed));
      const other = open();
      other.feed(cluster.allFeedItems());
      const direct = new Planner();
      direct.feed(cluster.allFeedItems());
      expect(await finalOf(other)).toEqual(planToEnd(direct));
      other.close();
    }
    expect((await finalOf(port)).moves).toEqual([]);
  });

  it("leaves an index for the next plan if the index is created during planning", async () => {
    const cluster = new PlannedCluster();
    cluster.addNodes(2);
    cluster.addIndex("a", 2, { replicas: 0 });
    const port = open();
    port.feed([...cluster.allFeedItems()]);
    const first = finalOf(port);
    port.feed(cluster.addIndex("b", 1, { replicas: 0 }));
    expect((await first).moves.map(({ indexName }) => indexName)).toEqual(["a", "a"]);
    const second = await finalOf(port);
    expect(second.moves.map(({ indexName }) => indexName)).toEqual(["a", "a", "b"]);
    expect(second.version).toBeGreaterThan((await first).version);
  });

  it("makes no callback for a request that was replaced or cancelled", async () => {
    const cluster = new PlannedCluster();
    cluster.addNodes(3);
    cluster.addIndex("a", 5);
    const port = open();
    port.feed(cluster.allFeedItems());
    const heard: string[] = [];
    port.request({ nowMs: 0 }, () => heard.push("replaced"));
    const cancelled = port.request({ nowMs: 0 }, () => heard.push("cancelled"));
    cancelled.cancel();
    cancelled.cancel();
    const result = await finalOf(port);
    expect(heard).toEqual([]);
    expect(result.moves).toHaveLength(10);
    cancelled.cancel();
    expect((await finalOf(port)).isFinal).toBe(true);
  });

  it("returns partial plans during a long computation", async () => {
    const cluster = new PlannedCluster();
    // Several times the work after which the first interim plan is due.
    cluster.addNodes(100);
    for (let i = 0; i < 40; i += 1) cluster.addIndex(`i${String(i)}`, 1_000);
    const port = open();
    port.feed(cluster.allFeedItems());
    const results: PlanResult[] = [];
    await new Promise<void>((resolve) => {
      port.request({ nowMs: 0 }, (result) => {
        results.push(result);
        if (result.isFinal) resolve();
      });
    });
    expect(results.length).toBeGreaterThan(1);
    expect(new Set(results.map(({ planNo }) => planNo)).size).toBe(1);
    expect(results.slice(0, -1).every(({ isFinal }) => !isFinal)).toBe(true);
    const counts = results.map(({ moves }) => moves.length);
    expect(counts).toEqual([...counts].sort((a, b) => a - b));
    expect(counts[0]).toBeGreaterThan(0);
  });

  it("makes no callback after it is closed", async () => {
    const cluster = new PlannedCluster();
    cluster.addNodes(3);
    cluster.addIndex("a", 5);
    const port = open();
    port.feed(cluster.allFeedItems());
    let calls = 0;
    port.request({ nowMs: 0 }, () => {
      calls += 1;
    });
    port.close();
    port.close();
    // Another planner's answer takes longer than what was left of this one's.
    const other = open();
    other.feed(cluster.allFeedItems());
    await finalOf(other);
    await finalOf(other);
    expect(calls).toBe(0);
  });
});

describe("the worker thread that plans shard placement", () => {
  it("receives cluster state changes in batches", async () => {
    const turns: (() => void)[] = [];
    const port = new WorkerPlanner((callback) => turns.push(callback));
    opened.push(port);
    const cluster = new PlannedCluster();
    cluster.addNodes(2);
    port.feed(cluster.allFeedItems());
    for (let i = 1; i < limits.untoldFeedsCountMax - 1; i += 1) {
      port.feed(cluster.addIndex(`i${String(i)}`, 1, { replicas: 0 }));
    }
    expect(turns).toHaveLength(0);
    port.feed(cluster.addIndex("the-last", 1, { replicas: 0 }));
    expect(turns).toHaveLength(1);
    turns.shift()?.();
    port.feed(cluster.addIndex("one-more", 1, { replicas: 0 }));
    expect(turns).toHaveLength(0);
    const plan = finalOf(port);
    const drain = setInterval(() => turns.shift()?.(), 1);
    expect((await plan).moves).toHaveLength(limits.untoldFeedsCountMax);
    clearInterval(drain);
  });
});

function finalOf(port: PlannerPort): Promise<PlanResult> {
  return new Promise((resolve) => {
    port.request({ nowMs: 0 }, (result) => {
      if (result.isFinal) resolve(result);
    });
  });
}
