/**
 * Commands that record that shard copies have started, failed or been deleted, that mark primaries
 * that cannot be allocated, and that retry failed copies. The reports from data nodes and from the
 * leader can be repeated or late. A repeated report changes nothing, and is accepted if the shard
 * still lists the copy. A report from an older primary term is rejected.
 */
import {
  boolean,
  list,
  natural,
  object,
  oneOf,
  optional,
  string,
  type Fields,
} from "../../../common/model/codec.js";
import {
  findShard,
  hasCapabilityNow,
  inEpoch,
  shardBefore,
  shardRejection,
  versionConflict,
  type Draft,
  type FoundShard,
} from "../draft.js";
import { limits } from "../../../common/model/limits.js";
import {
  isActive,
  primaryOf,
  shardRefCodec,
  shardRefFields,
  type IndexRecord,
  type InitializingCopy,
  type ShardCopy,
  type ShardRecord,
  type ShardRef,
  type UnassignedCopy,
} from "../../../common/model/model.js";
import {
  accepted,
  done,
  doneItems,
  isRejection,
  nodeNotFound,
  rejected,
  rejection,
  shardNotFound,
  type CommandResult,
  type ItemResult,
  type Rejection,
} from "../outcome.js";
import {
  activePrimary,
  cancelCopy,
  copyInSlot,
  copyOfAllocation,
  initializingReplicas,
  isLegal,
  loseCopy,
  lossSteps,
  shardRefOf,
  startCopy,
  stepFrom,
  stepTo,
  withCopy,
  withoutFailedAttempts,
  type Cause,
} from "../indices/shard-copies.js";
import {
  allocationIdProblem,
  batchProblem,
  indexUuidProblem,
  naturalProblem,
  nodeIdProblem,
  shardRefProblem,
  wordProblem,
  versionedShardsProblem,
} from "../validation.js";
import { introducedBy } from "../versions.js";
import type { CommandTable } from "./definition.js";
import { isEnabled } from "../versions.js";
import { awaitsRestore } from "../../../common/model/restore-origin.js";
import { withOutdated } from "../indices/lost-replicas.js";

/** A report is rejected unless its sender is the process that last registered with this node ID. */
export interface ReportingProcess {
  readonly nodeId: string;
  readonly processUuid: string;
}

/** Reports that a copy has finished its recovery. A replica becomes in-sync. */
export interface ShardStartedItem extends ShardRef {
  readonly allocationId: string;
  /**
   * Primary term known to the node. 0 if the node does not track terms, like the older Go data
   * node.
   */
  readonly primaryTerm: number;
  readonly process?: ReportingProcess;
}

export interface ShardStarted {
  readonly kind: "shard.started";
  readonly items: readonly ShardStartedItem[];
}

export interface ShardFailedItem extends ShardRef {
  readonly allocationId: string;
  readonly reason: "allocation_failed" | "copy_missing" | "primary_failed";
  readonly detail: string;
  /**
   * For the reason `primary_failed`, the primary that could not write to the replica. The report is
   * rejected unless this is the current primary, in the current term.
   */
  readonly byPrimary?: { readonly allocationId: string; readonly primaryTerm: number };
  readonly process?: ReportingProcess;
}

export interface ShardFailed {
  readonly kind: "shard.failed";
  /** Epoch (term) of the proposing leader, or 0 for a node's report, valid under any leader. */
  readonly epoch: number;
  readonly items: readonly ShardFailedItem[];
}

/**
 * Confirms that a node has deleted the files of superseded (replaced) copies and of deleted
 * indices.
 */
export interface ShardCleaned {
  readonly kind: "shard.cleaned";
  readonly epoch: number;
  readonly nodeId: string;
  readonly superseded: readonly (ShardRef & { readonly allocationId: string })[];
  /** UUIDs of deleted indices. */
  readonly tombstones: readonly string[];
}

/**
 * A shard that never started, and whose primary is unassigned. `hasPlace` is true if the allocation
 * rules allow at least one node for that primary.
 */
export interface NoPlaceItem extends ShardRef {
  readonly expectedShardVersion: number;
  readonly hasPlace: boolean;
}

/**
 * Marks new primaries for which the allocation rules allow no node, so that all masters report the
 * same health. The mark disappears when the copy is assigned, or when an item has `hasPlace: true`.
 */
export interface ShardNoPlace {
  readonly kind: "shard.noPlace";
  readonly epoch: number;
  readonly items: readonly NoPlaceItem[];
}

/** Resets the failed attempts of unassigned copies, so that the leader retries them immediately. */
export interface ShardRetry {
  readonly kind: "shard.retry";
  readonly shards: readonly ShardRef[];
}

