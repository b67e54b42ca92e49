/**
 * Writes random write-ahead logs and damages their files (segments), to test the recovery. An
 * append (`WalBatch`) is encoded as records. A batch is the records of one write to the disk.
 */
import { assertDefined } from "../../../src/common/base/assert.js";
import type { Random } from "../../../src/common/base/random.js";
import { checksum } from "../../../src/master/storage/bytes.js";
import { encodeBatch } from "../../../src/master/storage/wal/batch.js";
import {
  encodeAppend,
  recordHeaderBytes,
  sectorSeed,
  sectorsFor,
  writeSectors,
} from "../../../src/master/storage/wal/record.js";
import { scanLog } from "../../../src/master/storage/wal/scan.js";
import type { WalBatch } from "../../../src/master/storage/wal/types.js";
import { pick } from "../../sim/seeded.js";
import type { MemoryDisk } from "./memory-disk.js";
import { sectorBytes } from "./sectors.js";
import { appendAll, directory, entriesOf, openSmallLog } from "./wal-fixtures.js";

/** Byte offsets of two fields in a segment's header, and of one in a record's header. */
const segmentVersionOffset = 8;
const segmentCrcOffset = 508;
const recordCrcOffset = 76;
/** Each record and each batch starts with a type code (kind). No release uses these codes. */
const unknownKinds = { record: 7, batch: 9 } as const;

/** Returns a valid sequence of `count` appends. */
function randomAppends(random: Random, count: number): WalBatch[] {
  let term = 1;
  let lastLogIndex = 0;
  let commit = 0;
  const appends: WalBatch[] = [];
  for (let seq = 1; seq <= count; seq += 1) {
    if (random.below(4) === 0) term += 1;
    const overwrittenCount = random.below(5) === 0 ? random.below(4) : 0;
    const first = Math.max(commit + 1, lastLogIndex + 1 - overwrittenCount);
    const entriesCount = random.below(6);
    const bytes = 20 + random.below(400);
    const entries = entriesCount === 0 ? [] : entriesOf(first, entriesCount, { term, bytes });
    if (entriesCount > 0) lastLogIndex = first + entriesCount - 1;
    const vote = random.below(3);
    const hasHardState = entries.length === 0 || random.below(3) === 0;
    if (hasHardState) commit = Math.min(lastLogIndex, commit + random.below(4));
    appends.push({ seq, entries, hardState: hasHardState ? { term, vote, commit } : undefined });
  }
  return appends;
}

/** Writes a log of at least three segments, and closes it cleanly. Returns its appends. */
export function writeRandomLog(disk: MemoryDisk, random: Random): readonly WalBatch[] {
  const appends = randomAppends(random, 12 + random.below(10));
  const { writer } = openSmallLog(disk);
  for (const [n, append] of appends.entries()) {
    appendAll(writer, [append]);
    if (n === 2 || n === 6) writer.rotate(); // Starts a new segment.
  }
  writer.close();
  return appends;
}

export function segmentPaths(disk: MemoryDisk): string[] {
  return disk
    .list(directory)
    .filter((name) => name.endsWith(".wal"))
    .map((name) => `${directory}/${name}`);
}

export function lastSegmentPath(disk: MemoryDisk): string {
  return assertDefined(segmentPaths(disk).at(-1), "a log has segments");
}

/** Returns the offset after the last non-zero byte, rounded up to a sector boundary. */
export function writtenEnd(bytes: Uint8Array): number {
  let end = bytes.byteLength;
  while (end > 0 && bytes[end - 1] === 0) end -= 1;
  return Math.ceil(end / sectorBytes) * sectorBytes;
}

/** Adds a segment whose last batch spans several sectors. Returns the offset of that batch. */
export function appendMultiSectorBatch(disk: MemoryDisk): number {
  const { writer, recovered } = openSmallLog(disk);
  writer.rotate();
  const first = recovered.lastLogIndex + 1;
  const term = Math.max(1, recovered.hardState.term);
  appendAll(writer, [{ seq: 1, entries: entriesOf(first, 1, { term, bytes: 30 }) }]);
  const start = writtenEnd(disk.bytesOf(lastSegmentPath(disk)));
  appendAll(writer, [{ seq: 2, entries: entriesOf(first + 1, 5, { term, bytes: 200 }) }]);
  writer.close();
  return start;
}

/** Raises the format version of a segment, and updates its checksum. */
export function raiseHeaderVersion(disk: MemoryDisk, path: string): void {
  // The file name begins with the sequence number, in 16 hexadecimal digits.
  const fileName = path.slice(directory.length + 1);
  const sequence = Number.parseInt(fileName.slice(0, 16), 16);
  disk.damage(path, (bytes) => {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    view.setUint32(segmentVersionOffset, view.getUint32(segmentVersionOffset, true) + 1, true);
    const crc = checksum(bytes.subarray(0, segmentCrcOffset), sectorSeed(sequence, 0));
    view.setUint32(segmentCrcOffset, crc, true);
    return bytes;
  });
}

