/** Collects the marks of one running snapshot, and decides which of its shards have failed. */
import type { ChainReport__Output } from "../../../common/generated/quidditch/data/ChainReport.js";
import {
  endOfChainAhead,
  type IndexShards,
  type StoredShard,
} from "../../../common/repository/manifest.js";
import {
  hasCapability,
  type IndexRecord,
  primaryOf,
  type ShardRecord,
} from "../../../common/model/model.js";
import type { SnapshotCreation } from "../../../common/model/snapshot-job.js";
import type { ChainTracker } from "./chain-tracker.js";
import type { Context } from "./context.js";
import type { ShardProgress } from "./leader-snapshots.js";
import { limits } from "./limits.js";
import { liveIndex, orderKey, primaryNodeOf } from "./orders.js";
import type { Catalog } from "./catalog.js";

interface ShardRun {
  readonly key: string;
  readonly number: number;
  /** The chain that the primary may continue, or empty. */
  readonly offered: string;
  /** The last chain of the shard, even if it is damaged. The time is from the start of the run. */
  readonly previous: { readonly chain: string; readonly completeMs: number };
  /** The end of the chain before that one. */
  readonly earlier: StoredShard["replaced"];
  nodeId: string;
  progressAtMs: number;
  report?: ChainReport__Output;
  /** At most one of these two is set, and then it never changes. */
  stored?: StoredShard | undefined;
  failure?: string | undefined;
}

export class SnapshotRun {
  readonly job: SnapshotCreation;
  readonly firstUuids: ReadonlySet<string>;
  /** Monotonic time of the last progress of any shard. */
  progressAtMs: number;
  readonly #context: Context;
  readonly #chains: ChainTracker;
  /** By `orderKey`. */
  readonly #shards = new Map<string, ShardRun>();
  /** On these nodes, a place in the queue no longer counts as progress. */
  readonly #stalledNodes = new Set<string>();
  /** The indices that are not deleted, with their records at the last check. */
  #indices: readonly { readonly index: IndexRecord; readonly shards: readonly ShardRun[] }[];

