/** The entries of an index in `/_plugins/_ism/explain` and `/_plugins/_ism/simulate`. */
import type { IndexLifecycleInfo__Output as Info } from "../../../../common/generated/quidditch/master/IndexLifecycleInfo.js";
import type { LifecycleStepInfo__Output as StepInfo } from "../../../../common/generated/quidditch/master/LifecycleStepInfo.js";
import type { ClusterState } from "../../../../common/model/model.js";
import { timeText } from "../../words.js";
import { policyPrimaryTerm } from "./snapshot-policies.js";

export function explanationBody(info: Info): object {
  const settings = {
    "index.plugins.index_state_management.policy_id": info.policy || null,
    "index.opendistro.index_state_management.policy_id": info.policy || null,
  };
  if (info.status === "unmanaged") return { ...settings, enabled: null };
  const neverFailed = { failed: false, consumed_retries: 0 };
  return {
    ...settings,
    index: info.index_name,
    index_uuid: info.index_uuid,
    policy_id: info.policy,
    policy_seq_no: info.policy_version,
    policy_primary_term: policyPrimaryTerm,
    policy_completed: info.status === "done",
    rolled_over: info.rolled_over_at_ms > 0,
    index_creation_date: info.created_at_ms,
    state: { name: info.state, start_time: info.state_entered_at_ms },
    action: {
      name: info.action,
      // Only states have a recorded start.
      start_time: info.state_entered_at_ms,
      index: info.action === "transition" ? -1 : info.action_position,
      ...neverFailed,
      last_retry_time: 0,
    },
    retry_info: neverFailed,
    enabled: info.status !== "paused" && info.status !== "done",
    ...outlookFields(info),
  };
}

/** `state` is the real one, without the simulated policy. */
export function simulationBody(info: Info, state: ClusterState): object {
  const index = {
    index_name: info.index_name,
    index_uuid: info.index_uuid,
    policy_id: info.policy,
    is_managed: state.indices.get(info.index_name)?.lifecycle !== undefined,
  };
  if (info.status === "unmanaged") return { ...index, error: info.message };
  const evaluation = info.transitions.map((one) => ({
    state_name: one.state,
    condition_met: one.is_met,
    condition_type: one.condition,
    ...nonEmpty({ current_value: one.current_value, required_value: one.required_value }),
  }));
  return {
    ...index,
    current_state: info.state,
    current_action: info.action,
    ...(info.action === "transition" && { transition_evaluation: evaluation }),
    next_state: info.transitions.find((one) => one.is_met)?.state ?? null,
    ...outlookFields(info),
  };
}

export function missingIndexBody(name: string, policy: string): object {
  const error = `no such index [${name}]`;
  return { index_name: name, index_uuid: null, policy_id: policy, is_managed: false, error };
}

function outlookFields(info: Info): object {
  const { status, message, remedy, snapshot } = info;
  return {
    info: { message, status, ...nonEmpty({ remedy, snapshot }) },
    timeline: info.timeline.map(stepBody),
    ...nonEmpty({ final_wait: info.final_wait }),
  };
}

function stepBody({ action, state, description, at_ms: atMs, ...step }: StepInfo): object {
  return {
    action,
    state,
    description,
    ...(atMs === undefined
      ? { after_in_millis: step.after_ms }
      : { time: timeText(atMs), time_in_millis: atMs }),
    ...nonEmpty({ condition: step.condition, earlier_if: step.earlier_if, problem: step.problem }),
  };
}

function nonEmpty(texts: Readonly<Record<string, string>>): object {
  return Object.fromEntries(Object.entries(texts).filter(([, text]) => text !== ""));
}
