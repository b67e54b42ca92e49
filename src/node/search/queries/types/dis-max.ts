/** Finds the matches of any of several queries, with the highest of their scores. */
import { bestWithWords } from "../clause.js";
import { tieBreakerOf } from "../options.js";
import { finished, queryOptionsOf, type QueryType } from "../query-type.js";
import { listOf, syntaxError } from "../syntax.js";

export const disMaxQuery: QueryType = {
  name: "dis_max",
  parse(body, context) {
    const options = queryOptionsOf(context.owner, body, ["queries", "tie_breaker"]);
    if (options["queries"] === undefined) throw syntaxError("[dis_max] needs [queries]");
    const clauses = listOf(options["queries"]).map(context.innerParser());
    return finished(bestWithWords(clauses, tieBreakerOf(options) ?? 0), options, context);
  },
};
