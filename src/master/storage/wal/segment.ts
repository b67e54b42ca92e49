/**
 * Creates and reads segments, the files of the write-ahead log. The header of a segment contains
 * the state of the log at the start of the segment, so that older segments can be deleted. It also
 * contains the number of the segment's first batch and the checksum (chain value) of the batch
 * before it, so that a lost or replaced segment is noticed.
 */
import { createHash } from "node:crypto";
import { join } from "node:path";

import { assert } from "../../../common/base/assert.js";
import {
  checksum,
  getUint64,
  hex32,
  hex64,
  isZero,
  parseHex64,
  putUint64,
  viewOf,
} from "../bytes.js";
import { assertAligned, assertSegmentHeader } from "../invariants.js";
import { sectorBytes, walPrepareStepBytes, walReadWindowBytes } from "../limits.js";
import { sectorSeed } from "./record.js";
import type { SegmentHeader, WalIdentity } from "./types.js";
import { type Disk, type DiskWork, type FileId, openFile, systemCode } from "../disk.js";

/** The version to write, and the highest one that this release reads. */
export const walFormatVersion = 1;

const magic = "QDTWALSG";
const clusterHashBytes = 16;
const at = {
  version: 8,
  byteLength: 16,
  clusterHash: 24,
  memberId: 40,
  sequence: 48,
  firstLogIndex: 56,
  batchNo: 64,
  prevChain: 72,
  term: 80,
  vote: 88,
  commit: 96,
  markerLogIndex: 104,
  markerTerm: 112,
  floorLogIndex: 120,
  lastLogIndex: 128,
  crc: 508,
} as const;

export type HeaderProblem =
  | { readonly kind: "newerVersion"; readonly version: number }
  | {
      readonly kind: "damaged";
      readonly offset: number;
      readonly expected: string;
      readonly actual: string;
    };

export function clusterHash(identity: WalIdentity): string {
  assert(identity.memberId > 0, "a log belongs to a member");
  const digest = createHash("sha256").update(identity.clusterUuid).digest();
  return digest.subarray(0, clusterHashBytes).toString("hex");
}

/** Returns `<number>-<first position>.wal`. The names sort by number. */
function segmentName(header: SegmentHeader): string {
  assertSegmentHeader(header);
  const name = `${hex64(header.sequence)}-${hex64(header.state.lastLogIndex + 1)}.wal`;
  assert(parseSegmentName(name)?.sequence === header.sequence, "a segment name can be parsed");
  return name;
}

export function parseSegmentName(
  name: string,
): { readonly sequence: number; readonly firstLogIndex: number } | undefined {
  const match = /^([0-9a-f]{16})-([0-9a-f]{16})\.wal$/.exec(name);
  if (match === null) return undefined;
  const sequence = parseHex64(match[1] ?? "");
  const firstLogIndex = parseHex64(match[2] ?? "");
  if (sequence === undefined || firstLogIndex === undefined) return undefined;
  return { sequence, firstLogIndex };
}

function encodeHeader(header: SegmentHeader): Uint8Array {
  const { state } = header;
  assertSegmentHeader(header);
  const bytes = new Uint8Array(sectorBytes);
  const view = viewOf(bytes);
  bytes.set(Buffer.from(magic, "latin1"), 0);
  view.setUint32(at.version, walFormatVersion, true);
  putUint64(view, at.byteLength, header.byteLength);
  const hash = Buffer.from(header.clusterHash, "hex");
  assert(hash.byteLength === clusterHashBytes, "a cluster hash has a fixed length");
  bytes.set(hash, at.clusterHash);
  putUint64(view, at.memberId, header.memberId);
  putUint64(view, at.sequence, header.sequence);
  putUint64(view, at.firstLogIndex, state.lastLogIndex + 1);
  putUint64(view, at.batchNo, header.batchNo);
  view.setUint32(at.prevChain, header.prevChain, true);
  putUint64(view, at.term, state.hardState.term);
  putUint64(view, at.vote, state.hardState.vote);
  putUint64(view, at.commit, state.hardState.commit);
  putUint64(view, at.markerLogIndex, state.marker.logIndex);
  putUint64(view, at.markerTerm, state.marker.term);
  putUint64(view, at.floorLogIndex, state.floorLogIndex);
  putUint64(view, at.lastLogIndex, state.lastLogIndex);
  view.setUint32(at.crc, headerChecksum(bytes, header.sequence), true);
  return bytes;
}

