/**
 * Replaces the identity of a member whose data cannot be trusted. All data of the old identity is
 * moved below `set-aside/`, and nothing is deleted. This module also manages the file `suspect`,
 * which marks the data as not trusted, and prepares a revival (the restart of a cluster from the
 * data of one member).
 *
 * First, a plan with the new identity is written to the file `rebirth`. Until the plan is durable,
 * the directory belongs to the old identity, and from then on to the new one. Each start completes
 * an existing plan before it reads anything else, so exactly one of the two identities exists after
 * a crash.
 */
import { join } from "node:path";

import { assert, assertDefined } from "../../common/base/assert.js";
import { counted } from "../../common/base/counted.js";
import { exitCode, FatalError, replaceMemberAdvice } from "../../common/base/errors.js";
import type { Introduction } from "../../common/base/members.js";
import { type Disk, systemCode } from "./disk.js";
import {
  type DataPaths,
  dataPaths,
  type StoredBootstrapRecord,
  type Identity,
  isIdentity,
  isSetAsideName,
  readBootstrapRecord,
  readIdentity,
  writeIdentity,
  recordedAddresses,
} from "./data-directory.js";
import { isNewerMaster } from "./incarnation.js";
import { setAsideCountMax } from "./limits.js";
import {
  isRecord,
  readSmallFile,
  type SmallFileKind,
  writeSmallFile,
  invalidContent,
} from "./small-file.js";

/** Reason for a new identity: the member restarts a cluster from its own data. */
export const revivalReason = "revival";

/** Reason for a new identity: the member restarts a cluster from a backup. */
export const restoreReason = "restore";

/** Reason for a new identity: the member leaves an empty cluster that it founded alone. */
const foundedAloneReason = "founded-alone";

/**
 * Names the unfinished copy of a takeover. It is no sign of a faulty machine, so it has no limit.
 */
export const takeoverCopyReason = "unfinished-takeover";

export interface IdentityReplacementPlan {
  /** Part of the name of the directory below `set-aside/`. */
  readonly reason: SuspicionReason | typeof revivalReason | typeof foundedAloneReason;
  /** In milliseconds since the Unix epoch. Also part of the name of that directory. */
  readonly nowMs: number;
  readonly identity: Identity;
}

interface StoredPlan {
  readonly name: string;
  readonly identity: Identity;
}

const rejoinPlanKind: SmallFileKind = {
  name: "rebirth",
  version: 1,
  remedy: `nothing was changed: ${replaceMemberAdvice}`,
};

/**
 * Gives the member the identity in `plan`, and returns the path to which its old data was moved.
 *
 * @throws FatalError with exit status 79 if there are too many previous identities; 75 if the disk
 * fails. If the plan was already written, the next start completes the replacement.
 */
export function replaceIdentity(
  disk: Disk,
  directory: string,
  plan: IdentityReplacementPlan,
): string {
  const paths = dataPaths(directory);
  assert(disk.stat(paths.rejoinPlan) === undefined, "no identity replacement is pending");
  const old = assertDefined(readIdentity(disk, directory), "an old identity exists");
  assert(old.memberId !== plan.identity.memberId, "a new identity has another ID");
  assert(
    plan.identity.replaces !== undefined || plan.reason === foundedAloneReason,
    "the new identity replaces a member, unless the old one was the only member",
  );
  const name = chooseName(disk, paths, plan);
  const identity = { ...plan.identity, ...(plan.reason === revivalReason && { revives: name }) };
  writeSmallFile(disk, paths.rejoinPlan, rejoinPlanKind, { name, identity });
  finishIdentityReplacement(disk, directory);
  return join(paths.setAside, name);
}

/**
 * Carries out the identity replacement that the file `rebirth` describes, if that file exists. Call
 * this before anything else in the directory is read.
 *
 * @throws FatalError with exit status 79 if the plan is damaged; 75 if a file cannot be moved.
 */
export function finishIdentityReplacement(disk: Disk, directory: string): void {
  const paths = dataPaths(directory);
  const plan = readPlan(disk, paths);
  if (plan === undefined) return;
  moveAside(disk, paths, plan.name, partsOf(paths));
  const { memberId } = plan.identity;
  if (disk.stat(paths.identity) === undefined) writeIdentity(disk, directory, plan.identity);
  assert(readIdentity(disk, directory)?.memberId === memberId, "the new identity is in place");
  disk.unlink(paths.rejoinPlan);
  disk.syncDirectory(directory);
}

