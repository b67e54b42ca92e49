/**
 * Implements `backup restore`: writes a backup to the empty data directory of one master. At its
 * next start, that master restarts the cluster from the backup. The command fails if another master
 * may have newer data.
 */
import { basename, dirname, resolve } from "node:path";

import { status, type ServiceError } from "@grpc/grpc-js";

import { exitCode, FatalError, refusedExit } from "../../common/base/errors.js";
import { shellWord } from "../../common/base/text.js";
import type { BackupHead } from "../../master/cluster/backup/backup-reader.js";
import { isInterruptedRestore } from "../../master/storage/interrupted-restore.js";
import { restoreInto, stateOfBackup } from "../../master/cluster/backup/restoration.js";
import { writeError } from "../../master/cluster/backup/backup-file.js";
import type { OutgoingSecurity } from "../../common/net/protocol/security.js";
import type { ListMembersResponse__Output } from "../../common/generated/quidditch/master/ListMembersResponse.js";
import { durationText } from "../../common/config/values.js";
import { dataPaths, readIdentity } from "../../master/storage/data-directory.js";
import { createDisk, type Disk, writeFailure } from "../../master/storage/disk.js";
import type { OpenKeyValue } from "../../common/host/key-value.js";
import type { ProcessLock } from "../../common/host/process-lock.js";
import { isFromMember, reasonOf } from "../connection/call-failures.js";
import { type CommandContext, type RunContext, toJson } from "../context.js";
import type { Connection } from "../connection/connection.js";
import { restoreProbeMs } from "../limits.js";
import { MasterClient } from "../connection/master-client.js";
import { readVerifiedHead } from "./backup-create.js";
import { lockStopped, newMemberId, otherOwner } from "./data-directory.js";
import { span, timeText } from "../output/table.js";
import { openLevel } from "../../common/host/level-key-value.js";
import { localMasterConfig, localSockets } from "../../common/config/process.js";
import { randomUUID } from "node:crypto";
import { withFileErrors } from "./backup.js";
import { holdLines } from "./held-deletions.js";

export interface MasterOutcome {
  readonly endpoint: string;
  readonly response?: Pick<ListMembersResponse__Output, "members">;
  readonly error?: ServiceError;
}

export interface RestoreDeps extends Pick<RunContext, "clock" | "terminal" | "json"> {
  readonly disk: Disk;
  readonly openKeyValue: OpenKeyValue;
  readonly socketName: string;
  /** Configuration of the master on this machine. */
  readonly master: { readonly dataDir: string; readonly nodeId: string };
  readonly askMasters: (
    addresses: readonly string[],
    security: OutgoingSecurity | undefined,
    budgetMs: number,
  ) => Promise<readonly MasterOutcome[]>;
  /** Returns the owner of a data directory, or undefined if this process runs as that user. */
  readonly otherOwner: (dataDirectory: string) => string | undefined;
  /** Returns a new member ID: a random positive safe integer. */
  readonly newId: () => number;
  readonly newClusterUuid: () => string;
}

export interface RestoreOptions {
  readonly path: string;
  /** Default: the data directory in the configuration of the master. */
  readonly directory: string | undefined;
  /** True with `--new-uuid`: creates a separate cluster. */
  readonly isCopy: boolean;
  readonly lostNodeIds?: readonly string[] | undefined;
}

export async function restoreHere(options: RestoreOptions, context: CommandContext): Promise<void> {
  const { clock, terminal, json, connection } = context;
  const deps: RestoreDeps = {
    clock,
    terminal,
    json,
    disk: createDisk(),
    openKeyValue: openLevel,
    socketName: basename(localSockets()[0] ?? ""),
    master: localMasterConfig(),
    askMasters: (addresses, security, budgetMs) => {
      const client = new MasterClient(addresses, clock, security);
      return client.listLocalViews(budgetMs).finally(() => {
        client.close();
      });
    },
    otherOwner,
    newId: newMemberId,
    newClusterUuid: randomUUID,
  };
  await withFileErrors(options.path, () => restoreBackup(options, connection, deps));
}

/**
 * @throws FatalError if a check fails, which changes nothing, or if a write fails, after which the
 *   restored files are removed if possible.
 */
