import { describe, expect, it } from "vitest";
import { decideConcurrentRebalance } from "../../../../../src/master/placement/rules/throttle.js";
import {
  copyQuestion,
  configure,
  decisionText,
} from "../../../../support/placement/rule-inputs.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const setting = "cluster.routing.allocation.cluster_concurrent_rebalance";

/** Four started shards, with the given numbers already moving and moved by the plan. */
function answer(moving: number, planned: number, value?: string): string {
  const cluster = StateFixture.withNodes(2);
  createIndex(cluster, "logs", { numberOfShards: 4 });
  if (value !== undefined) configure(cluster, { [setting]: value });
  for (let shard = 0; shard < 4; shard += 1) {
    cluster.assign("logs", 0, "n1", shard);
    cluster.start("logs", 0, shard);
    if (shard >= moving) continue;
    const allocationId = cluster.freshId();
    const move = { action: "relocate", slot: 0, nodeId: "n2", allocationId } as const;
    cluster.ok(cluster.assignCommand("logs", move, shard));
  }
  const question = copyQuestion(cluster, {
    shard: 3,
    planned: (loads) => {
      for (let i = 0; i < planned; i += 1) {
        const key = `logs/${String(moving + i)}`;
        loads.leave({ nodeId: "n1", indexName: "logs", key, primary: true });
      }
    },
  });
  return decisionText(decideConcurrentRebalance(question));
}

function later(count: number, value: string): string {
  const what = `the cluster is already moving ${String(count)} copies`;
  return `throttle throttled: ${what} [${setting}=${value}] (${setting})`;
}

describe("the limit on concurrent rebalancing moves", () => {
  it.each([
    ["allows a move if none is running", 0, 0, undefined, "yes"],
    ["allows a second move by default", 1, 0, undefined, "yes"],
    ["throttles a third move by default", 2, 0, undefined, later(2, "2")],
    ["counts planned moves as well as running ones", 1, 1, undefined, later(2, "2")],
    ["throttles a move if the limit is already exceeded", 3, 0, "1", later(3, "1")],
    ["throttles every move if the limit is 0", 0, 0, "0", later(0, "0")],
    ["allows any number of moves if the limit is -1", 3, 0, "-1", "yes"],
  ])("%s", (...[, moving, planned, value, expected]) => {
    expect(answer(moving, planned, value)).toBe(expected);
  });
});
