/**
 * The command `shard.assign`, which assigns, moves, cancels or promotes shard copies as the
 * leader's allocation loop or an operator has decided. Each decision is checked against the current
 * state: the version of the shard that it is based on, the node, and the source of the documents. A
 * decision names a copy by its slot, a number that identifies the copy within its shard.
 */
import { assert, assertDefined } from "../../../common/base/assert.js";
import { counted } from "../../../common/base/counted.js";
import {
  boolean,
  list,
  natural,
  oneOf,
  optional,
  string,
  union,
  type Fields,
} from "../../../common/model/codec.js";
import {
  findLiveDataNode,
  findShard,
  hasCapabilityNow,
  inEpoch,
  shardBefore,
  shardRejection,
  versionConflict,
  type Draft,
  type FoundShard,
} from "../draft.js";
import { isBoundToKind, otherKindText } from "../nodes/engine-kind.js";
import { limits } from "../../../common/model/limits.js";
import {
  formerPrimaries,
  isActive,
  primaryOf,
  recoverySourceCodec,
  shardRefFields,
  type IndexRecord,
  type MoveEvent,
  type RecoverySource,
  type ShardCopy,
  type ShardRecord,
  type ShardRef,
} from "../../../common/model/model.js";
import {
  accepted,
  doneItems,
  isRejection,
  rejected,
  rejection,
  shardNotFound,
  type ItemResult,
  type Rejection,
} from "../outcome.js";
import {
  activePrimary,
  activeReplicas,
  assignCopy,
  cancelCopy,
  copyInSlot,
  copyOfAllocation,
  forcePrimary,
  initializingReplicas,
  isLegal,
  promotionSteps,
  relocateCopy,
  resumeCopy,
  stepFrom,
  stepTo,
  swapPrimary,
  withoutActive,
  type Cause,
  type Step,
} from "../indices/shard-copies.js";
import {
  allocationIdProblem,
  batchProblem,
  integerProblem,
  naturalProblem,
  nodeIdProblem,
  shardRefProblem,
  textProblem,
} from "../validation.js";
import { isEnabled, upgradeNeeded } from "../versions.js";
import type { CommandTable } from "./definition.js";
import { lacksFormatOf, olderFormatText } from "../nodes/disk-formats.js";
import { bindToEngine } from "./index-formats.js";
import { awaitsRestore } from "../../../common/model/restore-origin.js";
import { withOutdated } from "../indices/lost-replicas.js";

export interface NewCopyPlace {
  readonly shard: number;
  readonly slot: number;
  readonly nodeId: string;
  readonly allocationId: string;
}

interface CopyDecision extends ShardRef {
  readonly expectedShardVersion: number;
  readonly slot: number;
}
interface PlaceDecision extends CopyDecision {
  readonly nodeId: string;
  /** New ID of the copy on this node. */
  readonly allocationId: string;
}
interface ForceDecision extends PlaceDecision {
  readonly acceptDataLoss: boolean;
  /** Set if a copy has a higher term than the state, which is possible after several restores. */
  readonly knownTerm?: number;
}

export type Assignment =
  | (PlaceDecision & { readonly action: "assign"; readonly source: RecoverySource })
  /** Starts an unassigned copy that is in-sync, because its node has returned with it. */
  | (CopyDecision & { readonly action: "resume" })
  /** Moves a started copy: a new copy on `nodeId` will replace it. */
  | (PlaceDecision & { readonly action: "relocate" })
  /** Makes a started, in-sync replica the primary. The old primary becomes a replica. */
  | (CopyDecision & { readonly action: "swapPrimary" })
  /** Cancels an initializing copy or a move. `slot` is the slot of the new copy. */
  | (CopyDecision & { readonly action: "cancel" })
  /**
   * Creates the unassigned primary from the files on `nodeId`, whatever their age. Documents that
   * only the lost in-sync copies have are lost. Rejected without `acceptDataLoss`.
   */
  | (ForceDecision & {
      readonly action: "stalePrimary";
      /**
       * If true, the primary is forced even if copies are active, or if a healthy node may still
       * have an in-sync copy.
       */
      readonly replacesActive?: boolean;
    })
  /** Like `stalePrimary`, but without any documents. */
  | (ForceDecision & { readonly action: "emptyPrimary" });