  constructor(
    context: Context,
    job: SnapshotCreation,
    chains: ChainTracker,
    { tips, firstUuids }: Pick<Catalog, "tips"> & Pick<SnapshotRun, "firstUuids">,
  ) {
    this.#context = context;
    this.job = job;
    this.firstUuids = firstUuids;
    this.#chains = chains;
    this.progressAtMs = context.monotonicMs();
    const indices = new Set(job.indices.flatMap((ref) => liveIndex(context.state, ref) ?? []));
    this.#indices = [...indices].map((index) => ({
      index,
      shards: index.shards.map(({ number }) => {
        const key = orderKey(index.uuid, number);
        const { chain = "", replaced } = tips.get(index.uuid)?.index.shards[number] ?? {};
        const offered = chains.isDamaged(key, chain) ? "" : chain;
        const previous = { chain, completeMs: chains.statusOf(key, chain)?.completeMs ?? 0 };
        const shard = {
          key,
          number,
          offered,
          previous,
          earlier: replaced,
          nodeId: "",
          progressAtMs: this.progressAtMs,
        };
        this.#shards.set(key, shard);
        return shard;
      }),
    }));
  }

  /** The node that has taken the mark keeps its order, so that it keeps the log of a new chain. */
  offer(key: string, nodeId: string): string | undefined {
    const shard = this.#shards.get(key);
    if (shard === undefined || shard.failure !== undefined) return undefined;
    return shard.stored === undefined || shard.nodeId === nodeId ? shard.offered : undefined;
  }

  note(nodeId: string, report: ChainReport__Output): void {
    const shard = this.#shards.get(orderKey(report.index_uuid, report.shard_id));
    if (shard === undefined || !isOpen(shard) || report.snapshot_id !== this.job.id) return;
    const nowMs = this.#context.monotonicMs();
    shard.stored = storedShardOf(report, this.firstUuids.has(report.index_uuid));
    const hasUploaded = report.uploaded_bytes > (shard.report?.uploaded_bytes ?? 0);
    const isQueued = report.is_queued && report.problem === "" && !this.#stalledNodes.has(nodeId);
    if (hasUploaded || isQueued) shard.progressAtMs = nowMs;
    if (hasUploaded || shard.stored !== undefined) this.progressAtMs = nowMs;
    shard.nodeId = nodeId;
    shard.report = report;
  }

  /** Returns true if the result is final. An index that is deleted is left out. */
  check(): boolean {
    this.#indices = this.#indices.flatMap(({ index: known, shards }) => {
      const index = liveIndex(this.#context.state, known);
      return index === undefined ? [] : { index, shards };
    });
    for (const { index, shards } of this.#indices) {
      for (const record of index.shards) {
        const shard = shards[record.number];
        if (shard === undefined || !isOpen(shard)) continue;
        shard.nodeId = primaryNodeOf(record);
        shard.failure = this.#placementFailure(shard, record) ?? this.#timeFailure(shard);
      }
    }
    const hasFailed = !this.job.allowsPartial && this.reason() !== "";
    return hasFailed || !this.#indices.some(({ shards }) => shards.some(isOpen));
  }

  /** The number of indices that have all their marks. */
  get finishedCount(): number {
    return this.#indices.filter(({ shards }) => shards.every(isStored)).length;
  }

  /** True if no primary works on a mark. */
  get isIdle(): boolean {
    return this.#indices.every(({ shards }) =>
      shards.every((one) => !isOpen(one) || one.nodeId === ""),
    );
  }

  /** Leaves out the indices that lack a mark, and ends their orders. */
  dropUnfinished(): void {
    const unfinished = this.#indices.filter(({ shards }) => !shards.every(isStored));
    for (const { key } of unfinished.flatMap(({ shards }) => shards)) this.#shards.delete(key);
    this.#indices = this.#indices.filter(({ shards }) => shards.every(isStored));
  }

  /** Describes the first failed shard. Empty if there is none. */
  reason(): string {
    for (const { index, shards } of this.#indices) {
      for (const { number, failure } of shards) {
        if (failure !== undefined) return `shard ${number} of index [${index.name}]: ${failure}`;
      }
    }
    return "";
  }

  records(): IndexRecord[] {
    return this.#indices.map(({ index }) => index);
  }

  /** Returns the indices in which a new chain replaces one whose moments a policy may have promised. */
  replacingIndices(hasPolicy: boolean): IndexRecord[] {
    const isFollowed = ({ key }: ShardRun): boolean =>
      this.#chains.orders.get(key)?.order.follows === true;
    const isReplacing = (shard: ShardRun): boolean =>
      isReplaced(shard) &&
      shard.offered !== "" &&
      (isFollowed(shard) || (hasPolicy && !this.job.isArchive));
    return this.#indices.filter(({ shards }) => shards.some(isReplacing)).map(({ index }) => index);
  }

  /** `flushedAtMs` is the time of the order to complete the replaced chains. */
  manifestLines(flushedAtMs: number): IndexShards[] {
    return this.#indices.map(({ index: { name, uuid, version }, shards }) => ({
      name,
      uuid,
      version,
      shards: shards.flatMap((shard) => {
        const { stored, previous, earlier } = shard;
        if (stored === undefined) return [];
        if (!isReplaced(shard)) return { ...stored, ...(earlier && { replaced: earlier }) };
        const completeMs = this.#endMsOf(shard, flushedAtMs);
        return { ...stored, replaced: { chain: previous.chain, completeMs } };
      }),
      failures: shards
        .filter(({ stored }) => stored === undefined)
        .map(({ number, nodeId, failure = "stopped because another shard has failed" }) => ({
          number,
          nodeId,
          reason: failure,
        })),
    }));
  }

  progress(): ShardProgress[] {
    return this.#indices.flatMap(({ index, shards }) =>
      shards.map((shard) => progressOf(index, shard)),
    );
  }

  /** A manifest must not keep a time from a clock that is ahead, because nothing corrects it. */
  #endMsOf({ key, previous }: ShardRun, flushedAtMs: number): number {
    const { chain, completeMs } = this.#chains.statusOf(key, previous.chain) ?? previous;
    const leadMs = completeMs - this.#context.wallMs();
    if (leadMs <= limits.clockStepMsMin) return completeMs;
    if (!this.#chains.isFlushed(key, chain)) return 0;
    return leadMs <= limits.clockMarginMs ? flushedAtMs : endOfChainAhead;
  }

  #placementFailure(shard: ShardRun, record: ShardRecord): string | undefined {
    const node = this.#context.state.nodes.get(shard.nodeId);
    if (node !== undefined && !hasCapability(node, "snapshots")) {
      return `node [${node.nodeId}] cannot take snapshots; upgrade it, or exclude the index`;
    }
    const primary = primaryOf(record);
    const startMs = this.job.sinceMs + this.#context.clusterMs() - this.#context.policyMs();
    const wasUnassigned = primary?.state === "UNASSIGNED" && primary.sinceMs <= startMs;
    const waitedMs = this.#context.monotonicMs() - shard.progressAtMs;
    if (!wasUnassigned || waitedMs < limits.unassignedWaitMs) return undefined;
    return "the primary is unassigned; quidditch-admin shard explain shows the reason";
  }

  #timeFailure({ nodeId, progressAtMs, report }: ShardRun): string | undefined {
    const context = this.#context;
    const { policy = "", sinceMs } = this.job;
    const { timeLimitMs = Infinity } = context.state.snapshotPolicies.get(policy)?.creation ?? {};
    const problem = report?.problem.slice(0, limits.reasonLengthMax) ?? "";
    const cause = problem === "" ? "" : `: ${problem}`;
    if (context.policyMs() - sinceMs > timeLimitMs) {
      return `the snapshot has exceeded the time limit of its policy${cause}`;
    }
    const { stallMs } = context.tuning;
    if (context.monotonicMs() - progressAtMs < stallMs) return undefined;
    if (nodeId === "") return `the primary did not start within ${stallMs / 1000} s`;
    this.#stalledNodes.add(nodeId);
    return `node [${nodeId}] has made no progress for ${stallMs / 1000} s${cause}`;
  }
}

