/** Turns a clause into a plan. */
import { keyOfText, onlyKey } from "../fields/keys.js";
import { queryValuesMax } from "../limits.js";
import type { Clause } from "../queries/leaves.js";
import { invalidValue } from "../request-error.js";
import { bestPlan, boolPlan } from "./combined-plans.js";
import { valuesFilter } from "./key-filters.js";
import { leafPlanOf } from "./leaf-plans.js";
import { outsidePlan } from "./outside-plan.js";
import { constantPlan, everything, type Part, type Plan } from "./plan.js";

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
      return bestPlan(plansOf(clause.clauses, boost), clause.tieBreaker);
    case "named":
      return planOf(clause.clause, parts, boost);
    case "outside":
      return outsidePlan(clause, parts, boost, (pairs) => planOf(clause.clause, [pairs], 0));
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