/** `sequence` is the number in the name of the file. */
export function decodeHeader(bytes: Uint8Array, sequence: number): SegmentHeader | HeaderProblem {
  assert(bytes.byteLength === sectorBytes, "a header is one sector");
  const view = viewOf(bytes);
  const found = Buffer.from(bytes.subarray(0, magic.length)).toString("latin1");
  if (found !== magic) return damagedHeader(0, "a segment header", "other bytes");
  const stored = view.getUint32(at.crc, true);
  const actual = headerChecksum(bytes, sequence);
  if (stored !== actual) {
    return damagedHeader(at.crc, `checksum ${hex32(stored)}`, `checksum ${hex32(actual)}`);
  }
  const version = view.getUint32(at.version, true);
  if (version > walFormatVersion) return { kind: "newerVersion", version };
  const number = (offset: number): number => getUint64(view, offset);
  const hashBytes = bytes.subarray(at.clusterHash, at.clusterHash + clusterHashBytes);
  const header: SegmentHeader = {
    sequence: number(at.sequence),
    byteLength: number(at.byteLength),
    memberId: number(at.memberId),
    clusterHash: Buffer.from(hashBytes).toString("hex"),
    batchNo: number(at.batchNo),
    prevChain: view.getUint32(at.prevChain, true),
    state: {
      hardState: { term: number(at.term), vote: number(at.vote), commit: number(at.commit) },
      marker: { logIndex: number(at.markerLogIndex), term: number(at.markerTerm) },
      floorLogIndex: number(at.floorLogIndex),
      lastLogIndex: number(at.lastLogIndex),
    },
  };
  if (header.sequence === sequence && isPossible(header)) return header;
  return damagedHeader(at.byteLength, "valid segment header fields", "invalid values");
}

/** True if a writer can have produced the header. A valid checksum does not prove that. */
function isPossible({ sequence, byteLength, memberId, batchNo, state }: SegmentHeader): boolean {
  const { hardState, marker, floorLogIndex, lastLogIndex } = state;
  // `getUint64` returns NaN for a number that is too large, and one NaN makes the whole sum NaN.
  const votes = hardState.term + hardState.vote + hardState.commit + marker.term;
  const isNumbered = sequence > 0 && memberId > 0 && batchNo > 0 && !Number.isNaN(votes);
  const isOrdered = marker.logIndex <= floorLogIndex && floorLogIndex <= lastLogIndex;
  return isNumbered && isOrdered && byteLength > sectorBytes && byteLength % sectorBytes === 0;
}

function headerChecksum(bytes: Uint8Array, sequence: number): number {
  assert(bytes.byteLength === sectorBytes, "a header is one sector");
  return checksum(bytes.subarray(0, at.crc), sectorSeed(sequence, 0));
}

function damagedHeader(offset: number, expected: string, actual: string): HeaderProblem {
  assert(offset < sectorBytes, "a header is one sector");
  assert(expected !== actual, "expected differs from actual");
  return { kind: "damaged", offset, expected, actual };
}

/** The file with this name contains no log data yet, and is removed when the log is opened. */
export const preparedName = "prepared.tmp";

export interface NamedSegment {
  readonly name: string;
  readonly header: SegmentHeader;
}

/**
 * The next segment. It is filled with zeros and synced in steps, while the current segment is in
 * use. Then it gets a header and its name. From then on, its length never changes, so writes change
 * no metadata in the file system.
 */
export class PreparedSegment {
  readonly #directory: string;
  readonly #path: string;
  #file: FileId | undefined;
  #filled = 0;

  constructor(directory: string) {
    this.#directory = directory;
    this.#path = join(directory, preparedName);
  }

  get filledBytes(): number {
    return this.#filled;
  }

