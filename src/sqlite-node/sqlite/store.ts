/**
 * One shard copy in the main thread. It sends each call to a worker thread, remembers damage, runs
 * the background check, and closes the files while the copy is idle.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { DamagedStoreError } from "../../node-library/engine.js";
import type {
  IndexIdentity,
  LogRecord,
  OnDamage,
  ShardStore,
  StoreBatch,
} from "../../node-library/engine.js";
import type { StoredDocument, StoreSizes } from "../../node-library/engine.js";
import type { Name, Rest, Result } from "./calls.js";
import type { CheckPosition } from "./checking.js";
import { monotonicMs } from "./deadline.js";
import { errorOf } from "./failures.js";
import type { Stored } from "./operations.js";
import type { ThreadPool } from "./thread-pool.js";
import type { WalBudget, WalOwner } from "./wal-budget.js";

export interface StoreTimes {
  /** Includes the time that a search waits for a thread. */
  readonly searchMsMax: number;
  /** A copy closes its files after one to two of these periods without a call. */
  readonly idleMs: number;
  /** Maximum time from the opening or the last background check of a copy to the next one. */
  readonly checkIntervalMs: number;
}

export interface StoreThreads {
  /** Runs everything except searches and checks, so reads use the pages that writes have cached. */
  readonly writer: ThreadPool;
  readonly checker: ThreadPool;
  readonly searcher: ThreadPool;
}

export interface StoreDeps {
  readonly threads: StoreThreads;
  readonly times: StoreTimes;
  readonly mappingTextOf: (index: IndexIdentity) => Promise<string>;
  readonly onDamage: OnDamage | undefined;
  readonly wals: WalBudget;
  /** By path: the stores that are open, or being opened. */
  readonly stores: Map<string, SqliteStore>;
}

/** After each step, a check pauses for this multiple of the step's duration. */
const checkPauseFactor = 9;

export class SqliteStore implements ShardStore, WalOwner {
  sizes: StoreSizes = { documentsCount: 0, diskBytes: 0 };
  readonly #path: string;
  readonly #threads: StoreThreads;
  readonly #times: StoreTimes;
  readonly #mappingTextOf: StoreDeps["mappingTextOf"];
  readonly #wals: WalBudget;
  readonly #stores: StoreDeps["stores"];
  /** The running searches and steps of a check. Each prevents a reset of the write-ahead log. */
  readonly #readers = new Set<Promise<unknown>>();
  readonly #calls = new Set<Promise<unknown>>();
  #walReset: Promise<void> | undefined;
  readonly #closing = new AbortController();
  readonly #idleTimer: NodeJS.Timeout;
  #isIdle = false;
  #hasUnindexed = false;
  #released: Promise<unknown> = Promise.resolve();
  #checks: Promise<void> | undefined;
  #closed: Promise<void> | undefined;
  #damage: DamagedStoreError | undefined;

  static async open(path: string, deps: StoreDeps): Promise<SqliteStore> {
    const store = new SqliteStore(path, deps);
    try {
      store.#note(await store.#call(deps.threads.writer, "open"));
    } catch (error) {
      await store.close();
      throw error;
    }
    store.#checks = store.#checkRegularly(deps);
    return store;
  }

