/** Dependencies of AllocationAdmin and of the HTTP API, and the cache of previewed plans. */
import type { DrainProgress__Output as DrainProgress } from "../../net/protocol/gen/quidditch/master/DrainProgress.js";
import type { OutgoingSecurity } from "../../net/protocol/security.js";
import type { ServerDeps } from "../deps.js";
import { drainProgressCaching, planKeptMs, plansKeptCountMax } from "../limits.js";
import type { Reader } from "../read-policy.js";
import { Cache } from "../../base/cache.js";
import { type WriteDeps, Writer } from "./indices.js";
import { GrpcLeaderLink, LeaderCalls } from "./leader-calls.js";
import type { WhatIfPlan } from "../../placement/explain/what-if-types.js";
import type { Clock } from "../../base/clock.js";

export interface AllocationDeps extends WriteDeps {
  readonly leaderCalls: LeaderCalls;
  readonly plans: PlanCache;
  /** Progress of drains, by intent and epoch. */
  readonly progress: Cache<DrainProgress>;
}

/**
 * Adds the objects that the gRPC and HTTP servers share, such as the cache of plans. Without
 * `security`, calls to the leader use plain text.
 */
export function withSharedCalls<Deps extends ServerDeps & { readonly reader: Reader }>(
  deps: Deps,
  security: OutgoingSecurity | undefined,
): AllocationDeps & Deps {
  return {
    ...deps,
    writer: new Writer(deps),
    leaderCalls: new LeaderCalls(deps, new GrpcLeaderLink(deps.clock, security)),
    plans: new PlanCache(deps.clock),
    progress: new Cache(deps.clock, drainProgressCaching),
  };
}

/**
 * The last plans that this member has computed, by ID. An evicted plan is outdated anyway, and is
 * fast to compute again.
 */
export class PlanCache {
  readonly #clock: Clock;
  /** Oldest first. */
  readonly #kept = new Map<string, { readonly plan: WhatIfPlan; readonly untilMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  keep(plan: WhatIfPlan): void {
    this.#kept.delete(plan.id);
    this.#kept.set(plan.id, { plan, untilMs: this.#clock.monotonicMs() + planKeptMs });
    for (const id of this.#kept.keys()) {
      if (this.#kept.size <= plansKeptCountMax) return;
      this.#kept.delete(id);
    }
  }

  find(id: string): WhatIfPlan | undefined {
    const kept = this.#kept.get(id);
    if (kept === undefined || kept.untilMs > this.#clock.monotonicMs()) return kept?.plan;
    this.#kept.delete(id);
    return undefined;
  }
}
