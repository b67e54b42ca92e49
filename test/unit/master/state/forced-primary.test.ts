/** Forced primaries, cancelled copies, and the reset of failed attempts. */
import { describe, expect, it } from "vitest";
import type { Assignment } from "../../../../src/master/state/commands/shard-assign.js";
import type { Command } from "../../../../src/master/state/commands.js";
import { formerPrimaries } from "../../../../src/common/model/model.js";
import {
  failedItem,
  indexCreate,
  nodeOffline,
  nodeRegister,
} from "../../../support/state/commands.js";
import { StateFixture, type PartialAssignment } from "../../../support/state/state-fixture.js";

type Forced = Extract<Assignment["action"], "stalePrimary" | "emptyPrimary">;

/** A shard of two copies whose nodes n1, then n2, were lost: n2's copy a4 is in-sync. */
function lost(): StateFixture {
  const cluster = StateFixture.withNodes(4);
  cluster.startedIndex("logs", 1);
  cluster.ok(nodeOffline("n1"));
  cluster.ok(nodeOffline("n2"));
  return cluster;
}

function force(action: Forced, overrides: Partial<PartialAssignment> = {}): PartialAssignment {
  const to = { slot: 1, nodeId: "n3", allocationId: "forced" };
  return { action, ...to, acceptDataLoss: true, ...overrides } as PartialAssignment;
}

function failure(cluster: StateFixture, allocationId: string, more: object = {}): Command {
  const item = failedItem(cluster.ref("logs"), allocationId, more);
  return { kind: "shard.failed", epoch: 0, items: [item] };
}

function refusal(cluster: StateFixture, decision: PartialAssignment): string {
  return cluster.rejects(cluster.assignCommand("logs", decision), "wrong_state").message;
}

