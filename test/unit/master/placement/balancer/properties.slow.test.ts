/**
 * Properties of every plan, over random clusters: the deciders accept it, planning converges and
 * leaves nothing undone, and each event moves few copies.
 */
import { describe, expect, it } from "vitest";

import { assertDefined } from "../../../../../src/common/base/assert.js";
import { createRandom } from "../../../../../src/common/base/random.js";
import { ClusterView, shardKey } from "../../../../../src/master/placement/view/cluster-view.js";
import {
  allAnswers,
  copyAnswers,
  decideCopy,
  decideNode,
  decideRebalance,
  decideRemain,
} from "../../../../../src/master/placement/rules/decider.js";
import type { CopyQuestion } from "../../../../../src/master/placement/rules/decision.js";
import { rules } from "../../../../../src/master/placement/rules/rule-table.js";
import { Loads } from "../../../../../src/master/placement/view/loads.js";
import type { DesiredMove } from "../../../../../src/master/placement/balancer/planner-port.js";
import { isUnassignedByNodeLoss } from "../../../../../src/master/state/nodes/mass-loss.js";
import type { NodeRecord, ShardRecord } from "../../../../../src/common/model/model.js";
import type { PlannedCluster } from "../../../../support/placement/planned-cluster.js";
import {
  carryOut,
  mixedCluster,
  plannerOf,
  planToEnd,
  settle,
  uniformCluster,
} from "../../../../support/placement/random-clusters.js";

/** Seeds from 1 on; some tens of thousands held when tried by hand. */
const seedsCount = 300;
/** Several seconds of work, many times as long on a busy machine. */
const patient = { timeout: 120_000 };
const threeKinds = [undefined, "sqlite-1", "other-1"];
const noRemainAdvice = "add `canRemain` to the rule that moves this copy, in rule-table.ts";
const noLeaveAdvice =
  "add the rule's `canRemain` to `#mustLeave` (compiled-rules.ts) or leaving.ts";

it(
  "the generated test clusters exercise every placement rule that the planner checks",
  patient,
  () => {
    const checked = Object.entries(rules).filter(([, { planner }]) => planner === "checks");
    const missing = new Set(checked.map(([name]) => name));
    // The comparison of plans and rules below uses the same clusters.
    for (let seed = 1; seed <= 2 * seedsCount && missing.size > 0; seed += 1) {
      const cluster = mixedCluster(createRandom(seed), threeKinds);
      for (const name of new Judge(cluster).decisiveRules()) missing.delete(name);
    }
    const advice = "make `mixedCluster` (random-clusters.ts) create a case for these rules";
    expect([...missing], advice).toEqual([]);
  },
);

describe.each([
  ["one kind of node", [undefined]],
  ["three kinds of nodes", threeKinds],
])("the planner, in random clusters with %s", patient, (_, engineKinds) => {
  it("plans only moves that the placement rules allow", () => {
    const kinds = new Map<string, number>();
    each(
      (seed) => {
        const cluster = mixedCluster(createRandom(seed), engineKinds);
        const judge = new Judge(cluster);
        for (const move of planToEnd(plannerOf(cluster)).moves) {
          const name = `${move.kind} ${move.cause}`;
          kinds.set(name, (kinds.get(name) ?? 0) + 1);
          judge.approves(move, seed);
        }
      },
      engineKinds.length === 1 ? seedsCount : 2 * seedsCount,
    );
    expect([...kinds.keys()].sort()).toEqual([
      "place place",
      "relocate balance",
      "relocate must_leave",
      "swap balance",
    ]);
  });

  it("finds a node for each unassigned or misplaced copy if one is allowed", () => {
    each((seed) => {
      const cluster = mixedCluster(createRandom(seed), engineKinds);
      const { moves } = planToEnd(plannerOf(cluster));
      const judge = new Judge(cluster);
      const causes = new Set(moves.map(({ cause }) => cause));
      // Placed copies may use the capacity that others would have moved to.
      const isIdle = !causes.has("place") && !causes.has("must_leave");
      if (isIdle) expect(judge.leavable(), `seed ${String(seed)}: ${noLeaveAdvice}`).toEqual([]);
      if (!causes.has("place")) expect(judge.placeable(), `seed ${String(seed)}`).toEqual([]);
    });
  });

  it("converges on a placement that a fresh planner does not change", () => {
    each((seed) => {
      const cluster = mixedCluster(createRandom(seed), engineKinds);
      const planner = plannerOf(cluster);
      settle(cluster, planner);
      const { moves } = planToEnd(plannerOf(cluster));
      expect(moves, `seed ${String(seed)}`).toEqual([]);
      // The planner reserves the zone of a replica whose node may still return.
      const left = new Judge(cluster).leavable(
        ({ copies }) => !copies.some(isUnassignedByNodeLoss),
      );
      expect(left, `seed ${String(seed)}: ${noLeaveAdvice}`).toEqual([]);
    });
  });

  it("computes the same plan whether the computation runs uninterrupted or in many small slices", () => {
    each((seed) => {
      const cluster = mixedCluster(createRandom(seed), engineKinds);
      const [sliced, whole] = [plannerOf(cluster), plannerOf(cluster)];
      sliced.begin({ nowMs: 0 });
      while (sliced.step(1) === "more") sliced.result();
      whole.begin({ nowMs: 0 });
      expect(whole.step(Number.MAX_SAFE_INTEGER)).toBe("done");
      expect(sliced.result(), `seed ${String(seed)}`).toEqual(whole.result());
    });
  });

  it("computes the same shard moves incrementally as from scratch", () => {
    each((seed) => {
      const cluster = mixedCluster(createRandom(seed), engineKinds);
      const random = createRandom(seed + 1);
      const planner = plannerOf(cluster);
      const { moves } = planToEnd(planner);
      const some = moves.filter(() => random.below(2) === 0);
      carryOut(cluster, planner, some);
      const nodeIds = [...cluster.nodes.keys()];
      const nodeId = assertDefined(nodeIds[random.below(nodeIds.length)], "there are nodes");
      planner.feed(
        random.below(2) === 0 ? cluster.loseNode(nodeId) : cluster.setIntent("drain", nodeId),
      );
      planner.feed(cluster.addIndex("late", 3));
      const { planNo: followed, ...followedPlan } = planToEnd(planner);
      const { planNo: fresh, ...freshPlan } = planToEnd(plannerOf(cluster));
      expect([followed, fresh]).toEqual([2, 1]);
      expect(followedPlan, `seed ${String(seed)}`).toEqual(freshPlan);
    });
  });
});

