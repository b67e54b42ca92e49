/**
 * Inspects a write-ahead log or a snapshot for the offline commands of quidditch-admin. It reports
 * the contents, the damage, and the decision that recovery would make at startup. Unlike recovery,
 * it continues after a problem, because the data after the damage shows how much is missing. It
 * never writes.
 *
 * A log consists of segments (files), a segment of batches (synced writes of whole 512-byte
 * sectors), and a batch of records.
 */
import { basename, join } from "node:path";

import { assert, assertDefined } from "../../common/base/assert.js";
import type { Disk } from "./disk.js";
import { assertAligned } from "./invariants.js";
import { decideRecovery, type RecoveryDecision } from "./wal/recovery-table.js";
import { type LogProblem, scanLog } from "./wal/scan.js";
import { decodeHeader, parseSegmentName, SegmentReader, walFormatVersion } from "./wal/segment.js";
import type { LogMarker, LogWitness, SegmentHeader, WalIdentity, WalState } from "./wal/types.js";
import { sectorBytes } from "./limits.js";
import {
  announcedBatch,
  type BatchExpectation,
  type DecodedBatch,
  readBatch,
} from "./wal/batch.js";
import {
  decodeEntries,
  decodeRecord,
  readSector,
  recordLength,
  type WalRecord,
} from "./wal/record.js";
import { hasErrorCode } from "../../common/base/errors.js";
import type { SnapshotHeader } from "./snapshot/format.js";
import { readSnapshot } from "./snapshot/snapshot-reader.js";
import { snapshotId } from "./snapshot/snapshot-store.js";

export interface Finding {
  /** Kind of the problem; wal/recovery-table.ts explains the kinds for a log. */
  readonly fact: string;
  readonly file: string;
  readonly offset: number;
  readonly expected: string;
  readonly actual: string;
  /** First and last log position that the damage makes unreadable, if known. */
  readonly firstLogIndex?: number | undefined;
  readonly lastLogIndex?: number | undefined;
}

/** The readable entries are those after `floorLogIndex`, up to `lastLogIndex`. */
export interface WalVerdict extends WalState {
  readonly decision: RecoveryDecision;
  /** Name of the matching row in wal/recovery-table.ts. */
  readonly row: string;
  readonly findings: readonly Finding[];
  readonly segmentCount: number;
  readonly readBytes: number;
  /** Term at `lastLogIndex`, or 0 if unknown. */
  readonly lastTerm: number;
}

export interface WalInspection extends WalVerdict {
  readonly directory: string;
  readonly segments: readonly InspectedSegment[];
  /** Names of the `.torn` files, in which recovery has saved incomplete batches. */
  readonly tornCopies: readonly string[];
}

export interface WalClaims {
  /** Expected owner of the log. If undefined, the owner of its first segment (file) is expected. */
  readonly identity: WalIdentity | undefined;
  /** Positions that the log must contain, because other files record them as durable. */
  readonly witnesses: readonly LogWitness[];
}

const noClaims: WalClaims = { identity: undefined, witnesses: [] };

export function inspectWal(
  disk: Disk,
  directory: string,
  claims: WalClaims = noClaims,
): WalInspection | undefined {
  const segments = inspectSegments(disk, directory);
  if (segments.length === 0) return undefined;
  const verdict = verdictOf(disk, directory, claims, segments);
  const tornCopies = disk.list(directory).filter((name) => name.endsWith(".torn"));
  return { ...verdict, directory, segments, tornCopies };
}

export function verifyWal(
  disk: Disk,
  directory: string,
  claims: WalClaims = noClaims,
): WalVerdict | undefined {
  assert(
    claims.witnesses.every(({ logIndex }) => logIndex >= 0),
    "recorded positions are non-negative",
  );
  const segments = inspectSegments(disk, directory);
  return segments.length === 0 ? undefined : verdictOf(disk, directory, claims, segments);
}

