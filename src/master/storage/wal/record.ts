/**
 * Encodes the records inside a batch of the write-ahead log, and the sectors that store a batch. A
 * record contains one append, or a part of a large one, with a checksum. A crash can cut a large
 * append after any of its records, so each record has its own commit position.
 *
 * A sector is the smallest unit that a disk keeps or loses. Each sector has a 16-byte tag (a
 * checksum, the batch number and the sector's index in the batch) and 496 bytes of content. After a
 * power cut, a sector that was never written (zero) can be distinguished from a damaged one. The
 * checksum includes the segment and the offset, so a sector is valid only in its original place.
 */
import { assert } from "../../../common/base/assert.js";
import type { Entry, EntryKind, HardState } from "../../raft/types.js";
import { checksum, getUint64, isZero, putUint64, viewOf } from "../bytes.js";
import { assertAligned, assertSize, assertWalState } from "../invariants.js";
import { sectorBytes, walBatchBytesMax, walEntryBytesMax, walMergedBytesMax } from "../limits.js";
import type { LogMarker, WalBatch, WalState } from "./types.js";

/** The only kind of record that this release writes; any other kind is from a newer release. */
const recordKindAppend = 1;

const flag = { vote: 1, commit: 2, snapshot: 4, floor: 8 } as const;
const at = {
  kind: 0,
  flags: 2,
  byteLength: 4,
  seq: 8,
  term: 16,
  vote: 24,
  commit: 32,
  snapshotLogIndex: 40,
  snapshotTerm: 48,
  floorLogIndex: 56,
  firstLogIndex: 64,
  entryCount: 72,
  crc: 76,
} as const;
export const recordHeaderBytes = 80;
const entryAt = { term: 0, byteLength: 8, kind: 12 } as const;
const entryHeaderBytes = 16;
const entryKinds: readonly EntryKind[] = ["normal", "membership"];

export interface WalRecord {
  /** The caller's sequence number (`seq`) of the append if this is its last record, otherwise 0. */
  readonly seq: number;
  readonly vote: { readonly term: number; readonly vote: number } | undefined;
  readonly commit: number | undefined;
  readonly snapshot: LogMarker | undefined;
  readonly floorLogIndex: number | undefined;
  /** 0 if the record has no entries. */
  readonly firstLogIndex: number;
  readonly entryCount: number;
  readonly byteLength: number;
}

export type RecordProblem =
  | { readonly kind: "unknownKind"; readonly found: number }
  | { readonly kind: "broken"; readonly problem: string };

/**
 * Encodes an append as one record. If its entries exceed `mergedBytesMax`, encodes several records,
 * which may become durable one after the other.
 */
export function encodeAppend(
  batch: WalBatch,
  mergedBytesMax: number = walMergedBytesMax,
): Uint8Array[] {
  assert(batch.seq > 0, "appends are numbered from 1");
  const groups = groupEntries(batch.entries, mergedBytesMax);
  const lastGroup = groups.length - 1;
  return groups.map((entries, group) =>
    encodeRecord({
      seq: group === lastGroup ? batch.seq : 0,
      voteFrom: group === 0 ? batch.hardState : undefined,
      commit: commitWith(entries, batch.hardState),
      snapshot: group === 0 ? batch.snapshot : undefined,
      entries,
    }),
  );
}

/**
 * Returns the commit position of the append, but at most the position of the record's last entry.
 * If the append has a `hardState`, each of its records stores a commit position, so that a record
 * with a membership change also shows that the previous change is committed. Otherwise, a crash
 * between two records could make a member restart with an outdated set of voters, and help elect a
 * leader that lacks committed entries.
 */
function commitWith(entries: readonly Entry[], hardState?: HardState): number | undefined {
  if (hardState === undefined) return undefined;
  const commit = Math.min(hardState.commit, entries.at(-1)?.logIndex ?? Infinity);
  assert(commit <= hardState.commit, "a record commits nothing beyond its append");
  return commit;
}

/** Encodes a record that raises the floor, the position up to which entries may be deleted. */
export function encodeFloor(floorLogIndex: number): Uint8Array {
  assert(floorLogIndex > 0, "positions are counted from 1");
  return encodeRecord({ seq: 0, floorLogIndex, entries: [] });
}

/** Encodes a record that replaces all entries of the log with a snapshot. */
export function encodeReset(snapshot: LogMarker): Uint8Array {
  assert(snapshot.logIndex > 0, "the position of a snapshot is at least 1");
  return encodeRecord({ seq: 0, snapshot, entries: [] });
}

interface RecordParts {
  readonly seq: number;
  readonly voteFrom?: HardState | undefined;
  readonly commit?: number | undefined;
  readonly snapshot?: LogMarker | undefined;
  readonly floorLogIndex?: number;
  readonly entries: readonly Entry[];
}

