/** AllocationAdmin calls that use the leader's rules: drains, explanations, restarts, plans. */
import { status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import {
  drainWatchIntervalMs,
  plansKeptCountMax,
  planKeptMs,
} from "../../../../src/master/api/limits.js";
import { AllocationOutcomeClient } from "../../../support/api/allocation-outcome-client.js";
import { AllocationSetup } from "../../../support/api/allocation-setup.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";

let harness: GrpcHarness;
let scene: AllocationSetup;
let client: AllocationOutcomeClient;

beforeEach(async () => {
  harness = new GrpcHarness();
  scene = new AllocationSetup(harness.controlPlane);
  await harness.start();
  client = new AllocationOutcomeClient(harness.port);
});

afterEach(async () => {
  client.close();
  await harness.stop();
});

async function drain(nodeId: string): Promise<void> {
  const intent = { node_id: nodeId, kind: "NODE_INTENT_KIND_DRAIN", owner: "eve" } as const;
  await client.ok("SetNodeIntent", intent);
}

describe("the progress report of a data node's drain", () => {
  it("has the number of shard copies and bytes that remain on the node", async () => {
    scene.registerNodes("n1", "n2", "n3");
    scene.createStartedIndex("a", ["n1"]);
    scene.createStartedIndex("b", ["n1", "n2"]);
    harness.deps.leaderQueries.statsOverrides = { shardBytes: () => 1_000 };
    await drain("n1");
    const { intents } = await client.ok("ListNodeIntents", {});
    expect(intents).toHaveLength(1);
    expect(intents[0]?.progress).toMatchObject({ copies_left: 2, bytes_left: 2_000 });
    expect(intents[0]?.progress?.is_empty).toBe(false);
    // The shard without another copy leaves first.
    expect(intents[0]?.progress?.next.map((copy) => copy.index_name)).toEqual(["a", "b"]);
  });

  it("includes the fraction done and an ETA after the first copy has moved", async () => {
    scene.registerNodes("n1", "n2");
    for (const name of ["a", "b", "c", "d"]) scene.createStartedIndex(name, ["n1"]);
    await drain("n1");
    const noted = { intent: "drain", nodeId: "n1", copies: 4, bytes: 0, epoch: 1 } as const;
    scene.commit({ kind: "node.intentNoted", ...noted });
    scene.moveCopy("a", "n1", "n2");
    const { intents } = await client.ok("ListNodeIntents", {});
    const progress = intents[0]?.progress;
    expect(progress).toMatchObject({ copies_left: 3, copies_at_start: 4, fraction_done: 0.25 });
    expect(progress?.eta_seconds).toBeGreaterThan(0);
  });

  it("explains why a shard copy cannot move, and how to unblock it", async () => {
    scene.registerNodes("n1");
    scene.createStartedIndex("a", ["n1"]);
    await drain("n1");
    const { intents } = await client.ok("ListNodeIntents", { node_id: "n1" });
    const progress = intents[0]?.progress;
    expect(progress?.stuck_count).toBe(1);
    expect(progress?.eta_seconds).toBeUndefined();
    const [stuck] = progress?.stuck ?? [];
    expect(stuck?.copy).toMatchObject({ index_name: "a", is_primary: true });
    expect(stuck?.decision?.text).not.toBe("");
    expect(stuck?.advice?.text).not.toBe("");
  });
});

describe("a watch on the drain of a data node", () => {
  it("reports progress until the node is empty", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("a", ["n1"]);
    await drain("n1");
    const watched = client.watchDrain("n1");
    await watched.until(1);
    expect(watched.events[0]).toMatchObject({ event: "EVENT_PROGRESS" });
    expect(watched.events[0]?.progress?.copies_left).toBe(1);
    scene.moveCopy("a", "n1", "n2");
    harness.clock.advanceSync(drainWatchIntervalMs);
    expect(await watched.ended).toBeUndefined();
    expect(watched.events.at(-1)).toMatchObject({ event: "EVENT_EMPTY" });
    expect(harness.controlPlane.state.intents.size).toBe(1);
  });

  it("ends when the drain is cancelled", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("a", ["n1"]);
    await drain("n1");
    const watched = client.watchDrain("n1");
    await watched.until(1);
    await client.ok("ClearNodeIntent", { node_id: "n1" });
    harness.clock.advanceSync(drainWatchIntervalMs);
    expect(await watched.ended).toBeUndefined();
    expect(watched.events.at(-1)).toMatchObject({ event: "EVENT_ENDED", progress: null });
  });

  it("continues through a period without a leader", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("a", ["n1"]);
    await drain("n1");
    const watched = client.watchDrain("n1");
    await watched.until(1);
    const { leaderView } = harness.controlPlane;
    harness.controlPlane.setLeader({ ...leaderView, isSelf: false, grpcAddress: "" });
    // One check retries, with pauses, until its own deadline.
    while (watched.events.length < 2) {
      harness.clock.advanceSync(100);
      await new Promise((resolve) => {
        setImmediate(resolve);
      });
    }
    expect(watched.events[1]).toMatchObject({ event: "EVENT_NO_ANSWER" });
    harness.controlPlane.setLeader({ ...leaderView, isSelf: true });
    harness.clock.advanceSync(drainWatchIntervalMs);
    await watched.until(3);
    expect(watched.events[2]).toMatchObject({ event: "EVENT_PROGRESS" });
    watched.cancel();
    await watched.ended;
  });

  it("leaves the drain in place when the client cancels the watch", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("a", ["n1"]);
    await drain("n1");
    const watched = client.watchDrain("n1");
    await watched.until(1);
    watched.cancel();
    expect((await watched.ended)?.code).toBe(status.CANCELLED);
    expect(harness.controlPlane.state.intents.size).toBe(1);
  });

  it("is rejected for a node that is not being drained", async () => {
    scene.registerNodes("n1");
    const error = await client.watchDrain("n1").ended;
    expect(error?.code).toBe(status.ABORTED);
    expect(error?.details).toContain("node n1 is not being drained");
    expect((await client.watchDrain("").ended)?.code).toBe(status.INVALID_ARGUMENT);
  });

  it("ends with UNAVAILABLE when the server stops", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("a", ["n1"]);
    await drain("n1");
    const watched = client.watchDrain("n1");
    await watched.until(1);
    await harness.server.stop(500);
    expect((await watched.ended)?.code).toBe(status.UNAVAILABLE);
  });
});

