/** Gives all matches of a filter the same score. */
import { finished, queryOptionsOf, type QueryType } from "../query-type.js";
import { syntaxError } from "../syntax.js";

export const constantScoreQuery: QueryType = {
  name: "constant_score",
  parse(body, context) {
    const options = queryOptionsOf(context.owner, body, ["filter"]);
    if (options["filter"] === undefined) throw syntaxError("[constant_score] needs a [filter]");
    const clause = context.innerParser()(options["filter"]);
    return finished({ is: "constant", clause }, options, context);
  },
};
