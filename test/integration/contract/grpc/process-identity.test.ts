/** Responses to a process that was replaced by another one with the same node id. */
import { status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { featureVersionMax } from "../../../../src/master/state/versions.js";
import type { RegisterNodeRequest } from "../../../../src/common/generated/quidditch/master/RegisterNodeRequest.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";
import { indexCreate, nodeRegister } from "../../../support/state/commands.js";

let harness: GrpcHarness;

beforeEach(async () => {
  harness = new GrpcHarness();
  await harness.start();
});

afterEach(async () => {
  await harness.stop();
});

const registration: RegisterNodeRequest = {
  node_id: "n1",
  node_type: "NODE_TYPE_DATA",
  bind_addr: "127.0.0.1",
  grpc_port: 9303,
  capabilities: ["peer_recovery", "fencing"],
  process_uuid: "first",
};

describe("a data node process", () => {
  it("is registered with the process_uuid that it sends", async () => {
    await harness.ok("RegisterNode", registration);
    expect(harness.controlPlane.state.nodes.get("n1")?.processUuid).toBe("first");
  });

  it("cannot register with a storage engine type until the cluster is upgraded to support that field", async () => {
    const request = { ...registration, grpc_port: 0, engine_kind: "a-1", engine_grpc_port: 9303 };
    await expect(harness.ok("RegisterNode", request)).rejects.toThrow("upgrade finish");
    harness.controlPlane.accept({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    await harness.ok("RegisterNode", request);
    const { nodes } = await harness.ok("GetClusterState", { include_nodes: true });
    expect(nodes).toMatchObject([{ engine_kind: "a-1", grpc_port: 9303 }]);
  });

  it("must register again when a cluster upgrade enables a feature that it supports", async () => {
    const able = { ...registration, capabilities: ["empty_replicas", "fencing", "index_uuids"] };
    const capabilities = (): unknown => harness.controlPlane.state.nodes.get("n1")?.capabilities;
    const heartbeat = { node_id: "n1", process_uuid: "first" };
    const isAcknowledged = async (): Promise<unknown> =>
      (await harness.ok("NodeHeartbeat", heartbeat)).acknowledged;
    await harness.ok("RegisterNode", able);
    expect(capabilities()).toEqual(["fencing"]);
    expect(await isAcknowledged()).toBe(true);
    harness.controlPlane.accept({ kind: "cluster.upgrade", featureVersion: 9 });
    expect(await isAcknowledged()).toBe(false);
    await harness.ok("RegisterNode", able);
    expect(capabilities()).toEqual(["empty_replicas", "fencing"]);
    expect(await isAcknowledged()).toBe(true);
    const upgrade = { kind: "cluster.upgrade", featureVersion: featureVersionMax } as const;
    harness.controlPlane.accept(upgrade);
    expect(await isAcknowledged()).toBe(false);
    await harness.ok("RegisterNode", able);
    expect(capabilities()).toEqual(able.capabilities);
    expect(await isAcknowledged()).toBe(true);
    // A node without the capability is not affected.
    await harness.ok("RegisterNode", registration);
    expect(await isAcknowledged()).toBe(true);
  });

  it("gets ABORTED for a heartbeat after another process has taken its node ID", async () => {
    harness.controlPlane.accept(nodeRegister("n1", { processUuid: "second" }));
    const stats = { disk_total_bytes: 100, disk_used_bytes: 40 };
    for (const process of [{ process_uuid: "second" }, {}]) {
      const answer = await harness.ok("NodeHeartbeat", { node_id: "n1", stats, ...process });
      expect(answer).toMatchObject({ acknowledged: true });
    }
    const old = { node_id: "n1", stats, process_uuid: "first" };
    const refused = await harness.refused("NodeHeartbeat", old);
    expect(refused.code).toBe(status.ABORTED);
    expect(refused.text).toContain("another process has registered as node [n1]");
    const { heartbeats } = harness.deps.nodeReports;
    expect(heartbeats).toHaveLength(2);
    expect(heartbeats[0]?.stats.disk).toEqual({ totalBytes: 100, usedBytes: 40 });
  });

  it("can send a heartbeat with invalid disk usage, but the master ignores those values", async () => {
    harness.controlPlane.accept(nodeRegister("n1"));
    for (const stats of [
      { disk_total_bytes: 0, disk_used_bytes: 0 },
      { disk_total_bytes: 10, disk_used_bytes: 11 },
      { disk_total_bytes: 10, disk_used_bytes: -1 },
      { disk_total_bytes: 10 },
      {},
    ]) {
      await harness.ok("NodeHeartbeat", { node_id: "n1", stats });
      expect(harness.deps.nodeReports.heartbeats.at(-1)?.stats.disk).toBeUndefined();
    }
  });

  it("cannot report on shards after another process has taken its node ID", async () => {
    harness.controlPlane.accept(nodeRegister("n1", { processUuid: "second" }));
    harness.controlPlane.accept(indexCreate("logs", { numberOfShards: 1 }));
    await harness.ok("AllocateShard", { index_name: "logs", shard_id: 0, is_primary: true });
    const index = harness.controlPlane.state.indices.get("logs");
    const report = {
      node_id: "n1",
      index_name: "logs",
      index_uuid: index?.uuid ?? "",
      shard_id: 0,
      allocation_id: index?.shards[0]?.copies[0]?.allocationId ?? "",
      primary_term: 1,
    };
    const old = { ...report, process_uuid: "first" };
    expect((await harness.refused("ReportShardStarted", old)).code).toBe(status.ABORTED);
    expect((await harness.refused("ReportShardFailed", old)).code).toBe(status.ABORTED);
    const present = { ...report, process_uuid: "second" };
    expect(await harness.ok("ReportShardStarted", present)).toMatchObject({ acknowledged: true });
    expect(harness.controlPlane.state.indices.get("logs")?.shards[0]?.copies[0]?.state).toBe(
      "STARTED",
    );
  });
});
