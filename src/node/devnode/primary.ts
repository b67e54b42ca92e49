/**
 * The tasks of a primary copy on the reference data node:
 *
 * - It stores each write, and sends it to all other assigned copies before it acknowledges the
 *   write.
 * - If a copy does not respond, it asks the masters to remove that copy from the in-sync set before
 *   it acknowledges the write.
 * - It sends all documents to new copies.
 * - It stops when the masters have chosen another primary.
 *
 * Here, a request is an UpdateShard call of the leader (shard-requests.ts), which names the other
 * copies and gives this copy the {@link Authority} to act as primary.
 */
import { status } from "@grpc/grpc-js";

import { assertNever } from "../../common/base/assert.js";
import { Cancellation } from "../../common/base/cancel-signal.js";
import type { Clock } from "../../common/base/clock.js";
import type { Logger } from "../../common/base/log.js";
import { pause } from "../../common/host/pause.js";
import type { RecoverChunk } from "../../common/generated/quidditch/devnode/RecoverChunk.js";
import type { RecoverRequest__Output } from "../../common/generated/quidditch/devnode/RecoverRequest.js";
import type { ReplicateDocumentRequest } from "../../common/generated/quidditch/devnode/ReplicateDocumentRequest.js";
import { CallError, isRejection, statusOf, textOf } from "../library/call-error.js";
import type { Authority, Peer } from "../library/copies/controlled-copy.js";
import type { Reports } from "../library/copies/reports.js";
import { replicateBudgetMs, replicateRetryMs } from "../library/limits.js";
import type { DiskSpace } from "./disk-space.js";
import type { PeerLinks } from "./document-calls.js";
import { encodedBytes, type StoredDocument } from "./document-log.js";
import type { FaultGate } from "./faults.js";
import { earlyWriteMs, recoveryChunkBytes } from "./limits.js";
import type { ShardCopy } from "./shard-copy.js";

type ReplicationOutcome =
  /** The other copy has stored the document durably. */
  | { readonly kind: "held" }
  /** The copy does not exist yet. Its recovery will read the document. */
  | { readonly kind: "not-begun" }
  | { readonly kind: "newer-primary"; readonly why: string }
  | { readonly kind: "unreachable"; readonly why: string };

interface Write {
  readonly copy: ShardCopy;
  readonly authority: Authority;
  readonly document: StoredDocument;
}

export interface RoleDeps {
  readonly disk: DiskSpace;
  readonly gate: FaultGate;
  readonly timeWrite: (copy: ShardCopy, write: () => Promise<void>) => Promise<void>;
  readonly peers: PeerLinks;
  readonly reports: Reports;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class Primary {
  readonly #deps: RoleDeps;
  readonly #stopping: AbortSignal;

  constructor(deps: RoleDeps, stopping: AbortSignal) {
    this.#deps = deps;
    this.#stopping = stopping;
  }

  /** Resolves when the document is durable on all in-sync copies. */
  async put(copy: ShardCopy, id: string, body: Buffer): Promise<StoredDocument> {
    if (copy.authority === undefined) await this.#awaitFirstRequest(copy);
    const authority = requireAuthority(copy);
    requireWritable(copy);
    const document = { id, body, term: authority.term, sequence: copy.nextSequence() };
    this.#deps.disk.mustFit(encodedBytes(document), copy.key);
    const write = { copy, authority, document };
    // There must be no await between storing the document and reading `authority.peers`. Then a
    // copy that starts its recovery is either among those peers, or its recovery reads this
    // document.
    const durable = this.#deps.timeWrite(copy, () => copy.put(document));
    await Promise.all([
      durable,
      ...authority.peers.map((peer) => this.#replicateOrRemove(write, peer)),
    ]);
    if (copy.authority !== authority) throw notPrimary(copy);
    return document;
  }

  /** Streams all documents to a recovering copy. Later writes reach it through replication. */
  *recover(copy: ShardCopy, request: RecoverRequest__Output): Generator<RecoverChunk, undefined> {
    const authority = requireAuthority(copy);
    const allocationId = request.allocation_id;
    if (!authority.peers.some((peer) => peer.allocationId === allocationId)) {
      const text = `the primary of ${copy.key} does not know copy ${allocationId} yet`;
      throw new CallError(status.UNAVAILABLE, text);
    }
    authority.recovering.add(allocationId);
    const stored = copy.documents.all();
    const totalBytes = stored.reduce((sum, document) => sum + encodedBytes(document), 0);
    for (const chunk of chunksOf(stored)) {
      if (copy.authority !== authority) throw notPrimary(copy);
      const documents = chunk.map((document) => ({
        document_id: document.id,
        body: document.body,
        sequence: document.sequence,
        primary_term: document.term,
      }));
      yield { documents, total_bytes: totalBytes };
    }
    return undefined;
  }

  /**
   * Waits up to `earlyWriteMs` for the request that lets a new primary accept documents. Clients
   * may know the primary before it has received that request.
   */
  async #awaitFirstRequest(copy: ShardCopy): Promise<void> {
    const { firstRequest } = copy;
    if (firstRequest === undefined) return;
    const arrived = new Cancellation();
    const timeout = pause(this.#deps.clock, earlyWriteMs, arrived);
    // Uses the wait to create the folder that the document needs. If that fails, the write tries
    // again.
    copy.createFolder().catch(() => undefined);
    await Promise.race([firstRequest, timeout]);
    arrived.abort();
  }

  async #replicateOrRemove(write: Write, peer: Peer): Promise<void> {
    const outcome = await this.#replicate(write, peer);
    switch (outcome.kind) {
      case "held":
      case "not-begun":
        return;
      case "newer-primary":
        this.#stepDown(write, outcome.why);
        throw notPrimary(write.copy);
      case "unreachable":
        await this.#remove(write, peer, outcome.why);
        return;
      default:
        assertNever(outcome, "an unknown outcome of a write");
    }
  }

  async #replicate(write: Write, peer: Peer): Promise<ReplicationOutcome> {
    const request = requestOf(write, peer);
    const endMs = this.#deps.clock.monotonicMs() + replicateBudgetMs;
    for (;;) {
      this.#stopping.throwIfAborted();
      const leftMs = endMs - this.#deps.clock.monotonicMs();
      const limits = { deadlineMs: Math.max(1, leftMs), signal: this.#stopping };
      try {
        await this.#deps.peers.replicate(peer.address, request, limits);
        return { kind: "held" };
      } catch (error) {
        const mayRepeat = this.#deps.clock.monotonicMs() + replicateRetryMs < endMs;
        const outcome = outcomeOfError(error, { peer, authority: write.authority, mayRepeat });
        if (outcome !== undefined) return outcome;
      }
      await pause(this.#deps.clock, replicateRetryMs, this.#stopping);
    }
  }

  /** Concurrent writes share one request to remove the copy from the in-sync set. */
  async #remove(write: Write, peer: Peer, why: string): Promise<void> {
    const { copy, authority } = write;
    // If a newer request omits the copy, the masters have already removed it.
    if (!authority.peers.some((one) => one.allocationId === peer.allocationId)) return;
    let removal = authority.removals.get(peer.allocationId);
    if (removal === undefined) {
      removal = this.#requestRemoval(write, peer, why).finally(() => {
        authority.removals.delete(peer.allocationId);
      });
      authority.removals.set(peer.allocationId, removal);
    }
    await removal;
    if (copy.authority !== authority) throw notPrimary(copy);
  }

  async #requestRemoval(write: Write, peer: Peer, why: string): Promise<void> {
    const { copy, authority } = write;
    const detail = `${peer.nodeId} does not accept writes: ${why}`;
    this.#deps.logger.warn(
      { event: "replica-unreachable", shard: copy.key, node: peer.nodeId, why },
      "A replica cannot be reached; asking the masters to remove it",
    );
    try {
      await this.#deps.reports.replicaFailed(copy, authority.term, peer, detail);
    } catch (error) {
      if (isRejection(error)) {
        // The masters also reject the request if they have already removed the copy. Then a newer
        // request omits it.
        if (!authority.peers.some((one) => one.allocationId === peer.allocationId)) return;
        this.#stepDown(write, textOf(error));
      }
      const text = `${copy.key}: an unreachable copy could not be removed`;
      throw new CallError(status.UNAVAILABLE, `${text}: ${textOf(error)}`);
    }
    authority.peers = authority.peers.filter((one) => one.allocationId !== peer.allocationId);
    // The removal has changed the version of the shard. The node's statistics now show version 0,
    // which makes the leader send a request with the new version.
    copy.obeyedVersion = 0;
  }

  #stepDown(write: Write, why: string): void {
    if (write.copy.authority !== write.authority) return;
    this.#deps.logger.warn(
      { event: "primary-stands-down", shard: write.copy.key, term: write.authority.term, why },
      "a primary was replaced and stops accepting writes",
    );
    write.copy.standDown();
  }
}