/** Each decision of the batch is accepted or rejected separately. */
export interface ShardAssign {
  readonly kind: "shard.assign";
  /**
   * Epoch (term) of the proposing leader, or 0 for an operator's command, valid under any leader.
   */
  readonly epoch: number;
  /** Human-readable reason, such as "index created" or "node n4 joined". */
  readonly reason: string;
  /** ID of the allocation plan that the decisions belong to, or empty. */
  readonly plan: string;
  /** Author of the decisions, such as "planner" or "operator ann". */
  readonly origin: string;
  readonly assignments: readonly Assignment[];
}

type AssignmentOf<A extends Assignment["action"]> = Extract<Assignment, { readonly action: A }>;
const decision: Fields<CopyDecision> = {
  ...shardRefFields,
  expectedShardVersion: natural,
  slot: natural,
};
const placeDecision: Fields<PlaceDecision> = { ...decision, nodeId: string, allocationId: string };
const forceDecision: Fields<ForceDecision> = {
  ...placeDecision,
  acceptDataLoss: boolean,
  knownTerm: optional(natural),
};
const assignmentCodec = union<Assignment, "action">("action", {
  assign: { action: oneOf("assign"), ...placeDecision, source: recoverySourceCodec },
  resume: { action: oneOf("resume"), ...decision },
  relocate: { action: oneOf("relocate"), ...placeDecision },
  swapPrimary: { action: oneOf("swapPrimary"), ...decision },
  cancel: { action: oneOf("cancel"), ...decision },
  stalePrimary: {
    action: oneOf("stalePrimary"),
    ...forceDecision,
    replacesActive: optional(boolean),
  },
  emptyPrimary: { action: oneOf("emptyPrimary"), ...forceDecision },
});

export const shardAssignCommands: CommandTable<ShardAssign> = {
  "shard.assign": {
    codec: {
      epoch: natural,
      reason: string,
      plan: string,
      origin: string,
      assignments: list(assignmentCodec),
    },
    validate: ({ epoch, plan, origin, assignments }) =>
      naturalProblem("epoch", epoch) ??
      textProblem("plan", plan, limits.planIdLengthMax) ??
      textProblem("origin", origin, limits.originLengthMax) ??
      batchProblem(assignments, assignmentProblem),
    apply: inEpoch((draft, { assignments, reason, plan, origin }) => {
      const cause = { reason, plan, origin };
      return doneItems(assignments.map((item) => applyAssignment(draft, item, cause)));
    }),
    since: (state, { assignments }) => {
      if (assignments.some((item) => item.action === "assign" && item.source === "snapshot")) {
        return upgradeNeeded(state, "snapshots", "restoring a shard");
      }
      if (assignments.some((item) => "knownTerm" in item)) {
        return upgradeNeeded(state, "forcedTerms", "forcing a copy that has a higher term");
      }
      const isReplacing = assignments.some(
        (item) => item.action === "stalePrimary" && item.replacesActive !== undefined,
      );
      if (!isReplacing) return undefined;
      return upgradeNeeded(state, "replacing", "forcing a primary that replaces active copies");
    },
  },
};

/** Leaves enough safe integers for later terms. */
const knownTermMax = 8e15;

function assignmentProblem(item: Assignment): Rejection | undefined {
  return (
    shardRefProblem(item) ??
    naturalProblem("slot", item.slot) ??
    naturalProblem("expected shard version", item.expectedShardVersion) ??
    ("knownTerm" in item
      ? integerProblem("known term", item.knownTerm, { min: 0, max: knownTermMax })
      : undefined) ??
    ("nodeId" in item ? nodeIdProblem(item.nodeId) : undefined) ??
    ("allocationId" in item ? allocationIdProblem(item.allocationId) : undefined)
  );
}