function isOpen({ stored, failure }: ShardRun): boolean {
  return stored === undefined && failure === undefined;
}

function isStored({ stored }: ShardRun): boolean {
  return stored !== undefined;
}

function isReplaced({ stored, previous: { chain } }: ShardRun): boolean {
  return stored !== undefined && chain !== "" && stored.chain !== chain;
}

function storedShardOf(report: ChainReport__Output, isFirst: boolean): StoredShard | undefined {
  const { result } = report;
  if (result === undefined || result === null) return undefined;
  const { position, sequence, log_bytes: bytes, run_id: runId } = result;
  return {
    number: report.shard_id,
    chain: result.chain,
    mark: { position, sequence, bytes, runId },
    docsCount: result.docs_count,
    timeMs: result.time_ms,
    totalBytes: result.total_bytes,
    totalObjectsCount: result.total_objects_count,
    addedBytes: report.uploaded_bytes,
    addedObjectsCount: report.uploaded_objects_count,
    ...(isFirst && result.has_whole_log === true && { hasWholeLog: true }),
  };
}

function progressOf({ name, uuid }: IndexRecord, shard: ShardRun): ShardProgress {
  const { number, nodeId, report, stored, failure } = shard;
  const { uploaded_bytes: addedBytes = 0, uploaded_docs_count: docsCount = 0 } = report ?? {};
  return {
    indexName: name,
    indexUuid: uuid,
    shard: number,
    nodeId,
    stage: stageOf(shard),
    reason: failure ?? report?.problem ?? "",
    docsCount: stored?.docsCount ?? docsCount,
    addedBytes,
    totalBytes: stored?.totalBytes ?? addedBytes,
  };
}

function stageOf({ stored, failure, report }: ShardRun): ShardProgress["stage"] {
  if (stored !== undefined) return "DONE";
  if (failure !== undefined) return "FAILURE";
  return report?.is_primary === true && !report.is_queued ? "STARTED" : "INIT";
}
