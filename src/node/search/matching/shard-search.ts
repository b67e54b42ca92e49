/** Runs a search on the segments of one copy. */
import { assertDefined } from "../../../common/base/assert.js";
import {
  type AggregatedShard,
  evaluateAggregations,
  evaluateSlice,
  type Slice,
} from "../aggregations/evaluate.js";
import type { MarkedSegment } from "../blocks/marked-segment.js";
import { SegmentFields } from "../blocks/segment-fields.js";
import { detailsFinderOf } from "../details/hit-details.js";
import { type Key, keyOfNumber, numberOfKey, onlyKey } from "../fields/keys.js";
import type { Mapping } from "../fields/mapping.js";
import type { ColumnName } from "../fields/rule.js";
import { ColumnQueries } from "../queries/column-queries.js";
import { type Clause, namedClausesOf } from "../queries/leaves.js";
import type { ShardRequest, ShardResult, SortOrder, Hit } from "../queries/messages.js";
import { parseFilteredQuery, parseQuery } from "../queries/parse-query.js";
import { afterKeysOf, type SortKey, sortKeysOf, sortValueOf } from "../queries/sort-keys.js";
import { shortFloatOf } from "../queries/sort-syntax.js";
import { listOf } from "../queries/syntax.js";
import type { QueryContext, UnmappedFields } from "../queries/targets.js";
import { boolPlan } from "./combined-plans.js";
import { type HitOptions, hitsOf, briefHitsOf, candidatesWith } from "./hits.js";
import { valuesFilter } from "./key-filters.js";
import { matchedNamesOf } from "./matched-names.js";
import { present, scoresOf, withScoreMin } from "./matches.js";
import { constantPlan, type Part, type Plan } from "./plan.js";
import { planOf } from "./planning.js";
import { withScratch } from "./scratch.js";
import { type Slots } from "./slots.js";
import { documentsUntil } from "./termination.js";
import { type Candidate, TopHits } from "./top-hits.js";
import { unmappedFieldsOf } from "./unmapped-fields.js";
import { allSlots } from "../blocks/bytes.js";

const sampledShare = 1 / 8;

export interface SearchedShard {
  readonly segments: readonly MarkedSegment[];
  readonly documentsCount: number;
  readonly mapping: Mapping;
  readonly nowMs: number;
  /** Differs for each other copy, and after a restart. If omitted, all hits are whole. */
  readonly storeId?: string | undefined;
  /** If it cannot be evaluated, the first slice gives the whole result, and the others none. */
  readonly slice?: (Slice & { readonly state: string; readonly sealedCount: number }) | undefined;
  /** As in the sizes of blocks. */
  readonly outsidePathsMax: number;
  /** @throws RequestError after the time limit */
  readonly checkTime: () => void;
}

/** The parsed query of a search, and the segments on which it runs. */
interface Search {
  readonly shard: SearchedShard;
  readonly parts: readonly Part[];
  readonly context: QueryContext;
  readonly clause: Clause;
  /** Set if `terminate_after` omits the other documents. */
  readonly scope?: Plan | undefined;
}

/** @throws RequestError */
export function searchSegments(shard: SearchedShard, request: ShardRequest): ShardResult {
  const { mapping, nowMs } = shard;
  const { query = { match_all: {} }, filters = [] } = request;
  const parts = shard.segments.map((marked) => partOf(marked, shard));
  const hasValues = (name: ColumnName): boolean => parts.some((part) => hasValuesIn(part, name));
  let known: UnmappedFields | undefined;
  const unmapped = (): UnmappedFields => (known ??= unmappedFieldsOf(parts, shard.outsidePathsMax));
  const context = { mapping, nowMs, hasValues, unmapped, indexName: request.indexName };
  const clause = parseFilteredQuery(query, filters, new ColumnQueries(context));
  const search = { shard, parts, context, clause };
  if (request.fetched !== undefined) return fetchHits(search, request, request.fetched);
  if (request.terminatesAfter === undefined) return runSearch(search, request);
  const scope = documentsUntil(request.terminatesAfter, hitsPlanOf(search, request, false), parts);
  const result = runSearch({ ...search, scope }, request);
  return result.kind === "hits" ? { ...result, isTerminated: scope !== undefined } : result;
}

