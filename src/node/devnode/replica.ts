/**
 * The tasks of a replica on the reference data node:
 *
 * - It stores the writes of its primary.
 * - If it is new or has missed writes, it reads all documents from the primary. This is a recovery.
 *
 * A recovery continues after a restart of the process. Tests can slow a recovery down with a
 * `RecoveryPace`, or crash the node at the steps that call `passStep`.
 */
import { status } from "@grpc/grpc-js";

import type { TimerHandle } from "../../common/base/clock.js";
import type { ReplicateDocumentRequest__Output } from "../../common/generated/quidditch/devnode/ReplicateDocumentRequest.js";
import type { StoredDocument__Output as SentDocument } from "../../common/generated/quidditch/devnode/StoredDocument.js";
import { CallError } from "../library/call-error.js";
import type { RecoverySource } from "../library/copies/controlled-copy.js";
import { Recoveries } from "../library/copies/recoveries.js";
import { encodedBytes, isNewer, type StoredDocument } from "./document-log.js";
import { RecoveryPace } from "./simulated-hardware.js";
import { recoverySilenceMs } from "./limits.js";
import type { RoleDeps } from "./primary.js";
import type { ShardCopy } from "./shard-copy.js";

export class Replica {
  readonly recoveries: Recoveries<ShardCopy>;
  readonly #deps: RoleDeps;
  readonly #ownAddress: string;

  constructor(deps: RoleDeps, ownAddress: string) {
    this.#deps = deps;
    this.#ownAddress = ownAddress;
    this.recoveries = new Recoveries({
      ...deps,
      fetch: (copy, { source, signal }) => this.#fetchDocuments(copy, source, signal),
      onFilled: (copy) => {
        copy.pace = undefined;
      },
      onFailed: (copy) => {
        copy.recoveredIds = undefined;
        copy.pace?.freeze();
      },
      passStep: (step) => deps.gate.passStep(step),
    });
  }

  /** Resolves when the write is durable. */
  async accept(
    copy: ShardCopy | undefined,
    request: ReplicateDocumentRequest__Output,
  ): Promise<void> {
    requireCopy(copy, request.allocation_id);
    const term = request.primary_term;
    requireCurrentTerm(copy, term);
    if (term > copy.record.primaryTerm) {
      copy.standDown();
      await copy.change({ primaryTerm: term, role: "replica" });
      // During the await, the copy may have been replaced, or a newer primary may have sent a
      // write.
      requireCopy(copy, request.allocation_id);
      requireCurrentTerm(copy, term);
    }
    const { document_id: id, body, sequence } = request;
    const document = { id, body, term, sequence };
    this.#deps.disk.mustFit(encodedBytes(document), copy.key);
    // Keeps a running recovery from removing this document as one that the primary lacks.
    copy.recoveredIds?.add(id);
    const { state, everStarted } = copy.record;
    if (state === "STARTED" && !everStarted) copy.changeWithNextDocument({ everStarted: true });
    await this.#deps.timeWrite(copy, () => copy.put(document));
  }

  /** Reads all documents of the primary, then removes documents that the primary does not have. */
  async #fetchDocuments(
    copy: ShardCopy,
    source: RecoverySource,
    signal: AbortSignal,
  ): Promise<void> {
    signal.throwIfAborted();
    const receivedIds = new Set<string>();
    copy.recoveredIds = receivedIds;
    const { indexName, indexUuid, shard, allocationId } = copy.record;
    const request = {
      index_name: indexName,
      index_uuid: indexUuid,
      shard_id: shard,
      allocation_id: allocationId,
      address: this.#ownAddress,
    };
    const pace = new RecoveryPace(this.#deps.clock, this.#deps.disk.rulesOf(copy));
    copy.pace = pace;
    const silence = new AbortController();
    let silenceTimer = this.#abortAfterSilence(silence);
    const abortOrSilence = AbortSignal.any([signal, silence.signal]);
    let durable: Promise<unknown> = Promise.resolve();
    try {
      for await (const chunk of this.#deps.peers.recover(source.address, request, abortOrSilence)) {
        // Delays on this node do not count as silence of the primary.
        silenceTimer.cancel();
        await durable;
        signal.throwIfAborted();
        const documents = chunk.documents.map(documentOf);
        const bytes = documents.reduce((sum, document) => sum + encodedBytes(document), 0);
        await pace.advance(bytes, chunk.total_bytes, signal);
        this.#deps.disk.mustFit(bytes, copy.key);
        durable = storeChunk(copy, documents, receivedIds);
        silenceTimer = this.#abortAfterSilence(silence);
      }
      silenceTimer.cancel();
      await durable;
      await pace.finish(signal);
      this.#deps.disk.mustFit(0, copy.key);
    } finally {
      await Promise.allSettled([durable]);
      silenceTimer.cancel();
    }
    signal.throwIfAborted();
    await copy.documents.retain(receivedIds);
    // A cancelled recovery must not reset `recoveredIds`, which may belong to the next recovery.
    signal.throwIfAborted();
    copy.recoveredIds = undefined;
  }

  #abortAfterSilence(silence: AbortController): TimerHandle {
    return this.#deps.clock.after(recoverySilenceMs, () => {
      const text = `the primary sent nothing for ${String(recoverySilenceMs / 1000)} s`;
      silence.abort(new CallError(status.DEADLINE_EXCEEDED, text));
    });
  }
}

function requireCopy(copy: ShardCopy | undefined, allocationId: string): asserts copy is ShardCopy {
  if (copy?.record.allocationId === allocationId && !copy.removed && !copy.isBeingReplaced) return;
  throw new CallError(status.NOT_FOUND, `copy ${allocationId} is not on this node`);
}

function requireCurrentTerm(copy: ShardCopy, term: number): void {
  const known = copy.record.primaryTerm;
  // A copy that acts as primary (it has an `authority`) also rejects writes of the same term.
  if (term >= known && copy.authority?.term !== term) return;
  const text = `${copy.key} follows primary term ${known}, but the write has term ${term}`;
  throw new CallError(status.FAILED_PRECONDITION, text);
}

/**
 * Resolves when the documents of one message of the recovery stream are durable.
 *
 * Removes newer versions that only this node has: they were never acknowledged, or the masters have
 * accepted their loss.
 */
async function storeChunk(
  copy: ShardCopy,
  chunk: readonly StoredDocument[],
  receivedIds: Set<string>,
): Promise<void> {
  const { documents } = copy;
  const localOnly = chunk.filter((document) => {
    const present = receivedIds.has(document.id) ? undefined : documents.get(document.id);
    return present !== undefined && isNewer(present, document);
  });
  const dropped = documents.drop(localOnly.map(({ id }) => id));
  for (const { id } of chunk) receivedIds.add(id);
  await Promise.all([dropped, ...chunk.map((document) => documents.put(document))]);
}

function documentOf(sent: SentDocument): StoredDocument {
  const { document_id: id, body, primary_term: term, sequence } = sent;
  return { id, body, term, sequence };
}
