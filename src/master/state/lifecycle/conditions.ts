/** Evaluates the ages and sizes in the conditions of a policy. */
import { assertDefined } from "../../../common/base/assert.js";
import type { IndexLifecycle } from "../../../common/model/index-lifecycle.js";
import type {
  Action,
  Condition,
  LifecyclePolicy,
  LifecyclePolicySpec,
  StateSpec,
  Transition,
} from "../../../common/model/lifecycle-policy.js";
import type { IndexRecord } from "../../../common/model/model.js";
import type { Facts } from "./facts.js";
import { isSizeCondition } from "./support.js";

/** A managed index at one moment. */
export interface Subject {
  readonly policy: LifecyclePolicy;
  readonly index: IndexRecord;
  readonly record: IndexLifecycle;
  readonly facts: Facts;
  readonly nowMs: number;
}

export type RolloverAction = Extract<Action, { readonly kind: "rollover" }>;

export function subjectOf(
  policy: LifecyclePolicy,
  index: IndexRecord,
  facts: Facts,
  nowMs: number,
): Subject {
  const record = assertDefined(index.lifecycle, "the index has a policy");
  return { policy, index, record, facts, nowMs };
}

export function hasAction({ actions }: StateSpec, kind: Action["kind"]): boolean {
  return actions.some((action) => action.kind === kind);
}

export function isImmediateRollover(action: Action): boolean {
  if (action.kind !== "rollover") return false;
  return action.conditions.length === 0 || action.conditions.some(({ value }) => value === 0);
}

/** Returns the last condition on each path to a state. */
export function entryConditions({ states }: LifecyclePolicySpec, state: string): Condition[] {
  const targets = new Set([state]);
  const conditions: Condition[] = [];
  for (const target of targets) {
    const entries = states.flatMap(({ name, transitions }) =>
      transitions.filter(({ to }) => to === target).map(({ condition }) => ({ name, condition })),
    );
    for (const { name, condition } of entries) {
      if (condition === undefined) targets.add(name);
      else conditions.push(condition);
    }
  }
  return conditions;
}

/** Returns the lowest age at which a rollover of these states is due, or Infinity. */
export function rolloverAgeMs(states: readonly StateSpec[]): number {
  let ageMs = Infinity;
  for (const { actions } of states) {
    for (const action of actions) {
      if (action.kind !== "rollover") continue;
      if (isImmediateRollover(action)) return 0;
      const age = action.conditions.find(({ kind }) => kind === "min_index_age");
      ageMs = Math.min(ageMs, age?.value ?? Infinity);
    }
  }
  return ageMs;
}

/** A rollover does not count if the index has become the write index of that alias again. */
export function rolledOverAtMs({ index, facts }: Subject): number | undefined {
  const times = Object.entries(index.rollovers ?? {})
    .filter(([alias]) => alias !== facts.writeAlias)
    .map(([, { atMs }]) => atMs);
  return times.length === 0 ? undefined : Math.max(...times);
}

/**
 * Returns the time from which an age counts. The age of an index excludes the time for which its
 * rollover was overdue, because the index has received new documents until then.
 */
function ageStartMs(subject: Subject, { kind }: Condition): number | undefined {
  const { policy, index, record } = subject;
  if (kind === "min_state_age") return record.enteredAtMs;
  const rolledAtMs = rolledOverAtMs(subject);
  if (kind === "min_rollover_age") return rolledAtMs;
  return Math.max(index.createdAtMs, (rolledAtMs ?? 0) - rolloverAgeMs(policy.states));
}

/** Returns the present age or size that the condition limits, or undefined if it is unknown. */
export function presentValue(subject: Subject, condition: Condition): number | undefined {
  const { sizes } = subject.facts;
  if (condition.kind === "min_doc_count") return sizes?.docsCount;
  if (condition.kind === "min_size") return sizes?.sizeBytes;
  if (condition.kind === "min_primary_shard_size") return sizes?.largestShardBytes;
  const startMs = ageStartMs(subject, condition);
  return startMs === undefined ? undefined : subject.nowMs - startMs;
}

/**
 * Returns the time from which the condition is met, or Infinity if time alone does not meet it.
 * For a size that is reached, and without a condition, it returns -Infinity.
 */
export function metAtMs(subject: Subject, condition: Condition | undefined): number {
  if (condition === undefined || subject.facts.assumed.includes(condition)) return -Infinity;
  if (!isSizeCondition(condition)) {
    return (ageStartMs(subject, condition) ?? Infinity) + condition.value;
  }
  return (presentValue(subject, condition) ?? -1) >= condition.value ? -Infinity : Infinity;
}

export function isMet(subject: Subject, condition: Condition | undefined): boolean {
  return metAtMs(subject, condition) <= subject.nowMs;
}

/** Returns the transition that wins if the sizes stay, with its time, `nowMs` or later. */
export function comingTransition(
  subject: Subject,
  { transitions }: StateSpec,
): (Transition & { readonly atMs: number }) | undefined {
  const times = transitions.map((one) => Math.max(subject.nowMs, metAtMs(subject, one.condition)));
  const atMs = Math.min(...times);
  const first = transitions[times.indexOf(atMs)];
  return first === undefined || atMs === Infinity ? undefined : { ...first, atMs };
}
