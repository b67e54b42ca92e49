/** Every unary method over a real connection, with valid and invalid requests. */
import { Metadata, status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { MasterError } from "../../../../src/common/base/errors.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";
import { indexCreate, nodeOffline, nodeRegister } from "../../../support/state/commands.js";

let harness: GrpcHarness;

beforeEach(async () => {
  harness = new GrpcHarness();
  await harness.start();
});

afterEach(async () => {
  await harness.stop();
});

/** An index whose shards are on n1, started. */
async function startedIndex(name: string, shards = 1): Promise<void> {
  harness.controlPlane.accept(indexCreate(name, { numberOfShards: shards }));
  const uuid = harness.controlPlane.state.indices.get(name)?.uuid ?? "";
  for (let shard = 0; shard < shards; shard += 1) {
    const { allocation } = await harness.ok("AllocateShard", {
      index_name: name,
      shard_id: shard,
      is_primary: true,
    });
    expect(allocation?.state).toBe("SHARD_STATE_INITIALIZING");
    const copy = harness.controlPlane.state.indices.get(name)?.shards[shard]?.copies[0];
    await harness.ok("ReportShardStarted", {
      node_id: "n1",
      index_name: name,
      index_uuid: uuid,
      shard_id: shard,
      allocation_id: copy?.allocationId ?? "",
      primary_term: 0,
    });
  }
}

describe("CreateIndex", () => {
  it("creates the requested number of replicas, or one replica if the request asks for the default", async () => {
    const requests = [
      { settings: {} },
      { settings: { number_of_replicas: 2 } },
      { settings: {}, default_replicas: true },
      { settings: { number_of_replicas: 3 }, default_replicas: true },
    ];
    const counts: number[] = [];
    for (const [position, request] of requests.entries()) {
      const index_name = `a${String(position)}`;
      await harness.ok("CreateIndex", { index_name, wait_for_active_shards: 0, ...request });
      const { metadata } = await harness.ok("GetIndexMetadata", { index_name });
      counts.push(metadata?.settings?.number_of_replicas ?? 0);
    }
    expect(counts).toEqual([0, 2, 1, 1]);
  });

  it("returns without waiting for shards if wait_for_active_shards is 0", async () => {
    const response = await harness.ok("CreateIndex", {
      index_name: "logs",
      settings: { number_of_shards: 3, number_of_replicas: 1 },
      wait_for_active_shards: 0,
    });
    const record = harness.controlPlane.state.indices.get("logs");
    expect(response).toMatchObject({
      acknowledged: true,
      index_name: "logs",
      version: harness.controlPlane.state.version,
      shards_acknowledged: false,
      index_uuid: record?.uuid,
    });
    expect(record?.settings).toMatchObject({ numberOfShards: 3, delayedTimeoutMs: 60_000 });
  });

  it("defaults to one shard and no replicas", async () => {
    await harness.ok("CreateIndex", { index_name: "logs", settings: {} });
    const settings = harness.controlPlane.state.indices.get("logs")?.settings;
    expect(settings).toMatchObject({ numberOfShards: 1, numberOfReplicas: 0 });
  });

  it("returns at once if no node can hold the shards", async () => {
    const response = await harness.ok("CreateIndex", { index_name: "logs", settings: {} });
    expect(response).toMatchObject({ acknowledged: true, shards_acknowledged: false });
  });

  it("is refused if every data node has files of a deleted index with the same name", async () => {
    harness.controlPlane.accept(nodeRegister("n1", { capabilities: [] }));
    await startedIndex("logs");
    await harness.ok("DeleteIndex", { index_name: "logs" });
    const refused = await harness.refused("CreateIndex", { index_name: "logs", settings: {} });
    expect(refused.code).toBe(status.ABORTED);
    expect(refused.text).toMatch(
      /no data node can take its shards.*\[n1\].*remove the folder logs/,
    );
    expect(harness.controlPlane.state.indices.has("logs")).toBe(false);
    // Another node can hold it, even if that node is temporarily absent.
    harness.controlPlane.accept(nodeRegister("n2", { capabilities: [] }));
    harness.controlPlane.accept(nodeOffline("n2"));
    const created = await harness.ok("CreateIndex", { index_name: "logs", settings: {} });
    expect(created).toMatchObject({ acknowledged: true, shards_acknowledged: false });
    expect(created.warnings).toHaveLength(1);
    expect(created.warnings[0]).toContain("only 1 of 2 data nodes can take shards of index [logs]");
  });

  it("warns if replicas are requested but no data node supports replication", async () => {
    const settings = { number_of_replicas: 1 };
    const create = async (index_name: string): Promise<string[]> =>
      (await harness.ok("CreateIndex", { index_name, settings, wait_for_active_shards: 0 }))
        .warnings;
    expect(await create("before")).toEqual([]);
    harness.controlPlane.accept(nodeRegister("n1", { capabilities: [] }));
    const [warning] = await create("logs");
    expect(warning).toContain("set index.number_of_replicas=0");
    expect(harness.deps.log.lines.at(-1)?.fields).toMatchObject({ event: "index-warning" });
    // A copy needs two nodes that can send and receive it.
    for (const nodeId of ["n2", "n3"]) harness.controlPlane.accept(nodeRegister(nodeId));
    expect(await create("after")).toEqual([]);
  });

  it.each([
    ["cluster.routing.allocation.enable", "none", 1],
    ["cluster.routing.allocation.enable", "new_primaries", 2],
    ["index.routing.allocation.enable", "none", 1],
  ])("does not wait for copies that cannot start because of %s=%s", async (key, value, copies) => {
    harness.controlPlane.accept(nodeRegister("n1"));
    const isOfIndex = key.startsWith("index.");
    if (!isOfIndex) {
      harness.controlPlane.accept({ kind: "cluster.settings", changes: { [key]: value } });
    }
    const custom = isOfIndex ? { [key]: value } : {};
    const response = await harness.ok("CreateIndex", {
      index_name: "logs",
      settings: { number_of_replicas: 1, custom },
      wait_for_active_shards: copies,
    });
    expect(response).toMatchObject({ acknowledged: true, shards_acknowledged: false });
  });

  it("waits until the primaries are started", async () => {
    harness.controlPlane.accept(nodeRegister("n1"));
    const created = harness.ok("CreateIndex", { index_name: "logs", settings: {} });
    const watch = harness.watch({ from_version: 0 });
    await watch.until(() => harness.controlPlane.state.indices.has("logs"));
    const { allocation } = await harness.ok("AllocateShard", {
      index_name: "logs",
      shard_id: 0,
      is_primary: true,
    });
    expect(allocation?.node_id).toBe("n1");
    const record = harness.controlPlane.state.indices.get("logs");
    await harness.ok("ReportShardStarted", {
      node_id: "n1",
      index_name: "logs",
      index_uuid: record?.uuid ?? "",
      shard_id: 0,
      allocation_id: record?.shards[0]?.copies[0]?.allocationId ?? "",
    });
    expect(await created).toMatchObject({ acknowledged: true, shards_acknowledged: true });
    watch.cancel();
  });

  it("returns shards_acknowledged=false if the shards do not start within 5 s", async () => {
    harness.controlPlane.accept(nodeRegister("n1"));
    const created = harness.ok("CreateIndex", { index_name: "logs", settings: {} });
    const watch = harness.watch({ from_version: 0 });
    await watch.until(({ events }) => events.some((event) => event.change.indices.length > 0));
    harness.clock.advanceSync(5_000);
    expect(await created).toMatchObject({ acknowledged: true, shards_acknowledged: false });
    expect(harness.controlPlane.watchCount).toBe(1);
    watch.cancel();
  });

  it.each([
    ["a request without index_name", { settings: {} }, status.INVALID_ARGUMENT],
    ["a request without settings", { index_name: "logs" }, status.INVALID_ARGUMENT],
    ["a name that is a path", { index_name: "a/../b", settings: {} }, status.INVALID_ARGUMENT],
    ["an upper-case name", { index_name: "Logs", settings: {} }, status.INVALID_ARGUMENT],
    [
      "a negative number of shards",
      { index_name: "logs", settings: { number_of_shards: -1 } },
      status.INVALID_ARGUMENT,
    ],
    [
      "wait_for_active_shards above the number of copies",
      { index_name: "logs", settings: {}, wait_for_active_shards: 2 },
      status.INVALID_ARGUMENT,
    ],
  ])("refuses %s", async (_what, request, code) => {
    const before = harness.controlPlane.proposals.length;
    expect(await harness.refused("CreateIndex", request)).toMatchObject({ code });
    expect(harness.controlPlane.proposals).toHaveLength(before);
  });

  it("rejects a name that already exists", async () => {
    harness.controlPlane.accept(indexCreate("logs"));
    expect(await harness.refused("CreateIndex", { index_name: "logs", settings: {} })).toEqual({
      code: status.ALREADY_EXISTS,
      errorCode: "index_already_exists",
      text: expect.stringContaining("already exists") as string,
    });
  });
});

describe("DeleteIndex", () => {
  it("deletes an index only if it exists and has the expected version and UUID", async () => {
    harness.controlPlane.accept(indexCreate("logs"));
    const wrong = { index_name: "logs", expected_version: 99 };
    expect(await harness.refused("DeleteIndex", wrong)).toMatchObject({ code: status.ABORTED });
    const other = { index_name: "logs", expected_index_uuid: "another" };
    expect(await harness.refused("DeleteIndex", other)).toMatchObject({ code: status.ABORTED });
    const response = await harness.ok("DeleteIndex", { index_name: "logs" });
    expect(response).toMatchObject({
      acknowledged: true,
      version: harness.controlPlane.state.version,
    });
    expect(await harness.refused("DeleteIndex", { index_name: "logs" })).toMatchObject({
      code: status.NOT_FOUND,
      text: "index not found: logs",
    });
    const unnamed = await harness.refused("DeleteIndex", {});
    expect(unnamed.code).toBe(status.INVALID_ARGUMENT);
  });
});

describe("UpdateIndexSettings", () => {
  it("changes the given settings and keeps the rest", async () => {
    harness.controlPlane.accept(indexCreate("logs", { custom: { a: "1", b: "2" } }));
    const before = harness.controlPlane.state.indices.get("logs")?.settings;
    await harness.ok("UpdateIndexSettings", {
      index_name: "logs",
      settings: { number_of_shards: 1, refresh_interval: "30s", custom: { a: "", c: "3" } },
    });
    expect(harness.controlPlane.state.indices.get("logs")?.settings).toEqual({
      ...before,
      refreshInterval: "30s",
      custom: { b: "2", c: "3" },
    });
    const none = { index_name: "logs", settings: { number_of_replicas: 2 } };
    await harness.ok("UpdateIndexSettings", none);
    expect(harness.controlPlane.state.indices.get("logs")?.settings.numberOfReplicas).toBe(2);
  });

  it("rejects a new shard count, empty settings and a wrong expected_version", async () => {
    harness.controlPlane.accept(indexCreate("logs"));
    const refused = (request: object): Promise<{ code: number }> =>
      harness.refused("UpdateIndexSettings", { index_name: "logs", ...request });
    expect(await refused({ settings: { number_of_shards: 5 } })).toMatchObject({
      code: status.INVALID_ARGUMENT,
    });
    expect(await refused({})).toMatchObject({ code: status.INVALID_ARGUMENT });
    const conflict = { settings: { refresh_interval: "5s" }, expected_version: 77 };
    expect(await refused(conflict)).toMatchObject({ code: status.ABORTED });
    const unknown = { index_name: "nothing", settings: { refresh_interval: "5s" } };
    expect(await refused(unknown)).toMatchObject({ code: status.NOT_FOUND });
  });
});

describe("AllocateShard", () => {
  it("does not move an already allocated shard to a different preferred node", async () => {
    for (const id of ["n1", "n2"]) harness.controlPlane.accept(nodeRegister(id));
    harness.controlPlane.accept(indexCreate("logs"));
    const request = { index_name: "logs", shard_id: 0, is_primary: true, preferred_node_id: "n2" };
    expect(await harness.ok("AllocateShard", request)).toMatchObject({
      acknowledged: true,
      node_id: "n2",
      allocation: { node_id: "n2", state: "SHARD_STATE_INITIALIZING" },
    });
    const again = await harness.ok("AllocateShard", { ...request, preferred_node_id: "n1" });
    expect(again.node_id).toBe("n2");
    expect(harness.controlPlane.proposals).toHaveLength(1);
  });

  it("chooses another node if the preferred node cannot hold shards", async () => {
    harness.controlPlane.accept(nodeRegister("n1"));
    harness.controlPlane.accept(nodeRegister("n2", { nodeType: "coordination" }));
    harness.controlPlane.accept(indexCreate("logs"));
    const response = await harness.ok("AllocateShard", {
      index_name: "logs",
      is_primary: true,
      preferred_node_id: "n2",
    });
    expect(response.node_id).toBe("n1");
  });

  it("rejects a shard that does not exist, or that no node can hold", async () => {
    harness.controlPlane.accept(indexCreate("logs"));
    const refused = (request: object): Promise<{ code: number; text: string }> =>
      harness.refused("AllocateShard", { index_name: "logs", is_primary: true, ...request });
    expect(await refused({ index_name: "nothing" })).toMatchObject({ code: status.NOT_FOUND });
    expect(await refused({ shard_id: 9 })).toMatchObject({ code: status.NOT_FOUND });
    expect(await refused({ shard_id: -1 })).toMatchObject({ code: status.INVALID_ARGUMENT });
    expect(await refused({ is_primary: false })).toMatchObject({ code: status.NOT_FOUND });
    expect(await refused({ preferred_node_id: "n9" })).toMatchObject({ code: status.NOT_FOUND });
    expect(await refused({})).toMatchObject({ code: status.ABORTED });
  });

  it("retries after a version conflict on the shard", async () => {
    harness.controlPlane.accept(nodeRegister("n1"));
    harness.controlPlane.accept(indexCreate("logs"));
    harness.controlPlane.failures.push(new MasterError("version_conflict", "the shard changed"));
    const response = await harness.ok("AllocateShard", { index_name: "logs", is_primary: true });
    expect(response.node_id).toBe("n1");
    expect(harness.controlPlane.proposals).toHaveLength(2);
  });
});

describe("RebalanceShards", () => {
  it("starts shard relocations, unless the request is a dry run", async () => {
    harness.controlPlane.accept(nodeRegister("n1"));
    await startedIndex("logs", 4);
    harness.controlPlane.accept(nodeRegister("n2"));
    const { version } = harness.controlPlane.state;
    const dry = await harness.ok("RebalanceShards", { index_names: ["logs"], dry_run: true });
    expect(dry.relocations.length).toBeGreaterThan(0);
    expect(dry.relocations[0]).toMatchObject({ from_node: "n1", to_node: "n2" });
    expect(harness.controlPlane.state.version).toBe(version);
    const wet = await harness.ok("RebalanceShards", {});
    expect(wet.relocations.length).toBeGreaterThan(0);
    const copies = harness.controlPlane.state.indices.get("logs")?.shards.flatMap((s) => s.copies);
    expect(copies?.filter((copy) => copy.state === "RELOCATING")).toHaveLength(
      wet.relocations.length,
    );
  });

  it("refuses an unknown index", async () => {
    const refused = await harness.refused("RebalanceShards", { index_names: ["nothing"] });
    expect(refused).toMatchObject({ code: status.NOT_FOUND, text: "index not found: nothing" });
  });
});

describe("an index-not-found error", () => {
  it.each([
    ["1000 Chinese characters", "索".repeat(1000)],
    ["1000 percent signs", "%".repeat(1000)],
    ["a million letters", "x".repeat(1_000_000)],
  ])("fits gRPC's 8 KiB metadata limit if the index name has %s", async (_what, name) => {
    const other = new GrpcHarness();
    await other.start();
    const { error, trailer } = await other.call("GetIndexMetadata", { index_name: name });
    await other.stop();
    expect(error?.code).toBe(status.NOT_FOUND);
    expect(error?.details).toMatch(/^index not found: [索%x]{100}/);
    const fields = Object.entries(trailer.getMap());
    const metadataBytes = fields.reduce((sum, pair) => sum + pair.join("").length + 32, 0);
    expect(encodeURI(error?.details ?? "").length + metadataBytes).toBeLessThan(8 * 1024 - 200);
  });
});

describe("shard status reports", () => {
  it("are rejected without a node ID or a known allocation ID", async () => {
    harness.controlPlane.accept(nodeRegister("n1"));
    await startedIndex("logs");
    const uuid = harness.controlPlane.state.indices.get("logs")?.uuid ?? "";
    const report = {
      node_id: "n1",
      index_name: "logs",
      index_uuid: uuid,
      shard_id: 0,
      allocation_id: "unknown",
    };
    const started = await harness.refused("ReportShardStarted", report);
    expect(started.code).not.toBe(status.INTERNAL);
    const unnamed = await harness.refused("ReportShardStarted", { ...report, node_id: "" });
    expect(unnamed.code).toBe(status.INVALID_ARGUMENT);
    const failed = await harness.refused("ReportShardFailed", { ...report, allocation_id: "" });
    expect(failed.code).toBe(status.INVALID_ARGUMENT);
    const stale = await harness.refused("ReportShardFailed", {
      ...report,
      primary_allocation_id: "someone",
      primary_term: 1,
    });
    expect(stale.code).not.toBe(status.OK);
  });

  it("a failure report makes an initializing shard copy unassigned", async () => {
    harness.controlPlane.accept(nodeRegister("n1"));
    harness.controlPlane.accept(indexCreate("logs"));
    await harness.ok("AllocateShard", { index_name: "logs", is_primary: true });
    const record = harness.controlPlane.state.indices.get("logs");
    await harness.ok("ReportShardFailed", {
      node_id: "n1",
      index_name: "logs",
      index_uuid: record?.uuid ?? "",
      allocation_id: record?.shards[0]?.copies[0]?.allocationId ?? "",
      detail: "disk full",
    });
    const copy = harness.controlPlane.state.indices.get("logs")?.shards[0]?.copies[0];
    expect(copy).toMatchObject({ state: "UNASSIGNED", reason: "allocation_failed" });
  });
});

describe("RegisterNode", () => {
  const request = {
    node_id: "n1",
    node_type: "NODE_TYPE_DATA",
    bind_addr: "0.0.0.0",
    grpc_port: 9303,
    attributes: { storage_tier: "hot", max_shards: 100, version: "1.0.0" },
    capabilities: ["fencing", "peer_recovery", "of_tomorrow"],
  } as const;

  it("stores the caller's IP address for a node that binds to 0.0.0.0", async () => {
    const response = await harness.ok("RegisterNode", {
      ...request,
      capabilities: [...request.capabilities],
    });
    expect(response).toMatchObject({
      acknowledged: true,
      cluster_version: harness.controlPlane.state.version,
      cluster_uuid: "cluster-uuid",
      epoch: 1,
    });
    expect(harness.controlPlane.state.nodes.get("n1")).toMatchObject({
      bindAddr: "127.0.0.1",
      grpcPort: 9303,
      capabilities: ["fencing", "peer_recovery"],
    });
    expect(harness.deps.nodeReports.registrationChecks).toEqual([
      { nodeId: "n1", address: { host: "127.0.0.1", port: 9303 } },
    ]);
  });

  it("rejects a node ID that a live node uses, an empty ID and an invalid port", async () => {
    const capabilities: string[] = [];
    const refused = (more: object): Promise<{ code: number }> =>
      harness.refused("RegisterNode", { ...request, capabilities, ...more });
    expect(await refused({ node_id: "" })).toMatchObject({ code: status.INVALID_ARGUMENT });
    expect(await refused({ grpc_port: 0 })).toMatchObject({ code: status.INVALID_ARGUMENT });
    expect(await refused({ grpc_port: -5 })).toMatchObject({ code: status.INVALID_ARGUMENT });
    harness.deps.nodeReports.allowsRegistration = false;
    expect(await refused({})).toMatchObject({ code: status.ABORTED });
    expect(harness.controlPlane.state.nodes.size).toBe(0);
  });

  it.each([
    ["127.0.0.1:9303", "has a port"],
    ["node-1:9303", "has a port"],
    ["[::1]:9303", "has a port"],
    ["10.0.0", "neither an IP address nor the name of a host"],
    ["::1::", "neither an IP address nor the name of a host"],
  ])("rejects the node's host address %s with an error that says '%s'", async (bind_addr, text) => {
    const refused = await harness.refused("RegisterNode", {
      ...request,
      capabilities: [],
      bind_addr,
    });
    expect(refused).toMatchObject({ code: status.INVALID_ARGUMENT });
    expect(refused.text).toContain(text);
    expect(harness.controlPlane.state.nodes.size).toBe(0);
  });

  it("accepts host names and IP addresses", async () => {
    for (const bind_addr of ["node-1.example", "10.0.0.9", "::1", "[fe80::1]"]) {
      await harness.ok("RegisterNode", { ...request, capabilities: [], bind_addr });
    }
    expect(harness.controlPlane.state.nodes.get("n1")?.bindAddr).toBe("fe80::1");
  });

  it("requires a node type, but only warns about an unknown node capability", async () => {
    const { node_type, ...untyped } = request;
    const refused = await harness.refused("RegisterNode", { ...untyped, capabilities: [] });
    expect(refused).toMatchObject({ code: status.INVALID_ARGUMENT });
    expect(refused.text).toContain("node_type is required");
    const capabilities = ["peer-recovery", "fencing"];
    const { warnings } = await harness.ok("RegisterNode", { ...untyped, node_type, capabilities });
    expect(warnings).toHaveLength(1);
    expect(warnings[0]).toContain("capability [peer-recovery] is unknown to this master");
  });

  it("rejects a data node that uses TLS until the cluster is upgraded to support it", async () => {
    const { state } = harness.controlPlane;
    const secured = { ...request, capabilities: ["tls"] };
    harness.controlPlane.state = { ...state, featureVersion: 1 };
    const refused = await harness.refused("RegisterNode", secured);
    expect(refused.text).toContain("a data node with TLS needs feature version 6");
    harness.controlPlane.state = { ...state, featureVersion: 6 };
    await harness.ok("RegisterNode", secured);
    expect(harness.controlPlane.state.nodes.get("n1")?.capabilities).toEqual(["tls"]);
  });

  it("retries the registration internally if the leader is lost", async () => {
    harness.controlPlane.failures.push(new MasterError("leader_lost", "who knows"));
    const registered = harness.call("RegisterNode", { ...request, capabilities: [] });
    const retried = new Promise<void>((resolve) => {
      const look = (): void => {
        harness.clock.advanceSync(200);
        if (harness.controlPlane.proposals.length > 1) resolve();
        else setImmediate(look);
      };
      look();
    });
    await retried;
    expect((await registered).response).toMatchObject({ acknowledged: true });
    expect(harness.controlPlane.proposals[0]?.options.deadlineMs).toBeUndefined();
  });
});

describe("UnregisterNode", () => {
  it("removes the named node, and succeeds if the call is repeated", async () => {
    harness.controlPlane.accept(nodeRegister("n1"));
    expect(await harness.ok("UnregisterNode", { node_id: "n1" })).toEqual({ acknowledged: true });
    expect(harness.controlPlane.state.nodes.size).toBe(0);
    expect(await harness.ok("UnregisterNode", { node_id: "n1" })).toEqual({ acknowledged: true });
    const unnamed = await harness.refused("UnregisterNode", {});
    expect(unnamed.code).toBe(status.INVALID_ARGUMENT);
  });

  it("keeps the node if the call comes from an earlier process with that node ID", async () => {
    harness.controlPlane.accept(nodeRegister("n1", { processUuid: "second" }));
    const old = { node_id: "n1", process_uuid: "first" };
    expect(await harness.ok("UnregisterNode", old)).toEqual({ acknowledged: true });
    expect(harness.controlPlane.state.nodes.has("n1")).toBe(true);
    await harness.ok("UnregisterNode", { node_id: "n1", process_uuid: "second" });
    expect(harness.controlPlane.state.nodes.has("n1")).toBe(false);
  });
});

describe("NodeHeartbeat", () => {
  it("records the heartbeat on the leader without changing the cluster state version", async () => {
    harness.controlPlane.accept(nodeRegister("n1"));
    const { version } = harness.controlPlane.state;
    const stats = { total_shards: 3, cpu_usage_percent: Number.NaN };
    expect(await harness.ok("NodeHeartbeat", { node_id: "n1", stats })).toMatchObject({
      acknowledged: true,
      cluster_version: version,
    });
    expect(harness.deps.nodeReports.heartbeats).toMatchObject([
      { nodeId: "n1", stats: { totalShards: 3, cpuUsagePercent: 0 } },
    ]);
    expect(harness.controlPlane.state.version).toBe(version);
    expect(await harness.ok("NodeHeartbeat", { node_id: "n2" })).toMatchObject({
      acknowledged: false,
    });
    const unnamed = await harness.refused("NodeHeartbeat", {});
    expect(unnamed.code).toBe(status.INVALID_ARGUMENT);
  });

  it("returns an error, not a negative acknowledgement, if there is no leader", async () => {
    harness.controlPlane.hasLeader = false;
    const asked = harness.refused("NodeHeartbeat", { node_id: "n1" });
    await harness.controlPlane.untilCallWaits();
    harness.clock.advanceSync(2_000);
    expect(await asked).toMatchObject({
      code: status.FAILED_PRECONDITION,
      errorCode: "no_leader",
    });
  });

  it("is forwarded from a follower to the leader", async () => {
    const leader = new GrpcHarness();
    await leader.start();
    leader.controlPlane.accept(nodeRegister("n1"));
    harness.controlPlane.accept(nodeRegister("n1"));
    const grpcAddress = `127.0.0.1:${String(leader.port)}`;
    const heard = new Promise<string>((resolve) => {
      leader.deps.nodeReports.heartbeat = resolve;
    });
    harness.controlPlane.setLeader({
      ...harness.controlPlane.leaderView,
      nodeId: "master-2",
      isSelf: false,
      grpcAddress,
    });
    expect(await harness.ok("NodeHeartbeat", { node_id: "n1" })).toMatchObject({
      acknowledged: true,
    });
    expect(await heard).toBe("n1");
    expect(harness.deps.nodeReports.heartbeats).toEqual([]);
    await leader.stop();
  });
});

describe("the gRPC server", () => {
  it.each([
    ["no_leader", "FAILED_PRECONDITION"],
    ["not_leader", "FAILED_PRECONDITION"],
    ["stopping", "FAILED_PRECONDITION"],
    ["leader_lost", "UNAVAILABLE"],
    ["deadline", "DEADLINE_EXCEEDED"],
    ["overloaded", "RESOURCE_EXHAUSTED"],
    ["limit_exceeded", "RESOURCE_EXHAUSTED"],
    ["version_conflict", "ABORTED"],
    ["wrong_state", "ABORTED"],
    ["node_not_found", "NOT_FOUND"],
    ["shard_not_found", "NOT_FOUND"],
    ["unimplemented", "UNIMPLEMENTED"],
    ["corrupt", "DATA_LOSS"],
  ] as const)("returns the internal error code %s as status %s", async (code, expected) => {
    harness.controlPlane.failures.push(new MasterError(code, "said why", { shard: 7 }));
    const { error, trailer } = await harness.call("DeleteIndex", { index_name: "logs" });
    expect(error).toMatchObject({ code: status[expected], details: "said why" });
    expect(trailer.get("quidditch-error-code")).toEqual([code]);
    expect(trailer.get("quidditch-error-details")).toEqual(['{"shard":7}']);
    expect(trailer.get("quidditch-leader")).toEqual(["127.0.0.1:9301"]);
  });

  it("hides the details of an internal error from the caller, and logs them", async () => {
    harness.controlPlane.failures.push(new MasterError("internal", "secret", { path: "/secret" }));
    const { error, trailer } = await harness.call("DeleteIndex", { index_name: "logs" });
    expect(error?.code).toBe(status.INTERNAL);
    expect(error?.details).not.toContain("secret");
    expect(trailer.get("quidditch-error-details")).toEqual([]);
    expect(harness.deps.log.lines.filter((line) => line.level === "error")).toHaveLength(1);
  });

  it("delivers a long error message that has newlines and invalid Unicode", async () => {
    const text = `lone \ud800 surrogate, \n newline, ü and ${"x".repeat(10_000)}`;
    harness.controlPlane.failures.push(new MasterError("wrong_state", text, { name: "ü\n" }));
    const { error, trailer } = await harness.call("DeleteIndex", { index_name: "logs" });
    expect(error?.code).toBe(status.ABORTED);
    expect(error?.details).toContain("ü and xxx");
    expect(trailer.get("quidditch-error-details")).toEqual(['{"name":"\\u00fc\\n"}']);
  });

  it("refuses a call whose metadata is too large", async () => {
    const metadata = new Metadata();
    metadata.set("x-large", "a".repeat(20_000));
    const { error } = await harness.call("GetClusterState", {}, { metadata });
    expect(error?.code).toBe(status.RESOURCE_EXHAUSTED);
  });
});

describe("the server's time limit for a gRPC call", () => {
  it("is the caller's deadline (at most 60 s), or 8 s if the caller sets no deadline", async () => {
    await harness.call("DeleteIndex", { index_name: "logs" });
    await harness.call("DeleteIndex", { index_name: "logs" }, { deadlineMs: 3_000 });
    await harness.call("DeleteIndex", { index_name: "logs" }, { deadlineMs: 3_600_000 });
    const budgets = harness.controlPlane.proposals.map(({ options }) => options.deadlineMs ?? 0);
    expect(budgets[0]).toBe(8_000);
    expect(budgets[1]).toBeLessThan(3_000);
    expect(budgets[2]).toBe(60_000);
  });

  it("also applies while the call waits for a leader", async () => {
    harness.controlPlane.hasLeader = false;
    const { error } = await harness.call(
      "DeleteIndex",
      { index_name: "logs" },
      { deadlineMs: 100 },
    );
    expect(error?.code).toBe(status.DEADLINE_EXCEEDED);
    while (harness.controlPlane.waitingCount > 0) {
      await new Promise<void>((resolve) => {
        setImmediate(resolve);
      });
    }
  });
});
