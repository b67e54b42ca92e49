/**
 * A fake data node without sockets. It imitates either the Go node or a node with all capabilities.
 * Its disk outlives its process. A test can kill, silence, restart and wipe it.
 */
import type { DiskStats, NodeCpuLoad } from "../../../src/placement/view/leader-stats.js";
import { grpcStatus } from "../../../src/base/errors.js";
import {
  emptyReport,
  type CreateCopyRequest,
  type NodeResponse,
  type ShardRequest,
  type ShardRequestAuthority,
  type ReportedShard,
} from "../../../src/data-nodes/requests/data-node.js";
import type {
  CallFailure,
  CallLimits,
  CallResult,
  DataNodeClient,
} from "../../../src/data-nodes/requests/data-node-calls.js";

/** Determines the node's reaction to a call. */
export type NodeCondition = "up" | "dead" | "silent" | "hung";

export class FakeDataNode {
  readonly nodeId: string;
  readonly port: number;
  readonly capable: boolean;
  condition: NodeCondition = "up";
  /** Delay of each response. */
  answerMs = 0;
  /** Node ID in responses. A test can change it to imitate another node at this address. */
  answersAs: string;
  /** UUID of the process that responds. `processUuid` is that of the registered process. */
  answersFrom = "";
  processUuid = "";
  engineKind: string | undefined;
  coordinationCallAgeMs: number | undefined;
  disk: DiskStats | undefined;
  cpuLoad: NodeCpuLoad | undefined;
  /** Returns the reported size of a shard, in bytes. */
  bytesOf: (shard: ReportedShard) => number = () => 0;
  /** Milliseconds per second that a started copy spends on searches. Undefined: not measured. */
  workloadOf: ((shard: ReportedShard) => number) | undefined;
  maxShards = 0;
  /** Errors for the next shard requests, in order. */
  readonly failures: string[] = [];
  /** Number of upcoming shard requests that are lost. Their sender waits for its deadline. */
  lostOrdersCount = 0;
  /** Received shard requests, such as `create logs/0`. */
  readonly orders: string[] = [];
  readonly received: (ShardRequest & ShardRequestAuthority)[] = [];
  clusterUuid = "";
  epoch = 0;
  /** Calls of GetNodeStats so far. */
  probesCount = 0;
  /** Callbacks of connected clients, called when the process ends. */
  readonly #onDisconnect = new Set<() => void>();
  readonly #disk = new Map<string, ReportedShard>();
  readonly #loaded = new Map<string, ReportedShard>();
  /** Waits on the test's clock. A hung node uses it to block its callers. */
  wait: (ms: number) => Promise<void> = () => Promise.resolve();
  /** If true, the node accepts every recovery and then discards it. */
  forgetsRecoveries = false;
  /** Called when a copy begins to recover; the test decides when it ends. */
  onRecovery: (shard: ReportedShard) => void = () => undefined;

  constructor(nodeId: string, port: number, capable: boolean) {
    this.nodeId = nodeId;
    this.port = port;
    this.capable = capable;
    this.answersAs = nodeId;
  }

