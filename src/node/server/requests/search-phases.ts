/**
 * Saves work in a search on several shards. No step changes the result.
 *
 * 1. Shards whose values are outside a required range are skipped.
 * 2. A shard with many hits sends only their order. One with many terms sends only their counts,
 *    and is then searched again, with inner aggregations for the winners.
 * 3. The documents of the best hits are fetched. If that fails, the search runs in one phase.
 */
import { randomInt } from "node:crypto";
import { forEachLimited } from "../../../common/host/for-each-limited.js";
import { RestError } from "../../../common/rest/errors.js";
import { innerKeysIn } from "../../search/aggregations/merge.js";
import type { Tree } from "../../search/aggregations/parse.js";
import { rangeQueriesIn } from "../../search/matching/required-ranges.js";
import { encodeRequest, type ShardRequest, withMembers } from "../../search/queries/messages.js";
import {
  fetchedHitsCountMin,
  largeTextLength,
  searchedShardsCountMax,
  skipCheckMs,
  searchMsMax,
} from "../limits.js";
import { encodeCommand, decodeReply } from "../points/commands.js";
import { type FoundHit, heldBytesOf, lengthOfHits, requireFewBytes } from "./best-hits.js";
import type { Hold } from "./memory-budget.js";
import {
  type Found,
  type SearchDeps,
  type SearchedShard,
  type SearchScope,
  searchShards,
} from "./searches.js";
import { searchShard, sendCommand } from "./shard-requests.js";
import { runSliced } from "./sliced.js";
import { assertDefined } from "../../../common/base/assert.js";

export interface PhasedSearch {
  readonly request: ShardRequest;
  readonly tree?: Tree | undefined;
}

/** A request with a `timeout` gets one phase, because a second one could not keep that time. */
export async function searchInPhases(
  deps: SearchDeps,
  all: readonly SearchedShard[],
  { request: given, tree }: PhasedSearch,
  scope: SearchScope,
): Promise<Found> {
  if (all.length < 2 || given.timeoutMs !== undefined) return searchShards(deps, all, given, scope);
  const request = { nowMs: Date.now(), ...given, shardsCount: all.length };
  const shards = tree?.readsOthers === true ? all : await withoutExcluded(deps, all, request);
  const isSingle = shards.length === 1;
  const first = {
    ...request,
    wholeHitsCountMax: isSingle ? undefined : Math.ceil(request.size / shards.length),
    defersInner: (tree?.deferrable.length ?? 0) > 0,
  };
  const choose = (texts: readonly string[]): ReturnType<NonNullable<SearchScope["innerKeysIn"]>> =>
    runSliced(
      innerKeysIn(assertDefined(tree, "only aggregations are deferred"), texts),
      deps.clock,
      texts.some(({ length }) => length > largeTextLength),
    );
  let heldBytes = 0;
  const hold: Hold = (bytes) => {
    scope.hold(bytes);
    heldBytes += bytes;
  };
  const { signal } = scope;
  const found = await searchShards(deps, shards, first, { hold, signal, innerKeysIn: choose });
  const skippedCount = all.length - shards.length;
  // A skipped shard can accept what the others reject, and give the response its empty buckets.
  const { failures } = found;
  const isDoubtful =
    skippedCount > 0 &&
    (failures.length === shards.length || failures.some(({ error }) => error.statusCode === 400));
  const hits = isDoubtful
    ? undefined
    : await withDocuments(deps, shards, { request, found }, { hold, signal });
  if (hits !== undefined) return { ...found, hits, shardsCount: all.length, skippedCount };
  hold(-heldBytes);
  return searchShards(deps, all, request, scope);
}

/**
 * Keeps one shard for each mapping, with documents if possible. A shard without matches still
 * validates the request, and its types decide how sort values and keys are shown.
 */
