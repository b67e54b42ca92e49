/** AllocationAdmin over a real connection, on the member that leads. */
import { status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { indexCreate, nodeRegister } from "../../../support/state/commands.js";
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

function proposedKinds(): string[] {
  return harness.controlPlane.proposals.map(({ command }) => command.kind);
}

describe("requests to drain, exclude or restart a data node", () => {
  it("are listed with their owner, reason and expiry until they are cancelled", async () => {
    scene.registerNodes("n1");
    const set = await client.ok("SetNodeIntent", {
      node_id: "n1",
      kind: "NODE_INTENT_KIND_RESTART",
      owner: "eve",
      reason: "kernel",
      expires_in_ms: 60_000,
    });
    const expiresAtMs = Math.round(harness.clock.wallMs()) + 60_000;
    expect(set.is_registered).toBe(true);
    expect(set.cluster_version).toBe(harness.controlPlane.state.version);
    expect(set.intent).toMatchObject({
      node_id: "n1",
      kind: "NODE_INTENT_KIND_RESTART",
      owner: "eve",
      reason: "kernel",
      expires_at_ms: expiresAtMs,
    });
    expect(set.intent?.copies_at_start).toBeUndefined();
    const listed = await client.ok("ListNodeIntents", {});
    expect(listed.intents).toHaveLength(1);
    expect(listed.intents[0]).toMatchObject({ is_registered: true, progress: null });
    const cleared = await client.ok("ClearNodeIntent", { node_id: "n1" });
    expect(cleared.cleared.map((one) => one.kind)).toEqual(["NODE_INTENT_KIND_RESTART"]);
    expect((await client.ok("ListNodeIntents", {})).intents).toEqual([]);
    const again = await client.ok("ClearNodeIntent", { node_id: "n1" });
    expect(again.cleared).toEqual([]);
  });

  it("are accepted even if that node is not registered", async () => {
    const intent = { node_id: "n9", kind: "NODE_INTENT_KIND_EXCLUDE", owner: "eve" } as const;
    expect((await client.ok("SetNodeIntent", intent)).is_registered).toBe(false);
    const listed = await client.ok("ListNodeIntents", { node_id: "n9" });
    expect(listed.intents[0]?.is_registered).toBe(false);
    expect((await client.ok("ListNodeIntents", { node_id: "n1" })).intents).toEqual([]);
  });

  it("are independent: cancelling a drain keeps the node's exclusion", async () => {
    for (const kind of ["NODE_INTENT_KIND_DRAIN", "NODE_INTENT_KIND_EXCLUDE"] as const) {
      await client.ok("SetNodeIntent", { node_id: "n1", kind, owner: "eve", reason: "old" });
    }
    await client.ok("ClearNodeIntent", { node_id: "n1", kind: "NODE_INTENT_KIND_DRAIN" });
    const { intents } = await client.ok("ListNodeIntents", {});
    expect(intents.map((one) => one.intent?.kind)).toEqual(["NODE_INTENT_KIND_EXCLUDE"]);
  });

  it("are rejected if a required field is missing", async () => {
    const noKind = await client.refused("SetNodeIntent", { node_id: "n1", owner: "eve" });
    expect(noKind).toMatchObject({ code: status.INVALID_ARGUMENT });
    expect(noKind.text).toContain("kind is required");
    const kind = "NODE_INTENT_KIND_RESTART";
    const endless = await client.refused("SetNodeIntent", { node_id: "n1", kind, owner: "eve" });
    expect(endless.text).toContain("requires expires_in_ms");
    const nameless = await client.refused("SetNodeIntent", { kind, expires_in_ms: 5 });
    expect(nameless.code).toBe(status.INVALID_ARGUMENT);
    const unnamed = await client.refused("ClearNodeIntent", {});
    expect(unnamed.text).toContain("node_id is required");
    expect(harness.controlPlane.state.intents.size).toBe(0);
  });
});

describe("cluster settings", () => {
  it("are listed with all known keys and their defaults, plus any custom keys", async () => {
    const before = await client.ok("GetClusterSettings", {});
    const keys = before.settings.map((one) => one.key);
    expect(keys).toEqual([...keys].sort());
    expect(before.settings.every((one) => one.is_known && !one.is_set)).toBe(true);
    const low = before.settings.find((one) => one.key.endsWith("watermark.low"));
    expect(low).toMatchObject({ value: "85%", default_value: "85%" });
    const changes = [
      { key: "cluster.routing.allocation.enable", value: "primaries" },
      { key: "cluster.routing.allocation.node_concurrent_recoveries", value: "5" },
      { key: "team.contact", value: "eve" },
    ];
    const updated = await client.ok("UpdateClusterSettings", { changes });
    expect(updated.settings.map((one) => [one.key, one.value, one.is_set, one.is_known])).toEqual([
      ["cluster.routing.allocation.enable", "primaries", true, true],
      ["cluster.routing.allocation.node_concurrent_recoveries", "5", true, true],
      ["team.contact", "eve", true, false],
    ]);
    const prefixes = ["cluster.routing.allocation.node_concurrent", "team."];
    const after = await client.ok("GetClusterSettings", { prefixes });
    expect(after.settings.map((one) => [one.key.split(".").at(-1), one.value])).toEqual([
      ["node_concurrent_incoming_recoveries", "5"],
      ["node_concurrent_outgoing_recoveries", "5"],
      ["node_concurrent_recoveries", "5"],
      ["contact", "eve"],
    ]);
  });

  it("are reset to their defaults by an update without a value", async () => {
    const key = "cluster.routing.allocation.enable";
    await client.ok("UpdateClusterSettings", { changes: [{ key, value: "none" }] });
    const { settings } = await client.ok("UpdateClusterSettings", { changes: [{ key }] });
    expect(settings).toMatchObject([{ key, value: "all", is_set: false }]);
    expect(harness.controlPlane.state.settings[key]).toBeUndefined();
  });

  it("stay unchanged if one of the values in an update is invalid", async () => {
    const changes = [
      { key: "cluster.routing.rebalance.enable", value: "none" },
      { key: "cluster.routing.allocation.enable", value: "sometimes" },
    ];
    const refused = await client.refused("UpdateClusterSettings", { changes });
    expect(refused.code).toBe(status.INVALID_ARGUMENT);
    expect(refused.text).toContain("cluster.routing.allocation.enable");
    expect(refused.text).toContain("sometimes");
    expect(refused.text).toContain("new_primaries");
    expect(harness.controlPlane.state.settings).toEqual({});
    const twice = [changes[0] ?? {}, changes[0] ?? {}];
    const again = await client.refused("UpdateClusterSettings", { changes: twice });
    expect(again.text).toContain("named twice");
    const nothing = await client.refused("UpdateClusterSettings", {});
    expect(nothing.text).toContain("changes is empty");
  });
});

describe("indices", () => {
  it("keep their shard copies while they are closed, and can be reopened", async () => {
    scene.registerNodes("n1");
    scene.createStartedIndex("logs", ["n1"]);
    const closed = await client.ok("CloseIndex", { index_name: "logs" });
    expect(closed.acknowledged).toBe(true);
    expect(harness.controlPlane.state.indices.get("logs")?.state).toBe("closed");
    expect(scene.copiesOf("logs")).toEqual(["primary STARTED n1"]);
    await client.ok("OpenIndex", { index_name: "logs" });
    expect(harness.controlPlane.state.indices.get("logs")?.state).toBe("open");
  });

  it("cannot be closed by a request with a wrong index name or UUID", async () => {
    scene.commit(indexCreate("logs"));
    const unknown = await client.refused("CloseIndex", { index_name: "nope" });
    expect(unknown).toMatchObject({ code: status.NOT_FOUND, text: "index not found: nope" });
    const other = { index_name: "logs", expected_index_uuid: "another" };
    expect((await client.refused("CloseIndex", other)).code).toBe(status.ABORTED);
    expect(harness.controlPlane.state.indices.get("logs")?.state).toBe("open");
  });
});

describe("the shard allocation history (ListMoves)", () => {
  it("lists the events of a shard, newest first", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1", "n2"]);
    scene.loseNode("n1");
    const { moves, is_truncated } = await client.ok("ListMoves", { index_name: "logs" });
    expect(is_truncated).toBe(false);
    expect(moves.map((move) => move.event)).toContain("promoted");
    expect(moves.map((move) => move.seq)).toEqual(moves.map((move) => move.seq).sort(descending));
    expect(moves.at(-1)).toMatchObject({ event: "assigned", to_node: "n1", origin: "test" });
    const since = moves[0]?.cluster_version ?? 0;
    const later = await client.ok("ListMoves", { index_name: "logs", since_version: since });
    expect(later.moves).toEqual([]);
    expect(later.is_truncated).toBe(false);
    const short = await client.ok("ListMoves", { index_name: "logs", page_size: 1 });
    expect(short.moves).toHaveLength(1);
    expect(short.is_truncated).toBe(true);
  });

  it("lists the events of all indices page by page", async () => {
    scene.registerNodes("n1");
    for (const name of ["a", "b", "c"]) scene.createStartedIndex(name, ["n1"]);
    const seen: string[] = [];
    let token = "";
    do {
      const page = await client.ok("ListMoves", { page_size: 2, page_token: token });
      seen.push(...page.moves.map((move) => `${move.index_name} ${move.event}`));
      token = page.next_page_token;
    } while (token !== "");
    expect(seen).toEqual(["a assigned", "b assigned", "c assigned"]);
    const wrong = await client.refused("ListMoves", { page_token: "x" });
    expect(wrong.code).toBe(status.INVALID_ARGUMENT);
    const noShard = await client.refused("ListMoves", { index_name: "a", shard_id: 7 });
    expect(noShard).toMatchObject({ code: status.NOT_FOUND, errorCode: "shard_not_found" });
  });
});

