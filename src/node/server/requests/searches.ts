/** Runs a search on the primaries of some indices, and merges their hits. */
import { randomInt } from "node:crypto";
import { setImmediate as nextIteration } from "node:timers/promises";

import { illegalArgument, RestError } from "../../../common/rest/errors.js";
import type { Clock } from "../../../common/base/clock.js";
import { parseJson } from "../../../common/base/exact-number.js";
import type { AssembledNode } from "../../library/assembly.js";
import { forEachLimited } from "../../../common/host/for-each-limited.js";
import { callGraceMs } from "../../library/replication/limits.js";
import type { IndexView } from "../../library/routing/cluster-view.js";
import { RequestScope } from "../../library/routing/request-scope.js";
import {
  largeTextLength,
  searchedShardsCountMax,
  searchMsMax,
  searchWaitMs,
  sentQueryBytesMax,
  shardBytes,
} from "../limits.js";
import { hitsMax } from "../../search/limits.js";
import { encodeRequest, type ShardRequest, withMembers } from "../../search/queries/messages.js";
import { encodeCommand, type PointName } from "../points/commands.js";
import { BestHits, type FoundHit } from "./best-hits.js";
import type { SearchedIndex } from "./index-names.js";
import type { Hold } from "./memory-budget.js";
import { needsFormat2, searchShard, sendCommand } from "./shard-requests.js";
import type { Shard, ShardHits } from "./shard-requests.js";
import { SortFields } from "./sort-fields.js";
import { Summaries } from "./summaries.js";
import type { Key } from "../../search/fields/keys.js";

export interface SearchDeps extends Pick<AssembledNode, "router"> {
  readonly clock: Pick<Clock, "monotonicMs">;
}

export interface SearchedShard extends Shard {
  /** These replace the members of the request. */
  readonly members: Partial<ShardRequest>;
  readonly point?: PointName;
}

export interface SearchScope {
  readonly hold: Hold;
  /** Cancels the search, also on the shards. */
  readonly signal?: AbortSignal | undefined;
  /** Needed for `defersInner`. Takes the aggregations of the shards, and returns `innerKeys`. */
  readonly innerKeysIn?: (summaries: readonly string[]) => Promise<Key[][]>;
}

export interface ShardFailure extends Shard {
  readonly error: RestError;
}

export interface Found {
  readonly shardsCount: number;
  /** These shards cannot have a match, so they were not searched. */
  readonly skippedCount?: number;
  /** The other fields lack the documents of these shards. */
  readonly failures: readonly ShardFailure[];
  /** True if no shard has found a document, and each index with documents rejects the search. */
  readonly isRejected?: boolean;
  readonly total: number;
  readonly shardTotals: readonly number[];
  readonly hits: readonly FoundHit[];
  /** The aggregations of each shard. */
  readonly summaries?: readonly string[];
  /** Only with `track_scores`, and a match. */
  readonly scoreMax?: number | undefined;
  /** Only with `terminate_after`. */
  readonly isTerminated?: boolean | undefined;
}

export function shardsOf(
  indices: readonly (SearchedIndex & Pick<ShardRequest, "boost">)[],
): SearchedShard[] {
  return indices.flatMap(({ index, filter, boost }) => {
    const members = {
      boost,
      ...(filter.is === "any" && { filters: filter.queries.map(parseJson) }),
    };
    return Array.from({ length: index.shardsCount }, (_, number) => ({ index, number, members }));
  });
}

