/**
 * State transitions of the copies of one shard, which the commands share. Each transition returns a
 * new record and keeps these rules:
 *
 * - An active copy is in-sync.
 * - While any copy is active, the primary is active.
 * - The in-sync set of a shard that has ever started never becomes empty.
 * - The primary term increases whenever a copy becomes primary.
 *
 * The callers check whether a change is allowed. {@link isLegal} says which events a copy accepts.
 *
 * A slot is a number that identifies a copy within its shard. A superseded copy is one that has
 * been replaced, so that its node may delete its files.
 */
import { assert, assertDefined } from "../../../common/base/assert.js";
import { sortedStrings } from "../../../common/base/sorted.js";
import { limits } from "../../../common/model/limits.js";
import {
  type FormerPrimary,
  type IndexRecord,
  type InitializingCopy,
  isActive,
  isRelocationTarget,
  type MoveEvent,
  type MoveRecord,
  primaryOf,
  type ShardCopy,
  type ShardRecord,
  type ShardRef,
  type StartedCopy,
  type SupersededCopy,
  type UnassignedCopy,
  type UnassignedReason,
} from "../../../common/model/model.js";
import { withOutdated } from "./lost-replicas.js";

/** `absent` is the stage before a copy is created and after it is removed. */
export const copyStages = [
  "absent",
  "unassigned",
  "initializing",
  /** An initializing copy that will replace another one. */
  "target",
  "started",
  "relocating",
] as const;
export type CopyStage = (typeof copyStages)[number];

export const copyEvents = [
  /** The index is created, or gets more replicas. */
  "create",
  /** The index is deleted, or gets fewer replicas. */
  "remove",
  "assign",
  /** An operator forces a new primary, although lost copies have documents that it may lack. */
  "force",
  /** The node of an unassigned copy has returned with the complete copy. */
  "resume",
  "relocate",
  /** The copy is created as the target of a move. */
  "aim",
  "start",
  /** The copy is the source of a move whose target has started. */
  "replaced",
  /** The copy is the source of a move whose target is lost. */
  "target_lost",
  "cancel",
  /** The copy is the target of a move whose source is lost. */
  "source_lost",
  "allocation_failed",
  "copy_missing",
  "primary_failed",
  "node_left",
] as const;
export type CopyEvent = (typeof copyEvents)[number];

/**
 * Maps the current stage of a copy and an event to the next stage. Events that are not in the table
 * are rejected.
 */
export const copyTable: Readonly<
  Record<CopyStage, Readonly<Partial<Record<CopyEvent, CopyStage>>>>
> = {
  absent: { create: "unassigned", aim: "target" },
  unassigned: {
    remove: "absent",
    assign: "initializing",
    force: "initializing",
    resume: "started",
    // The node has returned without the copy: only the reason changes.
    copy_missing: "unassigned",
  },
  initializing: {
    remove: "absent",
    start: "started",
    cancel: "unassigned",
    allocation_failed: "unassigned",
    primary_failed: "unassigned",
    node_left: "unassigned",
  },
  target: {
    remove: "absent",
    start: "started",
    cancel: "absent",
    // If the source was a replica, the target continues as a normal replica. If the source was the
    // primary, the target is removed.
    source_lost: "initializing",
    allocation_failed: "absent",
    primary_failed: "absent",
    node_left: "absent",
  },
  started: {
    remove: "absent",
    relocate: "relocating",
    copy_missing: "unassigned",
    primary_failed: "unassigned",
    node_left: "unassigned",
  },
  relocating: {
    remove: "absent",
    replaced: "absent",
    target_lost: "started",
    copy_missing: "unassigned",
    primary_failed: "unassigned",
    node_left: "unassigned",
  },
};

export function stageOf(copy: ShardCopy): CopyStage {
  switch (copy.state) {
    case "UNASSIGNED":
      return "unassigned";
    case "INITIALIZING":
      return isRelocationTarget(copy) ? "target" : "initializing";
    case "STARTED":
      return "started";
    case "RELOCATING":
      return "relocating";
  }
}

export function isLegal(copy: ShardCopy, event: CopyEvent): boolean {
  return copyTable[stageOf(copy)][event] !== undefined;
}

export type Cause = Pick<MoveRecord, "reason" | "plan" | "origin">;