/** The changed shard with the events (`steps`) for its history. */
interface Changed {
  readonly shard: ShardRecord;
  readonly steps: readonly Step[];
}
type Decided = Changed | Rejection;

interface Subject extends FoundShard {
  readonly draft: Draft;
}

function applyAssignment(draft: Draft, item: Assignment, cause: Cause): ItemResult {
  const found = findShard(draft, item);
  if (isRejection(found)) return rejected(found);
  const { index, shard } = found;
  // One log entry may assign a primary and its empty replicas. The first assignment changes the
  // version of the shard, so each of them compares its expected version with the version before the
  // entry.
  const isEmpty = item.action === "assign" && item.source === "empty";
  const mayShareEntry = isEmpty && isEnabled(draft.before, "emptyReplicas");
  const expected = (mayShareEntry ? shardBefore(draft, item) : undefined) ?? shard;
  const conflict = versionConflict(index, expected, item.expectedShardVersion);
  if (conflict !== undefined) return rejected(conflict);
  const decided = decide({ draft, index, shard }, item);
  if (isRejection(decided)) return rejected(decided);
  const isFirst = "nodeId" in item && !isBoundToKind(index);
  draft.setShard(index.name, decided.shard, { steps: decided.steps, cause });
  if (isFirst) bindToEngine(draft, index, item.nodeId);
  return accepted;
}

function decide(subject: Subject, item: Assignment): Decided {
  const { index, shard } = subject;
  const copy = copyInSlot(shard, item.slot);
  const isForced = item.action === "stalePrimary" || item.action === "emptyPrimary";
  if (isForced) return decideForced(subject, item);
  if (copy === undefined) return noSlot(index, shard, item.slot);
  switch (item.action) {
    case "assign":
      return decideAssign(subject, copy, item);
    case "resume":
      return decideResume(subject, copy);
    case "relocate":
      return decideRelocate(subject, copy, item);
    case "swapPrimary":
      return decideSwap(subject, copy);
    case "cancel":
      return decideCancel(subject, copy);
  }
}

function decideAssign(subject: Subject, copy: ShardCopy, item: AssignmentOf<"assign">): Decided {
  if (!isLegal(copy, "assign") || copy.state !== "UNASSIGNED") {
    return shardRejection(subject, `slot ${String(item.slot)} is ${copy.state}`);
  }
  const why =
    targetNodeProblem(subject, item) ??
    (copy.role === "primary"
      ? primarySourceProblem(subject, item)
      : replicaSourceProblem(subject, item));
  if (why !== undefined) return why;
  const { nodeId, allocationId, source } = item;
  const sinceMs = subject.draft.context.nowMs;
  return {
    shard: assignCopy(subject.shard, copy, { nodeId, allocationId, source, sinceMs }),
    steps: [stepOnto("assigned", copy, item)],
  };
}

function stepOnto(
  event: MoveEvent,
  old: ShardCopy,
  { nodeId, allocationId }: { readonly nodeId: string; readonly allocationId: string },
): Step {
  return stepTo(event, { ...old, nodeId, allocationId }, old.nodeId);
}

function primarySourceProblem(
  subject: Subject,
  { source, nodeId }: AssignmentOf<"assign">,
): Rejection | undefined {
  if (subject.shard.everStarted) {
    const text = "its primary held documents, so it can only be resumed, not created again";
    return shardRejection(subject, text);
  }
  if (awaitsRestore(subject.index, subject.shard)) {
    if (source !== "snapshot")
      return shardRejection(subject, "its primary must be restored from the snapshot");
    if (hasCapabilityNow(subject.draft, nodeId, "snapshots")) return undefined;
    return shardRejection(subject, `node [${nodeId}] cannot restore snapshots`);
  }
  if (source === "empty") return undefined;
  return shardRejection(subject, "a primary that never started must be created empty");
}

