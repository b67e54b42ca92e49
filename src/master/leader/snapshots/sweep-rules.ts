/**
 * Decides which objects a sweep deletes. A plan stays correct, so its requests can be late:
 *
 * - A snapshot continues only a chain of a listed snapshot, or begins one under its own ID. A swept
 *   chain has no listed snapshot, and the snapshot that began it has ended.
 * - A head is written only after its parts, and after a confirmation of the leader. So if a head
 *   can still arrive, the listing shows its folder, which stops the sweep.
 * - A marker is deleted only after a listing without any other object of its snapshot. So a
 *   manifest that is half deleted never becomes visible.
 * - Records are visible only while their snapshot is listed, and they need no other folder.
 *
 * The caller guarantees that no snapshot or anchor ran and no marker was pending during the
 * listing, and that a quorum confirmed the leader after it.
 */
import { chainFolder, founderOf, markerKey } from "../../../common/repository/keys.js";
import {
  isReadable,
  type StoredSnapshot,
  type UnreadableManifest,
  visibleManifest,
} from "./stored-snapshots.js";
import type { DeletionHold } from "../../state/settings/held-deletions.js";
import { snapshotOfRecords } from "../../../common/repository/records.js";

export interface SweepTimes {
  /** The time before the listing. */
  readonly nowMs: number;
  readonly keepDeletedMs: number;
  readonly markerLifeMs: number;
  /** Keeps the snapshots that were deleted before its start, because `keepDeletedMs` can be old. */
  readonly hold?: DeletionHold | undefined;
}

export interface SweepInput extends SweepTimes {
  readonly clusterUuid: string;
  readonly snapshots: readonly StoredSnapshot[];
  readonly chainFolders: readonly string[];
  /** One for each snapshot that has records. */
  readonly recordFolders: readonly string[];
  /** The snapshots from which this cluster restores. A late marker can hit one. */
  readonly restoringIds: ReadonlySet<string>;
}

export interface SweepPlan {
  readonly manifestFolders: readonly string[];
  readonly chainFolders: readonly string[];
  readonly recordFolders: readonly string[];
  readonly markerKeys: readonly string[];
}

/** Returns the manifests whose chains are unknown. The deletion of their snapshots removes them. */
export function sweepBlockers(snapshots: readonly StoredSnapshot[]): UnreadableManifest[] {
  return snapshots
    .flatMap((snapshot) => visibleManifest(snapshot) ?? [])
    .filter((manifest): manifest is UnreadableManifest => !isReadable(manifest));
}

export function planSweep(input: SweepInput): SweepPlan {
  const { snapshots, chainFolders, recordFolders, clusterUuid } = input;
  if (sweepBlockers(snapshots).length > 0) {
    return { manifestFolders: [], chainFolders: [], recordFolders: [], markerKeys: [] };
  }
  const isExpired = (snapshot: StoredSnapshot): boolean =>
    expiryMs(snapshot, input) <= input.nowMs && !input.restoringIds.has(snapshot.id);
  const kept = snapshots.filter((snapshot) => !isExpired(snapshot));
  const needed = chainFoldersOf(clusterUuid, kept);
  const endedIds = new Set<string | undefined>(snapshots.map(({ id }) => id));
  const founderIds = founderIdsOf(input);
  const expiredIds = new Set(snapshots.filter(isExpired).map(({ id }) => id));
  return {
    manifestFolders: snapshots
      .filter(isExpired)
      .flatMap(({ manifests }) => manifests.map(({ folder }) => folder)),
    chainFolders: chainFolders
      .filter((folder) => !needed.has(folder))
      .filter((folder) => endedIds.has(founderOf(folder))),
    recordFolders: recordFolders.filter((folder) => expiredIds.has(snapshotOfRecords(folder))),
    markerKeys: snapshots
      .filter(({ manifests }) => manifests.length === 0)
      .filter(({ id }) => !founderIds.has(id))
      .filter(({ markersMs }) => Math.max(...markersMs) + input.markerLifeMs <= input.nowMs)
      .flatMap(({ id, markersMs }) => markersMs.map((atMs) => markerKey(clusterUuid, id, atMs))),
  };
}

/** True if a deleted snapshot has expired after `sweptAtMs`. */
export function hasNewGarbage(
  snapshots: readonly StoredSnapshot[],
  times: SweepTimes,
  sweptAtMs: number,
): boolean {
  return snapshots
    .map((snapshot) => expiryMs(snapshot, times))
    .some((atMs) => atMs > sweptAtMs && atMs <= times.nowMs);
}

/** Returns the snapshots that have objects but no head and no marker, as after restored masters. */
export function interruptedIds(input: SweepInput): string[] {
  const { snapshots } = input;
  const storedIds = new Set(snapshots.map(({ id }) => id));
  const founderIds = founderIdsOf(input);
  const headless = sweepBlockers(snapshots).filter(({ hasHead }) => !hasHead);
  return [...headless.map(({ id }) => id), ...[...founderIds].filter((id) => !storedIds.has(id))];
}

/** Returns the snapshots whose IDs are in the names of chains or records. */
function founderIdsOf({ chainFolders, recordFolders }: SweepInput): Set<string> {
  const ofChains = chainFolders.flatMap((folder) => founderOf(folder) ?? []);
  return new Set([...ofChains, ...recordFolders.map(snapshotOfRecords)]);
}

/** The oldest marker counts, so that no expiry is reverted. Infinity without a marker. */
function expiryMs({ markersMs }: StoredSnapshot, { keepDeletedMs, hold }: SweepTimes): number {
  const deletedAtMs = Math.min(...markersMs);
  const isHeld = hold !== undefined && deletedAtMs < hold.sinceMs;
  return isHeld ? Infinity : deletedAtMs + keepDeletedMs;
}

/** A lower manifest protects its chains, too, because another cluster can restore from it. */
function chainFoldersOf(clusterUuid: string, snapshots: readonly StoredSnapshot[]): Set<string> {
  const manifests = snapshots.flatMap((snapshot) => snapshot.manifests).filter(isReadable);
  const folders = new Set<string>();
  for (const { uuid: indexUuid, shards } of new Set(manifests.flatMap(({ indices }) => indices))) {
    for (const { number: shard, chain } of shards) {
      folders.add(chainFolder({ clusterUuid, indexUuid, shard, chain }));
    }
  }
  return folders;
}