/** One event for the history of a shard, from which draft.ts builds a {@link MoveRecord}. */
export type Step = Pick<MoveRecord, "event" | "slot" | "allocationId" | "fromNode" | "toNode">;

export interface History {
  readonly steps: readonly Step[];
  readonly cause: Cause;
}

export function stepTo(event: MoveEvent, copy: ShardCopy, fromNode: string): Step {
  const { slot, allocationId, nodeId } = copy;
  return { event, slot, allocationId, fromNode, toNode: nodeId };
}

/**
 * Returns a step in which `copy` leaves its node. If `copy` is the target of a cancelled move,
 * `toNode` is the node of the move's source, on which the shard stays.
 */
export function stepFrom(event: MoveEvent, copy: ShardCopy, toNode = ""): Step {
  const { slot, allocationId, nodeId } = copy;
  return { event, slot, allocationId, fromNode: nodeId, toNode };
}

export function lossSteps(
  event: "lost" | "failed",
  copy: ShardCopy,
  before: ShardRecord,
  after: ShardRecord,
): readonly Step[] {
  const target = copy.state === "RELOCATING" ? copyInSlot(before, copy.targetSlot) : undefined;
  const isCancelled = target !== undefined && copyInSlot(after, target.slot) === undefined;
  return [
    ...(isCancelled ? [stepFrom("cancelled", target)] : []),
    stepFrom(event, copy),
    ...promotionSteps(before, after),
  ];
}

export function promotionSteps(before: ShardRecord, after: ShardRecord): readonly Step[] {
  const was = assertDefined(primaryOf(before), "a shard has a primary");
  const is = assertDefined(primaryOf(after), "a shard has a primary");
  return was.slot === is.slot ? [] : [stepTo("promoted", is, was.nodeId)];
}

export function removalSteps(before: ShardRecord, after: ShardRecord): readonly Step[] {
  return before.copies
    .filter((copy) => copy.state !== "UNASSIGNED" && copyInSlot(after, copy.slot) === undefined)
    .map((copy) => stepFrom(isRelocationTarget(copy) ? "cancelled" : "removed", copy));
}

export function copyInSlot(shard: ShardRecord, slot: number): ShardCopy | undefined {
  return shard.copies.find((copy) => copy.slot === slot);
}

export function copyOfAllocation(shard: ShardRecord, allocationId: string): ShardCopy | undefined {
  if (allocationId === "") return undefined;
  return shard.copies.find((copy) => copy.allocationId === allocationId);
}

export function activePrimary(shard: ShardRecord): ShardCopy | undefined {
  const primary = primaryOf(shard);
  return primary !== undefined && isActive(primary) ? primary : undefined;
}

export function activeReplicas(shard: ShardRecord): readonly ShardCopy[] {
  return shard.copies.filter((copy) => copy.role === "replica" && isActive(copy));
}

export function initializingReplicas(shard: ShardRecord): readonly InitializingCopy[] {
  return shard.copies.filter(
    (copy): copy is InitializingCopy =>
      copy.state === "INITIALIZING" && copy.role === "replica" && !isRelocationTarget(copy),
  );
}

export function freeSlot(shard: ShardRecord): number {
  const used = new Set(shard.copies.map((copy) => copy.slot));
  let slot = 0;
  while (used.has(slot)) slot += 1;
  return slot;
}

/** Several times as fast as `Array.from`. */
export function numbersBelow(count: number): readonly number[] {
  const numbers: number[] = [];
  for (let number = 0; number < count; number += 1) numbers.push(number);
  return numbers;
}

export function newShard(number: number, replicasCount: number, nowMs: number): ShardRecord {
  const copies = numbersBelow(1 + replicasCount).map((slot): ShardCopy => ({
    ...newReplica(slot, nowMs),
    role: slot === 0 ? "primary" : "replica",
    reason: "index_created",
  }));
  return {
    number,
    version: 0,
    primaryTerm: 0,
    inSync: [],
    everStarted: false,
    copies,
    superseded: [],
    lastMoveSeq: 0,
  };
}

export function newReplica(slot: number, nowMs: number): UnassignedCopy {
  return {
    slot,
    role: "replica",
    state: "UNASSIGNED",
    nodeId: "",
    allocationId: "",
    reason: "replica_added",
    sinceMs: nowMs,
    failedAttempts: 0,
    detail: "",
  };
}

