/**
 * Decodes the requests that have documents, and leaves each document encoded. The functions throw a
 * RangeError for a malformed message.
 */
import { illegalArgument } from "../../../common/rest/errors.js";
import { ProtoBytes } from "../../../common/net/protocol/proto-bytes.js";

interface ShardName {
  readonly index_name: string;
  readonly shard_id: number;
}

export interface Item {
  readonly doc_id: string;
  readonly document: Buffer | undefined;
}

export interface IndexRequest extends ShardName, Item {}

export interface BulkRequest extends ShardName {
  /** Decodes each item when it is read. @throws RestError */
  readonly items: Generator<Item, undefined>;
}

const tags = { indexName: 0x0a, shardId: 0x10, items: 0x1a };
const itemTags = { inRequest: { id: 0x1a, document: 0x22 }, inList: { id: 0x0a, document: 0x12 } };

export function decodeIndexRequest(bytes: Buffer): IndexRequest {
  return { ...shardNameOf(bytes), ...itemOf(bytes, itemTags.inRequest) };
}

export function decodeBulkRequest(bytes: Buffer): BulkRequest {
  return { ...shardNameOf(bytes), items: itemsOf(bytes) };
}

function* itemsOf(bytes: Buffer): Generator<Item, undefined> {
  try {
    for (const reader = new ProtoBytes(bytes); reader.hasFieldBefore(bytes.length);) {
      const tag = reader.uint();
      if (tag === tags.items) yield itemOf(reader.bytes(), itemTags.inList);
      else reader.skip(tag);
    }
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw illegalArgument(
      "the request is not a valid message for BulkIndex; earlier items may have been written",
    );
  }
}

function shardNameOf(bytes: Buffer): ShardName {
  const name = { index_name: "", shard_id: 0 };
  for (const reader = new ProtoBytes(bytes); reader.hasFieldBefore(bytes.length);) {
    const tag = reader.uint();
    if (tag === tags.indexName) name.index_name = reader.text("");
    else if (tag === tags.shardId) name.shard_id = reader.int();
    else reader.skip(tag);
  }
  return name;
}

function itemOf(bytes: Buffer, known: Readonly<Record<"id" | "document", number>>): Item {
  let id = "";
  let document: Buffer | undefined;
  for (const reader = new ProtoBytes(bytes); reader.hasFieldBefore(bytes.length);) {
    const tag = reader.uint();
    if (tag === known.id) id = reader.text("");
    else if (tag === known.document) document = reader.bytes();
    else reader.skip(tag);
  }
  return { doc_id: id, document };
}
