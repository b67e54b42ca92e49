/**
 * Writes batches of records to the segments (files) of the write-ahead log, with one durable write
 * each. After the first failure, the writer cannot be used again: after a failed sync, it is
 * unknown what is on the disk.
 *
 * While a batch is written, the next segment can be prepared, and old ones can be deleted. A batch
 * that starts a new segment must wait until this maintenance has paused: see
 * {@link WalWriter.hasRoomFor}.
 */
import { join } from "node:path";
import { assert } from "../../../common/base/assert.js";
import { FatalError, exitCode } from "../../../common/base/errors.js";
import { type DiskWork, type FileId, openFile, systemCode } from "../disk.js";
import { assertAligned, assertWalState } from "../invariants.js";
import { sectorBytes, walBatchBytesMax, walSegmentBytesMin } from "../limits.js";
import { batchOverheadBytes, encodeBatch } from "./batch.js";
import { advancedState, decodeRecordHeader, sectorsFor, writeSectors } from "./record.js";
import { clusterHash, type NamedSegment, PreparedSegment } from "./segment.js";
import type { SegmentHeader, WalIdentity, WalState } from "./types.js";

export interface WriterOptions {
  readonly directory: string;
  readonly identity: WalIdentity;
  /** Normal size of a segment file, exceeded only for a batch that would not fit. */
  readonly segmentBytes: number;
}

export interface SealedSegment {
  readonly name: string;
  /**
   * A sealed (completed) segment can be deleted once the floor (`WalState.floorLogIndex`, up to
   * which a snapshot covers the log) has reached this position.
   */
  readonly highestLogIndex: number;
}

export interface WriterPosition {
  readonly segment: NamedSegment;
  /** Offset of the next batch. */
  readonly end: number;
  readonly highestLogIndex: number;
  readonly sealed: readonly SealedSegment[];
  readonly state: WalState;
  readonly nextBatchNo: number;
  readonly chain: number;
}

export interface AppendOutcome {
  /** Sequence number of the last append that this batch completes, or 0 if it completes none. */
  readonly seq: number;
  readonly bytes: number;
}

export class WalWriter {
  readonly #options: WriterOptions;
  readonly #clusterHash: string;
  #segment: NamedSegment;
  #file: FileId | undefined;
  #end: number;
  #highestLogIndex: number;
  #sealed: SealedSegment[];
  #state: WalState;
  #batchNo: number;
  #chain: number;
  #prepared: PreparedSegment | undefined;
  #failure: FatalError | undefined;
  #buffer: Uint8Array = new Uint8Array(8 * sectorBytes);

  constructor(options: WriterOptions, position: WriterPosition) {
    assertWalState(position.state);
    assertAligned(position.end);
    assert(position.nextBatchNo > 0, "batches are numbered from 1");
    assert(options.segmentBytes >= walSegmentBytesMin, "a segment has room for batches");
    assert(options.segmentBytes % sectorBytes === 0, "segments are whole sectors");
    this.#options = options;
    this.#clusterHash = clusterHash(options.identity);
    this.#segment = position.segment;
    this.#end = position.end;
    this.#highestLogIndex = position.highestLogIndex;
    this.#sealed = [...position.sealed];
    this.#state = position.state;
    this.#batchNo = position.nextBatchNo;
    this.#chain = position.chain;
  }

  get state(): WalState {
    return this.#state;
  }

  get segmentCount(): number {
    return this.#sealed.length + 1;
  }

