/** Puts an index into its data stream. The index with the highest generation gets the writes. */
import { assertDefined } from "../../../common/base/assert.js";
import { recordedOptions } from "../commands/aliases.js";
import type { Rollover } from "../commands/rollover.js";
import { type Draft, patchRecord } from "../draft.js";
import { withRolloverRecord } from "../indices/rollover-records.js";
import type { ClusterState, IndexRecord } from "../../../common/model/model.js";
import { backingIndexName } from "../../../common/model/stream.js";
import { engineKindField, type WithEngineKind } from "../nodes/engine-kind.js";
import { rejection, type Rejection } from "../outcome.js";
import { invalid } from "../validation.js";
import { streamEngine } from "./stream-checks.js";
import { findStream } from "./streams.js";
import { sortedRecord } from "../../../common/base/sorted.js";

type Member = Pick<IndexRecord, "name" | "settings" | "aliases" | "aliasOptions" | "stream">;

/**
 * Hides a backing index, and gives it the alias of its stream, not yet as the write index. An index
 * with another name than its mark demands was renamed: it leaves the stream and becomes visible.
 */
export function asMember<Index extends Member>(index: Index): Index {
  const { stream, settings } = index;
  if (stream === undefined) return index;
  const stays = index.name === backingIndexName(stream.name, stream.generation);
  const aliases = new Map(Object.entries(index.aliases));
  const options = new Map(Object.entries(index.aliasOptions ?? {}));
  if (stays) {
    aliases.set(stream.name, "");
    options.set(stream.name, { isWriteIndex: false });
  } else {
    aliases.delete(stream.name);
    options.delete(stream.name);
  }
  const custom = patchRecord(settings.custom, { "index.hidden": stays ? "true" : null });
  return {
    ...index,
    stream: stays ? stream : undefined,
    settings: { ...settings, custom: custom ?? settings.custom },
    aliases: sortedRecord(aliases),
    aliasOptions: recordedOptions(options),
  };
}

/**
 * Returns the record with which a member enters the state. It takes the writes from an older write
 * index. Call this after all checks.
 */
export function joinStream(draft: Draft, index: IndexRecord): IndexRecord {
  const { stream } = index;
  if (stream === undefined) return index;
  const present = findStream(draft.before, stream.name);
  if (present !== undefined && present.generation > stream.generation) {
    return { ...index, ...retired(draft, index, stream.name) };
  }
  if (present !== undefined && present.generation < stream.generation) {
    const older = assertDefined(draft.index(present.writeIndex.name), "the write index exists");
    draft.setMetadata(older.name, retired(draft, older, stream.name));
  }
  const aliasOptions = { ...index.aliasOptions, [stream.name]: { isWriteIndex: true } };
  return { ...index, aliasOptions };
}

/**
 * Each older index has the record of a rollover, because `min_rollover_age` needs its time. The
 * indices of one restore keep their times. A resumed one can have received documents since then.
 */
function retired(
  { context }: Draft,
  index: IndexRecord,
  alias: string,
): Pick<IndexRecord, "aliasOptions" | "rollovers"> {
  const aliasOptions = { ...index.aliasOptions, [alias]: { isWriteIndex: false } };
  const isResumed = index.lifecycle !== undefined && !index.lifecycle.paused;
  if (!isResumed && Object.hasOwn(index.rollovers ?? {}, alias)) return { aliasOptions };
  const rollover = { alias, indexName: index.name, metConditions: {} };
  return { aliasOptions, rollovers: withRolloverRecord(index, rollover, context.nowMs) };
}

/** Checks the first or next index of a stream, and returns the engine kind to which it is bound. */
export function backingEngine(
  state: ClusterState,
  { name, stream, rollover }: Member & { readonly rollover?: Rollover },
): WithEngineKind | Rejection {
  if (stream === undefined) return {};
  const expected = backingIndexName(stream.name, stream.generation);
  if (name !== expected) return invalid(`backing index [${name}]`, `must be named [${expected}]`);
  const present = findStream(state, stream.name);
  const details = { stream: stream.name };
  if (rollover === undefined) {
    if (present === undefined) return streamEngine(state);
    const text = `data_stream [${stream.name}] already exists`;
    return rejection("index_already_exists", text, details);
  }
  if (present?.name === rollover.alias && present.generation < stream.generation) {
    return engineKindField(present.writeIndex);
  }
  const text = `data stream [${stream.name}] has changed during the rollover; repeat the request`;
  return rejection("version_conflict", text, details);
}
