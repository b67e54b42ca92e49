/**
 * Runs the leader's shard allocation synchronously on a cluster state in memory, without nodes or
 * timers. Allocation has two stages. `computeMoves` runs the balancer, whose result is a list of
 * desired moves. `plan` then decides which copies to assign or move now.
 */
import { ClusterView, shardKey } from "../../../src/master/placement/view/cluster-view.js";
import {
  noLeaderStats,
  type LeaderStats,
} from "../../../src/master/placement/view/leader-stats.js";
import { DesiredMoves } from "../../../src/master/placement/assignment/moves.js";
import { nextDecisions, type Plan } from "../../../src/master/placement/assignment/plan.js";
import {
  feedOfState,
  type DesiredMove,
  type PlanResult,
} from "../../../src/master/placement/balancer/planner-port.js";
import { Planner } from "../../../src/master/placement/balancer/planner.js";
import type { Applied } from "../../../src/master/state/draft.js";
import type { Assignment } from "../../../src/master/state/commands/shard-assign.js";
import type { Command } from "../../../src/master/state/commands.js";
import { primaryOf } from "../../../src/common/model/model.js";
import { FakeReports } from "../placement/fake-reports.js";
import { planToEnd } from "../placement/random-clusters.js";
import { StateFixture } from "../state/state-fixture.js";

/** One applied decision: the assignment or move of one shard copy. */
export interface AllocationStep {
  readonly assignment: Assignment;
  /** The `plan` field of the `shard.assign` command, which the history of the shard shows. */
  readonly plan: string;
  readonly reason: string;
  /** Previous node of the copy. Empty if it was unassigned. */
  readonly from: string;
  /** Number of changes to nodes and settings before the decision. */
  readonly topologyNo: number;
}

interface CopyRef {
  /** Name of the index. */
  readonly name: string;
  readonly shard: number;
  /** Number of the copy within its shard. */
  readonly slot: number;
}

interface DriverOptions {
  /** If true, the driver throws if one of its own assignments or starts is rejected. */
  readonly isStrict?: boolean;
  /** Time that passes before each `planAndApply`. */
  readonly waitMs?: number;
}

export class AllocationDriver {
  readonly cluster: StateFixture;
  readonly view: ClusterView;
  readonly desiredMoves: DesiredMoves = new DesiredMoves();
  /** All applied decisions, oldest first. */
  readonly steps: AllocationStep[] = [];
  /** The allocator reads these only in a driver from {@link withReports}. */
  readonly reports: FakeReports = new FakeReports();
  nowMs = 1_000;
  readonly #options: DriverOptions;
  #statsOverrides: Partial<LeaderStats> = {};
  #balancerResultNo = 0;

  constructor(cluster: StateFixture, options: DriverOptions = {}) {
    this.#options = options;
    this.cluster = cluster;
    this.view = new ClusterView(cluster.state, this.nowMs);
  }

  /** Returns a strict driver of an empty cluster. It skips allocation delays and back-offs. */
  static withReports(): AllocationDriver {
    const driver = new AllocationDriver(new StateFixture(), { isStrict: true, waitMs: 10_000_000 });
    driver.setLeaderStats(driver.reports.statsOf(driver.cluster));
    return driver;
  }