const copyFields: Fields<ShardRef & { readonly allocationId: string }> = {
  ...shardRefFields,
  allocationId: string,
};
const processCodec = object<ReportingProcess>({ nodeId: string, processUuid: string });
const startedItemCodec = object<ShardStartedItem>({
  ...copyFields,
  primaryTerm: natural,
  process: optional(processCodec),
});
const failedItemCodec = object<ShardFailedItem>({
  ...copyFields,
  reason: oneOf("allocation_failed", "copy_missing", "primary_failed"),
  detail: string,
  byPrimary: optional(
    object<NonNullable<ShardFailedItem["byPrimary"]>>({
      allocationId: string,
      primaryTerm: natural,
    }),
  ),
  process: optional(processCodec),
});
const noPlaceItemCodec = object<NoPlaceItem>({
  ...shardRefFields,
  expectedShardVersion: natural,
  hasPlace: boolean,
});

export const shardReportCommands: CommandTable<
  ShardStarted | ShardFailed | ShardCleaned | ShardNoPlace | ShardRetry
> = {
  "shard.started": {
    codec: { items: list(startedItemCodec) },
    validate: ({ items }) =>
      batchProblem(
        items,
        (item) =>
          shardRefProblem(item) ??
          allocationIdProblem(item.allocationId) ??
          naturalProblem("primary term", item.primaryTerm) ??
          processProblem(item.process),
      ),
    apply: (draft, { items }) => {
      const results = items.map((item) => start(draft, item));
      for (const item of items) cancelLateReplicas(draft, item);
      return doneItems(results);
    },
  },
  "shard.failed": {
    codec: { epoch: natural, items: list(failedItemCodec) },
    validate: ({ epoch, items }) =>
      naturalProblem("epoch", epoch) ??
      batchProblem(
        items,
        (item) =>
          shardRefProblem(item) ??
          allocationIdProblem(item.allocationId) ??
          naturalProblem("primary term", item.byPrimary?.primaryTerm ?? 0) ??
          processProblem(item.process),
      ),
    apply: inEpoch((draft, { items }) => doneItems(items.map((item) => fail(draft, item)))),
  },
  "shard.cleaned": {
    codec: {
      epoch: natural,
      nodeId: string,
      superseded: list(object<ShardRef & { readonly allocationId: string }>(copyFields)),
      tombstones: list(string),
    },
    validate: ({ epoch, nodeId, superseded, tombstones }) =>
      naturalProblem("epoch", epoch) ??
      nodeIdProblem(nodeId) ??
      batchProblem(superseded, shardRefProblem) ??
      batchProblem(tombstones, indexUuidProblem),
    apply: inEpoch(clean),
  },
  "shard.noPlace": {
    codec: { epoch: natural, items: list(noPlaceItemCodec) },
    validate: versionedShardsProblem,
    apply: inEpoch((draft, { items }) =>
      doneItems(items.map((item) => updateNoPlace(draft, item))),
    ),
    since: introducedBy("noPlace", "recording that no node can take a copy"),
  },
  "shard.retry": {
    codec: { shards: list(shardRefCodec) },
    validate: ({ shards }) => batchProblem(shards, shardRefProblem),
    apply: (draft, { shards }) => doneItems(shards.map((shard) => retry(draft, shard))),
  },
};

function processProblem(process: ReportingProcess | undefined): Rejection | undefined {
  if (process === undefined) return undefined;
  return (
    nodeIdProblem(process.nodeId) ??
    wordProblem("process uuid", process.processUuid, limits.uuidLengthMax)
  );
}

function reporterProblem(
  draft: Draft,
  process: ReportingProcess | undefined,
): Rejection | undefined {
  if (process === undefined) return undefined;
  const { nodeId, processUuid } = process;
  const known = draft.node(nodeId);
  if (known === undefined) return nodeNotFound(nodeId);
  if (known.processUuid === processUuid) return undefined;
  const text = `node ${nodeId} is registered by another process, not by ${processUuid}`;
  return rejection("wrong_state", text, { nodeId, currentProcess: known.processUuid });
}

