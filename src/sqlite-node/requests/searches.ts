/** Runs a search on the primaries of some indices, and merges their hits. */
import { illegalArgument, RestError } from "../../api/rest/errors.js";
import type { Clock } from "../../base/clock.js";
import type { AssembledNode } from "../../node-library/assembly.js";
import { forEachLimited } from "../../node-library/async.js";
import type { IndexView } from "../../node-library/routing/cluster-view.js";
import { hitsMax, responseBytesMax, searchedShardsCountMax, searchWaitMs } from "../limits.js";
import { decodeResult, encodeRequest, withIndex } from "../queries/messages.js";
import type { Hit, ShardRequest, ShardResult, SortOrder } from "../queries/messages.js";
import { errorOfFailure } from "./errors.js";
import { compareHits } from "./hit-order.js";
import type { SearchedIndex } from "./index-names.js";

export interface SearchDeps extends Pick<AssembledNode, "router"> {
  readonly clock: Pick<Clock, "monotonicMs">;
}

export interface Shard {
  readonly index: IndexView;
  readonly number: number;
}

export interface FoundHit extends Hit {
  readonly indexName: string;
  /** Position of its shard in the search, which orders equal hits. */
  readonly shardRank: number;
}

export interface ShardFailure extends Shard {
  readonly error: RestError;
}

export interface Found {
  readonly shardsCount: number;
  /** The other fields lack the documents of these shards. */
  readonly failures: readonly ShardFailure[];
  readonly total: number;
  readonly hits: readonly FoundHit[];
}

type ShardHits = Extract<ShardResult, { kind: "hits" }>;

/** @throws RestError if the hits cannot be merged. */
export async function search(
  deps: SearchDeps,
  indices: readonly SearchedIndex[],
  request: ShardRequest,
): Promise<Found> {
  const shards = indices.flatMap(({ index, filters }) =>
    Array.from({ length: index.shardsCount }, (_, number) => ({ index, number, filters })),
  );
  const common = encodeRequest(request);
  const endMs = deps.clock.monotonicMs() + Math.min(searchWaitMs, request.timeoutMs ?? Infinity);
  const best = new BestHits(request.size);
  const failures = new Array<ShardFailure | undefined>(shards.length);
  let total = 0;
  await forEachLimited(shards.entries(), searchedShardsCountMax, async ([shardRank, shard]) => {
    const query = withIndex(common, { indexName: shard.index.name, filters: shard.filters });
    const result =
      windowErrorOf(shard.index, request.size) ??
      (await searchShard(deps, shard, query, endMs - deps.clock.monotonicMs()));
    if (result instanceof RestError) {
      failures[shardRank] = { ...shard, error: result };
      return;
    }
    total += result.total;
    best.add(result, { indexName: shard.index.name, shardRank });
  });
  const failed = failures.filter((one) => one !== undefined);
  return { shardsCount: shards.length, failures: failed, total, hits: best.hits };
}

export async function searchShard(
  { router }: Pick<SearchDeps, "router">,
  { index, number }: Shard,
  query: Uint8Array,
  waitMs?: number,
): Promise<ShardHits | RestError> {
  const name = { indexName: index.name, indexUuid: index.uuid, shard: number, waitMs };
  const response = await router.searchShard(name, query);
  if (response.result !== "found") return errorOfFailure(response, index);
  const result = decodeResult(response.bytes);
  if (result.kind === "hits") return result;
  return new RestError(result.type === "timeout_exception" ? 504 : 400, result.type, result.reason);
}

function windowErrorOf({ settings }: IndexView, size: number): RestError | undefined {
  const max = Math.min(Number(settings.custom["index.max_result_window"] ?? hitsMax), hitsMax);
  if (!(size > max)) return undefined;
  return illegalArgument(
    `Result window is too large, from + size must be less than or equal to: [${max}] but was ` +
      `[${size}]; use [search_after] to get more hits`,
  );
}

/** Keeps only the hits that can still be in the response. */
class BestHits {
  hits: FoundHit[] = [];
  readonly #countMax: number;
  #order: readonly SortOrder[] | undefined;

  constructor(countMax: number) {
    this.#countMax = countMax;
  }

  add({ hits, order = [] }: ShardHits, place: Pick<FoundHit, "indexName" | "shardRank">): void {
    if (hits.length === 0) return;
    if (this.#order?.some((key, at) => key.isKeyword !== order[at]?.isKeyword) === true) {
      throw illegalArgument(
        "cannot sort by a field that is a keyword in one shard and a number in another; " +
          "set [unmapped_type] to the type of the field, or search the indices separately",
      );
    }
    this.#order = order;
    // The sort is stable, so equal hits of one shard keep their order.
    this.hits = [...this.hits, ...hits.map((hit) => ({ ...hit, ...place }))]
      .sort((one, other) => compareHits(one, other, order) || one.shardRank - other.shardRank)
      .slice(0, this.#countMax);
    const length = this.hits.reduce((sum, { source = "" }) => sum + source.length, 0);
    if (length <= responseBytesMax) return;
    throw illegalArgument(`the hits have more than ${responseBytesMax} bytes; use a lower [size]`);
  }
}
