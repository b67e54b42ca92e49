/** The HTTP server over a fake control plane, asked with fetch on loopback. */
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { runToEnd } from "../../../../src/common/base/steps.js";
import { parse } from "yaml";

import type { Finding } from "../../../../src/common/base/finding.js";
import { cborToJson } from "../../../../src/master/api/rest/formats/cbor.js";
import { createHttpServer } from "../../../../src/master/api/http/server.js";
import type { HttpServer } from "../../../../src/master/api/http/server.js";
import { smileToJson } from "../../../../src/master/api/rest/formats/smile.js";
import type { Command } from "../../../../src/master/state/commands.js";
import type { ShardRef } from "../../../../src/common/model/model.js";
import { FakeControlPlane } from "../../../support/fake-control-plane.js";
import { testDeps } from "../../../support/api/grpc-harness.js";
import { VirtualClock } from "../../../support/virtual-clock.js";
import {
  aliasAdd,
  indexAliases,
  indexCreate,
  nodeOffline,
  nodeRegister,
} from "../../../support/state/commands.js";

let controlPlane: FakeControlPlane;
let clock: VirtualClock;
let deps: ReturnType<typeof testDeps>;
let server: HttpServer;
let port: number;

beforeEach(async () => {
  clock = new VirtualClock();
  controlPlane = new FakeControlPlane(clock);
  deps = testDeps(controlPlane, clock);
  server = createHttpServer({ host: "127.0.0.1", port: 0 }, deps);
  port = await server.bind();
});

afterEach(async () => {
  await server.stop(0);
});

async function get(
  path: string,
  headers: Record<string, string> = {},
): Promise<{ status: number; type: string; text: string; json: unknown }> {
  const response = await fetch(`http://127.0.0.1:${String(port)}${path}`, { headers });
  const text = await response.text();
  const type = response.headers.get("content-type") ?? "";
  return {
    status: response.status,
    type,
    text,
    json: type.includes("json") ? JSON.parse(text) : 0,
  };
}

function startPrimary(name: string, shard: number, nodeId: string): void {
  const record = controlPlane.state.indices.get(name);
  const ref = { indexName: name, indexUuid: record?.uuid ?? "", shard };
  const allocationId = `${name}-${String(shard)}`;
  controlPlane.accept(assignEmpty({ ...ref, nodeId, allocationId }));
  controlPlane.accept({ kind: "shard.started", items: [{ ...ref, allocationId, primaryTerm: 0 }] });
}

function assignEmpty(copy: ShardRef & { nodeId: string; allocationId: string }): Command {
  const shards = controlPlane.state.indices.get(copy.indexName)?.shards;
  const expectedShardVersion = shards?.[copy.shard]?.version ?? 0;
  const assignment = { ...copy, action: "assign", source: "empty", slot: 0 } as const;
  return {
    kind: "shard.assign",
    epoch: 0,
    reason: "test",
    plan: "",
    origin: "operator",
    assignments: [{ ...assignment, expectedShardVersion }],
  };
}

function startReplica(name: string, nodeId: string): void {
  const record = controlPlane.state.indices.get(name);
  const ref = { indexName: name, indexUuid: record?.uuid ?? "", shard: 0 };
  const copy = { ...ref, nodeId, allocationId: `${name}-replica` };
  const assignment = { ...copy, action: "assign", source: "peer", slot: 1 } as const;
  const expectedShardVersion = record?.shards[0]?.version ?? 0;
  controlPlane.accept({
    kind: "shard.assign",
    epoch: 0,
    reason: "test",
    plan: "",
    origin: "operator",
    assignments: [{ ...assignment, expectedShardVersion }],
  });
  const item = { ...ref, allocationId: copy.allocationId, primaryTerm: 1 };
  controlPlane.accept({ kind: "shard.started", items: [item] });
}