  /** Keys of loaded shards, sorted. */
  get shards(): string[] {
    return [...this.#loaded.keys()].sort();
  }

  /** Reports of the loaded shards. */
  get reportedShards(): readonly ReportedShard[] {
    return [...this.#loaded.values()];
  }

  /** Adds a shard that no master requested. */
  plant(indexName: string, shard: number): void {
    const planted = entryOf({ indexName, shard });
    this.#disk.set(keyOf(planted), planted);
    this.#loaded.set(keyOf(planted), planted);
  }

  /** Kills the process. */
  kill(): void {
    this.condition = "dead";
    this.#loaded.clear();
    for (const tell of this.#onDisconnect) tell();
    this.#onDisconnect.clear();
  }

  /** Starts a new process, which opens the shards on the disk. */
  restart(): void {
    this.condition = "up";
    this.#loaded.clear();
    for (const [key, shard] of this.#disk) this.#loaded.set(key, { ...shard, shardVersion: 0 });
  }

  wipe(): void {
    this.#disk.clear();
    this.clusterUuid = "";
    this.epoch = 0;
  }

  /** Completes the recovery of a copy. */
  complete(key: string): void {
    const shard = this.#loaded.get(key);
    if (shard !== undefined) this.#store({ ...shard, phase: "started" });
  }

  client(onDisconnect?: () => void): DataNodeClient {
    return {
      getNodeStats: ({ includeShards, includeWorkloads = false, leader }, limits) => {
        this.probesCount += 1;
        if (onDisconnect !== undefined) this.#onDisconnect.add(onDisconnect);
        return this.#answer(limits, () => {
          if (this.capable) this.epoch = Math.max(this.epoch, leader?.epoch ?? 0);
          return this.#stats(includeShards, includeWorkloads);
        });
      },
      getShardPhase: ({ indexName, shard }, limits) =>
        this.#answer(limits, () => {
          const found = this.#loaded.get(`${indexName}/${String(shard)}`);
          return found === undefined
            ? failed(grpcStatus.notFound, "shard not found")
            : { ok: true, value: this.capable ? found.phase : "started" };
        }),
      send: (order, authority, limits) => {
        if (this.lostOrdersCount === 0) {
          return this.#answer(limits, () => this.#obey(order, authority));
        }
        this.lostOrdersCount -= 1;
        const timeout = failure("timeout", grpcStatus.deadlineExceeded, "no answer in time");
        return this.wait(limits.deadlineMs).then(() => timeout);
      },
      close: () => undefined,
    };
  }

