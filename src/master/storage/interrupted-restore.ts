/** Recognizes the data directory of a `backup restore` that was killed before its end. */
import { join } from "node:path";

import { exitCode, FatalError } from "../../common/base/errors.js";
import { dataPaths, readIdentity } from "./data-directory.js";
import type { Disk } from "./disk.js";
import { restoreReason } from "./set-aside.js";
import { snapshotSuffix } from "./snapshot/snapshot-store.js";

/** True if the directory has only the identity of a restore, and at most a part of its backup. */
export function isInterruptedRestore(disk: Disk, directory: string): boolean {
  const paths = dataPaths(directory);
  const exists = (path: string): boolean => disk.stat(path) !== undefined;
  if (!exists(paths.identity) || exists(paths.formation) || exists(paths.wal)) return false;
  const { revives, replaces } = readIdentity(disk, directory) ?? {};
  if (revives === undefined || replaces?.reason !== restoreReason) return false;
  const namesIn = (path: string): readonly string[] => (exists(path) ? disk.list(path) : []);
  if (namesIn(paths.setAside).some((name) => name !== revives)) return false;
  const { snapshots } = dataPaths(join(paths.setAside, revives));
  return !namesIn(snapshots).some((name) => name.endsWith(snapshotSuffix));
}

/** @throws FatalError with exit status 79. */
export function requireCompleteRestore(disk: Disk, directory: string): void {
  if (!isInterruptedRestore(disk, directory)) return;
  throw new FatalError(exitCode.dataRefused, interruptedRestoreText(directory), { directory });
}

export function interruptedRestoreText(directory: string): string {
  return `the restore of a backup to ${directory} was interrupted: repeat \`quidditch-admin backup restore\``;
}
