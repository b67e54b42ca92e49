/** Checks the streams and the steps in each entry. It calls no code of the product for policies. */
import { assertDefined } from "../../../src/common/base/assert.js";
import type { IndexLifecycle } from "../../../src/common/model/index-lifecycle.js";
import type {
  Action,
  Condition,
  LifecyclePolicy,
  PolicyState,
} from "../../../src/common/model/lifecycle-policy.js";
import type { IndexRecord } from "../../../src/common/model/model.js";
import type { Step } from "../../../src/master/state/policies/step.js";
import type { Findings } from "../violation.js";
import type { Entry } from "./scene.js";

/** An applied step. All records except `next` are those before the entry. */
export interface TakenStep extends Entry {
  readonly step: Step;
  readonly index: IndexRecord;
  readonly next: IndexRecord | undefined;
  readonly record: IndexLifecycle;
  readonly policy: LifecyclePolicy;
  readonly state: PolicyState;
  readonly position: number;
  /** The action that the step completes. */
  readonly action: Action | undefined;
}

export const enabledKey = "plugins.index_state_management.enabled";

export function takenStepOf(entry: Entry): TakenStep | undefined {
  const { command, before, after } = entry;
  if (command.kind !== "lifecycle.step") return undefined;
  const { name, step } = command;
  const index = assertDefined(before.indices.get(name), "a step has an index");
  const record = assertDefined(index.lifecycle, "the index is managed");
  const policy = assertDefined(before.lifecyclePolicies.get(record.policy), "the policy exists");
  const found = policy.states.find((one) => one.name === record.state);
  const state = assertDefined(found, "the state exists");
  const position = state.revision === record.revision ? record.nextAction : 0;
  const completes = ["action", "rollover", "snapshot", "delete"].includes(step.kind);
  const action = completes ? state.actions[position] : undefined;
  const next = after.indices.get(name);
  return { ...entry, step, index, next, record, policy, state, position, action };
}

/** The alias `app` is on one index, unless it has `is_write_index`. */
export function isWriteIndex({ aliases, aliasOptions }: IndexRecord): boolean {
  return Object.keys(aliases).some((alias) => aliasOptions?.[alias]?.isWriteIndex !== false);
}

export function checkStream(findings: Findings, indices: readonly IndexRecord[]): void {
  const members = indices.filter(({ stream, aliases }) => stream ?? "logs" in aliases);
  const generations = members.map(({ stream }) => stream?.generation ?? 0);
  for (const index of members) {
    const isNewest = index.stream?.generation === Math.max(...generations);
    const isMarked = index.stream?.name === "logs" && "logs" in index.aliases;
    const isValid = isMarked && isWriteIndex(index) === isNewest;
    findings.expect(isValid, "stream", () => `${index.name} has a wrong alias or mark`);
  }
  const areUnique = new Set(generations).size === members.length;
  findings.expect(areUnique, "stream", () => "two indices have the same generation");
}

export function checkStep(findings: Findings, taken: TakenStep): void {
  const { index, record, action, before } = taken;
  const subject = (): string => `${action?.kind ?? taken.step.kind} of ${index.name}`;
  findings.expect(!record.paused && before.settings[enabledKey] !== "false", "paused", subject);
  findings.expect(isRecorded(taken), "record", subject);
  findings.expect(isDue(taken), "early", subject);
  const stopsWrites = /read_only|force_merge|close|delete|blockWrites/.test(
    action?.kind ?? taken.step.kind,
  );
  findings.expect(!stopsWrites || !isWriteIndex(index), "write index", subject);
  if (action !== undefined) findings.expect(hasEffect(taken, action), "effect", subject);
}

/** Returns the time at which an age is reached. Undefined for a size, and without a condition. */
export function dueMsOf(taken: TakenStep, condition: Condition | undefined): number | undefined {
  const { index, record, policy } = taken;
  const [rollover] = isWriteIndex(index) ? [] : Object.values(index.rollovers ?? {});
  if (condition?.kind === "min_state_age") return record.enteredAtMs + condition.value;
  if (condition?.kind === "min_rollover_age") return (rollover?.atMs ?? Infinity) + condition.value;
  if (condition?.kind !== "min_index_age") return undefined;
  const limit = policy.states
    .flatMap(({ actions }) => actions)
    .flatMap((action) => (action.kind === "rollover" ? action.conditions : []))
    .find(({ kind }) => kind === "min_index_age");
  const overdueMs = rollover && limit ? rollover.atMs - index.createdAtMs - limit.value : 0;
  return index.createdAtMs + Math.max(0, overdueMs) + condition.value;
}

/** Any size can be reached, as far as this checker knows. */
export function mayBeMet(taken: TakenStep, condition: Condition | undefined): boolean {
  return (dueMsOf(taken, condition) ?? 0) <= Math.max(taken.atMs, taken.proposedAtMs);
}

function isDue(taken: TakenStep): boolean {
  const { step, state, action } = taken;
  if (step.kind === "transition") {
    return state.transitions.some((one) => one.to === step.to && mayBeMet(taken, one.condition));
  }
  if (step.kind !== "rollover") return true;
  return action?.kind === "rollover" && action.conditions.some((one) => mayBeMet(taken, one));
}

function isRecorded({ step, next, state, position, action }: TakenStep): boolean {
  if (step.kind === "delete") return action?.kind === "delete";
  const { state: name, nextAction } = next?.lifecycle ?? {};
  if (step.kind === "transition") {
    return position === state.actions.length && name === step.to && nextAction === 0;
  }
  return name === state.name && nextAction === position + (action ? 1 : 0);
}

function hasEffect({ next, step, after }: TakenStep, action: Action): boolean {
  if (next === undefined) return action.kind === "delete";
  const { custom, numberOfReplicas } = next.settings;
  const isBlocked = custom["index.blocks.write"] === "true";
  if (action.kind === "replica_count") return numberOfReplicas === action.count;
  if (action.kind === "allocation") {
    return (["require", "include"] as const).every((filter) =>
      Object.entries(action[filter]).every(
        ([key, value]) => custom[`index.routing.allocation.${filter}.${key}`] === value,
      ),
    );
  }
  const passesPolicy =
    step.kind !== "rollover" || after.indices.get(step.create.name)?.lifecycle !== undefined;
  return {
    rollover: !isWriteIndex(next) && passesPolicy,
    read_only: isBlocked,
    force_merge: isBlocked,
    read_write: !isBlocked,
    close: next.state === "closed",
    open: next.state === "open",
    index_priority: "index.priority" in custom,
    snapshot: step.kind === "snapshot",
    delete: false,
  }[action.kind];
}
