import { describe, expect, it } from "vitest";
import { decideRebalanceActive } from "../../../../../src/master/placement/rules/copy.js";
import { copyQuestion, decisionText } from "../../../../support/placement/rule-inputs.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

describe("rebalancing", () => {
  it("moves a shard only while all of its copies are active", () => {
    const cluster = StateFixture.withNodes(3);
    createIndex(cluster, "logs", { numberOfReplicas: 1 });
    const answer = (): string => decisionText(decideRebalanceActive(copyQuestion(cluster)));
    const no = (what: string): string => `no shard_not_active: the ${what}`;
    expect(answer()).toBe(no("primary in slot 0 of logs[0] is unassigned"));
    cluster.assign("logs", 0, "n1");
    expect(answer()).toBe(no("primary in slot 0 of logs[0] is not started yet"));
    cluster.start("logs", 0);
    expect(answer()).toBe(no("replica in slot 1 of logs[0] is unassigned"));
    cluster.assign("logs", 1, "n2");
    expect(answer()).toBe(no("replica in slot 1 of logs[0] is not started yet"));
    cluster.start("logs", 1);
    expect(answer()).toBe("yes");
    const move = { action: "relocate", slot: 1, nodeId: "n3", allocationId: "m1" } as const;
    cluster.ok(cluster.assignCommand("logs", move));
    expect(answer()).toBe("yes");
  });
});
