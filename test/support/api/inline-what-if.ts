/** Runs the what-if simulations of shard placement in the calling thread, not in a worker. */
import { ClusterView } from "../../../src/master/placement/view/cluster-view.js";
import { Planner } from "../../../src/master/placement/balancer/planner.js";
import { checkLosses } from "../../../src/master/placement/explain/loss-check.js";
import { planRebalance, planWhatIf } from "../../../src/master/placement/explain/what-if.js";
import type { WhatIfRunner } from "../../../src/master/api/deps.js";

const fixedNowMs = 0;

export const inlineWhatIf: WhatIfRunner = {
  plan: ({ state, leaderStats, hypothetical }) => {
    const view = new ClusterView(state, fixedNowMs);
    return Promise.resolve(planWhatIf(view, leaderStats, hypothetical, () => new Planner()));
  },
  losses: ({ state, leaderStats, history }) =>
    Promise.resolve(checkLosses(new ClusterView(state, fixedNowMs), leaderStats, history)),
  rebalance: ({ state, indexNames }) => Promise.resolve(planRebalance(state, indexNames)),
};
