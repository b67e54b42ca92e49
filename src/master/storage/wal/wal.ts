/**
 * The interface of the write-ahead log of a Raft member. Appends return immediately, and are later
 * written and synced in groups (batches). A callback reports in order which appends are durable.
 * Production uses background-wal.ts. Tests and the simulator use {@link openInlineWal}, whose
 * caller schedules the disk work.
 */
import { assert } from "../../../common/base/assert.js";
import { FatalError, exitCode } from "../../../common/base/errors.js";
import { type Disk, workNow } from "../disk.js";
import { walMergedBytesMax, walQueuedAppendsCountMax, walSyncBucketsMs } from "../limits.js";
import { type BatchReport, WalEngine } from "./engine.js";
import { encodeAppend, encodeFloor } from "./record.js";
import { openLog, type OpenLogOptions } from "./recovery.js";
import type { RecoveredLog, WalBatch } from "./types.js";
import { WalWriter } from "./writer.js";

export interface Wal {
  /** After a failure, this does nothing, because the process is about to exit. */
  append(batch: WalBatch): void;
  /**
   * Allows the deletion of all entries up to `logIndex`. There must be a durable snapshot at this
   * position or later.
   */
  truncatePrefix(logIndex: number): void;
  /**
   * Sets the only callback that receives the `seq` (sequence number) of the newest durable append,
   * in increasing order.
   */
  onDurable(callback: (seq: number) => void): void;
  /**
   * Sets the only callback for a failure of the log, which is called at most once. The process must
   * then exit with the code of the error.
   */
  onError(callback: (error: FatalError) => void): void;
  stats(): WalStats;
  /** Waits until all appends are durable or have failed, and closes the files. */
  close(): Promise<void>;
}

/** Metrics since the start. */
export interface WalStats {
  readonly batchesCount: number;
  readonly recordsCount: number;
  readonly writtenBytes: number;
  readonly segmentsCount: number;
  /** Appends that are not durable. */
  readonly queuedCount: number;
  /** Waiting time of the oldest queued append, or 0. It shows a stalled disk. */
  readonly oldestQueuedMs: number;
  readonly lastSyncMs: number;
  readonly maxSyncMs: number;
  /**
   * Number of batches by sync duration: one count per bound in `walSyncBucketsMs`, and a last one
   * for longer syncs.
   */
  readonly syncBuckets: readonly number[];
  readonly syncMsSum: number;
}

export interface OpenedWal {
  readonly wal: Wal;
  readonly recovered: RecoveredLog;
}

export interface InlineOptions extends OpenLogOptions {
  /** Runs the work later, such as when a simulated disk would be done. */
  readonly schedule: (work: () => void) => void;
  readonly monotonicMs: () => number;
  readonly mergedBytesMax?: number;
}

export function openInlineWal(options: InlineOptions): OpenedWal {
  const { position, recovered } = openLog(options);
  assert(options.identity.memberId > 0, "a log belongs to a member");
  const { monotonicMs, mergedBytesMax } = options;
  const engine = new WalEngine(new WalWriter(options, position), monotonicMs, mergedBytesMax);
  const wal = new TrackedWal(
    monotonicMs,
    recovered.segmentCount,
    (tracked) => new InlineTransport(engine, tracked, options),
    mergedBytesMax,
  );
  return { wal, recovered };
}

/**
 * The common part of both implementations: callbacks, metrics, and the appends that were not yet
 * reported as durable. A {@link WalTransport} does the disk work, and calls `settle` after each
 * batch, and `fail` once if the log has failed.
 */
export class TrackedWal implements Wal {
  readonly #monotonicMs: () => number;
  readonly #transport: WalTransport;
  readonly #mergedBytesMax: number;
  #closing: Promise<void> | undefined;
  #queued: { readonly seq: number; readonly sinceMs: number }[] = [];
  #durableCallback: ((seq: number) => void) | undefined;
  #errorCallback: ((error: FatalError) => void) | undefined;
  #failure: FatalError | undefined;
  #lastSeq = 0;
  #durableSeq = 0;
  #batchesCount = 0;
  #recordsCount = 0;
  #writtenBytes = 0;
  #segmentsCount: number;
  #lastSyncMs = 0;
  #maxSyncMs = 0;
  #syncMsSum = 0;
  readonly #syncBuckets: number[] = Array.from({ length: walSyncBucketsMs.length + 1 }, () => 0);

  constructor(
    monotonicMs: () => number,
    segmentCount: number,
    createTransport: (wal: TrackedWal) => WalTransport,
    mergedBytesMax: number = walMergedBytesMax,
  ) {
    assert(segmentCount > 0, "an open log has a segment");
    this.#monotonicMs = monotonicMs;
    this.#segmentsCount = segmentCount;
    this.#mergedBytesMax = mergedBytesMax;
    this.#transport = createTransport(this);
  }

