/**
 * A fake data node without sockets, for tests of how the leader manages nodes. It imitates a node
 * with all capabilities (optional features, such as peer recovery), or the older data node in Go,
 * which has none. A test can kill, silence and restart the fake, and wipe its disk.
 */
import type { DiskStats, NodeCpuLoad } from "../../../src/master/placement/view/leader-stats.js";
import { shardKey } from "../../../src/master/placement/view/cluster-view.js";
import { grpcStatus } from "../../../src/common/base/errors.js";
import {
  emptyReport,
  type CreateCopyRequest,
  type NodeResponse,
  type ShardRequest,
  type ShardRequestAuthority,
  type ReportedShard,
} from "../../../src/master/leader/requests/data-node.js";
import type {
  CallFailure,
  CallLimits,
  CallResult,
  DataNodeClient,
} from "../../../src/master/leader/requests/data-node-calls.js";

/**
 * Reaction to a call: "up" responds, "dead" refuses the connection, "silent" causes a timeout
 * immediately, and "hung" causes a timeout only when the time limit of the call has passed.
 */
export type NodeCondition = "up" | "dead" | "silent" | "hung";

export class FakeDataNode {
  readonly nodeId: string;
  readonly port: number;
  /** True for a node with all capabilities, false for the Go data node. */
  readonly capable: boolean;
  condition: NodeCondition = "up";
  responseDelayMs = 0;
  /** Node ID in responses. A test can change it to imitate another node at this address. */
  reportedNodeId: string;
  /** Process UUID in responses, or empty for none. A test can imitate another process with it. */
  reportedProcessUuid = "";
  /** Process UUID with which the node registers. Shard requests must carry it. */
  processUuid = "";
  engineKind: string | undefined;
  /** Reported time since a Go coordination node (the REST front end) last called this node. */
  coordinationCallAgeMs: number | undefined;
  disk: DiskStats | undefined;
  cpuLoad: NodeCpuLoad | undefined;
  /** Returns the size that the node reports for a shard. */
  bytesOf: (shard: ReportedShard) => number = () => 0;
  docsOf: (shard: ReportedShard) => number = ({ docsCount }) => docsCount;
  /** Milliseconds per second that a started copy spends on searches. Undefined: not measured. */
  workloadOf: ((shard: ReportedShard) => number) | undefined;
  /** Shard limit of the Go data node, or 0 for no limit. */
  maxShards = 0;
  /** The next shard requests (create, update, delete) fail with these messages, one each. */
  readonly errorsToReturn: string[] = [];
  /** Number of upcoming shard requests that are lost, and so time out. */
  requestsToLoseCount = 0;
  /** Received shard requests, such as `create logs/0`. */
  readonly shardRequests: string[] = [];
  /** The same requests, with all their fields. */
  readonly fullShardRequests: (ShardRequest & ShardRequestAuthority)[] = [];
  /** Cluster UUID and newest leader epoch (Raft term) that the node has accepted. */
  clusterUuid = "";
  epoch = 0;
  /** Number of GetNodeStats calls so far. */
  probesCount = 0;
  readonly #disconnectListeners = new Set<() => void>();
  /** Keyed by `index/shard`. Stored shards are on disk, and loaded ones are open in the process. */
  readonly #storedShards = new Map<string, ReportedShard>();
  readonly #loadedShards = new Map<string, ReportedShard>();
  /** Waits on the test's clock. A hung node uses it to block its callers. */
  wait: (ms: number) => Promise<void> = () => Promise.resolve();
  /** If true, the node acknowledges requests to recover a copy, but does not create the copy. */
  forgetsRecoveries = false;
  /** Called when a copy begins to recover. The test ends the recovery with `completeRecovery`. */
  onRecovery: (shard: ReportedShard) => void = () => undefined;

  constructor(nodeId: string, port: number, capable: boolean) {
    this.nodeId = nodeId;
    this.port = port;
    this.capable = capable;
    this.reportedNodeId = nodeId;
  }

