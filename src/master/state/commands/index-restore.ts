/** The command that creates an index whose primaries get their documents from a snapshot. */
import { assertDefined } from "../../../common/base/assert.js";
import { deleteBlock, type Draft } from "../draft.js";
import { natural, optional, record, string } from "../../../common/model/codec.js";
import { indexNamesOfAlias } from "../health.js";
import { limits } from "../../../common/model/limits.js";
import { type IndexFormats, indexFormatsCodec } from "../../../common/model/index-formats.js";
import {
  type AliasOptions,
  type ClusterState,
  copiesCountOf,
  type IndexRecord,
  type ShardRecord,
} from "../../../common/model/model.js";
import { type RestoreOrigin, restoreOriginCodec } from "../../../common/model/restore-origin.js";
import { type RolloverRecord, rolloverRecordCodec } from "../../../common/model/rollover-record.js";
import { formatsProblem } from "../nodes/disk-formats.js";
import {
  type CommandResult,
  done,
  isRejection,
  rejected,
  rejection,
  type Rejection,
} from "../outcome.js";
import { creationBlock, shardLimitProblem } from "../settings/protections.js";
import { findRepository, jobsEndedSince } from "../snapshots/repository-use.js";
import { snapshotsGate, storedValueProblem } from "../snapshots/snapshot-values.js";
import { firstProblem, naturalProblem, wordProblem } from "../validation.js";
import { optionsOf, recordedOptions } from "./aliases.js";
import type { CommandTable } from "./definition.js";
import {
  type NewIndex,
  newIndexFields,
  newIndexProblem,
  newIndexConflict,
  newIndexRecord,
  replacementConflict,
} from "./indices.js";
import { type IndexLifecycle, indexLifecycleCodec } from "../../../common/model/index-lifecycle.js";
import { importedLifecycle } from "../policies/attaching.js";
import { asMember, joinStream } from "../streams/membership.js";
import { marksGate, streamWriterProblem } from "../streams/stream-checks.js";

/**
 * The index gets a new UUID and is open. A closed index with its name becomes a tombstone in the
 * same entry. An alias whose write index is another one keeps that write index.
 */
export interface IndexRestore extends NewIndex {
  readonly kind: "index.restore";
  readonly origin: RestoreOrigin;
  /** Version of the state before the proposer found the snapshot in the repository. */
  readonly checkedVersion: number;
  /** This field and the next ones are from the record in the snapshot. */
  readonly engineKind: string;
  readonly createdAtMs: number;
  readonly formats?: IndexFormats | undefined;
  readonly rollovers?: Readonly<Record<string, RolloverRecord>> | undefined;
  /** The index comes back paused. */
  readonly lifecycle?: IndexLifecycle | undefined;
}

export const indexRestoreCommands: CommandTable<IndexRestore> = {
  "index.restore": {
    block: creationBlock,
    codec: {
      ...newIndexFields,
      origin: restoreOriginCodec,
      checkedVersion: natural,
      engineKind: string,
      createdAtMs: natural,
      formats: optional(indexFormatsCodec),
      rollovers: optional(record(rolloverRecordCodec)),
      lifecycle: optional(indexLifecycleCodec),
    },
    validate: (command, featureVersion) =>
      newIndexProblem(command, featureVersion) ??
      storedValueProblem("origin", restoreOriginCodec, command.origin) ??
      naturalProblem("checked version", command.checkedVersion) ??
      wordProblem("engine kind", command.engineKind, limits.wordLengthMax) ??
      naturalProblem("time of creation", command.createdAtMs) ??
      formatsProblem(command) ??
      firstProblem(Object.values(command.rollovers ?? {}), (rollover) =>
        storedValueProblem("rollover", rolloverRecordCodec, rollover),
      ),
    apply: (draft, command) => restore(draft, asMember(command)),
    since: (state, command) => snapshotsGate(state) ?? marksGate(state, command),
  },
};

