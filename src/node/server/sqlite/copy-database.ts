/**
 * The database of a shard copy in the main thread. It sends each call to a worker thread, remembers
 * damage, runs the work in the background, and closes the files while the copy is idle.
 */
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { assertDefined } from "../../../common/base/assert.js";
import { within } from "../../../common/host/pause.js";
import { nodeClock } from "../../library/async.js";
import { DamagedStoreError } from "../../library/engine.js";
import type {
  IndexIdentity,
  NewField,
  OnDamage,
  StoreBatch,
  StoreImage,
  StoreSizes,
} from "../../library/engine.js";
import type { Slice } from "../../search/aggregations/evaluate.js";
import type { PlacedDraft } from "../../search/blocks/batches.js";
import type { BlockSizes } from "../../search/limits.js";
import type { Name, Rest, Result } from "./calls.js";
import { monotonicMs } from "../database/deadline.js";
import { errorOf } from "../database/failures.js";
import { formatOf } from "../database/files.js";
import { type ImagePlan, imageKind, type ReadPart } from "../format-2/images.js";
import type { Goal } from "../format-2/rebuilding.js";
import type { FrozenCopy, PointTotals } from "../points/held-points.js";
import { Maintenance, type SharedMaintenance } from "./maintenance.js";
import type { Drafter } from "./drafter.js";
import { packedBatch, packedLengthOf } from "./packed-documents.js";
import type { ParsedRules } from "./parsed-rules.js";
import { PinnedRoots } from "./pinned-roots.js";
import type { Stored } from "./operations.js";
import type { SharedBuffers } from "./shared-buffers.js";
import { searchInSlices } from "./slices.js";
import type { ThreadPool } from "./thread-pool.js";
import type { WalBudget, WalOwner } from "./wal-budget.js";
import { ValueBounds } from "./value-bounds.js";
import type { RequiredRange } from "../../search/matching/required-ranges.js";
import { mayAcceptSlices, searchIdIn } from "../../search/queries/messages.js";
import type { WatchOwner } from "../owner-watch.js";

export interface StoreTimes {
  /** Includes the time that a search waits for a thread. */
  readonly searchMsMax: number;
  /** A copy closes its files after one to two of these periods without a call. */
  readonly idleMs: number;
  /** A copy seals its last rows and shrinks its file after one to two of these periods without a batch. */
  readonly quietMs: number;
  /** Maximum time from the opening or the last background check of a copy to the next one. */
  readonly checkIntervalMs: number;
}

export interface StoreThreads {
  /** Runs writes and reads, so reads use the pages that writes have cached. */
  readonly writer: ThreadPool;
  readonly indexer: ThreadPool;
  readonly builder: ThreadPool;
  readonly checker: ThreadPool;
  readonly searcher: ThreadPool;
}

export interface DatabaseDeps {
  readonly threads: StoreThreads;
  readonly times: StoreTimes;
  readonly blockSizes: BlockSizes;
  readonly index: () => IndexIdentity;
  readonly rulesOf: (index: IndexIdentity) => Promise<ParsedRules>;
  readonly maintenance: SharedMaintenance;
  readonly drafter: Drafter;
  readonly draftsAll: boolean;
  readonly slicesCountMax: number;
  readonly buffers: SharedBuffers;
  /** Called for other errors than damage. */
  readonly onRebuildError: (error: unknown) => void;
  readonly onDamage: OnDamage | undefined;
  readonly wals: WalBudget;
  readonly pointTotals: PointTotals;
  readonly watchOwner?: WatchOwner | undefined;
  /** By path: the databases that are open, or being opened. */
  readonly databases: Map<string, CopyDatabase>;
}

/** After each step, a check pauses for this multiple of the step's duration. */
const checkPauseFactor = 9;
/** A batch must not wait for the masters. */
const draftRulesWaitMs = 20;

