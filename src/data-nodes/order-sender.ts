/**
 * Sends orders (create, update or delete a copy) to data nodes for order-driver.ts, and retries
 * failed ones. Only one order per shard and node runs at a time. `OrderQueue` limits the number of
 * running orders, and `NodeContexts` collects the data from which orders are computed. A `tracker`
 * contains the leader's data about one node, such as its reported shards (`held`), with shards
 * identified by a `key` (index name and number).
 */
import { hasCapability, type ShardRecord } from "../state/model.js";
import type { CreateOrder, Order, OrderAuthority } from "./data-node.js";
import type { ControllerOptions, Session } from "./session.js";
import { limits } from "./limits.js";
import type { NodeTracker } from "./node-tracker.js";
import { executeOrder, type OrderOutcome } from "./data-node-calls.js";
import type { ShardEvents } from "./shard-events.js";
import { reconcileShard } from "./shard-reconciler.js";
import { assert } from "../base/assert.js";
import { shardKey } from "../placement/view/cluster-view.js";
import { ownValue } from "../base/own-value.js";
import type { Change } from "../state/changes.js";
import { AbandonedCopies } from "./abandoned-copies.js";
import type { HeldShards } from "./held-shards.js";
import { fits, type NodeContext } from "./shard-fate.js";

interface SentOrder {
  readonly key: string;
  readonly order: Order;
}

export interface OrderSenderDeps {
  readonly events: ShardEvents;
  readonly contexts: NodeContexts;
}

/**
 * Queues and sends orders, and recomputes an order from the current state if it has waited. A
 * quorum must confirm this leader before each deletion, and before any order after a sign that
 * another leader may exist (see `fence.doubt`).
 */
export class OrderSender {
  readonly #session: Session;
  readonly #events: ShardEvents;
  readonly #contexts: NodeContexts;
  readonly #queue: OrderQueue;
  /** Orders that did not fit into the queue, oldest first. */
  readonly #overflow = new Map<string, { readonly tracker: NodeTracker; readonly key: string }>();

  constructor(
    session: Session,
    { events, contexts }: OrderSenderDeps,
    { ordersQueuedCountMax = limits.ordersQueuedCountMax }: ControllerOptions,
  ) {
    this.#session = session;
    this.#events = events;
    this.#contexts = contexts;
    this.#queue = new OrderQueue({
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

  submit(tracker: NodeTracker, key: string, order: Order): void {
    if (!tracker.mayOrder || !this.#session.fence.maySend()) return;
    const retry = tracker.retries.get(key);
    const isEarly = retry !== undefined && retry.notBeforeMs > this.#session.clock.monotonicMs();
    // A failed order waits for its retry time, but a different order for the shard does not.
    if (isEarly && retry.marker === orderIdOf(order)) return;
    tracker.inFlight.set(key, order);
    // A task that the queue starts at once sends this order. A task that starts later finds
    // `current` undefined, and recomputes the order.
    let current: Order | undefined = order;
    const task = (): Promise<void> => this.#carryOut(tracker, key, current);
    const isQueued = this.#queue.push(tracker.nodeId, task);
    current = undefined;
    if (isQueued) return;
    tracker.inFlight.delete(key);
    this.#overflow.set(`${tracker.nodeId} ${key}`, { tracker, key });
  }

  async #carryOut(tracker: NodeTracker, key: string, current: Order | undefined): Promise<void> {
    try {
      const order = current ?? this.#currentOrder(tracker, key);
      if (order === undefined) return;
      const outcome = await this.#send(tracker, key, order);
      this.#session.onOrderFinished(order.kind, outcome.kind);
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

  #currentOrder(tracker: NodeTracker, key: string): Order | undefined {
    const { signal, trackers, fence } = this.#session;
    if (signal.aborted || trackers.get(tracker.nodeId) !== tracker) return undefined;
    if (!tracker.mayOrder || !fence.maySend() || tracker.held === undefined) return undefined;
    return reconcileShard(this.#contexts.of(tracker, tracker.held), key).order;
  }

  async #send(tracker: NodeTracker, key: string, order: Order): Promise<OrderOutcome> {
    const { fence, epoch, view, signal } = this.#session;
    if (order.kind === "delete") {
      if (!(await fence.confirmNow())) {
        fence.doubt();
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
    const authority: OrderAuthority = { clusterUuid, epoch, processUuid };
    return await executeOrder({
      client: tracker.client,
      order,
      authority,
      limits: { deadlineMs: limits.orderDeadlineMs, signal },
      peerRecovery,
    });
  }

  #handleOutcome(tracker: NodeTracker, sent: SentOrder, outcome: OrderOutcome): void {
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
        fence.doubt();
        this.#retryLater(tracker, sent, outcome.detail);
        return;
      case "retry":
        this.#retryLater(tracker, sent, outcome.detail);
        return;
      case "dropped":
        return;
    }
  }

  #retryLater(tracker: NodeTracker, { key, order }: SentOrder, detail: string): void {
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

  #fail(order: Order, detail: string): void {
    const { indexName, indexUuid, shard, allocationId } = order;
    const ref = { indexName, indexUuid, shard, allocationId };
    this.#events.failed({ ...ref, reason: "allocation_failed", detail });
  }
}

function isAcceptedButUnreported(
  { acceptedRecoveries, held }: NodeTracker,
  { key, order }: SentOrder,
): boolean {
  const { allocationId } = order;
  if (acceptedRecoveries.get(key) !== allocationId) return false;
  return held?.of(key).every((entry) => entry.allocationId !== allocationId) === true;
}

function orderIdOf(order: Order): string {
  return `${order.kind} ${order.indexUuid} ${order.allocationId}`;
}

interface OrderQueueLimits {
  readonly perNodeCountMax: number;
  readonly countMax: number;
  readonly queuedCountMax: number;
}

/** Must not reject. */
type NodeTask = () => Promise<void>;

interface NodeQueue {
  readonly waiting: NodeTask[];
  running: number;
}

/**
 * Runs tasks with a maximum number per node and in total. Nodes take turns, so that a slow one does
 * not delay the others.
 */
export class OrderQueue {
  readonly #limits: OrderQueueLimits;
  readonly #nodeQueues = new Map<string, NodeQueue>();
  #running = 0;
  #queued = 0;
  #closed = false;

