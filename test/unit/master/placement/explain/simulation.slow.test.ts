/**
 * A simulated world is independent: it equals a real one after the same steps, and is invisible
 * from outside.
 */
import { describe, expect, it } from "vitest";
import { ClusterView } from "../../../../../src/master/placement/view/cluster-view.js";
import { Loads } from "../../../../../src/master/placement/view/loads.js";
import { noLeaderStats } from "../../../../../src/master/placement/view/leader-stats.js";
import { Simulation } from "../../../../../src/master/placement/explain/simulation.js";
import { adviseShard } from "../../../../support/placement/sync-queries.js";
import { stuckIndex, stuckCluster } from "../../../../support/placement/stuck-situations.js";
import { nodeRegister } from "../../../../support/state/commands.js";

/** All data that a view has about its nodes. */
function picture(view: ClusterView): unknown {
  const loads = new Loads(view, noLeaderStats);
  const nodes = view.dataNodes.map(({ nodeId }) => {
    const load = view.load(nodeId);
    return {
      nodeId,
      held: [...load.held].sort(),
      leaving: [...load.leaving].sort(),
      incoming: [...load.incoming].sort(),
      returning: [...load.returning].sort(),
      superseded: [...load.superseded].sort(),
      indices: [...load.indices].sort(),
      counts: [load.copies, load.primaries, load.outgoing, load.initialPrimaries],
      intents: view.intentsOf(nodeId),
      held2: loads.held(nodeId),
    };
  });
  return { nodes, relocations: view.relocations, recoveries: view.recoveries };
}

describe("a simulation of node and index changes", () => {
  it("computes the new load of each node without changing the real allocator's data", () => {
    let changed = 0;
    for (let seed = 1; seed <= 60; seed += 1) {
      const { view, leaderStats } = stuckCluster(seed);
      const before = JSON.stringify(picture(view));
      const simulation = new Simulation(view, leaderStats);
      simulation.apply(nodeRegister("x1"));
      simulation.apply({ kind: "node.unregister", nodeId: "n1" });
      simulation.apply({
        kind: "index.settings",
        name: stuckIndex,
        patch: { numberOfReplicas: 1 },
      });
      const { state } = simulation.view;
      expect(picture(simulation.view)).toEqual(picture(new ClusterView(state, 0)));
      expect(JSON.stringify(picture(view))).toBe(before);
      adviseShard(view, leaderStats, { indexName: stuckIndex, shard: 0 });
      expect(JSON.stringify(picture(view))).toBe(before);
      if (JSON.stringify(picture(simulation.view)) !== before) changed += 1;
    }
    expect(changed).toBe(60);
  });
});