export class CopyDatabase implements WalOwner {
  sizes: StoreSizes = { documentsCount: 0, diskBytes: 0 };
  readonly path: string;
  readonly blockSizes: BlockSizes;
  readonly maintenance: Maintenance;
  readonly #threads: StoreThreads;
  readonly #times: StoreTimes;
  readonly #wals: WalBudget;
  readonly #shared: SharedMaintenance;
  readonly #deps: DatabaseDeps;
  readonly #databases: DatabaseDeps["databases"];
  /** The running searches and steps of a check. Each prevents a reset of the write-ahead log. */
  readonly #readers = new Set<Promise<unknown>>();
  readonly #calls = new Set<Promise<unknown>>();
  readonly #pinned = new PinnedRoots();
  readonly #bounds = new ValueBounds();
  readonly #storeId = randomUUID();
  #walReset: Promise<void> | undefined;
  readonly #closing = new AbortController();
  readonly #idleTimer: NodeJS.Timeout;
  readonly #quietTimer: NodeJS.Timeout;
  #isIdle = false;
  #hasUnindexed = false;
  #isUnused = false;
  #released: Promise<unknown> = Promise.resolve();
  #checks: Promise<void> | undefined;
  #closed: Promise<void> | undefined;
  #damage: DamagedStoreError | undefined;

  static async open(path: string, deps: DatabaseDeps): Promise<CopyDatabase> {
    const database = new CopyDatabase(path, deps);
    try {
      const stored = await database.inWriter("open", deps.blockSizes);
      database.#pinned.hasUnusedRows = stored.hasUnusedRows === true;
      database.#note(stored);
    } catch (error) {
      await database.close();
      throw error;
    }
    database.#checks = database.#checkRegularly(deps);
    return database;
  }

