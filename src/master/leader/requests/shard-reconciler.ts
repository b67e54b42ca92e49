/**
 * Compares the copies that a node should have with those that it reports, one shard at a time, and
 * returns the necessary changes of the state and requests to create, update or delete a copy. It
 * has no side effects: the request driver acts on the result. Only an INITIALIZING copy gets a
 * create request. A missing started copy is reported as missing, and never created again. A shard
 * is deleted only if the state lists it as replaced, cancelled or deleted; see keep-or-delete.ts.
 * Below, a `copy` is from the cluster state, and an `entry` is from the node's report (`held`). A
 * node without the capability `peer_recovery` knows shards only by index name and number, and
 * cannot copy them.
 */
import { assertDefined } from "../../../common/base/assert.js";
import { featureVersions } from "../../state/versions.js";
import { findShardByKey, shardKey, type IndexAndShard } from "../../placement/view/cluster-view.js";
import { type StoredIndex, storedVersionOf } from "../../state/encoding/stored-index.js";
import { shardRefOf, versionedRefOf } from "../../state/indices/shard-copies.js";
import { absentCopyDetails } from "../../state/nodes/shards-by-node.js";
import {
  type ClusterState,
  hasCapability,
  type IndexRecord,
  type InitializingCopy,
  isActive,
  primaryOf,
  type ShardCopy,
  type ShardRecord,
  type UnassignedCopy,
} from "../../../common/model/model.js";
import { isReadOnly } from "../../state/settings/protections.js";
import { addressOf } from "../../state/nodes/node-attributes.js";
import type { ShardFailedItem, ShardStartedItem } from "../../state/commands/shard-reports.js";
import type {
  CreateCopyRequest,
  DeleteCopyRequest,
  ShardRequest,
  Peer,
  ReportedShard,
  RestoreSource,
  StoreIndexRequest,
  UpdateCopyRequest,
} from "./data-node.js";
import { limits } from "../limits.js";
import {
  type ShardDisposition,
  shardDispositionOf,
  fits,
  isNameListed,
  mayBeDangling,
  type NodeContext,
} from "./keep-or-delete.js";
import { mayUseFormat2 } from "../../state/nodes/disk-formats.js";
import { startsEmpty } from "../../../common/model/restore-origin.js";
import { lostReplicas } from "../../state/indices/lost-replicas.js";
import type { OutdatedItem } from "../../state/commands/lost-replicas.js";

export interface Reconciled {
  readonly shardRequest?: ShardRequest;
  readonly started?: ShardStartedItem;
  readonly failed?: ShardFailedItem;
  /** The primary can serve once its lost replicas have left the in-sync set. */
  readonly outdated?: OutdatedItem;
  /** The lost replicas of the primary stay in-sync until this node responds to a probe. */
  readonly awaitsResponse?: boolean;
  /** Allocation IDs of superseded (replaced) copies that the node has deleted. */
  readonly cleaned?: readonly string[];
  /** The copy is recovering, so another report is needed. */
  readonly recovering?: boolean;
  /**
   * True if the node is still opening an existing copy, false if only an outdated report says so.
   */
  readonly opening?: boolean;
  /** The node's report is older than the shard's record in the state, so a new report is needed. */
  readonly stale?: boolean;
}

export function reconcileShard(context: NodeContext, key: string): Reconciled {
  const place = findShardByKey(context.state, key);
  const { ownEntries, cleanupRequest } = sortEntries(context, key);
  if (place === undefined)
    return cleanupRequest === undefined ? {} : { shardRequest: cleanupRequest };
  const copy =
    place.shard.copies.find((one) => one.nodeId === context.node.nodeId && isAssigned(one)) ??
    awaitedCopyOf(context, place.shard, ownEntries);
  // Matches the allocation ID, because the node may also have files of another copy of this shard.
  const entry = ownEntries.find(
    (one) => copy !== undefined && fits(one.allocationId, copy.allocationId),
  );
  const copyResult = copy === undefined ? {} : reconcileCopy(context, place, { copy, entry });
  if (cleanupRequest === undefined && place.shard.superseded.length === 0) return copyResult;
  const shardRequest = copyResult.shardRequest ?? cleanupRequest;
  return {
    ...copyResult,
    ...(shardRequest === undefined ? {} : { shardRequest }),
    ...cleanedCopies(context, place),
  };
}

