/** Snapshot policies in the format of OpenSearch, which stores each one as a document. */
import { assertDefined } from "../../../../common/base/assert.js";
import { parseJson } from "../../../../common/base/exact-number.js";
import type { SnapshotPolicyInfo__Output as Policy } from "../../../../common/generated/quidditch/master/SnapshotPolicyInfo.js";

type Spec = NonNullable<Policy["spec"]>;
type Run = Policy["last_success"];

/** The sequence number alone identifies the version of a policy. */
export const policyPrimaryTerm = 1;

export function documentFields({ name, seq_no: seqNo }: Policy): object {
  return {
    _id: `${name}-sm-policy`,
    _version: seqNo + 1,
    _seq_no: seqNo,
    _primary_term: policyPrimaryTerm,
  };
}

/** OpenSearch stores policies as documents, and returns the result of deleting one. */
export function deletionFields(document: object): object {
  return {
    _index: ".opendistro-ism-config",
    ...document,
    result: "deleted",
    forced_refresh: true,
    _shards: { total: 1, successful: 1, failed: 0 },
  };
}

export function policyBody(policy: Policy): object {
  const spec = specOf(policy);
  const fields = {
    name: policy.name,
    description: spec.description,
    schema_version: 1,
    creation: {
      schedule: scheduleBody(spec.creation),
      time_limit: spec.creation_time_limit || undefined,
    },
    deletion: deletionBody(spec),
    snapshot_config: configBody(spec),
    restore_test: { enabled: !spec.skip_restore_test, schedule: scheduleBody(spec.restore_test) },
    // In OpenSearch, this is the interval at which a background job checks the policy.
    schedule: { interval: { start_time: policy.updated_at_ms, period: 1, unit: "Minutes" } },
    enabled: spec.enabled !== false,
    last_updated_time: policy.updated_at_ms,
    enabled_time: policy.enabled_at_ms || undefined,
  };
  return { ...documentFields(policy), sm_policy: fields };
}

function specOf({ spec }: Policy): Spec {
  return assertDefined(spec ?? undefined, "a policy has a spec");
}

function scheduleBody(schedule: Spec["creation"]): object | undefined {
  if (schedule === null) return undefined;
  return { cron: { expression: schedule.expression, timezone: schedule.timezone || "UTC" } };
}

function deletionBody({ deletion, creation }: Spec): object | undefined {
  if (deletion === null) return undefined;
  return {
    schedule: scheduleBody(deletion.schedule ?? creation),
    condition: {
      max_age: deletion.max_age || undefined,
      min_count: deletion.min_count ?? 1,
      max_count: deletion.max_count,
    },
    time_limit: deletion.time_limit || undefined,
    snapshot_pattern: deletion.snapshot_pattern || undefined,
  };
}

function configBody(spec: Spec): object {
  const content = assertDefined(spec.content ?? undefined, "a policy has a content");
  return {
    repository: spec.repository,
    indices: content.indices.join(",") || "*",
    ignore_unavailable: content.ignore_unavailable,
    include_global_state: content.include_global_state !== false,
    partial: content.partial,
    metadata: content.metadata_json === "" ? undefined : parseJson(content.metadata_json),
    date_format: spec.date_format || undefined,
    timezone: spec.timezone || undefined,
  };
}

export function explanationBody(policy: Policy): object {
  const spec = specOf(policy);
  const deletion = workflowBody(policy.next_deletion_at_ms, policy.last_deletion);
  return {
    name: policy.name,
    creation: creationBody(policy),
    ...(spec.deletion && { deletion: { current_state: "DELETION_START", ...deletion } }),
    restore_test: workflowBody(policy.next_test_at_ms, policy.last_test),
    restorable_time: policy.restorable_at_ms || undefined,
    policy_seq_no: policy.seq_no,
    policy_primary_term: policyPrimaryTerm,
    enabled: spec.enabled !== false,
  };
}

function creationBody(policy: Policy): object {
  const { last_success: success, last_failure: failure, running_snapshot: running } = policy;
  const latest = (failure?.ended_at_ms ?? 0) > (success?.ended_at_ms ?? 0) ? failure : success;
  return {
    current_state: running === "" ? "CREATION_START" : "CREATING",
    ...(running !== "" && { started: [running] }),
    ...workflowBody(policy.next_creation_at_ms, latest),
  };
}

function workflowBody(nextAtMs: number, latest: Run): object {
  return {
    ...(nextAtMs > 0 && { trigger: { time: nextAtMs } }),
    ...(latest && { latest_execution: executionBody(latest) }),
  };
}

function executionBody(run: NonNullable<Run>): object {
  const { snapshot, failure } = run;
  const outcome = failure === "" ? "succeeded" : "failed";
  const message = snapshot === "" ? outcome : `${outcome} for snapshot [${snapshot}]`;
  return {
    status: failure === "" ? "SUCCESS" : "FAILED",
    start_time: run.started_at_ms,
    end_time: run.ended_at_ms,
    info: { message, cause: failure || undefined },
  };
}