function verdictOf(
  disk: Disk,
  directory: string,
  claims: WalClaims,
  segments: readonly InspectedSegment[],
): WalVerdict {
  const scan = scanLog({ disk, directory, ...claims });
  const { decision, name } = decideRecovery(scan.facts);
  const findings = scan.problems.map((problem) => withLostRange(problem, segments));
  // Adds the problems that `scanLog` omits, because it stops at the first damaged segment.
  for (const [order, segment] of segments.entries()) {
    const isLast = order === segments.length - 1;
    for (const problem of segment.problems) {
      const isTail = problem.fact === "tailWritten" || problem.fact === "laterWritten";
      // All segments except the last one are sealed (complete), so damage after their header
      // always counts as `sealedDamaged`.
      const keepsFact =
        isLast || problem.fact.startsWith("header") || problem.fact === "newerFormat";
      const fact = keepsFact ? problem.fact : "sealedDamaged";
      // Skips a duplicate: a finding at the same offset or, for leftovers of an incomplete batch
      // (`isTail`), any finding in the same file.
      const isKnown = findings.some(
        (known) => known.file === problem.file && (known.offset === problem.offset || isTail),
      );
      if (!isKnown) findings.push(withLostRange({ ...problem, fact }, segments));
    }
  }
  assert(decision === "open" || findings.length > 0, "a log that cannot be opened has a finding");
  const { hardState, marker, floorLogIndex, lastLogIndex } = scan.state;
  assert(floorLogIndex <= lastLogIndex, "truncation stays within the log");
  return {
    decision,
    row: name,
    findings,
    segmentCount: segments.length,
    readBytes: segments.reduce((sum, { bytes }) => sum + bytes, 0),
    floorLogIndex,
    lastLogIndex,
    lastTerm: scan.lastTerm,
    hardState,
    marker,
  };
}

function inspectSegments(disk: Disk, directory: string): InspectedSegment[] {
  if (disk.stat(directory)?.isDirectory !== true) return [];
  return disk.list(directory).flatMap((name) => {
    const sequence = parseSegmentName(name)?.sequence;
    return sequence === undefined ? [] : inspectSegment(disk, join(directory, name), sequence);
  });
}

/** Adds the range of lost positions, which lies between the readable entries around the damage. */
function withLostRange(problem: LogProblem, segments: readonly InspectedSegment[]): Finding {
  const order = segments.findIndex(({ file }) => file === problem.file);
  if (order === -1) return problem;
  const segment = assertDefined(segments[order], "the damaged segment is listed");
  const before = segment.batches.filter(({ offset }) => offset < problem.offset).at(-1);
  const base = before?.lastLogIndex ?? segment.startLogIndex;
  const later = segments.slice(order + 1).flatMap(({ batches }) => batches);
  const following = [...segment.batches.filter(({ offset }) => offset > problem.offset), ...later];
  const next = firstEntry(following);
  if (base === undefined) return problem;
  const last = next === undefined ? segments[order + 1]?.startLogIndex : next - 1;
  if (last !== undefined && last <= base) return problem;
  return { ...problem, firstLogIndex: base + 1, lastLogIndex: last };
}

function firstEntry(batches: readonly InspectedBatch[]): number | undefined {
  const found = batches.find(({ entries }) => entries !== undefined)?.entries?.firstLogIndex;
  assert(found === undefined || found > 0, "positions are counted from 1");
  return found;
}

interface EntryRange {
  readonly firstLogIndex: number;
  readonly lastLogIndex: number;
  readonly firstTerm: number;
  readonly lastTerm: number;
}

interface InspectedBatch {
  readonly batchNo: number;
  readonly offset: number;
  readonly bytes: number;
  readonly recordCount: number;
  /** Last position of the log after this batch. */
  readonly lastLogIndex: number;
  readonly entries: EntryRange | undefined;
  readonly vote: { readonly term: number; readonly vote: number } | undefined;
  readonly commit: number | undefined;
  /** An installed snapshot, which replaces everything before it. */
  readonly snapshot: LogMarker | undefined;
  readonly floorLogIndex: number | undefined;
  /**
   * True if this batch's number and chained checksum (wal/batch.ts) continue those of the previous
   * batch.
   */
  readonly isChained: boolean;
}