export function withCopy(shard: ShardRecord, copy: ShardCopy): ShardRecord {
  const others = shard.copies.filter((other) => other.slot !== copy.slot);
  // `toSorted` returns an array without spare capacity. V8 reserves 16 more elements when an array
  // grows.
  return { ...shard, copies: [...others, copy].toSorted((a, b) => a.slot - b.slot) };
}

/** Removes a copy and records it as superseded. The copy must not be the last in-sync copy. */
export function withoutCopy(shard: ShardRecord, copy: ShardCopy): ShardRecord {
  const dropped = dropInSync(withOutdated(shard, [copy]), copy.allocationId);
  const copies = dropped.copies.filter((other) => other.slot !== copy.slot);
  return withSuperseded({ ...dropped, copies }, copy);
}

export function withSuperseded(shard: ShardRecord, copy: SupersededCopy): ShardRecord {
  const { nodeId, allocationId } = copy;
  if (nodeId === "" || allocationId === "") return shard;
  assert(!shard.inSync.includes(allocationId), "an in-sync copy is never superseded");
  const others = shard.superseded.filter((known) => known.allocationId !== allocationId);
  const superseded = [...others, { nodeId, allocationId }];
  return { ...shard, superseded: superseded.slice(-limits.supersededPerShardCountMax) };
}

/** Removes an ID from the in-sync set, but only if another copy in the set is active. */
function dropInSync(shard: ShardRecord, allocationId: string): ShardRecord {
  const hasOther = shard.copies.some(
    (copy) =>
      isActive(copy) &&
      copy.allocationId !== allocationId &&
      shard.inSync.includes(copy.allocationId),
  );
  if (!hasOther) return shard;
  return { ...shard, inSync: shard.inSync.filter((known) => known !== allocationId) };
}

type NewCopy = Pick<InitializingCopy, "nodeId" | "allocationId" | "source" | "sinceMs">;

function initializing(old: UnassignedCopy, to: NewCopy): InitializingCopy {
  return {
    slot: old.slot,
    role: old.role,
    state: "INITIALIZING",
    nodeId: to.nodeId,
    allocationId: to.allocationId,
    source: to.source,
    relocatesSlot: -1,
    sinceMs: Math.max(old.sinceMs, to.sinceMs),
    failedAttempts: old.failedAttempts,
  };
}

export function assignCopy(shard: ShardRecord, old: UnassignedCopy, to: NewCopy): ShardRecord {
  const dropped = dropInSync(shard, old.allocationId);
  assert(!dropped.inSync.includes(old.allocationId), "the last in-sync copy is never reassigned");
  const copy = initializing(old, to);
  const termIncrease = old.role === "primary" ? 1 : 0;
  const assigned = { ...withCopy(dropped, copy), primaryTerm: shard.primaryTerm + termIncrease };
  return withSuperseded(assigned, old);
}

/**
 * Assigns a new primary although all in-sync copies are lost. Only the lost primary stays in-sync
 * until the new one starts, and the new primary's field `former` records it.
 *
 * Replicas that were being copied from the lost primary are cancelled, because they may have
 * documents that the new one lacks. If the new primary uses the existing files of its node, the
 * copies on that node are removed from `superseded`, so that the files are not deleted.
 */
export function forcePrimary(shard: ShardRecord, old: UnassignedCopy, to: NewCopy): ShardRecord {
  assert(old.role === "primary" && shard.everStarted, "only a once-started primary is forced");
  assert(!shard.copies.some(isActive), "no copy is active when a primary is forced");
  const { nodeId, allocationId, reason } = old;
  const copy = { ...initializing(old, to), former: { nodeId, allocationId, reason } };
  const superseded =
    to.source === "stale"
      ? shard.superseded.filter((one) => one.nodeId !== to.nodeId)
      : shard.superseded;
  const primaryTerm = shard.primaryTerm + 1;
  const forced = { ...withCopy(withOutdated(shard), copy), superseded, primaryTerm };
  return initializingReplicas(shard).reduce(
    (rest, replica) => cancelCopy(rest, replica, to.sinceMs),
    forced,
  );
}

