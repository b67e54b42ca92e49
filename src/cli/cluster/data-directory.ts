/**
 * Checks the owner and lock of a data directory, and creates member IDs, for commands that access
 * the directory's files directly.
 */
import { readdirSync, readFileSync, readlinkSync, realpathSync, statSync } from "node:fs";
import { join } from "node:path";

import { FatalError, refusedExit } from "../../common/base/errors.js";
import { dataPaths } from "../../master/storage/data-directory.js";
import { KeyValueLocked, type OpenKeyValue } from "../../common/host/key-value.js";
import { acquireProcessLock, type ProcessLock } from "../../common/host/process-lock.js";
import { randomInt } from "node:crypto";

/** Hint for a command that finds no data files: the master may run in Kubernetes mode. */
export const noFilesHint: string =
  "a master in Kubernetes mode has no data directory. Its log is in the Kubernetes API: " +
  "kubectl get quidditchlogs. To repair it: quidditch-admin cluster rewrite";

export function newMemberId(): number {
  return randomInt(1, 2 ** 48 - 1);
}

/**
 * Locks a data directory, so that no master can start there.
 *
 * @throws FatalError if a master is running there. Its message ends with `hint`.
 */
export async function lockStopped(
  directory: string,
  openKeyValue: OpenKeyValue,
  hint = "",
): Promise<ProcessLock> {
  try {
    return await acquireProcessLock(dataPaths(directory).lock, openKeyValue);
  } catch (thrown) {
    if (!(thrown instanceof FatalError) || !(thrown.cause instanceof KeyValueLocked)) throw thrown;
    const text = `the master of ${directory} is running: stop it first${hint}`;
    throw new FatalError(refusedExit, text, { directory }, thrown);
  }
}

/**
 * Returns the user name of the owner of the data, or undefined if the owner is `userId` or the
 * directory does not exist. The master cannot open files of another user, so a command that writes
 * must run as the owner.
 */
export function otherOwner(
  dataDirectory: string,
  userId: number | undefined = process.geteuid?.(),
): string | undefined {
  // Checks the identity file first, because the directory itself can belong to another user, for
  // example if it is a mounted volume.
  const ownerOf = (path: string): number | undefined => attempt(() => statSync(path).uid);
  const owner = ownerOf(join(dataDirectory, "identity")) ?? ownerOf(dataDirectory);
  return owner === undefined || owner === userId ? undefined : nameOf(owner);
}

function nameOf(userId: number): string {
  const users = readFileSync("/etc/passwd", "utf8").split("\n");
  const fields = users.map((line) => line.split(":")).find(([, , id]) => id === String(userId));
  return fields?.[0] ?? String(userId);
}

/**
 * Returns the ID of the process that has the lock file of the data directory open. Processes of
 * other users and containers are not visible, so use the result only for warnings.
 */
export function runningMaster(
  dataDirectory: string,
  processesDirectory = "/proc",
): number | undefined {
  const lockFile = join(attempt(() => realpathSync(dataDirectory)) ?? dataDirectory, "lock/LOCK");
  const ids = attempt(() => readdirSync(processesDirectory)) ?? [];
  const found = ids.find((id) => {
    if (!/^\d+$/.test(id)) return false;
    const folder = join(processesDirectory, id, "fd");
    const files = attempt(() => readdirSync(folder)) ?? [];
    return files.some((name) => attempt(() => readlinkSync(join(folder, name))) === lockFile);
  });
  return found === undefined ? undefined : Number(found);
}

/** Returns undefined on errors: processes can end during the check, or belong to other users. */
function attempt<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