/** @throws RestError if the hits cannot be merged, or the node has no memory for them. */
export async function searchShards(
  deps: SearchDeps,
  shards: readonly SearchedShard[],
  request: ShardRequest,
  scope: SearchScope,
): Promise<Found> {
  const { hold, signal, innerKeysIn } = scope;
  const startMs = deps.clock.monotonicMs();
  // Several shards already use several threads.
  const acceptsSlices = shards.length === 1 ? request.acceptsSlices : undefined;
  const sent = { shardsCount: shards.length, ...request, acceptsSlices };
  const { send, cancel, bytes } = senderOf(deps, sent, scope);
  const fittingCount = Math.ceil(sentQueryBytesMax / bytes);
  const countMax = Math.min(searchedShardsCountMax, shards.length, fittingCount);
  hold(countMax * bytes + shards.length * shardBytes);
  const results = new ShardResults(shards, request, hold);
  const searchOne = async ([shardRank, shard]: RankedShard): Promise<RestError | undefined> => {
    const result =
      windowErrorOf(shard.index, request.size) ??
      formatErrorOf(shard, request) ??
      obeying(request, await send(shard));
    // Holding nothing throws if the request has ended meanwhile, so no further shard is searched.
    hold(0);
    if (result instanceof RestError && result.statusCode === 429) return result;
    results.add(shardRank, shard, result);
    return undefined;
  };
  const { timeoutMs = searchMsMax } = request;
  const limits = {
    countMax,
    hasTime: (): boolean => deps.clock.monotonicMs() - startMs < timeoutMs,
  };
  signal?.addEventListener("abort", cancel);
  try {
    await forEachShard(shards.entries(), limits, searchOne);
    if (innerKeysIn !== undefined && results.deferred.length > 0) {
      const innerKeys = await innerKeysIn(results.summaries.all);
      const repeated = results.deferred.map(([rank, shard]): RankedShard => [
        rank,
        { ...shard, members: { ...shard.members, innerKeys } },
      ]);
      await forEachShard(repeated, limits, searchOne);
    }
  } catch (error) {
    // The calls that still run must not keep hits whose memory is no longer counted.
    results.best.hits = [];
    cancel();
    throw error;
  } finally {
    signal?.removeEventListener("abort", cancel);
  }
  const correction = results.sortFields.correctionOf(request);
  if (correction === undefined) return results.found();
  return searchShards(deps, shards, { ...request, ...correction }, scope);
}

type RankedShard = readonly [shardRank: number, shard: SearchedShard];

class ShardResults {
  readonly best: BestHits;
  readonly summaries: Summaries;
  readonly sortFields = new SortFields();
  /** They must be searched again, so that their hits and aggregations are from one state. */
  readonly deferred: RankedShard[] = [];
  readonly #shards: readonly SearchedShard[];
  readonly #failures: (ShardFailure | undefined)[] = [];
  readonly #totals: number[];
  readonly #searchedNames = new Set<string>();
  #scoreMax: number | undefined;
  #isTerminated = false;

  constructor(shards: readonly SearchedShard[], { size }: ShardRequest, hold: Hold) {
    this.#shards = shards;
    this.#totals = shards.map(() => 0);
    this.best = new BestHits(size, hold);
    this.summaries = new Summaries(hold);
  }

  /** @throws RestError */
  add(shardRank: number, shard: SearchedShard, result: ShardHits | RestError): void {
    const indexName = shard.index.name;
    const error =
      result instanceof RestError ? result : this.sortFields.add(indexName, result.order ?? []);
    if (error?.type === "too_many_buckets_exception") throw error;
    if (error !== undefined) this.#failures[shardRank] = { ...shard, error };
    const hits = error === undefined && !(result instanceof RestError) ? result : undefined;
    this.summaries.set(shardRank, hits?.summaries);
    if (hits?.lacksInner === true) this.deferred.push([shardRank, shard]);
    else if (hits !== undefined) {
      this.#totals[shardRank] = hits.total;
      this.#note(indexName, hits);
      this.best.add(hits, { indexName, shardRank });
    }
  }

