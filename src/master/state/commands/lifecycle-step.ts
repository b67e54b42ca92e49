/**
 * The command that carries out one step of a lifecycle policy and records it. The leader decides
 * when a step is due. This file ensures, whatever the leader sends:
 *
 * - Each step changes the version of its index, so no step is applied twice.
 * - Actions run in the order of the policy, and transitions after them.
 * - A write index is never blocked, closed or deleted.
 * - After a `snapshot` action, an index is deleted only with a proof of the current leader.
 */
import { assertDefined } from "../../../common/base/assert.js";
import { deleteBlock, type Draft, findIndex, type IndexTarget, inEpoch } from "../draft.js";
import { natural, string } from "../../../common/model/codec.js";
import {
  type IndexLifecycle,
  snapshotRefCodec,
  withoutAttempt,
} from "../../../common/model/index-lifecycle.js";
import type { Action, LifecyclePolicy } from "../../../common/model/lifecycle-policy.js";
import type { ClusterState, IndexRecord } from "../../../common/model/model.js";
import {
  type CommandResult,
  done,
  isRejection,
  rejected,
  rejection,
  type Rejection,
} from "../outcome.js";
import { patchOf, stopsWrites, writeBlockPatch } from "../policies/actions.js";
import { policiesGate } from "../policies/policy-checks.js";
import { newLifecycle, policyOf, type Position, positionOf } from "../policies/position.js";
import { type Step, stepCodec } from "../policies/step.js";
import { writeAliasOf } from "../policies/write-index.js";
import { changeBlock, creationBlock, deletionBlock } from "../settings/protections.js";
import {
  clusterSettings,
  indexSettings,
  settingValue,
} from "../../../common/model/settings-table.js";
import { findRepository, jobsEndedSince } from "../snapshots/repository-use.js";
import { nameProblem, storedValueProblem } from "../snapshots/snapshot-values.js";
import { indexTargetProblem, naturalProblem } from "../validation.js";
import { newAliasesProblem } from "./aliases.js";
import type { CommandTable } from "./definition.js";
import { changeSettings, changeState, createWithSource, indexCommands } from "./indices.js";
import { copiedAliases } from "./rollover.js";
import { createSnapshot } from "./snapshots.js";

export interface LifecycleStep extends Required<IndexTarget> {
  readonly kind: "lifecycle.step";
  readonly epoch: number;
  readonly policyVersion: number;
  readonly step: Step;
}

export const lifecycleStepCommands: CommandTable<LifecycleStep> = {
  "lifecycle.step": {
    block: blockOf,
    codec: {
      epoch: natural,
      name: string,
      expectedUuid: string,
      expectedVersion: natural,
      policyVersion: natural,
      step: stepCodec,
    },
    validate: (command, featureVersion) =>
      indexTargetProblem(command) ??
      naturalProblem("epoch", command.epoch) ??
      naturalProblem("policy version", command.policyVersion) ??
      stepProblem(command.step, featureVersion),
    apply: inEpoch(applyStep),
    since: policiesGate,
  },
};

function blockOf(state: ClusterState, { step: { kind } }: LifecycleStep): Rejection | undefined {
  if (kind === "rollover") return creationBlock(state);
  if (kind === "action") return changeBlock(state);
  return kind === "delete" || kind === "blockWrites" ? deletionBlock(state) : undefined;
}

function stepProblem(step: Step, featureVersion: number): Rejection | undefined {
  if (step.kind === "rollover") {
    return indexCommands["index.create"].validate?.(step.create, featureVersion);
  }
  if (!("checkedVersion" in step)) return undefined;
  return (
    naturalProblem("checked version", step.checkedVersion) ??
    (step.kind === "beginSnapshot"
      ? (nameProblem("repository", step.repository) ?? nameProblem("snapshot", step.name))
      : storedValueProblem("snapshot", snapshotRefCodec, step.snapshot))
  );
}

