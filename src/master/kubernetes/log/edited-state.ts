/** Changes a state outside of the log, for the first snapshot of a new log. */
import { hashText } from "../../cluster/machine/machine-codec.js";
import type { MachineState } from "../../cluster/machine/machine.js";
import { updateHash } from "../../state/encoding/hash.js";
import { itemDelta } from "../../state/encoding/items.js";
import type { ClusterMeta } from "../../../common/model/cluster-meta.js";
import {
  unfinishedSnapshots,
  withoutUnfinishedSnapshots,
} from "../../state/snapshots/outdated-jobs.js";
import type { Change } from "../../state/changes.js";
import type { ClusterState } from "../../../common/model/model.js";
import { withHeldDeletions } from "../../state/settings/held-deletions.js";

export function withClusterFields(state: MachineState, fields: Partial<ClusterMeta>): MachineState {
  return withCluster(state, { ...state.cluster, ...fields }, []);
}

/** For a state whose later entries may be lost. */
export function afterLostEntries(state: MachineState, wallMs: number): MachineState {
  const changes = unfinishedSnapshots(state.cluster).map((job): Change => ({
    kind: "snapshotJob",
    id: job.id,
    before: job,
    after: undefined,
  }));
  const settings = withHeldDeletions(state.cluster.settings, Math.max(wallMs, state.timeMs));
  const cluster = { ...withoutUnfinishedSnapshots(state.cluster), settings };
  return withCluster(state, cluster, [...changes, { kind: "settings" }]);
}

function withCluster(
  state: MachineState,
  cluster: ClusterState,
  changes: readonly Change[],
): MachineState {
  const delta = itemDelta({ before: state.cluster, after: cluster, changes });
  return { ...state, cluster, hash: updateHash(state.hash, delta, hashText) };
}
