/** A registered repository of snapshots. Its finished snapshots are not in the state. */
import {
  boolean,
  type Codec,
  type Fields,
  list,
  natural,
  object,
  oneOf,
  record,
  string,
  optional,
} from "./codec.js";
import { type RepositoryLocation, repositoryLocationCodec } from "./repository-location.js";
import { timeForm } from "./setting-values.js";

export interface RepositorySpec {
  readonly name: string;
  readonly location: RepositoryLocation;
  readonly isReadOnly: boolean;
  /** Limits for each node. 0 = none. */
  readonly snapshotBytesPerSecondMax: number;
  readonly restoreBytesPerSecondMax: number;
  /** Time for which a deleted snapshot still protects its objects. */
  readonly keepDeletedMs: number;
  /** The settings of the request, which responses repeat. They contain no secrets. */
  readonly settings: Readonly<Record<string, string>>;
}

/** `partial` and `failed` snapshots have a manifest. An `abandoned` one may have none. */
export type SnapshotOutcome = "success" | "partial" | "failed" | "abandoned";
const outcomes = ["success", "partial", "failed", "abandoned"] as const;
export const snapshotOutcomeCodec: Codec<SnapshotOutcome> = oneOf(...outcomes);

export interface EndedJob {
  readonly id: string;
  readonly name: string;
  /** Cluster version at which the job left the state. */
  readonly version: number;
  readonly outcome: SnapshotOutcome | "deleted";
  /** Reason of a failure, or empty. */
  readonly detail: string;
}

export interface Repository extends RepositorySpec {
  /** Cluster version at which the name got its folder or bucket. It can be the key of a cache. */
  readonly locationVersion: number;
  /** The folder of this cluster has an object with this ID. Without one, it has format 1. */
  readonly id?: string | undefined;
  /**
   * The last `limits.endedJobsCountMax` jobs, oldest first. They show what has changed since a
   * request listed the snapshots. They are no list of snapshots: a backup of the state can be old.
   */
  readonly endedJobs: readonly EndedJob[];
}

const repositorySpecFields: Fields<RepositorySpec> = {
  name: string,
  location: repositoryLocationCodec,
  isReadOnly: boolean,
  snapshotBytesPerSecondMax: natural,
  restoreBytesPerSecondMax: natural,
  keepDeletedMs: natural,
  settings: record(string),
};

export const repositorySpecCodec: Codec<RepositorySpec> = object(repositorySpecFields);

/** Returns undefined if the repository has the default. */
export function uploadIntervalMsOf({ settings }: RepositorySpec): number | undefined {
  return timeForm(Infinity).parse(settings["upload_interval"] ?? "");
}

/** OpenSearch has replaced the switch `server_side_encryption` with a type. Both are accepted. */
export function encryptionOf(settings: RepositorySpec["settings"]): {
  readonly encryption: string | undefined;
  readonly kmsKeyId: string | undefined;
} {
  const isOn = settings["server_side_encryption"]?.toLowerCase() === "true";
  const type = settings["server_side_encryption_type"]?.toLowerCase() || (isOn ? "aes256" : "");
  const encryption = ["AES256", "aws:kms"].find((name) => name.toLowerCase() === type);
  return { encryption, kmsKeyId: settings["server_side_encryption_kms_key_id"] || undefined };
}

export const repositoryCodec: Codec<Repository> = object<Repository>({
  ...repositorySpecFields,
  locationVersion: natural,
  id: optional(string),
  endedJobs: list(
    object<EndedJob>({
      id: string,
      name: string,
      version: natural,
      outcome: oneOf(...outcomes, "deleted"),
      detail: string,
    }),
  ),
});
