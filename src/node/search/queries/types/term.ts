/** Finds an exact value. */
import { termsOn } from "../field-lists.js";
import { flagOption } from "../options.js";
import { fieldQueryOf, finished, format2Of, type QueryType } from "../query-type.js";

export const termQuery: QueryType = {
  name: "term",
  isInFormat1: true,
  parse(body, context) {
    const { name, value, options } = fieldQueryOf(context.owner, body, [
      "value",
      "case_insensitive",
    ]);
    const ignoresCase = flagOption(options, "case_insensitive") === true;
    const pattern = { type: "term", text: String(value), ignoresCase } as const;
    const clause = ignoresCase
      ? format2Of(context, "case_insensitive").pattern(name, pattern)
      : termsOn(context, name, [value]);
    return finished(clause, options, context);
  },
};
