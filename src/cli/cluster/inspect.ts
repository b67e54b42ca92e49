/**
 * Implements `inspect` and `verify` for write-ahead logs and snapshots. These commands change
 * nothing and take no lock, so they also work while the master is writing.
 */
import { basename, dirname, join, resolve } from "node:path";

import {
  type Finding,
  inspectSnapshot,
  type SnapshotInspection,
  inspectWal,
  verifyWal,
  type WalClaims,
  type WalInspection,
  type WalVerdict,
  type InspectedSegment,
} from "../../master/storage/inspect.js";
import { exitCode, type ExitCode, FatalError, refusedExit } from "../../common/base/errors.js";
import { readFailure } from "../../common/base/files.js";
import { createDisk, type Disk, systemCode } from "../../master/storage/disk.js";
import {
  dataPaths,
  readBootstrapRecord,
  readIdentity,
  refuseLostLog,
} from "../../master/storage/data-directory.js";
import { knownAppliedLogIndex, readBootId } from "../../master/storage/state-store.js";
import { toJson, type RunContext, showValue } from "../context.js";
import { noFilesHint, runningMaster } from "./data-directory.js";
import type { Terminal } from "../output/terminal.js";
import { counted } from "../../common/base/counted.js";
import { renderTable, right } from "../output/table.js";

export interface InspectOptions {
  readonly subject: "wal" | "snapshot";
  readonly verb: "inspect" | "verify";
  readonly path: string;
}

export interface InspectDeps {
  readonly disk: Disk;
  readonly terminal: Terminal;
  readonly runningMaster: (dataDirectory: string) => number | undefined;
}

export function inspect(options: InspectOptions, context: RunContext): Promise<ExitCode> {
  const { json, terminal } = context;
  return inspectFiles(options, json, { disk: createDisk(), terminal, runningMaster });
}

/**
 * Returns the exit code 79 if `verify` finds damage.
 *
 * @throws FatalError if there is no log or snapshot at the path.
 */
export async function inspectFiles(
  options: InspectOptions,
  json: boolean,
  deps: InspectDeps,
): Promise<ExitCode> {
  const path = resolve(options.path);
  try {
    return options.subject === "wal"
      ? runWal(walPathsOf(path, deps.disk), { verb: options.verb, json }, deps)
      : await runSnapshot(path, { verb: options.verb, json }, deps);
  } catch (thrown) {
    const code = systemCode(thrown);
    if (!/^E[A-Z0-9]+$/.test(code)) throw thrown;
    const reason =
      readFailure(thrown, "run this command as the user of the master") ??
      (thrown instanceof Error ? thrown.message : code);
    throw new FatalError(refusedExit, `${path}: ${reason}`, {}, thrown);
  }
}

interface ReportOptions {
  readonly verb: InspectOptions["verb"];
  readonly json: boolean;
}

interface WalPaths {
  readonly directory: string;
  readonly dataDirectory: string;
}

/** `path` can be a data directory or its `wal` subdirectory. */
function walPathsOf(path: string, disk: Disk): WalPaths {
  const stat = disk.stat(path);
  if (stat === undefined) {
    throw new FatalError(refusedExit, `there is no directory ${path}; ${noFilesHint}`);
  }
  if (!stat.isDirectory) throw new FatalError(refusedExit, `${path} is a file, not a directory`);
  const { wal, formation } = dataPaths(path);
  const isDataDirectory = disk.stat(wal) !== undefined || disk.stat(formation) !== undefined;
  if (isDataDirectory) return { directory: wal, dataDirectory: path };
  return { directory: path, dataDirectory: dirname(path) };
}

function runWal(paths: WalPaths, { verb, json }: ReportOptions, deps: InspectDeps): ExitCode {
  const { disk, terminal } = deps;
  const { directory } = paths;
  const isRunning = warnIfRunning(paths.dataDirectory, deps);
  const expected = readIfPossible(() => expectationsOf(paths, disk), verb, terminal);
  const inspection = verb === "inspect" ? inspectWal(disk, directory, expected) : undefined;
  const verdict: WalVerdict | undefined = inspection ?? verifyWal(disk, directory, expected);
  if (verdict === undefined) return throwNoLog(paths, disk);
  const lines = (): string[] =>
    inspection === undefined
      ? [...walFacts(verdict), ...findingLines(verdict.findings)]
      : renderWal(inspection);
  showValue({ isRunning, ...verdict }, lines, { json, terminal });
  const isIntact = verdict.decision === "open" || verdict.decision === "torn";
  if (isIntact || verb === "inspect") return exitCode.clean;
  if (isRunning)
    terminal.err("a write in progress can look like damage. Stop the master, then verify again");
  return exitCode.dataRefused;
}

