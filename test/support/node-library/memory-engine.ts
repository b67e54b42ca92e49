/**
 * A fake storage engine for src/node/library. Each shard copy has a store in memory that outlives
 * a simulated process. A file in the copy's folder holds the number of the store, so renaming or
 * deleting the folder has the same effect as with a real engine.
 */
import { join } from "node:path";
import { crc32 } from "node:zlib";

import { assert } from "../../../src/common/base/assert.js";
import {
  DamagedStoreError,
  type EmptyStore,
  type Engine,
  type Prepare,
  type PreparedSources,
  type ShardStore,
  type StoreBatch,
  type StoredDocument,
  type IndexIdentity,
  type NewField,
  type StoreContext,
  type StoredPage,
} from "../../../src/node/library/engine.js";
import { type NodeFiles, readJsonFile, writeJsonFile } from "../../../src/node/library/files.js";
import { compareIds } from "../../../src/node/library/replication/shard-log.js";
import { decodeCommand } from "../../../src/node/server/points/commands.js";
import { type MemoryPointsDeps, memoryPointsOf } from "./memory-points.js";
import {
  applyImagePart,
  type ImagedStore,
  isUnused,
  memoryImageKind,
  pinImage,
} from "./memory-images.js";
import { MemoryPhases } from "./memory-phases.js";

export interface MemoryStore extends ImagedStore {
  /** Text from the last batch, in which src/node/library records its replication progress. */
  progress: string;
  /** If true, all reads and writes throw a DamagedStoreError. */
  isDamaged: boolean;
  /** Default: 1. */
  format?: number;
  /** Determines the order of `scanStored`. */
  orderSalt?: number;
}

/** The additions of an engine with disk format 2. */
export interface Format2Deps {
  readonly fieldsOf: (index: IndexIdentity, body: Uint8Array) => readonly NewField[];
  /** Simulates the duration and the errors of a conversion. */
  readonly convert: () => Promise<void>;
  /** Called before the engine writes files of format 2. */
  readonly onFormat2: () => void;
  readonly onFormat3?: () => void;
  /** True if the stores send and receive images. */
  readonly hasImages?: () => boolean;
  /** Called before an empty store gets its files. */
  readonly onCreatingFiles?: () => void;
}

export interface MemoryEngineDeps {
  readonly format2?: Format2Deps | undefined;
  /** If given, the stores serve the commands for points in time. */
  readonly points?: MemoryPointsDeps;
  readonly files: NodeFiles;
  /** All stores that the simulated machine has ever had. The index is the number of the store. */
  readonly stores: MemoryStore[];
  /** Simulates disk delays and errors. Steps: around a read, before a write, and after a write. */
  readonly wait?: (step: "read" | "apply" | "applied") => Promise<void>;
  /** Called at the moment when a store has changed. */
  readonly onBatch?: ((store: MemoryStore, batch: StoreBatch, folder: string) => void) | undefined;
  /** Simulated size of the store in this folder, in addition to its documents. */
  readonly extraBytes?: (folder: string) => number;
}

/** Name of the file that holds the number of the store. */
export const storeFile = "store.json";

/** An update appends to the document, so a test can detect an update that was applied twice. */
const prepareByAppending: Prepare = ({ source, mergeInto = new Uint8Array() }) => ({
  kind: "body",
  body: Buffer.concat([mergeInto, source]),
});

export function createMemoryEngine(deps: MemoryEngineDeps): Engine {
  const engine = createPlainEngine(deps);
  const { format2 } = deps;
  if (format2 === undefined) return engine;
  const preparerOf: Engine["preparerOf"] = (index) =>
    Promise.resolve((proposal) => {
      const prepared = prepareByAppending(proposal);
      assert(prepared.kind === "body", "each document is valid");
      return { ...prepared, newFields: format2.fieldsOf(index, prepared.body) };
    });
  const openEmpty: Engine["openEmpty"] = (folder, _onDamage, context) =>
    openEmptyStore(deps, folder, context);
  const prepareAll = async (
    index: IndexIdentity,
    sources: readonly Uint8Array[],
  ): Promise<PreparedSources> => {
    const prepare = await preparerOf(index);
    await deps.wait?.("read");
    const results = sources.map((source) => prepare({ id: "", source, mergeInto: undefined }));
    return { rules: prepare.rules, results };
  };
  const { onFormat3 } = format2;
  return {
    ...engine,
    formatMax: 2,
    preparerOf,
    prepareAll: (index, sources) => (sources.length > 1 ? prepareAll(index, sources) : undefined),
    openEmpty,
    ...(onFormat3 && { useFormat3: onFormat3 }),
  };
}

