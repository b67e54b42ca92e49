import { describe, expect, it } from "vitest";
import { decideIndexSpread } from "../../../../../src/master/placement/rules/spread.js";
import {
  nodeQuestion,
  setIntent,
  registerCommand,
  decisionText,
} from "../../../../support/placement/rule-inputs.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";
import { nodeOffline } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

/** Four nodes and an index of six shards, with the given number on n1. */
function spread(onN1: number, replicas = 0): StateFixture {
  const cluster = StateFixture.withNodes(4);
  createIndex(cluster, "logs", {
    numberOfShards: 6,
    numberOfReplicas: replicas,
    tiering: { defaultTier: "hot", tierRules: {} },
  });
  for (let shard = 0; shard < onN1; shard += 1) cluster.assign("logs", 0, "n1", shard);
  return cluster;
}

function answer(cluster: StateFixture): string {
  return decisionText(decideIndexSpread(nodeQuestion(cluster, "n1", { shard: 5 })));
}

function over(here: number, share: number): string {
  const held = `n1 has ${String(here)} copies of index logs`;
  return `not_preferred index_spread: ${held}; an even spread would give it ${String(share)}`;
}

describe("the rule that spreads an index evenly over nodes", () => {
  it.each([
    ["accepts a node that holds less than an even share of the index", 1, 0, "yes"],
    ["avoids a node that already holds its share of the index (no replicas)", 2, 0, over(2, 2)],
    ["includes replicas in the average number of copies per node", 2, 1, "yes"],
    [
      "avoids a node that already holds its share of the index (one replica per shard)",
      3,
      1,
      over(3, 3),
    ],
  ])("%s", (_, onN1, replicas, expected) => {
    expect(answer(spread(onN1, replicas))).toBe(expected);
  });

  it("averages the copies per node only over nodes that the index can use", () => {
    const cluster = spread(2);
    cluster.ok(registerCommand("c1", { tier: "cold" }));
    expect(answer(cluster)).toBe(over(2, 2));
    cluster.ok(nodeOffline("n4"));
    setIntent(cluster, "n3", "drain");
    expect(answer(cluster)).toBe("yes");
  });

  it("has no effect if no node is eligible for the index", () => {
    const cluster = spread(3);
    for (const n of [1, 2, 3, 4]) setIntent(cluster, `n${String(n)}`, "drain");
    expect(answer(cluster)).toBe("yes");
  });

  it("counts copies that the same plan has already placed", () => {
    const cluster = spread(1);
    const planned = nodeQuestion(cluster, "n1", {
      shard: 5,
      planned: (loads) => {
        const placement = { nodeId: "n1", indexName: "logs", key: "logs/4" };
        loads.place({ ...placement, primary: true, empty: true });
      },
    });
    expect(decisionText(decideIndexSpread(planned))).toBe(over(2, 2));
  });
});