function runSearch(search: Search, request: ShardRequest): ShardResult {
  const { shard } = search;
  const sliced = shard.slice && searchSlice(search, request, shard.slice);
  if (sliced !== undefined) return sliced;
  if (request.aggregations === undefined) return findHits(search, request);
  const { matchesCount, ...summaries } = evaluateAggregations(
    request.aggregations,
    aggregatedShardOf(search, request),
  );
  if (request.postFilter !== undefined) return { ...findHits(search, request), ...summaries };
  const total = Math.min(matchesCount, request.totalMax ?? Infinity);
  return { ...findHits(search, { ...request, totalMax: 0 }), total, ...summaries };
}

function searchSlice(
  search: Search,
  request: ShardRequest,
  slice: NonNullable<SearchedShard["slice"]>,
): ShardResult | undefined {
  const { aggregations, acceptsSlices, totalMax } = request;
  const evaluated =
    aggregations && acceptsSlices === true
      ? evaluateSlice(aggregations, aggregatedShardOf(search, request), slice)
      : undefined;
  if (evaluated === undefined)
    return slice.position === 0 ? undefined : { kind: "hits", total: 0, hits: [] };
  const { matchesCount: total, summaries } = evaluated;
  const found = findHits(search, { ...request, totalMax: 0 });
  return { ...found, total, summaries, slice: { state: slice.state, totalMax } };
}

function aggregatedShardOf(search: Search, request: ShardRequest): AggregatedShard {
  const { shard, parts, context } = search;
  return {
    parts,
    context,
    request,
    plan: queryPlanOf(search, request, false),
    checkTime: shard.checkTime,
    hitsFinderOf: (inner, isGlobal) =>
      hitsFinderOf(isGlobal ? { ...search, clause: { is: "all" }, scope: undefined } : search, {
        ...inner,
        boost: request.boost,
      }),
  };
}

/** For `top_hits`, which selects among the matches in one bucket. */
function hitsFinderOf(
  search: Search,
  request: ShardRequest,
): ReturnType<AggregatedShard["hitsFinderOf"]> {
  const { shard, context } = search;
  const keys = sortKeysOf(request, context);
  const sort = keys.length === 0 ? ["_score", "_doc"] : "_doc";
  const allKeys = [...keys, ...sortKeysOf({ sort }, context), ...trackedKeysOf(request, context)];
  const scoreAt = allKeys.findIndex(isScoreKey);
  const plan = queryPlanOf(search, request, scoreAt >= 0);
  const order = keys.map((key) => orderOf(key, shard));
  const byScore = request.tracksScores === true && scoreKeysOf(context);
  return (documents) => {
    const top = bestAmong(documents, plan, new TopHits(allKeys, undefined, request.size));
    const best = byScore && bestAmong(documents, plan, new TopHits(byScore, undefined, 1));
    const detailsOf = detailsFinderFor(search, request, top.best);
    const options = { mapping: shard.mapping, keys, scoreAt, score: null, detailsOf };
    const total = documents.reduce((sum, { slots }) => sum + slots.length, 0);
    return {
      total,
      hits: hitsOf(top.best, request, options),
      order,
      ...(best && { scoreMax: firstScoreOf(best) }),
    };
  };
}

function bestAmong(
  documents: readonly { readonly part: Part; readonly slots: Slots }[],
  plan: Plan,
  top: TopHits,
): TopHits {
  const slotsByPart = new Map(documents.map(({ part, slots }) => [part, slots]));
  for (const ranked of top.inOrder([...slotsByPart.keys()])) {
    const { part } = ranked;
    const slots = slotsByPart.get(part);
    if (slots === undefined || !top.canUse(ranked)) continue;
    part.checkTime();
    withScratch(() => {
      top.add(part, slots, (some) =>
        scoresOf(part, assertDefined(plan.matcherFor(part), "a bucket has only matches"), some),
      );
    });
  }
  return top;
}

/** Obeys `min_score`, but not `post_filter`. */
function queryPlanOf(
  { clause, parts, scope }: Search,
  { scoreMin, boost = 1 }: ShardRequest,
  isScored: boolean,
): Plan {
  const plan = withScoreMin(
    planOf(clause, parts, isScored || scoreMin !== undefined ? boost : 0),
    scoreMin,
  );
  return scope === undefined ? plan : filtered(plan, scope);
}

/** After the sequence number, a key gives the hits their scores without changing their order. */
function trackedKeysOf({ tracksScores }: ShardRequest, context: QueryContext): SortKey[] {
  return tracksScores === true ? sortKeysOf({ sort: "_score" }, context) : [];
}

function trackedScoreOf(search: Search, request: ShardRequest): { scoreMax?: number | null } {
  if (request.tracksScores !== true) return {};
  const top = new TopHits(scoreKeysOf(search.context), undefined, 1);
  collect(search.parts, hitsPlanOf(search, request, true), top, 0);
  return { scoreMax: firstScoreOf(top) };
}

