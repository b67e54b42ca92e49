/**
 * Commands that create and delete snapshots of documents. Only the repository lists the finished
 * ones. So a command has `checkedVersion`: the version of the state before its proposer read that
 * list. The command is checked against the jobs that have ended since.
 */
import { assertDefined } from "../../../common/base/assert.js";
import { counted } from "../../../common/base/counted.js";
import { type Draft, inEpoch } from "../draft.js";
import { list, natural, object, optional, string } from "../../../common/model/codec.js";
import { limits } from "../../../common/model/limits.js";
import type { ClusterState } from "../../../common/model/model.js";
import {
  type EndedJob,
  type Repository,
  type SnapshotOutcome,
  snapshotOutcomeCodec,
} from "../../../common/model/repository.js";
import {
  type SnapshotCreation,
  type SnapshotJob,
  type SnapshotSpec,
  snapshotSpecFields,
} from "../../../common/model/snapshot-job.js";
import {
  type CommandResult,
  done,
  isRejection,
  rejected,
  rejection,
  type Rejection,
} from "../outcome.js";
import {
  type PolicyRun,
  policyRunCodec,
  recordResult,
  recordRun,
  runConflict,
  runProblem,
} from "../snapshots/policy-runs.js";
import {
  findRepository,
  jobsEndedSince,
  jobsOf,
  restoreInProgress,
} from "../snapshots/repository-use.js";
import {
  nameProblem,
  snapshotIdProblem,
  snapshotsGate,
  storedValueProblem,
} from "../snapshots/snapshot-values.js";
import { batchProblem, indexTargetProblem, naturalProblem } from "../validation.js";
import type { CommandTable } from "./definition.js";
import { dropProofs } from "../policies/proofs.js";
import { timeOf, type WallTimed, wallTimed } from "../snapshots/wall-times.js";

/** Adds a waiting job. Its ID is the UUID of the entry, which the result has as `indexUuid`. */
export interface SnapshotCreate extends WallTimed {
  readonly kind: "snapshot.create";
  readonly snapshot: SnapshotSpec;
  readonly checkedVersion: number;
  /** With the task `creation` or `extra`. */
  readonly run?: PolicyRun;
}

/** Rejected while another snapshot runs in the repository. */
export interface SnapshotStart extends WallTimed {
  readonly kind: "snapshot.start";
  readonly epoch: number;
  readonly id: string;
}

/** Removes a waiting or running job, and records the result in its policy. */
export interface SnapshotFinish extends WallTimed {
  readonly kind: "snapshot.finish";
  readonly epoch: number;
  readonly id: string;
  readonly outcome: SnapshotOutcome;
  readonly detail: string;
}

/** Deletes finished snapshots and cancels others: either all of the list, or none. */
export interface SnapshotDelete extends WallTimed {
  readonly kind: "snapshot.delete";
  readonly repository: string;
  readonly snapshots: readonly { readonly id: string; readonly name: string }[];
  readonly checkedVersion: number;
  /** With the task `deletion`. The run counts as a success. */
  readonly run?: PolicyRun;
}

/** Removes the jobs of deleted snapshots whose markers are written. It ignores other IDs. */
export interface SnapshotDeleted {
  readonly kind: "snapshot.deleted";
  readonly epoch: number;
  readonly ids: readonly string[];
}

/** No block of the cluster stops these commands, because a read-only cluster needs backups, too. */
export const snapshotCommands: CommandTable<
  SnapshotCreate | SnapshotStart | SnapshotFinish | SnapshotDelete | SnapshotDeleted