function restore(draft: Draft, command: IndexRestore): CommandResult {
  const { before } = draft;
  const writers = otherWriteIndices(before, command);
  const index = withoutTakenWrites(command, writers);
  const replaced = draft.index(index.name);
  const why =
    originConflict(before, command) ??
    (replaced === undefined
      ? newIndexConflict(draft, index)
      : (replacedProblem(before, replaced, index) ?? replacementConflict(draft, index))) ??
    shardLimitProblem(before, copiesCountOf(index.settings));
  if (why !== undefined) return rejected(why);
  if (replaced !== undefined) draft.deleteIndex(replaced);
  const { origin, engineKind, createdAtMs, formats, rollovers } = command;
  const created = newIndexRecord(draft, index);
  const restored = {
    ...created,
    shards: created.shards.map(withRestoreReason),
    createdAtMs,
    engineKind,
    restoredFrom: origin,
    ...(formats && { formats }),
    ...(rollovers && { rollovers }),
    ...importedLifecycle(command.lifecycle),
  };
  draft.createIndex(joinStream(draft, restored));
  markWriteIndices(draft, writers);
  return done(draft.context.uuid);
}

function withRestoreReason(shard: ShardRecord): ShardRecord {
  const copies = shard.copies.map((copy) => ({ ...copy, reason: "index_restored" as const }));
  return { ...shard, copies };
}

function originConflict(
  state: ClusterState,
  { origin, checkedVersion }: IndexRestore,
): Rejection | undefined {
  const { repository, snapshotId, snapshotName: snapshot } = origin;
  const found = findRepository(state, repository, checkedVersion);
  const ended = isRejection(found) ? found : jobsEndedSince(found, checkedVersion);
  if (isRejection(ended)) return ended;
  const isDeleted =
    state.snapshotJobs.get(snapshotId)?.stage === "deleting" ||
    ended.some(({ id, outcome }) => id === snapshotId && outcome === "deleted");
  if (!isDeleted) return undefined;
  const text = `snapshot [${repository}:${snapshot}] was deleted; restore another one`;
  return rejection("snapshot_not_found", text, { repository, snapshot });
}

function replacedProblem(
  state: ClusterState,
  index: IndexRecord,
  next: NewIndex,
): Rejection | undefined {
  if (index.state === "closed") {
    const lostWriter = next.stream ? undefined : streamWriterProblem(index, "deleted");
    return deleteBlock(state, index) ?? lostWriter;
  }
  const text =
    `cannot restore index [${index.name}] because an open index with that name exists; ` +
    "close or delete that index, or restore under another name";
  return rejection("restore_rejected", text, { index: index.name, indexUuid: index.uuid });
}

/** Returns the name of the index that gets the writes, for each alias that another index serves. */
function otherWriteIndices(state: ClusterState, command: IndexRestore): Map<string, string> {
  const writers = new Map<string, string>();
  for (const alias of Object.keys(command.aliases)) {
    if (alias === command.stream?.name) continue;
    const owners = indexNamesOfAlias(state, alias).flatMap((name) => state.indices.get(name) ?? []);
    // An index that the same request has restored a moment ago has never received the writes.
    const isOnlyOwner = ({ restoredFrom, version }: IndexRecord): boolean =>
      owners.length === 1 && (restoredFrom === undefined || version <= command.checkedVersion);
    const writer = owners.find((one) => optionsOf(one, alias).isWriteIndex ?? isOnlyOwner(one));
    if (writer !== undefined && writer.name !== command.name) writers.set(alias, writer.name);
  }
  return writers;
}

function withoutTakenWrites(index: NewIndex, writers: ReadonlyMap<string, string>): NewIndex {
  const entries = Object.entries(index.aliasOptions ?? {}).map(([alias, options]) => {
    const yields = options.isWriteIndex === true && writers.has(alias);
    return [alias, yields ? { ...options, isWriteIndex: false } : options] as const;
  });
  return { ...index, aliasOptions: Object.fromEntries(entries) };
}

/** An alias with several indices accepts writes only if one of them has the mark. */
function markWriteIndices(draft: Draft, writers: ReadonlyMap<string, string>): void {
  for (const name of new Set(writers.values())) {
    const index = assertDefined(draft.index(name), "a write index exists");
    const marked = Object.keys(index.aliases)
      .filter(
        (alias) => writers.get(alias) === name && optionsOf(index, alias).isWriteIndex !== true,
      )
      .map((alias) => [alias, { ...optionsOf(index, alias), isWriteIndex: true }] as const);
    if (marked.length === 0) continue;
    const options = new Map<string, AliasOptions>([
      ...Object.entries(index.aliasOptions ?? {}),
      ...marked,
    ]);
    draft.setMetadata(name, { aliasOptions: recordedOptions(options) });
  }
}