describe("a master's health probes", () => {
  it("/livez and /health return 200 even without a leader", async () => {
    controlPlane.setLeader({ ...controlPlane.leaderView, nodeId: "" });
    expect((await get("/livez")).status).toBe(200);
    expect((await get("/health")).status).toBe(200);
  });

  it("/ready and /_health return 503 with a reason while there is no leader", async () => {
    expect(await get("/ready")).toMatchObject({ status: 200, json: { ready: true, reasons: [] } });
    expect(await get("/_health")).toMatchObject({ status: 200, json: { status: "healthy" } });
    controlPlane.setLeader({ ...controlPlane.leaderView, nodeId: "" });
    expect(await get("/ready")).toMatchObject({
      status: 503,
      json: { ready: false, reasons: ["no leader is known"] },
    });
    expect(await get("/_health")).toMatchObject({
      status: 503,
      json: { status: "unhealthy", checks: { leader_known: { status: "fail" } } },
    });
  });

  it("/_health and /metrics show whether a rolling upgrade can be finished", async () => {
    const view = { featureVersion: 1, newest: 2, waitsFor: [] };
    const upgradeAdmin = { upgrade: () => view, finishUpgrade: () => Promise.resolve(view) };
    const upgrading = { ...testDeps(controlPlane, clock), upgradeAdmin };
    const other = createHttpServer({ host: "127.0.0.1", port: 0 }, upgrading);
    onTestFinished(() => other.stop(0));
    port = await other.bind();
    const upgrade = { feature_version: 1, newest_feature_version: 2, can_finish: true };
    expect((await get("/_health")).json).toMatchObject({ state: { feature_version: 1 }, upgrade });
    const { text } = await get("/metrics");
    expect(text).toContain("\nquidditch_master_cluster_feature_version 1\n");
    expect(text).toContain("\nquidditch_master_cluster_upgrade_can_finish 1\n");
  });

  it("a failing /ready does not reveal the addresses of other nodes", async () => {
    const finding = (kind: Finding["kind"], text: string): Finding => ({
      ...{ kind, text, subjects: [], severity: "warning", consequences: [] },
      ...{ advice: "", commands: [] },
    });
    const ownFindings = (): Finding[] => [
      finding("certificate_expired", "its certificate"),
      finding("node_cannot_register", "the address of a data node"),
    ];
    const distrustedPeers = (): string[] => ["the address of another master"];
    const deps = { ...testDeps(controlPlane, clock), distrustedPeers, ownFindings };
    const other = createHttpServer({ host: "127.0.0.1", port: 0 }, deps);
    onTestFinished(() => other.stop(0));
    port = await other.bind();
    expect((await get("/ready")).json).toEqual({ ready: true, reasons: [] });
    controlPlane.setLeader({ ...controlPlane.leaderView, nodeId: "" });
    const reasons = ["no leader is known", "its certificate"];
    expect((await get("/ready")).json).toEqual({ ready: false, reasons });
  });

  it("/ready returns 503 while the master is shutting down", async () => {
    server.setStopping();
    expect(await get("/ready")).toMatchObject({
      status: 503,
      json: { reasons: ["this member is stopping"] },
    });
  });
});

