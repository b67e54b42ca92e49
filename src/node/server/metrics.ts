/** The metrics of a node, in the format of Prometheus. */
import { collectDefaultMetrics, Counter, Gauge, Histogram, Registry } from "prom-client";

import type { AssembledNode } from "../library/assembly.js";
import type { StoredCopy } from "../library/replication/stored-copy.js";
import { ownSizing } from "./sizing.js";
import { type DenialReason, denialReasons } from "./cluster/denials.js";

export interface NodeMetrics {
  readonly registry: Registry;
  httpRequest(method: string, path: string, status: number, seconds: number): void;
  grpcCall(method: string, code: string): void;
  readonly denial: (reason: DenialReason) => void;
}

export interface MetricsDeps extends Pick<AssembledNode, "copies" | "security"> {
  readonly version: string;
  readonly isReady: () => boolean;
  readonly heldBytes: () => number;
}

const prefix = "quidditch_node_";
const copyStates = ["primary", "replica", "recovering", "failed"] as const;

export function createMetrics(deps: MetricsDeps): NodeMetrics {
  const registry = new Registry();
  const registers = [registry];
  collectDefaultMetrics({ register: registry });
  addGauges(registry, deps);
  const durations = new Histogram({
    name: `${prefix}http_request_duration_seconds`,
    help: "Duration of HTTP requests. The path /* stands for those that a master answers",
    labelNames: ["method", "path", "status"],
    buckets: [0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10],
    registers,
  });
  const calls = new Counter({
    name: `${prefix}grpc_document_calls_total`,
    help: "Calls of the gRPC methods for documents",
    labelNames: ["method", "code"],
    registers,
  });
  const denials = new Counter({
    name: `${prefix}denials_total`,
    help: "Denied requests, and denied names in bulk requests",
    labelNames: ["reason"],
    registers,
  });
  for (const reason of denialReasons) denials.inc({ reason }, 0);
  return {
    registry,
    denial: (reason) => {
      denials.inc({ reason });
    },
    httpRequest: (method, path, status, seconds) => {
      durations.observe({ method, path, status }, seconds);
    },
    grpcCall: (method, code) => {
      calls.inc({ method, code });
    },
  };
}

function addGauges(registry: Registry, deps: MetricsDeps): void {
  const { copies, security, version } = deps;
  const gauge = (
    name: string,
    help: string,
    collect: (this: Gauge) => void,
    labelNames: string[] = [],
  ): Gauge =>
    new Gauge({ name: `${prefix}${name}`, help, labelNames, registers: [registry], collect });
  const value = (name: string, help: string, read: () => number): Gauge =>
    gauge(name, help, function collect() {
      this.set(read());
    });
  const sum = (of: (copy: StoredCopy) => number): number =>
    copies.all().reduce((total, copy) => total + of(copy), 0);
  gauge("build_info", "Version of the program", () => undefined, ["version"]).set({ version }, 1);
  function collectCopies(this: Gauge): void {
    for (const state of copyStates) {
      this.set(
        { state },
        sum((copy) => Number(stateOf(copy) === state)),
      );
    }
  }
  gauge("copies", "Shard copies on this node", collectCopies, ["state"]);
  value("ready", "1 if /ready succeeds", () => Number(deps.isReady()));
  value("documents", "Documents in all copies", () => sum((copy) => copy.documentsCount));
  value("disk_bytes", "Size of all copies", () => sum((copy) => copy.diskBytes));
  value("http_body_bytes", "Memory that running requests hold", deps.heldBytes);
  value("memory_bytes", "The setting memory", () => ownSizing().memoryBytes);
  value("threads", "The setting threads", () => ownSizing().threadsCount);
  const pools = gauge("pool_threads", "Size of each pool of threads", () => undefined, ["pool"]);
  for (const [pool, count] of Object.entries(ownSizing().pools)) pools.set({ pool }, count);
  const files = security?.own?.files;
  if (files === undefined) return;
  const help = "Time until the certificate of this node expires";
  value("tls_certificate_expiry_seconds", help, () => files.leftMs / 1000);
}

function stateOf({ failure, record }: StoredCopy): (typeof copyStates)[number] {
  if (failure !== "") return "failed";
  return record.state === "STARTED" ? record.role : "recovering";
}
