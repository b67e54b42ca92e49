/**
 * Reads a whole write-ahead log without changing it, for recovery and inspection. The result
 * contains the facts (one flag for each kind of problem, defined in recovery-table.ts), the first
 * problem of each kind, and the entries. The scan stops after the first segment (log file) with a
 * problem.
 */
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";

import { assert, assertDefined } from "../../../common/base/assert.js";
import type { Entry } from "../../raft/types.js";
import type { Disk } from "../disk.js";
import { assertAligned } from "../invariants.js";
import { sectorBytes } from "../limits.js";
import { readBatch } from "./batch.js";
import { type RecoveryFact, type RecoveryFacts, recoveryFacts } from "./recovery-table.js";
import { Replay } from "./replay.js";
import {
  clusterHash,
  decodeHeader,
  parseSegmentName,
  SegmentReader,
  walFormatVersion,
} from "./segment.js";
import {
  emptyWalState,
  type LogWitness,
  type SegmentHeader,
  type WalIdentity,
  type WalState,
} from "./types.js";
import { hex32 } from "../bytes.js";
import { readSector, type SectorReading } from "./record.js";

export interface LogProblem {
  readonly fact: RecoveryFact;
  readonly file: string;
  readonly offset: number;
  readonly expected: string;
  readonly actual: string;
}

export interface ScannedSegment {
  readonly name: string;
  readonly header: SegmentHeader;
  /** Byte offset after the last valid batch. */
  readonly end: number;
  /** Offset after the last sector that is not all zero. */
  readonly writtenEnd: number;
  /** Highest position that the log reached in this segment, even if entries were replaced later. */
  readonly highestLogIndex: number;
}

export interface LogScan {
  readonly facts: RecoveryFacts;
  readonly problems: readonly LogProblem[];
  readonly segments: readonly ScannedSegment[];
  readonly state: WalState;
  /** Entries after `state.floorLogIndex`, valid only if recovery accepts the log. */
  readonly entries: readonly Entry[];
  readonly nextBatchNo: number;
  readonly chain: number;
  /** Term at the last position of the log, or 0 if unknown. */
  readonly lastTerm: number;
}

export interface ScanOptions {
  readonly disk: Disk;
  readonly directory: string;
  /** Expected owner of the log. If undefined, the owner of the first segment is expected. */
  readonly identity: WalIdentity | undefined;
  readonly witnesses: readonly LogWitness[];
}

/**
 * Facts about the end of the last segment. If only these are true, the earlier entries are still
 * readable.
 */
const tailFacts: readonly RecoveryFact[] = ["tailWritten", "laterWritten", "foreignTail"];

export function scanLog(options: ScanOptions): LogScan {
  return new LogScanner(options).run();
}

class LogScanner {
  readonly #options: ScanOptions;
  readonly #problems: LogProblem[] = [];
  readonly #segments: ScannedSegment[] = [];
  #replay: Replay | undefined;
  #batchNo = 1;
  #chain = 0;
  #file = "";

  constructor(options: ScanOptions) {
    const { identity } = options;
    assert(identity === undefined || identity.memberId > 0, "a log belongs to a member");
    assert(identity?.clusterUuid !== "", "a log belongs to a cluster");
    assert(
      options.witnesses.every(({ logIndex }) => logIndex >= 0),
      "recorded positions are non-negative",
    );
    this.#options = options;
  }