describe("/metrics", () => {
  it("omits the document total if indices exist but no data node has reported a count", async () => {
    const count = "\nquidditch_master_cluster_documents_total ";
    deps.nodeReports.reportedShards = [];
    expect((await get("/metrics")).text).toContain(`${count}0\n`);
    controlPlane.accept(indexCreate("logs"));
    expect((await get("/metrics")).text).not.toContain(count);
  });

  it("exports the documented metrics with values from the cluster state", async () => {
    controlPlane.accept(nodeRegister("n1"));
    controlPlane.accept(indexCreate("logs", { numberOfShards: 2 }));
    startPrimary("logs", 0, "n1");
    const { text, status, type } = await get("/metrics");
    expect(status).toBe(200);
    expect(type).toContain("text/plain");
    for (const line of [
      'quidditch_master_cluster_nodes{node_type="data",status="healthy"} 1',
      'quidditch_master_cluster_shards{index="logs",state="STARTED"} 1',
      'quidditch_master_cluster_shards{index="logs",state="UNASSIGNED"} 1',
      'quidditch_node_count{role="data"} 1',
      'quidditch_node_count{role="master"} 3',
      'quidditch_node_version_count{version="1.0.0"} 1',
      'quidditch_shard_count{state="STARTED"} 1',
      'quidditch_shard_count{state="RELOCATING"} 0',
      'quidditch_shard_count{state="UNASSIGNED"} 1',
      "quidditch_master_cluster_indices_total 1",
      "quidditch_master_cluster_documents_total 12",
      'quidditch_master_shard_documents{index="logs",shard_id="1"} 7',
      'quidditch_master_shard_size_bytes{index="logs",shard_id="0"} 700',
      "quidditch_master_wal_batches 3",
      "quidditch_master_wal_max_sync_seconds 0.002",
      "quidditch_master_raft_dropped_messages 0",
      "quidditch_data_disk_free_bytes 5000",
      "quidditch_data_disk_low 0",
      "quidditch_raft_dropped_appends 4",
      "quidditch_raft_differing_members 1",
      "quidditch_raft_member_suspect 0",
      'quidditch_raft_replication_lag_entries{member="7"} 12',
      'quidditch_raft_replication_lag_seconds{member="7"} 3',
      "quidditch_master_raft_leader 1",
      "quidditch_master_raft_term 1",
      "quidditch_master_raft_commit_index 12",
      "quidditch_master_raft_applied_index 11",
    ]) {
      expect(text.split("\n")).toContain(line);
    }
    for (const name of [
      "quidditch_master_grpc_requests_total",
      "quidditch_master_grpc_request_duration_seconds",
      "quidditch_master_http_requests_total",
      "quidditch_raft_leader_election_duration_seconds",
      "quidditch_raft_commit_latency_seconds",
      "quidditch_cluster_state_size_bytes",
      "nodejs_eventloop_lag_p99_seconds",
    ]) {
      expect(text).toContain(`# TYPE ${name} `);
    }
    const again = await get("/metrics");
    expect(again.text).toContain(
      'quidditch_master_http_requests_total{method="GET",path="/metrics",status="200"} 1',
    );
  });

  it("reports the health status and the number of red shards", async () => {
    const figures = async (): Promise<string[]> =>
      (await get("/metrics")).text
        .split("\n")
        .filter((line) => /^\S+_(status|red)\S* \d/.test(line));
    const name = "quidditch_master_cluster_status";
    const as = (green: number, yellow: number, red: number, count: number): string[] => [
      `${name}{status="green"} ${String(green)}`,
      `${name}{status="yellow"} ${String(yellow)}`,
      `${name}{status="red"} ${String(red)}`,
      `quidditch_master_cluster_red_shards ${String(count)}`,
    ];
    expect(await figures()).toEqual(as(1, 0, 0, 0));
    controlPlane.accept(nodeRegister("n1"));
    controlPlane.accept(indexCreate("logs", { numberOfShards: 2 }));
    expect(await figures()).toEqual(as(0, 1, 0, 0));
    startPrimary("logs", 0, "n1");
    controlPlane.accept({ kind: "node.unregister", nodeId: "n1" });
    expect(await figures()).toEqual(as(0, 0, 1, 1));
  });

  it("records the time without a leader as the election duration", async () => {
    controlPlane.setLeader({ ...controlPlane.leaderView, nodeId: "" });
    clock.advanceSync(700);
    controlPlane.setLeader({ ...controlPlane.leaderView, nodeId: "master-2", epoch: 2 });
    const { text } = await get("/metrics");
    expect(text).toContain("quidditch_raft_leader_election_duration_seconds_sum 0.7");
  });

  it("sums all indices after the first 1000 in one series with the label _other", async () => {
    const seriesOf = async (): Promise<string[]> => {
      const lines = (await get("/metrics")).text.split("\n");
      const name = "quidditch_master_cluster_shards{";
      return lines.filter((line) => line.startsWith(name) && line.includes("UNASSIGNED"));
    };
    const create = (first: number, count: number): void => {
      for (let n = first; n < first + count; n += 1) {
        clock.advanceSync(1);
        controlPlane.accept(indexCreate(`i${String(n)}`));
      }
    };
    create(0, 1000);
    const before = await seriesOf();
    expect(before).toHaveLength(1000);
    create(1000, 3);
    const rest = 'quidditch_master_cluster_shards{index="_other",state="UNASSIGNED"} 3';
    expect((await seriesOf()).sort()).toEqual([...before, rest].sort());
  });

  it("combines the metrics of all shards beyond the first 2000 under the label _other", async () => {
    deps.nodeReports.reportedShards = Array.from({ length: 2003 }, (_, shard) => ({
      ...{ indexName: "logs", shard, docsCount: 10, sizeBytes: 100 },
    }));
    const lines = (await get("/metrics")).text.split("\n");
    const series = lines.filter((line) => line.startsWith("quidditch_master_shard_documents{"));
    expect(series).toHaveLength(2001);
    expect(series).toContain('quidditch_master_shard_documents{index="logs",shard_id="1999"} 10');
    const rest = '{index="_other",shard_id="_other"}';
    expect(series).toContain(`quidditch_master_shard_documents${rest} 30`);
    expect(lines).toContain(`quidditch_master_shard_size_bytes${rest} 300`);
    expect(lines).toContain("quidditch_master_cluster_documents_total 20030");
  });

  it("counts rare software versions under the label _other if nodes run more than 20 versions", async () => {
    const { attributes } = nodeRegister("n");
    for (let n = 0; n < 30; n += 1) {
      const version = n < 2 ? "9.9.9" : `1.0.${String(n)}`;
      const named = { attributes: { ...attributes, version } };
      controlPlane.accept(nodeRegister(`n${String(n)}`, named));
    }
    const { text } = await get("/metrics");
    const series = text.split("\n").filter((line) => line.startsWith("quidditch_node_version_"));
    expect(series).toHaveLength(21);
    expect(series).toContain('quidditch_node_version_count{version="9.9.9"} 2');
    expect(series).toContain('quidditch_node_version_count{version="_other"} 9');
  });
});