/** Paths that belong to one identity, which excludes the lock of the data directory. */
function partsOf(paths: DataPaths): readonly string[] {
  const { identity, formation, boots, suspect, wal, snapshots, state } = paths;
  const parts = [wal, snapshots, state, formation, boots, suspect, identity];
  assert(new Set(parts).size === parts.length, "each part is moved once");
  return parts;
}

/** Moves `parts` durably into the directory `name` below `set-aside/`. */
export function moveAside(
  disk: Disk,
  paths: DataPaths,
  name: string,
  parts: readonly string[],
): void {
  const target = join(paths.setAside, name);
  disk.makeDirectory(target);
  disk.syncDirectory(paths.directory);
  disk.syncDirectory(paths.setAside);
  for (const path of parts) moveInto(disk, path, target);
  disk.syncDirectory(target);
  disk.syncDirectory(paths.directory);
}

/**
 * Moves `path` into the directory `target`, unless it was already moved before a crash. If the name
 * exists in both places, `path` stays, because it already belongs to the new identity.
 */
function moveInto(disk: Disk, path: string, target: string): void {
  const name = path.slice(path.lastIndexOf("/") + 1);
  const to = join(target, name);
  if (disk.stat(path) === undefined || disk.stat(to) !== undefined) return;
  try {
    disk.rename(path, to);
  } catch (error) {
    const code = systemCode(error);
    if (code === "") throw error;
    const text = `${path} cannot be set aside as ${to} (${code}): if it is a mount point, move its content there manually, then restart`;
    throw new FatalError(exitCode.temporary, text, { file: path }, error);
  }
}

function chooseName(disk: Disk, paths: DataPaths, plan: IdentityReplacementPlan): string {
  const taken = namesIn(disk, paths).filter((name) => !name.includes(takeoverCopyReason));
  if (taken.length >= setAsideCountMax) {
    const text = `this member's data was set aside ${counted(taken.length, "time")} already, and must be set aside again (${plan.reason}): check the disk and memory of this machine, remove old data that you do not need from ${paths.setAside}, then restart`;
    throw new FatalError(exitCode.dataRefused, text, { directory: paths.setAside });
  }
  return unusedName(disk, paths, plan);
}

export function unusedName(
  disk: Disk,
  paths: DataPaths,
  { reason, nowMs }: { readonly reason: string; readonly nowMs: number },
): string {
  const taken = namesIn(disk, paths);
  const base = `${fileNameTime(nowMs)}-${reason}`;
  let name = base;
  for (let next = 2; taken.includes(name); next += 1) name = `${base}-${String(next)}`;
  return name;
}

/** Formats a time as `2025-01-31T12-00-00Z`. */
export function fileNameTime(wallMs: number): string {
  return new Date(wallMs).toISOString().replace(/\..*$/, "Z").replaceAll(":", "-");
}

function namesIn(disk: Disk, { setAside }: DataPaths): readonly string[] {
  return disk.stat(setAside) === undefined ? [] : disk.list(setAside);
}

function readPlan(disk: Disk, paths: DataPaths): StoredPlan | undefined {
  const value = readSmallFile(disk, paths.rejoinPlan, rejoinPlanKind);
  if (value === undefined) return undefined;
  if (!isRecord(value) || !isIdentity(value["identity"])) {
    throw invalidContent(paths.rejoinPlan, rejoinPlanKind);
  }
  const { name, identity } = value;
  if (typeof name !== "string" || !isSetAsideName(name)) {
    throw invalidContent(paths.rejoinPlan, rejoinPlanKind, "its target directory name is invalid");
  }
  return { name, identity };
}

/**
 * Reasons not to trust the data of a member. They are parts of file names and of messages between
 * members.
 */