describe("ExplainShard", () => {
  it("returns the decision of every allocation rule for every node, and advice", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"], { numberOfReplicas: 1 });
    const answer = await client.ok("ExplainShard", { index_name: "logs" });
    expect(answer).toMatchObject({ index_name: "logs", shard_id: 0, primary_node: "n1" });
    expect(answer.in_sync).toHaveLength(1);
    const [primary, replica] = answer.copies;
    expect(primary).toMatchObject({ is_primary: true, state: "SHARD_STATE_STARTED" });
    expect(primary?.next?.kind).toBe("stay");
    expect(replica).toMatchObject({ is_primary: false, state: "SHARD_STATE_UNASSIGNED" });
    expect(replica?.waiting?.reason).toBe("index_created");
    expect(replica?.next).toMatchObject({ kind: "place", node_id: "n2" });
    expect(replica?.nodes.map((node) => node.node_id)).toEqual(["n2", "n1"]);
    const onOwn = replica?.nodes[1]?.answers.find((one) => one.decider === "same_shard");
    expect(onOwn?.verdict).toBe("ALLOCATION_VERDICT_NO");
    const onOther = replica?.nodes[0]?.answers.map((one) => one.verdict);
    expect(onOther).toContain("ALLOCATION_VERDICT_YES");
    expect(answer.advice?.kind).toBe("KIND_WILL_BE_ASSIGNED");
  });

  it("suggests 'node include' if a replica's only possible node is excluded", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"], { numberOfReplicas: 1 });
    const exclude = { node_id: "n2", kind: "NODE_INTENT_KIND_EXCLUDE", owner: "eve" } as const;
    await client.ok("SetNodeIntent", exclude);
    const { advice } = await client.ok("ExplainShard", { index_name: "logs" });
    expect(advice?.kind).toBe("KIND_FIX");
    expect(advice?.node_id).toBe("n2");
    expect(advice?.changes).toMatchObject([
      {
        kind: "clear_intent",
        details: { node_id: "n2", intent: "exclude" },
        command: "node include n2",
      },
    ]);
  });

  it("describes the first shard with an unassigned copy if no index is named", async () => {
    scene.registerNodes("n1");
    scene.createStartedIndex("b", ["n1"]);
    const none = await client.refused("ExplainShard", {});
    expect(none).toMatchObject({ errorCode: "shard_not_found" });
    scene.createStartedIndex("c", ["n1"], { numberOfReplicas: 1 });
    scene.createStartedIndex("a", ["n1"], { numberOfReplicas: 1 });
    expect((await client.ok("ExplainShard", {})).index_name).toBe("a");
  });

  it("can limit its explanation to one shard copy and a maximum number of nodes", async () => {
    scene.registerNodes("n1", "n2", "n3");
    scene.createStartedIndex("logs", ["n1"], { numberOfReplicas: 1 });
    const asked = { index_name: "logs", slot: 1, nodes_max: 1 };
    const { copies } = await client.ok("ExplainShard", asked);
    expect(copies.map((copy) => copy.slot)).toEqual([1]);
    expect(copies[0]?.nodes).toHaveLength(1);
    expect(copies[0]?.nodes_omitted_count).toBe(2);
    const wrong = await client.refused("ExplainShard", { index_name: "logs", slot: 9 });
    expect(wrong.text).toContain("no copy in slot 9");
    const noShard = await client.refused("ExplainShard", { index_name: "logs", shard_id: 5 });
    expect(noShard.text).toContain("the index has 1 shard");
  });
});