  /** Sorted keys (`index/shard`) of the shards that the process has open. */
  get loadedShardKeys(): string[] {
    return [...this.#loadedShards.keys()].sort();
  }

  get reportedShards(): readonly ReportedShard[] {
    return [...this.#loadedShards.values()];
  }

  /** Adds a shard that no master requested. */
  addUnrequestedShard(indexName: string, shard: number): void {
    this.#storeAndLoad(goReportOf({ indexName, shard }));
  }

  kill(): void {
    this.condition = "dead";
    this.#loadedShards.clear();
    for (const notify of this.#disconnectListeners) notify();
    this.#disconnectListeners.clear();
  }

  /** Starts a new process, which opens the stored shards. Their versions are unknown (0). */
  restart(): void {
    this.condition = "up";
    this.#loadedShards.clear();
    for (const [key, shard] of this.#storedShards)
      this.#loadedShards.set(key, { ...shard, shardVersion: 0 });
  }

  wipe(): void {
    this.#storedShards.clear();
    this.clusterUuid = "";
    this.epoch = 0;
  }

  completeRecovery(key: string): void {
    const shard = this.#loadedShards.get(key);
    if (shard !== undefined) this.#storeAndLoad({ ...shard, phase: "started" });
  }

  /** Returns a client for the leader. Once it has probed the node, `kill` calls `onDisconnect`. */
  client(onDisconnect?: () => void): DataNodeClient {
    return {
      getNodeStats: ({ includeShards, includeWorkloads = false, leader }, limits) => {
        this.probesCount += 1;
        if (onDisconnect !== undefined) this.#disconnectListeners.add(onDisconnect);
        return this.#respond(limits, () => {
          if (this.capable) this.epoch = Math.max(this.epoch, leader?.epoch ?? 0);
          return this.#stats(includeShards, includeWorkloads);
        });
      },
      getShardPhase: ({ indexName, shard }, limits) =>
        this.#respond(limits, () => {
          const found = this.#loadedShards.get(shardKey(indexName, shard));
          return found === undefined
            ? errorResponse(grpcStatus.notFound, "shard not found")
            : { ok: true, value: this.capable ? found.phase : "started" };
        }),
      send: (request, authority, limits) => {
        if (this.requestsToLoseCount === 0) {
          return this.#respond(limits, () => this.#execute(request, authority));
        }
        this.requestsToLoseCount -= 1;
        return this.wait(limits.deadlineMs).then(timedOutCall);
      },
      close: () => undefined,
    };
  }

