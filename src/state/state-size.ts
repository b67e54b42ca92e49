/**
 * Estimates the memory that a state needs. A shared mapping counts for each of its indices, because
 * snapshots and the log repeat it. No command reads the estimate, so releases may differ in it.
 */
import type { Change } from "./changes.js";
import type { ClusterState, IndexRecord, Mappings, Tombstone } from "./model.js";

const indexBytes = 1024;
const copyBytes = 256;
/** For a field in gRPC's format, a setting or an alias, in addition to its texts. */
const entryBytes = 96;

const sizes = new WeakMap<ClusterState, number>();

export function stateBytes(state: ClusterState): number {
  let bytes = sizes.get(state);
  if (bytes !== undefined) return bytes;
  bytes = 0;
  for (const index of state.indices.values()) bytes += bytesOfIndex(index);
  for (const tombstone of state.tombstones.values()) bytes += restorableBytes(tombstone);
  for (const { body } of state.templates.values()) bytes += body.length;
  sizes.set(state, bytes);
  return bytes;
}

/** Derives the size of `after` from that of `before`, if that size is known. */
export function carrySize(
  before: ClusterState,
  after: ClusterState,
  changes: readonly Change[],
): void {
  const known = sizes.get(before);
  if (known === undefined) return;
  sizes.set(
    after,
    changes.reduce((bytes, change) => bytes + addedBy(change), known),
  );
}

function addedBy(change: Change): number {
  if (change.kind === "index") return bytesOfIndex(change.after) - bytesOfIndex(change.before);
  if (change.kind === "tombstone")
    return restorableBytes(change.after) - restorableBytes(change.before);
  if (change.kind !== "template") return 0;
  return (change.after?.body.length ?? 0) - (change.before?.body.length ?? 0);
}

/** The bytes that a purge frees. */
export function restorableBytes(tombstone: Tombstone | undefined): number {
  return bytesOfIndex(tombstone?.kept);
}

export function bytesOfIndex(
  index: Pick<IndexRecord, "settings" | "mappings" | "aliases"> | undefined,
): number {
  if (index === undefined) return 0;
  const { numberOfShards, numberOfReplicas, custom } = index.settings;
  const copies = numberOfShards * (1 + numberOfReplicas) * copyBytes;
  const texts = bytesOfRecord(custom) + bytesOfRecord(index.aliases);
  return indexBytes + copies + texts + bytesOfMappings(index.mappings);
}

/** Null removes an entry, and adds nothing. */
export function bytesOfRecord(record: Readonly<Record<string, string | null>>): number {
  let bytes = 0;
  for (const [key, value] of Object.entries(record)) {
    if (value !== null) bytes += entryBytes + key.length + value.length;
  }
  return bytes;
}

function bytesOfMappings(mappings: Mappings): number {
  if (typeof mappings === "string") return mappings.length;
  let bytes = 0;
  for (const [name, { type, analyzer, properties }] of Object.entries(mappings)) {
    bytes += entryBytes + name.length + type.length + analyzer.length + bytesOfMappings(properties);
  }
  return bytes;
}
