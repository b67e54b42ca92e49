/** The storage engine of `quidditch-node`: one SQLite database for each shard copy. */
import { resolve } from "node:path";
import type {
  EmptyStore,
  Engine,
  IndexIdentity,
  OnDamage,
  Prepare,
  Prepared,
  Proposal,
  StoreContext,
} from "../../library/engine.js";
import type { IndexRules } from "../../search/fields/index-rules.js";
import type { BlockSizes } from "../../search/limits.js";
import { errorOf } from "../database/failures.js";
import {
  backgroundSourceBytesMin,
  connectionsCountMax,
  copyWalBytesMax,
  filesPerConnectionCount,
  nodeWalBytesMax,
  sharedBuffersPerThreadCount,
  youngMibs,
} from "../limits.js";
import type { CopyDatabase, StoreThreads, StoreTimes } from "./copy-database.js";
import { DeferredStore } from "./deferred-store.js";
import { Drafter } from "./drafter.js";
import { backgroundNiceness } from "./limits.js";
import { SharedMaintenance } from "./maintenance.js";
import { withOwnMemory } from "./packed-documents.js";
import { ParsedRules } from "./parsed-rules.js";
import { preparerFor } from "./prepare.js";
import { SharedBuffers } from "./shared-buffers.js";
import { pathsIn, SqliteStore } from "./store.js";
import { type PoolOptions, ThreadPool } from "./thread-pool.js";
import { WalBudget, type WalLimits } from "./wal-budget.js";
import { ownSizing } from "../sizing.js";
import { blockSizesOf } from "./block-sizes.js";
import type { WatchOwner } from "../owner-watch.js";

export interface SqliteEngineOptions extends Partial<StoreTimes> {
  /** The rules are read again only if they are a new object. */
  readonly rulesOf: (index: IndexIdentity) => Promise<IndexRules>;
  /** Called if a rebuild of segments fails for another reason than damage. It is repeated later. */
  readonly onRebuildError?: (error: unknown) => void;
  readonly watchOwner?: WatchOwner;
  readonly blockSizes?: BlockSizes;
  /** Each default follows from the setting `threads`. */
  readonly writeThreadsCount?: number;
  /** Without the reserved one. */
  readonly searchThreadsCount?: number;
  /** If true, batches that arrive without drafts get some, so that several threads index them. */
  readonly draftsAll?: boolean;
  /** Returns the number of file descriptors for all copies. Default: no limit. */
  readonly openFilesMax?: () => number;
  readonly walLimits?: WalLimits;
}

export interface SqliteEngine extends Engine {
  open(folder: string, onDamage?: OnDamage, context?: StoreContext): Promise<SqliteStore>;
  openEmpty(folder: string, onDamage?: OnDamage, context?: StoreContext): EmptyStore;
  preparerOf(index: IndexIdentity): Promise<Prepare>;
  isWorking(folder: string): boolean;
  useFormat3(): void;
  hasCalls(): boolean;
  /** Ends the threads, after all stores have been closed. Idle threads do not block an exit. */
  stop(): Promise<void>;
}

const defaultContext: StoreContext = { index: () => ({ name: "", uuid: "" }), format: 2 };

