/**
 * Runs calls in a worker thread: those of one database in their order, and those of a busy copy
 * after the others. The thread starts with the first call at the latest.
 */
import { setFlagsFromString } from "node:v8";
import { Worker } from "node:worker_threads";
import { threadProgram } from "../../../common/host/thread-program.js";
import { largeTextLength, sentCallsCountMax } from "../limits.js";
import {
  type Call,
  type Reply,
  type SentCall,
  sharedSlots,
  withoutPool,
  type WorkerData,
} from "./calls.js";
import { limitMainGarbage } from "./garbage.js";
import { longCallMs, slowCallMs } from "./limits.js";
import { type Activity, activityOf, isActive } from "./thread-activity.js";
import type { ThreadUsage } from "./thread-usage.js";

export interface Job extends Call {
  readonly resolve: (reply: Reply) => void;
  /** True for a `release` that keeps the limit of open files. It overtakes all waiting calls. */
  readonly isSurplus?: boolean;
  readonly wasInterrupted?: boolean;
}

interface WaitingJob extends Job {
  readonly addedAtMs: number;
}

interface SentJob extends Job {
  readonly number: number;
}

export interface ThreadDeps {
  readonly connectionsCountMax: () => number;
  /** The listener must send the call `release` for this path to the thread. */
  readonly onSurplus: (thread: Thread, path: string) => void;
  /** The listener must repeat the call. */
  readonly onInterrupted: (job: Job) => void;
  readonly usage: ThreadUsage;
  /** A higher value leaves more of a busy processor to the other threads. */
  readonly niceness: number;
  readonly youngMib: number;
  readonly oldMib?: number | undefined;
  readonly workerClass?: typeof Worker | undefined;
}

function areSiblings({ searchId, path }: Job, other: Job | undefined): boolean {
  return searchId !== undefined && searchId === other?.searchId && path !== other.path;
}

export class Thread {
  /** True if a call has made no progress between the last two checks. */
  isStalled = false;
  readonly #deps: ThreadDeps;
  #worker: Worker | undefined;
  #shared: Int32Array = new Int32Array();
  /** Replies arrive in this order. Few calls are sent at a time, which limits the unread replies. */
  readonly #sent: SentJob[] = [];
  readonly #waiting: WaitingJob[] = [];
  readonly #unposted: SentCall[] = [];
  #nextNumber = 0;
  #callStartMs = 0;
  /** From the last check, if the same call is still running. */
  #activity: Activity | undefined;

  constructor(deps: ThreadDeps) {
    this.#deps = deps;
  }

  get callsCount(): number {
    return this.#sent.length + this.#waiting.length;
  }

  /** 0 without a call. */
  get runningMs(): number {
    return this.#sent.length === 0 ? 0 : performance.now() - this.#callStartMs;
  }

  get isSlow(): boolean {
    return this.runningMs > slowCallMs;
  }

  /** True if a call waits that another thread could run. */
  get hasWaitingWork(): boolean {
    return this.someWaiting(() => true);
  }

  someWaiting(test: (job: Job) => boolean): boolean {
    const passes = (job: Job): boolean => job.name !== "release" && test(job);
    return this.#sent.slice(1).some(passes) || this.#waiting.some(passes);
  }