/**
 * Returns the member ID, cluster UUID and applied index that the log must match. Undefined if the
 * log is not in a data directory.
 */
function expectationsOf({ directory, dataDirectory }: WalPaths, disk: Disk): WalClaims | undefined {
  const { wal, state } = dataPaths(dataDirectory);
  const clusterUuid = directory === wal ? clusterUuidOf(dataDirectory, disk) : undefined;
  if (clusterUuid === undefined) return undefined;
  const memberId = readIdentity(disk, dataDirectory)?.memberId;
  const logIndex = knownAppliedLogIndex({ disk, directory: state, bootId: readBootId(disk) });
  return {
    identity: memberId === undefined ? undefined : { memberId, clusterUuid },
    witnesses: [{ source: "the state store", logIndex }],
  };
}

function clusterUuidOf(dataDirectory: string, disk: Disk): string | undefined {
  const { identity, formation } = dataPaths(dataDirectory);
  const isComplete = [identity, formation].every((path) => disk.stat(path) !== undefined);
  return isComplete ? readBootstrapRecord(disk, dataDirectory)?.clusterUuid : undefined;
}

/** If `read` fails, `inspect` continues without its result, but `verify` fails. */
function readIfPossible<T>(
  read: () => T,
  verb: InspectOptions["verb"],
  terminal: Terminal,
): T | undefined {
  try {
    return read();
  } catch (thrown) {
    if (verb === "verify" || !(thrown instanceof FatalError)) throw thrown;
    terminal.err(thrown.message);
    return undefined;
  }
}

/**
 * Throws the error for a directory without log segments, which reports a lost log if it is the log
 * directory of a cluster member.
 */
function throwNoLog({ directory, dataDirectory }: WalPaths, disk: Disk): never {
  const { formation, wal } = dataPaths(dataDirectory);
  if (directory === wal && disk.stat(formation) !== undefined) refuseLostLog(disk, dataDirectory);
  throw new FatalError(refusedExit, `there is no log in ${directory}`);
}

async function runSnapshot(
  path: string,
  { verb, json }: ReportOptions,
  deps: InspectDeps,
): Promise<ExitCode> {
  const { disk, terminal } = deps;
  const stat = disk.stat(path);
  if (stat === undefined) {
    throw new FatalError(refusedExit, `there is no file ${path}; ${noFilesHint}`);
  }
  if (stat.isDirectory) throw new FatalError(refusedExit, notAFileText(path, disk));
  const dataDirectory = dirname(dirname(path));
  const isRunning = warnIfRunning(dataDirectory, deps);
  const isInDataDirectory = dirname(path) === dataPaths(dataDirectory).snapshots;
  const clusterUuid = isInDataDirectory
    ? readIfPossible(() => clusterUuidOf(dataDirectory, disk), verb, terminal)
    : undefined;
  const inspection = await inspectSnapshot(disk, path, clusterUuid);
  if (json) {
    const header = inspection.header && {
      ...inspection.header,
      meta: readMeta(inspection.header.meta) ?? inspection.header.meta,
    };
    terminal.out(toJson({ isRunning, ...inspection, header }));
  } else for (const line of renderSnapshot(inspection)) terminal.out(line);
  return inspection.isWhole || verb === "inspect" ? exitCode.clean : exitCode.dataRefused;
}

function notAFileText(path: string, disk: Disk): string {
  const below =
    disk.stat(join(path, "snapshots"))?.isDirectory === true ? join(path, "snapshots") : path;
  const files = disk.list(below).filter((name) => name.endsWith(".snap"));
  const [newest] = files.slice(-1);
  const hint = newest === undefined ? "" : `. Use one of its files, such as ${join(below, newest)}`;
  return `${path} is a directory${hint}`;
}

function warnIfRunning(dataDirectory: string, { terminal, runningMaster }: InspectDeps): boolean {
  const id = runningMaster(dataDirectory);
  if (id === undefined) return false;
  terminal.err(
    `process ${String(id)} is writing to ${dataDirectory}, so the last entries can look incomplete`,
  );
  return true;
}

const segmentColumns = [
  "SEGMENT",
  right("SIZE (BYTES)"),
  right("WRITTEN (BYTES)"),
  right("BATCHES"),
  right("LOG INDEXES"),
  right("TERMS"),
  right("PROBLEMS"),
];

