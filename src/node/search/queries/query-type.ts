/** The record that defines a query, and the options that all queries share. */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import type { Scalar } from "../fields/scalars.js";
import { exactValueOf } from "../fields/values.js";
import { invalidValue } from "../request-error.js";
import { boosted, type FieldQueries, type Format2Queries, type Query } from "./clause.js";
import type { QueryBudget } from "./query-budget.js";
import { onlyMemberOf, optionsOf, scalarOf, syntaxError } from "./syntax.js";

export interface Context<Leaf> {
  /** The name of the present query, such as `match`. */
  readonly owner: string;
  readonly leaves: FieldQueries<Leaf>;
  readonly budget: QueryBudget;
  /** Returns the parser for the queries in the present one. @throws RequestError if too deep */
  readonly innerParser: () => (query: unknown) => Query<Leaf>;
}

export interface QueryType {
  readonly name: string;
  /** True if an index in format 1 supports the query, too. */
  readonly isInFormat1?: true;
  /** @throws RequestError */
  parse<Leaf>(body: unknown, context: Context<Leaf>): Query<Leaf>;
}

/** @throws RequestError for an index in format 1. It names the option, or else the query. */
export function format2Of<Leaf>(
  { owner, leaves }: Context<Leaf>,
  option?: string,
): Format2Queries<Leaf> {
  if (leaves.format2 !== undefined) return leaves.format2;
  const problem =
    option === undefined
      ? `query [${owner}] is not supported`
      : `[${owner}] does not support [${option}]`;
  throw syntaxError(
    `${problem}: this index has the format of release 0.6; ` +
      "upgrade all masters and data nodes, and run `quidditch-admin upgrade finish`",
  );
}

/** Like {@link optionsOf}, but also allows the options that {@link finished} reads. */
export function queryOptionsOf(owner: string, body: unknown, keys: readonly string[]): JsonObject {
  return optionsOf(owner, body, [...keys, "boost", "_name"]);
}

/** Reads `{ FIELD: VALUE }` or `{ FIELD: { KEY: VALUE, ... } }`. KEY is the first of `keys`. */
export function fieldQueryOf(
  owner: string,
  body: unknown,
  keys: readonly [string, ...string[]],
): { name: string; value: Scalar; options: JsonObject } {
  const [name, given] = onlyMemberOf(owner, body);
  const options = queryOptionsOf(owner, isJsonObject(given) ? given : { [keys[0]]: given }, keys);
  // The query `wildcard` also accepts its own name as the key.
  const value = options[keys[0]] ?? options[owner] ?? null;
  if (keys[0] === "value" && value === null) throw invalidValue(`[${owner}] needs a value`);
  return { name, value: scalarOf(`${owner}.${keys[0]}`, value), options };
}

/** Applies `boost` and `_name`. */
export function finished<Leaf>(
  inner: Query<Leaf>,
  { boost, _name: name }: JsonObject,
  context: Context<Leaf>,
): Query<Leaf> {
  const clause = boosted(inner, boostOf(boost));
  if (name === undefined) return clause;
  return format2Of(context, "_name").named(String(scalarOf("_name", name)), clause);
}

export function boostOf(given: unknown): number {
  const boost = given === undefined ? 1 : Number(exactValueOf(scalarOf("boost", given)));
  if (boost >= 0 && boost <= 1e9) return boost;
  throw invalidValue("[boost] must be a number from 0 to 1000000000");
}