export function newStore(format: number): MemoryStore {
  return { format, documents: new Map(), log: [], progress: "", isDamaged: false };
}

function openEmptyStore(deps: MemoryEngineDeps, folder: string, context: StoreContext): EmptyStore {
  const { files, stores, format2 } = deps;
  format2?.onFormat2();
  const store = newStore(context.format);
  const onBatch: MemoryEngineDeps["onBatch"] = (...parameters) => {
    assert(stores.includes(store), "the files are created before a batch");
    deps.onBatch?.(...parameters);
  };
  const createFiles = async (): Promise<void> => {
    format2?.onCreatingFiles?.();
    const path = join(folder, storeFile);
    Object.assign(store, stores[Number(await readJsonFile(files, path))]);
    await writeJsonFile(files, path, stores.push(store) - 1);
  };
  return Object.assign(asShardStore(store, folder, { ...deps, onBatch }, context), { createFiles });
}

function createPlainEngine(deps: MemoryEngineDeps): Engine {
  const { files, stores } = deps;
  return {
    kind: "memory-1",
    preparerOf: () => Promise.resolve(prepareByAppending),
    open: async (folder, _onDamage, context) => {
      const path = join(folder, storeFile);
      const storeNumber = Number(await readJsonFile(files, path)); // NaN if the file is missing.
      const existing = stores[storeNumber];
      if (existing !== undefined) return asShardStore(existing, folder, deps, context);
      const { format = 1 } = context ?? {};
      if (format > 1) deps.format2?.onFormat2();
      const created = newStore(format);
      const createdNumber = stores.push(created) - 1;
      await writeJsonFile(files, path, createdNumber);
      return asShardStore(created, folder, deps, context);
    },
  };
}

export function copyOfStore(store: MemoryStore): MemoryStore {
  return { ...store, documents: new Map(store.documents), log: [...store.log] };
}

/** Formats each document as a line, sorted by ID. Omits deletion markers, which have no body. */
export function documentLinesOf(documents: Iterable<StoredDocument>): string[] {
  const lines = [...documents].flatMap(({ id, term, sequence, version, body }) => {
    if (body === undefined) return [];
    return [`${id} ${term}/${sequence} v${version} ${Buffer.from(body).toString()}`];
  });
  return lines.sort();
}

function asShardStore(
  store: MemoryStore,
  folder: string,
  deps: MemoryEngineDeps,
  context?: StoreContext,
): ShardStore {
  const { wait, extraBytes, format2 } = deps;
  let conversion: ShardStore["conversion"];
  let isClosed = false;
  let isApplying = false;
  const readFromDisk = async <Result>(compute: () => Result): Promise<Result> => {
    await wait?.("read");
    if (store.isDamaged) throw new DamagedStoreError("a checksum is wrong");
    const value = compute();
    await wait?.("read");
    return value;
  };
  const hasImages = (): boolean => store.format === 2 && format2?.hasImages?.() === true;
  const readAll = (): Promise<StoredDocument[]> =>
    readFromDisk(() => [...store.documents.values()]);
  const points = deps.points && memoryPointsOf(deps.points, readAll);
  const phases = new MemoryPhases(() => store.documents.values(), deps.points?.newId());
  return {
    get sizes() {
      // The constant 1 is the size of an empty store.
      const sizes = { documentsCount: 0, diskBytes: 1 + (extraBytes?.(folder) ?? 0) };
      for (const { body } of store.documents.values()) {
        if (body === undefined) continue;
        sizes.documentsCount += 1;
        sizes.diskBytes += body.length;
      }
      return sizes;
    },
    progress: () => readFromDisk(() => store.progress),
    apply: (batch) =>
      phases.bounds.during(async () => {
        assert(!isApplying, "batches do not overlap");
        isApplying = true;
        await wait?.("apply");
        if (store.isDamaged) throw new DamagedStoreError("a checksum is wrong");
        applyBatch(store, batch);
        deps.onBatch?.(store, batch, folder);
        await wait?.("applied");
        isApplying = false;
      }),
    read: (ids, bytesTarget) =>
      readFromDisk(() => {
        const found = ids.map((id) => store.documents.get(id));
        return takeUntilBytes(found, bytesTarget, (document) => document?.body?.length ?? 0);
      }),
    scan: (afterId, bytesTarget) =>
      readFromDisk(() => {
        const later = [...store.documents.values()].filter(({ id }) => compareIds(id, afterId) > 0);
        later.sort((a, b) => compareIds(a.id, b.id));
        const bytesOf = ({ id, body }: StoredDocument): number =>
          Buffer.byteLength(id) + (body?.length ?? 0);
        return takeUntilBytes(later, bytesTarget, bytesOf);
      }),
    readLog: (afterPosition, bytesTarget) =>
      readFromDisk(() => {
        const later = store.log.filter(({ position }) => position > afterPosition);
        return takeUntilBytes(later, bytesTarget, ({ bytes }) => bytes.length);
      }),
    findRequests: (ids) =>
      readFromDisk(() => store.log.filter(({ requestId }) => ids.includes(requestId))),
    search: (query) => {
      const sent = decodeCommand(query);
      if (sent?.command.is === "ranges") return phases.checkRanges(sent.command, readAll);
      if (points && sent && sent.command.is !== "cancel")
        return points.run(sent.command, sent.payload);
      return readFromDisk(() => searchStore(store, phases, query));
    },
    get hasPoints() {
      return points?.isEmpty === false;
    },
    get imageKind() {
      return hasImages() && isUnused(store) ? memoryImageKind : undefined;
    },
    pinImage: async () =>
      hasImages() ? readFromDisk(() => pinImage(store, readFromDisk)) : undefined,
    get format() {
      return store.format ?? 1;
    },
    get conversion() {
      return conversion;
    },
    ...(format2 &&
      context && {
        convert: async () => {
          format2.onFormat2();
          conversion = { documentsCount: 0 };
          await readFromDisk(() => undefined)
            .then(format2.convert)
            .finally(() => (conversion = undefined));
          if (isClosed) throw new Error("the copy was closed");
          store.format = 2;
        },
        scanStored: (cursor, bytesTarget) =>
          readFromDisk(() => storedPageOf(store, cursor, bytesTarget)),
        newFields: () =>
          readFromDisk(() =>
            [...store.documents.values()].flatMap(({ body }) =>
              body === undefined ? [] : format2.fieldsOf(context.index(), body),
            ),
          ),
      }),
    close: () => {
      isClosed = true;
      points?.close();
      return Promise.resolve();
    },
  };
}

