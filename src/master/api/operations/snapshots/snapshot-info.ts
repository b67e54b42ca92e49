/** Converts snapshots and their shards to the messages of the API. */
import type { ListedSnapshot } from "../../../leader/controller.js";
import type { SnapshotInfo__Output as SnapshotInfo } from "../../../../common/generated/quidditch/master/SnapshotInfo.js";
import type { SnapshotShardInfo__Output as ShardInfo } from "../../../../common/generated/quidditch/master/SnapshotShardInfo.js";
import type { FailedShard, IndexShards } from "../../../../common/repository/manifest.js";
import type { SnapshotCreation } from "../../../../common/model/snapshot-job.js";
import type { CatalogEntry } from "./catalog.js";
import { failuresListedCountMax } from "./limits.js";
import type { SnapshotCall } from "./snapshot-call.js";

interface IndexRef {
  readonly name: string;
  readonly uuid: string;
}

const noSizes = { documents: 0, total_bytes: 0, added_bytes: 0 };

/** `shards` is empty for a finished snapshot, because only its manifest has them. */
export function snapshotInfo(entry: CatalogEntry, call: SnapshotCall): SnapshotInfo {
  const info: SnapshotInfo = {
    repository: entry.repository,
    name: entry.name,
    uuid: entry.id,
    cluster_uuid: entry.clusterUuid,
    is_foreign: entry.clusterUuid !== call.clusterUuid,
    state: "FAILED",
    reason: "",
    indices: [],
    include_global_state: false,
    metadata_json: "",
    policy: "",
    started_at_ms: 0,
    ended_at_ms: 0,
    total_shards: 0,
    successful_shards: 0,
    failed_shards: 0,
    ...noSizes,
    failures: [],
    shards: [],
    absent_indices: {},
  };
  if (entry.kind === "unreadable") return { ...info, reason: entry.reason };
  return {
    ...info,
    indices: entry.indices.map(({ name }) => name),
    include_global_state: entry.includesGlobalState,
    metadata_json: entry.metadataJson,
    policy: entry.policy ?? "",
    ...(entry.isArchive && { is_archive: true }),
    ...(entry.kind === "finished" ? resultOf(entry) : progressOf(entry, call)),
  };
}

function resultOf(snapshot: ListedSnapshot): Partial<SnapshotInfo> {
  return {
    state: snapshot.result,
    reason: snapshot.reason,
    started_at_ms: snapshot.startedAtMs,
    ended_at_ms: snapshot.endedAtMs,
    total_shards: snapshot.storedShardsCount + snapshot.failedShardsCount,
    successful_shards: snapshot.storedShardsCount,
    failed_shards: snapshot.failedShardsCount,
    documents: snapshot.docsCount,
    total_bytes: snapshot.totalBytes,
    added_bytes: snapshot.addedBytes,
    failures: snapshot.failures.map((failure) =>
      failedShardInfo({ name: failure.indexName, uuid: failure.indexUuid }, failure),
    ),
  };
}

function progressOf(job: SnapshotCreation, call: SnapshotCall): Partial<SnapshotInfo> {
  const shards = runningShards(job, call) ?? waitingShards(job, call);
  const failures = shards.filter(({ stage }) => stage === "FAILURE");
  const sumOf = (field: keyof typeof noSizes): number =>
    shards.reduce((sum, shard) => sum + shard[field], 0);
  return {
    state: "IN_PROGRESS",
    started_at_ms: job.sinceMs,
    total_shards: shards.length,
    successful_shards: shards.filter(({ stage }) => stage === "DONE").length,
    failed_shards: failures.length,
    documents: sumOf("documents"),
    total_bytes: sumOf("total_bytes"),
    added_bytes: sumOf("added_bytes"),
    failures: failures.slice(0, failuresListedCountMax),
    shards,
  };
}

function runningShards(job: SnapshotCreation, call: SnapshotCall): ShardInfo[] | undefined {
  return call.leader.progress(job.repository, job.id)?.map((shard) => ({
    index_name: shard.indexName,
    index_uuid: shard.indexUuid,
    shard_id: shard.shard,
    stage: shard.stage,
    node_id: shard.nodeId,
    reason: shard.reason,
    documents: shard.docsCount,
    total_bytes: shard.totalBytes,
    added_bytes: shard.addedBytes,
  }));
}

function waitingShards(job: SnapshotCreation, { state }: SnapshotCall): ShardInfo[] {
  return job.indices.flatMap(({ name, uuid }) => {
    const index = state.indices.get(name);
    return index?.uuid === uuid ? index.shards.map(({ number }) => shardInfo(index, number)) : [];
  });
}

export function storedShardInfos(index: IndexShards): ShardInfo[] {
  const stored = index.shards.map((shard) => ({
    ...shardInfo(index, shard.number),
    stage: "DONE",
    documents: shard.docsCount,
    total_bytes: shard.totalBytes,
    added_bytes: shard.addedBytes,
    total_objects: shard.totalObjectsCount,
    added_objects: shard.addedObjectsCount,
  }));
  return [...stored, ...index.failures.map((failure) => failedShardInfo(index, failure))];
}

export function failedShardInfo(index: IndexRef, failure: FailedShard): ShardInfo {
  const { number, nodeId, reason } = failure;
  return { ...shardInfo(index, number), stage: "FAILURE", node_id: nodeId, reason };
}

function shardInfo({ name, uuid }: IndexRef, number: number): ShardInfo {
  const shard = { index_name: name, index_uuid: uuid, shard_id: number };
  return { ...shard, stage: "INIT", node_id: "", reason: "", ...noSizes };
}