export async function restoreBackup(
  command: RestoreOptions,
  connection: Connection,
  deps: RestoreDeps,
): Promise<void> {
  const { disk, openKeyValue, master, clock, newId, newClusterUuid } = deps;
  const file = resolve(command.path);
  const directory = directoryOf(command.directory ?? master.dataDir);
  requireOwner(directory, argumentsOf(command, connection), deps);
  requireEmpty(directory, deps);
  const head = await readVerifiedHead(file, disk);
  if (!command.isCopy) await requireNoLiveMaster(head, connection, deps);
  const notes = command.isCopy ? [] : holdLines(await stateOfBackup(disk, file));
  const copyUuid = command.isCopy ? newClusterUuid() : undefined;
  const restorer = {
    memberId: newId(),
    nodeId: master.nodeId,
    nowMs: clock.wallMs(),
    copyUuid,
    lostNodeIds: command.lostNodeIds,
  };
  const lock = await createAndLock(disk, directory, openKeyValue);
  try {
    // A master or another restore may have used the directory during the checks.
    requireEmpty(directory, deps);
    await writeFiles(disk, { file, head, directory }, restorer);
  } finally {
    await lock.release();
  }
  report({ file, directory, head, copyUuid }, deps);
  for (const line of notes) deps.terminal[deps.json ? "err" : "out"](line);
}

function createAndLock(
  disk: Disk,
  directory: string,
  openKeyValue: OpenKeyValue,
): Promise<ProcessLock> {
  try {
    disk.makeDirectory(directory);
  } catch (thrown) {
    throw writeError(directory, thrown);
  }
  const hint = ". If another restore uses this directory instead, wait until it finishes";
  return lockStopped(directory, openKeyValue, hint);
}

const writeFiles: typeof restoreInto = async (disk, target, restorer) => {
  const { directory } = target;
  try {
    await removeInterrupted(disk, directory);
    await restoreInto(disk, target, restorer);
  } catch (thrown) {
    await removeIncomplete(disk, directory, restorer.memberId);
    throw writeError(directory, thrown);
  }
};

/** The files are only a part of a backup. As below, the identity is removed last. */
async function removeInterrupted(disk: Disk, directory: string): Promise<void> {
  if (!isInterruptedRestore(disk, directory)) return;
  const { boots, identity, setAside } = dataPaths(directory);
  for (const path of [setAside, boots]) await disk.background.remove(path);
  disk.unlink(identity);
  disk.syncDirectory(directory);
}

/** Removes the identity last, so that a master never starts from a part of the files. */
async function removeIncomplete(disk: Disk, directory: string, memberId: number): Promise<void> {
  const { identity, setAside } = dataPaths(directory);
  try {
    if (disk.stat(identity) === undefined) return;
    if (readIdentity(disk, directory)?.memberId !== memberId) return;
    await disk.background.remove(setAside);
    disk.unlink(identity);
    disk.syncDirectory(directory);
  } catch (thrown) {
    throw writeFailure("the data directory", directory, thrown);
  }
}

function directoryOf(given: string): string {
  if (given !== "") return resolve(given);
  const text =
    "cannot read the configuration of the master: add its data directory to the command, after FILE";
  throw new FatalError(refusedExit, text);
}

function argumentsOf(
  { path, directory, isCopy, lostNodeIds = [] }: RestoreOptions,
  { endpoints, isLocal = false }: Connection,
): string {
  return [
    resolve(path),
    ...(directory === undefined ? [] : [resolve(directory)]),
    ...(isCopy ? ["--new-uuid"] : []),
    ...lostNodeIds.flatMap((nodeId) => ["--lost-node", nodeId]),
    ...(isLocal ? [] : endpoints.flatMap((one) => ["--endpoint", one])),
  ]
    .map(shellWord)
    .join(" ");
}

function requireOwner(directory: string, args: string, { otherOwner }: RestoreDeps): void {
  const owner = otherOwner(directory);
  if (owner === undefined) return;
  const text =
    `${directory} belongs to ${owner}, and the master cannot open files of another user. Nothing was ` +
    `changed. Run: runuser -u ${shellWord(owner)} -- quidditch-admin backup restore ${args}`;
  throw new FatalError(refusedExit, text);
}

/**
 * Files that do not count as data: those of a master that was killed during its first start, and
 * `lost+found`.
 */
function leftoversIn(directory: string, socketName: string): readonly string[] {
  const { lock, identity } = dataPaths(directory);
  return [socketName, basename(lock), `${basename(identity)}.tmp`, "lost+found"];
}

