/** Calls that only the leader can serve, sent to followers. */
import { Metadata, Server, ServerCredentials, status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";

import { stopForwardingMsMax } from "../../../../src/master/api/limits.js";
import { MasterError } from "../../../../src/common/base/errors.js";
import { systemClock } from "../../../../src/common/host/system-clock.js";
import { AllocationOutcomeClient } from "../../../support/api/allocation-outcome-client.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";
import { freePorts } from "../../../support/processes.js";
import { indexCreate, nodeRegister } from "../../../support/state/commands.js";

let leader: GrpcHarness;
let follower: GrpcHarness;
let client: AllocationOutcomeClient;

/** Sets the leader that a member follows. */
function follow(member: GrpcHarness, grpcAddress: string): void {
  member.controlPlane.setLeader({
    ...member.controlPlane.leaderView,
    isSelf: false,
    nodeId: grpcAddress === "" ? "" : "another",
    grpcAddress,
  });
}

function addressOf(member: GrpcHarness): string {
  return `127.0.0.1:${String(member.port)}`;
}

beforeEach(async () => {
  leader = new GrpcHarness({ clock: systemClock });
  follower = new GrpcHarness({ clock: systemClock, advertiseHost: "10.0.0.8" });
  await leader.start();
  await follower.start();
  follow(follower, addressOf(leader));
  client = new AllocationOutcomeClient(follower.port);
  leader.controlPlane.accept(nodeRegister("n1"));
});

afterEach(async () => {
  client.close();
  await follower.stop();
  await leader.stop();
});

const exclusion = { node_id: "n1", kind: "NODE_INTENT_KIND_EXCLUDE", owner: "eve" } as const;

describe("a member that is not the leader", () => {
  it("forwards a call to the leader, and returns the leader's response", async () => {
    const { nodes } = await client.ok("ListDataNodes", {});
    expect(nodes.map((one) => one.node_id)).toEqual(["n1"]);
    const { intent } = await client.ok("SetNodeIntent", exclusion);
    expect(intent?.owner).toBe("eve");
    expect(leader.controlPlane.state.intents.size).toBe(1);
    expect(follower.controlPlane.state.intents.size).toBe(0);
  });

  it("includes the original caller's address when it forwards a call to the leader", async () => {
    await client.ok("SetNodeIntent", exclusion);
    const line = leader.deps.log.lines.find((one) => one.fields["event"] === "node-intent-set");
    expect(line?.fields["origin"]).toMatch(/^127\.0\.0\.1:\d+ by 127\.0\.0\.1:\d+$/);
  });

  it("returns the leader's error code and message for a forwarded call", async () => {
    leader.controlPlane.accept(indexCreate("logs"));
    const cancel = { index_name: "logs", node_id: "n1" };
    const answer = await client.ok("Reroute", { commands: [{ cancel }] });
    expect(answer.answers[0]?.text).toContain("no copy of the shard is on node n1");
    const named = { index_name: "nope" };
    expect(await client.refused("ExplainShard", named)).toEqual({
      code: status.NOT_FOUND,
      errorCode: "index_not_found",
      text: "index not found: nope",
    });
    const form = await client.refused("Reroute", {});
    expect(form).toMatchObject({ code: status.INVALID_ARGUMENT, errorCode: "invalid_argument" });
  });

  it("forwards AllocateShard, because the leader knows which data nodes are ready", async () => {
    leader.controlPlane.accept(nodeRegister("n2"));
    leader.controlPlane.accept(indexCreate("logs"));
    leader.deps.leaderQueries.statsOverrides = { isReady: (nodeId) => nodeId === "n2" };
    const request = { index_name: "logs", is_primary: true, preferred_node_id: "n1" };
    const { node_id: nodeId } = await follower.ok("AllocateShard", request);
    expect(nodeId).toBe("n2");
    expect(leader.controlPlane.proposals).toHaveLength(1);
    expect(follower.controlPlane.proposals).toEqual([]);
  });

  it("does not forward a call that was already forwarded", async () => {
    const metadata = new Metadata();
    metadata.set("quidditch-forwarded", "10.0.0.7:5");
    const refused = await client.refused("ListDataNodes", {}, { metadata });
    expect(refused).toMatchObject({ code: status.FAILED_PRECONDITION, errorCode: "not_leader" });
    expect(leader.deps.leaderQueries.viewReadsCount).toBe(0);
  });

  it("fails with no_leader if two members each consider the other the leader", async () => {
    follow(leader, addressOf(follower));
    const refused = await client.refused("ListDataNodes", {}, { deadlineMs: 900 });
    expect(refused).toMatchObject({ code: status.FAILED_PRECONDITION, errorCode: "no_leader" });
  });

  it("holds a call until a leader is known, and then forwards the call", async () => {
    follow(follower, "");
    const answer = client.ok("ListDataNodes", {});
    setImmediate(() => {
      follow(follower, addressOf(leader));
    });
    expect((await answer).nodes).toHaveLength(1);
  });

  it("retries a read at the new leader if the old leader is unreachable", async () => {
    const [port] = await freePorts(1);
    follow(follower, `127.0.0.1:${String(port)}`);
    const answer = client.ok("ListDataNodes", {});
    setImmediate(() => {
      follow(follower, addressOf(leader));
    });
    expect((await answer).nodes).toHaveLength(1);
  });

  it("handles a waiting call itself if it is elected leader", async () => {
    follow(follower, "");
    const answer = client.ok("ListDataNodes", {});
    setImmediate(() => {
      const { leaderView } = follower.controlPlane;
      follower.controlPlane.setLeader({ ...leaderView, isSelf: true });
    });
    expect((await answer).nodes).toEqual([]);
    expect(leader.deps.leaderQueries.viewReadsCount).toBe(0);
  });

  it("fails Reroute with leader_lost if the leader is unreachable", async () => {
    const [port] = await freePorts(1);
    follow(follower, `127.0.0.1:${String(port)}`);
    const cancel = { index_name: "logs", node_id: "n1" };
    const refused = await client.refused("Reroute", { commands: [{ cancel }] });
    expect(refused).toMatchObject({ code: status.UNAVAILABLE, errorCode: "leader_lost" });
    expect(refused.text).toContain(`the leader at 127.0.0.1:${String(port)} did not answer`);
  });

  it("ends a forwarded call at the caller's deadline if the leader does not respond", async () => {
    leader.controlPlane.hasLeader = false;
    const refused = await client.refused("ListDataNodes", {}, { deadlineMs: 700 });
    // Either member may notice the deadline first.
    expect([status.DEADLINE_EXCEEDED, status.FAILED_PRECONDITION]).toContain(refused.code);
  });

  it("reports that the leader runs an older release if the leader does not implement the called method", async () => {
    const old = new Server();
    const port = await new Promise<number>((resolve, reject) => {
      old.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, bound) => {
        if (error === null) resolve(bound);
        else reject(error);
      });
    });
    onTestFinished(() => {
      old.forceShutdown();
    });
    follow(follower, `127.0.0.1:${String(port)}`);
    const refused = await client.refused("ListDataNodes", {});
    expect(refused).toMatchObject({ code: status.UNIMPLEMENTED, errorCode: "unimplemented" });
    expect(refused.text).toContain("it runs an older release");
    expect(refused.text).toContain("upgrade finish");
  });

  it("stops forwarding calls to the leader shortly after its own shutdown begins", async () => {
    const member = new GrpcHarness();
    await member.start();
    const direct = new AllocationOutcomeClient(member.port);
    onTestFinished(async () => {
      direct.close();
      await member.stop();
    });
    follow(member, "");
    const run = vi.spyOn(member.deps.leaderCalls, "run");
    const answer = direct.refused("ListDataNodes", {});
    await expect.poll(() => run.mock.calls.length, { timeout: 20_000 }).toBe(1);
    const stopped = member.server.stop(60_000);
    member.clock.advanceSync(stopForwardingMsMax);
    follow(member, addressOf(leader));
    expect(await answer).toMatchObject({ code: status.FAILED_PRECONDITION, errorCode: "stopping" });
    expect(leader.deps.leaderQueries.viewReadsCount).toBe(0);
    await stopped;
  });
});

