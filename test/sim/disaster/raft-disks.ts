/** Reads and prepares the disk of a stopped Raft machine, as an operator can. */
import { FatalError, MasterError } from "../../../src/common/base/errors.js";
import { openBackup } from "../../../src/master/cluster/backup/backup-reader.js";
import { restoreInto } from "../../../src/master/cluster/backup/restoration.js";
import type { MachineState } from "../../../src/master/cluster/machine/machine.js";
import { readRestartState } from "../../../src/master/cluster/raft-backend/recovery/revival.js";
import type { DurablePosition } from "../../../src/master/peers/types.js";
import {
  dataPaths,
  type DataPaths,
  readBootstrapRecord,
  readIdentity,
} from "../../../src/master/storage/data-directory.js";
import type { Incarnation } from "../../../src/master/storage/incarnation.js";
import {
  finishIdentityReplacement,
  planRevival,
  readOfflineMemberData,
} from "../../../src/master/storage/set-aside.js";
import { verifyWal } from "../../../src/master/storage/inspect.js";
import { setAsideCountMax } from "../../../src/master/storage/limits.js";
import { readSmallFile } from "../../../src/master/storage/small-file.js";
import { SnapshotStore } from "../../../src/master/storage/snapshot/snapshot-store.js";
import { silentLogger } from "../../support/cluster/silent-logger.js";
import type { MemoryDisk } from "../../support/storage/memory-disk.js";
import { memoryKeyValue } from "../../support/storage/memory-key-value.js";
import { dataDir } from "../member-options.js";

export const paths: DataPaths = dataPaths(dataDir);

export type IncarnationKey = Pick<Incarnation, "id" | "firstTerm">;

export const original: IncarnationKey = { id: 0, firstTerm: 0 };

/** Returns a copy with enough free space. */
export function copyOf(disk: MemoryDisk): MemoryDisk {
  const copy = disk.restart();
  copy.capacityBytes = 2 ** 40;
  return copy;
}

export function memberIdOn(disk: MemoryDisk): number | undefined {
  return unlessDamaged(() => readIdentity(disk, dataDir)?.memberId);
}

export function isRevivalPrepared(disk: MemoryDisk): boolean {
  return unlessDamaged(() => readIdentity(disk, dataDir)?.revives) !== undefined;
}

/** Returns undefined if the disk has no member of this cluster, or its revival has not begun. */
export function incarnationOn(disk: MemoryDisk, clusterUuid: string): IncarnationKey | undefined {
  return unlessDamaged(() => {
    const formation = readBootstrapRecord(disk, dataDir);
    if (formation?.clusterUuid !== clusterUuid) return undefined;
    return isRevivalPrepared(disk) ? undefined : (formation.incarnation ?? original);
  });
}

/** Without a readable identity, a disk can neither run nor be revived. */
export function hasIdentity(disk: MemoryDisk): boolean {
  return unlessDamaged(() => readIdentity(disk, dataDir)) !== undefined;
}

/** Returns the position of `memberId` that the owner of the disk has recorded. */
export function recordedPosition(disk: MemoryDisk, memberId: number): DurablePosition | undefined {
  const kind = { name: "boots", version: 1, remedy: "" };
  const boots = unlessDamaged(() => readSmallFile(disk, paths.boots, kind)) as
    { readonly peers: readonly { memberId: number; position?: DurablePosition }[] } | undefined;
  return boots?.peers.find((peer) => peer.memberId === memberId)?.position;
}

/** Upper bounds for the position at which a member starts from a disk. */
export interface CopyPosition {
  readonly term: number;
  readonly lastLogIndex: number;
}

/** Reads the log and the names of the snapshots, to which a shorter log is reset at the start. */
export function positionOn(disk: MemoryDisk): CopyPosition {
  const log = verifyWal(disk, paths.wal);
  const snapshots = new SnapshotStore({
    disk: copyOf(disk),
    directory: paths.snapshots,
    clusterUuid: "any",
  }).list();
  return {
    term: Math.max(log?.hardState.term ?? 0, ...snapshots.map(({ term }) => term)),
    lastLogIndex: Math.max(log?.lastLogIndex ?? 0, ...snapshots.map(({ logIndex }) => logIndex)),
  };
}

/** Returns the state that `cluster revive` announces, or undefined if it rejects the disk. */
export async function revivableState(disk: MemoryDisk): Promise<MachineState | undefined> {
  const copy = copyOf(disk);
  const soon = queueMicrotask;
  const deps = { disk: copy, logger: silentLogger, openKeyValue: memoryKeyValue(copy), soon };
  try {
    finishIdentityReplacement(copy, dataDir);
    const { identity, bootstrapRecord } = readOfflineMemberData(copy, dataDir);
    return (await readRestartState(paths, { bootstrapRecord, formerId: identity.memberId }, deps))
      .state;
  } catch (thrown) {
    if (thrown instanceof FatalError || thrown instanceof MasterError) return undefined;
    throw thrown;
  }
}

/** Does what `cluster revive --accept-data-loss` does. */
export function prepareRevival(disk: MemoryDisk, nowMs: number, newId: () => number): void {
  finishIdentityReplacement(disk, dataDir);
  freeSetAside(disk);
  const newMemberId = newId();
  planRevival(disk, dataDir, { ...readOfflineMemberData(disk, dataDir), newMemberId, nowMs });
}

/** Does what `backup restore` does on an empty disk. */
export async function prepareRestore(
  disk: MemoryDisk,
  backup: Uint8Array,
  restorer: { readonly memberId: number; readonly nodeId: string; readonly nowMs: number },
): Promise<void> {
  const file = "/backups/cluster.backup";
  disk.putFile(file, backup);
  const { head, pages } = await openBackup(disk, file);
  while ((await pages.next()).done !== true);
  await restoreInto(disk, { file, head, directory: dataDir }, { ...restorer, copyUuid: undefined });
}

/** Removes the oldest data in `set-aside/` if there is no space for another identity. */
export function freeSetAside(disk: MemoryDisk): void {
  const names = disk.stat(paths.setAside) === undefined ? [] : disk.list(paths.setAside);
  if (names.length >= setAsideCountMax) disk.remove(`${paths.setAside}/${String(names.sort()[0])}`);
}

function unlessDamaged<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (thrown) {
    if (thrown instanceof FatalError) return undefined;
    throw thrown;
  }
}
