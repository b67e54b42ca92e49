/**
 * Groups missing shard copies (unassigned or being built, except the targets of moves) by their
 * cause, so that `status` reports the loss of one node as one problem. The grouping needs only the
 * cluster state, so every member can run it without a leader.
 */
import {
  allocationSettings,
  indexAllocationSettings,
  type AllocationSettings,
} from "../../state/settings/allocation-settings.js";
import { clusterHealth, indexHealth, shardHealth } from "../../state/health.js";
import { isLostReplica } from "../../state/indices/lost-replicas.js";
import { canWaitLonger, isUnassignedByNodeLoss } from "../../state/nodes/mass-loss.js";
import {
  isActive,
  isRelocationTarget,
  moveKey,
  primaryOf,
  type ClusterState,
  type IndexRecord,
  type ShardCopy,
  type ShardRecord,
  type UnassignedCopy,
} from "../../../common/model/model.js";
import { awaitsRestore } from "../../../common/model/restore-origin.js";
import { dataNodesOf } from "../data-node-records.js";

/**
 * `node_lost`: the copy was on a node that is not healthy or has left the cluster. `recovering`:
 * the copy is being built, or became unassigned less than 10 s ago and no other cause applies.
 * `unassigned`: no other cause applies, and the copy has waited for at least 10 s or is a new
 * primary for which the placement rules allow no node. `restoring`: the shard is being restored
 * from a snapshot, or waits for its turn.
 */
export type Cause =
  | "node_lost"
  | "no_data_nodes"
  | "allocation_disabled"
  | "index_allocation_disabled"
  | "copy_failed"
  | "too_few_nodes"
  | "unassigned"
  | "restoring"
  | "recovering";

export interface MissingOfIndex {
  readonly shardsCount: number;
  /** Shards without a usable copy. New shards whose primary is still starting do not count. */
  unusableCount: number;
  missingCount: number;
}

/** A copy that a data node could not build or keep, with the reported reason in `detail`. */
export interface CopyFailure {
  readonly nodeId: string;
  /** Node of the primary, from which the copy gets its documents. */
  readonly primaryNodeId: string;
  readonly indexName: string;
  readonly shard: number;
  readonly detail: string;
  /** Wall clock time at which the copy was last assigned or failed. */
  readonly sinceMs: number;
}

/** Totals for the indices that a group omits after the first {@link indicesListedMax}. */
export interface OtherIndices {
  /** Indices without any usable copy. */
  unusableCount: number;
  /** Indices in which some shards have no usable copy. */
  partlyUsableCount: number;
  /** Indices in which a copy is missing that is not the primary of an unusable shard. */
  incompleteCount: number;
  missingCopiesCount: number;
}

export interface CauseGroup {
  readonly cause: Cause;
  /** Node that held the copies if the cause is `node_lost`, and empty otherwise. */
  readonly nodeId: string;
  /** Affected indices by name, at most {@link indicesListedMax}. */
  readonly indices: Map<string, MissingOfIndex>;
  readonly others: OtherIndices;
  /** A shard of the group, if possible one without a usable copy. */
  example: { readonly indexName: string; readonly shard: number; readonly isUnusable: boolean };
  /** True if one of the copies could start a shard that has no usable copy. */
  hasNeededCopy: boolean;
  /** Earliest wall clock time at which a copy of the group became unassigned or began to build. */
  sinceMs: number;
  /**
   * Number of copies that would wait longer for their node, instead of being rebuilt, if many nodes
   * were lost at once (see state/nodes/mass-loss.ts).
   */
  canWaitCount: number;
  /** Error that was reported for one of the unassigned copies, or empty. */
  detail: string;
  /** One failed recovery for each pair of a receiving node and the node of the primary. */
  readonly failures: Map<string, CopyFailure>;
}

/**
 * Maximum number of indices that a group lists. A longer list would block the event loop while it
 * is processed, and is not needed, because a finding names only a few indices.
 */
export const indicesListedMax = 1_000;

/** Time that the leader normally needs to assign a copy. */
const assignmentMs = 10_000;

