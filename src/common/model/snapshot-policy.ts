/** The schedules that create, delete and test snapshots, with their last results. */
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
} from "./codec.js";
import { type SnapshotOptions, snapshotOptionsFields } from "./snapshot-job.js";

/** The state machine does not parse these texts, because releases can differ in their parsers. */
export interface Schedule {
  readonly cron: string;
  readonly timeZone: string;
  readonly timeLimitMs?: number | undefined;
}

export interface DeletionSchedule extends Schedule {
  readonly ageMsMax?: number | undefined;
  readonly countMax?: number | undefined;
  readonly countMin: number;
  /** Also selects snapshots that the policy did not create. */
  readonly snapshotPattern?: string | undefined;
}

export interface PolicySpec extends SnapshotOptions {
  readonly name: string;
  readonly description: string;
  readonly isEnabled: boolean;
  /** The runs of the policy fail while this repository is missing. */
  readonly repository: string;
  /** Names, patterns and exclusions. Empty = all indices. */
  readonly indices: readonly string[];
  readonly ignoresUnavailable: boolean;
  /** Format and zone of the time in the names of snapshots. Empty = the default. */
  readonly dateFormat: string;
  readonly dateTimeZone: string;
  /** A task without a schedule does not run. */
  readonly creation?: Schedule | undefined;
  readonly deletion?: DeletionSchedule | undefined;
  readonly test?: Schedule | undefined;
  /** Parts of the request that responses repeat as they were written, or empty. */
  readonly sourceJson: string;
}

/** `extra` creates a snapshot outside the schedule, after a gap, a new index or a new mapping. */
export type PolicyTask = "creation" | "extra" | "deletion" | "test";
export const policyTaskCodec: Codec<PolicyTask> = oneOf("creation", "extra", "deletion", "test");

export interface TaskResult {
  readonly startedAtMs: number;
  readonly endedAtMs: number;
  /** Both are empty unless the run was about one snapshot. */
  readonly snapshotId: string;
  readonly snapshotName: string;
  readonly detail: string;
}

export interface TaskStatus {
  readonly runsCount: number;
  /** Time of the entry that recorded the last run. 0 = none. */
  readonly lastRunAtMs: number;
  /** Number of failures since the last success. */
  readonly failuresCount: number;
  readonly lastSuccess?: TaskResult | undefined;
  readonly lastFailure?: TaskResult | undefined;
}

export interface SnapshotPolicy extends PolicySpec {
  /** Cluster version and time of the last change of the spec. The version serves as `_seq_no`. */
  readonly version: number;
  readonly updatedAtMs: number;
  /** Time of the last start. 0 while the policy is stopped. */
  readonly enabledAtMs: number;
  readonly tasks: Readonly<Record<PolicyTask, TaskStatus>>;
}

const scheduleFields: Fields<Schedule> = {
  cron: string,
  timeZone: string,
  timeLimitMs: optional(natural),
};

const policySpecFields: Fields<PolicySpec> = {
  name: string,
  description: string,
  isEnabled: boolean,
  repository: string,
  indices: list(string),
  ignoresUnavailable: boolean,
  ...snapshotOptionsFields,
  dateFormat: string,
  dateTimeZone: string,
  creation: optional(object<Schedule>(scheduleFields)),
  deletion: optional(
    object<DeletionSchedule>({
      ...scheduleFields,
      ageMsMax: optional(natural),
      countMax: optional(natural),
      countMin: natural,
      snapshotPattern: optional(string),
    }),
  ),
  test: optional(object<Schedule>(scheduleFields)),
  sourceJson: string,
};

/** It encodes a {@link SnapshotPolicy} without its results. */
export const policySpecCodec: Codec<PolicySpec> = object(policySpecFields);

/** The content of `sourceJson`. Responses repeat each duration in the unit of the request. */
export const durationsCodec: Codec<Record<"creationLimit" | "deletionLimit" | "age", string>> =
  object({
    creationLimit: string,
    deletionLimit: string,
    age: string,
  });

const resultCodec = object<TaskResult>({
  startedAtMs: natural,
  endedAtMs: natural,
  snapshotId: string,
  snapshotName: string,
  detail: string,
});

const statusCodec = object<TaskStatus>({
  runsCount: natural,
  lastRunAtMs: natural,
  failuresCount: natural,
  lastSuccess: optional(resultCodec),
  lastFailure: optional(resultCodec),
});

export const snapshotPolicyCodec: Codec<SnapshotPolicy> = object<SnapshotPolicy>({
  ...policySpecFields,
  version: natural,
  updatedAtMs: natural,
  enabledAtMs: natural,
  tasks: object<SnapshotPolicy["tasks"]>({
    creation: statusCodec,
    extra: statusCodec,
    deletion: statusCodec,
    test: statusCodec,
  }),
});
