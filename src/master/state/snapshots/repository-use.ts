/** Finds a repository, and the jobs and restores that use it. */
import { compareStrings } from "../../../common/base/sorted.js";
import { limits } from "../../../common/model/limits.js";
import type { ClusterState } from "../../../common/model/model.js";
import type { EndedJob, Repository } from "../../../common/model/repository.js";
import { isRestoring, type RestoreOrigin } from "../../../common/model/restore-origin.js";
import type { SnapshotJob } from "../../../common/model/snapshot-job.js";
import { rejection, type Rejection } from "../outcome.js";

export function repositoryNotFound(name: string): Rejection {
  const text = `[${name}] missing; register the repository first`;
  return rejection("repository_not_found", text, { repository: name });
}

/** Returns the jobs of a repository, oldest first. */
export function jobsOf(state: ClusterState, repository: string): SnapshotJob[] {
  return [...state.snapshotJobs.values()]
    .filter((job) => job.repository === repository)
    .sort((a, b) => a.version - b.version || compareStrings(a.id, b.id));
}

/** Returns the repository, unless it has got another location after `checkedVersion`. */
export function findRepository(
  state: ClusterState,
  name: string,
  checkedVersion: number,
): Repository | Rejection {
  const repository = state.repositories.get(name);
  if (repository === undefined) return repositoryNotFound(name);
  return repository.locationVersion > checkedVersion ? changedMeanwhile(name) : repository;
}

/** Returns the jobs that have ended after `checkedVersion`, unless some are forgotten. */
export function jobsEndedSince(
  { name, endedJobs }: Repository,
  checkedVersion: number,
): readonly EndedJob[] | Rejection {
  const later = endedJobs.filter(({ version }) => version > checkedVersion);
  return later.length < limits.endedJobsCountMax ? later : changedMeanwhile(name);
}

function changedMeanwhile(repository: string): Rejection {
  const text = `repository [${repository}] has changed during the request; try again`;
  return rejection("version_conflict", text, { repository });
}

/** Returns a rejection while an index still needs a snapshot that `isAffected` selects. */
export function restoreInProgress(
  state: ClusterState,
  isAffected: (origin: RestoreOrigin) => boolean,
): Rejection | undefined {
  for (const index of state.indices.values()) {
    const origin = index.restoredFrom;
    if (origin === undefined || !isAffected(origin) || !isRestoring(index)) continue;
    const { repository, snapshotName: snapshot } = origin;
    const text =
      `index [${index.name}] is being restored from snapshot [${repository}:${snapshot}]; ` +
      "wait for the restore, or delete that index to cancel it";
    return rejection("snapshot_in_use", text, { index: index.name, repository, snapshot });
  }
  return undefined;
}
