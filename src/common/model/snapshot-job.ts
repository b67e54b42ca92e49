/** A snapshot of documents that waits, runs, or is being deleted. */
import {
  boolean,
  type Codec,
  type Fields,
  list,
  natural,
  object,
  oneOf,
  optional,
  string,
  trueCodec,
  union,
} from "./codec.js";

export interface SnapshotOptions {
  readonly includesGlobalState: boolean;
  /** True if the snapshot may lack shards. */
  readonly allowsPartial: boolean;
  /** The user's `metadata`, or empty. */
  readonly metadataJson: string;
}

export interface SnapshotSpec extends SnapshotOptions {
  readonly repository: string;
  readonly name: string;
  /** The indices at the time of the request. They can be deleted at any time. */
  readonly indices: readonly { readonly name: string; readonly uuid: string }[];
}

interface JobBase {
  /** ID of the snapshot: 22 characters of base64url. */
  readonly id: string;
  readonly repository: string;
  readonly name: string;
  /** Cluster version and time at which the job entered its stage. */
  readonly version: number;
  readonly sinceMs: number;
}

interface CreationBase extends JobBase, SnapshotSpec {
  /** Name of the policy that began the snapshot. */
  readonly policy?: string | undefined;
  /** Set if the policy began it outside its schedule. */
  readonly isExtra?: true | undefined;
  /** Set if a lifecycle policy began it, for one index. */
  readonly isArchive?: true | undefined;
}

export type SnapshotCreation =
  (CreationBase & { readonly stage: "waiting" }) | (CreationBase & { readonly stage: "running" });

/** Hides a deleted or cancelled snapshot until the repository has its marker. */
export interface SnapshotDeletion extends JobBase {
  readonly stage: "deleting";
}

export type SnapshotJob = SnapshotCreation | SnapshotDeletion;

export const snapshotOptionsFields: Fields<SnapshotOptions> = {
  includesGlobalState: boolean,
  allowsPartial: boolean,
  metadataJson: string,
};

export const snapshotSpecFields: Fields<SnapshotSpec> = {
  repository: string,
  name: string,
  indices: list(object({ name: string, uuid: string })),
  ...snapshotOptionsFields,
};

const jobFields: Fields<JobBase> = {
  id: string,
  repository: string,
  name: string,
  version: natural,
  sinceMs: natural,
};

const creationFields: Fields<CreationBase> = {
  ...jobFields,
  ...snapshotSpecFields,
  policy: optional(string),
  isExtra: optional(trueCodec),
  isArchive: optional(trueCodec),
};

export const snapshotJobCodec: Codec<SnapshotJob> = union<SnapshotJob, "stage">("stage", {
  waiting: { stage: oneOf("waiting"), ...creationFields },
  running: { stage: oneOf("running"), ...creationFields },
  deleting: { stage: oneOf("deleting"), ...jobFields },
});
