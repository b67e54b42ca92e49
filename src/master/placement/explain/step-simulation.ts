/**
 * Simulates the steps to the placement that the planner (balancer/) finds, and records the steps
 * with their costs and risks. The steps of a round run at the same time, as far as the limits for
 * recoveries allow. what-if.ts applies the hypothetical changes before the first round.
 */
import { sortedStrings } from "../../../common/base/sorted.js";
import type { Assignment } from "../../state/commands/shard-assign.js";
import {
  isActive,
  primaryOf,
  type ShardCopy,
  type ShardRecord,
} from "../../../common/model/model.js";
import { copyInSlot } from "../../state/indices/shard-copies.js";
import { shardKey, type ClusterView, type IndexAndShard } from "../view/cluster-view.js";
import { decideStay } from "../rules/decider.js";
import { hypotheticalNodePrefix } from "./changes.js";
import { nextStep } from "./explain.js";
import type { LeaderStats, WorkloadSummary } from "../view/leader-stats.js";
import { limits } from "../limits.js";
import { Loads } from "../view/loads.js";
import { DesiredMoves } from "../assignment/moves.js";
import { nextDecisions } from "../assignment/plan.js";
import { feedOfState, type FeedItem, type PlanResult } from "../balancer/planner-port.js";
import { Simulation } from "./simulation.js";
import type { Planner } from "../balancer/planner.js";
import type {
  WhatIfNode,
  WhatIfPlan,
  WhatIfRound,
  WhatIfStep,
  WhatIfUnassigned,
} from "./what-if-types.js";

export type Rehearsed = Omit<
  WhatIfPlan,
  "id" | "version" | "hypothetical" | "lostDeletedShardsCount"
>;

/** Simulates the steps of one plan, and must be used only once. */
export class Rehearsal {
  readonly simulation: Simulation;
  readonly #before: ClusterView;
  readonly #steps: WhatIfStep[] = [];
  readonly #rounds: WhatIfRound[] = [];
  readonly #peakBytes = new Map<string, number>();
  readonly #atRisk = new Set<string>();
  #stepsCount = 0;
  #bytesTotal = 0;

  constructor(view: ClusterView, leaderStats: LeaderStats) {
    this.#before = view;
    this.simulation = new Simulation(view, leaderStats);
    for (const key of view.unassigned) this.simulation.view.include(key);
  }

