/**
 * Records the runs of a policy. A command that acts for a policy names the run, and records it in
 * the same entry. So no run is lost or repeated when a leader fails.
 */
import { type Draft, staleEpoch } from "../draft.js";
import { type Codec, natural, object, string } from "../../../common/model/codec.js";
import { limits } from "../../../common/model/limits.js";
import {
  type PolicyTask,
  policyTaskCodec,
  type SnapshotPolicy,
  type TaskResult,
  type TaskStatus,
} from "../../../common/model/snapshot-policy.js";
import { rejection, type Rejection } from "../outcome.js";
import { storedValueProblem } from "./snapshot-values.js";

export interface PolicyRun {
  readonly epoch: number;
  readonly policy: string;
  readonly policyVersion: number;
  readonly task: PolicyTask;
  /** Number of earlier runs of the task. */
  readonly runsCount: number;
}

export interface RunResult extends Omit<TaskResult, "endedAtMs"> {
  readonly isSuccess: boolean;
}

export const policyRunCodec: Codec<PolicyRun> = object<PolicyRun>({
  epoch: natural,
  policy: string,
  policyVersion: natural,
  task: policyTaskCodec,
  runsCount: natural,
});

export function nextRunOf(policy: SnapshotPolicy, task: PolicyTask, epoch: number): PolicyRun {
  const { runsCount } = policy.tasks[task];
  return { epoch, policy: policy.name, policyVersion: policy.version, task, runsCount };
}

export function policyNotFound(name: string): Rejection {
  return rejection("policy_not_found", `snapshot policy [${name}] not found`, { policy: name });
}

export function runProblem(run: PolicyRun | undefined): Rejection | undefined {
  return run && storedValueProblem("run of the policy", policyRunCodec, run);
}

export function runConflict(draft: Draft, run: PolicyRun | undefined): Rejection | undefined {
  if (run === undefined) return undefined;
  const policy = draft.snapshotPolicy(run.policy);
  if (policy === undefined) return policyNotFound(run.policy);
  if (policy.version === run.policyVersion && policy.tasks[run.task].runsCount === run.runsCount) {
    return staleEpoch(draft, run.epoch);
  }
  const text = `snapshot policy [${run.policy}] has changed or has run meanwhile; read it again`;
  return rejection("version_conflict", text, { policy: run.policy });
}

type TaskRef = Pick<PolicyRun, "policy" | "task">;

export function recordRun(draft: Draft, run: PolicyRun, nowMs: number): void {
  changeTask(draft, run, () => ({
    runsCount: run.runsCount + 1,
    lastRunAtMs: nowMs,
  }));
}

export function recordResult(
  draft: Draft,
  task: TaskRef,
  { isSuccess, ...given }: RunResult,
  nowMs: number,
): void {
  const detail = given.detail.slice(0, limits.detailLengthMax);
  const result = { ...given, detail, endedAtMs: nowMs };
  changeTask(draft, task, ({ failuresCount }) =>
    isSuccess
      ? { failuresCount: 0, lastSuccess: result }
      : { failuresCount: failuresCount + 1, lastFailure: result },
  );
}

function changeTask(
  draft: Draft,
  { policy: name, task }: TaskRef,
  change: (status: TaskStatus) => Partial<TaskStatus>,
): void {
  const policy = draft.snapshotPolicy(name);
  if (policy === undefined) return;
  const status = policy.tasks[task];
  const tasks = { ...policy.tasks, [task]: { ...status, ...change(status) } };
  draft.setSnapshotPolicy(name, { ...policy, tasks });
}
