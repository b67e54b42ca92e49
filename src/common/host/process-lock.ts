/**
 * The lock of a data directory, so that only one process uses it. Node.js has no file locks, so the
 * process opens an empty LevelDB store, which LevelDB locks. The kernel releases that lock when the
 * process ends. A damaged store is repaired without removing its lock file.
 */
import { dirname } from "node:path";

import { assert } from "../base/assert.js";
import { FatalError, exitCode } from "../base/errors.js";
import { KeyValueLocked, type KeyValueStore, type OpenKeyValue } from "./key-value.js";

export interface ProcessLock {
  release(): Promise<void>;
}

/** Words in LevelDB's messages that mean a problem of the disk, not of the lock. */
const diskProblems = [
  {
    words: /no space left|quota exceeded|ENOSPC/i,
    exit: exitCode.temporary,
    remedy: "free up space on this disk, then restart",
  },
  {
    words: /input\/output error|EIO/i,
    exit: exitCode.temporary,
    remedy: "check this disk, then restart",
  },
  {
    words: /read-only file system|permission denied/i,
    exit: exitCode.config,
    remedy: "use a data directory that is writable by the user of this process",
  },
  {
    words: /: lock .*(no locks available|not supported|not implemented)/i,
    exit: exitCode.config,
    remedy:
      "the file system has no working file locks, which keep other processes out of the data; " +
      "put the data directory on a local disk, or enable file locking on this mount " +
      "(for NFS, run the lock service on both hosts)",
  },
] as const;

/**
 * Takes the lock in `lockDirectory`, which is created if it is missing.
 *
 * @throws FatalError (data refused) if another process has the lock. The error is not temporary:
 *   the other process keeps running, and automatic restarts of this one would hide that both are
 *   configured with the same directory.
 */
export async function acquireProcessLock(
  lockDirectory: string,
  openKeyValue: OpenKeyValue,
): Promise<ProcessLock> {
  assert(!lockDirectory.endsWith("/"), "the lock path has no trailing slash");
  let store: KeyValueStore;
  try {
    store = await openKeyValue(lockDirectory, "either");
  } catch (error) {
    throw lockError(lockDirectory, error);
  }
  return { release: () => store.close() };
}

function lockError(lockDirectory: string, error: unknown): FatalError {
  const cause = error instanceof Error ? error.cause : undefined;
  const details = { directory: lockDirectory };
  if (error instanceof KeyValueLocked) {
    const text = `another process uses the data directory ${dirname(lockDirectory)}: stop it, or give this one its own data directory`;
    return new FatalError(exitCode.dataRefused, text, details, error);
  }
  const why = cause instanceof Error ? cause.message : String(error);
  for (const { words, exit, remedy } of diskProblems) {
    if (!words.test(why)) continue;
    const text = `the process lock ${lockDirectory} cannot be opened (${why}): ${remedy}`;
    return new FatalError(exit, text, details, error);
  }
  const text = `the process lock ${lockDirectory} cannot be opened (${why}): make sure that the data directory is writable and that no daemon uses it, then remove the lock directory, which holds no data`;
  return new FatalError(exitCode.dataRefused, text, details, error);
}