  run(createPlanner: () => Planner): Rehearsed {
    const { view } = this.simulation;
    for (const index of view.state.indices.values()) {
      for (const shard of index.shards) {
        const key = shardKey(index.name, shard.number);
        // Completes running recoveries, which would otherwise occupy their nodes in every round.
        this.simulation.startAll(key);
        this.#noteRisk(key);
      }
    }
    let result = this.#search(createPlanner());
    const { imbalanceBefore } = result;
    let isComplete = false;
    for (let count = 1; ; count += 1) {
      isComplete = this.#carryOut(result) === 0;
      if (isComplete || count >= limits.rehearsedSearchesCountMax) break;
      if (this.#rounds.length >= limits.rehearsedRoundsCountMax) break;
      result = this.#search(createPlanner());
    }
    const unplaced = this.#unassigned();
    return {
      steps: this.#steps,
      stepsCount: this.#stepsCount,
      rounds: this.#rounds,
      bytesTotal: this.#bytesTotal,
      nodes: this.#nodes(),
      imbalanceBefore,
      imbalanceAfter: result.imbalanceAfter,
      unassigned: unplaced.slice(0, limits.listedShardsCountMax),
      unassignedCount: unplaced.length,
      unusableShardsCount: unplaced.filter(({ role }) => role === "primary").length,
      isComplete,
    };
  }

  #search(planner: Planner): PlanResult {
    const { view, leaderStats } = this.simulation;
    planner.feed([...feedOfState(view.state, 0), ...this.#statisticsItems()]);
    planner.begin({ nowMs: leaderStats.nowMs, workload: this.#workload() });
    while (planner.step(limits.searchUnitsPerStepCountMax) === "more");
    return planner.result();
  }

  #workload(): WorkloadSummary | undefined {
    const { view, leaderStats } = this.simulation;
    const summary = leaderStats.workloads?.summary;
    if (summary === undefined) return undefined;
    const added = view.dataNodes
      .map(({ nodeId }) => nodeId)
      .filter((id) => id.startsWith(hypotheticalNodePrefix));
    return { ...summary, nodeIds: [...summary.nodeIds, ...added] };
  }

  #statisticsItems(): FeedItem[] {
    const { view, leaderStats } = this.simulation;
    const items: FeedItem[] = [];
    for (const { nodeId } of view.dataNodes) {
      const [disk, cpuLoad] = [leaderStats.disk(nodeId), leaderStats.cpuLoad(nodeId)];
      items.push({ kind: "ready", nodeId, isReady: true });
      items.push({ kind: "stats", nodeId, disk, cpuLoad });
    }
    for (const index of view.state.indices.values()) {
      for (const { number: shard } of index.shards) {
        const indexName = index.name;
        const key = shardKey(indexName, shard);
        const bytes = leaderStats.shardBytes(key);
        if (bytes > 0) items.push({ kind: "bytes", indexName, shard, bytes });
        const workload = leaderStats.workloads?.ofShard(key);
        if (workload !== undefined) items.push({ kind: "workload", indexName, shard, workload });
      }
    }
    return items;
  }

  /**
   * Simulates the planned moves round by round, and returns the number of changed shards summed
   * over all rounds, which is 0 only if no step could start.
   */
  #carryOut(result: PlanResult): number {
    const { view, leaderStats } = this.simulation;
    const moves = new DesiredMoves();
    const { topologyNo, indicesNo } = view;
    moves.adopt(result, "", { topologyNo, indicesNo });
    const newId = (): string => this.simulation.freshId();
    let stepsCount = 0;
    while (this.#rounds.length < limits.rehearsedRoundsCountMax) {
      const round = this.#rounds.length + 1;
      const steps: WhatIfStep[] = [];
      const touched = new Set<string>();
      for (let more = true; more;) {
        const plan = nextDecisions(view, { leaderStats, newId, moves });
        const all = plan.batches.flatMap((batch) => batch.assignments);
        for (const assignment of all) steps.push(...this.#applyStep(assignment, round, touched));
        more = plan.more || all.length > 0;
      }
      if (touched.size === 0) return stepsCount;
      stepsCount += touched.size;
      this.#endRound(round, touched, steps);
    }
    return stepsCount;
  }

  #applyStep(assignment: Assignment, round: number, touched: Set<string>): WhatIfStep[] {
    const key = shardKey(assignment.indexName, assignment.shard);
    const place = this.simulation.view.place(key);
    if (place === undefined) return [];
    const cause = this.#causeBefore(assignment);
    if (!this.simulation.assign(assignment)) return [];
    touched.add(key);
    this.#stepsCount += 1;
    const step = this.#stepOf(place, assignment, { round, cause });
    this.#bytesTotal += step.bytes;
    if (this.#steps.length < limits.listedStepsCountMax) this.#steps.push(step);
    return [step];
  }

  #stepOf(
    { index, shard }: IndexAndShard,
    assignment: Assignment,
    { round, cause }: Pick<WhatIfStep, "round" | "cause">,
  ): WhatIfStep {
    const { view, leaderStats } = this.simulation;
    const key = shardKey(index.name, shard.number);
    const copy = copyInSlot(shard, assignment.slot);
    const kind = kindOf(assignment);
    return {
      round,
      kind,
      cause,
      indexName: index.name,
      indexUuid: index.uuid,
      shard: shard.number,
      slot: assignment.slot,
      role: copy?.role ?? "replica",
      fromNode: fromNodeOf(shard, copy, kind),
      toNode: "nodeId" in assignment ? assignment.nodeId : (copy?.nodeId ?? ""),
      isResumed: assignment.action === "resume",
      ...(isRestored(assignment) && { isRestored: true }),
      bytes: isCopied(assignment) ? leaderStats.shardBytes(key) : 0,
      activeCopiesLeast: activeCount(view.place(key)?.shard ?? shard),
      shardVersion: this.#before.place(key)?.shard.version ?? shard.version,
    };
  }

  #causeBefore(assignment: Assignment): WhatIfStep["cause"] {
    const kind = kindOf(assignment);
    if (kind === "swap") return "balance";
    const question = kind === "relocate" ? this.simulation.question(assignment) : undefined;
    if (question === undefined) return "place";
    return decideStay(question)?.verdict === "no" ? "must_leave" : "balance";
  }

