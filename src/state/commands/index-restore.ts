/** The command that creates an index whose primaries get their documents from a snapshot. */
import { deleteBlock, type Draft } from "../draft.js";
import { natural, optional, record, string } from "../encoding/codec.js";
import { indexNamesOfAlias } from "../health.js";
import { limits } from "../limits.js";
import { type IndexFormats, indexFormatsCodec } from "../model/index-formats.js";
import { type ClusterState, copiesCountOf, type IndexRecord } from "../model/model.js";
import { type RestoreOrigin, restoreOriginCodec } from "../model/restore-origin.js";
import { type RolloverRecord, rolloverRecordCodec } from "../model/rollover-record.js";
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
import { optionsOf } from "./aliases.js";
import type { CommandTable } from "./definition.js";
import {
  type NewIndex,
  newIndexFields,
  newIndexProblem,
  newIndexConflict,
  newIndexRecord,
  replacementConflict,
} from "./indices.js";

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
    apply: restore,
    since: snapshotsGate,
  },
};

function restore(draft: Draft, command: IndexRestore): CommandResult {
  const { before } = draft;
  const index = withoutTakenWrites(before, command);
  const replaced = draft.index(index.name);
  const why =
    originConflict(before, command) ??
    (replaced === undefined
      ? newIndexConflict(draft, index)
      : (replacedProblem(before, replaced) ?? replacementConflict(draft, index))) ??
    shardLimitProblem(before, copiesCountOf(index.settings));
  if (why !== undefined) return rejected(why);
  if (replaced !== undefined) draft.deleteIndex(replaced);
  const { origin, engineKind, createdAtMs, formats, rollovers } = command;
  draft.createIndex({
    ...newIndexRecord(draft, index),
    createdAtMs,
    engineKind,
    restoredFrom: origin,
    ...(formats && { formats }),
    ...(rollovers && { rollovers }),
  });
  return done(draft.context.uuid);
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

function replacedProblem(state: ClusterState, index: IndexRecord): Rejection | undefined {
  if (index.state === "closed") return deleteBlock(state, index);
  const text =
    `cannot restore index [${index.name}] because an open index with that name exists; ` +
    "close or delete that index, or restore under another name";
  return rejection("restore_rejected", text, { index: index.name, indexUuid: index.uuid });
}

/** Clears `isWriteIndex` for each alias whose writes go to another index. */
function withoutTakenWrites(state: ClusterState, index: NewIndex): NewIndex {
  const isTaken = (alias: string): boolean =>
    [...indexNamesOfAlias(state, alias)]
      .flatMap((name) => state.indices.get(name) ?? [])
      .some((other) => other.name !== index.name && optionsOf(other, alias).isWriteIndex === true);
  const entries = Object.entries(index.aliasOptions ?? {}).map(([alias, options]) => {
    const yields = options.isWriteIndex === true && isTaken(alias);
    return [alias, yields ? { ...options, isWriteIndex: false } : options] as const;
  });
  return { ...index, aliasOptions: Object.fromEntries(entries) };
}
