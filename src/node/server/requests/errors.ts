/** The errors of requests for documents, with OpenSearch's types and statuses. */
import { illegalArgument, RestError } from "../../../common/rest/errors.js";
import { noSuchIndex } from "../../../common/rest/index-expressions.js";
import { errorTable, MasterError } from "../../../common/base/errors.js";
import type { Failure } from "../../library/documents.js";
import type { IndexView } from "../../library/routing/cluster-view.js";

export function unsupported(what: string, advice = "remove it from the request"): RestError {
  return illegalArgument(`${what} is not supported by quidditch-node; ${advice}`);
}

export function closedIndex({ name, uuid }: IndexView): RestError {
  return new RestError(400, "index_closed_exception", "closed", { index: name, index_uuid: uuid });
}

/** Returns the name of the blocked index, which a request can have named by an alias. */
export function blockedIndexOf({ type, details: { index } }: RestError): string | undefined {
  return type === "cluster_block_exception" && typeof index === "string" ? index : undefined;
}

export function errorOfFailure(
  { result, reason, isOverloaded }: Failure,
  index: IndexView,
): RestError {
  if (isOverloaded === true) return new RestError(429, "rejected_execution_exception", reason);
  switch (result) {
    case "no_index":
      return noSuchIndex(index.name);
    case "closed":
      return closedIndex(index);
    case "blocked":
      return new RestError(403, "cluster_block_exception", reason);
    case "rejected":
      return new RestError(503, "shard_search_exception", reason);
    case "unavailable":
      return new RestError(503, "unavailable_shards_exception", reason);
    case "unknown": {
      const text = `${reason}; the write may have been applied`;
      return new RestError(503, "unavailable_shards_exception", text);
    }
  }
}

/** Returns undefined for an error that is a bug. */
export function restErrorOf(thrown: unknown): RestError | undefined {
  if (thrown instanceof RestError) return thrown;
  if (!(thrown instanceof MasterError)) return undefined;
  const { http, type } = errorTable[thrown.code];
  return new RestError(http, type, thrown.message);
}

/** For the `catch` of work on one item of a request. @throws an error that is a bug. */
export function itemError(thrown: unknown): RestError {
  const error = restErrorOf(thrown);
  if (error === undefined) throw thrown;
  return error;
}
