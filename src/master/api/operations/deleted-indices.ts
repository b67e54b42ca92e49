/**
 * Handlers of ListDeletedIndices, UndeleteIndex and PurgeIndex. Data nodes keep the files of a
 * deleted index for a while, so that it can be restored. Purging deletes the files now.
 */
import { counted } from "../../../common/base/counted.js";
import { MasterError, throwIfRejected } from "../../../common/base/errors.js";
import { shellWord } from "../../../common/base/text.js";
import type { DeletedIndex__Output as DeletedIndex } from "../../../common/generated/quidditch/master/DeletedIndex.js";
import {
  countLostShards,
  restorableIndex,
  countUnavailableShards,
} from "../../placement/explain/last-copies.js";
import { keepDeletedMs } from "../../state/settings/allocation-settings.js";
import { laterIndexOf } from "../../state/commands/deleted-indices.js";
import { type ClusterState, hasCapability } from "../../../common/model/model.js";
import { groupByStream } from "../../../common/model/stream.js";
import { deletionBlock } from "../../state/settings/protections.js";
import { isEnabled, upgradeNeeded } from "../../state/versions.js";
import type {
  HandlerRequest,
  HandlerResponse,
  ResponseOf,
} from "../../../common/net/protocol/methods.js";
import { awaitState } from "../await-state.js";
import { purgeText } from "../findings/index-findings.js";
import type { CallContext } from "../call-context.js";
import { requireText } from "./convert.js";
import { writeOptions, type WriteDeps } from "./indices.js";
import { cannotRenameError } from "./dangling-indices.js";

const purgeWaitMs = 3_000;

export async function listDeletedIndices(
  _request: HandlerRequest<"ListDeletedIndices">,
  context: CallContext,
  deps: WriteDeps,
): Promise<HandlerResponse<"ListDeletedIndices">> {
  const { state } = await deps.reader.read("linearizable", context);
  return { indices: deletedIndices(state), cluster_version: state.version };
}

export async function undeleteIndex(
  request: HandlerRequest<"UndeleteIndex">,
  context: CallContext,
  deps: WriteDeps,
): Promise<ResponseOf<"UndeleteIndex">> {
  const [index, ...earlier] = await findDeleted(request.index, context, deps);
  const { index_name: name, index_uuid: uuid } = index;
  // If a newer index had the same name and was purged, waits briefly until the data nodes have
  // deleted its files, which they could mistake for those of the restored index.
  const isPurgeDone = (state: ClusterState): true | undefined => {
    const later = laterIndexOf(state, uuid);
    // If `kept` is set, the newer index can still be restored, so there is no purge to wait for.
    return later === undefined || later.kept !== undefined || undefined;
  };
  const deadlineMs = Math.min(deps.clock.monotonicMs() + purgeWaitMs, context.deadlineMs);
  const newName = request.new_name || name;
  if (newName !== name) requireRenamable(deps.controlPlane.local().state, uuid);
  else await awaitState(isPurgeDone, { deadlineMs, signal: context.signal }, deps);
  const { version } = await deps.writer.write(
    {
      kind: "index.undelete",
      uuid,
      withoutAliases: request.without_aliases,
      ...(newName !== name && { name: newName }),
    },
    writeOptions(context),
  );
  const fields = { event: "index-undeleted", index: name, indexUuid: uuid, origin: context.origin };
  deps.log.info(fields, "a deleted index was restored");
  const warning =
    `several deleted indices had the name [${name}], and the newest one was restored; to list ` +
    "the others: `quidditch-admin index deleted`";
  const { unavailable_shards_count: count = 0 } = index;
  const incomplete =
    `${counted(count, "shard has", "shards have")} no copy on a running node, so the index is red; ` +
    `to see the nodes: \`quidditch-admin shard explain ${shellWord(newName)}\``;
  const warnings = [...(earlier.length > 0 ? [warning] : []), ...(count > 0 ? [incomplete] : [])];
  return { index: { ...index, index_name: newName }, cluster_version: version, warnings };
}

/** A node of release 0.6 would keep the former name, and find no mapping for it. */
function requireRenamable({ tombstones, nodes }: ClusterState, uuid: string): void {
  const { holders = {}, indexName = "" } = tombstones.get(uuid) ?? {};
  const old = Object.keys(holders).find((nodeId) => {
    const node = nodes.get(nodeId);
    return node?.engineKind !== undefined && !hasCapability(node, "index_records");
  });
  if (old !== undefined) throw cannotRenameError(indexName, old);
}

