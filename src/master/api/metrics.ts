/**
 * The Prometheus registry of the process, with the counters and histograms that the servers update.
 * Dashboards and alerts depend on their names. Most gauges are in cluster-gauges.ts.
 */
import { readdir } from "node:fs/promises";

import { Counter, Gauge, Histogram, Registry, collectDefaultMetrics } from "prom-client";

const latencyBuckets = [
  0.0005, 0.001, 0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
];

export interface ClusterMetrics {
  readonly registry: Registry;
  /** Records `count` completed calls (default: 1) with the same method, status and duration. */
  grpcCall(call: {
    readonly method: string;
    readonly status: string;
    readonly seconds: number;
    readonly count?: number;
  }): void;
  /** `path` is the pattern of the route. */
  httpRequest(request: {
    readonly method: string;
    readonly path: string;
    readonly status: number;
    readonly seconds: number;
    readonly requestBytes: number;
    readonly responseBytes: number;
  }): void;
  staleRead(): void;
  /** Records the size of a response to GetClusterState. */
  stateResponse(bytes: number, nearLimit: boolean): void;
  watchers(change: 1 | -1): void;
  watcherSlow(): void;
  /** Records the time from a proposal of this member until it was applied. */
  commit(seconds: number): void;
  readonly writeStage: (stage: string, seconds: number) => void;
  /** Records the length of one period in which this member knew no leader. */
  election(seconds: number): void;
  shardOperation(operation: string, status: string): void;
  /**
   * Counts replicas of new shards that were to start empty together with their primary, but were
   * not ready in time and must be copied from it instead.
   */
  lateReplicas(count: number): void;
}

export function exposeWarnings(registry: Registry, warnings: () => readonly string[]): void {
  new Gauge({
    name: "quidditch_master_warnings",
    help: "Warnings about this master that quidditch-admin status shows",
    registers: [registry],
    collect() {
      this.set(warnings().length);
    },
  });
}

/**
 * Replaces prom-client's metric `process_open_fds`, which lists the open files synchronously. A
 * leader has a socket for each data node, so that would block the event loop.
 */
function countOpenFiles(registry: Registry): void {
  const name = "process_open_fds";
  if (registry.getSingleMetric(name) === undefined) return;
  registry.removeSingleMetric(name);
  new Gauge({
    name,
    help: "Number of open file descriptors.",
    registers: [registry],
    async collect() {
      // Subtracts the file descriptor that `readdir` itself opens.
      this.set((await readdir("/proc/self/fd")).length - 1);
    },
  });
}

let processRegistry: Registry | undefined;

/**
 * Creates the metrics of the process only once. Their timer and observer cannot be stopped, and
 * keep their registry in memory, with everything that its other metrics refer to.
 */
function processMetrics(): Registry {
  if (processRegistry === undefined) {
    processRegistry = new Registry();
    collectDefaultMetrics({ register: processRegistry });
    countOpenFiles(processRegistry);
  }
  return processRegistry;
}

export function createMetrics(logLinesDropped: () => number = () => 0): ClusterMetrics {
  const registry = Registry.merge([processMetrics()]);
  new Counter({
    name: "quidditch_master_log_lines_dropped_total",
    help: "Log lines that could not be written",
    registers: [registry],
    collect() {
      this.reset();
      this.inc(logLinesDropped());
    },
  });
  const grpc = grpcMetrics(registry);
  const http = httpMetrics(registry);
  const state = stateMetrics(registry);
  const shardOperations = new Counter({
    name: "quidditch_master_shard_operations_total",
    help: "Shard operations that this master sent to data nodes, by operation and outcome",
    labelNames: ["operation", "status"],
    registers: [registry],
  });
  const lateReplicas = new Counter({
    name: "quidditch_master_late_replicas_total",
    help: "Replicas of new shards that were not ready in time and were copied from the primary",
    registers: [registry],
  });
  return {
    registry,
    ...grpc,
    ...http,
    ...state,
    shardOperation: (operation, status) => {
      shardOperations.inc({ operation, status });
    },
    lateReplicas: (count) => {
      lateReplicas.inc(count);
    },
  };
}

