/**
 * Decides the next step of an index in its lifecycle policy. The leader, `explain` and the preview
 * all call {@link nextStep}. There is no failed state: each wait has a cause, and ends with it.
 */
import { assertDefined } from "../../../common/base/assert.js";
import { mayLoseReplicas } from "../indices/replica-expansion.js";
import {
  type Action,
  type Condition,
  type LifecyclePolicy,
  type StateSpec,
  stateNamed,
  type Transition,
} from "../../../common/model/lifecycle-policy.js";
import type { IndexRecord } from "../../../common/model/model.js";
import { stopsWrites } from "../policies/actions.js";
import { type Position, positionOf } from "../policies/position.js";
import { indexSettings, settingValue } from "../../../common/model/settings-table.js";
import {
  hasAction,
  isImmediateRollover,
  isMet,
  type RolloverAction,
  type Subject,
  subjectOf,
} from "./conditions.js";
import type { Facts } from "./facts.js";
import {
  announcementEndMs,
  comingDeletion,
  isLate,
  raisedAges,
  type Deletion,
  isIndexAge,
} from "./late-deletion.js";
import { isSizeCondition, unsupportedAction, unsupportedCondition } from "./support.js";
import type { Wait } from "./wait.js";
import * as waits from "./waits.js";

/** The leader completes `rollover`, `snapshot` and `proof`. The others are steps of the log. */
export type DueStep =
  | { readonly kind: "action" }
  | { readonly kind: "transition"; readonly to: string }
  | { readonly kind: "announce" }
  | { readonly kind: "blockWrites" }
  | { readonly kind: "delete" }
  | { readonly kind: "rollover"; readonly alias: string; readonly met: readonly Condition[] }
  | { readonly kind: "snapshot"; readonly action: Extract<Action, { readonly kind: "snapshot" }> }
  | { readonly kind: "proof" };

export interface Waiting {
  readonly kind: "wait";
  readonly wait: Wait;
  /** Conditions on sizes, each of which would end the wait. */
  readonly sizeConditions: readonly Condition[];
}

export type Decision = DueStep | Waiting;

export const hasDocuments: Condition = { kind: "min_doc_count", value: 1, text: "1" };

/** Without this age, a policy that rolls over empty indices at once would create them in a loop. */
const emptyRolloverAge: Condition = { kind: "min_index_age", value: 5 * 60_000, text: "5m" };

/** @param policy Undefined only for a paused index, whose policy may no longer exist. */
export function nextStep(
  policy: LifecyclePolicy | undefined,
  index: IndexRecord,
  facts: Facts,
  nowMs: number,
): Decision {
  if (index.lifecycle?.paused === true) return waiting(waits.pausedWait(index));
  if (!facts.isEnabled) return waiting(waits.disabledWait);
  const subject = subjectOf(assertDefined(policy, "a policy in use exists"), index, facts, nowMs);
  const position = assertDefined(
    positionOf(subject.policy, subject.record),
    "a state in use exists",
  );
  const { state, action } = position;
  return (
    awaitMoves(subject, position) ??
    (action === undefined ? decideTransition(subject, state) : decideAction(subject, state, action))
  );
}

function waiting(wait: Wait, conditions: readonly Condition[] = []): Waiting {
  return { kind: "wait", wait, sizeConditions: conditions.filter(isSizeCondition) };
}

function conditionsOf({ transitions }: StateSpec): Condition[] {
  return transitions.flatMap(({ condition }) => condition ?? []);
}

/** After `allocation` with `wait_for`, the index waits for its moves, or for a due transition. */
function awaitMoves(subject: Subject, { state, nextAction }: Position): Waiting | undefined {
  const previous = state.actions[nextAction - 1];
  if (previous?.kind !== "allocation" || !previous.waitsForMoves) return undefined;
  if (state.transitions.some(({ condition }) => isMet(subject, condition))) return undefined;
  const moves = subject.facts.moves();
  if (moves.misplacedCount === 0) return undefined;
  const { untilMs, needsSizes } = waits.conditionWait(subject, conditionsOf(state));
  return waiting({ ...waits.movesWait(moves), untilMs, needsSizes });
}

function decideAction(subject: Subject, state: StateSpec, action: Action): Decision {
  if (action.kind === "rollover") return decideRollover(subject, action);
  const obstacle = obstacleOf(subject, action);
  if (obstacle !== undefined) return waiting(obstacle);
  if (action.kind === "delete") return decideDeletion(subject, state);
  return action.kind === "snapshot" ? { kind: "snapshot", action } : { kind: "action" };
}

function obstacleOf({ index, facts }: Subject, action: Action): Wait | undefined {
  const unsupported = unsupportedAction(facts.nodeKind, action);
  if (unsupported !== undefined) return waits.unsupportedWait(unsupported);
  if (stopsWrites(action) && facts.writeAlias !== undefined) {
    return waits.writeIndexWait(index, action.kind, facts.writeAlias);
  }
  if (action.kind === "delete" && facts.deleteBlock !== undefined) {
    return waits.rejectionWait("delete_block", facts.deleteBlock.message);
  }
  if (action.kind !== "replica_count") return undefined;
  if (index.expandsReplicas === true) return waits.autoExpandWait;
  const removesReplicas = action.count < index.settings.numberOfReplicas;
  return removesReplicas && !mayLoseReplicas(index) ? waits.lostPrimaryWait : undefined;
}

