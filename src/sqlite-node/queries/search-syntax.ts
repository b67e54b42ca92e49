/** Finds the errors of a search that do not depend on an index. */
import { Mapping } from "../documents/mapping.js";
import { RequestError } from "../request-error.js";
import type { ShardRequest } from "./messages.js";
import { parseQuery } from "./parse-query.js";
import { parseSort } from "./sort.js";

const noMapping = new Mapping({});

export function syntaxErrorOf({ query, sort }: ShardRequest): RequestError | undefined {
  try {
    if (query !== undefined) parseQuery(query, noMapping);
    parseSort({ sort }, noMapping, () => undefined);
    return undefined;
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    return ["query_shard_exception", "too_many_clauses"].includes(error.type) ? undefined : error;
  }
}
