/** Tests the gRPC client against a real server on loopback: requests, answers and failures. */
import {
  Server,
  ServerCredentials,
  status,
  type handleUnaryCall,
  type ServiceError,
} from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { CreateCopyRequest } from "../../../../src/master/leader/requests/data-node.js";
import type { DataNodeClient } from "../../../../src/master/leader/requests/data-node-calls.js";
import { createDataNodeClient } from "../../../../src/master/leader/requests/data-node-client.js";
import { systemClock } from "../../../../src/common/host/system-clock.js";
import { wire } from "../../../../src/common/net/protocol/load.js";
import { FakeLog } from "../../../support/api/grpc-harness.js";
import { Certificates } from "../../../support/security/tls/certificates.js";

const limits = { deadlineMs: 5_000, signal: new AbortController().signal };
const authority = { clusterUuid: "cluster", epoch: 7, processUuid: "p1" };
const order: CreateCopyRequest = {
  kind: "create",
  nodeId: "n1",
  indexName: "logs",
  indexUuid: "uuid",
  shard: 3,
  allocationId: "alloc",
  primaryTerm: 2,
  primary: false,
  source: "peer",
  acceptDataLoss: false,
  settings: { "index.x": "1" },
  from: { nodeId: "n2", address: "10.0.0.2:9303", allocationId: "other", inSync: true },
  shardVersion: 9,
};