describe.each(["stalePrimary", "emptyPrimary"] as const)(
  "force-allocating a primary (allocation action: %s)",
  (action) => {
    it("keeps the old primary in the in-sync set until the new one starts", () => {
      const cluster = lost();
      const { allocationId } = cluster.copy("logs", 1);
      cluster.ok(cluster.assignCommand("logs", force(action)));
      expect(cluster.shard("logs")).toMatchObject({ inSync: [allocationId], primaryTerm: 3 });
      expect(formerPrimaries(cluster.shard("logs"))).toEqual([
        { nodeId: "n2", allocationId, reason: "node_left" },
      ]);
      expect(cluster.shard("logs").superseded).toEqual([]);
      cluster.start("logs", 1);
      expect(cluster.shard("logs")).toMatchObject({
        inSync: ["forced"],
        primaryTerm: 3,
        superseded: [{ nodeId: "n2", allocationId }],
      });
      cluster.assign("logs", 0, "n4");
      cluster.start("logs", 0);
      expect(cluster.shard("logs").inSync).toHaveLength(2);
    });

    it.each([
      ["the target node goes offline", (): Command => nodeOffline("n3")],
      ["the target node unregisters", (): Command => ({ kind: "node.unregister", nodeId: "n3" })],
      ["the new primary fails", (cluster: StateFixture): Command => failure(cluster, "forced")],
      [
        "the allocation is cancelled",
        (cluster: StateFixture): Command =>
          cluster.assignCommand("logs", { action: "cancel", slot: 1 }),
      ],
    ])("is undone if %s", (_, command) => {
      const cluster = lost();
      const before = cluster.copy("logs", 1);
      cluster.ok(cluster.assignCommand("logs", force(action)));
      cluster.ok(command(cluster));
      const { nodeId, allocationId } = before;
      const back = { state: "UNASSIGNED", nodeId, allocationId, reason: "node_left" };
      expect(cluster.copy("logs", 1)).toMatchObject(back);
      const evidence = action === "emptyPrimary" ? [{ nodeId: "n3", allocationId: "forced" }] : [];
      expect(cluster.shard("logs").superseded).toEqual(evidence);
      cluster.ok(nodeRegister("n2"));
      cluster.ok(cluster.assignCommand("logs", { action: "resume", slot: 1 }));
      expect(cluster.copies("logs")[1]).toBe("1 primary STARTED n2");
      expect(cluster.shard("logs").primaryTerm).toBe(4);
    });

    it("can be retried on another node after a failed attempt", () => {
      const cluster = lost();
      cluster.ok(cluster.assignCommand("logs", force(action)));
      cluster.ok(failure(cluster, "forced", { detail: "no space" }));
      const what = action === "stalePrimary" ? "stale" : "empty";
      expect(cluster.copy("logs", 1)).toMatchObject({
        failedAttempts: 1,
        detail: `${what} primary on node n3 given up: no space`,
      });
      cluster.ok(
        cluster.assignCommand("logs", force(action, { nodeId: "n4", allocationId: "again" })),
      );
      expect(cluster.shard("logs").primaryTerm).toBe(4);
    });

    it("is rejected with a warning about lost documents unless acceptDataLoss is set", () => {
      const cluster = lost();
      const command = cluster.assignCommand("logs", force(action, { acceptDataLoss: false }));
      const { message } = cluster.rejects(command, "invalid_argument");
      expect(message).toContain("shard [logs][0]: documents that exist only on its lost copies");
      expect(message).toContain("acceptDataLoss");
    });

    it("is allowed only if the shard's primary is unassigned", () => {
      const cluster = StateFixture.withNodes(4);
      cluster.startedIndex("logs", 1);
      const text = "its copy on node [n1] is active";
      expect(refusal(cluster, force(action, { slot: 0 }))).toContain(text);
      expect(refusal(cluster, force(action))).toContain(text);
      cluster.ok(nodeOffline("n1"));
      expect(refusal(cluster, force(action))).toContain("its copy on node [n2] is active");
      cluster.ok(nodeOffline("n2"));
      expect(refusal(cluster, force(action, { slot: 0 }))).toContain("slot 0 is a replica");
      cluster.rejects(cluster.assignCommand("logs", force(action, { slot: 7 })), "shard_not_found");
      cluster.ok(cluster.assignCommand("logs", force(action)));
      const again = force(action, { nodeId: "n4", allocationId: "again" });
      expect(refusal(cluster, again)).toContain("slot 1 is INITIALIZING, not unassigned");
    });

    it("is rejected while a healthy node may still have the in-sync copy", () => {
      const cluster = lost();
      const { allocationId } = cluster.copy("logs", 1);
      cluster.ok(nodeRegister("n2"));
      expect(refusal(cluster, force(action))).toContain(
        `node [n2] is healthy and may have its complete copy ${allocationId}; ` +
          "wait for it to resume, or retry if it is reported missing",
      );
      cluster.ok(failure(cluster, allocationId, { reason: "copy_missing" }));
      cluster.ok(cluster.assignCommand("logs", force(action)));
      cluster.ok(failure(cluster, "forced"));
      // That the copy is missing is not forgotten with the failed try.
      cluster.ok(cluster.assignCommand("logs", force(action, { allocationId: "again" })));
    });

    it("is allowed while the node with the last in-sync copy is unhealthy", () => {
      const cluster = lost();
      cluster.ok(nodeRegister("n2"));
      const incarnation = 2;
      cluster.ok(nodeOffline("n2", { incarnation, status: "unhealthy", reason: "slow" }));
      cluster.ok(cluster.assignCommand("logs", force(action)));
    });

    it("is rejected for an unusable node or a duplicate allocation ID", () => {
      const cluster = lost();
      const { allocationId } = cluster.copy("logs", 1);
      const decide = (overrides: Partial<PartialAssignment>): Command =>
        cluster.assignCommand("logs", force(action, overrides));
      cluster.rejects(decide({ nodeId: "n9" }), "node_not_found");
      cluster.rejects(decide({ nodeId: "n1" }), "wrong_state");
      cluster.ok(nodeRegister("m1", { nodeType: "master" }));
      cluster.rejects(decide({ nodeId: "m1" }), "wrong_state");
      expect(refusal(cluster, force(action, { allocationId }))).toContain("was used before");
      cluster.rejects({ ...decide({}), epoch: 9 } as Command, "wrong_state");
    });

    it("cancels replicas that were recovering from the lost primary", () => {
      const cluster = StateFixture.withNodes(4);
      cluster.ok(indexCreate("logs", { numberOfReplicas: 1 }));
      cluster.assign("logs", 0, "n1");
      cluster.start("logs", 0);
      cluster.assign("logs", 1, "n2");
      cluster.ok(nodeOffline("n1"));
      cluster.ok(cluster.assignCommand("logs", force(action, { slot: 0 })));
      expect(cluster.copies("logs")).toEqual([
        "0 primary INITIALIZING n3",
        "1 replica UNASSIGNED n2 allocation_cancelled",
      ]);
      expect(cluster.copy("logs", 1)).toMatchObject({ failedAttempts: 0 });
    });

    it("tracks the lost primary's files, so that deleting the index also deletes them", () => {
      const cluster = StateFixture.withNodes(4);
      cluster.startedIndex("logs", 0);
      cluster.ok(nodeOffline("n1"));
      cluster.ok(cluster.assignCommand("logs", force(action, { slot: 0 })));
      cluster.ok({ kind: "index.delete", name: "logs" });
      const [grave] = cluster.state.tombstones.sortedValues();
      expect(grave?.holders).toEqual({ n1: [0], n3: [0] });
    });
  },
);

