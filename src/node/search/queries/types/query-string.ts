/** Finds the documents that match a text in the syntax of Lucene. */
import { flagOption } from "../options.js";
import { finished, queryOptionsOf, type QueryType } from "../query-type.js";
import { LuceneParser } from "../strings/lucene-parser.js";
import { stringKeys, StringTerms } from "../strings/string-terms.js";
import { listOf, scalarOf, syntaxError } from "../syntax.js";

const keys = [
  ...stringKeys,
  "default_field",
  "type",
  "tie_breaker",
  "fuzziness",
  "phrase_slop",
  "quote_analyzer",
  "allow_leading_wildcard",
  "time_zone",
  "escape",
];
const specialCharacters = /[-+!():^[\]"{}~*?|&/\\]/g;

export const queryStringQuery: QueryType = {
  name: "query_string",
  parse(body, context) {
    const options = queryOptionsOf(context.owner, body, keys);
    const text = String(scalarOf("query_string.query", options["query"]));
    context.budget.countQueryString(text);
    if ("default_field" in options && listOf(options["fields"]).length > 0) {
      throw syntaxError("[query_string] has both [fields] and [default_field]; remove one of them");
    }
    const source =
      flagOption(options, "escape") === true ? text.replace(specialCharacters, "\\$&") : text;
    const terms = new StringTerms(options, context);
    const clause = terms.withMinimum(new LuceneParser(source, terms).parse());
    return finished(clause, options, context);
  },
};
