/** Parses the supported part of OpenSearch's query language, and rejects everything else. */
import { isJsonObject, type JsonObject } from "../../base/canonical-json.js";
import { ownValue } from "../../base/own-value.js";
import { dateFormatOf } from "../../dates/date-format.js";
import type { Scalar } from "../fields/scalars.js";
import { exactValueOf } from "../fields/values.js";
import { clausesMax, matchedLengthMax, queryLevelsMax } from "../limits.js";
import { invalidValue, preview } from "../request-error.js";
import { atLeast, bestOf, boolOf } from "./clause.js";
import type { Comparison, FieldQueries, MatchOptions, Query } from "./clause.js";
import { asContent, choiceOf, listOf, onlyMemberOf, optionsOf, scalarOf } from "./syntax.js";
import { shouldCountOf, syntaxError, tooManyClauses } from "./syntax.js";

interface Context<Leaf> {
  readonly leaves: FieldQueries<Leaf>;
  /** Number of `bool` queries around this one. */
  readonly level: number;
  /** Counts queries, so that a large request is rejected before it is converted. */
  readonly count: (queriesCount: number) => void;
}

type Parser = <Leaf>(body: unknown, context: Context<Leaf>) => Query<Leaf>;

const parsers: Readonly<Record<string, Parser>> = {
  match_all: (body) => boosted<never>({ is: "all" }, optionsOf("match_all", body, ["boost"])),
  match: parseMatch,
  match_phrase: parseMatchPhrase,
  multi_match: parseMultiMatch,
  term: parseTerm,
  terms: parseTerms,
  ids: parseIds,
  range: parseRange,
  prefix: parsePrefix,
  exists: parseExists,
  bool: (body, context) => asContent(() => parseBool(body, context)),
};

/** @throws RequestError */
export function parseQuery<Leaf>(query: unknown, leaves: FieldQueries<Leaf>): Query<Leaf> {
  let total = 0;
  const count = (queriesCount: number): void => {
    total += queriesCount;
    if (total > clausesMax) throw tooManyClauses();
  };
  return parseClause(query, { leaves, level: 0, count });
}

/** A document must also match one of the filters, if there are any. @throws RequestError */
export function parseFilteredQuery<Leaf>(
  query: unknown,
  filters: readonly unknown[],
  leaves: FieldQueries<Leaf>,
): Query<Leaf> {
  const clause = parseQuery(query, leaves);
  if (filters.length === 0) return clause;
  const filter = [bestOf(filters.map((one) => parseQuery(one, leaves)))];
  return boolOf({ must: [clause], filter });
}

function parseClause<Leaf>(query: unknown, context: Context<Leaf>): Query<Leaf> {
  context.count(1);
  const [name, body] = onlyMemberOf("query", query);
  const parse = ownValue(parsers, name);
  if (parse !== undefined) return parse(body, context);
  const supported = Object.keys(parsers).join(", ");
  throw syntaxError(`query [${preview(name)}] is not supported; use one of [${supported}]`);
}

function boosted<Leaf>(clause: Query<Leaf>, { boost: given }: JsonObject): Query<Leaf> {
  if (given === undefined) return clause;
  const boost = Number(exactValueOf(scalarOf("boost", given)));
  if (boost >= 0 && boost <= 1e9) return { is: "boosted", clause, boost };
  throw invalidValue("[boost] must be a number from 0 to 1000000000");
}

/** Reads `{ FIELD: VALUE }` or `{ FIELD: { KEY: VALUE, ... } }`. KEY is the first of `keys`. */
function fieldQueryOf(
  owner: string,
  body: unknown,
  keys: [string, ...string[]],
): { name: string; value: Scalar; options: JsonObject } {
  const [name, given] = onlyMemberOf(owner, body);
  const long = isJsonObject(given) ? given : { [keys[0]]: given };
  const options = optionsOf(owner, long, [...keys, "boost"]);
  if (keys[0] === "value" && (options["value"] ?? null) === null) {
    throw invalidValue(`[${owner}] needs a value`);
  }
  return { name, value: scalarOf(`${owner}.${keys[0]}`, options[keys[0]]), options };
}

