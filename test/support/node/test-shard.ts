/** A copy in the SQLite engine that takes JSON, as a primary would give it to the engine. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import type { JsonObject } from "../../../src/base/canonical-json.js";
import type { StoredDocument } from "../../../src/node-library/engine.js";
import { Mapping } from "../../../src/quidditch-node/documents/mapping.js";
import { preparerFor } from "../../../src/quidditch-node/documents/prepare.js";
import { decodeResult, encodeRequest } from "../../../src/quidditch-node/queries/messages.js";
import type { ShardRequest, ShardResult } from "../../../src/quidditch-node/queries/messages.js";
import { createSqliteEngine } from "../../../src/quidditch-node/sqlite/engine.js";
import type {
  SqliteEngine,
  SqliteEngineOptions,
} from "../../../src/quidditch-node/sqlite/engine.js";
import type { SqliteStore } from "../../../src/quidditch-node/sqlite/store.js";

export function testEngine(options: Partial<SqliteEngineOptions> = {}): SqliteEngine {
  return createSqliteEngine({ mappingOf: () => Promise.resolve({}), ...options });
}

/** Returns a folder that is deleted after the test. */
export function testFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "sqlite-"));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  return folder;
}

export class TestShard {
  readonly store: SqliteStore;
  mapping: JsonObject = {};
  #sequence = 0;

  /** The store is closed after the test. */
  static async open(engine: SqliteEngine, folder: string = testFolder()): Promise<TestShard> {
    const store = await engine.open(folder);
    onTestFinished(() => store.close());
    return new TestShard(store);
  }

  private constructor(store: SqliteStore) {
    this.store = store;
  }

  /** Writes sources by ID in one batch. Undefined deletes a document. */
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

  /** Also drops old markers. */
  async putBodies(bodies: readonly Pick<StoredDocument, "id" | "body">[]): Promise<void> {
    const dropMarkersThrough = this.#sequence - 100;
    const documents = bodies.map((one) => ({
      ...one,
      sequence: this.#sequence++,
      term: 1,
      version: 1,
    }));
    const progress = String(this.#sequence);
    await this.store.apply({ dropMarkersThrough, log: [], removedIds: [], documents, progress });
  }

  async search(request: Partial<ShardRequest>): Promise<ShardResult> {
    const defaults = { mapping: this.mapping, size: 100, includesSources: false };
    return decodeResult(await this.store.search(encodeRequest({ ...defaults, ...request })));
  }

  /** Returns the IDs of the hits in their order, or the error. */
  async find(query: unknown, sort?: unknown): Promise<string[] | string> {
    const result = await this.search({ query, sort });
    if (result.kind === "rejected") return `${result.type}: ${result.reason}`;
    return result.hits.map(({ id }) => id);
  }
}