describe("recovering shard copies", () => {
  it("are listed with their source node and the bytes copied so far", async () => {
    scene.registerNodes("n1", "n2", "n3");
    scene.createStartedIndex("logs", ["n1", "n2"]);
    scene.createStartedIndex("shop", ["n1"]);
    scene.startMove("logs", "n2", "n3");
    scene.startMove("shop", "n1", "n2");
    harness.deps.leaderQueries.recoveredBytesByCopy.set("n3 logs/0", 250);
    harness.deps.leaderQueries.statsOverrides = {
      shardBytes: (key) => (key === "logs/0" ? 1_000 : 0),
    };
    const { recoveries, recoveries_count: count } = await client.ok("ListRecoveries", {});
    expect(count).toBe(2);
    const common = { shard_id: 0, source_node: "n1" };
    expect(recoveries).toMatchObject([
      { ...common, index_name: "shop", target_node: "n2", moves_from: "n1", is_primary: true },
      { ...common, index_name: "logs", target_node: "n3", moves_from: "n2", is_primary: false },
    ]);
    expect(recoveries.map((one) => [one.bytes_done, one.bytes_total])).toEqual([
      [undefined, undefined],
      [250, 1_000],
    ]);
    const first = await client.ok("ListRecoveries", { page_size: 1 });
    expect(first).toMatchObject({ recoveries: [{ index_name: "shop" }], recoveries_count: 2 });
  });
});

