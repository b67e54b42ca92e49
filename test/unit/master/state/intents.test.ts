/** Tests operators' intents for nodes: set, repeated, noted, expired and cancelled. */
import { describe, expect, it } from "vitest";
import { apply, type Command, validateCommand } from "../../../../src/master/state/commands.js";
import type { NodeIntentClear } from "../../../../src/master/state/commands/node-intents.js";
import { limits } from "../../../../src/common/model/limits.js";
import type { NodeIntent } from "../../../../src/common/model/model.js";
import { PersistentMap } from "../../../../src/common/base/persistent-map.js";
import { intentSet } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

function clear(nodeId: string, overrides: Partial<NodeIntentClear> = {}): NodeIntentClear {
  const fence = { onlyExpired: false, epoch: 0 };
  return { kind: "node.intentClear", nodeId, intent: "drain", ...fence, ...overrides };
}

function noted(nodeId: string, copies: number, bytes: number): Command {
  return { kind: "node.intentNoted", epoch: 1, nodeId, intent: "drain", copies, bytes };
}

describe("a node maintenance request (such as drain or replace)", () => {
  it("is stored per node and type, even if the node is not registered", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.ok(intentSet("n1"));
    cluster.ok(intentSet("n1", { intent: "restart", expiresAtMs: 9_000 }));
    cluster.ok(intentSet("n7", { intent: "replace", replacementId: "n8" }));
    expect(cluster.state.intents.sortedKeys()).toEqual(["drain/n1", "replace/n7", "restart/n1"]);
    expect(cluster.state.intents.get("restart/n1")).toEqual({
      nodeId: "n1",
      kind: "restart",
      replacementId: "",
      owner: "ann",
      reason: "old disks",
      sinceMs: cluster.nowMs - 10,
      expiresAtMs: 9_000,
      copiesAtStart: -1,
      bytesAtStart: -1,
    });
  });

  it("is created or deleted in a single cluster state change", () => {
    const cluster = StateFixture.withNodes(1);
    const first = cluster.apply(intentSet("n1")).changes;
    const before = cluster.state.intents.get("drain/n1");
    expect(first).toEqual([{ kind: "intent", key: "drain/n1", before: undefined, after: before }]);
    const { changes } = cluster.apply(clear("n1"));
    expect(changes).toEqual([{ kind: "intent", key: "drain/n1", before, after: undefined }]);
  });

  it("keeps its start time if only its owner, reason or expiry changes", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.ok(intentSet("n1"));
    cluster.ok(noted("n1", 12, 3_400));
    const { sinceMs } = cluster.state.intents.get("drain/n1") as NodeIntent;
    cluster.unchanged(intentSet("n1"));
    cluster.ok(intentSet("n1", { owner: "bob", reason: "new disks", expiresAtMs: 90_000 }));
    expect(cluster.state.intents.get("drain/n1")).toMatchObject({
      owner: "bob",
      reason: "new disks",
      expiresAtMs: 90_000,
      sinceMs,
      copiesAtStart: 12,
      bytesAtStart: 3_400,
    });
  });

  it("gets a new start time if it is renewed after it has expired", () => {
    const cluster = StateFixture.withNodes(1);
    const expiresAtMs = cluster.nowMs + 50;
    cluster.ok(intentSet("n1", { expiresAtMs }));
    cluster.ok(noted("n1", 1, 1));
    cluster.nowMs = expiresAtMs;
    cluster.ok(intentSet("n1"));
    const anew = { sinceMs: cluster.nowMs, copiesAtStart: -1, bytesAtStart: -1 };
    expect(cluster.state.intents.get("drain/n1")).toMatchObject(anew);
    cluster.ok(intentSet("n1", { intent: "replace", replacementId: "n2" }));
    cluster.ok(intentSet("n1", { intent: "replace", replacementId: "n3" }));
    const other = { sinceMs: cluster.nowMs, replacementId: "n3" };
    expect(cluster.state.intents.get("replace/n1")).toMatchObject(other);
  });

  it("is refused when its expiry is in the past", () => {
    const cluster = StateFixture.withNodes(1);
    const late = intentSet("n1", { expiresAtMs: cluster.nowMs + 10 });
    expect(cluster.rejects(late, "invalid_argument").message).toContain("is in the past");
    cluster.ok(intentSet("n1", { expiresAtMs: cluster.nowMs + 21 }));
  });

  it.each(["drain", "replace"] as const)(
    "cannot move shards to a node that has a pending %j request",
    (intent) => {
      const cluster = StateFixture.withNodes(3);
      const expiresAtMs = cluster.nowMs + 100;
      const replacementId = intent === "replace" ? "n3" : "";
      cluster.ok(intentSet("n2", { intent, replacementId, expiresAtMs }));
      const replace = intentSet("n1", { intent: "replace", replacementId: "n2" });
      const { message } = cluster.rejects(replace, "wrong_state");
      expect(message).toContain(`node [n2] cannot replace node [n1]: it has intent [${intent}]`);
      cluster.nowMs = expiresAtMs;
      cluster.ok(replace);
    },
  );

  it("cannot make two nodes replace each other", () => {
    const cluster = StateFixture.withNodes(2);
    cluster.ok(intentSet("n1", { intent: "replace", replacementId: "n2" }));
    cluster.rejects(intentSet("n2", { intent: "replace", replacementId: "n1" }), "wrong_state");
  });

  it("can still be updated when the limit on requests is reached, but a new one is rejected", () => {
    const { state } = StateFixture.withNodes(1);
    const entries = Array.from({ length: limits.intentsCountMax }, (_, at) => {
      const nodeId = `n${String(at)}`;
      const intent: NodeIntent = {
        nodeId,
        kind: "drain",
        replacementId: "",
        owner: "ann",
        reason: "old disks",
        sinceMs: 1,
        expiresAtMs: 0,
        copiesAtStart: -1,
        bytesAtStart: -1,
      };
      return [`drain/${nodeId}`, intent] as const;
    });
    const full = { ...state, intents: PersistentMap.from(entries) };
    const context = { nowMs: 5, uuid: "u".repeat(22), epoch: 1 };
    const more = apply(full, intentSet("other"), context).result;
    expect(more).toMatchObject({ ok: false, code: "limit_exceeded" });
    expect(apply(full, intentSet("n1", { owner: "bob" }), context).result.ok).toBe(true);
  });

  it("is kept after its node leaves the cluster", () => {
    const cluster = StateFixture.withNodes(2);
    cluster.ok(intentSet("n1", { intent: "restart" }));
    cluster.ok({ kind: "node.unregister", nodeId: "n1" });
    expect(cluster.state.intents.has("restart/n1")).toBe(true);
  });
});

