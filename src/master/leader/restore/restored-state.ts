/**
 * Before a restored cluster starts, corrects its state with the shards that the data nodes report.
 * The state comes from a backup, or from the data of the only remaining member. It may be older
 * than the shards: copies may have been promoted, moved, lost or created since. So nothing is
 * promoted, overwritten or deleted because of the state alone:
 *
 * - A shard keeps its record only if all its copies exist, and its primary reports exactly the
 *   version that the record has.
 * - Otherwise, the primary with the highest known term becomes the only in-sync copy, and the other
 *   copies recover from it. If the node of this primary does not respond, the shard waits for that
 *   node.
 * - If a node reports a higher term, but no node has the primary of that term, an operator must
 *   choose a copy. The same applies if the state says that the shard never started, but a node may
 *   have documents of it.
 * - A copy that may have writes which the chosen one lacks becomes dangling, instead of a replica.
 * - Copies that were not reported are removed from the record. If they return later, they are
 *   dangling: the masters list them, but neither use nor delete them. Reported copies beyond the
 *   number that the shard needs are superseded (listed for deletion) only if all nodes have
 *   responded. They are deleted after an in-sync copy has started elsewhere.
 * - A node that has not responded may know a higher term than all others. So the new primary gets a
 *   much higher term: no two primaries accept writes in the same term, and an operator can still
 *   choose the copy on the missing node.
 *
 * A node without the capability `peer_recovery` only knows index names, and no other node has
 * copies of its shards, so the records of these shards stay unchanged. Pending deletions on such a
 * node are dropped, because the name may now belong to another index.
 */
import { assert } from "../../../common/base/assert.js";
import { PersistentMap } from "../../../common/base/persistent-map.js";
import {
  chooseCopy,
  type CopyChoice,
  isFromBeforeRestore,
  mayHaveOwnWrites,
  rankForForcing,
  termAfterGap,
} from "../../placement/view/copy-choice.js";
import { addToList } from "../../placement/view/intent-index.js";
import { limits as stateLimits } from "../../../common/model/limits.js";
import {
  type ClusterState,
  formerPrimaries,
  hasCapability,
  type IndexRecord,
  isActive,
  isRelocationTarget,
  primaryOf,
  type ShardRecord,
  type SupersededCopy,
  type Tombstone,
  type UnassignedCopy,
} from "../../../common/model/model.js";
import type { ReportedShard } from "../requests/data-node.js";
import { type NodeKinds, restoredIndex } from "./restored-kinds.js";
import { awaitsRestore } from "../../../common/model/restore-origin.js";
import { cancelCopy, withSuperseded } from "../../state/indices/shard-copies.js";
import { sortedDangling } from "../../state/commands/nodes.js";

/** A node that did not respond has no entry. */
export type ReportsByNode = ReadonlyMap<string, readonly ReportedShard[]>;

/**
 * The state with which the cluster continues, the number of shards that differ from the old state,
 * and the number of shards for which an operator must choose a copy.
 */
export interface CorrectedState {
  readonly cluster: ClusterState;
  readonly changedCount: number;
  readonly undecidedCount: number;
}

/** An allocation ID that no copy has, so that only an operator can bring the shard back. */
const lostAllocation = "lost-after-the-backup";

interface NodeCopy extends ReportedShard {
  readonly nodeId: string;
}

interface Circumstances {
  readonly nowMs: number;
  readonly isComplete: boolean;
  /** The nodes that were probed, including those that the state does not know. */
  readonly nodes?: NodeKinds;
}

/**
 * Corrects `cluster` with the reports, and regularly yields the number of shards checked since the
 * last yield, so that other work can run. `isComplete` is true if all expected nodes have
 * responded.
 */