describe("/_cluster/health", () => {
  beforeEach(() => {
    controlPlane.accept(nodeRegister("n1"));
    controlPlane.accept(indexCreate("logs", { numberOfShards: 2, numberOfReplicas: 1 }));
    startPrimary("logs", 0, "n1");
  });

  it("returns the same fields as OpenSearch", async () => {
    const { status, json } = await get("/_cluster/health");
    expect(status).toBe(200);
    expect(json).toEqual({
      cluster_name: "test-cluster",
      status: "yellow",
      timed_out: false,
      number_of_nodes: 1,
      number_of_data_nodes: 1,
      discovered_master: true,
      discovered_cluster_manager: true,
      active_primary_shards: 1,
      active_shards: 1,
      relocating_shards: 0,
      initializing_shards: 0,
      unassigned_shards: 3,
      delayed_unassigned_shards: 0,
      number_of_pending_tasks: 0,
      number_of_in_flight_fetch: 0,
      task_max_waiting_in_queue_millis: 0,
      active_shards_percent_as_number: 25,
    });
  });

  it("counts a copy in delayed_unassigned_shards only until its delay expires", async () => {
    controlPlane.accept(nodeRegister("n2"));
    for (const [name, delayedTimeoutMs] of [
      ["patient", 60_000],
      ["hasty", 0],
    ] as const) {
      controlPlane.accept(indexCreate(name, { numberOfReplicas: 1, delayedTimeoutMs }));
      startPrimary(name, 0, "n1");
      startReplica(name, "n2");
    }
    controlPlane.accept(nodeOffline("n2"));
    const { sinceMs } = controlPlane.state.indices.get("patient")?.shards[0]?.copies[1] as {
      readonly sinceMs: number;
    };
    const delayed = async (nowMs: number): Promise<unknown> => {
      clock.wallMs = () => nowMs;
      const { json } = await get("/_cluster/health");
      return (json as Record<string, unknown>)["delayed_unassigned_shards"];
    };
    expect(await delayed(sinceMs + 59_999)).toBe(1);
    expect(await delayed(sinceMs + 60_000)).toBe(0);
  });

  it("supports level=indices and level=shards", async () => {
    const indices = await get("/_cluster/health?level=indices");
    expect(indices.json).toMatchObject({
      indices: { logs: { status: "yellow", number_of_shards: 2, number_of_replicas: 1 } },
    });
    const { json } = await get("/_cluster/health/logs?level=shards");
    expect(json).toMatchObject({
      indices: {
        logs: {
          shards: {
            0: { status: "yellow", primary_active: true, active_shards: 1, unassigned_shards: 1 },
            1: { status: "yellow", primary_active: false, active_shards: 0 },
          },
        },
      },
    });
  });

  it("blocks until wait_for_status is reached or the request times out with status 408", async () => {
    const late = get("/_cluster/health?wait_for_status=green&timeout=5s");
    while (controlPlane.watchCount === 0) await turn();
    clock.advanceSync(5_000);
    expect(await late).toMatchObject({ status: 408, json: { timed_out: true, status: "yellow" } });
    const waiting = get("/_cluster/health?wait_for_status=green&timeout=5s");
    while (controlPlane.watchCount === 0) await turn();
    controlPlane.accept({ kind: "index.delete", name: "logs" });
    expect(await waiting).toMatchObject({
      status: 200,
      json: { timed_out: false, status: "green" },
    });
    expect((await get("/_cluster/health?wait_for_status=yellow")).status).toBe(200);
  });

  it.each([
    ["/_cluster/health?wait_for_status=blue", 400, "illegal_argument_exception"],
    ["/_cluster/health?timeout=soon&wait_for_status=green", 400, "illegal_argument_exception"],
    ["/_cluster/health?wait_for_nodes=many", 400, "number_format_exception"],
    ["/_cluster/health?wait_for_active_shards=-1", 400, "illegal_argument_exception"],
    ["/_cluster/health?wait_for_events=soon", 400, "illegal_argument_exception"],
    ["/_cluster/health?wait_for_peace=true", 400, "illegal_argument_exception"],
    ["/_cluster/health?filter_path=-", 400, "illegal_argument_exception"],
  ])(
    "returns an OpenSearch-style error for an invalid parameter: %s",
    async (path, status, type) => {
      const { json, status: actual } = await get(path);
      expect(actual).toBe(status);
      expect(json).toMatchObject({ status, error: { type, root_cause: [{ type }] } });
    },
  );

  it.each([
    ["wait_for_nodes=1", 200],
    ["wait_for_nodes=%3E%3D1", 200],
    ["wait_for_nodes=ge(2)", 408],
    ["wait_for_nodes=%3C1", 408],
    ["wait_for_active_shards=1", 200],
    ["wait_for_active_shards=2", 408],
    ["wait_for_active_shards=all", 408],
    ["wait_for_no_relocating_shards=true&wait_for_no_initializing_shards=true", 200],
    ["wait_for_events=languid", 200],
    ["wait_for_status=yellow&wait_for_nodes=2", 408],
  ])(
    "answers the wait condition ?%s with status %i on a yellow one-node cluster",
    async (wish, status) => {
      for (const path of ["/_cluster/health", "/_cluster/health/l*s"]) {
        const answer = await get(`${path}?timeout=0&${wish}`);
        expect(answer).toMatchObject({ status, json: { timed_out: status === 408 } });
      }
    },
  );

  it("waits until the requested index has no initializing shards", async () => {
    const record = controlPlane.state.indices.get("logs");
    const ref = { indexName: "logs", indexUuid: record?.uuid ?? "", shard: 1 };
    const allocationId = "logs-1";
    controlPlane.accept(assignEmpty({ ...ref, nodeId: "n1", allocationId }));
    const wish = "wait_for_no_initializing_shards=true&wait_for_active_shards=2";
    const waiting = get(`/_cluster/health/logs?${wish}`);
    while (controlPlane.watchCount === 0) await turn();
    controlPlane.accept(indexCreate("others"));
    expect(controlPlane.watchCount).toBe(1);
    const items = [{ ...ref, allocationId, primaryTerm: 0 }];
    controlPlane.accept({ kind: "shard.started", items });
    expect(await waiting).toMatchObject({ status: 200, json: { active_shards: 2 } });
  });

  it("waits for an index that is about to be created", async () => {
    const waiting = get("/_cluster/health/logs,late?wait_for_status=yellow&timeout=5s");
    while (controlPlane.watchCount === 0) await turn();
    controlPlane.accept(indexCreate("others"));
    expect(controlPlane.watchCount).toBe(1);
    controlPlane.accept(indexCreate("late"));
    expect(await waiting).toMatchObject({
      status: 200,
      json: { timed_out: false, status: "yellow" },
    });
  });

  it("waits for an alias that is about to be created", async () => {
    controlPlane.state = { ...controlPlane.state, featureVersion: 6 };
    const waiting = get("/_cluster/health/soon?wait_for_status=yellow&timeout=5s&level=indices");
    while (controlPlane.watchCount === 0) await turn();
    controlPlane.accept(indexCreate("late"));
    controlPlane.accept(indexAliases(aliasAdd("late", "soon")));
    expect(await waiting).toMatchObject({ status: 200, json: { indices: { late: {} } } });
  });

  it.each(["level=indices", "wait_for_status=red", "wait_for_no_relocating_shards=true"])(
    "times out with status red if the requested index is never created (%s)",
    async (wish) => {
      const late = get(`/_cluster/health/never?${wish}&timeout=5s&level=indices`);
      while (controlPlane.watchCount === 0) await turn();
      clock.advanceSync(5_000);
      expect(await late).toMatchObject({
        status: 408,
        json: { timed_out: true, status: "red", active_shards: 0, indices: {} },
      });
    },
  );

  it("a waiting request ignores the deletion of an index that it matched only by wildcard", async () => {
    controlPlane.accept(indexCreate("logs-2"));
    const wish = "wait_for_active_shards=2&timeout=5s";
    const named = get(`/_cluster/health/logs,logs-2?${wish}`);
    const found = get(`/_cluster/health/logs,logs-*?wait_for_active_shards=1&wait_for_nodes=2`);
    while (controlPlane.watchCount < 2) await turn();
    controlPlane.accept({ kind: "index.delete", name: "logs-2" });
    controlPlane.accept(nodeRegister("n2"));
    expect(await found).toMatchObject({ status: 200 });
    clock.advanceSync(5_000);
    expect(await named).toMatchObject({ status: 408, json: { status: "red" } });
  });

  it("accepts a long list of long index names", async () => {
    const names = Array.from({ length: 20 }, (_, n) => `${"x".repeat(250)}-${String(n)}`);
    for (const name of names) controlPlane.accept(indexCreate(name));
    const { status, json } = await get(`/_cluster/health/${names.join(",")}?level=indices`);
    expect(status).toBe(200);
    expect(Object.keys((json as { indices: object }).indices).sort()).toEqual([...names].sort());
  });

  it("shows only what filter_path selects", async () => {
    const of = async (path: string): Promise<unknown> => (await get(path)).json;
    expect(await of("/_cluster/health?filter_path=status,*_nodes")).toEqual({
      status: "yellow",
      number_of_nodes: 1,
      number_of_data_nodes: 1,
    });
    const path = "/_cluster/health?level=shards&filter_path=indices.*.shards.0.status";
    expect(await of(path)).toEqual({ indices: { logs: { shards: { 0: { status: "yellow" } } } } });
    expect(await of("/_cat/indices?format=json&filter_path=index")).toEqual([{ index: "logs" }]);
    expect(await of("/_dangling?filter_path=cluster_name")).toEqual({
      cluster_name: "test-cluster",
    });
    expect(await of("/_cluster/health?filter_path=nothing")).toEqual({});
  });

  it("returns 503 without a leader, unless the request has local=true", async () => {
    controlPlane.hasLeader = false;
    const waiting = get("/_cluster/health?timeout=1s");
    await controlPlane.untilCallWaits();
    clock.advanceSync(1_000);
    const type = "cluster_manager_not_discovered_exception";
    expect(await waiting).toMatchObject({ status: 503, json: { error: { type } } });
    const later = await get("/_cluster/health?local=true");
    expect(later).toMatchObject({ status: 200, json: { timed_out: false } });
  });
});