interface Subject extends Position {
  readonly index: IndexRecord;
  readonly policy: LifecyclePolicy;
  /** Has the present revision of the state. */
  readonly record: IndexLifecycle;
}

function applyStep(draft: Draft, command: LifecycleStep): CommandResult {
  const { step } = command;
  const subject = findSubject(draft, command);
  if (isRejection(subject)) return rejected(subject);
  const { index } = subject;
  if (!isExpected(subject, step)) {
    return rejected(refusal(index, `is at a position that does not allow the step [${step.kind}]`));
  }
  const why = step.kind === "announce" ? undefined : writeIndexProblem(draft.before, subject);
  if (why !== undefined) return rejected(why);
  const result = carryOut(draft, subject, step);
  if (!result.ok) return result;
  if (step.kind !== "delete") {
    draft.setMetadata(index.name, { lifecycle: recordAfter(draft, subject, step) });
  }
  return done(index.uuid);
}

function refusal({ name }: IndexRecord, problem: string): Rejection {
  return rejection("wrong_state", `index [${name}] ${problem}`, { index: name });
}

function findSubject(draft: Draft, command: LifecycleStep): Subject | Rejection {
  const index = findIndex(draft, command);
  if (isRejection(index)) return index;
  const { lifecycle } = index;
  if (lifecycle === undefined) return refusal(index, "has no policy");
  if (lifecycle.paused || !settingValue(draft.before.settings, clusterSettings.lifecycleEnabled)) {
    return refusal(index, "is paused");
  }
  const policy = policyOf(draft.before, index);
  const position = policy && positionOf(policy, lifecycle);
  if (position === undefined || policy?.version !== command.policyVersion) {
    const text = `policy [${lifecycle.policy}] has changed; decide again on the current state`;
    return rejection("version_conflict", text, { policy: lifecycle.policy });
  }
  const { revision } = position.state;
  const restarted = { ...withoutAttempt(lifecycle), revision, nextAction: 0 };
  const record = revision === lifecycle.revision ? lifecycle : restarted;
  return { ...position, index, policy, record };
}

function isExpected({ index, state, action, record }: Subject, step: Step): boolean {
  if (step.kind === "announce") return true;
  if (action === undefined) {
    return step.kind === "transition" && state.transitions.some(({ to }) => to === step.to);
  }
  if (action.kind === "snapshot") {
    if (step.kind === "snapshot") return step.snapshot.repository === action.repository;
    return step.kind === "beginSnapshot" && step.repository === action.repository;
  }
  if (action.kind === "delete") {
    return step.kind === "delete" || (record.snapshot !== undefined && proofSteps.has(step.kind));
  }
  if (step.kind !== "rollover") return step.kind === "action";
  return action.kind === "rollover" && step.create.rollover?.indexName === index.name;
}

const proofSteps: ReadonlySet<Step["kind"]> = new Set(["blockWrites", "beginSnapshot", "prove"]);

function writeIndexProblem(state: ClusterState, { index, action }: Subject): Rejection | undefined {
  const alias = action && stopsWrites(action) ? writeAliasOf(state, index) : undefined;
  if (alias === undefined) return undefined;
  return refusal(index, `is the write index of [${alias}]; roll that over first`);
}

type StepOf<Kind extends Step["kind"]> = Extract<Step, { readonly kind: Kind }>;

/** Makes all changes of a step, except for those of the record. */
function carryOut(draft: Draft, subject: Subject, step: Step): CommandResult {
  const { index, action } = subject;
  switch (step.kind) {
    case "transition":
    case "announce":
      return done();
    case "action":
      return runAction(draft, subject, assertDefined(action, "an action is next"));
    case "rollover":
      return rollOver(draft, subject, step);
    case "blockWrites":
      return changeSettings(draft, { name: index.name, patch: writeBlockPatch });
    case "beginSnapshot":
      return beginSnapshot(draft, index, step);
    case "snapshot":
    case "prove": {
      const why = snapshotProblem(draft.before, index, step);
      return why === undefined ? done() : rejected(why);
    }
    case "delete":
      return deleteIndex(draft, subject);
  }
}