  async #answer<T>(limits: CallLimits, act: () => CallResult<T>): Promise<CallResult<T>> {
    await Promise.resolve();
    if (this.condition === "hung") {
      await this.wait(limits.deadlineMs);
      return failure("timeout", grpcStatus.deadlineExceeded, "no answer in time");
    }
    if (this.answerMs > 0) await this.wait(Math.min(this.answerMs, limits.deadlineMs));
    if (this.answerMs > limits.deadlineMs) {
      return failure("timeout", grpcStatus.deadlineExceeded, "no answer in time");
    }
    if (this.condition === "dead") return failure("unreachable", grpcStatus.unavailable, "refused");
    if (this.condition === "silent") {
      return failure("timeout", grpcStatus.deadlineExceeded, "no answer in time");
    }
    return act();
  }

  #stats(includeShards: boolean, includeWorkloads: boolean): CallResult<NodeResponse> {
    const shards = [...this.#loaded.values()].map((shard) =>
      this.capable ? shard : entryOf(shard),
    );
    const value: NodeResponse = {
      nodeId: this.answersAs,
      clusterUuid: this.clusterUuid,
      epoch: this.epoch,
      processUuid: this.answersFrom,
      coordinationCallAgeMs: this.coordinationCallAgeMs,
      stats: {
        totalShards: shards.length,
        docsCount: 0,
        storeSizeBytes: 0,
        cpuUsagePercent: 0,
        memoryUsagePercent: 0,
        diskUsagePercent: 0,
        searchQueriesPerSec: this.cpuLoad?.searchPerSec ?? 0,
        indexingRatePerSec: this.cpuLoad?.indexingPerSec ?? 0,
        disk: this.disk,
        cpuLoad: this.cpuLoad,
      },
      shards: includeShards
        ? shards.map((shard) => ({ ...shard, sizeBytes: this.bytesOf(shard) }))
        : [],
      workloads: includeWorkloads ? this.#workloads() : undefined,
    };
    return { ok: true, value };
  }

  #workloads(): NodeResponse["workloads"] {
    const { workloadOf } = this;
    if (workloadOf === undefined) return undefined;
    return this.reportedShards
      .filter(({ phase }) => phase === "started")
      .map((shard) => ({ ...shard, searchMsPerSec: workloadOf(shard), writeMsPerSec: 0 }));
  }

  #obey(order: ShardRequest, authority: ShardRequestAuthority): CallResult<void> {
    this.orders.push(`${order.kind} ${order.indexName}/${String(order.shard)}`);
    this.received.push({ ...order, ...authority });
    const planned = this.failures.shift();
    if (planned !== undefined) return failed(grpcStatus.internal, planned);
    return this.capable ? this.#obeyCapable(order, authority) : this.#obeyGo(order);
  }

  #obeyCapable(order: ShardRequest, authority: ShardRequestAuthority): CallResult<void> {
    if (this.clusterUuid !== "" && this.clusterUuid !== authority.clusterUuid) {
      return failed(grpcStatus.failedPrecondition, "another cluster");
    }
    if (authority.processUuid !== this.processUuid) {
      return failed(grpcStatus.failedPrecondition, "for another process");
    }
    if (authority.epoch < this.epoch) return failed(grpcStatus.failedPrecondition, "old epoch");
    this.clusterUuid = authority.clusterUuid;
    this.epoch = authority.epoch;
    const key = `${order.indexName}/${String(order.shard)}`;
    const known = this.#loaded.get(key);
    switch (order.kind) {
      case "create":
        return this.#create(order, known);
      case "update":
        if (known?.allocationId !== order.allocationId) {
          return failed(grpcStatus.notFound, "copy not found");
        }
        if (order.shardVersion >= known.shardVersion) {
          const { primaryTerm, shardVersion, primary: isPrimary, writeBlocked } = order;
          this.#store({ ...known, primaryTerm, shardVersion, isPrimary, writeBlocked });
        }
        return done;
      case "delete":
        if (known?.allocationId === order.allocationId) this.#drop(key);
        return done;
    }
  }

  #create(order: CreateCopyRequest, known: ReportedShard | undefined): CallResult<void> {
    if (known?.allocationId === order.allocationId && known.phase === "started") return done;
    const phase = order.source === "empty" ? "started" : "initializing";
    if (phase === "initializing" && this.forgetsRecoveries) return done;
    const { indexUuid, allocationId, primaryTerm, primary: isPrimary } = order;
    const ids = { indexUuid, allocationId, primaryTerm, isPrimary };
    const made: ReportedShard = { ...entryOf(order), ...ids, phase, shardVersion: 0 };
    this.#store(made);
    if (phase === "initializing") this.onRecovery(made);
    return done;
  }

  #obeyGo(order: ShardRequest): CallResult<void> {
    const name = `${order.indexName}:${String(order.shard)}`;
    const key = `${order.indexName}/${String(order.shard)}`;
    switch (order.kind) {
      case "create":
        if (this.#loaded.has(key)) {
          return failed(
            grpcStatus.internal,
            `failed to create shard: shard ${name} already exists`,
          );
        }
        if (this.maxShards > 0 && this.#loaded.size >= this.maxShards) {
          return failed(grpcStatus.internal, "max shards limit reached");
        }
        if (this.#disk.has(key)) {
          const text = "failed to create Diagon shard: shard at path /x already exists";
          return failed(grpcStatus.internal, text);
        }
        this.#store(entryOf(order));
        return done;
      case "update":
        return failure("unimplemented", grpcStatus.internal, "unknown method UpdateShard");
      case "delete":
        if (!this.#loaded.delete(key)) {
          return failed(grpcStatus.internal, `shard ${name} not found`);
        }
        return done;
    }
  }

  #store(shard: ReportedShard): void {
    this.#disk.set(keyOf(shard), shard);
    this.#loaded.set(keyOf(shard), shard);
  }

  #drop(key: string): void {
    this.#disk.delete(key);
    this.#loaded.delete(key);
  }
}

const done: CallResult<void> = { ok: true, value: undefined };

function failed(code: number, message: string): { ok: false; failure: CallFailure } {
  return failure("answered", code, message);
}

function failure(
  kind: CallFailure["kind"],
  code: number,
  message: string,
): { ok: false; failure: CallFailure } {
  return { ok: false, failure: { kind, code, message } };
}

/** Returns the report of a shard from a node without allocation IDs. */
function entryOf({ indexName, shard }: Pick<ReportedShard, "indexName" | "shard">): ReportedShard {
  return { ...emptyReport, indexName, shard };
}

function keyOf(shard: { readonly indexName: string; readonly shard: number }): string {
  return `${shard.indexName}/${String(shard.shard)}`;
}