describe("forcibly replacing an active primary with a stale copy", () => {
  function replaced(): StateFixture {
    const cluster = StateFixture.withNodes(4);
    cluster.upgrade();
    cluster.startedIndex("logs", 1);
    cluster.ok(
      cluster.assignCommand("logs", force("stalePrimary", { slot: 0, replacesActive: true })),
    );
    return cluster;
  }

  it("keeps the old primary in the in-sync set until the stale copy has started", () => {
    const cluster = replaced();
    expect(cluster.copies("logs")).toEqual([
      "0 primary INITIALIZING n3",
      "1 replica UNASSIGNED n2 allocation_cancelled",
    ]);
    const [former] = formerPrimaries(cluster.shard("logs"));
    expect(former).toMatchObject({ nodeId: "n1" });
    expect(cluster.shard("logs").inSync).toEqual([former?.allocationId]);
    cluster.start("logs", 0);
    expect(cluster.shard("logs").inSync).toEqual(["forced"]);
    expect(cluster.shard("logs").superseded).toMatchObject([{ nodeId: "n1" }]);
  });

  it("lets the old primary resume if the stale copy fails to start", () => {
    const cluster = replaced();
    cluster.ok(failure(cluster, "forced"));
    cluster.ok(cluster.assignCommand("logs", { action: "resume", slot: 0 }));
    expect(cluster.copies("logs")[0]).toBe("0 primary STARTED n1");
  });

  it("is refused on a node that holds an active replica", () => {
    const cluster = StateFixture.withNodes(2);
    cluster.upgrade();
    cluster.startedIndex("logs", 1);
    const onto = force("stalePrimary", { slot: 0, nodeId: "n2", replacesActive: true });
    expect(refusal(cluster, onto)).toContain("node [n2] has a copy of it already");
  });
});

describe("force-allocating a stale primary", () => {
  it("is rejected if the shard never started, or the node cannot open existing files", () => {
    const cluster = StateFixture.withNodes(3);
    cluster.ok(indexCreate("logs"));
    const never = force("stalePrimary", { slot: 0 });
    expect(refusal(cluster, never)).toContain("it never held documents");
    const other = lost();
    other.ok(nodeRegister("go", { capabilities: [] }));
    expect(refusal(other, force("stalePrimary", { nodeId: "go" }))).toContain("cannot open files");
  });

  it("cancels the pending deletion of the old shard copy on the target node", () => {
    const cluster = StateFixture.withNodes(4);
    cluster.startedIndex("logs", 0);
    cluster.ok(
      cluster.assignCommand("logs", {
        action: "relocate",
        slot: 0,
        nodeId: "n2",
        allocationId: "moved",
      }),
    );
    cluster.start("logs", 1);
    expect(cluster.shard("logs").superseded).toHaveLength(1);
    cluster.ok(nodeOffline("n2"));
    cluster.ok(cluster.assignCommand("logs", force("stalePrimary", { nodeId: "n1" })));
    expect(cluster.shard("logs").superseded).toEqual([]);
  });

  it("on the old primary's node deletes no shard files", () => {
    const cluster = lost();
    cluster.ok(nodeRegister("n2"));
    const { allocationId } = cluster.copy("logs", 1);
    cluster.ok(failure(cluster, allocationId, { reason: "copy_missing" }));
    cluster.ok(cluster.assignCommand("logs", force("stalePrimary", { nodeId: "n2" })));
    cluster.start("logs", 1);
    expect(cluster.shard("logs")).toMatchObject({ inSync: ["forced"], superseded: [] });
  });

  it("makes the master reject shard-started messages with an older primary term", () => {
    const cluster = lost();
    cluster.ok(cluster.assignCommand("logs", force("stalePrimary")));
    for (const primaryTerm of [0, 2]) {
      const item = { ...cluster.ref("logs"), allocationId: "forced", primaryTerm };
      cluster.rejects({ kind: "shard.started", items: [item] }, "wrong_state");
    }
  });
});

describe("force-allocating an empty primary", () => {
  it("works for a shard that never started, even on a legacy data node", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.ok(nodeRegister("go", { capabilities: [] }));
    cluster.ok(indexCreate("logs"));
    cluster.ok(cluster.assignCommand("logs", force("emptyPrimary", { slot: 0, nodeId: "go" })));
    expect(formerPrimaries(cluster.shard("logs"))).toEqual([]);
    cluster.start("logs", 0);
    expect(cluster.shard("logs")).toMatchObject({ inSync: ["forced"], primaryTerm: 1 });
  });
});

