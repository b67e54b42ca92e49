/**
 * Requests and caches the dashboard data that only the leader has, so that every master can show
 * it: members, data nodes, sizes of shards, recoveries, and intents (plans of operators for a data
 * node, such as a drain). Without a leader, the last data stays available.
 */
import { Cache } from "../../../common/base/cache.js";
import type { Clock } from "../../../common/base/clock.js";
import { MasterError } from "../../../common/base/errors.js";
import type { MembersView } from "../../cluster/member.js";
import type { LeaderView, Subscription } from "../../cluster/control-plane.js";
import type { ListRecoveriesResponse__Output } from "../../../common/generated/quidditch/master/ListRecoveriesResponse.js";
import type { NodeIntentStatus__Output } from "../../../common/generated/quidditch/master/NodeIntentStatus.js";
import { type CallContext, readerContext } from "../call-context.js";
import {
  type KnownStats,
  listNodes,
  type NodeStatsById,
  type ShardStatsByIndex,
} from "../rest/stats.js";
import type { HttpDeps } from "../rest/route.js";
import type { ExplainShardResponse__Output } from "../../../common/generated/quidditch/master/ExplainShardResponse.js";
import type { NodeReports } from "./data-nodes.js";
import {
  figuresAgeMsMax,
  nodesExplainedMax,
  overviewLeaderWaitMs,
  statsTtlMs,
  leaderBudgetMs,
  movesListedMax,
  leaderLoadPercentMax,
} from "./limits.js";
import type { IndexPlans } from "./responses.js";
import { toIndexPlan } from "./streams.js";

/** A value from the leader, and the wall clock time at which this master received it. */
export interface Reported<T> {
  readonly value: T;
  readonly atMs: number;
}

class LeaderValue<T> {
  readonly #clock: Clock;
  readonly #load: (signal: AbortSignal) => Promise<T>;
  readonly #cache: Cache<Reported<T>>;

  constructor(clock: Clock, load: (signal: AbortSignal) => Promise<T>) {
    this.#clock = clock;
    this.#load = load;
    this.#cache = new Cache(clock, {
      ttlMs: statsTtlMs,
      loadPercentMax: leaderLoadPercentMax,
    });
  }

  get last(): Reported<T> | undefined {
    return this.#cache.last("");
  }

  /** Returns the last value instead of rejecting if the call to the leader fails. */
  async latest(signal: AbortSignal): Promise<Reported<T> | undefined> {
    if (signal.aborted) return this.last;
    const load = async (): Promise<Reported<T>> => ({
      value: await this.#load(signal),
      atMs: this.#clock.wallMs(),
    });
    return this.#cache.get("", load).catch(() => this.last);
  }
}

export class DashboardStats {
  readonly members: LeaderValue<MembersView | undefined>;
  readonly nodes: LeaderValue<NodeStatsById>;
  readonly intents: LeaderValue<readonly NodeIntentStatus__Output[]>;
  readonly recoveries: LeaderValue<ListRecoveriesResponse__Output>;
  readonly #shards: LeaderValue<ShardStatsByIndex>;
  readonly #deps: HttpDeps;
  readonly #subscription: Subscription;
  /**
   * Aborted when the leader changes, and stays aborted while there is no leader or after the
   * cluster has moved between Raft and Kubernetes. Requests then get the last value.
   */
  #leaderAborter = new AbortController();

  constructor(deps: HttpDeps) {
    this.#deps = deps;
    const { clock } = deps;
    this.members = new LeaderValue(clock, async (signal) => {
      const deadlineMs = clock.monotonicMs() + leaderBudgetMs;
      return deps.memberAdmin?.members({ deadlineMs, signal });
    });
    this.nodes = new LeaderValue(clock, (signal) =>
      listNodes(deps, this.#context(signal), { withStopped: true }),
    );
    this.intents = new LeaderValue(clock, async (signal) => {
      const context = this.#context(signal);
      return (await deps.api.call("ListNodeIntents", {}, context)).intents;
    });
    this.recoveries = new LeaderValue(clock, (signal) => {
      const request = { page_size: movesListedMax };
      return deps.api.call("ListRecoveries", request, this.#context(signal));
    });
    this.#shards = new LeaderValue(clock, (signal) => deps.stats.shards(this.#context(signal)));
    this.#subscription = deps.controlPlane.onLeaderChange((leader) => {
      this.#onLeaderChange(leader);
    });
    this.#onLeaderChange(deps.controlPlane.leader());
  }

  /** Without a leader, returns the last value immediately. */
  of<T>(value: LeaderValue<T>): Promise<Reported<T> | undefined> {
    return value.latest(this.#leaderAborter.signal);
  }

  async nodeReports(): Promise<NodeReports> {
    const [nodes, intents] = await Promise.all([this.soon(this.nodes), this.soon(this.intents)]);
    return { nodes: nodes?.value ?? new Map(), intents: intents?.value ?? [] };
  }

  async shardStats(): Promise<KnownStats> {
    const shards = await this.soon(this.#shards);
    return { stats: shards?.value ?? new Map(), nowMs: this.#deps.clock.wallMs() };
  }

  /** Returns the leader's explanation, or the reason why there is none. */
  explain(indexName: string, shard: number): Promise<ExplainShardResponse__Output | string> {
    const request = { index_name: indexName, shard_id: shard, nodes_max: nodesExplainedMax };
    return this.#orReason((context) => this.#deps.api.call("ExplainShard", request, context));
  }

  async plans(indices: string[]): Promise<Omit<IndexPlans, "nowMs">> {
    // An empty list would select all indices.
    if (indices.length === 0) return { plans: [], problem: "" };
    const response = await this.#orReason((context) =>
      this.#deps.api.call("ExplainLifecycle", { indices }, context),
    );
    if (typeof response === "string") return { plans: [], problem: response };
    return { plans: response.indices.map(toIndexPlan), problem: "" };
  }

  async #orReason<T>(call: (context: CallContext) => Promise<T>): Promise<T | string> {
    const { signal } = this.#leaderAborter;
    if (signal.aborted) return "there is no leader";
    try {
      return await call(this.#context(signal));
    } catch (thrown) {
      if (thrown instanceof MasterError) return thrown.message;
      throw thrown;
    }
  }

  close(): void {
    this.#subscription.close();
    this.#leaderAborter.abort();
  }

  /** Like {@link of}, but does not wait long if there is a value that is not old. */
  soon<T>(value: LeaderValue<T>): Promise<Reported<T> | undefined> {
    const { clock } = this.#deps;
    const { last } = value;
    const isUsable = last !== undefined && clock.wallMs() - last.atMs <= figuresAgeMsMax;
    return isUsable ? orLastIfLate(clock, this.of(value), last) : this.of(value);
  }

  #onLeaderChange({ nodeId, movedTo }: LeaderView): void {
    this.#leaderAborter.abort();
    this.#leaderAborter = new AbortController();
    if (nodeId === "" || movedTo !== undefined) this.#leaderAborter.abort();
  }

  /** The routes have already authorized the viewer. */
  #context(signal: AbortSignal): CallContext {
    return readerContext("dashboard", signal, this.#deps.clock.monotonicMs() + leaderBudgetMs);
  }
}

/**
 * Returns `last` if `pending` takes longer than `overviewLeaderWaitMs`. The late value then appears
 * in the next response.
 */
export function orLastIfLate<T>(clock: Clock, pending: Promise<T>, last: T): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = clock.after(overviewLeaderWaitMs, () => {
      resolve(last);
    });
    pending.then(resolve, reject).finally(() => {
      timer.cancel();
    });
  });
}
