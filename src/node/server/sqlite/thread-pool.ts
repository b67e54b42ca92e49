/**
 * Spreads the calls of all copies over some threads. If a call stalls, the other copies move to
 * another thread, so that one hanging file blocks only its own copy. Calls without an order also
 * leave a thread whose call is only slow. If busy copies have taken all threads with long calls,
 * the other copies get a reserved thread. A long call there is interrupted, and repeated in a usual
 * one.
 */
import { spareThreadsCountMax, threadCheckMs, youngMibs } from "../limits.js";
import type { Call, Reply } from "./calls.js";
import { longCallMs, reservedCallMsMax, reservedStayMs, slowCallMs } from "./limits.js";
import { type Job, Thread, type ThreadDeps } from "./thread.js";
import { ThreadUsage } from "./thread-usage.js";

export interface PoolOptions {
  readonly threadsCount: number;
  /** If true, the calls for one database run in their order, and normally in the same thread. */
  readonly isOrdered: boolean;
  /** True if the pool may add a thread, so that one is reserved. It must not be ordered. */
  readonly hasReserve?: boolean;
  /** If false, a path only names the owner of a call, and no call is bound to a thread. */
  readonly hasDatabases?: boolean;
  /** Default: 0. */
  readonly niceness?: number;
  /** Size of the young generation of each heap. Default: small. */
  readonly youngMib?: number;
  /** Limit of the rest of each heap. Default: that of V8. */
  readonly oldMib?: number;
  /** Default: the class Worker of Node.js. A simulation replaces it. */
  readonly workerClass?: ThreadDeps["workerClass"];
  /** For all threads of the pool together. */
  readonly connectionsCountMax: () => number;
  /** Called when a thread has closed a database to stay within its limits. */
  readonly onClosed: (path: string) => void;
}

export class ThreadPool {
  readonly #options: PoolOptions;
  readonly #threads: Thread[] = [];
  /** By path: the threads that may have the database open. */
  readonly #users = new Map<string, Set<Thread>>();
  /** By path: the thread of the last call. */
  readonly #assigned = new Map<string, Thread>();
  /** By path: the preferred thread in an unordered pool. It has cached the most for that database. */
  readonly #homes = new Map<string, Thread>();
  readonly #usage = new ThreadUsage();
  /** One of the threads, once a call has needed it. */
  #reserved: Thread | undefined;
  /** The last time at which a usual thread was seen with a long call. */
  #longCallMs = -Infinity;
  #timer: NodeJS.Timeout | undefined;
  #balanceTimer: NodeJS.Timeout | undefined;