function replicaSourceProblem(
  subject: Subject,
  { source, nodeId }: AssignmentOf<"assign">,
): Rejection | undefined {
  const { draft, shard } = subject;
  if (source === "empty" && isEnabled(draft.before, "emptyReplicas")) {
    return emptyReplicaProblem(subject, nodeId);
  }
  if (source !== "peer") {
    const instead = source === "empty" ? "empty" : `created from ${source} files`;
    return shardRejection(subject, `a replica is copied from its primary, never ${instead}`);
  }
  if (activePrimary(shard) === undefined) {
    return shardRejection(subject, "there is no active primary to copy from");
  }
  return recoveryProblem(subject, nodeId);
}

/**
 * Assigns the copies of a new shard in the order of `places`, which must begin with the primary. A
 * copy stays unassigned if its node cannot take it, for example because the node is offline. If the
 * primary stays unassigned, so do all replicas. `subject.index` must have its engine kind already.
 */
export function placeNewCopies(subject: Subject, places: readonly NewCopyPlace[]): Changed {
  let { shard } = subject;
  const steps: Step[] = [];
  for (const place of places) {
    const copy = copyInSlot(shard, place.slot);
    if (copy?.state !== "UNASSIGNED") continue;
    const isReplica = copy.role === "replica";
    const isPrimaryPlaced = steps.length > 0;
    if (isReplica && !isPrimaryPlaced) continue;
    if (subject.draft.node(place.nodeId)?.engineKind !== subject.index.engineKind) continue;
    const current = { ...subject, shard };
    const why =
      targetNodeProblem(current, place) ??
      (isReplica ? emptyReplicaProblem(current, place.nodeId) : undefined);
    if (why !== undefined) continue;
    const { nodeId, allocationId } = place;
    const sinceMs = subject.draft.context.nowMs;
    shard = assignCopy(shard, copy, { nodeId, allocationId, source: "empty", sinceMs });
    steps.push(stepOnto("assigned", copy, place));
  }
  return { shard, steps };
}

/**
 * An empty replica is created without a recovery from the primary, which is safe only before the
 * shard has documents.
 */
function emptyReplicaProblem(subject: Subject, nodeId: string): Rejection | undefined {
  const { draft, shard } = subject;
  if (shard.everStarted) {
    return shardRejection(subject, "its primary was started, so a replica is copied from it");
  }
  if (awaitsRestore(subject.index, shard)) {
    return shardRejection(subject, "it is being restored, so a replica is copied from its primary");
  }
  // The nodes of both the replica and the primary need the capability `empty_replicas`. Without it,
  // the primary might accept documents before it knows its replicas.
  const unfit = [nodeId, primaryOf(shard)?.nodeId ?? ""].find(
    (id) => !hasCapabilityNow(draft, id, "empty_replicas"),
  );
  if (unfit === undefined) return undefined;
  return shardRejection(subject, `node [${unfit}] does not support empty replicas`);
}

function decideResume(subject: Subject, copy: ShardCopy): Decided {
  const { shard } = subject;
  if (!isLegal(copy, "resume") || copy.state !== "UNASSIGNED") {
    return shardRejection(subject, `slot ${String(copy.slot)} is ${copy.state}`);
  }
  if (!shard.inSync.includes(copy.allocationId)) {
    const text = `slot ${String(copy.slot)} is not in-sync; assign it so that it recovers`;
    return shardRejection(subject, text);
  }
  const why = targetNodeProblem(subject, { nodeId: copy.nodeId });
  if (why !== undefined) return why;
  const resumed = resumeCopy(shard, copy);
  const awaitsPeers = hasCapabilityNow(subject.draft, copy.nodeId, "peer_recovery");
  const after = awaitsPeers ? resumed : withOutdated(resumed);
  return { shard: after, steps: [stepTo("resumed", copy, ""), ...promotionSteps(shard, after)] };
}

