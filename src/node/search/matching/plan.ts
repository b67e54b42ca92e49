/** A query that is ready to run on the segments of a shard. */
import type { MarkedSegment } from "../blocks/marked-segment.js";
import type { SegmentFields } from "../blocks/segment-fields.js";
import type { Slots } from "./slots.js";

export type PartColumns = Pick<
  SegmentFields,
  "column" | "columnsWithin" | "mayIgnoreValues" | "unmappedPaths" | "outsideValues"
>;

/** A segment during one search. */
export interface Part {
  readonly marked: MarkedSegment;
  readonly fields: PartColumns;
  readonly slotsCount: number;
  /** True if a column has the keys of many fields, so `max_expansions` would lose hits. */
  readonly expandsAll?: boolean;
  /** @throws RequestError after the time limit */
  readonly checkTime: () => void;
}

/** Ignores marks and markers. */
export interface Filter {
  /** A rough number of matches. The filter with the fewest runs first. */
  readonly estimate: number;
  /** The exact number of matches in the segment, if it is known without reading them. */
  readonly count?: number | undefined;
  match(within: Slots): Slots;
}

export interface Matcher extends Filter {
  /** No match has a higher score. */
  readonly scoreMax: number;
  /** All slots must match. `scores` is by slot. */
  addScores(slots: Slots, scores: Float64Array): void;
  /** Quickly omits some documents that cannot reach this score. */
  candidates?(within: Slots, scoreMin: number): Slots;
}

export interface Plan {
  /** Defined if all matches have the same score. */
  readonly score: number | undefined;
  /** Returns undefined if nothing in the segment matches. */
  matcherFor(part: Part): Matcher | undefined;
}

export function constantPlan(score: number, filterFor: (part: Part) => Filter | undefined): Plan {
  return {
    score,
    matcherFor(part) {
      const filter = filterFor(part);
      if (filter === undefined) return undefined;
      return {
        estimate: filter.estimate,
        count: filter.count,
        scoreMax: score,
        match: (within) => filter.match(within),
        addScores(slots, scores) {
          for (let at = 0; at < slots.length; at++) {
            const slot = slots[at] ?? 0;
            scores[slot] = (scores[slot] ?? 0) + score;
          }
        },
      };
    },
  };
}

export function everything({ slotsCount }: Part): Filter {
  return { estimate: slotsCount, count: slotsCount, match: (within) => within };
}