  constructor(options: PoolOptions) {
    this.#options = options;
    while (this.#threads.length < options.threadsCount) this.#addThread();
  }

  get hasCalls(): boolean {
    return this.#threads.some(({ callsCount }) => callsCount > 0);
  }

  /** Without the reserved thread. */
  get idleCount(): number {
    return this.#usual.filter(({ callsCount }) => callsCount === 0).length;
  }

  call(call: Call): Promise<Reply> {
    return new Promise((resolve) => {
      this.#dispatch({ ...call, resolve });
    });
  }

  /** For a call that opens no database. */
  async callOnce(call: Call): Promise<Reply> {
    const isKnown = this.#users.has(call.path) || this.#assigned.has(call.path);
    const reply = await this.call(call);
    if (isKnown) return reply;
    for (const paths of [this.#users, this.#assigned, this.#homes]) paths.delete(call.path);
    return reply;
  }

  /** Starts one more thread, unless all are running. */
  startInAdvance(): void {
    this.#threads.find(({ isStarted }) => !isStarted)?.startInAdvance();
  }

  isOpen(path: string): boolean {
    return this.#users.has(path);
  }

  isStalled(path: string): boolean {
    return this.#threads.some((thread) => thread.isStalled && thread.hasWorkFor(path));
  }

  /** Closes the database in each thread, after the earlier calls. Never throws. */
  async release(path: string): Promise<void> {
    // One at a time, so that the last connection removes the write-ahead log.
    for (const thread of this.#threads) {
      if (this.#users.get(path)?.has(thread) === true) await this.#releaseIn(thread, path);
    }
  }

  /** Must follow the last call for a database. */
  forget(path: string): void {
    this.#assigned.delete(path);
  }

  async stop(): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.stop()));
  }

  #addThread(): Thread {
    const {
      connectionsCountMax,
      onClosed,
      niceness = 0,
      youngMib = youngMibs.usual,
    } = this.#options;
    const deps: ThreadDeps = {
      niceness,
      youngMib,
      oldMib: this.#options.oldMib,
      workerClass: this.#options.workerClass,
      usage: this.#usage,
      onInterrupted: (job) => {
        this.#dispatch({ ...job, wasInterrupted: true });
      },
      connectionsCountMax: () =>
        Math.max(1, Math.floor(connectionsCountMax() / this.#threads.length)),
      onSurplus: (thread, path) => {
        const report = (): void => {
          onClosed(path);
        };
        this.#releaseIn(thread, path, { isSurplus: true }).then(report, report);
      },
    };
    const thread = new Thread(deps);
    this.#threads.push(thread);
    return thread;
  }

  #releaseIn(thread: Thread, path: string, { isSurplus = false } = {}): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        const users = this.#users.get(path);
        if (!thread.hasWorkFor(path)) users?.delete(thread);
        if (users?.size === 0) this.#forgetClosed(path);
        resolve();
      };
      this.#add(thread, { name: "release", path, rest: [], resolve: end, isSurplus });
    });
  }

  #forgetClosed(path: string): void {
    this.#users.delete(path);
    this.#usage.delete(path);
    this.#homes.delete(path);
    if (!this.#options.isOrdered) this.#assigned.delete(path);
  }

  #dispatch(job: Job): void {
    const { path } = job;
    if (this.#reserved !== undefined && this.#usual.some(({ runningMs }) => runningMs > longCallMs))
      this.#longCallMs = performance.now();
    const { hasDatabases = true } = this.#options;
    const thread = hasDatabases ? this.#threadFor(job) : leastBusy(this.#threads);
    if (hasDatabases) {
      this.#assigned.set(path, thread);
      this.#users.set(path, (this.#users.get(path) ?? new Set<Thread>()).add(thread));
    }
    this.#add(thread, job);
    if (this.#options.isOrdered || !this.#hasAlternatives || !thread.hasWaitingWork) return;
    this.#balanceTimer ??= setInterval(() => {
      this.#balance();
    }, slowCallMs / 2).unref();
  }

  get #hasAlternatives(): boolean {
    return this.#threads.length > 1 || this.#options.hasReserve === true;
  }

  get #usual(): Thread[] {
    return this.#threads.filter((thread) => thread !== this.#reserved);
  }

  #mayUseReserve(job: Job): boolean {
    const { path, wasInterrupted = false } = job;
    if (this.#options.hasReserve !== true || wasInterrupted) return false;
    if (this.#reserved?.isStalled === true) return false;
    // A copy stays in the thread that has indexed its recent rows, until the long calls have ended.
    const isThere = this.#reserved !== undefined && this.#assigned.get(path) === this.#reserved;
    const mayStay = isThere && this.#reserved?.hasSiblingOf(job) === false;
    if (mayStay && performance.now() < this.#longCallMs + reservedStayMs) return true;
    return this.#usual.every((thread) => thread.isTakenFrom(job));
  }

  /** The long calls get the new thread, because its start and its empty caches delay each call. */
  #reserve(thread: Thread): Thread {
    this.#addThread();
    this.#reserved = thread;
    this.#longCallMs = performance.now();
    for (const [path, last] of this.#assigned) if (last === thread) this.#assigned.delete(path);
    return thread;
  }

  #balance(): void {
    for (const thread of this.#threads) {
      if (thread.isStalled || !thread.isSlow || !thread.hasWaitingWork) continue;
      const isReserved = thread === this.#reserved;
      if (isReserved && thread.runningMs > reservedCallMsMax) {
        if (thread.someWaiting((job) => thread.isTakenFrom(job))) thread.interrupt();
      }
      const mayMove = (job: Job): boolean =>
        this.#mayUseReserve(job) ? !isReserved : this.#usual.some(({ isSlow }) => !isSlow);
      for (const job of thread.someWaiting(mayMove) ? thread.takeBack() : []) {
        if (job.name === "release") thread.add(job);
        else this.#dispatch(job);
      }
    }
    if (this.#threads.some(({ hasWaitingWork }) => hasWaitingWork)) return;
    clearInterval(this.#balanceTimer);
    this.#balanceTimer = undefined;
  }

  #add(thread: Thread, job: Job): void {
    thread.add(job);
    this.#timer ??= setInterval(() => {
      this.#check();
    }, threadCheckMs).unref();
  }

  #threadFor(job: Job): Thread {
    const { path } = job;
    const { isOrdered, threadsCount } = this.#options;
    const threads = this.#usual;
    const blocked = this.#threads.find((thread) => thread.isStalled && thread.hasWorkFor(path));
    const assigned = this.#assigned.get(path);
    if (blocked !== undefined) return blocked;
    if (isOrdered && assigned?.isStalled === false) return assigned;
    const running = threads.filter(({ isStalled }) => !isStalled);
    if (running.length === 0) {
      const mayGrow = threads.length < threadsCount + spareThreadsCountMax;
      return mayGrow ? this.#addThread() : (assigned ?? leastBusy(threads));
    }
    if (this.#mayUseReserve(job))
      return this.#reserved ?? this.#reserve(assigned ?? leastBusy(running));
    if (isOrdered) return withFewestPaths(running, this.#assigned);
    const known = this.#homes.get(path);
    const home = known && running.includes(known) ? known : withFewestPaths(running, this.#homes);
    this.#homes.set(path, home);
    return leastBusy(running, home);
  }

  #check(): void {
    for (const thread of this.#threads) thread.check();
    for (const thread of this.#threads.filter(({ isStalled }) => isStalled)) this.#relieve(thread);
    if (this.#options.hasDatabases === false) this.#usage.forgetIdle(performance.now());
    if (this.hasCalls) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #relieve(thread: Thread): void {
    for (const job of thread.takeBack()) {
      if (job.name !== "release") this.#dispatch(job);
      else if (thread.hasWorkFor(job.path)) thread.add(job);
      else {
        // The connection is idle, and closes before the thread uses this path again.
        thread.add({ ...job, resolve: () => undefined });
        job.resolve({ result: undefined });
      }
    }
  }
}

function withFewestPaths(threads: readonly Thread[], byPath: ReadonlyMap<string, Thread>): Thread {
  const all = [...byPath.values()];
  const countOf = (thread: Thread): number => all.filter((one) => one === thread).length;
  return threads.reduce((one, other) => (countOf(other) < countOf(one) ? other : one));
}

/** Selects the preferred thread, unless it has over 1.5 times the calls of another. */
function leastBusy(threads: readonly Thread[], preferred?: Thread): Thread {
  const fast = threads.filter(({ isSlow }) => !isSlow);
  const usable = fast.length > 0 ? fast : threads;
  const loadOf = (thread: Thread): number =>
    thread === preferred ? 2 * thread.callsCount : 3 * thread.callsCount + 1.5;
  return usable.reduce((one, other) => (loadOf(other) < loadOf(one) ? other : one));
}
