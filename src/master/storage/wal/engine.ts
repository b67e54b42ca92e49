/**
 * Group commit for the write-ahead log: all appends that arrive during a sync become the next
 * batch. Maintenance steps (chores), which can overlap with a batch, delete old segments (log
 * files) and prepare the next one. The callers in wal.ts and background-wal.ts decide when batches
 * and chores run.
 */
import { assert } from "../../../common/base/assert.js";
import { assertWalState } from "../invariants.js";
import type { DiskWork } from "../disk.js";
import { walMergedBytesMax, walQueuedRecordsCountMax, walRecordBytesMax } from "../limits.js";
import type { WalWriter, WriterPosition } from "./writer.js";
import {
  type ErrorDetails,
  type ExitCode,
  exitCode,
  FatalError,
  MasterError,
} from "../../../common/base/errors.js";
import type { LogMarker, LogWitness, RecoveredLog, WalIdentity } from "./types.js";

export interface BatchReport {
  /**
   * Sequence number up to which all appends are now durable. 0 if the batch completes no append.
   */
  readonly seq: number;
  /** Duration of the write and the sync. */
  readonly syncMs: number;
  readonly bytes: number;
  readonly recordCount: number;
  readonly segmentCount: number;
}

export class WalEngine {
  readonly #writer: WalWriter;
  readonly #monotonicMs: () => number;
  readonly #mergedBytesMax: number;
  #queue: Uint8Array[] = [];
  #isWriting = false;
  /** Value of `floorLogIndex` (up to which the log is truncated) at the last segment deletion. */
  #deletedUpTo = 0;

  constructor(
    writer: WalWriter,
    monotonicMs: () => number,
    mergedBytesMax: number = walMergedBytesMax,
  ) {
    assert(writer.segmentCount > 0, "an open log has a segment");
    assertWalState(writer.state);
    this.#writer = writer;
    this.#monotonicMs = monotonicMs;
    this.#mergedBytesMax = mergedBytesMax;
    this.#deletedUpTo = writer.state.floorLogIndex;
  }

  get hasWork(): boolean {
    return this.#queue.length > 0;
  }

  enqueue(records: readonly Uint8Array[]): void {
    assert(
      records.every(({ byteLength }) => byteLength <= walRecordBytesMax),
      "records are bounded",
    );
    assert(this.#queue.length < walQueuedRecordsCountMax, "the queue is bounded");
    for (const record of records) this.#queue.push(record);
  }

  /**
   * True if the next batch starts a new segment. The caller must then wait for the running chore
   * before it writes the batch.
   */
  get needsNewSegment(): boolean {
    assert(!this.#isWriting, "one batch is written at a time");
    return this.hasWork && !this.#writer.hasRoomFor(this.#nextBatch().bytes);
  }

  /**
   * Writes and syncs as many queued records as fit in one batch (a group commit, not a Raft
   * commit).
   *
   * @throws FatalError (temporary) if the disk has failed.
   */
  *commitOnce(): DiskWork<BatchReport> {
    assert(this.#queue.length <= walQueuedRecordsCountMax, "the queue is bounded");
    assert(this.hasWork, "the queue is not empty");
    assert(!this.#isWriting, "one batch is written at a time");
    const records = this.#queue.splice(0, this.#nextBatch().recordCount);
    const startedMs = this.#monotonicMs();
    this.#isWriting = true;
    const { seq, bytes } = yield* this.#writer.append(records);
    this.#isWriting = false;
    assert(bytes > 0, "a batch has sectors");
    const syncMs = this.#monotonicMs() - startedMs;
    const segmentCount = this.#writer.segmentCount;
    return { seq, syncMs, bytes, recordCount: records.length, segmentCount };
  }

  /**
   * Does one chore: deletes unneeded segments, or else prepares a part of the next segment. Chores
   * and batches share the disk, so while there are batches to write, the next segment is prepared
   * only if it would otherwise not be ready in time. Returns true if there may be another chore.
   */
  *choreStep(): DiskWork<boolean> {
    assertWalState(this.#writer.state);
    assert(this.#queue.length <= walQueuedRecordsCountMax, "the queue is bounded");
    if (yield* this.#deleteUnneeded()) return true;
    const isBusy = this.#isWriting || this.hasWork;
    return (!isBusy || this.#writer.isNextLate) && (yield* this.#writer.prepareStep());
  }

  *close(): DiskWork<void> {
    assertWalState(this.#writer.state);
    assert(!this.hasWork, "everything queued is durable before the log is closed");
    yield* this.#writer.close();
  }

  *#deleteUnneeded(): DiskWork<boolean> {
    const { floorLogIndex } = this.#writer.state;
    assert(this.#deletedUpTo <= floorLogIndex, "only truncated entries are deleted");
    if (floorLogIndex === this.#deletedUpTo) return false;
    yield* this.#writer.deleteUnneededSegments();
    this.#deletedUpTo = floorLogIndex;
    assert(this.#writer.segmentCount > 0, "the active segment remains");
    return true;
  }

  #nextBatch(): { readonly recordCount: number; readonly bytes: number } {
    let bytes = 0;
    let recordCount = 0;
    for (const record of this.#queue) {
      if (recordCount > 0 && bytes + record.byteLength > this.#mergedBytesMax) break;
      bytes += record.byteLength;
      recordCount += 1;
    }
    assert(recordCount > 0, "a batch has records");
    assert(recordCount <= this.#queue.length, "a batch is taken from the queue");
    return { recordCount, bytes };
  }
}

/** Only plain data, because these options are sent to the thread that opens the log. */
export interface WalOptions {
  readonly directory: string;
  readonly identity: WalIdentity;
  readonly segmentBytes: number;
  readonly witnesses: readonly LogWitness[];
  /** The newest valid snapshot. `OpenLogOptions.snapshot` in recovery.ts describes its use. */
  readonly snapshot?: LogMarker | undefined;
}

/** An error as plain data, because threads cannot exchange instances of classes. */
interface FailureReport {
  readonly exit: ExitCode;
  readonly message: string;
  readonly details: ErrorDetails;
}

/** The only message from the thread that opens the log (worker.ts). */
export type OpeningReply =
  | {
      readonly kind: "opened";
      readonly recovered: RecoveredLog;
      readonly position: WriterPosition;
    }
  | { readonly kind: "failed"; readonly failure: FailureReport };

export function failureReport(thrown: unknown): FailureReport {
  if (thrown instanceof FatalError) {
    return { exit: thrown.exit, message: thrown.message, details: thrown.details };
  }
  assert(!(thrown instanceof MasterError), "a request error never stops the log");
  const message = thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown);
  return { exit: exitCode.bug, message, details: {} };
}

export function failureFrom(report: FailureReport): FatalError {
  assert(report.exit !== exitCode.clean, "a failure exits non-zero");
  return new FatalError(report.exit, report.message, report.details);
}
