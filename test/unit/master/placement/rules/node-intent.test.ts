import { describe, expect, it } from "vitest";
import {
  decideNodeIntent,
  decideNodeIntentRemain,
} from "../../../../../src/master/placement/rules/node-state.js";
import type { NodeIntentKind } from "../../../../../src/common/model/model.js";
import {
  nodeQuestion,
  setIntent,
  decisionText,
} from "../../../../support/placement/rule-inputs.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";
import { nodeOffline } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

/** The primary of `logs` on n1, its replica on n2; n3 and n4 are empty. */
function started(): StateFixture {
  const cluster = StateFixture.withNodes(4);
  createIndex(cluster, "logs", { numberOfReplicas: 1 });
  for (const [slot, nodeId] of ["n1", "n2"].entries()) {
    cluster.assign("logs", slot, nodeId);
    cluster.start("logs", slot);
  }
  createIndex(cluster, "other");
  return cluster;
}

const by = " (requested by ops: kernel)";
const words: Readonly<Record<NodeIntentKind, string>> = {
  drain: `no node_drain: n1 is being drained${by}`,
  exclude: `no node_exclude: n1 is excluded from new copies${by}`,
  restart: `no node_restart: n1 is about to restart${by}`,
  replace: `no node_replace: n1 is being replaced by n4${by}`,
};

describe("placement during node maintenance", () => {
  it.each([
    ["a draining node may neither get nor keep copies", "drain", words.drain, words.drain],
    ["a cordoned node keeps its copies but gets no more", "exclude", words.exclude, "yes"],
    ["a restarting node keeps its copies but gets no more", "restart", words.restart, "yes"],
    [
      "a node that is being replaced may neither get nor keep copies",
      "replace",
      words.replace,
      words.replace,
    ],
  ] as const)("%s", (_, kind, comes, stays) => {
    const cluster = started();
    const isReplaced = kind === "replace";
    setIntent(cluster, "n1", kind, isReplaced ? { replacementId: "n4" } : {});
    const other = { name: "other" };
    expect(decisionText(decideNodeIntent(nodeQuestion(cluster, "n1", other)))).toBe(comes);
    expect(decisionText(decideNodeIntent(nodeQuestion(cluster, "n3", other)))).toBe("yes");
    expect(decisionText(decideNodeIntentRemain(nodeQuestion(cluster, "n1")))).toBe(stays);
    expect(decisionText(decideNodeIntentRemain(nodeQuestion(cluster, "n2", { slot: 1 })))).toBe(
      "yes",
    );
  });

  it("a node that is not under maintenance may get and keep copies", () => {
    const cluster = started();
    expect(decisionText(decideNodeIntent(nodeQuestion(cluster, "n3")))).toBe("yes");
    expect(decisionText(decideNodeIntentRemain(nodeQuestion(cluster, "n1")))).toBe("yes");
  });

  it("the message for a draining node omits the operator's reason if none was given", () => {
    const cluster = started();
    setIntent(cluster, "n3", "drain", { reason: "" });
    const text = "no node_drain: n3 is being drained (requested by ops)";
    expect(decisionText(decideNodeIntent(nodeQuestion(cluster, "n3")))).toBe(text);
  });

  it("a restarting node gets back its own copies and no others", () => {
    const cluster = started();
    setIntent(cluster, "n2", "restart");
    cluster.ok(nodeOffline("n2"));
    expect(decisionText(decideNodeIntent(nodeQuestion(cluster, "n2", { slot: 1 })))).toBe("yes");
    expect(decideNodeIntent(nodeQuestion(cluster, "n2", { name: "other" })).code).toBe(
      "node_restart",
    );
  });

  it("a copy is not assigned back to a node that went offline during a drain", () => {
    const cluster = started();
    setIntent(cluster, "n2", "drain");
    cluster.ok(nodeOffline("n2"));
    expect(decideNodeIntent(nodeQuestion(cluster, "n2", { slot: 1 })).code).toBe("node_drain");
  });

  it("shards on a node that is being replaced may move only to the replacement node", () => {
    const cluster = started();
    setIntent(cluster, "n1", "replace", { replacementId: "n4" });
    expect(decisionText(decideNodeIntent(nodeQuestion(cluster, "n4")))).toBe("yes");
    const elsewhere = `no node_replace: copies of n1 may only go to n4${by}`;
    expect(decisionText(decideNodeIntent(nodeQuestion(cluster, "n3")))).toBe(elsewhere);
  });

  it("a replacement node accepts only the old node's shards until the old node is empty", () => {
    const cluster = started();
    setIntent(cluster, "n1", "replace", { replacementId: "n4" });
    const reserved = `no node_replace: n4 takes only copies of n1 until n1 is empty${by}`;
    expect(decisionText(decideNodeIntent(nodeQuestion(cluster, "n4", { name: "other" })))).toBe(
      reserved,
    );
    expect(decisionText(decideNodeIntent(nodeQuestion(cluster, "n4", { slot: 1 })))).toBe(reserved);
    const move = { action: "relocate", slot: 0, nodeId: "n4", allocationId: "m1" } as const;
    cluster.ok(cluster.assignCommand("logs", move));
    expect(decisionText(decideNodeIntent(nodeQuestion(cluster, "n4", { name: "other" })))).toBe(
      reserved,
    );
    cluster.start("logs", 2);
    expect(decisionText(decideNodeIntent(nodeQuestion(cluster, "n4", { name: "other" })))).toBe(
      "yes",
    );
  });

  it("if a node fails while being replaced, its shards need not go to the replacement node", () => {
    const cluster = started();
    setIntent(cluster, "n2", "replace", { replacementId: "n4" });
    cluster.ok(nodeOffline("n2"));
    expect(decideNodeIntent(nodeQuestion(cluster, "n4", { name: "other" })).code).toBe(
      "node_replace",
    );
    expect(decisionText(decideNodeIntent(nodeQuestion(cluster, "n4", { slot: 1 })))).toBe("yes");
    expect(decisionText(decideNodeIntent(nodeQuestion(cluster, "n3", { slot: 1 })))).toBe("yes");
  });

  it("a node that replaces two nodes takes the copies of both", () => {
    const cluster = started();
    setIntent(cluster, "n1", "replace", { replacementId: "n4" });
    setIntent(cluster, "n2", "replace", { replacementId: "n4" });
    expect(decisionText(decideNodeIntent(nodeQuestion(cluster, "n4", { slot: 0 })))).toBe("yes");
    expect(decisionText(decideNodeIntent(nodeQuestion(cluster, "n4", { slot: 1 })))).toBe("yes");
  });
});
