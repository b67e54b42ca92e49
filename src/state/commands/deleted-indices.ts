/**
 * Commands that delete, restore and purge an index. If data nodes have files of a deleted index, a
 * tombstone lists these nodes (`holders`) and, if restoring is enabled, has the index record
 * (`kept`). A purge removes `kept`, so that the files are deleted and the index can no longer be
 * restored. The shard copies do not change while the index is deleted, so its in-sync sets are
 * still correct at a restore.
 */
import { assertDefined } from "../../base/assert.js";
import { boolean, list, natural, optional, string } from "../codec.js";
import { deleteBlock, findIndex, type Draft, type IndexTarget } from "../draft.js";
import {
  isActive,
  type ClusterState,
  type IndexRecord,
  type ShardCopy,
  type ShardRecord,
  type Tombstone,
} from "../model.js";
import { done, rejected, rejection, type CommandResult, type Rejection } from "../outcome.js";
import {
  copyInSlot,
  loseCopy,
  lossSteps,
  stepFrom,
  type History,
  type Step,
} from "../shard-copies.js";
import { batchProblem, indexTargetProblem, indexUuidProblem } from "../validation.js";
import { introducedBy } from "../versions.js";
import type { CommandTable } from "./definition.js";
import { newIndexConflict } from "./indices.js";

export interface IndexDelete extends IndexTarget {
  readonly kind: "index.delete";
}

export interface IndexUndelete {
  readonly kind: "index.undelete";
  readonly uuid: string;
  readonly withoutAliases: boolean;
}

/** Ignores indices that are already purged or restored. */
export interface IndexPurge {
  readonly kind: "index.purge";
  readonly uuids: readonly string[];
}

export const deletedIndexCommands: CommandTable<IndexDelete | IndexUndelete | IndexPurge> = {
  "index.delete": {
    codec: { name: string, expectedVersion: optional(natural), expectedUuid: optional(string) },
    validate: indexTargetProblem,
    apply: (draft, command) => {
      const found = findIndex(draft, command);
      if (!found.found) return rejected(found.why);
      const why = deleteBlock(draft.before, found.index);
      if (why !== undefined) return rejected(why);
      draft.deleteIndex(found.index);
      return done(found.index.uuid);
    },
  },
  "index.undelete": {
    codec: { uuid: string, withoutAliases: boolean },
    validate: ({ uuid }) => indexUuidProblem(uuid),
    apply: undelete,
    since: introducedBy("undelete", "restoring a deleted index"),
  },
  "index.purge": {
    codec: { uuids: list(string) },
    validate: ({ uuids }) => batchProblem(uuids, indexUuidProblem),
    apply: purge,
    since: introducedBy("undelete", "purging a deleted index"),
  },
};

function purge(draft: Draft, { uuids }: IndexPurge): CommandResult {
  for (const uuid of uuids) {
    const tombstone = draft.tombstones.get(uuid);
    if (tombstone?.kept === undefined) continue;
    const { indexUuid, indexName, deletedAtMs, holders } = tombstone;
    draft.setTombstone(indexUuid, { indexUuid, indexName, deletedAtMs, holders });
  }
  return done();
}

function undelete(draft: Draft, { uuid, withoutAliases }: IndexUndelete): CommandResult {
  const kept = draft.tombstones.get(uuid)?.kept;
  if (kept === undefined) {
    const text = `deleted index not found: ${uuid}; it was purged or restored`;
    return rejected(rejection("index_not_found", text, { indexUuid: uuid }));
  }
  const index = withoutAliases ? { ...kept, aliases: {}, aliasOptions: undefined } : kept;
  const why = restoreConflict(draft, index);
  if (why !== undefined) return rejected(why);
  const histories = new Map<number, History>();
  const cause = {
    reason: "the index was restored after its deletion",
    plan: "",
    origin: "operator",
  };
  const shards = index.shards.map((before) => {
    const { shard, steps } = withLostCopiesUnassigned(draft, before);
    if (steps.length > 0) histories.set(shard.number, { steps, cause });
    return shard;
  });
  draft.setTombstone(uuid, undefined);
  draft.createIndex({ ...index, shards }, histories);
  return done(uuid);
}

