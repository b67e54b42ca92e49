/**
 * Encodes records of the cluster state for responses, partly by writing Protobuf bytes directly,
 * and caches the bytes with each record. Records are immutable, so after a change only the changed
 * record is encoded again.
 */
import type { IndexRecord, NodeRecord } from "../../../common/model/model.js";
import { fieldHead, varintLength, writeHead } from "../../../common/net/protocol/field-heads.js";
import { messages } from "../../../common/net/protocol/load.js";
import { primaryLocationOf, type RoutingState, toIndexMetadata, toNodeInfo } from "./convert.js";
import { assert } from "../../../common/base/assert.js";
import type { Clock } from "../../../common/base/clock.js";
import { runToEnd, type Steps } from "../../../common/base/steps.js";
import { keptMetadataBytesMax } from "../limits.js";
import { mappingBytes } from "./encoded-mappings.js";
import { routingTableSteps } from "./encoded-routing.js";
import { Slicer } from "../slicer.js";

/**
 * Protobuf tags, named after their field number: number << 3 | wire type (0 = varint, 2 =
 * length-delimited).
 */
const tag = {
  /** RoutingTable.indices = 2, IndexRoutingTable.shards = 2, the value of a map entry = 2. */
  second: 0x12,
  /**
   * The key of a map entry = 1, IndexRoutingTable.index_name = 1, ShardAllocation.node_id = 1,
   * IndexMetadataResponse.metadata = 1.
   */
  firstText: 0x0a,
  /** The number of a shard: the key of its map entry = 1, ShardRouting.shard_id = 1. */
  firstNumber: 0x08,
  /** ShardRouting.is_primary = 2, ShardAllocation.state = 2. */
  secondNumber: 0x10,
  /** ShardRouting.allocation = 3. */
  third: 0x1a,
} as const;

/** Cache of the encoded records that responses are assembled from, needed once per process. */
export class Fragments {
  readonly #metadata = new WeakMap<IndexRecord, Buffer>();
  #fullMetadata = new WeakMap<IndexRecord, Buffer>();
  #fullBytes = 0;
  readonly #routing = new WeakMap<IndexRecord, Buffer>();
  readonly #copies = new WeakMap<IndexRecord, Buffer>();
  readonly #nodes = new WeakMap<NodeRecord, { seenMs: number | undefined; bytes: Buffer }>();

  /** Part of a ClusterStateResponse with one index, without its mappings. */
  listedIndex(record: IndexRecord): Buffer {
    return cached(this.#metadata, record, () =>
      messages.ClusterStateResponse.serialize({ indices: [toIndexMetadata(record, false)] }),
    );
  }

  hasFullIndex(record: IndexRecord): boolean {
    return this.#fullMetadata.has(record);
  }

  fullIndex(record: IndexRecord): Buffer {
    return cached(this.#fullMetadata, record, () => {
      const others = messages.IndexMetadata.serialize(toIndexMetadata(record, false));
      const bytes = Buffer.concat([others, mappingBytes(record.mappings)]);
      // Indices that share a mapping in the state each have their own copy of it here.
      this.#fullBytes += bytes.length;
      if (this.#fullBytes > keptMetadataBytesMax) {
        this.#fullMetadata = new WeakMap();
        this.#fullBytes = 0;
      }
      return Buffer.concat([fieldHead(tag.firstText, bytes.length), bytes]);
    });
  }

  /** Part of a RoutingTable with one index: only its primaries, or all its copies. */
  routing(record: IndexRecord, withCopies: boolean): Buffer {
    if (!withCopies) return cached(this.#routing, record, () => routingEntryBytes(record));
    return this.#copies.get(record) ?? runToEnd(this.copiesSteps(record));
  }

  /** Like {@link routing} with all copies, for an index that has too many for one step. */
  *copiesSteps(record: IndexRecord): Steps<Buffer> {
    const known = this.#copies.get(record);
    if (known !== undefined) return known;
    const value = yield* routingTableSteps(record);
    const name = Buffer.from(record.name);
    const entry = [
      fieldHead(tag.firstText, name.length),
      name,
      fieldHead(tag.second, value.length),
    ];
    const bytes = entry.reduce((sum, part) => sum + part.length, value.length);
    const encoded = Buffer.concat([fieldHead(tag.second, bytes), ...entry, value]);
    this.#copies.set(record, encoded);
    return encoded;
  }

  /**
   * Part of a ClusterStateResponse with one node. `seenMs` is the wall clock time of its last
   * message, if known.
   */
  listedNode(record: NodeRecord, seenMs: number | undefined): Buffer {
    const known = this.#nodes.get(record);
    if (known?.seenMs === seenMs && known !== undefined) return known.bytes;
    const bytes = messages.ClusterStateResponse.serialize({ nodes: [toNodeInfo(record, seenMs)] });
    this.#nodes.set(record, { seenMs, bytes });
    return bytes;
  }
}

