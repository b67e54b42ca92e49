/** One shard copy in the SQLite engine, without a node. Tests write and search JSON documents. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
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

/** Returns an index's mapping. {@link TestShard.search} passes it as JSON in the index UUID. */
function mappingOf({ uuid }: IndexIdentity): Promise<JsonObject> {
  return Promise.resolve(uuid.startsWith("{") ? (parseJson(uuid) as JsonObject) : {});
}

export function testEngine(options: Partial<SqliteEngineOptions> = {}): SqliteEngine {
  return createSqliteEngine({ mappingOf, ...options });
}

/** Returns a folder that is deleted after the test. */
export function testFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "sqlite-"));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  return folder;
}

/** Number of operations for which the marker (tombstone) of a deleted document is kept. */
const markerAgeMax = 100;

export class TestShard {
  readonly store: SqliteStore;
  mapping: JsonObject = {};
  #sequence = 0;

  /** Opens a store in `folder`, and closes it after the test. */
  static async open(engine: SqliteEngine, folder: string = testFolder()): Promise<TestShard> {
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

  /** Writes bodies in the format of the engine, and drops old markers of deleted documents. */
  async putBodies(bodies: readonly Pick<StoredDocument, "id" | "body">[]): Promise<void> {
    const markerCleanup = this.#sequence >= markerAgeMax && {
      dropMarkersThrough: this.#sequence - markerAgeMax,
    };
    const documents = bodies.map((document) => ({
      ...document,
      sequence: this.#sequence++,
      term: 1,
      version: 1,
    }));
    const progress = String(this.#sequence);
    await this.store.apply({ ...markerCleanup, log: [], removedIds: [], documents, progress });
  }

  async search(request: Partial<ShardRequest>): Promise<ShardResult> {
    const query = encodeRequest({ size: 100, includesSources: false, ...request });
    const index = { name: "test", uuid: JSON.stringify(this.mapping) };
    return decodeResult(await this.store.search(query, index));
  }

  /** Returns the IDs of the hits in their order, or the error. */
  async find(query: unknown, sort?: unknown): Promise<string[] | string> {
    const result = await this.search({ query, sort });
    if (result.kind === "rejected") return `${result.type}: ${result.reason}`;
    return result.hits.map(({ id }) => id);
  }
}
