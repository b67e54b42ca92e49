/** Finds the documents that have a value in a field. */
import { invalidValue } from "../../request-error.js";
import { existsOn } from "../field-lists.js";
import { finished, queryOptionsOf, type QueryType } from "../query-type.js";
import { scalarOf } from "../syntax.js";

export const existsQuery: QueryType = {
  name: "exists",
  isInFormat1: true,
  parse(body, context) {
    const options = queryOptionsOf(context.owner, body, ["field"]);
    const name = String(scalarOf("exists.field", options["field"]));
    if (name === "") throw invalidValue("[exists] has an empty name");
    return finished(existsOn(context, name), options, context);
  },
};
