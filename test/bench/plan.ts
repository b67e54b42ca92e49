/**
 * Measures the placement planner at its design sizes: a million copies placed from scratch in the
 * worker thread while this thread stays free, a cluster of 30 000 shards that doubles its nodes,
 * the loss of one node of a thousand, and the cost of one started shard by cluster size (the
 * planner alone here, end to end in scale.ts). Bars are absolute, because there is no other system
 * to compare with.
 */
import { monitorEventLoopDelay } from "node:perf_hooks";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

import { ClusterView } from "../../src/master/placement/view/cluster-view.js";
import type { DesiredMove, PlanResult } from "../../src/master/placement/balancer/planner-port.js";
import { Planner } from "../../src/master/placement/balancer/planner.js";
import { assertDefined } from "../../src/common/base/assert.js";
import { createRandom } from "../../src/common/base/random.js";
import { WorkerPlanner } from "../../src/master/placement/threads/worker-planner.js";
import { apply } from "../../src/master/state/commands.js";
import type { ClusterState } from "../../src/common/model/model.js";
import { PlannedCluster } from "../support/placement/planned-cluster.js";
import type { Verdict } from "./bars.js";
import type { Run } from "./compare.js";
import type { Part } from "./report.js";
import { percentile } from "./statistics.js";

const seed = 20_261;
const unitsPerStep = 20_000;
const recoveriesPerNodeMax = 2;
const roundsMax = 100_000;

export async function benchPlan(run: Run): Promise<Part> {
  const verdicts: Verdict[] = [];
  run.say("placing a million copies on a thousand nodes from nothing, in the other thread");
  verdicts.push(...(await placeMillion(run)));
  run.say("doubling three nodes with 30 000 shards of two copies");
  verdicts.push(...doubleNodes());
  run.say("losing one node of a thousand");
  verdicts.push(...loseNode());
  verdicts.push(...startShards());
  return { lines: [], verdicts };
}

/** Includes sending the state in portions, as a new leader does. */
async function placeMillion(run: Run): Promise<Verdict[]> {
  const cluster = new PlannedCluster();
  cluster.addNodes(1_000);
  for (let i = 0; i < 1_000; i += 1) cluster.addIndex(`index-${String(i)}`, 500);
  const planner = new WorkerPlanner(setImmediate);
  run.lifetime.add({
    close: () => {
      planner.close();
    },
  });
  const items = cluster.allFeedItems();
  collectGarbage();
  const delay = monitorEventLoopDelay({ resolution: 1 });
  delay.enable();
  const beganMs = performance.now();
  let firstMs: number | undefined;
  const result = await new Promise<PlanResult>((resolve) => {
    planner.feed(items);
    planner.request({ nowMs: 0 }, (found) => {
      firstMs ??= performance.now() - beganMs;
      if (found.isFinal) resolve(found);
    });
  });
  const tookMs = performance.now() - beganMs;
  delay.disable();
  planner.close();
  const placed = placedAgain(cluster);
  const memory = memoryPerCopy();
  // The monitor's values include its own period.
  const delayMs = delay.percentile(99.9) / 1e6 - 1;
  return [
    timed("a million copies from nothing, feeding included: < 10 s", tookMs, 10_000),
    timed("  first plan that can be acted on", assertDefined(firstMs, "a plan came")),
    timed("  delay of the leader's thread meanwhile, p99.9: < 20 ms", delayMs, 20),
    counted("  imbalance: at most 1 copy per node", placed.spread, 1),
    {
      bar: "  every copy has a place, and this thread would find the same",
      measured: `${String(placed.count)} copies`,
      met: placed.count === 1_000_000 && placed.imbalance === result.imbalanceAfter,
    },
    { bar: "  memory of the planner per copy", measured: `${memory.toFixed(1)} bytes` },
  ];
}

/** Collects the garbage from building the cluster, so that it does not count for the planner. */
function collectGarbage(): void {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  collect();
}

/** Computes the same plan in this thread, so that it can be inspected. */
function placedAgain(cluster: PlannedCluster): {
  readonly count: number;
  readonly spread: number;
  readonly imbalance: number;
} {
  const planner = new Planner();
  planner.feed(cluster.allFeedItems());
  const { imbalanceAfter } = planAll(planner);
  const counts = [...planner.copiesPerNode().values()];
  const count = counts.reduce((sum, one) => sum + one, 0);
  return { count, spread: Math.max(...counts) - Math.min(...counts), imbalance: imbalanceAfter };
}