function requireAuthority(copy: ShardCopy): Authority {
  if (copy.authority === undefined) throw notPrimary(copy);
  return copy.authority;
}

function requireWritable(copy: ShardCopy): void {
  if (!copy.writeBlocked) return;
  const text = `${copy.key}: the index is blocked for writes (index.blocks.*)`;
  throw new CallError(status.FAILED_PRECONDITION, text);
}

function notPrimary(copy: ShardCopy): CallError {
  const text = `${copy.key} is not primary here; the write was not acknowledged`;
  return new CallError(status.UNAVAILABLE, text);
}

/** Returns undefined if the primary must repeat the call. */
function outcomeOfError(
  error: unknown,
  call: { readonly peer: Peer; readonly authority: Authority; readonly mayRepeat: boolean },
): ReplicationOutcome | undefined {
  const code = statusOf(error);
  const why = textOf(error);
  if (code === status.FAILED_PRECONDITION) return { kind: "newer-primary", why };
  if (code === status.NOT_FOUND) {
    const mustExist = call.peer.inSync || call.authority.recovering.has(call.peer.allocationId);
    return mustExist ? { kind: "unreachable", why } : { kind: "not-begun" };
  }
  const isTransient = code === status.UNAVAILABLE || code === status.CANCELLED;
  if (isTransient && call.mayRepeat) return undefined;
  return { kind: "unreachable", why };
}

function requestOf(write: Write, peer: Peer): ReplicateDocumentRequest {
  const { indexName, indexUuid, shard } = write.copy.record;
  return {
    index_name: indexName,
    index_uuid: indexUuid,
    shard_id: shard,
    allocation_id: peer.allocationId,
    primary_term: write.document.term,
    sequence: write.document.sequence,
    document_id: write.document.id,
    body: write.document.body,
    node_id: peer.nodeId,
  };
}

function* chunksOf(documents: readonly StoredDocument[]): Generator<StoredDocument[]> {
  let chunk: StoredDocument[] = [];
  let sizeBytes = 0;
  for (const document of documents) {
    const bytes = encodedBytes(document);
    if (chunk.length > 0 && sizeBytes + bytes > recoveryChunkBytes) {
      yield chunk;
      chunk = [];
      sizeBytes = 0;
    }
    chunk.push(document);
    sizeBytes += bytes;
  }
  if (chunk.length > 0) yield chunk;
}