function grpcMetrics(registry: Registry): Pick<ClusterMetrics, "grpcCall"> {
  const calls = new Counter({
    name: "quidditch_master_grpc_requests_total",
    help: "Completed gRPC calls",
    labelNames: ["method", "status"],
    registers: [registry],
  });
  const duration = new Histogram({
    name: "quidditch_master_grpc_request_duration_seconds",
    help: "Duration of gRPC calls",
    labelNames: ["method"],
    buckets: latencyBuckets,
    registers: [registry],
  });
  return {
    grpcCall: ({ method, status, seconds, count = 1 }) => {
      calls.inc({ method, status }, count);
      for (let i = 0; i < count; i += 1) duration.observe({ method }, seconds);
    },
  };
}

function httpMetrics(registry: Registry): Pick<ClusterMetrics, "httpRequest"> {
  const requests = new Counter({
    name: "quidditch_master_http_requests_total",
    help: "Completed HTTP requests",
    labelNames: ["method", "path", "status"],
    registers: [registry],
  });
  const of = (name: string, help: string, buckets: number[]): Histogram<"method" | "path"> =>
    new Histogram({
      name: `quidditch_master_http_${name}`,
      help,
      labelNames: ["method", "path"],
      buckets,
      registers: [registry],
    });
  const sizes = [100, 1_000, 10_000, 100_000, 1_000_000, 10_000_000];
  const duration = of("request_duration_seconds", "Duration of HTTP requests", latencyBuckets);
  const requestSize = of("request_size_bytes", "Size of HTTP requests", sizes);
  const responseSize = of("response_size_bytes", "Size of HTTP responses", sizes);
  return {
    httpRequest: ({ method, path, status, seconds, requestBytes, responseBytes }) => {
      requests.inc({ method, path, status: String(status) });
      duration.observe({ method, path }, seconds);
      requestSize.observe({ method, path }, requestBytes);
      responseSize.observe({ method, path }, responseBytes);
    },
  };
}

type StateMetrics = Pick<
  ClusterMetrics,
  "staleRead" | "stateResponse" | "watchers" | "watcherSlow" | "commit" | "election" | "writeStage"
>;

function stateMetrics(registry: Registry): StateMetrics {
  const registers = [registry];
  const counter = (name: string, help: string): Counter => new Counter({ name, help, registers });
  const gauge = (name: string, help: string): Gauge => new Gauge({ name, help, registers });
  const histogram = (name: string, help: string): Histogram =>
    new Histogram({ name, help, buckets: latencyBuckets, registers });
  const stale = counter(
    "quidditch_master_stale_reads_total",
    "Reads served from possibly stale local state because no leader responded",
  );
  const nearLimitResponses = counter(
    "quidditch_master_cluster_state_near_limit_total",
    "GetClusterState responses that reached at least 80% of the maximum message size",
  );
  const size = gauge(
    "quidditch_cluster_state_size_bytes",
    "Size of the last GetClusterState response",
  );
  const watchers = gauge("quidditch_master_watchers", "Open WatchClusterState streams");
  const slow = counter(
    "quidditch_master_watchers_slow_total",
    "WatchClusterState streams closed because the client read too slowly",
  );
  const commit = histogram(
    "quidditch_raft_commit_latency_seconds",
    "Time from proposing a change on this member until it is applied",
  );
  const stages = new Histogram({
    name: "quidditch_raft_write_stage_seconds",
    help: "Duration of the stages of a Raft write: log (sync to disk), commit (by a quorum), apply",
    labelNames: ["stage"],
    buckets: latencyBuckets,
    registers,
  });
  const election = histogram(
    "quidditch_raft_leader_election_duration_seconds",
    "Duration of periods in which this member knew no leader",
  );
  return {
    staleRead: () => {
      stale.inc();
    },
    stateResponse: (bytes, nearLimit) => {
      size.set(bytes);
      if (nearLimit) nearLimitResponses.inc();
    },
    watchers: (change) => {
      watchers.inc(change);
    },
    watcherSlow: () => {
      slow.inc();
    },
    commit: (seconds) => {
      commit.observe(seconds);
    },
    writeStage: (stage, seconds) => {
      stages.observe({ stage }, seconds);
    },
    election: (seconds) => {
      election.observe(seconds);
    },
  };
}
