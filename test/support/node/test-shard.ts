/** One shard copy in the SQLite storage engine, without a data node, for write and search tests. */
import { onTestFinished } from "vitest";
import type { JsonObject } from "../../../src/common/base/canonical-json.js";
import { parseJson } from "../../../src/common/base/exact-number.js";
import type { IndexIdentity, StoredDocument } from "../../../src/node/library/engine.js";
import { emptyRules, type IndexRules } from "../../../src/node/search/fields/index-rules.js";
import { ParsedRules } from "../../../src/node/server/sqlite/parsed-rules.js";
import { preparerFor } from "../../../src/node/server/sqlite/prepare.js";
import { decodeResult, encodeRequest } from "../../../src/node/search/queries/messages.js";
import type { ShardRequest, ShardResult } from "../../../src/node/search/queries/messages.js";
import { createSqliteEngine } from "../../../src/node/server/sqlite/engine.js";
import type { SqliteEngine, SqliteEngineOptions } from "../../../src/node/server/sqlite/engine.js";
import type { SqliteStore } from "../../../src/node/server/sqlite/store.js";
import { scratchDirectory } from "../storage/scratch.js";

const knownRules = new Map<string, IndexRules>();

/** Tests have no cluster state, so a {@link TestShard} has its rules as JSON in place of a UUID. */
function rulesOf({ uuid }: IndexIdentity): Promise<IndexRules> {
  const rules =
    knownRules.get(uuid) ?? (uuid.startsWith("{") ? (parseJson(uuid) as IndexRules) : emptyRules);
  knownRules.set(uuid, rules);
  return Promise.resolve(rules);
}

export function testEngine(options: Partial<SqliteEngineOptions> = {}): SqliteEngine {
  return createSqliteEngine({ rulesOf, ...options });
}

/** Number of operations for which a deleted document's tombstone ("marker") is kept. */
const tombstoneOperationsMax = 100;

export class TestShard {
  readonly store: SqliteStore;
  mapping: JsonObject = {};
  settings: IndexRules["settings"] = {};
  /** The format of the index, which stays 1 after the conversion of the store. */
  format: number;
  createdFormat: number;
  #nextSequence = 0;

  /** Opens a store in `folder`, and closes it after the test. */
  static async open(
    engine: SqliteEngine,
    folder: string = scratchDirectory(),
    format = 2,
  ): Promise<TestShard> {
    let index = (): IndexIdentity => ({ name: "test", uuid: "" });
    const store = await engine.open(folder, undefined, { format, index: () => index() });
    onTestFinished(() => store.close());
    const shard = new TestShard(store);
    index = () => shard.index;
    return shard;
  }

  private constructor(store: SqliteStore) {
    this.store = store;
    this.format = store.format;
    this.createdFormat = store.format;
  }

  get rules(): IndexRules {
    const { mapping, settings, format, createdFormat } = this;
    return { mapping, settings, format, createdFormat };
  }

  get index(): IndexIdentity {
    return { name: "test", uuid: JSON.stringify(this.rules) };
  }

  /** Writes the sources, keyed by ID, in one batch. An undefined source deletes the document. */
  async put(sources: Readonly<Record<string, object | undefined>>): Promise<void> {
    const prepare = preparerFor(new ParsedRules(this.rules));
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
    return decodeResult(await this.store.search(query, this.index));
  }

  /** Returns the IDs of the hits in order, or `type: reason` if the engine rejects the search. */
  async find(query: unknown, sort?: unknown): Promise<string[] | string> {
    const result = await this.search({ query, sort });
    if (result.kind === "rejected") return `${result.type}: ${result.reason}`;
    return result.hits.map(({ id }) => id);
  }
}
