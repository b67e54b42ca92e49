/** The present documents of a segment that match a plan, and their scores. */
import { zeroScores } from "./combined-plans.js";
import type { Matcher, Part, Plan } from "./plan.js";
import { type Slots, withoutBits } from "./slots.js";

/** Omits replaced documents and the markers of deleted ones. */
export function present({ marked }: Part, slots: Slots): Slots {
  const unmarked = marked.marksCount === 0 ? slots : withoutBits(slots, marked.marks);
  return withoutBits(unmarked, marked.markers);
}

/** All slots must match. The result is by slot. */
export function scoresOf(part: Part, matcher: Matcher, slots: Slots): Float64Array {
  const scores = zeroScores(part, slots);
  matcher.addScores(slots, scores);
  for (let at = 0; at < slots.length; at++) {
    const slot = slots[at] ?? 0;
    scores[slot] = Math.fround(scores[slot] ?? 0);
  }
  return scores;
}

/** Omits the matches with a lower score. */
export function withScoreMin(plan: Plan, given: number | undefined): Plan {
  if (given === undefined) return plan;
  const scoreMin = Math.fround(given);
  return {
    score: plan.score,
    matcherFor(part) {
      const matcher = plan.matcherFor(part);
      if (matcher === undefined) return undefined;
      return {
        estimate: matcher.estimate,
        scoreMax: matcher.scoreMax,
        addScores: (slots, scores) => {
          matcher.addScores(slots, scores);
        },
        match(within) {
          const slots = matcher.match(within);
          const scores = scoresOf(part, matcher, slots);
          return slots.filter((slot) => (scores[slot] ?? 0) >= scoreMin);
        },
      };
    },
  };
}
