/** Commands that store and delete lifecycle policies. They change no index. */
import { counted } from "../../../common/base/counted.js";
import type { Draft } from "../draft.js";
import { list, natural, optional, string } from "../../../common/model/codec.js";
import { limits } from "../../../common/model/limits.js";
import {
  actionCodec,
  type LifecyclePolicy,
  type LifecyclePolicySpec,
  lifecyclePolicySpecCodec,
  stateNamed,
  type StateSpec,
} from "../../../common/model/lifecycle-policy.js";
import type { ClusterState } from "../../../common/model/model.js";
import { type CommandResult, done, rejected, rejection, type Rejection } from "../outcome.js";
import {
  lifecyclePolicyNotFound,
  policiesGate,
  policyNameProblem,
  policyProblem,
} from "../policies/policy-checks.js";
import { repositoriesOf } from "../policies/proofs.js";
import { changeBlock } from "../settings/protections.js";
import { invalid, naturalProblem } from "../validation.js";
import type { CommandTable } from "./definition.js";

/** An unchanged policy keeps its version, so a tool that stores it again delays no deletion. */
export interface LifecyclePolicySet {
  readonly kind: "lifecyclePolicy.set";
  readonly policy: LifecyclePolicySpec;
  /** 0 if the policy must be new. If omitted, the command creates or replaces the policy. */
  readonly expectedVersion?: number;
}

export interface LifecyclePolicyDelete {
  readonly kind: "lifecyclePolicy.delete";
  readonly name: string;
}

export const lifecyclePolicyCommands: CommandTable<LifecyclePolicySet | LifecyclePolicyDelete> = {
  "lifecyclePolicy.set": {
    block: changeBlock,
    codec: { policy: lifecyclePolicySpecCodec, expectedVersion: optional(natural) },
    validate: ({ policy, expectedVersion = 0 }, featureVersion) =>
      policyProblem(policy, featureVersion) ?? naturalProblem("expected version", expectedVersion),
    apply: store,
    since: policiesGate,
  },
  "lifecyclePolicy.delete": {
    block: changeBlock,
    codec: { name: string },
    validate: ({ name }) => policyNameProblem(name),
    apply: remove,
    since: policiesGate,
  },
};

function store(draft: Draft, command: LifecyclePolicySet): CommandResult {
  const { before, version } = draft;
  const { policy } = command;
  const known = before.lifecyclePolicies.get(policy.name);
  const why =
    versionConflict(before, command) ??
    repositoryProblem(before, policy) ??
    (known && removedStateProblem(before, known, policy));
  if (why !== undefined) return rejected(why);
  const codec = lifecyclePolicySpecCodec;
  if (known !== undefined && codec.text(known) === codec.text(policy)) return done();
  const states = policy.states.map((state) => {
    const old = known && stateNamed(known, state.name);
    const isSame = old !== undefined && effectsText(old) === effectsText(state);
    return { ...state, revision: isSame ? old.revision : version };
  });
  const updatedAtMs = draft.context.nowMs;
  draft.setLifecyclePolicy(policy.name, { ...policy, states, version, updatedAtMs });
  return done();
}

function effectsText({ actions }: StateSpec): string {
  return list(actionCodec).text(actions.map((action) => ({ ...action, storedJson: undefined })));
}

function versionConflict(
  { lifecyclePolicies }: ClusterState,
  { policy: { name }, expectedVersion }: LifecyclePolicySet,
): Rejection | undefined {
  const known = lifecyclePolicies.get(name);
  if (known !== undefined) {
    if (expectedVersion === undefined || expectedVersion === known.version) return undefined;
    const text =
      `lifecycle policy [${name}] already exists with sequence number ${String(known.version)}; ` +
      "to change it, read it and send that number";
    return rejection("version_conflict", text, { policy: name, currentVersion: known.version });
  }
  if (expectedVersion !== undefined && expectedVersion > 0) return lifecyclePolicyNotFound(name);
  const limit = limits.lifecyclePoliciesCountMax;
  if (lifecyclePolicies.size < limit) return undefined;
  const text = `the cluster has ${String(limit)} lifecycle policies, the maximum; delete one first`;
  return rejection("limit_exceeded", text, { limit });
}

function repositoryProblem(state: ClusterState, spec: LifecyclePolicySpec): Rejection | undefined {
  const missing = repositoriesOf(spec).find((name) => !state.repositories.has(name));
  if (missing === undefined) return undefined;
  return invalid("[snapshot.repository]", `is [${missing}]; register that repository first`);
}

function removedStateProblem(
  state: ClusterState,
  known: LifecyclePolicy,
  next: LifecyclePolicySpec,
): Rejection | undefined {
  const removed = known.states.map(({ name }) => name).filter((name) => !stateNamed(next, name));
  if (removed.length === 0) return undefined;
  const users = usersText(state, known.name, (name) => removed.includes(name));
  if (users === undefined) return undefined;
  const text =
    `policy [${known.name}] would lose the state of ${users}; keep the states ` +
    `[${removed.join(", ")}], or move their indices with \`quidditch-admin lifecycle change\``;
  return rejection("wrong_state", text, { policy: known.name });
}

function remove(draft: Draft, { name }: LifecyclePolicyDelete): CommandResult {
  if (!draft.before.lifecyclePolicies.has(name)) return rejected(lifecyclePolicyNotFound(name));
  const users = usersText(draft.before, name, () => true);
  if (users !== undefined) {
    const text =
      `policy [${name}] is in use by ${users}; ` +
      "first detach it with `quidditch-admin lifecycle remove`";
    return rejected(rejection("wrong_state", text, { policy: name }));
  }
  draft.setLifecyclePolicy(name, undefined);
  return done();
}

/** Names the indices in the selected states of a policy. Returns undefined if there are none. */
function usersText(
  { indices }: ClusterState,
  policy: string,
  isSelected: (state: string) => boolean,
): string | undefined {
  const names = [...indices.values()]
    .filter(({ lifecycle }) => lifecycle?.policy === policy && isSelected(lifecycle.state))
    .map(({ name }) => name);
  if (names.length === 0) return undefined;
  const first = `index [${names.reduce((a, b) => (b < a ? b : a))}]`;
  return names.length === 1 ? first : `${first} and ${counted(names.length - 1, "other")}`;
}