async function withoutExcluded(
  { router }: SearchDeps,
  shards: readonly SearchedShard[],
  { query, nowMs }: ShardRequest & { readonly nowMs: number },
): Promise<readonly SearchedShard[]> {
  const queries = rangeQueriesIn(query);
  // The shards of one index usually have the same bounds.
  if (queries.length === 0 || shards[0]?.index === shards.at(-1)?.index) return shards;
  const names = shards.map(({ index, number }) => ({
    indexName: index.name,
    indexUuid: index.uuid,
    shard: number,
  }));
  const replies = await router.askShards(
    names,
    encodeCommand({ is: "ranges", queries, nowMs }),
    skipCheckMs,
  );
  const all = replies.map((bytes, at) => {
    const reply = bytes.length === 0 ? undefined : decodeReply(bytes);
    return { at, ...(reply?.kind === "done" && reply) };
  });
  const kept = new Set(all.filter(({ isExcluded }) => isExcluded !== true));
  for (const alike of Map.groupBy(all, ({ digest }) => digest).values()) {
    const filled = alike.filter(({ isEmpty }) => isEmpty !== true);
    const fitting = filled.length > 0 ? filled : alike;
    if (!fitting.some((one) => kept.has(one)))
      kept.add(assertDefined(fitting.at(-1), "a group is not empty"));
  }
  const positions = new Set([...kept].map(({ at }) => at));
  return shards.filter((_, at) => positions.has(at));
}

/** Returns undefined if a document is gone, or if its shard has failed, moved or restarted. */
async function withDocuments(
  deps: SearchDeps,
  shards: readonly SearchedShard[],
  { request, found }: { readonly request: ShardRequest; readonly found: Found },
  { hold, signal }: SearchScope,
): Promise<readonly FoundHit[] | undefined> {
  const brief = found.hits.filter(({ origin }) => origin !== undefined);
  if (brief.length === 0) return found.hits;
  const searchId = randomInt(2 ** 47);
  const common = encodeRequest({
    ...request,
    aggregations: undefined,
    acceptsPieces: true,
    searchId,
  });
  const whole = new Map<FoundHit, FoundHit>();
  const running = new Map<Part, SearchedShard>();
  let isComplete = true;
  let length = lengthOfHits(found.hits);
  // The parts that still run must not keep documents whose memory is no longer counted.
  const giveUp = (): void => {
    isComplete = false;
    whole.clear();
    for (const shard of running.values())
      sendCommand(deps, shard, { is: "cancel", searchId }).catch(() => undefined);
    running.clear();
  };
  const isWanted = (): boolean => isComplete && signal?.aborted !== true;
  const fetch = async (part: Part): Promise<void> => {
    if (!isWanted()) return;
    const [{ shardRank, origin = "", indexName }] = part;
    const shard = assertDefined(shards[shardRank], "each hit has a shard");
    const fetched = { origin, numbers: part.map(({ sequence }) => sequence) };
    const query = withMembers(common, { ...shard.members, indexName, fetched });
    const limits = { waitMs: 0, runMs: searchMsMax, hold, signal, isFetch: true } as const;
    running.set(part, shard);
    const result = await searchShard(deps, shard, query, limits).finally(() =>
      running.delete(part),
    );
    if (!isWanted() || result instanceof RestError || result.origin !== origin) {
      giveUp();
      return;
    }
    requireFewBytes((length += lengthOfHits(result.hits)));
    hold(heldBytesOf(result.hits));
    for (const [at, hit] of part.entries()) {
      const { score, sort } = hit;
      whole.set(hit, { ...hit, ...result.hits[at], score, sort, origin: undefined });
    }
  };
  const countMax = common.length > largeTextLength ? 1 : searchedShardsCountMax;
  signal?.addEventListener("abort", giveUp);
  try {
    await forEachLimited(partsOf(brief), countMax, fetch);
  } catch (error) {
    giveUp();
    throw error;
  } finally {
    signal?.removeEventListener("abort", giveUp);
  }
  if (whole.size < brief.length) return undefined;
  return found.hits.map((hit) => whole.get(hit) ?? hit);
}

type Part = [FoundHit, ...FoundHit[]];

/** Two threads share many hits of one shard. The order of the numbers reads each page once. */
function partsOf(hits: readonly FoundHit[]): Part[] {
  return [...Map.groupBy(hits, ({ shardRank }) => shardRank).values()].flatMap((some) => {
    some.sort((one, other) => one.sequence - other.sequence);
    const parts =
      some.length < 2 * fetchedHitsCountMin ? [some] : [some.splice(0, some.length >> 1), some];
    return parts as Part[];
  });
}