  run(): LogScan {
    assert(this.#segments.length === 0, "a scanner runs once");
    assert(this.#problems.length === 0, "a scanner runs once");
    const names = this.#segmentNames();
    const sequences = names.map(
      (name) => assertDefined(parseSegmentName(name), "only segments are listed").sequence,
    );
    for (const [order, name] of names.entries()) {
      this.#file = join(this.#options.directory, name);
      this.#checkSequence(sequences, order);
      if (!this.#hasProblem()) this.#scanSegment(name, order === names.length - 1);
    }
    return this.#result();
  }

  /**
   * Reports a gap in the segment numbers at the segment after the gap, and a repeated number
   * already at the first of the two segments, so that neither is read.
   */
  #checkSequence(sequences: readonly number[], order: number): void {
    const sequence = assertDefined(sequences[order], "each segment has a number");
    const before = sequences[order - 1];
    const next = before === undefined ? sequence : before + 1;
    assert(sequence >= next - 1, "segments are listed in order");
    if (sequence !== next) {
      this.#report("sequenceBroken", 0, `segment ${next}`, `segment ${sequence}`);
    } else if (sequences[order + 1] === sequence) {
      this.#report("sequenceBroken", 0, `one segment ${sequence}`, "two");
    }
  }

  #segmentNames(): string[] {
    const { disk, directory } = this.#options;
    return disk.list(directory).filter((name) => parseSegmentName(name) !== undefined);
  }

  #hasProblem(): boolean {
    return this.#problems.length > 0;
  }

  #result(): LogScan {
    assert(this.#batchNo > 0, "batches are numbered from 1");
    const state = this.#replay?.state ?? emptyWalState;
    const entries = this.#replay === undefined ? [] : this.#replay.entriesAboveFloor();
    if (this.#problems.every(({ fact }) => tailFacts.includes(fact))) {
      if (entries === undefined) {
        const expected = `entries from position ${state.floorLogIndex + 1}`;
        this.#report("sequenceBroken", 0, expected, "older segments are missing");
      }
      this.#checkClaims(state);
    }
    const holds = (fact: RecoveryFact): boolean => this.#problems.some((p) => p.fact === fact);
    const facts = Object.fromEntries(recoveryFacts.map((fact) => [fact, holds(fact)]));
    return {
      facts: facts as unknown as RecoveryFacts,
      problems: this.#problems,
      segments: this.#segments,
      state,
      entries: entries ?? [],
      nextBatchNo: this.#batchNo,
      chain: this.#chain,
      lastTerm: this.#replay?.lastTerm ?? 0,
    };
  }

