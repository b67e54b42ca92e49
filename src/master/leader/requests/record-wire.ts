/** Converts the records of indices, and the calls that read them and compare copies. */
import { lastResult } from "../../../common/base/last-result.js";
import type { CompareCopyRequest } from "../../../common/generated/quidditch/data/CompareCopyRequest.js";
import type { CompareCopyResponse__Output } from "../../../common/generated/quidditch/data/CompareCopyResponse.js";
import type { DescribeIndexRequest } from "../../../common/generated/quidditch/data/DescribeIndexRequest.js";
import type { DescribeIndexResponse__Output } from "../../../common/generated/quidditch/data/DescribeIndexResponse.js";
import type { StoredIndex as StoredIndexMessage } from "../../../common/generated/quidditch/data/StoredIndex.js";
import {
  decodeStoredIndex,
  encodeStoredIndex,
  type StoredIndex,
  storedVersionOf,
} from "../../state/encoding/stored-index.js";
import type { CallLimits, CallResult, IndexDescription, RecordClient } from "./data-node-calls.js";

export interface RecordExchanges {
  readonly DescribeIndex: {
    readonly request: DescribeIndexRequest;
    readonly response: DescribeIndexResponse__Output;
  };
  readonly CompareCopy: {
    readonly request: CompareCopyRequest;
    readonly response: CompareCopyResponse__Output;
  };
}

interface RecordLink {
  call<M extends keyof RecordExchanges>(
    method: M,
    request: RecordExchanges[M]["request"],
    limits: CallLimits,
  ): Promise<CallResult<RecordExchanges[M]["response"]>>;
}

/** The requests for the copies of an index follow each other. */
const lastMessage = lastResult<StoredIndexMessage>();

export function wireStoredIndex(stored: StoredIndex): StoredIndexMessage {
  const { index, deletedAtMs } = stored;
  const inputs = [
    index.uuid,
    index.version,
    index.settings,
    index.mappings,
    index.aliases,
    index.formats,
    deletedAtMs,
  ];
  return lastMessage(inputs, () => {
    const { mappingJson, metadataJson } = encodeStoredIndex(stored);
    return {
      version: storedVersionOf(stored),
      mapping_json: mappingJson,
      metadata_json: metadataJson,
    };
  });
}

export function recordClientOver(link: RecordLink): RecordClient {
  return {
    describeIndex: async ({ indexUuid, includesRecord }, limits) => {
      const request = { index_uuid: indexUuid, include_record: includesRecord };
      const response = await link.call("DescribeIndex", request, limits);
      return response.ok ? { ok: true, value: descriptionOf(response.value, indexUuid) } : response;
    },
    compareCopy: async ({ indexUuid, shard, otherHistory }, limits) => {
      const request = { index_uuid: indexUuid, shard_id: shard, other_history: otherHistory };
      const response = await link.call("CompareCopy", request, limits);
      if (!response.ok) return response;
      const { history, changed_count: changedCount, changed_ids: changedIds } = response.value;
      return { ok: true, value: { history, changedCount, changedIds } };
    },
  };
}

function descriptionOf(
  { stored_index: message, copies }: DescribeIndexResponse__Output,
  indexUuid: string,
): IndexDescription {
  const stored =
    message &&
    decodeStoredIndex({ mappingJson: message.mapping_json, metadataJson: message.metadata_json });
  return {
    stored: stored?.index.uuid === indexUuid ? stored : undefined,
    peerNodeIds: new Map(copies.map((copy) => [copy.shard_id, copy.node_ids])),
  };
}