function runAction(draft: Draft, { index, policy }: Subject, action: Action): CommandResult {
  const { name } = index;
  if (action.kind === "close") return changeState(draft, { name, state: "closed" });
  if (action.kind === "open") return changeState(draft, { name, state: "open" });
  return changeSettings(draft, { name, patch: patchOf(action) ?? {} }, `policy ${policy.name}`);
}

function rollOver(draft: Draft, subject: Subject, { create }: StepOf<"rollover">): CommandResult {
  const { index, action } = subject;
  if (action?.kind !== "rollover" || !action.copiesAliases) return createWithSource(draft, create);
  const withCopies = { ...create, ...copiedAliases(index, create) };
  const why = newAliasesProblem(withCopies, draft.before.featureVersion);
  return why === undefined ? createWithSource(draft, withCopies) : rejected(why);
}

function beginSnapshot(
  draft: Draft,
  index: IndexRecord,
  { repository, name, checkedVersion }: StepOf<"beginSnapshot">,
): CommandResult {
  const indices = [{ name: index.name, uuid: index.uuid }];
  const options = { includesGlobalState: false, allowsPartial: false, metadataJson: "" };
  const snapshot = { repository, name, indices, ...options };
  const command = { kind: "snapshot.create", snapshot, checkedVersion } as const;
  return createSnapshot(draft, command, { isArchive: true });
}

/** Checks the events that the leader could not see when it read the repository. */
function snapshotProblem(
  state: ClusterState,
  index: IndexRecord,
  { kind, snapshot, checkedVersion }: StepOf<"snapshot" | "prove">,
): Rejection | undefined {
  if (kind === "prove" && !settingValue(index.settings.custom, indexSettings.writeBlock)) {
    return refusal(index, "accepts writes, so no snapshot is known to have all of them");
  }
  const { repository, name, id } = snapshot;
  const found = findRepository(state, repository, checkedVersion);
  if (isRejection(found)) return found;
  const forgotten = jobsEndedSince(found, checkedVersion);
  if (isRejection(forgotten)) return forgotten;
  const isDeleted = found.endedJobs.some((job) => job.id === id && job.outcome === "deleted");
  if (!isDeleted && !state.snapshotJobs.has(id)) return undefined;
  const text = `snapshot [${repository}:${name}] is unfinished or was deleted`;
  return rejection("snapshot_not_found", text, { repository, snapshot: name });
}

function deleteIndex(draft: Draft, { index, record }: Subject): CommandResult {
  const why = deleteBlock(draft.before, index);
  if (why !== undefined) return rejected(why);
  // The stored proof counts, because an edit of the policy does not change the documents.
  if (record.snapshot !== undefined && index.lifecycle?.proof?.epoch !== draft.context.epoch) {
    return rejected(refusal(index, "stays until the leader has checked its snapshot"));
  }
  draft.deleteIndex(index);
  return done();
}

function recordAfter(
  { context }: Draft,
  { policy, record }: Subject,
  step: Exclude<Step, StepOf<"delete">>,
): IndexLifecycle {
  const settled = withoutAttempt(record);
  const advanced = { ...settled, nextAction: record.nextAction + 1 };
  switch (step.kind) {
    case "action":
    case "rollover":
      return advanced;
    case "transition": {
      const { resumedAtMs } = record;
      return { ...settled, ...newLifecycle(policy, context.nowMs, step.to), resumedAtMs };
    }
    case "announce":
      return { ...record, announced: { atMs: context.nowMs, policyVersion: policy.version } };
    case "blockWrites":
      return { ...record, proof: undefined };
    case "beginSnapshot": {
      const { repository, name } = step;
      return { ...settled, pendingSnapshot: { repository, name, id: context.uuid } };
    }
    case "snapshot":
      return { ...advanced, snapshot: step.snapshot };
    case "prove":
      return { ...settled, snapshot: step.snapshot, proof: { epoch: context.epoch } };
  }
}
