/**
 * The manifest of a snapshot. Later releases must read it, so the format must only grow.
 *
 * It has two documents, which are stored in parts (json-lines.ts): `shards` has the chains and
 * marks, and `state` has the records of the cluster state. A sweep and a data node need only the
 * first one. `head` is written after all parts, and makes the manifest complete.
 */
import {
  boolean,
  list,
  natural,
  object,
  oneOf,
  optional,
  string,
  trueCodec,
  union,
  type Codec,
} from "../model/codec.js";
import { type LifecyclePolicySpec, lifecyclePolicySpecCodec } from "../model/lifecycle-policy.js";
import { type IndexMetadata, indexMetadataCodec } from "../model/model.js";
import { type PolicySpec, policySpecCodec } from "../model/snapshot-policy.js";
import { type Template, templateCodec } from "../model/template.js";
import { decodeLine, linesInParts, type ObjectReader, readLines } from "./json-lines.js";
import { manifestHeadKey } from "./keys.js";
import { type RepositorySpec, repositorySpecCodec } from "../model/repository.js";

export interface SnapshotSummary {
  readonly id: string;
  readonly name: string;
  readonly clusterUuid: string;
  readonly clusterName: string;
  readonly featureVersion: number;
  /** Exceeds that of all snapshots of the cluster that were listed before. Clocks can jump. */
  readonly number: number;
  readonly result: "SUCCESS" | "PARTIAL" | "FAILED";
  /** The first failure, or empty. */
  readonly reason: string;
  readonly startedAtMs: number;
  readonly endedAtMs: number;
  readonly includesGlobalState: boolean;
  /** A JSON object of the user, or empty. */
  readonly metadataJson: string;
  /** Empty if no policy has taken the snapshot. */
  readonly policy: string;
  /** True if the policy has taken it outside its schedule, of some of its indices. */
  readonly isExtra: boolean;
  /** Set if a lifecycle policy has taken it of one index. It can be the only copy of that index. */
  readonly isArchive?: true | undefined;
  /**
   * Set for an anchor: a hidden manifest that lets a chain begin between two snapshots. It expires
   * when the snapshots with these IDs are gone.
   */
  readonly anchorOwners?: readonly string[] | undefined;
  /** Set if a policy was uploading records of the metadata at this time. */
  readonly hasRecords?: true | undefined;
}

export interface ManifestHead extends SnapshotSummary {
  readonly shardPartsCount: number;
  readonly statePartsCount: number;
}

export interface StoredShard {
  readonly number: number;
  /** Name of the chain, in the folder of the same cluster. */
  readonly chain: string;
  readonly mark: {
    readonly position: number;
    readonly sequence: number;
    readonly bytes: number;
    readonly runId: string;
  };
  readonly docsCount: number;
  /** The clock of the primary at the mark. */
  readonly timeMs: number;
  /** Stored size of the objects that a restore reads. */
  readonly totalBytes: number;
  readonly totalObjectsCount: number;
  /** Stored size of the objects that this snapshot has uploaded. */
  readonly addedBytes: number;
  readonly addedObjectsCount: number;
  /**
   * The previous chain, which has all writes that were acknowledged before `completeMs`. Each
   * snapshot of a chain repeats it, because the first one can be deleted.
   */
  readonly replaced?: { readonly chain: string; readonly completeMs: number } | undefined;
  /** Set if the chain has the whole log of the shard, so it also has the moments before the mark. */
  readonly hasWholeLog?: true | undefined;
}

/**
 * The `completeMs` of a chain that was replaced while the clock of its primary was ahead. Nothing
 * corrects the times of its entries. An older master takes it for an early end.
 */
export const endOfChainAhead = 1;

export interface FailedShard {
  readonly number: number;
  /** Empty if the shard had no primary. */
  readonly nodeId: string;
  readonly reason: string;
}

/** A line of `shards`. Each shard of the index is in one of the two lists. */
export interface IndexShards {
  readonly name: string;
  readonly uuid: string;
  /** Version of the record in `state`. */
  readonly version: number;
  readonly shards: readonly StoredShard[];
  readonly failures: readonly FailedShard[];
}