export function createSqliteEngine(options: SqliteEngineOptions): SqliteEngine {
  const { searchMsMax = 30_000, idleMs = 60_000, checkIntervalMs = 24 * 3_600_000 } = options;
  const { walLimits = { copyBytesMax: copyWalBytesMax, nodeBytesMax: nodeWalBytesMax } } = options;
  const {
    quietMs = 10_000,
    blockSizes = blockSizesOf(ownSizing()),
    onRebuildError = () => undefined,
  } = options;
  const times = { searchMsMax, idleMs, checkIntervalMs, quietMs };
  const sizing = ownSizing();
  // On fewer cores, it is cheaper if the sealing parses the sources.
  const { draftsAll = sizing.threadsCount > 2 } = options;
  const databases = new Map<string, CopyDatabase>();
  const threads = threadsOf(options, (path) => databases.get(path)?.onReleased());
  const pools = Object.values<ThreadPool>({ ...threads });
  const parsed = new WeakMap<IndexRules, ParsedRules>();
  const rulesOf = async (index: IndexIdentity): Promise<ParsedRules> => {
    const rules = await options.rulesOf(index);
    const one = parsed.get(rules) ?? new ParsedRules(rules);
    parsed.set(rules, one);
    return one;
  };
  const buffers = new SharedBuffers(sharedBuffersPerThreadCount * sizing.threadsCount);
  const shared = {
    databases,
    pointTotals: { count: 0, notesBytes: 0 },
    watchOwner: options.watchOwner,
    wals: new WalBudget(walLimits),
    maintenance: new SharedMaintenance(sizing.pools.builder, sizing.segmentShare),
    drafter: new Drafter(threads.indexer, buffers, blockSizes),
    buffers,
    slicesCountMax: sizing.threadsCount,
  };
  const deps = { ...shared, threads, times, blockSizes, rulesOf, onRebuildError, draftsAll };
  return {
    // The masters unassign all copies of a node whose kind changes, so it stays for all formats.
    kind: "sqlite-1",
    formatMax: 2,
    useFormat3() {
      shared.maintenance.format = 3;
    },
    open: (folder, onDamage, { index, format } = defaultContext) =>
      SqliteStore.open(resolve(folder), format, { ...deps, onDamage, index }),
    openEmpty: (folder, onDamage, { index } = defaultContext) =>
      new DeferredStore(resolve(folder), { ...deps, onDamage, index }),
    isWorking: (folder) =>
      !pathsIn(resolve(folder)).some((path) => pools.some((pool) => pool.isStalled(path))),
    hasCalls: () => pools.some((pool) => pool.hasCalls),
    async preparerOf(index) {
      const rules = await rulesOf(index);
      const inBackground = (proposal: Proposal): Promise<Prepared> | undefined =>
        proposal.source.length + (proposal.mergeInto?.length ?? 0) < backgroundSourceBytesMin
          ? undefined
          : prepareIn(threads.writer, proposal, rules);
      return Object.assign(preparerFor(rules), { inBackground, rules });
    },
    prepareAll(index, sources) {
      if (sources.length < blockSizes.draftDocumentsMin) return undefined;
      return rulesOf(index).then(async (rules) => ({
        rules,
        results:
          rules.rules.format === 1
            ? []
            : await shared.drafter.prepareAll(index.uuid, sources, rules),
      }));
    },
    async stop() {
      await Promise.all(pools.map((pool) => pool.stop()));
    },
  };
}

async function prepareIn(
  pool: ThreadPool,
  { id, source, mergeInto }: Proposal,
  rules: ParsedRules,
): Promise<Prepared> {
  const proposal = { id, source: withOwnMemory(source), mergeInto };
  const reply = await pool.callOnce({
    name: "prepare",
    path: "a document",
    rest: [proposal, rules.text],
  });
  if ("failure" in reply) throw errorOf(reply.failure);
  return reply.result as Prepared;
}

function threadsOf(options: SqliteEngineOptions, onClosed: (path: string) => void): StoreThreads {
  const { pools, share: memoryShare, searchCacheBytes } = ownSizing();
  const { writeThreadsCount = pools.writer, searchThreadsCount = pools.searcher } = options;
  const { openFilesMax = () => Infinity } = options;
  const countMax = Math.max(1, memoryShare) * connectionsCountMax;
  const poolOf = (threadsCount: number, share: number, more?: Partial<PoolOptions>): ThreadPool =>
    new ThreadPool({
      threadsCount,
      isOrdered: false,
      ...more,
      onClosed,
      connectionsCountMax: () =>
        share * Math.min(countMax, openFilesMax() / filesPerConnectionCount),
    });
  return {
    writer: poolOf(writeThreadsCount, 0.65, { isOrdered: true }),
    searcher: poolOf(searchThreadsCount, 0.31, {
      hasReserve: true,
      youngMib: memoryShare < 1 ? youngMibs.usual : youngMibs.search,
      // V8's default can be too small for a large cache.
      ...(memoryShare > 1 && { oldMib: Math.ceil((2 * searchCacheBytes) / 2 ** 20) + 1024 }),
    }),
    indexer: poolOf(pools.indexer, 0, { hasDatabases: false }),
    builder: poolOf(pools.builder, 0.02, { niceness: backgroundNiceness }),
    checker: poolOf(1, 0.02, { niceness: backgroundNiceness }),
  };
}
