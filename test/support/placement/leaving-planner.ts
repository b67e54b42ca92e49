/**
 * A fake planner for tests of allocation dry runs. It moves a shard copy only if the rules
 * forbid its current node. The target is the permitted node with the fewest copies.
 */
import { bestOf } from "../../../src/placement/assignment/placement.js";
import { ClusterView } from "../../../src/placement/view/cluster-view.js";
import { decideRemain } from "../../../src/placement/rules/decider.js";
import { noLeaderStats } from "../../../src/placement/view/leader-stats.js";
import { Loads } from "../../../src/placement/view/loads.js";
import type {
  DesiredMove,
  FeedItem,
  PlanResult,
} from "../../../src/placement/balancer/planner-port.js";
import type { MovePlanner } from "../../../src/placement/explain/what-if-types.js";
import { type ClusterState, initialState } from "../../../src/state/model/model.js";

/** `feed` updates the planner's own cluster state. `begin` computes the whole plan at once. */
export function leavingPlanner(): MovePlanner {
  let state = initialState();
  let moves: DesiredMove[] = [];
  return {
    feed(items: readonly FeedItem[]): void {
      for (const item of items) state = applyItem(state, item);
    },
    begin(): void {
      moves = requiredMoves(state);
    },
    step: () => "done",
    result: (): PlanResult => ({
      planNo: 1,
      version: state.version,
      isFinal: true,
      moves,
      strandedCount: 0,
      imbalanceBefore: moves.length,
      imbalanceAfter: 0,
    }),
  };
}

function applyItem(state: ClusterState, item: FeedItem): ClusterState {
  switch (item.kind) {
    case "version":
      return { ...state, version: item.version };
    case "settings":
      return { ...state, settings: item.settings };
    case "node": {
      const { nodeId, node } = item;
      const nodes = node === undefined ? state.nodes.delete(nodeId) : state.nodes.set(nodeId, node);
      return { ...state, nodes };
    }
    case "intent": {
      const { key, intent } = item;
      if (intent === undefined) return state;
      return { ...state, intents: state.intents.set(key, intent) };
    }
    case "index":
      return { ...state, indices: state.indices.set(item.index.name, item.index) };
    default:
      return state;
  }
}

function requiredMoves(state: ClusterState): DesiredMove[] {
  const view = new ClusterView(state, 0);
  const leaderStats = noLeaderStats;
  const loads = new Loads(view, leaderStats);
  const moves: DesiredMove[] = [];
  for (const index of state.indices.sortedValues()) {
    for (const shard of index.shards) {
      for (const copy of shard.copies) {
        const node = state.nodes.get(copy.nodeId);
        if (copy.state !== "STARTED" || node === undefined) continue;
        const key = `${index.name}/${String(shard.number)}`;
        const ruleInput = { view, loads, leaderStats, key, index, shard, copy };
        if (decideRemain({ ...ruleInput, node }).verdict !== "no") continue;
        const target = bestOf(ruleInput);
        if (target.kind !== "place") continue;
        moves.push({
          indexName: index.name,
          shard: shard.number,
          slot: copy.slot,
          fromNode: copy.nodeId,
          toNode: target.node.nodeId,
          kind: "relocate",
          cause: "must_leave",
        });
      }
    }
  }
  return moves;
}