describe("the planner, in a cluster of identical nodes", patient, () => {
  it("assigns all copies so that the counts per node differ by at most one", () => {
    each((seed) => {
      const cluster = uniformCluster(createRandom(seed));
      settle(cluster, plannerOf(cluster));
      const counts = cluster.copiesPerNode();
      expect(counts.get("") ?? 0, `seed ${String(seed)}`).toBe(0);
      expect(spreadOf([...counts.values()]), `seed ${String(seed)}`).toBeLessThanOrEqual(1);
    });
  });

  it("places new copies so that they need no later moves", () => {
    each((seed) => {
      const cluster = uniformCluster(createRandom(seed));
      expect(settle(cluster, plannerOf(cluster)), `seed ${String(seed)}`).toEqual([]);
    });
  });

  it("evens out the copies after a node joins, with no more moves than needed", () => {
    each((seed) => {
      const cluster = uniformCluster(createRandom(seed));
      const planner = plannerOf(cluster);
      settle(cluster, planner);
      const copies = [...cluster.copiesPerNode().values()].reduce((a, b) => a + b, 0);
      planner.feed(cluster.addNode("new"));
      const moves = settle(cluster, planner);
      const most = Math.ceil(copies / cluster.nodes.size);
      expect(moves.length, `seed ${String(seed)}`).toBeLessThanOrEqual(most);
      expect(movedTwice(moves), `seed ${String(seed)}`).toEqual([]);
      const counts = [...cluster.copiesPerNode().values()];
      expect(spreadOf(counts), `seed ${String(seed)}`).toBeLessThanOrEqual(1);
    });
  });

  it("moves no copy twice if it replans while a plan is carried out", () => {
    each((seed) => {
      const random = createRandom(seed);
      const cluster = uniformCluster(random);
      const planner = plannerOf(cluster);
      settle(cluster, planner);
      const copies = [...cluster.copiesPerNode().values()].reduce((a, b) => a + b, 0);
      planner.feed(cluster.addNode("new"));
      const done: DesiredMove[] = [];
      for (
        let moves = planToEnd(planner).moves;
        moves.length > 0;
        moves = planToEnd(planner).moves
      ) {
        const some = moves.filter((_, i) => i === 0 || random.below(4) === 0);
        done.push(...some.filter(({ kind }) => kind === "relocate"));
        carryOut(cluster, planner, some);
      }
      expect(movedTwice(done), `seed ${String(seed)}`).toEqual([]);
      // Steps done out of the planned order may leave one or two copies unfinished.
      const most = Math.ceil(copies / cluster.nodes.size) + 2;
      expect(done.length, `seed ${String(seed)}`).toBeLessThanOrEqual(most);
    });
  });

  it("relocates nothing if a lost node returns within delayed_timeout", () => {
    each((seed) => {
      const cluster = uniformCluster(createRandom(seed));
      const planner = plannerOf(cluster);
      settle(cluster, planner);
      cluster.nowMs = 1_000;
      planner.feed(cluster.loseNode("n001"));
      for (const nowMs of [1_000, 30_000, 60_999]) {
        const { moves } = planToEnd(planner, nowMs);
        expect(moves.filter(isOfCopies), `seed ${String(seed)}`).toEqual([]);
      }
      planner.feed(cluster.setStatus("n001", "healthy"));
      const onReturn = planToEnd(planner, 50_000).moves.filter(isOfCopies);
      expect(
        onReturn.filter(({ kind, toNode }) => kind === "relocate" || toNode !== "n001"),
      ).toEqual([]);
      planner.feed(cluster.returnNode("n001"));
      const { moves } = planToEnd(planner, 50_000);
      expect(moves.filter(isOfCopies), `seed ${String(seed)}`).toEqual([]);
    });
  });

  it("needs few extra moves to rebalance after a node loss", () => {
    let still = 0;
    each((seed) => {
      const cluster = uniformCluster(createRandom(seed));
      const planner = plannerOf(cluster);
      settle(cluster, planner);
      const lost = cluster.copiesPerNode().get("n001") ?? 0;
      planner.feed(cluster.loseNode("n001"));
      cluster.nowMs = 60_000;
      const moves = settle(cluster, planner);
      still += moves.length === 0 ? 1 : 0;
      expect(movedTwice(moves), `seed ${String(seed)}`).toEqual([]);
      expect(moves.length, `seed ${String(seed)}`).toBeLessThanOrEqual(Math.ceil(lost / 2));
      expect(spreadWithout(cluster, "n001"), `seed ${String(seed)}`).toBeLessThanOrEqual(1);
    });
    // Other copies must move aside only where copies of the same shard block a node.
    expect(still).toBeGreaterThan(0.85 * seedsCount);
  });

  it("empties a draining node with few moves between other nodes", () => {
    let still = 0;
    each((seed) => {
      const cluster = uniformCluster(createRandom(seed));
      const planner = plannerOf(cluster);
      settle(cluster, planner);
      const held = cluster.copiesPerNode().get("n001") ?? 0;
      planner.feed(cluster.setIntent("drain", "n001"));
      const moves = settle(cluster, planner);
      const others = moves.filter(({ fromNode }) => fromNode !== "n001");
      still += others.length === 0 ? 1 : 0;
      expect(movedTwice(moves), `seed ${String(seed)}`).toEqual([]);
      expect(others.length, `seed ${String(seed)}`).toBeLessThanOrEqual(Math.ceil(held / 2));
      const stuck = cluster.copiesPerNode().get("n001") ?? 0;
      expect(moves.length - others.length + stuck, `seed ${String(seed)}`).toBe(held);
      expect(stuckBySiblings(cluster, "n001"), `seed ${String(seed)}`).toBe(stuck);
    });
    expect(still).toBeGreaterThan(0.85 * seedsCount);
  });
});