  get leaderStats(): LeaderStats {
    return { ...noLeaderStats, ...this.#statsOverrides, nowMs: this.nowMs };
  }

  setLeaderStats(overrides: Partial<LeaderStats>): void {
    this.#statsOverrides = { ...this.#statsOverrides, ...overrides };
  }

  /** Applies a command to the state, and updates `view`, the allocator's index of the state. */
  apply(command: Command): Applied {
    const before = this.cluster.state;
    const applied = this.cluster.apply(command);
    const { state, changes } = applied;
    if (state !== before) this.view.apply({ before, after: state, changes }, this.nowMs);
    return applied;
  }

  /** Like {@link apply}, but throws if the command or one of its items is rejected. */
  ok(command: Command): void {
    const { result } = this.apply(command);
    const rejection = result.ok ? result.items.find((item) => !item.ok) : result;
    if (rejection !== undefined) throw new Error(`rejected: ${rejection.message}`);
  }

  #submit(command: Command): void {
    if (this.#options.isStrict === true) this.ok(command);
    else this.apply(command);
  }

  /** Sets the desired moves, as if the balancer had computed them. */
  setDesiredMoves(moves: readonly DesiredMove[]): void {
    this.#balancerResultNo += 1;
    const { topologyNo, indicesNo, state } = this.view;
    const result = {
      planNo: this.#balancerResultNo,
      version: state.version,
      isFinal: true,
      moves,
      strandedCount: 0,
      imbalanceBefore: 0,
      imbalanceAfter: 0,
    };
    // The second argument is the plan ID, in the form `p<leader epoch>-<number>`.
    this.desiredMoves.adopt(result, `p1-${String(this.#balancerResultNo)}`, {
      topologyNo,
      indicesNo,
    });
  }

  /** Runs the balancer (`Planner`) to completion, and adopts its result as the desired moves. */
  computeMoves(): PlanResult {
    const planner = new Planner();
    const { leaderStats, view } = this;
    planner.feed(feedOfState(view.state, 0));
    const readiness = view.dataNodes.map(({ nodeId }) => ({
      kind: "ready" as const,
      nodeId,
      isReady: leaderStats.isReady(nodeId),
    }));
    planner.feed(readiness);
    const result = planToEnd(planner, this.nowMs);
    this.setDesiredMoves(result.moves);
    return result;
  }

  /** Computes the next decisions without applying them. */
  plan(): Plan {
    return nextDecisions(this.view, {
      leaderStats: this.leaderStats,
      newId: () => this.cluster.freshId(),
      moves: this.desiredMoves,
    });
  }

  planAndApply(): readonly AllocationStep[] {
    this.nowMs += this.#options.waitMs ?? 0;
    return this.applyPlan(this.plan());
  }

  applyPlan({ batches }: Plan): readonly AllocationStep[] {
    const steps: AllocationStep[] = [];
    const { topologyNo } = this.view;
    for (const { reason, plan, assignments } of batches) {
      for (const assignment of assignments) {
        const { indexName, shard, slot } = assignment;
        const copies = this.view.place(`${indexName}/${String(shard)}`)?.shard.copies;
        const from = copies?.find((copy) => copy.slot === slot)?.nodeId ?? "";
        steps.push({ assignment, plan, reason, from, topologyNo });
      }
      const { epoch } = this.cluster;
      this.#submit({ kind: "shard.assign", epoch, reason, plan, origin: "planner", assignments });
    }
    this.steps.push(...steps);
    return steps;
  }

  /** Repeats {@link planAndApply} until nothing is left to decide. New copies stay initializing. */
  planAndApplyAll(): readonly AllocationStep[] {
    const all: AllocationStep[] = [];
    for (let round = 0; round < 1_000; round += 1) {
      const steps = this.planAndApply();
      all.push(...steps);
      const hasUncheckedWork = this.view.pending.hasReady || this.desiredMoves.hasMore;
      if (steps.length === 0 && !hasUncheckedWork) return all;
    }
    throw new Error("planning did not end within 1,000 rounds");
  }

  /** Returns the initializing copies of the shards whose primary is assigned. */
  recoveringCopies(): CopyRef[] {
    const refs: CopyRef[] = [];
    for (const index of this.view.state.indices.sortedValues()) {
      for (const shard of index.shards) {
        const { number, copies } = shard;
        const isPrimaryAssigned = primaryOf(shard)?.state !== "UNASSIGNED";
        for (const { state, slot } of copies) {
          if (state === "INITIALIZING" && isPrimaryAssigned)
            refs.push({ name: index.name, shard: number, slot });
        }
      }
    }
    return refs;
  }

  /** Starts an initializing copy. A copy that came from a peer adds to the disk usage. */
  completeRecovery({ name, shard, slot }: CopyRef): void {
    const copy = this.cluster.copy(name, slot, shard);
    this.#submit(this.cluster.startCommand(name, slot, shard));
    if (copy.state !== "INITIALIZING" || copy.source !== "peer") return;
    this.reports.addDiskUsage(copy.nodeId, this.reports.sizes.get(shardKey(name, shard)) ?? 0);
  }

  /** Returns the number of copies that it started. */
  completeRecoveries(): number {
    const copies = this.recoveringCopies();
    for (const copy of copies) this.completeRecovery(copy);
    return copies.length;
  }

  /** Alternates {@link settle} and {@link computeMoves} until no copy must move. */
  converge(): void {
    for (let round = 0; round < 200; round += 1) {
      this.nowMs += 1_000; // Lets the delay expire before copies of lost nodes are replaced.
      this.settle();
      const { moves } = this.computeMoves();
      if (this.planAndApplyAll().length > 0) continue;
      // Entries of the kind "place" may remain: they only propose a node for an unassigned copy.
      if (this.desiredMoves.isDone && moves.every((move) => move.kind === "place")) return;
    }
    throw new Error("plans do not converge");
  }

  /** Assigns copies and completes their recoveries until no further copy can be assigned. */
  settle(): void {
    for (let round = 0; round < 1_000; round += 1) {
      this.planAndApplyAll();
      if (this.completeRecoveries() === 0) return;
    }
    throw new Error("recoveries did not end within 1,000 rounds");
  }
}

/** Assigns and starts all copies that some node may take. Throws if an assignment is rejected. */
export function settleCopies(cluster: StateFixture): void {
  new AllocationDriver(cluster, { isStrict: true }).settle();
}