  /**
   * Completes the recoveries of a round. Records the peak disk usage first, while both nodes of
   * each move still have the copy.
   */
  #endRound(round: number, touched: ReadonlySet<string>, steps: readonly WhatIfStep[]): void {
    const { view, leaderStats } = this.simulation;
    const loads = new Loads(view, leaderStats);
    for (const { nodeId } of view.dataNodes) {
      const used = leaderStats.disk(nodeId)?.usedBytes ?? 0;
      const peak = used + loads.arrivingBytes(nodeId);
      this.#peakBytes.set(nodeId, Math.max(this.#peakBytes.get(nodeId) ?? 0, peak));
    }
    for (const key of touched) this.#noteRisk(key);
    const least = steps.reduce((min, step) => Math.min(min, step.activeCopiesLeast), Infinity);
    this.#rounds.push({
      round,
      steps: steps.length,
      bytes: steps.reduce((sum, step) => sum + step.bytes, 0),
      activeCopiesLeast: least,
      shardsAtRiskCount: this.#atRisk.size,
    });
    for (const key of touched) {
      this.simulation.startAll(key);
      this.#noteRisk(key);
    }
  }

  #noteRisk(key: string): void {
    const place = this.simulation.view.place(key);
    if (place === undefined) return;
    const hasReplicas = place.index.settings.numberOfReplicas > 0;
    if (hasReplicas && activeCount(place.shard) <= 1) this.#atRisk.add(key);
    else this.#atRisk.delete(key);
  }

  #nodes(): WhatIfNode[] {
    const { view, leaderStats } = this.simulation;
    return view.dataNodes.map(({ nodeId }) => {
      const { copies, primaries } = view.load(nodeId);
      const disk = leaderStats.disk(nodeId);
      const bytesAtEnd = disk?.usedBytes ?? 0;
      const bytesPeak = Math.max(bytesAtEnd, this.#peakBytes.get(nodeId) ?? 0);
      const diskTotalBytes = disk?.totalBytes ?? 0;
      return { nodeId, copies, primaries, bytesAtEnd, bytesPeak, diskTotalBytes };
    });
  }

  #unassigned(): WhatIfUnassigned[] {
    const { view } = this.simulation;
    const found: WhatIfUnassigned[] = [];
    for (const key of sortedStrings(view.unassigned)) {
      const place = view.place(key);
      for (const copy of place?.shard.copies ?? []) {
        if (place === undefined || copy.state !== "UNASSIGNED") continue;
        const ref = { indexName: place.index.name, shard: place.shard.number, slot: copy.slot };
        const question = this.simulation.question(ref);
        const step = question === undefined ? undefined : nextStep(question);
        if (step?.kind === "wait") found.push({ ...ref, role: copy.role, why: step.why });
      }
    }
    return found;
  }
}

function activeCount(shard: ShardRecord): number {
  return shard.copies.filter(isActive).length;
}

function kindOf({ action }: Assignment): WhatIfStep["kind"] {
  if (action === "relocate") return "relocate";
  return action === "swapPrimary" ? "swap" : "place";
}

function fromNodeOf(
  shard: ShardRecord,
  copy: ShardCopy | undefined,
  kind: WhatIfStep["kind"],
): string {
  if (kind === "swap") return primaryOf(shard)?.nodeId ?? "";
  return kind === "relocate" ? (copy?.nodeId ?? "") : "";
}

/**
 * True if the assignment transfers data, so false for a copy that is created empty or that reuses
 * its files on its former node.
 */
function isCopied(assignment: Assignment): boolean {
  if (assignment.action === "relocate") return true;
  return assignment.action === "assign" && assignment.source === "peer";
}

function isRestored(assignment: Assignment): boolean {
  return assignment.action === "assign" && assignment.source === "snapshot";
}