/** Separates the reported copies that the state assigns here from those that need a cleanup. */
function sortEntries(
  context: NodeContext,
  key: string,
): { readonly ownEntries: ReportedShard[]; readonly cleanupRequest: ShardRequest | undefined } {
  const ownEntries: ReportedShard[] = [];
  let cleanupRequest: ShardRequest | undefined;
  for (const entry of context.held.of(key)) {
    const fate = shardDispositionOf(context, entry);
    if (fate.kind === "copy") ownEntries.push(entry);
    if (fate.kind === "delete") cleanupRequest = deleteRequest(context, entry, fate);
    if (fate.kind === "restorable")
      cleanupRequest ??=
        writeBlockRequest(context, entry, fate.index) ?? recordIfNeeded(context, entry, fate);
    if (fate.kind === "dangling" || missesBlock(context, entry, fate))
      cleanupRequest ??= formerPrimaryBlockRequest(context, entry);
  }
  return { ownEntries, cleanupRequest };
}

/**
 * True if writes are blocked, and the copy gets no update requests because it is lost or replaced.
 * Its node may still act as the primary, and clients with an old routing table may still call it.
 */
function missesBlock(
  { state }: NodeContext,
  entry: ReportedShard,
  fate: ShardDisposition,
): boolean {
  if (fate.kind === "copy" ? isAssigned(fate.copy) : fate.kind !== "keep") return false;
  const index = state.indices.get(entry.indexName);
  return index !== undefined && rejectsWrites(state, index);
}

function rejectsWrites(state: ClusterState, index: IndexRecord): boolean {
  return isWriteBlocked(index) || isReadOnly(state);
}

/**
 * Returns true if the shard must be checked again on this node, because the result can change even
 * if the state and the node's copies stay the same; see shard-marks.ts.
 */
export function isOpen(
  { node }: NodeContext,
  shard: ShardRecord | undefined,
  found: Reconciled,
): boolean {
  if (Object.keys(found).length > 0) return true;
  // Old files that are kept must go when the disk fills up.
  if (shard?.superseded.some((old) => old.nodeId === node.nodeId) === true) return true;
  return shard?.copies.some((copy) => copy.nodeId === node.nodeId && !isActive(copy)) === true;
}

function peersOf(state: ClusterState, shard: ShardRecord, except: ShardCopy): Peer[] {
  return shard.copies
    .filter((copy) => copy.slot !== except.slot && copy.state !== "UNASSIGNED")
    .map((copy) => peerOf(state, shard, copy))
    .filter((peer) => peer !== undefined);
}

interface CopyOnNode<Copy extends ShardCopy = ShardCopy> {
  readonly copy: Copy;
  readonly entry: ReportedShard | undefined;
}

function reconcileCopy(context: NodeContext, place: IndexAndShard, onNode: CopyOnNode): Reconciled {
  const { copy, entry } = onNode;
  switch (copy.state) {
    case "UNASSIGNED":
      return reconcileReturned(context, place, { copy, entry });
    case "INITIALIZING":
      return reconcileInitializing(context, place, { copy, entry });
    case "STARTED":
    case "RELOCATING":
      return reconcileActive(context, place, onNode);
  }
}

/** Checks whether a node that has returned still has the in-sync copy that waits for it. */
function reconcileReturned(
  context: NodeContext,
  place: IndexAndShard,
  { copy, entry }: CopyOnNode<UnassignedCopy>,
): Reconciled {
  const { shard } = place;
  if (context.node.status !== "healthy") return {};
  if (context.held.requestedAtVersion < shard.version) return { stale: true };
  const problem = entry === undefined ? absentCopyDetails.returned : problemOf(entry);
  // Only after the node has opened the copy does it know whether the copy is usable.
  if (entry?.phase === "initializing" && problem === "") return { recovering: true, opening: true };
  if (problem === "") return {};
  if (copy.reason !== "copy_missing") return failed(place, copy, "copy_missing", problem);
  // The node opens a failed copy again without telling the leader, and a red shard waits for it.
  const isNeeded = shard.inSync.includes(copy.allocationId) && !shard.copies.some(isActive);
  return entry !== undefined && isNeeded ? { recovering: true } : {};
}

/**
 * A node with records of indices opens its copies before it reports. So an initializing one is an
 * unfinished recovery, from an adoption or an old disk, and no primary is left to finish it.
 */
