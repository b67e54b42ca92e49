/**
 * A storage engine for src/node-library. Each shard copy has a store in memory, which outlives a
 * simulated process. A file in the copy's folder holds the number of the store, so renaming or
 * deleting the folder has the same effect as with a real engine.
 */
import { join } from "node:path";

import { assert } from "../../../src/base/assert.js";
import {
  DamagedStoreError,
  type Engine,
  type LogRecord,
  type Prepare,
  type ShardStore,
  type StoreBatch,
  type StoredDocument,
} from "../../../src/node-library/engine.js";
import { type NodeFiles, readJsonFile, writeJsonFile } from "../../../src/node-library/files.js";
import { compareIds } from "../../../src/node-library/replication/shard-log.js";

export interface MemoryStore {
  readonly documents: Map<string, StoredDocument>;
  log: LogRecord[];
  /** Text from the last batch, in which src/node-library records its replication progress. */
  progress: string;
  isDamaged: boolean;
}

export interface MemoryEngineDeps {
  readonly files: NodeFiles;
  /** All stores that the simulated machine has ever had. The index is the number of the store. */
  readonly stores: MemoryStore[];
  /** Disk delay or error: around a `read`, and before (`apply`) and after (`applied`) a write. */
  readonly wait?: (step: "read" | "apply" | "applied") => Promise<void>;
  /** Simulated size of the store in this folder, in addition to its documents. */
  readonly extraBytes?: (folder: string) => number;
}

export const storeFile = "store.json";

/** An update appends to the document, so a test can detect an update that was applied twice. */
const prepare: Prepare = ({ source, mergeInto = new Uint8Array() }) => ({
  kind: "body",
  body: Buffer.concat([mergeInto, source]),
});

export function createMemoryEngine(deps: MemoryEngineDeps): Engine {
  const { files, stores } = deps;
  return {
    kind: "memory-1",
    preparerOf: () => Promise.resolve(prepare),
    open: async (folder) => {
      const path = join(folder, storeFile);
      const storeNumber = Number(await readJsonFile(files, path)); // NaN if the file is missing.
      const existing = stores[storeNumber];
      if (existing !== undefined) return asShardStore(existing, folder, deps);
      const created = { documents: new Map(), log: [], progress: "", isDamaged: false };
      const createdNumber = stores.push(created) - 1;
      await writeJsonFile(files, path, createdNumber);
      return asShardStore(created, folder, deps);
    },
  };
}

/** Formats each document as a line, sorted by ID. Omits tombstones, which have no body. */
export function contentOf(documents: Iterable<StoredDocument>): string[] {
  const lines = [...documents].flatMap(({ id, term, sequence, version, body }) => {
    if (body === undefined) return [];
    return [`${id} ${term}/${sequence} v${version} ${Buffer.from(body).toString()}`];
  });
  return lines.sort();
}

function asShardStore(state: MemoryStore, folder: string, deps: MemoryEngineDeps): ShardStore {
  const { wait, extraBytes } = deps;
  let isApplying = false;
  const read = async <Result>(compute: () => Result): Promise<Result> => {
    await wait?.("read");
    if (state.isDamaged) throw new DamagedStoreError("a checksum is wrong");
    const value = compute();
    await wait?.("read");
    return value;
  };
  return {
    get sizes() {
      const sizes = { documentsCount: 0, diskBytes: 1 + (extraBytes?.(folder) ?? 0) };
      for (const { body } of state.documents.values()) {
        if (body === undefined) continue;
        sizes.documentsCount += 1;
        sizes.diskBytes += body.length;
      }
      return sizes;
    },
    progress: () => read(() => state.progress),
    apply: async (batch) => {
      assert(!isApplying, "batches do not overlap");
      isApplying = true;
      await wait?.("apply");
      if (state.isDamaged) throw new DamagedStoreError("a checksum is wrong");
      applyBatch(state, batch);
      await wait?.("applied");
      isApplying = false;
    },
    read: (ids, bytesTarget) =>
      read(() => {
        const found = ids.map((id) => state.documents.get(id));
        return takeBytes(found, bytesTarget, (document) => document?.body?.length ?? 0);
      }),
    scan: (afterId, bytesTarget) =>
      read(() => {
        const later = [...state.documents.values()].filter(({ id }) => compareIds(id, afterId) > 0);
        later.sort((a, b) => compareIds(a.id, b.id));
        const bytesOf = ({ id, body }: StoredDocument): number =>
          Buffer.byteLength(id) + (body?.length ?? 0);
        return takeBytes(later, bytesTarget, bytesOf);
      }),
    readLog: (after, bytesTarget) =>
      read(() => {
        const later = state.log.filter(({ position }) => position > after);
        return takeBytes(later, bytesTarget, ({ bytes }) => bytes.length);
      }),
    findRequests: (ids) => read(() => state.log.filter(({ requestId }) => ids.includes(requestId))),
    search: (query) =>
      read(() => {
        if (query.length === 0) throw new Error("the query is empty");
        return Buffer.from(JSON.stringify(contentOf(state.documents.values())));
      }),
    close: () => Promise.resolve(),
  };
}

function applyBatch(state: MemoryStore, batch: StoreBatch): void {
  const { dropLogAfter = Infinity, dropLogThrough = -1, dropMarkersThrough = -1 } = batch;
  state.log = state.log.filter(
    ({ position }) => position <= dropLogAfter && position > dropLogThrough,
  );
  for (const record of batch.log) {
    const last = state.log.at(-1);
    assert(last === undefined || record.position === last.position + 1, "the log has no gaps");
    assert(
      state.log.every(({ requestId }) => requestId !== record.requestId),
      "a request is logged once",
    );
    state.log.push(record);
  }
  for (const { id, body, sequence } of state.documents.values()) {
    if (body === undefined && sequence <= dropMarkersThrough) state.documents.delete(id);
  }
  for (const id of batch.removedIds) state.documents.delete(id);
  for (const document of batch.documents) state.documents.set(document.id, document);
  state.progress = batch.progress;
}

/** Returns the first items, up to and including the one that reaches `bytesTarget`. */
function takeBytes<Item>(
  items: Item[],
  bytesTarget: number,
  bytesOf: (item: Item) => number,
): Item[] {
  let bytes = 0;
  const last = items.findIndex((item) => (bytes += bytesOf(item)) >= bytesTarget);
  return last < 0 ? items : items.slice(0, last + 1);
}