function scoreKeysOf(context: QueryContext): SortKey[] {
  return sortKeysOf({ sort: ["_score", "_doc"] }, context);
}

function firstScoreOf({ best }: TopHits): number | null {
  const key = best[0]?.keyAt(0);
  return typeof key === "string" ? shortFloatOf(Number(numberOfKey(key))) : null;
}

function hitsPlanOf(search: Search, request: ShardRequest, isScored: boolean): Plan {
  const plan = queryPlanOf(search, request, isScored);
  if (request.postFilter === undefined) return plan;
  const filter = parseQuery(request.postFilter, new ColumnQueries(search.context));
  return filtered(plan, planOf(filter, search.parts, 0));
}

function findHits(search: Search, request: ShardRequest): Extract<ShardResult, { kind: "hits" }> {
  const { shard, parts, context } = search;
  const { mapping, documentsCount } = shard;
  const { searchAfter, afterSequence, size, totalMax = Infinity } = request;
  const keys = sortKeysOf(request, context);
  let after = searchAfter === undefined ? undefined : afterKeysOf(request, keys);
  const tracked = trackedKeysOf(request, context);
  const isScored = size > 0 && (keys.length === 0 || [...keys, ...tracked].some(isScoreKey));
  const plan = hitsPlanOf(search, request, isScored);
  const sort = keys.length === 0 && plan.score === undefined ? ["_score", "_doc"] : "_doc";
  const allKeys = [...keys, ...sortKeysOf({ sort }, context), ...tracked];
  if (afterSequence !== undefined && size > 0)
    after = keysOfHit(afterSequence, parts, plan, allKeys);
  const top = new TopHits(allKeys, after, size);
  const isAll = matchesAll(search, request);
  const count = collect(parts, plan, top, isAll ? 0 : totalMax);
  const score = isScored ? shortFloatOf(Math.fround(plan.score ?? 0)) : null;
  const detailsOf = detailsFinderFor(search, request, top.best);
  const scoreAt = allKeys.findIndex(isScoreKey);
  const options = { mapping, keys, scoreAt, score, detailsOf };
  return {
    kind: "hits",
    total: Math.min(isAll ? documentsCount : count, totalMax),
    ...sentHitsOf(search, request, top.best, options),
    ...trackedScoreOf(search, request),
    ...(documentsCount === 0 && { isEmpty: true }),
    ...(size + keys.length > 0 && { order: keys.map((key) => orderOf(key, shard)) }),
  };
}

function sentHitsOf(
  search: Search,
  request: ShardRequest,
  best: readonly Candidate[],
  options: HitOptions,
): { hits: Hit[]; origin?: string } {
  const origin = mayBeBrief(search, request, best.length) ? originOf(search.shard) : undefined;
  if (origin === undefined) return { hits: hitsOf(best, request, options) };
  return { hits: briefHitsOf(best, options), origin };
}

function originOf({ storeId, mapping }: SearchedShard): string | undefined {
  return storeId && storeId + mapping.digest;
}

/** The scores and expansions of named queries depend on other documents, which can change before a fetch. */
function mayBeBrief({ clause }: Search, request: ShardRequest, hitsCount: number): boolean {
  if (hitsCount <= (request.wholeHitsCountMax ?? Infinity)) return false;
  return (
    namedClausesOf(clause).length === 0 &&
    !JSON.stringify(request.postFilter ?? 0).includes('"_name"')
  );
}

/** A document keeps its number, so no state is pinned. The result has no origin if one is gone. */
function fetchHits(
  search: Search,
  request: ShardRequest,
  { origin, numbers }: NonNullable<ShardRequest["fetched"]>,
): ShardResult {
  const { shard, parts } = search;
  const places = origin === originOf(shard) ? candidatesWith(parts, numbers) : undefined;
  if (places === undefined) return { kind: "hits", total: 0, hits: [] };
  const detailsOf = detailsFinderFor(search, request, places);
  const options = { mapping: shard.mapping, keys: [], scoreAt: -1, score: null, detailsOf };
  return { kind: "hits", total: 0, hits: hitsOf(places, request, options), origin };
}

function partOf(marked: MarkedSegment, { mapping, checkTime }: SearchedShard): Part {
  const { segment } = marked;
  const fields = new SegmentFields(segment, mapping, checkTime);
  return { marked, fields, slotsCount: segment.facts.slotsCount, checkTime };
}

