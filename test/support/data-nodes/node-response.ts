/** Converts a data node's GetNodeStats response from its protobuf form to the leader's types. */
import type { NodeResponse, ReportedShard } from "../../../src/master/leader/requests/data-node.js";
import { phaseOf } from "../../../src/master/leader/requests/data-node-wire.js";
import { responseWith } from "../../../src/master/leader/requests/node-response-reader.js";
import type { DataNodeStats__Output } from "../../../src/common/generated/quidditch/data/DataNodeStats.js";
import type { ShardStats__Output } from "../../../src/common/generated/quidditch/data/ShardStats.js";

export function nodeResponseOf(stats: DataNodeStats__Output): NodeResponse {
  return responseWith(stats, stats.shards.map(reportedShardOf));
}

function reportedShardOf(stats: ShardStats__Output): ReportedShard {
  return {
    indexName: stats.index_name,
    shard: stats.shard_id,
    indexUuid: stats.index_uuid ?? "",
    allocationId: stats.allocation_id ?? "",
    primaryTerm: stats.primary_term ?? 0,
    isPrimary: stats.is_primary,
    phase: phaseOf(stats.state),
    shardVersion: stats.shard_version ?? 0,
    failure: stats.failure ?? "",
    ...(stats.write_block === undefined ? {} : { writeBlocked: stats.write_block }),
    ...(stats.log_term !== undefined && {
      logTerm: stats.log_term,
      logPosition: stats.log_position,
    }),
    ...(stats.index_version !== undefined && { indexVersion: stats.index_version }),
    diskFormat: stats.disk_format,
    convertedDocsCount: stats.converted_docs_count,
    conversionProblem: stats.conversion_problem,
    docsCount: stats.docs_count,
    sizeBytes: stats.size_bytes,
  };
}
