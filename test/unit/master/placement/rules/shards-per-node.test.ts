import { describe, expect, it } from "vitest";
import {
  decideShardsPerNode,
  decideShardsPerNodeRemain,
} from "../../../../../src/master/placement/rules/capacity.js";
import {
  nodeQuestion,
  configure,
  decisionText,
} from "../../../../support/placement/rule-inputs.js";
import { createIndex, createIndexOn } from "../../../../support/data-nodes/report-builders.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const ofCluster = "cluster.routing.allocation.total_shards_per_node";
const ofIndex = "index.routing.allocation.total_shards_per_node";

/** On n1 two shards of `logs`, which has three, and one of `other`. */
function cluster(indexMost = "-1", clusterMost = "-1"): StateFixture {
  const made = StateFixture.withNodes(2);
  configure(made, { [ofCluster]: clusterMost });
  createIndex(made, "logs", { numberOfShards: 3, custom: { [ofIndex]: indexMost } });
  for (const shard of [0, 1]) {
    made.assign("logs", 0, "n1", shard);
    made.start("logs", 0, shard);
  }
  createIndexOn(made, "other", "n1");
  return made;
}

function comes(made: StateFixture): string {
  return decisionText(decideShardsPerNode(nodeQuestion(made, "n1", { shard: 2 })));
}

function stays(made: StateFixture): string {
  return decisionText(decideShardsPerNodeRemain(nodeQuestion(made, "n1", { shard: 0 })));
}

function no(count: number, of: string, setting: string, most: string): string {
  const maximum = count > Number(most) ? "more than the maximum" : "the maximum";
  const what = `n1 holds ${String(count)} shards${of}, ${maximum}`;
  return `no total_shards_per_node: ${what} [${setting}=${most}] (${setting})`;
}

describe("total_shards_per_node", () => {
  it.each([
    ["treats -1 as no limit", "-1", "-1", "yes", "yes"],
    ["treats 0 as no limit", "0", "0", "yes", "yes"],
    ["accepts a node just below the index and cluster limits", "3", "4", "yes", "yes"],
    [
      "rejects new copies on a node that has reached the index-level setting",
      "2",
      "-1",
      no(2, " of index logs", ofIndex, "2"),
      "yes",
    ],
    [
      "rejects new copies on a node that has reached the cluster-level setting",
      "-1",
      "3",
      no(3, "", ofCluster, "3"),
      "yes",
    ],
    [
      "evicts copies from a node that exceeds the index-level setting",
      "1",
      "-1",
      no(2, " of index logs", ofIndex, "1"),
      no(2, " of index logs", ofIndex, "1"),
    ],
    [
      "evicts copies from a node that exceeds the cluster-level setting",
      "-1",
      "2",
      no(3, "", ofCluster, "2"),
      no(3, "", ofCluster, "2"),
    ],
  ])("%s", (...[, indexMost, clusterMost, come, stay]) => {
    const made = cluster(indexMost, clusterMost);
    expect(comes(made)).toBe(come);
    expect(stays(made)).toBe(stay);
  });

  it("evicts no further copy if a move in progress will bring the node within the limit", () => {
    const made = cluster("1", "2");
    expect(stays(made)).toMatch(/^no total_shards_per_node/);
    const move = { action: "relocate", slot: 0, nodeId: "n2", allocationId: "m1" } as const;
    made.ok(made.assignCommand("logs", move, 1));
    expect(stays(made)).toBe("yes");
    expect(comes(made)).toBe(no(3, "", ofCluster, "2"));
    configure(made, { [ofCluster]: null });
    expect(comes(made)).toBe(no(2, " of index logs", ofIndex, "1"));
  });

  it("counts copies that the same plan has already placed", () => {
    const made = cluster("3");
    const question = nodeQuestion(made, "n1", {
      shard: 2,
      planned: (loads) => {
        const placement = { nodeId: "n1", indexName: "logs", key: "logs/9" };
        loads.place({ ...placement, primary: true, empty: true });
      },
    });
    expect(decisionText(decideShardsPerNode(question))).toBe(no(3, " of index logs", ofIndex, "3"));
  });
});
