/** Warnings for the response to a request that stores or attaches a lifecycle policy. */
import { counted } from "../../../common/base/counted.js";
import type { Steps } from "../../../common/base/steps.js";
import { durationText } from "../../../common/base/text.js";
import { type LifecyclePolicySpec, stateNamed } from "../../../common/model/lifecycle-policy.js";
import type { ClusterState, IndexRecord } from "../../../common/model/model.js";
import { stopsWrites } from "../policies/actions.js";
import { entryConditions, hasAction, isImmediateRollover, rolloverAgeMs } from "./conditions.js";
import { deletionWarningMs } from "./limits.js";
import { previewIndex } from "./preview.js";
import { nodeKindOf } from "./support.js";
import type { IndexSizes } from "./timeline.js";
import type { Wait, WaitCause } from "./wait.js";

/** Returns the warnings that do not depend on an index. */
export function policyWarnings(policy: LifecyclePolicySpec): string[] {
  const actions = policy.states.flatMap((state) => state.actions);
  const kinds = new Set(actions.map(({ kind }) => kind));
  const warnings: string[] = [];
  if (kinds.has("force_merge")) {
    warnings.push("the action [force_merge] only blocks writes; it merges nothing");
  }
  if (kinds.has("index_priority")) {
    warnings.push("the action [index_priority] is stored, but has no effect");
  }
  if (actions.some(({ storedJson }) => storedJson !== undefined)) {
    warnings.push("[retry] and [timeout] have no effect: an action is repeated until it succeeds");
  }
  if (!kinds.has("rollover")) return warnings;
  if (rolloverAgeMs(policy.states) === Infinity && deletesByIndexAge(policy)) {
    warnings.push(
      "the rollover has only sizes, so an index can be deleted with its newest documents; for " +
        "the deletion, replace [min_index_age] with [min_rollover_age]",
    );
  }
  const immediate = policy.states.filter((state) => state.actions.some(isImmediateRollover));
  if (immediate.some(({ name }) => entryConditions(policy, name).length === 0)) {
    warnings.push(
      "the rollover is due at once, so it creates an index every few seconds while documents " +
        "arrive; add a condition, such as [min_index_age]",
    );
  }
  return [...warnings, ...earlyActionWarnings(policy)];
}

function deletesByIndexAge(policy: LifecyclePolicySpec): boolean {
  return policy.states
    .filter((state) => hasAction(state, "delete"))
    .flatMap(({ name }) => entryConditions(policy, name))
    .some(({ kind }) => kind === "min_index_age");
}

/** Finds an action that stops writes, and that an index can reach before its rollover. */
function earlyActionWarnings(policy: LifecyclePolicySpec): string[] {
  const reached = new Set([policy.defaultState]);
  for (const name of reached) {
    const { actions = [], transitions = [] } = stateNamed(policy, name) ?? {};
    const first = actions.find((action) => action.kind === "rollover" || stopsWrites(action));
    if (first === undefined) {
      for (const { to } of transitions) reached.add(to);
    } else if (first.kind !== "rollover") {
      const place = `the action [${first.kind}] of state [${name}]`;
      return [`a write index will wait at ${place}; move the action [rollover] before it`];
    }
  }
  return [];
}

interface ComingDeletion {
  readonly name: string;
  readonly afterMs: number;
}

/** Previews the indices, which have their new policy in `state`. */
export function* indexWarnings(
  state: ClusterState,
  indices: Iterable<IndexRecord>,
  sizesOf: (index: IndexRecord) => IndexSizes | undefined,
  nowMs: number,
): Steps<string[]> {
  const blocked = new Map<WaitCause, { readonly wait: Wait; readonly names: string[] }>();
  const deletions: ComingDeletion[] = [];
  const onGoNodes: string[] = [];
  for (const index of indices) {
    yield;
    const { name } = index;
    const { steps, end } = previewIndex(state, index, sizesOf(index), nowMs);
    if (end === undefined) {
      const afterMs = (steps.at(-1)?.atMs ?? Infinity) - nowMs;
      if (afterMs <= deletionWarningMs) deletions.push({ name, afterMs });
      if (nodeKindOf(state, index) === "go") onGoNodes.push(name);
    } else if (end.isBlocked) {
      const group = blocked.get(end.cause) ?? { wait: end, names: [] };
      blocked.set(end.cause, group);
      group.names.push(name);
    }
  }
  const ofWaits = [...blocked.values()].map(({ wait, names }) => waitWarning(wait, names));
  return [...deletionWarnings(deletions), ...ofWaits, ...goWarnings(onGoNodes)];
}

function deletionWarnings(deletions: readonly ComingDeletion[]): string[] {
  if (deletions.length === 0) return [];
  const first = deletions.reduce((best, one) => (one.afterMs < best.afterMs ? one : best));
  return [
    `the policy deletes ${counted(deletions.length, "index", "indices")} within a day, first ` +
      `[${first.name}] in ${durationText(first.afterMs)}; to see all steps: ` +
      "`quidditch-admin lifecycle plan`",
  ];
}

function waitWarning({ message, remedy }: Wait, names: readonly string[]): string {
  const text = `${namesText(names)} will not finish the policy: ${message}`;
  return remedy === undefined ? text : `${text}; ${remedy}`;
}

function goWarnings(names: readonly string[]): string[] {
  if (names.length === 0) return [];
  return [`deleting ${namesText(names)} frees no disk space, because Go data nodes keep the files`];
}

function namesText([first = "", ...others]: readonly string[]): string {
  return `index [${first}]${others.length > 0 ? ` and ${String(others.length)} more` : ""}`;
}
