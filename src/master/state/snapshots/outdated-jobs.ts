/**
 * Changes the snapshots of a state that continues after later entries were lost. An unfinished
 * snapshot of such a state may have been finished or deleted since, so it must not run again.
 * A deletion can be repeated.
 */
import { PersistentMap } from "../../../common/base/persistent-map.js";
import type { ClusterState } from "../../../common/model/model.js";
import type { SnapshotCreation } from "../../../common/model/snapshot-job.js";

export function unfinishedSnapshots({ snapshotJobs }: ClusterState): SnapshotCreation[] {
  return snapshotJobs.sortedValues().filter((job) => job.stage !== "deleting");
}

export function withoutUnfinishedSnapshots(state: ClusterState): ClusterState {
  let { snapshotJobs } = state;
  for (const { id } of unfinishedSnapshots(state)) snapshotJobs = snapshotJobs.delete(id);
  return { ...state, snapshotJobs };
}

/** For a test copy, which must not act for the original cluster. */
export function withSnapshotsStopped(state: ClusterState): ClusterState {
  const policies = [...state.snapshotPolicies.entries()].map(
    ([name, policy]) => [name, { ...policy, isEnabled: false, enabledAtMs: 0 }] as const,
  );
  return {
    ...state,
    snapshotJobs: PersistentMap.empty(),
    snapshotPolicies: PersistentMap.from(policies),
  };
}
