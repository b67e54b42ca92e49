/** Parses the supported part of OpenSearch's query language, and rejects everything else. */
import { queryLevelsMax } from "../limits.js";
import { preview } from "../request-error.js";
import { bestOf, boolOf, type FieldQueries, type Query } from "./clause.js";
import { QueryBudget } from "./query-budget.js";
import { queryTypes } from "./query-table.js";
import { type Context, format2Of, type QueryType } from "./query-type.js";
import { onlyMemberOf, syntaxError } from "./syntax.js";

/** @throws RequestError */
export function parseQuery<Leaf>(query: unknown, leaves: FieldQueries<Leaf>): Query<Leaf> {
  return parseClause(query, leaves, new QueryBudget(), 0);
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

/** @param level Number of queries around this one. */
function parseClause<Leaf>(
  query: unknown,
  leaves: FieldQueries<Leaf>,
  budget: QueryBudget,
  level: number,
): Query<Leaf> {
  budget.countClauses(1);
  const [owner, body] = onlyMemberOf("query", query);
  const type = queryTypeOf(owner);
  const context: Context<Leaf> = {
    owner,
    leaves,
    budget,
    innerParser() {
      if (level < queryLevelsMax) return (inner) => parseClause(inner, leaves, budget, level + 1);
      throw syntaxError(`[${owner}] queries are nested more than ${queryLevelsMax} levels deep`);
    },
  };
  if (type.isInFormat1 !== true) format2Of(context);
  return type.parse(body, context);
}

function queryTypeOf(name: string): QueryType {
  const type = queryTypes.find((one) => one.name === name);
  if (type !== undefined) return type;
  const supported = queryTypes.map((one) => one.name).join(", ");
  throw syntaxError(`query [${preview(name)}] is not supported; use one of [${supported}]`);
}