function hasValuesIn({ marked, fields, slotsCount }: Part, name: ColumnName): boolean {
  const column = fields.column(name);
  if (column === undefined) return false;
  if (column.head.documentsCount > marked.marksCount) return true;
  return (column.slots() ?? allSlots(slotsCount)).some((slot) => !marked.isMarked(slot));
}

/** Returns the number of matches, which is exact only below `totalMax`. */
function collect(parts: readonly Part[], plan: Plan, top: TopHits, totalMax: number): number {
  let total = 0;
  for (const ranked of top.inOrder(parts)) {
    const { part } = ranked;
    const isUseful = top.canUse(ranked);
    if (!isUseful && total >= totalMax) continue;
    part.checkTime();
    const matcher = plan.matcherFor(part);
    if (matcher === undefined) continue;
    if (matcher.scoreMax < top.scoreMin && total >= totalMax) continue;
    const { marksCount, markers } = part.marked;
    if (!isUseful && matcher.count !== undefined && marksCount === 0 && markers === undefined) {
      total += matcher.count;
      continue;
    }
    withScratch(() => {
      const all = allSlots(part.slotsCount);
      const counted = total < totalMax ? present(part, matcher.match(all)) : undefined;
      total += counted?.length ?? 0;
      if (!isUseful) return;
      for (const within of piecesOf(
        counted ?? all,
        plan.score === undefined && top.lacksScoreMin,
      )) {
        const candidates = matcher.candidates?.(within, top.scoreMin) ?? within;
        if (candidates.length === 0) continue;
        const matches =
          counted === undefined ? present(part, matcher.match(candidates)) : candidates;
        top.add(part, matches, (slots) => scoresOf(part, matcher, slots));
      }
    });
  }
  return total;
}

/** The hits of a small first piece give a lowest score, with which the rest can be skipped. */
function piecesOf(slots: Slots, needsSample: boolean): Slots[] {
  const count = needsSample ? Math.ceil(slots.length * sampledShare) : slots.length;
  return count === slots.length ? [slots] : [slots.subarray(0, count), slots.subarray(count)];
}

function detailsFinderFor(
  { clause, context, parts, shard }: Search,
  { details, postFilter, scoresNames }: ShardRequest,
  hits: readonly Candidate[],
): HitOptions["detailsOf"] {
  const filters = listOf(postFilter).map((one) => parseQuery(one, new ColumnQueries(context)));
  const names = matchedNamesOf(hits, [clause, ...filters], parts);
  const find = details && detailsFinderOf(details, clause, context, shard.checkTime);
  if (find === undefined && names.size === 0) return undefined;
  return (hit, document) => {
    const scored = names.get(hit);
    const matched =
      scoresNames === true ? scored && Object.fromEntries(scored) : scored?.map(([name]) => name);
    return { ...find?.(document), matched_queries: matched };
  };
}

function matchesAll({ clause, scope }: Search, { postFilter, scoreMin }: ShardRequest): boolean {
  return clause.is === "all" && (postFilter ?? scoreMin ?? scope) === undefined;
}

function isScoreKey({ by }: SortKey): boolean {
  return by === "_score";
}

/** Returns the sort keys of an earlier hit of the same search on the same state. */
function keysOfHit(
  sequence: number,
  parts: readonly Part[],
  plan: Plan,
  keys: readonly SortKey[],
): (Key | null)[] {
  const top = new TopHits(keys, undefined, 1);
  const ranges = [onlyKey(keyOfNumber(sequence))];
  const only = constantPlan(0, (part) => valuesFilter(part, part.marked.segment.sequences, ranges));
  const holding = parts.filter((part) => only.matcherFor(part) !== undefined);
  collect(holding, filtered(plan, only), top, 0);
  const [hit] = top.best;
  if (hit === undefined) throw new Error("the last hit of the scroll is missing");
  return keys.map((_, at) => hit.keyAt(at));
}

function filtered(plan: Plan, filter: Plan): Plan {
  return boolPlan({ required: [plan, filter], optional: [], excluded: [], optionalCountMin: 0 });
}

function orderOf(key: SortKey, { mapping, documentsCount }: SearchedShard): SortOrder {
  const { by, name, rule, isDescending, isMissingFirst, unmappedType } = key;
  const { kind } = rule;
  const order = {
    isKeyword: kind === "keyword",
    isDescending,
    isMissingFirst,
    kind,
    missing: sortValueOf(key, null),
    ...(key.missingValue !== undefined && { hasGivenMissing: true as const }),
  };
  if (by !== "unknown") return order;
  const isRequired = unmappedType === undefined && documentsCount > 0 && !mapping.isConverted;
  return { ...order, unknownName: name, isRequired };
}