const suspicionReasons = [
  /** The log ends with bytes that a power cut cannot explain. */
  "suspect-tail",
  /** A peer knows of a later start or position of this directory, so it is an older copy. */
  "boot-regress",
  /** The leader has an acknowledgement of entries that the log does not contain. */
  "entries-lost",
  /** The leader lacks an entry that is committed in this log. */
  "log-diverged",
  /** The cluster was revived or restored from other data. */
  "superseded",
  /** After the same entries, the state of most voters differs from that of this member. */
  "state-diverged",
  /** The file with the number of starts cannot be read. */
  "boots-damaged",
  /** The file `suspect` cannot be read. */
  "mark-damaged",
] as const;
type SuspicionReason = (typeof suspicionReasons)[number];

/**
 * Content of the file `suspect`. It makes the next start distrust the data before the member
 * contacts its peers.
 */
export interface Suspicion {
  readonly reason: SuspicionReason;
  readonly detail: string;
  /** Set for the reason `superseded`. */
  readonly newer?: Introduction;
}

const suspectKind: SmallFileKind = {
  name: "suspicion",
  version: 1,
  remedy: "this member's data is not trusted as long as the file exists",
};

/** Does not overwrite an existing file, so that the first reason is preserved. */
export function writeSuspicion(disk: Disk, directory: string, suspicion: Suspicion): void {
  const path = dataPaths(directory).suspect;
  if (disk.stat(path) !== undefined) return;
  writeSmallFile(disk, path, suspectKind, suspicion);
  assert(readSuspicion(disk, directory)?.reason === suspicion.reason, "the marker was written");
}

export function readSuspicion(disk: Disk, directory: string): Suspicion | undefined {
  const path = dataPaths(directory).suspect;
  try {
    const value = readSmallFile(disk, path, suspectKind);
    if (value === undefined) return undefined;
    if (isSuspicion(value)) return value;
    return { reason: "mark-damaged", detail: `${path} has invalid content` };
  } catch (thrown) {
    if (!(thrown instanceof FatalError)) throw thrown;
    assert(thrown.message.includes(path), "the error names the file");
    return { reason: "mark-damaged", detail: thrown.message };
  }
}

function isSuspicion(value: unknown): value is Suspicion {
  if (!isRecord(value) || typeof value["detail"] !== "string") return false;
  if (value["newer"] !== undefined && !isNewerMaster(value["newer"])) return false;
  return suspicionReasons.some((reason) => reason === value["reason"]);
}

export interface OfflineMemberData {
  readonly identity: Identity;
  readonly bootstrapRecord: StoredBootstrapRecord;
}

/**
 * Reads a data directory that no process uses.
 *
 * @throws FatalError with exit status 79 if the directory does not contain a member of a cluster,
 * or if an earlier revival (`Identity.revives`) is not finished.
 */
export function readOfflineMemberData(disk: Disk, directory: string): OfflineMemberData {
  const identity = readIdentity(disk, directory);
  const bootstrapRecord = identity === undefined ? undefined : readBootstrapRecord(disk, directory);
  if (identity === undefined || bootstrapRecord === undefined || identity.revives !== undefined) {
    const text = `${directory} contains no data from which a cluster can be revived`;
    throw new FatalError(exitCode.dataRefused, text, { directory });
  }
  return { identity, bootstrapRecord };
}

/**
 * Prepares the restart of a cluster from the data of one member, after most voters have lost
 * theirs. The data is moved to `set-aside/`, and the next start uses it under the new ID. The
 * operator must check whether another member has newer data.
 *
 * Returns the new path of the data.
 */
export function planRevival(
  disk: Disk,
  directory: string,
  from: OfflineMemberData &
    Pick<Identity, "lostNodeIds"> & { readonly newMemberId: number; readonly nowMs: number },
): string {
  const { identity, bootstrapRecord, newMemberId, nowMs } = from;
  const { clusterUuid } = bootstrapRecord;
  const addresses = recordedAddresses(bootstrapRecord);
  assert(newMemberId !== identity.memberId, "the restarted member has another ID");
  const { memberId, nodeId } = identity;
  const replaces = { memberId, reason: revivalReason, clusterUuid, addresses };
  const { lostNodeIds } = from;
  const newIdentity = { memberId: newMemberId, nodeId, createdMs: nowMs, replaces, lostNodeIds };
  return replaceIdentity(disk, directory, { reason: revivalReason, nowMs, identity: newIdentity });
}
