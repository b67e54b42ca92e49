/** One shard copy in the SQLite storage engine, without a data node, for write and search tests. */
import { onTestFinished } from "vitest";
import type { JsonObject } from "../../../src/base/canonical-json.js";
import { parseJson } from "../../../src/base/exact-number.js";
import type { IndexIdentity, StoredDocument } from "../../../src/node-library/engine.js";
import { Mapping } from "../../../src/sqlite-node/documents/mapping.js";
import { preparerFor } from "../../../src/sqlite-node/documents/prepare.js";
import { decodeResult, encodeRequest } from "../../../src/sqlite-node/queries/messages.js";
import type { ShardRequest, ShardResult } from "../../../src/sqlite-node/queries/messages.js";
import { createSqliteEngine } from "../../../src/sqlite-node/sqlite/engine.js";
import type { SqliteEngine, SqliteEngineOptions } from "../../../src/sqlite-node/sqlite/engine.js";
import type { SqliteStore } from "../../../src/sqlite-node/sqlite/store.js";
import { scratchDirectory } from "../storage/scratch.js";

/**
 * Returns the mapping of an index to the engine. Tests have no cluster state to look it up in, so
 * {@link TestShard.search} passes the mapping as JSON in place of the index UUID.
 */
function mappingOf({ uuid }: IndexIdentity): Promise<JsonObject> {
  return Promise.resolve(uuid.startsWith("{") ? (parseJson(uuid) as JsonObject) : {});
}

export function testEngine(options: Partial<SqliteEngineOptions> = {}): SqliteEngine {
  return createSqliteEngine({ mappingOf, ...options });
}

/** Number of operations for which a deleted document's tombstone ("marker") is kept. */
const tombstoneOperationsMax = 100;

export class TestShard {
  readonly store: SqliteStore;
  mapping: JsonObject = {};
  #nextSequence = 0;

  /** Opens a store in `folder`, and closes it after the test. */
  static async open(engine: SqliteEngine, folder: string = scratchDirectory()): Promise<TestShard> {
    const store = await engine.open(folder);
    onTestFinished(() => store.close());
    return new TestShard(store);
  }

  private constructor(store: SqliteStore) {
    this.store = store;
  }

  /** Writes the sources, keyed by ID, in one batch. An undefined source deletes the document. */
  async put(sources: Readonly<Record<string, object | undefined>>): Promise<void> {
    const prepare = preparerFor(new Mapping(this.mapping));
    const bodies = Object.entries(sources).map(([id, fields]) => {
      if (fields === undefined) return { id, body: undefined };
      const source = Buffer.from(JSON.stringify(fields));
      const prepared = prepare({ id, source, mergeInto: undefined });
      if (prepared.kind !== "body") throw new Error(JSON.stringify(prepared));
      return { id, body: prepared.body };
    });
    await this.putBodies(bodies);
  }

  /** Like {@link put}, for documents already in the engine's format. Drops old tombstones. */
  async putBodies(bodies: readonly Pick<StoredDocument, "id" | "body">[]): Promise<void> {
    const dropOldTombstones = this.#nextSequence >= tombstoneOperationsMax && {
      dropMarkersThrough: this.#nextSequence - tombstoneOperationsMax,
    };
    const documents = bodies.map((document) => ({
      ...document,
      sequence: this.#nextSequence++,
      term: 1,
      version: 1,
    }));
    const progress = String(this.#nextSequence); // The store saves this text with the batch.
    await this.store.apply({ ...dropOldTombstones, log: [], removedIds: [], documents, progress });
  }

  async search(request: Partial<ShardRequest>): Promise<ShardResult> {
    const query = encodeRequest({ size: 100, includesSources: false, ...request });
    const index = { name: "test", uuid: JSON.stringify(this.mapping) };
    return decodeResult(await this.store.search(query, index));
  }

  /** Returns the IDs of the hits in order, or `type: reason` if the engine rejects the search. */
  async find(query: unknown, sort?: unknown): Promise<string[] | string> {
    const result = await this.search({ query, sort });
    if (result.kind === "rejected") return `${result.type}: ${result.reason}`;
    return result.hits.map(({ id }) => id);
  }
}
