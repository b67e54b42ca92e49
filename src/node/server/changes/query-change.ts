/**
 * Runs `_delete_by_query`, `_update_by_query` or `_reindex`: reads a scroll, and writes one batch
 * at a time. The first batch with a failure ends the change. Nothing is undone.
 */
import { assertDefined } from "../../../common/base/assert.js";
import { doubledMs } from "../../../common/base/backoff.js";
import type { Clock } from "../../../common/base/clock.js";
import { pause } from "../../../common/host/pause.js";
import type { IndexView } from "../../library/routing/cluster-view.js";
import { invalidRequest, RestError } from "../../../common/rest/errors.js";
import type { ShardRequest } from "../../search/queries/messages.js";
import { itemBytes, largeTextLength } from "../limits.js";
import type { FoundHit } from "../requests/best-hits.js";
import { itemError } from "../requests/errors.js";
import { type CreateIndex, isStreamName, type SearchedIndex } from "../requests/index-names.js";
import { type Lease, type MemoryBudget, partOf } from "../requests/memory-budget.js";
import type { Found } from "../requests/searches.js";
import { runSliced } from "../requests/sliced.js";
import { applyWrites, type Write, type WriteDeps } from "../requests/writes.js";
import { Scroll } from "../scrolls/scroll.js";
import { type ChangeCounts, type ChangeFailure, ChangeProgress } from "./change-progress.js";
import { type Effect, writesOf } from "./change-writes.js";
import {
  firstRetryPauseMs,
  partDocumentsCountMax,
  retriesCountMax,
  shardPageBytesMax,
} from "./limits.js";
import { explainerOfMoves } from "./moved-primaries.js";

export interface ChangeDeps extends WriteDeps {
  readonly clock: Clock;
  readonly budget: MemoryBudget;
}

export interface ChangeOptions {
  readonly effect: Effect;
  /** `size` is the number of documents in a batch. */
  readonly search: Pick<ShardRequest, "query" | "size" | "timeoutMs"> & {
    readonly sort: readonly unknown[];
  };
  readonly skipsConflicts: boolean;
  /** These two can be Infinity. */
  readonly documentsCountMax: number;
  readonly documentsPerSec: number;
  /** Includes the pause between two batches. */
  readonly keepAliveMs: number;
  /** Time for which a write waits for a primary. */
  readonly waitMs?: number | undefined;
}

export interface Change extends ChangeOptions {
  readonly indices: readonly SearchedIndex[];
  readonly owner: string;
  /** Memory of the parsed request. */
  readonly heldBytes: number;
  /** Called only before `onStarted`, because it needs the connection of the client. */
  readonly create?: CreateIndex;
  /** Called before the first write, when the change has its point in time and its destination. */
  readonly onStarted?: () => void;
}

export interface ChangeStatus extends ChangeCounts {
  readonly requests_per_second: number;
  readonly throttled_until_millis: number;
}

export interface ChangeResponse extends ChangeStatus {
  readonly took: number;
  readonly timed_out: boolean;
  readonly canceled?: string;
  readonly failures: readonly ChangeFailure[];
}

export class QueryChange {
  readonly #deps: ChangeDeps;
  readonly #change: Change;
  readonly #progress: ChangeProgress;
  readonly #lease: Lease;
  #target: IndexView | undefined;
  /** The name of `#target`, or of its data stream, which can roll over during the change. */
  #targetName: string | undefined;
  #isStarted = false;
  #nextBatchMs = 0;

  constructor(deps: ChangeDeps, change: Change) {
    this.#deps = deps;
    this.#change = change;
    this.#progress = new ChangeProgress(change.skipsConflicts);
    this.#lease = deps.budget.lease();
  }

