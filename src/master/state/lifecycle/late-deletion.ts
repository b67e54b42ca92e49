/**
 * Decides if a deletion is late, and must therefore be announced.
 *
 * A deletion is _due_ at the time that the ages in the policy give. It is late if it would happen
 * over 10 minutes after that, or if it was already due when an operator changed, attached or
 * resumed the policy. The time at which a size was reached is unknown, so the earliest possible
 * time counts.
 */
import { assertDefined } from "../../../common/base/assert.js";
import {
  type Condition,
  stateNamed,
  type StateSpec,
} from "../../../common/model/lifecycle-policy.js";
import {
  comingTransition,
  entryConditions,
  hasAction,
  metAtMs,
  rolledOverAtMs,
  rolloverAgeMs,
  type Subject,
} from "./conditions.js";
import { deletionLatenessMsMax } from "./limits.js";

export interface Deletion {
  /** Name of the state with the action `delete`. */
  readonly state: string;
  readonly dueAtMs: number;
  /** Earliest possible time, if no announcement delays it. */
  readonly atMs: number;
}

/**
 * Returns the deletion in this state, or the one that its transitions reach within the delay of an
 * announcement. The index then waits before the transition, so a reverted policy saves it.
 */
export function comingDeletion(subject: Subject, from: StateSpec): Deletion | undefined {
  const { policy, record, facts, nowMs } = subject;
  let dueAtMs = actionsDueAtMs(subject, from);
  let state = from;
  let ahead = subject;
  while (!hasAction(state, "delete")) {
    const next = comingTransition(ahead, state);
    if (next === undefined || next.atMs > nowMs + facts.lateDeleteDelayMs) return undefined;
    const { condition, atMs } = next;
    if (isIndexAge(condition)) dueAtMs = metAtMs(subject, condition);
    if (condition?.kind === "min_state_age") {
      dueAtMs = (state === from ? record.enteredAtMs : dueAtMs) + condition.value;
    }
    state = assertDefined(stateNamed(policy, next.to), "a transition leads to a state");
    // An announcement must not delay a rollover. The check is repeated after it.
    if (facts.writeAlias !== undefined && hasAction(state, "rollover")) return undefined;
    ahead = { ...subject, nowMs: atMs, record: { ...record, enteredAtMs: atMs } };
  }
  return { state: state.name, dueAtMs, atMs: ahead.nowMs };
}

export function isLate(subject: Subject, { dueAtMs, atMs }: Deletion): boolean {
  return dueAtMs <= changedAtMs(subject) || atMs - dueAtMs > deletionLatenessMsMax;
}

/**
 * Returns the ages that lead to the present state, if an operator has raised them all above the age
 * of the index. So a longer retention also saves an index that has already reached `delete`,
 * or a state on the way there.
 *
 * @param exit The condition for leaving the state. A condition on the index itself has priority.
 */
export function raisedAges(subject: Subject, exit?: Condition): readonly Condition[] {
  const { policy, record, nowMs } = subject;
  if (exit !== undefined && exit.kind !== "min_state_age") return [];
  if (changedAtMs(subject) <= record.enteredAtMs) return [];
  const conditions = entryConditions(policy, record.state);
  const isTooYoung = conditions.every((one) => isIndexAge(one) && metAtMs(subject, one) > nowMs);
  return isTooYoung ? conditions : [];
}

function changedAtMs({ policy, record }: Subject): number {
  return Math.max(policy.updatedAtMs, record.resumedAtMs);
}

/**
 * Returns the end of the announced delay. An announcement holds for one version of the policy. It
 * expires soon after its end, because a jump of the clock may have hidden it from the operators.
 */
export function announcementEndMs({ policy, record, facts, nowMs }: Subject): number | undefined {
  if (record.announced?.policyVersion !== policy.version) return undefined;
  // Restored masters can have an announcement from a clock that was ahead.
  if (record.announced.atMs - nowMs > deletionLatenessMsMax) return undefined;
  const endMs = record.announced.atMs + facts.lateDeleteDelayMs;
  return nowMs - endMs > deletionLatenessMsMax ? undefined : endMs;
}

export function isIndexAge(condition: Condition | undefined): boolean {
  return condition?.kind === "min_index_age" || condition?.kind === "min_rollover_age";
}

/** Returns the time at which the actions of the present state were due. */
function actionsDueAtMs(subject: Subject, state: StateSpec): number {
  const rolloverDueAtMs = subject.index.createdAtMs + rolloverAgeMs([state]);
  const hasRolledByAge = rolloverDueAtMs <= (rolledOverAtMs(subject) ?? -1);
  return Math.max(entryDueAtMs(subject), hasRolledByAge ? rolloverDueAtMs : 0);
}

/**
 * Returns the time at which the entry into the present state was due. The record does not name the
 * transition, so this is the latest age that leads here and was reached at the entry.
 */
function entryDueAtMs(subject: Subject): number {
  const { policy, record } = subject;
  const reached = entryConditions(policy, record.state)
    .filter(isIndexAge)
    .map((condition) => metAtMs(subject, condition))
    .filter((atMs) => atMs <= record.enteredAtMs);
  return reached.length === 0 ? record.enteredAtMs : Math.max(...reached);
}
