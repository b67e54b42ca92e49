/** Converts a store under writes, and lets a test interrupt each step. */
import { assertDefined } from "../../../src/common/base/assert.js";
import { emptyRules } from "../../../src/node/search/fields/index-rules.js";
import {
  createSqliteEngine,
  type SqliteEngine,
  type SqliteEngineOptions,
} from "../../../src/node/server/sqlite/engine.js";
import { ParsedRules } from "../../../src/node/server/sqlite/parsed-rules.js";
import { preparerFor } from "../../../src/node/server/sqlite/prepare.js";
import type { SqliteStore } from "../../../src/node/server/sqlite/store.js";
import { ThreadPool } from "../../../src/node/server/sqlite/thread-pool.js";
import { tinyBlocks } from "./tiny-blocks.js";

const rules = { ...emptyRules, format: 1, createdFormat: 1 };
const prepare = preparerFor(new ParsedRules(rules));

/** With this engine, the conversion of 20 documents has several pages and segments. */
export function convertingEngine(options: Partial<SqliteEngineOptions> = {}): SqliteEngine {
  return createSqliteEngine({
    ...options,
    rulesOf: () => Promise.resolve(rules),
    blockSizes: { ...tinyBlocks, pageBytesTarget: 40 },
    writeThreadsCount: 1,
    searchThreadsCount: 1,
  });
}

/** It begins at once to rewrite the segments of format 2. */
export function rewritingEngine(options: Partial<SqliteEngineOptions> = {}): SqliteEngine {
  const engine = convertingEngine({ ...options, quietMs: 5 });
  engine.useFormat3();
  return engine;
}

export async function roundOf(store: SqliteStore): Promise<number> {
  return Number(await store.progress()) || 0;
}

/** Creates, replaces and deletes a document. The batch depends only on the content of the store. */
export async function writeRound(store: SqliteStore): Promise<number> {
  const [before, present, log] = await Promise.all([
    roundOf(store),
    store.scan("", Infinity),
    store.readLog(-1, Infinity),
  ]);
  const round = before + 1;
  const source = Buffer.from(JSON.stringify({ title: `revised in round ${round}` }));
  const prepared = prepare({ id: "any", source, mergeInto: undefined });
  if (prepared.kind !== "body") throw new Error(JSON.stringify(prepared));
  const fields = { sequence: 100 + round, term: 2, version: round, body: prepared.body };
  const idAt = (at: number): string => assertDefined(present[at % present.length], "an ID").id;
  const position = assertDefined(log.at(-1), "the log has a record").position + 1;
  await store.apply({
    ...(round % 4 === 0 && { dropLogThrough: position - 6, dropMarkersThrough: 96 + round }),
    log: [{ position, requestId: `round ${round}`, bytes: source }],
    removedIds: [],
    documents: [
      { ...fields, id: `new ${round}` },
      { ...fields, id: idAt(7 * round) },
      { ...fields, id: idAt(5 * round + 1), body: undefined },
    ],
    progress: String(round),
  });
  return round;
}

/** Rejects if the conversion or a write fails, after both have ended. */
export async function convertUnderWrites(
  store: SqliteStore,
  onAcknowledged: (round: number) => void,
): Promise<void> {
  const run = { isConverting: true };
  const write = async (): Promise<void> => {
    while (run.isConverting) onAcknowledged(await writeRound(store));
  };
  const both = [store.convert().finally(() => (run.isConverting = false)), write()];
  await Promise.allSettled(both);
  await Promise.all(both);
}

/**
 * Awaits `hook` before each call that changes files, apart from rebuilds and the batches of the old
 * database. Returns a function that removes the hook.
 */
export function beforeEachStep(hook: (path: string) => Promise<void> | void): () => void {
  const { prototype } = ThreadPool;
  const original = Reflect.get(prototype, "call");
  const steps = ["findFormat", "open", "resetWal", "prepareMove", "move"];
  prototype.call = async function (call) {
    const { name, path } = call;
    if (name === "apply" ? path.endsWith("2.db") : steps.includes(name)) await hook(path);
    return original.call(this, call);
  };
  return () => {
    prototype.call = original;
  };
}