function start(draft: Draft, item: ShardStartedItem): ItemResult {
  const found = reporterProblem(draft, item.process) ?? findShard(draft, item);
  if (isRejection(found)) return rejected(found);
  const { index, shard } = found;
  const copy = copyOfAllocation(shard, item.allocationId);
  if (copy === undefined) return rejected(noAllocation(index, shard, item.allocationId));
  if (isActive(copy)) return accepted;
  if (!isLegal(copy, "start") || copy.state !== "INITIALIZING") {
    const text = `copy ${item.allocationId} is ${copy.state}, so it cannot start`;
    return rejected(shardRejection(found, text));
  }
  // A replica that was created empty starts too late if the primary may already have documents.
  // This is so if an earlier log entry started the primary, or if the primary's node lacks the
  // capability `empty_replicas` and therefore does not wait for its list of in-sync copies.
  const wasStarted = shardBefore(draft, item)?.everStarted === true;
  const primaryId = primaryOf(shard)?.nodeId ?? "";
  const isLate = wasStarted || !hasCapabilityNow(draft, primaryId, "empty_replicas");
  const problem = startProblem(draft, shard, { copy, primaryTerm: item.primaryTerm, isLate });
  if (problem !== undefined) return rejected(shardRejection(found, problem));
  const source = copyInSlot(shard, copy.relocatesSlot);
  // The shard's history records a start only if it completes a move. For other copies, the history
  // already has their assignment.
  const steps = source === undefined ? [] : [stepTo("moved", copy, source.nodeId)];
  const origin = `node ${copy.nodeId}`;
  const cause = { reason: "the new copy is complete", plan: "", origin };
  draft.setShard(index.name, startCopy(shard, copy), { steps, cause });
  recordForcedPrimary(draft, found, copy);
  return accepted;
}

function recordForcedPrimary(
  draft: Draft,
  { index, shard }: FoundShard,
  { former, source }: InitializingCopy,
): void {
  if (source === "peer" || source === "snapshot" || !isEnabled(draft.before, "losses")) return;
  if (former === undefined && !awaitsRestore(index, shard)) return;
  const ref = shardRefOf(index, shard);
  draft.addLosses([{ kind: "documents", ...ref, atMs: draft.context.nowMs, source }]);
}

/**
 * A started copy is in-sync, so its report must name the current primary term: a copy that was
 * recovered from an earlier primary may lack documents that the current primary has acknowledged.
 * Only a copy that was created empty may report term 0 (unknown).
 */
function startProblem(
  draft: Draft,
  shard: ShardRecord,
  report: {
    readonly copy: InitializingCopy;
    readonly primaryTerm: number;
    /** True if the primary may have accepted documents without this copy. */
    readonly isLate: boolean;
  },
): string | undefined {
  const { copy, primaryTerm, isLate } = report;
  const isCreatedEmpty = copy.source === "empty";
  const isCurrent = primaryTerm === 0 ? isCreatedEmpty : primaryTerm === shard.primaryTerm;
  if (!isCurrent) {
    const current = String(shard.primaryTerm);
    return `reported under primary term ${String(primaryTerm)}, but ${current} is current`;
  }
  // A node that went back to an older release takes a partly restored copy for a complete one.
  if (copy.source === "snapshot" && !hasCapabilityNow(draft, copy.nodeId, "snapshots")) {
    return `node [${copy.nodeId}] cannot restore snapshots`;
  }
  if (copy.role === "primary") return undefined;
  if (isCreatedEmpty && isLate) return "its primary was started without this copy";
  if (activePrimary(shard) !== undefined) return undefined;
  return "a replica starts only while its primary is active";
}

/**
 * Cancels replicas that were created empty (without a recovery from the primary) but did not start
 * in the same log entry as their new primary. The primary accepts documents from now on, so these
 * replicas must be copied from it.
 */
function cancelLateReplicas(draft: Draft, item: ShardStartedItem): void {
  const found = findShard(draft, item);
  if (isRejection(found) || !found.shard.everStarted) return;
  const late = initializingReplicas(found.shard).filter(({ source }) => source === "empty");
  if (late.length === 0) return;
  const { nowMs } = draft.context;
  const after = late.reduce((shard, copy) => cancelCopy(shard, copy, nowMs), found.shard);
  const cause = { reason: "its primary was started without it", plan: "", origin: "master" };
  const steps = late.map((copy) => stepFrom("cancelled", copy));
  draft.setShard(found.index.name, after, { steps, cause });
}

function fail(draft: Draft, item: ShardFailedItem): ItemResult {
  const found = reporterProblem(draft, item.process) ?? findShard(draft, item);
  if (isRejection(found)) return rejected(found);
  const { index, shard } = found;
  const { allocationId, reason } = item;
  // The sender is checked first, because a report about an unknown copy is accepted below. A former
  // primary whose report is accepted would wrongly acknowledge a write.
  if (reason === "primary_failed" && !isCurrentPrimary(shard, item.byPrimary)) {
    const text = "only the current primary, in the current primary term, can fail a replica";
    return rejected(shardRejection(found, text));
  }
  const copy = copyOfAllocation(shard, allocationId);
  if (copy === undefined) {
    // The primary only needs the copy to be out of the in-sync set, and a removed copy already is.
    if (reason === "primary_failed") return accepted;
    return rejected(noAllocation(index, shard, allocationId));
  }
  if (copy.state === "UNASSIGNED") {
    failUnassigned(draft, found, copy, item);
    return accepted;
  }
  if (!isLegal(copy, reason)) {
    const text = `copy ${allocationId} is ${copy.state}, so it cannot fail with reason ${reason}`;
    return rejected(shardRejection(found, text));
  }
  if (reason === "primary_failed" && primaryOf(shard) === copy) {
    return rejected(shardRejection(found, "a primary cannot fail itself"));
  }
  const loss = { reason, nowMs: draft.context.nowMs, detail: item.detail };
  const after = loseCopy(shard, copy, loss);
  const steps = lossSteps(reason === "copy_missing" ? "lost" : "failed", copy, shard, after);
  draft.setShard(index.name, after, { steps, cause: failureCause(copy, item) });
  return accepted;
}

