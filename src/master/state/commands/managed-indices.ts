/** An operator's commands for the policies of indices. Each index has a separate result. */
import type { Steps } from "../../../common/base/steps.js";
import { type Draft, findIndex, type IndexTarget, preconditionFields } from "../draft.js";
import { list, object, optional, string } from "../../../common/model/codec.js";
import { limits } from "../../../common/model/limits.js";
import type { IndexLifecycle } from "../../../common/model/index-lifecycle.js";
import { type LifecyclePolicy, stateNamed } from "../../../common/model/lifecycle-policy.js";
import type { IndexRecord } from "../../../common/model/model.js";
import {
  accepted,
  type CommandResult,
  doneItems,
  isRejection,
  type ItemResult,
  rejected,
  rejection,
  type Rejection,
} from "../outcome.js";
import {
  lifecyclePolicyNotFound,
  policiesGate,
  policyNameProblem,
  unknownStateProblem,
} from "../policies/policy-checks.js";
import { newLifecycle, policyOf } from "../policies/position.js";
import { changeBlock } from "../settings/protections.js";
import { batchProblem, indexTargetProblem, textProblem } from "../validation.js";
import type { CommandTable } from "./definition.js";

interface Batch {
  readonly indices: readonly IndexTarget[];
}

export interface LifecycleAdd extends Batch {
  readonly kind: "lifecycle.add";
  readonly policy: string;
}

export interface LifecycleRemove extends Batch {
  readonly kind: "lifecycle.remove";
}

/** A paused index stays paused. */
export interface LifecycleChange extends Batch {
  readonly kind: "lifecycle.change";
  readonly policy: string;
  /** Default: the state with the name of the present one, or else the default state. */
  readonly state?: string | undefined;
}

/** Resumes paused indices. */
export interface LifecycleRetry extends Batch {
  readonly kind: "lifecycle.retry";
  readonly state?: string | undefined;
}

const indices = list(object<IndexTarget>({ name: string, ...preconditionFields }));

export const managedIndexCommands: CommandTable<
  LifecycleAdd | LifecycleRemove | LifecycleChange | LifecycleRetry
> = {
  "lifecycle.add": {
    block: changeBlock,
    codec: { indices, policy: string },
    validate: (command) => policyNameProblem(command.policy) ?? commandProblem(command),
    apply: (draft, command) => {
      const policy = draft.before.lifecyclePolicies.get(command.policy);
      if (policy === undefined) return rejected(lifecyclePolicyNotFound(command.policy));
      const record = newLifecycle(policy, draft.context.nowMs);
      return changeEach(draft, command, (index) => managedProblem(index) ?? record);
    },
    since: policiesGate,
  },
  // Policies delete under `read_only_allow_delete`, so no block may prevent detaching them.
  "lifecycle.remove": {
    codec: { indices },
    validate: commandProblem,
    apply: (draft, command) =>
      changeEach(draft, command, (index) => (index.lifecycle ? undefined : notManaged(index))),
    since: policiesGate,
  },
  "lifecycle.change": {
    block: changeBlock,
    codec: { indices, policy: string, state: optional(string) },
    validate: (command) => policyNameProblem(command.policy) ?? commandProblem(command),
    apply: (draft, command) => {
      const policy = draft.before.lifecyclePolicies.get(command.policy);
      if (policy === undefined) return rejected(lifecyclePolicyNotFound(command.policy));
      const why = unknownStateProblem("[state]", policy, command.state ?? policy.defaultState);
      if (why !== undefined) return rejected(why);
      return changeEach(draft, command, (index) =>
        index.lifecycle ? moved(draft, index.lifecycle, policy, command.state) : notManaged(index),
      );
    },
    since: policiesGate,
  },
  "lifecycle.retry": {
    block: changeBlock,
    codec: { indices, state: optional(string) },
    validate: commandProblem,
    apply: (draft, command) =>
      changeEach(draft, command, (index) => resumed(draft, index, command.state)),
    since: policiesGate,
  },
};

function commandProblem(command: Omit<LifecycleRetry, "kind">): Rejection | undefined {
  return (
    textProblem("[state]", command.state ?? "", limits.wordLengthMax) ??
    batchProblem(command.indices, indexTargetProblem)
  );
}

/** Returns the next record of an index, or undefined to detach its policy. */
type Edit = (index: IndexRecord) => IndexLifecycle | Rejection | undefined;

function* changeEach(draft: Draft, batch: Batch, edit: Edit): Steps<CommandResult> {
  const results: ItemResult[] = [];
  for (const target of batch.indices) {
    results.push(changeOne(draft, target, edit));
    yield;
  }
  return doneItems(results);
}

function changeOne(draft: Draft, target: IndexTarget, edit: Edit): ItemResult {
  const index = findIndex(draft, target);
  if (isRejection(index)) return rejected(index);
  const lifecycle = edit(index);
  if (lifecycle !== undefined && isRejection(lifecycle)) return rejected(lifecycle);
  if (lifecycle !== index.lifecycle) draft.setMetadata(index.name, { lifecycle });
  return accepted;
}

function moved(
  draft: Draft,
  record: IndexLifecycle,
  policy: LifecyclePolicy,
  state: string | undefined,
): IndexLifecycle {
  const keepsState = state === undefined && stateNamed(policy, record.state) !== undefined;
  if (keepsState && record.policy === policy.name) return record;
  const { enteredAtMs, paused, snapshot } = record;
  const begun = newLifecycle(policy, draft.context.nowMs, keepsState ? record.state : state);
  return { ...begun, ...(keepsState && { enteredAtMs }), paused, snapshot };
}

function resumed(draft: Draft, index: IndexRecord, state?: string): IndexLifecycle | Rejection {
  const { name, lifecycle } = index;
  if (lifecycle === undefined) return notManaged(index);
  if (lifecycle.paused === undefined) {
    const text = `index [${name}] is not paused; its policy continues automatically`;
    return rejection("wrong_state", text, { index: name });
  }
  const policy = policyOf(draft.before, index);
  if (policy === undefined) return lifecyclePolicyNotFound(lifecycle.policy);
  const why = unknownStateProblem("[state]", policy, state ?? lifecycle.state);
  if (why !== undefined) return why;
  const record = moved(draft, lifecycle, policy, state);
  return { ...record, paused: undefined, resumedAtMs: draft.context.nowMs };
}

function managedProblem({ name, lifecycle }: IndexRecord): Rejection | undefined {
  if (lifecycle === undefined) return undefined;
  const text =
    `index [${name}] already has the policy [${lifecycle.policy}]; ` + "change its policy instead";
  return rejection("wrong_state", text, { index: name, policy: lifecycle.policy });
}

function notManaged({ name }: IndexRecord): Rejection {
  return rejection("wrong_state", `index [${name}] has no policy`, { index: name });
}
