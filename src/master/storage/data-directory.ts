/**
 * The layout of a Raft member's data directory, and two files that the member reads at startup. The
 * identity file names the member, and is created when the empty directory is formatted. The
 * formation file names the cluster and its founding members, and is created when the member founds
 * or joins the cluster.
 *
 * A directory with the data of a member but no identity is rejected, and so is the directory of a
 * Go master (the earlier implementation in Go). set-aside.ts replaces the identity of a member.
 */
import { dirname, join, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { assert, assertDefined } from "../../common/base/assert.js";
import { FatalError, exitCode, replaceMemberAdvice } from "../../common/base/errors.js";
import { sortedStrings } from "../../common/base/sorted.js";
import type { PeerAddress } from "../../common/base/members.js";
import { type Disk, systemCode, writeFailure } from "./disk.js";
import { type Incarnation, isIncarnation } from "./incarnation.js";
import {
  isRecord,
  readSmallFile,
  replaceSmallFile,
  type SmallFileKind,
  writeSmallFile,
  invalidContent,
} from "./small-file.js";
import { parseSegmentName } from "./wal/segment.js";

export interface Identity {
  /** A random positive safe integer. It is never reused. */
  readonly memberId: number;
  /** Name of this member at the time of formatting. */
  readonly nodeId: string;
  /** In milliseconds since the Unix epoch. Only for display. */
  readonly createdMs: number;
  readonly replaces?: PreviousIdentity | undefined;
  /**
   * During a revival (the restart of a cluster from the data of one member), the name of the
   * directory below `set-aside/` that contains this data. Until the revival is done, everything
   * else in the data directory is ignored.
   */
  readonly revives?: string | undefined;
  /** During a revival, the data nodes that the operator has declared lost. */
  readonly lostNodeIds?: readonly string[] | undefined;
  /**
   * Addresses of other masters, set if this member has left its empty cluster of one to form a
   * cluster with them. The member contacts these addresses while no peers are configured.
   */
  readonly founders?: readonly string[] | undefined;
  /**
   * True while this member takes over a cluster from the Kubernetes API. Until the
   * formation is written, the other files are an incomplete copy, and are ignored.
   */
  readonly arrives?: boolean | undefined;
}

export interface PreviousIdentity {
  readonly memberId: number;
  /** Reason for the replacement, such as a `SuspicionReason` from set-aside.ts. */
  readonly reason: string;
  readonly clusterUuid: string;
  /** Addresses of the members of that cluster. At least one. */
  readonly addresses: readonly string[];
}

export interface StoredBootstrapRecord {
  readonly clusterUuid: string;
  /** Members at the start of the cluster. Later changes are in the log. */
  readonly members: readonly PeerAddress[];
  /**
   * Last known addresses of the members, to find them without the log (default: those in
   * `members`).
   */
  readonly hints?: readonly string[] | undefined;
  /** True once this member has created its log, and absent if that is not known. */
  readonly logCreated?: boolean | undefined;
  /** Newest feature version (state/versions.ts) that all founding members support (default: 1). */
  readonly featureVersion?: number | undefined;
  /** Absent if the cluster was never revived or restored. */
  readonly incarnation?: Incarnation | undefined;
  /** Term of the cluster when this member was added. Absent for a founder. */
  readonly joinTerm?: number | undefined;
}

export interface DataPaths {
  readonly directory: string;
  readonly identity: string;
  readonly formation: string;
  /** File that counts how often this member and each of its peers have started. */
  readonly boots: string;
  /** File that exists while the data of this member is not trusted. */
  readonly suspect: string;
  /** File with the new identity, which exists while the old one is being replaced. */
  readonly rejoinPlan: string;
  /** Data of previous identities. */
  readonly setAside: string;
  readonly lock: string;
  readonly wal: string;
  readonly snapshots: string;
  readonly state: string;
}

const remedy = `nothing was changed: ${replaceMemberAdvice}`;
const identityKind: SmallFileKind = { name: "identity", version: 1, remedy };
const bootstrapRecordKind: SmallFileKind = { name: "formation", version: 1, remedy };

export function dataPaths(directory: string): DataPaths {
  // Computes "directory/" by joining a dummy name, so that this frequently called function needs
  // only one `join`. For ".", the prefix is empty.
  const prefix = join(directory, "_").slice(0, -1);
  return {
    directory,
    identity: `${prefix}identity`,
    formation: `${prefix}formation`,
    boots: `${prefix}boots`,
    suspect: `${prefix}suspect`,
    rejoinPlan: `${prefix}rebirth`,
    setAside: `${prefix}set-aside`,
    lock: `${prefix}lock`,
    wal: `${prefix}wal`,
    snapshots: `${prefix}snapshots`,
    state: `${prefix}state`,
  };
}

/**
 * Creates the directory with mode 0700 if it is missing.
 *
 * @throws FatalError (configuration) if it cannot be created or written, or is not a directory;
 * (temporary) if the disk has failed.
 */
export function prepareDataDirectory(disk: Disk, directory: string): void {
  if (resolve(directory) === "/") {
    const text = "the data directory cannot be the file system root: use a subdirectory";
    throw new FatalError(exitCode.config, text, { directory });
  }
  try {
    disk.makeDirectory(directory);
    disk.syncDirectory(dirname(directory));
    disk.list(directory);
    // Created here, because LevelDB would not report why it cannot create this directory.
    disk.makeDirectory(dataPaths(directory).lock);
  } catch (error) {
    const code = systemCode(error);
    if (["EIO", "ENOSPC", "EDQUOT"].includes(code)) {
      throw writeFailure("data directory", directory, error);
    }
    const isFile = code === "EEXIST" || code === "ENOTDIR";
    const remedy = isFile
      ? "this path or one of its parents is a file; choose another path"
      : "use a directory that is writable by the user of this process";
    const text = `data directory ${directory} cannot be used (${code}): ${remedy}`;
    throw new FatalError(exitCode.config, text, { directory }, error);
  }
  assert(disk.stat(directory)?.isDirectory === true, "the data directory is a directory");
}

/**
 * Returns undefined if the directory was never formatted.
 *
 * @throws FatalError (data refused) if the identity is damaged, or missing next to the data of a
 * member or of a Go master.
 */
export function readIdentity(disk: Disk, directory: string): Identity | undefined {
  const paths = dataPaths(directory);
  const value = readSmallFile(disk, paths.identity, identityKind);
  if (value === undefined) {
    refuseOrphanedData(disk, paths);
    refuseGoMaster(disk, paths);
    return undefined;
  }
  if (!isIdentity(value)) throw invalidContent(paths.identity, identityKind);
  return value;
}

export function writeIdentity(disk: Disk, directory: string, identity: Identity): void {
  assert(isIdentity(identity), "an identity has a positive member id and a node id");
  const paths = dataPaths(directory);
  assert(disk.stat(paths.identity) === undefined, "a data directory is formatted once");
  writeSmallFile(disk, paths.identity, identityKind, identity);
  const written = assertDefined(readIdentity(disk, directory), "the identity is readable");
  assert(written.memberId === identity.memberId, "the stored identity equals the written one");
}

/**
 * Clears `Identity.revives`, once the data of the previous identity has been restored or is not
 * needed. Also changes the name of the member to `nodeId`.
 */
export function forgetRevival(disk: Disk, directory: string, nodeId: string): void {
  const { revives, ...identity } = assertDefined(readIdentity(disk, directory), "identity exists");
  assert(revives !== undefined, "a revival is in progress");
  const next = { ...identity, nodeId, lostNodeIds: undefined };
  writeSmallFile(disk, dataPaths(directory).identity, identityKind, next);
  assert(readIdentity(disk, directory)?.revives === undefined, "the revival marker was cleared");
}

/** Sets or clears `Identity.arrives`. */
export function markTakeover(disk: Disk, directory: string, isRunning: boolean): void {
  const { arrives = false, ...identity } = assertDefined(
    readIdentity(disk, directory),
    "identity exists",
  );
  if (arrives === isRunning) return;
  const marked = { ...identity, ...(isRunning && { arrives: true }) };
  writeSmallFile(disk, dataPaths(directory).identity, identityKind, marked);
  assert((readIdentity(disk, directory)?.arrives ?? false) === isRunning, "the mark was written");
}

export function isFormed(disk: Disk, directory: string): boolean {
  return disk.stat(dataPaths(directory).formation) !== undefined;
}

/**
 * Returns undefined if this member was never in a cluster.
 *
 * @throws FatalError (data refused) if the bootstrap record is damaged, or missing next to the data
 * of a member.
 */
export function readBootstrapRecord(
  disk: Disk,
  directory: string,
): StoredBootstrapRecord | undefined {
  const paths = dataPaths(directory);
  const value = readSmallFile(disk, paths.formation, bootstrapRecordKind);
  if (value === undefined) {
    const found = findMemberDataPath(disk, paths);
    if (found === undefined) return undefined;
    const text = `formation file ${paths.formation} is missing although ${found} exists; ${remedy}`;
    throw new FatalError(exitCode.dataRefused, text, { file: paths.formation });
  }
  if (!isBootstrapRecord(value)) throw invalidContent(paths.formation, bootstrapRecordKind);
  return value;
}

function existingBootstrapRecord(disk: Disk, directory: string): StoredBootstrapRecord {
  return assertDefined(readBootstrapRecord(disk, directory), "a formation file exists");
}

/** The bootstrap record must be durable before the member takes part in the cluster. */
export function writeBootstrapRecord(
  disk: Disk,
  directory: string,
  bootstrapRecord: StoredBootstrapRecord,
): void {
  assert(
    isBootstrapRecord(bootstrapRecord),
    "a formation names its cluster and at least one member",
  );
  const paths = dataPaths(directory);
  assert(disk.stat(paths.formation) === undefined, "a formation is recorded once");
  writeSmallFile(disk, paths.formation, bootstrapRecordKind, bootstrapRecord);
  const written = existingBootstrapRecord(disk, directory);
  assert(
    written.clusterUuid === bootstrapRecord.clusterUuid,
    "the stored formation is the written one",
  );
}

/** Replaces the incarnation that an interrupted revival has recorded, and that never ran. */
export function replaceIncarnation(disk: Disk, directory: string, incarnation: Incarnation): void {
  assert(readIdentity(disk, directory)?.revives !== undefined, "a revival is in progress");
  const bootstrapRecord = existingBootstrapRecord(disk, directory);
  const { formation: path } = dataPaths(directory);
  writeSmallFile(disk, path, bootstrapRecordKind, { ...bootstrapRecord, incarnation });
}

export function recordedAddresses({ hints, members }: StoredBootstrapRecord): readonly string[] {
  return hints ?? members.map(({ address }) => address);
}

/**
 * Records the current addresses of the members, so that this member can find them even if its log
 * is damaged. Calls must not overlap.
 */
export async function noteAddresses(
  disk: Disk,
  directory: string,
  addresses: readonly string[],
): Promise<void> {
  assert(isStringList(addresses) && addresses.length > 0, "a cluster has at least one address");
  const bootstrapRecord = existingBootstrapRecord(disk, directory);
  const known = recordedAddresses(bootstrapRecord);
  if (isDeepStrictEqual(sortedStrings(known), sortedStrings(addresses))) return;
  const { formation: path } = dataPaths(directory);
  await replaceSmallFile(disk, path, bootstrapRecordKind, { ...bootstrapRecord, hints: addresses });
}

/**
 * Rejects a directory that has lost its log. Otherwise, this member would rejoin under its old ID,
 * but without its earlier votes and acknowledgements.
 *
 * @throws FatalError (data refused)
 */
export function refuseLostLog(disk: Disk, directory: string): void {
  const paths = dataPaths(directory);
  const { wal, formation } = paths;
  if (readBootstrapRecord(disk, directory)?.logCreated !== true || holdsLog(disk, paths)) return;
  const text =
    `the log in ${wal} is missing or has no segment, although ${formation} records that it ` +
    `existed; ${remedy}`;
  throw new FatalError(exitCode.dataRefused, text, { file: wal });
}

/**
 * Sets `logCreated` in the formation file, so that a later loss of the log is noticed. A crash
 * between the creation of the log and this call is harmless, because the member has not
 * acknowledged anything.
 */
export function markLogCreated(disk: Disk, directory: string): void {
  const paths = dataPaths(directory);
  const bootstrapRecord = existingBootstrapRecord(disk, directory);
  assert(disk.stat(paths.wal) !== undefined, "the directory of the log exists");
  if (bootstrapRecord.logCreated === true) return;
  writeSmallFile(disk, paths.formation, bootstrapRecordKind, {
    ...bootstrapRecord,
    logCreated: true,
  });
  assert(readBootstrapRecord(disk, directory)?.logCreated === true, "the marker was written");
}

/**
 * True if the directory contains a Raft cluster: of this member, of a previous identity, or of a Go
 * master.
 */
export function holdsCluster(disk: Disk, directory: string): boolean {
  const paths = dataPaths(directory);
  const { formation, suspect, rejoinPlan, setAside } = paths;
  const marks = [formation, suspect, rejoinPlan, setAside];
  const goPaths = goMasterLogs.map((name) => join(directory, name));
  if ([...marks, ...goPaths].some((path) => disk.stat(path) !== undefined)) return true;
  return findMemberDataPath(disk, paths) !== undefined;
}

function findMemberDataPath(disk: Disk, paths: DataPaths): string | undefined {
  if (holdsLog(disk, paths)) return paths.wal;
  return [paths.snapshots, paths.state].find((path) => disk.stat(path) !== undefined);
}

/**
 * True if the log directory contains a segment (log file). The directory alone is not enough,
 * because it can be an empty mount point.
 */
function holdsLog(disk: Disk, { wal }: DataPaths): boolean {
  if (disk.stat(wal) === undefined) return false;
  return disk.list(wal).some((name) => parseSegmentName(name) !== undefined);
}

function refuseOrphanedData(disk: Disk, paths: DataPaths): void {
  assert(disk.stat(paths.identity) === undefined, "the identity is missing");
  const isFormed = disk.stat(paths.formation) !== undefined;
  const found = isFormed ? paths.formation : findMemberDataPath(disk, paths);
  if (found === undefined) return;
  const text = `identity file ${paths.identity} is missing although ${found} exists; ${remedy}`;
  throw new FatalError(exitCode.dataRefused, text, { file: paths.identity });
}

/**
 * Possible paths of a Go master's log, relative to the data directory. The second one is for its
 * container image, which sets `data_dir` to the subdirectory `raft`.
 */
const goMasterLogs = ["raft/raft-log.db", "raft/raft/raft-log.db"];

/**
 * A new member next to the data of a Go master would start an empty cluster. The health of that
 * cluster would be green, although the member would know none of the shards on the data nodes.
 */
function refuseGoMaster(disk: Disk, { directory, identity }: DataPaths): void {
  assert(
    disk.stat(identity) === undefined,
    "only a directory without an identity is checked for a Go master",
  );
  for (const name of goMasterLogs) {
    const file = join(directory, name);
    if (disk.stat(file) === undefined) continue;
    const text =
      `${file} is the log of a Go quidditch-master, whose cluster state is not imported: a new ` +
      "cluster here would know none of its indices. Nothing was changed: give this member " +
      `another data_dir, or move ${join(directory, "raft")} out of this one. The data nodes' shards ` +
      "are then listed as dangling; see docs/go-master.md";
    throw new FatalError(exitCode.dataRefused, text, { file });
  }
}

function isMemberId(value: unknown): boolean {
  return Number.isSafeInteger(value) && typeof value === "number" && value > 0;
}

export function isIdentity(value: unknown): value is Identity {
  if (!isRecord(value)) return false;
  if (!isMemberId(value["memberId"]) || !Number.isSafeInteger(value["createdMs"])) return false;
  if (value["replaces"] !== undefined && !isPreviousIdentity(value["replaces"])) return false;
  const { revives, founders, arrives, lostNodeIds } = value;
  if (arrives !== undefined && typeof arrives !== "boolean") return false;
  if (![founders, lostNodeIds].every((list) => list === undefined || isStringList(list)))
    return false;
  if (revives !== undefined && !(typeof revives === "string" && isSetAsideName(revives)))
    return false;
  return typeof value["nodeId"] === "string" && value["nodeId"] !== "";
}

export function isSetAsideName(name: string): boolean {
  return /^[A-Za-z0-9-]+$/.test(name);
}

function isPreviousIdentity(value: unknown): value is PreviousIdentity {
  if (!isRecord(value) || !isMemberId(value["memberId"])) return false;
  const { reason, clusterUuid, addresses } = value;
  if (typeof reason !== "string" || typeof clusterUuid !== "string" || clusterUuid === "")
    return false;
  return isStringList(addresses) && addresses.length > 0;
}

function isStringList(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((text) => typeof text === "string" && text !== "");
}

function isBootstrapRecord(value: unknown): value is StoredBootstrapRecord {
  if (!isRecord(value)) return false;
  const { clusterUuid, members, hints, logCreated, featureVersion } = value;
  if (typeof clusterUuid !== "string" || clusterUuid === "") return false;
  if (hints !== undefined && !isStringList(hints)) return false;
  if (logCreated !== undefined && typeof logCreated !== "boolean") return false;
  const numbers = [featureVersion, value["joinTerm"]];
  if (numbers.some((one) => one !== undefined && !Number.isSafeInteger(one))) return false;
  if (value["incarnation"] !== undefined && !isIncarnation(value["incarnation"])) return false;
  return isFounderList(members);
}

function isFounderList(value: unknown): boolean {
  return Array.isArray(value) && value.length > 0 && value.every(isFoundingMember);
}

function isFoundingMember(value: unknown): value is PeerAddress {
  if (!isRecord(value) || !isMemberId(value["memberId"])) return false;
  return typeof value["nodeId"] === "string" && typeof value["address"] === "string";
}