describe("a follower that cannot append log entries to its disk", () => {
  const node = { node_id: "n2", node_type: "NODE_TYPE_DATA", grpc_port: 9303 } as const;

  beforeEach(() => {
    follower.controlPlane.fallsBehind = true;
  });

  it("serves reads from the leader's state", async () => {
    leader.controlPlane.accept(indexCreate("logs"));
    const asked = { include_routing: true, include_nodes: true };
    const { routing_table: routing, nodes } = await follower.ok("GetClusterState", asked);
    expect(Object.keys(routing?.indices ?? {})).toEqual(["logs"]);
    expect(nodes.map((one) => one.node_id)).toEqual(["n1"]);
    const { metadata } = await follower.ok("GetIndexMetadata", { index_name: "logs" });
    expect(metadata?.index_name).toBe("logs");
    const unknown = await follower.refused("GetIndexMetadata", { index_name: "nope" });
    expect(unknown).toMatchObject({ code: status.NOT_FOUND, text: "index not found: nope" });
  });

  it("forwards index changes and data node registrations to the leader", async () => {
    const index = { index_name: "logs", settings: {}, wait_for_active_shards: 0 };
    await follower.ok("CreateIndex", index);
    expect(leader.controlPlane.state.indices.has("logs")).toBe(true);
    await follower.ok("DeleteIndex", { index_name: "logs" });
    expect(leader.controlPlane.state.indices.has("logs")).toBe(false);
    await follower.ok("RegisterNode", { ...node, bind_addr: "0.0.0.0" });
    expect(leader.controlPlane.state.nodes.get("n2")?.bindAddr).toBe("10.0.0.8");
    const { acknowledged } = await follower.ok("NodeHeartbeat", { node_id: "n2" });
    expect(acknowledged).toBe(true);
    await follower.ok("UnregisterNode", { node_id: "n2" });
    expect(leader.controlPlane.state.nodes.has("n2")).toBe(false);
    expect((await client.ok("GetClusterSettings", {})).settings).toBeDefined();
    expect(follower.controlPlane.proposals).toEqual([]);
  });

  it("retries a data node's registration if the leader is overloaded", async () => {
    const full = new MasterError("overloaded", "the disks of most members are nearly full");
    leader.controlPlane.failures.push(full, full);
    const refused = await follower.refused("CreateIndex", { index_name: "logs", settings: {} });
    expect(refused).toMatchObject({ code: status.RESOURCE_EXHAUSTED, text: full.message });
    follow(follower, "");
    const registered = follower.ok("RegisterNode", { ...node, bind_addr: "10.0.0.9" });
    setImmediate(() => {
      follow(follower, addressOf(leader));
    });
    expect((await registered).acknowledged).toBe(true);
    expect(leader.controlPlane.failures).toEqual([]);
  });
});