  constructor(limits: OrderQueueLimits) {
    assert(limits.perNodeCountMax > 0 && limits.countMax > 0, "the queue can run tasks");
    this.#limits = limits;
  }

  get running(): number {
    return this.#running;
  }

  get queued(): number {
    return this.#queued;
  }

  get room(): number {
    return this.#closed ? 0 : this.#limits.queuedCountMax - this.#queued;
  }

  /** Starts or queues a task, or returns false if the queue is full or closed. */
  push(nodeId: string, task: NodeTask): boolean {
    if (this.room <= 0) return false;
    const nodeQueue = this.#nodeQueues.get(nodeId) ?? { waiting: [], running: 0 };
    this.#nodeQueues.set(nodeId, nodeQueue);
    const { perNodeCountMax, countMax } = this.#limits;
    if (this.#queued === 0 && nodeQueue.running < perNodeCountMax && this.#running < countMax) {
      this.#start(nodeId, nodeQueue, task);
      return true;
    }
    nodeQueue.waiting.push(task);
    this.#queued += 1;
    this.#startWaiting();
    return true;
  }

  /** Removes waiting tasks, but lets running ones continue. */
  close(): void {
    this.#closed = true;
    this.#nodeQueues.clear();
    this.#queued = 0;
  }

  #startWaiting(): void {
    let started = true;
    while (started && this.#queued > 0 && this.#running < this.#limits.countMax) {
      started = false;
      for (const [nodeId, nodeQueue] of [...this.#nodeQueues]) {
        if (this.#queued === 0 || this.#running >= this.#limits.countMax) return;
        if (nodeQueue.running >= this.#limits.perNodeCountMax) continue;
        const task = nodeQueue.waiting.shift();
        if (task === undefined) continue;
        this.#queued -= 1;
        started = true;
        // Moves the node to the end of the map, so that the other nodes go first next time.
        this.#nodeQueues.delete(nodeId);
        this.#nodeQueues.set(nodeId, nodeQueue);
        this.#start(nodeId, nodeQueue, task);
      }
    }
  }

  #start(nodeId: string, nodeQueue: NodeQueue, task: NodeTask): void {
    nodeQueue.running += 1;
    this.#running += 1;
    const done = (): void => {
      nodeQueue.running -= 1;
      this.#running -= 1;
      if (nodeQueue.running === 0 && nodeQueue.waiting.length === 0)
        this.#nodeQueues.delete(nodeId);
      this.#startWaiting();
    };
    task().then(done, done);
  }
}

/**
 * Creates the input of `reconcileShard` from the state, the report of a node, and earlier orders.
 */
export class NodeContexts {
  readonly #abandoned = new AbandonedCopies();
  readonly #session: Pick<Session, "view" | "clock">;
  /** Allocation IDs of copies that this or an earlier leader may have ordered a node to create. */
  readonly #maybeOrdered: Set<string>;
  /**
   * By index UUID, the state version at which this leader first saw the tombstone (the record of a
   * deleted index). A report that was requested earlier cannot confirm that the files are gone.
   */
  readonly #deletionVersions = new Map<string, number>();

