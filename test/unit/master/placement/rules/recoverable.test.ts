import { describe, expect, it } from "vitest";
import { decideRecoverable } from "../../../../../src/master/placement/rules/copy.js";
import { copyQuestion, decisionText } from "../../../../support/placement/rule-inputs.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";
import { nodeOffline } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const inactive = "no primary_inactive: waiting for the primary to start";

describe("the rule that a shard copy needs a source for its data", () => {
  it("lets a lost primary be created empty only if it has never started", () => {
    const cluster = StateFixture.withNodes(2);
    createIndex(cluster, "logs");
    const answer = (): string => decisionText(decideRecoverable(copyQuestion(cluster)));
    expect(answer()).toBe("yes");
    cluster.assign("logs", 0, "n1");
    cluster.ok(nodeOffline("n1"));
    expect(answer()).toBe("yes");
    cluster.assign("logs", 0, "n2");
    cluster.start("logs", 0);
    expect(answer()).toBe("yes");
    cluster.ok(nodeOffline("n2"));
    expect(answer()).toBe(
      "no no_valid_copy: waiting for a node with an in-sync copy, last seen on n2",
    );
  });

  it("blocks a replica until its primary is active", () => {
    const cluster = StateFixture.withNodes(2);
    createIndex(cluster, "logs", { numberOfReplicas: 1 });
    const answer = (): string =>
      decisionText(decideRecoverable(copyQuestion(cluster, { slot: 1 })));
    expect(answer()).toBe(inactive);
    cluster.assign("logs", 0, "n1");
    expect(answer()).toBe(inactive);
    cluster.start("logs", 0);
    expect(answer()).toBe("yes");
    const move = { action: "relocate", slot: 0, nodeId: "n2", allocationId: "m1" } as const;
    cluster.ok(cluster.assignCommand("logs", move));
    expect(answer()).toBe("yes");
    cluster.ok(nodeOffline("n1"));
    expect(answer()).toBe(inactive);
  });

  it.each([1, 2])("places no replica in slot %i while a silent primary has a lost one", (slot) => {
    const cluster = StateFixture.withNodes(3);
    cluster.upgrade();
    cluster.startedIndex("logs", 1);
    cluster.ok({ kind: "index.settings", name: "logs", patch: { numberOfReplicas: 2 } });
    cluster.ok(nodeOffline("n2"));
    const verdictOf = (isSilent: boolean): string => {
      const leaderStats = { isSilentSince: () => isSilent };
      return decideRecoverable(copyQuestion(cluster, { slot, leaderStats })).verdict;
    };
    expect([verdictOf(true), verdictOf(false)]).toEqual(["no", "yes"]);
  });
});
