/** The kinds of findings about the whole cluster. */
import type { Section } from "./section.js";

export type ClusterKind =
  | "no_leader"
  | "no_cluster"
  | "cluster_moving"
  | "cluster_moved"
  | "cluster_read_only"
  | "setting_without_effect"
  | "upgrade_unfinished"
  | "older_release"
  | "backup_overdue";

export const clusterKinds: Section<ClusterKind> = {
  no_leader: {
    severities: ["critical"],
    isLeaderless: true,
    cause:
      "No majority of the voters responds, or the masters reject each other's certificates. In " +
      "Kubernetes mode, no master is confirmed as the leader. Changes wait, and lost copies are " +
      "not replaced. Searches continue.",
    remedy:
      "Start the masters that the message names, or renew their certificates. [Revive the " +
      "cluster](members.md#when-most-masters-lost-their-data) only if the data of most masters " +
      "is lost for good.",
  },
  no_cluster: {
    severities: ["critical", "warning"],
    isLeaderless: true,
    cause:
      "This master has not formed or joined a cluster yet. The severity is lower if it has " +
      "reached the leader of a cluster.",
    remedy:
      "Read the reason in the message. Start all masters in `peers` to [form a " +
      "cluster](members.md#form-a-cluster), or [add this master](members.md#add-a-member) to " +
      "the existing one.",
  },
  cluster_moving: {
    severities: ["info"],
    isStopObstacle: true,
    cause: "A master is moving the cluster between Raft and Kubernetes.",
    remedy: "Keep all masters running. `quidditch-admin status` lists the move until it has ended.",
  },
  cluster_moved: {
    severities: ["critical"],
    isLeaderless: true,
    cause:
      "These masters accept no changes, because the cluster has moved to the other mode, or " +
      "because a move has not ended.",
    remedy:
      "Use the masters of the [new mode](kubernetes.md#switch-to-the-other-mode), and start " +
      "them if necessary. Otherwise, [cancel the move](kubernetes-recovery.md#cancel-a-switch). " +
      "Use `--accept-data-loss` only under the conditions in the message.",
  },
  cluster_read_only: {
    severities: ["warning"],
    cause:
      "`cluster.blocks.read_only` or `cluster.blocks.read_only_allow_delete` is set, so clients " +
      "cannot change documents, indices, templates and settings.",
    remedy:
      "When the [block](settings.md#protective-settings) is no longer needed, remove it with " +
      "`quidditch-admin settings unset`.",
  },
  setting_without_effect: {
    severities: ["warning"],
    cause:
      "An earlier release stored a [protective setting](settings.md#protective-settings), and " +
      "the masters do not enforce that value.",
    remedy: "Set the value again to enforce it, or unset it.",
  },
  upgrade_unfinished: {
    severities: ["warning"],
    cause: "All masters run the new release, but the cluster does not use its features yet.",
    remedy:
      "Run `quidditch-admin upgrade finish`. Afterwards, you cannot [go " +
      "back](upgrade.md#go-back) to the older release.",
  },
  older_release: {
    severities: ["warning"],
    cause:
      "The masters run a release that reports no findings. `status` then shows only their " +
      "warnings, a missing leader and red shards. These warnings have an empty `kind`.",
    remedy: "[Upgrade the masters](upgrade.md).",
  },
  backup_overdue: {
    severities: ["warning"],
    cause:
      "No backup was reported for three times the [usual interval](backup.md#overdue-backups). " +
      "A cluster that never had a backup does not show this finding.",
    remedy:
      "Check why the regular backups have stopped. Create one now with `quidditch-admin backup " +
      "create DIR`.",
  },
};