  get status(): ChangeStatus {
    const { documentsPerSec } = this.#change;
    return {
      ...this.#progress.counts,
      requests_per_second: documentsPerSec === Infinity ? -1 : documentsPerSec,
      throttled_until_millis: Math.round(this.#pauseMs),
    };
  }

  /** @throws RestError or MasterError, but only before the first write. */
  async run(signal: AbortSignal): Promise<ChangeResponse> {
    const { clock, view } = this.#deps;
    const startMs = clock.monotonicMs();
    const explained = explainerOfMoves(view, this.#change.indices);
    try {
      await this.#scroll(signal).finally(this.#lease.release);
      if (signal.reason instanceof RestError) throw signal.reason;
    } catch (error) {
      if (!this.#isStarted) throw error;
      this.#progress.addError(explained(itemError(error)));
    }
    this.#nextBatchMs = 0;
    const { failures } = this.#progress;
    const isCancelled = signal.aborted && !(signal.reason instanceof RestError);
    return {
      took: Math.round(clock.monotonicMs() - startMs),
      timed_out: failures.some(({ status }) => status === 504),
      ...this.status,
      ...(isCancelled && { canceled: "by user request" }),
      failures,
    };
  }

  get #pauseMs(): number {
    return Math.max(0, this.#nextBatchMs - this.#deps.clock.monotonicMs());
  }

  #continues(signal: AbortSignal): boolean {
    const { failures, changedCount } = this.#progress;
    return (
      !signal.aborted && failures.length === 0 && changedCount < this.#change.documentsCountMax
    );
  }

  async #scroll(signal: AbortSignal): Promise<void> {
    const { indices, search, effect, keepAliveMs, owner, heldBytes } = this.#change;
    const { clock } = this.#deps;
    this.#lease.hold(heldBytes);
    const request = {
      ...search,
      includesSources: effect.kind !== "delete",
      // If a shard shortens its page, the hits of other shards overtake its next ones.
      ...(search.sort.length === 0 && { sort: ["_doc"], hitsBytesMax: shardPageBytesMax }),
    };
    const scroll = await Scroll.open(this.#deps, indices, { request, keepAliveMs, owner });
    try {
      while (this.#continues(signal) && (await this.#runPage(scroll, signal))) {
        if (this.#pauseMs === 0 || !this.#continues(signal)) continue;
        const startMs = clock.monotonicMs();
        await pause(clock, this.#pauseMs, signal);
        this.#progress.counts.throttled_millis += Math.round(clock.monotonicMs() - startMs);
      }
    } finally {
      await scroll.close();
    }
  }

  /** Returns false at the end of the scroll. */
  async #runPage(scroll: Scroll, signal: AbortSignal): Promise<boolean> {
    const { clock } = this.#deps;
    const { effect, documentsCountMax, documentsPerSec } = this.#change;
    const { total, hits, lease } = await this.#read(scroll, signal);
    try {
      if (!this.#isStarted) await this.#start(total);
      this.#nextBatchMs = clock.monotonicMs() + (1000 * hits.length) / documentsPerSec;
      const steps = writesOf(hits, effect, this.#targetName);
      const writes = await runSliced(steps, clock, hits.some(isLarge));
      lease.force(writes.reduce((sum, { source }) => sum + itemBytes + (source?.length ?? 0), 0));
      // A conflict does not count for `max_docs`, so a page can need several batches.
      while (writes.length > 0 && this.#continues(signal)) {
        this.#progress.counts.batches += 1;
        const batch = writes.splice(0, documentsCountMax - this.#progress.changedCount);
        await this.#writeInParts(batch, signal);
      }
      return hits.length > 0;
    } finally {
      lease.release();
    }
  }

  /** Repeats a later page that an overloaded node has rejected. The caller releases the lease. */
  async #read(scroll: Scroll, signal: AbortSignal): Promise<Found & { readonly lease: Lease }> {
    for (let retriesCount = 0; ; retriesCount += 1) {
      const lease = partOf(this.#lease);
      try {
        return { ...(await scroll.next(lease.hold)), lease };
      } catch (error) {
        lease.release();
        const mayRetry = this.#isStarted && retriesCount < retriesCountMax && !signal.aborted;
        if (!mayRetry || !isOverload(itemError(error))) throw error;
      }
      this.#progress.counts.retries.search += 1;
      await pause(this.#deps.clock, doubledMs(firstRetryPauseMs, retriesCount), signal);
    }
  }

  async #start(total: number): Promise<void> {
    const { effect, indices, create, documentsCountMax, onStarted } = this.#change;
    const { names } = this.#deps;
    if (effect.kind === "copy" && (total > 0 || names.has(effect.destination))) {
      const target = await names.forWrite(effect.destination, create);
      if (indices.some(({ index }) => index.name === target.name)) {
        throw invalidRequest(
          `reindex cannot write into an index its reading from [${target.name}]`,
        );
      }
      this.#target = target;
      const isStream = isStreamName(effect.destination, target);
      this.#targetName = isStream ? target.stream?.name : target.name;
    }
    this.#progress.counts.total = Math.min(total, documentsCountMax);
    this.#isStarted = true;
    onStarted?.();
  }

  /** Other requests run between the parts. After an overload or an outage, the rest is omitted. */
  async #writeInParts(batch: Write[], signal: AbortSignal): Promise<void> {
    const { failures } = this.#progress;
    while (batch.length > 0 && failures.every(({ status }) => status < 429))
      await this.#write(batch.splice(0, partDocumentsCountMax), signal);
  }

  /** Repeats the writes that an overloaded node has rejected, and so has not applied. */
  async #write(writes: readonly Write[], signal: AbortSignal, retriesCount = 0): Promise<void> {
    await this.#requireSameIndices(new Set(writes.map(({ index }) => index)));
    const results = await applyWrites(this.#deps, writes, { waitMs: this.#change.waitMs });
    const mayRetry = retriesCount < retriesCountMax && !signal.aborted;
    const rejected: Write[] = [];
    for (const [at, write] of writes.entries()) {
      const result = assertDefined(results[at], "each write has a result");
      if (mayRetry && "error" in result && isOverload(result.error)) rejected.push(write);
      else this.#progress.addWrite(write.id, result);
    }
    if (rejected.length === 0) return;
    this.#progress.counts.retries.bulk += 1;
    await pause(this.#deps.clock, doubledMs(firstRetryPauseMs, retriesCount), signal);
    await this.#write(rejected, signal, retriesCount + 1);
  }

  /** A new index with an old name reuses sequence numbers, and lacks the earlier batches. */
  async #requireSameIndices(names: ReadonlySet<string>): Promise<void> {
    const { barrier, view } = this.#deps;
    await barrier.untilCurrent();
    const written = this.#target ? [this.#target] : this.#change.indices.map(({ index }) => index);
    for (const { name, uuid } of written) {
      if (!names.has(name) || view.indices.get(name)?.uuid === uuid) continue;
      const text = `index [${name}] was deleted during this request`;
      throw new RestError(404, "index_not_found_exception", text, { index: name });
    }
  }
}

function isLarge({ source = "" }: FoundHit): boolean {
  return source.length > largeTextLength;
}

function isOverload({ type }: RestError): boolean {
  return type === "rejected_execution_exception";
}
