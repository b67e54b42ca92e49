/**
 * Opens the write-ahead log at startup. Files are changed only after the whole log was scanned and
 * the table in recovery-table.ts has accepted it.
 *
 * The last segment (log file) is always replaced with a synced copy of its valid part, because
 * after a failed sync, the page cache can contain bytes that are not on the disk.
 */
import { basename, dirname, join } from "node:path";
import { assert, assertDefined } from "../../../common/base/assert.js";
import { FatalError, exitCode, replaceMemberAdvice } from "../../../common/base/errors.js";
import { shellWord } from "../../../common/base/text.js";
import { discardFile, type Disk, type FileId, workNow, writeFailure } from "../disk.js";
import { assertAligned, assertSegmentHeader, assertWalState } from "../invariants.js";
import { sectorBytes, tornCopiesKeptCount, walReadWindowBytes } from "../limits.js";
import { decideRecovery, type RecoveryRow } from "./recovery-table.js";
import { type LogProblem, type LogScan, scanLog, type ScannedSegment } from "./scan.js";
import {
  clusterHash,
  type NamedSegment,
  parseSegmentName,
  preparedName,
  PreparedSegment,
} from "./segment.js";
import { encodeReset } from "./record.js";
import {
  emptyWalState,
  type LogMarker,
  type LogWitness,
  type RecoveredLog,
  type SegmentHeader,
  type WalFinding,
} from "./types.js";
import { WalWriter, type WriterOptions, type WriterPosition } from "./writer.js";

export interface OpenLogOptions extends WriterOptions {
  readonly disk: Disk;
  /** Positions that must be in the log, because they were durable according to other files. */
  readonly witnesses: readonly LogWitness[];
  /**
   * The newest valid snapshot. If the process ended before the log recorded this snapshot, the log
   * may lack the snapshot's position, or have another term there. The log is then reset to the
   * snapshot, because the log's later entries conflict with the snapshot.
   */
  readonly snapshot: LogMarker | undefined;
}

/** Plain data without open files, so that it can be sent to another thread. */
export interface OpenedLog {
  readonly position: WriterPosition;
  readonly recovered: RecoveredLog;
}

const copyName = "copy.tmp";

/**
 * Opens the log, or creates it if there is none. A missing log is an error if another file records
 * a position in it.
 *
 * @throws FatalError (data refused) if it is damaged or incomplete, or belongs to another member;
 * (temporary) if the disk has failed.
 */
export function openLog(options: OpenLogOptions): OpenedLog {
  assert(options.identity.memberId > 0, "a log belongs to a member");
  assert(options.identity.clusterUuid !== "", "a log exists only after the cluster has an id");
  try {
    return readAndOpen(options);
  } catch (error) {
    throw writeFailure("the write-ahead log", options.directory, error);
  }
}

function readAndOpen(options: OpenLogOptions): OpenedLog {
  const { disk, directory } = options;
  const exists = disk.stat(directory) !== undefined;
  const names = exists ? disk.list(directory) : [];
  if (!names.some((name) => parseSegmentName(name) !== undefined)) {
    refuseMissingLog(options);
    return createLog(options);
  }
  const scan = scanLog(options);
  const row = decideRecovery(scan.facts);
  if (row.decision === "refuse" || row.decision === "suspect") {
    throw refusal(options, scan, row);
  }
  removeLeftovers(disk, directory);
  return resetToSnapshotIfNeeded(resumeLog(options, scan, row), options);
}

function refuseMissingLog(options: OpenLogOptions): void {
  const { snapshot } = options;
  const ofSnapshot = snapshot === undefined ? [] : [{ ...snapshot, source: "a snapshot" }];
  const witness = [...options.witnesses, ...ofSnapshot].find(({ logIndex }) => logIndex > 0);
  if (witness === undefined) return;
  const text = `write-ahead log ${options.directory} is missing: ${witness.source} records position ${witness.logIndex}, but the log has no segments; nothing was changed: ${replaceMemberAdvice}`;
  throw new FatalError(exitCode.dataRefused, text, {
    file: options.directory,
    offset: 0,
    row: "sequenceBroken",
  });
}

function createLog(options: OpenLogOptions): OpenedLog {
  const { disk, directory, identity, segmentBytes } = options;
  assert(options.segmentBytes % sectorBytes === 0, "segments are whole sectors");
  disk.makeDirectory(directory);
  disk.syncDirectory(dirname(directory));
  removeLeftovers(disk, directory);
  const header: SegmentHeader = {
    sequence: 1,
    byteLength: segmentBytes,
    memberId: identity.memberId,
    clusterHash: clusterHash(identity),
    batchNo: 1,
    prevChain: 0,
    state: emptyWalState,
  };
  const segment = workNow(disk, new PreparedSegment(directory).finish(header));
  const position: WriterPosition = {
    segment,
    end: sectorBytes,
    highestLogIndex: 0,
    sealed: [],
    state: emptyWalState,
    nextBatchNo: 1,
    chain: 0,
  };
  const recovered: RecoveredLog = {
    ...emptyWalState,
    entries: [],
    finding: { kind: "created" },
    segmentCount: 1,
  };
  return { position, recovered };
}