function requireEmpty(directory: string, { disk, socketName }: RestoreDeps): void {
  const stat = disk.stat(directory);
  if (stat?.isDirectory !== true) {
    requireNoFileOnPath(directory, disk);
    return;
  }
  if (isInterruptedRestore(disk, directory)) return;
  const leftovers = leftoversIn(directory, socketName);
  const names = disk.list(directory).filter((name) => !leftovers.includes(name));
  if (names.length === 0) return;
  const text =
    `${directory} is not empty (${names.slice(0, 4).join(", ")}). Nothing was changed. Stop the master ` +
    "on this machine. If it has data of the cluster, do not restore a backup: start it, or run " +
    "'quidditch-admin cluster revive'. Otherwise, move the files to another directory, and repeat " +
    "this command";
  throw new FatalError(refusedExit, text);
}

function requireNoFileOnPath(path: string, disk: Disk): void {
  const stat = disk.stat(path);
  if (stat === undefined) requireNoFileOnPath(dirname(path), disk);
  else if (!stat.isDirectory)
    throw new FatalError(refusedExit, `${path} is a file, not a directory`);
}

/** Fails if a master of the cluster responds, because it can have newer data than the backup. */
async function requireNoLiveMaster(
  { clusterUuid, masters }: BackupHead,
  { endpoints, isLocal = false, security, timeoutMs = restoreProbeMs }: Connection,
  { askMasters }: RestoreDeps,
): Promise<void> {
  const userEndpoints = isLocal ? [] : endpoints;
  const addresses = [...new Set([...masters.map((one) => one.grpcAddress), ...userEndpoints])];
  for (const { endpoint, response, error } of await askMasters(addresses, security, timeoutMs)) {
    if (
      [response?.members?.cluster_uuid, response?.members?.log_cluster_uuid].includes(clusterUuid)
    ) {
      const text =
        `a master of this cluster answers at ${endpoint}, and can have newer data than the backup. ` +
        "Nothing was changed. To continue without its data, stop it permanently";
      throw new FatalError(refusedExit, text);
    }
    if (error?.code === status.DEADLINE_EXCEEDED && timeoutMs < restoreProbeMs) {
      const text =
        `${endpoint} did not respond within ${span(timeoutMs)}. This is too short to know that no ` +
        `master runs there. Nothing was changed. Use --timeout ${durationText(restoreProbeMs)} or more`;
      throw new FatalError(exitCode.temporary, text);
    }
    if (error === undefined || isAbsent(error)) continue;
    const text =
      `cannot check if ${endpoint} belongs to this cluster: ${reasonOf(error, timeoutMs)}. Nothing ` +
      "was changed. Stop it, or log in with --ca and --cert and --key, or with --token-file";
    throw new FatalError(refusedExit, text);
  }
}

/**
 * True if the address is unreachable or does not respond in time, or if the master there belongs to
 * no cluster.
 */
function isAbsent(error: ServiceError): boolean {
  if (isFromMember(error)) return error.code === status.FAILED_PRECONDITION;
  const noConnection = /ECONNREFUSED|EHOSTUNREACH|ENETUNREACH|ENOTFOUND|EAI_AGAIN|resolution/;
  return error.code === status.DEADLINE_EXCEEDED || noConnection.test(error.details);
}

function report(
  done: {
    readonly file: string;
    readonly directory: string;
    readonly head: BackupHead;
    readonly copyUuid: string | undefined;
  },
  { terminal, json }: RestoreDeps,
): void {
  const { file, directory, head, copyUuid } = done;
  const { version, takenAtMs } = head;
  const clusterUuid = copyUuid ?? head.clusterUuid;
  if (json) {
    const takenAt = new Date(takenAtMs).toISOString();
    terminal.out(
      toJson({ file, directory, clusterUuid, version, takenAt, isCopy: copyUuid !== undefined }),
    );
    return;
  }
  terminal.out(`restored version ${String(version)} of ${timeText(takenAtMs)} to ${directory}`);
  const next =
    copyUuid === undefined
      ? "Start the master on this machine. Then start the others with empty data directories: they " +
        "join automatically. Do not restore the backup on them."
      : `This is a separate cluster, ${copyUuid}, without data nodes. Start its master with empty peers.`;
  terminal.out(next);
}