  /** True if the thread has a call for another shard of the same search. */
  hasSiblingOf(job: Job): boolean {
    return [...this.#sent, ...this.#waiting].some((other) => areSiblings(job, other));
  }

  /** True if another search and copy run a long call, which is much longer than those of this copy. */
  isTakenFrom(job: Job): boolean {
    if (areSiblings(job, this.#sent[0])) return false;
    const { path } = job;
    const { usage } = this.#deps;
    const running = this.#sent[0]?.path ?? path;
    const expectedMs = Math.max(this.runningMs, usage.lastCallMs(running));
    const ownMs = usage.meanCallMs(path, performance.now());
    return running !== path && expectedMs > Math.max(longCallMs, 2 * ownMs);
  }

  /** Has no effect on a call that cannot stop early. */
  interrupt(): void {
    const [running] = this.#sent;
    if (running !== undefined)
      Atomics.store(this.#shared, sharedSlots.interruptedCall, running.number);
  }

  /** True if the thread still needs the database. A `release` that has not started does not count. */
  hasWorkFor(path: string): boolean {
    const isWork = (job: Job): boolean => job.path === path && job.name !== "release";
    return this.#sent[0]?.path === path || this.#sent.some(isWork) || this.#waiting.some(isWork);
  }

  /** The call `release` frees resources, so it overtakes the calls for other databases. */
  add(job: Job): void {
    const isUrgent = job.name === "release" && !this.#waiting.some(({ path }) => path === job.path);
    const waiting = { ...job, addedAtMs: performance.now() };
    if (isUrgent || job.isSurplus === true) this.#waiting.unshift(waiting);
    else this.#waiting.push(waiting);
    this.#sendSome();
  }

  get isStarted(): boolean {
    return this.#worker !== undefined;
  }

  startInAdvance(): void {
    if (this.#worker === undefined) (this.#worker = this.#start()).unref();
  }

  /** Must be called regularly while the thread has calls. */
  check(): void {
    const threadId = this.#sent.length === 0 ? 0 : Atomics.load(this.#shared, sharedSlots.threadId);
    const before = this.#activity;
    // The ID is 0 while the thread starts.
    const after = threadId === 0 ? undefined : activityOf(threadId);
    this.isStalled = before !== undefined && after !== undefined && !isActive(before, after);
    this.#activity = after;
  }

  /** Removes and returns the calls that have not started. */
  takeBack(): Job[] {
    const firstNumber = Atomics.exchange(this.#shared, sharedSlots.nextCall, this.#nextNumber);
    const unstartedCount = (this.#nextNumber - firstNumber) | 0;
    const unstarted = this.#sent.splice(this.#sent.length - unstartedCount);
    if (this.#sent.length === 0) this.#worker?.unref();
    return [...unstarted, ...this.#waiting.splice(0)];
  }

  /** Does not wait for a thread with a call, because that call can hang. */
  async stop(): Promise<void> {
    const ended = this.#worker?.terminate();
    if (this.callsCount === 0) await ended;
  }

  #sendSome(): void {
    while (this.#sent.length < (this.isStalled ? 1 : sentCallsCountMax)) {
      const job = this.#takeNext();
      if (job === undefined) return;
      const worker = (this.#worker ??= this.#start());
      const { name, path } = job;
      const connectionsCountMax = this.#deps.connectionsCountMax();
      const number = this.#nextNumber;
      const rest = job.rest.map(withoutPool);
      this.#post(worker, { name, path, rest, number, connectionsCountMax });
      worker.ref();
      this.#nextNumber = (this.#nextNumber + 1) | 0;
      if (this.#sent.length === 0) this.#callStartMs = performance.now();
      this.#sent.push({ ...job, number });
    }
  }

  /** The calls for the shards of one search share a message, so that the thread wakes only once. */
  #post(worker: Worker, call: SentCall): void {
    if (this.#unposted.push(call) > 1) return;
    process.nextTick(() => {
      worker.postMessage(this.#unposted.splice(0));
    });
  }

  /** A long call is not sent in advance, because no later one could overtake it. */
  #takeNext(): Job | undefined {
    const { usage } = this.#deps;
    const waiting = this.#waiting;
    const isFirst = waiting.length < 2 || waiting[0]?.name === "release";
    const at = isFirst ? 0 : usage.nextOf(waiting, performance.now());
    const job = waiting[at];
    if (job === undefined) return undefined;
    const isLong = job.name !== "release" && usage.lastCallMs(job.path) > longCallMs;
    return isLong && this.#sent.length > 0 ? undefined : waiting.splice(at, 1)[0];
  }

  #onReply(reply: Reply): void {
    this.isStalled = false;
    this.#activity = undefined;
    const nowMs = performance.now();
    const job = this.#sent.shift();
    if (job !== undefined && job.name !== "release")
      this.#deps.usage.add(job.path, nowMs - this.#callStartMs, nowMs);
    this.#callStartMs = nowMs;
    for (const path of reply.surplusPaths ?? []) this.#deps.onSurplus(this, path);
    this.#sendSome();
    if (this.#sent.length === 0) this.#worker?.unref();
    // No timer runs while replies arrive without a pause.
    const result = "result" in reply ? reply.result : undefined;
    if (result instanceof Uint8Array && result.length > largeTextLength) limitMainGarbage();
    if (job !== undefined && reply.isInterrupted === true) this.#deps.onInterrupted(job);
    else job?.resolve(reply);
  }

  #start(): Worker {
    const { url, options } = threadProgram("worker", import.meta.url);
    // The launcher sets this flag for the main thread. It would override the limits of this one.
    setFlagsFromString("--max-semi-space-size=0");
    this.#shared = new Int32Array(new SharedArrayBuffer(3 * Int32Array.BYTES_PER_ELEMENT));
    this.#shared[sharedSlots.interruptedCall] = -1;
    this.#nextNumber = 0;
    const { niceness, youngMib, oldMib, workerClass = Worker } = this.#deps;
    const resourceLimits = {
      maxYoungGenerationSizeMb: youngMib,
      ...(oldMib !== undefined && { maxOldGenerationSizeMb: oldMib }),
    };
    const workerData: WorkerData = { shared: this.#shared, niceness };
    const worker = new workerClass(url, { ...options, resourceLimits, workerData });
    let message = "the SQLite thread was stopped";
    worker.on("message", (reply: Reply) => {
      this.#onReply(reply);
    });
    worker.on("error", (error) => {
      message = `the SQLite thread failed: ${String(error)}`;
    });
    worker.on("exit", () => {
      this.#worker = undefined;
      this.isStalled = false;
      this.#activity = undefined;
      for (const { resolve } of [...this.#sent.splice(0), ...this.#waiting.splice(0)]) {
        resolve({ failure: { isDamage: false, message } });
      }
    });
    return worker;
  }
}