> = {
  "snapshot.create": wallTimed<SnapshotCreate>({
    codec: {
      snapshot: object<SnapshotSpec>(snapshotSpecFields),
      checkedVersion: natural,
      run: optional(policyRunCodec),
    },
    validate: ({ snapshot, checkedVersion, run }) =>
      nameProblem("repository", snapshot.repository) ??
      nameProblem("snapshot", snapshot.name) ??
      storedValueProblem("metadata", string, snapshot.metadataJson) ??
      batchProblem(snapshot.indices, ({ name, uuid }) =>
        indexTargetProblem({ name, expectedUuid: uuid }),
      ) ??
      naturalProblem("checked version", checkedVersion) ??
      runProblem(run),
    apply: createSnapshot,
  }),
  "snapshot.start": wallTimed<SnapshotStart>({
    codec: { epoch: natural, id: string },
    validate: ({ epoch, id }) => naturalProblem("epoch", epoch) ?? snapshotIdProblem(id),
    apply: inEpoch(start),
  }),
  "snapshot.finish": wallTimed<SnapshotFinish>({
    codec: { epoch: natural, id: string, outcome: snapshotOutcomeCodec, detail: string },
    validate: ({ epoch, id }) => naturalProblem("epoch", epoch) ?? snapshotIdProblem(id),
    apply: inEpoch(finish),
  }),
  "snapshot.delete": wallTimed<SnapshotDelete>({
    codec: {
      repository: string,
      snapshots: list(object({ id: string, name: string })),
      checkedVersion: natural,
      run: optional(policyRunCodec),
    },
    validate: ({ repository, snapshots, checkedVersion, run }) =>
      nameProblem("repository", repository) ??
      batchProblem(
        snapshots,
        ({ id, name }) => snapshotIdProblem(id) ?? nameProblem("snapshot", name),
      ) ??
      naturalProblem("checked version", checkedVersion) ??
      runProblem(run),
    apply: beginDeletion,
  }),
  "snapshot.deleted": {
    codec: { epoch: natural, ids: list(string) },
    validate: ({ epoch, ids }) =>
      naturalProblem("epoch", epoch) ?? batchProblem(ids, snapshotIdProblem),
    apply: inEpoch((draft, { ids }) => {
      for (const id of new Set(ids)) {
        const job = draft.before.snapshotJobs.get(id);
        if (job?.stage === "deleting") endJob(draft, job, { outcome: "deleted", detail: "" });
      }
      return done();
    }),
    since: snapshotsGate,
  },
};

export function snapshotExists(repository: string, name: string): Rejection {
  const text =
    `[${repository}:${name}] Invalid snapshot name [${name}], ` +
    "snapshot with the same name already exists; choose another name";
  return rejection("invalid_snapshot_name", text, { repository, snapshot: name });
}

function findWritable(
  state: ClusterState,
  name: string,
  checkedVersion: number,
): Repository | Rejection {
  const found = findRepository(state, name, checkedVersion);
  if (isRejection(found) || !found.isReadOnly) return found;
  const text = `repository [${name}] is read-only; to change it, register it without [readonly]`;
  return rejection("wrong_state", text, { repository: name });
}

export function createSnapshot(
  draft: Draft,
  command: SnapshotCreate,
  mark: Pick<SnapshotCreation, "isArchive"> = {},
): CommandResult {
  const { snapshot, run } = command;
  const why = runConflict(draft, run) ?? creationConflict(draft.before, command);
  if (why !== undefined) return rejected(why);
  const id = draft.context.uuid;
  const nowMs = timeOf(draft, command);
  draft.setSnapshotJob(id, {
    ...snapshot,
    ...mark,
    stage: "waiting",
    id,
    version: draft.version,
    sinceMs: nowMs,
    ...(run && { policy: run.policy }),
    ...(run?.task === "extra" && { isExtra: true }),
  });
  if (run !== undefined) recordRun(draft, run, nowMs);
  return done(id);
}

function creationConflict(
  state: ClusterState,
  { snapshot: { repository, name }, checkedVersion }: SnapshotCreate,
): Rejection | undefined {
  const found = findWritable(state, repository, checkedVersion);
  const ended = isRejection(found) ? found : jobsEndedSince(found, checkedVersion);
  if (isRejection(ended)) return ended;
  const creations = jobsOf(state, repository).filter(({ stage }) => stage !== "deleting");
  const finished = ended.filter(({ outcome }) => outcome !== "deleted");
  if ([...creations, ...finished].some((other) => other.name === name)) {
    return snapshotExists(repository, name);
  }
  const limit = limits.snapshotCreationsCountMax;
  if (creations.length < limit) return undefined;
  const text =
    `repository [${repository}] has ${String(limit)} unfinished snapshots, the maximum; ` +
    "wait for them, or delete some";
  return rejection("limit_exceeded", text, { limit });
}

function findCreation(state: ClusterState, id: string): SnapshotCreation | Rejection {
  const job = state.snapshotJobs.get(id);
  if (job !== undefined && job.stage !== "deleting") return job;
  return rejection("snapshot_not_found", `snapshot ${id} has already ended, or was cancelled`);
}