export function* reconcileRestoredState(
  cluster: ClusterState,
  reports: ReportsByNode,
  { nowMs, isComplete, nodes = cluster.nodes }: Circumstances,
): Generator<number, CorrectedState> {
  // A node that is not in the state is assumed to have `peer_recovery`. If it does not, its shards
  // have no allocation IDs and are skipped below.
  const hasPeerRecovery = (nodeId: string): boolean => {
    const node = cluster.nodes.get(nodeId);
    return node === undefined || hasCapability(node, "peer_recovery");
  };
  const held = new Map<string, NodeCopy[]>();
  for (const [nodeId, shards] of reports) {
    if (!hasPeerRecovery(nodeId)) continue;
    for (const shard of shards) {
      if (shard.allocationId === "") continue;
      addToList(held, keyOf(shard.indexUuid, shard.shard), { ...shard, nodeId });
    }
    yield shards.length;
  }
  const now = { version: cluster.version, nowMs, isComplete };
  const count = { changed: 0, undecided: 0 };
  const correctShard = (index: IndexRecord, before: ShardRecord): ShardRecord => {
    const shard = withoutDeletionsByName(before, hasPeerRecovery);
    const copies = held.get(keyOf(index.uuid, shard.number)) ?? [];
    if (isAsRecorded(shard, copies) || isPrimaryKnownByName(shard, hasPeerRecovery)) return shard;
    if (isComplete && awaitsRestore(index, shard) && copies.every(isUnfinishedRestore)) {
      return restartedRestore(shard, copies, now);
    }
    const corrected = correctedShard(shard, copies, now);
    count.changed += corrected.everStarted ? 1 : 0;
    count.undecided += corrected.inSync.includes(lostAllocation) ? 1 : 0;
    return corrected;
  };
  let { indices } = cluster;
  for (const [name, index] of cluster.indices.entries()) {
    const shards = index.shards.map((shard) => correctShard(index, shard));
    const isSame = shards.every((shard, at) => shard === index.shards[at]);
    if (!isSame) indices = indices.set(name, restoredIndex(cluster, { index, shards }, nodes));
    yield shards.length;
  }
  const tombstones = [...cluster.tombstones.entries()].flatMap(([uuid, tombstone]) => {
    // An operator may have undone the deletion of the index after this state was saved. So if the
    // reported copies differ from those in the tombstone (the record of the deleted index), the
    // tombstone is dropped, and the copies become dangling instead of being deleted.
    const isChanged = (shard: ShardRecord): boolean =>
      !isAsRecorded(shard, asAfterDeletion(shard, held.get(keyOf(uuid, shard.number)) ?? []));
    if (tombstone.kept?.shards.some(isChanged) === true) return [];
    const known = withoutHoldersByName(tombstone, hasPeerRecovery);
    return known === undefined ? [] : [[uuid, known] as const];
  });
  return {
    cluster: {
      ...cluster,
      indices,
      tombstones: PersistentMap.from(tombstones),
      nodes: withUnknownIndices(cluster, reports, new Set(tombstones.map(([uuid]) => uuid))),
    },
    changedCount: count.changed,
    undecidedCount: count.undecided,
  };
}

/**
 * Lists the copies of unknown indices as dangling before any client sees the state. A write could
 * otherwise take their name before the leader has received its first reports.
 */
function withUnknownIndices(
  { nodes, indices }: ClusterState,
  reports: ReportsByNode,
  deletedUuids: ReadonlySet<string>,
): ClusterState["nodes"] {
  const uuids = new Set(["", ...deletedUuids, ...[...indices.values()].map(({ uuid }) => uuid)]);
  let listed = nodes;
  for (const [nodeId, shards] of reports) {
    const node = nodes.get(nodeId);
    const unknown = shards
      .filter(({ indexUuid }) => !uuids.has(indexUuid))
      .map(({ indexName, indexUuid, shard }) => ({ indexName, indexUuid, shard }));
    if (node === undefined || unknown.length === 0) continue;
    const dangling = sortedDangling([...node.dangling, ...unknown]);
    listed = listed.set(nodeId, { ...node, dangling });
  }
  return listed;
}

function isUnfinishedRestore({ isPrimary, phase }: NodeCopy): boolean {
  return isPrimary && phase === "initializing";
}

/** No copy has accepted a write, so the restore from the snapshot can restart. */
function restartedRestore(
  shard: ShardRecord,
  held: readonly NodeCopy[],
  { version, nowMs }: Circumstances & { readonly version: number },
): ShardRecord {
  const primary = primaryOf(shard);
  const waiting = primary?.state === "INITIALIZING" ? cancelCopy(shard, primary, nowMs) : shard;
  const others = held.filter(({ allocationId }) => allocationId !== primary?.allocationId);
  const primaryTerm = termAfterGap(chooseCopy(held, shard.primaryTerm).term, nowMs);
  return { ...others.reduce(withSuperseded, waiting), version, primaryTerm };
}

/**
 * A restarted copy reports no version until a leader has updated it. But it stores the version
 * before it acknowledges a write, and an undelete raises it. So an old one proves that no write has
 * followed an undelete.
 */
