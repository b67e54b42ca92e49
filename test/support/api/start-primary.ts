/** Assigns and starts copies of an index's shard 0, by committing commands. For HTTP tests. */
import type { FakeControlPlane } from "../fake-control-plane.js";

interface NewCopy {
  /** ID of a data node that is already registered. */
  readonly nodeId: string;
  readonly allocationId: string;
  /** Number of the copy in its shard: 0 for the primary, higher for a replica. */
  readonly slot: number;
}

export function assignCopy(controlPlane: FakeControlPlane, indexName: string, copy: NewCopy): void {
  const index = controlPlane.state.indices.get(indexName);
  const ref = { indexName, indexUuid: index?.uuid ?? "", shard: 0 };
  const expectedShardVersion = index?.shards[0]?.version ?? 0;
  const source = copy.slot === 0 ? "empty" : "peer";
  controlPlane.accept({
    kind: "shard.assign",
    epoch: 0, // Valid under any leader.
    reason: "test",
    plan: "",
    origin: "operator",
    assignments: [{ ...ref, ...copy, action: "assign", source, expectedShardVersion }],
  });
}

export function startPrimary(
  controlPlane: FakeControlPlane,
  indexName: string,
  { nodeId = "n1", allocationId = `${indexName}-0` }: Partial<Omit<NewCopy, "slot">> = {},
): void {
  assignCopy(controlPlane, indexName, { nodeId, allocationId, slot: 0 });
  const indexUuid = controlPlane.state.indices.get(indexName)?.uuid ?? "";
  // Primary term 0 means "unknown", which is valid for a copy that starts empty.
  const item = { indexName, indexUuid, shard: 0, allocationId, primaryTerm: 0 };
  controlPlane.accept({ kind: "shard.started", items: [item] });
}