  /** Calls `handle` unless the call fails. `limits.deadlineMs` is a duration, not a time. */
  async #respond<T>(limits: CallLimits, handle: () => CallResult<T>): Promise<CallResult<T>> {
    await Promise.resolve(); // A response is never synchronous.
    if (this.condition === "hung") {
      await this.wait(limits.deadlineMs);
      return timedOutCall();
    }
    if (this.responseDelayMs > 0)
      await this.wait(Math.min(this.responseDelayMs, limits.deadlineMs));
    if (this.responseDelayMs > limits.deadlineMs) return timedOutCall();
    if (this.condition === "dead")
      return failedCall("unreachable", grpcStatus.unavailable, "refused");
    if (this.condition === "silent") return timedOutCall();
    return handle();
  }

  /** Returns the statistics that a probe or a heartbeat carries. */
  totals(): NodeResponse["stats"] {
    const shards = this.#shardsOnWire();
    return {
      totalShards: shards.length,
      docsCount: shards.reduce((sum, shard) => sum + this.docsOf(shard), 0),
      storeSizeBytes: 0,
      cpuUsagePercent: 0,
      memoryUsagePercent: 0,
      diskUsagePercent: 0,
      searchQueriesPerSec: this.cpuLoad?.searchPerSec ?? 0,
      indexingRatePerSec: this.cpuLoad?.indexingPerSec ?? 0,
      disk: this.disk,
      cpuLoad: this.cpuLoad,
    };
  }

  #shardsOnWire(): ReportedShard[] {
    return [...this.#loadedShards.values()].map((shard) =>
      this.capable ? shard : goReportOf(shard),
    );
  }

  #stats(includeShards: boolean, includeWorkloads: boolean): CallResult<NodeResponse> {
    const value: NodeResponse = {
      nodeId: this.reportedNodeId,
      clusterUuid: this.clusterUuid,
      epoch: this.epoch,
      processUuid: this.reportedProcessUuid,
      coordinationCallAgeMs: this.coordinationCallAgeMs,
      stats: this.totals(),
      shards: includeShards
        ? this.#shardsOnWire().map((shard) => ({
            ...shard,
            docsCount: this.docsOf(shard),
            sizeBytes: this.bytesOf(shard),
          }))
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

  #execute(request: ShardRequest, authority: ShardRequestAuthority): CallResult<void> {
    this.shardRequests.push(`${request.kind} ${keyOf(request)}`);
    this.fullShardRequests.push({ ...request, ...authority });
    const injectedError = this.errorsToReturn.shift();
    if (injectedError !== undefined) return errorResponse(grpcStatus.internal, injectedError);
    return this.capable ? this.#executeAsCapable(request, authority) : this.#executeAsGo(request);
  }

  #executeAsCapable(request: ShardRequest, authority: ShardRequestAuthority): CallResult<void> {
    if (this.clusterUuid !== "" && this.clusterUuid !== authority.clusterUuid) {
      return errorResponse(grpcStatus.failedPrecondition, "another cluster");
    }
    if (authority.processUuid !== this.processUuid) {
      return errorResponse(grpcStatus.failedPrecondition, "for another process");
    }
    if (authority.epoch < this.epoch)
      return errorResponse(grpcStatus.failedPrecondition, "old epoch");
    this.clusterUuid = authority.clusterUuid;
    this.epoch = authority.epoch;
    const key = keyOf(request);
    const existing = this.#loadedShards.get(key);
    switch (request.kind) {
      case "create":
        return this.#create(request, existing);
      case "update":
        if (existing?.allocationId !== request.allocationId) {
          return errorResponse(grpcStatus.notFound, "copy not found");
        }
        if (request.shardVersion >= existing.shardVersion) {
          const { primaryTerm, shardVersion, primary: isPrimary, writeBlocked } = request;
          this.#storeAndLoad({ ...existing, primaryTerm, shardVersion, isPrimary, writeBlocked });
        }
        return success;
      case "record":
        return failedCall("unimplemented", grpcStatus.internal, "unknown method StoreIndex");
      case "delete":
        if (existing?.allocationId === request.allocationId) this.#deleteShard(key);
        return success;
    }
  }

  #create(request: CreateCopyRequest, existing: ReportedShard | undefined): CallResult<void> {
    if (existing?.allocationId === request.allocationId && existing.phase === "started")
      return success;
    const phase = request.source === "empty" ? "started" : "initializing";
    if (phase === "initializing" && this.forgetsRecoveries) return success;
    const { indexUuid, allocationId, primaryTerm, primary: isPrimary } = request;
    const copy = { indexUuid, allocationId, primaryTerm, isPrimary };
    const created: ReportedShard = { ...goReportOf(request), ...copy, phase, shardVersion: 0 };
    this.#storeAndLoad(created);
    if (phase === "initializing") this.onRecovery(created);
    return success;
  }

  #executeAsGo(request: ShardRequest): CallResult<void> {
    const shardName = `${request.indexName}:${String(request.shard)}`;
    const key = keyOf(request);
    switch (request.kind) {
      case "create":
        if (this.#loadedShards.has(key)) {
          return errorResponse(
            grpcStatus.internal,
            `failed to create shard: shard ${shardName} already exists`,
          );
        }
        if (this.maxShards > 0 && this.#loadedShards.size >= this.maxShards) {
          return errorResponse(grpcStatus.internal, "max shards limit reached");
        }
        if (this.#storedShards.has(key)) {
          const text = "failed to create Diagon shard: shard at path /x already exists";
          return errorResponse(grpcStatus.internal, text);
        }
        this.#storeAndLoad(goReportOf(request));
        return success;
      case "update":
      case "record":
        return failedCall("unimplemented", grpcStatus.internal, "unknown method");
      case "delete":
        // Like the Go data node, this only closes the shard, and leaves its files on the disk.
        if (!this.#loadedShards.delete(key)) {
          return errorResponse(grpcStatus.internal, `shard ${shardName} not found`);
        }
        return success;
    }
  }

  #storeAndLoad(shard: ReportedShard): void {
    this.#storedShards.set(keyOf(shard), shard);
    this.#loadedShards.set(keyOf(shard), shard);
  }

  #deleteShard(key: string): void {
    this.#storedShards.delete(key);
    this.#loadedShards.delete(key);
  }
}

type FailedCall = Extract<CallResult<unknown>, { ok: false }>;

const success: CallResult<void> = { ok: true, value: undefined };

function timedOutCall(): FailedCall {
  return failedCall("timeout", grpcStatus.deadlineExceeded, "no answer in time");
}

function errorResponse(code: number, message: string): FailedCall {
  return failedCall("answered", code, message);
}

function failedCall(kind: CallFailure["kind"], code: number, message: string): FailedCall {
  return { ok: false, failure: { kind, code, message } };
}

/** Builds a shard report as the Go data node sends it, without an allocation ID or a term. */
function goReportOf({
  indexName,
  shard,
}: Pick<ReportedShard, "indexName" | "shard">): ReportedShard {
  return { ...emptyReport, indexName, shard };
}

export function keyOf(shard: { readonly indexName: string; readonly shard: number }): string {
  return shardKey(shard.indexName, shard.shard);
}
