/** Reads the description of a new copy from a CreateShard request. */
import type { CreateShardRequest__Output } from "../../../common/generated/quidditch/data/CreateShardRequest.js";
import type { ShardOrder__Output } from "../../../common/generated/quidditch/data/ShardOrder.js";
import { invalid } from "../call-error.js";
import type { RecoverySource, ShardRecord } from "./controlled-copy.js";
import type { FoundDocuments } from "./copy-registry.js";

export function foundDocumentsIn(request: CreateShardRequest__Output): FoundDocuments {
  switch (request.source) {
    case "RECOVERY_SOURCE_STALE":
      return "stale";
    case "RECOVERY_SOURCE_PEER":
      return "peer";
    default:
      return request.accept_data_loss ? "replace" : "empty";
  }
}

function sourceOf(request: CreateShardRequest__Output, term: number): RecoverySource | null {
  switch (request.source) {
    case "RECOVERY_SOURCE_EMPTY":
    case "RECOVERY_SOURCE_STALE":
      return null;
    case "RECOVERY_SOURCE_PEER":
      if (request.primary === null || request.primary.address === "") {
        throw invalid("a recovery from a peer requires the address of the primary");
      }
      return { address: request.primary.address, term, isFilled: false };
    case "RECOVERY_SOURCE_SNAPSHOT":
      if (!request.snapshot?.repository) throw invalid("a restore requires the snapshot");
      return { address: "", snapshot: request.snapshot, term, isFilled: false };
    case "RECOVERY_SOURCE_UNSPECIFIED":
    default:
      throw invalid("the order lacks the source of the documents");
  }
}

export function recordOf(
  request: CreateShardRequest__Output,
  order: ShardOrder__Output,
  createdAtMs: number,
): ShardRecord {
  const source = sourceOf(request, order.primary_term);
  return {
    indexName: request.index_name,
    indexUuid: order.index_uuid,
    shard: request.shard_id,
    allocationId: order.allocation_id,
    primaryTerm: order.primary_term,
    role: request.is_primary ? "primary" : "replica",
    state: source === null ? "STARTED" : "INITIALIZING",
    shardVersion: 0,
    everStarted: request.source === "RECOVERY_SOURCE_STALE",
    createdAtMs,
    source,
    ...(request.index_disk_format !== undefined && { indexFormat: request.index_disk_format }),
  };
}
