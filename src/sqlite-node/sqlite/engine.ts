/** The storage engine of `quidditch-node`: one SQLite database for each shard copy. */
import { resolve } from "node:path";
import type { JsonObject } from "../../base/canonical-json.js";
import type { Engine, IndexIdentity, OnDamage, Prepare } from "../../node-library/engine.js";
import { Mapping } from "../documents/mapping.js";
import { preparerFor } from "../documents/prepare.js";
import { databaseName, formatVersion } from "./schema.js";
import { SqliteStore, type StoreTimes } from "./store.js";
import { Thread } from "./thread.js";

export interface SqliteEngineOptions extends Partial<StoreTimes> {
  /** Returns the mapping in OpenSearch's format. It is read again only if it is a new object. */
  readonly mappingOf: (index: IndexIdentity) => Promise<JsonObject>;
  /** Default: 2. */
  readonly writeThreadsCount?: number;
  /** Default: 2. */
  readonly searchThreadsCount?: number;
}

export interface SqliteEngine extends Engine {
  open(folder: string, onDamage?: OnDamage): Promise<SqliteStore>;
  preparerOf(index: IndexIdentity): Promise<Prepare>;
  /** Ends the threads, after all stores have been closed. Idle threads do not block an exit. */
  stop(): Promise<void>;
}

export function createSqliteEngine(options: SqliteEngineOptions): SqliteEngine {
  const { searchMsMax = 30_000, idleMs = 60_000, checkIntervalMs = 24 * 3_600_000 } = options;
  const { writeThreadsCount = 2, searchThreadsCount = 2 } = options;
  const writers = Array.from({ length: writeThreadsCount }, () => ({
    thread: new Thread(),
    storesCount: 0,
  }));
  const searchers = Array.from({ length: searchThreadsCount }, () => new Thread());
  const checker = new Thread();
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
      const writer = writers.reduce((a, b) => (b.storesCount < a.storesCount ? b : a));
      writer.storesCount++;
      const threads = {
        writer: writer.thread,
        checker,
        searcher: () => searchers.reduce((a, b) => (b.callsCount < a.callsCount ? b : a)),
        leave: () => writer.storesCount--,
      };
      const times = { searchMsMax, idleMs, checkIntervalMs };
      const deps = { threads, times, mappingTextOf, onDamage };
      return SqliteStore.open(resolve(folder, databaseName), deps);
    },
    async preparerOf(index) {
      const json = await options.mappingOf(index);
      const prepare = preparers.get(json) ?? preparerFor(new Mapping(json));
      preparers.set(json, prepare);
      return prepare;
    },
    async stop() {
      const threads = [...writers.map(({ thread }) => thread), ...searchers, checker];
      await Promise.all(threads.map((thread) => thread.stop()));
    },
  };
}