/** Sends a request with a ticking clock, and counts event loop iterations until the answer. */
async function withTurns(
  path: string,
): Promise<{ answer: Awaited<ReturnType<typeof get>>; turnsCount: number }> {
  await get("/livez");
  clock.ticksOnRead = true;
  let turnsCount = 0;
  let isAnswered = false;
  const count = (): void => {
    turnsCount += 1;
    if (!isAnswered) setImmediate(count);
  };
  setImmediate(count);
  const answer = await get(path);
  isAnswered = true;
  return { answer, turnsCount };
}

async function turn(): Promise<void> {
  await new Promise<void>((resolve) => {
    setImmediate(resolve);
  });
}

describe("_cat tables", () => {
  beforeEach(() => {
    controlPlane.accept(nodeRegister("n1"));
    controlPlane.accept(indexCreate("logs", { numberOfShards: 2 }));
    startPrimary("logs", 0, "n1");
  });

  it("are JSON with format=json or Accept: application/json", async () => {
    const { json } = await get("/_cat/shards/?format=json");
    expect(json).toMatchObject([
      { index: "logs", shard: "0", prirep: "p", state: "STARTED", node: "n1", ip: "10.0.0.1" },
      { index: "logs", shard: "1", prirep: "p", state: "UNASSIGNED", node: null, ip: null },
    ]);
    const byHeader = await get("/_cat/nodes?h=name,node.role,master,status", {
      accept: "application/json",
    });
    expect(byHeader.json).toMatchObject([
      { name: "master-1", "node.role": "m", master: "*", status: null },
      { name: "n1", "node.role": "d", master: "-", status: "healthy" },
    ]);
    const columns = await get("/_cat/shards?h=shard,unassigned.reason&format=json");
    expect(columns.json).toEqual([
      { shard: "0", "unassigned.reason": null },
      { shard: "1", "unassigned.reason": "INDEX_CREATED" },
    ]);
  });

  it("show a copy's node ID in the column id, or null if the copy is unassigned", async () => {
    const ids = async (): Promise<unknown> => (await get("/_cat/shards?h=id&format=json")).json;
    expect(await ids()).toEqual([{ id: "n1" }, { id: null }]);
  });

  it("are aligned text by default", async () => {
    const { text, type } = await get("/_cat/shards?h=index,state,node&v");
    expect(type).toContain("text/plain");
    expect(text).toBe("index state      node\nlogs  STARTED    n1\nlogs  UNASSIGNED\n");
  });

  it("have the default columns and column aliases of OpenSearch", async () => {
    const names = async (path: string): Promise<string[]> => {
      const [row] = (await get(`${path}?format=json`)).json as [Record<string, unknown>];
      return Object.keys(row);
    };
    expect(await names("/_cat/nodes")).toEqual([
      ...["ip", "heap.percent", "ram.percent", "cpu", "load_1m", "load_5m", "load_15m"],
      ...["node.role", "node.roles", "cluster_manager", "name"],
      // Programs that were written against release 0.2 read it.
      "status",
    ]);
    const shown = ["index", "shard", "prirep", "state", "docs", "store", "ip", "node"];
    expect(await names("/_cat/shards")).toEqual(shown);
    const asked = await get("/_cat/nodes?h=n,hp,master,node.roles&full_id=true&format=json");
    expect(asked.json).toMatchObject([
      { n: "master-1", master: "*" },
      { n: "n1", hp: "0", master: "-", "node.roles": "data" },
    ]);
  });

  it("support the parameters ?s (sort rows) and ?help (list columns)", async () => {
    controlPlane.accept(indexCreate("b", { numberOfShards: 11 }));
    const { text } = await get("/_cat/shards?h=i,s&s=idx,shard:desc");
    expect(text).toMatch(/^b {4}10\nb {4}9\n[^]*b {4}0\nlogs 1\nlogs 0\n$/);
    expect((await get("/_cat/shards?help")).text).toMatch(/^index +\| i,idx +\| index name$/m);
    expect((await get("/_cat")).text).toContain("/_cat/nodes\n");
    expect(await get("/_cat/shards?s=nothing")).toMatchObject({ status: 500 });
  });

  it("ignore unknown column names in ?h, as OpenSearch does", async () => {
    const { text } = await get("/_cat/shards?h=nothing,shard,segments.codec,prirep&v");
    expect(text).toBe("shard prirep\n0     p\n1     p\n");
    const { json } = await get("/_cat/shards?h=nothing,pri*&format=json");
    expect(json).toEqual([{ prirep: "p" }, { prirep: "p" }]);
    expect(await get("/_cat/shards?h=nothing")).toMatchObject({ status: 200, text: "\n\n" });
  });
});

