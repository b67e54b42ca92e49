/** The request and the result of a search on one shard. Both are JSON that keeps all digits. */
import { Buffer } from "node:buffer";
import { parseJson, type ExactNumber } from "../../../common/base/exact-number.js";
import { textOf } from "../blocks/body.js";
import { bufferOf } from "../blocks/bytes.js";
import type { Kind } from "../fields/rule.js";
import { resultBytesMax, shardHitsMax } from "../limits.js";
import { invalidValue, type RequestError } from "../request-error.js";
import type { Key } from "../fields/keys.js";

/** `query`, `sort` and `searchAfter` are in OpenSearch's format. The shard validates them. */
export interface ShardRequest {
  /** Default: `match_all`. */
  readonly query?: unknown;
  readonly sort?: unknown;
  readonly searchAfter?: unknown;
  /** For a shard without a sorted field: true where `searchAfter` stands for a missing value. */
  readonly areAfterMissing?: readonly boolean[];
  /** The sum of the client's `from` and `size`. With 0, the shard only counts. */
  readonly size: number;
  readonly includesSources: boolean;
  /** If true, the hits and their sources may follow the JSON of the result, which is faster. */
  readonly acceptsPieces?: boolean;
  /** If given, the hits end before their sources exceed this size. */
  readonly hitsBytesMax?: number;
  /** If given, the shard can stop counting at this total. */
  readonly totalMax?: number | undefined;
  /** The time of `now` in date math, so that all shards use the same one. */
  readonly nowMs?: number;
  readonly timeoutMs?: number | undefined;
  /** The value of the sort key `_index`. */
  readonly indexName?: string;
  /** Queries of aliases, one of which a document must match. Older nodes send [] for none. */
  readonly filters?: readonly unknown[];

  // Format 1 ignores the members from here on.
  /** A random number by which the sender can cancel the search. */
  readonly searchId?: number;
  /** In a point in time: the hits begin after the one with this sequence number. */
  readonly afterSequence?: number | undefined;
  /** Applies to the hits and their total, but not to aggregations. */
  readonly postFilter?: unknown;
  readonly scoreMin?: number | undefined;
  /** Multiplies all scores. */
  readonly boost?: number | undefined;
  readonly details?: DetailsRequest | undefined;
  /** If true, `matched_queries` has the score of each name. */
  readonly scoresNames?: boolean | undefined;
  readonly aggregations?: AggregationsRequest | undefined;
  /** The shards of the search share the memory for aggregations. A single one finishes them. */
  readonly shardsCount?: number;

  // Release 0.7 ignores the members from here on.
  /** With more hits than this, the shard may send only their order. See {@link Hit.sequence}. */
  readonly wholeHitsCountMax?: number | undefined;
  /** Asks for the documents of such hits, instead of a search. */
  readonly fetched?: { readonly origin: string; readonly numbers: readonly number[] };
  /** If true, the shard may omit the inner aggregations of many terms. */
  readonly defersInner?: boolean | undefined;
  /** If true, `summaries` can be a list, with one for each slice of the shard. */
  readonly acceptsSlices?: boolean | undefined;
  /** For each deferrable aggregation: the only terms that need their inner aggregations. */
  readonly innerKeys?: readonly (readonly Key[])[];
  /** For a shard without a sorted field: true where its `missing` value sorts before `searchAfter`. */
  readonly areMissingPassed?: readonly boolean[];
  /** Hits have scores even if `sort` does not use them. The result must have `scoreMax`. */
  readonly tracksScores?: boolean | undefined;
  /** The search ends at this hit, in the order of storage. The result must have `isTerminated`. */
  readonly terminatesAfter?: number | undefined;
}

export interface AggregationsRequest {
  /** In OpenSearch's format. */
  readonly body: unknown;
  /** The search for each `top_hits` in the body. */
  readonly hits: readonly ShardRequest[];
  readonly bucketsCountMax?: number;
}