function resumeLog(options: OpenLogOptions, scan: LogScan, row: RecoveryRow): OpenedLog {
  const { disk, directory } = options;
  assert(row.decision === "open" || row.decision === "torn", "a rejected log is not changed");
  assertWalState(scan.state);
  const last = assertDefined(scan.segments.at(-1), "a usable log has segments");
  let finding: WalFinding = { kind: "clean" };
  if (row.decision === "torn") {
    const copy = saveTornTail(disk, directory, last);
    const bytes = last.writtenEnd - last.end;
    finding = { kind: "torn", file: join(directory, last.name), offset: last.end, bytes, copy };
  }
  const segment = rewriteSegment(disk, directory, last);
  const sealed = scan.segments.slice(0, -1).map(({ name, highestLogIndex }) => {
    return { name, highestLogIndex };
  });
  const position: WriterPosition = {
    segment,
    end: last.end,
    highestLogIndex: last.highestLogIndex,
    sealed,
    state: scan.state,
    nextBatchNo: scan.nextBatchNo,
    chain: scan.chain,
  };
  const segmentCount = scan.segments.length;
  return { position, recovered: { ...scan.state, entries: scan.entries, finding, segmentCount } };
}

function resetToSnapshotIfNeeded(opened: OpenedLog, options: OpenLogOptions): OpenedLog {
  const { recovered } = opened;
  const { disk, snapshot } = options;
  if (snapshot === undefined || snapshot.logIndex <= recovered.floorLogIndex) return opened;
  const entry = recovered.entries[snapshot.logIndex - recovered.floorLogIndex - 1];
  if (entry?.term === snapshot.term) return opened;
  const writer = new WalWriter(options, opened.position);
  workNow(disk, writer.append([encodeReset(snapshot)]));
  const { position } = writer;
  workNow(disk, writer.close());
  assert(position.state.lastLogIndex === snapshot.logIndex, "the log continues after the snapshot");
  assert(position.state.floorLogIndex === snapshot.logIndex, "the log holds nothing older");
  return { position, recovered: { ...recovered, ...position.state, entries: [] } };
}

function removeLeftovers(disk: Disk, directory: string): void {
  const names = disk.list(directory);
  for (const name of [preparedName, copyName]) {
    if (names.includes(name)) disk.unlink(join(directory, name));
  }
}

/** Copies the torn (incomplete) last batch to a `.torn` file, and returns the path of the copy. */
function saveTornTail(disk: Disk, directory: string, last: ScannedSegment): string {
  assertAligned(last.end);
  assertAligned(last.writtenEnd);
  assert(last.end < last.writtenEnd, "the part to copy is not empty");
  const earlierAttempts = disk
    .list(directory)
    .map((name) => tornSortKey(name) ?? [])
    .filter(([sequence, end]) => sequence === last.header.sequence && end === last.end)
    .map(([, , attempt = 0]) => attempt);
  const path = join(directory, tornName(last, 1 + Math.max(0, ...earlierAttempts)));
  const source = disk.open(join(directory, last.name), "read");
  const target = disk.open(path, "create");
  try {
    copyBytes(disk, { source, target, from: last.end, to: last.writtenEnd, shift: last.end });
    disk.fdatasync(target);
  } catch (error) {
    discardFile(disk, target, path);
    throw error;
  } finally {
    disk.close(source);
  }
  disk.close(target);
  disk.syncDirectory(directory);
  removeOldTornCopies(disk, directory, path);
  return path;
}

function removeOldTornCopies(disk: Disk, directory: string, newest: string): void {
  const names = disk.list(directory).filter((name) => tornSortKey(name) !== undefined);
  assert(names.includes(basename(newest)), "the newest copy exists");
  names.sort((a, b) => compareSortKeys(tornSortKey(a), tornSortKey(b)));
  const excess = Math.max(0, names.length - tornCopiesKeptCount);
  for (const name of names.slice(0, excess)) {
    if (name !== basename(newest)) disk.unlink(join(directory, name));
  }
  if (excess > 0) disk.syncDirectory(directory);
  assert(disk.stat(newest) !== undefined, "the newest copy remains");
}

/** Parses the name of a `.torn` file into segment number, offset of the cut, and attempt. */
function tornSortKey(name: string): readonly number[] | undefined {
  const match = /^(.*\.wal)-([0-9]{1,12})-([0-9]{1,6})\.torn$/.exec(name);
  const segment = match === null ? undefined : parseSegmentName(match[1] ?? "");
  if (match === null || segment === undefined) return undefined;
  return [segment.sequence, Number(match[2]), Number(match[3])];
}