const urlOf = (path: string): string => `http://127.0.0.1:${String(port)}${path}`;

describe("response formats", () => {
  beforeEach(() => {
    controlPlane.accept(nodeRegister("n1"));
    controlPlane.accept(indexCreate("logs", { numberOfShards: 2, numberOfReplicas: 1 }));
    controlPlane.accept(indexCreate("null"));
  });

  it.each([
    "/_cat/shards?h=index,node,unassigned.at",
    "/_cat/nodes?h=name,status",
    "/_cat/nodes?filter_path=name",
    "/_cluster/health?level=shards",
    "/_cluster/health?filter_path=nothing",
    "/_dangling",
  ])("GET %s returns the same content in YAML as in JSON", async (path) => {
    const joint = path.includes("?") ? "&" : "?";
    const { json } = await get(`${path}${joint}format=json`);
    const { text, type, status } = await get(`${path}${joint}format=yaml`);
    expect(status).toBe(200);
    expect(type).toContain("application/yaml");
    expect(text).toMatch(/^---[ \n]/);
    expect(parse(text)).toEqual(json);
    const byHeader = await get(path, { accept: "application/yaml" });
    expect(byHeader.text).toBe(text);
  });

  it.each([
    ["cbor", cborToJson],
    ["smile", smileToJson],
  ])("format=%s returns the same content as format=json", async (format, toJson) => {
    for (const path of ["/_cat/shards", "/_cluster/health?level=shards", "/nothing"]) {
      const joint = path.includes("?") ? "&" : "?";
      const response = await fetch(`${urlOf(path)}${joint}format=${format}`);
      expect(response.headers.get("content-type")).toBe(`application/${format}`);
      const text = runToEnd(toJson(new Uint8Array(await response.arrayBuffer())));
      expect(JSON.parse(text)).toEqual((await get(`${path}${joint}format=json`)).json);
    }
  });

  it("an unknown format falls back to the default format", async () => {
    for (const path of ["/_cat/shards", "/_cluster/health"]) {
      expect((await get(`${path}?format=csv`)).text).toBe((await get(path)).text);
    }
  });

  it("a _cat table is plain text for browsers and for Accept: */*", async () => {
    const path = "/_cat/nodes?h=name,status";
    const { text } = await get(path);
    for (const accept of ["text/html,application/xhtml+xml,*/*;q=0.8", "*/*"]) {
      expect((await get(path, { accept })).text).toBe(text);
    }
    const asText = await get(`${path}&format=text`, { accept: "application/json" });
    expect(asText.text).toBe(text);
  });
});

