/**
 * The part of the table of findings (../finding-kinds.ts) that says how the dashboard uses the
 * subjects of each kind. It is separate, so that browsers do not load the texts of the sections.
 */
import { ownValue } from "../own-value.js";
import type { CopyKind } from "./copies.js";
import type { DataNodeKind } from "./data-nodes.js";
import type { LifecycleKind } from "./lifecycle.js";

/**
 * `node`, `index`: the page of a node or an index lists the finding if its name is a subject.
 * `nodeLink`: the finding links to the node page of each subject.
 */
type SubjectUse = "node" | "index" | "nodeLink";

type KindWithUses = DataNodeKind | CopyKind | LifecycleKind | "node_loss_risk";

const usesByKind: Readonly<Record<string, readonly SubjectUse[]>> = {
  no_data_nodes: [],
  node_lost: ["node", "nodeLink"],
  node_unhealthy: ["node", "nodeLink"],
  node_removed: ["node", "nodeLink"],
  node_restarting: ["node", "nodeLink"],
  node_of_other_cluster: ["node", "nodeLink"],
  // The subject can be an address, or a node that has never registered.
  node_cannot_register: ["node"],
  node_cannot_report: ["node", "nodeLink"],
  node_cannot_copy: ["node", "nodeLink"],
  data_disk_nearly_full: ["node", "nodeLink"],
  node_address_changed: ["node", "nodeLink"],
  data_disk_full: ["node", "nodeLink"],
  node_intent: ["node", "nodeLink"],
  node_drained: ["node", "nodeLink"],
  old_node_intent: ["node", "nodeLink"],
  node_loss_risk: ["node", "nodeLink"],
  shards_unusable: [],
  copies_not_opened: ["node"],
  copying_delayed: ["node"],
  copies_recovering: ["index"],
  copies_unassigned: ["index"],
  too_few_nodes: ["index"],
  copy_failed: ["index"],
  allocation_disabled: ["index"],
  index_allocation_disabled: ["index"],
  indices_blocked: ["index"],
  index_purged_early: ["index"],
  documents_lost: ["index"],
  index_changes_lost: ["index"],
  adoption_unfinished: [],
  dangling_indices: ["index"],
  unused_copies: ["index"],
  conversion_delayed: ["node"],
  conversion_failed: ["node"],
  mixed_fields: ["index"],
  missing_features: ["index"],
  deletions_held: [],
  late_deletion: ["index"],
  lifecycle_blocked: ["index"],
  lifecycle_paused: ["index"],
} satisfies Record<KindWithUses, readonly SubjectUse[]>;

/** Returns false for an unknown kind, which a master of another release can send. */
export function hasSubjectUse(kind: string, use: SubjectUse): boolean {
  return ownValue(usesByKind, kind)?.includes(use) === true;
}