function restoreConflict(draft: Draft, index: IndexRecord): Rejection | undefined {
  const { name, settings, mappings, aliases, aliasOptions = {} } = index;
  const why = newIndexConflict(draft, { name, settings, mappings, aliases: {} });
  if (why?.code === "index_already_exists") {
    const advice = "to restore the earlier index, first delete and purge this one";
    return { ...why, message: `${why.message}; ${advice}` };
  }
  if (why !== undefined) return why;
  const later = laterIndexOf(draft.before, index.uuid);
  if (later !== undefined) {
    const remedy = later.kept
      ? `to delete them permanently: \`quidditch-admin index purge -- ${later.indexUuid}\``
      : "try again after the nodes have deleted these files";
    const text = `data nodes still have the files of a later index [${name}]; ${remedy}`;
    return rejection("wrong_state", text, { index: name, indexUuid: later.indexUuid });
  }
  const aliasConflict = newIndexConflict(draft, {
    name,
    settings,
    mappings,
    aliases,
    aliasOptions,
  });
  const advice = "or restore the index without its aliases";
  return aliasConflict && { ...aliasConflict, message: `${aliasConflict.message}, ${advice}` };
}

/**
 * Returns the tombstone of a later index with the same name, if that index prevents restoring the
 * deleted index `uuid`. It does so while it is still restorable, or while a running node has files
 * of both indices. Such a node could use the wrong files for a request that names the index without
 * its UUID.
 */
export function laterIndexOf(
  { tombstones, nodes }: ClusterState,
  uuid: string,
): Tombstone | undefined {
  const own = tombstones.get(uuid);
  if (own === undefined) return undefined;
  const isSharedLiveNode = (nodeId: string): boolean =>
    Object.hasOwn(own.holders, nodeId) && (nodes.get(nodeId)?.status ?? "offline") !== "offline";
  return [...tombstones.values()].find((other) => {
    if (other === own || other.indexName !== own.indexName) return false;
    if (other.deletedAtMs < own.deletedAtMs) return false;
    return other.kept !== undefined || Object.keys(other.holders).some(isSharedLiveNode);
  });
}

/**
 * For a restored shard, cancels recoveries, and unassigns the copies on nodes that were lost after
 * the deletion. If all copies are lost, the one that is unassigned last stays in-sync. So copies on
 * registered nodes are unassigned after the others, and within each group the primary comes last.
 */
function withLostCopiesUnassigned(
  draft: Draft,
  before: ShardRecord,
): { readonly shard: ShardRecord; readonly steps: readonly Step[] } {
  const { nowMs } = draft.context;
  const steps: Step[] = [];
  let shard = before;
  for (const copy of before.copies) {
    if (copy.state !== "INITIALIZING") continue;
    shard = loseCopy(shard, copy, { reason: "allocation_cancelled", nowMs, detail: "" });
    steps.push(stepFrom("cancelled", copy));
  }
  const lost = shard.copies.filter(
    (copy) => isActive(copy) && (draft.node(copy.nodeId)?.status ?? "offline") === "offline",
  );
  const rankOf = ({ nodeId, role }: ShardCopy): number =>
    (draft.node(nodeId) === undefined ? 0 : 2) + Number(role === "primary");
  lost.sort((a, b) => rankOf(a) - rankOf(b));
  for (const { slot } of lost) {
    // The copy is read again, because an earlier iteration may have promoted it.
    const copy = assertDefined(copyInSlot(shard, slot), "a lost copy keeps its slot");
    const after = loseCopy(shard, copy, { reason: "node_left", nowMs, detail: "" });
    steps.push(...lossSteps("lost", copy, shard, after));
    shard = after;
  }
  return { shard, steps };
}
