/** Finds snapshots by name, among the jobs in the state and the manifests in a repository. */
import { MasterError } from "../../../../common/base/errors.js";
import type { Steps } from "../../../../common/base/steps.js";
import {
  type ListedSnapshot,
  type UnreadableSnapshot,
  isAnchor,
} from "../../../leader/controller.js";
import type { SnapshotCreation } from "../../../../common/model/snapshot-job.js";
import { jobsOf } from "../../../state/snapshots/repository-use.js";
import { warningsCountMax } from "./limits.js";
import { isPattern, labelOf, matcherOf, requireFewPatterns } from "./names.js";
import type { SnapshotCall } from "./snapshot-call.js";

export type CatalogEntry = { readonly repository: string; readonly clusterUuid: string } & (
  | ({ readonly kind: "finished" } & ListedSnapshot)
  | ({ readonly kind: "unfinished" } & SnapshotCreation)
  | ({ readonly kind: "unreadable" } & UnreadableSnapshot)
);

export function unfinishedSnapshots(repository: string, call: SnapshotCall): CatalogEntry[] {
  return jobsOf(call.state, repository)
    .filter((job) => job.stage !== "deleting")
    .map((job) => ({ ...job, kind: "unfinished", clusterUuid: call.clusterUuid }));
}

/** Reads only memory, so it also works while the repository hangs. The oldest comes first. */
export function cachedSnapshots(repository: string, call: SnapshotCall): CatalogEntry[] {
  return withAnchors(repository, call).filter((one) => one.kind !== "finished" || !isAnchor(one));
}

/** Like {@link cachedSnapshots}. Only a restore to a moment sees the anchors of chains. */
export function withAnchors(repository: string, call: SnapshotCall): CatalogEntry[] {
  const { snapshots = [], unreadable = [] } = call.leader.list(repository) ?? {};
  return [
    ...unreadable.map((one) => ({ ...one, repository, kind: "unreadable" as const })),
    ...snapshots.map((one) => ({ ...one, repository, kind: "finished" as const })),
    ...unfinishedSnapshots(repository, call),
  ];
}

export async function freshSnapshots(
  repository: string,
  call: SnapshotCall,
): Promise<CatalogEntry[]> {
  call.repository(repository);
  await call.inTime(call.leader.refresh(repository, "all"));
  if (call.leader.list(repository) !== undefined) return cachedSnapshots(repository, call);
  const text = `repository [${repository}] has changed during the request; try again`;
  throw new MasterError("version_conflict", text, { repository });
}

/** Reads the repository, unless that cannot add a snapshot which `names` selects. */
export async function snapshotsFor(
  repository: string,
  names: readonly string[],
  call: SnapshotCall,
): Promise<CatalogEntry[]> {
  const cached = cachedSnapshots(repository, call);
  const known = new Set([
    "_current",
    ...cached.filter(({ kind }) => kind !== "unreadable").map(({ id }) => id),
    ...cached.filter(({ kind }) => kind === "unfinished").map(({ name }) => name),
  ]);
  return names.every((name) => known.has(name)) ? cached : await freshSnapshots(repository, call);
}

/** If several clusters have used a name, it means the snapshot of `clusterUuid`. */
export function* selectSnapshots(
  entries: readonly CatalogEntry[],
  names: readonly string[],
  clusterUuid: string,
): Steps<{ readonly selected: CatalogEntry[]; readonly unmatched: string[] }> {
  requireFewPatterns(names);
  const selected = new Set<CatalogEntry>();
  const unmatched: string[] = [];
  for (const name of new Set(names)) {
    const found = matchesOf(name, entries, clusterUuid);
    for (const entry of found) selected.add(entry);
    if (found.length === 0 && !["*", "_all", "_current"].includes(name)) unmatched.push(name);
    yield;
  }
  return { selected: entries.filter((entry) => selected.has(entry)), unmatched };
}

function matchesOf(
  name: string,
  entries: readonly CatalogEntry[],
  clusterUuid: string,
): CatalogEntry[] {
  if (name === "_current") return entries.filter(({ kind }) => kind === "unfinished");
  if (!isPattern(name)) return snapshotsNamed(name, entries, clusterUuid);
  const matches = matcherOf(name);
  return entries.filter((entry) => matches(entry.name));
}

function snapshotsNamed(
  name: string,
  entries: readonly CatalogEntry[],
  clusterUuid: string,
): CatalogEntry[] {
  const found = entries.filter((entry) => entry.name === name || entry.id === name);
  const own = found.filter((entry) => entry.clusterUuid === clusterUuid);
  return own.length > 0 ? own : found;
}

/** Returns undefined if the name is unknown. @throws MasterError if the snapshot is unusable. */
export function findRestorable(
  name: string,
  entries: readonly CatalogEntry[],
  clusterUuid: string,
): ListedSnapshot | undefined {
  const [entry, other] = snapshotsNamed(name, entries, clusterUuid);
  if (entry === undefined) return undefined;
  const error = (text: string): MasterError =>
    new MasterError("restore_rejected", `${labelOf(entry.repository, name)} ${text}`);
  if (other !== undefined) {
    throw error(`is the name of several snapshots; use a UUID, such as ${entry.id} or ${other.id}`);
  }
  if (entry.kind === "unfinished") throw error("is in progress; wait until it has ended");
  if (entry.kind === "finished" && entry.result !== "FAILED") return entry;
  throw error(`cannot be restored: ${entry.reason}; use another snapshot`);
}

export function unreadableWarnings(entries: readonly CatalogEntry[]): string[] {
  return entries
    .filter((entry) => entry.kind === "unreadable")
    .slice(0, warningsCountMax)
    .map(({ repository, name, reason }) => `${labelOf(repository, name)} is unreadable: ${reason}`);
}

export function snapshotMissing(repository: string, name: string): MasterError {
  return new MasterError("snapshot_not_found", `${labelOf(repository, name)} is missing`);
}
