/** Handlers that store, list, start, stop and delete snapshot policies. */
import { invalidField, rejectionError, throwIfRejected } from "../../../../common/base/errors.js";
import { mapSteps } from "../../../../common/base/steps.js";
import { shortened } from "../../../../common/base/text.js";
import { type PolicyHealth, policyTimes } from "../../../leader/controller.js";
import type { SnapshotPolicyInfo__Output as PolicyInfo } from "../../../../common/generated/quidditch/master/SnapshotPolicyInfo.js";
import type { SnapshotPolicyRun__Output as PolicyRun } from "../../../../common/generated/quidditch/master/SnapshotPolicyRun.js";
import type { HandlerRequest, ResponseOf } from "../../../../common/net/protocol/methods.js";
import type { ClusterState } from "../../../../common/model/model.js";
import {
  type SnapshotPolicy,
  type TaskResult,
  type TaskStatus,
} from "../../../../common/model/snapshot-policy.js";
import { policyNotFound } from "../../../state/snapshots/policy-runs.js";
import { jobsOf } from "../../../state/snapshots/repository-use.js";
import { snapshotsGate } from "../../../state/snapshots/snapshot-values.js";
import { selectAmong } from "./content.js";
import { nameBytesMax } from "./limits.js";
import { isPattern, selectByName } from "./names.js";
import { requestedPolicy, specMessage, rejectAmbiguous } from "./policy-spec.js";
import type { SnapshotCall } from "./snapshot-call.js";
import { policyTimeMs } from "../../../state/snapshots/wall-times.js";

/** As in OpenSearch, the repository and the indices need not exist yet. */
export async function putSnapshotPolicy(
  { name, spec, create_only: mustBeNew, if_seq_no: seqNo }: HandlerRequest<"PutSnapshotPolicy">,
  call: SnapshotCall,
): Promise<PolicyInfo> {
  call.requireFeature();
  if (spec === null) throw invalidField("spec", "spec is required");
  if (mustBeNew && seqNo !== undefined) {
    throw invalidField("if_seq_no", "a new policy has no sequence number; omit if_seq_no");
  }
  const policy = requestedPolicy(name, spec, call.deps.clock.wallMs());
  rejectAmbiguous(policy, call.state.snapshotPolicies.get(name));
  // Rejects a malformed expression now, and not at the first run.
  await call.run(selectAmong({ indices: [...policy.indices], ignore_unavailable: true }, []));
  if (seqNo !== undefined) findPolicy(name, call.state);
  const expectedVersion = mustBeNew ? 0 : seqNo;
  await call.write({
    kind: "snapshotPolicy.set",
    policy,
    ...(expectedVersion !== undefined && { expectedVersion }),
  });
  return currentInfo(name, call);
}

export async function listSnapshotPolicies(
  { names }: HandlerRequest<"ListSnapshotPolicies">,
  call: SnapshotCall,
): Promise<ResponseOf<"ListSnapshotPolicies">> {
  const { state } = call;
  const { selected, unmatched } = selectByName([...state.snapshotPolicies.sortedValues()], names);
  const missing = unmatched.find((name) => !isPattern(name));
  if (missing !== undefined) throw rejectionError(policyNotFound(missing));
  const health = healthOf(call);
  return { policies: await call.run(mapSteps(selected, (one) => policyInfo(one, call, health))) };
}

export async function enableSnapshotPolicy(
  { name, enabled }: HandlerRequest<"EnableSnapshotPolicy">,
  call: SnapshotCall,
): Promise<PolicyInfo> {
  await call.write({ kind: "snapshotPolicy.enable", name, isEnabled: enabled });
  return currentInfo(name, call);
}

export async function deleteSnapshotPolicy(
  { name }: HandlerRequest<"DeleteSnapshotPolicy">,
  call: SnapshotCall,
): Promise<PolicyInfo> {
  const info = currentInfo(name, call);
  await call.write({ kind: "snapshotPolicy.delete", name });
  return info;
}

/** @throws MasterError */
export function findPolicy(name: string, state: ClusterState): SnapshotPolicy {
  throwIfRejected(snapshotsGate(state));
  const policy = state.snapshotPolicies.get(name);
  if (policy === undefined) throw rejectionError(policyNotFound(shortened(name, nameBytesMax)));
  return policy;
}

/** Empty if this member no longer leads, because a committed change must not fail. */
function healthOf({ deps }: SnapshotCall): readonly PolicyHealth[] {
  return deps.leaderQueries.snapshots()?.health().policies ?? [];
}

function currentInfo(name: string, call: SnapshotCall): PolicyInfo {
  return policyInfo(findPolicy(name, call.state), call, healthOf(call));
}

function policyInfo(
  policy: SnapshotPolicy,
  { state, deps }: SnapshotCall,
  health: readonly PolicyHealth[],
): PolicyInfo {
  const { name, tasks } = policy;
  const times = policyTimes(
    policy,
    policyTimeMs(state, deps.clock.wallMs(), deps.controlPlane.nowMs()),
  );
  const running = jobsOf(state, policy.repository).find(
    (job) => job.stage !== "deleting" && job.policy === name,
  );
  return {
    name,
    spec: specMessage(policy),
    seq_no: policy.version,
    updated_at_ms: policy.updatedAtMs,
    enabled_at_ms: policy.enabledAtMs,
    next_creation_at_ms: times.creation.nextRunAtMs ?? 0,
    next_deletion_at_ms: times.deletion.nextRunAtMs ?? 0,
    next_test_at_ms: times.test.nextRunAtMs ?? 0,
    running_snapshot: running?.name ?? "",
    last_success: runMessage(tasks.creation.lastSuccess, "success"),
    last_failure: runMessage(tasks.creation.lastFailure, "failure"),
    last_deletion: lastRun(tasks.deletion),
    last_test: lastRun(tasks.test),
    restorable_at_ms: health.find((one) => one.name === name)?.restorableAtMs ?? 0,
  };
}

function lastRun({ failuresCount, lastSuccess, lastFailure }: TaskStatus): PolicyRun | null {
  return failuresCount > 0
    ? runMessage(lastFailure, "failure")
    : runMessage(lastSuccess, "success");
}

function runMessage(result: TaskResult | undefined, kind: "success" | "failure"): PolicyRun | null {
  if (result === undefined) return null;
  return {
    snapshot: result.snapshotName,
    started_at_ms: result.startedAtMs,
    ended_at_ms: result.endedAtMs,
    failure: kind === "success" ? "" : result.detail || "the run has failed",
  };
}
