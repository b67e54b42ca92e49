/** Keeps the proofs of indices, and the policies, consistent with the repositories. */
import { sortedBy } from "../../../common/base/sorted.js";
import type { Draft } from "../draft.js";
import type { SnapshotRef } from "../../../common/model/index-lifecycle.js";
import type { LifecyclePolicySpec } from "../../../common/model/lifecycle-policy.js";

/** Removes each proof that rests on a snapshot that `isLost` selects. */
export function dropProofs(draft: Draft, isLost: (snapshot: SnapshotRef) => boolean): void {
  if (draft.before.lifecyclePolicies.size === 0) return;
  const proven = [...draft.before.indices.values()].filter(({ lifecycle }) => lifecycle?.proof);
  for (const { name, lifecycle } of sortedBy(proven, (index) => index.name)) {
    if (lifecycle?.snapshot === undefined || !isLost(lifecycle.snapshot)) continue;
    draft.setMetadata(name, { lifecycle: { ...lifecycle, proof: undefined } });
  }
}

export function repositoriesOf({ states }: LifecyclePolicySpec): readonly string[] {
  return states
    .flatMap(({ actions }) => actions)
    .flatMap((action) => (action.kind === "snapshot" ? [action.repository] : []));
}
