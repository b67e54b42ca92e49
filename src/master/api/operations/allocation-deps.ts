/**
 * Dependencies of the gRPC service AllocationAdmin and of the HTTP API, and the cache of previewed
 * plans.
 */
import type { DrainProgress__Output as DrainProgress } from "../../../common/generated/quidditch/master/DrainProgress.js";
import type { ServerDeps } from "../deps.js";
import { drainProgressCaching, planKeptMs, plansKeptCountMax } from "../limits.js";
import type { Reader } from "../read-policy.js";
import { Cache } from "../../../common/base/cache.js";
import { type WriteDeps, Writer } from "./indices.js";
import { LeaderCalls, type LeaderLink } from "./leader-calls.js";
import type { WhatIfPlan } from "../../placement/explain/what-if-types.js";
import type { Clock } from "../../../common/base/clock.js";

export interface AllocationDeps extends WriteDeps {
  readonly leaderCalls: LeaderCalls;
  readonly plans: PlanCache;
  /** Recently computed progress of each node drain, which is not reused after an election. */
  readonly progress: Cache<DrainProgress>;
}

/** Adds the objects that the gRPC and HTTP servers share. */
export function withSharedCalls<Deps extends ServerDeps & { readonly reader: Reader }>(
  deps: Deps,
  link: LeaderLink,
): AllocationDeps & Deps {
  return {
    ...deps,
    writer: new Writer(deps),
    leaderCalls: new LeaderCalls(deps, link),
    plans: new PlanCache(deps.clock),
    progress: new Cache(deps.clock, drainProgressCaching),
  };
}

/**
 * Keeps the plans (previews of shard moves) that PlanAllocation has computed on this member, so
 * that ApplyPlan can find them by ID. Evicting a plan does little harm: it is probably outdated,
 * and can be computed again.
 */
export class PlanCache {
  readonly #clock: Clock;
  /** Oldest first. */
  readonly #entries = new Map<string, { readonly plan: WhatIfPlan; readonly untilMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  keep(plan: WhatIfPlan): void {
    this.#entries.delete(plan.id);
    this.#entries.set(plan.id, { plan, untilMs: this.#clock.monotonicMs() + planKeptMs });
    for (const id of this.#entries.keys()) {
      if (this.#entries.size <= plansKeptCountMax) return;
      this.#entries.delete(id);
    }
  }

  find(id: string): WhatIfPlan | undefined {
    const entry = this.#entries.get(id);
    if (entry === undefined || entry.untilMs > this.#clock.monotonicMs()) return entry?.plan;
    this.#entries.delete(id);
    return undefined;
  }
}