describe("a normal (not forced) shard allocation", () => {
  it("is rejected if it asks to reuse stale shard files", () => {
    const cluster = StateFixture.withNodes(2);
    cluster.ok(indexCreate("logs", { numberOfReplicas: 1 }));
    const stale = (slot: number): PartialAssignment => {
      const to = { slot, nodeId: "n2", allocationId: "x" };
      return { action: "assign", ...to, source: "stale" };
    };
    expect(refusal(cluster, stale(0))).toContain("must be created empty");
    cluster.assign("logs", 0, "n1");
    cluster.start("logs", 0);
    expect(refusal(cluster, stale(1))).toContain("never created from stale files");
  });
});

describe("cancelling a shard allocation", () => {
  it("unassigns an initializing replica without counting a failed attempt", () => {
    const cluster = StateFixture.withNodes(3);
    cluster.ok(indexCreate("logs", { numberOfReplicas: 1 }));
    cluster.assign("logs", 0, "n1");
    cluster.start("logs", 0);
    const allocationId = cluster.assign("logs", 1, "n2");
    cluster.ok(cluster.assignCommand("logs", { action: "cancel", slot: 1 }));
    expect(cluster.copy("logs", 1)).toMatchObject({
      state: "UNASSIGNED",
      reason: "allocation_cancelled",
      failedAttempts: 0,
      nodeId: "n2",
      allocationId,
    });
    cluster.assign("logs", 1, "n3");
    expect(cluster.shard("logs").superseded).toEqual([{ nodeId: "n2", allocationId }]);
  });

  it.each([
    ["primary", 0],
    ["replica", 1],
  ])("discards the target copy of a relocating %s", (_role, slot) => {
    const cluster = StateFixture.withNodes(3);
    cluster.startedIndex("logs", 1);
    const started = cluster.copies("logs");
    const move = { action: "relocate", slot, nodeId: "n3", allocationId: "target" } as const;
    cluster.ok(cluster.assignCommand("logs", move));
    cluster.ok(cluster.assignCommand("logs", { action: "cancel", slot: 2 }));
    expect(cluster.copies("logs")).toEqual(started);
    expect(cluster.shard("logs")).toMatchObject({
      primaryTerm: 1,
      superseded: [{ nodeId: "n3", allocationId: "target" }],
    });
  });

  it("is rejected for a started copy, and for the source of a relocation", () => {
    const cluster = StateFixture.withNodes(3);
    cluster.startedIndex("logs", 1);
    expect(refusal(cluster, { action: "cancel", slot: 0 })).toContain("slot 0 is STARTED");
    const move = { action: "relocate", slot: 0, nodeId: "n3", allocationId: "target" } as const;
    cluster.ok(cluster.assignCommand("logs", move));
    const text = refusal(cluster, { action: "cancel", slot: 0 });
    expect(text).toContain("slot 0 is RELOCATING");
    expect(text).toContain("cancel its target in slot 2");
  });
});

describe("the command that retries failed shard allocations", () => {
  it("resets a shard copy's count of failed attempts", () => {
    const cluster = StateFixture.withNodes(2);
    cluster.ok(indexCreate("logs"));
    const retry = { kind: "shard.retry", shards: [cluster.ref("logs")] } as const;
    cluster.unchanged(retry);
    for (let n = 0; n < 3; n += 1) {
      const allocationId = cluster.assign("logs", 0, "n1");
      cluster.ok(failure(cluster, allocationId));
    }
    expect(cluster.copy("logs", 0)).toMatchObject({ failedAttempts: 3, detail: "disk full" });
    const { lastMoveSeq } = cluster.state;
    cluster.ok(retry);
    expect(cluster.copy("logs", 0)).toMatchObject({ failedAttempts: 0, detail: "disk full" });
    expect(cluster.state.lastMoveSeq).toBe(lastMoveSeq);
    cluster.unchanged(retry);
  });

  it("clears a shard's failed attempts even if other shards in the request do not exist", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.ok(indexCreate("logs"));
    const allocationId = cluster.assign("logs", 0, "n1");
    cluster.ok(failure(cluster, allocationId));
    const ref = cluster.ref("logs");
    const shards = [{ ...ref, shard: 9 }, { ...ref, indexName: "none" }, ref];
    const { result } = cluster.apply({ kind: "shard.retry", shards });
    const codes = result.ok ? result.items.map((item) => (item.ok ? "ok" : item.code)) : [];
    expect(codes).toEqual(["shard_not_found", "index_not_found", "ok"]);
    expect(cluster.copy("logs", 0)).toMatchObject({ failedAttempts: 0 });
  });
});

it.each(["stalePrimary", "emptyPrimary"] as const)(
  "the action %s outranks a reported copy with a higher term, only after the upgrade",
  (action) => {
    const cluster = lost();
    const command = cluster.assignCommand("logs", force(action, { knownTerm: 3_000_000 }));
    expect(cluster.apply(command).result.ok).toBe(false);
    cluster.upgrade();
    cluster.ok(command);
    expect(cluster.shard("logs").primaryTerm).toBe(3_000_001);
  },
);