function problemOf({ failure, phase, indexVersion }: ReportedShard): string {
  const isUnfinished = phase === "initializing" && indexVersion !== undefined;
  return failure || (isUnfinished ? "the recovery of this copy has never finished" : "");
}

function reconcileInitializing(
  context: NodeContext,
  place: IndexAndShard,
  { copy, entry }: CopyOnNode<InitializingCopy>,
): Reconciled {
  const { index, shard } = place;
  const ref = shardRefOf(index, shard);
  const { allocationId } = copy;
  const problem = sourceProblem(context, index, copy);
  if (problem !== undefined) return failed(place, copy, "allocation_failed", problem);
  if (entry === undefined) return reconcileUncreated(context, place, copy);
  if (!hasCapability(context.node, "peer_recovery")) {
    // A node without this capability reports no IDs, so `entry` has the allocation ID only after
    // the node has acknowledged a request of this leader. Until then, the request is repeated.
    if (entry.allocationId !== allocationId) return createIfPossible(context, place, copy);
    return { started: { ...ref, allocationId, primaryTerm: 0 } };
  }
  if (entry.failure !== "") return failed(place, copy, "allocation_failed", entry.failure);
  const detail = stallOf(context, shard, copy);
  if (detail !== undefined) return failed(place, copy, "allocation_failed", detail);
  if (entry.phase === "started" && entry.primaryTerm === shard.primaryTerm) {
    return { started: { ...ref, allocationId, primaryTerm: entry.primaryTerm } };
  }
  if (entry.primaryTerm !== shard.primaryTerm) {
    // The data came from an earlier primary, so the recovery restarts.
    return { ...createIfPossible(context, place, copy), recovering: true };
  }
  const shardRequest = updateIfNeeded(context, place, { copy, entry });
  return shardRequest === undefined ? { recovering: true } : { shardRequest, recovering: true };
}

function sourceProblem(
  { state, node }: NodeContext,
  { restoredFrom }: IndexRecord,
  { source }: InitializingCopy,
): string | undefined {
  // The source "stale" means that an operator has chosen outdated files on this node.
  if (source === "stale" && !hasCapability(node, "peer_recovery")) {
    return "the node cannot open the files of another copy";
  }
  if (source !== "snapshot") return undefined;
  // An older node would take the unknown source for an empty one.
  if (!hasCapability(node, "snapshots")) return "the node cannot restore snapshots";
  // The repository can have been removed while the index was deleted.
  const { repository = "" } = restoredFrom ?? {};
  if (state.repositories.has(repository)) return undefined;
  return `repository [${repository}] is missing; register it again, or delete the index`;
}

function restoreSourceOf(state: ClusterState, index: IndexRecord): RestoreSource {
  const origin = assertDefined(index.restoredFrom, "only a restored index has this source");
  const repository = assertDefined(
    state.repositories.get(origin.repository),
    "the source was checked",
  );
  return { repository, origin };
}

/** For an initializing copy that its node does not report. */
function reconcileUncreated(
  context: NodeContext,
  place: IndexAndShard,
  copy: InitializingCopy,
): Reconciled {
  const { index, shard } = place;
  // Without a source, no request could be sent, and the copy would keep its recovery slot.
  if (copy.source === "peer" && shard.everStarted && hasLostPrimary(shard)) {
    const detail = "the primary was lost before the recovery";
    return failed(place, copy, "allocation_failed", detail);
  }
  // The list in the state keeps replicas away from such a node, but it can be incomplete.
  if (copy.source === "peer" && hasDanglingCopy(context, place)) {
    const detail = "the node has a dangling copy of this shard, which a recovery would overwrite";
    return failed(place, copy, "allocation_failed", detail);
  }
  if (!hasConflictingFiles(context, place)) return createIfPossible(context, place, copy);
  // The copy fails only after the state lists the old files as dangling, so that these files are
  // never mistaken for the new copy.
  const detail = "the node has files of another index with this name";
  return isNameListed(context.node, index.name)
    ? failed(place, copy, "allocation_failed", detail)
    : {};
}

function hasDanglingCopy(context: NodeContext, { index, shard }: IndexAndShard): boolean {
  return context.held
    .of(shardKey(index.name, shard.number))
    .filter(({ indexUuid }) => indexUuid === index.uuid)
    .some((entry) => shardDispositionOf(context, entry).kind === "dangling");
}