function decideRelocate(
  subject: Subject,
  copy: ShardCopy,
  item: AssignmentOf<"relocate">,
): Decided {
  if (!isLegal(copy, "relocate") || copy.state !== "STARTED") {
    return shardRejection(subject, `slot ${String(item.slot)} is ${copy.state}`);
  }
  const why =
    targetNodeProblem(subject, item) ??
    recoveryProblem(subject, item.nodeId) ??
    recoveryProblem(subject, copy.nodeId);
  if (why !== undefined) return why;
  const { nodeId, allocationId } = item;
  const sinceMs = subject.draft.context.nowMs;
  const after = relocateCopy(subject.shard, copy, { nodeId, allocationId, sinceMs });
  const target = assertDefined(copyOfAllocation(after, allocationId), "a move has a target");
  return { shard: after, steps: [stepTo("relocating", target, copy.nodeId)] };
}

function decideSwap(subject: Subject, copy: ShardCopy): Decided {
  const { shard } = subject;
  const slot = `slot ${String(copy.slot)}`;
  if (copy.role !== "replica" || copy.state !== "STARTED") {
    return shardRejection(subject, `${slot} is not a started replica`);
  }
  if (!shard.inSync.includes(copy.allocationId)) {
    return shardRejection(subject, `${slot} is not in-sync`);
  }
  const primary = activePrimary(shard);
  if (primary?.state !== "STARTED") {
    return shardRejection(subject, "its primary is not started, or is moving");
  }
  return { shard: swapPrimary(shard, copy), steps: [stepTo("swapped", copy, primary.nodeId)] };
}

function decideCancel(subject: Subject, copy: ShardCopy): Decided {
  const { draft, shard } = subject;
  if (!isLegal(copy, "cancel") || copy.state !== "INITIALIZING") {
    const hint =
      copy.state === "RELOCATING" ? `; cancel its target in slot ${String(copy.targetSlot)}` : "";
    const what = `slot ${String(copy.slot)} is ${copy.state}`;
    return shardRejection(subject, `${what}, so there is nothing to cancel${hint}`);
  }
  const source = copyInSlot(shard, copy.relocatesSlot);
  const steps = [stepFrom("cancelled", copy, source?.nodeId)];
  return { shard: cancelCopy(shard, copy, draft.context.nowMs), steps };
}

/** Forces a stale or empty primary: an operator's decision that accepts the loss of documents. */
function decideForced(
  subject: Subject,
  item: AssignmentOf<"stalePrimary" | "emptyPrimary">,
): Decided {
  const { draft, index, shard: before } = subject;
  const { nodeId, allocationId } = item;
  const sinceMs = draft.context.nowMs;
  const isReplacing = item.action === "stalePrimary" && item.replacesActive === true;
  const detail = `an operator chose the copy on node ${nodeId}`;
  const loss = { reason: "allocation_cancelled", nowMs: sinceMs, detail } as const;
  // With `replacesActive`, the active copies are unassigned first, so that the shard can be treated
  // like one that has lost them.
  const shard = isReplacing ? withoutActive(before, loss) : before;
  const prepared = { draft, index, shard };
  const copy = copyInSlot(shard, item.slot);
  if (copy === undefined) return noSlot(index, shard, item.slot);
  const source = item.action === "stalePrimary" ? "stale" : "empty";
  const why =
    (item.acceptDataLoss ? undefined : consentMissing(subject)) ??
    forceProblem(prepared, copy) ??
    (isReplacing ? undefined : mayReturnProblem(prepared)) ??
    targetNodeProblem(subject, item) ??
    (source === "stale" ? staleFilesProblem(prepared, nodeId) : undefined);
  if (why !== undefined) return why;
  assert(copy.state === "UNASSIGNED", "only an unassigned primary is forced");
  const to = { nodeId, allocationId, source, sinceMs } as const;
  const step = stepOnto(source === "stale" ? "stale_primary" : "empty_primary", copy, item);
  if (!shard.everStarted) return { shard: assignCopy(shard, copy, to), steps: [step] };
  const lost = [...activeReplicas(before), ...initializingReplicas(shard)];
  const cancelled = lost.map((other) => stepFrom("cancelled", other));
  return { shard: forcePrimary(withKnownTerm(shard, item), copy, to), steps: [step, ...cancelled] };
}

