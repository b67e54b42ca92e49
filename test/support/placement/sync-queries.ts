/** Synchronous versions of the placement queries, which the leader runs in steps as generators. */
import { type Advice, adviseInSteps } from "../../../src/master/placement/explain/advice.js";
import {
  type ShardExplanation,
  type ShardQuery,
  explainShardInSteps,
  type UpcomingMoves,
} from "../../../src/master/placement/explain/explain.js";
import {
  type DrainProgress,
  checkDrainInSteps,
} from "../../../src/master/placement/explain/drain-progress.js";
import {
  type RestartAdvice,
  checkRestartInSteps,
} from "../../../src/master/placement/explain/safe-to-restart.js";
import type { ClusterView } from "../../../src/master/placement/view/cluster-view.js";
import type { LeaderStats } from "../../../src/master/placement/view/leader-stats.js";
import { sortedBy } from "../../../src/common/base/sorted.js";
import { runToEnd } from "../../../src/common/base/steps.js";

/** Explains a shard's allocation. Lists all nodes, sorted by ID. By default, no move is planned. */
export function explainShard(
  view: ClusterView,
  leaderStats: LeaderStats,
  query: ShardQuery,
  plan: UpcomingMoves = { upcoming: () => undefined },
): ShardExplanation | undefined {
  const options = { plan, nodesMax: Infinity };
  const explanation = runToEnd(explainShardInSteps(view, leaderStats, query, options));
  if (explanation === undefined) return undefined;
  const copies = explanation.copies.map((copy) => {
    return { ...copy, nodes: sortedBy(copy.nodes, ({ nodeId }) => nodeId) };
  });
  return { ...explanation, copies };
}

export function adviseShard(...args: Parameters<typeof adviseInSteps>): Advice | undefined {
  return runToEnd(adviseInSteps(...args));
}

export function drainProgress(...args: Parameters<typeof checkDrainInSteps>): DrainProgress {
  return runToEnd(checkDrainInSteps(...args));
}

export function safeToRestart(...args: Parameters<typeof checkRestartInSteps>): RestartAdvice {
  return runToEnd(checkRestartInSteps(...args));
}
