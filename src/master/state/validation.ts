/**
 * Checks of single values in commands. Each check returns undefined for a valid value, and
 * otherwise a rejection with the `label` of the value, the problem and the solution. Data nodes use
 * index names as directory names without a check, so no name that could be a path is accepted.
 */
import { counted } from "../../common/base/counted.js";
import type { IndexTarget } from "./draft.js";
import { limits } from "../../common/model/limits.js";
import type { ShardRef } from "../../common/model/model.js";
import { rejection, type Rejection } from "./outcome.js";

const forbiddenInIndexNames = ["\\", "/", "*", "?", '"', "<", ">", "|", " ", ",", "#", ":"];

export function invalid(label: string, problem: string): Rejection {
  return rejection("invalid_argument", `${label} ${problem}`, { argument: label });
}

/** Returns the problem of the first item that has one. */
export function firstProblem<T>(
  items: Iterable<T>,
  problemOf: (item: T) => Rejection | undefined,
): Rejection | undefined {
  for (const item of items) {
    const problem = problemOf(item);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

/** Matches ordinary names, which are valid as index names, aliases and keys. */
const plainName = /^[a-z0-9][a-z0-9._-]{0,199}$/;

/** Applies the rules of OpenSearch, and also forbids control characters and lone surrogates. */
export function indexNameProblem(
  kind: "index" | "alias" | "data stream",
  name: string,
): Rejection | undefined {
  if (plainName.test(name)) return undefined;
  const label = `${kind} name [${printable(name)}]`;
  if (name === "") return invalid(`${kind} name`, "must not be empty");
  if (name === "." || name === "..") return invalid(label, "must not be [.] or [..]");
  if (/^[_\-+]/.test(name)) return invalid(label, "must not start with [_], [-] or [+]");
  const forbidden = forbiddenInIndexNames.find((character) => name.includes(character));
  if (forbidden !== undefined) return invalid(label, `must not contain [${forbidden}]`);
  if (hasControl(name)) return invalid(label, "must not contain control characters");
  if (!isWellFormed(name)) return invalid(label, "must not contain half a surrogate pair");
  if (name !== name.toLowerCase()) {
    return invalid(label, `must be lowercase; use [${printable(name.toLowerCase())}]`);
  }
  const bytes = utf8Bytes(name);
  if (bytes <= limits.indexNameBytesMax) return undefined;
  const max = String(limits.indexNameBytesMax);
  return invalid(label, `has ${String(bytes)} bytes in UTF-8; use at most ${max}`);
}

/**
 * Checks a reference to an existing index. The rules for new index names do not apply, because the
 * later lookup rejects an invalid name with "not found".
 */
export function indexTargetProblem(target: IndexTarget): Rejection | undefined {
  const { name, expectedVersion = 0, expectedUuid = "" } = target;
  return (
    wordProblem("index name", name, limits.reportedNameLengthMax) ??
    naturalProblem("expected version", expectedVersion) ??
    textProblem("expected uuid", expectedUuid, limits.uuidLengthMax)
  );
}

export function shardRefProblem(ref: ShardRef): Rejection | undefined {
  return (
    wordProblem("index name", ref.indexName, limits.reportedNameLengthMax) ??
    indexUuidProblem(ref.indexUuid) ??
    naturalProblem("shard", ref.shard)
  );
}

/** Checks a command of the leader whose items each hold for one version of a shard. */
export function versionedShardsProblem(command: {
  readonly epoch: number;
  readonly items: readonly (ShardRef & { readonly expectedShardVersion: number })[];
}): Rejection | undefined {
  return (
    naturalProblem("epoch", command.epoch) ??
    batchProblem(
      command.items,
      (item) =>
        shardRefProblem(item) ??
        naturalProblem("expected shard version", item.expectedShardVersion),
    )
  );
}

export function indexUuidProblem(uuid: string): Rejection | undefined {
  return wordProblem("index uuid", uuid, limits.uuidLengthMax);
}

export function batchProblem<T>(
  items: readonly T[],
  problemOf: (item: T) => Rejection | undefined,
): Rejection | undefined {
  const max = limits.batchItemsCountMax;
  if (items.length > max) {
    const text = `batch has ${counted(items.length, "item")}; send at most ${String(max)} at once`;
    return rejection("limit_exceeded", text, { count: items.length, limit: max });
  }
  return firstProblem(items, problemOf);
}

export function nodeIdProblem(nodeId: string): Rejection | undefined {
  if (nodeId === "") return invalid("node id", "must not be empty");
  const label = `node id [${printable(nodeId)}]`;
  const long = textProblem(label, nodeId, limits.nodeIdLengthMax);
  if (long !== undefined) return long;
  if (/[\\/]/.test(nodeId)) return invalid(label, "must not contain [/] or [\\]");
  return nodeId === "__proto__" ? invalid(label, "is reserved; choose another") : undefined;
}

const printableAscii = /^[ -~]*$/;

export function textProblem(label: string, text: string, lengthMax: number): Rejection | undefined {
  if (text.length > lengthMax) return tooLong(label, text, lengthMax);
  if (printableAscii.test(text)) return undefined;
  if (hasControl(text)) return invalid(label, "must not contain control characters");
  return isWellFormed(text) ? undefined : invalid(label, "must not contain half a surrogate pair");
}

function tooLong(label: string, { length }: string, lengthMax: number): Rejection {
  return invalid(label, `has ${String(length)} characters; use at most ${String(lengthMax)}`);
}

/** Like {@link textProblem}, but the text must not be empty. */
export function wordProblem(label: string, text: string, lengthMax: number): Rejection | undefined {
  return text === "" ? invalid(label, "must not be empty") : textProblem(label, text, lengthMax);
}

export function allocationIdProblem(allocationId: string): Rejection | undefined {
  if (/^[A-Za-z0-9_-]+$/.test(allocationId)) {
    return textProblem("allocation id", allocationId, limits.allocationIdLengthMax);
  }
  const label = `allocation id [${printable(allocationId)}]`;
  return invalid(label, "must consist of letters, digits, [_] and [-]");
}

export function integerProblem(
  label: string,
  value: number,
  bounds: { readonly min: number; readonly max: number },
): Rejection | undefined {
  if (Number.isSafeInteger(value) && value >= bounds.min && value <= bounds.max) return undefined;
  const range = `${String(bounds.min)} to ${String(bounds.max)}`;
  return invalid(label, `is ${String(value)}; use an integer from ${range}`);
}

export function naturalProblem(label: string, value: number): Rejection | undefined {
  return integerProblem(label, value, { min: 0, max: Number.MAX_SAFE_INTEGER });
}

/**
 * Checks the number of keys in `record`, and each key and value, where null means that the key is
 * to be removed.
 */
export function recordProblem(
  label: string,
  record: Readonly<Record<string, string | null>>,
  max: { readonly count: number; readonly valueLength: number },
): Rejection | undefined {
  const keys = Object.keys(record);
  if (keys.length > max.count) {
    const text = `has ${counted(keys.length, "key")}; use at most ${String(max.count)}`;
    return invalid(label, text);
  }
  for (const key of keys) {
    const value = record[key] ?? null;
    if (value === "" && plainName.test(key)) continue;
    const problem =
      keyProblem(label, key) ?? valueProblem(`${label} [${key}]`, value, max.valueLength);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

/** Other programs read the record as a plain object, so `__proto__` is not allowed. */
function keyProblem(label: string, key: string): Rejection | undefined {
  if (plainName.test(key)) return undefined;
  if (key === "__proto__") return invalid(label, "must not have a key [__proto__]");
  return wordProblem(`${label} key [${printable(key)}]`, key, limits.settingKeyLengthMax);
}

/** Allows control characters, because a value can have several lines. */
function valueProblem(
  label: string,
  value: string | null,
  lengthMax: number,
): Rejection | undefined {
  if (value === null) return undefined;
  if (value.length > lengthMax) return tooLong(label, value, lengthMax);
  return isWellFormed(value) ? undefined : invalid(label, "must not contain half a surrogate pair");
}

/** Checks the total length of the values. Before the feature `longValues`, it cannot be exceeded. */
export function settingsLengthProblem(
  settings: Readonly<Record<string, string>>,
): Rejection | undefined {
  const limit = limits.settingsLengthMax;
  const length = Object.values(settings).reduce((sum, value) => sum + value.length, 0);
  if (length <= limit) return undefined;
  const text =
    `the settings would have ${counted(length, "character")}, more than ${String(limit)}; ` +
    "remove some by setting them to null";
  return rejection("limit_exceeded", text, { limit });
}

export function settingsProblem(
  settings: Readonly<Record<string, string | null>>,
  problemOf: (key: string, value: string) => string | undefined,
): Rejection | undefined {
  for (const [key, value] of Object.entries(settings)) {
    const problem = value === null ? undefined : problemOf(key, value);
    if (problem !== undefined) return rejection("invalid_argument", problem, { setting: key });
  }
  return undefined;
}

/** `text` must not contain half surrogate pairs. */
function utf8Bytes(text: string): number {
  let bytes = 0;
  for (const character of text) {
    const point = character.codePointAt(0) ?? 0;
    bytes += point < 0x80 ? 1 : point < 0x800 ? 2 : point < 0x10000 ? 3 : 4;
  }
  return bytes;
}

function isWellFormed(text: string): boolean {
  return !/\p{Surrogate}/u.test(text);
}

function hasControl(text: string): boolean {
  return /\p{Control}/u.test(text);
}

function printable(text: string): string {
  return text.slice(0, limits.indexNameBytesMax).replace(/[\p{Control}\p{Surrogate}]/gu, "?");
}
