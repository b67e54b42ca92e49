/** Selects the indices of a policy, and finds out how well the repository protects them. */
import { errorText } from "../../../common/base/errors.js";
import { runToEnd } from "../../../common/base/steps.js";
import { type ClusterState, hasCapability, type IndexRecord } from "../../../common/model/model.js";
import { isRestoring } from "../../../common/model/restore-origin.js";
import type { PolicySpec } from "../../../common/model/snapshot-policy.js";
import { selectCandidates, snapshotCandidates } from "./index-selection.js";
import type { PolicyHealth } from "./leader-snapshots.js";
import { limits } from "./limits.js";
import { orderKey, primaryNodeOf } from "./orders.js";
import type { RepositoryManager } from "./repository-manager.js";

export interface Selection {
  readonly indices: readonly IndexRecord[];
  /** Set if the expression is invalid, or names an index that is required and missing. */
  readonly problem?: string;
}

export type Protection = Pick<PolicyHealth, "restorableAtMs" | "lagging" | "unprotected">;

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
  { catalog, chains }: RepositoryManager,
  { uuid, version, shards, state: indexState }: IndexRecord,
): boolean {
  const stored = catalog.tips.get(uuid)?.index;
  const isBroken = stored?.shards.some(({ number, chain }) => {
    const key = orderKey(uuid, number);
    return chains.isDamaged(key, chain) || chains.statusOf(key, chain)?.hasGap === true;
  });
  // A restore often replaces a closed index, and the new index then needs the extra snapshot.
  const hasRecord = stored?.version === version || indexState === "closed";
  if (hasRecord && isBroken === false) return false;
  return shards
    .map((shard) => state.nodes.get(primaryNodeOf(shard)))
    .every((node) => node !== undefined && hasCapability(node, "snapshots"));
}

/** True for a short time while a new index of a stream or a lifecycle policy lacks a primary. */
export function isStartingSuccessor(index: IndexRecord, nowMs: number): boolean {
  if (index.stream === undefined && index.lifecycle === undefined) return false;
  const isNew = Math.abs(nowMs - index.createdAtMs) < limits.successorWaitMs;
  return isNew && index.shards.some((shard) => primaryNodeOf(shard) === "");
}

export function protectionOf(
  manager: RepositoryManager | undefined,
  indices: readonly IndexRecord[],
): Protection {
  const unprotected: string[] = [];
  let oldest: Omit<Protection, "unprotected"> = { restorableAtMs: undefined, lagging: undefined };
  for (const { name, uuid } of indices) {
    const shards = manager && shardTimes(manager, uuid);
    if (shards === undefined) unprotected.push(name);
    for (const { atMs, reason } of shards ?? []) {
      if (atMs >= (oldest.restorableAtMs ?? Infinity)) continue;
      oldest = { restorableAtMs: atMs, lagging: { indexName: name, reason } };
    }
  }
  return { ...oldest, unprotected };
}

/** Undefined if the index has no snapshot, or if its newest one is known to be damaged. */
function shardTimes(
  { catalog, chains }: RepositoryManager,
  uuid: string,
): { readonly atMs: number; readonly reason: string }[] | undefined {
  const tip = catalog.tips.get(uuid);
  if (tip === undefined) return undefined;
  const shards = tip.index.shards.map((one) => ({ ...one, key: orderKey(uuid, one.number) }));
  if (shards.some(({ key, chain }) => chains.isDamaged(key, chain))) return undefined;
  return shards.map(({ key, chain }) => {
    const { completeMs = 0, hasGap = false, problem } = chains.statusOf(key, chain) ?? {};
    const atMs = Math.max(tip.snapshot.startedAtMs, completeMs);
    if (chains.orders.get(key)?.nodeId === "") return { atMs, reason: "a primary is not active" };
    return { atMs, reason: hasGap ? "the uploaded log has a gap" : (problem?.message ?? "") };
  });
}
