/** The inputs of explanations and previews, and their changes for a policy that is only assumed. */
import { rejectionError } from "../../../../common/base/errors.js";
import type { Steps } from "../../../../common/base/steps.js";
import { type Command, dryRun, requireValid } from "../../../state/commands.js";
import { unsupportedReason } from "../../../state/lifecycle/support.js";
import type { IndexSizes } from "../../../state/lifecycle/timeline.js";
import type { Wait } from "../../../state/lifecycle/wait.js";
import type { LifecyclePolicy } from "../../../../common/model/lifecycle-policy.js";
import type { ClusterState, IndexRecord } from "../../../../common/model/model.js";
import { policyOf } from "../../../state/policies/position.js";
import type { ServerDeps } from "../../deps.js";
import { nowMsOf } from "../dangling-indices.js";
import { previewBatchCountMax } from "./limits.js";

export interface Basis {
  readonly state: ClusterState;
  readonly nowMs: number;
  readonly sizesOf: (index: IndexRecord) => IndexSizes | undefined;
  /** The wait that the leader observes. Undefined if the record or the policy is only assumed. */
  readonly observedWait: (index: IndexRecord, policy?: LifecyclePolicy) => Wait | undefined;
}

/** Has no sizes if this member no longer leads, because a committed change must not fail. */
export function currentBasis(deps: ServerDeps): Basis {
  const { state } = deps.controlPlane.local();
  const leader = deps.leaderQueries.lifecycle();
  return {
    state,
    nowMs: nowMsOf(deps),
    sizesOf: (index) => leader?.sizesOf(index),
    observedWait: (index, policy) =>
      state.indices.get(index.name) === index && policyOf(state, index) === policy
        ? leader?.waitOf(index.name)?.wait
        : undefined,
  };
}

/** @throws MasterError if the cluster would reject the command. */
export function assuming(basis: Basis, command: Command): Basis {
  requireValid(command);
  const context = { nowMs: basis.nowMs, uuid: "-".repeat(22), epoch: 0 };
  const { state, result } = dryRun(basis.state, command, context);
  if (!result.ok) throw rejectionError(result);
  return { ...basis, state };
}

/** Gives the policy to each index that can have it, with the commands of a real request. */
export function* assumingAttached(
  basis: Basis,
  policy: LifecyclePolicy,
  indices: readonly IndexRecord[],
): Steps<Basis> {
  const others = indices.filter(({ lifecycle }) => lifecycle?.policy !== policy.name);
  let assumed = basis;
  for (let from = 0; from < others.length; from += previewBatchCountMax) {
    const batch = others
      .slice(from, from + previewBatchCountMax)
      .filter((index) => unsupportedReason(basis.state, index, policy) === undefined);
    const groups = Map.groupBy(batch, ({ lifecycle }): "lifecycle.add" | "lifecycle.change" =>
      lifecycle === undefined ? "lifecycle.add" : "lifecycle.change",
    );
    for (const [kind, group] of groups) {
      const targets = group.map(({ name }) => ({ name }));
      assumed = assuming(assumed, { kind, policy: policy.name, indices: targets });
    }
    yield;
  }
  return assumed;
}
