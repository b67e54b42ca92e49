/** Starts primaries in the state of a fake control plane. */
import type { Command } from "../../../src/state/commands.js";
import type { FakeControlPlane } from "../fake-control-plane.js";

/** The node must be registered. */
export function startPrimary(
  controlPlane: FakeControlPlane,
  name: string,
  { shard = 0, nodeId = "n1" }: { readonly shard?: number; readonly nodeId?: string } = {},
): void {
  const record = controlPlane.state.indices.get(name);
  const ref = { indexName: name, indexUuid: record?.uuid ?? "", shard };
  const allocationId = `${name}-${String(shard)}`;
  const expectedShardVersion = record?.shards[shard]?.version ?? 0;
  const assignment = { action: "assign", source: "empty", slot: 0, expectedShardVersion } as const;
  const assign: Command = {
    kind: "shard.assign",
    epoch: 0,
    reason: "test",
    plan: "",
    origin: "operator",
    assignments: [{ ...ref, nodeId, allocationId, ...assignment }],
  };
  controlPlane.accept(assign);
  controlPlane.accept({ kind: "shard.started", items: [{ ...ref, allocationId, primaryTerm: 0 }] });
}
