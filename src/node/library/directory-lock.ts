/** Keeps other processes out of the data directory of a node, even if its disk is full. */
import { join } from "node:path";

import { exitCode, FatalError } from "../../common/base/errors.js";
import { openLevel } from "../../common/host/level-key-value.js";
import { acquireProcessLock, type ProcessLock } from "../../common/host/process-lock.js";
import { diskFiles } from "./files.js";

/**
 * A master uses the same name for the lock in its data directory, so a data node cannot use the
 * directory of a running master.
 */
const lockName = "lock";

/**
 * The lock is released automatically when the process ends.
 *
 * @throws FatalError if the directory cannot be created, or another process uses it.
 */
export async function createAndLockDirectory(path: string): Promise<ProcessLock> {
  try {
    await diskFiles.makeDirectory(path);
  } catch (thrown) {
    const why = thrown instanceof Error && "code" in thrown ? String(thrown.code) : String(thrown);
    const text = `--data-dir ${path}: cannot create a directory there (${why}); choose another path`;
    throw new FatalError(exitCode.config, text, {}, thrown);
  }
  const folder = join(path, lockName);
  return acquireProcessLock(folder, openLevel).catch((error: unknown) => {
    const isDiskFull = error instanceof FatalError && /no space left|quota/i.test(error.message);
    const lock = isDiskFull ? lockWithoutWriting(join(folder, "LOCK")) : undefined;
    if (lock === undefined) throw error;
    return lock;
  });
}

/**
 * LevelDB writes a manifest when it opens. SQLite can lock the same empty file without a write, and
 * the kernel then refuses it to LevelDB in other processes, too. Returns undefined if that fails.
 */
function lockWithoutWriting(file: string): ProcessLock | undefined {
  try {
    // Programs that use this library can run with `--no-experimental-sqlite`.
    const { DatabaseSync } = process.getBuiltinModule("node:sqlite");
    const database = new DatabaseSync(file);
    try {
      database.exec("PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE");
    } catch (error) {
      database.close();
      throw error;
    }
    const release = (): Promise<void> => {
      database.close();
      return Promise.resolve();
    };
    return { release };
  } catch {
    return undefined;
  }
}