function groupEntries(entries: readonly Entry[], mergedBytesMax: number): Entry[][] {
  let group: Entry[] = [];
  const groups = [group];
  let bytes = recordHeaderBytes;
  let expected = entries[0]?.logIndex ?? 0;
  for (const entry of entries) {
    assert(entry.logIndex === expected, "appended entries are contiguous");
    assert(entry.data.byteLength <= walEntryBytesMax, "an entry's payload is bounded");
    const size = entryHeaderBytes + entry.data.byteLength;
    if (group.length > 0 && bytes + size > mergedBytesMax) {
      group = [];
      groups.push(group);
      bytes = recordHeaderBytes;
    }
    group.push(entry);
    bytes += size;
    expected += 1;
  }
  return groups;
}

function encodeRecord(parts: RecordParts): Uint8Array {
  const { entries } = parts;
  const bodyBytes = entries.reduce((sum, e) => sum + entryHeaderBytes + e.data.byteLength, 0);
  const bytes = new Uint8Array(recordHeaderBytes + bodyBytes);
  const view = viewOf(bytes);
  view.setUint16(at.kind, recordKindAppend, true);
  view.setUint32(at.byteLength, bytes.byteLength, true);
  view.setUint16(at.flags, encodeFields(view, parts), true);
  putUint64(view, at.seq, parts.seq);
  putUint64(view, at.firstLogIndex, entries[0]?.logIndex ?? 0);
  view.setUint32(at.entryCount, entries.length, true);
  let offset = recordHeaderBytes;
  for (const entry of entries) {
    putUint64(view, offset + entryAt.term, entry.term);
    view.setUint32(offset + entryAt.byteLength, entry.data.byteLength, true);
    view.setUint8(offset + entryAt.kind, entryKinds.indexOf(entry.kind));
    bytes.set(entry.data, offset + entryHeaderBytes);
    offset += entryHeaderBytes + entry.data.byteLength;
  }
  assert(offset === bytes.byteLength, "a record has the computed length");
  view.setUint32(at.crc, recordChecksum(bytes), true);
  return bytes;
}

function encodeFields(view: DataView, parts: RecordParts): number {
  const { voteFrom, commit, snapshot, floorLogIndex } = parts;
  assert(view.byteLength >= recordHeaderBytes, "a record has a header");
  assert(
    floorLogIndex === undefined || snapshot === undefined,
    "a record has a truncation position or a snapshot, not both",
  );
  assert(
    snapshot === undefined || snapshot.logIndex > 0,
    "the position of a snapshot is at least 1",
  );
  let flags = 0;
  if (voteFrom !== undefined) {
    flags |= flag.vote;
    putUint64(view, at.term, voteFrom.term);
    putUint64(view, at.vote, voteFrom.vote);
  }
  if (commit !== undefined) {
    flags |= flag.commit;
    putUint64(view, at.commit, commit);
  }
  if (snapshot !== undefined) {
    flags |= flag.snapshot;
    putUint64(view, at.snapshotLogIndex, snapshot.logIndex);
    putUint64(view, at.snapshotTerm, snapshot.term);
  }
  if (floorLogIndex !== undefined) {
    flags |= flag.floor;
    putUint64(view, at.floorLogIndex, floorLogIndex);
  }
  return flags;
}

export function recordLength(bytes: Uint8Array): number | undefined {
  assertSize(bytes, walBatchBytesMax);
  if (bytes.byteLength < recordHeaderBytes) return undefined;
  const length = viewOf(bytes).getUint32(at.byteLength, true);
  return length >= recordHeaderBytes && length <= bytes.byteLength ? length : undefined;
}

/** Checks all of `bytes`, which must be exactly one record, and decodes its header. */
export function decodeRecord(bytes: Uint8Array): WalRecord | RecordProblem {
  assertSize(bytes, walBatchBytesMax);
  assert(bytes.byteLength >= recordHeaderBytes, "a record has a header");
  if (viewOf(bytes).getUint32(at.crc, true) !== recordChecksum(bytes)) {
    return { kind: "broken", problem: "the checksum of a record is wrong" };
  }
  return decodeRecordHeader(bytes);
}

