/**
 * A new leader scans the state before it acts. A scan in portions gives the same result as a single
 * scan.
 */
import { describe, expect, it } from "vitest";

import { ClusterView } from "../../../../src/master/placement/view/cluster-view.js";
import { createRandom } from "../../../../src/common/base/random.js";
import { limits } from "../../../../src/master/leader/limits.js";
import {
  InitialScan,
  type ScannedState,
} from "../../../../src/master/leader/allocation/initial-scan.js";
import { PlannedCluster } from "../../../support/placement/planned-cluster.js";

function clusterOf(shardsCount: number): PlannedCluster {
  const cluster = new PlannedCluster();
  cluster.addNodes(5);
  for (let i = 0; i < shardsCount / 100; i += 1) cluster.addIndex(`index-${String(i)}`, 100);
  cluster.placeAll(createRandom(1));
  return cluster;
}

function takeAll(taking: InitialScan): {
  readonly scanned: ScannedState;
  readonly portionsCount: number;
} {
  for (let portionsCount = 1; ; portionsCount += 1) {
    const scanned = taking.scanSome();
    if (scanned !== undefined) return { scanned, portionsCount };
  }
}

describe("a new leader's first scan of the cluster state", () => {
  it("finishes in one event loop iteration for a small cluster", () => {
    const { portionsCount } = takeAll(new InitialScan(clusterOf(300).state, 0));
    expect(portionsCount).toBe(1);
  });

  it("gives the same result when a large cluster is scanned in batches", () => {
    const shardsCount = 4 * limits.scannedShardsPerIterationCountMax;
    const cluster = clusterOf(shardsCount);
    cluster.loseNode("n002");
    const { state } = cluster;
    const { scanned, portionsCount } = takeAll(new InitialScan(state, 7));
    expect(portionsCount).toBeGreaterThan(3);
    const whole = new ClusterView(state, 7);
    expect(scanned.view.state).toBe(state);
    expect(scanned.view.unassigned).toEqual(whole.unassigned);
    expect(scanned.view.unassigned.size).toBeGreaterThan(0);
    for (const nodeId of state.nodes.keys()) {
      expect(scanned.view.load(nodeId)).toEqual(whole.load(nodeId));
    }
  });

  it("lists initializing shard copies as possibly requested by the previous leader", () => {
    const cluster = clusterOf(100);
    cluster.addIndex("new", 3);
    cluster.initializePrimaries();
    const ids = [...cluster.indices.values()].flatMap(({ shards }) =>
      shards.flatMap(({ copies }) =>
        copies.filter(({ state }) => state === "INITIALIZING").map((copy) => copy.allocationId),
      ),
    );
    const { scanned } = takeAll(new InitialScan(cluster.state, 0));
    expect([...scanned.maybeRequested].sort()).toEqual(ids.sort());
  });
});