interface Context {
  readonly state: ClusterState;
  readonly nowMs: number;
  readonly settings: AllocationSettings;
  readonly dataNodesCount: number;
  readonly groups: Map<string, CauseGroup>;
}

/** Yields before each index, so that the caller can let other tasks run. */
export function* groupMissingCopies(
  state: ClusterState,
  nowMs: number,
): Generator<undefined, readonly CauseGroup[]> {
  const context: Context = {
    state,
    nowMs,
    settings: allocationSettings(state.settings),
    dataNodesCount: dataNodesOf(state).filter((node) => node.status !== "offline").length,
    groups: new Map(),
  };
  if (clusterHealth(state).status === "GREEN") return [];
  for (const index of state.indices.values()) {
    yield;
    if (indexHealth(index).status === "GREEN") continue;
    const changedGroups = new Set<CauseGroup>();
    for (const shard of index.shards) {
      addShard(context, index, shard, changedGroups);
      yield;
    }
    for (const group of changedGroups) moveExcessToTotals(group, index.name);
  }
  return [...context.groups.values()];
}

function moveExcessToTotals({ indices, others }: CauseGroup, addedName: string): void {
  const index = indices.get(addedName);
  if (index === undefined || indices.size <= indicesListedMax) return;
  indices.delete(addedName);
  const { shardsCount, unusableCount, missingCount } = index;
  if (unusableCount === shardsCount) others.unusableCount += 1;
  else if (unusableCount > 0) others.partlyUsableCount += 1;
  if (missingCount > unusableCount) others.incompleteCount += 1;
  others.missingCopiesCount += missingCount - unusableCount;
}

function addShard(
  context: Context,
  index: IndexRecord,
  shard: ShardRecord,
  changedGroups: Set<CauseGroup>,
): void {
  // A shard that has never started is not red, but counts as unusable if there is no data node.
  const isUnusable = shardHealth(shard) === "RED" || context.dataNodesCount === 0;
  for (const copy of shard.copies) {
    if (isActive(copy) || isRelocationTarget(copy)) continue;
    const cause = causeOf(context, index, shard, copy);
    const group = groupOf(context, cause, cause === "node_lost" ? copy.nodeId : "");
    changedGroups.add(group);
    const missing = group.indices.get(index.name) ?? {
      shardsCount: index.shards.length,
      unusableCount: 0,
      missingCount: 0,
    };
    group.indices.set(index.name, missing);
    missing.missingCount += 1;
    const blocksShard = isUnusable && copy.role === "primary";
    if (blocksShard) missing.unusableCount += 1;
    if (group.example.indexName === "" || (blocksShard && !group.example.isUnusable)) {
      group.example = { indexName: index.name, shard: shard.number, isUnusable: blocksShard };
    }
    noteNeededCopy(group, { shard, isUnusable }, copy);
    group.canWaitCount += Number(canWaitInMassLoss(index, shard, copy));
    group.sinceMs = Math.min(group.sinceMs, copy.sinceMs);
    if (copy.state === "UNASSIGNED" && copy.detail !== "") group.detail = copy.detail;
    const failure = failureOf(context.state, index, shard, copy);
    if (failure !== undefined) {
      group.failures.set(`${failure.nodeId} ${failure.primaryNodeId}`, failure);
    }
  }
}

function noteNeededCopy(
  group: CauseGroup,
  { shard, isUnusable }: { readonly shard: ShardRecord; readonly isUnusable: boolean },
  copy: ShardCopy,
): void {
  group.hasNeededCopy ||= isUnusable && (copy.role === "primary" || isLostReplica(shard, copy));
}

function canWaitInMassLoss(index: IndexRecord, shard: ShardRecord, copy: ShardCopy): boolean {
  return isUnassignedByNodeLoss(copy) && canWaitLonger(index, shard);
}

