/** Finds no document. */
import { none } from "../clause.js";
import { finished, queryOptionsOf, type QueryType } from "../query-type.js";

export const matchNoneQuery: QueryType = {
  name: "match_none",
  parse(body, context) {
    const options = queryOptionsOf(context.owner, body, []);
    return finished(none, options, context);
  },
};