function renderWal(wal: WalInspection): string[] {
  const rows = wal.segments.map((segment) => [
    basename(segment.file),
    String(segment.bytes),
    String(segment.writtenBytes),
    String(segment.batches.length),
    rangeOf(segment, "LogIndex"),
    rangeOf(segment, "Term"),
    String(segment.problems.length),
  ]);
  const torn = wal.tornCopies.map((name) => `  ${name}`);
  return [
    `log ${wal.directory}`,
    ...walFacts(wal),
    "",
    ...renderTable(segmentColumns, rows),
    ...(torn.length === 0 ? [] : ["", "Copies of removed incomplete batches:", ...torn]),
    ...findingLines(wal.findings),
  ];
}

function renderSnapshot(snapshot: SnapshotInspection): string[] {
  const { header } = snapshot;
  const meta = header === undefined ? undefined : readMeta(header.meta);
  const isDamaged = snapshot.findings.some(({ fact }) => fact === "snapshotDamaged");
  const facts: (readonly [string, string | undefined])[] = [
    ["cluster", header?.clusterUuid],
    ["log index", header === undefined ? undefined : String(header.logIndex)],
    ["term", header === undefined ? undefined : String(header.term)],
    ["state version", textOf(meta?.["version"])],
    ["state hash", textOf(meta?.["hash"])],
    ["file bytes", String(snapshot.bytes)],
    ["body", `${counted(snapshot.chunkCount, "chunk")}, ${counted(snapshot.bodyBytes, "byte")}`],
    ["items", String(snapshot.itemCount)],
    ["checksums", isDamaged ? "damaged" : "intact"],
  ];
  return [
    `snapshot ${snapshot.file}`,
    ...facts.flatMap(([name, text]) => (text === undefined ? [] : [fact(name, text)])),
    ...findingLines(snapshot.findings),
  ];
}

function readMeta(bytes: Uint8Array): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(new TextDecoder().decode(bytes));
    return typeof value === "object" && value !== null ? { ...value } : undefined;
  } catch {
    return undefined;
  }
}

const decisions: Readonly<Record<WalVerdict["decision"], string>> = {
  open: "intact",
  torn: "intact, except for an incomplete last batch that was never acknowledged. The master removes it",
  suspect: "damaged or missing at its end. Acknowledged entries may be lost",
  refuse: "damaged. The master will not start",
};

function walFacts(wal: WalVerdict): string[] {
  const { floorLogIndex: floor, lastLogIndex: last, hardState, marker } = wal;
  const entries = last > floor ? `${String(floor + 1)} to ${String(last)}` : "none";
  const vote = hardState.vote === 0 ? "no member" : `member ${String(hardState.vote)}`;
  return [
    fact("verdict", decisions[wal.decision]),
    fact("segments", `${String(wal.segmentCount)}, ${counted(wal.readBytes, "byte")}`),
    fact("log indexes", entries),
    fact("last term", String(wal.lastTerm)),
    fact("hard state", `term ${String(hardState.term)}, voted for ${vote}`),
    fact("committed", `at least ${String(hardState.commit)}`),
    ...(marker.logIndex === 0
      ? []
      : [
          fact(
            "snapshot",
            `installed at log index ${String(marker.logIndex)}, term ${String(marker.term)}`,
          ),
        ]),
  ];
}

function findingLines(findings: readonly Finding[]): string[] {
  if (findings.length === 0) return [];
  const lines = findings.flatMap((finding) => [
    `  ${finding.file} at byte ${String(finding.offset)} (${finding.fact})`,
    `    expected ${finding.expected}, found ${finding.actual}${unreadableText(finding)}`,
  ]);
  return ["", `${counted(findings.length, "problem")}:`, ...lines];
}

function unreadableText({ firstLogIndex: first, lastLogIndex: last }: Finding): string {
  if (first === undefined) return "";
  if (last === undefined) return `; log indexes from ${String(first)} on are unreadable`;
  if (first === last) return `; log index ${String(first)} is unreadable`;
  return `; log indexes ${String(first)} to ${String(last)} are unreadable`;
}

function rangeOf({ batches }: InspectedSegment, what: "LogIndex" | "Term"): string {
  const ranges = batches.flatMap(({ entries }) => (entries === undefined ? [] : [entries]));
  if (ranges.length === 0) return "-";
  const low = ranges.reduce((min, one) => Math.min(min, one[`first${what}`]), Infinity);
  const high = ranges.reduce((max, one) => Math.max(max, one[`last${what}`]), 0);
  return low === high ? String(low) : `${String(low)} to ${String(high)}`;
}

function fact(name: string, text: string): string {
  return `  ${name.padEnd(14)} ${text}`;
}

function textOf(value: unknown): string | undefined {
  return typeof value === "string" || typeof value === "number" ? String(value) : undefined;
}
