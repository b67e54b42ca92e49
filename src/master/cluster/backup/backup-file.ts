/** Writes, names and prunes the backup files in a folder, for `quidditch-admin backup`. */
import { join } from "node:path";

import { type Disk, type FileId, systemCode } from "../../storage/disk.js";
import { backupSyncEveryBytes } from "../limits.js";
import { exitCode, type ExitCode, FatalError, hasErrorCode } from "../../../common/base/errors.js";
import { type BackupHead, readBackupHead } from "./backup-reader.js";
import { fileNameTime } from "../../storage/set-aside.js";

export interface WritingProcess {
  readonly hostName: string;
  readonly processId: number;
  readonly isRunning: (processId: number) => boolean;
}

const prefix = ".quidditch-backup.";
const suffix = ".part";

/**
 * Writes a backup to a temporary file in the same folder, syncs it and renames it at the end. The
 * next backup deletes the temporary files of killed processes.
 */
export class BackupFile {
  readonly path: string;
  readonly #disk: Disk;
  readonly #folder: string;
  readonly #file: FileId;
  #bytes = 0;
  #unsyncedBytes = 0;
  #isOpen = true;

  private constructor(disk: Disk, folder: string, path: string) {
    this.#disk = disk;
    this.#folder = folder;
    this.path = path;
    this.#file = disk.open(path, "create");
  }

  /** @throws FatalError with a remedy if the folder is not writable. */
  static begin(disk: Disk, folder: string, self: WritingProcess): BackupFile {
    const path = join(folder, `${prefix}${self.hostName}.${String(self.processId)}${suffix}`);
    try {
      for (const name of staleTemporaryFiles(disk.list(folder), self))
        disk.unlink(join(folder, name));
      return new BackupFile(disk, folder, path);
    } catch (thrown) {
      throw writeError(folder, thrown);
    }
  }

  get bytes(): number {
    return this.#bytes;
  }

