/** Finds the engine kind of an index whose first copies were assigned after a backup. */
import { isBoundToKind, type WithEngineKind } from "../../state/nodes/engine-kind.js";
import { engineKindFor } from "../../state/nodes/kind-choice.js";
import type { ClusterState, IndexRecord } from "../../../common/model/model.js";
import { isEnabled } from "../../state/versions.js";
import { createdFormats, isFormat2Allowed } from "../../state/nodes/disk-formats.js";

export interface NodeKinds {
  get(nodeId: string): WithEngineKind | undefined;
}

/**
 * Returns the index of the backup with its corrected `shards`. If no copy had started, the index
 * gets the kind of the nodes that have reported one.
 */
export function restoredIndex(
  cluster: ClusterState,
  { index, shards }: { readonly index: IndexRecord; readonly shards: IndexRecord["shards"] },
  nodes: NodeKinds,
): IndexRecord {
  const isFixed =
    index.restoredFrom !== undefined || index.shards.some(({ everStarted }) => everStarted);
  if (isFixed || !isEnabled(cluster, "engineKinds") || !isBoundToKind({ shards })) {
    return { ...index, shards };
  }
  const [holder] = shards
    .filter(({ everStarted }) => everStarted)
    .flatMap(({ copies }) => copies.flatMap(({ nodeId }) => nodes.get(nodeId) ?? []));
  if (holder !== undefined) return { ...index, shards, engineKind: holder.engineKind };
  // No record of a copy names the format, so the index gets that of a first assignment.
  const engineKind = engineKindFor(cluster, index);
  const isNew = !isBoundToKind(index) && isFormat2Allowed(cluster, engineKind);
  return { ...index, shards, engineKind, ...(isNew && { formats: createdFormats }) };
}
