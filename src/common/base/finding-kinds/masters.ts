/** The kinds of findings about masters. */
import type { Section } from "./section.js";

export type MasterKind =
  | "master_lost"
  | "master_not_restored"
  | "no_spare_master"
  | "masters_replaced_automatically"
  | "replacement_waits_for_upgrade"
  | "master_behind"
  | "master_api_unreachable"
  | "master_waiting"
  | "master_data_distrusted"
  | "master_state_differs"
  | "old_master"
  | "master_disk_nearly_full"
  | "master_disk_full"
  | "master_disk_slow"
  | "master_memory_low"
  | "master_warning"
  | "master_report";

export const masterKinds: Section<MasterKind> = {
  master_lost: {
    severities: ["warning", "info"],
    cause:
      "A master does not answer, or it runs with an empty disk and has no vote. For a spare " +
      "that does not answer, the severity is `info`.",
    remedy:
      "Run `journalctl -u quidditch-master -n 20` on its machine. If the master has exited, the " +
      "last line has the reason and an [exit " +
      "status](troubleshooting.md#exit-status-of-quidditch-master). If its disk is only " +
      "unmounted, stop the master before it is replaced. If its machine or data is lost for " +
      "good, [replace it](members.md#replace-a-member), unless a " +
      "[spare](members.md#keep-spares) takes its vote.",
  },
  master_not_restored: {
    severities: ["warning", "info"],
    cause:
      "A master has not joined since the cluster was [restored from a " +
      "backup](backup.md#restore-after-every-master-was-lost). For a spare, the severity is " +
      "`info`.",
    remedy: "Start it with an empty data directory.",
  },
  no_spare_master: {
    severities: ["warning"],
    cause: "The cluster has only one or two voters, so it stops if one of them is lost.",
    remedy: "[Add members](members.md#add-a-member) until there are three voters.",
  },
  masters_replaced_automatically: {
    severities: ["info"],
    cause:
      "A master does not answer, and the leader has changed the voters or plans to change them. " +
      "The message names the change, or what prevents it.",
    remedy:
      "Repair the lost master. A [spare](members.md#keep-spares) takes its vote without an " +
      "operator.",
  },
  replacement_waits_for_upgrade: {
    severities: ["warning"],
    cause: "A lost master is not replaced, because the masters run different releases.",
    remedy: "Start the lost master, or install the same release on all masters.",
  },
  master_behind: {
    severities: ["warning"],
    cause: "A master responds, but is more than 1000 log entries behind the leader.",
    remedy:
      "Check with `quidditch-admin member list` that it catches up. If it does not, check its " +
      "disk and its network.",
  },
  master_api_unreachable: {
    severities: ["warning"],
    cause:
      "A master is in contact with the other masters, but its gRPC port does not answer. Data " +
      "nodes and clients cannot use it.",
    remedy:
      "Read the reason in the message. Check the firewall, the advertised address and the " +
      "certificate of that port.",
  },
  master_waiting: {
    severities: ["warning"],
    isStopObstacle: true,
    cause: "A master runs, but does not take part in the cluster yet.",
    remedy: "Read the reason in the message. Keep the other masters running meanwhile.",
  },
  master_data_distrusted: {
    severities: ["warning"],
    isStopObstacle: true,
    cause:
      "The data of a master is damaged or outdated, so it copies everything from the other " +
      "masters.",
    remedy:
      "Keep the other masters running until the finding disappears. If the data was damaged, " +
      "check the disk.",
  },
  master_state_differs: {
    severities: ["warning"],
    isStopObstacle: true,
    cause: "Masters have different states for the same log position.",
    remedy:
      "Keep all masters running: those in the minority copy the state again. Please report this " +
      "as a bug.",
  },
  old_master: {
    severities: ["critical", "warning"],
    cause:
      "The cluster has rejected an [old master](members.md#old-masters-that-return), whose data " +
      "is from before a revival, a restore or a move. The severity is lower if that master " +
      "rejoins automatically. The finding lasts until the master is replaced, or for 10 minutes " +
      "after the last contact.",
    remedy:
      "If it rejoins automatically, keep it running. Otherwise, stop all old masters, and move " +
      "the contents of their data directories to another folder. Then start those that you " +
      "still need with `--join`, and [add them](members.md#add-a-member).",
  },
  master_disk_nearly_full: {
    severities: ["warning"],
    cause:
      "The `data_dir` of a master has less free space than `disk_low_bytes`. If this affects " +
      "most masters, the cluster [rejects changes](troubleshooting.md#a-nearly-full-disk).",
    remedy:
      "Free space on that disk. [Never delete files of the " +
      "log](members.md#never-reset-a-data-directory).",
  },
  master_disk_full: {
    severities: ["warning"],
    cause:
      "The disk of a master is so full that the master [accepts no log " +
      "entries](troubleshooting.md#a-nearly-full-disk).",
    remedy:
      "Free space on that disk. [Never delete files of the " +
      "log](members.md#never-reset-a-data-directory).",
  },
  master_disk_slow: {
    severities: ["warning"],
    cause:
      "In the last two minutes, the log of a master has waited at least a second for its disk. " +
      "If a master waits for 10 s, it exits with status 75.",
    remedy:
      "Move other load off that disk, or move the `data_dir` to a faster one. The masters " +
      "[adapt to slow disks](members.md#slow-disks-and-links), but each change waits for them.",
  },
  master_memory_low: {
    severities: ["warning"],
    cause:
      "The cluster state has reached 80 % of the size that the [memory](limits.md#memory) of a " +
      "master allows. At the limit, the masters purge deleted indices early, and then reject " +
      "growth.",
    remedy: "Delete indices or templates, or give all masters more memory.",
  },
  master_warning: {
    severities: ["warning"],
    cause:
      "A master listens on the network without TLS, so every caller has the role `admin`. Or it " +
      "cannot write its audit log.",
    remedy:
      "[Enable TLS](security.md#set-up-for-three-machines), or make the [audit " +
      "log](security.md#audit-log) writable again.",
  },
  master_report: {
    severities: ["warning"],
    cause: "A master of an older release has reported a problem as plain text.",
    remedy: "Follow the message.",
  },
};
