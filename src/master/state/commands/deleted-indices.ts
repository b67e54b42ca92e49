/**
 * Commands that delete, restore and purge an index. If data nodes have files of a deleted index, a
 * tombstone lists these nodes (`holders`) and, if restoring is enabled, has the index record
 * (`kept`). A purge removes `kept`, so that the files are deleted and the index can no longer be
 * restored. A deleted index accepts no writes, so its in-sync sets stay correct. `missing` lists
 * the copies that their nodes have lost since.
 */
import { assertDefined } from "../../../common/base/assert.js";
import { sortedNumbers } from "../../../common/base/sorted.js";
import { shellWord } from "../../../common/base/text.js";
import { isLeaving, isRemoved, isRunning } from "../nodes/absence.js";
import { boolean, list, natural, object, optional, string } from "../../../common/model/codec.js";
import {
  deleteBlock,
  findIndex,
  inEpoch,
  preconditionFields,
  type Draft,
  type IndexTarget,
} from "../draft.js";
import { limits } from "../../../common/model/limits.js";
import { absentCopyDetails } from "../nodes/shards-by-node.js";
import {
  isActive,
  missingOn,
  type ClusterState,
  type IndexRecord,
  type ShardCopy,
  type ShardRecord,
  type Tombstone,
} from "../../../common/model/model.js";
import {
  done,
  isRejection,
  rejected,
  rejection,
  type CommandResult,
  type Rejection,
} from "../outcome.js";
import { changeBlock, deletionBlock } from "../settings/protections.js";
import type { PurgeRecord } from "../../../common/model/purge-record.js";
import {
  copyInSlot,
  loseCopy,
  lossSteps,
  stepFrom,
  type History,
  type Step,
} from "../indices/shard-copies.js";
import {
  batchProblem,
  indexNameProblem,
  indexTargetProblem,
  indexUuidProblem,
  naturalProblem,
  nodeIdProblem,
} from "../validation.js";
import { introducedBy, isEnabled, upgradeNeeded } from "../versions.js";
import { newAliasesProblem } from "./aliases.js";
import type { CommandTable } from "./definition.js";
import { newIndexConflict } from "./indices.js";
import { lacksFormatOf } from "../nodes/disk-formats.js";
import { pausedLifecycle } from "../../../common/model/index-lifecycle.js";
import { asMember, joinStream } from "../streams/membership.js";
import { streamWriterProblem } from "../streams/stream-checks.js";

export interface IndexDelete extends IndexTarget {
  readonly kind: "index.delete";
}

export interface IndexUndelete {
  readonly kind: "index.undelete";
  readonly uuid: string;
  readonly withoutAliases: boolean;
  /** New name of the index. */
  readonly name?: string;
}

/** Ignores indices that are already purged or restored. */
export interface IndexPurge {
  readonly kind: "index.purge";
  readonly uuids: readonly string[];
  /** In the order of `uuids`. An index without a reason gets no record. */
  readonly reasons?: readonly PurgeReason[];
}

export type PurgeReason = Pick<PurgeRecord, "reason" | "isEarly">;

/** Sets the shards of a deleted index that a node lacks. An empty list says that it has all. */
export interface ShardMissing {
  readonly kind: "shard.missing";
  readonly epoch: number;
  readonly nodeId: string;
  readonly indexUuid: string;
  /** The command has no effect on a later deletion of the same index. */
  readonly deletedAtMs: number;
  readonly shards: readonly number[];
}

export const deletedIndexCommands: CommandTable<
  IndexDelete | IndexUndelete | IndexPurge | ShardMissing
> = {
  "index.delete": {
    block: deletionBlock,
    codec: { name: string, ...preconditionFields },
    validate: indexTargetProblem,
    apply: (draft, command) => {
      const index = findIndex(draft, command);
      if (isRejection(index)) return rejected(index);
      const why = deleteBlock(draft.before, index) ?? streamWriterProblem(index, "deleted");
      if (why !== undefined) return rejected(why);
      draft.deleteIndex(index);
      return done(index.uuid);
    },
  },
  "index.undelete": {
    block: changeBlock,
    codec: { uuid: string, withoutAliases: boolean, name: optional(string) },
    validate: ({ uuid, name }) =>
      indexUuidProblem(uuid) ?? (name === undefined ? undefined : indexNameProblem("index", name)),
    apply: undelete,
    since: (state, { name }) =>
      name === undefined
        ? upgradeNeeded(state, "undelete", "restoring a deleted index")
        : upgradeNeeded(state, "renaming", "restoring an index under another name"),
  },
  "index.purge": {
    codec: {
      uuids: list(string),
      reasons: optional(list(object<PurgeReason>({ reason: string, isEarly: boolean }))),
    },
    validate: ({ uuids }) => batchProblem(uuids, indexUuidProblem),
    apply: purge,
    since: (state, { reasons }) =>
      upgradeNeeded(state, reasons ? "absences" : "undelete", "purging a deleted index"),
  },
  "shard.missing": {
    codec: {
      epoch: natural,
      nodeId: string,
      indexUuid: string,
      deletedAtMs: natural,
      shards: list(natural),
    },
    validate: ({ epoch, nodeId, indexUuid, deletedAtMs, shards }) =>
      naturalProblem("epoch", epoch) ??
      nodeIdProblem(nodeId) ??
      indexUuidProblem(indexUuid) ??
      naturalProblem("time of deletion", deletedAtMs) ??
      batchProblem(shards, (shard) => naturalProblem("shard", shard)),
    apply: inEpoch(noteMissing),
    since: introducedBy("absences", "tracking the copies of a deleted index"),
  },
};

