/** The progress of a drain: what is left, what waits, and what is really stuck. */
import { describe, expect, it, onTestFinished } from "vitest";
import type { DrainProgress } from "../../../../../src/master/placement/explain/drain-progress.js";
import { limits } from "../../../../../src/master/placement/limits.js";
import { intentKey, type NodeIntent } from "../../../../../src/common/model/model.js";
import { drainProgress } from "../../../../support/placement/sync-queries.js";
import { AllocationDriver } from "../../../../support/data-nodes/allocation-driver.js";
import { indexCreate, nodeRegister } from "../../../../support/state/commands.js";

function drain(world: AllocationDriver, nodeId: string): void {
  world.ok({
    kind: "node.intent",
    nodeId,
    intent: "drain",
    replacementId: "",
    owner: "ops",
    reason: "new disks",
    expiresAtMs: 0,
  });
}

function intentOf(
  world: AllocationDriver,
  nodeId: string,
  more: Partial<NodeIntent> = {},
): NodeIntent {
  const intent = world.cluster.state.intents.get(intentKey("drain", nodeId));
  if (intent === undefined) throw new Error("no drain");
  return { ...intent, ...more };
}

function progress(world: AllocationDriver, more: Partial<NodeIntent> = {}): DrainProgress {
  return drainProgress(world.view, world.leaderStats, intentOf(world, "n1", more));
}

/** All copies of an index of `shards` shards on n1, then further nodes, then the drain of n1. */
function drainedWorld(shards: number, nodes: number): AllocationDriver {
  const world = AllocationDriver.withReports();
  world.ok(nodeRegister("n1"));
  world.ok(indexCreate("logs", { numberOfShards: shards }));
  world.settle();
  for (let n = 2; n <= nodes; n += 1) world.ok(nodeRegister(`n${String(n)}`));
  drain(world, "n1");
  return world;
}

function relocate(world: AllocationDriver, shard: number, nodeId: string): void {
  const allocationId = world.cluster.freshId();
  const move = { action: "relocate", slot: 0, nodeId, allocationId } as const;
  world.ok(world.cluster.assignCommand("logs", move, shard));
}

describe("the progress report of a node drain", () => {
  it("counts the copies that it has not checked at its limit of work", () => {
    const [shardsCount, othersCount] = [5, 2];
    const { drainJudgementsCountMax } = limits;
    Object.assign(limits, { drainJudgementsCountMax: 6 });
    onTestFinished(() => void Object.assign(limits, { drainJudgementsCountMax }));
    const world = drainedWorld(shardsCount, othersCount + 1);
    expect(progress(world)).toMatchObject({ waitingCount: shardsCount, uncheckedCount: 0 });
    world.ok({
      kind: "cluster.settings",
      changes: { "cluster.routing.allocation.include._name": "n1" },
    });
    expect(progress(world)).toMatchObject({ stuckCount: 3, uncheckedCount: 2 });
  });

  it("counts remaining, moving and queued copies until none is left", () => {
    const world = drainedWorld(4, 2);
    expect(progress(world)).toMatchObject({
      copiesLeft: 4,
      copiesAtStart: -1,
      fractionDone: 0,
      movingNow: 0,
      waiting: { ok: 4 },
      waitingCount: 4,
      stuckCount: 0,
      isEmpty: false,
    });
    relocate(world, 0, "n2");
    relocate(world, 1, "n2");
    const busy = progress(world, { copiesAtStart: 4 });
    expect(busy).toMatchObject({ copiesLeft: 4, movingNow: 2, waiting: { throttled: 2 } });
    expect(busy).toMatchObject({ stuckCount: 0, stuck: [], fractionDone: 0 });
    world.completeRecoveries();
    expect(progress(world, { copiesAtStart: 4 })).toMatchObject({
      copiesLeft: 2,
      fractionDone: 0.5,
    });
    relocate(world, 2, "n2");
    relocate(world, 3, "n2");
    world.completeRecoveries();
    expect(progress(world, { copiesAtStart: 4 })).toMatchObject({
      copiesLeft: 0,
      bytesLeft: 0,
      fractionDone: 1,
      etaSeconds: 0,
      isEmpty: true,
    });
  });

  it("marks a copy as stuck, with a reason and advice, if no other node can take that copy", () => {
    const world = drainedWorld(1, 2);
    const key = "index.routing.allocation.require._name";
    world.ok({ kind: "index.settings", name: "logs", patch: { custom: { [key]: "n1" } } });
    const found = progress(world);
    expect(found).toMatchObject({ stuckCount: 1, waitingCount: 0, etaSeconds: undefined });
    expect(found.stuck[0]).toMatchObject({
      indexName: "logs",
      shard: 0,
      decision: { verdict: "no", code: "filter", setting: key },
      advice: { kind: "fix", changes: [{ kind: "setting", key, from: "n1", to: null }] },
    });
  });

  it("does not suggest cancelling the drain to fix a stuck shard", () => {
    const world = AllocationDriver.withReports();
    world.ok(nodeRegister("n1", { capabilities: [] }));
    world.ok(nodeRegister("n2"));
    world.ok({ kind: "node.unregister", nodeId: "n2" });
    world.ok(indexCreate("logs"));
    world.settle();
    world.ok(nodeRegister("n2"));
    drain(world, "n1");
    const found = progress(world);
    expect(found.stuck[0]).toMatchObject({
      decision: { code: "no_peer_recovery" },
      advice: { kind: "cannot" },
    });
  });

  it("counts a copy as waiting, not stuck, if the target node has not sent a shard report yet", () => {
    const world = drainedWorld(1, 2);
    world.reports.unreportedNodes.add("n2");
    expect(progress(world)).toMatchObject({ stuckCount: 0, waiting: { node_not_reported: 1 } });
  });

  it("estimates the remaining time from the bytes or copies that are left to move", () => {
    const world = drainedWorld(3, 2);
    world.ok({ kind: "index.settings", name: "logs", patch: { numberOfReplicas: 0 } });
    world.reports.sizes.set("logs/2", 500);
    world.reports.sizes.set("logs/1", 200);
    world.ok(indexCreate("safe", { numberOfReplicas: 1 }));
    const { leaderStats, view } = world;
    const found = drainProgress(view, leaderStats, intentOf(world, "n1", { bytesAtStart: 1_400 }), {
      copiesPerSecond: 1,
      bytesPerSecond: 70,
    });
    expect(found.riskOrder.map((copy) => copy.shard)).toEqual([2, 1, 0]);
    expect(found).toMatchObject({ bytesLeft: 700, fractionDone: 0.5, etaSeconds: 10 });
    const slow = { copiesPerSecond: 0.5, bytesPerSecond: 0 };
    expect(drainProgress(view, leaderStats, intentOf(world, "n1"), slow).etaSeconds).toBe(6);
    expect(progress(world).etaSeconds).toBeUndefined();
  });
});
