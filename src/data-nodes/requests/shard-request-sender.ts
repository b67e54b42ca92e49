/**
 * Sends orders (create, update or delete a copy) to data nodes for shard-request-driver.ts, and
 * retries failed ones. Only one order per shard and node runs at a time. A `tracker` contains the
 * leader's data about one node, such as its reported shards (`held`), with shards identified by a
 * `key` (index name and number).
 */
import { hasCapability } from "../../state/model/model.js";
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
  readonly order: ShardRequest;
}

export interface ShardRequestSenderDeps {
  readonly events: ShardEvents;
  readonly contexts: NodeContexts;
}

/**
 * Queues and sends orders, and recomputes an order from the current state if it has waited. A
 * quorum must confirm this leader before each deletion, and before any order after a sign that
 * another leader may exist (see `fence.doubt`).
 */
export class ShardRequestSender {
  readonly #session: Session;
  readonly #events: ShardEvents;
  readonly #contexts: NodeContexts;
  readonly #queue: ShardRequestQueue;
  /** Orders that did not fit into the queue, oldest first. */
  readonly #overflow = new Map<string, { readonly tracker: NodeTracker; readonly key: string }>();

  constructor(
    session: Session,
    { events, contexts }: ShardRequestSenderDeps,
    { ordersQueuedCountMax = limits.ordersQueuedCountMax }: ControllerOptions,
  ) {
    this.#session = session;
    this.#events = events;
    this.#contexts = contexts;
    this.#queue = new ShardRequestQueue({
      perNodeCountMax: limits.ordersPerNodeCountMax,
      countMax: limits.ordersCountMax,
      queuedCountMax: ordersQueuedCountMax,
    });
  }

  get running(): number {
    return this.#queue.running;
  }

  get queued(): number {
    return this.#queue.queued;
  }

  close(): void {
    this.#queue.close();
  }

  /**
   * Makes the order driver check shards again whose orders did not fit into the queue, but only as
   * many as fit now.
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
    if (!tracker.mayOrder || !this.#session.fence.maySend()) return;
    const retry = tracker.retries.get(key);
    const isEarly = retry !== undefined && retry.notBeforeMs > this.#session.clock.monotonicMs();
    // A failed order waits for its retry time, but a different order for the shard does not.
    if (isEarly && retry.marker === orderIdOf(shardRequest)) return;
    tracker.inFlight.set(key, shardRequest);
    // A task that the queue starts at once sends this order. A task that starts later finds
    // `current` undefined, and recomputes the order.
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
      const order = current ?? this.#currentOrder(tracker, key);
      if (order === undefined) return;
      const outcome = await this.#send(tracker, key, order);
      this.#session.onShardRequestFinished(order.kind, outcome.kind);
      if (this.#session.signal.aborted) return;
      tracker.noteOrderEnd(key, this.#session.clock.monotonicMs());
      this.#handleOutcome(tracker, { key, order }, outcome);
      this.#invalidateNewTracker(tracker, key);
    } finally {
      tracker.inFlight.delete(key);
      tracker.mark(key);
      this.#session.wake();
    }
  }

  /** A node that has registered again has a new tracker, whose report may predate this order. */
  #invalidateNewTracker(tracker: NodeTracker, key: string): void {
    const { trackers, clock } = this.#session;
    const successor = trackers.get(tracker.nodeId);
    if (successor === undefined || successor === tracker) return;
    const nowMs = clock.monotonicMs();
    successor.noteOrderEnd(key, nowMs);
    successor.held?.doubt(key);
    successor.requestReport(nowMs);
  }

  #currentOrder(tracker: NodeTracker, key: string): ShardRequest | undefined {
    const { signal, trackers, fence } = this.#session;
    if (signal.aborted || trackers.get(tracker.nodeId) !== tracker) return undefined;
    if (!tracker.mayOrder || !fence.maySend() || tracker.held === undefined) return undefined;
    return reconcileShard(this.#contexts.of(tracker, tracker.held), key).order;
  }

  async #send(
    tracker: NodeTracker,
    key: string,
    order: ShardRequest,
  ): Promise<ShardRequestOutcome> {
    const { fence, epoch, view, signal } = this.#session;
    if (order.kind === "delete") {
      if (!(await fence.confirmNow())) {
        fence.suspend();
        return { kind: "dropped" };
      }
      // The deletion may have become wrong during the wait for the quorum.
      const recomputed = this.#currentOrder(tracker, key);
      const isSame = recomputed?.kind === "delete" && orderIdOf(recomputed) === orderIdOf(order);
      if (!isSame) return { kind: "dropped" };
    }
    if (order.kind === "create") this.#contexts.noteOrdered(order);
    const peerRecovery = hasCapability(tracker.record, "peer_recovery");
    if (order.kind === "delete" && !peerRecovery) tracker.deleted.add(key);
    const { processUuid } = tracker.record;
    const { clusterUuid } = view.state;
    const authority: ShardRequestAuthority = { clusterUuid, epoch, processUuid };
    const deadlineMs = order.kind === "update" ? limits.updateDeadlineMs : limits.orderDeadlineMs;
    return await executeShardRequest({
      client: tracker.client,
      order,
      authority,
      limits: { deadlineMs, signal },
      peerRecovery,
    });
  }

  #handleOutcome(tracker: NodeTracker, sent: SentShardRequest, outcome: ShardRequestOutcome): void {
    const { key, order } = sent;
    const { clock, fence, log } = this.#session;
    const nowMs = clock.monotonicMs();
    const shard = { nodeId: tracker.nodeId, index: order.indexName, shard: order.shard };
    switch (outcome.kind) {
      case "recovering":
        if (isAcceptedButUnreported(tracker, sent)) {
          const detail = "the node accepts the recovery but does not report the copy";
          this.#retryLater(tracker, sent, detail);
          return;
        }
        tracker.acceptedRecoveries.set(key, order.allocationId);
        tracker.retries.delete(key);
        tracker.held?.acknowledge(order, false);
        return;
      case "done":
        tracker.retries.delete(key);
        tracker.held?.acknowledge(order, true);
        // A node without the capability `peer_recovery` only knows index names, so a report must
        // confirm the deletion.
        if (order.kind === "delete" && !hasCapability(tracker.record, "peer_recovery")) {
          tracker.requestReport(nowMs);
        }
        return;
      case "refused":
        log.warn(
          { event: "order-refused", order: order.kind, detail: outcome.detail, ...shard },
          "data node rejected an order",
        );
        tracker.refuseUntil(key, outcome.lasting ? Infinity : nowMs + limits.refusalMs);
        if (order.kind === "create") this.#fail(order, outcome.detail);
        return;
      case "fenced":
        log.warn(
          { event: "order-fenced", order: order.kind, detail: outcome.detail, ...shard },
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

  #retryLater(tracker: NodeTracker, { key, order }: SentShardRequest, detail: string): void {
    const { clock, random, log } = this.#session;
    const marker = orderIdOf(order);
    const known = tracker.retries.get(key);
    const tries = known?.marker === marker ? known.tries + 1 : 1;
    log.debug(
      { event: "order-retried", nodeId: tracker.nodeId, order: order.kind, tries, detail },
      "order will be retried",
    );
    if (order.kind === "create" && tries >= limits.createTriesCountMax) {
      const { indexName: index, shard } = order;
      log.warn(
        { event: "order-given-up", nodeId: tracker.nodeId, index, shard, tries, detail },
        "data node did not create a copy",
      );
      tracker.refuseUntil(key, clock.monotonicMs() + limits.refusalMs);
      this.#fail(order, detail);
    }
    // The order may have taken effect despite the error, which only a new report can show.
    tracker.held?.doubt(key);
    tracker.requestReport(clock.monotonicMs());
    const maxDelayMs = Math.min(limits.orderRetryBaseMs * 2 ** tries, limits.orderRetryMaxMs);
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
  { key, order }: SentShardRequest,
): boolean {
  const { allocationId } = order;
  if (acceptedRecoveries.get(key) !== allocationId) return false;
  return held?.of(key).every((entry) => entry.allocationId !== allocationId) === true;
}

function orderIdOf(shardRequest: ShardRequest): string {
  return `${shardRequest.kind} ${shardRequest.indexUuid} ${shardRequest.allocationId}`;
}
