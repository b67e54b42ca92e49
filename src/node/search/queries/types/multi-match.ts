/** Finds a text in several fields. */
import { atLeast, isBest, type Query } from "../clause.js";
import { boostsOf, fieldEntriesOf, hasAllFields, matchOn, onFields } from "../field-lists.js";
import { matchOnFields, matchTypeOf } from "../match-types.js";
import { flagOption } from "../options.js";
import { requireMatchedLength } from "../query-budget.js";
import { finished, queryOptionsOf, type QueryType } from "../query-type.js";
import { scalarOf, syntaxError } from "../syntax.js";
import { matchOptionsOf, orWithoutWords, wordKeys } from "../text-options.js";

const keys = ["query", "fields", "type", "tie_breaker", "slop", "lenient", "zero_terms_query"];

export const multiMatchQuery: QueryType = {
  name: "multi_match",
  isInFormat1: true,
  parse(body, context) {
    const options = queryOptionsOf(context.owner, body, [...keys, ...wordKeys]);
    const text = scalarOf("multi_match.query", options["query"]);
    const type = matchTypeOf(options, context);
    const { tieBreaker, joinsFields = false } = type;
    const how = matchOptionsOf(options, type, context);
    if (how.fuzziness !== undefined && (joinsFields || how.mode === "phrase")) {
      throw syntaxError(`Fuzziness not allowed for type [${type.name}]`);
    }
    if (type.name === "bool_prefix" && how.slop !== 0) {
      throw syntaxError(`[slop] not allowed for type [${type.name}]`);
    }
    const entries = fieldEntriesOf(options, context);
    requireMatchedLength(context.owner, String(text).length * entries.length);
    const isLenient = flagOption(options, "lenient") ?? hasAllFields(entries);
    const fields = { boosts: boostsOf(entries, context), isLenient, tieBreaker };
    const clause = joinsFields
      ? orWithoutWords(matchOnFields(context, fields, text, { ...how, joinsFields }), options)
      : onFields(context, fields, String(text), (name) =>
          orWithoutWords(matchOn(context, name, text, how), options),
        );
    return finished(withSums(clause), options, context);
  },
};

/** Format 1 has no tie breaker, and `bool` can skip more documents. */
function withSums<Leaf>(clause: Query<Leaf>): Query<Leaf> {
  return isBest(clause) && clause.tieBreaker === 1 ? atLeast(1, clause.clauses) : clause;
}