function decideRollover(subject: Subject, action: RolloverAction): Decision {
  const { index, facts } = subject;
  const { conditions } = action;
  const target = facts.rolloverTarget();
  const isSkipped = settingValue(index.settings.custom, indexSettings.rolloverSkip);
  if (isSkipped || target?.role === "replaced") return { kind: "action" };
  if (target?.role !== "writer") return waiting(waits.rolloverAliasWait(target?.alias));
  const obstacle = obstacleOf(subject, action);
  if (obstacle !== undefined) return waiting(obstacle);
  const met = conditions.filter((condition) => isMet(subject, condition));
  if (conditions.length > 0 && met.length === 0) {
    return waiting(waits.conditionWait(subject, conditions), conditions);
  }
  return awaitDocuments(subject, action) ?? { kind: "rollover", alias: target.alias, met };
}

function awaitDocuments(subject: Subject, action: RolloverAction): Waiting | undefined {
  const { facts } = subject;
  if (isMet(subject, hasDocuments)) return undefined;
  // A Go data node can report no documents for an index that has some.
  if (action.preventsEmpty && facts.nodeKind !== "go") {
    const wait = facts.sizes === undefined ? waits.unknownSizeWait : waits.emptyWait;
    return waiting(wait, [hasDocuments]);
  }
  if (!isImmediateRollover(action) || isMet(subject, emptyRolloverAge)) return undefined;
  return waiting(waits.conditionWait(subject, [emptyRolloverAge, hasDocuments]), [hasDocuments]);
}

function decideTransition(subject: Subject, state: StateSpec): Decision {
  if (state.transitions.length === 0) return waiting(waits.doneWait);
  const conditions = conditionsOf(state);
  const unsupported = unsupportedCondition(subject.facts.nodeKind, conditions);
  if (unsupported !== undefined) return waiting(waits.unsupportedWait(unsupported));
  const due = state.transitions.find(({ condition }) => isMet(subject, condition));
  if (due === undefined) return awaitConditions(subject, conditions);
  const step = { kind: "transition", to: due.to } as const;
  const deletion = comingDeletion(subject, state);
  if (deletion === undefined) return step;
  const ages = raisedAges(subject, due.condition);
  if (ages.length > 0) return awaitConditions(subject, ages);
  return awaitDeletion(subject, deletion, due) ?? step;
}

/** The index waits before the transition, so that a corrected policy saves it. */
function awaitDeletion(
  subject: Subject,
  deletion: Deletion,
  transition: Transition,
): Decision | undefined {
  const { policy, index, facts, nowMs } = subject;
  const hold = facts.holdAt(nowMs);
  const isHeld = hold !== undefined && !takesSnapshotEarly(policy, transition);
  if (!isHeld && !isLate(subject, deletion)) return undefined;
  // A deletion that cannot happen is not announced.
  const obstacle =
    deletion.state === transition.to ? obstacleOf(subject, { kind: "delete" }) : undefined;
  if (obstacle !== undefined) return waiting(obstacle);
  if (hold !== undefined) return isHeld ? waiting(waits.heldDeletionWait(hold.untilMs)) : undefined;
  const endMs = announcementEndMs(subject);
  if (endMs === undefined) return { kind: "announce" };
  return nowMs < endMs ? waiting(waits.lateDeletionWait(index, endMs)) : undefined;
}

/** Snapshots continue while deletions are held, if a raised age still saves the index afterwards. */
function takesSnapshotEarly(policy: LifecyclePolicy, { to, condition }: Transition): boolean {
  const state = stateNamed(policy, to);
  return state !== undefined && hasAction(state, "snapshot") && isIndexAge(condition);
}

function awaitConditions(subject: Subject, conditions: readonly Condition[]): Waiting {
  const wait = waits.conditionWait(subject, conditions);
  if (wait.untilMs !== undefined || wait.needsSizes === true) return waiting(wait, conditions);
  const target = subject.facts.rolloverTarget();
  if (target?.role !== "writer") return waiting(waits.neverRolledWait);
  // A policy without the action relies on the rollovers of another program.
  const rollsOver = subject.policy.states.some((state) => hasAction(state, "rollover"));
  return waiting(rollsOver ? waits.missedRolloverWait(subject.index, target.alias) : wait);
}

/** The announcement comes after the proof. Otherwise it would expire during a long outage. */
function decideDeletion(subject: Subject, state: StateSpec): Decision {
  const { index, record, facts, nowMs } = subject;
  const ages = raisedAges(subject);
  if (ages.length > 0) return awaitConditions(subject, ages);
  const hold = facts.holdAt(nowMs);
  if (hold !== undefined) return waiting(waits.heldDeletionWait(hold.untilMs));
  const endMs = announcementEndMs(subject);
  if (endMs !== undefined && nowMs < endMs) return waiting(waits.lateDeletionWait(index, endMs));
  if (record.snapshot !== undefined && !facts.isProven) {
    const isBlocked = settingValue(index.settings.custom, indexSettings.writeBlock);
    return { kind: isBlocked ? "proof" : "blockWrites" };
  }
  const deletion = assertDefined(comingDeletion(subject, state), "the state deletes");
  return { kind: endMs === undefined && isLate(subject, deletion) ? "announce" : "delete" };
}
