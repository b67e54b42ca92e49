/** Turns a clause into a plan. */
import { keyOfText, onlyKey } from "../fields/keys.js";
import { queryValuesMax } from "../limits.js";
import type { Clause, Leaf } from "../queries/leaves.js";
import { invalidValue } from "../request-error.js";
import { scoreOf, statisticsOf } from "./bm25.js";
import { bestPlan, boolPlan } from "./combined-plans.js";
import { presenceFilter, valuesFilter, wordsFilter } from "./key-filters.js";
import { constantPlan, everything, type Filter, type Part, type Plan } from "./plan.js";
import { wordsMatcher } from "./words-matcher.js";

/** Keeps the product of nested boosts, and so each score, within the range of a float. */
const boostMax = 1e30;

/** With the boost 0, the plan computes no scores. */
export function planOf(clause: Clause, parts: readonly Part[], boost: number): Plan {
  const plansOf = (clauses: readonly Clause[], factor: number): Plan[] =>
    clauses.map((child) => planOf(child, parts, factor));
  switch (clause.is) {
    case "all":
      return constantPlan(boost, everything);
    case "none":
      return constantPlan(boost, () => undefined);
    case "ids": {
      if (clause.ids.length > queryValuesMax) {
        throw invalidValue(`the query has more than ${queryValuesMax} values`);
      }
      const ranges = clause.ids.map((id) => onlyKey(keyOfText(id)));
      return constantPlan(boost, (part) => valuesFilter(part, part.marked.segment.ids, ranges));
    }
    case "bool":
      return boolPlan({
        required: [...plansOf(clause.must, boost), ...plansOf(clause.filter, 0)],
        optional: plansOf(clause.should, boost),
        excluded: plansOf(clause.mustNot, 0),
        optionalCountMin: clause.shouldCountMin,
      });
    case "best":
      return bestPlan(plansOf(clause.clauses, boost));
    case "boosted":
      return planOf(clause.clause, parts, Math.min(boost * clause.boost, boostMax));
    case "constant": {
      const inner = planOf(clause.clause, parts, 0);
      return constantPlan(boost, (part) => inner.matcherFor(part));
    }
    default:
      return leafPlanOf(clause, parts, boost);
  }
}

function leafPlanOf(leaf: Leaf, parts: readonly Part[], boost: number): Plan {
  const scored = boost === 0 ? [] : parts;
  if (leaf.is === "words") {
    const groups = leaf.words.map(({ keys }) => keys);
    // In a phrase, OpenSearch adds up the weights of all keys.
    const weighted = groups.length === 1 ? groups : groups.flat().map((key) => [key]);
    const { weight, averageLength } = statisticsOf(scored, leaf.column, weighted);
    const statistics = { weight: boost * weight, averageLength };
    return {
      score: boost === 0 ? 0 : undefined,
      matcherFor: (part) => wordsMatcher(part, leaf, statistics),
    };
  }
  const score =
    leaf.is === "keyword" ? scoreOf(statisticsOf(scored, leaf.column, [[leaf.key]]), 1, 1) : 1;
  return constantPlan(boost * score, (part) => filterOf(leaf, part));
}

function filterOf(leaf: Exclude<Leaf, { is: "words" }>, part: Part): Filter | undefined {
  if (leaf.is === "exists") return presenceFilter(part, part.fields.columnsWithin(leaf.name));
  const column = part.fields.column(leaf.column);
  if (column === undefined) return undefined;
  if (leaf.is === "present") return presenceFilter(part, [column]);
  const ranges = leaf.is === "keyword" ? [onlyKey(leaf.key)] : leaf.ranges;
  return (leaf.column.kind === "text" ? wordsFilter : valuesFilter)(part, column, ranges);
}