describe("the data-node client", () => {
  let server: Server;
  let address: string;
  const heard: unknown[] = [];
  let fail: Partial<ServiceError> | undefined;
  let acknowledged = true;
  /** Fields that this node reports in addition to those of the existing node. */
  let figures: object = {};

  beforeEach(async () => {
    heard.length = 0;
    fail = undefined;
    acknowledged = true;
    figures = {};
    server = new Server();
    const answer =
      (value: object): handleUnaryCall<unknown, object> =>
      (call, done) => {
        heard.push(call.request);
        if (fail === undefined) done(null, value);
        else done(fail);
      };
    const stats = {
      node_id: "n1",
      total_shards: 2,
      shards: [
        { index_name: "logs", shard_id: 3 },
        {
          index_name: "new",
          shard_id: 0,
          index_uuid: "u",
          allocation_id: "a",
          primary_term: 4,
          is_primary: true,
          state: "SHARD_STATE_INITIALIZING",
          shard_version: 5,
          failure: "no",
        },
      ],
    };
    server.addService(wire.DataService.service, {
      CreateShard: (...call: Parameters<ReturnType<typeof answer>>) => {
        answer({ acknowledged })(...call);
      },
      DeleteShard: (...call: Parameters<ReturnType<typeof answer>>) => {
        answer({ acknowledged })(...call);
      },
      GetShardInfo: answer({ state: "SHARD_STATE_STARTED" }),
      GetNodeStats: (...call: Parameters<ReturnType<typeof answer>>) => {
        answer({ ...stats, ...figures })(...call);
      },
    });
    const port = await new Promise<number>((resolve, reject) => {
      server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, bound) => {
        if (error === null) resolve(bound);
        else reject(error);
      });
    });
    address = `127.0.0.1:${String(port)}`;
  });

  afterEach(() => {
    vi.unstubAllEnvs();
    server.forceShutdown();
  });

  it("sends the cluster UUID, leader epoch and recovery source to create a shard", async () => {
    const client = createDataNodeClient(address);
    expect(await client.send(order, authority, limits)).toEqual({ ok: true, value: undefined });
    expect(heard[0]).toMatchObject({
      index_name: "logs",
      shard_id: 3,
      is_primary: false,
      settings: { "index.x": "1" },
      order: {
        cluster_uuid: "cluster",
        epoch: 7,
        index_uuid: "uuid",
        allocation_id: "alloc",
        primary_term: 2,
        process_uuid: "p1",
      },
      source: "RECOVERY_SOURCE_PEER",
      shard_version: order.shardVersion,
      primary: { node_id: "n2", address: "10.0.0.2:9303", allocation_id: "other", in_sync: true },
    });
    client.close();
  });

  it("treats a response with acknowledged=false as a failure", async () => {
    acknowledged = false;
    const client = createDataNodeClient(address);
    for (const kind of ["create", "delete"] as const) {
      const answer = await client.send({ ...order, kind }, authority, limits);
      expect(answer).toMatchObject({ ok: false, failure: { kind: "answered" } });
    }
    client.close();
  });

  it("reads shard reports with and without allocation IDs", async () => {
    const client = createDataNodeClient(address);
    const answer = await client.getNodeStats({ includeShards: true }, limits);
    if (!answer.ok) throw new Error(answer.failure.message);
    expect(answer.value).toMatchObject({ nodeId: "n1", clusterUuid: "" });
    expect(answer.value.stats.totalShards).toBe(2);
    expect(answer.value.shards).toMatchObject([
      { indexName: "logs", shard: 3, indexUuid: "", allocationId: "", phase: "unknown" },
      { allocationId: "a", primaryTerm: 4, phase: "initializing", shardVersion: 5, failure: "no" },
    ]);
    const phase = await client.getShardPhase({ indexName: "logs", shard: 3 }, limits);
    expect(phase).toEqual({ ok: true, value: "started" });
    client.close();
  });

  it.each([
    ["returns no disk or load statistics if the node sends none", {}, undefined, undefined],
    [
      "reads complete disk and load statistics",
      {
        disk_total_bytes: 100,
        disk_used_bytes: 40,
        cpu_usage_percent: 7,
        search_queries_per_sec: 8,
        indexing_rate_per_sec: 9,
      },
      { totalBytes: 100, usedBytes: 40 },
      { cpuPercent: 7, searchPerSec: 8, indexingPerSec: 9 },
    ],
    [
      "discards impossible statistics, such as more disk used than exists",
      {
        disk_total_bytes: 100,
        disk_used_bytes: 101,
        cpu_usage_percent: Number.NaN,
        search_queries_per_sec: 8,
        indexing_rate_per_sec: 9,
      },
      undefined,
      undefined,
    ],
    [
      "discards incomplete disk and load statistics",
      { disk_total_bytes: 100, search_queries_per_sec: 8 },
      undefined,
      undefined,
    ],
    [
      "discards load statistics with a negative rate",
      { disk_used_bytes: 1, search_queries_per_sec: -1, indexing_rate_per_sec: 0 },
      undefined,
      undefined,
    ],
  ] as const)("%s", async (_name, said, disk, cpuLoad) => {
    figures = { ...said, process_uuid: "p7" };
    const client = createDataNodeClient(address);
    const answer = await client.getNodeStats({ includeShards: false }, limits);
    if (!answer.ok) throw new Error(answer.failure.message);
    expect(answer.value.processUuid).toBe("p7");
    expect(answer.value.stats.disk).toEqual(disk);
    expect(answer.value.stats.cpuLoad).toEqual(cpuLoad);
    client.close();
  });

  it("ignores proxies set in the environment", async () => {
    vi.stubEnv("grpc_proxy", "http://127.0.0.1:9");
    const client = createDataNodeClient(address);
    expect(await client.getNodeStats({ includeShards: false }, limits)).toMatchObject({ ok: true });
    client.close();
  });

  it("distinguishes error replies, missing methods, cancellations and dead nodes", async () => {
    const client = createDataNodeClient(address);
    fail = { code: status.INTERNAL, details: "shard logs:3 already exists" };
    expect(await client.send(order, authority, limits)).toMatchObject({
      failure: { kind: "answered", code: status.INTERNAL, message: "shard logs:3 already exists" },
    });
    const update = { ...order, kind: "update", peers: [], writeBlocked: false } as const;
    expect(await client.send(update, authority, limits)).toMatchObject({
      failure: { kind: "unimplemented" },
    });
    const gone = new AbortController();
    gone.abort();
    const cancelled = await client.send(order, authority, { ...limits, signal: gone.signal });
    expect(cancelled).toMatchObject({ failure: { kind: "cancelled" } });
    client.close();
    server.forceShutdown();
    const late = createDataNodeClient(address);
    expect(await late.send(order, authority, limits)).toMatchObject({
      failure: { kind: "unreachable" },
    });
    late.close();
  });

  it("handles requests and responses larger than the HTTP/2 flow control window", async () => {
    const shardsCount = 30_000;
    const shards = Array.from({ length: shardsCount }, (_, shard) => ({
      index_name: "an-index-with-a-name-of-some-length",
      shard_id: shard,
    }));
    figures = { shards };
    const client = createDataNodeClient(address);
    const answer = await client.getNodeStats({ includeShards: true }, limits);
    expect(answer.ok && answer.value.shards.at(-1)?.shard).toBe(shardsCount - 1);
    const value = "v".repeat(2 * 1024 * 1024);
    const large = { ...order, settings: { value } };
    expect(await client.send(large, authority, limits)).toEqual({ ok: true, value: undefined });
    expect(heard.at(-1)).toMatchObject({ settings: { value } });
    client.close();
  });

  it("reports a disconnect only if the node, not the client, closed the connection", async () => {
    let disconnectsCount = 0;
    const connected = async (): Promise<DataNodeClient> => {
      const client = createDataNodeClient(address, undefined, () => {
        disconnectsCount += 1;
      });
      const answer = await client.getNodeStats({ includeShards: false }, limits);
      expect(answer).toMatchObject({ ok: true });
      return client;
    };
    const closed = await connected();
    const open = await connected();
    closed.close();
    server.forceShutdown();
    await vi.waitFor(() => {
      expect(disconnectsCount).toBe(1);
    }, 20_000);
    // A refused connection does not count as a disconnect.
    expect(await open.getNodeStats({ includeShards: false }, limits)).toMatchObject({ ok: false });
    expect(disconnectsCount).toBe(1);
    open.close();
  });

  it("connects via localhost to a node that listens only on 127.0.0.1", async () => {
    const client = createDataNodeClient(address.replace("127.0.0.1", "localhost"));
    expect(await client.getNodeStats({ includeShards: false }, limits)).toMatchObject({ ok: true });
    client.close();
  });

  it("reports an unresolvable host name as a timeout, not as unreachable", async () => {
    // Two dots make the name invalid, so no name server is queried.
    const client = createDataNodeClient("no..host:9400");
    const answer = await client.getNodeStats({ includeShards: false }, limits);
    expect(answer).toMatchObject({ failure: { kind: "timeout", code: status.UNAVAILABLE } });
    client.close();
  });
});

