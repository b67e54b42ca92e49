/**
 * Data nodes with different storage engines cannot copy shards from each other, so all copies of an
 * index stay on one kind of node. Nodes without an engine (the Go data node and
 * `quidditch-devnode`) count as one kind, for which the records have no field. The state machine
 * uses this file, so a changed rule needs a feature version (versions.ts).
 */
import type { IndexRecord, NodeRecord, ShardRecord } from "../../../common/model/model.js";

/** The kind of quidditch-node, in all its disk formats. */
export const sqliteKind = "sqlite-1";

export interface WithEngineKind {
  readonly engineKind?: string | undefined;
}

export function engineKindField({ engineKind }: WithEngineKind): { engineKind?: string } {
  return engineKind === undefined ? {} : { engineKind };
}

/**
 * True while a copy of the index is assigned, and forever after one has started. Otherwise, the
 * next assignment sets the kind of the index. A restored index has the kind of its snapshot.
 */
export function isBoundToKind({
  shards,
  restoredFrom,
}: Pick<IndexRecord, "shards" | "restoredFrom">): boolean {
  return restoredFrom !== undefined || shards.some(isPlaced);
}

function isPlaced({ everStarted, copies }: ShardRecord): boolean {
  return everStarted || copies.some(({ state }) => state !== "UNASSIGNED");
}

/** Returns "engine sqlite-1" or "no engine". */
export function engineText({ engineKind }: WithEngineKind): string {
  return engineKind === undefined ? "no engine" : `engine ${engineKind}`;
}

export function otherKindText(
  node: Pick<NodeRecord, "nodeId" | "engineKind">,
  index: Pick<IndexRecord, "name" | "engineKind">,
): string {
  return (
    `${node.nodeId} has ${engineText(node)}, but index ${index.name} is on nodes with ` +
    `${engineText(index)}; all copies of an index stay on one kind of node`
  );
}