/** Further parts of each hit, in OpenSearch's format. */
export interface DetailsRequest {
  readonly fields?: unknown;
  readonly docvalueFields?: unknown;
  readonly storedFields?: readonly string[] | undefined;
  readonly highlight?: unknown;
}

/**
 * As in OpenSearch, a missing keyword is null, and a missing number is the highest or lowest value
 * of its type, which can be the string `Infinity` or `-Infinity`. Keywords sort by UTF-8 bytes.
 */
export type SortValue = string | number | ExactNumber | null;

export interface Hit {
  readonly id: string;
  /** Null if the sort order does not use scores. */
  readonly score: number | null;
  /** Empty if the request has no `sort`. */
  readonly sort: readonly SortValue[];
  /** In a result with an origin: the number by which the shard finds the document again. */
  readonly sequence: number;
  readonly term: number;
  readonly version: number;
  /** The JSON text that the client sent. */
  readonly source?: string | undefined;
  /** Can replace `source` until the result is encoded, if the request accepts pieces. */
  readonly rawSource?: Uint8Array | undefined;
  /** The declared fields with a value that does not fit. */
  readonly ignored?: readonly string[];
  /** A JSON object with at least one of `fields`, `highlight` and `matched_queries`. */
  readonly details?: string | undefined;
}

/** The meaning of one position in {@link Hit.sort}. */
export interface SortOrder {
  readonly isKeyword: boolean;
  readonly isDescending: boolean;
  readonly isMissingFirst: boolean;
  /** Format 1 omits the members from here on. */
  readonly kind?: Kind;
  /** The value of a document without the field. */
  readonly missing?: SortValue;
  /** Set if neither the mapping nor a document of the shard has the field. */
  readonly unknownName?: string;
  /** True if the search must fail unless another shard knows that field. */
  readonly isRequired?: boolean;
  /** True if `missing` is from the request, and so can sort between other values. */
  readonly hasGivenMissing?: true;
}

export type ShardResult =
  | {
      readonly kind: "hits";
      readonly total: number;
      readonly hits: readonly Hit[];
      /** Omitted if the request only counts. */
      readonly order?: readonly SortOrder[];
      /** The JSON of the aggregations. */
      readonly summaries?: string;
      /** True if the shard has no documents. Releases before 0.8 omit it. */
      readonly isEmpty?: true;
      /** Names the open copy and its rules. Unless they were fetched, the hits lack their documents. */
      readonly origin?: string;
      /** True if the shard has omitted inner aggregations. */
      readonly lacksInner?: true;
      /** The best score of all matches, or null without one. */
      readonly scoreMax?: number | null;
      /** True if `terminatesAfter` has omitted a hit. */
      readonly isTerminated?: boolean;
      /** Only within a node, for the result of a slice: the state of the copy, and `totalMax`. */
      readonly slice?: { readonly state: string; readonly totalMax?: number | undefined };
    }
  /** The request is invalid, or it took too long. Then the type is `timeout_exception`. */
  | {
      readonly kind: "rejected";
      readonly type: string;
      readonly reason: string;
      /** True if the same search will succeed after a rebuild that is under way. */
      readonly isPending?: boolean;
    };

export function encodeRequest(request: ShardRequest): Uint8Array {
  return Buffer.from(JSON.stringify(request));
}

/** Adds or replaces members of an encoded request, so that a large query is converted only once. */
export function withMembers(
  request: Uint8Array,
  members: Partial<ShardRequest> & { readonly indexName: string },
): Uint8Array {
  const rest = Buffer.from(`,${JSON.stringify(members).slice(1)}`);
  return Buffer.concat([request.subarray(0, -1), rest]);
}

export function decodeRequest(bytes: Uint8Array): ShardRequest {
  return parseJson(textOf(bytes)) as ShardRequest;
}

/** Separates the pieces of a result. JSON never contains it. */
const separator = "\0";

