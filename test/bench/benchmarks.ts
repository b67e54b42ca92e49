/** All benchmarks, by the name that `npm run bench` takes. */
import { benchRead, benchWrite, type Run } from "./compare.js";
import { benchDocuments } from "./documents/documents.js";
import { benchFailover } from "./failover.js";
import { benchGrowth } from "./growth.js";
import { benchHandOver } from "./hand-over.js";
import { benchIdle } from "./idle.js";
import { benchKubernetes } from "./kubernetes.js";
import { benchLifecycle } from "./lifecycle.js";
import { benchNeighbours } from "./neighbours/neighbours.js";
import { benchNodeMemory } from "./node-memory.js";
import { benchOrders } from "./orders.js";
import { benchOverload } from "./overload.js";
import { benchPlan } from "./plan.js";
import { benchPromotion } from "./promotion/promotion.js";
import { benchReady } from "./ready/ready.js";
import type { Part } from "./report.js";
import { benchScale } from "./scale.js";
import { benchSearchReads } from "./search-reads.js";
import { benchSilentLeader } from "./silent-leader.js";
import { benchStalls } from "./stalls/stalls.js";
import { benchSurfaces } from "./surfaces/surfaces.js";
import { benchTls } from "./tls.js";
import { benchWork } from "./work/work.js";

export interface Benchmark {
  readonly run: (run: Run) => Promise<Part>;
  readonly defaultRounds: number;
  /** True if a missed bar fails a run of this benchmark alone. Such bars need no peer. */
  readonly failsBelowBars?: boolean;
  /**
   * Set if the benchmark can compare two builds: the factor for its number of turns in `all`. It is
   * 1 for the benchmarks whose ratios vary least.
   */
  readonly turnsFactor?: number;
}

export const benchmarks: ReadonlyMap<string, Benchmark> = new Map([
  ["write", { run: benchWrite, defaultRounds: 4, turnsFactor: 3 }],
  ["read", { run: benchRead, defaultRounds: 5, turnsFactor: 1 }],
  ["search", { run: benchSearchReads, defaultRounds: 5, turnsFactor: 1 }],
  ["ready", { run: benchReady, defaultRounds: 3, turnsFactor: 3 }],
  ["orders", { run: benchOrders, defaultRounds: 1, turnsFactor: 3 }],
  ["failover", { run: benchFailover, defaultRounds: 10, turnsFactor: 3 }],
  ["silent-leader", { run: benchSilentLeader, defaultRounds: 15 }],
  ["overload", { run: benchOverload, defaultRounds: 20 }],
  ["promotion", { run: benchPromotion, defaultRounds: 5 }],
  ["documents", { run: benchDocuments, defaultRounds: 5 }],
  ["neighbours", { run: benchNeighbours, defaultRounds: 3, failsBelowBars: true }],
  ["lifecycle", { run: benchLifecycle, defaultRounds: 24 }],
  ["hand-over", { run: benchHandOver, defaultRounds: 10 }],
  ["node-memory", { run: benchNodeMemory, defaultRounds: 1 }],
  ["growth", { run: benchGrowth, defaultRounds: 1 }],
  ["kubernetes", { run: benchKubernetes, defaultRounds: 5 }],
  ["tls", { run: benchTls, defaultRounds: 5 }],
  ["scale", { run: benchScale, defaultRounds: 1, failsBelowBars: true, turnsFactor: 1 }],
  ["surfaces", { run: benchSurfaces, defaultRounds: 6 }],
  ["idle", { run: benchIdle, defaultRounds: 5 }],
  ["work", { run: benchWork, defaultRounds: 1, failsBelowBars: true }],
  ["stalls", { run: benchStalls, defaultRounds: 1, failsBelowBars: true }],
  ["plan", { run: benchPlan, defaultRounds: 1, failsBelowBars: true }],
]);
