/**
 * Estimates the memory that a state needs, and knows the mappings that its indices share. No result
 * of a command depends on either, so releases may differ in them.
 */
import type { Steps } from "../../../common/base/steps.js";
import type { Change } from "../changes.js";
import {
  copiesCountOf,
  type AliasOptions,
  type ClusterState,
  type IndexRecord,
  type Mappings,
  type Tombstone,
} from "../../../common/model/model.js";
import { bytesOfMappings, bytesOfText, MappingPool } from "../mappings/shared-mappings.js";
import {
  type LifecyclePolicySpec,
  lifecyclePolicySpecCodec,
} from "../../../common/model/lifecycle-policy.js";

const indexBytes = 1024;
/** For each of the fields `stream` and `lifecycle`, with names of a usual length. */
export const markBytes = 256;
export const copyBytes = 256;
/** For a setting or an alias, in addition to its texts. */
export const entryBytes = 96;
/** This many changes take about a millisecond. */
const longListCountMin = 256;

interface Size {
  /** Without the mappings. */
  readonly bytes: number;
  readonly pool: MappingPool;
}

type Metadata = Pick<
  IndexRecord,
  "settings" | "aliases" | "aliasOptions" | "rollovers" | "stream" | "lifecycle"
>;

const sizes = new WeakMap<ClusterState, Size>();
const lengthsOfLongLists = new WeakMap<readonly Change[], number>();

export function stateBytes(state: ClusterState): number {
  const { bytes, pool } = sizeOf(state);
  return bytes + pool.bytes;
}

export function mappingPoolOf(state: ClusterState): MappingPool {
  return sizeOf(state).pool;
}

/** Returns an equal mapping that `state` already has, or else `mappings`. */
export function sharedMappings(state: ClusterState, mappings: Mappings): Mappings {
  return mappingPoolOf(state).find(mappings)?.mappings ?? mappings;
}

function sizeOf(state: ClusterState): Size {
  let size = sizes.get(state);
  if (size !== undefined) return size;
  let bytes = 0;
  for (const { body } of state.templates.values()) bytes += bytesOfText(body);
  for (const policy of state.lifecyclePolicies.values()) bytes += bytesOfPolicy(policy);
  size = { bytes, pool: MappingPool.empty };
  for (const { kept } of state.tombstones.values()) size = withIndex(size, undefined, kept);
  for (const index of state.indices.values()) size = withIndex(size, undefined, index);
  sizes.set(state, size);
  return size;
}

/**
 * Derives the size of `after` from that of `before`, if that size is known. Also prepares
 * {@link encodedLength} for a long list, because its callers cannot pause.
 */
export function* carrySize(
  before: ClusterState,
  after: ClusterState,
  changes: readonly Change[],
): Steps<void> {
  let size = sizes.get(before);
  const isLong = changes.length >= longListCountMin;
  let length = 0;
  let count = 0;
  for (const change of changes) {
    if (size !== undefined) size = withChange(size, change);
    if (isLong) length += lengthOfChange(change);
    count += 1;
    if (count % longListCountMin === 0) yield;
  }
  if (size !== undefined) sizes.set(after, size);
  if (isLong) lengthsOfLongLists.set(changes, length);
}

function withChange(size: Size, change: Change): Size {
  if (change.kind === "index") return withIndex(size, change.before, change.after);
  if (change.kind === "tombstone") return withIndex(size, change.before?.kept, change.after?.kept);
  if (change.kind === "lifecyclePolicy") {
    const bytes = size.bytes + bytesOfPolicy(change.after) - bytesOfPolicy(change.before);
    return { ...size, bytes };
  }
  if (change.kind !== "template") return size;
  const addedBytes = bytesOfText(change.after?.body ?? "") - bytesOfText(change.before?.body ?? "");
  return { ...size, bytes: size.bytes + addedBytes };
}

