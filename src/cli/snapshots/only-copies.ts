/** Warns before a command deletes the last snapshot of an index that the cluster does not have. */
import type { SnapshotInfo__Output as Snapshot } from "../../common/generated/quidditch/master/SnapshotInfo.js";
import { namesText } from "./snapshot-view.js";

/** Takes the snapshots of the repository, with their absent indices. */
export function onlyCopyWarnings(
  all: readonly Snapshot[],
  isDeleted: (snapshot: Snapshot) => boolean,
): string[] {
  const kept = new Set(
    all.filter((one) => !isDeleted(one)).flatMap((one) => Object.keys(one.absent_indices)),
  );
  const lostIn = (snapshots: readonly Snapshot[]): string[] => {
    const lost = snapshots
      .flatMap((one) => Object.entries(one.absent_indices))
      .filter(([uuid]) => !kept.has(uuid));
    return [...new Set(lost.map(([, name]) => name))];
  };
  const deleted = all.filter(isDeleted);
  const archived = lostIn(deleted.filter((one) => one.is_archive === true));
  const others = lostIn(deleted).filter((name) => !archived.includes(name));
  const advice =
    "To keep an index, restore it first: quidditch-admin snapshot restore INDEX --snapshot SNAPSHOT";
  const text = (names: readonly string[], what: string): string[] =>
    names.length === 0
      ? []
      : [`this deletes the repository's only copy of ${namesText(names)}, ${what}\n${advice}`];
  return [
    ...text(archived, "which a lifecycle policy has archived"),
    ...text(others, "which this cluster does not have"),
  ];
}
