/** Finds the keywords or words that match a pattern with `*` and `?`. */
import { flagOption } from "../options.js";
import { fieldQueryOf, finished, format2Of, type QueryType } from "../query-type.js";

const keys = ["value", "wildcard", "case_insensitive"] as const;

export const wildcardQuery: QueryType = {
  name: "wildcard",
  parse(body, context) {
    const { name, value, options } = fieldQueryOf(context.owner, body, keys);
    const ignoresCase = flagOption(options, "case_insensitive") === true;
    const pattern = { type: "wildcard", text: String(value), ignoresCase } as const;
    return finished(format2Of(context).pattern(name, pattern), options, context);
  },
};
