/** Describes data streams: their health, and the sizes of their indices. */
import { ownValue } from "../../../../common/base/own-value.js";
import { mapSteps, type Steps } from "../../../../common/base/steps.js";
import type { BackingIndexInfo } from "../../../../common/generated/quidditch/master/BackingIndexInfo.js";
import type { DataStreamInfo } from "../../../../common/generated/quidditch/master/DataStreamInfo.js";
import { type HealthStatus, indexHealth } from "../../../state/health.js";
import { type ClusterState, isActive } from "../../../../common/model/model.js";
import type { BackingIndex, Stream } from "../../../state/streams/streams.js";
import type { ServerDeps } from "../../deps.js";
import { streamTemplate } from "./template.js";

type Reports = Pick<ServerDeps["nodeReports"], "shardStats">;

export function* streamHealth({ indices }: Stream): Steps<HealthStatus> {
  const statuses = yield* mapSteps(indices, (index) => indexHealth(index).status);
  return (["RED", "YELLOW"] as const).find((status) => statuses.includes(status)) ?? "GREEN";
}

export function* streamInfos(
  streams: readonly Stream[],
  state: ClusterState,
  reports: Reports,
): Steps<DataStreamInfo[]> {
  const infos: DataStreamInfo[] = [];
  for (const stream of streams) {
    infos.push({
      name: stream.name,
      timestamp_field: stream.timestampField,
      template: (yield* streamTemplate(stream.name, state))?.name ?? "",
      generation: stream.generation,
      health: (yield* streamHealth(stream)).toLowerCase(),
      policy: stream.writeIndex.lifecycle?.policy ?? "",
      indices: yield* mapSteps(stream.indices, (index) => indexInfo(index, stream, reports)),
    });
    yield;
  }
  return infos;
}

function indexInfo(index: BackingIndex, stream: Stream, reports: Reports): BackingIndexInfo {
  const rollover = ownValue(index.rollovers ?? {}, stream.name);
  return {
    name: index.name,
    uuid: index.uuid,
    generation: index.stream.generation,
    created_at_ms: index.createdAtMs,
    rolled_over_at_ms: index === stream.writeIndex ? 0 : (rollover?.atMs ?? 0),
    ...sizesOf(index, reports),
  };
}

/** Empty unless each primary has reported. A replica counts with the size of its primary. */
function sizesOf({ name, shards }: BackingIndex, reports: Reports): BackingIndexInfo {
  const [primaries = []] = reports.shardStats([name]);
  if (primaries.length < shards.length) return {};
  const sizes = { documents: 0, bytes: 0 };
  for (const { shard, docsCount, sizeBytes } of primaries) {
    sizes.documents += docsCount;
    sizes.bytes += sizeBytes * (shards[shard]?.copies.filter(isActive).length ?? 0);
  }
  return sizes;
}
