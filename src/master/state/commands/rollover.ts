/**
 * Rollover: the part of the command `index.create` that makes the new index the write index of an
 * alias.
 */
import { assertDefined } from "../../../common/base/assert.js";
import { object, optional, record, string, type Codec } from "../../../common/model/codec.js";
import type { Draft } from "../draft.js";
import { indexNamesOfAlias } from "../health.js";
import { withRolloverRecord } from "../indices/rollover-records.js";
import { limits } from "../../../common/model/limits.js";
import type { AliasOptions, ClusterState, IndexRecord } from "../../../common/model/model.js";
import { rejection, type Rejection } from "../outcome.js";
import type { RolloverRecord } from "../../../common/model/rollover-record.js";
import { recordProblem, wordProblem } from "../validation.js";
import { optionsOf, recordedOptions, type NamedAliases } from "./aliases.js";
import { sortedRecord } from "../../../common/base/sorted.js";

export interface Rollover {
  readonly alias: string;
  /** Write index of the alias before the rollover. */
  readonly indexName: string;
  /** If present, the old write index gets a record of the rollover with these conditions. */
  readonly metConditions?: RolloverRecord["metConditions"];
}
export const rolloverCodec: Codec<Rollover> = object<Rollover>({
  alias: string,
  indexName: string,
  metConditions: optional(record(string)),
});

export function rolloverProblem(rollover: Rollover): Rejection | undefined {
  const { alias, indexName, metConditions = {} } = rollover;
  const max = limits.reportedNameLengthMax;
  const conditionsMax = {
    count: limits.rolloverRecordsCountMax,
    valueLength: limits.wordLengthMax,
  };
  return (
    wordProblem("alias name", alias, max) ??
    wordProblem("index name", indexName, max) ??
    recordProblem("conditions", metConditions, conditionsMax)
  );
}

/** Changes the previous write index. Streams and policies always need the record. */
export function recordRollover(draft: Draft, previous: NamedAliases, rollover: Rollover): void {
  const { name, aliases, aliasOptions } = previous;
  const old = assertDefined(draft.index(name), "the old write index exists");
  const needsRecord = old.stream !== undefined || old.lifecycle !== undefined;
  const recorded = needsRecord ? { metConditions: {}, ...rollover } : rollover;
  const rollovers = withRolloverRecord(old, recorded, draft.context.nowMs);
  draft.setMetadata(name, { aliases, aliasOptions, ...(rollovers && { rollovers }) });
}

/**
 * Returns the index that receives the documents for an alias: the index with `isWriteIndex: true`,
 * or the alias's only index if that flag is unset.
 */
export function writeIndexOf(state: ClusterState, alias: string): IndexRecord | undefined {
  const names = indexNamesOfAlias(state, alias);
  const writeFlagOf = (name: string): boolean | undefined =>
    optionsOf(state.indices.get(name) ?? {}, alias).isWriteIndex;
  const [only = ""] = names;
  const isOnlyOne = names.length === 1 && writeFlagOf(only) !== false;
  const writer = isOnlyOne ? only : names.find((name) => writeFlagOf(name) === true);
  return writer === undefined ? undefined : state.indices.get(writer);
}

interface WithAliases extends Pick<IndexRecord, "aliases"> {
  readonly aliasOptions?: Readonly<Record<string, AliasOptions>>;
}

/** Adds the aliases of `previous` that `next` lacks. A marked write index keeps its writes. */
export function copiedAliases(previous: IndexRecord, next: WithAliases): WithAliases {
  const copied = Object.entries(previous.aliasOptions ?? {})
    .filter(([alias]) => !Object.hasOwn(next.aliases, alias))
    .map(
      ([alias, one]) => [alias, one.isWriteIndex ? { ...one, isWriteIndex: false } : one] as const,
    );
  return {
    aliases: { ...previous.aliases, ...next.aliases },
    aliasOptions: { ...Object.fromEntries(copied), ...next.aliasOptions },
  };
}

interface AliasesAfter {
  readonly next: WithAliases;
  readonly previous: NamedAliases;
}

/**
 * Returns the aliases that the new index (`next`) and the previous write index have after the
 * rollover. The new index gets the alias with its filter and options. If the previous index had
 * `isWriteIndex: true`, it keeps the alias for searches, and otherwise it loses the alias.
 */
export function rolledOver(
  state: ClusterState,
  next: WithAliases,
  { alias, indexName }: Rollover,
): AliasesAfter | Rejection {
  const writer = writeIndexOf(state, alias);
  if (writer?.name !== indexName) {
    const text =
      `alias [${alias}] does not write to index [${indexName}] any more; repeat the request, ` +
      "which then uses the current write index";
    return rejection("version_conflict", text, { alias, index: indexName });
  }
  const { aliases, aliasOptions = {} } = writer;
  const options = optionsOf(writer, alias);
  const keepsAlias = options.isWriteIndex === true;
  const readOnly = { ...aliasOptions, [alias]: { ...options, isWriteIndex: false } };
  const others = Object.entries(aliases).filter(([name]) => name !== alias);
  const otherOptions = Object.entries(aliasOptions).filter(([name]) => name !== alias);
  return {
    next: {
      aliases: sortedRecord(Object.entries({ ...next.aliases, [alias]: aliases[alias] ?? "" })),
      aliasOptions: { ...next.aliasOptions, [alias]: options },
    },
    previous: {
      name: indexName,
      aliases: keepsAlias ? aliases : Object.fromEntries(others),
      aliasOptions: recordedOptions(keepsAlias ? Object.entries(readOnly) : otherOptions),
    },
  };
}