/** A query that is not a JSON object finds all documents. */
function searchStore(
  { documents }: MemoryStore,
  phases: MemoryPhases,
  query: Uint8Array,
): Uint8Array {
  if (query.length === 0) throw new Error("the query is empty");
  if (query[0] === "{".charCodeAt(0)) return phases.search(query);
  return Buffer.from(JSON.stringify(documentLinesOf(documents.values())));
}

/** Each store has its own order, as with a real engine. */
function storedPageOf(store: MemoryStore, cursor: string, bytesTarget: number): StoredPage {
  const salt = (store.orderSalt ??= crc32(store.progress));
  const placeOf = ({ id }: StoredDocument): string => `${crc32(id, salt)} ${id}`;
  const later = [...store.documents.values()].filter((document) => placeOf(document) > cursor);
  later.sort((a, b) => (placeOf(a) < placeOf(b) ? -1 : 1));
  const documents = takeUntilBytes(
    later,
    bytesTarget,
    ({ id, body }) => id.length + (body?.length ?? 0),
  );
  const last = documents.length < later.length ? documents.at(-1) : undefined;
  return { documents, cursor: last && placeOf(last) };
}

function applyBatch(store: MemoryStore, batch: StoreBatch): void {
  applyImagePart(store, batch.imagePart);
  // The defaults drop nothing.
  const { dropLogAfter = Infinity, dropLogThrough = -1, dropMarkersThrough = -1 } = batch;
  store.log = store.log.filter(
    ({ position }) => position <= dropLogAfter && position > dropLogThrough,
  );
  for (const record of batch.log) {
    const last = store.log.at(-1);
    assert(last === undefined || record.position === last.position + 1, "the log has no gaps");
    assert(
      store.log.every(({ requestId }) => requestId !== record.requestId),
      "a request is logged once",
    );
    store.log.push(record);
  }
  for (const { id, body, sequence } of store.documents.values()) {
    const isDeletionMarker = body === undefined;
    if (isDeletionMarker && sequence <= dropMarkersThrough) store.documents.delete(id);
  }
  for (const id of batch.removedIds) store.documents.delete(id);
  for (const document of batch.documents) store.documents.set(document.id, document);
  store.progress = batch.progress;
}

/** Returns the first items, up to and including the one that reaches `bytesTarget`. */
function takeUntilBytes<Item>(
  items: Item[],
  bytesTarget: number,
  bytesOf: (item: Item) => number,
): Item[] {
  let bytes = 0;
  const last = items.findIndex((item) => (bytes += bytesOf(item)) >= bytesTarget);
  return last < 0 ? items : items.slice(0, last + 1);
}