/** Measured as the growth of the memory in typed arrays. */
function memoryPerCopy(): number {
  const cluster = new PlannedCluster();
  cluster.addNodes(100);
  for (let i = 0; i < 100; i += 1) cluster.addIndex(`index-${String(i)}`, 1_000);
  const before = process.memoryUsage();
  const planner = new Planner();
  planner.feed(cluster.allFeedItems());
  const after = process.memoryUsage();
  planAll(planner);
  return (after.arrayBuffers - before.arrayBuffers) / (100 * 1_000 * 2);
}

function doubleNodes(): Verdict[] {
  const cluster = new PlannedCluster();
  cluster.addNodes(3);
  for (let i = 0; i < 300; i += 1) cluster.addIndex(`index-${String(i)}`, 100);
  const planner = new Planner();
  planner.feed(cluster.allFeedItems());
  for (let moves = planAll(planner).moves; moves.length > 0; moves = planAll(planner).moves) {
    for (const move of moves) feedMove(cluster, planner, move);
  }
  for (const nodeId of ["new0", "new1", "new2"]) planner.feed(cluster.addNode(nodeId));
  const beganMs = performance.now();
  let firstMs: number | undefined;
  const result = planAll(planner, () => {
    if (firstMs !== undefined || performance.now() - beganMs < firstLookMs) return;
    if (planner.result().moves.length > 0) firstMs = performance.now() - beganMs;
  });
  const tookMs = performance.now() - beganMs;
  const driven = drive(cluster, planner, result);
  const counts = [...cluster.copiesPerNode().values()];
  const least = Math.ceil(60_000 / 2);
  return [
    timed("3 nodes with 30 000 shards become 6, first move: < 2 s", firstMs ?? tookMs, 2_000),
    timed("  full plan: < 10 s", tookMs, 10_000),
    {
      bar: "  carried out to rest, 2 in and 2 out per node and round",
      measured: `${String(driven.roundsCount)} rounds, ${String(driven.plansCount)} plans`,
      met: driven.isAtRest,
    },
    counted("  copies moved: at most half", driven.movesCount, least),
    counted("  imbalance: at most 1 copy per node", Math.max(...counts) - Math.min(...counts), 1),
  ];
}

const firstLookMs = 20;

interface Driven {
  readonly roundsCount: number;
  readonly plansCount: number;
  readonly movesCount: number;
  readonly isAtRest: boolean;
}

/** Executes plans in rounds within the throttles, and plans again after each plan. */
function drive(cluster: PlannedCluster, planner: Planner, first: PlanResult): Driven {
  let roundsCount = 0;
  let plansCount = 1;
  let movesCount = 0;
  let left = first.moves;
  while (roundsCount < roundsMax) {
    if (left.length === 0) {
      left = planAll(planner).moves;
      plansCount += 1;
      if (left.length === 0) return { roundsCount, plansCount, movesCount, isAtRest: true };
    }
    roundsCount += 1;
    const busy = new Map<string, number>();
    const waiting: DesiredMove[] = [];
    for (const move of left) {
      if (move.kind === "relocate" && !takesTurn(busy, move)) {
        waiting.push(move);
        continue;
      }
      if (move.kind === "relocate") movesCount += 1;
      feedMove(cluster, planner, move);
    }
    left = waiting;
  }
  return { roundsCount, plansCount, movesCount, isAtRest: false };
}

function takesTurn(busy: Map<string, number>, { fromNode, toNode }: DesiredMove): boolean {
  const ends = [`from ${fromNode}`, `to ${toNode}`];
  if (ends.some((end) => (busy.get(end) ?? 0) >= recoveriesPerNodeMax)) return false;
  for (const end of ends) busy.set(end, (busy.get(end) ?? 0) + 1);
  return true;
}

