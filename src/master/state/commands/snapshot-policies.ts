/** Commands that store, start, stop and delete snapshot policies, and that record their runs. */
import type { Draft } from "../draft.js";
import { boolean, natural, object, optional, string } from "../../../common/model/codec.js";
import { limits } from "../../../common/model/limits.js";
import type { ClusterState } from "../../../common/model/model.js";
import {
  type PolicySpec,
  policySpecCodec,
  type TaskStatus,
} from "../../../common/model/snapshot-policy.js";
import { type CommandResult, done, rejected, rejection, type Rejection } from "../outcome.js";
import { changeBlock } from "../settings/protections.js";
import {
  policyNotFound,
  type PolicyRun,
  policyRunCodec,
  recordResult,
  recordRun,
  runConflict,
  runProblem,
  type RunResult,
} from "../snapshots/policy-runs.js";
import { nameProblem, snapshotsGate, storedValueProblem } from "../snapshots/snapshot-values.js";
import { naturalProblem } from "../validation.js";
import type { CommandTable } from "./definition.js";
import { timeOf, type WallTimed, wallTimed } from "../snapshots/wall-times.js";
import { isEnabled as hasFeature } from "../versions.js";

/** A policy keeps its results, unless it gets another repository. */
export interface SnapshotPolicySet extends WallTimed {
  readonly kind: "snapshotPolicy.set";
  readonly policy: PolicySpec;
  /** 0 if the policy must be new. If omitted, the command creates or replaces the policy. */
  readonly expectedVersion?: number;
}

export interface SnapshotPolicyEnable extends WallTimed {
  readonly kind: "snapshotPolicy.enable";
  readonly name: string;
  readonly isEnabled: boolean;
}

/** The snapshots of the policy stay, and a running one continues. */
export interface SnapshotPolicyDelete {
  readonly kind: "snapshotPolicy.delete";
  readonly name: string;
}

/** Records a run that adds no job: a finished restore test, or a run that could not begin. */
export interface SnapshotPolicyRan extends WallTimed {
  readonly kind: "snapshotPolicy.ran";
  readonly run: PolicyRun;
  /** Omitted if the run had nothing to do. */
  readonly result?: RunResult;
}

const resultCodec = object<RunResult>({
  isSuccess: boolean,
  startedAtMs: natural,
  snapshotId: string,
  snapshotName: string,
  detail: string,
});

export const snapshotPolicyCommands: CommandTable<
  SnapshotPolicySet | SnapshotPolicyEnable | SnapshotPolicyDelete | SnapshotPolicyRan
> = {
  "snapshotPolicy.set": wallTimed<SnapshotPolicySet>({
    block: changeBlock,
    codec: { policy: policySpecCodec, expectedVersion: optional(natural) },
    validate: ({ policy, expectedVersion = 0 }) =>
      nameProblem("policy", policy.name) ??
      nameProblem("repository", policy.repository) ??
      storedValueProblem("policy", policySpecCodec, policy) ??
      naturalProblem("expected version", expectedVersion),
    apply: (draft, command) => {
      const why = policyConflict(draft.before, command);
      return why === undefined ? store(draft, command.policy, command) : rejected(why);
    },
  }),
  // Policies also run in a blocked cluster, so an operator must be able to stop them there.
  "snapshotPolicy.enable": wallTimed<SnapshotPolicyEnable>({
    codec: { name: string, isEnabled: boolean },
    validate: ({ name }) => nameProblem("policy", name),
    apply: (draft, command) => {
      const { name, isEnabled } = command;
      const policy = draft.snapshotPolicy(name);
      if (policy === undefined) return rejected(policyNotFound(name));
      if (policy.isEnabled === isEnabled) return done();
      return store(draft, { ...policy, isEnabled }, command);
    },
  }),
  "snapshotPolicy.delete": {
    block: changeBlock,
    codec: { name: string },
    validate: ({ name }) => nameProblem("policy", name),
    apply: (draft, { name }) => {
      if (draft.snapshotPolicy(name) === undefined) return rejected(policyNotFound(name));
      draft.setSnapshotPolicy(name, undefined);
      return done();
    },
    since: snapshotsGate,
  },
  "snapshotPolicy.ran": wallTimed<SnapshotPolicyRan>({
    codec: { run: policyRunCodec, result: optional(resultCodec) },
    validate: ({ run, result }) =>
      runProblem(run) ??
      (result && storedValueProblem("result", resultCodec, { ...result, detail: "" })),
    apply: (draft, command) => {
      const { run, result } = command;
      const why = runConflict(draft, run);
      if (why !== undefined) return rejected(why);
      recordRun(draft, run, timeOf(draft, command));
      if (result !== undefined) recordResult(draft, run, result, timeOf(draft, command));
      return done();
    },
  }),
};

function policyConflict(
  { snapshotPolicies }: ClusterState,
  { policy: { name }, expectedVersion }: SnapshotPolicySet,
): Rejection | undefined {
  const known = snapshotPolicies.get(name);
  if (known !== undefined) {
    if (expectedVersion === undefined || expectedVersion === known.version) return undefined;
    const text =
      `snapshot policy [${name}] already exists with sequence number ${String(known.version)}; ` +
      "to change it, read it and send that number";
    return rejection("version_conflict", text, { policy: name, currentVersion: known.version });
  }
  if (expectedVersion !== undefined && expectedVersion > 0) return policyNotFound(name);
  const limit = limits.snapshotPoliciesCountMax;
  if (snapshotPolicies.size < limit) return undefined;
  const text = `the cluster has ${String(limit)} snapshot policies, the maximum; delete one first`;
  return rejection("limit_exceeded", text, { limit });
}

const neverRun: TaskStatus = { runsCount: 0, lastRunAtMs: 0, failuresCount: 0 };
const noRuns = { creation: neverRun, extra: neverRun, deletion: neverRun, test: neverRun };

function store(draft: Draft, spec: PolicySpec, command: WallTimed): CommandResult {
  const nowMs = timeOf(draft, command);
  const known = draft.snapshotPolicy(spec.name);
  const kept = known?.repository === spec.repository ? known : undefined;
  const enabledAtMs = kept?.isEnabled === true ? kept.enabledAtMs : nowMs;
  // Tools such as Terraform repeat a policy. A new time would restart its schedules.
  const isRepeated =
    hasFeature(draft.before, "repeatedPolicies") &&
    kept !== undefined &&
    policySpecCodec.text(kept) === policySpecCodec.text(spec);
  draft.setSnapshotPolicy(spec.name, {
    ...spec,
    version: draft.version,
    updatedAtMs: isRepeated ? kept.updatedAtMs : nowMs,
    enabledAtMs: spec.isEnabled ? enabledAtMs : 0,
    tasks: kept?.tasks ?? noRuns,
  });
  return done();
}
