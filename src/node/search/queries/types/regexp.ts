/** Finds the keywords or words that match a regular expression. */
import { flagOption, flagsOf } from "../options.js";
import { fieldQueryOf, finished, format2Of, type QueryType } from "../query-type.js";

const keys = ["value", "flags", "flags_value", "case_insensitive"] as const;
const flagBits = { intersection: 1, complement: 2, empty: 4, anystring: 8, interval: 32 };
const operators = { intersection: "&", complement: "~", empty: "#", anystring: "@", interval: "<" };

export const regexpQuery: QueryType = {
  name: "regexp",
  parse(body, context) {
    const { name, value, options } = fieldQueryOf(context.owner, body, keys);
    const flags = flagsOf(options, flagBits);
    const disabled = Object.entries(operators).filter(([flag]) => !flags.has(flag));
    const queries = format2Of(context);
    queries.requireRegexpLength(String(value));
    const clause = queries.pattern(name, {
      type: "regexp",
      text: String(value),
      ignoresCase: flagOption(options, "case_insensitive"),
      disabledOperators: disabled.map(([, sign]) => sign).join(""),
    });
    return finished(clause, options, context);
  },
};