describe("the leader", () => {
  it("finishes taking over after an election before it answers a query", async () => {
    leader.deps.leaderQueries.viewCallsToFailCount = 2;
    const { nodes } = await client.ok("ListDataNodes", {});
    expect(nodes).toHaveLength(1);
    expect(leader.deps.leaderQueries.viewReadsCount).toBe(3);
  });

  it("responds only after a quorum confirms that it is still the leader", async () => {
    leader.controlPlane.hasLeader = false;
    const direct = new AllocationOutcomeClient(leader.port);
    onTestFinished(() => {
      direct.close();
    });
    const answer = direct.refused("ListDataNodes", {}, { deadlineMs: 700 });
    await leader.controlPlane.untilCallWaits();
    expect(leader.deps.leaderQueries.viewReadsCount).toBe(0);
    expect([status.DEADLINE_EXCEEDED, status.FAILED_PRECONDITION]).toContain((await answer).code);
  });

  it("does not retry a Reroute whose outcome is unknown after a leader change", async () => {
    const text = "another leader, outcome unknown";
    leader.controlPlane.failures.push(new MasterError("leader_lost", text));
    leader.controlPlane.accept(nodeRegister("n2", { bindAddr: "10.0.0.2" }));
    leader.controlPlane.accept(indexCreate("logs"));
    const place = { index_name: "logs", node_id: "n2", accept_data_loss: true };
    const order = { commands: [{ allocate_empty_primary: place }] };
    const refused = await client.refused("Reroute", order);
    expect(refused).toMatchObject({ code: status.UNAVAILABLE, errorCode: "leader_lost", text });
    expect(leader.controlPlane.proposals).toHaveLength(1);
  });
});
