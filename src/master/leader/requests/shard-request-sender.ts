/**
 * Sends requests (create, update or delete a copy) to data nodes for shard-request-driver.ts, and
 * retries failed ones. Only one request per shard and node runs at a time. A `tracker` contains the
 * leader's data about one node, such as its reported shards (`held`), with shards identified by a
 * `key` (index name and number).
 */
import { doubledMs } from "../../../common/base/backoff.js";
import { leadershipOf } from "../../../common/model/adopted-cluster.js";
import { hasCapability } from "../../../common/model/model.js";
import type { ShardRequest, ShardRequestAuthority } from "./data-node.js";
import type { ControllerOptions, Session } from "../session.js";
import { limits } from "../limits.js";
import type { NodeTracker } from "../health/node-tracker.js";
import { executeShardRequest, type ShardRequestOutcome } from "./data-node-calls.js";
import type { ShardEvents } from "./shard-events.js";
import { reconcileShard } from "./shard-reconciler.js";
import type { NodeContexts } from "./node-contexts.js";
import { ShardRequestQueue } from "./shard-request-queue.js";

interface SentShardRequest {
  readonly key: string;
  readonly shardRequest: ShardRequest;
}

/**
 * Queues and sends requests, and recomputes a request from the current state if it has waited. A
 * quorum must confirm this leader before each deletion, and before any request after a sign that
 * another leader may exist (see `fence.suspend`).
 */
export class ShardRequestSender {
  readonly #session: Session;
  readonly #events: ShardEvents;
  readonly #contexts: NodeContexts;
  readonly #queue: ShardRequestQueue;
  /** Requests that did not fit into the queue, oldest first. */
  readonly #overflow = new Map<string, { readonly tracker: NodeTracker; readonly key: string }>();

