/**
 * Predicts the steps of an index: it runs `nextStep` on a copy, with an advancing clock.
 * It assumes that moves, snapshots and proofs take no time, and that the index has a document by
 * the time of a future rollover.
 */
import { assert, assertDefined } from "../../../common/base/assert.js";
import { patchRecord } from "../draft.js";
import { limits } from "../../../common/model/limits.js";
import type { IndexLifecycle } from "../../../common/model/index-lifecycle.js";
import type { Action } from "../../../common/model/lifecycle-policy.js";
import type { ClusterState, IndexRecord } from "../../../common/model/model.js";
import { patchOf } from "../policies/actions.js";
import { newLifecycle, policyOf, positionOf } from "../policies/position.js";
import { type Subject, subjectOf } from "./conditions.js";
import { type Facts, factsOf } from "./facts.js";
import { type DueStep, hasDocuments, nextStep, type Waiting } from "./next-step.js";
import { actionText, conditionsText } from "./texts.js";
import type { IndexSizes, Timeline, TimelineStep } from "./timeline.js";
import { doneWait, pausedWait } from "./waits.js";
import { deletionHold } from "../settings/held-deletions.js";

/** A state has its actions, an announcement and a transition, each after at most three waits. */
const decisionsCountMax = 4 * limits.policyStatesCountMax * (limits.stateItemsCountMax + 2);

type Cause = Pick<TimelineStep, "waitsFor" | "earlierIf">;
const noCause: Cause = { waitsFor: undefined, earlierIf: undefined };

export function previewIndex(
  state: ClusterState,
  index: IndexRecord,
  sizes: IndexSizes | undefined,
  nowMs: number,
): Timeline {
  const policy = policyOf(state, index);
  if (policy === undefined) {
    return { steps: [], end: index.lifecycle === undefined ? doneWait : pausedWait(index) };
  }
  const hold = deletionHold(state.settings, nowMs);
  const facts: Facts = {
    ...factsOf(state, index, { sizes, isProven: true }),
    moves: () => ({ misplacedCount: 0, isMoving: false }),
    holdAt: (atMs) => (hold !== undefined && atMs < hold.untilMs ? hold : undefined),
  };
  return timelineOf(subjectOf(policy, index, facts, nowMs));
}

function timelineOf(start: Subject): Timeline {
  const steps: TimelineStep[] = [];
  let subject = start;
  let cause = noCause;
  /** Time of the last wait with an unknown end. */
  let unknownAtMs: number | undefined;
  for (let count = 0; ; count += 1) {
    assert(count < decisionsCountMax, "a policy has no cycle");
    const { policy, index, facts, nowMs } = subject;
    const decision = nextStep(policy, index, facts, nowMs);
    if (decision.kind === "wait") {
      const later = afterWait(subject, decision);
      if (later === undefined) return { steps, end: decision.wait };
      cause = withWait(cause, subject, decision);
      if (decision.wait.untilMs === undefined) unknownAtMs = nowMs;
      subject = later;
      continue;
    }
    const { kind, text, after } = outcomeOf(subject, decision);
    const atMs = unknownAtMs === undefined ? nowMs : undefined;
    const afterMs = nowMs - (unknownAtMs ?? start.nowMs);
    const { state } = after.record;
    steps.push({ kind, text, state, atMs, afterMs, ...cause, index: after.index });
    if (decision.kind === "delete") return { steps, end: undefined };
    subject = after;
    cause = noCause;
  }
}

/** Returns undefined if neither time nor documents end the wait. */
function afterWait(subject: Subject, { wait, sizeConditions }: Waiting): Subject | undefined {
  const { facts } = subject;
  if (wait.cause === "disabled") return { ...subject, facts: { ...facts, isEnabled: true } };
  const reached = wait.untilMs === undefined ? sizeConditions.slice(0, 1) : [];
  if (wait.untilMs === undefined && reached.length === 0) return undefined;
  const assumed = [...facts.assumed, hasDocuments, ...reached];
  return { ...subject, nowMs: wait.untilMs ?? subject.nowMs, facts: { ...facts, assumed } };
}

function withWait(cause: Cause, subject: Subject, { wait, sizeConditions }: Waiting): Cause {
  if (wait.untilMs === undefined) return { ...cause, waitsFor: cause.waitsFor ?? wait };
  if (sizeConditions.length === 0) return cause;
  return { ...cause, earlierIf: conditionsText(subject, sizeConditions) };
}

interface Outcome extends Pick<TimelineStep, "kind" | "text"> {
  readonly after: Subject;
}

function outcomeOf(subject: Subject, step: DueStep): Outcome {
  const { policy, record, nowMs } = subject;
  if (step.kind === "announce") {
    const after = changed(subject, { announced: { atMs: nowMs, policyVersion: policy.version } });
    return { kind: step.kind, text: "announce a late deletion", after };
  }
  if (step.kind === "transition") {
    const entered = { ...newLifecycle(policy, nowMs, step.to), resumedAtMs: record.resumedAtMs };
    return { kind: step.kind, text: `enter state ${step.to}`, after: changed(subject, entered) };
  }
  const position = assertDefined(positionOf(policy, record), "a state in use exists");
  const action = assertDefined(position.action, "an action is next");
  const advanced = { revision: position.state.revision, nextAction: position.nextAction + 1 };
  const after = changed(subject, advanced, effectOf(subject.index, action));
  const outcome = { kind: action.kind, text: actionText(action), after };
  if (step.kind === "rollover") return { ...outcome, after: rolledOver(after, step.alias) };
  return action.kind === "rollover" ? { ...outcome, text: "skip the rollover" } : outcome;
}

function changed(
  subject: Subject,
  ofRecord: Partial<IndexLifecycle>,
  ofIndex: Partial<IndexRecord> = {},
): Subject {
  const record = { ...subject.record, ...ofRecord };
  return { ...subject, record, index: { ...subject.index, ...ofIndex, lifecycle: record } };
}

function effectOf({ settings }: IndexRecord, action: Action): Partial<IndexRecord> {
  if (action.kind === "close") return { state: "closed" };
  if (action.kind === "open") return { state: "open" };
  const patch = patchOf(action);
  if (patch === undefined) return {};
  const custom = patchRecord(settings.custom, patch.custom ?? {}) ?? settings.custom;
  return { settings: { ...settings, ...patch, custom } };
}

function rolledOver(subject: Subject, alias: string): Subject {
  const { index, nowMs } = subject;
  const rollovers = { ...index.rollovers, [alias]: { atMs: nowMs, metConditions: {} } };
  const other = Object.entries(index.aliasOptions ?? {}).find(
    ([name, { isWriteIndex }]) => name !== alias && isWriteIndex === true,
  );
  const facts: Facts = {
    ...subject.facts,
    writeAlias: other?.[0],
    rolloverTarget: () => ({ alias, role: "replaced" }),
  };
  return { ...subject, index: { ...index, rollovers }, facts };
}
