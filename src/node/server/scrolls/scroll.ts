/**
 * Reads all hits of a point in time, page by page. Invariant: the pages so far are a prefix of the
 * hits of each shard. So a position is the last hit of a shard, and a failed page can be repeated.
 */
import { illegalArgument, RestError } from "../../../common/rest/errors.js";
import { resultBytesMax } from "../../search/limits.js";
import type { ShardRequest } from "../../search/queries/messages.js";
import { sortOptionsOf } from "../../search/queries/sort-syntax.js";
import { responseBytesMax } from "../limits.js";
import type { SearchedIndex } from "../requests/index-names.js";
import type { Hold } from "../requests/memory-budget.js";
import { searchFailed } from "../requests/search-failures.js";
import {
  type Found,
  type SearchDeps,
  type SearchScope,
  searchShards,
} from "../requests/searches.js";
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

/** Size of the hits in one result of a shard. It leaves space for their IDs and sort values. */
const partBytesMax = (4 / 5) * resultBytesMax;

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
    const { size, hitsBytesMax } = this.request;
    const scope = { hold, signal };
    const first = await this.#read(this.positions, size, scope);
    const hits = [...first.found.hits];
    let { positions } = first;
    // Some clients stop at a short page, so it is filled unless the request has a limit in bytes.
    while (hitsBytesMax === undefined && hits.length < size && hasMore(positions)) {
      const part = await this.#read(positions, size - hits.length, scope);
      hits.push(...part.found.hits);
      positions = part.positions;
      requireSendable(hits);
    }
    this.positions = positions;
    return { ...first.found, hits, total: positions.reduce((sum, { total }) => sum + total, 0) };
  }

  copy(): Scroll {
    const copy = new Scroll(this.#deps, this.shards, this.request);
    copy.positions = this.positions;
    return copy;
  }

  async close(): Promise<void> {
    await closePoints(this.#deps, this.shards);
  }

  /** `_doc` has no order across shards. */
  get #isUnordered(): boolean {
    return sortOptionsOf(this.request.sort)[0]?.name === "_doc";
  }

  async #read(
    before: Scroll["positions"],
    size: number,
    scope: SearchScope,
  ): Promise<{ found: Found; positions: ShardPosition[] }> {
    const request = {
      // If a shard shortens its result, the hits of other shards overtake its next ones.
      ...((this.#isUnordered || this.shards.length === 1) && { hitsBytesMax: partBytesMax }),
      ...this.request,
      size,
      ...(before && { totalMax: 0, aggregations: undefined }),
    };
    const shards = before === undefined ? this.shards : this.#shardsAfter(before, size);
    const found = await searchShards(this.#deps, shards, request, scope);
    if (found.failures.length > 0) throw searchFailed(found);
    const positions = [
      ...(before ?? found.shardTotals.map((total) => ({ total, remainingCount: total }))),
    ] as ShardPosition[];
    for (const { shardRank, sequence } of found.hits) {
      const { total = 0, remainingCount = 0 } = positions[shardRank] ?? {};
      positions[shardRank] = { total, remainingCount: remainingCount - 1, sequence };
    }
    if (found.hits.length === 0 && hasMore(positions)) throw earlyEndOf(this.request);
    return { found, positions };
  }

  /** A shard with the size 0 still gets the search, which keeps its point alive. */
  #shardsAfter(positions: readonly ShardPosition[], hitsCount: number): PointShard[] {
    // Without an order, no shard needs to send hits that the page would omit.
    const isUnordered = this.#isUnordered;
    let freeCount = hitsCount;
    return this.shards.map((shard, at) => {
      const { remainingCount = 0, sequence } = positions[at] ?? {};
      const size = Math.min(remainingCount, freeCount);
      if (isUnordered) freeCount -= size;
      return { ...shard, members: { ...shard.members, size, afterSequence: sequence } };
    });
  }
}

function hasMore(positions: readonly ShardPosition[]): boolean {
  return positions.some(({ remainingCount }) => remainingCount > 0);
}

function requireSendable(hits: Found["hits"]): void {
  let length = 0;
  for (const { source = "", details = "" } of hits) length += source.length + details.length;
  if (length > responseBytesMax)
    throw illegalArgument(`the hits have more than ${responseBytesMax} bytes; use a lower [size]`);
}

function earlyEndOf({ hitsBytesMax, details }: ShardRequest): RestError {
  if (hitsBytesMax !== undefined)
    return illegalArgument(`a document has more than ${hitsBytesMax} bytes`);
  if (details !== undefined)
    return illegalArgument(`a hit has more than ${partBytesMax} bytes; request fewer fields`);
  const reason = "the scroll has fewer hits than its total; start a new one, and report this error";
  return new RestError(500, "illegal_state_exception", reason);
}