describe("SafeToRestart", () => {
  it("reports a node as safe only if each of its shards has a copy elsewhere", async () => {
    scene.registerNodes("n1", "n2", "n3");
    scene.createStartedIndex("a", ["n1", "n2"]);
    scene.createStartedIndex("b", ["n3"]);
    const answer = await client.ok("SafeToRestart", {});
    expect(answer.together).toHaveLength(1);
    expect(answer.is_largest).toBe(true);
    expect(answer.nodes.map((one) => [one.node_id, one.is_safe])).toEqual([
      ["n1", true],
      ["n2", true],
      ["n3", false],
    ]);
    expect(answer.nodes[2]?.shards_at_risk).toMatchObject([{ index_name: "b" }]);
    const some = await client.ok("SafeToRestart", { node_ids: ["n2", "n2"] });
    expect(some.together).toEqual(["n2"]);
    const unknown = await client.refused("SafeToRestart", { node_ids: ["n9"] });
    expect(unknown).toMatchObject({ errorCode: "node_not_found", text: "node not found: n9" });
  });
});

describe("moving shards", () => {
  async function planDrain(): Promise<string> {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"]);
    const index_settings = [{ index_name: "logs", key: "index.priority", value: "1" }];
    const hypothetical = { drain: ["n1"], index_settings };
    const { plan } = await client.ok("PlanAllocation", { hypothetical });
    return plan?.plan_id ?? "";
  }

  async function lastOrigin(): Promise<string | undefined> {
    return (await client.ok("ListMoves", { index_name: "logs" })).moves[0]?.origin;
  }

  it.each([
    ["ASCII", "e".repeat(128), "e".repeat(119)],
    ["emoji", "🦉".repeat(64), "🦉".repeat(59)],
  ])(
    "the allocation history truncates a long user name (%s characters)",
    async (_, owner, shown) => {
      await client.ok("ApplyPlan", { plan_id: await planDrain(), owner });
      expect(await lastOrigin()).toBe(`operator ${shown}`);
    },
  );

  it("the allocation history truncates a long user name from a reroute request", async () => {
    await planDrain();
    const move = { index_name: "logs", shard_id: 0, from_node: "n1", to_node: "n2" };
    await client.ok("Reroute", { commands: [{ move }], owner: "e".repeat(1_024) });
    expect(await lastOrigin()).toBe(`operator ${"e".repeat(119)}`);
  });

  it.each([
    ["too long", "e".repeat(129)],
    ["not printable", "e\nve"],
  ])(
    "a request to apply an allocation plan is rejected if the user name is %s",
    async (_, owner) => {
      const request = { plan_id: await planDrain(), owner };
      const { version } = harness.controlPlane.state;
      expect((await client.refused("ApplyPlan", request)).code).toBe(status.INVALID_ARGUMENT);
      expect(harness.controlPlane.state.version).toBe(version);
    },
  );
});

