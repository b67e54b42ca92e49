/** Decides from the lowest and the highest value of a field that a shard has no match. */
import { isJsonObject } from "../../../common/base/canonical-json.js";
import type { MarkedSegment } from "../blocks/marked-segment.js";
import { SegmentFields } from "../blocks/segment-fields.js";
import { afterAllKeys, keyAfter, type KeyRange } from "../fields/keys.js";
import type { Mapping } from "../fields/mapping.js";
import { type ColumnName, isDate } from "../fields/rule.js";
import { ColumnQueries } from "../queries/column-queries.js";
import { parseQuery } from "../queries/parse-query.js";
import { RequestError } from "../request-error.js";

export interface RequiredRange extends KeyRange {
  readonly column: ColumnName;
}

/** The main thread does this work, so it gives up on large queries. */
const visitedQueriesCountMax = 32;
const rangesCountMax = 4;
const rangeLengthMax = 500;

/** Returns some of the `range` queries that each match of the query must satisfy. */
export function rangeQueriesIn(query: unknown): unknown[] {
  const [waiting, ranges] = [[query], new Array<unknown>()];
  for (let at = 0; at < waiting.length && at < visitedQueriesCountMax; at++) {
    const one = waiting[at];
    if (!isJsonObject(one)) continue;
    const { range, bool, constant_score: constant } = one;
    if (range !== undefined && JSON.stringify(range).length <= rangeLengthMax)
      ranges.push({ range });
    const lists = [bool, constant]
      .filter(isJsonObject)
      .flatMap(({ filter, must }) => [filter, must]);
    for (const list of lists)
      waiting.push(
        ...(Array.isArray(list) ? (list as unknown[]).slice(0, visitedQueriesCountMax) : [list]),
      );
  }
  return ranges.slice(0, rangesCountMax);
}

/** Omits the queries that are invalid, and those whose meaning depends on the documents. */
export function requiredRangesOf(
  queries: readonly unknown[],
  mapping: Mapping,
  nowMs: number,
): RequiredRange[] {
  return queries.flatMap((query) => {
    try {
      // If values of other types can match, the clause has several parts.
      const clause = parseQuery(
        query,
        new ColumnQueries({ mapping, nowMs, hasValues: () => true }),
      );
      if (clause.is !== "keys" || clause.column.subset !== undefined) return [];
      const { name, kind } = clause.column;
      const isUsable =
        mapping.fieldAt(name).is === "value" && (kind === "number" || isDate({ name, kind }));
      const [range, other] = clause.ranges;
      return isUsable && range && !other ? { ...range, column: { name, kind } } : [];
    } catch (error) {
      if (error instanceof RequestError) return [];
      throw error;
    }
  });
}

/** The range is empty if no document has a value. @throws RequestError */
export function keyBoundsOf(
  segments: readonly MarkedSegment[],
  name: ColumnName,
  mapping: Mapping,
  checkTime: () => void,
): KeyRange {
  let [from, to] = [afterAllKeys, ""];
  for (const { segment } of segments) {
    const keys = new SegmentFields(segment, mapping, checkTime).column(name)?.head.keys;
    if (keys === undefined) continue;
    if (keys.min < from) from = keys.min;
    if (keyAfter(keys.max) > to) to = keyAfter(keys.max);
  }
  return { from, to };
}

export function overlap(one: KeyRange, other: KeyRange): boolean {
  return one.from < other.to && other.from < one.to;
}
