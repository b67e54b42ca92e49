/** Finds the errors of a search that do not depend on an index. */
import { RequestError } from "../request-error.js";
import type { ShardRequest } from "./messages.js";
import { noFields } from "./no-fields.js";
import { parseQuery } from "./parse-query.js";
import { sortOptionsOf } from "./sort-syntax.js";

export function syntaxErrorOf({ query, postFilter, sort }: ShardRequest): RequestError | undefined {
  try {
    for (const one of [query, postFilter]) if (one !== undefined) parseQuery(one, noFields);
    sortOptionsOf(sort);
    return undefined;
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    return error.type === "too_many_clauses" ? undefined : error;
  }
}