function hasLostPrimary(shard: ShardRecord): boolean {
  return primaryOf(shard)?.state === "UNASSIGNED";
}

/**
 * Returns the reason to end a recovery, which would otherwise occupy a recovery slot of its node.
 */
function stallOf(
  context: NodeContext,
  shard: ShardRecord,
  { source, allocationId }: InitializingCopy,
): string | undefined {
  if (source !== "peer" && source !== "snapshot") return undefined;
  if (hasLostPrimary(shard)) return "the primary was lost during the recovery";
  if (!context.isIdle(allocationId)) return undefined;
  return `the recovery made no progress for ${String(limits.recoveryIdleMs / 60_000)} min`;
}

function reconcileActive(
  context: NodeContext,
  place: IndexAndShard,
  onNode: CopyOnNode,
): Reconciled {
  const { copy, entry } = onNode;
  const isFresh = context.held.requestedAtVersion >= place.shard.version;
  if (entry === undefined) {
    if (!isFresh) return { stale: true };
    return failed(place, copy, "copy_missing", absentCopyDetails.active);
  }
  if (entry.failure !== "") {
    if (!isFresh) return { stale: true };
    return failed(place, copy, "copy_missing", entry.failure);
  }
  const shardRequest =
    updateIfNeeded(context, place, { copy, entry }) ?? recordIfNeeded(context, entry, place);
  // After a quick restart, the state has the copy as active while the node still opens it. In an
  // older report, the phase may also be that of a recovery which has ended since.
  const opening: Reconciled =
    entry.phase === "initializing" ? { recovering: true, opening: isFresh } : {};
  const lost = opening.opening === true ? {} : reconcileLostReplicas(context, place, copy);
  return { ...(shardRequest && { shardRequest }), ...opening, ...lost };
}

/** The primary can have failed together with its replicas, without the leader's knowledge. */
function reconcileLostReplicas(
  context: NodeContext,
  place: IndexAndShard,
  copy: ShardCopy,
): Pick<Reconciled, "outdated" | "awaitsResponse"> {
  if (copy.role !== "primary" || lostReplicas(place.shard).length === 0) return {};
  if (context.isSilentSinceLoss(place)) return { awaitsResponse: true };
  return { outdated: versionedRefOf(place) };
}

/**
 * True if a node without the capability `peer_recovery` would open existing files with this index
 * name and shard number instead of creating a copy. Files of a shard that never started are empty
 * and can be used.
 */
function hasConflictingFiles(
  { node, held }: NodeContext,
  { index, shard }: IndexAndShard,
): boolean {
  if (hasCapability(node, "peer_recovery")) return false;
  const entries = held.of(shardKey(index.name, shard.number));
  const wasTried = !shard.everStarted && shard.superseded.some((old) => old.nodeId === node.nodeId);
  return entries.some((entry) => !wasTried || mayBeDangling(node, entry));
}

function createIfPossible(
  context: NodeContext,
  { index, shard }: IndexAndShard,
  copy: InitializingCopy,
): Reconciled {
  const primary = primaryOf(shard);
  const from =
    copy.source === "peer" && primary !== undefined
      ? peerOf(context.state, shard, primary)
      : undefined;
  if (copy.source === "peer" && from === undefined) return {};
  // Copies of deleted indices keep the node at its shard limit, so the request waits until a newer
  // report shows that they are gone.
  if (context.isFullOfDeleted()) return { stale: true };
  const storesRecord =
    context.node.engineKind !== undefined && !context.hasUnreadRecord(index.uuid);
  const shardRequest: CreateCopyRequest = {
    kind: "create",
    nodeId: copy.nodeId,
    // Not `...shardRefOf()`: V8 adds the fields after a spread much more slowly.
    indexName: index.name,
    indexUuid: index.uuid,
    shard: shard.number,
    allocationId: copy.allocationId,
    primaryTerm: shard.primaryTerm,
    primary: copy.role === "primary",
    source: copy.source,
    // After the first start, and instead of a restore, only an operator can request an empty primary.
    acceptDataLoss: copy.source === "empty" && !startsEmpty(index, shard),
    settings: index.settings.custom,
    from,
    snapshot: copy.source === "snapshot" ? restoreSourceOf(context.state, index) : undefined,
    shardVersion: shard.version,
    storedIndex: storesRecord ? { index } : undefined,
    formats: formatsFor(context, index),
  };
  return { shardRequest };
}

