/** Handler of GetRestore. The result comes from the state, so each new leader has it. */
import { filterSteps, type Steps } from "../../../../common/base/steps.js";
import type { SnapshotShardInfo__Output as ShardInfo } from "../../../../common/generated/quidditch/master/SnapshotShardInfo.js";
import type { HandlerRequest, ResponseOf } from "../../../../common/net/protocol/methods.js";
import { shardKey } from "../../../placement/view/cluster-view.js";
import type { FailedShard } from "../../../../common/repository/manifest.js";
import {
  type ClusterState,
  type IndexRecord,
  primaryOf,
  type ShardRecord,
} from "../../../../common/model/model.js";
import { isRestoring } from "../../../../common/model/restore-origin.js";
import { indexSettings, settingValue } from "../../../../common/model/settings-table.js";
import { failuresListedCountMax } from "./limits.js";
import type { SnapshotCall } from "./snapshot-call.js";
import { failedShardInfo } from "./snapshot-info.js";

type IndexRef = Pick<IndexRecord, "name" | "uuid">;

export async function getRestore(
  request: HandlerRequest<"GetRestore">,
  call: SnapshotCall,
): Promise<ResponseOf<"GetRestore">> {
  const indices = await call.run(selectIndices(new Set(request.index_uuids), call.state));
  await call.waitForAll(indices, hasEnded, request.wait_ms);
  return call.run(progressOf(indices, call));
}

function* selectIndices(uuids: ReadonlySet<string>, state: ClusterState): Steps<IndexRef[]> {
  const all = [...state.indices.values()];
  if (uuids.size === 0) return yield* filterSteps(all, isRestoring);
  const names = new Map(all.map(({ uuid, name }) => [uuid, name]));
  return [...uuids].map((uuid) => ({
    uuid,
    name: names.get(uuid) ?? state.tombstones.get(uuid)?.indexName ?? "",
  }));
}

function hasEnded({ name, uuid }: IndexRef, state: ClusterState): boolean {
  const index = state.indices.get(name);
  if (index?.uuid !== uuid) return true;
  return index.shards.every((shard) => shard.everStarted || failureOf(index, shard) !== undefined);
}

/** Returns undefined unless the shard needs an operator. */
function failureOf(index: IndexRecord, shard: ShardRecord): FailedShard | undefined {
  const copy = primaryOf(shard);
  if (shard.everStarted || copy?.state !== "UNASSIGNED") return undefined;
  const failure = { number: shard.number, nodeId: copy.nodeId };
  const attemptsMax = settingValue(index.settings.custom, indexSettings.maxRetries);
  if (copy.failedAttempts >= Math.max(1, attemptsMax)) return { ...failure, reason: copy.detail };
  const reason = "no node can take the shard; `quidditch-admin shard explain` shows the reason";
  return copy.noPlace === true ? { ...failure, reason } : undefined;
}

function* progressOf(
  indices: readonly IndexRef[],
  call: SnapshotCall,
): Steps<ResponseOf<"GetRestore">> {
  const { state } = call;
  const failures: ShardInfo[] = [];
  const runningShares: number[] = [];
  let startedCount = 0;
  for (const ref of indices) {
    const index = state.indices.get(ref.name);
    if (index?.uuid !== ref.uuid) {
      failures.push(
        failedShardInfo(ref, { number: 0, nodeId: "", reason: "the index was deleted" }),
      );
      continue;
    }
    for (const shard of index.shards) {
      const failure = failureOf(index, shard);
      if (failure !== undefined) failures.push(failedShardInfo(index, failure));
      else if (shard.everStarted) startedCount += 1;
      else runningShares.push(restoredShare(index, shard, call));
    }
    yield;
  }
  const totalCount = startedCount + failures.length + runningShares.length;
  const done = runningShares.reduce((sum, share) => sum + share, startedCount);
  return {
    is_finished: runningShares.length === 0,
    total_shards: totalCount,
    successful_shards: startedCount,
    failed_shards: failures.length,
    percent: totalCount === 0 ? 100 : Math.floor((100 * done) / totalCount),
    failures: failures.slice(0, failuresListedCountMax),
  };
}

/** Stays below 1, although a restore to a moment reads more than the bytes of its snapshot. */
function restoredShare(index: IndexRecord, shard: ShardRecord, { deps }: SnapshotCall): number {
  const { nodeId = "", allocationId } = primaryOf(shard) ?? {};
  const reports = deps.leaderQueries.reportedCopies(nodeId, shardKey(index.name, shard.number));
  const report = reports?.find((one) => one.allocationId === allocationId);
  const { restoredBytes = 0, restoreTotalBytes = 0 } = report ?? {};
  return restoreTotalBytes === 0 ? 0 : Math.min(0.99, restoredBytes / restoreTotalBytes);
}
