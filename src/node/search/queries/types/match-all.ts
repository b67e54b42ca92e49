/** Finds all documents. */
import { finished, queryOptionsOf, type QueryType } from "../query-type.js";

export const matchAllQuery: QueryType = {
  name: "match_all",
  isInFormat1: true,
  parse(body, context) {
    const options = queryOptionsOf(context.owner, body, []);
    return finished({ is: "all" }, options, context);
  },
};
