/**
 * The file system interface of the storage code, which tests replace with a disk that fails or
 * loses data. In this folder, only this file and LevelDB access files directly. Most calls are
 * synchronous, for startup and small files. `Disk.background` has asynchronous versions of the slow
 * ones. Failures are neither retried nor hidden.
 */
import {
  close,
  closeSync,
  constants,
  fdatasync,
  fdatasyncSync,
  fsync,
  fsyncSync,
  mkdirSync,
  open,
  openSync,
  read,
  readdirSync,
  readSync,
  rename,
  renameSync,
  rm,
  statfsSync,
  statSync,
  unlink,
  unlinkSync,
  write,
  writeSync,
} from "node:fs";
import { dirname } from "node:path";
import { promisify } from "node:util";

import { countedBlockBytes } from "../../common/base/files.js";
import { assert } from "../../common/base/assert.js";
import { diskFailure, exitCode, FatalError, systemFailure } from "../../common/base/errors.js";

export type FileId = number;

/**
 * `create` fails if the path exists. With `durable`, each write is durable when it returns, which
 * saves a separate call of `fdatasync`.
 */
export type OpenMode = "read" | "readWrite" | "create" | "durable";

/** Each call throws on failure. The error has the `code` of the system. */
export interface Disk {
  open(path: string, mode: OpenMode): FileId;
  close(file: FileId): void;
  /** Reads up to `target.byteLength` bytes. It returns fewer only at the end of the file. */
  pread(file: FileId, target: Uint8Array, position: number): number;
  /** Returns only after all of `source` is written. */
  pwrite(file: FileId, source: Uint8Array, position: number): void;
  /** Makes the contents and the length of the file durable. */
  fdatasync(file: FileId): void;
  /** Makes new, renamed and removed files in a directory durable. */
  syncDirectory(path: string): void;
  rename(from: string, to: string): void;
  unlink(path: string): void;
  /** Sorted names of the files and directories. */
  list(path: string): string[];
  /** Creates a directory and its parents with mode 0700, if it does not exist. */
  makeDirectory(path: string): void;
  stat(path: string): FileStat | undefined;
  /** Returns the free bytes for an unprivileged process. */
  freeBytes(path: string): number;
  readonly background: BackgroundDisk;
}

export interface FileStat {
  readonly bytes: number;
  readonly isDirectory: boolean;
}

export interface BackgroundDisk {
  open(path: string, mode: OpenMode): Promise<FileId>;
  close(file: FileId): Promise<void>;
  pread(file: FileId, target: Uint8Array, position: number): Promise<number>;
  pwrite(file: FileId, source: Uint8Array, position: number): Promise<void>;
  fdatasync(file: FileId): Promise<void>;
  syncDirectory(path: string): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  unlink(path: string): Promise<void>;
  /** Removes a file, or a directory with its contents. A missing path is not an error. */
  remove(path: string): Promise<void>;
}

/** Only the owner has access, because the data directory contains all metadata of the cluster. */
const directoryMode = 0o700;
const fileMode = 0o600;

const flagsByMode: Readonly<Record<OpenMode, string | number>> = {
  read: "r",
  readWrite: "r+",
  create: "wx+",
  durable: constants.O_RDWR | constants.O_DSYNC,
};

export function createDisk(): Disk {
  return {
    open: (path, mode) => openSync(path, flagsByMode[mode], fileMode),
    close: closeSync,
    pread: preadFully,
    pwrite: pwriteFully,
    fdatasync: fdatasyncSync,
    syncDirectory,
    rename: renameSync,
    unlink: unlinkSync,
    list: (path) => readdirSync(path).sort(),
    makeDirectory,
    stat: statOrUndefined,
    freeBytes: (path) => {
      const stats = statfsSync(path);
      return stats.bavail * countedBlockBytes(stats);
    },
    background: createBackgroundDisk(),
  };
}

export function systemCode(thrown: unknown): string {
  if (!(thrown instanceof Error) || !("code" in thrown)) return "";
  return typeof thrown.code === "string" ? thrown.code : "";
}

/**
 * Returns the FatalError for a failed write, sync or rename. Its exit code depends on the system's
 * error code, such as ENOSPC. A FatalError, or an error without such a code, is returned unchanged.
 */
export function writeFailure(what: string, path: string, thrown: unknown): unknown {
  const code = systemCode(thrown);
  if (thrown instanceof FatalError || code === "") return thrown;
  const why = thrown instanceof Error ? thrown.message : code;
  const { exit, remedy } = systemFailure(code) ?? diskFailure;
  const text = `${what} ${path} cannot be written (${why}): ${remedy}`;
  return new FatalError(exit, text, { file: path, code }, thrown);
}

/** True if the error is from {@link writeFailure}, and the only reason is a full disk. */
export function isDiskFullError(thrown: unknown): thrown is FatalError {
  if (!(thrown instanceof FatalError)) return false;
  const { code } = thrown.details;
  if (code !== "ENOSPC" && code !== "EDQUOT") return false;
  assert(thrown.exit === exitCode.temporary, "a full disk is a temporary failure");
  return true;
}

