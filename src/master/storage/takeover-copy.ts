/**
 * The files of a member that copies a cluster from the Kubernetes API in order to take it over.
 * `Identity.arrives` marks them as an unfinished copy, until the formation file is durable.
 */

import { assert } from "../../common/base/assert.js";
import { type DataPaths, dataPaths, isFormed, markTakeover } from "./data-directory.js";
import type { Disk } from "./disk.js";
import { takeoverCopyReason, unusedName, moveAside } from "./set-aside.js";

function partsOf({ wal, snapshots, state }: DataPaths): readonly string[] {
  return [wal, snapshots, state];
}

/**
 * Moves the files of an earlier process below `set-aside/`. They are not deleted, because they look
 * like those of a member that has served the cluster and lost its formation file.
 */
export function setAsideTakeoverCopy(disk: Disk, directory: string, nowMs: number): void {
  assert(!isFormed(disk, directory), "an unfinished copy has no formation file");
  const paths = dataPaths(directory);
  // An empty `wal/` can be a mount point. The other folders count as data even if they are empty.
  const parts = partsOf(paths).filter(
    (path) => disk.stat(path) !== undefined && (path !== paths.wal || disk.list(path).length > 0),
  );
  if (parts.length === 0) return;
  moveAside(disk, paths, unusedName(disk, paths, { reason: takeoverCopyReason, nowMs }), parts);
}

/** Removes a copy that this process has written and never served, to start from a newer state. */
export async function beginTakeoverCopy(disk: Disk, directory: string): Promise<void> {
  assert(!isFormed(disk, directory), "a member of a cluster does not take over another one");
  markTakeover(disk, directory, true);
  for (const path of partsOf(dataPaths(directory))) await disk.background.remove(path);
  await disk.background.syncDirectory(directory);
}

/** From now on, a missing formation file is damage. */
export function endTakeover(disk: Disk, directory: string): void {
  markTakeover(disk, directory, false);
}
