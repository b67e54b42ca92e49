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
import type { CheckPosition } from "./checking.js";
import { monotonicMs } from "./deadline.js";
import type { Stored } from "./operations.js";
import type { Name, Rest, Result, Thread } from "./thread.js";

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
  readonly writer: Thread;
  readonly checker: Thread;
  searcher(): Thread;
  /** Called once, when the store needs the threads no longer. */
  leave(): void;
}

export interface StoreDeps {
  readonly threads: StoreThreads;
  readonly times: StoreTimes;
  readonly mappingTextOf: (index: IndexIdentity) => Promise<string>;
  readonly onDamage: OnDamage | undefined;
}

/** After each step, a check pauses for this multiple of the step's duration. */
const checkPauseFactor = 9;

export class SqliteStore implements ShardStore {
  sizes: StoreSizes = { documentsCount: 0, diskBytes: 0 };
  readonly #path: string;
  readonly #threads: StoreThreads;
  readonly #times: StoreTimes;
  readonly #mappingTextOf: StoreDeps["mappingTextOf"];
  /** Threads that may have the files open. */
  readonly #users = new Set<Thread>();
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

  private constructor(path: string, { threads, times, mappingTextOf }: StoreDeps) {
    this.#mappingTextOf = mappingTextOf;
    this.#path = path;
    this.#threads = threads;
    this.#times = times;
    this.#idleTimer = setInterval(() => {
      if (this.#isIdle) this.#release();
      this.#isIdle = true;
    }, times.idleMs).unref();
  }

  async progress(): Promise<string> {
    return (await this.#call(this.#threads.writer, "readState")).progress;
  }

  async apply(batch: StoreBatch): Promise<void> {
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
    return this.#call(this.#threads.searcher(), "search", search);
  }

  /** Checks the whole copy now, without pauses. @throws DamagedStoreError */
  check(): Promise<void> {
    return this.#check(0);
  }

  close(): Promise<void> {
    return (this.#closed ??= this.#close());
  }

  #note({ sizes, hasUnindexed }: Stored): void {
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
    this.#release();
    await Promise.all([this.#released, this.#checks]);
    this.#threads.leave();
  }

  async #call<N extends Name>(thread: Thread, name: N, ...rest: Rest<N>): Promise<Result<N>> {
    if (this.#closing.signal.aborted) throw new Error(`cannot use ${this.#path}: it is closed`);
    if (this.#damage !== undefined) throw this.#damage;
    this.#isIdle = false;
    this.#users.add(thread);
    try {
      return await thread.call(name, this.#path, ...rest);
    } catch (error) {
      if (error instanceof DamagedStoreError) this.#damage ??= error;
      throw error;
    }
  }

  /** Each thread finishes its earlier calls first. The last one removes the write-ahead log. */
  #release(): void {
    for (const thread of this.#users) {
      const release = (): Promise<unknown> => thread.call("release", this.#path).catch(() => {});
      this.#released = this.#released.then(release);
    }
    this.#users.clear();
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
      position = await this.#call<"checkStep">(this.#threads.checker, "checkStep", position);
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