describe("unsupported requests", () => {
  const ask = async (
    method: string,
    path: string,
    init: RequestInit = {},
  ): Promise<{ status: number; allow: string | null; json: unknown }> => {
    const response = await fetch(`http://127.0.0.1:${String(port)}${path}`, { method, ...init });
    const text = await response.text();
    const json: unknown = text === "" ? undefined : JSON.parse(text);
    return { status: response.status, allow: response.headers.get("allow"), json };
  };

  it.each(["/_no/such/path", "/_cat/nothing", "/_cluster/helth", "/logs/_nothing", "/a/b/c"])(
    "the unknown path %s gets status 400 with 'no handler found'",
    async (path) => {
      const error = `no handler found for uri [${path}] and method [GET]`;
      expect(await ask("GET", `${path}?v`)).toMatchObject({ status: 400, json: { error } });
    },
  );

  it("a path that cannot be parsed gets status 400", async () => {
    const error = expect.stringContaining("/%zz") as string;
    expect(await ask("GET", "/%zz")).toMatchObject({ status: 400, json: { error, status: 400 } });
  });

  it.each([
    ["POST", "/_cat/shards", "GET"],
    ["PUT", "/_cluster/health/logs", "GET"],
    ["DELETE", "/_cluster/health/", "GET"],
    ["POST", "/metrics?x", "GET, HEAD"],
  ])("%s %s gets status 405 with Allow: %s", async (method, path, methods) => {
    const { status, allow, json } = await ask(method, path);
    expect({ status, allow }).toEqual({ status: 405, allow: methods });
    expect(json).toEqual({ error: expect.stringContaining(`[${method}]`) as string, status: 405 });
  });

  it("an OPTIONS request gets the allowed methods of the path", async () => {
    expect(await ask("OPTIONS", "/_cat/nodes")).toMatchObject({ status: 200, allow: "GET" });
  });

  it.each([
    ["POST", "/logs/_search"],
    ["POST", "/_bulk"],
    ["GET", "/_count"],
    ["PUT", "/logs/_doc/1"],
    ["GET", "/_script_context"],
  ])("%s %s gets status 501 with a pointer to the list of supported APIs", async (method, path) => {
    const type = "unsupported_operation_exception";
    // The body is never read, so its format and its errors do not matter.
    const body = method === "GET" ? {} : { body: "{]", headers: { "content-type": "text/x" } };
    const answer = await ask(method, path, body);
    expect(answer).toMatchObject({ status: 501, json: { error: { type }, status: 501 } });
    expect(JSON.stringify(answer.json)).toContain("GET /_openapi.json");
  });
});

describe("OpenSearch APIs that masters do not serve", () => {
  it.each([
    ["POST", "/logs/_clone/copy", "PUT /{index}"],
    ["POST", "/logs/_shrink/copy", "PUT /{index}"],
    ["PUT", "/logs/_split/copy", "PUT /{index}"],
    ["PUT", "/_ingest/pipeline/p", "coordination nodes manage pipelines at /api/v1/pipelines"],
    ["PUT", "/_snapshot/r/s/_clone/copy", "snapshots cannot be cloned"],
    ["POST", "/logs/_forcemerge", "GET /_cat/shards"],
    ["GET", "/_plugins/_rollup/jobs", "Quidditch has no plugins"],
    ["GET", "/_opendistro/_ism/policies", "paths under /_plugins/_ism"],
    ["PUT", "/_ilm/policy/logs", "use the policies at /_plugins/_ism/policies"],
    ["POST", "/logs/_search", "coordination nodes serve documents and searches"],
    ["GET", "/logs/_doc/1", "serve documents and searches, by default on port 9200"],
  ])("the error for %s %s helps the user with the text %j", async (method, path, text) => {
    const response = await fetch(`http://127.0.0.1:${String(port)}${path}`, { method });
    const said = await response.text();
    expect([400, 405, 501]).toContain(response.status);
    expect(said).toContain(text);
    expect(said.includes("serve documents")).toBe(text.includes("serve documents"));
  });
});

