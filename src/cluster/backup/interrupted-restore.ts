/** Recognizes the data directory of a `backup restore` that was killed before its end. */
import { join } from "node:path";

import { dataPaths, readIdentity } from "../../storage/data-directory.js";
import type { Disk } from "../../storage/disk.js";
import { restoreReason } from "../../storage/set-aside.js";
import { snapshotSuffix } from "../../storage/snapshot/snapshot-store.js";

/** Returns the folder in `set-aside/` that lacks the backup, or undefined in any other directory. */
export function interruptedRestoreIn(disk: Disk, directory: string): string | undefined {
  const paths = dataPaths(directory);
  const exists = (path: string): boolean => disk.stat(path) !== undefined;
  if (!exists(paths.identity) || exists(paths.formation) || exists(paths.wal)) return undefined;
  const { revives, replaces } = readIdentity(disk, directory) ?? {};
  if (revives === undefined || replaces?.reason !== restoreReason) return undefined;
  const { directory: folder, snapshots } = dataPaths(join(paths.setAside, revives));
  const names = exists(snapshots) ? disk.list(snapshots) : [];
  return names.some((name) => name.endsWith(snapshotSuffix)) ? undefined : folder;
}

export function interruptedRestoreText(directory: string): string {
  return `the restore of a backup to ${directory} was interrupted: repeat \`quidditch-admin backup restore\``;
}
