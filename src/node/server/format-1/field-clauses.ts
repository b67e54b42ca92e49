/** Builds the clauses that compare one field with values, according to the type of the field. */
import { defaultDateFormat, parseDate, type Rounding } from "./dates.js";
import type { Mapping } from "./mapping.js";
import { integerBounds, kindOfType, numberOf, valueOf } from "./values.js";
import type { FieldRule, FieldType, Value } from "./values.js";
import type { Scalar } from "../../search/fields/scalars.js";
import { wordsOf } from "./words.js";
import { clausesMax } from "../../search/limits.js";
import { preview, RequestError } from "../../search/request-error.js";
import { atLeast, bestOf, none } from "../../search/queries/clause.js";
import type { Bound, Clause, IndexedField } from "./clause.js";
import type { Comparison } from "../../search/queries/clause.js";
import type { MatchOptions } from "../../search/queries/clause.js";
import { fieldError, shouldCountOf, tooManyClauses } from "../../search/queries/syntax.js";

/** Ends the message for a request that format 2 may support. */
export const upgradeAdvice: string =
  "this index has the format of release 0.6; upgrade all masters and data nodes, and run " +
  "`quidditch-admin upgrade finish`";

export interface Target {
  readonly field: IndexedField;
  readonly rule: FieldRule;
  /** False if the field can have any type. Then a value of another type just finds nothing. */
  readonly isMapped: boolean;
}

/** Returns the ways in which a field can be indexed. @throws RequestError if it is unsupported */
export function targetsOf(name: string, mapping: Mapping): Target[] {
  if (["_id", "_index", "_routing", "_seq_no", "_version", "_source", "_ignored"].includes(name)) {
    throw fieldError(`this query does not support the metadata field [${name}]`);
  }
  const field = mapping.queryField(name);
  if (field.is === "stored" && field.problem !== undefined) {
    throw fieldError(
      `cannot search field [${name}]: searches do not support ${field.problem}; ${upgradeAdvice}`,
    );
  }
  if (field.is === "indexed") return [targetOf(name, field.rule, true)];
  if (field.is !== "unmapped") return [];
  const types: FieldType[] = ["text", "number", "boolean"];
  if (name.endsWith(".keyword")) types.push("keyword");
  return types.map((type) => targetOf(name, { type }, false));
}

function targetOf(name: string, rule: FieldRule, isMapped: boolean): Target {
  return { field: { name, kind: kindOfType[rule.type] }, rule, isMapped };
}

export function termsClause(target: Target, terms: readonly Scalar[]): Clause {
  const { field } = target;
  if (field.kind === "text") {
    const words = terms.map(String).filter(isIndexedWord);
    return words.length === 0 ? none : { is: "words", field, words, mode: "any" };
  }
  if (field.kind === "date") {
    const periodOf = (term: Scalar): Clause =>
      rangeClause(target, [
        [">=", term],
        ["<=", term],
      ]);
    return bestOf(terms.map(periodOf));
  }
  const values = terms.flatMap((term) => queryValueOf(target, term, "down") ?? []);
  return values.length === 0 ? none : { is: "values", field, values };
}

export function matchClause(target: Target, text: Scalar, options: MatchOptions): Clause {
  const { field } = target;
  if (field.kind !== "text") return termsClause(target, [text]);
  const { mode, minimumShouldMatch } = options;
  const words = wordsOf(String(text));
  if (words.length === 0) return none;
  if (words.length > clausesMax) throw tooManyClauses();
  if (minimumShouldMatch === undefined || words.length === 1) {
    return { is: "words", field, words, mode };
  }
  const count = shouldCountOf(minimumShouldMatch, mode === "any" ? words.length : 0);
  if (mode !== "any") return count > 0 ? none : { is: "words", field, words, mode };
  const clauses = words.map((word): Clause => ({ is: "words", field, words: [word], mode }));
  return atLeast(Math.max(1, count), clauses);
}

export function prefixClause({ field, rule, isMapped }: Target, prefix: string): Clause {
  if (field.kind === "keyword") return { is: "range", field, bounds: prefixBounds(prefix) };
  if (field.kind === "text") {
    if (prefix !== "" && !isIndexedWord(prefix)) return none;
    return { is: "constant", clause: { is: "words", field, words: [prefix], mode: "prefix" } };
  }
  if (!isMapped) return none;
  throw fieldError(`[prefix] needs a keyword or text field, but [${field.name}] is [${rule.type}]`);
}

/** UTF-8 never contains the byte 0xff. */
export function prefixBounds(prefix: string): Bound[] {
  return [
    [">=", prefix],
    ["<", Buffer.concat([Buffer.from(prefix), Buffer.of(0xff)])],
  ];
}

export function rangeClause(target: Target, given: readonly [Comparison, Scalar][]): Clause {
  const { name, kind } = target.field;
  if (kind === "text") {
    if (target.isMapped) throw fieldError(`[range] does not support the text field [${name}]`);
    if (given.some(([, bound]) => typeof bound !== "string")) return none;
    return rangeClause(targetOf(`${name}.keyword`, { type: "keyword" }, false), given);
  }
  const bounds: Bound[] = [];
  for (const [comparison, bound] of given) {
    const rounding = comparison === ">" || comparison === "<=" ? "up" : "down";
    const value = queryValueOf(target, bound, rounding);
    if (value === undefined) return none;
    bounds.push([comparison, value]);
  }
  return { is: "range", field: target.field, bounds };
}

/** Queries without analysis find only single words in lower case, as in OpenSearch. */
function isIndexedWord(text: string): boolean {
  return wordsOf(text)[0] === text && text === text.toLowerCase();
}

/** Unlike a value in a document, it keeps its fraction if the field has integers. */
function queryValueOf(target: Target, given: Scalar, rounding: Rounding): Value | undefined {
  const { type, format = defaultDateFormat } = target.rule;
  if (type === "date") {
    const timeMs = parseDate(String(given), format, rounding);
    if (timeMs !== undefined) return timeMs;
    const hint = /^now|\|\|/.test(String(given))
      ? `; date math is not supported: ${upgradeAdvice}`
      : "";
    const reason = `failed to parse date field [${preview(given)}] with format [${format}]${hint}`;
    throw new RequestError("parse_exception", reason);
  }
  const value = given === "" && type === "boolean" ? undefined : valueOf(given, { type });
  if (value !== undefined) return type in integerBounds ? numberOf(given) : value;
  if (!target.isMapped) return undefined;
  throw fieldError(
    `failed to create query: [${preview(given)}] is not valid for field [${target.field.name}] of type [${type}]`,
  );
}
