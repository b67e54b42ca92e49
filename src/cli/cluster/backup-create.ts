/**
 * Writes the file for `backup create`. The file gets its final name only after it was written and
 * verified. Only then are older backups deleted.
 */
import { basename, dirname, join, resolve } from "node:path";

import { assertDefined } from "../../common/base/assert.js";
import { counted } from "../../common/base/counted.js";
import { exitCode, FatalError, hasErrorCode, refusedExit } from "../../common/base/errors.js";
import {
  BackupFile,
  backupName,
  unusedBackupPath,
  removeOldBackups,
  type WritingProcess,
} from "../../master/cluster/backup/backup-file.js";
import { type BackupHead, openBackup } from "../../master/cluster/backup/backup-reader.js";
import type { Disk } from "../../master/storage/disk.js";
import type { BackupSummary__Output } from "../../common/generated/quidditch/master/BackupSummary.js";
import type { ReadBackupResponse__Output } from "../../common/generated/quidditch/master/ReadBackupResponse.js";
import { type RunContext, toJson } from "../context.js";
import { sizeText } from "../output/table.js";

export interface CreateOptions {
  /** A new file, or a directory. */
  readonly path: string;
  /** Number of backups to keep in the directory, or undefined for all. */
  readonly keepCount: number | undefined;
}

export interface BackupDeps {
  readonly disk: Disk;
  readonly self: WritingProcess;
  readonly atExit: (cleanUp: () => void) => void;
  readonly showProgress?: ((text: string) => void) | undefined;
}

/** If `name` is undefined, the file is named after the cluster, time and version of the backup. */
interface Destination {
  readonly folder: string;
  readonly name: string | undefined;
}

/**
 * Returns the version of the state in the backup.
 *
 * @throws FatalError if the backup cannot be received or written. No file remains then.
 */
export async function createBackup(
  { path, keepCount }: CreateOptions,
  pieces: () => AsyncIterable<ReadBackupResponse__Output>,
  context: RunContext,
  deps: BackupDeps,
): Promise<number> {
  const { disk, self, atExit } = deps;
  const destination = destinationOf(path, keepCount, disk);
  const file = BackupFile.begin(disk, destination.folder, self);
  const discard = (): void => {
    file.discard();
  };
  atExit(discard);
  try {
    const summary = await receive(pieces(), file, context, deps);
    await file.complete();
    await verifyWritten(file, disk);
    const target =
      destination.name === undefined
        ? unusedBackupPath(disk, destination.folder, backupName(namePartsOf(summary)))
        : join(destination.folder, destination.name);
    refuseExisting(target, disk);
    await file.publish(target);
    const retention = {
      clusterUuid: summary.cluster_uuid,
      keepCount: keepCount ?? Infinity,
      written: target,
    };
    const { removed, left } = await removeOldBackups(disk, destination.folder, retention);
    for (const { path: one, why } of left) {
      context.terminal.err(`warning: did not delete ${one}: it ${why}`);
    }
    report(target, file.bytes, { summary, removed }, context);
    return summary.version;
  } finally {
    discard();
  }
}

function destinationOf(given: string, keepCount: number | undefined, disk: Disk): Destination {
  const path = resolve(given);
  const isFolder = disk.stat(path)?.isDirectory === true;
  if (isFolder) return { folder: path, name: undefined };
  if (keepCount !== undefined || given.endsWith("/")) {
    throw new FatalError(refusedExit, `the directory ${path} does not exist: create it first`);
  }
  refuseExisting(path, disk);
  const folder = dirname(path);
  if (disk.stat(folder)?.isDirectory === true) return { folder, name: basename(path) };
  throw new FatalError(refusedExit, `the directory ${folder} does not exist: create it first`);
}

function refuseExisting(path: string, disk: Disk): void {
  if (disk.stat(path) === undefined) return;
  const text = `${path} already exists and was not changed: name another file, or a directory`;
  throw new FatalError(refusedExit, text);
}

async function receive(
  pieces: AsyncIterable<ReadBackupResponse__Output>,
  file: BackupFile,
  { clock }: RunContext,
  { showProgress }: BackupDeps,
): Promise<BackupSummary__Output> {
  const startedMs = clock.monotonicMs();
  let summary: BackupSummary__Output | undefined;
  let itemsCount = 0;
  let hasShownProgress = false;
  for await (const piece of pieces) {
    summary ??= piece.summary ?? undefined;
    await file.write(piece.data);
    itemsCount += piece.items_count;
    if (showProgress === undefined || clock.monotonicMs() - startedMs < 1000) continue;
    const percent = Math.floor((100 * itemsCount) / Math.max(1, summary?.items_count ?? 0));
    showProgress(`${String(Math.min(99, percent))} %, ${sizeText(file.bytes)}`);
    hasShownProgress = true;
  }
  if (hasShownProgress) showProgress?.("");
  return assertDefined(summary, "the first part contains the summary");
}

export async function readVerifiedHead(file: string, disk: Disk): Promise<BackupHead> {
  const { head, pages } = await openBackup(disk, file);
  while ((await pages.next()).done !== true);
  return head;
}

async function verifyWritten({ path }: BackupFile, disk: Disk): Promise<void> {
  try {
    await readVerifiedHead(path, disk);
  } catch (thrown) {
    if (!hasErrorCode(thrown, "corrupt")) throw thrown;
    const text = `the written backup is damaged, so it was deleted: ${thrown.message}`;
    throw new FatalError(exitCode.dataRefused, text, {}, thrown);
  }
}

function namePartsOf(summary: BackupSummary__Output): Parameters<typeof backupName>[0] {
  const { cluster_name: clusterName, taken_at_ms: takenAtMs, version } = summary;
  return { clusterName, takenAtMs, version };
}

function report(
  file: string,
  bytes: number,
  { summary, removed }: { summary: BackupSummary__Output; readonly removed: readonly string[] },
  { terminal, json }: RunContext,
): void {
  const { cluster_uuid: clusterUuid, version, taken_at_ms: takenAtMs } = summary;
  const { clusterName } = namePartsOf(summary);
  const takenAt = new Date(takenAtMs).toISOString();
  if (json) {
    terminal.out(toJson({ file, bytes, clusterUuid, clusterName, version, takenAt, removed }));
    return;
  }
  terminal.out(file);
  const old = removed.length === 0 ? "" : `; deleted ${counted(removed.length, "older backup")}`;
  terminal.err(`version ${String(version)} of ${clusterName}, ${sizeText(bytes)}${old}`);
}
