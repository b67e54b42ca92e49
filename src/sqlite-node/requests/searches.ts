/** Runs a search on the primaries of some indices, and merges their hits. */
import { setImmediate as nextIteration } from "node:timers/promises";

import { illegalArgument, RestError } from "../../rest/errors.js";
import type { Clock } from "../../base/clock.js";
import type { AssembledNode } from "../../node-library/assembly.js";
import { forEachLimited } from "../../host/for-each-limited.js";
import { callGraceMs } from "../../node-library/replication/limits.js";
import type { IndexView } from "../../node-library/routing/cluster-view.js";
import { RequestScope } from "../../node-library/routing/request-scope.js";
import type { RequestLimits } from "../../node-library/routing/shard-calls.js";
import {
  itemBytes,
  largeTextLength,
  responseBytesMax,
  searchedShardsCountMax,
  searchMsMax,
  searchWaitMs,
  sentQueryBytesMax,
  shardBytes,
  textBytesPerCharacter,
} from "../limits.js";
import { hitsMax } from "../../search/limits.js";
import { decodeResult, encodeRequest, withIndex } from "../../search/queries/messages.js";
import type { Hit, ShardRequest, ShardResult, SortOrder } from "../../search/queries/messages.js";
import { errorOfFailure } from "./errors.js";
import { commonOrder, compareHits, inOrder } from "./hit-order.js";
import type { SearchedIndex } from "./index-names.js";
import type { Hold } from "./memory-budget.js";
import { largeTurn } from "./sliced.js";
import { SortFields } from "./sort-fields.js";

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

const statusesOfErrors = new Map([
  ["timeout_exception", 504],
  ["no_shard_available_action_exception", 503],
]);

type ShardHits = Extract<ShardResult, { kind: "hits" }>;

/** @throws RestError if the hits cannot be merged, or the node has no memory for them. */
export async function search(
  deps: SearchDeps,
  indices: readonly SearchedIndex[],
  request: ShardRequest,
  hold: Hold,
): Promise<Found> {
  const shards = indices.flatMap(({ index, filters }) =>
    Array.from({ length: index.shardsCount }, (_, number) => ({ index, number, filters })),
  );
  const common = encodeRequest({ ...request, nowMs: Date.now(), acceptsRawSources: true });
  const startMs = deps.clock.monotonicMs();
  const endMs = startMs + Math.min(searchWaitMs, request.timeoutMs ?? Infinity);
  const best = new BestHits(request.size, hold);
  const fittingCount = Math.ceil(sentQueryBytesMax / common.length);
  const countMax = Math.min(searchedShardsCountMax, shards.length, fittingCount);
  hold(countMax * common.length + shards.length * shardBytes);
  const { timeoutMs } = request;
  const runMs = timeoutMs === undefined ? undefined : timeoutMs + callGraceMs;
  const scope = new RequestScope();
  const failures = new Array<ShardFailure | undefined>(shards.length);
  const sortFields = new SortFields();
  let total = 0;
  const searchOne = async ([shardRank, shard]: [number, Shard & SearchedIndex]): Promise<
    RestError | undefined
  > => {
    if (common.length > largeTextLength) await nextIteration();
    const query = withIndex(common, { indexName: shard.index.name, filters: shard.filters });
    const limits = { waitMs: endMs - deps.clock.monotonicMs(), runMs, scope, hold };
    const result =
      windowErrorOf(shard.index, request.size) ?? (await searchShard(deps, shard, query, limits));
    // Holding nothing throws if the request has ended meanwhile, so no further shard is searched.
    hold(0);
    if (result instanceof RestError) {
      if (result.statusCode === 429) return result;
      failures[shardRank] = { ...shard, error: result };
      return undefined;
    }
    const error = sortFields.add(shard.index.name, result.order ?? []);
    if (error === undefined) {
      total += result.total;
      best.add(result, { indexName: shard.index.name, shardRank });
    } else failures[shardRank] = { ...shard, error };
    return undefined;
  };
  const hasTime = (): boolean => deps.clock.monotonicMs() - startMs < (timeoutMs ?? searchMsMax);
  await forEachShard(shards.entries(), { countMax, hasTime }, searchOne).catch((error: unknown) => {
    // The calls that still run must not keep hits whose memory is no longer counted.
    best.hits = [];
    throw error;
  });
  const areAfterMissing = sortFields.correctionOf(request);
  if (areAfterMissing !== undefined)
    return search(deps, indices, { ...request, areAfterMissing }, hold);
  const failed = failures.filter((one) => one !== undefined);
  // A shard that has failed may have the field.
  const error = failed.length === 0 ? sortFields.error : undefined;
  if (error !== undefined) for (const shard of shards) failed.push({ ...shard, error });
  return {
    shardsCount: shards.length,
    failures: failed,
    total,
    hits: best.inOrder(sortFields.order),
  };
}

