/**
 * Functions that the handlers for dangling shards share. Such shards are on data nodes, but not in
 * the cluster state.
 */
import { MasterError, rejectionError } from "../../../common/base/errors.js";
import { ownValue } from "../../../common/base/own-value.js";
import { type Command, dryRun } from "../../state/commands.js";
import type { Applied } from "../../state/draft.js";
import { asNodeRecord } from "../../state/nodes/absence.js";
import type { ClusterState, DanglingShard } from "../../../common/model/model.js";
import type { AllocationDeps } from "./allocation-deps.js";
import type { ShardHolding } from "./node-queries.js";

type Deps = Pick<AllocationDeps, "controlPlane" | "newId">;

export function preview(command: Command, state: ClusterState, deps: Deps): Applied {
  const { epoch } = deps.controlPlane.leader();
  return dryRun(state, command, { nowMs: nowMsOf(deps), uuid: deps.newId(), epoch });
}

export function requireDryRunSucceeds(command: Command, state: ClusterState, deps: Deps): void {
  const { result } = preview(command, state, deps);
  if (!result.ok) throw rejectionError(result);
}

export function nowMsOf({ controlPlane }: Deps): number {
  return Math.max(0, Math.round(controlPlane.nowMs()));
}

interface NamedIndex {
  readonly name: string;
  /** Empty if it is unknown. */
  readonly uuid: string;
}

/** The UUID decides if both have one, because a node can have missed the renaming of the index. */
export function belongsTo(
  { indexName, indexUuid }: DanglingShard,
  { name, uuid }: NamedIndex,
): boolean {
  return uuid === "" || indexUuid === "" ? indexName === name : indexUuid === uuid;
}

/** True if a deletion or a discard of the index includes this copy. */
export function isInTombstone(
  { tombstones }: ClusterState,
  { indexUuid, nodeId, shard }: Pick<ShardHolding, "indexUuid" | "nodeId" | "shard">,
): boolean {
  return ownValue(tombstones.get(indexUuid)?.holders ?? {}, nodeId)?.includes(shard) === true;
}

/** Returns a lookup of the nodes that had a dangling shard of the index, and have not reported. */
export function absentHoldersOf(
  { nodes, absences }: ClusterState,
  index: NamedIndex,
  hasReported: (nodeId: string) => boolean,
): (shard: number) => readonly string[] {
  const holders = [...nodes.values(), ...[...absences.values()].map(asNodeRecord)]
    .filter(({ nodeId, dangling }) => dangling.length > 0 && !hasReported(nodeId))
    .flatMap(({ nodeId, dangling }) =>
      dangling.filter((one) => belongsTo(one, index)).map(({ shard }) => ({ nodeId, shard })),
    );
  return (shard) =>
    [...new Set(holders.filter((one) => one.shard === shard).map(({ nodeId }) => nodeId))].sort();
}

export function cannotRenameError(name: string, nodeId: string): MasterError {
  const text =
    `node [${nodeId}] cannot give index [${name}] another name, which needs quidditch-node of ` +
    "release 0.7 or later; upgrade the node first";
  return new MasterError("wrong_state", text, { index: name, nodeId });
}