  get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  onDurable(callback: (seq: number) => void): void {
    assert(this.#batchesCount === 0, "the callback is set before the first append");
    assert(this.#durableCallback === undefined, "the durable callback is set once");
    this.#durableCallback = callback;
  }

  onError(callback: (error: FatalError) => void): void {
    assert(this.#errorCallback === undefined, "the error callback is set once");
    this.#errorCallback = callback;
    if (this.#failure !== undefined) callback(this.#failure);
  }

  append(batch: WalBatch): void {
    assert(this.#closing === undefined, "nothing is appended to a closed log");
    if (this.hasFailed) return;
    assert(batch.seq > this.#lastSeq, "append sequence numbers increase");
    assert(
      this.#queued.length < walQueuedAppendsCountMax,
      "the driver limits the number of queued appends",
    );
    const records = encodeAppend(batch, this.#mergedBytesMax);
    this.#lastSeq = batch.seq;
    this.#queued.push({ seq: batch.seq, sinceMs: this.#monotonicMs() });
    this.#transport.send(records);
  }

  truncatePrefix(logIndex: number): void {
    assert(this.#closing === undefined, "a closed log is not truncated");
    assert(logIndex > 0, "positions are counted from 1");
    if (!this.hasFailed) this.#transport.send([encodeFloor(logIndex)]);
  }

  close(): Promise<void> {
    assert(this.#durableSeq <= this.#lastSeq, "only appended entries are durable");
    this.#closing ??= this.#transport.close();
    return this.#closing;
  }

  settle(report: BatchReport): void {
    if (this.#failure !== undefined) return;
    assert(report.recordCount > 0, "a batch has records");
    assert(report.seq <= this.#lastSeq, "only appended entries are durable");
    assert(
      report.seq > this.#durableSeq || report.seq === 0,
      "the durable position only increases",
    );
    this.#batchesCount += 1;
    this.#recordsCount += report.recordCount;
    this.#writtenBytes += report.bytes;
    this.#segmentsCount = report.segmentCount;
    this.#lastSyncMs = report.syncMs;
    this.#maxSyncMs = Math.max(this.#maxSyncMs, report.syncMs);
    this.#syncMsSum += report.syncMs;
    const found = walSyncBucketsMs.findIndex((bound) => report.syncMs <= bound);
    const bucket = found === -1 ? walSyncBucketsMs.length : found;
    this.#syncBuckets[bucket] = (this.#syncBuckets[bucket] ?? 0) + 1;
    if (report.seq === 0) return;
    const rest = this.#queued.findIndex(({ seq }) => seq > report.seq);
    this.#queued = rest === -1 ? [] : this.#queued.slice(rest);
    this.#durableSeq = report.seq;
    this.#durableCallback?.(report.seq);
  }

  fail(error: unknown): void {
    if (this.#failure !== undefined) return;
    const text = `the write-ahead log stopped: ${String(error)}`;
    this.#failure =
      error instanceof FatalError ? error : new FatalError(exitCode.bug, text, {}, error);
    this.#errorCallback?.(this.#failure);
  }

  stats(): WalStats {
    assert(this.#maxSyncMs >= this.#lastSyncMs, "the maximum sync time includes the last sync");
    const oldest = this.#queued[0];
    return {
      batchesCount: this.#batchesCount,
      recordsCount: this.#recordsCount,
      writtenBytes: this.#writtenBytes,
      segmentsCount: this.#segmentsCount,
      queuedCount: this.#queued.length,
      oldestQueuedMs: oldest === undefined ? 0 : this.#monotonicMs() - oldest.sinceMs,
      lastSyncMs: this.#lastSyncMs,
      maxSyncMs: this.#maxSyncMs,
      syncBuckets: [...this.#syncBuckets],
      syncMsSum: this.#syncMsSum,
    };
  }
}

export interface WalTransport {
  send(records: readonly Uint8Array[]): void;
  close(): Promise<void>;
}

class InlineTransport implements WalTransport {
  readonly #engine: WalEngine;
  readonly #wal: TrackedWal;
  readonly #disk: Disk;
  readonly #schedule: (work: () => void) => void;
  #isScheduled = false;
  #isClosed = false;

  constructor(engine: WalEngine, tracked: TrackedWal, { disk, schedule }: InlineOptions) {
    assert(!engine.hasWork, "a log starts with an empty queue");
    this.#engine = engine;
    this.#wal = tracked;
    this.#disk = disk;
    this.#schedule = schedule;
  }

  send(records: readonly Uint8Array[]): void {
    assert(!this.#isClosed, "nothing is sent to a closed log");
    this.#engine.enqueue(records);
    assert(this.#engine.hasWork, "new records are in the queue");
    this.#wake();
  }

  close(): Promise<void> {
    assert(!this.#isClosed, "a log is closed once");
    while (this.#engine.hasWork && !this.#wal.hasFailed) this.#writeBatch();
    this.#isClosed = true;
    if (!this.#wal.hasFailed) workNow(this.#disk, this.#engine.close());
    return Promise.resolve();
  }

  #wake(): void {
    assert(this.#engine.hasWork, "the log is woken only when it has work");
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#schedule(() => {
      assert(this.#isScheduled, "scheduled work runs once");
      this.#isScheduled = false;
      const isNeeded = this.#engine.hasWork && !this.#wal.hasFailed;
      if (isNeeded && !this.#isClosed) this.#writeBatch();
    });
  }

  #writeBatch(): void {
    assert(!this.#isClosed, "a closed log processes no writes");
    assert(!this.#wal.hasFailed, "a failed log processes no writes");
    let report: BatchReport;
    try {
      report = workNow(this.#disk, this.#engine.commitOnce());
    } catch (error) {
      this.#wal.fail(error);
      return;
    }
    this.#wal.settle(report);
    this.#maintainFiles();
  }

  #maintainFiles(): void {
    if (this.#isClosed || this.#wal.hasFailed) return;
    try {
      while (workNow(this.#disk, this.#engine.choreStep()));
      if (this.#engine.hasWork) this.#wake();
    } catch (error) {
      this.#wal.fail(error);
    }
  }
}
