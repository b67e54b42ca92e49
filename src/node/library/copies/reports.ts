/**
 * Reports the started and failed copies of a data node to the masters. Each report is repeated
 * until a master accepts or rejects it, but a report about an unreachable replica for at most
 * `failReplicaBudgetMs`.
 */
import { status } from "@grpc/grpc-js";

import type { ReportShardFailedRequest } from "../../../common/generated/quidditch/master/ReportShardFailedRequest.js";
import type { ReportShardStartedRequest } from "../../../common/generated/quidditch/master/ReportShardStartedRequest.js";
import { CallError } from "../call-error.js";
import { failReplicaBudgetMs } from "../limits.js";
import type { Masters } from "../network/masters.js";
import type { ControlledCopy, Peer } from "./controlled-copy.js";

export interface Reporter {
  readonly nodeId: string;
  readonly processUuid: string;
}

/** All methods throw if a master rejects the report. */
export class Reports {
  readonly #reporter: Reporter;
  readonly #masters: Masters;
  readonly #stopping: AbortSignal;

  constructor(reporter: Reporter, masters: Masters, stopping: AbortSignal) {
    this.#reporter = reporter;
    this.#masters = masters;
    this.#stopping = stopping;
  }

  /** Reports that the copy has all documents that its primary had in `term`. */
  async started(copy: ControlledCopy, term: number, signal: AbortSignal): Promise<void> {
    const request = { ...this.#copyFields(copy), primary_term: term };
    const response = await this.#masters.callUntilDecided("ReportShardStarted", request, {
      budgetMs: Infinity,
      signal: AbortSignal.any([signal, this.#stopping]),
    });
    mustBeAcknowledged(response);
  }

  async failed(copy: ControlledCopy, detail: string): Promise<void> {
    await this.#reportFailure({ ...this.#copyFields(copy), detail }, Infinity);
  }

  /**
   * Resolves when the masters have removed an unreachable replica from the in-sync set. Until then,
   * the primary must not acknowledge writes that the replica lacks.
   */
  async replicaFailed(
    copy: ControlledCopy,
    term: number,
    replica: Peer,
    detail: string,
  ): Promise<void> {
    const request: ReportShardFailedRequest = {
      ...this.#copyFields(copy),
      allocation_id: replica.allocationId,
      detail,
      primary_allocation_id: copy.record.allocationId,
      primary_term: term,
    };
    await this.#reportFailure(request, failReplicaBudgetMs);
  }

  async #reportFailure(request: ReportShardFailedRequest, budgetMs: number): Promise<void> {
    const response = await this.#masters.callUntilDecided("ReportShardFailed", request, {
      budgetMs,
      signal: this.#stopping,
    });
    mustBeAcknowledged(response);
  }

  #copyFields(copy: ControlledCopy): Omit<ReportShardStartedRequest, "primary_term"> {
    const { indexName, indexUuid, shard, allocationId } = copy.record;
    return {
      node_id: this.#reporter.nodeId,
      process_uuid: this.#reporter.processUuid,
      index_name: indexName,
      index_uuid: indexUuid,
      shard_id: shard,
      allocation_id: allocationId,
    };
  }
}

function mustBeAcknowledged(response: { readonly acknowledged: boolean }): void {
  if (!response.acknowledged)
    throw new CallError(status.ABORTED, "the master did not acknowledge the report");
}