  private constructor(path: string, { threads, times, mappingTextOf, wals, stores }: StoreDeps) {
    this.#wals = wals;
    this.#stores = stores.set(path, this);
    this.#mappingTextOf = mappingTextOf;
    this.#path = path;
    this.#threads = threads;
    this.#times = times;
    this.#idleTimer = setInterval(() => {
      if (this.#isIdle && this.#calls.size === 0) this.#release();
      this.#isIdle = true;
    }, times.idleMs).unref();
  }

  async progress(): Promise<string> {
    return (await this.#call(this.#threads.writer, "readState")).progress;
  }

  async apply(batch: StoreBatch): Promise<void> {
    const reset = this.#wals.beforeWrite(this);
    if (reset !== undefined) await reset;
    this.#note(await this.#call(this.#threads.writer, "apply", batch));
  }

  read(
    ids: readonly string[],
    bytesTarget: number,
  ): Promise<readonly (StoredDocument | undefined)[]> {
    return this.#call(this.#threads.writer, "read", ids, bytesTarget);
  }

  scan(afterId: string, bytesTarget: number): Promise<readonly StoredDocument[]> {
    return this.#call(this.#threads.writer, "scan", afterId, bytesTarget);
  }

  readLog(afterPosition: number, bytesTarget: number): Promise<readonly LogRecord[]> {
    return this.#call(this.#threads.writer, "readLog", afterPosition, bytesTarget);
  }

  findRequests(requestIds: readonly string[]): Promise<readonly LogRecord[]> {
    return this.#call(this.#threads.writer, "findRequests", requestIds);
  }

  async search(query: Uint8Array, index: IndexIdentity): Promise<Uint8Array> {
    const mappingText = await this.#mappingTextOf(index);
    const untilMs = monotonicMs() + this.#times.searchMsMax;
    const search = { query, mappingText, untilMs };
    try {
      await this.#indexAll();
    } catch {
      // A search must work on a full disk. After damage or a close, this call fails, too.
      return this.#call(this.#threads.writer, "search", { ...search, includesUnindexed: true });
    }
    return this.#reading(() => this.#call(this.#threads.searcher, "search", search));
  }

  /** Checks the whole copy now, without pauses. @throws DamagedStoreError */
  check(): Promise<void> {
    return this.#check(0);
  }

  close(): Promise<void> {
    return (this.#closed ??= this.#close());
  }

  resetWal(): Promise<void> {
    return (this.#walReset ??= this.#resetWal());
  }

  /** Must be called when a thread has closed the database. The last one removes the log. */
  onReleased(): void {
    if (!this.#pools.some((pool) => pool.isOpen(this.#path))) this.#wals.note(this, 0);
  }

  /** In the order in which they close the database. */
  get #pools(): readonly ThreadPool[] {
    const { checker, searcher, writer } = this.#threads;
    return [checker, searcher, writer];
  }

  async #resetWal(): Promise<void> {
    await Promise.allSettled(this.#readers);
    try {
      this.#note(await this.#call(this.#threads.writer, "resetWal"));
    } catch {
      // The next write has the same error, and reports it.
    }
    this.#walReset = undefined;
  }

  async #reading<T>(read: () => Promise<T>): Promise<T> {
    while (this.#walReset !== undefined) await this.#walReset;
    const reader = read();
    this.#readers.add(reader);
    return reader.finally(() => this.#readers.delete(reader));
  }

  #note({ sizes, hasUnindexed, walBytes }: Stored): void {
    this.#wals.note(this, walBytes);
    this.sizes = sizes;
    this.#hasUnindexed = hasUnindexed;
  }

  /** The writer responds in order, so this cannot hide the result of a later batch. */
  async #indexAll(): Promise<void> {
    if (!this.#hasUnindexed) return;
    await this.#call(this.#threads.writer, "indexAll");
    this.#hasUnindexed = false;
  }

  async #close(): Promise<void> {
    clearInterval(this.#idleTimer);
    this.#closing.abort();
    // A call can still move to another thread, which would then keep the files open.
    await Promise.all(this.#calls);
    this.#release();
    await Promise.all([this.#released, this.#checks]);
    this.#threads.writer.forget(this.#path);
    this.#wals.note(this, 0);
    if (this.#stores.get(this.#path) === this) this.#stores.delete(this.#path);
  }

  async #call<N extends Name>(pool: ThreadPool, name: N, ...rest: Rest<N>): Promise<Result<N>> {
    if (this.#closing.signal.aborted) throw new Error(`cannot use ${this.#path}: it is closed`);
    if (this.#damage !== undefined) throw this.#damage;
    this.#isIdle = false;
    const call = pool.call({ name, path: this.#path, rest });
    this.#calls.add(call);
    const reply = await call;
    this.#calls.delete(call);
    if ("result" in reply) return reply.result as Result<N>;
    const error = errorOf(reply.failure);
    if (error instanceof DamagedStoreError) this.#damage ??= error;
    throw error;
  }

  /** Each thread finishes its earlier calls first. The last one removes the write-ahead log. */
  #release(): void {
    this.#released = this.#released.then(async () => {
      for (const pool of this.#pools) await pool.release(this.#path);
      this.onReleased();
    });
  }

  async #checkRegularly({ onDamage }: StoreDeps): Promise<void> {
    while (!this.#closing.signal.aborted && this.#damage === undefined) {
      // The random factor spreads the checks of copies that were opened together.
      await this.#pause(this.#times.checkIntervalMs * (1 - Math.random() ** 2));
      await this.#check(checkPauseFactor).catch((error: unknown) => {
        // After any other failure, the next check tries again.
        if (error instanceof DamagedStoreError) onDamage?.(error);
      });
    }
  }

  async #check(pauseFactor: number): Promise<void> {
    await this.#indexAll();
    let position: CheckPosition | undefined = { part: "indexes", pass: 0 };
    while (position !== undefined) {
      const startMs = monotonicMs();
      const from: CheckPosition = position;
      position = await this.#reading(() => this.#call(this.#threads.checker, "checkStep", from));
      if (pauseFactor > 0) await this.#pause((monotonicMs() - startMs) * pauseFactor);
    }
  }

  /** Ends early when the store is closed. */
  async #pause(durationMs: number): Promise<void> {
    await sleep(durationMs, undefined, { signal: this.#closing.signal, ref: false }).catch(
      () => {},
    );
  }
}