/** A cluster at rest with 1 000 shards on each of 1 000 nodes; median over several nodes. */
function loseNode(): Verdict[] {
  const cluster = new PlannedCluster();
  cluster.addNodes(1_000);
  for (let i = 0; i < 1_000; i += 1) cluster.addIndex(`index-${String(i)}`, 500);
  cluster.placeAll(createRandom(seed));
  const planner = new Planner();
  planner.feed(cluster.allFeedItems());
  for (let moves = planAll(planner).moves; moves.length > 0; moves = planAll(planner).moves) {
    for (const move of moves) feedMove(cluster, planner, move);
  }
  const idleBeganMs = performance.now();
  planAll(planner);
  const idleMs = performance.now() - idleBeganMs;
  const tookMs: number[] = [];
  let placed = 0;
  let isEnough = true;
  for (let i = 0; i < lossesCount; i += 1) {
    const nodeId = `n${String(100 + i)}`;
    const lost = cluster.copiesPerNode().get(nodeId) ?? 0;
    planner.feed(cluster.loseNode(nodeId));
    cluster.nowMs += 60_000;
    const beganMs = performance.now();
    const { moves } = planAll(planner, undefined, cluster.nowMs);
    tookMs.push(performance.now() - beganMs);
    const places = moves.filter(({ kind }) => kind === "place");
    placed += places.length;
    isEnough &&= places.length === lost;
    for (const move of moves) feedMove(cluster, planner, move);
    // Also plans the follow-up moves, so that the next loss starts from a stable state.
    for (let rest = planAll(planner).moves; rest.length > 0; rest = planAll(planner).moves) {
      for (const move of rest) feedMove(cluster, planner, move);
    }
  }
  return [
    timed("one node of 1 000 lost, plan: < 50 ms", percentile(tookMs, 50), 50),
    timed("  the slowest of them", Math.max(...tookMs)),
    {
      bar: "  all that it had is placed",
      measured: `${(placed / lossesCount).toFixed(0)} copies each`,
      met: isEnough,
    },
    timed("  plan when nothing changed", idleMs),
  ];
}

const lossesCount = 9;

/** The entry applied and taken into the view of the allocator, by processor time. */
function startShards(): Verdict[] {
  return [10_000, 500_000].map((shardsCount) => {
    const costsMs = startCosts(shardsCount);
    const [p50, p99] = [percentile(costsMs, 50), percentile(costsMs, 99)];
    const bar = `shard started, with neither log nor peers, ${String(shardsCount)} shards`;
    return { bar, measured: `p50 ${micros(p50)}, p99 ${micros(p99)}` };
  });
}

function startCosts(shardsCount: number): readonly number[] {
  const cluster = new PlannedCluster();
  const nodesCount = Math.max(10, shardsCount / 500);
  cluster.addNodes(nodesCount);
  const indicesCount = shardsCount / 500;
  for (let i = 0; i < indicesCount; i += 1) cluster.addIndex(`index-${String(i)}`, 500);
  cluster.initializePrimaries();
  let state: ClusterState = cluster.state;
  const view = new ClusterView(state, 0);
  const random = createRandom(seed);
  const costsMs: number[] = [];
  for (let i = 0; i < warmUpCount + startsCount; i += 1) {
    const indexName = `index-${String(random.below(indicesCount))}`;
    const index = assertDefined(state.indices.get(indexName), "the index exists");
    const shard = assertDefined(index.shards[random.below(500)], "the shard exists");
    const copy = shard.copies.find((one) => one.state === "INITIALIZING");
    if (copy === undefined) continue;
    const { primaryTerm, number } = shard;
    const item = { indexName, indexUuid: index.uuid, shard: number, primaryTerm };
    const command = {
      kind: "shard.started",
      items: [{ ...item, allocationId: copy.allocationId }],
    } as const;
    const before = state;
    const beganMs = performance.now();
    const applied = apply(state, command, { nowMs: 0, uuid, epoch: 0 });
    view.apply({ before, after: applied.state, changes: applied.changes }, 0);
    const costMs = performance.now() - beganMs;
    if (!applied.result.ok) throw new Error(`refused: ${applied.result.message}`);
    state = applied.state;
    if (i >= warmUpCount) costsMs.push(costMs);
  }
  return costsMs;
}

const uuid = "u".padEnd(22, "_");
const warmUpCount = 3_000;
const startsCount = 6_000;

function planAll(planner: Planner, onStep?: () => void, nowMs = 0): PlanResult {
  planner.begin({ nowMs });
  while (planner.step(unitsPerStep) === "more") onStep?.();
  return planner.result();
}

function feedMove(cluster: PlannedCluster, planner: Planner, move: DesiredMove): void {
  const items = cluster.execute(move);
  if (items !== undefined) planner.feed(items);
}

function timed(bar: string, tookMs: number, mostMs?: number): Verdict {
  const measured = tookMs >= 1_000 ? `${(tookMs / 1_000).toFixed(2)} s` : `${tookMs.toFixed(1)} ms`;
  return mostMs === undefined ? { bar, measured } : { bar, measured, met: tookMs < mostMs };
}

function counted(bar: string, count: number, most: number): Verdict {
  return { bar, measured: String(count), met: count <= most };
}

function micros(ms: number): string {
  return `${(ms * 1_000).toFixed(0)} us`;
}