function withIndex(
  size: Size,
  before: IndexRecord | undefined,
  after: IndexRecord | undefined,
): Size {
  if (before === after) return size;
  let { pool } = size;
  if (before?.mappings !== after?.mappings) {
    if (before !== undefined) pool = pool.without(before.mappings);
    if (after !== undefined) pool = pool.with(after.mappings, after.name);
  }
  return { bytes: size.bytes + bytesOfMetadata(after) - bytesOfMetadata(before), pool };
}

/**
 * Yields the bytes that each purge frees, if the tombstones are purged in this order. A mapping
 * that an upcoming index needs stays in memory.
 */
export function* purgedBytes(
  state: ClusterState,
  tombstones: readonly Tombstone[],
  upcoming: Iterable<{ readonly mappings: Mappings }>,
): Generator<number, undefined> {
  let pool = mappingPoolOf(state);
  for (const { mappings } of upcoming) pool = pool.with(mappings, "");
  for (const { kept } of tombstones) {
    const { bytes } = pool;
    if (kept !== undefined) pool = pool.without(kept.mappings);
    yield bytesOfMetadata(kept) + bytes - pool.bytes;
  }
}

/** The bytes of an index without its mapping. */
export function bytesOfMetadata(index: Metadata | undefined): number {
  if (index === undefined) return 0;
  const { settings, aliases, aliasOptions, rollovers } = index;
  return (
    indexBytes +
    (index.stream ? markBytes : 0) +
    (index.lifecycle ? markBytes : 0) +
    copiesCountOf(settings) * copyBytes +
    bytesOfRecord(settings.custom) +
    bytesOfRecord(settings.tiering.tierRules) +
    bytesOfRecord(aliases) +
    bytesOfEntries(aliasOptions, bytesOfOptions) +
    bytesOfEntries(rollovers, bytesOfJson)
  );
}

export function bytesOfPolicy(policy: LifecyclePolicySpec | undefined): number {
  return policy === undefined ? 0 : 2 * lifecyclePolicySpecCodec.text(policy).length;
}

export function bytesOfOptions({ indexRouting = "", searchRouting = "" }: AliasOptions): number {
  return bytesOfText(indexRouting) + bytesOfText(searchRouting);
}

function bytesOfJson(value: object): number {
  return JSON.stringify(value).length;
}

/** Null removes an entry, and adds nothing. */
export function bytesOfRecord(record: Readonly<Record<string, string | null>>): number {
  return bytesOfEntries(record, bytesOfText);
}

/** Thousands of aliases are counted once, and not at each change of their index. */
const recordSizes = new WeakMap<object, number>();
const keptRecordKeysCountMin = 32;

function bytesOfEntries<Value>(
  record: Readonly<Record<string, Value | null>> | undefined,
  bytesOfValue: (value: Value) => number,
): number {
  if (record === undefined) return 0;
  let bytes = recordSizes.get(record);
  if (bytes !== undefined) return bytes;
  const keys = Object.keys(record);
  if (keys.length === 0) return 0;
  bytes = 0;
  for (const key of keys) {
    const value = record[key] ?? null;
    if (value !== null) bytes += entryBytes + key.length + bytesOfValue(value);
  }
  if (keys.length >= keptRecordKeysCountMin) recordSizes.set(record, bytes);
  return bytes;
}

/** Estimates the characters of the items before and after the changes, apart from small records. */
export function encodedLength(changes: readonly Change[]): number {
  let length = lengthsOfLongLists.get(changes);
  if (length !== undefined) return length;
  length = 0;
  for (const change of changes) length += lengthOfChange(change);
  return length;
}

function lengthOfChange(change: Change): number {
  if (change.kind === "index") return lengthOfIndex(change.before) + lengthOfIndex(change.after);
  if (change.kind === "tombstone") {
    return lengthOfIndex(change.before?.kept) + lengthOfIndex(change.after?.kept);
  }
  if (change.kind !== "template") return 0;
  return (change.before?.body.length ?? 0) + (change.after?.body.length ?? 0);
}

function lengthOfIndex(index: IndexRecord | undefined): number {
  return index === undefined ? 0 : bytesOfMetadata(index) + bytesOfMappings(index.mappings);
}