function match<Leaf>(
  name: string,
  leaves: FieldQueries<Leaf>,
  text: Scalar,
  options: MatchOptions,
): Query<Leaf> {
  if (name === "_id") return { is: "ids", ids: [String(text)] };
  return leaves.match(name, text, options);
}

function terms<Leaf>(
  name: string,
  leaves: FieldQueries<Leaf>,
  values: readonly Scalar[],
): Query<Leaf> {
  if (name === "_id") return { is: "ids", ids: values.map(String) };
  return leaves.terms(name, values);
}

function matchOptionsOf(options: JsonObject): MatchOptions {
  const mode = choiceOf("operator", options["operator"], ["or", "and"]) === "or" ? "any" : "all";
  return { mode, minimumShouldMatch: options["minimum_should_match"] };
}

function parseMatch<Leaf>(body: unknown, { leaves }: Context<Leaf>): Query<Leaf> {
  const query = fieldQueryOf("match", body, ["query", "operator", "minimum_should_match"]);
  const { name, value, options } = query;
  return boosted(match(name, leaves, value, matchOptionsOf(options)), options);
}

function parseMatchPhrase<Leaf>(body: unknown, { leaves }: Context<Leaf>): Query<Leaf> {
  const { name, value, options } = fieldQueryOf("match_phrase", body, ["query"]);
  return boosted(match(name, leaves, value, { mode: "phrase" }), options);
}

function parseMultiMatch<Leaf>(body: unknown, { leaves, count }: Context<Leaf>): Query<Leaf> {
  const keys = ["query", "fields", "type", "operator", "minimum_should_match", "boost"];
  const options = optionsOf("multi_match", body, keys);
  const text = scalarOf("multi_match.query", options["query"]);
  const type = choiceOf("type", options["type"], ["best_fields", "most_fields", "phrase"]);
  const how = type === "phrase" ? ({ mode: "phrase" } as const) : matchOptionsOf(options);
  const fields = listOf(options["fields"]).map((field) => String(scalarOf("fields", field)));
  if (fields.length === 0 || fields.some((field) => field.includes("*"))) {
    throw syntaxError("[multi_match] needs a list of [fields], and does not support patterns");
  }
  count(fields.length - 1);
  if (String(text).length * fields.length > matchedLengthMax) {
    throw syntaxError("the text of [multi_match] is too long for so many [fields]");
  }
  // A repeated field counts once, with its last boost.
  const boosts = new Map(
    fields.map((field) => field.split("^")).map(([name = "", boost]) => [name, boost]),
  );
  const clauses = [...boosts].map(([name, boost]) =>
    boosted(match(name, leaves, text, how), { boost }),
  );
  return boosted(type === "most_fields" ? atLeast(1, clauses) : bestOf(clauses), options);
}

function parseTerm<Leaf>(body: unknown, { leaves }: Context<Leaf>): Query<Leaf> {
  const { name, value, options } = fieldQueryOf("term", body, ["value"]);
  return boosted(terms(name, leaves, [value]), options);
}

function parseTerms<Leaf>(body: unknown, { leaves }: Context<Leaf>): Query<Leaf> {
  const { boost, ...rest } = isJsonObject(body) ? body : {};
  const [name, list] = onlyMemberOf("terms", rest);
  if (!Array.isArray(list)) throw syntaxError("[terms] supports only an array of values");
  const values = list.map((value) => scalarOf("terms", value));
  const clause = terms(name, leaves, values);
  const isScored = name !== "_id" && leaves.scoresTerms?.(name) === true;
  return boosted<Leaf>(isScored ? clause : { is: "constant", clause }, { boost });
}

function parseIds(body: unknown): Query<never> {
  const options = optionsOf("ids", body, ["values", "boost"]);
  const ids = listOf(options["values"]).map((id) => String(scalarOf("ids.values", id)));
  return boosted<never>({ is: "ids", ids }, options);
}

