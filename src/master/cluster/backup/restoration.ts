/**
 * Implements `backup restore`: writes a verified backup into an empty data directory, below
 * `set-aside/`, where a member keeps the data of its previous identities (member IDs). The next
 * start of the member restarts the cluster from it (recovery/revival.ts). The identity file is
 * written first, so that after an interrupted restore, the member fails to start instead of
 * treating the directory as empty. A backup can also be restored as a test copy, which has another
 * UUID, no other masters and no data nodes.
 */
import { newShard } from "../../state/indices/shard-copies.js";
import { join } from "node:path";

import { MasterError } from "../../../common/base/errors.js";
import { PersistentMap } from "../../../common/base/persistent-map.js";
import { encodeMeta, hashText, itemLines } from "../machine/machine-codec.js";
import { foundingDirectory } from "../machine/member-directory.js";
import { hashState } from "../../state/encoding/hash.js";
import { stateFromItems, type Item } from "../../state/encoding/items.js";
import { settledAt } from "../../state/backend-move.js";
import type { ClusterState } from "../../../common/model/model.js";
import { dataPaths, writeBootstrapRecord, writeIdentity } from "../../storage/data-directory.js";
import type { Disk } from "../../storage/disk.js";
import { restoreReason, fileNameTime } from "../../storage/set-aside.js";
import {
  SnapshotStore,
  snapshotId,
  type SnapshotWriter,
} from "../../storage/snapshot/snapshot-store.js";
import { openBackup, type BackupHead } from "./backup-reader.js";
import { copiedBytesMax } from "../limits.js";
import { isRestoring } from "../../../common/model/restore-origin.js";
import { withSnapshotsStopped } from "../../state/snapshots/outdated-jobs.js";
import { pausedLifecycle } from "../../../common/model/index-lifecycle.js";

export interface Restorer {
  readonly memberId: number;
  readonly nodeId: string;
  readonly nowMs: number;
  /** UUID of a test copy. Undefined to restore the cluster itself. */
  readonly copyUuid: string | undefined;
  readonly lostNodeIds?: readonly string[] | undefined;
}

/**
 * Makes `directory` look like that of a member after `cluster revive`: a new identity, and the
 * backup as the snapshot of the previous identity.
 */
export async function restoreInto(
  disk: Disk,
  {
    file,
    head,
    directory,
  }: { file: string; readonly head: BackupHead; readonly directory: string },
  restorer: Restorer,
): Promise<void> {
  const { memberId, nodeId, nowMs, copyUuid } = restorer;
  const clusterUuid = copyUuid ?? head.clusterUuid;
  const members = copyUuid === undefined ? head.meta.directory.members : [];
  const self = { memberId, nodeId, address: `${nodeId}:9300` };
  const former = members.find((one) => one.nodeId === nodeId) ?? self;
  const formerMembers = members.length === 0 ? [self] : members;
  const folderName = `${fileNameTime(nowMs)}-${restoreReason}`;
  const addresses = formerMembers.map((one) => one.address);
  disk.makeDirectory(directory);
  writeIdentity(disk, directory, {
    memberId,
    nodeId,
    createdMs: nowMs,
    revives: folderName,
    lostNodeIds: restorer.lostNodeIds,
    replaces: { memberId: former.memberId, reason: restoreReason, clusterUuid, addresses },
  });
  const setAside = dataPaths(join(dataPaths(directory).setAside, folderName));
  disk.makeDirectory(setAside.directory);
  disk.syncDirectory(directory);
  const founders = formerMembers.map((one) => ({
    memberId: one.memberId,
    nodeId: one.nodeId,
    address: one.address,
  }));
  writeBootstrapRecord(disk, setAside.directory, { clusterUuid, members: founders });
  const snapshots = new SnapshotStore({ disk, directory: setAside.snapshots, clusterUuid });
  if (copyUuid === undefined) await copyFile(disk, file, snapshots.receive(snapshotId(head)));
  else await writeTestCopy(snapshots, head, await testCopyOf({ disk, file, nowMs }, copyUuid));
}

async function copyFile(disk: Disk, file: string, writer: SnapshotWriter): Promise<void> {
  const source = disk.open(file, "read");
  const buffer = new Uint8Array(copiedBytesMax);
  try {
    for (let at = 0; ;) {
      const count = await disk.background.pread(source, buffer, at);
      if (count === 0) break;
      await writer.write(buffer.subarray(0, count));
      at += count;
    }
  } catch (thrown) {
    writer.abort();
    throw thrown;
  } finally {
    disk.close(source);
  }
  await writer.finish();
}

/** @throws MasterError `corrupt` */
export async function stateOfBackup(disk: Disk, file: string): Promise<ClusterState> {
  const items: Item[] = [];
  for await (const page of (await openBackup(disk, file)).pages) items.push(...page);
  const decoded = stateFromItems(items);
  if (!decoded.ok) throw new MasterError("corrupt", `${file} cannot be used: ${decoded.problem}`);
  return decoded.state;
}

/**
 * Returns the state of the backup with another cluster UUID, without data nodes and with all shards
 * unassigned, so that the test copy never contacts the data nodes of the original cluster.
 */
async function testCopyOf(
  { disk, file, nowMs }: { disk: Disk; readonly file: string; readonly nowMs: number },
  clusterUuid: string,
): Promise<ClusterState> {
  const state = await stateOfBackup(disk, file);
  const indices = [...state.indices.entries()].map(([name, index]) => {
    const { numberOfReplicas } = index.settings;
    const shards = index.shards.map(({ number, version, lastMoveSeq }) => ({
      ...newShard(number, numberOfReplicas, nowMs),
      version,
      lastMoveSeq,
    }));
    // An index whose restore has ended starts empty, like all others.
    const restoredFrom = isRestoring(index) ? index.restoredFrom : undefined;
    // A policy would write snapshots of the empty index to the repository of the original.
    const lifecycle = index.lifecycle && pausedLifecycle(index.lifecycle);
    return [name, { ...index, shards, restoredFrom, lifecycle }] as const;
  });
  return {
    ...withSnapshotsStopped(state),
    nodes: PersistentMap.empty<never>(),
    absences: PersistentMap.empty<never>(),
    intents: PersistentMap.empty<never>(),
    clusterUuid,
    ...settledAt("raft"),
    adopted: undefined,
    backups: [],
    tombstones: PersistentMap.empty<never>(),
    indices: PersistentMap.from(indices),
  };
}

async function writeTestCopy(
  snapshots: SnapshotStore,
  { term, logIndex, meta }: BackupHead,
  cluster: ClusterState,
): Promise<void> {
  const { clusterUuid, version } = cluster;
  const hash = hashState(cluster, hashText);
  const directory = foundingDirectory([]);
  const text = encodeMeta({ ...meta, clusterUuid, version, hash, directory });
  const writer = await snapshots.create({ logIndex, term, meta: Buffer.from(text, "utf8") });
  for (const { text: lines } of itemLines(cluster)) await writer.write(Buffer.from(lines, "utf8"));
  await writer.finish();
}