  #note(indexName: string, { isEmpty, isTerminated, scoreMax }: ShardHits): void {
    if (isEmpty !== true) this.#searchedNames.add(indexName);
    this.#isTerminated ||= isTerminated === true;
    if (typeof scoreMax === "number") this.#scoreMax = Math.max(scoreMax, this.#scoreMax ?? 0);
  }

  found(): Found {
    const { best, sortFields } = this;
    const failures = this.#failures.filter((one) => one !== undefined);
    // A shard that has failed may have the field.
    const error = failures.length === 0 ? sortFields.error : undefined;
    if (error !== undefined) for (const shard of this.#shards) failures.push({ ...shard, error });
    const total = this.#totals.reduce((sum, one) => sum + one, 0);
    return {
      shardsCount: this.#shards.length,
      failures,
      isRejected: total + best.hits.length === 0 && areAllRejecting(this.#searchedNames, failures),
      total,
      shardTotals: this.#totals,
      scoreMax: this.#scoreMax,
      isTerminated: this.#isTerminated,
      summaries: this.summaries.all,
      hits: best.inOrder(sortFields.order),
    };
  }
}

/** A shard that lacks the field of a query can accept what the others of its index reject. */
function areAllRejecting(names: ReadonlySet<string>, failures: readonly ShardFailure[]): boolean {
  const rejections = failures.filter(({ error }) => error.statusCode === 400);
  const rejecting = new Set(rejections.map(({ index }) => index.name));
  return rejecting.size > 0 && [...names].every((name) => rejecting.has(name));
}

interface Sender {
  /** The size of the request. */
  readonly bytes: number;
  readonly send: (shard: SearchedShard) => Promise<ShardHits | RestError>;
  readonly cancel: () => void;
}

function senderOf(deps: SearchDeps, request: ShardRequest, { hold, signal }: SearchScope): Sender {
  const searchId = randomInt(2 ** 47);
  const common = encodeRequest({
    nowMs: Date.now(),
    ...request,
    searchId,
    acceptsPieces: true,
  });
  const { timeoutMs } = request;
  const endMs = deps.clock.monotonicMs() + Math.min(searchWaitMs, timeoutMs ?? Infinity);
  const runMs = timeoutMs === undefined ? undefined : timeoutMs + callGraceMs;
  const scope = new RequestScope();
  const running = new Set<Shard>();
  return {
    bytes: common.length,
    async send(shard) {
      if (common.length > largeTextLength) await nextIteration();
      if (signal?.aborted === true)
        throw new RestError(400, "task_cancelled_exception", "the search was cancelled");
      const { index, members, point } = shard;
      const plain = withMembers(common, { ...members, indexName: index.name });
      const query = point === undefined ? plain : encodeCommand({ is: "search", ...point }, plain);
      const waitMs = endMs - deps.clock.monotonicMs();
      const limits = { waitMs, runMs, scope, hold, timeoutMs, signal };
      running.add(shard);
      return searchShard(deps, shard, query, limits).finally(() => running.delete(shard));
    },
    cancel() {
      for (const shard of running)
        sendCommand(deps, shard, { is: "cancel", searchId }).catch(() => undefined);
      running.clear();
    },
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

function windowErrorOf({ settings }: IndexView, size: number): RestError | undefined {
  const max = Number(settings.custom["index.max_result_window"] ?? hitsMax);
  if (!(size > max)) return undefined;
  return illegalArgument(
    `Result window is too large, from + size must be less than or equal to: [${max}] but was ` +
      `[${size}]; use [search_after] to get more hits`,
  );
}

/** A node of release 0.7 ignores these members, which shows in its result. */
function obeying(request: ShardRequest, result: ShardHits | RestError): ShardHits | RestError {
  if (result instanceof RestError) return result;
  const name = [
    request.tracksScores === true && result.scoreMax === undefined && "track_scores",
    request.terminatesAfter !== undefined && result.isTerminated === undefined && "terminate_after",
  ].find((one) => one !== false);
  if (name === undefined) return result;
  return illegalArgument(`the node of this shard does not know [${name}]; upgrade all data nodes`);
}

/** A node of release 0.6 would ignore these members. */
function formatErrorOf(
  { index, members }: SearchedShard,
  request: ShardRequest,
): RestError | undefined {
  if (index.format > 1) return undefined;
  const features = {
    aggs: request.aggregations,
    post_filter: request.postFilter,
    min_score: request.scoreMin,
    track_scores: request.tracksScores,
    terminate_after: request.terminatesAfter,
    indices_boost: members.boost,
    fields: request.details?.fields,
    docvalue_fields: request.details?.docvalueFields,
    stored_fields: request.details?.storedFields,
    highlight: request.details?.highlight,
  };
  const [name] = Object.entries(features).find(([, value]) => value !== undefined) ?? [];
  return name === undefined ? undefined : needsFormat2(`[${name}]`, index);
}