function compareSortKeys(a: readonly number[] = [], b: readonly number[] = []): number {
  assert(a.length === b.length, "the sort keys of all .torn files have the same length");
  const at = a.findIndex((number, n) => number !== b[n]);
  return at === -1 ? 0 : (a[at] ?? 0) - (b[at] ?? 0);
}

function tornName(last: ScannedSegment, attempt: number): string {
  assert(attempt > 0, "attempts are counted from 1");
  assertAligned(last.end);
  return `${last.name}-${last.end}-${attempt}.torn`;
}

function rewriteSegment(disk: Disk, directory: string, last: ScannedSegment): NamedSegment {
  assertSegmentHeader(last.header);
  assertAligned(last.end);
  assert(last.end <= last.header.byteLength, "the valid part is inside the segment");
  const path = join(directory, last.name);
  const copyPath = join(directory, copyName);
  const source = disk.open(path, "read");
  const target = disk.open(copyPath, "create");
  try {
    copyBytes(disk, { source, target, from: 0, to: last.end, shift: 0 });
    const rest = last.header.byteLength - last.end;
    const zeros = new Uint8Array(Math.min(walReadWindowBytes, rest));
    for (let at = last.end; at < last.header.byteLength; at += zeros.byteLength) {
      const length = Math.min(zeros.byteLength, last.header.byteLength - at);
      disk.pwrite(target, zeros.subarray(0, length), at);
    }
    disk.fdatasync(target);
  } catch (error) {
    discardFile(disk, target, copyPath);
    throw error;
  } finally {
    disk.close(source);
  }
  disk.close(target);
  disk.rename(copyPath, path);
  disk.syncDirectory(directory);
  return { name: last.name, header: last.header };
}

interface CopyRange {
  readonly source: FileId;
  readonly target: FileId;
  readonly from: number;
  readonly to: number;
  /** Subtracted from an offset in `source` to get the offset in `target`. */
  readonly shift: number;
}

function copyBytes(disk: Disk, range: CopyRange): void {
  assert(range.from < range.to, "a copied range is not empty");
  assert(range.shift <= range.from, "a copy begins inside its file");
  assert(range.source !== range.target, "a file is not copied onto itself");
  const window = new Uint8Array(Math.min(walReadWindowBytes, range.to - range.from));
  for (let at = range.from; at < range.to; at += window.byteLength) {
    const part = window.subarray(0, Math.min(window.byteLength, range.to - at));
    const got = disk.pread(range.source, part, at);
    assert(got === part.byteLength, "a segment does not shrink while it is copied");
    disk.pwrite(range.target, part, at - range.shift);
  }
}

function refusal(options: OpenLogOptions, scan: LogScan, row: RecoveryRow): FatalError {
  assert(
    row.decision === "refuse" || row.decision === "suspect",
    "a log is rejected only if the recovery table requires it",
  );
  const problem = assertDefined(
    scan.problems.find(({ fact }) => fact === row.name),
    "the scan reported the problem for which the log is rejected",
  );
  const last = scan.state.lastLogIndex;
  const text = [
    `write-ahead log ${problem.file} refused at byte ${problem.offset} (${reasons[problem.fact]}):`,
    `expected ${problem.expected}, found ${problem.actual};`,
    `log positions up to ${last} (term ${scan.lastTerm}) are intact, later ones cannot be trusted;`,
    "nothing was changed:",
    remedyOf(options.directory, problem),
  ].join(" ");
  return new FatalError(exitCode.dataRefused, text, {
    file: problem.file,
    offset: problem.offset,
    row: row.name,
    decision: row.decision,
  });
}

const reasons: Readonly<Record<LogProblem["fact"], string>> = {
  newerFormat: "written by a newer program",
  otherOwner: "not this member's log",
  headerDamaged: "damaged segment header",
  sequenceBroken: "missing or repeated segment",
  sealedDamaged: "damage in a completed segment",
  chainBroken: "data that does not continue the preceding log",
  claimBeyondLast: "acknowledged positions are missing",
  tailWritten: "unexpected bytes after the last batch",
  laterWritten: "damage followed by later batches",
  foreignTail: "damage where the last batch may have been",
};

function remedyOf(directory: string, problem: LogProblem): string {
  if (problem.fact === "newerFormat") return "start the newer program that wrote it";
  const inspect = `check it offline with "quidditch-admin wal inspect ${shellWord(directory)}"`;
  if (problem.fact === "otherOwner")
    return `${inspect}, or give this member its own data directory`;
  const revive = `"quidditch-admin cluster revive ${shellWord(dirname(directory))}"`;
  return `${inspect}; replace this member with an empty one, or see ${revive} if a majority of the members is lost`;
}
