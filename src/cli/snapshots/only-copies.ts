/** Warns before a command deletes the last snapshot of an index that the cluster does not have. */
import type { SnapshotInfo__Output as Snapshot } from "../../common/generated/quidditch/master/SnapshotInfo.js";
import { namesText } from "./snapshot-view.js";
import { commandLine } from "../../common/base/text.js";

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
  const place = commandLine`--repository=${deleted[0]?.repository ?? ""} --cluster=${deleted[0]?.cluster_uuid ?? ""}`;
  const advice =
    `To keep an index, restore it first: quidditch-admin snapshot restore INDEX --snapshot SNAPSHOT ${place}\n` +
    "If no snapshot lists it, use --at latest instead of --snapshot";
  const text = (names: readonly string[], what: string): string[] =>
    names.length === 0
      ? []
      : [`this deletes the repository's only copy of ${namesText(names)}${what}\n${advice}`];
  return [
    ...text(archived, ", which a lifecycle policy has archived"),
    ...text(others, "; this cluster has no such index"),
  ];
}