describe("a data node with TLS", () => {
  it("is trusted only if its certificate names its node ID", async () => {
    const certificates = new Certificates();
    const { ca, key = "", cert = "" } = certificates.clientCredentials("node");
    const pair = { private_key: Buffer.from(key), cert_chain: Buffer.from(cert) };
    const server = new Server();
    server.addService(wire.DataService.service, {
      GetNodeStats: (_call: unknown, done: (error: null, value: object) => void) => {
        done(null, { node_id: "node" });
      },
    });
    const port = await new Promise<number>((resolve, reject) => {
      const secured = ServerCredentials.createSsl(Buffer.from(ca), [pair], true);
      server.bindAsync("127.0.0.1:0", secured, (error, bound) => {
        if (error === null) resolve(bound);
        else reject(error);
      });
    });
    const address = `127.0.0.1:${String(port)}`;
    const tls = await certificates.openDaemonTls("required", {
      clock: systemClock,
      log: new FakeLog(),
    });
    const askAs = async (name: string | undefined): Promise<unknown> => {
      const client = createDataNodeClient(address, tls.toNode(name));
      const answer = await client.getNodeStats({ includeShards: false }, limits);
      client.close();
      return answer.ok ? answer.value.nodeId : answer.failure;
    };
    expect(await askAs("node")).toBe("node");
    certificates.issue("m1");
    await tls.reload();
    expect(await askAs("node")).toBe("node");
    expect(await askAs("other")).toMatchObject({
      kind: "unreachable",
      message: expect.stringContaining("for another name") as unknown,
    });
    expect(await askAs(undefined)).toMatchObject({ kind: "unreachable" });
    server.forceShutdown();
    tls.close();
    certificates.remove();
  });
});