export function relocateCopy(
  shard: ShardRecord,
  source: StartedCopy,
  to: Pick<InitializingCopy, "nodeId" | "allocationId" | "sinceMs">,
): ShardRecord {
  const targetSlot = freeSlot(shard);
  const target: InitializingCopy = {
    slot: targetSlot,
    role: "replica",
    state: "INITIALIZING",
    nodeId: to.nodeId,
    allocationId: to.allocationId,
    source: "peer",
    relocatesSlot: source.slot,
    sinceMs: to.sinceMs,
    failedAttempts: 0,
  };
  const { slot, role, nodeId, allocationId } = source;
  const moving: ShardCopy = { slot, role, state: "RELOCATING", nodeId, allocationId, targetSlot };
  return withCopy(withCopy(shard, moving), target);
}

/** A relocation target takes the role of its source, which is removed. */
export function startCopy(shard: ShardRecord, copy: InitializingCopy): ShardRecord {
  const source = copyInSlot(shard, copy.relocatesSlot);
  const role = source?.role ?? copy.role;
  const started = { ...withCopy(shard, startedFrom(copy, role)), everStarted: true };
  if (source === undefined && role === "primary") return startPrimary(started, copy);
  const { inSync } = started;
  const isKnown = inSync.includes(copy.allocationId);
  const joined = isKnown ? inSync : sortedStrings([...inSync, copy.allocationId]);
  const after = { ...started, inSync: joined };
  if (source === undefined) return after;
  const primaryTerm = shard.primaryTerm + (source.role === "primary" ? 1 : 0);
  return { ...withoutCopy(after, source), primaryTerm };
}

/**
 * Makes the new primary the only in-sync copy. If it was forced, the lost primary (`former`) is
 * marked as superseded, unless the new primary uses the files of the lost one.
 */
function startPrimary(started: ShardRecord, copy: InitializingCopy): ShardRecord {
  const { former, source, nodeId, allocationId } = copy;
  const shard = { ...started, inSync: [allocationId] };
  const usesItsFiles = source === "stale" && former?.nodeId === nodeId;
  return former === undefined || usesItsFiles ? shard : withSuperseded(shard, former);
}

export function resumeCopy(shard: ShardRecord, copy: UnassignedCopy): ShardRecord {
  assert(shard.inSync.includes(copy.allocationId), "only an in-sync copy is resumed");
  const resumed = withCopy(shard, startedFrom(copy, copy.role));
  if (copy.role !== "primary") return promoteIfNeeded(resumed);
  return { ...resumed, primaryTerm: shard.primaryTerm + 1 };
}

export function swapPrimary(shard: ShardRecord, replica: ShardCopy): ShardRecord {
  const primary = assertDefined(primaryOf(shard), "a shard has a primary");
  assert(shard.inSync.includes(replica.allocationId), "only an in-sync copy becomes primary");
  assert(isActive(replica) && replica.role === "replica", "only an active replica is promoted");
  const demoted = withCopy(shard, { ...primary, role: "replica" });
  const promoted = withCopy(demoted, { ...replica, role: "primary" });
  return { ...promoted, primaryTerm: shard.primaryTerm + 1 };
}

/** Returns the same record if no unassigned copy has failed attempts. */
export function withoutFailedAttempts(shard: ShardRecord): ShardRecord {
  const hasFailed = (copy: ShardCopy): boolean =>
    copy.state === "UNASSIGNED" && copy.failedAttempts > 0;
  if (!shard.copies.some(hasFailed)) return shard;
  const copies = shard.copies.map((copy) =>
    hasFailed(copy) ? { ...copy, failedAttempts: 0 } : copy,
  );
  return { ...shard, copies };
}

export interface Loss {
  readonly reason: UnassignedReason;
  readonly nowMs: number;
  readonly detail: string;
}

export function cancelCopy(shard: ShardRecord, copy: InitializingCopy, nowMs: number): ShardRecord {
  assert(!shard.inSync.includes(copy.allocationId), "an in-sync copy is never cancelled");
  return loseCopy(shard, copy, { reason: "allocation_cancelled", nowMs, detail: "" });
}

/** Unassigns all active copies, the primary last, so that the primary stays in the in-sync set. */
export function withoutActive(shard: ShardRecord, loss: Loss): ShardRecord {
  const lost = activeReplicas(shard).reduce((rest, copy) => loseCopy(rest, copy, loss), shard);
  const primary = activePrimary(lost);
  return primary === undefined ? lost : loseCopy(lost, primary, loss);
}

/**
 * Unassigns a copy from its node. The copy leaves the in-sync set, unless it was the last active
 * copy. If it was the primary, an active in-sync replica replaces it. A move from or to this copy
 * ends.
 */