  /**
   * Checks that the log reaches each claim: the log's own commit position, and each position that
   * another file (a witness) records as durable.
   */
  #checkClaims(state: WalState): void {
    const claims: LogWitness[] = [
      { source: "the log's own commit position", logIndex: state.hardState.commit },
      ...this.#options.witnesses,
    ];
    const end = this.#segments.at(-1)?.end ?? 0;
    for (const claim of claims) {
      if (claim.logIndex <= state.lastLogIndex) continue;
      const expected = `position ${claim.logIndex} (according to ${claim.source})`;
      this.#report("claimBeyondLast", end, expected, `last position ${state.lastLogIndex}`);
    }
  }

  #scanSegment(name: string, isLast: boolean): void {
    assert(!this.#hasProblem(), "a scan stops at the first problem");
    const reader = new SegmentReader(this.#options.disk, this.#file);
    try {
      const header = this.#readHeader(reader, name);
      if (header === undefined) return;
      const replay = (this.#replay ??= this.#beginReplay(header));
      if (this.#segments.length > 0) this.#checkSuccession(header, replay.state);
      if (this.#hasProblem()) return;
      this.#scanBatches(reader, { name, header, isLast });
    } finally {
      reader.close();
    }
  }

  #beginReplay(header: SegmentHeader): Replay {
    assert(this.#replay === undefined, "the first segment begins the replay");
    assert(this.#segments.length === 0, "the first segment begins the replay");
    this.#batchNo = header.batchNo;
    this.#chain = header.prevChain;
    return new Replay(header.state);
  }

  #readHeader(reader: SegmentReader, name: string): SegmentHeader | undefined {
    const parsedName = assertDefined(parseSegmentName(name), "only segments are read");
    if (reader.sectorsEnd < sectorBytes) {
      const actual = `${reader.byteLength} bytes`;
      this.#report("headerDamaged", reader.byteLength, "a whole segment", actual);
      return undefined;
    }
    const header = decodeHeader(reader.sectors(0, 1), parsedName.sequence);
    if ("kind" in header) {
      if (header.kind === "damaged") {
        this.#report("headerDamaged", header.offset, header.expected, header.actual);
      } else {
        const expected = `format ${walFormatVersion} or older`;
        this.#report("newerFormat", 8, expected, `format ${header.version}`);
      }
      return undefined;
    }
    if (header.byteLength !== reader.byteLength) {
      const actual = `${reader.byteLength} bytes`;
      this.#report("headerDamaged", reader.byteLength, `${header.byteLength} bytes`, actual);
    }
    if (parsedName.firstLogIndex !== header.state.lastLogIndex + 1) {
      const expected = `first position ${header.state.lastLogIndex + 1} in its name`;
      this.#report("headerDamaged", 0, expected, String(parsedName.firstLogIndex));
    }
    this.#checkOwner(header);
    return this.#hasProblem() ? undefined : header;
  }

  #checkOwner(header: SegmentHeader): void {
    const { identity } = this.#options;
    const first = this.#segments[0]?.header ?? header;
    const memberId = identity?.memberId ?? first.memberId;
    const cluster = identity === undefined ? first.clusterHash : clusterHash(identity);
    assert(memberId > 0, "a log belongs to a member");
    if (header.memberId !== memberId) {
      const expected = `a log of member ${memberId}`;
      this.#report("otherOwner", 40, expected, `a log of member ${header.memberId}`);
    }
    if (header.clusterHash !== cluster) {
      const expected = `a log of cluster ${identity?.clusterUuid ?? cluster}`;
      this.#report("otherOwner", 24, expected, "a log of another cluster");
    }
  }

  #checkSuccession(header: SegmentHeader, state: WalState): void {
    if (header.batchNo !== this.#batchNo || header.prevChain !== this.#chain) {
      const expected = `a segment that continues with batch ${this.#batchNo}`;
      this.#report("chainBroken", 64, expected, `one that continues with batch ${header.batchNo}`);
    } else if (!isDeepStrictEqual(header.state, state)) {
      this.#report("chainBroken", 80, "the previous segment's final state", "another state");
    }
  }

  #scanBatches(
    reader: SegmentReader,
    segment: { readonly name: string; readonly header: SegmentHeader; readonly isLast: boolean },
  ): void {
    assert(
      segment.header.byteLength === reader.byteLength,
      "the file is as long as its header says",
    );
    assert(!this.#hasProblem(), "a scan stops at the first problem");
    let end = sectorBytes;
    let highestLogIndex = segment.header.state.lastLogIndex;
    for (;;) {
      const count = this.#applyBatch(reader, segment.header.sequence, end);
      if (count === 0) break;
      end += count * sectorBytes;
      highestLogIndex = Math.max(highestLogIndex, this.#replayed().lastLogIndex);
    }
    let writtenEnd = end;
    if (!this.#hasProblem()) {
      const { sequence } = segment.header;
      const tail = scanTail(reader, { sequence, offset: end, batchNo: this.#batchNo });
      writtenEnd = tail.writtenEnd;
      for (const problem of tail.problems) {
        const fact = segment.isLast ? problem.fact : "sealedDamaged";
        this.#report(fact, problem.offset, problem.expected, problem.actual);
      }
    }
    this.#segments.push({
      name: segment.name,
      header: segment.header,
      end,
      writtenEnd,
      highestLogIndex,
    });
  }

  #replayed(): WalState {
    return assertDefined(this.#replay, "a replay exists once a segment was opened").state;
  }

  /** Returns the number of sectors of the batch, or 0 if it is missing, incomplete or invalid. */
  #applyBatch(reader: SegmentReader, sequence: number, offset: number): number {
    assertAligned(offset);
    const place = { sequence, offset, batchNo: this.#batchNo, prevChain: this.#chain };
    const reading = readBatch(reader, place);
    if (reading.kind === "none") return 0;
    if (reading.kind === "problem") {
      this.#report(reading.fact, offset, reading.expected, reading.actual);
      return 0;
    }
    const { batch, sectorCount } = reading;
    const problem = assertDefined(this.#replay, "a replay exists").apply(batch);
    if (problem !== undefined) {
      const isNewer = problem.kind === "unknownKind";
      const actual = isNewer ? `record kind ${problem.found}` : problem.problem;
      this.#report(isNewer ? "newerFormat" : "chainBroken", offset, "a known record", actual);
      return 0;
    }
    this.#batchNo += 1;
    this.#chain = batch.chain;
    return sectorCount;
  }

  /**
   * A literal `offset`, such as 40, is the position of a field in the segment header, in bytes (see
   * `at` in segment.ts).
   */
  #report(fact: RecoveryFact, offset: number, expected: string, actual: string): void {
    assert(expected !== "" && actual !== "", "a problem says what was expected and found");
    if (this.#problems.some((problem) => problem.fact === fact)) return;
    this.#problems.push({ fact, file: this.#file, offset, expected, actual });
  }
}

/** Start of the tail (the bytes after the last valid batch), and the number of the next batch. */
interface TailStart {
  readonly sequence: number;
  readonly offset: number;
  readonly batchNo: number;
}

interface TailProblem {
  readonly fact: "tailWritten" | "laterWritten" | "foreignTail";
  readonly offset: number;
  readonly expected: string;
  readonly actual: string;
}

interface TailScan {
  readonly problems: readonly TailProblem[];
  readonly writtenEnd: number;
}

/**
 * Reads the rest of a segment after its last valid batch. Only the next batch can have been in
 * progress, and a power cut can leave any subset of its sectors. All other bytes that are not zero
 * are damage.
 */
function scanTail(reader: SegmentReader, place: TailStart): TailScan {
  assertAligned(place.offset);
  assert(place.offset > 0, "the header has its own sector");
  assert(place.batchNo > 0, "batches are numbered from 1");
  const problems: TailProblem[] = [];
  const report = (problem: TailProblem): void => {
    if (problems.every((known) => known.fact !== problem.fact)) problems.push(problem);
  };
  let writtenEnd = place.offset;
  let count: number | undefined;
  const inspect = (offset: number): void => {
    const reading = readSector(reader.sector(offset), { sequence: place.sequence, offset });
    if (reading.kind === "zero") return;
    writtenEnd = offset + sectorBytes;
    report({ fact: "tailWritten", offset, ...describe(reading) });
    if (reading.kind === "foreign") {
      report({ fact: "foreignTail", offset, ...describe(reading) });
      return;
    }
    count ??= reading.tag.count;
    if (!belongsToNextBatch(reading.tag, { place, offset, count })) {
      report({ fact: "laterWritten", offset, ...describe(reading) });
    }
  };
  let offset = reader.skipZeroWindows(place.offset);
  while (offset < reader.sectorsEnd) {
    inspect(offset);
    offset = reader.skipZeroWindows(offset + sectorBytes);
  }
  assertAligned(writtenEnd);
  assert(
    writtenEnd === place.offset || problems.length > 0,
    "sectors that are not zero are reported",
  );
  return { problems, writtenEnd };
}

function belongsToNextBatch(
  tag: { readonly batchNo: number; readonly ordinal: number; readonly count: number },
  at: { readonly place: TailStart; readonly offset: number; readonly count: number },
): boolean {
  assertAligned(at.offset);
  assert(at.offset >= at.place.offset, "the sector is not before the start of the tail");
  const ordinal = (at.offset - at.place.offset) / sectorBytes;
  if (tag.batchNo !== at.place.batchNo || tag.ordinal !== ordinal) return false;
  return tag.count === at.count && ordinal < tag.count;
}

function describe(reading: SectorReading): { expected: string; actual: string } {
  switch (reading.kind) {
    case "zero":
      return { expected: "zeros", actual: "zeros" };
    case "foreign":
      return {
        expected: `zeros or checksum ${hex32(reading.stored)}`,
        actual: `checksum ${hex32(reading.actual)}`,
      };
    case "valid":
      return {
        expected: "zeros",
        actual: `sector ${reading.tag.ordinal + 1} of ${reading.tag.count} of batch ${
          reading.tag.batchNo
        }`,
      };
  }
}