/** Copies on a node whose shards have copies on all other nodes. */
function stuckBySiblings(cluster: PlannedCluster, nodeId: string): number {
  const shards = [...cluster.indices.values()].flatMap(({ shards: all }) => all);
  return shards.filter(
    ({ copies }) =>
      copies.length === cluster.nodes.size && copies.some((copy) => copy.nodeId === nodeId),
  ).length;
}

function spreadWithout(cluster: PlannedCluster, nodeId: string): number {
  const counts = cluster.copiesPerNode();
  counts.delete(nodeId);
  counts.delete("");
  return spreadOf([...counts.values()]);
}

function each(check: (seed: number) => void, count = seedsCount): void {
  expect(count).toBeGreaterThan(0);
  for (let seed = 1; seed <= count; seed += 1) check(seed);
}

function isOfCopies({ kind }: DesiredMove): boolean {
  return kind !== "swap";
}

function movedTwice(moves: readonly DesiredMove[]): string[] {
  const names = moves.map(
    ({ indexName, shard, slot }) => `${indexName}/${String(shard)}/${String(slot)}`,
  );
  return names.filter((name, i) => names.indexOf(name) !== i);
}

function spreadOf(counts: readonly number[]): number {
  return Math.max(...counts) - Math.min(...counts);
}

/** Runs the deciders on the state that a plan was computed from. */
class Judge {
  readonly #cluster: PlannedCluster;
  readonly #view: ClusterView;

  constructor(cluster: PlannedCluster) {
    this.#cluster = cluster;
    this.#view = new ClusterView(cluster.state, 0);
  }

