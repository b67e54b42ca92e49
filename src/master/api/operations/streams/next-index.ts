/** Derives the index that a rollover creates, for a request or for a lifecycle policy. */
import { MasterError } from "../../../../common/base/errors.js";
import { type Steps, withConvertedErrors } from "../../../../common/base/steps.js";
import { resolveNames } from "../../../../common/rest/dated-names.js";
import { RestError } from "../../../../common/rest/errors.js";
import type { IndexCreate } from "../../../state/commands/indices.js";
import { indexNamesOfAlias } from "../../../state/health.js";
import { requireNodeWithoutOldFiles } from "../../../state/indices/allocation-forecast.js";
import {
  nextStreamMark,
  type RequestedIndex,
  templateFor,
} from "../../../state/indices/apply-templates.js";
import { metadataFields } from "../../../state/mappings/requested-mapping.js";
import type { ClusterState, IndexRecord } from "../../../../common/model/model.js";
import type { RolloverRecord } from "../../../../common/model/rollover-record.js";
import { backingIndexName, type StreamMark } from "../../../../common/model/stream.js";
import { type NewIndex, planIndex, providedNameKey } from "../indices.js";

interface RolloverTarget {
  /** An alias or a data stream. */
  readonly alias: string;
  /** Its write index. */
  readonly index: IndexRecord;
  /** The requested name of the next index. It can contain date math. */
  readonly givenName?: string | undefined;
}

export interface NextBackingIndex extends NewIndex {
  readonly stream: StreamMark;
}

const onlyTemplates: RequestedIndex = {
  settings: { fields: {}, named: {} },
  mappings: {},
  aliases: {},
};

/** Returns the first index if the stream does not exist. @throws MasterError */
export function* nextBackingIndex(name: string, state: ClusterState): Steps<NextBackingIndex> {
  const stream = yield* nextStreamMark(name, state);
  requireTimestampField(stream);
  const indexName = backingIndexName(name, stream.generation);
  return { name: indexName, stream, asked: onlyTemplates, copiesMin: 1 };
}

/** No document could have such a field, so the stream would reject all writes. */
function requireTimestampField({ timestampField: field, template }: StreamMark): void {
  if (field === "") {
    const text =
      `index template [${template}] has an invalid [data_stream.timestamp_field]; ` +
      'use the form {"name": "@timestamp"}';
    throw new MasterError("invalid_argument", text, { template });
  }
  const parts = field.split(".");
  if (!metadataFields.has(parts[0] ?? "") && parts.every((part) => part.trim() !== "")) return;
  const text =
    `[${field}] cannot be a timestamp field; ` +
    "name a field of the documents, such as [@timestamp]";
  throw new MasterError("invalid_argument", text);
}

/** @throws MasterError or RestError */
export function* nextIndex(
  state: ClusterState,
  { alias, index, givenName }: RolloverTarget,
  nowMs: number,
): Steps<NewIndex> {
  const { stream } = index;
  if (stream === undefined) {
    const provided = givenName ?? nextName(index, nowMs);
    const name = resolveNames(provided, nowMs);
    const providedName = provided === name ? undefined : provided;
    return { name, providedName, asked: onlyTemplates, copiesMin: 1 };
  }
  if (stream.name !== alias) {
    const text = `alias [${alias}] writes to a backing index; roll over [${stream.name}]`;
    throw new MasterError("invalid_argument", text, { alias });
  }
  if (givenName !== undefined) {
    const text = `data stream [${alias}] names its indices itself; omit the name [${givenName}]`;
    throw new MasterError("invalid_argument", text, { stream: alias });
  }
  return yield* nextBackingIndex(alias, state);
}

/** Returns the command with which a lifecycle policy rolls over. @throws MasterError */
export function* nextIndexCommand(
  state: ClusterState,
  target: RolloverTarget & Pick<RolloverRecord, "metConditions">,
  nowMs: number,
): Steps<IndexCreate> {
  const { alias, index, metConditions } = target;
  const next = yield* withConvertedErrors(nextFreeIndex(state, target, nowMs), (thrown) =>
    thrown instanceof RestError ? new MasterError("invalid_argument", thrown.message) : thrown,
  );
  yield* requireAliasNotInTemplate(alias, next, state);
  const rollover = { alias, indexName: index.name, metConditions };
  const { command } = yield* planIndex({ ...next, rollover }, state);
  requireNodeWithoutOldFiles(state, command);
  return command;
}

/**
 * Skips names that are in use, because a policy would wait for them forever. After masters were
 * restored, the index of an earlier rollover can be dangling, or adopted.
 */
function* nextFreeIndex(
  state: ClusterState,
  target: RolloverTarget,
  nowMs: number,
): Steps<NewIndex> {
  if (target.index.stream !== undefined) return yield* nextIndex(state, target, nowMs);
  const dangling = new Set<string>();
  for (const node of state.nodes.values()) {
    for (const { indexName } of node.dangling) dangling.add(indexName);
    yield;
  }
  const isTaken = (name: string): boolean =>
    dangling.has(name) || state.indices.has(name) || indexNamesOfAlias(state, name).length > 0;
  for (let step = 1n; ; step += 1n) {
    const givenName = nextName(target.index, nowMs, step);
    const next = yield* nextIndex(state, { ...target, givenName }, nowMs);
    if (!isTaken(next.name)) return next;
    yield;
  }
}

/**
 * Returns the name of the old index with `step` added to its number, padded to six digits. If
 * the old name was given with date math, the result keeps the date math, so the new index gets the
 * current date.
 *
 * @throws MasterError if the name does not end with a number.
 */
function nextName({ name, settings }: IndexRecord, nowMs: number, step = 1n): string {
  const provided = settings.custom[providedNameKey] ?? name;
  const [, start, number, end] = /^(.*-)(\d+)(>?)$/.exec(provided) ?? [];
  if (start !== undefined && /-\d+$/.test(resolveNames(provided, nowMs))) {
    return `${start}${String(BigInt(number ?? "0") + step).padStart(6, "0")}${end ?? ""}`;
  }
  const text =
    `index name [${name}] does not match pattern '^.*-\\d+$'; name the new index in the path: ` +
    "POST /{alias}/_rollover/{new_index}";
  throw new MasterError("invalid_argument", text);
}

/** @throws MasterError */
export function* requireAliasNotInTemplate(
  alias: string,
  { name, stream }: NewIndex,
  state: ClusterState,
): Steps<void> {
  if (stream !== undefined) return;
  if (!Object.hasOwn((yield* templateFor(name, state)).aliases, alias)) return;
  const text =
    `Rollover alias [${alias}] can point to multiple indices, because a template adds it to ` +
    `[${name}]; remove it from the template`;
  throw new MasterError("invalid_argument", text, { alias });
}
