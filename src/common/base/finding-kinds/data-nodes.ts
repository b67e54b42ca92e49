/** The kinds of findings about data nodes. */
import type { Section } from "./section.js";

export type DataNodeKind =
  | "no_data_nodes"
  | "node_lost"
  | "node_unhealthy"
  | "node_removed"
  | "node_restarting"
  | "node_of_other_cluster"
  | "node_cannot_register"
  | "node_cannot_report"
  | "node_cannot_copy"
  | "data_disk_nearly_full"
  | "node_address_changed"
  | "data_disk_full"
  | "node_intent"
  | "node_drained"
  | "old_node_intent";

export const dataNodeKinds: Section<DataNodeKind> = {
  no_data_nodes: {
    severities: ["critical", "warning"],
    cause: "The cluster has no data node. The severity is lower while no copy waits for one.",
    remedy: "Start [data nodes](install.md#data-nodes) that connect to these masters.",
  },
  node_lost: {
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
    severities: ["critical", "warning"],
    cause:
      "A data node is neither healthy nor offline. The severity is `act now` if one of its " +
      "shards has no usable copy.",
    remedy:
      "Read the reason in the message, and the log of the node. If the leader receives its " +
      "heartbeats but gets no answer, check its `--advertise-addr` and the firewall.",
  },
  node_removed: {
    severities: ["critical", "warning"],
    cause:
      "A data node was [stopped](node-loss.md#stopped-nodes) or removed while it held copies. " +
      "The severity is `act now` if one of its shards has no usable copy.",
    remedy:
      "Start the node again. Otherwise, other nodes rebuild the copies of each shard that still " +
      "has a usable copy.",
  },
  node_restarting: {
    severities: ["critical", "warning"],
    cause:
      "A data node is down during an [announced restart](placement.md#stop-a-data-node). The " +
      "severity is `act now` if one of its shards has no usable copy.",
    remedy: "Start the node before the announcement expires.",
  },
  node_of_other_cluster: {
    severities: ["critical", "warning"],
    cause:
      "A data node belongs to another cluster (`wrong_cluster`), for example because the " +
      "masters formed a new cluster on empty disks. The severity is `act now` if one of its " +
      "shards has no usable copy.",
    remedy:
      "If the masters lost their data, [restore a backup](backup.md#restore-after-every-master-was-lost), " +
      "or [rebuild the cluster from its data nodes](backup.md#rebuild-the-cluster-from-its-data-nodes). To move " +
      "the node to this cluster instead, empty its data directory, which deletes its documents.",
  },
  node_cannot_register: {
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
    severities: ["warning"],
    cause:
      "A data node answers the leader, but has sent no heartbeat for 15 s. Or it has been " +
      "unable to use some of the masters for a minute.",
    remedy:
      "Follow the remedy in the message. Check the addresses of the masters in the node's " +
      "configuration, the firewall and the certificates.",
  },
  node_cannot_copy: {
    severities: ["warning"],
    cause:
      "Two data nodes cannot connect to each other. A shard with its primary on one of them " +
      "gets no replica on the other.",
    remedy:
      "Check their advertised addresses and the firewall. If only one of them uses TLS, start " +
      "the other with a certificate, too.",
  },
  data_disk_nearly_full: {
    severities: ["warning"],
    cause:
      "The disk of a data node is above the [high watermark](settings.md#cluster-settings). " +
      "Copies move to other nodes, and the node gets no new ones.",
    remedy:
      "Delete data, or add data nodes. If the node has no copies left, free space outside its " +
      "data directory.",
  },
  node_address_changed: {
    severities: ["warning"],
    cause:
      "A data node has registered with a new address, and the cluster has [Go coordination " +
      "nodes](placement.md#go-coordination-nodes), which never learn a new address.",
    remedy:
      "Restart all Go coordination nodes. The finding ends when the first of them calls the new " +
      "address. A node without a primary gets no calls, so it also ends after a day.",
  },
  data_disk_full: {
    severities: ["warning"],
    cause:
      "The disk of a data node is above the [flood stage](settings.md#cluster-settings). " +
      "Indices with a copy there reject documents.",
    remedy:
      "Delete data, or add data nodes. Writes continue automatically when the disk is below the " +
      "high watermark.",
  },
  node_intent: {
    severities: ["info"],
    cause:
      "A data node is [drained, replaced, excluded or expected to " +
      "restart](placement.md#stop-a-data-node), so it gets no new copies.",
    remedy: "No action is needed. `quidditch-admin node intents` shows the progress.",
  },
  node_drained: {
    severities: ["warning"],
    cause: "A drain or a replacement has finished, and the data node is empty.",
    remedy:
      "[Retire the node](placement.md#retire-a-data-node), or return it to service with " +
      "`quidditch-admin node undrain NODE`.",
  },
  old_node_intent: {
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
};