function groupOf({ groups }: Context, cause: Cause, nodeId: string): CauseGroup {
  const key = `${cause}/${nodeId}`;
  const known = groups.get(key);
  if (known !== undefined) return known;
  const group: CauseGroup = {
    cause,
    nodeId,
    indices: new Map(),
    others: { unusableCount: 0, partlyUsableCount: 0, incompleteCount: 0, missingCopiesCount: 0 },
    example: { indexName: "", shard: 0, isUnusable: false },
    hasNeededCopy: false,
    sinceMs: Infinity,
    canWaitCount: 0,
    detail: "",
    failures: new Map(),
  };
  groups.set(key, group);
  return group;
}

const searchedMovesMax = 10;

/** Returns the last failure of a copy that was recovering from a primary on another node. */
function failureOf(
  state: ClusterState,
  { name: indexName }: IndexRecord,
  shard: ShardRecord,
  copy: Exclude<ShardCopy, { readonly state: "STARTED" | "RELOCATING" }>,
): CopyFailure | undefined {
  const primary = primaryOf(shard);
  if (primary === undefined || !isActive(primary) || primary.nodeId === copy.nodeId)
    return undefined;
  const base = { primaryNodeId: primary.nodeId, indexName, shard: shard.number };
  const { nodeId, sinceMs } = copy;
  if (copy.state === "UNASSIGNED") {
    const hasFailed = copy.reason === "allocation_failed" || copy.reason === "primary_failed";
    return hasFailed ? { ...base, nodeId, detail: copy.detail, sinceMs } : undefined;
  }
  if (copy.failedAttempts === 0) return undefined;
  // The copy is being built again, and no longer holds the error, so this loop searches the shard's
  // history in `state.moves`, from newest to oldest, for the last failure of this copy.
  let seq = shard.lastMoveSeq;
  for (let step = 0; step < searchedMovesMax && seq > 0; step += 1) {
    const move = state.moves.get(moveKey(seq));
    if (move?.seq !== seq) return undefined;
    if (move.event === "failed" && move.slot === copy.slot) {
      return { ...base, nodeId: move.fromNode, detail: move.reason, sinceMs };
    }
    seq = move.previous;
  }
  return undefined;
}

function causeOf(
  { state, nowMs, settings, dataNodesCount }: Context,
  index: IndexRecord,
  shard: ShardRecord,
  copy: Exclude<ShardCopy, { readonly state: "STARTED" | "RELOCATING" }>,
): Cause {
  if (copy.state === "INITIALIZING") return waitingCause(index, shard, copy, nowMs);
  const lastNode = copy.nodeId === "" ? undefined : state.nodes.get(copy.nodeId);
  const wasPlaced = copy.nodeId !== "" && copy.reason !== "allocation_failed";
  if (wasPlaced && lastNode?.status !== "healthy") return "node_lost";
  if (dataNodesCount === 0) return "no_data_nodes";
  const { allocationEnable, maxRetries } = indexAllocationSettings(index.settings);
  if (!isEnabledFor(copy, shard, allocationEnable ?? settings.allocationEnable)) {
    return allocationEnable === undefined ? "allocation_disabled" : "index_allocation_disabled";
  }
  if (copy.failedAttempts >= maxRetries) return "copy_failed";
  if (copy.role === "replica" && index.settings.numberOfReplicas >= dataNodesCount) {
    return "too_few_nodes";
  }
  return waitingCause(index, shard, copy, nowMs);
}

function waitingCause(
  index: IndexRecord,
  shard: ShardRecord,
  copy: ShardCopy,
  nowMs: number,
): Cause {
  const isUnassigned = copy.state === "UNASSIGNED";
  if (isUnassigned && copy.noPlace === true) return "unassigned";
  // Replicas wait for the whole restore of their primary, and primaries for other restores.
  if (awaitsRestore(index, shard)) return "restoring";
  return isUnassigned && nowMs - copy.sinceMs >= assignmentMs ? "unassigned" : "recovering";
}

function isEnabledFor(copy: UnassignedCopy, shard: ShardRecord, enable: string): boolean {
  if (enable === "all") return true;
  if (enable === "none" || copy.role === "replica") return false;
  return enable === "primaries" || !shard.everStarted;
}
