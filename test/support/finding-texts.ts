/** The texts of docs/findings.md, in Markdown and in the order of the page. */
import type { FindingKind } from "../../src/base/finding-kinds.js";
import type { Severity } from "../../src/base/finding.js";

export interface FindingText {
  readonly section:
    | "Cluster"
    | "Masters"
    | "Certificates"
    | "Data nodes"
    | "Indices and copies"
    | "Simulated losses";
  /** Possible severities, the highest first. */
  readonly severities: readonly Severity[];
  readonly cause: string;
  readonly remedy: string;
}

/** A kind without an entry does not compile. */
export const findingTexts: Readonly<Record<FindingKind, FindingText>> = {
  no_leader: {
    section: "Cluster",
    severities: ["critical"],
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
    section: "Cluster",
    severities: ["critical", "warning"],
    cause:
      "This master has not formed or joined a cluster yet. The severity is lower if it has " +
      "reached the leader of a cluster.",
    remedy:
      "Read the reason in the message. Start all masters in `peers` to [form a " +
      "cluster](members.md#form-a-cluster), or [add this master](members.md#add-a-member) to " +
      "the existing one.",
  },
  cluster_moving: {
    section: "Cluster",
    severities: ["info"],
    cause: "A master is moving the cluster between Raft and Kubernetes.",
    remedy: "Keep all masters running. `quidditch-admin status` lists the move until it has ended.",
  },
  cluster_moved: {
    section: "Cluster",
    severities: ["critical"],
    cause:
      "These masters accept no changes, because the cluster has moved to the other mode, or " +
      "because a move has not ended.",
    remedy:
      "Use the masters of the [new mode](kubernetes.md#switch-to-the-other-mode), and start " +
      "them if necessary. Otherwise, [cancel the move](kubernetes.md#cancel-a-switch). Use " +
      "`--accept-data-loss` only under the conditions in the message.",
  },
  cluster_read_only: {
    section: "Cluster",
    severities: ["warning"],
    cause:
      "`cluster.blocks.read_only` or `cluster.blocks.read_only_allow_delete` is set, so clients " +
      "cannot change documents, indices, templates and settings.",
    remedy:
      "When the [block](settings.md#protective-settings) is no longer needed, remove it with " +
      "`quidditch-admin settings unset`.",
  },
  setting_without_effect: {
    section: "Cluster",
    severities: ["warning"],
    cause:
      "An earlier release stored a [protective setting](settings.md#protective-settings), and " +
      "the masters do not enforce that value.",
    remedy: "Set the value again to enforce it, or unset it.",
  },
  upgrade_unfinished: {
    section: "Cluster",
    severities: ["warning"],
    cause: "All masters run the new release, but the cluster does not use its features yet.",
    remedy:
      "Run `quidditch-admin upgrade finish`. Afterwards, you cannot [go " +
      "back](upgrade.md#go-back) to the older release.",
  },
  older_release: {
    section: "Cluster",
    severities: ["warning"],
    cause:
      "The masters run a release that reports no findings. `status` then shows only their " +
      "warnings, a missing leader and red shards. These warnings have an empty `kind`.",
    remedy: "[Upgrade the masters](upgrade.md).",
  },
  backup_overdue: {
    section: "Cluster",
    severities: ["warning"],
    cause:
      "No backup was reported for three times the [usual interval](backup.md#overdue-backups). " +
      "A cluster that never had a backup does not show this finding.",
    remedy:
      "Check why the regular backups have stopped. Create one now with `quidditch-admin backup " +
      "create DIR`.",
  },
  master_lost: {
    section: "Masters",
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
    section: "Masters",
    severities: ["warning", "info"],
    cause:
      "A master has not joined since the cluster was [restored from a " +
      "backup](backup.md#restore-after-every-master-was-lost). For a spare, the severity is " +
      "`info`.",
    remedy: "Start it with an empty data directory.",
  },
  no_spare_master: {
    section: "Masters",
    severities: ["warning"],
    cause: "The cluster has only one or two voters, so it stops if one of them is lost.",
    remedy: "[Add members](members.md#add-a-member) until there are three voters.",
  },
  masters_replaced_automatically: {
    section: "Masters",
    severities: ["info"],
    cause:
      "A master does not answer, and the leader has changed the voters or plans to change them. " +
      "The message names the change, or what prevents it.",
    remedy:
      "Repair the lost master. A [spare](members.md#keep-spares) takes its vote without an " +
      "operator.",
  },
  replacement_waits_for_upgrade: {
    section: "Masters",
    severities: ["warning"],
    cause: "A lost master is not replaced, because the masters run different releases.",
    remedy: "Start the lost master, or install the same release on all masters.",
  },
  master_behind: {
    section: "Masters",
    severities: ["warning"],
    cause: "A master responds, but is more than 1000 log entries behind the leader.",
    remedy:
      "Check with `quidditch-admin member list` that it catches up. If it does not, check its " +
      "disk and its network.",
  },
  master_api_unreachable: {
    section: "Masters",
    severities: ["warning"],
    cause:
      "A master is in contact with the other masters, but its gRPC port does not answer. Data " +
      "nodes and clients cannot use it.",
    remedy:
      "Read the reason in the message. Check the firewall, the advertised address and the " +
      "certificate of that port.",
  },
  master_waiting: {
    section: "Masters",
    severities: ["warning"],
    cause: "A master runs, but does not take part in the cluster yet.",
    remedy: "Read the reason in the message. Keep the other masters running meanwhile.",
  },
  master_data_distrusted: {
    section: "Masters",
    severities: ["warning"],
    cause:
      "The data of a master is damaged or outdated, so it copies everything from the other " +
      "masters.",
    remedy:
      "Keep the other masters running until the finding disappears. If the data was damaged, " +
      "check the disk.",
  },
  master_state_differs: {
    section: "Masters",
    severities: ["warning"],
    cause: "Masters have different states for the same log position.",
    remedy:
      "Keep all masters running: those in the minority copy the state again. Please report this " +
      "as a bug.",
  },
  old_master: {
    section: "Masters",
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
    section: "Masters",
    severities: ["warning"],
    cause:
      "The `data_dir` of a master has less free space than `disk_low_bytes`. If this affects " +
      "most masters, the cluster [rejects changes](troubleshooting.md#a-nearly-full-disk).",
    remedy:
      "Free space on that disk. [Never delete files of the " +
      "log](members.md#never-reset-a-data-directory).",
  },
  master_disk_full: {
    section: "Masters",
    severities: ["warning"],
    cause:
      "The disk of a master is so full that the master [accepts no log " +
      "entries](troubleshooting.md#a-nearly-full-disk).",
    remedy:
      "Free space on that disk. [Never delete files of the " +
      "log](members.md#never-reset-a-data-directory).",
  },
  master_memory_low: {
    section: "Masters",
    severities: ["warning"],
    cause:
      "The cluster state has reached 80 % of the size that the [memory](limits.md#memory) of a " +
      "master allows. At the limit, the masters purge deleted indices early, and then reject " +
      "growth.",
    remedy: "Delete indices or templates, or give all masters more memory.",
  },
  master_warning: {
    section: "Masters",
    severities: ["warning"],
    cause:
      "A master listens on the network without TLS, so every caller has the role `admin`. Or it " +
      "cannot write its audit log.",
    remedy:
      "[Enable TLS](security.md#set-up-for-three-machines), or make the [audit " +
      "log](security.md#audit-log) writable again.",
  },
  master_report: {
    section: "Masters",
    severities: ["warning"],
    cause: "A master of an older release has reported a problem as plain text.",
    remedy: "Follow the message.",
  },
  certificate_expires_soon: {
    section: "Certificates",
    severities: ["warning"],
    cause: "The certificate of a master or of its CA is due for renewal.",
    remedy:
      "[Renew the certificate](security.md#certificates). The master needs no restart. For a " +
      "CA, first create a new one, and add it to the CA file of every master.",
  },
  certificate_expired: {
    section: "Certificates",
    severities: ["warning"],
    cause: "The certificate of a master has expired, so its peers reject it.",
    remedy:
      "Check the clock of the machine. [Renew the certificate](security.md#certificates). The " +
      "master needs no restart.",
  },
  certificate_not_yet_valid: {
    section: "Certificates",
    severities: ["warning"],
    cause: "The certificate of a master is valid only from a later time.",
    remedy:
      "Correct the clock of the machine. If the clock is right, [issue a new " +
      "certificate](security.md#certificates).",
  },
  certificate_distrusted: {
    section: "Certificates",
    severities: ["warning"],
    cause:
      "The certificate of a master is revoked, or the certificate of its CA is not valid at " +
      "this time.",
    remedy:
      "If it is revoked, [issue a new certificate](security.md#certificates). Otherwise, check " +
      "the clock. If the clock is right, create a new CA, add it to the CA file of every " +
      "master, and renew all certificates.",
  },
  certificate_rejected: {
    section: "Certificates",
    severities: ["warning"],
    cause:
      "A master has not accepted its new certificate files, and still uses the previous ones. " +
      "It would not start with the new files.",
    remedy: "Correct the [new files](security.md#certificates) before you restart the master.",
  },
  peer_distrusted: {
    section: "Certificates",
    severities: ["warning"],
    cause:
      "A master rejects the certificate of another master, for example because two CAs issued " +
      "them.",
    remedy:
      "Follow the remedy in the message. Every master must accept the CA of every other master.",
  },
  no_data_nodes: {
    section: "Data nodes",
    severities: ["critical", "warning"],
    cause: "The cluster has no data node. The severity is lower while no copy waits for one.",
    remedy: "Start [data nodes](data-nodes.md) that connect to these masters.",
  },
  node_lost: {
    section: "Data nodes",
    severities: ["critical", "warning"],
    cause:
      "A data node is [offline](node-loss.md#detection). The severity is `act now` if one of " +
      "its shards has no usable copy.",
    remedy:
      "Start the node. Its log says why it stopped. If the leader still receives its " +
      "heartbeats, check its `--advertise-addr` and the firewall. If it is lost for good, run " +
      "`quidditch-admin node remove NODE`. That command refuses if the node has the only " +
      "complete copy of a shard.",
  },
  node_unhealthy: {
    section: "Data nodes",
    severities: ["critical", "warning"],
    cause:
      "A data node is neither healthy nor offline. The severity is `act now` if one of its " +
      "shards has no usable copy.",
    remedy:
      "Read the reason in the message, and the log of the node. If the leader receives its " +
      "heartbeats but gets no answer, check its `--advertise-addr` and the firewall.",
  },
  node_removed: {
    section: "Data nodes",
    severities: ["critical", "warning"],
    cause:
      "A data node was [stopped](node-loss.md#stopped-nodes) or removed while it held copies. " +
      "The severity is `act now` if one of its shards has no usable copy.",
    remedy:
      "Start the node again. Otherwise, other nodes rebuild the copies of each shard that still " +
      "has a usable copy.",
  },
  node_restarting: {
    section: "Data nodes",
    severities: ["critical", "warning"],
    cause:
      "A data node is down during an [announced restart](placement.md#stop-a-data-node). The " +
      "severity is `act now` if one of its shards has no usable copy.",
    remedy: "Start the node before the announcement expires.",
  },
  node_of_other_cluster: {
    section: "Data nodes",
    severities: ["critical", "warning"],
    cause:
      "A data node belongs to another cluster (`wrong_cluster`), for example because the " +
      "masters formed a new cluster on empty disks. The severity is `act now` if one of its " +
      "shards has no usable copy.",
    remedy:
      "If the masters lost their data, stop them, and [restore the cluster](backup.md). To move " +
      "the node to this cluster instead, empty its data directory, which deletes its documents.",
  },
  node_cannot_register: {
    section: "Data nodes",
    severities: ["warning", "info"],
    cause:
      "A master rejects the connection, the certificate or the registration of a data node, or " +
      "a restarted node has not registered again. The severity is `info` if the caller is not " +
      "known as a data node.",
    remedy:
      "Follow the remedy in the message, or read the event `register-failed` in the log of the " +
      "node. `quidditch-admin tls issue node NODE` creates a new certificate.",
  },
  node_cannot_report: {
    section: "Data nodes",
    severities: ["warning"],
    cause:
      "A data node answers the leader, but has sent no heartbeat for 15 s. Or it has been " +
      "unable to use some of the masters for a minute.",
    remedy:
      "Follow the remedy in the message. Check the addresses of the masters in the node's " +
      "configuration, the firewall and the certificates.",
  },
  node_cannot_copy: {
    section: "Data nodes",
    severities: ["warning"],
    cause:
      "Two data nodes cannot connect to each other. A shard with its primary on one of them " +
      "gets no replica on the other.",
    remedy:
      "Check their advertised addresses and the firewall. If only one of them uses TLS, start " +
      "the other with a certificate, too.",
  },
  data_disk_nearly_full: {
    section: "Data nodes",
    severities: ["warning"],
    cause:
      "The disk of a data node is above the [high watermark](settings.md#cluster-settings). " +
      "Copies move to other nodes, and the node gets no new ones.",
    remedy: "Delete data, or add data nodes.",
  },
  node_address_changed: {
    section: "Data nodes",
    severities: ["warning"],
    cause:
      "A data node has registered with a new address, and the cluster has [Go coordination " +
      "nodes](placement.md#go-coordination-nodes), which never learn a new address.",
    remedy:
      "Restart all Go coordination nodes. The finding ends when the first of them calls the new " +
      "address. A node without a primary gets no calls, so it also ends after a day.",
  },
  data_disk_full: {
    section: "Data nodes",
    severities: ["warning"],
    cause:
      "The disk of a data node is above the [flood stage](settings.md#cluster-settings). " +
      "Indices with a copy there reject documents.",
    remedy:
      "Delete data, or add data nodes. Writes continue automatically when the disk is below the " +
      "high watermark.",
  },
  node_intent: {
    section: "Data nodes",
    severities: ["info"],
    cause:
      "A data node is [drained, replaced, excluded or marked for a " +
      "restart](placement.md#stop-a-data-node), so it gets no new copies.",
    remedy: "No action is needed. `quidditch-admin node intents` shows the progress.",
  },
  node_drained: {
    section: "Data nodes",
    severities: ["warning"],
    cause: "A drain or a replacement has finished, and the data node is empty.",
    remedy:
      "[Retire the node](placement.md#retire-a-data-node), or return it to service with " +
      "`quidditch-admin node undrain NODE`.",
  },
  old_node_intent: {
    section: "Data nodes",
    severities: ["warning"],
    cause:
      "An intent may be forgotten: a restart after an hour, a drain or a replacement after a " +
      "day, an exclusion after seven days. Or the intent cannot finish, because a last copy " +
      "cannot move or the replacement node was removed.",
    remedy:
      "`quidditch-admin node intents NODE` names the obstacle. To cancel a drain or a " +
      "replacement, run `quidditch-admin node undrain NODE`. To cancel a restart or an " +
      "exclusion, run `quidditch-admin node include NODE`.",
  },
  shards_unusable: {
    section: "Indices and copies",
    severities: ["critical"],
    cause: "Some shards have no usable copy, and no other finding has the severity `act now`.",
    remedy:
      "`quidditch-admin shard explain` names the node or setting that each shard waits for. " +
      "Start that node before you do anything else.",
  },
  copies_recovering: {
    section: "Indices and copies",
    severities: ["critical", "info"],
    cause: "Copies are being built. The severity is `act now` while a shard has no usable copy.",
    remedy: "Wait. `quidditch-admin shard recoveries` shows the progress.",
  },
  copies_unassigned: {
    section: "Indices and copies",
    severities: ["critical", "warning"],
    cause:
      "Some copies cannot be allocated to any data node. The severity is `act now` if a shard " +
      "has no usable copy.",
    remedy:
      "Follow the remedy in the message. `quidditch-admin shard explain INDEX SHARD` shows the " +
      "rule that rejects each node. See also [copies that cannot be " +
      "allocated](placement.md#copies-that-cannot-be-allocated).",
  },
  too_few_nodes: {
    section: "Indices and copies",
    severities: ["warning"],
    cause: "An index has more copies of each shard than there are data nodes that are not offline.",
    remedy:
      "Add data nodes, or run `quidditch-admin index settings INDEX number_of_replicas=N` with " +
      "a lower number.",
  },
  copy_failed: {
    section: "Indices and copies",
    severities: ["critical", "warning"],
    cause:
      "A copy has failed [`index.allocation.max_retries`](settings.md#index-settings) times, so " +
      "the leader no longer retries it. The severity is `act now` if a shard has no usable copy.",
    remedy: "Correct the cause in the message. Then run `quidditch-admin shard retry INDEX SHARD`.",
  },
  copies_not_opened: {
    section: "Indices and copies",
    severities: ["warning"],
    cause:
      "A data node has reported started copies as initializing for 10 minutes. They may not " +
      "serve requests, even if their index is green.",
    remedy:
      "Check the log and the disk of the node. If it makes no progress, check `quidditch-admin " +
      "node safe-to-restart NODE`, and restart it.",
  },
  copying_delayed: {
    section: "Indices and copies",
    severities: ["warning"],
    cause:
      "Many data nodes were lost at once, so the leader waits longer before it rebuilds their " +
      "copies. The message has the end of the delay.",
    remedy:
      "Bring the nodes back. If they will not return, [end the " +
      "delay](node-loss.md#many-nodes-at-once).",
  },
  allocation_disabled: {
    section: "Indices and copies",
    severities: ["critical", "warning"],
    cause:
      "`cluster.routing.allocation.enable` is not `all`, so some copies are not allocated or " +
      "would not be replaced. The severity is `act now` if a shard has no usable copy for this " +
      "reason.",
    remedy:
      "After the maintenance, run `quidditch-admin settings unset " +
      "cluster.routing.allocation.enable`. Next time, [let the setting " +
      "expire](undo.md#let-a-setting-expire).",
  },
  index_allocation_disabled: {
    section: "Indices and copies",
    severities: ["critical", "warning"],
    cause:
      "`index.routing.allocation.enable` prevents the allocation of missing copies. The " +
      "severity is `act now` if a shard has no usable copy.",
    remedy:
      "Reset the setting with `quidditch-admin index settings INDEX routing.allocation.enable=`.",
  },
  indices_blocked: {
    section: "Indices and copies",
    severities: ["warning"],
    cause:
      "Indices reject documents, because `index.blocks.read_only_allow_delete` is set. The " +
      "leader sets it when a disk with one of their copies is full.",
    remedy:
      "Delete data, or add data nodes. The block ends when all disks of the index are below the " +
      "high watermark.",
  },
  index_purged_early: {
    section: "Indices and copies",
    severities: ["info"],
    cause:
      "Within the last day, the leader [purged a deleted " +
      "index](undo.md#restore-a-deleted-index) before its time, so it cannot be restored. The " +
      "message has the reason.",
    remedy:
      "No action is needed. `quidditch-admin index deleted` lists the indices that you can " +
      "still restore.",
  },
  dangling_indices: {
    section: "Indices and copies",
    severities: ["warning"],
    cause:
      "Data nodes hold shards of indices that the cluster does not know, for example after an " +
      "old backup was restored. Their documents cannot be searched.",
    remedy:
      "To use the documents, run `quidditch-admin index adopt INDEX --shards N`. To delete " +
      "them, run `quidditch-admin index discard INDEX --accept-data-loss`. The message says if " +
      "a name conflict or a Go data node needs other steps.",
  },
  unused_copies: {
    section: "Indices and copies",
    severities: ["warning"],
    cause:
      "Data nodes hold copies that the cluster replaced while these nodes were down. They can " +
      "have documents that the copies in use lack.",
    remedy:
      "Run `quidditch-admin shard explain INDEX SHARD`, and [choose the copy to " +
      "keep](backup.md#a-data-node-that-came-back-late).",
  },
  zone_loss_risk: {
    section: "Simulated losses",
    severities: ["warning", "info"],
    cause:
      "In a [simulation](node-loss.md#warnings-before-a-loss) of the loss of a zone, shards " +
      "have no copy left or cannot be placed. They have no copy left if all their copies are in " +
      "this zone, because awareness is off. They cannot be placed if the other nodes would " +
      "reach the low watermark, `max_shards` or `total_shards_per_node`. With a date in the " +
      "message, the other nodes would reach the low watermark from that day on, if disk usage " +
      "grows at its recent rate. The severity is `info` if the shards keep a copy in each " +
      "remaining zone.",
    remedy:
      "If shards have no copy left, add the label of the zones to " +
      "`cluster.routing.allocation.awareness.attributes`. Otherwise, add data nodes, delete " +
      "data, or raise the limit that rejects the copies. `quidditch-admin plan --remove-zone " +
      "LABEL=VALUE` shows the details.",
  },
  node_loss_risk: {
    section: "Simulated losses",
    severities: ["warning"],
    cause:
      "In a [simulation](node-loss.md#warnings-before-a-loss) of the loss of a data node, " +
      "shards cannot be placed, now or from the date in the message. The limits are the same as " +
      "for [`zone_loss_risk`](#zone_loss_risk).",
    remedy:
      "Add data nodes, delete data, or raise the limit that rejects the copies. " +
      "`quidditch-admin plan --remove-node NODE` shows the details.",
  },
  loss_check_incomplete: {
    section: "Simulated losses",
    severities: ["info"],
    cause: "The hourly simulation of losses reached its limit, so it skipped some nodes or zones.",
    remedy: "To check a node yourself, run `quidditch-admin plan --remove-node NODE`.",
  },
};
