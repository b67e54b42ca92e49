/** Limits the number of requests that run at the same time. */
import { assert } from "../../../common/base/assert.js";
import type { Clock } from "../../../common/base/clock.js";
import { crashLaterIfAssertion } from "../../../common/base/crash-later.js";

interface ShardRequestQueueLimits {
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
export class ShardRequestQueue {
  readonly #limits: ShardRequestQueueLimits;
  readonly #clock: Clock;
  readonly #nodeQueues = new Map<string, NodeQueue>();
  #running = 0;
  #queued = 0;
  #closed = false;

  constructor(limits: ShardRequestQueueLimits, clock: Clock) {
    assert(limits.perNodeCountMax > 0 && limits.countMax > 0, "the queue can run tasks");
    this.#limits = limits;
    this.#clock = clock;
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
    task().then(done, (thrown: unknown) => {
      // The next task would fail in the same way, before the timer can end the process.
      if (!crashLaterIfAssertion(thrown, this.#clock)) done();
    });
  }
}
