/** Selects the policies and indices that a request names. */
import { rejectionError, throwIfRejected } from "../../../../common/base/errors.js";
import { compareStrings, sortSteps } from "../../../../common/base/sorted.js";
import { filterSteps, mapSteps, type Steps } from "../../../../common/base/steps.js";
import { shortened } from "../../../../common/base/text.js";
import { selectNames } from "../../../../common/rest/index-expressions.js";
import type { LifecyclePolicy } from "../../../../common/model/lifecycle-policy.js";
import type { ClusterState, IndexRecord } from "../../../../common/model/model.js";
import { lifecyclePolicyNotFound, policiesGate } from "../../../state/policies/policy-checks.js";
import { catalogOf, withMasterErrors } from "../index-catalog.js";
import { expressionParts } from "../snapshots/content.js";
import { quotedLengthMax } from "./limits.js";

/** @throws MasterError */
export function findPolicy(name: string, state: ClusterState): LifecyclePolicy {
  throwIfRejected(policiesGate(state));
  const policy = state.lifecyclePolicies.get(name);
  if (policy !== undefined) return policy;
  throw rejectionError(lifecyclePolicyNotFound(shortened(name, quotedLengthMax)));
}

/**
 * Sorted by name. Patterns match closed indices and data streams, but no other hidden indices.
 *
 * @throws MasterError
 */
export function* namedIndices(names: readonly string[], state: ClusterState): Steps<IndexRecord[]> {
  const scope = { catalog: catalogOf(state), hasAliases: true };
  const found = yield* withMasterErrors(selectNames(expressionParts(names).join(), {}, scope));
  return yield* recordsIn(
    state,
    found.map((name) => ({ name })),
  );
}

/** Returns the indices of one policy, or of all, sorted by name. */
export function managedIndices(state: ClusterState, policy?: string): Steps<IndexRecord[]> {
  return sortedIndices(
    state,
    ({ lifecycle }) => lifecycle !== undefined && lifecycle.policy === (policy ?? lifecycle.policy),
  );
}

export function* sortedIndices(
  { indices }: ClusterState,
  isSelected: (index: IndexRecord) => boolean,
): Steps<IndexRecord[]> {
  const selected = yield* filterSteps([...indices.values()], isSelected);
  return yield* sortSteps(selected, (one, other) => compareStrings(one.name, other.name));
}

/** Returns the records in `state`, without those of deleted indices. */
export function* recordsIn(
  state: ClusterState,
  indices: readonly Pick<IndexRecord, "name">[],
): Steps<IndexRecord[]> {
  const records = yield* mapSteps(indices, ({ name }) => state.indices.get(name));
  return records.filter((index) => index !== undefined);
}