function descending(a: number, b: number): number {
  return b - a;
}

describe("data nodes", () => {
  it("are listed with their shard counts, exclusions, disk usage and reachability", async () => {
    scene.registerNodes("n1", "n2");
    scene.commit({ ...nodeRegister("c1"), nodeType: "coordination" });
    scene.createStartedIndex("logs", ["n1", "n2"]);
    harness.deps.leaderQueries.statsByNode.set("n1", {
      isReachable: true,
      isReady: true,
      lastSeenMs: 5_000,
      silentMs: 12.4,
      suspectAfterMs: 4_000,
      lostAfterMs: Infinity,
      disk: { totalBytes: 100, usedBytes: 40 },
      cpuLoad: { cpuPercent: 12.5, searchPerSec: 3, indexingPerSec: 4 },
    });
    await client.ok("SetNodeIntent", {
      node_id: "n2",
      kind: "NODE_INTENT_KIND_EXCLUDE",
      owner: "eve",
    });
    const { nodes: listed, versions } = await client.ok("ListDataNodes", {});
    expect(listed.map((one) => one.node_id)).toEqual(["n1", "n2"]);
    expect(listed[0]).toMatchObject({
      address: "10.0.0.1:9303",
      status: "NODE_STATUS_HEALTHY",
      tier: "hot",
      labels: { zone: "a" },
      disk_total_bytes: 100,
      disk_used_bytes: 40,
      cpu_percent: 12.5,
      primaries_count: 1,
      replicas_count: 0,
      silent_ms: 12,
      lost_after_ms: 0,
      is_reachable: true,
    });
    expect(listed[1]?.disk_total_bytes).toBeUndefined();
    expect(listed[1]).toMatchObject({ replicas_count: 1, is_reachable: false });
    expect(listed[1]?.intents.map((one) => one.kind)).toEqual(["NODE_INTENT_KIND_EXCLUDE"]);
    expect(versions).toEqual({ "1.0.0": 3 });
  });

  it("are listed page by page", async () => {
    scene.registerNodes("n3", "n1", "n2");
    const first = await client.ok("ListDataNodes", { page_size: 2 });
    expect(first.nodes.map((one) => one.node_id)).toEqual(["n1", "n2"]);
    const page_token = first.next_page_token;
    const second = await client.ok("ListDataNodes", { page_size: 2, page_token });
    expect(second.nodes.map((one) => one.node_id)).toEqual(["n3"]);
    expect(second.next_page_token).toBe("");
  });
});