function asAfterDeletion({ version }: ShardRecord, held: readonly NodeCopy[]): NodeCopy[] {
  return held.map((copy) =>
    (copy.storedShardVersion ?? Infinity) <= version ? { ...copy, shardVersion: version } : copy,
  );
}

function isAsRecorded(shard: ShardRecord, held: readonly NodeCopy[]): boolean {
  const primary = primaryOf(shard);
  if (primary?.state !== "STARTED") return false;
  const allCopiesExist = shard.copies.every((copy) => {
    if (copy.state === "UNASSIGNED") return true;
    const entry = held.find((one) => one.allocationId === copy.allocationId);
    return copy.state === "STARTED" && entry?.nodeId === copy.nodeId && isUsable(entry);
  });
  const reportedPrimary = held.find((one) => one.allocationId === primary.allocationId);
  const known = new Set([...shard.copies, ...shard.superseded].map((one) => one.allocationId));
  if (!held.every((one) => known.has(one.allocationId))) return false;
  const isCurrent =
    reportedPrimary?.isPrimary === true && reportedPrimary.shardVersion === shard.version;
  return allCopiesExist && isCurrent && held.every((one) => one.primaryTerm <= shard.primaryTerm);
}

/** Returns true if the primary is or was on a node without `peer_recovery`. */
function isPrimaryKnownByName(
  shard: ShardRecord,
  hasPeerRecovery: (nodeId: string) => boolean,
): boolean {
  const primary = primaryOf(shard);
  return primary !== undefined && primary.nodeId !== "" && !hasPeerRecovery(primary.nodeId);
}

/**
 * Returns a record in which all copies are unassigned and wait for their nodes. The `chosen` copy
 * becomes the primary and the only in-sync copy, and the `others` become replicas, the newest first.
 */
function correctedShard(
  shard: ShardRecord,
  held: readonly NodeCopy[],
  { version, nowMs, isComplete }: Circumstances & { readonly version: number },
): ShardRecord {
  const choice = chooseCopy(held, shard.primaryTerm);
  const { term, complete: newest } = choice;
  const former = primaryOf(shard);
  // A shard that never started stays new only if no node can have documents of it. Its primary term
  // still increases, because a node that the state does not know may have started the shard.
  const primaryTerm = termAfterGap(term, nowMs);
  if (!shard.everStarted && held.length === 0 && isComplete)
    return { ...shard, version, primaryTerm };
  // If no copy knows a higher term, the shard waits for the primary that the state names.
  const awaitedCopy = term > shard.primaryTerm ? undefined : awaitedCopyOf(shard, held, term);
  const chosen = newest ?? awaitedCopy ?? { nodeId: "", allocationId: lostAllocation };
  const detail = newest === undefined && awaitedCopy === undefined ? undecidedText(term, held) : "";
  const lost = { state: "UNASSIGNED", sinceMs: nowMs, failedAttempts: 0 } as const;
  const others = [...choice.ranked, ...held.filter(({ failure }) => failure !== "")].filter(
    (one) =>
      one.allocationId !== chosen.allocationId &&
      one.nodeId !== chosen.nodeId &&
      !isKeptAside(one, shard, choice),
  );
  const copies = shard.copies
    .filter((copy) => !isRelocationTarget(copy))
    .map(({ slot, role }): UnassignedCopy => {
      const { nodeId, allocationId } =
        slot === former?.slot ? chosen : (others.shift() ?? { nodeId: "", allocationId: "" });
      const reason = slot === former?.slot && detail !== "" ? "copy_missing" : "node_left";
      return {
        ...lost,
        slot,
        role,
        nodeId,
        allocationId,
        reason,
        detail: role === "primary" ? detail : "",
      };
    });
  const used = new Set(copies.map((copy) => copy.allocationId));
  const superseded = supersededBy(shard, used, isComplete ? others : []);
  // A copy reports at least the term of each acknowledged write that it has. So the newest primary
  // has all acknowledged documents of the surplus copies, unless a node that did not respond knows
  // a higher term.
  const before = new Set(shard.superseded.map((old) => old.allocationId));
  assert(
    isComplete || superseded.every((one) => before.has(one.allocationId)),
    "additional copies are superseded only if all nodes have answered",
  );
  assert(
    superseded.every((one) => one.allocationId !== chosen.allocationId),
    "the in-sync copy is not superseded",
  );
  return {
    ...shard,
    version,
    primaryTerm,
    everStarted: true,
    inSync: [chosen.allocationId],
    copies,
    superseded,
  };
}

