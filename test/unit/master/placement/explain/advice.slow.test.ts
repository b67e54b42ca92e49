/**
 * The tests follow the advice and check that it has the predicted effect, in random and chosen
 * situations.
 */
import { describe, expect, it } from "vitest";
import { type Advice, adviseInSteps } from "../../../../../src/master/placement/explain/advice.js";
import type { Change } from "../../../../../src/master/placement/explain/changes.js";
import { adviseShard } from "../../../../support/placement/sync-queries.js";
import { stuckIndex, stuckCluster } from "../../../../support/placement/stuck-situations.js";
import { AllocationDriver } from "../../../../support/data-nodes/allocation-driver.js";
import { applyAdvice } from "../../../../support/placement/apply-advice.js";
import { indexCreate, nodeOffline, nodeRegister } from "../../../../support/state/commands.js";

const situationsCount = 200;

const expectedKinds = [
  ...["will_be_assigned", "fix", "cannot"],
  ...["retry", "clear_intent", "setting", "raise_max_shards", "free_disk", "return_node"],
  ...["add_node", "replicas", "accept_data_loss"],
];

interface Stuck {
  readonly shard: number;
  readonly slot: number;
}

function unassigned(world: AllocationDriver): Stuck[] {
  return world.cluster
    .index(stuckIndex)
    .shards.flatMap((shard) =>
      shard.copies
        .filter((copy) => copy.state === "UNASSIGNED")
        .map((copy) => ({ shard: shard.number, slot: copy.slot })),
    );
}

function isWaiting(world: AllocationDriver, { shard, slot }: Stuck): boolean {
  const { copies } = world.cluster.shard(stuckIndex, shard);
  return copies.find((copy) => copy.slot === slot)?.state === "UNASSIGNED";
}

/** Follows the advice in the world that it was given for, and returns the outcome as one word. */
function outcomeOf(
  world: AllocationDriver,
  stuck: Stuck,
  advice: Advice,
): "placed" | "waits" | "gone" {
  const ref = { indexName: stuckIndex, shard: stuck.shard };
  for (const nodeId of [...world.reports.unreportedNodes])
    world.reports.unreportedNodes.delete(nodeId);
  world.view.pending.touchAll();
  if (advice.kind === "fix") for (const change of advice.changes) applyAdvice(world, change, ref);
  world.settle();
  if (isWaiting(world, stuck)) return "waits";
  const { copies } = world.cluster.shard(stuckIndex, stuck.shard);
  return copies.some((copy) => copy.slot === stuck.slot) ? "placed" : "gone";
}

/**
 * Everything possible without losing documents is done: no rule blocks, and no capacity is lacking.
 */
function doEverything(world: AllocationDriver): void {
  const { cluster } = world;
  const { settings, intents } = cluster.state;
  const none = (of: Readonly<Record<string, string>>): Record<string, null> =>
    Object.fromEntries(Object.keys(of).map((key) => [key, null]));
  if (Object.keys(settings).length > 0) {
    world.ok({ kind: "cluster.settings", changes: none(settings) });
  }
  const { custom } = cluster.index(stuckIndex).settings;
  world.ok({ kind: "index.settings", name: stuckIndex, patch: { custom: none(custom) } });
  for (const { kind: intent, nodeId } of intents.values()) {
    world.ok({ kind: "node.intentClear", nodeId, intent, onlyExpired: false, epoch: 0 });
  }
  world.reports.disks.clear();
  const ref = { indexName: stuckIndex, shard: 0 };
  for (const { nodeId } of cluster.state.nodes.sortedValues()) {
    applyAdvice(world, { kind: "raise_max_shards", nodeId, from: 0, to: 0 }, ref);
  }
  const tier = cluster.index(stuckIndex).settings.tiering.defaultTier.split(",")[0] ?? "";
  applyAdvice(world, { kind: "add_node", tier, labels: {}, version: "9.0.0", count: 4 }, ref);
  world.settle();
}

function changesOf(advice: Advice): readonly Change[] {
  return advice.kind === "fix" ? advice.changes : [];
}

describe("the advice for an unassigned shard, in random clusters", () => {
  it("correctly predicts whether the shard can be assigned", () => {
    const kinds = new Map<string, number>();
    const count = (kind: string): void => {
      kinds.set(kind, (kinds.get(kind) ?? 0) + 1);
    };
    let situations = 0;
    for (let seed = 1; situations < situationsCount; seed += 1) {
      const world = stuckCluster(seed);
      const found = unassigned(world);
      const stuck = found[seed % Math.max(1, found.length)];
      if (stuck === undefined) continue;
      situations += 1;
      const query = { indexName: stuckIndex, ...stuck };
      const before = world.cluster.state;
      const advice = adviseShard(world.view, world.leaderStats, query);
      expect(world.view.state, `seed ${String(seed)}`).toBe(before);
      if (advice === undefined) throw new Error(`seed ${String(seed)}: no advice`);
      count(advice.kind);
      for (const change of changesOf(advice)) count(change.kind);
      const isReduced = changesOf(advice).some((change) => change.kind === "replicas");
      const expected = advice.kind === "cannot" ? "waits" : isReduced ? "gone" : "placed";
      const outcome = outcomeOf(world, stuck, advice);
      expect(outcome, `seed ${String(seed)}: ${JSON.stringify(advice)}`).toBe(expected);
      if (advice.kind !== "cannot") continue;
      doEverything(world);
      expect(isWaiting(world, stuck), `seed ${String(seed)}: it could be placed`).toBe(true);
    }
    for (const kind of expectedKinds) expect(kinds.get(kind), kind).toBeGreaterThan(0);
  });
});