describe("RemoveNode", () => {
  it("removes only an offline node that does not hold the only copy of a shard", async () => {
    scene.registerNodes("n1", "n2", "n3");
    scene.createStartedIndex("logs", ["n1", "n2"]);
    scene.createStartedIndex("books", ["n1"]);
    const refused = async (node_id: string): Promise<string> => {
      const { code, text } = await client.refused("RemoveNode", { node_id });
      return `${String(code)} ${text}`;
    };
    expect(await refused("n9")).toContain(`${String(status.NOT_FOUND)} node not found: n9`);
    expect(await refused("n1")).toContain(
      "node [n1] may still be running: it is healthy, not offline",
    );
    scene.loseNode("n1");
    scene.loseNode("n2");
    // The primary of logs went to n2, so that n1 has the only copy of books alone.
    expect(await refused("n1")).toMatch(
      /node \[n1\] has the only complete copy of \[books\]\[0\]; start it again/,
    );
    expect(await refused("n2")).toContain("[logs][0]");
    harness.controlPlane.accept({ kind: "index.delete", name: "books" });
    harness.deps.nodeReports.respondingNodes.add("n1");
    expect(await refused("n1")).toContain("it responds at its address");
    harness.deps.nodeReports.respondingNodes.clear();
    await client.ok("RemoveNode", { node_id: "n1" });
    expect([...harness.controlPlane.state.nodes.keys()].sort()).toEqual(["n2", "n3"]);
  });

  it("fails with ABORTED if the node registers again during the call", async () => {
    harness.controlPlane.state = { ...harness.controlPlane.state, featureVersion: 6 };
    scene.registerNodes("n1");
    scene.loseNode("n1");
    const { nodeReports } = harness.deps;
    nodeReports.responds = (nodeId) => {
      harness.controlPlane.accept(nodeRegister(nodeId));
      return Promise.resolve(false);
    };
    const { code, text } = await client.refused("RemoveNode", { node_id: "n1" });
    expect(code).toBe(status.ABORTED);
    expect(text).toContain("has registered again");
    expect(harness.controlPlane.state.nodes.has("n1")).toBe(true);
  });
});

