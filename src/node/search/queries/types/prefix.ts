/** Finds the keywords or words that begin with a text. */
import { flagOption } from "../options.js";
import { fieldQueryOf, finished, format2Of, type QueryType } from "../query-type.js";

export const prefixQuery: QueryType = {
  name: "prefix",
  isInFormat1: true,
  parse(body, context) {
    const { name, value, options } = fieldQueryOf(context.owner, body, [
      "value",
      "case_insensitive",
    ]);
    const ignoresCase = flagOption(options, "case_insensitive") === true;
    const pattern = { type: "prefix", text: String(value), ignoresCase } as const;
    const clause = ignoresCase
      ? format2Of(context, "case_insensitive").pattern(name, pattern)
      : context.leaves.prefix(name, pattern.text);
    return finished(clause, options, context);
  },
};
