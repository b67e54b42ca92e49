/** The options of `match`, and of the other queries that analyze a text. */
import type { JsonObject } from "../../../common/base/canonical-json.js";
import { type MatchOptions, none, noWords, type Query } from "./clause.js";
import { leniently, matchOn } from "./field-lists.js";
import { expansionsMaxOf, flagOption, fuzzinessOf, integerOption } from "./options.js";
import { modeOf, textOption } from "./options.js";
import { type Context, fieldQueryOf, finished, format2Of, type QueryType } from "./query-type.js";
import { choiceOf } from "./syntax.js";

export interface TextForm {
  readonly isPhrase?: boolean;
  readonly endsWithPrefix?: boolean;
}

/** The options of the queries that search each word separately. */
export const wordKeys: readonly string[] = [
  "operator",
  "minimum_should_match",
  "analyzer",
  "fuzziness",
  "prefix_length",
  "max_expansions",
  "fuzzy_transpositions",
];

export function matchOptionsOf<Leaf>(
  options: JsonObject,
  { isPhrase, endsWithPrefix }: TextForm,
  context: Context<Leaf>,
): MatchOptions {
  const mode = modeOf(options, "operator");
  const fuzziness = fuzzinessOf(options);
  const isFuzzy = "fuzziness" in options && fuzziness.editLengths.length > 0;
  const analyzer = textOption(options, "analyzer");
  const slop = integerOption(options, "slop") ?? 0;
  const format2Options = {
    fuzziness: isFuzzy,
    analyzer: analyzer !== undefined,
    slop: slop > 0,
    lenient: flagOption(options, "lenient") === true,
    zero_terms_query: matchesAllWithoutWords(options),
  };
  for (const [key, isUsed] of Object.entries(format2Options)) if (isUsed) format2Of(context, key);
  return {
    mode: isPhrase === true ? "phrase" : mode,
    minimumShouldMatch: isPhrase === true ? undefined : options["minimum_should_match"],
    fuzziness: isFuzzy ? fuzziness : undefined,
    completionsMax: endsWithPrefix === true ? expansionsMaxOf(options) : undefined,
    analyzer,
    slop,
  };
}

/** Applies `zero_terms_query`. */
export function orWithoutWords<Leaf>(clause: Query<Leaf>, options: JsonObject): Query<Leaf> {
  if (clause !== noWords) return clause;
  return matchesAllWithoutWords(options) ? { is: "all" } : none;
}

/** Returns the parser for a text query on one field. */
export function textParserOf(form: TextForm, keys: readonly string[]): QueryType["parse"] {
  return (body, context) => {
    const { name, value, options } = fieldQueryOf(context.owner, body, ["query", ...keys]);
    const how = matchOptionsOf(options, form, context);
    const isLenient = flagOption(options, "lenient") ?? false;
    const clause = leniently(isLenient, () => matchOn(context, name, value, how));
    return finished(orWithoutWords(clause, options), options, context);
  };
}

function matchesAllWithoutWords(options: JsonObject): boolean {
  return choiceOf("zero_terms_query", options["zero_terms_query"], ["none", "all"]) === "all";
}