/** Imitates a future release: appends a batch of one record, with an unknown code in `part`. */
export function appendUnknownKind(disk: MemoryDisk, part: "batch" | "record"): void {
  // Reads the log without checking its owner (`identity`) or its minimum length (`witnesses`).
  const scan = scanLog({ disk, directory, identity: undefined, witnesses: [] });
  const segment = assertDefined(scan.segments.at(-1), "a log has segments");
  const { hardState } = scan.state;
  const [record = new Uint8Array()] = encodeAppend({ seq: 1, hardState, entries: [] });
  if (part === "record") {
    const view = new DataView(record.buffer);
    view.setUint16(0, unknownKinds.record, true);
    const headerCrc = checksum(record.subarray(0, recordCrcOffset), 0);
    view.setUint32(recordCrcOffset, checksum(record.subarray(recordHeaderBytes), headerCrc), true);
  }
  const { content } = encodeBatch({
    batchNo: scan.nextBatchNo,
    prevChain: scan.chain, // Checksum of the previous batch.
    lastLogIndex: scan.state.lastLogIndex,
    records: [record],
  });
  if (part === "batch") new DataView(content.buffer).setUint16(0, unknownKinds.batch, true);
  const sectors = new Uint8Array(sectorsFor(content.byteLength) * sectorBytes);
  const { sequence } = segment.header;
  writeSectors(sectors, content, scan.nextBatchNo, { sequence, offset: segment.end });
  disk.damage(lastSegmentPath(disk), (bytes) => {
    bytes.set(sectors, segment.end);
    return bytes;
  });
}

export type Damage = (disk: MemoryDisk, random: Random) => void;

function randomSegmentPath(disk: MemoryDisk, random: Random): string {
  return pick(random, segmentPaths(disk));
}

/** Picks a written sector, or the first one after them. */
function randomSectorOffset(disk: MemoryDisk, path: string, random: Random): number {
  const end = Math.max(sectorBytes, writtenEnd(disk.bytesOf(path)));
  return random.below(end / sectorBytes + 1) * sectorBytes;
}

/** Each function damages the log at a random location. */
export const damages: Readonly<Record<string, Damage>> = {
  none: () => undefined,
  flippedBit: (disk, random) => {
    const path = randomSegmentPath(disk, random);
    disk.damage(path, (bytes) => {
      const at = random.below(Math.max(1, writtenEnd(bytes)));
      bytes[at] = (bytes[at] ?? 0) ^ (1 << random.below(8));
      return bytes;
    });
  },
  zeroedSectors: (disk, random) => {
    const path = randomSegmentPath(disk, random);
    const at = randomSectorOffset(disk, path, random);
    disk.damage(path, (bytes) => bytes.fill(0, at, at + sectorBytes * (1 + random.below(3))));
  },
  zeroedTail: (disk, random) => {
    const path = lastSegmentPath(disk);
    disk.damage(path, (bytes) => {
      const end = writtenEnd(bytes);
      const zeroedBytes = sectorBytes * (1 + random.below(2));
      return bytes.fill(0, Math.max(sectorBytes, end - zeroedBytes), end);
    });
  },
  // Fills a sector with garbage: one random byte, repeated.
  foreignSector: (disk, random) => {
    const path = randomSegmentPath(disk, random);
    const at = randomSectorOffset(disk, path, random);
    disk.damage(path, (bytes) => bytes.fill(1 + random.below(255), at, at + sectorBytes));
  },
  // Copies one sector over another. The source stays unchanged.
  movedSector: (disk, random) => {
    const path = randomSegmentPath(disk, random);
    const from = randomSectorOffset(disk, path, random);
    const to = randomSectorOffset(disk, path, random);
    disk.damage(path, (bytes) => {
      const sector = bytes.slice(from, from + sectorBytes);
      bytes.set(sector.subarray(0, bytes.byteLength - to), to); // `to` may be the end of the file.
      return bytes;
    });
  },
  cutFile: (disk, random) => {
    const path = randomSegmentPath(disk, random);
    disk.damage(path, (bytes) => bytes.slice(0, random.below(bytes.byteLength)));
  },
  lostSegment: (disk, random) => {
    disk.deleteFile(randomSegmentPath(disk, random));
  },
  repeatedSegment: (disk, random) => {
    const path = randomSegmentPath(disk, random);
    // A name is SEQUENCE-FIRST_LOG_INDEX.wal. The copy differs only in the second part.
    const copyPath = path.replace(/-[0-9a-f]{16}\.wal$/, "-00000000000fffff.wal");
    disk.putFile(copyPath, disk.bytesOf(path).slice());
  },
  // Copies one segment over another. The source stays unchanged.
  swappedSegment: (disk, random) => {
    const bytes = disk.bytesOf(randomSegmentPath(disk, random)).slice();
    disk.damage(randomSegmentPath(disk, random), () => bytes);
  },
  // Marks a segment as written in a newer format.
  newerSegment: (disk, random) => {
    raiseHeaderVersion(disk, randomSegmentPath(disk, random));
  },
  unreadableSector: (disk, random) => {
    const path = randomSegmentPath(disk, random);
    disk.unreadableSectors.set(path, new Set([randomSectorOffset(disk, path, random)]));
  },
};