export interface InspectedSegment {
  readonly file: string;
  readonly sequence: number;
  readonly bytes: number;
  /** Offset after the last sector that is not all zero. */
  readonly writtenBytes: number;
  /** Undefined if the header is unreadable. */
  readonly header: SegmentHeader | undefined;
  /** Last position of the log before the first batch. */
  readonly startLogIndex: number | undefined;
  readonly batches: readonly InspectedBatch[];
  readonly problems: readonly LogProblem[];
}

function inspectSegment(disk: Disk, file: string, sequence: number): InspectedSegment {
  const reader = new SegmentReader(disk, file);
  try {
    return new SegmentInspector(reader, file, sequence).run();
  } finally {
    reader.close();
  }
}

class SegmentInspector {
  readonly #reader: SegmentReader;
  readonly #file: string;
  readonly #sequence: number;
  readonly #batches: InspectedBatch[] = [];
  readonly #problems: LogProblem[] = [];
  #writtenBytes = 0;

  constructor(reader: SegmentReader, file: string, sequence: number) {
    this.#reader = reader;
    this.#file = file;
    this.#sequence = sequence;
  }

  run(): InspectedSegment {
    assert(this.#batches.length === 0, "an inspector runs once");
    const header = this.#readHeader();
    this.#walk(header);
    return {
      file: this.#file,
      sequence: this.#sequence,
      bytes: this.#reader.byteLength,
      writtenBytes: this.#writtenBytes,
      header,
      startLogIndex: header?.state.lastLogIndex,
      batches: this.#batches,
      problems: this.#problems,
    };
  }

  #readHeader(): SegmentHeader | undefined {
    const { byteLength, sectorsEnd } = this.#reader;
    assert(this.#problems.length === 0, "the header is read first");
    if (sectorsEnd < sectorBytes) {
      this.#report("headerDamaged", byteLength, "a whole segment", `${byteLength} bytes`);
      return undefined;
    }
    this.#writtenBytes = sectorBytes;
    const header = decodeHeader(this.#reader.sectors(0, 1), this.#sequence);
    if ("kind" in header) {
      if (header.kind === "damaged") {
        this.#report("headerDamaged", header.offset, header.expected, header.actual);
      } else {
        const expected = `format ${walFormatVersion} or older`;
        this.#report("newerFormat", 8, expected, `format ${header.version}`);
      }
      return undefined;
    }
    if (header.byteLength !== byteLength) {
      const actual = `${byteLength} bytes`;
      this.#report("headerDamaged", byteLength, `${header.byteLength} bytes`, actual);
    }
    return header;
  }

  /** Reads all batches of the segment, and resumes at the next valid batch after a problem. */
  #walk(header: SegmentHeader | undefined): void {
    let next: BatchExpectation | undefined = header;
    let nextBatchNo = header?.batchNo ?? 0;
    for (let offset = sectorBytes; offset + sectorBytes <= this.#reader.sectorsEnd;) {
      const found = this.#batchAt(offset, next);
      if (found === undefined) {
        next = undefined;
        offset = this.#skipSector(offset);
        continue;
      }
      const { batchNo, isChained, bytes } = found.described;
      if (!isChained && this.#problems.length === 0) {
        this.#report("chainBroken", offset, `batch ${nextBatchNo}`, `batch ${batchNo}`);
      }
      this.#batches.push(found.described);
      offset += bytes;
      this.#writtenBytes = offset;
      nextBatchNo = batchNo + 1;
      next = { batchNo: nextBatchNo, prevChain: found.chain };
    }
  }

  /**
   * Returns the batch at `offset`: the expected one (`next`), or else any valid batch, which then
   * counts as not chained.
   */
  #batchAt(offset: number, next: BatchExpectation | undefined): FoundBatch | undefined {
    assertAligned(offset);
    assert(next === undefined || next.batchNo > 0, "batches are numbered from 1");
    const sequence = this.#sequence;
    const candidates = [next, announcedBatch(this.#reader, { sequence, offset })];
    for (const [order, expected] of candidates.entries()) {
      if (expected === undefined) continue;
      const { batchNo, prevChain } = expected;
      const reading = readBatch(this.#reader, { sequence, offset, batchNo, prevChain });
      if (reading.kind === "batch") {
        const bytes = reading.sectorCount * sectorBytes;
        const context = { batchNo, offset, bytes, isChained: order === 0 };
        return { described: describeBatch(reading.batch, context), chain: reading.batch.chain };
      }
      if (reading.kind === "problem") {
        this.#report(reading.fact, offset, reading.expected, reading.actual);
      }
    }
    return undefined;
  }

  /** Reports a sector outside any valid batch unless it is zero, and returns the next offset. */
  #skipSector(offset: number): number {
    assertAligned(offset);
    const reading = readSector(this.#reader.sector(offset), { sequence: this.#sequence, offset });
    const nextOffset = offset + sectorBytes;
    assert(nextOffset <= this.#reader.sectorsEnd, "the sector is in the file");
    if (reading.kind === "zero") return this.#reader.skipZeroWindows(nextOffset);
    this.#writtenBytes = nextOffset;
    if (reading.kind === "foreign") {
      this.#report("foreignTail", offset, "a valid sector", "other bytes");
    } else {
      const { ordinal, count, batchNo } = reading.tag;
      const actual = `only sector ${ordinal + 1} of ${count} of batch ${batchNo}`;
      this.#report("tailWritten", offset, "a whole batch", actual);
    }
    return nextOffset;
  }

  /** Records each kind of problem only once between two valid batches. */
  #report(fact: LogProblem["fact"], offset: number, expected: string, actual: string): void {
    const isNew = this.#problems.every(
      (known) => known.offset < (this.#batches.at(-1)?.offset ?? 0) || known.fact !== fact,
    );
    if (isNew) this.#problems.push({ fact, file: this.#file, offset, expected, actual });
  }
}

interface FoundBatch {
  readonly described: InspectedBatch;
  readonly chain: number;
}

type BatchContext = Pick<InspectedBatch, "batchNo" | "offset" | "bytes" | "isChained">;

function describeBatch(batch: DecodedBatch, context: BatchContext): InspectedBatch {
  assert(context.bytes > 0, "a batch has sectors");
  const records = recordsOf(batch);
  const runs = records.flatMap(({ entries }) => (entries === undefined ? [] : [entries]));
  const [first] = runs;
  const last = runs.at(-1);
  const lastOf = <T>(pick: (record: WalRecord) => T | undefined): T | undefined =>
    records.map(({ record }) => pick(record)).findLast((value) => value !== undefined);
  return {
    batchNo: context.batchNo,
    offset: context.offset,
    bytes: context.bytes,
    recordCount: batch.recordCount,
    lastLogIndex: batch.lastLogIndex,
    entries:
      first === undefined || last === undefined
        ? undefined
        : { ...first, lastLogIndex: last.lastLogIndex, lastTerm: last.lastTerm },
    vote: lastOf(({ vote }) => vote),
    commit: lastOf(({ commit }) => commit),
    snapshot: lastOf(({ snapshot }) => snapshot),
    floorLogIndex: lastOf(({ floorLogIndex }) => floorLogIndex),
    isChained: context.isChained,
  };
}

function recordsOf(
  batch: DecodedBatch,
): { readonly record: WalRecord; readonly entries: EntryRange | undefined }[] {
  const found: { record: WalRecord; entries: EntryRange | undefined }[] = [];
  let rest = batch.records;
  for (let n = 0; n < batch.recordCount; n += 1) {
    const length = recordLength(rest);
    if (length === undefined) return found;
    const bytes = rest.subarray(0, length);
    const record = decodeRecord(bytes);
    if ("kind" in record) return found;
    found.push({ record, entries: rangeOf(bytes, record) });
    rest = rest.subarray(length);
  }
  return found;
}

function rangeOf(bytes: Uint8Array, record: WalRecord): EntryRange | undefined {
  assert(bytes.byteLength === record.byteLength, "the record is the one that was decoded");
  const entries = decodeEntries(bytes, record);
  if (!Array.isArray(entries)) return undefined;
  const first = entries[0];
  const last = entries.at(-1);
  if (first === undefined || last === undefined) return undefined;
  return {
    firstLogIndex: first.logIndex,
    lastLogIndex: last.logIndex,
    firstTerm: first.term,
    lastTerm: last.term,
  };
}

export interface SnapshotInspection {
  readonly file: string;
  readonly bytes: number;
  /** Undefined if the header is unreadable. */
  readonly header: SnapshotHeader | undefined;
  /** Number of chunks with a valid checksum. */
  readonly chunkCount: number;
  readonly bodyBytes: number;
  /** Number of lines in these chunks. Each item of the state has one line. */
  readonly itemCount: number;
  readonly isWhole: boolean;
  readonly findings: readonly Finding[];
}

/** With `clusterUuid`, a snapshot of another cluster is reported as a problem. */
export async function inspectSnapshot(
  disk: Disk,
  file: string,
  clusterUuid?: string,
): Promise<SnapshotInspection> {
  const seen = { chunkCount: 0, bodyBytes: 0, itemCount: 0 };
  const findings: Finding[] = [];
  let header: SnapshotHeader | undefined;
  try {
    const reading = await readSnapshot(disk, file);
    header = reading.header;
    for await (const chunk of reading.chunks) {
      seen.chunkCount += 1;
      seen.bodyBytes += chunk.byteLength;
      for (const byte of chunk) if (byte === newLine) seen.itemCount += 1;
    }
  } catch (error) {
    findings.push(findingOf(file, error));
  }
  if (header !== undefined) {
    findings.push(...nameFindings(file, header), ...clusterFindings(file, header, clusterUuid));
  }
  assert(
    header !== undefined || findings.length > 0,
    "a snapshot that cannot be read has a finding",
  );
  const bytes = disk.stat(file)?.bytes ?? 0;
  return { file, bytes, header, ...seen, isWhole: findings.length === 0, findings };
}

export async function verifySnapshot(disk: Disk, file: string): Promise<readonly Finding[]> {
  return (await inspectSnapshot(disk, file)).findings;
}

const newLine = 0x0a;

function findingOf(file: string, error: unknown): Finding {
  if (!hasErrorCode(error, "corrupt")) throw error;
  const offset = Number(error.details["offset"] ?? 0);
  const text = error.message;
  const actual = text.slice(text.indexOf(": ") + 2);
  return { fact: "snapshotDamaged", file, offset, expected: "a whole snapshot", actual };
}

function clusterFindings(file: string, header: SnapshotHeader, uuid?: string): Finding[] {
  if (uuid === undefined || header.clusterUuid === uuid) return [];
  const [expected, actual] = [`cluster ${uuid}`, `cluster ${header.clusterUuid}`];
  return [{ fact: "snapshotForeign", file, offset: 0, expected, actual }];
}

/** A member rejects a snapshot if its file name and its header have different log positions. */
function nameFindings(file: string, header: SnapshotHeader): Finding[] {
  const id = snapshotId(header);
  const name = basename(file);
  const isAccepted = !/^[0-9a-f]{16}-[0-9a-f]{16}\.snap$/.test(name) || name === `${id}.snap`;
  if (isAccepted) return [];
  return [{ fact: "snapshotMisnamed", file, offset: 0, expected: name, actual: `${id}.snap` }];
}
