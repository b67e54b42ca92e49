/** Finds the position of an index in its lifecycle policy, and the policy of a new index. */
import { assertDefined } from "../../../common/base/assert.js";
import { globOf } from "../../../common/base/glob.js";
import type { IndexLifecycle } from "../../../common/model/index-lifecycle.js";
import {
  type Action,
  type LifecyclePolicy,
  type LifecyclePolicySpec,
  type PolicyState,
  type PolicyTemplate,
  stateNamed,
} from "../../../common/model/lifecycle-policy.js";
import type { ClusterState, IndexRecord } from "../../../common/model/model.js";

export interface Position {
  readonly state: PolicyState;
  /** 0 if the actions of the state have changed since the last step. */
  readonly nextAction: number;
  /** Undefined if only the transitions are left. */
  readonly action: Action | undefined;
}

export function policyOf(
  { lifecyclePolicies }: ClusterState,
  { lifecycle }: Pick<IndexRecord, "lifecycle">,
): LifecyclePolicy | undefined {
  return lifecycle && lifecyclePolicies.get(lifecycle.policy);
}

/** Returns undefined if the policy lacks the state, which only happens to a paused index. */
export function positionOf(policy: LifecyclePolicy, record: IndexLifecycle): Position | undefined {
  const state = stateNamed(policy, record.state);
  if (state === undefined) return undefined;
  const nextAction = state.revision === record.revision ? record.nextAction : 0;
  return { state, nextAction, action: state.actions[nextAction] };
}

/** Returns the record of an index that begins the policy in this state, which must exist. */
export function newLifecycle(
  policy: LifecyclePolicy,
  nowMs: number,
  state: string = policy.defaultState,
): IndexLifecycle {
  const { revision } = assertDefined(stateNamed(policy, state), "the policy has the state");
  return {
    policy: policy.name,
    state,
    revision,
    nextAction: 0,
    enteredAtMs: nowMs,
    resumedAtMs: nowMs,
  };
}

type Candidate = Pick<IndexRecord, "name" | "settings" | "stream">;

const globs = new WeakMap<PolicyTemplate, readonly ((name: string) => boolean)[]>();

/** A name such as `.kibana_1` matches only a pattern that also begins with a dot. */
function testOf(pattern: string): (name: string) => boolean {
  const test = globOf(pattern);
  return pattern.startsWith(".") ? test : (name) => !name.startsWith(".") && test(name);
}

function matches(template: PolicyTemplate, name: string): boolean {
  const tests = globs.get(template) ?? template.indexPatterns.map(testOf);
  globs.set(template, tests);
  return tests.some((test) => test(name));
}

/**
 * Returns the highest priority of the templates that match the index, or -1. A backing index
 * matches by the name of its stream. As in OpenSearch, no other hidden index matches.
 */
export function matchPriority({ templates }: LifecyclePolicySpec, index: Candidate): number {
  if (index.stream === undefined && index.settings.custom["index.hidden"] === "true") return -1;
  const name = index.stream?.name ?? index.name;
  const matching = templates.filter((template) => matches(template, name));
  return Math.max(-1, ...matching.map(({ priority }) => priority));
}

/** Among policies with the same priority, the one whose name sorts first wins. */
export function matchingPolicy(state: ClusterState, index: Candidate): LifecyclePolicy | undefined {
  let best: LifecyclePolicy | undefined;
  let bestPriority = -1;
  for (const policy of state.lifecyclePolicies.sortedValues()) {
    const priority = matchPriority(policy, index);
    if (priority > bestPriority) [best, bestPriority] = [policy, priority];
  }
  return best;
}