describe("Reroute commands", () => {
  it("move a shard copy, and return the decision of each allocation rule", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"]);
    const move = { index_name: "logs", from_node: "n1", to_node: "n2" };
    const answer = await client.ok("Reroute", {
      commands: [{ move }],
      owner: "eve",
      reason: "by hand",
    });
    expect(answer).toMatchObject({ is_accepted: true, dry_run: false });
    expect(answer.answers).toMatchObject([
      { is_accepted: true, from_node: "n1", to_node: "n2", shard: { index_name: "logs" } },
    ]);
    expect(answer.answers[0]?.decisions.map((one) => one.decider)).toContain("same_shard");
    expect(scene.copiesOf("logs")).toEqual(["primary RELOCATING n1", "replica INITIALIZING n2"]);
    const { moves } = await client.ok("ListMoves", { index_name: "logs" });
    expect(moves[0]).toMatchObject({ origin: "operator eve", reason: "by hand" });
  });

  it("change nothing in a dry run", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"]);
    const move = { index_name: "logs", from_node: "n1", to_node: "n2" };
    const answer = await client.ok("Reroute", { commands: [{ move }], dry_run: true });
    expect(answer).toMatchObject({ is_accepted: true, dry_run: true });
    expect(scene.copiesOf("logs")).toEqual(["primary STARTED n1"]);
    expect(proposedKinds()).toEqual([]);
  });

  it("are all discarded if one is rejected", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"]);
    scene.createStartedIndex("more", ["n1"]);
    const move = { index_name: "logs", from_node: "n1", to_node: "n2" };
    const wrong = { index_name: "more", from_node: "n2", to_node: "n1" };
    const answer = await client.ok("Reroute", { commands: [{ move }, { move: wrong }] });
    expect(answer.is_accepted).toBe(false);
    expect(answer.answers.map((one) => one.is_accepted)).toEqual([true, false]);
    expect(answer.answers[1]?.text).toContain("no copy of the shard is on node n2");
    expect(scene.copiesOf("logs")).toEqual(["primary STARTED n1"]);
    expect(proposedKinds()).toEqual([]);
  });

  it("are rejected if the target node already has a copy of the shard", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1", "n2"]);
    const move = { index_name: "logs", from_node: "n1", to_node: "n2" };
    const { answers } = await client.ok("Reroute", { commands: [{ move }] });
    expect(answers[0]?.is_accepted).toBe(false);
    const against = answers[0]?.decisions.find((one) => one.verdict === "ALLOCATION_VERDICT_NO");
    expect(against?.code).toBe("same_shard");
    expect(answers[0]?.text).toBe(against?.text);
  });

  it("are rejected if two in one request name the same shard", async () => {
    scene.registerNodes("n1", "n2", "n3");
    scene.createStartedIndex("logs", ["n1"]);
    const there = { index_name: "logs", from_node: "n1", to_node: "n2" };
    const elsewhere = { ...there, to_node: "n3" };
    const { answers } = await client.ok("Reroute", {
      commands: [{ move: there }, { move: elsewhere }],
    });
    expect(answers[1]?.text).toContain("another order in this request is for the same shard");
  });

  it("can cancel a shard relocation by naming either its source or its target node", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"]);
    for (const node_id of ["n1", "n2"]) {
      const move = { index_name: "logs", from_node: "n1", to_node: "n2" };
      await client.ok("Reroute", { commands: [{ move }] });
      const cancel = { index_name: "logs", node_id };
      const answer = await client.ok("Reroute", { commands: [{ cancel }] });
      expect(answer.answers).toMatchObject([{ is_accepted: true, from_node: "n2" }]);
      expect(scene.copiesOf("logs")).toEqual(["primary STARTED n1"]);
    }
    const cancel = { index_name: "logs", node_id: "n1" };
    const { answers } = await client.ok("Reroute", { commands: [{ cancel }] });
    expect(answers[0]?.text).toContain("there is nothing to cancel");
  });

  it("assign a failed replica immediately with allocate_replica", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"], { numberOfReplicas: 1 });
    scene.assign("logs", 1, "n2");
    scene.fail("logs", 1);
    const allocate_replica = { index_name: "logs", node_id: "n2" };
    const answer = await client.ok("Reroute", { commands: [{ allocate_replica }] });
    expect(answer.is_accepted).toBe(true);
    expect(scene.copiesOf("logs")[1]).toBe("replica INITIALIZING n2");
    const again = await client.ok("Reroute", { commands: [{ allocate_replica }] });
    expect(again.answers[0]?.text).toContain("no replica of the shard is unassigned");
  });

  it("promote a replica to primary", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1", "n2"]);
    const swap_primary = { index_name: "logs" };
    const answer = await client.ok("Reroute", { commands: [{ swap_primary }] });
    expect(answer.answers).toMatchObject([{ from_node: "n1", to_node: "n2" }]);
    expect(scene.copiesOf("logs")).toEqual(["replica STARTED n1", "primary STARTED n2"]);
    const nowhere = { index_name: "logs", node_id: "n2" };
    const refused = await client.ok("Reroute", { commands: [{ swap_primary: nowhere }] });
    expect(refused.answers[0]?.text).toContain("no started in-sync replica on node n2");
  });

  it.each(["allocate_stale_primary", "allocate_empty_primary"] as const)(
    "accept %s only for a lost primary and only with accept_data_loss",
    async (kind) => {
      scene.registerNodes("n1", "n2");
      scene.createStartedIndex("logs", ["n1"]);
      const order = { index_name: "logs", node_id: "n2", accept_data_loss: true };
      const active = await client.ok("Reroute", { commands: [{ [kind]: order }] });
      expect(active.answers[0]?.text).toContain("the primary is not unassigned");
      scene.loseNode("n1");
      const timid = { ...order, accept_data_loss: false };
      const refused = await client.ok("Reroute", { commands: [{ [kind]: timid }] });
      expect(refused.is_accepted).toBe(false);
      expect(refused.answers[0]?.text).toContain("accept_data_loss");
      const offline = { ...order, node_id: "n1" };
      const gone = await client.ok("Reroute", { commands: [{ [kind]: offline }] });
      expect(gone.answers[0]?.text).toContain("n1");
      expect(gone.is_accepted).toBe(false);
      const answer = await client.ok("Reroute", { commands: [{ [kind]: order }] });
      expect(answer.answers[0]?.text).toMatch(/^node \[n1\] has a complete copy and can return/);
      expect(answer.is_accepted).toBe(true);
      expect(scene.copiesOf("logs")).toEqual(["primary INITIALIZING n2"]);
    },
  );

  it("are rejected if the request is empty, malformed or over a size limit", async () => {
    const none = await client.refused("Reroute", {});
    expect(none.text).toContain("commands is empty");
    const odd = await client.refused("Reroute", { commands: [{}] });
    expect(odd.text).toContain("commands[0]");
    const nameless = await client.refused("Reroute", { commands: [{ move: {} }] });
    expect(nameless.code).toBe(status.INVALID_ARGUMENT);
    const cancel = { index_name: "logs", node_id: "n1" };
    const many = Array.from({ length: 1_001 }, () => ({ cancel }));
    expect((await client.refused("Reroute", { commands: many })).text).toContain("1001");
    const unknown = await client.ok("Reroute", { commands: [{ cancel }] });
    expect(unknown.answers[0]?.text).toBe("index not found: logs");
    const long = { commands: [{ cancel }], owner: "e".repeat(2_000) };
    expect((await client.refused("Reroute", long)).text).toContain("owner is longer");
  });
});