  approves(move: DesiredMove, seed: number): void {
    const what = `seed ${String(seed)}: ${JSON.stringify(move)}`;
    const question = this.#question(move.indexName, move.shard, move.slot);
    if (move.kind === "swap") {
      expect(question.copy.nodeId, what).toBe(move.toNode);
      expect(question.shard.inSync, what).toContain(question.copy.allocationId);
      return;
    }
    const { verdict, code } = decideNode({ ...question, node: this.#node(move.toNode) });
    const isForced = move.cause !== "balance";
    const allowed = isForced ? ["yes", "throttle", "not_preferred"] : ["yes", "throttle"];
    const advice = `check ${code} in \`findEligible\` (node-selection.ts) or placement-draft.ts`;
    expect(allowed, `${what}: ${advice}`).toContain(verdict);
    if (move.kind === "place") return;
    const from = this.#node(move.fromNode);
    const remains = decideRemain({ ...question, node: from }).verdict;
    if (move.cause === "must_leave") expect(remains, `${what}: ${noRemainAdvice}`).toBe("no");
    else expect(["yes", "throttle"], what).toContain(decideRebalance(question).verdict);
  }

  /** Copies that may not stay where they are although there is a node for them. */
  leavable(isChecked: (shard: ShardRecord) => boolean = () => true): string[] {
    return [...this.#questions()]
      .filter(({ copy, shard }) => {
        const primary = shard.copies.find(({ role }) => role === "primary");
        return copy.state === "STARTED" && primary?.state === "STARTED" && isChecked(shard);
      })
      .filter((question) => {
        const node = this.#node(question.copy.nodeId);
        return decideRemain({ ...question, node }).verdict === "no" && this.#hasPlace(question);
      })
      .map(nameOf);
  }

  /** Unassigned copies that some node would accept. */
  placeable(): string[] {
    return [...this.#questions()]
      .filter(({ copy }) => copy.state === "UNASSIGNED")
      .filter((question) => decideCopy(question).verdict === "yes" && this.#hasPlace(question))
      .map(nameOf);
  }

  /** Yields the rules that object to a copy or a node that no other rule rejects. */
  *decisiveRules(): Generator<string, undefined> {
    const nodes = [...this.#cluster.nodes.values()];
    for (const question of this.#questions()) {
      const onNodes = nodes.map((node) => allAnswers({ ...question, node }));
      for (const answers of [copyAnswers(question), ...onNodes]) {
        const objections = answers.filter(({ decision }) => decision.verdict !== "yes");
        const rejections = objections.filter(({ decision }) => decision.verdict === "no");
        if (rejections.length > 1) continue;
        for (const { decider } of rejections.length === 1 ? rejections : objections) yield decider;
      }
    }
    return undefined;
  }

  *#questions(): Generator<CopyQuestion, undefined> {
    for (const index of this.#cluster.indices.values()) {
      for (const shard of index.shards) {
        for (const { slot } of shard.copies) yield this.#question(index.name, shard.number, slot);
      }
    }
    return undefined;
  }

  #hasPlace(question: CopyQuestion): boolean {
    return [...this.#cluster.nodes.keys()].some((nodeId) =>
      ["yes", "not_preferred"].includes(this.#comes(question, nodeId)),
    );
  }

  #comes(question: CopyQuestion, nodeId: string): string {
    return decideNode({ ...question, node: this.#node(nodeId) }).verdict;
  }

  #node(nodeId: string): ReturnType<typeof nodeOf> {
    return nodeOf(this.#cluster, nodeId);
  }

  #question(indexName: string, number: number, slot: number): CopyQuestion {
    const key = shardKey(indexName, number);
    const { index, shard } = assertDefined(this.#view.place(key), "the shard exists");
    const copy = assertDefined(
      shard.copies.find((one) => one.slot === slot),
      "the copy exists",
    );
    const { leaderStats } = this.#cluster;
    const loads = new Loads(this.#view, leaderStats);
    return { view: this.#view, loads, leaderStats, key, index, shard, copy };
  }
}

function nodeOf(cluster: PlannedCluster, nodeId: string): NodeRecord {
  return assertDefined(cluster.nodes.get(nodeId), "the node is registered");
}

function nameOf({ key, copy }: CopyQuestion): string {
  return `${key}/${String(copy.slot)}`;
}

it.each(["indices_all_active", "indices_primaries_active"])(
  "the planner balances all indices once allow_rebalance=%s permits it again",
  (condition) => {
    each((seed) => {
      const random = createRandom(seed);
      const cluster = uniformCluster(random);
      cluster.placeAll(random);
      cluster.settings = { "cluster.routing.allocation.allow_rebalance": condition };
      // Prevents balancing in the first plan, because its primary is unassigned.
      cluster.addIndex("late", 1, { replicas: 0 });
      settle(cluster, plannerOf(cluster));
      expect(planToEnd(plannerOf(cluster)).moves, `seed ${String(seed)}`).toEqual([]);
    });
  },
);
