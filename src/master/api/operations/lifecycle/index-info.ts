/** Describes the position, the wait and the coming steps of one index. */
import { bytesText, durationText } from "../../../../common/base/text.js";
import type { IndexLifecycleInfo__Output as Info } from "../../../../common/generated/quidditch/master/IndexLifecycleInfo.js";
import type { LifecycleStepInfo__Output as StepInfo } from "../../../../common/generated/quidditch/master/LifecycleStepInfo.js";
import type { LifecycleTransitionInfo__Output as TransitionInfo } from "../../../../common/generated/quidditch/master/LifecycleTransitionInfo.js";
import {
  decideFilter,
  decideStorageTier,
  eligibleNodes,
} from "../../../placement/rules/node-selection.js";
import type { ClusterView } from "../../../placement/view/cluster-view.js";
import { replicaWarnings } from "../../../state/indices/allocation-forecast.js";
import {
  isMet,
  presentValue,
  type Subject,
  subjectOf,
} from "../../../state/lifecycle/conditions.js";
import { factsOf } from "../../../state/lifecycle/facts.js";
import { nextStep } from "../../../state/lifecycle/next-step.js";
import { previewIndex } from "../../../state/lifecycle/preview.js";
import { isSizeCondition } from "../../../state/lifecycle/support.js";
import type { Timeline, TimelineStep } from "../../../state/lifecycle/timeline.js";
import type { Wait } from "../../../state/lifecycle/wait.js";
import type { Condition, Transition } from "../../../../common/model/lifecycle-policy.js";
import type { IndexRecord } from "../../../../common/model/model.js";
import { policyOf, positionOf } from "../../../state/policies/position.js";
import type { Basis } from "./basis.js";

export function unmanagedInfo(index: IndexRecord, message = ""): Info {
  const rollovers = Object.values(index.rollovers ?? {});
  return {
    index_name: index.name,
    index_uuid: index.uuid,
    stream: index.stream?.name ?? "",
    created_at_ms: index.createdAtMs,
    rolled_over_at_ms: Math.max(0, ...rollovers.map(({ atMs }) => atMs)),
    status: "unmanaged",
    policy: "",
    policy_version: 0,
    state: "",
    state_entered_at_ms: 0,
    action: "",
    action_position: 0,
    message,
    remedy: "",
    wait_until_ms: 0,
    snapshot: "",
    timeline: [],
    final_wait: "",
    transitions: [],
  };
}

export function indexInfo(index: IndexRecord, basis: Basis, view: ClusterView): Info {
  const { state, nowMs } = basis;
  const { lifecycle } = index;
  if (lifecycle === undefined) return unmanagedInfo(index);
  const policy = policyOf(state, index);
  const sizes = basis.sizesOf(index);
  const facts = factsOf(state, index, { sizes, isProven: lifecycle.proof !== undefined });
  const decision = nextStep(policy, index, facts, nowMs);
  // Only the leader's loop knows why a due step has not happened yet.
  const wait =
    decision.kind === "wait" ? decision.wait : obstacleOf(basis.observedWait(index, policy));
  const timeline = previewIndex(state, index, sizes, nowMs);
  return {
    ...unmanagedInfo(index),
    policy: lifecycle.policy,
    state: lifecycle.state,
    state_entered_at_ms: lifecycle.enteredAtMs,
    snapshot: lifecycle.snapshot?.name ?? "",
    ...(policy && positionFields(subjectOf(policy, index, facts, nowMs))),
    ...waitFields(wait, timeline),
    ...timelineFields(timeline, view),
  };
}

/** Ignores a wait that has ended since the last decision of the loop. */
function obstacleOf(observed: Wait | undefined): Wait | undefined {
  return observed?.isBlocked === true || isWork(observed) ? observed : undefined;
}

function isWork(wait: Wait | undefined): boolean {
  return wait?.cause === "moves" || wait?.cause === "snapshot" || wait?.cause === "proof";
}

function positionFields(subject: Subject): Partial<Info> {
  const position = positionOf(subject.policy, subject.record);
  if (position === undefined) return {};
  const { state, action, nextAction } = position;
  return {
    policy_version: subject.policy.version,
    action: action?.kind ?? "transition",
    action_position: nextAction,
    transitions: action ? [] : state.transitions.map((one) => transitionInfo(one, subject)),
  };
}

function transitionInfo({ to, condition }: Transition, subject: Subject): TransitionInfo {
  return {
    state: to,
    condition: condition?.kind ?? "unconditional",
    is_met: isMet(subject, condition),
    current_value: condition ? presentText(condition, subject) : "",
    required_value: condition?.text ?? "",
  };
}

function presentText(condition: Condition, subject: Subject): string {
  const value = presentValue(subject, condition);
  if (!isSizeCondition(condition)) {
    return value === undefined ? "not rolled over" : durationText(Math.max(0, value));
  }
  if (value === undefined) return "unknown";
  return condition.kind === "min_doc_count" ? String(value) : bytesText(value);
}

function waitFields(wait: Wait | undefined, { steps: [next] }: Timeline): Partial<Info> {
  if (wait === undefined) {
    return { status: "running", message: `next step: ${next?.text ?? "unknown"}` };
  }
  const { message, remedy = "", untilMs = 0 } = wait;
  return { status: statusOf(wait), message, remedy, wait_until_ms: untilMs };
}

function statusOf(wait: Wait): string {
  if (wait.isBlocked) return "blocked";
  if (wait.cause === "done") return "done";
  if (wait.cause === "paused" || wait.cause === "disabled") return "paused";
  return isWork(wait) ? "running" : "waiting";
}

function timelineFields({ steps, end }: Timeline, view: ClusterView): Partial<Info> {
  const texts = end === undefined || end.cause === "done" ? [] : [end.message, end.remedy];
  return {
    timeline: steps.map((step) => stepInfo(step, view)),
    final_wait: texts.filter((text) => text !== undefined).join("; "),
  };
}

function stepInfo(step: TimelineStep, view: ClusterView): StepInfo {
  const movesCopies = step.kind === "allocation" || step.kind === "replica_count";
  return {
    action: step.kind,
    state: step.state,
    description: step.text,
    ...(step.atMs === undefined ? { after_ms: step.afterMs } : { at_ms: step.atMs }),
    condition: step.waitsFor?.message ?? "",
    earlier_if: step.earlierIf ?? "",
    problem: movesCopies ? placementProblem(step.index, view) : "",
  };
}

/** Applies the allocator's rules to the present nodes, except for disks, whose usage changes. */
function placementProblem(index: IndexRecord, view: ClusterView): string {
  if (eligibleNodes({ view, index }).nodes.length > 0) {
    return replicaWarnings(view.state, index)[0] ?? "";
  }
  const problem = "no healthy data node can take the index";
  for (const decide of [decideFilter, decideStorageTier]) {
    for (const node of view.dataNodes) {
      const { verdict, text } = decide({ view, index, node });
      if (verdict === "no") return `${problem}: ${text}`;
    }
  }
  return problem;
}
