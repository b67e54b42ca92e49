/** Explanations, operators' placements and dry runs of rebalancing. */
import { describe, expect, it } from "vitest";
import { ClusterView } from "../../../../../src/master/placement/view/cluster-view.js";
import type {
  NextStep,
  ShardExplanation,
} from "../../../../../src/master/placement/explain/explain.js";
import { noLeaderStats } from "../../../../../src/master/placement/view/leader-stats.js";
import { planPlacement } from "../../../../../src/master/placement/assignment/operator-requests.js";
import { nextDecisions } from "../../../../../src/master/placement/assignment/plan.js";
import { planRebalance } from "../../../../../src/master/placement/explain/what-if.js";
import type { DesiredMove } from "../../../../../src/master/placement/balancer/planner-port.js";
import { createRandom } from "../../../../../src/common/base/random.js";
import { explainShard } from "../../../../support/placement/sync-queries.js";
import {
  AllocationDriver,
  settleCopies,
} from "../../../../support/data-nodes/allocation-driver.js";
import { stuckIndex, stuckCluster } from "../../../../support/placement/stuck-situations.js";
import { indexCreate, nodeRegister } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";
import {
  createIndex,
  goCluster,
  createIndexOn,
} from "../../../../support/data-nodes/report-builders.js";

const newId = (): string => "fresh";

describe("the allocation explanation of a shard", () => {
  function explain(cluster: StateFixture, slot?: number): ShardExplanation | undefined {
    const query = { indexName: "logs", shard: 0, ...(slot === undefined ? {} : { slot }) };
    return explainShard(new ClusterView(cluster.state, 0), noLeaderStats, query);
  }

  it("names the rules that block an unassigned replica on each node", () => {
    const cluster = goCluster(2);
    createIndex(cluster, "logs", { numberOfReplicas: 1 });
    cluster.assign("logs", 0, "g1");
    cluster.start("logs", 0);
    const copy = explain(cluster, 1)?.copies[0];
    expect(copy?.anywhere.verdict).toBe("yes");
    expect(copy?.next).toMatchObject({ kind: "wait", why: { code: "no_peer_recovery" } });
    expect(copy?.waiting).toMatchObject({ reason: "index_created", failedAttempts: 0 });
    const codes = copy?.nodes.map(({ answers }) =>
      answers.map((one) => one.decision.code).filter((code) => code !== "ok"),
    );
    expect(codes?.map((of) => of.filter((code) => code !== "index_spread"))).toEqual([
      ["same_shard", "no_peer_recovery"],
      ["no_peer_recovery"],
    ]);
    for (const node of copy?.nodes ?? []) {
      expect(node.answers.some((one) => one.decision.verdict === "yes")).toBe(true);
    }
    expect(explain(cluster, 7)).toBeUndefined();
    expect(explain(goCluster(1))).toBeUndefined();
  });

  it("ranks the candidate nodes, the emptiest first", () => {
    const cluster = StateFixture.withNodes(3);
    createIndexOn(cluster, "other", "n1");
    createIndex(cluster, "logs");
    const nodes = explain(cluster)?.copies[0]?.nodes ?? [];
    expect(nodes.map(({ nodeId, weights }) => [nodeId, weights.copies, weights.rank])).toEqual([
      ["n1", 1, 3],
      ["n2", 0, 1],
      ["n3", 0, 2],
    ]);
  });

  it("says whether an assigned copy may stay, and where it would move otherwise", () => {
    const cluster = StateFixture.withNodes(2);
    createIndexOn(cluster, "logs", "n1");
    expect(explain(cluster)?.copies[0]).toMatchObject({
      remain: { verdict: "yes" },
      next: { kind: "stay" },
      waiting: undefined,
    });
    const key = "index.routing.allocation.exclude._name";
    cluster.ok({ kind: "index.settings", name: "logs", patch: { custom: { [key]: "n1" } } });
    expect(explain(cluster)?.copies[0]).toMatchObject({
      remain: { verdict: "no", code: "filter", setting: key },
      next: { kind: "move", cause: "must_leave", nodeId: "n2" },
    });
  });

  it("predicts the allocator's next step in 150 random situations", () => {
    const seen = new Map<string, number>();
    for (let seed = 1; seed <= 150; seed += 1) {
      const world = stuckCluster(seed);
      const explained = explainIndex(world);
      const newId = (): string => world.cluster.freshId();
      const { leaderStats, view } = world;
      view.pending.touchAll();
      const plan = nextDecisions(view, { leaderStats, newId });
      const [first] = plan.batches.flatMap((batch) => batch.assignments);
      for (const { step } of explained) seen.set(step.kind, (seen.get(step.kind) ?? 0) + 1);
      if (first === undefined) {
        expect(explained.every(({ step }) => step.kind === "wait")).toBe(true);
        continue;
      }
      const told = explained.find(
        ({ ref }) => ref.shard === first.shard && ref.slot === first.slot,
      );
      const isResume = first.action === "resume";
      expect(told?.step.kind, `seed ${String(seed)}`).toBe(isResume ? "resume" : "place");
      if (first.action !== "assign" || told?.step.kind !== "place") continue;
      expect(told.step.nodeId, `seed ${String(seed)}`).toBe(first.nodeId);
    }
    for (const kind of ["wait", "place", "resume"]) expect(seen.get(kind)).toBeGreaterThan(0);
  });
});

