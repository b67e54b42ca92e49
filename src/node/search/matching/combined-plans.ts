/** The plans that combine others. */
import type { Filter, Matcher, Part, Plan } from "./plan.js";
import { scratch, withScratch } from "./scratch.js";
import { type Slots, Tally, union, without } from "./slots.js";

export interface BoolParts<Child> {
  /** A filter is a required child with the score 0. */
  readonly required: readonly Child[];
  readonly optional: readonly Child[];
  readonly excluded: readonly Child[];
  readonly optionalCountMin: number;
}

/** For more lists, counting all slots is faster than merging. */
const mergedListsCountMax = 4;

export function boolPlan(plans: BoolParts<Plan>): Plan {
  const { optionalCountMin } = plans;
  const scores = plans.required.map(({ score }) => score ?? NaN);
  const score = plans.optional.every((plan) => plan.score === 0) ? sumOf(scores) : NaN;
  return {
    score: Number.isNaN(score) ? undefined : score,
    matcherFor(part) {
      const required: Matcher[] = [];
      for (const plan of plans.required) {
        const [matcher] = matchersOf([plan], part);
        if (matcher === undefined) return undefined;
        required.push(matcher);
      }
      const optional = matchersOf(plans.optional, part);
      if (optional.length < optionalCountMin) return undefined;
      return boolMatcher(part, {
        required,
        optional,
        optionalCountMin,
        excluded: matchersOf(plans.excluded, part),
      });
    },
  };
}

function boolMatcher(part: Part, children: BoolParts<Matcher>): Matcher {
  const { required, optional, excluded, optionalCountMin } = children;
  const filters: Filter[] = [...required];
  if (optionalCountMin > 0) filters.push(unionOf(part, optional, optionalCountMin));
  filters.sort((one, other) => one.estimate - other.estimate);
  const scoreMax = scoreMaxOf([...required, ...optional]);
  return {
    estimate: filters[0]?.estimate ?? part.slotsCount,
    count: filters.length === 1 && excluded.length === 0 ? filters[0]?.count : undefined,
    scoreMax,
    match(within) {
      let slots = within;
      for (const filter of filters) slots = matchOf(part, filter, slots);
      for (const filter of excluded) slots = without(slots, matchOf(part, filter, slots));
      return slots;
    },
    addScores(slots, scores) {
      for (const [at, child] of [...required, ...optional].entries()) {
        if (child.scoreMax === 0) continue;
        withScratch(() => {
          const matches = at < required.length ? slots : matchOf(part, child, slots);
          if (matches.length > 0) child.addScores(matches, scores);
        });
      }
    },
    candidates(within, givenMin) {
      // The margin covers the rounding of the sum, which can lose a very weak child.
      const scoreMin = givenMin - scoreMax * 1e-12;
      let slots = within;
      for (const child of required) {
        slots = child.candidates?.(slots, scoreMin - (scoreMax - child.scoreMax)) ?? slots;
      }
      // A document needs each child without which the others are not enough.
      const needed = optional.filter((child) => scoreMax - child.scoreMax < scoreMin);
      needed.sort((one, other) => one.estimate - other.estimate);
      if (needed.length > 0)
        return needed.reduce((some, child) => matchOf(part, child, some), slots);
      // A document needs one of the strong children, if the weak ones together are not enough.
      let reachable = scoreMaxOf(required);
      const strong = optional
        .toSorted((one, other) => one.scoreMax - other.scoreMax)
        .filter((child) => (reachable += child.scoreMax) >= scoreMin);
      return strong.length === optional.length ? slots : unionOf(part, strong, 1).match(slots);
    },
  };
}

export function bestPlan(plans: readonly Plan[], tieBreaker = 0): Plan {
  const score = tieBreaker === 0 ? plans[0]?.score : 0;
  return {
    score: plans.every((plan) => plan.score === score) ? score : undefined,
    matcherFor(part) {
      const children = matchersOf(plans, part);
      if (children.length < 2) return children[0];
      const highest = Math.max(...children.map((child) => child.scoreMax));
      return {
        ...unionOf(part, children, 1),
        scoreMax: (1 - tieBreaker) * highest + tieBreaker * scoreMaxOf(children),
        addScores(slots, scores) {
          const best = zeroScores(part, slots);
          for (const child of children) {
            withScratch(() => {
              const matches = matchOf(part, child, slots);
              const own = zeroScores(part, matches);
              child.addScores(matches, own);
              for (const slot of matches) {
                best[slot] = Math.max(best[slot] ?? 0, own[slot] ?? 0);
                scores[slot] = (scores[slot] ?? 0) + tieBreaker * (own[slot] ?? 0);
              }
            });
          }
          for (const slot of slots)
            scores[slot] = (scores[slot] ?? 0) + (1 - tieBreaker) * (best[slot] ?? 0);
        },
      };
    },
  };
}

/** The scores of other slots are arbitrary. */
export function zeroScores({ slotsCount }: Part, slots: Slots): Float64Array {
  const scores = scratch(Float64Array, slotsCount);
  for (let at = 0; at < slots.length; at++) scores[slots[at] ?? 0] = 0;
  return scores;
}

function unionOf(part: Part, filters: readonly Filter[], countMin: number): Filter {
  if (filters.length === 1 && filters[0] !== undefined) return filters[0];
  return {
    estimate: sumOf(filters.map(({ estimate }) => estimate)),
    match(within) {
      if (countMin === 1 && filters.length <= mergedListsCountMax) {
        const lists = filters.map((filter) => matchOf(part, filter, within));
        return lists
          .sort((one, other) => one.length - other.length)
          .reduce(union, within.subarray(0, 0));
      }
      const tally = new Tally(part.slotsCount);
      for (const filter of filters) {
        withScratch(() => {
          tally.add(matchOf(part, filter, within));
        });
      }
      return tally.atLeast(countMin, within);
    },
  };
}

function matchOf(part: Part, filter: Filter, within: Slots): Slots {
  part.checkTime();
  return within.length === 0 ? within : filter.match(within);
}

function matchersOf(plans: readonly Plan[], part: Part): Matcher[] {
  return plans.map((plan) => plan.matcherFor(part)).filter((matcher) => matcher !== undefined);
}

function scoreMaxOf(matchers: readonly Matcher[]): number {
  return sumOf(matchers.map(({ scoreMax }) => scoreMax));
}

function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, number) => sum + number, 0);
}