describe("a what-if plan for shard allocation", () => {
  it("takes effect only when it is applied, and only once", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"]);
    const before = harness.controlPlane.state.version;
    const { plan } = await client.ok("PlanAllocation", { hypothetical: { drain: ["n1"] } });
    expect(harness.controlPlane.state.version).toBe(before);
    expect(plan).toMatchObject({ cluster_version: before, can_be_applied: true });
    expect(plan?.steps).toMatchObject([
      { kind: "relocate", cause: "must_leave", from_node: "n1", to_node: "n2", round: 1 },
    ]);
    const id = plan?.plan_id ?? "";
    const applied = await client.ok("ApplyPlan", { plan_id: id, owner: "eve" });
    expect(applied).toMatchObject({ accepted_count: 1, refused_count: 0 });
    expect(scene.copiesOf("logs")[0]).toBe("primary RELOCATING n1");
    const [intent] = [...harness.controlPlane.state.intents.values()];
    expect(intent).toMatchObject({ kind: "drain", nodeId: "n1", owner: "eve" });
    expect(intent?.reason).toContain(id);
    const { moves } = await client.ok("ListMoves", { index_name: "logs" });
    expect(moves[0]).toMatchObject({ plan_id: id, origin: "operator eve" });
    const again = await client.refused("ApplyPlan", { plan_id: id });
    expect(again).toMatchObject({ code: status.ABORTED, errorCode: "version_conflict" });
    expect(again.text).toContain("[logs][0]");
  });

  it("changes cluster settings only when it is applied, not when it is created", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"]);
    const key = "cluster.routing.allocation.enable";
    const hypothetical = { settings: [{ key, value: "primaries" }] };
    const { plan } = await client.ok("PlanAllocation", { hypothetical });
    expect(harness.controlPlane.state.settings[key]).toBeUndefined();
    await client.ok("ApplyPlan", { plan_id: plan?.plan_id ?? "" });
    expect(harness.controlPlane.state.settings[key]).toBe("primaries");
  });

  it("treats index names such as __proto__ as ordinary names", async () => {
    scene.registerNodes("n1");
    for (const index_name of ["constructor", "__proto__"]) {
      const index_settings = [{ index_name, key: "index.priority", value: "1" }];
      const hypothetical = { index_settings };
      const refused = await client.refused("PlanAllocation", { hypothetical });
      expect(refused.errorCode).toBe("index_not_found");
      expect(Object.prototype).not.toHaveProperty(["index.priority"]);
      expect(Object).not.toHaveProperty(["index.priority"]);
    }
  });

  it("cannot be applied if it assumes that nodes join or leave", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"], { numberOfReplicas: 1 });
    scene.assign("logs", 1, "n2");
    scene.start("logs", 1);
    const hypothetical = { remove_nodes: ["n2"], add_nodes: [{ count: 2, tier: "hot" }] };
    const { plan } = await client.ok("PlanAllocation", { hypothetical });
    expect(plan?.can_be_applied).toBe(false);
    const refused = await client.refused("ApplyPlan", { plan_id: plan?.plan_id ?? "" });
    expect(refused).toMatchObject({ code: status.ABORTED, errorCode: "wrong_state" });
  });

  it("is discarded after a time limit, or when there are too many newer plans", async () => {
    scene.registerNodes("n1", "n2");
    const make = async (value: string): Promise<string> => {
      const settings = [{ key: "team.note", value }];
      const { plan } = await client.ok("PlanAllocation", { hypothetical: { settings } });
      return plan?.plan_id ?? "";
    };
    const first = await make("first");
    for (let n = 0; n < plansKeptCountMax; n += 1) await make(String(n));
    const gone = await client.refused("ApplyPlan", { plan_id: first });
    expect(gone.errorCode).toBe("wrong_state");
    expect(gone.text).toContain(`there is no plan ${first}`);
    const last = await make("last");
    harness.clock.advanceSync(planKeptMs);
    expect((await client.refused("ApplyPlan", { plan_id: last })).text).toContain("no plan");
  });

  it("is rejected if it assumes invalid changes, such as draining an unknown node", async () => {
    scene.registerNodes("n1");
    const refused = (hypothetical: object): ReturnType<AllocationOutcomeClient["refused"]> =>
      client.refused("PlanAllocation", { hypothetical });
    expect((await client.refused("PlanAllocation", {})).text).toContain("hypothetical is required");
    expect((await refused({ drain: ["n9"] })).errorCode).toBe("node_not_found");
    const enable = { key: "cluster.routing.allocation.enable", value: "maybe" };
    expect((await refused({ settings: [enable] })).text).toContain("maybe");
    const ofIndex = { index_name: "x", key: "index.priority", value: "1" };
    expect((await refused({ index_settings: [ofIndex] })).errorCode).toBe("index_not_found");
    expect((await refused({ add_nodes: [{ count: 2_000 }] })).text).toContain("at most 100 nodes");
    const many = Array.from({ length: 1_001 }, (_, n) => `n${String(n)}`);
    expect((await refused({ drain: many })).text).toContain("drain has 1001 entries");
  });
});
