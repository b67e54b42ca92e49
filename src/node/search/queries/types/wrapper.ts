/** Runs a query that is given as JSON in Base64. */
import { Buffer } from "node:buffer";
import { faultText } from "../../../../common/base/json-fault.js";
import { parseStrictJson } from "../../../../common/base/strict-json.js";
import { wrappedLengthMax, wrappedLevelsMax } from "../limits.js";
import type { QueryType } from "../query-type.js";
import { optionsOf, syntaxError } from "../syntax.js";

export const wrapperQuery: QueryType = {
  name: "wrapper",
  isInFormat1: true,
  parse(body, context) {
    const { query } = optionsOf("wrapper", body, ["query"]);
    if (typeof query !== "string" || /[^\w\s+/=-]/.test(query))
      throw syntaxError("[wrapper] needs a [query] in Base64");
    if (!context.budget.fitsWrapped(query.length)) {
      throw syntaxError(
        `the [wrapper] queries have more than ${wrappedLengthMax} characters; send them as JSON`,
      );
    }
    const text = Buffer.from(query, "base64").toString();
    const { value, fault } = parseStrictJson(text, wrappedLevelsMax);
    if (fault === undefined) return context.innerParser()(value);
    throw syntaxError(`the [query] of [wrapper] is no valid JSON: ${faultText(fault)}`);
  },
};
