import { describe, expect, it } from "vitest";
import { decideDelayed } from "../../../../../src/master/placement/rules/copy.js";
import {
  copyQuestion,
  setIntent,
  decisionText,
  type QuestionOptions,
} from "../../../../support/placement/rule-inputs.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";
import { failedItem, nodeOffline, nodeRegister } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

/** The primary on n1; the replica was on n2, which is gone. */
function lost(): StateFixture {
  const cluster = StateFixture.withNodes(3);
  createIndex(cluster, "logs", { numberOfReplicas: 1, delayedTimeoutMs: 5_000 });
  for (const [slot, nodeId] of ["n1", "n2"].entries()) {
    cluster.assign("logs", slot, nodeId);
    cluster.start("logs", slot);
  }
  cluster.ok(nodeOffline("n2"));
  return cluster;
}

const setting = "index.unassigned.node_left.delayed_timeout";

function waits(seconds: number): string {
  const text = `waiting ${String(seconds)} s for n2 to return [${setting}=5000ms]`;
  return `throttle delayed: ${text} (${setting}) @5000`;
}

function answer(cluster: StateFixture, asked: QuestionOptions): string {
  return decisionText(decideDelayed(copyQuestion(cluster, { slot: 1, ...asked })));
}

describe("delayed allocation", () => {
  it("makes a replica wait for its lost node until delayed_timeout has passed", () => {
    const cluster = lost();
    expect(answer(cluster, { leaderStats: { nowMs: 0 } })).toBe(waits(5));
    expect(answer(cluster, { leaderStats: { nowMs: 4_999 } })).toBe(waits(1));
    expect(answer(cluster, { leaderStats: { nowMs: 5_000 } })).toBe("yes");
  });

  it("ends when the lost node is back and has reported its copies", () => {
    const cluster = lost();
    cluster.ok(nodeRegister("n2"));
    expect(answer(cluster, { leaderStats: { isReady: () => false } })).toBe(waits(5));
    expect(answer(cluster, {})).toBe("yes");
  });

  it("lasts as long as the lost node is marked as restarting", () => {
    const cluster = lost();
    setIntent(cluster, "n2", "restart");
    const announced = "throttle delayed: waiting for n2 to restart, as announced by ops";
    expect(answer(cluster, { leaderStats: { nowMs: 4_999 } })).toBe(announced);
    expect(answer(cluster, { leaderStats: { nowMs: 1e9 } })).toBe(announced);
    const back = { nodeId: "n2", intent: "restart", onlyExpired: false, epoch: 0 } as const;
    cluster.ok({ kind: "node.intentClear", ...back });
    expect(answer(cluster, { leaderStats: { nowMs: 5_000 } })).toBe("yes");
  });

  it("is not prolonged if the lost node is being drained", () => {
    const cluster = lost();
    setIntent(cluster, "n2", "drain");
    expect(answer(cluster, { leaderStats: { nowMs: 5_000 } })).toBe("yes");
  });

  it("does not apply to primaries, new replicas or failed replicas", () => {
    const cluster = lost();
    expect(answer(cluster, { slot: 0 })).toBe("yes");
    createIndex(cluster, "new", { numberOfReplicas: 1 });
    expect(answer(cluster, { name: "new", slot: 1 })).toBe("yes");
    const allocationId = cluster.assign("logs", 1, "n3");
    const items = [failedItem(cluster.ref("logs"), allocationId)];
    cluster.ok({ kind: "shard.failed", epoch: 0, items });
    expect(answer(cluster, {})).toBe("yes");
    const alone = StateFixture.withNodes(1);
    createIndex(alone, "logs");
    alone.assign("logs", 0, "n1");
    alone.start("logs", 0);
    alone.ok(nodeOffline("n1"));
    expect(answer(alone, { slot: 0 })).toBe("yes");
  });
});
