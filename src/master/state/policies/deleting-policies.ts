/** Lists the policies that can delete an index or a snapshot. */
import type { ClusterState } from "../../../common/model/model.js";
import { hasAction } from "../lifecycle/conditions.js";

export interface DeletingPolicy {
  readonly kind: "lifecycle" | "snapshot";
  readonly name: string;
}

export function deletingPolicies(state: ClusterState): DeletingPolicy[] {
  const ofIndices = state.lifecyclePolicies
    .sortedValues()
    .filter(({ states }) => states.some((one) => hasAction(one, "delete")));
  const ofSnapshots = state.snapshotPolicies
    .sortedValues()
    .filter(({ isEnabled, deletion }) => isEnabled && deletion !== undefined);
  return [
    ...ofIndices.map(({ name }) => ({ kind: "lifecycle", name }) as const),
    ...ofSnapshots.map(({ name }) => ({ kind: "snapshot", name }) as const),
  ];
}