describe("the advice on how to get a shard assigned", () => {
  function advise(world: AllocationDriver, slot?: number): Advice | undefined {
    const query = { indexName: stuckIndex, shard: 0, ...(slot === undefined ? {} : { slot }) };
    return adviseShard(world.view, world.leaderStats, query);
  }

  function worldOf(nodes: number, replicas: number): AllocationDriver {
    const world = AllocationDriver.withReports();
    for (let n = 1; n <= nodes; n += 1) world.ok(nodeRegister(`n${String(n)}`));
    world.ok(indexCreate(stuckIndex, { numberOfReplicas: replicas }));
    world.settle();
    return world;
  }

  it("is not given for nonexistent or healthy shards", () => {
    const world = worldOf(2, 1);
    expect(advise(world)).toMatchObject({ kind: "nothing_to_do" });
    expect(advise(world, 7)).toBeUndefined();
    const query = { indexName: "none", shard: 0 };
    expect(adviseShard(world.view, world.leaderStats, query)).toBeUndefined();
  });

  it("suggests waiting if a replica's node was just lost and another node can take over", () => {
    const world = worldOf(3, 1);
    const { nodeId } = world.cluster.copy(stuckIndex, 1);
    world.ok(nodeOffline(nodeId));
    const advice = advise(world);
    expect(advice).toMatchObject({ kind: "will_be_assigned", why: { code: "delayed" } });
    expect(advice?.kind === "will_be_assigned" && advice.atMs).toBeGreaterThan(world.nowMs);
  });

  it("suggests resetting a setting that blocks allocation, or else adding a node", () => {
    const world = worldOf(2, 0);
    const key = "cluster.routing.allocation.enable";
    world.ok({ kind: "cluster.settings", changes: { [key]: "primaries" } });
    world.ok({ kind: "index.settings", name: stuckIndex, patch: { numberOfReplicas: 1 } });
    const change = { kind: "setting", scope: "cluster", key, from: "primaries", to: null };
    expect(advise(world)).toMatchObject({ kind: "fix", changes: [change], verified: true });
    const alone = worldOf(1, 1);
    const node = { kind: "add_node", tier: "hot", count: 1 };
    expect(advise(alone)).toMatchObject({ kind: "fix", changes: [node] });
  });

  it("suggests accepting data loss only if no node can bring the copy back", () => {
    const world = worldOf(2, 0);
    const { nodeId } = world.cluster.copy(stuckIndex, 0);
    world.ok(nodeOffline(nodeId));
    expect(advise(world)).toMatchObject({
      kind: "fix",
      changes: [{ kind: "return_node", nodeId }],
    });
    world.ok({ kind: "node.unregister", nodeId });
    expect(advise(world)).toMatchObject({ kind: "cannot", missingNodes: [nodeId] });
    const { allocationId } = world.cluster.copy(stuckIndex, 0);
    const item = { ...world.cluster.ref(stuckIndex), allocationId, detail: "" };
    world.ok({ kind: "shard.failed", epoch: 1, items: [{ ...item, reason: "copy_missing" }] });
    expect(advise(world)).toMatchObject({
      kind: "fix",
      changes: [{ kind: "accept_data_loss", action: "emptyPrimary" }],
    });
  });
});

describe("the stepwise computation of allocation advice", () => {
  it("terminates although the cluster changes between steps, in 60 random situations", () => {
    let changedCount = 0;
    for (let seed = 1; seed <= 60; seed += 1) {
      const world = stuckCluster(seed);
      const steps = adviseInSteps(world.view, world.leaderStats, {
        indexName: stuckIndex,
        shard: 0,
      });
      const changes = [
        nodeOffline("n1"),
        { kind: "node.unregister", nodeId: "n2" } as const,
        nodeRegister("late"),
        { kind: "index.delete", name: stuckIndex } as const,
      ];
      let count = 0;
      for (let step = steps.next(); step.done !== true; step = steps.next()) {
        const change = count % 2 === 1 ? changes[(count - 1) / 2] : undefined;
        if (change !== undefined && world.apply(change).result.ok) changedCount += 1;
        count += 1;
      }
      expect(count).toBeLessThan(2_000);
    }
    expect(changedCount).toBeGreaterThan(60);
  });
});
