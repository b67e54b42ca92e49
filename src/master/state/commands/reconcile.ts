/**
 * The command that corrects an index after a restore of the masters, if a data node has stored a
 * newer record of it. The index takes the newer mapping, because documents were indexed with it.
 * Other changes are only recorded: they can depend on indices and settings that are lost, too.
 */
import { findIndex, type Draft } from "../draft.js";
import { list, natural, object, optional, string, trueCodec } from "../../../common/model/codec.js";
import { sharedMappings } from "../encoding/state-size.js";
import { mappingJsonOf, type StoredIndex, storedVersionOf } from "../encoding/stored-index.js";
import { lostChanges, policyProperty, settingPrefix } from "../indices/index-properties.js";
import { limits } from "../../../common/model/limits.js";
import {
  type IndexProperty,
  type LossRecord,
  propertyFields,
} from "../../../common/model/loss-record.js";
import { type IndexMetadata, type Mappings, mappingsCodec } from "../../../common/model/model.js";
import { done, isRejection, rejected, type CommandResult } from "../outcome.js";
import { firstProblem, indexTargetProblem, naturalProblem, textProblem } from "../validation.js";
import { introducedBy, isEnabled, type Versioned } from "../versions.js";
import type { CommandTable } from "./definition.js";
import { mappingsProblem } from "./mappings.js";
import { formatsGate, formatsProblem } from "../nodes/disk-formats.js";
import { type IndexFormats, indexFormatsCodec } from "../../../common/model/index-formats.js";
import { declaredMappings } from "../mappings/guess-marks.js";
import { pausedLifecycle } from "../../../common/model/index-lifecycle.js";
import { policiesGate } from "../policies/policy-checks.js";
import { indexSettings } from "../../../common/model/settings-table.js";
import { gainsWrites } from "../policies/write-index.js";

export interface IndexReconcile {
  readonly kind: "index.reconcile";
  readonly name: string;
  readonly expectedUuid: string;
  readonly expectedVersion: number;
  /**
   * Version of the record on the node. The index gets the next number, so that this record is
   * replaced, and a still newer record on another node is not.
   */
  readonly storedVersion: number;
  /** Omitted if the mapping is the same. */
  readonly mappings?: Mappings;
  readonly formats?: IndexFormats;
  /**
   * True if the record on the node has a paused policy, for example after an undelete, or if it
   * can be a write index where the state has none.
   */
  readonly wasPaused?: true;
  readonly changes: readonly IndexProperty[];
}

const since = introducedBy("losses", "recording the changes that a restore has lost");

export const reconcileCommands: CommandTable<IndexReconcile> = {
  "index.reconcile": {
    codec: {
      name: string,
      expectedUuid: string,
      expectedVersion: natural,
      storedVersion: natural,
      mappings: optional(mappingsCodec),
      formats: optional(indexFormatsCodec),
      wasPaused: optional(trueCodec),
      changes: list(object(propertyFields)),
    },
    validate: (command) =>
      indexTargetProblem(command) ??
      formatsProblem(command) ??
      naturalProblem("stored version", command.storedVersion) ??
      (command.mappings === undefined ? undefined : mappingsProblem(command.mappings)) ??
      firstProblem(command.changes, ({ key, value }) =>
        textProblem("change", key + value, 2 * limits.lostPropertyLengthMax + 10),
      ),
    apply: reconcile,
    since: (state, command) =>
      since(state) ?? formatsGate(state, command) ?? (command.wasPaused && policiesGate(state)),
  },
};

/**
 * A backup from before `upgrade finish` cannot store format 2, and format 1 would enforce guessed
 * types. The index gets both again after the next `upgrade finish`.
 */
export function storableRecord(state: Versioned, stored: StoredIndex): StoredIndex {
  const { formats, ...index } = stored.index;
  if (formats === undefined || isEnabled(state, "diskFormats")) return stored;
  return { ...stored, index: { ...index, mappings: declaredMappings(index.mappings) } };
}

export function reconcileCommand(index: IndexMetadata, stored: StoredIndex): IndexReconcile {
  const isSameMapping = mappingJsonOf(index) === mappingJsonOf(stored.index);
  const isSaved = stored.index.lifecycle?.paused ?? gainsWrites(index, stored.index);
  return {
    kind: "index.reconcile",
    name: index.name,
    expectedUuid: index.uuid,
    expectedVersion: index.version,
    storedVersion: storedVersionOf(stored),
    ...(!isSameMapping && { mappings: stored.index.mappings }),
    ...(stored.index.formats && { formats: stored.index.formats }),
    ...(index.lifecycle && isSaved && { wasPaused: true }),
    changes: lostChanges(index, stored),
  };
}

export function lossRecordsOf(command: IndexReconcile, atMs: number): LossRecord[] {
  const index = { indexName: command.name, indexUuid: command.expectedUuid, atMs };
  return command.changes.map(({ key, value }) => ({ kind: "change", ...index, key, value }));
}

/** The lost change may have saved the index from its policy, so an operator must decide again. */
export function pauseAfterLoss(
  { lifecycle }: IndexMetadata,
  { changes, wasPaused }: IndexReconcile,
): Pick<IndexMetadata, "lifecycle"> {
  const keys = [policyProperty, settingPrefix + indexSettings.deleteBlock.key];
  const isAffected = wasPaused ?? changes.some(({ key }) => keys.includes(key));
  return lifecycle !== undefined && isAffected ? { lifecycle: pausedLifecycle(lifecycle) } : {};
}

function reconcile(draft: Draft, command: IndexReconcile): CommandResult {
  const index = findIndex(draft, command);
  if (isRejection(index)) return rejected(index);
  if (command.storedVersion <= index.version) return done(index.uuid);
  const mappings = sharedMappings(draft.before, command.mappings ?? index.mappings);
  const { formats } = command;
  draft.setMetadata(
    index.name,
    { mappings, ...(formats && { formats }), ...pauseAfterLoss(index, command) },
    Math.min(command.storedVersion + 1, draft.version),
  );
  draft.addLosses(lossRecordsOf(command, draft.context.nowMs));
  return done(index.uuid);
}
