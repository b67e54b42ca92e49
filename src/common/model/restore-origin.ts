/** The snapshot from which an index gets its first documents. The index keeps this record. */
import { type Codec, natural, object, optional, string, withText } from "./codec.js";

export interface RestoreOrigin {
  readonly repository: string;
  readonly snapshotId: string;
  readonly snapshotName: string;
  /** Key of the folder of the manifest, from the root of the repository. */
  readonly manifestFolder: string;
  /** Name and UUID of the index in the snapshot. */
  readonly indexName: string;
  readonly indexUuid: string;
  /** Continues the log of each shard after the snapshot: up to this time in ms, or to its end. */
  readonly until?: number | "latest" | undefined;
}

const untilCodec = withText<number | "latest">({
  encode: (value) => (value === "latest" ? value : natural.encode(value)),
  decode: (json) => (json === "latest" ? json : natural.decode(json)),
});

export const restoreOriginCodec: Codec<RestoreOrigin> = object<RestoreOrigin>({
  repository: string,
  snapshotId: string,
  snapshotName: string,
  manifestFolder: string,
  indexName: string,
  indexUuid: string,
  until: optional(untilCodec),
});

interface WithOrigin {
  readonly restoredFrom?: RestoreOrigin | undefined;
}

interface Startable {
  readonly everStarted: boolean;
}

/** True until the first primary of the shard has started, also after failed attempts. */
export function awaitsRestore({ restoredFrom }: WithOrigin, { everStarted }: Startable): boolean {
  return restoredFrom !== undefined && !everStarted;
}

/** True if the first copies of the shard are still to be created, without documents. */
export function startsEmpty({ restoredFrom }: WithOrigin, { everStarted }: Startable): boolean {
  return restoredFrom === undefined && !everStarted;
}

export function isRestoring(
  index: WithOrigin & { readonly shards: readonly Startable[] },
): boolean {
  return index.restoredFrom !== undefined && index.shards.some(({ everStarted }) => !everStarted);
}

/** Returns the source of a primary that has never started. */
export function firstSourceOf({ restoredFrom }: WithOrigin): "empty" | "snapshot" {
  return restoredFrom === undefined ? "empty" : "snapshot";
}
