/** Changes a state outside of the log, for the first snapshot of a new log. */
import { hashText } from "../../cluster/machine/machine-codec.js";
import type { MachineState } from "../../cluster/machine/machine.js";
import { updateHash } from "../../state/encoding/hash.js";
import { itemDelta } from "../../state/encoding/items.js";
import type { ClusterMeta } from "../../state/model/cluster-meta.js";

export function withClusterFields(state: MachineState, fields: Partial<ClusterMeta>): MachineState {
  const before = state.cluster;
  const cluster = { ...before, ...fields };
  const hash = updateHash(state.hash, itemDelta({ before, after: cluster, changes: [] }), hashText);
  return { ...state, cluster, hash };
}
