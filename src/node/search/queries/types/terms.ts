/** Finds any of a list of exact values. */
import { isJsonObject } from "../../../../common/base/canonical-json.js";
import { termsOn } from "../field-lists.js";
import { finished, type QueryType } from "../query-type.js";
import { onlyMemberOf, scalarOf, syntaxError, withoutDefaults } from "../syntax.js";

export const termsQuery: QueryType = {
  name: "terms",
  isInFormat1: true,
  parse(body, context) {
    const given = isJsonObject(body) ? body : {};
    // A field with this name has a list.
    const { boost, _name, ...rest } = withoutDefaults(given, { value_type: "default" });
    const [name, list] = onlyMemberOf("terms", rest);
    if (!Array.isArray(list)) throw syntaxError("[terms] supports only an array of values");
    const values = list.map((value) => scalarOf("terms", value));
    const clause = termsOn(context, name, values);
    const isScored = name !== "_id" && context.leaves.scoresTerms?.(name) === true;
    return finished(isScored ? clause : { is: "constant", clause }, { boost, _name }, context);
  },
};