const comparisons: Readonly<Record<string, Comparison>> = {
  gt: ">",
  gte: ">=",
  lt: "<",
  lte: "<=",
};

const olderRangeKeys = ["from", "to", "include_lower", "include_upper"];

function parseRange<Leaf>(body: unknown, { leaves }: Context<Leaf>): Query<Leaf> {
  const [name, given] = onlyMemberOf("range", body);
  const options = optionsOf("range", given, [
    ...Object.keys(comparisons),
    ...olderRangeKeys,
    "format",
    "time_zone",
    "boost",
  ]);
  const { format } = options;
  if (format !== undefined && !(typeof format === "string" && dateFormatOf(format) !== undefined)) {
    throw syntaxError(`[range] does not support the date format [${preview(format)}]`);
  }
  const bounds = [...boundOf(">", options), ...boundOf("<", options)];
  if (bounds.length === 0) return boosted(exists(name, leaves), options);
  const zone =
    options["time_zone"] === undefined
      ? undefined
      : String(scalarOf("time_zone", options["time_zone"]));
  const clause = leaves.range(name, bounds, { format, zone });
  return boosted(clause, options);
}

/** Of two options for the same side, the last one counts. */
function boundOf(side: ">" | "<", options: JsonObject): [Comparison, Scalar][] {
  const [valueKey, inclusionKey] =
    side === ">" ? ["from", "include_lower"] : ["to", "include_upper"];
  let comparison: Comparison = `${side}=`;
  let bound: unknown = null;
  for (const [key, value] of Object.entries(options)) {
    const named = comparisons[key];
    if (named?.startsWith(side) === true) [comparison, bound] = [named, value];
    if (key === valueKey) bound = value;
    if (key !== inclusionKey) continue;
    const isIncluded = choiceOf(key, preview(value), ["true", "false"]) === "true";
    comparison = isIncluded ? `${side}=` : side;
  }
  return bound === null ? [] : [[comparison, scalarOf("range", bound)]];
}

function parsePrefix<Leaf>(body: unknown, { leaves }: Context<Leaf>): Query<Leaf> {
  const { name, value, options } = fieldQueryOf("prefix", body, ["value"]);
  const clause = leaves.prefix(name, String(value));
  return boosted(clause, options);
}

function parseExists<Leaf>(body: unknown, { leaves }: Context<Leaf>): Query<Leaf> {
  const options = optionsOf("exists", body, ["field", "boost"]);
  const name = String(scalarOf("exists.field", options["field"]));
  if (name === "") throw invalidValue("[exists] has an empty name");
  if (name.includes("*")) throw syntaxError("[exists] does not support patterns");
  return boosted(exists(name, leaves), options);
}

function exists<Leaf>(name: string, leaves: FieldQueries<Leaf>): Query<Leaf> {
  if (name === "_id") return { is: "all" };
  return leaves.exists(name);
}

function parseBool<Leaf>(body: unknown, context: Context<Leaf>): Query<Leaf> {
  const { level } = context;
  if (level >= queryLevelsMax) {
    throw syntaxError(`[bool] queries are nested more than ${queryLevelsMax} levels deep`);
  }
  const keys = ["must", "filter", "should", "must_not", "minimum_should_match", "boost"];
  const options = optionsOf("bool", body, keys);
  const clausesOf = (key: string): Query<Leaf>[] =>
    listOf(options[key]).map((query) => parseClause(query, { ...context, level: level + 1 }));
  const [must, filter] = [clausesOf("must"), clausesOf("filter")];
  const [should, mustNot] = [clausesOf("should"), clausesOf("must_not")];
  const given = options["minimum_should_match"];
  let shouldCountMin = given === undefined ? 0 : shouldCountOf(given, should.length);
  if (must.length + filter.length === 0) {
    if (should.length > 0) shouldCountMin = Math.max(1, shouldCountMin);
    else if (mustNot.length > 0) filter.push({ is: "all" });
    else return boosted<Leaf>({ is: "all" }, options);
  }
  return boosted<Leaf>({ is: "bool", must, filter, should, mustNot, shouldCountMin }, options);
}