function explainIndex(
  world: AllocationDriver,
): { readonly ref: { readonly shard: number; readonly slot: number }; readonly step: NextStep }[] {
  return world.cluster.index(stuckIndex).shards.flatMap(({ number: shard }) => {
    const query = { indexName: stuckIndex, shard };
    const copies = explainShard(world.view, world.leaderStats, query)?.copies ?? [];
    return copies
      .filter(({ waiting }) => waiting !== undefined)
      .map(({ copy, next }) => ({ ref: { shard, slot: copy.slot }, step: next }));
  });
}

describe("a manual allocation command", () => {
  const leaderQueriesOf = ({ state }: StateFixture): Parameters<typeof planPlacement>[0] => ({
    view: new ClusterView(state, 0),
    leaderStats: noLeaderStats,
  });

  it("chooses a node automatically unless the request names one", () => {
    const cluster = StateFixture.withNodes(2);
    createIndex(cluster, "logs");
    const request = { indexName: "logs", shard: 0, primary: true };
    const preferred = planPlacement(
      leaderQueriesOf(cluster),
      { ...request, preferredNodeId: "n2" },
      newId,
    );
    expect(preferred).toMatchObject({ kind: "assign", nodeId: "n2" });
    const best = planPlacement(
      leaderQueriesOf(cluster),
      { ...request, preferredNodeId: "" },
      newId,
    );
    expect(best).toMatchObject({ kind: "assign", nodeId: "n1" });
    const nowhere = planPlacement(
      leaderQueriesOf(cluster),
      { ...request, preferredNodeId: "n9" },
      newId,
    );
    expect(nowhere.kind).toBe("not_found");
  });

  it("refuses to move a copy to a forbidden node or to recreate a lost primary", () => {
    const cluster = StateFixture.withNodes(2);
    cluster.ok(nodeRegister("g1", { capabilities: [] }));
    createIndexOn(cluster, "logs", "n1");
    const request = { indexName: "logs", shard: 0, primary: true };
    const move = planPlacement(
      leaderQueriesOf(cluster),
      { ...request, preferredNodeId: "n2" },
      newId,
    );
    expect(move).toMatchObject({ kind: "assign", assignment: { action: "relocate" } });
    const refused = planPlacement(
      leaderQueriesOf(cluster),
      { ...request, preferredNodeId: "g1" },
      newId,
    );
    expect(refused).toMatchObject({ kind: "refused", decision: { code: "no_peer_recovery" } });
    const there = planPlacement(
      leaderQueriesOf(cluster),
      { ...request, preferredNodeId: "n1" },
      newId,
    );
    expect(there.kind).toBe("assigned");
    cluster.ok({ kind: "node.unregister", nodeId: "n1" });
    const lost = planPlacement(
      leaderQueriesOf(cluster),
      { ...request, preferredNodeId: "n2" },
      newId,
    );
    expect(lost).toMatchObject({ kind: "refused", decision: { code: "no_valid_copy" } });
  });
});

describe("the explanation of rebalancing moves", () => {
  it("names exactly the copies that the plan moves after a node joins", () => {
    let said = 0;
    for (let seed = 1; seed <= 10; seed += 1) {
      const random = createRandom(seed);
      const life = new AllocationDriver(new StateFixture());
      const nodes = 3 + random.below(3);
      for (let n = 1; n <= nodes; n += 1) life.apply(nodeRegister(`n${String(n)}`));
      for (const name of ["a", "b", "c"]) {
        const sizes = { numberOfShards: 1 + random.below(7), numberOfReplicas: random.below(3) };
        life.apply(indexCreate(name, { ...sizes, tiering: { defaultTier: "", tierRules: {} } }));
      }
      life.converge();
      expect(movesSaid(life)).toEqual([]);
      life.apply(nodeRegister("new"));
      const { moves } = life.computeMoves();
      const planned = moves.filter(({ kind }) => kind === "relocate");
      expect(movesSaid(life)).toEqual(planned.map(textOf).sort());
      said += planned.length;
    }
    expect(said).toBeGreaterThan(10);
  });

  function movesSaid({ view, leaderStats, desiredMoves: moves }: AllocationDriver): string[] {
    const shards = view.state.indices
      .sortedValues()
      .flatMap((index) =>
        index.shards.map(({ number: shard }) => ({ indexName: index.name, shard })),
      );
    return shards
      .flatMap((ref) =>
        (explainShard(view, leaderStats, ref, moves)?.copies ?? []).flatMap(({ copy, next }) =>
          next.kind === "move" ? [textOf({ ...ref, slot: copy.slot, toNode: next.nodeId })] : [],
        ),
      )
      .sort();
  }

  function textOf(move: Pick<DesiredMove, "indexName" | "shard" | "slot" | "toNode">): string {
    return `${move.indexName}/${String(move.shard)}/${String(move.slot)} to ${move.toNode}`;
  }
});

describe("a dry run of rebalancing", () => {
  it("lists the moves that would spread the requested indices onto a new node", () => {
    const cluster = StateFixture.withNodes(2);
    createIndex(cluster, "logs", { numberOfShards: 4, numberOfReplicas: 1 });
    settleCopies(cluster);
    expect(planRebalance(cluster.state, [])).toEqual([]);
    cluster.ok(nodeRegister("n3"));
    const moves = planRebalance(cluster.state, ["logs", "none"]);
    expect(moves.length).toBeGreaterThan(0);
    expect(new Set(moves.map(({ order }) => order.nodeId))).toEqual(new Set(["n3"]));
    expect(new Set(moves.map(({ order }) => order.shard)).size).toBe(moves.length);
    expect(planRebalance(cluster.state, ["none"])).toEqual([]);
  });
});
