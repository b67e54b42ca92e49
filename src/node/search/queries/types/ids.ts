/** Finds documents by their IDs. */
import { finished, queryOptionsOf, type QueryType } from "../query-type.js";
import { listOf, scalarOf } from "../syntax.js";

export const idsQuery: QueryType = {
  name: "ids",
  isInFormat1: true,
  parse(body, context) {
    const options = queryOptionsOf(context.owner, body, ["values"]);
    const ids = listOf(options["values"]).map((id) => String(scalarOf("ids.values", id)));
    return finished({ is: "ids", ids }, options, context);
  },
};