function formatsFor(
  { state, node }: NodeContext,
  { formats }: IndexRecord,
): CreateCopyRequest["formats"] {
  if (formats === undefined && !mayUseFormat2(state, node)) return undefined;
  const allowsFormat3 = state.featureVersion >= featureVersions.diskFormat3;
  return { allowed: 2, ofIndex: formats?.current ?? 1, ...(allowsFormat3 && { allowsFormat3 }) };
}

/** A copy keeps a record that is newer than the state. See restore/late-records.ts. */
function recordIfNeeded(
  { node, hasUnreadRecord }: NodeContext,
  entry: ReportedShard,
  { index, deletedAtMs }: StoredIndex,
): StoreIndexRequest | undefined {
  if (entry.indexVersion === undefined || entry.failure !== "") return undefined;
  const storedIndex = { index, deletedAtMs };
  if (entry.indexVersion >= storedVersionOf(storedIndex)) return undefined;
  if (hasUnreadRecord(index.uuid)) return undefined;
  const { shard, allocationId, primaryTerm } = entry;
  const ref = { indexName: index.name, indexUuid: index.uuid, shard };
  return { kind: "record", nodeId: node.nodeId, ...ref, allocationId, primaryTerm, storedIndex };
}

function updateIfNeeded(
  context: NodeContext,
  { index, shard }: IndexAndShard,
  onNode: { readonly copy: ShardCopy; readonly entry: ReportedShard },
): UpdateCopyRequest | undefined {
  const { copy, entry } = onNode;
  if (!hasCapability(context.node, "peer_recovery")) return undefined;
  const primary = copy.role === "primary";
  // An update would let the primary accept writes, so it must wait until the start of the primary
  // is committed and its in-sync replicas are known.
  if (primary && copy.state === "INITIALIZING") return undefined;
  const writeBlocked = rejectsWrites(context.state, index);
  const isBlockCurrent = !primary || (entry.writeBlocked ?? writeBlocked) === writeBlocked;
  const isCurrent =
    isBlockCurrent &&
    !needsFirstUpdate(copy, entry) &&
    // Only a primary needs the list of its peers, which can change with each shard version.
    (!primary || entry.shardVersion === shard.version) &&
    entry.primaryTerm === shard.primaryTerm &&
    entry.isPrimary === primary;
  // An update lists only assigned peers, so the primary would stop waiting for a lost replica.
  if (isCurrent || lostReplicas(shard).length > 0) return undefined;
  return {
    kind: "update",
    nodeId: copy.nodeId,
    ...shardRefOf(index, shard),
    allocationId: copy.allocationId,
    primaryTerm: shard.primaryTerm,
    primary,
    peers: peersOf(context.state, shard, copy),
    writeBlocked,
    shardVersion: shard.version,
  };
}

/** A restarted replica with a log needs its peers, to compare that log with the primary's. */
function needsFirstUpdate(copy: ShardCopy, { shardVersion, logPosition }: ReportedShard): boolean {
  return copy.state !== "INITIALIZING" && shardVersion === 0 && logPosition !== undefined;
}

function isAssigned(copy: ShardCopy): boolean {
  return copy.state !== "UNASSIGNED";
}

/**
 * Returns an unassigned in-sync copy that was last on this node. Several slots can name the node,
 * so it prefers a copy in `entries`, unless its failure is known, and then one that is not known to
 * be missing.
 */
function awaitedCopyOf(
  { node }: NodeContext,
  { copies, inSync }: ShardRecord,
  entries: readonly ReportedShard[],
): ShardCopy | undefined {
  const awaited = copies.filter(
    ({ nodeId, allocationId }) => nodeId === node.nodeId && inSync.includes(allocationId),
  );
  const isMissing = (copy: ShardCopy): boolean =>
    copy.state === "UNASSIGNED" && copy.reason === "copy_missing";
  const isWorthChecking = (copy: ShardCopy): boolean => {
    const entry = entries.find((one) => fits(one.allocationId, copy.allocationId));
    return entry !== undefined && (!isMissing(copy) || problemOf(entry) === "");
  };
  return awaited.find(isWorthChecking) ?? awaited.find((copy) => !isMissing(copy)) ?? awaited[0];
}

/**
 * Returns the request that makes a primary of a deleted index reject writes, which clients with an
 * old routing table may still send.
 */
