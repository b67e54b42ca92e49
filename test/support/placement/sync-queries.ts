/** Synchronous versions of the placement queries that a leader runs in steps. */
import { type Advice, adviseInSteps } from "../../../src/placement/explain/advice.js";
import {
  type ShardExplanation,
  type ShardQuery,
  explainShardInSteps,
  type UpcomingMoves,
} from "../../../src/placement/explain/explain.js";
import {
  type DrainProgress,
  checkDrainInSteps,
} from "../../../src/placement/explain/drain-progress.js";
import {
  type RestartAdvice,
  checkRestartInSteps,
} from "../../../src/placement/explain/safe-to-restart.js";
import type { ClusterView } from "../../../src/placement/view/cluster-view.js";
import type { LeaderStats } from "../../../src/placement/view/leader-stats.js";
import { sortedBy } from "../../../src/base/sorted.js";

/** See {@link explainShardInSteps}. Includes all nodes, sorted by ID. */
export function explainShard(
  view: ClusterView,
  leaderStats: LeaderStats,
  query: ShardQuery,
  plan: UpcomingMoves = { upcoming: () => undefined },
): ShardExplanation | undefined {
  const telling = { plan, nodesMax: Infinity };
  const explanation = lastOf(explainShardInSteps(view, leaderStats, query, telling));
  const copies = explanation?.copies.map((copy) => {
    return { ...copy, nodes: sortedBy(copy.nodes, ({ nodeId }) => nodeId) };
  });
  return explanation && { ...explanation, copies: copies ?? [] };
}

/** See {@link adviseInSteps}. */
export function adviseShard(...asked: Parameters<typeof adviseInSteps>): Advice | undefined {
  return lastOf(adviseInSteps(...asked));
}

/** See {@link checkDrainInSteps}. */
export function drainProgress(...asked: Parameters<typeof checkDrainInSteps>): DrainProgress {
  return lastOf(checkDrainInSteps(...asked));
}

/** See {@link checkRestartInSteps}. */
export function safeToRestart(...asked: Parameters<typeof checkRestartInSteps>): RestartAdvice {
  return lastOf(checkRestartInSteps(...asked));
}

function lastOf<T>(steps: Generator<unknown, T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}