/** A line of `state`. */
export type StateLine =
  | { readonly kind: "index"; readonly index: IndexMetadata }
  | { readonly kind: "template"; readonly template: Template }
  | { readonly kind: "setting"; readonly name: string; readonly value: string }
  | { readonly kind: "policy"; readonly policy: PolicySpec }
  | { readonly kind: "lifecyclePolicy"; readonly policy: LifecyclePolicySpec }
  | { readonly kind: "repository"; readonly repository: RepositorySpec };

export interface Manifest {
  readonly summary: SnapshotSummary;
  readonly indices: readonly IndexShards[];
  readonly state: readonly StateLine[];
}

const headCodec = object<ManifestHead>({
  id: string,
  name: string,
  clusterUuid: string,
  clusterName: string,
  featureVersion: natural,
  number: natural,
  result: oneOf("SUCCESS", "PARTIAL", "FAILED"),
  reason: string,
  startedAtMs: natural,
  endedAtMs: natural,
  includesGlobalState: boolean,
  metadataJson: string,
  policy: string,
  isExtra: boolean,
  isArchive: optional(trueCodec),
  anchorOwners: optional(list(string)),
  hasRecords: optional(trueCodec),
  shardPartsCount: natural,
  statePartsCount: natural,
});

const storedShardCodec = object<StoredShard>({
  number: natural,
  chain: string,
  mark: object({ position: natural, sequence: natural, bytes: natural, runId: string }),
  docsCount: natural,
  timeMs: natural,
  totalBytes: natural,
  totalObjectsCount: natural,
  addedBytes: natural,
  addedObjectsCount: natural,
  replaced: optional(object({ chain: string, completeMs: natural })),
  hasWholeLog: optional(trueCodec),
});

const indexShardsCodec = object<IndexShards>({
  name: string,
  uuid: string,
  version: natural,
  shards: list(storedShardCodec),
  failures: list(object<FailedShard>({ number: natural, nodeId: string, reason: string })),
});

export const stateLineCodec: Codec<StateLine> = union<StateLine, "kind">("kind", {
  index: { kind: oneOf("index"), index: indexMetadataCodec },
  template: { kind: oneOf("template"), template: templateCodec },
  setting: { kind: oneOf("setting"), name: string, value: string },
  policy: { kind: oneOf("policy"), policy: policySpecCodec },
  lifecyclePolicy: { kind: oneOf("lifecyclePolicy"), policy: lifecyclePolicySpecCodec },
  repository: { kind: oneOf("repository"), repository: repositorySpecCodec },
});

/** Yields the objects of a manifest. Each one must be stored before the next one is written. */
export function* manifestObjects(
  folder: string,
  { summary, indices, state }: Manifest,
  partBytes: number,
): Generator<{ readonly key: string; readonly content: Uint8Array }, undefined> {
  const shardPartsCount = yield* linesInParts(
    `${folder}shards/`,
    indices,
    indexShardsCodec,
    partBytes,
  );
  const statePartsCount = yield* linesInParts(`${folder}state/`, state, stateLineCodec, partBytes);
  const head = headCodec.text({ ...summary, shardPartsCount, statePartsCount });
  yield { key: manifestHeadKey(folder), content: new TextEncoder().encode(head) };
}

/** @throws BadObjectError, like the other functions that read. */
export async function readHead(read: ObjectReader, folder: string): Promise<ManifestHead> {
  const key = manifestHeadKey(folder);
  return decodeLine(key, new TextDecoder().decode(await read(key)), headCodec);
}

export function readShards(
  read: ObjectReader,
  folder: string,
  head: ManifestHead,
): AsyncIterable<IndexShards> {
  return readLines(read, `${folder}shards/`, head.shardPartsCount, indexShardsCodec);
}

export function readState(
  read: ObjectReader,
  folder: string,
  head: ManifestHead,
): AsyncIterable<StateLine> {
  return readLines(read, `${folder}state/`, head.statePartsCount, stateLineCodec);
}

/** Returns undefined if the snapshot lacks the shard. */
export async function readStoredShard(
  read: ObjectReader,
  folder: string,
  indexUuid: string,
  shard: number,
): Promise<StoredShard | undefined> {
  for await (const index of readShards(read, folder, await readHead(read, folder))) {
    if (index.uuid === indexUuid) return index.shards.find(({ number }) => number === shard);
  }
  return undefined;
}