function writeBlockRequest(
  context: NodeContext,
  entry: ReportedShard,
  index: IndexRecord,
): UpdateCopyRequest | undefined {
  const shard = index.shards[entry.shard];
  const copy = shard?.copies.find((one) => one.allocationId === entry.allocationId);
  // A node that was away at the deletion has not learned that its primary was lost.
  if (shard === undefined || copy === undefined || !isActive(copy))
    return formerPrimaryBlockRequest(context, entry);
  if (!entry.isPrimary || entry.failure !== "") return undefined;
  return updateIfNeeded(context, { index: { ...index, state: "closed" }, shard }, { copy, entry });
}

/**
 * Returns the request that makes a dangling, lost or replaced primary reject writes. After a
 * restore, a dangling one would otherwise acknowledge documents that no index of the cluster has.
 * The copy keeps its role and its term, by which a later restore finds the newest copy.
 */
function formerPrimaryBlockRequest(
  { node, state }: NodeContext,
  entry: ReportedShard,
): UpdateCopyRequest | undefined {
  const isActing = entry.isPrimary && entry.failure === "" && entry.writeBlocked !== true;
  if (!isActing || entry.allocationId === "" || !hasCapability(node, "peer_recovery"))
    return undefined;
  const { indexName, indexUuid, shard, allocationId, primaryTerm } = entry;
  return {
    kind: "update",
    nodeId: node.nodeId,
    indexName,
    indexUuid,
    shard,
    allocationId,
    primaryTerm,
    primary: false,
    keepsRole: true,
    peers: [],
    writeBlocked: true,
    shardVersion: state.version,
  };
}

function deleteRequest(
  context: NodeContext,
  entry: ReportedShard,
  fate: Extract<ShardDisposition, { kind: "delete" }>,
): DeleteCopyRequest {
  return {
    kind: "delete",
    nodeId: context.node.nodeId,
    indexName: entry.indexName,
    indexUuid: fate.indexUuid,
    shard: entry.shard,
    allocationId: fate.allocationId,
    primaryTerm: entry.primaryTerm,
  };
}

/**
 * Returns the superseded copies that the node has deleted, or `stale` if a newer report must
 * confirm that. A node without `peer_recovery` never deletes files.
 */
function cleanedCopies(
  { node, held }: NodeContext,
  { index, shard }: IndexAndShard,
): Pick<Reconciled, "cleaned" | "stale"> {
  const ofNode = shard.superseded.filter((old) => old.nodeId === node.nodeId);
  if (ofNode.length === 0 || !hasCapability(node, "peer_recovery")) return {};
  const key = shardKey(index.name, shard.number);
  const reported = new Set(held.of(key).map((entry) => entry.allocationId));
  const gone = ofNode.map((old) => old.allocationId).filter((id) => !reported.has(id));
  if (gone.length === 0) return {};
  return held.isSince(shard.version, key) ? { cleaned: gone } : { stale: true };
}

function failed(
  { index, shard }: IndexAndShard,
  { allocationId }: ShardCopy,
  reason: ShardFailedItem["reason"],
  detail: string,
): Reconciled {
  return { failed: { ...shardRefOf(index, shard), allocationId, reason, detail } };
}

function peerOf(state: ClusterState, shard: ShardRecord, copy: ShardCopy): Peer | undefined {
  const node = state.nodes.get(copy.nodeId);
  if (node === undefined) return undefined;
  return {
    nodeId: node.nodeId,
    address: addressOf(node),
    allocationId: copy.allocationId,
    inSync: shard.inSync.includes(copy.allocationId),
  };
}

const blockSettings: readonly string[] = [
  "index.blocks.write",
  "index.blocks.read_only",
  "index.blocks.read_only_allow_delete",
];

export function isBlockChange(change: {
  readonly before: IndexRecord | undefined;
  readonly after: IndexRecord | undefined;
}): boolean {
  const { before, after } = change;
  if (before === undefined || after === undefined || before.uuid !== after.uuid) return false;
  return isWriteBlocked(before) !== isWriteBlocked(after);
}

export function isWriteBlocked(index: IndexRecord): boolean {
  if (index.state === "closed") return true;
  // Older releases stored the value without converting it to lower case.
  return blockSettings.some((name) => index.settings.custom[name]?.toLowerCase() === "true");
}
