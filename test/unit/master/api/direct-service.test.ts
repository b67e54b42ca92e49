/** Direct calls of the service return the same results as calls over gRPC. */
import { status } from "@grpc/grpc-js";
import { beforeEach, describe, expect, it, vi } from "vitest";

import { createDirectService, type DirectCall } from "../../../support/api/direct-service.js";
import { FakeControlPlane } from "../../../support/fake-control-plane.js";
import { testDeps } from "../../../support/api/grpc-harness.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

const silentAddress = "10.0.0.9:9301";

let clock: VirtualClock;
let plane: FakeControlPlane;
let deps: ReturnType<typeof testDeps>;
let forwarded: unknown[];
let call: DirectCall;
let caller: { peerAddress: string; signal: AbortSignal };
let leaderPlane: FakeControlPlane;

beforeEach(() => {
  clock = new VirtualClock();
  plane = new FakeControlPlane(clock);
  deps = testDeps(plane, clock);
  forwarded = [];
  call = createDirectService({
    ...deps,
    advertiseHost: "10.0.0.1",
    forwardToLeader: ({ method, request, signal }, address) => {
      forwarded.push({ request, address, signal });
      if (address === silentAddress) return new Promise(() => undefined);
      return leader(method, request, { ...caller, forwarded: true });
    },
  });
  leaderPlane = new FakeControlPlane(clock);
  const ofLeader = { ...testDeps(leaderPlane, clock), advertiseHost: "10.0.0.2" };
  const leader = createDirectService({
    ...ofLeader,
    forwardToLeader: () => new Promise(() => undefined),
  });
  caller = { peerAddress: "10.0.0.7:1234", signal: new AbortController().signal };
});

const node = { node_id: "n1", node_type: "NODE_TYPE_DATA", bind_addr: "0.0.0.0", grpc_port: 9303 };

describe("a master's in-process API", () => {
  it("registers a node bound to 0.0.0.0 under the IP address that the request came from", async () => {
    expect(await call("RegisterNode", node, caller)).toMatchObject({
      acknowledged: true,
      cluster_uuid: "cluster-uuid",
    });
    expect(plane.state.nodes.get("n1")).toMatchObject({ bindAddr: "10.0.0.7", grpcPort: 9303 });
  });

  it("returns the GetClusterState response as a decoded message, not as bytes", async () => {
    await call("RegisterNode", node, caller);
    const request = { include_nodes: true, include_indices: true, include_routing: true };
    expect(await call("GetClusterState", request, caller)).toMatchObject({
      cluster_uuid: "cluster-uuid",
      nodes: [{ node_id: "n1" }],
    });
  });

  it("fails with the same status codes as the gRPC API", async () => {
    const missing = call("GetIndexMetadata", { index_name: "none" }, caller);
    await expect(missing).rejects.toMatchObject({
      code: status.NOT_FOUND,
      message: "index not found: none",
    });
    const wrong = call("RegisterNode", { ...node, node_id: "" }, caller);
    await expect(wrong).rejects.toMatchObject({ code: status.INVALID_ARGUMENT });
  });

  it("fails a write at the caller's deadline if there is no leader", async () => {
    plane.hasLeader = false;
    const write = call("DeleteIndex", { index_name: "x" }, { ...caller, deadlineMs: 3_000 });
    const outcome = expect(write).rejects.toMatchObject({ code: status.FAILED_PRECONDITION });
    await plane.untilCallWaits();
    clock.advanceSync(3_000);
    await outcome;
  });

  it("does not apply a write that the caller aborts while there is no leader", async () => {
    plane.hasLeader = false;
    const gone = new AbortController();
    const write = call("DeleteIndex", { index_name: "x" }, { ...caller, signal: gone.signal });
    const outcome = expect(write).rejects.toMatchObject({ code: expect.any(Number) as number });
    await plane.untilCallWaits();
    gone.abort();
    await outcome;
    expect(plane.state.version).toBe(1);
  });

  it("forwards a data node's heartbeat to the leader at most once", async () => {
    await call("RegisterNode", node, caller);
    plane.setLeader({ ...plane.leaderView, isSelf: false, grpcAddress: "10.0.0.2:9301" });
    await call("NodeHeartbeat", { node_id: "n1" }, caller);
    expect(forwarded).toMatchObject([{ request: { node_id: "n1" }, address: "10.0.0.2:9301" }]);
    await call("NodeHeartbeat", { node_id: "n1" }, { ...caller, forwarded: true });
    expect(forwarded).toHaveLength(1);
  });

  it("forwards calls to the leader while the master cannot write its Raft log", async () => {
    plane.fallsBehind = true;
    plane.setLeader({ ...plane.leaderView, isSelf: false, grpcAddress: "10.0.0.2:9301" });
    expect(await call("RegisterNode", node, caller)).toMatchObject({ acknowledged: true });
    expect(leaderPlane.state.nodes.get("n1")).toMatchObject({ bindAddr: "10.0.0.7" });
    const missing = call("GetIndexMetadata", { index_name: "none" }, caller);
    await expect(missing).rejects.toMatchObject({ code: status.NOT_FOUND });
  });

  it("records a data node's heartbeat locally if the master is the leader", async () => {
    await call("RegisterNode", node, caller);
    await call("NodeHeartbeat", { node_id: "n1", stats: { total_shards: 3 } }, caller);
    expect(deps.nodeReports.heartbeats).toMatchObject([
      { nodeId: "n1", stats: { totalShards: 3 } },
    ]);
  });
});

describe("a call that was forwarded to a silent leader", () => {
  function follow(grpcAddress: string): void {
    plane.setLeader({ ...plane.leaderView, isSelf: false, grpcAddress });
  }

  async function untilForwarded(): Promise<void> {
    await vi.waitUntil(() => forwarded.length === 1);
  }

  beforeEach(() => {
    plane.fallsBehind = true;
    follow(silentAddress);
  });

  it("goes to the next leader without a delay, if it is safe to repeat", async () => {
    const response = call("RegisterNode", node, caller);
    await untilForwarded();
    follow("");
    follow("10.0.0.2:9301");
    expect(await response).toMatchObject({ acknowledged: true });
    expect(forwarded).toMatchObject([{ signal: { aborted: true } }, { address: "10.0.0.2:9301" }]);
  });

  it.each([
    ["it is not safe to repeat", "DeleteIndex", { index_name: "x" }, "10.0.0.2:9301"],
    ["the same leader returns", "RegisterNode", node, silentAddress],
  ])("is not sent again if %s", async (_, method, request, next) => {
    const response = call(method, request, { ...caller, deadlineMs: 3000 });
    const outcome = expect(response).rejects.toMatchObject({ code: status.DEADLINE_EXCEEDED });
    await untilForwarded();
    follow("");
    follow(next);
    await clock.advance(3000);
    await outcome;
    expect(forwarded).toHaveLength(1);
  });
});
