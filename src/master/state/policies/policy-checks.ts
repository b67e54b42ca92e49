/** Checks of a lifecycle policy that need no state. Messages name the fields of the REST API. */
import { counted } from "../../../common/base/counted.js";
import { patchProblem } from "../commands/indices.js";
import { limits } from "../../../common/model/limits.js";
import {
  type Action,
  type LifecyclePolicySpec,
  lifecyclePolicySpecCodec,
  stateNamed,
  type StateSpec,
} from "../../../common/model/lifecycle-policy.js";
import { rejection, type Rejection } from "../outcome.js";
import { nameProblem, storedValueProblem } from "../snapshots/snapshot-values.js";
import { firstProblem, invalid, wordProblem } from "../validation.js";
import { introducedBy, type Versioned } from "../versions.js";
import { patchOf } from "./actions.js";

export const policiesGate: (state: Versioned) => Rejection | undefined = introducedBy(
  "lifecyclePolicies",
  "a lifecycle policy",
);

export function lifecyclePolicyNotFound(name: string): Rejection {
  const text =
    `lifecycle policy [${name}] not found; ` +
    "to list the policies: `quidditch-admin lifecycle list`";
  return rejection("policy_not_found", text, { policy: name });
}

export function policyNameProblem(name: string): Rejection | undefined {
  return wordProblem("policy name", name, limits.wordLengthMax);
}

export function policyProblem(
  policy: LifecyclePolicySpec,
  featureVersion: number,
): Rejection | undefined {
  const { name, states, templates, defaultState } = policy;
  const patterns = templates.flatMap(({ indexPatterns }) => indexPatterns);
  return (
    policyNameProblem(name) ??
    storedValueProblem("policy", lifecyclePolicySpecCodec, policy) ??
    countProblem("[states]", states, limits.policyStatesCountMax) ??
    countProblem("[ism_template]", templates, limits.policyPatternsCountMax) ??
    countProblem("[ism_template.index_patterns]", patterns, limits.policyPatternsCountMax) ??
    unknownStateProblem("[default_state]", policy, defaultState) ??
    firstProblem(states.entries(), ([at, state]) =>
      stateProblem(policy, state, { field: `states[${String(at)}]`, featureVersion }),
    ) ??
    cycleProblem(states)
  );
}

export function unknownStateProblem(
  label: string,
  policy: LifecyclePolicySpec,
  name: string,
): Rejection | undefined {
  if (stateNamed(policy, name) !== undefined) return undefined;
  const known = policy.states.map((state) => state.name).join(", ");
  return invalid(label, `is [${name}], but policy [${policy.name}] has only the states [${known}]`);
}

function countProblem(label: string, all: readonly unknown[], max: number): Rejection | undefined {
  if (all.length <= max) return undefined;
  return invalid(label, `has ${counted(all.length, "item")}; use at most ${String(max)}`);
}

interface Place {
  readonly field: string;
  readonly featureVersion: number;
}

function stateProblem(
  policy: LifecyclePolicySpec,
  { name, actions, transitions }: StateSpec,
  { field, featureVersion }: Place,
): Rejection | undefined {
  if (policy.states.filter((other) => other.name === name).length > 1) {
    return invalid(`[${field}.name]`, `is [${name}], like that of another state; rename one`);
  }
  return (
    wordProblem(`[${field}.name]`, name, limits.wordLengthMax) ??
    countProblem(`[${field}.actions]`, actions, limits.stateItemsCountMax) ??
    countProblem(`[${field}.transitions]`, transitions, limits.stateItemsCountMax) ??
    firstProblem(actions.entries(), ([at, action]) =>
      actionProblem(action, { field: `${field}.actions[${String(at)}]`, featureVersion }),
    ) ??
    firstProblem(transitions.entries(), ([at, { to }]) =>
      unknownStateProblem(`[${field}.transitions[${String(at)}].state_name]`, policy, to),
    )
  );
}

function actionProblem(action: Action, { field, featureVersion }: Place): Rejection | undefined {
  const problem =
    action.kind === "snapshot"
      ? (nameProblem("repository", action.repository) ??
        nameProblem("snapshot", action.namePattern))
      : patchProblem(patchOf(action) ?? {}, featureVersion);
  return problem && invalid(`[${field}.${action.kind}]`, `is invalid: ${problem.message}`);
}

function cycleProblem(states: readonly StateSpec[]): Rejection | undefined {
  const visited = new Set<string>();
  const visit = (name: string, path: readonly string[]): Rejection | undefined => {
    if (path.includes(name)) {
      const cycle = [...path.slice(path.indexOf(name)), name].join(" -> ");
      return invalid("[transitions]", `form the cycle [${cycle}]; remove one of them`);
    }
    if (visited.has(name)) return undefined;
    visited.add(name);
    const transitions = stateNamed({ states }, name)?.transitions ?? [];
    return firstProblem(transitions, ({ to }) => visit(to, [...path, name]));
  };
  return firstProblem(states, ({ name }) => visit(name, []));
}