function start(draft: Draft, command: SnapshotStart): CommandResult {
  const { id } = command;
  const job = findCreation(draft.before, id);
  if (isRejection(job)) return rejected(job);
  if (job.stage === "running") return done();
  const { repository } = job;
  const running = jobsOf(draft.before, repository).find(({ stage }) => stage === "running");
  if (running !== undefined) {
    const text = `snapshot [${repository}:${running.name}] is running; wait until it has ended`;
    return rejected(rejection("snapshot_in_use", text, { repository, snapshot: running.name }));
  }
  const { version } = draft;
  draft.setSnapshotJob(id, { ...job, stage: "running", version, sinceMs: timeOf(draft, command) });
  return done();
}

function finish(draft: Draft, command: SnapshotFinish): CommandResult {
  const { id, outcome, detail } = command;
  const job = findCreation(draft.before, id);
  if (isRejection(job)) return rejected(job);
  endJob(draft, job, { outcome, detail: detail.slice(0, limits.moveReasonLengthMax) });
  recordInPolicy(draft, job, { isSuccess: outcome === "success", detail }, timeOf(draft, command));
  return done();
}

function recordInPolicy(
  draft: Draft,
  { id, name, repository, sinceMs, policy, isExtra }: SnapshotCreation,
  result: { readonly isSuccess: boolean; readonly detail: string },
  nowMs: number,
): void {
  if (policy === undefined || draft.snapshotPolicy(policy)?.repository !== repository) return;
  const task = isExtra ? "extra" : "creation";
  const subject = { startedAtMs: sinceMs, snapshotId: id, snapshotName: name };
  recordResult(draft, { policy, task }, { ...subject, ...result }, nowMs);
}

function endJob(draft: Draft, job: SnapshotJob, end: Pick<EndedJob, "outcome" | "detail">): void {
  const repository = assertDefined(draft.repository(job.repository), "a job has its repository");
  const ended = { id: job.id, name: job.name, version: draft.version, ...end };
  const endedJobs = [...repository.endedJobs, ended].slice(-limits.endedJobsCountMax);
  draft.setSnapshotJob(job.id, undefined);
  draft.setRepository(repository.name, { ...repository, endedJobs });
}

function beginDeletion(draft: Draft, command: SnapshotDelete): CommandResult {
  const { repository, snapshots, run } = command;
  const why = runConflict(draft, run) ?? deletionConflict(draft.before, command);
  if (why !== undefined) return rejected(why);
  const { version } = draft;
  const sinceMs = timeOf(draft, command);
  const names = new Map(snapshots.map(({ id, name }) => [id, name]));
  for (const [id, name] of names) {
    const job = draft.before.snapshotJobs.get(id);
    if (job?.stage === "deleting") continue;
    if (job)
      recordInPolicy(
        draft,
        job,
        { isSuccess: false, detail: "the snapshot was cancelled" },
        sinceMs,
      );
    draft.setSnapshotJob(id, { stage: "deleting", id, repository, name, version, sinceMs });
  }
  dropProofs(draft, ({ id }) => names.has(id));
  if (run === undefined) return done();
  const detail = `deleted ${counted(names.size, "snapshot")}`;
  const result = {
    isSuccess: true,
    startedAtMs: sinceMs,
    snapshotId: "",
    snapshotName: "",
    detail,
  };
  recordRun(draft, run, sinceMs);
  recordResult(draft, run, result, sinceMs);
  return done();
}

function deletionConflict(
  state: ClusterState,
  { repository, snapshots, checkedVersion }: SnapshotDelete,
): Rejection | undefined {
  const found = findWritable(state, repository, checkedVersion);
  if (isRejection(found)) return found;
  const ids = new Set(snapshots.map(({ id }) => id));
  const known = [...ids].flatMap((id) => state.snapshotJobs.get(id) ?? []);
  const foreign = known.find((job) => job.repository !== repository);
  if (foreign !== undefined) {
    const text = `snapshot [${foreign.name}] is in use in repository [${foreign.repository}]; try again later`;
    return rejection("snapshot_in_use", text, { repository, snapshot: foreign.name });
  }
  const addedCount = ids.size - known.length;
  const limit = limits.snapshotJobsCountMax;
  if (addedCount > 0 && state.snapshotJobs.size + addedCount > limit) {
    const text = `more than ${String(limit)} deletions would be pending; delete fewer snapshots at once`;
    return rejection("limit_exceeded", text, { limit });
  }
  // The ID alone decides, because a read-only repository can be a second name for the location.
  return restoreInProgress(state, ({ snapshotId }) => ids.has(snapshotId));
}
