/** The storage engine of `quidditch-node`: one SQLite database for each shard copy. */
import { resolve } from "node:path";
import type { JsonObject } from "../../base/canonical-json.js";
import type { Engine, IndexIdentity, OnDamage, Prepare } from "../../node-library/engine.js";
import { Mapping } from "../documents/mapping.js";
import { preparerFor } from "../documents/prepare.js";
import {
  connectionsCountMax,
  copyWalBytesMax,
  filesPerConnectionCount,
  nodeWalBytesMax,
} from "../limits.js";
import { databaseName, formatVersion } from "./schema.js";
import { SqliteStore, type StoreThreads, type StoreTimes } from "./store.js";
import { ThreadPool } from "./thread-pool.js";
import { WalBudget, type WalLimits } from "./wal-budget.js";

export interface SqliteEngineOptions extends Partial<StoreTimes> {
  /** Returns the mapping in OpenSearch's format. It is read again only if it is a new object. */
  readonly mappingOf: (index: IndexIdentity) => Promise<JsonObject>;
  /** Default: 2. */
  readonly writeThreadsCount?: number;
  /** Default: 2. */
  readonly searchThreadsCount?: number;
  /** Returns the number of file descriptors for all copies. Default: no limit. */
  readonly openFilesMax?: () => number;
  readonly walLimits?: WalLimits;
}

export interface SqliteEngine extends Engine {
  open(folder: string, onDamage?: OnDamage): Promise<SqliteStore>;
  preparerOf(index: IndexIdentity): Promise<Prepare>;
  isWorking(folder: string): boolean;
  hasCalls(): boolean;
  /** Ends the threads, after all stores have been closed. Idle threads do not block an exit. */
  stop(): Promise<void>;
}

export function createSqliteEngine(options: SqliteEngineOptions): SqliteEngine {
  const { searchMsMax = 30_000, idleMs = 60_000, checkIntervalMs = 24 * 3_600_000 } = options;
  const { walLimits = { copyBytesMax: copyWalBytesMax, nodeBytesMax: nodeWalBytesMax } } = options;
  const stores = new Map<string, SqliteStore>();
  const wals = new WalBudget(walLimits);
  const threads = threadsOf(options, (path) => stores.get(path)?.onReleased());
  const pools = [threads.writer, threads.searcher, threads.checker];
  const preparers = new WeakMap<JsonObject, Prepare>();
  const texts = new WeakMap<JsonObject, string>();
  const mappingTextOf = async (index: IndexIdentity): Promise<string> => {
    const json = await options.mappingOf(index);
    const text = texts.get(json) ?? JSON.stringify(json);
    texts.set(json, text);
    return text;
  };
  return {
    kind: `sqlite-${formatVersion}`,
    open(folder, onDamage) {
      const times = { searchMsMax, idleMs, checkIntervalMs };
      const deps = { threads, times, mappingTextOf, onDamage, wals, stores };
      return SqliteStore.open(resolve(folder, databaseName), deps);
    },
    isWorking: (folder) => !pools.some((pool) => pool.isStalled(resolve(folder, databaseName))),
    hasCalls: () => pools.some((pool) => pool.hasCalls),
    async preparerOf(index) {
      const json = await options.mappingOf(index);
      const prepare = preparers.get(json) ?? preparerFor(new Mapping(json));
      preparers.set(json, prepare);
      return prepare;
    },
    async stop() {
      await Promise.all(pools.map((pool) => pool.stop()));
    },
  };
}

function threadsOf(options: SqliteEngineOptions, onClosed: (path: string) => void): StoreThreads {
  const { writeThreadsCount = 2, searchThreadsCount = 2, openFilesMax = () => Infinity } = options;
  const poolOf = (threadsCount: number, share: number, isOrdered = false): ThreadPool =>
    new ThreadPool({
      threadsCount,
      isOrdered,
      onClosed,
      connectionsCountMax: () =>
        share * Math.min(connectionsCountMax, openFilesMax() / filesPerConnectionCount),
    });
  return {
    writer: poolOf(writeThreadsCount, 0.65, true),
    searcher: poolOf(searchThreadsCount, 0.33),
    checker: poolOf(1, 0.02),
  };
}