describe("large HTTP responses", () => {
  beforeEach(() => {
    controlPlane.accept(nodeRegister("n1"));
    for (const name of ["a", "b"]) {
      controlPlane.accept(indexCreate(name, { numberOfShards: 1_000, numberOfReplicas: 1 }));
    }
  });

  it.each([
    "/_cluster/health?level=shards&pretty",
    "/_cluster/health?level=shards",
    "/_cat/shards?format=json&pretty",
    "/_cat/shards?v",
  ])("GET %s yields to the event loop and returns the complete response", async (path) => {
    const { answer, turnsCount } = await withTurns(path);
    const { status, text, json, type } = answer;
    expect(status).toBe(200);
    // The round trip always takes a few iterations.
    expect(turnsCount).toBeGreaterThan(300);
    if (path.includes("pretty")) expect(text).toBe(`${JSON.stringify(json, undefined, 2)}\n`);
    if (type.includes("plain")) expect(text.split("\n")).toHaveLength(2 * 1_000 * 2 + 2);
    if (path.includes("level")) expect(text.match(/"primary_active"/g)).toHaveLength(2_000);
  });

  it("a request yields to the event loop while it matches an index pattern", async () => {
    for (let n = 0; n < 500; n += 1) controlPlane.accept(indexCreate(`i${String(n)}`));
    const { answer, turnsCount } = await withTurns("/_cluster/health/i*");
    expect(answer.json).toMatchObject({ unassigned_shards: 500 });
    expect(turnsCount).toBeGreaterThan(150);
  });

  it("nine concurrent requests for /_cat/shards all get the same response", async () => {
    clock.ticksOnRead = true;
    const all = await Promise.all(Array.from({ length: 9 }, () => get("/_cat/shards")));
    expect(new Set(all.map(({ status }) => status))).toEqual(new Set([200]));
    expect(new Set(all.map(({ text }) => text)).size).toBe(1);
  });
});

describe("the query parameter ?pretty", () => {
  it.each(["/_cluster/health?pretty", "/_cat/nodes?format=json&pretty=true", "/nothing?pretty"])(
    "indents the JSON response to GET %s",
    async (path) => {
      controlPlane.accept(nodeRegister("n1"));
      const { text, json } = await get(path);
      expect(text).toBe(`${JSON.stringify(json, undefined, 2)}\n`);
    },
  );

  it.each(["/_cluster/health", "/_cluster/health?pretty=false"])(
    "leaves the JSON on one line if the parameter is absent or false (URL %s)",
    async (path) => {
      const { text } = await get(path);
      expect(text).not.toContain("\n");
    },
  );

  it("does not change text tables", async () => {
    controlPlane.accept(nodeRegister("n1"));
    const path = "/_cat/nodes?h=name,status";
    expect((await get(`${path}&pretty`)).text).toBe((await get(path)).text);
  });
});

describe("/_dangling", () => {
  it("lists the dangling shards, grouped by index", async () => {
    for (const nodeId of ["n1", "n2"]) {
      controlPlane.accept(nodeRegister(nodeId));
      const dangling = [{ indexName: "old", indexUuid: "", shard: 4 }];
      controlPlane.accept({ kind: "node.dangling", epoch: 1, nodeId, dangling });
    }
    const { json } = await get("/_dangling");
    expect(json).toMatchObject({
      cluster_name: "test-cluster",
      dangling_indices: [
        {
          index_name: "old",
          node_ids: ["n1", "n2"],
          shards: [
            { node_id: "n1", shard: 4 },
            { node_id: "n2", shard: 4 },
          ],
        },
      ],
    });
  });

  it("yields to the event loop while it lists 2000 dangling shards", async () => {
    for (let n = 0; n < 20; n += 1) {
      const nodeId = `n${String(n)}`;
      controlPlane.accept(nodeRegister(nodeId));
      const dangling = Array.from({ length: 100 }, (_, number) => ({
        indexName: `old-${String(number)}`,
        indexUuid: "",
        shard: n,
      }));
      controlPlane.accept({ kind: "node.dangling", epoch: 1, nodeId, dangling });
    }
    const { answer, turnsCount } = await withTurns("/_dangling?pretty");
    expect(answer.text).toBe(`${JSON.stringify(answer.json, undefined, 2)}\n`);
    expect(answer.text.match(/"node_id"/g)).toHaveLength(2_000);
    expect(turnsCount).toBeGreaterThan(50);
  });
});