  private constructor(path: string, deps: DatabaseDeps) {
    this.path = path;
    this.blockSizes = deps.blockSizes;
    this.#wals = deps.wals;
    this.#shared = deps.maintenance;
    this.#deps = deps;
    this.#databases = deps.databases.set(path, this);
    this.#threads = deps.threads;
    this.#times = deps.times;
    const onError = (error: unknown): void => {
      if (error instanceof DamagedStoreError) deps.onDamage?.(error);
      else if (!this.#closing.signal.aborted) deps.onRebuildError(error);
    };
    this.maintenance = new Maintenance({
      shared: deps.maintenance,
      rules: () => deps.rulesOf(deps.index()),
      rebuild: (goal, rules) => this.#rebuild(goal, rules),
      shrink: () => this.#shrink(),
      onError,
    });
    this.#idleTimer = setInterval(() => {
      if (this.#isIdle && this.#calls.size === 0) this.#release();
      this.#isIdle = true;
    }, deps.times.idleMs).unref();
    this.#quietTimer = setInterval(() => {
      if (this.format > 1) this.maintenance.tick();
      if (this.#pinned.hasUnusedRows) this.#removeUnusedRows().catch(onError);
    }, deps.times.quietMs).unref();
  }

  get format(): number {
    return formatOf(this.path);
  }

  get imageKind(): string | undefined {
    return this.#isUnused && this.#hasFormat3 ? imageKind : undefined;
  }

  get isDamaged(): boolean {
    return this.#damage !== undefined;
  }

  /** Runs an operation after the earlier batches. */
  inWriter<N extends Name>(name: N, ...rest: Rest<N>): Promise<Result<N>> {
    return this.#call(this.#threads.writer, name, ...rest);
  }

  async apply(batch: StoreBatch): Promise<void> {
    this.maintenance.noteBatch(batch);
    if (this.maintenance.isBehind) await this.maintenance.untilCaughtUp();
    const reset = this.#wals.beforeWrite(this);
    if (reset !== undefined) await reset;
    const drafted = { ...batch, drafts: await this.#draftsOf(batch) };
    await this.#deps.buffers.lending(packedLengthOf(drafted), (allocate) =>
      this.#bounds.during(async () => {
        const sent = packedBatch(drafted, allocate);
        this.#note(await this.inWriter("apply", sent, this.blockSizes));
      }),
    );
  }

  async search(query: Uint8Array, rules: ParsedRules): Promise<Uint8Array> {
    this.maintenance.noteSearch(rules);
    const untilMs = monotonicMs() + this.#times.searchMsMax;
    const options = {
      untilMs,
      sizes: this.blockSizes,
      includesUnindexed: false,
      storeId: this.#storeId,
    };
    try {
      await this.#indexAll();
    } catch {
      // A search must work on a full disk. After damage or a close, this call fails, too.
      return this.inWriter("search", query, rules.text, { ...options, includesUnindexed: true });
    }
    const { searcher } = this.#threads;
    const search = (slice?: Slice): Promise<Uint8Array> =>
      this.#reading(() =>
        this.#call(searcher, "search", query, rules.text, { ...options, ...(slice && { slice }) }),
      );
    // A slice should have at least one full segment, and a core.
    const segmentsCount = Math.floor(this.sizes.documentsCount / this.blockSizes.segmentSlotsMax);
    const count = Math.min(segmentsCount, searcher.idleCount, this.#deps.slicesCountMax);
    const isSliced = count > 1 && this.format > 1 && mayAcceptSlices(query);
    return isSliced ? searchInSlices(count, search) : search();
  }

  /** Only for format 2. True if no document has a value in this range. */
  excludes(range: RequiredRange, rules: ParsedRules): Promise<boolean> {
    if (this.isDamaged) return Promise.resolve(false);
    return this.#bounds.excludes(range, rules, (column) => {
      const options = { untilMs: monotonicMs() + this.#times.searchMsMax, sizes: this.blockSizes };
      return this.#reading(() =>
        this.#call(this.#threads.searcher, "bounds", column, rules.text, options),
      );
    });
  }

  /** Only for format 2. The result keeps these rules, so that its hits keep their order. */
  async freeze({ text }: ParsedRules): Promise<FrozenCopy> {
    const pinned = await this.#pinned.pinPresent(() => this.inWriter("root"));
    return {
      search: (query) => {
        const untilMs = monotonicMs() + this.#times.searchMsMax;
        const options = { untilMs, sizes: this.blockSizes, includesUnindexed: false, pinned };
        return this.#pinned.using(pinned, () =>
          this.#reading(() => this.#call(this.#threads.searcher, "search", query, text, options)),
        );
      },
      release: () => {
        this.#pinned.unpin(pinned);
      },
    };
  }

  async pinImage(kind: string): Promise<StoreImage | undefined> {
    if (kind !== imageKind || !this.#hasFormat3) return undefined;
    let planned: ImagePlan | undefined;
    const root = await this.#pinned.pinPresent(
      async () => (planned = await this.inWriter("planImage")).state.root,
    );
    const plan = assertDefined(planned, "the root is from a plan");
    const read = (cursor: string, bytesTarget: number): Promise<ReadPart> =>
      this.#reading(() =>
        this.#call(this.#threads.checker, "readImagePart", plan, cursor, bytesTarget),
      );
    let isReleased = false;
    return {
      totalBytes: plan.totalBytes,
      read: async (...given) => {
        if (isReleased) throw new Error("the image was released");
        const { part, cursor } = await this.#pinned.using(root, () => read(...given));
        return { bytes: part, cursor };
      },
      release: () => {
        isReleased = true;
        this.#pinned.unpin(root);
      },
    };
  }

  newFields({ text }: ParsedRules): Promise<NewField[]> {
    return this.#reading(() =>
      this.#call(this.#threads.searcher, "newFields", text, this.blockSizes),
    );
  }

  /** Only for format 2. Returns the space of deleted documents, unless a pinned root needs it. */
  async expunge(): Promise<void> {
    await this.maintenance.expunge();
    if (this.#pinned.hasUnusedRows) await this.#removeUnusedRows();
    await this.#shrink();
    await this.resetWal();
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
    if (!this.#pools.some((pool) => pool.isOpen(this.path))) this.#wals.note(this, 0);
  }

  get #hasFormat3(): boolean {
    return this.format > 1 && this.#shared.format > 2;
  }

  /** In the order in which they close the database. */
  get #pools(): readonly ThreadPool[] {
    const { builder, checker, searcher, writer } = this.#threads;
    return [builder, checker, searcher, writer];
  }

  /** Release 0.7 knows no drafts. Without the rules, the sealing parses the sources instead. */
  async #draftsOf({ documents }: StoreBatch): Promise<PlacedDraft[]> {
    const { drafter, draftsAll, blockSizes, rulesOf, index } = this.#deps;
    const drafts = drafter.takeDraftsOf(documents);
    if (!this.#hasFormat3) return [];
    if (drafts.length > 0 || !draftsAll || documents.length < blockSizes.draftDocumentsMin)
      return drafts;
    const rules = await within(
      nodeClock,
      draftRulesWaitMs,
      rulesOf(index()).catch(() => undefined),
    );
    if (rules === undefined) return [];
    return drafter.createDraftsOf(index().uuid, documents, rules).catch(() => []);
  }

  async #rebuild(goal: Goal, { text }: ParsedRules): Promise<number | undefined> {
    const options = { sizes: this.blockSizes, format: this.#shared.format };
    const built = await this.#call(this.#threads.builder, "build", goal, text, options);
    if (built === undefined) return undefined;
    await this.#wals.beforeWrite(this);
    await this.#pinned.rebuilding(async (pinned) => {
      this.#note(await this.inWriter("applyRebuilt", built.rebuilt, this.blockSizes, pinned));
    });
    return built.belowNumber;
  }

  async #removeUnusedRows(): Promise<void> {
    await this.#pinned.removeUnused(async (roots) => {
      await this.#wals.beforeWrite(this);
      const stored = await this.inWriter("removeUnusedRows", roots);
      if (stored !== undefined) this.#note(stored);
      return stored !== undefined;
    });
    this.maintenance.noteFreedPages();
  }

  async #shrink(): Promise<void> {
    // The file gets its new size when the write-ahead log is reset.
    while (await this.inWriter("shrink")) await this.resetWal();
    if (this.#readers.size === 0) await this.resetWal();
  }

  async #resetWal(): Promise<void> {
    await Promise.allSettled(this.#readers);
    try {
      this.#note(await this.inWriter("resetWal"));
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

  #note({ sizes, hasUnindexed, isUnused, walBytes, backlog }: Stored): void {
    this.#isUnused = isUnused;
    this.#wals.note(this, walBytes);
    this.sizes = sizes;
    this.#hasUnindexed = hasUnindexed;
    if (backlog !== undefined) this.maintenance.noteBacklog(backlog);
  }

  /** The writer responds in order, so this cannot hide the result of a later batch. */
  async #indexAll(): Promise<void> {
    if (!this.#hasUnindexed) return;
    await this.inWriter("indexAll");
    this.#hasUnindexed = false;
  }

  async #close(): Promise<void> {
    clearInterval(this.#idleTimer);
    clearInterval(this.#quietTimer);
    this.#closing.abort();
    // A call can still move to another thread, which would then keep the files open.
    await Promise.all(this.#calls);
    this.#release();
    await Promise.all([this.#released, this.#checks]);
    this.maintenance.close();
    this.#threads.writer.forget(this.path);
    this.#wals.note(this, 0);
    if (this.#databases.get(this.path) === this) this.#databases.delete(this.path);
  }

  async #call<N extends Name>(pool: ThreadPool, name: N, ...rest: Rest<N>): Promise<Result<N>> {
    if (this.#closing.signal.aborted) throw new Error(`cannot use ${this.path}: it is closed`);
    if (this.#damage !== undefined) throw this.#damage;
    this.#isIdle = false;
    const call = pool.call({ name, path: this.path, rest, searchId: searchIdOf(name, rest) });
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
      for (const pool of this.#pools) await pool.release(this.path);
      this.onReleased();
    });
  }

  async #checkRegularly({ onDamage }: DatabaseDeps): Promise<void> {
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
    let position: object | undefined;
    do {
      const startMs = monotonicMs();
      const from = position;
      position = await this.#reading(() => this.#call(this.#threads.checker, "checkStep", from));
      if (pauseFactor > 0) await this.#pause((monotonicMs() - startMs) * pauseFactor);
    } while (position !== undefined);
  }

  /** Ends early when the store is closed. */
  async #pause(durationMs: number): Promise<void> {
    await sleep(durationMs, undefined, { signal: this.#closing.signal, ref: false }).catch(
      () => {},
    );
  }
}

/** A search reads the bounds of all its shards at once, so these calls count as one search. */
function searchIdOf(name: Name, [query]: readonly unknown[]): number | undefined {
  if (name === "bounds") return -1;
  return name === "search" ? searchIdIn(query as Uint8Array) : undefined;
}