  constructor(
    session: Session,
    events: ShardEvents,
    contexts: NodeContexts,
    { requestsQueuedCountMax = limits.requestsQueuedCountMax }: ControllerOptions,
  ) {
    this.#session = session;
    this.#events = events;
    this.#contexts = contexts;
    this.#queue = new ShardRequestQueue(
      {
        perNodeCountMax: limits.requestsPerNodeCountMax,
        countMax: limits.requestsCountMax,
        queuedCountMax: requestsQueuedCountMax,
      },
      session.clock,
    );
  }

  close(): void {
    this.#queue.close();
  }

  /**
   * Makes the request driver check shards again whose requests did not fit into the queue, but only
   * as many as fit now.
   */
  markOverflow(): void {
    let { room } = this.#queue;
    for (const [id, { tracker, key }] of this.#overflow) {
      if (room <= 0) return;
      room -= 1;
      this.#overflow.delete(id);
      tracker.mark(key);
    }
  }

  submit(tracker: NodeTracker, key: string, shardRequest: ShardRequest): void {
    if (!tracker.maySendRequests || !this.#session.fence.maySend()) return;
    const retry = tracker.retries.get(key);
    const isEarly = retry !== undefined && retry.notBeforeMs > this.#session.clock.monotonicMs();
    // A failed request waits for its retry time, but a different request for the shard does not.
    if (isEarly && retry.marker === requestIdOf(shardRequest)) return;
    tracker.inFlight.set(key, shardRequest);
    // A task that the queue starts at once sends this request. A task that starts later finds
    // `current` undefined, and recomputes the request.
    let current: ShardRequest | undefined = shardRequest;
    const task = (): Promise<void> => this.#carryOut(tracker, key, current);
    const isQueued = this.#queue.push(tracker.nodeId, task);
    current = undefined;
    if (isQueued) return;
    tracker.inFlight.delete(key);
    this.#overflow.set(`${tracker.nodeId} ${key}`, { tracker, key });
  }

  async #carryOut(
    tracker: NodeTracker,
    key: string,
    current: ShardRequest | undefined,
  ): Promise<void> {
    try {
      const shardRequest = current ?? this.#currentRequest(tracker, key);
      if (shardRequest === undefined) return;
      const outcome = await this.#send(tracker, key, shardRequest);
      this.#session.onShardRequestFinished(shardRequest.kind, outcome.kind);
      if (this.#session.signal.aborted) return;
      tracker.noteRequestEnd(key, this.#session.clock.monotonicMs());
      this.#handleOutcome(tracker, { key, shardRequest }, outcome);
      this.#invalidateNewTracker(tracker, key);
    } finally {
      tracker.inFlight.delete(key);
      tracker.mark(key);
      this.#session.wake();
    }
  }

  /** A node that has registered again has a new tracker, whose report may predate this request. */
  #invalidateNewTracker(tracker: NodeTracker, key: string): void {
    const { trackers, clock } = this.#session;
    const successor = trackers.get(tracker.nodeId);
    if (successor === undefined || successor === tracker) return;
    const nowMs = clock.monotonicMs();
    successor.noteRequestEnd(key, nowMs);
    successor.held?.doubt(key);
    successor.requestReport(nowMs);
  }

  #currentRequest(tracker: NodeTracker, key: string): ShardRequest | undefined {
    const { signal, trackers, fence } = this.#session;
    if (signal.aborted || trackers.get(tracker.nodeId) !== tracker) return undefined;
    if (!tracker.maySendRequests || !fence.maySend() || tracker.held === undefined)
      return undefined;
    return reconcileShard(this.#contexts.of(tracker, tracker.held), key).shardRequest;
  }

  async #send(
    tracker: NodeTracker,
    key: string,
    shardRequest: ShardRequest,
  ): Promise<ShardRequestOutcome> {
    const { fence, epoch, view, signal } = this.#session;
    if (shardRequest.kind === "delete") {
      if (!(await fence.confirmNow())) {
        fence.suspend();
        return { kind: "dropped" };
      }
      // The deletion may have become wrong during the wait for the quorum.
      const recomputed = this.#currentRequest(tracker, key);
      const isSame =
        recomputed?.kind === "delete" && requestIdOf(recomputed) === requestIdOf(shardRequest);
      if (!isSame) return { kind: "dropped" };
    }
    if (shardRequest.kind === "create") this.#contexts.noteRequested(shardRequest);
    const peerRecovery = hasCapability(tracker.record, "peer_recovery");
    if (shardRequest.kind === "delete" && !peerRecovery) tracker.deleted.add(key);
    const { processUuid } = tracker.record;
    const { clusterUuid, epoch: nodeEpoch } = leadershipOf(view.state, epoch);
    const authority: ShardRequestAuthority = {
      clusterUuid,
      epoch: nodeEpoch,
      processUuid,
      stateVersion: view.state.version,
    };
    const deadlineMs =
      shardRequest.kind === "update" || shardRequest.kind === "record"
        ? limits.updateDeadlineMs
        : limits.requestDeadlineMs;
    return await executeShardRequest({
      client: tracker.client,
      shardRequest,
      authority,
      limits: { deadlineMs, signal },
      peerRecovery,
    });
  }

  #handleOutcome(tracker: NodeTracker, sent: SentShardRequest, outcome: ShardRequestOutcome): void {
    const { key, shardRequest } = sent;
    const { clock, fence, log } = this.#session;
    const nowMs = clock.monotonicMs();
    const shard = {
      nodeId: tracker.nodeId,
      index: shardRequest.indexName,
      shard: shardRequest.shard,
    };
    switch (outcome.kind) {
      case "recovering":
        if (isAcceptedButUnreported(tracker, sent)) {
          const detail = "the node accepts the recovery but does not report the copy";
          this.#retryLater(tracker, sent, detail);
          return;
        }
        tracker.acceptedRecoveries.set(key, shardRequest.allocationId);
        tracker.retries.delete(key);
        tracker.held?.acknowledge(shardRequest, false);
        return;
      case "done":
        tracker.retries.delete(key);
        tracker.held?.acknowledge(shardRequest, true);
        // A node without the capability `peer_recovery` only knows index names, so a report must
        // confirm the deletion.
        if (shardRequest.kind === "delete" && !hasCapability(tracker.record, "peer_recovery")) {
          tracker.requestReport(nowMs);
        }
        return;
      case "refused":
        log.warn(
          { event: "order-refused", order: shardRequest.kind, detail: outcome.detail, ...shard },
          "data node rejected an order",
        );
        tracker.refuseUntil(key, outcome.lasting ? Infinity : nowMs + limits.refusalMs);
        if (shardRequest.kind === "create") this.#fail(shardRequest, outcome.detail);
        return;
      case "fenced":
        log.warn(
          { event: "order-fenced", order: shardRequest.kind, detail: outcome.detail, ...shard },
          "data node rejected the order: stale leader epoch",
        );
        fence.suspend();
        this.#retryLater(tracker, sent, outcome.detail);
        return;
      case "retry":
        this.#retryLater(tracker, sent, outcome.detail);
        return;
      case "dropped":
        return;
    }
  }

  #retryLater(tracker: NodeTracker, { key, shardRequest }: SentShardRequest, detail: string): void {
    const { clock, random, log } = this.#session;
    const marker = requestIdOf(shardRequest);
    const known = tracker.retries.get(key);
    const tries = known?.marker === marker ? known.tries + 1 : 1;
    log.debug(
      { event: "order-retried", nodeId: tracker.nodeId, order: shardRequest.kind, tries, detail },
      "order will be retried",
    );
    if (shardRequest.kind === "create" && tries >= limits.createTriesCountMax) {
      const { indexName: index, shard } = shardRequest;
      log.warn(
        { event: "order-given-up", nodeId: tracker.nodeId, index, shard, tries, detail },
        "data node did not create a copy",
      );
      tracker.refuseUntil(key, clock.monotonicMs() + limits.refusalMs);
      this.#fail(shardRequest, detail);
    }
    // The request may have taken effect despite the error, which only a new report can show.
    tracker.held?.doubt(key);
    tracker.requestReport(clock.monotonicMs());
    const maxDelayMs = doubledMs(limits.requestRetryBaseMs, tries, limits.requestRetryMaxMs);
    const delayMs = maxDelayMs / 2 + random.below(maxDelayMs / 2);
    tracker.retries.set(key, { marker, tries, notBeforeMs: clock.monotonicMs() + delayMs });
  }

  #fail(shardRequest: ShardRequest, detail: string): void {
    const { indexName, indexUuid, shard, allocationId } = shardRequest;
    const ref = { indexName, indexUuid, shard, allocationId };
    this.#events.failed({ ...ref, reason: "allocation_failed", detail });
  }
}

function isAcceptedButUnreported(
  { acceptedRecoveries, held }: NodeTracker,
  { key, shardRequest }: SentShardRequest,
): boolean {
  const { allocationId } = shardRequest;
  if (acceptedRecoveries.get(key) !== allocationId) return false;
  return held?.of(key).every((entry) => entry.allocationId !== allocationId) === true;
}

function requestIdOf(shardRequest: ShardRequest): string {
  return `${shardRequest.kind} ${shardRequest.indexUuid} ${shardRequest.allocationId}`;
}