export async function purgeIndex(
  request: HandlerRequest<"PurgeIndex">,
  context: CallContext,
  deps: WriteDeps,
): Promise<HandlerResponse<"PurgeIndex">> {
  const [index, ...earlier] = await findDeleted(request.index, context, deps);
  const { index_name: name, index_uuid: uuid } = index;
  if (earlier.length > 0) {
    const text =
      `several deleted indices have the name [${name}]; give the UUID of one from ` +
      "`quidditch-admin index deleted`";
    throw new MasterError("invalid_argument", text, { index: name });
  }
  const why = "an operator requested it";
  const isRecorded = isEnabled(deps.controlPlane.local().state, "absences");
  const details = isRecorded && { reasons: [{ reason: why, isEarly: false }] };
  const command = { kind: "index.purge", uuids: [uuid], ...details } as const;
  const { version } = await deps.writer.write(command, writeOptions(context), requireUnblocked);
  if (deps.controlPlane.local().state.indices.get(name)?.uuid === uuid) {
    const text = `index [${name}] was restored in the meantime; nothing was purged`;
    throw new MasterError("version_conflict", text, { index: name });
  }
  const fields = { event: "index-purged", index: name, indexUuid: uuid, origin: context.origin };
  deps.log.info({ ...fields, why }, "purging a deleted index");
  return { index, cluster_version: version };
}

/** Returns the indices that can be restored, the most recently deleted first. */
export function deletedIndices(state: ClusterState): DeletedIndex[] {
  const { tombstones, settings } = state;
  const keepMs = keepDeletedMs(settings);
  const found = [...tombstones.values()].flatMap((tombstone) => {
    const restorable = restorableIndex(tombstone);
    return restorable === undefined ? [] : [{ restorable, deletedAtMs: tombstone.deletedAtMs }];
  });
  found.sort(
    (a, b) => b.deletedAtMs - a.deletedAtMs || b.restorable.version - a.restorable.version,
  );
  return found.map(({ restorable, deletedAtMs }) => ({
    index_name: restorable.name,
    index_uuid: restorable.uuid,
    shards_count: restorable.shards.length,
    created_at_ms: restorable.createdAtMs,
    deleted_at_ms: deletedAtMs,
    kept_until_ms: deletedAtMs + keepMs,
    unavailable_shards_count: countUnavailableShards(state, restorable),
    ...(isEnabled(state, "absences") && { lost_shards_count: countLostShards(state, restorable) }),
    ...(restorable.restoredFrom && {
      unrestored_shards_count: restorable.shards.filter(({ everStarted }) => !everStarted).length,
    }),
  }));
}

function notFoundReason(
  { indices, purges }: ClusterState,
  deleted: readonly DeletedIndex[],
  index: string,
): string {
  const deletedNames = deleted.map((one) => one.index_name);
  const [backing] = groupByStream(deletedNames).get(index) ?? [];
  if (backing !== undefined && !indices.has(index))
    return `for a data stream, name its indices, such as ${backing}`;
  const purge = purges.findLast((one) => one.indexName === index || one.indexUuid === index);
  const purged = purge && `it was ${purgeText(purge)}`;
  if (!indices.has(index)) {
    return purged ?? "the name is wrong, or it was purged, or no data node ever had it";
  }
  const earlier = purge === undefined ? "" : `, and an earlier one was ${purgeText(purge)}`;
  return `an index with this name exists and is not deleted${earlier}`;
}

async function findDeleted(
  given: string,
  context: CallContext,
  deps: WriteDeps,
): Promise<[DeletedIndex, ...DeletedIndex[]]> {
  const index = requireText(given, "index");
  const { state } = await deps.reader.read("linearizable", context);
  throwIfRejected(upgradeNeeded(state, "undelete", "keeping deleted indices"));
  const deleted = deletedIndices(state);
  const [first, ...others] = deleted.filter(
    (one) => one.index_name === index || one.index_uuid === index,
  );
  if (first !== undefined) return [first, ...others];
  const text =
    `deleted index not found: ${index}; ${notFoundReason(state, deleted, index)}; to list the deleted indices: ` +
    "`quidditch-admin index deleted`";
  throw new MasterError("index_not_found", text, { index });
}

/** The command itself has no block, because the leader uses it, too. */
function requireUnblocked(state: ClusterState): void {
  throwIfRejected(deletionBlock(state));
}