const missingCopy = { reason: "copy_missing", detail: absentCopyDetails.active } as const;
const leftNode = { reason: "node_left", detail: "" } as const;

function purge(draft: Draft, { uuids, reasons }: IndexPurge): CommandResult {
  const records: PurgeRecord[] = [];
  for (const [at, uuid] of uuids.entries()) {
    const tombstone = draft.tombstones.get(uuid);
    if (tombstone?.kept === undefined) continue;
    const { indexUuid, indexName, deletedAtMs, holders } = tombstone;
    draft.setTombstone(indexUuid, { indexUuid, indexName, deletedAtMs, holders });
    for (const nodeId of Object.keys(holders)) {
      if (isRemoved(draft.before, nodeId)) draft.dropHolder(indexUuid, nodeId);
    }
    const why = reasons?.[at];
    if (why === undefined) continue;
    const reason = why.reason.slice(0, limits.moveReasonLengthMax);
    records.push({ indexName, indexUuid, atMs: draft.context.nowMs, reason, isEarly: why.isEarly });
  }
  if (records.length > 0) draft.addPurges(records);
  return done();
}

function noteMissing(draft: Draft, command: ShardMissing): CommandResult {
  const { nodeId, indexUuid, deletedAtMs, shards } = command;
  const tombstone = draft.tombstones.get(indexUuid);
  if (tombstone?.kept === undefined || tombstone.deletedAtMs !== deletedAtMs) return done();
  const sorted = sortedNumbers(new Set(shards));
  if (sorted.join() === missingOn(tombstone, nodeId).join()) return done();
  const { missing = {}, ...rest } = tombstone;
  const entries = Object.entries(missing).filter(([otherId]) => otherId !== nodeId);
  if (sorted.length > 0) entries.push([nodeId, sorted]);
  const marked = entries.length === 0 ? rest : { ...rest, missing: Object.fromEntries(entries) };
  draft.setTombstone(indexUuid, marked);
  return done();
}

function undelete(draft: Draft, { uuid, withoutAliases, name }: IndexUndelete): CommandResult {
  const tombstone = draft.tombstones.get(uuid);
  const restorable = tombstone?.kept;
  if (tombstone === undefined || restorable === undefined) {
    const text = `deleted index not found: ${uuid}; it was purged or restored`;
    return rejected(rejection("index_not_found", text, { indexUuid: uuid }));
  }
  const named = name === undefined ? restorable : { ...restorable, name };
  const index = asMember(
    withoutAliases ? { ...named, aliases: {}, aliasOptions: undefined } : named,
  );
  const why = restoreConflict(draft, index, named.name !== restorable.name);
  if (why !== undefined) return rejected(why);
  const histories = new Map<number, History>();
  const cause = {
    reason: "the index was restored after its deletion",
    plan: "",
    origin: "operator",
  };
  const shards = index.shards.map((before) => {
    const { shard, steps } = withLostCopiesUnassigned(draft, before, tombstone);
    if (steps.length > 0) histories.set(shard.number, { steps, cause });
    return shard;
  });
  draft.setTombstone(uuid, undefined);
  const paused = index.lifecycle && { lifecycle: pausedLifecycle(index.lifecycle) };
  draft.createIndex(joinStream(draft, { ...index, ...paused, shards }), histories);
  return done(uuid);
}

function restoreConflict(
  draft: Draft,
  index: IndexRecord,
  isRenamed: boolean,
): Rejection | undefined {
  const { name, aliasOptions = {} } = index;
  const problem = isRenamed ? renamingProblem(index, draft.before.featureVersion) : undefined;
  if (problem !== undefined) return problem;
  const why = newIndexConflict(draft, { ...index, aliases: {}, aliasOptions: {} });
  if (why?.code === "index_already_exists") {
    const advice =
      index.engineKind === undefined
        ? "to restore the earlier index, first delete and purge this one"
        : "to keep both, restore the earlier index under another name with --as NAME";
    return { ...why, message: `${why.message}; ${advice}` };
  }
  if (why !== undefined) return why;
  const later = isRenamed ? undefined : laterIndexOf(draft.before, index.uuid);
  if (later !== undefined) {
    const remedy = later.kept
      ? `to delete them permanently: \`quidditch-admin index purge -- ${shellWord(later.indexUuid)}\``
      : "try again after the nodes have deleted these files";
    const text = `data nodes still have the files of a later index [${name}]; ${remedy}`;
    return rejection("wrong_state", text, { index: name, indexUuid: later.indexUuid });
  }
  const aliasConflict = newIndexConflict(draft, { ...index, aliasOptions });
  const advice = "or restore the index without its aliases";
  return aliasConflict && { ...aliasConflict, message: `${aliasConflict.message}, ${advice}` };
}

