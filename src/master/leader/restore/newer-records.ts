/**
 * After a restore of the masters, copies can store a newer record of their index than the state
 * has. The restore corrects the state with the records of the nodes that respond, as
 * `index.reconcile` does. late-records.ts handles the nodes that return later.
 */
import type { Logger } from "../../../common/base/log.js";
import { mappingsProblem } from "../../state/commands/mappings.js";
import {
  type IndexReconcile,
  lossRecordsOf,
  pauseAfterLoss,
  reconcileCommand,
  storableRecord,
} from "../../state/commands/reconcile.js";
import { type StoredIndex, storedVersionOf } from "../../state/encoding/stored-index.js";
import { limits as stateLimits } from "../../../common/model/limits.js";
import type { ClusterState } from "../../../common/model/model.js";
import { isEnabled } from "../../state/versions.js";

/** Returns the restored state with the corrections for records that are newer than its indices. */
export function withNewerRecords(
  cluster: ClusterState,
  records: readonly StoredIndex[],
  { nowMs, log }: { readonly nowMs: number; readonly log: Logger },
): ClusterState {
  const byUuid = new Map(records.map((stored) => [stored.index.uuid, stored]));
  let { indices, losses } = cluster;
  for (const index of cluster.indices.values()) {
    const stored = byUuid.get(index.uuid);
    if (stored === undefined || storedVersionOf(stored) <= index.version) continue;
    const command = reconcileCommand(index, storableRecord(cluster, stored));
    const { mappings = index.mappings, storedVersion, formats } = command;
    if (mappingsProblem(mappings) !== undefined) continue;
    const version = Math.min(storedVersion + 1, cluster.version);
    const corrected = { ...index, mappings, version };
    const pause = pauseAfterLoss(index, command);
    indices = indices.set(index.name, { ...corrected, ...pause, ...(formats && { formats }) });
    logCorrection(command, log);
    if (!isEnabled(cluster, "losses")) continue;
    losses = [...losses, ...lossRecordsOf(command, nowMs)].slice(-stateLimits.lossesCountMax);
  }
  return { ...cluster, indices, losses };
}

export function logCorrection(
  { name, mappings, changes }: Pick<IndexReconcile, "name" | "mappings" | "changes">,
  log: Logger,
): void {
  if (mappings === undefined && changes.length === 0) return;
  const lost = changes.map(({ key, value }) => `${key}: ${value || "none"}`).join("; ");
  log.warn(
    { event: "index-newer-on-nodes", index: name, takesMapping: mappings !== undefined, lost },
    "data nodes have stored changes of an index that the masters had lost",
  );
}