describe("RetryFailed", () => {
  function failing(name: string): void {
    scene.createStartedIndex(name, ["n1"], { numberOfReplicas: 1 });
    scene.assign(name, 1, "n2");
    scene.fail(name, 1);
  }

  function attemptsOf(name: string): number {
    const copy = scene.copy(name, 1);
    return copy.state === "UNASSIGNED" ? copy.failedAttempts : -1;
  }

  it("resets the count of failed allocations for the named shards, or for all", async () => {
    scene.registerNodes("n1", "n2");
    for (const name of ["a", "b", "c"]) failing(name);
    scene.createStartedIndex("fine", ["n1"]);
    const named = [{ index_name: "b" }, { index_name: "fine" }];
    expect((await client.ok("RetryFailed", { shards: named })).shards_count).toBe(1);
    expect(["a", "b", "c"].map(attemptsOf)).toEqual([1, 0, 1]);
    expect((await client.ok("RetryFailed", {})).shards_count).toBe(2);
    expect(["a", "b", "c"].map(attemptsOf)).toEqual([0, 0, 0]);
    expect((await client.ok("RetryFailed", {})).shards_count).toBe(0);
    const wrong = await client.refused("RetryFailed", { shards: [{ index_name: "z" }] });
    expect(wrong.errorCode).toBe("index_not_found");
  });
});