/**
 * The results of one search can overload a node, so it then continues with one shard at a time.
 *
 * @param searchOne Returns an error if the node of the shard is overloaded.
 */
async function forEachShard<Item>(
  shards: Iterable<Item>,
  { countMax, hasTime }: { readonly countMax: number; readonly hasTime: () => boolean },
  searchOne: (shard: Item) => Promise<RestError | undefined>,
): Promise<void> {
  const postponed: Item[] = [];
  let firstOverload: RestError | undefined;
  await forEachLimited(shards, countMax, async (shard) => {
    const overload = firstOverload ?? (await searchOne(shard));
    firstOverload ??= overload;
    if (overload !== undefined) postponed.push(shard);
  });
  for (const shard of postponed) {
    const overload = countMax > 1 && hasTime() ? await searchOne(shard) : firstOverload;
    // A partial result would hide from the client that it should wait and repeat the search.
    if (overload !== undefined) throw overload;
  }
}

export async function searchShard(
  { router }: Pick<SearchDeps, "router">,
  { index, number }: Shard,
  query: Uint8Array,
  { hold, ...limits }: RequestLimits & { readonly hold: Hold },
): Promise<ShardHits | RestError> {
  const name = { indexName: index.name, indexUuid: index.uuid, shard: number, ...limits };
  const response = await router.searchShard(name, query);
  if (response.result !== "found") return errorOfFailure(response, index);
  const { length } = response.bytes;
  if (length > largeTextLength) {
    hold(length);
    await largeTurn();
    hold(-length);
  }
  const result = decodeResult(response.bytes);
  if (result.kind === "hits") return result;
  return new RestError(statusesOfErrors.get(result.type) ?? 400, result.type, result.reason);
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
  readonly #hold: Hold;
  #order: readonly SortOrder[] = [];
  #heldBytes = 0;

  constructor(countMax: number, hold: Hold) {
    this.#hold = hold;
    this.#countMax = countMax;
  }

  /** A shard that has a sorted field decides the missing value, even if it has no hits. */
  inOrder(order: readonly SortOrder[]): readonly FoundHit[] {
    return inOrder(this.hits, this.#order, order);
  }

  add(
    { hits, order: own = [] }: ShardHits,
    { indexName, shardRank }: Pick<FoundHit, "indexName" | "shardRank">,
  ): void {
    if (hits.length === 0) return;
    const order = commonOrder(this.#order, own);
    const added = inOrder(hits, own, order).map((hit) =>
      Object.assign(hit, { indexName, shardRank }),
    );
    const all = [...inOrder(this.hits, this.#order, order), ...added];
    // The sort is stable, so equal hits of one shard keep their order.
    if (this.hits.length > 0)
      all.sort((one, other) => compareHits(one, other, order) || one.shardRank - other.shardRank);
    this.#order = order;
    this.hits = all.slice(0, this.#countMax);
    const length = this.hits.reduce((sum, hit) => sum + lengthOf(hit), 0);
    if (length > responseBytesMax) {
      throw illegalArgument(
        `the hits have more than ${responseBytesMax} bytes; use a lower [size]`,
      );
    }
    const bytes = textBytesPerCharacter * length + itemBytes * this.hits.length;
    this.#hold(bytes - this.#heldBytes);
    this.#heldBytes = bytes;
  }
}

function lengthOf({ source = "", sort }: Hit): number {
  const texts = sort.filter((value) => typeof value === "string");
  return texts.reduce((sum, { length }) => sum + length, source.length);
}