/** Decodes the header of a record that was checked before. */
export function decodeRecordHeader(bytes: Uint8Array): WalRecord | RecordProblem {
  assert(bytes.byteLength >= recordHeaderBytes, "a record has a header");
  const view = viewOf(bytes);
  const kind = view.getUint16(at.kind, true);
  const flags = view.getUint16(at.flags, true);
  if (kind !== recordKindAppend || flags > 15) return { kind: "unknownKind", found: kind };
  const has = (bit: number): boolean => (flags & bit) !== 0;
  const number = (offset: number): number => getUint64(view, offset);
  const record: WalRecord = {
    seq: number(at.seq),
    vote: has(flag.vote) ? { term: number(at.term), vote: number(at.vote) } : undefined,
    commit: has(flag.commit) ? number(at.commit) : undefined,
    snapshot: has(flag.snapshot)
      ? { logIndex: number(at.snapshotLogIndex), term: number(at.snapshotTerm) }
      : undefined,
    floorLogIndex: has(flag.floor) ? number(at.floorLogIndex) : undefined,
    firstLogIndex: number(at.firstLogIndex),
    entryCount: view.getUint32(at.entryCount, true),
    byteLength: bytes.byteLength,
  };
  return hasImpossibleNumber(record) ? impossibleRecord : record;
}

/** The returned entries share the memory of `bytes`. */
export function decodeEntries(bytes: Uint8Array, record: WalRecord): Entry[] | RecordProblem {
  assert(record.byteLength === bytes.byteLength, "the record is the one whose header was read");
  const view = viewOf(bytes);
  const entries: Entry[] = [];
  let offset = recordHeaderBytes;
  for (let n = 0; n < record.entryCount; n += 1) {
    if (offset + entryHeaderBytes > bytes.byteLength) return brokenEntries;
    const term = getUint64(view, offset + entryAt.term);
    const byteLength = view.getUint32(offset + entryAt.byteLength, true);
    const kind = entryKinds[view.getUint8(offset + entryAt.kind)];
    if (kind === undefined) return { kind: "unknownKind", found: view.getUint8(offset + 12) };
    const start = offset + entryHeaderBytes;
    if (Number.isNaN(term) || start + byteLength > bytes.byteLength) return brokenEntries;
    const data = bytes.subarray(start, start + byteLength);
    entries.push({ logIndex: record.firstLogIndex + n, term, kind, data });
    offset = start + byteLength;
  }
  return offset === bytes.byteLength ? entries : brokenEntries;
}

const impossibleRecord: RecordProblem = {
  kind: "broken",
  problem: "a number is not a safe integer",
};

const brokenEntries: RecordProblem = {
  kind: "broken",
  problem: "the entries of a record do not match its length",
};

/**
 * Returns the state after `record`, or the reason why the record cannot follow `state`. The writer
 * and recovery share this function, so that the state in a segment's header equals the state after
 * replaying all earlier records.
 */
export function advancedState(state: WalState, record: WalRecord): WalState | string {
  assertWalState(state);
  const hardState: HardState = {
    term: record.vote?.term ?? state.hardState.term,
    vote: record.vote?.vote ?? state.hardState.vote,
    commit: record.commit ?? state.hardState.commit,
  };
  if (hardState.term < state.hardState.term) return "the term decreases";
  const marker = record.snapshot ?? state.marker;
  if (marker.logIndex < state.marker.logIndex) return "an older snapshot replaces a newer one";
  const positions = advancedPositions(state, record);
  if (typeof positions === "string") return positions;
  const next: WalState = { hardState, marker, ...positions };
  assertWalState(next);
  return next;
}

function advancedPositions(
  state: WalState,
  record: WalRecord,
): { floorLogIndex: number; lastLogIndex: number } | string {
  assert(state.floorLogIndex <= state.lastLogIndex, "truncation stays within the log");
  let floorLogIndex = record.snapshot?.logIndex ?? state.floorLogIndex;
  let lastLogIndex = record.snapshot?.logIndex ?? state.lastLogIndex;
  if (record.entryCount > 0) {
    const first = record.firstLogIndex;
    if (first > lastLogIndex + 1)
      return `entries start at ${first}, but the log ends at ${lastLogIndex}`;
    if (first <= floorLogIndex)
      return `entries start at ${first}, but the log starts after ${floorLogIndex}`;
    lastLogIndex = first + record.entryCount - 1;
  }
  if (record.floorLogIndex !== undefined) {
    floorLogIndex = Math.max(floorLogIndex, record.floorLogIndex);
    if (floorLogIndex > lastLogIndex) return "the log is truncated after its last entry";
  }
  return { floorLogIndex, lastLogIndex };
}

function hasImpossibleNumber(record: WalRecord): boolean {
  const { vote, snapshot, commit = 0, floorLogIndex = 0, firstLogIndex } = record;
  const votes = vote === undefined ? 0 : vote.term + vote.vote;
  const snapshots = snapshot === undefined ? 0 : snapshot.logIndex + snapshot.term;
  // `getUint64` returns NaN for a number that is too large, and one NaN makes the whole sum NaN.
  return Number.isNaN(votes + snapshots + commit + floorLogIndex + firstLogIndex);
}

