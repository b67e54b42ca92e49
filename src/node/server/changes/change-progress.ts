/** Counts the results of a change by query, in the form of OpenSearch's response. */
import type { ErrorCause, RestError } from "../../../common/rest/errors.js";
import { causeOf } from "../requests/search-failures.js";
import type { NotWritten, Written } from "../requests/writes.js";
import { reportedFailuresCountMax } from "./limits.js";

/** A failed write has `index`, `id` and `cause`. Any other failure has `reason`. */
export interface ChangeFailure {
  readonly status: number;
  readonly index?: string;
  readonly id?: string;
  readonly cause?: ErrorCause;
  readonly reason?: ErrorCause;
}

export interface ChangeCounts {
  total: number;
  updated: number;
  created: number;
  deleted: number;
  batches: number;
  version_conflicts: number;
  noops: number;
  readonly retries: { bulk: number; search: number };
  throttled_millis: number;
}

export class ChangeProgress {
  readonly counts: ChangeCounts = {
    total: 0,
    updated: 0,
    created: 0,
    deleted: 0,
    batches: 0,
    version_conflicts: 0,
    noops: 0,
    retries: { bulk: 0, search: 0 },
    throttled_millis: 0,
  };
  /** The failures with the highest status, so that conflicts cannot hide an unknown outcome. */
  readonly failures: ChangeFailure[] = [];
  readonly #skipsConflicts: boolean;

  constructor(skipsConflicts: boolean) {
    this.#skipsConflicts = skipsConflicts;
  }

  get changedCount(): number {
    return this.counts.created + this.counts.updated + this.counts.deleted;
  }

  addWrite(id: string, written: Written | NotWritten): void {
    if (!("error" in written)) {
      const { result } = written;
      this.counts[result === "noop" || result === "not_found" ? "noops" : result] += 1;
      return;
    }
    const { indexName: index, error } = written;
    const isConflict = error.statusCode === 409;
    if (isConflict) this.counts.version_conflicts += 1;
    if (isConflict && this.#skipsConflicts) return;
    this.#add({ index, id, cause: causeOf(error), status: error.statusCode });
  }

  addError(error: RestError): void {
    this.#add({ reason: causeOf(error), status: error.statusCode });
  }

  #add(failure: ChangeFailure): void {
    const at = this.failures.findLastIndex(({ status }) => status >= failure.status) + 1;
    if (at === reportedFailuresCountMax) return;
    this.failures.splice(at, 0, failure);
    this.failures.splice(reportedFailuresCountMax);
  }
}