  async write(bytes: Uint8Array): Promise<void> {
    const { background } = this.#disk;
    try {
      await background.pwrite(this.#file, bytes, this.#bytes);
      this.#bytes += bytes.byteLength;
      this.#unsyncedBytes += bytes.byteLength;
      if (this.#unsyncedBytes < backupSyncEveryBytes) return;
      this.#unsyncedBytes = 0;
      await background.fdatasync(this.#file);
    } catch (thrown) {
      throw writeError(this.#folder, thrown);
    }
  }

  /** Makes the file durable. Nothing can be written afterwards. */
  async complete(): Promise<void> {
    try {
      await this.#disk.background.fdatasync(this.#file);
      this.#close();
    } catch (thrown) {
      throw writeError(this.#folder, thrown);
    }
  }

  async publish(path: string): Promise<void> {
    try {
      await this.#disk.background.rename(this.path, path);
      await this.#disk.background.syncDirectory(this.#folder);
    } catch (thrown) {
      throw writeError(path, thrown);
    }
  }

  /** Deletes the temporary file, unless `publish` has renamed it. */
  discard(): void {
    this.#close();
    if (this.#disk.stat(this.path) !== undefined) this.#disk.unlink(this.path);
  }

  #close(): void {
    if (this.#isOpen) this.#disk.close(this.#file);
    this.#isOpen = false;
  }
}

/**
 * Returns the temporary files that ended processes on this machine have left, including an earlier
 * process with the same ID as this one. Files of other machines, which may use the same folder, are
 * omitted.
 */
function staleTemporaryFiles(
  names: readonly string[],
  { hostName, processId, isRunning }: WritingProcess,
): string[] {
  const own = `${prefix}${hostName}.`;
  return names.filter((name) => {
    if (!name.startsWith(own) || !name.endsWith(suffix)) return false;
    const writer = Number(name.slice(own.length, -suffix.length));
    return Number.isSafeInteger(writer) && (writer === processId || !isRunning(writer));
  });
}

const namePattern = /^.+-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\dZ-v\d+(-\d+)?\.backup$/;

export function backupName(of: {
  readonly clusterName: string;
  readonly takenAtMs: number;
  readonly version: number;
}): string {
  const cluster = of.clusterName.replace(/[^A-Za-z0-9._-]/g, "_").replace(/^\.+/, "") || "cluster";
  return `${cluster}-${fileNameTime(of.takenAtMs)}-v${String(of.version)}.backup`;
}

/**
 * Appends a number to the file name if the path exists, because two clusters may have the same
 * name.
 */
export function unusedBackupPath(disk: Disk, folder: string, name: string): string {
  let path = join(folder, name);
  for (let next = 2; disk.stat(path) !== undefined; next += 1) {
    path = join(folder, name.replace(/\.backup$/, `-${String(next)}.backup`));
  }
  return path;
}

interface Retention {
  readonly clusterUuid: string;
  readonly keepCount: number;
  readonly written: string;
}

interface FoundBackup {
  readonly path: string;
  readonly head: BackupHead;
}

interface Removals {
  /** Removed paths, newest first. */
  readonly removed: readonly string[];
  /** Files that are named like a backup but could not be read or removed, with the reason. */
  readonly left: readonly { readonly path: string; readonly why: string }[];
}

/**
 * Deletes the oldest backups of a cluster, keeping `keepCount` including `written`, the
 * path of the new backup. Only files that record `clusterUuid` in their header count. A file that
 * disappears meanwhile is no error, because other masters may prune the same folder. A file that
 * cannot be read or deleted is returned in `left` and causes no error, because this runs after a
 * new backup is already complete.
 */
export async function removeOldBackups(
  disk: Disk,
  folder: string,
  { clusterUuid, keepCount, written }: Retention,
): Promise<Removals> {
  const own: FoundBackup[] = [];
  const left: { readonly path: string; readonly why: string }[] = [];
  for (const name of disk.list(folder)) {
    const path = join(folder, name);
    if (!namePattern.test(name) || disk.stat(path)?.isDirectory !== false) continue;
    try {
      const head = await readBackupHead(disk, path);
      if (head.clusterUuid === clusterUuid) own.push({ path, head });
    } catch (thrown) {
      const isDamaged = hasErrorCode(thrown, "corrupt");
      if (isDamaged) left.push({ path, why: "is damaged" });
      else if (!isNotFound(thrown)) left.push({ path, why: `cannot be read (${codeOf(thrown)})` });
    }
  }
  const removed: string[] = [];
  for (const { path } of olderThan(written, own).slice(keepCount - 1)) {
    try {
      await disk.background.unlink(path);
      removed.push(path);
    } catch (thrown) {
      if (!isNotFound(thrown)) left.push({ path, why: `cannot be removed (${codeOf(thrown)})` });
    }
  }
  if (removed.length > 0) await disk.background.syncDirectory(folder);
  return { removed, left };
}

/**
 * Returns the backups before `written`, newest first. A backup with a higher version is never
 * older: after a restore, it can belong to another history of the cluster, which may be needed.
 */
function olderThan(written: string, backups: readonly FoundBackup[]): readonly FoundBackup[] {
  const version = backups.find(({ path }) => path === written)?.head.version ?? -1;
  return backups
    .filter(({ path, head }) => path !== written && head.version <= version)
    .sort(({ head: a }, { head: b }) => b.version - a.version || b.takenAtMs - a.takenAtMs);
}

function isNotFound(thrown: unknown): boolean {
  return systemCode(thrown) === "ENOENT";
}

/** Rethrows errors that do not come from the operating system, because they are bugs. */
function codeOf(thrown: unknown): string {
  const code = systemCode(thrown);
  if (code === "") throw thrown;
  return code;
}

const reasons: Readonly<Record<string, readonly [exit: ExitCode, text: string]>> = {
  ENOSPC: [exitCode.temporary, "the disk is full: free disk space, or choose another directory"],
  EDQUOT: [exitCode.temporary, "the disk quota of this user is used up: delete files"],
  EIO: [exitCode.temporary, "the disk has failed: choose a directory on another disk"],
  EROFS: [exitCode.bug, "the disk is read-only: choose another directory"],
  EACCES: [exitCode.bug, "this user has no write permission"],
  EPERM: [exitCode.bug, "this user has no write permission"],
  ENOENT: [exitCode.bug, "the directory does not exist"],
  EISDIR: [exitCode.bug, "it is a directory: add a file name"],
};

/** Adds a remedy to errors of the operating system, and returns other errors unchanged. */
export function writeError(path: string, thrown: unknown): unknown {
  const code = systemCode(thrown);
  if (thrown instanceof FatalError || code === "") return thrown;
  const [exit, reason] = reasons[code] ?? [exitCode.temporary, `error ${code}`];
  const text = `cannot write ${path}: ${reason}; the incomplete file was removed`;
  return new FatalError(exit, text, { file: path, code }, thrown);
}
