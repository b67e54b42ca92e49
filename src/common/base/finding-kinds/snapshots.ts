/** The kinds of findings about snapshots of documents. */
import type { Section } from "./section.js";

export type SnapshotKind =
  | "repository_unreachable"
  | "snapshot_unreadable"
  | "snapshot_failed"
  | "snapshot_overdue"
  | "snapshot_policy_stopped"
  | "snapshot_deletion_failed"
  | "late_snapshot_deletion"
  | "ambiguous_retention"
  | "indices_without_snapshot"
  | "log_not_uploaded"
  | "restore_test_failed"
  | "restore_test_overdue";

export const snapshotKinds: Section<SnapshotKind> = {
  repository_unreachable: {
    severities: ["warning"],
    cause:
      "Requests to a repository fail or hang, or a node finds another folder in its place. " +
      "Writes and searches continue.",
    remedy:
      "Check the mount or the bucket, its free space, and the [settings of the data " +
      "nodes](snapshots.md#settings-of-the-data-nodes). Uploads resume automatically.",
  },
  snapshot_unreadable: {
    severities: ["warning"],
    cause:
      "The manifest of a snapshot is damaged or incomplete. The cluster frees no space in the " +
      "repository, because it does not know which objects this snapshot needs.",
    remedy: "Repair the object in the message, or run `quidditch-admin snapshot delete SNAPSHOT`.",
  },
  snapshot_failed: {
    severities: ["warning"],
    cause:
      "The last snapshot of a policy, or of a repository without a policy, has failed or lacks " +
      "shards.",
    remedy: "Correct the cause in the message, and run `quidditch-admin snapshot create`.",
  },
  snapshot_overdue: {
    severities: ["warning"],
    cause:
      "A scheduled snapshot has not succeeded within an hour plus twice the duration of the " +
      "last one.",
    remedy: "Check its progress with `quidditch-admin snapshot list`.",
  },
  snapshot_policy_stopped: {
    severities: ["warning", "info"],
    cause:
      "A policy was stopped, or was restored from a snapshot. The severity is lower while " +
      "another policy runs.",
    remedy:
      "Start it with `quidditch-admin snapshot schedule WHEN --policy POLICY`, or delete it " +
      "with `quidditch-admin snapshot unschedule POLICY`.",
  },
  snapshot_deletion_failed: {
    severities: ["warning"],
    cause: "A policy could not delete its expired snapshots, so the repository grows.",
    remedy: "Correct the cause in the message. The policy tries again on its schedule.",
  },
  late_snapshot_deletion: {
    severities: ["warning"],
    cause:
      "A policy will delete snapshots that are already overdue. This follows a shorter retention, " +
      "a long pause, or a jump of the clock. The message has the time of the deletion.",
    remedy:
      "If the deletion is intended, do nothing. Otherwise, correct the clock or the policy before " +
      "that time.",
  },
  ambiguous_retention: {
    severities: ["warning"],
    cause:
      "A stored time has the unit `M`, which means minutes. Or a schedule has more than five " +
      "fields, of which the first one means seconds. Requests can no longer set such values.",
    remedy: "Write months in days, such as `180d`, and give each schedule five fields.",
  },
  indices_without_snapshot: {
    severities: ["warning"],
    cause: "An index has belonged to a policy for 30 minutes, but has no complete snapshot.",
    remedy: "Run `quidditch-admin snapshot create --policy POLICY`, which prints failed shards.",
  },
  log_not_uploaded: {
    severities: ["warning"],
    cause:
      "The newest restorable state of a policy is more than 20 minutes old. Normally, new writes " +
      "and changes of the metadata are uploaded every minute.",
    remedy:
      "Check the repository and the health of the index. Then run `quidditch-admin snapshot " +
      "create --policy POLICY`.",
  },
  restore_test_failed: {
    severities: ["warning"],
    cause: "The last restore test of a policy has failed, for example at a damaged object.",
    remedy:
      "Run `quidditch-admin snapshot create --policy POLICY`, which uploads the damaged shards " +
      "again. Then run `quidditch-admin snapshot test --policy POLICY`. Remove any expiry rule " +
      "from the bucket.",
  },
  restore_test_overdue: {
    severities: ["warning"],
    cause:
      "A scheduled restore test has not succeeded within a day plus twice the duration of the " +
      "last one.",
    remedy:
      "Run `quidditch-admin snapshot test --policy POLICY`. One data node needs free space for " +
      "a shard.",
  },
};
