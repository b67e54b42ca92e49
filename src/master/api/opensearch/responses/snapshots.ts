/** Snapshots and their progress in the format of OpenSearch. */
import type { JsonObject } from "../../../../common/base/canonical-json.js";
import { parseJson } from "../../../../common/base/exact-number.js";
import { objectOf } from "../../../../common/base/large-json.js";
import { mapSteps, type Steps } from "../../../../common/base/steps.js";
import type { SnapshotInfo__Output as Snapshot } from "../../../../common/generated/quidditch/master/SnapshotInfo.js";
import { openSearchVersion } from "../../operations/flat-settings.js";
import { groupByStream } from "../../../../common/model/stream.js";

type Shard = Snapshot["shards"][number];

export function briefSnapshotBody({ name, uuid, indices, state }: Snapshot): object {
  return { snapshot: name, uuid, indices, data_streams: [...groupByStream(indices).keys()], state };
}

export function snapshotBody(snapshot: Snapshot): object {
  const { started_at_ms: startMs, ended_at_ms: endMs, reason } = snapshot;
  return {
    ...briefSnapshotBody(snapshot),
    ...(reason !== "" && { reason }),
    version_id: Number(openSearchVersion.id),
    version: openSearchVersion.number,
    remote_store_index_shallow_copy: false,
    include_global_state: snapshot.include_global_state,
    metadata: metadataOf(snapshot),
    start_time: new Date(startMs).toISOString(),
    start_time_in_millis: startMs,
    end_time: new Date(endMs).toISOString(),
    end_time_in_millis: endMs,
    duration_in_millis: Math.max(0, endMs - startMs),
    failures: snapshot.failures.map(failureBody),
    shards: shardCounts(snapshot),
  };
}

function metadataOf({ metadata_json: json, policy }: Snapshot): object | undefined {
  const given = json === "" ? undefined : (parseJson(json) as JsonObject);
  return policy === "" ? given : { ...given, sm_policy: policy };
}

export function failureBody(shard: Shard): object {
  return {
    index: shard.index_name,
    index_uuid: shard.index_uuid,
    shard_id: shard.shard_id,
    reason: shard.reason,
    ...(shard.node_id !== "" && { node_id: shard.node_id }),
    status: "INTERNAL_SERVER_ERROR",
  };
}

export function shardCounts(
  counts: Pick<Snapshot, "total_shards" | "failed_shards" | "successful_shards">,
): object {
  const { total_shards: total, failed_shards: failed, successful_shards: successful } = counts;
  return { total, failed, successful };
}

/** For an unfinished snapshot, returns the time since its start. */
export function elapsedMs(snapshot: Snapshot, nowMs: number): number {
  const endMs = snapshot.state === "IN_PROGRESS" ? nowMs : snapshot.ended_at_ms;
  return Math.max(0, endMs - snapshot.started_at_ms);
}

/** Shards have the times of their snapshot. */
export function* statusBody(snapshot: Snapshot, nowMs: number): Steps<object> {
  const statsOf = (shards: readonly Shard[]): object => ({
    incremental: sizeOf(shards, "added"),
    total: sizeOf(shards, "total"),
    start_time_in_millis: snapshot.started_at_ms,
    time_in_millis: elapsedMs(snapshot, nowMs),
  });
  const shardBody = (shard: Shard): object => ({
    stage: shard.stage,
    stats: statsOf([shard]),
    ...(shard.node_id !== "" && shard.stage !== "DONE" && { node: shard.node_id }),
    ...(shard.reason !== "" && { reason: shard.reason }),
  });
  const byIndex = Map.groupBy(snapshot.shards, (shard) => shard.index_name);
  const indices = yield* mapSteps([...byIndex], ([name, shards]) => {
    const bodies = Object.fromEntries(shards.map((shard) => [shard.shard_id, shardBody(shard)]));
    const body = { shards_stats: stageCounts(shards), stats: statsOf(shards), shards: bodies };
    return [name, body] as const;
  });
  return {
    snapshot: snapshot.name,
    repository: snapshot.repository,
    uuid: snapshot.uuid,
    state: snapshot.state === "IN_PROGRESS" ? "STARTED" : snapshot.state,
    include_global_state: snapshot.include_global_state,
    shards_stats: stageCounts(snapshot.shards),
    stats: statsOf(snapshot.shards),
    indices: objectOf(indices),
  };
}

function sizeOf(shards: readonly Shard[], kind: "added" | "total"): object {
  return {
    file_count: shards.reduce((sum, shard) => sum + (shard[`${kind}_objects`] ?? 0), 0),
    size_in_bytes: shards.reduce((sum, shard) => sum + shard[`${kind}_bytes`], 0),
  };
}

function stageCounts(shards: readonly Shard[]): object {
  const countOf = (stage: string): number => shards.filter((one) => one.stage === stage).length;
  return {
    initializing: countOf("INIT"),
    started: countOf("STARTED"),
    finalizing: 0,
    done: countOf("DONE"),
    failed: countOf("FAILURE"),
    total: shards.length,
  };
}