function recordChecksum(bytes: Uint8Array): number {
  assert(bytes.byteLength >= recordHeaderBytes, "a record has a header");
  const head = checksum(bytes.subarray(0, at.crc), 0);
  return checksum(bytes.subarray(recordHeaderBytes), head);
}

const tagBytes = 16;
const sectorContentBytes: number = sectorBytes - tagBytes;
/** Maximum number of sectors in a batch, because a sector's tag stores the count in 16 bits. */
const batchSectorsMax = 65_535;

const fields = { crc: 0, batchLow: 4, batchHigh: 8, ordinal: 10, count: 12, mark: 14 } as const;
/** Not zero, so that a valid sector is never all zero. */
const sectorMark = 0x5751;
const wordRange = 2 ** 32;

export interface SectorTag {
  readonly batchNo: number;
  readonly ordinal: number;
  readonly count: number;
}

/** `foreign`: the sector is damaged or was not written by a log. */
export type SectorReading =
  | { readonly kind: "zero" }
  | { readonly kind: "foreign"; readonly stored: number; readonly actual: number }
  | { readonly kind: "valid"; readonly tag: SectorTag };

export function sectorsFor(contentBytes: number): number {
  assert(contentBytes > 0, "a batch has content");
  return Math.ceil(contentBytes / sectorContentBytes);
}

/** Initial value of a sector's checksum, from its offset and its segment's number (`sequence`). */
export function sectorSeed(sequence: number, offset: number): number {
  assert(offset % sectorBytes === 0, "sectors are aligned");
  const place = Math.imul(offset / sectorBytes + 1, 0x9e3779b1);
  return (place ^ Math.imul(sequence + 1, 0x85ebca6b)) >>> 0;
}

interface SectorPlace {
  readonly sequence: number;
  readonly offset: number;
}

/** `target` must have exactly the length of the sectors. */
export function writeSectors(
  target: Uint8Array,
  content: Uint8Array,
  batchNo: number,
  place: SectorPlace,
): void {
  assert(batchNo > 0, "batches are numbered from 1");
  assertAligned(place.offset);
  assert(place.offset > 0, "the header has its own sector");
  const count = sectorsFor(content.byteLength);
  assert(count > 0 && count <= batchSectorsMax, "a batch has a bounded number of sectors");
  assert(target.byteLength === count * sectorBytes, "the buffer has the size of the sectors");
  const view = viewOf(target);
  for (let ordinal = 0; ordinal < count; ordinal += 1) {
    const at = ordinal * sectorBytes;
    const start = ordinal * sectorContentBytes;
    const part = content.subarray(start, start + sectorContentBytes);
    target.set(part, at + tagBytes);
    if (part.byteLength < sectorContentBytes) {
      target.fill(0, at + tagBytes + part.byteLength, at + sectorBytes);
    }
    view.setUint32(at + fields.batchLow, batchNo % wordRange, true);
    view.setUint16(at + fields.batchHigh, Math.floor(batchNo / wordRange), true);
    view.setUint16(at + fields.ordinal, ordinal, true);
    view.setUint16(at + fields.count, count, true);
    view.setUint16(at + fields.mark, sectorMark, true);
    const seed = sectorSeed(place.sequence, place.offset + at);
    const crc = checksum(target.subarray(at + fields.batchLow, at + sectorBytes), seed);
    view.setUint32(at + fields.crc, crc, true);
  }
}

export function readSector(sector: Uint8Array, place: SectorPlace): SectorReading {
  assertAligned(place.offset);
  assert(sector.byteLength === sectorBytes, "a sector is read as a whole");
  const view = viewOf(sector);
  const stored = view.getUint32(fields.crc, true);
  const seed = sectorSeed(place.sequence, place.offset);
  const actual = checksum(sector.subarray(fields.batchLow), seed);
  const marked = view.getUint16(fields.mark, true) === sectorMark;
  if (stored !== actual || !marked) {
    return isZero(sector) ? { kind: "zero" } : { kind: "foreign", stored, actual };
  }
  const batchLow = view.getUint32(fields.batchLow, true);
  const batchNo = view.getUint16(fields.batchHigh, true) * wordRange + batchLow;
  const ordinal = view.getUint16(fields.ordinal, true);
  return { kind: "valid", tag: { batchNo, ordinal, count: view.getUint16(fields.count, true) } };
}

export function contentOf(sectors: Uint8Array): Uint8Array {
  assert(sectors.byteLength > 0, "a read is not empty");
  const count = sectors.byteLength / sectorBytes;
  assert(Number.isInteger(count), "whole sectors are read");
  const content = new Uint8Array(count * sectorContentBytes);
  for (let ordinal = 0; ordinal < count; ordinal += 1) {
    const at = ordinal * sectorBytes;
    content.set(sectors.subarray(at + tagBytes, at + sectorBytes), ordinal * sectorContentBytes);
  }
  return content;
}
