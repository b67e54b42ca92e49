/**
 * Reads all hits of a point in time, page by page. Invariant: the pages so far are a prefix of the
 * hits of each shard. So a position is the last hit of a shard, and a failed page can be repeated.
 */
import { illegalArgument, RestError } from "../../rest/errors.js";
import type { ShardRequest } from "../../search/queries/messages.js";
import { sortOptionsOf } from "../../search/queries/sort-syntax.js";
import type { SearchedIndex } from "../requests/index-names.js";
import type { Hold } from "../requests/memory-budget.js";
import { searchFailed } from "../requests/search-failures.js";
import { type Found, type SearchDeps, searchShards } from "../requests/searches.js";
import { closePoints, openPoints, type PointOptions, type PointShard } from "./points.js";

export interface ScrollOptions extends PointOptions {
  readonly request: ShardRequest;
}

export interface ShardPosition {
  readonly total: number;
  readonly remainingCount: number;
  /** Of the last hit. */
  readonly sequence?: number;
}

export class Scroll {
  readonly shards: readonly PointShard[];
  readonly request: ShardRequest;
  /** By shard. Undefined before the first page. */
  positions: readonly ShardPosition[] | undefined;
  readonly #deps: SearchDeps;

  /** @throws RestError */
  static async open(
    deps: SearchDeps,
    indices: readonly SearchedIndex[],
    { request, ...options }: ScrollOptions,
  ): Promise<Scroll> {
    const shards = await openPoints(deps, indices, options);
    return new Scroll(deps, shards, { nowMs: Date.now(), ...request, totalMax: undefined });
  }

  constructor(deps: SearchDeps, shards: readonly PointShard[], request: ShardRequest) {
    this.#deps = deps;
    this.shards = shards;
    this.request = request;
  }

  /** Returns no hits only at the end. @throws RestError if any shard fails */
  async next(hold: Hold, signal?: AbortSignal): Promise<Found> {
    const before = this.positions;
    const request = { ...this.request, ...(before && { totalMax: 0, aggregations: undefined }) };
    const shards = before === undefined ? this.shards : this.#shardsAfter(before);
    const found = await searchShards(this.#deps, shards, request, { hold, signal });
    if (found.failures.length > 0) throw searchFailed(found);
    const positions = [
      ...(before ?? found.shardTotals.map((total) => ({ total, remainingCount: total }))),
    ] as ShardPosition[];
    for (const { shardRank, sequence } of found.hits) {
      const { total = 0, remainingCount = 0 } = positions[shardRank] ?? {};
      positions[shardRank] = { total, remainingCount: remainingCount - 1, sequence };
    }
    if (found.hits.length === 0 && positions.some(({ remainingCount }) => remainingCount > 0))
      throw earlyEndOf(request);
    this.positions = positions;
    return { ...found, total: positions.reduce((sum, { total }) => sum + total, 0) };
  }

  async close(): Promise<void> {
    await closePoints(this.#deps, this.shards);
  }

  /** A shard with the size 0 still gets the search, which keeps its point alive. */
  #shardsAfter(positions: readonly ShardPosition[]): PointShard[] {
    // `_doc` has no order across shards, so no shard needs to send hits that the page would omit.
    const isUnordered = sortOptionsOf(this.request.sort)[0]?.name === "_doc";
    let freeCount = this.request.size;
    return this.shards.map((shard, at) => {
      const { remainingCount = 0, sequence } = positions[at] ?? {};
      const size = Math.min(remainingCount, freeCount);
      if (isUnordered) freeCount -= size;
      return { ...shard, members: { ...shard.members, size, afterSequence: sequence } };
    });
  }
}

function earlyEndOf({ hitsBytesMax }: ShardRequest): RestError {
  if (hitsBytesMax !== undefined)
    return illegalArgument(`a document has more than ${hitsBytesMax} bytes`);
  const reason = "the scroll has fewer hits than its total; start a new one, and report this error";
  return new RestError(500, "illegal_state_exception", reason);
}
