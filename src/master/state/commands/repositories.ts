/** Commands that register and remove repositories. They change no files. */
import type { Draft } from "../draft.js";
import { string, natural, optional } from "../../../common/model/codec.js";
import { limits } from "../../../common/model/limits.js";
import type { ClusterState } from "../../../common/model/model.js";
import {
  type RepositorySpec,
  repositorySpecCodec,
  type Repository,
} from "../../../common/model/repository.js";
import { type CommandResult, done, rejected, rejection, type Rejection } from "../outcome.js";
import { changeBlock } from "../settings/protections.js";
import { jobsOf, repositoryNotFound, restoreInProgress } from "../snapshots/repository-use.js";
import {
  nameProblem,
  snapshotsGate,
  storedValueProblem,
  keyPartProblem,
} from "../snapshots/snapshot-values.js";
import type { CommandTable } from "./definition.js";
import { dropProofs, repositoriesOf } from "../policies/proofs.js";
import { introducedBy } from "../versions.js";
import { naturalProblem } from "../validation.js";
import { isSamePlace } from "../../../common/model/repository-location.js";

export interface RepositorySet {
  readonly kind: "repository.set";
  readonly repository: RepositorySpec;
  /** The ID that all nodes have found. If it is omitted, an unchanged location keeps its ID. */
  readonly id?: string | undefined;
}

/** Gives a repository its first ID. It does nothing if the repository has changed meanwhile. */
export interface RepositoryIdentify {
  readonly kind: "repository.identify";
  readonly name: string;
  readonly locationVersion: number;
  readonly id: string;
}

export interface RepositoryDelete {
  readonly kind: "repository.delete";
  readonly name: string;
}

const idsGate = introducedBy("repositoryIds", "the ID of a repository");

export const repositoryCommands: CommandTable<
  RepositorySet | RepositoryIdentify | RepositoryDelete
> = {
  "repository.set": {
    block: changeBlock,
    codec: { repository: repositorySpecCodec, id: optional(string) },
    validate: ({ repository, id }) =>
      nameProblem("repository", repository.name) ??
      storedValueProblem("repository", repositorySpecCodec, repository) ??
      (id === undefined ? undefined : keyPartProblem("repository ID", id)),
    apply: register,
    since: (state, { id }) => (id === undefined ? snapshotsGate(state) : idsGate(state)),
  },
  "repository.identify": {
    codec: { name: string, locationVersion: natural, id: string },
    validate: ({ name, locationVersion, id }) =>
      nameProblem("repository", name) ??
      naturalProblem("version of the location", locationVersion) ??
      keyPartProblem("repository ID", id),
    apply: (draft, { name, locationVersion, id }) => {
      const known = draft.repository(name);
      if (known?.locationVersion === locationVersion && known.id === undefined)
        draft.setRepository(name, { ...known, id });
      return done();
    },
    since: idsGate,
  },
  "repository.delete": {
    block: changeBlock,
    codec: { name: string },
    validate: ({ name }) => nameProblem("repository", name),
    apply: remove,
    since: snapshotsGate,
  },
};

function register(draft: Draft, { repository: spec, id }: RepositorySet): CommandResult {
  const { before } = draft;
  const { name } = spec;
  const known = before.repositories.get(name);
  if (known !== undefined && isRegistered(known, spec, id)) return done();
  const kept = known && isSamePlace(known.location, spec.location) ? known : undefined;
  const stopsWriting = kept === undefined || spec.isReadOnly;
  const why = registrationConflict(before, spec, { isMoved: known !== kept, stopsWriting });
  if (why !== undefined) return rejected(why);
  if (stopsWriting) dropDeletions(draft, name);
  if (known !== kept) dropProofs(draft, ({ repository }) => repository === name);
  const { locationVersion = draft.version, endedJobs = [], id: keptId } = kept ?? {};
  draft.setRepository(name, { ...spec, locationVersion, ...withId(id ?? keptId), endedJobs });
  return done();
}

function isRegistered(known: Repository, spec: RepositorySpec, id = known.id): boolean {
  return id === known.id && repositorySpecCodec.text(known) === repositorySpecCodec.text(spec);
}

function withId(id: string | undefined): Pick<Repository, "id"> {
  return id === undefined ? {} : { id };
}

function registrationConflict(
  state: ClusterState,
  spec: RepositorySpec,
  { isMoved, stopsWriting }: { readonly isMoved: boolean; readonly stopsWriting: boolean },
): Rejection | undefined {
  const limit = limits.repositoriesCountMax;
  if (!state.repositories.has(spec.name) && state.repositories.size >= limit) {
    const text = `the cluster has ${String(limit)} repositories, the maximum; remove one first`;
    return rejection("limit_exceeded", text, { limit });
  }
  return (
    (isMoved ? readingConflict(state, spec.name) : undefined) ??
    (stopsWriting ? writingConflict(state, spec.name) : undefined) ??
    (spec.isReadOnly ? undefined : secondWriterConflict(state, spec))
  );
}

function remove(draft: Draft, { name }: RepositoryDelete): CommandResult {
  const { before } = draft;
  if (!before.repositories.has(name)) return rejected(repositoryNotFound(name));
  const why =
    readingConflict(before, name) ?? writingConflict(before, name) ?? policyConflict(before, name);
  if (why !== undefined) return rejected(why);
  dropDeletions(draft, name);
  dropProofs(draft, ({ repository }) => repository === name);
  draft.setRepository(name, undefined);
  return done();
}

/** An unreachable repository never gets its markers, and must still be removable. */
function dropDeletions(draft: Draft, repository: string): void {
  for (const { id } of jobsOf(draft.before, repository)) draft.setSnapshotJob(id, undefined);
}

function policyConflict(state: ClusterState, repository: string): Rejection | undefined {
  const policies = state.lifecyclePolicies.sortedValues();
  const user = policies.find((policy) => repositoriesOf(policy).includes(repository));
  if (user === undefined) return undefined;
  const text =
    `repository [${repository}] is in use by lifecycle policy [${user.name}]; ` +
    "change or delete that policy first";
  return rejection("wrong_state", text, { repository, policy: user.name });
}

function readingConflict(state: ClusterState, name: string): Rejection | undefined {
  return restoreInProgress(state, ({ repository }) => repository === name);
}

function writingConflict(state: ClusterState, repository: string): Rejection | undefined {
  const job = jobsOf(state, repository).find(({ stage }) => stage !== "deleting");
  if (job === undefined) return undefined;
  const text =
    `repository [${repository}] is in use by snapshot [${job.name}]; ` +
    "wait for that snapshot, or delete it to cancel it";
  return rejection("snapshot_in_use", text, { repository, snapshot: job.name });
}

/** With two names, a sweep under one name could run beside a snapshot under the other. */
function secondWriterConflict(state: ClusterState, spec: RepositorySpec): Rejection | undefined {
  const other = state.repositories
    .sortedValues()
    .filter(({ name, isReadOnly }) => name !== spec.name && !isReadOnly)
    .find(({ location }) => isSamePlace(location, spec.location));
  if (other === undefined) return undefined;
  const text =
    `repository [${other.name}] already writes to the location of [${spec.name}]; ` +
    "choose another location, or set [readonly]";
  return rejection("invalid_argument", text, { repository: spec.name });
}