function cached<K extends object>(cache: WeakMap<K, Buffer>, key: K, make: () => Buffer): Buffer {
  const known = cache.get(key);
  if (known !== undefined) return known;
  const encoded = make();
  cache.set(key, encoded);
  return encoded;
}

const stateNumbers: Readonly<Record<RoutingState, number>> = {
  INITIALIZING: 1,
  STARTED: 2,
  UNASSIGNED: 4,
};

const tailsMax = 8_192;
const tails = new Map<string, Buffer>();

/**
 * Encodes the primaries of an index as an entry of `RoutingTable.indices`, ten times as fast as the
 * general encoder. The speed matters because the older coordination nodes, which route client
 * requests, fetch the routing of all indices for every search.
 */
export function routingEntryBytes(record: IndexRecord): Buffer {
  const shardTails = record.shards.map((shard) => {
    const { nodeId, state } = primaryLocationOf(shard);
    return tailOf(nodeId, state);
  });
  let shardsBytes = 0;
  for (const [number, tail] of shardTails.entries()) {
    shardsBytes += fieldSize(shardEntryLength(number, tail));
  }
  const name = Buffer.from(record.name);
  const valueBytes = fieldSize(name.length) + shardsBytes;
  const entryBytes = fieldSize(name.length) + fieldSize(valueBytes);
  // The key of the map entry is the index name, and its value is an IndexRoutingTable with the name
  // again and one entry per shard.
  const out = Buffer.allocUnsafe(fieldSize(entryBytes));
  let at = writeHead(out, tag.second, entryBytes, 0);
  at = writeText(out, name, at);
  at = writeHead(out, tag.second, valueBytes, at);
  at = writeText(out, name, at);
  for (const [number, tail] of shardTails.entries()) at = writeShard(out, number, tail, at);
  assert(at === out.length, "the encoded size must equal the computed size");
  return out;
}

/**
 * Encodes the tail of a ShardRouting (`is_primary` and `allocation`), and caches it in `tails`,
 * because all shards with the same node and state share it.
 */
function tailOf(nodeId: string, state: RoutingState): Buffer {
  const key = `${state}${nodeId}`;
  const known = tails.get(key);
  if (known !== undefined) return known;
  const id = Buffer.from(nodeId);
  const allocationBytes = (id.length === 0 ? 0 : fieldSize(id.length)) + 2;
  const out = Buffer.allocUnsafe(2 + fieldSize(allocationBytes));
  let at = writeHead(out, tag.secondNumber, 1, 0);
  at = writeHead(out, tag.third, allocationBytes, at);
  if (id.length > 0) at = writeText(out, id, at);
  writeHead(out, tag.secondNumber, stateNumbers[state], at);
  if (tails.size >= tailsMax) tails.clear();
  tails.set(key, out);
  return out;
}

function fieldSize(length: number): number {
  return 1 + varintLength(length) + length;
}

/** Returns the encoded size of a ShardRouting, which omits `shard_id` if it is 0. */
function shardValueLength(number: number, tail: Buffer): number {
  return (number === 0 ? 0 : 1 + varintLength(number)) + tail.length;
}

function shardEntryLength(number: number, tail: Buffer): number {
  return 1 + varintLength(number) + fieldSize(shardValueLength(number, tail));
}

function writeShard(out: Buffer, number: number, tail: Buffer, offset: number): number {
  let at = writeHead(out, tag.second, shardEntryLength(number, tail), offset);
  at = writeHead(out, tag.firstNumber, number, at);
  at = writeHead(out, tag.second, shardValueLength(number, tail), at);
  if (number !== 0) at = writeHead(out, tag.firstNumber, number, at);
  out.set(tail, at);
  return at + tail.length;
}

function writeText(out: Buffer, text: Buffer, offset: number): number {
  const at = writeHead(out, tag.firstText, text.length, offset);
  out.set(text, at);
  return at + text.length;
}

/**
 * Encodes a long message in parts, so that other tasks can run between them. Protocol Buffers merge
 * concatenated messages and append their lists.
 */
export async function encodedParts<Message>(
  parts: Iterable<Message>,
  encode: (part: Message) => Buffer,
  clock: Clock,
): Promise<Buffer> {
  const slicer = new Slicer(clock);
  const encoded: Buffer[] = [];
  for (const part of parts) {
    encoded.push(encode(part));
    if (slicer.due()) await slicer.pause();
  }
  return Buffer.concat(encoded);
}