export function loseCopy(shard: ShardRecord, copy: ShardCopy, loss: Loss): ShardRecord {
  switch (copy.state) {
    case "UNASSIGNED":
      return shard;
    case "INITIALIZING":
      if (isRelocationTarget(copy)) return loseTarget(shard, copy);
      if (copy.former !== undefined) return loseForced(shard, copy, { ...loss, to: copy.former });
      return withCopy(shard, unassignedFrom(copy, loss));
    case "STARTED":
      return loseActive(shard, copy, loss);
    case "RELOCATING": {
      const target = assertDefined(copyInSlot(shard, copy.targetSlot), "a move has a target");
      assert(target.state === "INITIALIZING", "the target of a move is INITIALIZING");
      // If a moving primary is lost, the target of the move is removed. If a moving replica is
      // lost, the target takes its place.
      if (copy.role === "primary") return loseActive(withoutCopy(shard, target), copy, loss);
      return withoutCopy(withCopy(shard, { ...target, relocatesSlot: -1 }), copy);
    }
  }
}

function loseTarget(shard: ShardRecord, target: InitializingCopy): ShardRecord {
  const source = assertDefined(copyInSlot(shard, target.relocatesSlot), "a target has a source");
  return withoutCopy(withCopy(shard, startedFrom(source, source.role)), target);
}

/**
 * Gives the slot of a failed forced primary back to the lost primary, which can still be resumed.
 */
function loseForced(
  shard: ShardRecord,
  copy: InitializingCopy,
  loss: Loss & { readonly to: FormerPrimary },
): ShardRecord {
  assert(shard.inSync.includes(loss.to.allocationId), "the lost primary is still in-sync");
  const detail = `${copy.source} primary on node ${copy.nodeId} given up: ${loss.detail}`;
  const back = { ...unassignedFrom(copy, { ...loss, detail }), ...loss.to };
  const waiting = withCopy(shard, back);
  // A stale primary uses existing files, which may be the only data left, so their node must not
  // delete them.
  return copy.source === "empty" ? withSuperseded(waiting, copy) : waiting;
}

function loseActive(shard: ShardRecord, copy: ShardCopy, loss: Loss): ShardRecord {
  const lost = withCopy(shard, unassignedFrom(copy, loss));
  return promoteIfNeeded(dropInSync(lost, copy.allocationId));
}

function promoteIfNeeded(shard: ShardRecord): ShardRecord {
  if (activePrimary(shard) !== undefined) return shard;
  const next = shard.copies.find(
    (copy) => isActive(copy) && shard.inSync.includes(copy.allocationId),
  );
  return next === undefined ? shard : swapPrimary(shard, next);
}

function startedFrom(copy: ShardCopy, role: ShardCopy["role"]): StartedCopy {
  const { slot, nodeId, allocationId } = copy;
  return { slot, role, state: "STARTED", nodeId, allocationId };
}

function unassignedFrom(copy: ShardCopy, loss: Loss): UnassignedCopy {
  const attempts = copy.state === "INITIALIZING" ? copy.failedAttempts : 0;
  const isFailure = loss.reason !== "node_left" && loss.reason !== "allocation_cancelled";
  const failed = copy.state === "INITIALIZING" && isFailure ? 1 : 0;
  return {
    slot: copy.slot,
    role: copy.role,
    state: "UNASSIGNED",
    nodeId: copy.nodeId,
    allocationId: copy.allocationId,
    reason: loss.reason,
    sinceMs: copy.state === "INITIALIZING" ? Math.max(copy.sinceMs, loss.nowMs) : loss.nowMs,
    failedAttempts: attempts + failed,
    detail: loss.detail.slice(0, limits.detailLengthMax),
  };
}

export function shardRefOf(index: IndexRecord, shard: ShardRecord): ShardRef {
  return { indexName: index.name, indexUuid: index.uuid, shard: shard.number };
}

/** A command with this reference is rejected if the shard has changed in the meantime. */
export function versionedRefOf(place: {
  readonly index: IndexRecord;
  readonly shard: ShardRecord;
}): ShardRef & { readonly expectedShardVersion: number } {
  const { index, shard } = place;
  const { name: indexName, uuid: indexUuid } = index;
  return { indexName, indexUuid, shard: shard.number, expectedShardVersion: shard.version };
}
