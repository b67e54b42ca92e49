/** The kinds of findings about shard copies. */
import type { Section } from "./section.js";

export type CopyKind =
  | "shards_unusable"
  | "copies_recovering"
  | "copies_unassigned"
  | "too_few_nodes"
  | "copy_failed"
  | "copies_not_opened"
  | "copying_delayed"
  | "allocation_disabled"
  | "index_allocation_disabled"
  | "indices_blocked"
  | "index_purged_early"
  | "documents_lost"
  | "index_changes_lost"
  | "adoption_unfinished"
  | "dangling_indices"
  | "unused_copies"
  | "conversion_delayed"
  | "conversion_failed"
  | "mixed_fields"
  | "missing_features";

export const copyKinds: Section<CopyKind> = {
  shards_unusable: {
    severities: ["critical"],
    cause: "Some shards have no usable copy, and no other finding has the severity `act now`.",
    remedy:
      "`quidditch-admin shard explain` names the node or setting that each shard waits for. " +
      "Start that node before you do anything else.",
  },
  copies_recovering: {
    severities: ["critical", "info"],
    cause: "Copies are being built. The severity is `act now` while a shard has no usable copy.",
    remedy: "Wait. `quidditch-admin shard recoveries` shows the progress.",
  },
  copies_unassigned: {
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
    severities: ["warning"],
    cause: "An index has more copies of each shard than there are data nodes that are not offline.",
    remedy:
      "Add data nodes, or run `quidditch-admin index settings INDEX number_of_replicas=N` with " +
      "a lower number.",
  },
  copy_failed: {
    severities: ["critical", "warning"],
    cause:
      "A copy has failed [`index.allocation.max_retries`](settings.md#index-settings) times, so " +
      "the leader no longer retries it. The severity is `act now` if a shard has no usable copy.",
    remedy: "Correct the cause in the message. Then run `quidditch-admin shard retry INDEX SHARD`.",
  },
  copies_not_opened: {
    severities: ["warning"],
    cause:
      "A data node has reported started copies as initializing for 10 minutes. They may not " +
      "serve requests, even if their index is green.",
    remedy:
      "Check the log and the disk of the node. If it makes no progress, check `quidditch-admin " +
      "node safe-to-restart NODE`, and restart it.",
  },
  copying_delayed: {
    severities: ["warning"],
    cause:
      "Many data nodes were lost at once, so the leader waits longer before it rebuilds their " +
      "copies. The message has the end of the delay.",
    remedy:
      "Bring the nodes back. If they will not return, [end the " +
      "delay](node-loss.md#many-nodes-at-once).",
  },
  allocation_disabled: {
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
    severities: ["critical", "warning"],
    cause:
      "`index.routing.allocation.enable` prevents the allocation of missing copies. The " +
      "severity is `act now` if a shard has no usable copy.",
    remedy:
      "Reset the setting with `quidditch-admin index settings INDEX routing.allocation.enable=`.",
  },
  indices_blocked: {
    severities: ["warning"],
    cause:
      "Indices reject documents, because `index.blocks.read_only_allow_delete` is set. The " +
      "leader sets it when a disk with one of their copies is full.",
    remedy:
      "Delete data, or add data nodes. The block ends within about 30 s once all disks of the " +
      "index are below the high watermark.",
  },
  index_purged_early: {
    severities: ["info"],
    cause:
      "Within the last day, the leader [purged a deleted " +
      "index](undo.md#restore-a-deleted-index) before its time, so it cannot be restored. The " +
      "message has the reason.",
    remedy:
      "No action is needed. `quidditch-admin index deleted` lists the indices that you can " +
      "still restore.",
  },
  documents_lost: {
    severities: ["info"],
    cause:
      "Within the last day, an operator replaced the lost primary of a shard with an older or an " +
      "empty copy. The index is in use again, but can lack documents.",
    remedy: "Write the missing documents again from their source.",
  },
  index_changes_lost: {
    severities: ["warning"],
    cause:
      "Within the last day, the masters were restored from older data, and the data nodes had " +
      "stored [later changes](backup.md#changes-since-the-backup) of aliases, settings or the " +
      "state of an index.",
    remedy:
      "Repeat the changes that you still need. Each one leaves the list when the index has it again.",
  },
  adoption_unfinished: {
    severities: ["warning"],
    cause:
      "`quidditch-admin index adopt --all` was interrupted after the masters took over the " +
      "cluster. The data nodes do not follow these masters yet, and their indices can reject requests.",
    remedy: "Run the command again.",
  },
  dangling_indices: {
    severities: ["warning"],
    cause:
      "Data nodes hold shards of indices that the cluster does not know, for example after an " +
      "old backup was restored. Their documents cannot be searched.",
    remedy:
      "To use the documents, run `quidditch-admin index adopt INDEX`. To delete " +
      "them, run `quidditch-admin index discard INDEX --accept-data-loss`. The message says if " +
      "a name conflict or a Go data node needs other steps.",
  },
  unused_copies: {
    severities: ["warning"],
    cause:
      "Data nodes hold copies that the cluster replaced while these nodes were down. They can " +
      "have documents that the copies in use lack.",
    remedy:
      "Run `quidditch-admin shard explain INDEX SHARD`, and [choose the copy to " +
      "keep](backup.md#a-data-node-that-came-back-late).",
  },
  conversion_delayed: {
    severities: ["info"],
    cause:
      "Some data nodes do not support [disk format 2](upgrade.md#disk-format-2), so the indices " +
      "on their kind of node keep format 1. A stopped node counts if it had copies.",
    remedy:
      "Upgrade and start the nodes that the message names. If one will not return, run " +
      "`quidditch-admin node remove NODE`.",
  },
  conversion_failed: {
    severities: ["warning"],
    cause:
      "A data node could not convert a copy to [disk format 2](upgrade.md#disk-format-2), " +
      "usually because its disk lacks space. The copy keeps its documents.",
    remedy: "Remove the cause that the message names. The node tries again automatically.",
  },
  mixed_fields: {
    severities: ["info"],
    cause:
      "The type of a field was guessed from its first value, and later values do not fit it. " +
      "The documents are stored, but a query or sort by that type can omit these values.",
    remedy:
      "First check in some documents if the field also has objects. " +
      "A field with both objects and plain values must stay " +
      "guessed, because no type accepts both, and a declaration cannot be undone. Otherwise, " +
      "declare a type that fits all values, such as `keyword`, with `PUT /INDEX/_mapping`. " +
      "For later indices, add it to their template.",
  },
  missing_features: {
    severities: ["warning", "info"],
    cause:
      "An index or a template needs a [feature that data nodes lack](fields.md). The message " +
      "names the requests that will fail. The severity is lower if only special queries fail.",
    remedy:
      "If you need these requests, remove the feature from the template or from the settings of " +
      "the program. Then create the index again, and copy its documents with `_reindex`.",
  },
};