export function discardFile(disk: Disk, file: FileId, path: string): void {
  try {
    disk.close(file);
    disk.unlink(path);
  } catch {
    // The caller reports the original error. A leftover file does not affect the next attempt.
  }
}

function preadFully(file: FileId, target: Uint8Array, position: number): number {
  let done = 0;
  while (done < target.byteLength) {
    const readCount = readSync(file, target, done, target.byteLength - done, position + done);
    if (readCount === 0) break;
    done += readCount;
  }
  assert(done <= target.byteLength, "a read does not exceed its buffer");
  return done;
}

function pwriteFully(file: FileId, source: Uint8Array, position: number): void {
  let done = 0;
  while (done < source.byteLength) {
    const writtenCount = writeSync(file, source, done, source.byteLength - done, position + done);
    assert(writtenCount > 0, "a write that makes no progress reports an error");
    done += writtenCount;
  }
  assert(done === source.byteLength, "all bytes were written");
}

function syncDirectory(path: string): void {
  const file = openSync(path, "r");
  try {
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}

/**
 * Creates one directory at a time, because the recursive `mkdir` of `node:fs` loops forever if a
 * parent accepts no new entries.
 */
function makeDirectory(path: string): void {
  if (statOrUndefined(path)?.isDirectory === true) return;
  const parent = dirname(path);
  if (parent !== path) makeDirectory(parent);
  try {
    mkdirSync(path, { mode: directoryMode });
  } catch (error) {
    const wasCreatedMeanwhile =
      systemCode(error) === "EEXIST" && statOrUndefined(path)?.isDirectory;
    if (wasCreatedMeanwhile !== true) throw error;
  }
}

function statOrUndefined(path: string): FileStat | undefined {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return undefined;
  return { bytes: stats.size, isDirectory: stats.isDirectory() };
}

function createBackgroundDisk(): BackgroundDisk {
  const readAsync = promisify(read);
  const writeAsync = promisify(write);
  const openAsync = promisify(open);
  const fsyncAsync = promisify(fsync);
  const removeAsync = promisify(rm);
  return {
    open: (path, mode) => openAsync(path, flagsByMode[mode], fileMode),
    close: promisify(close),
    pread: async (file, target, position) => {
      let done = 0;
      while (done < target.byteLength) {
        const rest = target.byteLength - done;
        const { bytesRead } = await readAsync(file, target, done, rest, position + done);
        if (bytesRead === 0) break;
        done += bytesRead;
      }
      assert(done <= target.byteLength, "a read does not exceed its buffer");
      return done;
    },
    pwrite: async (file, source, position) => {
      let done = 0;
      while (done < source.byteLength) {
        const rest = source.byteLength - done;
        const { bytesWritten } = await writeAsync(file, source, done, rest, position + done);
        assert(bytesWritten > 0, "a write that makes no progress reports an error");
        done += bytesWritten;
      }
      assert(done === source.byteLength, "all bytes were written");
    },
    fdatasync: promisify(fdatasync),
    syncDirectory: async (path) => {
      const file = await openAsync(path, "r");
      try {
        await fsyncAsync(file);
      } finally {
        closeSync(file);
      }
    },
    rename: promisify(rename),
    unlink: promisify(unlink),
    remove: (path) => removeAsync(path, { recursive: true, force: true }),
  };
}

/**
 * A generator that yields disk calls and receives their results, so that the same code can run
 * synchronously with {@link workNow}, or without blocking the main thread with
 * {@link workInBackground}. Failures are thrown into the generator, so that it can clean up.
 */
export type DiskWork<T> = Generator<DiskCall, T, unknown>;

/** `R` is a plain result for a `Disk`, and a promise for a `BackgroundDisk`. */
type DiskCall = <R>(disk: DiskCalls<R>) => R;

interface DiskCalls<R> {
  open(path: string, mode: OpenMode): R;
  close(file: FileId): R;
  pwrite(file: FileId, source: Uint8Array, position: number): R;
  fdatasync(file: FileId): R;
  syncDirectory(path: string): R;
  rename(from: string, to: string): R;
  unlink(path: string): R;
}

export function workNow<T>(disk: Disk, work: DiskWork<T>): T {
  let step = work.next();
  while (step.done !== true) {
    let result: unknown;
    try {
      result = step.value<unknown>(disk);
    } catch (error) {
      step = work.throw(error);
      continue;
    }
    step = work.next(result);
  }
  return step.value;
}

export async function workInBackground<T>(disk: BackgroundDisk, work: DiskWork<T>): Promise<T> {
  let step = work.next();
  while (step.done !== true) {
    let result: unknown;
    try {
      result = await step.value<Promise<unknown>>(disk);
    } catch (error) {
      step = work.throw(error);
      continue;
    }
    step = work.next(result);
  }
  return step.value;
}

export function* openFile(path: string, mode: OpenMode): DiskWork<FileId> {
  const file = yield (disk) => disk.open(path, mode);
  assert(typeof file === "number", "an open file has a number");
  return file;
}
