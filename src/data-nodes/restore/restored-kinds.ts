/** Finds the engine kind of an index whose first copies were assigned after a backup. */
import { isBoundToKind, type WithEngineKind } from "../../state/nodes/engine-kind.js";
import { engineKindFor } from "../../state/nodes/kind-choice.js";
import type { ClusterState, IndexRecord } from "../../state/model/model.js";
import { isEnabled } from "../../state/versions.js";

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
  const hadStarted = index.shards.some(({ everStarted }) => everStarted);
  if (hadStarted || !isEnabled(cluster, "engineKinds") || !isBoundToKind({ shards })) {
    return { ...index, shards };
  }
  const [holder = { engineKind: engineKindFor(cluster, index) }] = shards
    .filter(({ everStarted }) => everStarted)
    .flatMap(({ copies }) => copies.flatMap(({ nodeId }) => nodes.get(nodeId) ?? []));
  return { ...index, shards, engineKind: holder.engineKind };
}