function failUnassigned(
  draft: Draft,
  { index, shard }: { readonly index: IndexRecord; readonly shard: ShardRecord },
  copy: UnassignedCopy,
  item: ShardFailedItem,
): void {
  if (item.reason === "primary_failed") {
    const after = withOutdated(shard, [copy]);
    if (after !== shard) draft.setShard(index.name, after);
    return;
  }
  const changed = missingOnReturn(shard, copy, item);
  const history = { steps: [stepFrom("lost", copy)], cause: failureCause(copy, item) };
  if (changed !== undefined) draft.setShard(index.name, changed, history);
}

function isCurrentPrimary(shard: ShardRecord, by: ShardFailedItem["byPrimary"]): boolean {
  const current = activePrimary(shard);
  return (
    by !== undefined &&
    by.allocationId === current?.allocationId &&
    by.primaryTerm === shard.primaryTerm
  );
}

const failureTexts: Readonly<Record<ShardFailedItem["reason"], string>> = {
  allocation_failed: "the copy could not be made",
  copy_missing: "the node does not have the copy",
  primary_failed: "the primary could not write to the copy",
};

function failureCause(copy: ShardCopy, { reason, detail }: ShardFailedItem): Cause {
  const text = failureTexts[reason];
  const origin = reason === "primary_failed" ? "primary" : `node ${copy.nodeId}`;
  return { reason: detail === "" ? text : `${text}: ${detail}`, plan: "", origin };
}

/**
 * Records that a lost node has returned without its unassigned, in-sync copy, or returns undefined
 * if the report changes nothing. The copy stays in the in-sync set, which must never become empty.
 */
function missingOnReturn(
  shard: ShardRecord,
  copy: UnassignedCopy,
  { reason, detail }: ShardFailedItem,
): ShardRecord | undefined {
  const isNew = reason === "copy_missing" && copy.reason !== "copy_missing";
  if (!isNew || !shard.inSync.includes(copy.allocationId)) return undefined;
  return withCopy(shard, { ...copy, reason, detail: detail.slice(0, limits.detailLengthMax) });
}

function noAllocation(index: IndexRecord, shard: ShardRecord, allocationId: string): Rejection {
  return shardNotFound(index, shard.number, `no copy has allocation id ${allocationId}`);
}

function clean(draft: Draft, command: ShardCleaned): CommandResult {
  const { nodeId } = command;
  for (const ref of command.superseded) {
    const found = findShard(draft, ref);
    if (isRejection(found)) continue;
    const superseded = found.shard.superseded.filter(
      (copy) => copy.nodeId !== nodeId || copy.allocationId !== ref.allocationId,
    );
    if (superseded.length === found.shard.superseded.length) continue;
    draft.setShard(ref.indexName, { ...found.shard, superseded });
  }
  for (const indexUuid of command.tombstones) draft.dropHolder(indexUuid, nodeId);
  return done();
}

function updateNoPlace(draft: Draft, item: NoPlaceItem): ItemResult {
  const found = findShard(draft, item);
  if (isRejection(found)) return rejected(found);
  const { index, shard } = found;
  const conflict = versionConflict(index, shard, item.expectedShardVersion);
  if (conflict !== undefined) return rejected(conflict);
  const primary = primaryOf(shard);
  if (primary?.state !== "UNASSIGNED" || shard.everStarted) {
    return rejected(shardRejection(found, "its primary is not new and unassigned"));
  }
  const { noPlace, ...unmarked } = primary;
  if (item.hasPlace === (noPlace === undefined)) return accepted;
  const copy: UnassignedCopy = item.hasPlace ? unmarked : { ...unmarked, noPlace: true };
  draft.setShard(index.name, withCopy(shard, copy));
  return accepted;
}

function retry(draft: Draft, ref: ShardRef): ItemResult {
  const found = findShard(draft, ref);
  if (isRejection(found)) return rejected(found);
  const after = withoutFailedAttempts(found.shard);
  if (after !== found.shard) draft.setShard(ref.indexName, after);
  return accepted;
}