  constructor(session: Pick<Session, "view" | "clock">, maybeOrdered: Set<string>) {
    this.#session = session;
    this.#maybeOrdered = maybeOrdered;
    const { state } = session.view;
    for (const uuid of state.tombstones.keys()) this.#deletionVersions.set(uuid, state.version);
  }

  note(change: Change, version: number): void {
    if (change.kind === "shard") this.#noteShard(change.before, change.after);
    if (change.kind === "tombstone") this.#noteTombstone(change, version);
    if (change.kind !== "index" || change.after !== undefined) return;
    for (const shard of change.before?.shards ?? []) this.#noteShard(shard, undefined);
  }

  /** Records that the copy may exist, and must be called before an order to create it is sent. */
  noteOrdered({ allocationId, source }: CreateOrder): void {
    const isFirst = source !== "stale" && !this.#maybeOrdered.has(allocationId);
    if (isFirst) this.#abandoned.noteFirstOrder(allocationId);
    this.#maybeOrdered.add(allocationId);
  }

  deletedSince(indexUuid: string): number {
    return this.#deletionVersions.get(indexUuid) ?? Infinity;
  }

  of(tracker: NodeTracker, held: HeldShards): NodeContext {
    const { view, clock } = this.#session;
    const nowMs = clock.monotonicMs();
    const { state } = view;
    const { deleted } = view.load(tracker.nodeId);
    return {
      state,
      node: state.nodes.get(tracker.nodeId) ?? tracker.record,
      held,
      tombstonesOf: (indexName) =>
        [...(deleted.get(indexName) ?? [])]
          .map((uuid) => state.tombstones.get(uuid))
          .filter((tombstone) => tombstone !== undefined),
      maybeOrdered: (allocationId) => this.#maybeOrdered.has(allocationId),
      showsFilesOf: ({ indexUuid, indexName, holders }) =>
        this.deletedSince(indexUuid) < tracker.registeredAtVersion &&
        !ownValue(holders, tracker.nodeId)?.some((number) =>
          tracker.deleted.has(shardKey(indexName, number)),
        ),
      isIdle: (allocationId) => tracker.growth.isIdle(allocationId, nowMs),
      wasAbandoned: (allocationId) => this.#abandoned.has(allocationId),
      isFullOfDeleted: () => this.#isFullOfDeleted(tracker),
    };
  }

  /**
   * True if the node has copies of deleted indices, and these plus its assigned copies exceed
   * `maxShards`.
   */
  #isFullOfDeleted({ nodeId, record, held }: NodeTracker): boolean {
    const { maxShards } = record.attributes;
    const { view } = this.#session;
    const load = view.load(nodeId);
    if (held === undefined || maxShards === 0) return false;
    if (load.held.size + held.count <= maxShards) return false;
    let count = 0;
    for (const [indexName, uuids] of load.deleted) {
      for (const uuid of uuids) {
        const numbers = ownValue(view.state.tombstones.get(uuid)?.holders ?? {}, nodeId) ?? [];
        const entries = numbers.flatMap((number) => held.of(shardKey(indexName, number)));
        count += entries.filter((entry) => fits(entry.indexUuid, uuid)).length;
      }
    }
    return count > 0 && load.held.size + count > maxShards;
  }

  #noteTombstone(
    { indexUuid, after }: Extract<Change, { kind: "tombstone" }>,
    version: number,
  ): void {
    if (after === undefined) this.#deletionVersions.delete(indexUuid);
    else if (!this.#deletionVersions.has(indexUuid)) this.#deletionVersions.set(indexUuid, version);
  }

  /** Removes copies from `#maybeOrdered` when they are no longer initializing. */
  #noteShard(before: ShardRecord | undefined, after: ShardRecord | undefined): void {
    for (const copy of before?.copies ?? []) {
      if (copy.state !== "INITIALIZING") continue;
      const { allocationId } = copy;
      const isStillInitializing = after?.copies.some(
        (other) => other.state === "INITIALIZING" && other.allocationId === allocationId,
      );
      if (isStillInitializing === true) continue;
      this.#maybeOrdered.delete(allocationId);
      this.#abandoned.noteEnd(allocationId, after);
    }
    const isForced = after?.copies.some(
      (copy) => copy.state === "INITIALIZING" && copy.source === "stale",
    );
    if (isForced === true) this.#abandoned.clear();
  }
}
