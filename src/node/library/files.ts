/** File system of a data node. Tests replace {@link diskFiles} with files in memory. */
import { closeSync, constants, fsync, openSync, writeFile } from "node:fs";
import { mkdir, open, readdir, readFile, rename, rm, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { crc32 } from "node:zlib";

export interface OpenFile {
  /** Writes all bytes. They are durable after {@link OpenFile.sync}. */
  readonly write: (bytes: Uint8Array, position: number) => Promise<void>;
  readonly truncate: (sizeBytes: number) => Promise<void>;
  /** Makes the content and the size durable. For the name, use {@link NodeFiles.syncDirectory}. */
  readonly sync: () => Promise<void>;
  readonly close: () => Promise<void>;
}

/** Paths are absolute, or relative to the working directory. */
export interface NodeFiles {
  /** Creates a directory and its missing parents, and makes them durable. Keeps an existing one. */
  makeDirectory(path: string): Promise<void>;
  /**
   * Creates a directory whose parent exists. Keeps an existing one. Its name is durable after
   * {@link NodeFiles.syncDirectory} of the parent.
   */
  makeFolder(path: string): Promise<void>;
  /** Returns the names in a directory, sorted. */
  list(path: string): Promise<readonly string[]>;
  read(path: string): Promise<Buffer | undefined>;
  sizeBytes(path: string): Promise<number | undefined>;
  /** Opens a file without truncating it, or creates an empty one. */
  open(path: string): Promise<OpenFile>;
  /** Opens, truncates, writes, syncs and closes a file, faster than the single calls. */
  readonly writeSynced?: (path: string, bytes: Uint8Array) => Promise<void>;
  /** Replaces an existing file. */
  rename(from: string, to: string): Promise<void>;
  /** Removes a file, or a directory with its content. Does nothing if it is missing. */
  remove(path: string): Promise<void>;
  /** Makes creations, renames and removals in a directory durable. */
  syncDirectory(path: string): Promise<void>;
}

export const temporaryEnd = ".tmp";

/** After a crash, the file has either its old or its new content. */
export async function writeJsonFile(files: NodeFiles, path: string, value: unknown): Promise<void> {
  await replaceFile(files, path, jsonBytes(value));
  await files.syncDirectory(dirname(path));
}

async function replaceFile(files: NodeFiles, path: string, bytes: Buffer): Promise<void> {
  const temporary = path + temporaryEnd;
  await (files.writeSynced?.(temporary, bytes) ?? writeInSteps(files, temporary, bytes));
  await files.rename(temporary, path);
}

async function writeInSteps(files: NodeFiles, path: string, bytes: Buffer): Promise<void> {
  const file = await files.open(path);
  try {
    await file.truncate(0);
    await file.write(bytes, 0);
    await file.sync();
  } finally {
    await file.close();
  }
}

export function jsonBytes(value: unknown): Buffer {
  return Buffer.from(`${JSON.stringify(value, null, 2)}\n`);
}

/**
 * Returns undefined if the file is missing.
 *
 * @throws SyntaxError if it is not JSON.
 */
export async function readJsonFile(files: NodeFiles, path: string): Promise<unknown> {
  const bytes = await files.read(path);
  return bytes === undefined ? undefined : (JSON.parse(bytes.toString("utf8")) as unknown);
}

export function writeCheckedFile(files: NodeFiles, path: string, record: object): Promise<void> {
  return writeJsonFile(files, path, withChecksum(record));
}

/** Like {@link writeCheckedFile}, but the caller must sync the directory. */
export function replaceCheckedFile(files: NodeFiles, path: string, record: object): Promise<void> {
  return replaceFile(files, path, jsonBytes(withChecksum(record)));
}

function withChecksum(record: object): object {
  return { record, checksum: crc32(JSON.stringify(record)) };
}

/** Returns the record of {@link writeCheckedFile}, or undefined if it is missing or damaged. */
export async function readCheckedFile(files: NodeFiles, path: string): Promise<unknown> {
  const stored = await readJsonFile(files, path).catch((error: unknown) => {
    if (!(error instanceof SyntaxError)) throw error;
  });
  const { record = null, checksum } = (stored ?? {}) as Readonly<Record<string, unknown>>;
  return checksum === crc32(JSON.stringify(record)) ? record : undefined;
}

/** Needs less processor time than the function of `fs/promises`, which creates a file handle. */
const writeWholeFile = promisify(writeFile);

/** Only the owner can read new directories and files. */
export const diskFiles: NodeFiles = {
  makeDirectory: async (path) => {
    const first = await mkdir(path, { recursive: true, mode: 0o700 });
    if (first === undefined) return;
    // The name of a new directory is durable after a sync of its parent.
    const top = dirname(first);
    for (let parent = dirname(path); ; parent = dirname(parent)) {
      await syncDirectory(parent);
      if (parent === top || parent === dirname(parent)) return;
    }
  },
  makeFolder: async (path) => {
    await mkdir(path, { recursive: true, mode: 0o700 });
  },
  list: async (path) => (await readdir(path)).sort(),
  read: (path) => unlessMissing(readFile(path)),
  sizeBytes: async (path) => (await unlessMissing(stat(path)))?.size,
  open: openFile,
  writeSynced: (path, bytes) => writeWholeFile(path, bytes, { mode: 0o600, flush: true }),
  rename,
  remove: (path) => rm(path, { recursive: true, force: true }),
  syncDirectory,
};

async function openFile(path: string): Promise<OpenFile> {
  const handle = await open(path, constants.O_RDWR | constants.O_CREAT, 0o600);
  return {
    write: async (bytes, position) => {
      for (let done = 0; done < bytes.length;) {
        const result = await handle.write(bytes, done, bytes.length - done, position + done);
        done += result.bytesWritten;
      }
    },
    truncate: (sizeBytes) => handle.truncate(sizeBytes),
    sync: () => handle.datasync(),
    close: () => handle.close(),
  };
}

export async function unlessMissing<T>(operation: Promise<T>): Promise<T | undefined> {
  try {
    return await operation;
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined;
    throw error;
  }
}

interface DirectorySyncs {
  /** Resolves when all syncs that were requested so far have ended. */
  last: Promise<void>;
  /** The sync that has not started yet, which new calls can still share. */
  next: Promise<void> | undefined;
}

const directories = new Map<string, DirectorySyncs>();

/** All calls that arrive during a sync of the directory are served by one further sync. */
export function syncDirectory(path: string): Promise<void> {
  const syncs = directories.get(path) ?? { last: Promise.resolve(), next: undefined };
  directories.set(path, syncs);
  if (syncs.next !== undefined) return syncs.next;
  const next = syncs.last.then(() => {
    syncs.next = undefined;
    return syncOnce(path);
  });
  syncs.next = next;
  const forget = (): void => {
    if (syncs.last === last) directories.delete(path);
  };
  const last = next.then(forget, forget);
  syncs.last = last;
  return next;
}

/** Opens the directory synchronously, because only the fsync needs disk access. */
function syncOnce(path: string): Promise<void> {
  const descriptor = openSync(path, "r");
  return new Promise<void>((resolve, reject) => {
    fsync(descriptor, (error) => {
      closeSync(descriptor);
      if (error === null) resolve();
      else reject(error);
    });
  });
}