  /** The data with which a new writer can continue the log after this one is closed. */
  get position(): WriterPosition {
    assert(this.#failure === undefined, "a failed writer is not used again");
    assertAligned(this.#end);
    return {
      segment: this.#segment,
      end: this.#end,
      highestLogIndex: this.#highestLogIndex,
      sealed: this.#sealed,
      state: this.#state,
      nextBatchNo: this.#batchNo,
      chain: this.#chain,
    };
  }

  /** False if a batch with this many bytes of records would start a new segment. */
  hasRoomFor(recordBytes: number): boolean {
    assert(recordBytes > 0, "a batch has records");
    const bytes = sectorsFor(batchOverheadBytes + recordBytes) * sectorBytes;
    return this.#end + bytes <= this.#segment.header.byteLength;
  }

  /**
   * @throws FatalError (temporary) if the disk has failed, now or earlier. The process must exit.
   */
  *append(records: readonly Uint8Array[]): DiskWork<AppendOutcome> {
    const { state, seq } = this.#stateAfter(records);
    const { content, chain } = encodeBatch({
      batchNo: this.#batchNo,
      prevChain: this.#chain,
      lastLogIndex: state.lastLogIndex,
      records,
    });
    assertAligned(this.#end);
    assert(content.byteLength <= walBatchBytesMax + batchOverheadBytes, "a batch is bounded");
    const bytes = sectorsFor(content.byteLength) * sectorBytes;
    yield* this.#guarded(this.#write(content, bytes));
    this.#end += bytes;
    this.#batchNo += 1;
    this.#chain = chain;
    this.#state = state;
    this.#highestLogIndex = Math.max(this.#highestLogIndex, state.lastLogIndex);
    return { seq, bytes };
  }

  *rotate(): DiskWork<void> {
    assertWalState(this.#state);
    assert(this.#end <= this.#segment.header.byteLength, "writing stays inside the segment");
    yield* this.#guarded(this.#rotate(0));
  }

  *deleteUnneededSegments(): DiskWork<number> {
    assertWalState(this.#state);
    assert(
      this.#state.floorLogIndex <= this.#state.lastLogIndex,
      "truncation stays within the log",
    );
    const before = this.#sealed.length;
    yield* this.#guarded(this.#deleteSealed());
    assert(this.#sealed.length <= before, "deletion adds no segments");
    return before - this.#sealed.length;
  }

  /**
   * True if the next segment is prepared too slowly, so that its first batch would have to wait.
   * The preparation starts when the current segment is half full, so it must fill two bytes of the
   * next segment for each byte that is written to the current one.
   */
  get isNextLate(): boolean {
    const { byteLength } = this.#segment.header;
    assertAligned(this.#end);
    assert(this.#end <= byteLength, "writing stays inside the segment");
    return (this.#prepared?.filledBytes ?? 0) < 2 * this.#end - byteLength;
  }

  /**
   * Once the current segment is half full, fills one more piece of the next segment with zeros.
   * Returns true if pieces remain.
   */
  *prepareStep(): DiskWork<boolean> {
    const { segmentBytes, directory } = this.#options;
    const { byteLength } = this.#segment.header;
    assert(this.#end <= this.#segment.header.byteLength, "writing stays inside the segment");
    assertAligned(this.#end);
    if (this.#failure !== undefined || this.#end * 2 < byteLength) return false;
    this.#prepared ??= new PreparedSegment(directory);
    if (this.#prepared.filledBytes >= segmentBytes) return false;
    yield* this.#guarded(this.#prepared.fillStep(segmentBytes));
    return this.#prepared.filledBytes < segmentBytes;
  }

  *close(): DiskWork<void> {
    assertAligned(this.#end);
    this.#failure ??= failed(this.#segment.name, new Error("the log is closed"));
    yield* this.#closeSegment();
    if (this.#prepared !== undefined) yield* this.#prepared.close();
  }

  *#write(content: Uint8Array, bytes: number): DiskWork<void> {
    assertAligned(bytes);
    assert(content.byteLength <= bytes, "the batch fits into the sectors");
    if (this.#end + bytes > this.#segment.header.byteLength) yield* this.#rotate(bytes);
    assert(this.#end + bytes <= this.#segment.header.byteLength, "a batch fits its segment");
    const path = join(this.#options.directory, this.#segment.name);
    const file = (this.#file ??= yield* openFile(path, "durable"));
    const target = this.#bufferOf(bytes);
    const place = { sequence: this.#segment.header.sequence, offset: this.#end };
    writeSectors(target, content, this.#batchNo, place);
    yield (disk) => disk.pwrite(file, target, this.#end);
  }

  *#deleteSealed(): DiskWork<void> {
    const { directory } = this.#options;
    for (const segment of [...this.#sealed]) {
      if (segment.highestLogIndex > this.#state.floorLogIndex) break;
      assert(segment.name !== this.#segment.name, "the active segment remains");
      yield (disk) => disk.unlink(join(directory, segment.name));
      yield (disk) => disk.syncDirectory(directory);
      this.#sealed.shift();
    }
  }

  *#closeSegment(): DiskWork<void> {
    assertAligned(this.#end);
    const file = this.#file;
    this.#file = undefined;
    if (file !== undefined) yield (disk) => disk.close(file);
  }

  #stateAfter(records: readonly Uint8Array[]): { state: WalState; seq: number } {
    assertWalState(this.#state);
    assert(
      records.every(({ byteLength }) => byteLength > 0),
      "records are not empty",
    );
    let state = this.#state;
    let seq = 0;
    for (const bytes of records) {
      const record = decodeRecordHeader(bytes);
      assert(!("kind" in record), "a record that this process encoded can be decoded");
      const next = advancedState(state, record);
      if (typeof next === "string") assert(false, `an append does not follow the log: ${next}`);
      state = next;
      seq = Math.max(seq, record.seq);
    }
    return { state, seq };
  }

  *#rotate(bytesNeeded: number): DiskWork<void> {
    const { directory, segmentBytes, identity } = this.#options;
    assert(bytesNeeded % sectorBytes === 0, "batches are whole sectors");
    assert(this.#failure === undefined, "a failed log is not written to");
    const prepared = this.#prepared ?? new PreparedSegment(directory);
    this.#prepared = undefined;
    const header: SegmentHeader = {
      sequence: this.#segment.header.sequence + 1,
      byteLength: Math.max(segmentBytes, sectorBytes + bytesNeeded, prepared.filledBytes),
      memberId: identity.memberId,
      clusterHash: this.#clusterHash,
      batchNo: this.#batchNo,
      prevChain: this.#chain,
      state: this.#state,
    };
    const next = yield* prepared.finish(header);
    yield* this.#closeSegment();
    const { name } = this.#segment;
    this.#sealed.push({ name, highestLogIndex: this.#highestLogIndex });
    this.#segment = next;
    this.#end = sectorBytes;
    this.#highestLogIndex = this.#state.lastLogIndex;
  }

  #bufferOf(bytes: number): Uint8Array {
    assert(bytes > 0, "a batch has sectors");
    assertAligned(bytes);
    const { byteLength } = this.#buffer;
    if (byteLength < bytes) this.#buffer = new Uint8Array(Math.max(bytes, 2 * byteLength));
    return this.#buffer.subarray(0, bytes);
  }

  *#guarded(work: DiskWork<void>): DiskWork<void> {
    assert(this.#end <= this.#segment.header.byteLength, "writing stays inside the segment");
    if (this.#failure !== undefined) throw this.#failure;
    try {
      yield* work;
    } catch (error) {
      this.#failure ??= failed(join(this.#options.directory, this.#segment.name), error);
      throw this.#failure;
    }
  }
}

function failed(file: string, error: unknown): FatalError {
  if (error instanceof FatalError) return error;
  const why = error instanceof Error ? error.message : String(error);
  const text = `the write-ahead log ${file} cannot be written (${why}): no further writes are acknowledged; check the disk and its free space, then restart`;
  return new FatalError(exitCode.temporary, text, { file, code: systemCode(error) }, error);
}
