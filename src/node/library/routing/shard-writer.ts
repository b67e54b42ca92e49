/**
 * Sends writes to the primary of a shard, and repeats them so that each is applied at most once.
 */
import { status } from "@grpc/grpc-js";

import { assertDefined } from "../../../common/base/assert.js";
import { isRejection, statusOf, textOf } from "../call-error.js";
import type { Failure, Outcome } from "../documents.js";
import { isFromOlderPrimary } from "../replication/external-versions.js";
import { isLargeWrite } from "../replication/large-write-turns.js";
import {
  busyMsMax,
  largeWritePauseMs,
  partOperationsCountMax,
  positionAgeMsMax,
  unblockWaitMs,
} from "../replication/limits.js";
import type { WireOperation, WireOutcome } from "../replication/messages.js";
import { memoryBytes, operationBytes } from "../replication/write-batch.js";
import { type RouterDeps, ShardCalls, type ShardName } from "./shard-calls.js";

export class ShardWriter {
  readonly #deps: RouterDeps;
  readonly #processUuid: string;
  readonly #bytesTarget: number;
  /** A committed position of each shard that was written recently, the oldest first. */
  readonly #positions = new Map<string, { readonly position: number; readonly atMs: number }>();
  #requestsCount = 0;

  constructor(deps: RouterDeps, processUuid: string, bytesTarget: number) {
    this.#deps = deps;
    this.#processUuid = processUuid;
    this.#bytesTarget = bytesTarget;
  }

  /** After a failure, it sends no later operation, so that none overtakes an earlier one. */
  async write(name: ShardName, operations: readonly WireOperation[]): Promise<Outcome[]> {
    const outcomes: Outcome[] = [];
    while (outcomes.length < operations.length) {
      const part = this.#partOf(operations, outcomes.length);
      const endTurn = await name.scope?.turn(memoryBytes(part));
      const sent = await this.#send(name, part, () => endTurn?.()).finally(endTurn);
      if (Array.isArray(sent)) {
        for (const outcome of sent) outcomes.push(outcomeOf(outcome, outcomes.at(-1)));
        continue;
      }
      const unsent: Failure = sent.result === "unknown" ? { ...sent, result: "unavailable" } : sent;
      const sentCount = outcomes.length + part.length;
      return operations.map((_, at) => outcomes[at] ?? (at < sentCount ? sent : unsent));
    }
    return outcomes;
  }

  #partOf(operations: readonly WireOperation[], from: number): WireOperation[] {
    let to = from;
    const end = Math.min(operations.length, from + partOperationsCountMax);
    for (let bytes = 0; to < end && bytes < this.#bytesTarget; to += 1) {
      // A body usually has one more byte than its source, and a part should fit into one entry.
      bytes += operationBytes(assertDefined(operations[to], "the list is longer")) + 1;
    }
    return operations.slice(from, to);
  }

  /** @param onDelay Called if the shard has no primary, so that other shards need not wait for it. */
  async #send(
    name: ShardName,
    operations: WireOperation[],
    onDelay: () => void,
  ): Promise<WireOutcome[] | Failure> {
    const calls = new ShardCalls(this.#deps, name);
    const request = { request_id: this.#newId(), is_retry: false, operations };
    let position = this.#positionOf(name);
    const isOverloaded = (): boolean =>
      !request.is_retry && calls.why === refusalTexts.REFUSAL_BUSY;
    const failure = (result: Failure["result"]): Failure => ({
      result: request.is_retry ? "unknown" : result,
      reason: calls.failureText,
      ...(isOverloaded() && { isOverloaded: true }),
    });
    for (let primary; (primary = await calls.nextPrimary(onDelay)) !== undefined;) {
      try {
        const fields = { ...request, after_position: position };
        const response = await calls.call(primary, "Write", fields);
        const { refusal, committed_position: committed } = response;
        if (committed >= 0) this.#notePosition(name, committed);
        if (refusal === "REFUSAL_NONE") return response.outcomes;
        calls.why = refusalTexts[refusal];
        if (refusal === "REFUSAL_BLOCKED" && !this.#mayBeUnblocked(name, calls)) {
          return failure("blocked");
        }
        if (refusal === "REFUSAL_NOT_PRIMARY") onDelay();
        if (isOverloaded() && calls.elapsedMs >= busyMsMax) break;
        calls.pauseAtLeast(pauseMsAfter(refusal, operations));
        if (refusal !== "REFUSAL_OLD_POSITION") continue;
        // With a newer position, the primary would apply the request even if it has done so before.
        if (request.is_retry) break;
        position = committed;
      } catch (error) {
        calls.why = textOf(error);
        onDelay();
        // The node has another engine or protocol.
        if (statusOf(error) === status.UNIMPLEMENTED) break;
        // Each primary refuses a request without a position.
        request.is_retry ||= position >= 0;
        if (isRejection(error)) break;
      }
    }
    return failure("unavailable");
  }

  #mayBeUnblocked({ indexName }: ShardName, { elapsedMs }: ShardCalls): boolean {
    return this.#deps.routing.find(indexName)?.isWritable === true && elapsedMs < unblockWaitMs;
  }

  /** Starts with the time, so that an engine's index of requests grows at its end. */
  #newId(): string {
    this.#requestsCount += 1;
    const time = Math.floor(this.#deps.clock.wallMs()).toString(36);
    return `${time}/${this.#processUuid}/${this.#requestsCount.toString(36)}`;
  }

  #positionOf({ indexUuid, shard }: ShardName): number {
    const oldestMs = this.#deps.clock.monotonicMs() - positionAgeMsMax;
    for (const [key, { atMs }] of this.#positions) {
      if (atMs >= oldestMs) break;
      this.#positions.delete(key);
    }
    return this.#positions.get(`${indexUuid}/${shard}`)?.position ?? -1;
  }

  #notePosition({ indexUuid, shard }: ShardName, position: number): void {
    const key = `${indexUuid}/${shard}`;
    this.#positions.delete(key);
    this.#positions.set(key, { position, atMs: this.#deps.clock.monotonicMs() });
  }
}

const refusalTexts = {
  REFUSAL_NOT_PRIMARY: "its primary does not accept writes yet",
  REFUSAL_OLD_POSITION: "its primary no longer knows if it has applied the write",
  REFUSAL_BLOCKED: "the index is blocked for writes (index.blocks.* or cluster.blocks.*)",
  REFUSAL_BUSY: "its primary has too many writes, or waits for a replica",
} as const;

const olderPrimaryFailure: Failure = {
  result: "unavailable",
  reason: "the node of the primary does not know external versions; upgrade all data nodes",
};

/** Each attempt sends the documents again. */
function pauseMsAfter(
  refusal: keyof typeof refusalTexts,
  operations: readonly WireOperation[],
): number {
  return refusal === "REFUSAL_BUSY" && isLargeWrite(operations) ? largeWritePauseMs : 0;
}

/** Returns `previous` for the same error, because all documents of a request can have it. */
export function outcomeOf(outcome: WireOutcome, previous?: Outcome): Outcome {
  const { result, sequence, term, version, error_type: type, reason } = outcome;
  if (result !== "invalid") return { result, sequence, term, version } as Outcome;
  if (isFromOlderPrimary(reason)) return olderPrimaryFailure;
  const isSame =
    previous?.result === result && previous.type === type && previous.reason === reason;
  return isSame ? previous : { result, type, reason };
}