function renamingProblem(index: IndexRecord, featureVersion: number): Rejection | undefined {
  const { name, engineKind, aliasOptions = {} } = index;
  if (engineKind !== undefined)
    return newAliasesProblem({ ...index, aliasOptions }, featureVersion);
  const text = "the index is on data nodes that find shards by name, so it cannot get another name";
  return rejection("wrong_state", text, { index: name });
}

/**
 * Returns the tombstone of a later index with the same name, if that index prevents restoring the
 * deleted index `uuid`. It does so while it is still restorable, or while a running node has files
 * of both indices. Such a node could use the wrong files for a request that names the index without
 * its UUID.
 */
export function laterIndexOf(state: ClusterState, uuid: string): Tombstone | undefined {
  const { tombstones } = state;
  const own = tombstones.get(uuid);
  if (own === undefined) return undefined;
  const isSharedLiveNode = (nodeId: string): boolean =>
    Object.hasOwn(own.holders, nodeId) && isRunning(state, nodeId);
  return [...tombstones.values()].find((other) => {
    if (other === own || other.indexName !== own.indexName) return false;
    if (other.deletedAtMs < own.deletedAtMs) return false;
    return other.kept !== undefined || Object.keys(other.holders).some(isSharedLiveNode);
  });
}

/**
 * For a restored shard, cancels recoveries, and unassigns the copies on nodes that were lost after
 * the deletion, that lack them, or that have another engine now. If all copies are lost, the one
 * that is unassigned last stays in-sync.
 */
function withLostCopiesUnassigned(
  draft: Draft,
  before: ShardRecord,
  tombstone: Tombstone,
): { readonly shard: ShardRecord; readonly steps: readonly Step[] } {
  const { nowMs } = draft.context;
  const steps: Step[] = [];
  let shard = before;
  for (const copy of before.copies) {
    if (copy.state !== "INITIALIZING") continue;
    shard = loseCopy(shard, copy, { reason: "allocation_cancelled", nowMs, detail: "" });
    steps.push(stepFrom("cancelled", copy));
  }
  const hasOtherKind = (nodeId: string): boolean => {
    const node = draft.node(nodeId);
    if (node === undefined) return false;
    return (
      node.engineKind !== tombstone.kept?.engineKind || lacksFormatOf(node, tombstone.kept ?? {})
    );
  };
  const isMissing = ({ nodeId }: ShardCopy): boolean =>
    missingOn(tombstone, nodeId).includes(before.number) || hasOtherKind(nodeId);
  const lost = shard.copies
    .filter((copy) => isActive(copy) && (!isRunning(draft.before, copy.nodeId) || isMissing(copy)))
    .sort(lossOrder(draft.before, isMissing));
  for (const { slot } of lost) {
    // The copy is read again, because an earlier iteration may have promoted it.
    const copy = assertDefined(copyInSlot(shard, slot), "a lost copy keeps its slot");
    const after = loseCopy(shard, copy, { ...(isMissing(copy) ? missingCopy : leftNode), nowMs });
    steps.push(...lossSteps("lost", copy, shard, after));
    shard = after;
  }
  return { shard, steps };
}

/**
 * Sorts copies by the chance that they return, the lowest first: removed nodes, nodes that lack the
 * copy, drained or replaced nodes, and then the others by the time at which they left. Before the
 * feature `undeleteOrder`, the last two groups are unregistered nodes and registered nodes. Among
 * equals, the primary comes last.
 */
function lossOrder(
  state: ClusterState,
  isMissing: (copy: ShardCopy) => boolean,
): (a: ShardCopy, b: ShardCopy) => number {
  const { nodes, absences } = state;
  const isByTime = isEnabled(state, "undeleteOrder");
  const groupOf = (copy: ShardCopy): number => {
    const { nodeId } = copy;
    if (isRemoved(state, nodeId)) return 0;
    if (isMissing(copy)) return 1;
    if (!isByTime) return nodes.has(nodeId) ? 3 : 2;
    return isLeaving(state, nodeId) ? 2 : 3;
  };
  const timeOf = ({ nodeId }: ShardCopy): number =>
    isByTime ? (absences.get(nodeId)?.sinceMs ?? 0) : 0;
  const roleOf = ({ role }: ShardCopy): number => Number(role === "primary");
  return (a, b) => groupOf(a) - groupOf(b) || timeOf(a) - timeOf(b) || roleOf(a) - roleOf(b);
}
