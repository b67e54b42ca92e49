/** The queries on fields that format 1 lacks. */
import { ExactNumber } from "../../../common/base/exact-number.js";
import type { Scalar } from "../fields/scalars.js";
import { exactValueOf } from "../fields/values.js";
import { invalidValue } from "../request-error.js";
import type { Format2Queries } from "./clause.js";
import { acrossFields, type Columns } from "./cross-fields.js";
import type { FieldNames } from "./field-names.js";
import type { Leaf } from "./leaves.js";
import { regexpLengthDefault } from "./limits.js";
import type { QueryContext } from "./targets.js";
import { TermPatterns } from "./term-patterns.js";

export function format2QueriesOf(
  context: QueryContext,
  names: FieldNames,
  columns: Columns,
): Format2Queries<Leaf> {
  const { settings } = context.mapping.rules;
  const patterns = new TermPatterns();
  return {
    areStringsLenient: settings["index.query_string.lenient"] === "true",
    named: (name, clause) => ({ is: "named", name, clause }),
    defaultFields: () => names.defaults(),
    fieldsMatching(pattern, scope) {
      if (!pattern.includes("*")) return columns.clausesOf(pattern) === undefined ? [] : [pattern];
      return scope === "all" ? names.matching(pattern) : names.searchable(pattern);
    },
    kindOf: (name) => (name === "_id" ? "keyword" : columns.clausesOf(name)?.rule.kind),
    requireRegexpLength(text) {
      requireLength(text, Number(settings["index.max_regex_length"] ?? regexpLengthDefault));
    },
    pattern: (name, pattern, normalization) =>
      columns.onField(name, pattern.type === "term" ? "exact" : "pattern", (clauses) =>
        clauses.pattern(pattern, patterns, normalization),
      ),
    fuzzy: (name, text, fuzziness, normalization) =>
      columns.onField(name, "pattern", (clauses) =>
        clauses.fuzzy(clauses.normalized(text, normalization), fuzziness),
      ),
    normalizedBound(name, text, normalization) {
      const clauses = columns.clausesOf(name);
      // As a string, the bound of `status:>499` would also find the misfit "n/a".
      if (clauses?.rule.kind === "number") return numberOf(text);
      // A range compares guessed text as a whole, with its case.
      return clauses?.rule.isGuessed === false ? clauses.normalized(text, normalization) : text;
    },
    acrossFields: (fields, text, options) => acrossFields(columns, fields, text, options),
  };
}

function numberOf(text: string): Scalar {
  const value = exactValueOf(text) ?? text;
  return typeof value === "bigint" ? new ExactNumber(String(value)) : value;
}

/** Clients recognize this message. */
function requireLength(text: string, lengthMax: number): void {
  if (text.length <= lengthMax) return;
  throw invalidValue(
    `The length of regex [${text.length}] used in the Regexp Query request has exceeded ` +
      `the allowed maximum of [${lengthMax}]. This maximum can be set by changing ` +
      "the [index.max_regex_length] index level setting.",
  );
}