/** Returns the in-sync copy of the state, unless it lacks a write of the newest term. */
function awaitedCopyOf(
  shard: ShardRecord,
  held: readonly NodeCopy[],
  term: number,
): Pick<UnassignedCopy, "nodeId" | "allocationId"> | undefined {
  const copy = lastInSyncCopy(shard);
  const ranked = rankForForcing(held);
  const [best] = ranked;
  const reported = ranked.find(({ allocationId }) => allocationId === copy?.allocationId);
  if (best?.logTerm !== term || reported?.logPosition === undefined) return copy;
  return reported.logTerm === term && reported.logPosition === best.logPosition ? copy : undefined;
}

/**
 * True if the copy must stay dangling. Without a complete copy, the others keep their files until
 * the awaited primary returns or an operator chooses, so only an earlier restore matters.
 */
function isKeptAside(copy: NodeCopy, shard: ShardRecord, choice: CopyChoice<NodeCopy>): boolean {
  // The cluster had already decided to replace such a copy.
  if (shard.superseded.some(({ allocationId }) => allocationId === copy.allocationId)) return false;
  if (choice.complete !== undefined) return mayHaveOwnWrites(copy, choice);
  return copy.logPosition !== 0 && isFromBeforeRestore(copy, choice.term);
}

/** Returns the copies that may be deleted: `surplus`, and the superseded copies not in `used`. */
function supersededBy(
  shard: ShardRecord,
  used: ReadonlySet<string>,
  surplus: readonly NodeCopy[],
): readonly SupersededCopy[] {
  const known = shard.superseded.filter((old) => !used.has(old.allocationId));
  const knownIds = new Set(known.map((old) => old.allocationId));
  const more = surplus
    .filter(({ allocationId }) => allocationId !== "" && !knownIds.has(allocationId))
    .map(({ nodeId, allocationId }) => ({ nodeId, allocationId }));
  return [...known, ...more].slice(0, stateLimits.supersededPerShardCountMax);
}

/**
 * Returns the last copy with all documents: the primary or, if an operator was replacing it, the
 * previous one.
 */
function lastInSyncCopy(
  shard: ShardRecord,
): Pick<UnassignedCopy, "nodeId" | "allocationId"> | undefined {
  const primary = primaryOf(shard);
  const isInSync = primary !== undefined && shard.inSync.includes(primary.allocationId);
  if (isInSync && (isActive(primary) || primary.state === "UNASSIGNED")) return primary;
  const all = [...shard.copies, ...formerPrimaries(shard)];
  return all.find((copy) => shard.inSync.includes(copy.allocationId));
}

function undecidedText(term: number, held: readonly NodeCopy[]): string {
  const nodes = held.filter((one) => one.primaryTerm === term).map((one) => one.nodeId);
  if (nodes.length === 0) return "no known copy has all documents";
  return (
    `the masters' data is older than the shards: ${nodes.join(", ")} knows primary term ` +
    `${String(term)}, but no node has that primary`
  );
}

/**
 * Drops pending deletions on nodes without `peer_recovery`: the name may belong to another index.
 */
function withoutDeletionsByName(
  shard: ShardRecord,
  hasPeerRecovery: (nodeId: string) => boolean,
): ShardRecord {
  const superseded = shard.superseded.filter((old) => hasPeerRecovery(old.nodeId));
  return superseded.length === shard.superseded.length ? shard : { ...shard, superseded };
}

/**
 * Drops nodes without `peer_recovery` from a tombstone (the record of a deleted index), and returns
 * undefined if that leaves no node with files of the index.
 */
function withoutHoldersByName(
  tombstone: Tombstone,
  hasPeerRecovery: (nodeId: string) => boolean,
): Tombstone | undefined {
  const all = Object.entries(tombstone.holders);
  const known = all.filter(([nodeId]) => hasPeerRecovery(nodeId));
  if (known.length === all.length) return tombstone;
  return known.length === 0 ? undefined : { ...tombstone, holders: Object.fromEntries(known) };
}

function isUsable({ phase, failure }: ReportedShard): boolean {
  return phase === "started" && failure === "";
}

function keyOf(indexUuid: string, shard: number): string {
  return `${indexUuid}/${String(shard)}`;
}
