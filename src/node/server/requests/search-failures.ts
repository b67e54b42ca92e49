/** The shards that have failed in a search, in OpenSearch's format. */
import { type ErrorCause, RestError, shortened } from "../../../common/rest/errors.js";
import type { Found, ShardFailure } from "./searches.js";

type Outcome = Pick<Found, "failures" | "shardsCount" | "skippedCount">;

/** Returns an error in the form that is part of a larger response. */
export function causeOf({ type, message: reason, details }: RestError): ErrorCause {
  return shortened({ type, reason, ...details });
}

export function searchFailed({ failures, shardsCount }: Outcome): RestError {
  const reason = failures.length === shardsCount ? "all shards failed" : "Partial shards failure";
  const causes = new Map(failures.map(({ error }) => [error.message, causeOf(error)]));
  const status = failures.reduce((max, { error }) => Math.max(max, error.statusCode), 0);
  return new RestError(status, "search_phase_execution_exception", reason, {
    root_cause: [...causes.values()],
    phase: "query",
    grouped: true,
    failed_shards: failures.map(failureOf),
  });
}

export function shardCountsOf({ shardsCount: total, failures, skippedCount = 0 }: Outcome): object {
  const failed = failures.length;
  const counts = { total, successful: total - failed, skipped: skippedCount, failed };
  return failed === 0 ? counts : { ...counts, failures: failures.map(failureOf) };
}

function failureOf({ index, number, error }: ShardFailure): object {
  return { shard: number, index: index.name, reason: causeOf(error) };
}