  /** Writes and syncs the next piece of zeros, towards the final size `byteLength`. */
  *fillStep(byteLength: number): DiskWork<void> {
    assert(byteLength % sectorBytes === 0, "segments are whole sectors");
    const file = yield* this.#opened();
    yield* this.#fillPiece(file, byteLength);
    yield (disk) => disk.fdatasync(file);
    assertAligned(this.#filled);
    assert(this.#filled <= byteLength, "a segment is not filled beyond its size");
  }

  /**
   * Fills the rest of the file, writes the header, syncs and renames the file, while the first
   * batch for this segment waits. If a write or the sync fails, the file is removed.
   */
  *finish(header: SegmentHeader): DiskWork<NamedSegment> {
    assertSegmentHeader(header);
    assert(header.byteLength % sectorBytes === 0, "segments are whole sectors");
    assert(this.#filled <= header.byteLength, "a segment is not filled beyond its size");
    const file = yield* this.#opened();
    try {
      while (this.#filled < header.byteLength) yield* this.#fillPiece(file, header.byteLength);
      yield (disk) => disk.pwrite(file, encodeHeader(header), 0);
      yield (disk) => disk.fdatasync(file);
    } catch (error) {
      yield* this.#discard();
      throw error;
    }
    assert(this.#filled === header.byteLength, "a segment is as long as its header says");
    yield* this.close();
    const name = segmentName(header);
    yield (disk) => disk.rename(this.#path, join(this.#directory, name));
    yield (disk) => disk.syncDirectory(this.#directory);
    return { name, header };
  }

  *close(): DiskWork<void> {
    assertAligned(this.#filled);
    const file = this.#file;
    this.#file = undefined;
    if (file !== undefined) yield (disk) => disk.close(file);
  }

  *#opened(): DiskWork<FileId> {
    this.#file ??= yield* openFile(this.#path, "create");
    return this.#file;
  }

  *#fillPiece(file: FileId, byteLength: number): DiskWork<void> {
    assert(byteLength % sectorBytes === 0, "segments are whole sectors");
    assert(this.#filled < byteLength, "a segment is filled once");
    const length = Math.min(zeros.byteLength, byteLength - this.#filled);
    assert(length > 0, "the next piece is not empty");
    yield (disk) => disk.pwrite(file, zeros.subarray(0, length), this.#filled);
    this.#filled += length;
  }

  *#discard(): DiskWork<void> {
    assertAligned(this.#filled);
    try {
      yield* this.close();
      yield (disk) => disk.unlink(this.#path);
    } catch {
      // The caller reports the original error. The next start removes the file.
    }
  }
}

const zeros = new Uint8Array(walPrepareStepBytes);

const unreadableFill = 0xee;

/**
 * Reads a segment in parts (windows), so that memory use does not depend on the size of the
 * segment. Sectors that the disk cannot read are returned as damaged ones.
 */
export class SegmentReader {
  readonly byteLength: number;
  readonly #disk: Disk;
  readonly #file: FileId;
  readonly #window: Uint8Array;
  #windowOffset = -1;

  constructor(disk: Disk, path: string) {
    this.#disk = disk;
    this.byteLength = disk.stat(path)?.bytes ?? 0;
    this.#file = disk.open(path, "read");
    this.#window = new Uint8Array(Math.min(walReadWindowBytes, this.byteLength));
  }

  get sectorsEnd(): number {
    return this.byteLength - (this.byteLength % sectorBytes);
  }

  /** The result is valid until the next call. */
  sector(offset: number): Uint8Array {
    assert(offset % sectorBytes === 0, "sectors are aligned");
    assert(offset >= 0 && offset + sectorBytes <= this.sectorsEnd, "the sector is in the file");
    const start = offset - (offset % walReadWindowBytes);
    if (start !== this.#windowOffset) this.#fill(start);
    return this.#window.subarray(offset - start, offset - start + sectorBytes);
  }

  /**
   * Moves `offset` forward, one window at a time, while the rest of its window is all zeros, and
   * returns the new offset (at most `sectorsEnd`).
   */
  skipZeroWindows(offset: number): number {
    assertAligned(offset);
    assert(offset <= this.sectorsEnd, "the offset is in the file");
    let at = offset;
    while (at < this.sectorsEnd) {
      this.sector(at);
      const windowEnd = Math.min(this.#windowOffset + walReadWindowBytes, this.sectorsEnd);
      if (!isZero(this.#window.subarray(at - this.#windowOffset, windowEnd - this.#windowOffset))) {
        break;
      }
      at = windowEnd;
    }
    return at;
  }

  sectors(offset: number, count: number): Uint8Array {
    assert(count > 0, "a read is not empty");
    assert(offset + count * sectorBytes <= this.sectorsEnd, "the sectors are in the file");
    const copy = new Uint8Array(count * sectorBytes);
    for (let n = 0; n < count; n += 1) {
      copy.set(this.sector(offset + n * sectorBytes), n * sectorBytes);
    }
    return copy;
  }

  close(): void {
    this.#disk.close(this.#file);
  }

  #fill(start: number): void {
    assert(this.#window.byteLength > 0, "a window is not empty");
    assert(start % walReadWindowBytes === 0, "windows are aligned");
    assert(start < this.sectorsEnd, "the window is in the file");
    const length = Math.min(walReadWindowBytes, this.sectorsEnd - start);
    const target = this.#window.subarray(0, length);
    if (!this.#tryRead(target, start)) this.#fillBySector(target, start);
    this.#windowOffset = start;
  }

  #fillBySector(target: Uint8Array, start: number): void {
    assertAligned(start);
    assertAligned(target.byteLength);
    for (let at = 0; at < target.byteLength; at += sectorBytes) {
      const sector = target.subarray(at, at + sectorBytes);
      if (!this.#tryRead(sector, start + at)) sector.fill(unreadableFill);
    }
  }

  #tryRead(target: Uint8Array, position: number): boolean {
    assert(target.byteLength <= walReadWindowBytes, "the length of a read is limited");
    assert(target.byteLength > 0, "a read is not empty");
    try {
      return this.#disk.pread(this.#file, target, position) === target.byteLength;
    } catch (error) {
      if (systemCode(error) === "EIO") return false;
      throw error;
    }
  }
}
