/** Selects the indices of a policy, and finds those that need a new snapshot. */
import { errorText } from "../../../common/base/errors.js";
import { runToEnd } from "../../../common/base/steps.js";
import { type ClusterState, hasCapability, type IndexRecord } from "../../../common/model/model.js";
import { isRestoring } from "../../../common/model/restore-origin.js";
import type { PolicySpec } from "../../../common/model/snapshot-policy.js";
import { selectCandidates, snapshotCandidates } from "./index-selection.js";
import { limits } from "./limits.js";
import { primaryNodeOf } from "./orders.js";
import type { Catalog } from "./catalog.js";
import type { ChainTracker } from "./chain-tracker.js";

export interface Selection {
  readonly indices: readonly IndexRecord[];
  /** Set if the expression is invalid, or names an index that is required and missing. */
  readonly problem?: string;
}

/** Omits the indices that are being restored, because a snapshot would wait for them. */
export function selectIndices(
  state: ClusterState,
  policy: Pick<PolicySpec, "indices" | "ignoresUnavailable">,
): Selection {
  try {
    const names = runToEnd(selectCandidates(policy, snapshotCandidates(state)));
    const indices = names.flatMap((name) => state.indices.get(name) ?? []);
    return { indices: indices.filter((index) => !isRestoring(index)) };
  } catch (thrown) {
    const problem = errorText(thrown);
    if (policy.ignoresUnavailable) return { indices: [], problem };
    // The other indices still upload their log.
    return { ...selectIndices(state, { ...policy, ignoresUnavailable: true }), problem };
  }
}

/** True if the chains cannot restore the current index, and its primaries can take a snapshot. */
export function needsExtraSnapshot(
  state: ClusterState,
  { catalog, chains }: { readonly catalog: Catalog; readonly chains: ChainTracker },
  index: IndexRecord,
): boolean {
  const stored = catalog.tips.get(index.uuid)?.index;
  // A restore often replaces a closed index, and the new index then needs the extra snapshot.
  const hasRecord = stored?.version === index.version || index.state === "closed";
  if (stored !== undefined && hasRecord && !chains.isBroken(stored)) return false;
  return canUpload(state, index);
}

export function canUpload({ nodes }: ClusterState, { shards }: IndexRecord): boolean {
  return shards
    .map((shard) => nodes.get(primaryNodeOf(shard)))
    .every((node) => node !== undefined && hasCapability(node, "snapshots"));
}

/** True for a short time while a new index lacks a primary. */
export function isStarting(index: IndexRecord, clusterMs: number): boolean {
  const isNew = Math.abs(clusterMs - index.createdAtMs) < limits.successorWaitMs;
  return isNew && index.shards.some((shard) => primaryNodeOf(shard) === "");
}

export function isStartingSuccessor(index: IndexRecord, clusterMs: number): boolean {
  const isManaged = index.stream !== undefined || index.lifecycle !== undefined;
  return isManaged && isStarting(index, clusterMs);
}
