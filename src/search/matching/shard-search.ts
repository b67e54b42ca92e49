/** Runs a search on the segments of one copy. */
import type { MarkedSegment } from "../blocks/marked-segment.js";
import { SegmentFields } from "../blocks/segment-fields.js";
import type { Mapping } from "../fields/mapping.js";
import type { ColumnName } from "../fields/rule.js";
import { ColumnQueries } from "../queries/column-queries.js";
import type { ShardRequest, ShardResult, SortOrder } from "../queries/messages.js";
import { parseFilteredQuery } from "../queries/parse-query.js";
import { afterKeysOf, type SortKey, sortKeysOf, sortValueOf } from "../queries/sort-keys.js";
import { shortFloatOf } from "../queries/sort-syntax.js";
import { zeroScores } from "./combined-plans.js";
import { hitsOf } from "./hits.js";
import type { Matcher, Part, Plan } from "./plan.js";
import { planOf } from "./planning.js";
import { withScratch } from "./scratch.js";
import { allSlots, type Slots, withoutBits } from "./slots.js";
import { TopHits } from "./top-hits.js";

const sampledShare = 1 / 8;

export interface SearchedShard {
  readonly segments: readonly MarkedSegment[];
  readonly documentsCount: number;
  readonly mapping: Mapping;
  readonly nowMs: number;
  /** @throws RequestError after the time limit */
  readonly checkTime: () => void;
}

/** @throws RequestError */
export function searchSegments(shard: SearchedShard, request: ShardRequest): ShardResult {
  const { mapping, nowMs, documentsCount } = shard;
  const {
    query = { match_all: {} },
    filters = [],
    searchAfter,
    size,
    totalMax = Infinity,
  } = request;
  const parts = shard.segments.map((marked) => partOf(marked, shard));
  const hasValues = (name: ColumnName): boolean => parts.some((part) => hasValuesIn(part, name));
  const context = { mapping, nowMs, hasValues };
  const clause = parseFilteredQuery(query, filters, new ColumnQueries(context));
  const keys = sortKeysOf(request, context);
  const after = searchAfter === undefined ? undefined : afterKeysOf(request, keys);
  const isScored = size > 0 && (keys.length === 0 || keys.some(({ by }) => by === "_score"));
  const plan = planOf(clause, parts, Number(isScored));
  const sort = keys.length === 0 && plan.score === undefined ? ["_score", "_doc"] : "_doc";
  const allKeys = [...keys, ...sortKeysOf({ sort }, context)];
  const top = new TopHits(allKeys, after, size);
  const isAll = clause.is === "all";
  const count = collect(parts, plan, top, isAll ? 0 : totalMax);
  const score = isScored ? shortFloatOf(Math.fround(plan.score ?? 0)) : null;
  const scoreAt = allKeys.findIndex(({ by }) => by === "_score");
  return {
    kind: "hits",
    total: Math.min(isAll ? documentsCount : count, totalMax),
    hits: hitsOf(top.best, request, { mapping, keys, scoreAt, score }),
    ...(size + keys.length > 0 && { order: keys.map((key) => orderOf(key, shard)) }),
  };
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

function present({ marked }: Part, slots: Slots): Slots {
  const unmarked = marked.marksCount === 0 ? slots : withoutBits(slots, marked.marks);
  return withoutBits(unmarked, marked.markers);
}

function scoresOf(part: Part, matcher: Matcher, slots: Slots): Float64Array {
  const scores = zeroScores(part, slots);
  matcher.addScores(slots, scores);
  for (let at = 0; at < slots.length; at++) {
    const slot = slots[at] ?? 0;
    scores[slot] = Math.fround(scores[slot] ?? 0);
  }
  return scores;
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
  };
  if (by !== "unknown") return order;
  const isRequired = unmappedType === undefined && documentsCount > 0 && !mapping.isConverted;
  return { ...order, unknownName: name, isRequired };
}