function withKnownTerm(shard: ShardRecord, { knownTerm = 0 }: ForceDecision): ShardRecord {
  return { ...shard, primaryTerm: Math.max(shard.primaryTerm, knownTerm) };
}

function consentMissing({ index, shard }: Subject): Rejection {
  const text =
    `shard [${index.name}][${String(shard.number)}]: documents that exist only on its lost ` +
    "copies would be lost; wait for their nodes, or repeat with acceptDataLoss";
  return rejection("invalid_argument", text, { index: index.name, shard: shard.number });
}

function forceProblem(subject: Subject, copy: ShardCopy): Rejection | undefined {
  const { shard } = subject;
  const slot = String(copy.slot);
  const active = shard.copies.find(isActive);
  if (active !== undefined) {
    const text = `its copy on node [${active.nodeId}] is active; no forced primary is needed`;
    return shardRejection(subject, text);
  }
  if (copy.role !== "primary") {
    return shardRejection(subject, `slot ${slot} is a replica, not the primary`);
  }
  if (isLegal(copy, "force")) return undefined;
  return shardRejection(subject, `slot ${slot} is ${copy.state}, not unassigned`);
}

/** Rejects a forced primary while a healthy node may still have an in-sync copy to resume. */
function mayReturnProblem(subject: Subject): Rejection | undefined {
  const { draft, shard } = subject;
  const waiting = shard.copies.find(
    (other) =>
      other.state === "UNASSIGNED" &&
      shard.inSync.includes(other.allocationId) &&
      other.reason !== "copy_missing" &&
      draft.node(other.nodeId)?.status === "healthy",
  );
  if (waiting === undefined) return undefined;
  const text =
    `node [${waiting.nodeId}] is healthy and may have its complete copy ` +
    `${waiting.allocationId}; wait for it to resume, or retry if it is reported missing`;
  return shardRejection(subject, text);
}

function staleFilesProblem(subject: Subject, nodeId: string): Rejection | undefined {
  const { draft, shard } = subject;
  if (!shard.everStarted) {
    return shardRejection(subject, "it never held documents, so no node has files of it");
  }
  if (hasCapabilityNow(draft, nodeId, "peer_recovery")) return undefined;
  return shardRejection(subject, `node [${nodeId}] cannot open files under another copy's id`);
}

function targetNodeProblem(
  subject: Subject,
  { nodeId, allocationId }: { readonly nodeId: string; readonly allocationId?: string },
): Rejection | undefined {
  const { draft, index, shard } = subject;
  const holder = findLiveDataNode(draft, nodeId);
  if (isRejection(holder)) return holder;
  if (holder.engineKind !== index.engineKind && (index.stream || isBoundToKind(index))) {
    return shardRejection(subject, otherKindText(holder, index));
  }
  if (lacksFormatOf(holder, index)) return shardRejection(subject, olderFormatText(nodeId));
  const isTaken = shard.copies.some(
    (copy) => copy.state !== "UNASSIGNED" && copy.nodeId === nodeId,
  );
  if (isTaken) return shardRejection(subject, `node [${nodeId}] has a copy of it already`);
  const isUsed =
    allocationId !== undefined &&
    [...shard.copies, ...formerPrimaries(shard), ...shard.superseded].some(
      (copy) => copy.allocationId === allocationId,
    );
  if (!isUsed) return undefined;
  return shardRejection(subject, `allocation id ${allocationId} was used before`);
}

function recoveryProblem(subject: Subject, nodeId: string): Rejection | undefined {
  if (hasCapabilityNow(subject.draft, nodeId, "peer_recovery")) return undefined;
  return shardRejection(subject, `node [${nodeId}] cannot recover from peers`);
}

function noSlot(index: IndexRecord, shard: ShardRecord, slot: number): Rejection {
  const active = shard.copies.filter(isActive).length;
  const text = `no copy in slot ${String(slot)} (${counted(active, "active copy", "active copies")})`;
  return shardNotFound(index, shard.number, text);
}