export function encodeResult(result: ShardResult, request?: ShardRequest): Uint8Array {
  const isRaw = result.kind === "hits" && request?.acceptsPieces === true;
  const text = isRaw ? piecesOf(result).join(separator) : JSON.stringify(result);
  const sources = isRaw
    ? result.hits.map(({ rawSource }) => rawSource).filter((one) => one !== undefined)
    : [];
  const length = sources.reduce((sum, one) => sum + 1 + one.length, Buffer.byteLength(text));
  // Its own memory lets a thread send the result without a copy.
  const bytes = Buffer.allocUnsafeSlow(length);
  let end = bytes.write(text);
  for (const source of sources) {
    bytes[end] = separator.charCodeAt(0);
    bytes.set(source, end + 1);
    end += 1 + source.length;
  }
  return bytes;
}

/** Lists are faster to write and to parse than objects. */
type HitRow = readonly [
  id: string,
  sequence: number,
  term: number,
  version: number,
  score: Hit["score"],
  sort: Hit["sort"],
  rare?: Partial<Pick<Hit, "ignored" | "details">>,
];

function rowOf({ id, sequence, term, version, score, sort, ignored, details }: Hit): HitRow {
  if ((ignored ?? details) === undefined) return [id, sequence, term, version, score, sort];
  return [id, sequence, term, version, score, sort, { ...(ignored && { ignored }), details }];
}

function hitOf([id, sequence, term, version, score, sort, rare]: HitRow, source?: string): Hit {
  const hit = { id, sequence, term, version, score, sort, source };
  return rare === undefined ? hit : { ...hit, ...rare };
}

/** The hits are a separate piece, because large numbers in the order need the slow parser. */
function piecesOf({ hits, ...others }: Extract<ShardResult, { kind: "hits" }>): string[] {
  const sources = hits.map(({ source }) => source).filter((source) => source !== undefined);
  return [JSON.stringify(others), JSON.stringify(hits.map(rowOf)), ...sources];
}

export function decodeResult(bytes: Uint8Array): ShardResult {
  const buffer = bufferOf(bytes);
  let start = 0;
  // Each source gets its own string, so that a kept hit does not keep the others in memory.
  const next = (): string => {
    const [from, end] = [start, buffer.indexOf(0, start)];
    start = (end < 0 ? buffer.length : end) + 1;
    return buffer.toString("utf8", from, start - 1);
  };
  const result = parseJson(next()) as ShardResult;
  if (result.kind !== "hits" || start >= buffer.length) return result;
  const rows = parseJson(next()) as HitRow[];
  const hasSources = start < buffer.length;
  return { ...result, hits: rows.map((row) => hitOf(row, hasSources ? next() : undefined)) };
}

export function tooLarge(): RequestError {
  return invalidValue(`the hits have more than ${resultBytesMax} bytes; use a lower [size]`);
}

/**
 * Runs a search within the limit for hits. A higher `size` is valid if the shard has fewer hits.
 *
 * @throws RequestError
 */
export function withLimitedHits(
  request: ShardRequest,
  search: (request: ShardRequest) => ShardResult,
): ShardResult {
  const { size } = request;
  if (!Number.isInteger(size) || size < 0) throw invalidValue("from + size must not be negative");
  const result = search({ ...request, size: Math.min(size, shardHitsMax + 1) });
  if (result.kind !== "hits" || result.hits.length <= shardHitsMax) return result;
  throw invalidValue(
    `a shard has more than ${shardHitsMax} of the hits; use a lower [size], and [search_after]`,
  );
}

/** Finds the ID without parsing the request. A query can contain the same text, so it can be wrong. */
export function searchIdIn(request: Uint8Array): number | undefined {
  const [bytes, name] = [bufferOf(request), '"searchId":'];
  const start = bytes.lastIndexOf(name) + name.length;
  return start < name.length
    ? undefined
    : Number.parseInt(bytes.toString("latin1", start, start + 16), 10);
}

/** Like {@link searchIdIn}, it can be wrong. */
export function mayAcceptSlices(request: Uint8Array): boolean {
  return bufferOf(request).includes('"acceptsSlices":true');
}
