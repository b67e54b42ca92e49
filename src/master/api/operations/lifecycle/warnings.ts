/** The warnings for a request that stores or attaches a policy. Its preview returns the same. */
import type { Steps } from "../../../../common/base/steps.js";
import { durationText, shellWord } from "../../../../common/base/text.js";
import { hasAction } from "../../../state/lifecycle/conditions.js";
import { isSizeCondition } from "../../../state/lifecycle/support.js";
import { deletionWarningMs } from "../../../state/lifecycle/limits.js";
import { indexWarnings, policyWarnings } from "../../../state/lifecycle/warnings.js";
import type { LifecyclePolicy } from "../../../../common/model/lifecycle-policy.js";
import type { ClusterState, IndexRecord } from "../../../../common/model/model.js";
import { matchingPolicy, matchPriority } from "../../../state/policies/position.js";
import { writesTo } from "../../../state/policies/write-index.js";
import { listed } from "../../words.js";
import type { Basis } from "./basis.js";
import { sortedIndices } from "./selection.js";

/** The state of `basis` contains the policy. */
export function* storingWarnings(policy: LifecyclePolicy, { state }: Basis): Steps<string[]> {
  const unmanaged = yield* sortedIndices(
    state,
    (index) => index.lifecycle === undefined && matchPriority(policy, index) >= 0,
  );
  const general = [...retentionWarnings(policy), ...policyWarnings(policy)];
  if (unmanaged.length === 0) return general;
  const names = listed(unmanaged.map(({ name }) => `[${name}]`));
  const command = `quidditch-admin lifecycle add ${shellWord(policy.name)} INDEX`;
  const text =
    `[ism_template] applies only to new indices, not to ${names}; ` + `to add them: \`${command}\``;
  return [text, ...general];
}

/** Needs no index, so it also finds `30m` instead of `30d` in a new policy. */
function retentionWarnings({ states, defaultState }: LifecyclePolicy): string[] {
  // The lowest age at the entry into each state. No path has more steps than there are states.
  const agesMs = new Map([[defaultState, 0]]);
  const ageMsOf = (state: string): number => agesMs.get(state) ?? Infinity;
  for (const { name, transitions } of states.flatMap(() => states)) {
    for (const { to, condition } of transitions) {
      if (condition !== undefined && isSizeCondition(condition)) continue;
      const startMs = condition?.kind === "min_state_age" ? ageMsOf(name) : 0;
      const entryMs = Math.max(ageMsOf(name), startMs + (condition?.value ?? 0));
      agesMs.set(to, Math.min(ageMsOf(to), entryMs));
    }
  }
  const deleting = states.filter((state) => hasAction(state, "delete"));
  const ageMs = Math.min(...deleting.map(({ name }) => ageMsOf(name)));
  if (ageMs >= deletionWarningMs) return [];
  return [`the policy can delete documents after only ${durationText(ageMs)}; check its ages`];
}

/** The indices already have their new policy. Coming deletions are first in the result. */
export function* attachingWarnings(
  indices: readonly IndexRecord[],
  { state, sizesOf, nowMs }: Basis,
): Steps<string[]> {
  const warnings = yield* indexWarnings(state, indices, sizesOf, nowMs);
  for (const index of indices) {
    const ofSuccessor = successorWarnings(index, state);
    if (ofSuccessor.length > 0) return [...warnings, ...ofSuccessor];
    yield;
  }
  return warnings;
}

/** Warns if the next rollover of a stream reverts the choice of its policy. */
function successorWarnings(index: IndexRecord, state: ClusterState): string[] {
  const { stream, lifecycle } = index;
  if (stream === undefined || !writesTo(state, stream.name, index)) return [];
  const next = matchingPolicy(state, index);
  if (next === undefined || next.name === lifecycle?.policy) return [];
  return [
    `new indices of data stream [${stream.name}] get the policy [${next.name}]; ` +
      "to prevent that, change its [ism_template]",
  ];
}