describe("clearing a node maintenance request (such as a drain)", () => {
  it("keeps the node's requests of other types", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.ok(intentSet("n1"));
    cluster.ok(intentSet("n1", { intent: "exclude" }));
    cluster.ok(clear("n1"));
    cluster.unchanged(clear("n1"));
    expect(cluster.state.intents.sortedKeys()).toEqual(["exclude/n1"]);
  });

  it("with the option onlyExpired has no effect until the request has expired", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.ok(intentSet("n1"));
    const tidy = clear("n1", { onlyExpired: true, epoch: 1 });
    cluster.unchanged(tidy);
    const expiresAtMs = cluster.nowMs + 100;
    cluster.ok(intentSet("n1", { expiresAtMs }));
    cluster.unchanged(tidy);
    cluster.nowMs = expiresAtMs - 10;
    cluster.rejects({ ...tidy, epoch: 2 }, "wrong_state");
    cluster.ok(tidy);
    expect(cluster.state.intents.size).toBe(0);
  });
});

describe("a node drain", () => {
  it("never overwrites its record of the node's initial shard count and size", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.unchanged(noted("n1", 1, 2));
    cluster.ok(intentSet("n1"));
    cluster.rejects({ ...noted("n1", 1, 2), epoch: 9 } as Command, "wrong_state");
    cluster.ok(noted("n1", 0, 0));
    cluster.unchanged(noted("n1", 5, 6));
    const none = { copiesAtStart: 0, bytesAtStart: 0 };
    expect(cluster.state.intents.get("drain/n1")).toMatchObject(none);
  });
});

describe("the validation of node maintenance requests (such as drain or replace)", () => {
  const problem = (command: Command): string | undefined => validateCommand(command)?.message;

  it.each([
    ["an empty node ID", { nodeId: "" }, "node id must not be empty"],
    ["a slash in the node ID", { nodeId: "a/b" }, "must not contain"],
    [
      "a drain request that names a replacement node",
      { replacementId: "n2" },
      "replacement is only for [replace]; leave it out of [drain]",
    ],
    ["a replace request without a new node", { intent: "replace" }, "replacement has a bad id"],
    [
      "an invalid ID of the replacement node",
      { intent: "replace", replacementId: "a/b" },
      "replacement has a bad id",
    ],
    [
      "a node that replaces itself",
      { intent: "replace", replacementId: "n1" },
      "replacement is node [n1] itself",
    ],
    [
      "an owner name that is too long",
      { owner: "x".repeat(limits.ownerLengthMax + 1) },
      "owner has 129 characters",
    ],
    [
      "a reason text that is too long",
      { reason: "x".repeat(limits.reasonLengthMax + 1) },
      "reason has 1025 characters",
    ],
    [
      "a control character in the reason",
      { reason: "\u0007" },
      "reason must not contain control characters",
    ],
    ["a negative expiry time", { expiresAtMs: -1 }, "expiry is -1"],
  ] as const)("rejects %s", (_, overrides, text) => {
    expect(problem(intentSet("n1"))).toBeUndefined();
    expect(problem(intentSet("n1", overrides))).toContain(text);
  });

  it("rejects invalid fields in commands that update or delete a request", () => {
    expect(problem(noted("n1", -1, 0))).toContain("copies");
    expect(problem(noted("n1", 0, 0.5))).toContain("bytes");
    expect(problem(noted("", 0, 0))).toContain("node id");
    expect(problem({ ...noted("n1", 0, 0), epoch: -1 } as Command)).toContain("epoch");
    expect(problem(clear(""))).toContain("node id");
    expect(problem(clear("n1", { epoch: 0.5 }))).toContain("epoch");
  });
});
