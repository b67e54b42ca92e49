/**
 * Interprets the objects below `snapshots/` of one cluster.
 *
 * - A marker hides a snapshot, whichever manifests it has or gets later.
 * - Otherwise, only the manifest with the highest rank counts, even if it is unreadable. The leader
 *   that finished the snapshot wrote it. A lower one can have arrived after a sweep of its chains.
 */
import { compareStrings } from "../../../common/base/sorted.js";
import { type SnapshotKey, parseSnapshotKey } from "../../../common/repository/keys.js";
import type { ListedIndex, ListedSnapshot, UnreadableSnapshot } from "./leader-snapshots.js";

export interface UnreadableManifest extends UnreadableSnapshot {
  readonly folder: string;
  /** False if the snapshot was interrupted. Its head can still arrive. */
  readonly hasHead: boolean;
}

export type CachedManifest = ListedSnapshot | UnreadableManifest;

export interface StoredSnapshot {
  readonly id: string;
  /** The times of its markers. */
  readonly markersMs: readonly number[];
  /** The highest rank first. */
  readonly manifests: readonly CachedManifest[];
}

/** The newest restorable state of an index. Primaries continue only these chains. */
export interface IndexTip {
  readonly index: ListedIndex;
  readonly snapshot: ListedSnapshot;
}

export function isReadable(manifest: CachedManifest): manifest is ListedSnapshot {
  return "indices" in manifest;
}

export function storedSnapshotsOf(
  keys: Iterable<SnapshotKey>,
  manifestIn: (folder: string) => CachedManifest | undefined,
): StoredSnapshot[] {
  return [...Map.groupBy(keys, ({ id }) => id)].map(([id, own]) => ({
    id,
    markersMs: own.filter((key) => key.kind === "marker").map(({ atMs }) => atMs),
    manifests: own
      .filter((key) => key.kind === "manifest")
      .sort((a, b) => b.rank.epoch - a.rank.epoch || b.rank.version - a.rank.version)
      .flatMap(({ folder }) => manifestIn(folder) ?? []),
  }));
}

export function visibleManifest(snapshot: StoredSnapshot): CachedManifest | undefined {
  return snapshot.markersMs.length === 0 ? snapshot.manifests[0] : undefined;
}

/** Orders the snapshots of one cluster, the oldest first. */
export function compareSnapshots(a: ListedSnapshot, b: ListedSnapshot): number {
  return a.number - b.number || a.startedAtMs - b.startedAtMs || compareStrings(a.id, b.id);
}

/** The ID shows the kind of a snapshot that has no readable manifest. */
export const anchorIdPrefix = "anchor-of-log-";

export function isAnchor({ id }: { readonly id: string }): boolean {
  return id.startsWith(anchorIdPrefix);
}

/** True for a usable snapshot that a policy has taken of all its indices. */
export function isScheduled({ policy, isExtra, result }: ListedSnapshot): boolean {
  return policy !== "" && !isExtra && result !== "FAILED";
}

/** Returns the version of the cluster state from which the snapshot has its metadata. */
export function versionOf({ folder }: ListedSnapshot): number {
  const key = parseSnapshotKey(folder);
  return key?.kind === "manifest" ? key.rank.version : 0;
}

export function restorableIndices({ result, indices }: ListedSnapshot): readonly ListedIndex[] {
  return result === "FAILED" ? [] : indices.filter(({ isComplete }) => isComplete);
}

/** Takes the listed snapshots of one cluster, the oldest first. Returns the tips by index UUID. */
export function tipsOf(snapshots: readonly ListedSnapshot[]): ReadonlyMap<string, IndexTip> {
  const tips = new Map<string, IndexTip>();
  for (const snapshot of snapshots.toReversed()) {
    for (const index of restorableIndices(snapshot)) {
      if (!tips.has(index.uuid)) tips.set(index.uuid, { index, snapshot });
    }
  }
  return tips;
}
