/** Finds the documents that match a text from a search box, which has no syntax errors. */
import { flagsOf } from "../options.js";
import { finished, queryOptionsOf, type QueryType } from "../query-type.js";
import { SimpleParser } from "../strings/simple-parser.js";
import { stringKeys, StringTerms } from "../strings/string-terms.js";
import { scalarOf } from "../syntax.js";

const flagBits = {
  and: 1,
  not: 2,
  or: 4,
  prefix: 8,
  phrase: 16,
  precedence: 32,
  escape: 64,
  whitespace: 128,
  fuzzy: 256,
  near: 512,
  slop: 512,
};

export const simpleQueryStringQuery: QueryType = {
  name: "simple_query_string",
  parse(body, context) {
    const options = queryOptionsOf(context.owner, body, [...stringKeys, "flags"]);
    const text = String(scalarOf("simple_query_string.query", options["query"]));
    context.budget.countQueryString(text);
    const terms = new StringTerms({ ...options, type: "most_fields" }, context);
    const clause = new SimpleParser(text, flagsOf(options, flagBits), terms).parse();
    return finished(terms.withMinimum(clause), options, context);
  },
};
