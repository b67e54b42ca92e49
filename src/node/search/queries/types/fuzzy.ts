/** Finds the keywords or words that differ from a value by up to two edits. */
import { fuzzinessOf } from "../options.js";
import { fieldQueryOf, finished, format2Of, type QueryType } from "../query-type.js";

const keys = ["value", "fuzziness", "prefix_length", "max_expansions", "transpositions"] as const;

export const fuzzyQuery: QueryType = {
  name: "fuzzy",
  parse(body, context) {
    const { name, value, options } = fieldQueryOf(context.owner, body, keys);
    const clause = format2Of(context).fuzzy(name, String(value), fuzzinessOf(options));
    return finished(clause, options, context);
  },
};
