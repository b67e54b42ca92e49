/** The contract of src/node/library/engine.ts. Every storage engine must pass these tests. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { assertDefined } from "../../../src/common/base/assert.js";
import { createRandom, type Random } from "../../../src/common/base/random.js";
import type {
  Engine,
  LogRecord,
  ShardStore,
  StoreBatch,
  StoredDocument,
} from "../../../src/node/library/engine.js";

/** UTF-16 puts the emoji before U+E000 and U+FF5E, and UTF-8 puts it after them. */
const ids = ["\0", "1", "10", "A", "a", "a\0b", "a b", "é", "\ue000", "\ufeffa", "\uff5e", "😀"];
const everything = 2 ** 30;

function batchOf(parts: Partial<StoreBatch>): StoreBatch {
  return { log: [], removedIds: [], documents: [], progress: "", ...parts };
}

function recordOf(position: number, requestId = `request-${position}`): LogRecord {
  return { position, requestId, bytes: Uint8Array.of(0, 255, position % 256, 0) };
}

function markerOf(id: string, sequence: number): StoredDocument {
  return { id, sequence, term: 1, version: 2, body: undefined };
}

/** Makes values comparable, because an engine can return a Buffer for a Uint8Array. */
function plain(values: readonly (StoredDocument | LogRecord | undefined)[]): unknown[] {
  const hex = (bytes?: Uint8Array): string | undefined =>
    bytes && Buffer.from(bytes).toString("hex");
  return values.map((value) => {
    if (value === undefined) return undefined;
    if ("id" in value)
      return [value.id, value.sequence, value.term, value.version, hex(value.body)];
    return [value.position, value.requestId, hex(value.bytes)];
  });
}

/** The expected contents of a store. */
class Model {
  readonly documents = new Map<string, StoredDocument>();
  log: LogRecord[] = [];

  apply(batch: StoreBatch): void {
    const { dropLogAfter = Infinity, dropLogThrough = -1, dropMarkersThrough = -1 } = batch;
    this.log = this.log
      .filter(({ position }) => position <= dropLogAfter && position > dropLogThrough)
      .concat(batch.log);
    for (const { id, body, sequence } of this.documents.values()) {
      if (body === undefined && sequence <= dropMarkersThrough) this.documents.delete(id);
    }
    for (const id of batch.removedIds) this.documents.delete(id);
    for (const document of batch.documents) this.documents.set(document.id, document);
  }

  after(afterId: string): StoredDocument[] {
    const compare = (a: string, b: string): number => Buffer.from(a).compare(Buffer.from(b));
    return [...this.documents.values()]
      .filter(({ id }) => compare(id, afterId) > 0)
      .sort((a, b) => compare(a.id, b.id));
  }
}

type DocumentOf = (id: string, sequence: number, source?: object) => StoredDocument;

function randomBatch(random: Random, model: Model, documentOf: DocumentOf): StoreBatch {
  const some = <T>(countMax: number, create: (position: number) => T): T[] =>
    Array.from({ length: random.below(countMax + 1) }, (_, position) => create(position));
  const anyId = (): string => assertDefined(ids[random.below(ids.length)], "an ID");
  const last = model.log.at(-1)?.position ?? 10;
  const dropLogAfter = random.below(5) === 0 ? Math.max(0, last - random.below(3)) : undefined;
  const next = (dropLogAfter ?? last) + 1;
  return {
    ...(dropLogAfter !== undefined && { dropLogAfter }),
    ...(random.below(5) === 0 && { dropLogThrough: Math.max(0, last - random.below(8)) }),
    ...(random.below(4) === 0 && { dropMarkersThrough: random.below(50) }),
    log: some(3, (offset) => recordOf(next + offset, `${random.uint32()}-${next + offset}`)),
    removedIds: some(1, anyId),
    documents: some(5, () =>
      random.below(3) === 0
        ? markerOf(anyId(), random.below(50))
        : documentOf(anyId(), random.below(50), { text: `word${random.below(9)}` }),
    ),
    progress: `progress ${random.uint32()}`,
  };
}

export function engineSuite(name: string, createEngine: () => Engine | Promise<Engine>): void {
  /** Opens a new store, which is closed and deleted after the test. */
  async function setUp(): Promise<{
    store: ShardStore;
    reopen: () => Promise<ShardStore>;
    documentOf: DocumentOf;
  }> {
    const engine = await createEngine();
    const folder = mkdtempSync(join(tmpdir(), "engine-"));
    let store = await engine.open(folder);
    onTestFinished(async () => {
      await store.close();
      rmSync(folder, { recursive: true });
    });
    const prepare = await engine.preparerOf?.({ name: "books", uuid: "books-uuid" });
    const documentOf: DocumentOf = (id, sequence, fields = { sequence }) => {
      const source = Buffer.from(JSON.stringify(fields));
      const prepared = prepare?.({ id, source, mergeInto: undefined });
      if (prepared !== undefined && prepared.kind !== "body") throw new Error(prepared.kind);
      return { id, sequence, term: 3, version: sequence + 1, body: prepared?.body ?? source };
    };
    const reopen = async (): Promise<ShardStore> => {
      await store.close();
      store = await engine.open(folder);
      return store;
    };
    return { store, reopen, documentOf };
  }

  describe(`storage engine contract: ${name}`, () => {
    it("creates an empty store", async () => {
      const { store } = await setUp();
      expect(store.sizes.documentsCount).toBe(0);
      expect(await store.progress()).toBe("");
      expect(await store.read(["a"], everything)).toEqual([undefined]);
      expect(await store.read([], everything)).toEqual([]);
      expect(await store.scan("", everything)).toEqual([]);
      expect(await store.readLog(-1, everything)).toEqual([]);
      expect(await store.findRequests(["a"])).toEqual([]);
    });

    it("keeps documents, deletion markers, the operation log and metadata when a store is reopened", async () => {
      const { store, reopen, documentOf } = await setUp();
      const documents = [{ ...documentOf("a", 2 ** 52), term: 2 ** 40 }, markerOf("b", 0)];
      const log = [recordOf(0), { ...recordOf(1), bytes: new Uint8Array() }];
      await store.apply(batchOf({ documents, log, progress: "é\0😀" }));
      const reopened = await reopen();
      expect(reopened.sizes.documentsCount).toBe(1);
      expect(await reopened.progress()).toBe("é\0😀");
      expect(plain(await reopened.read(["a", "b", "c", "a"], everything))).toEqual(
        plain([...documents, undefined, documents[0]]),
      );
      expect(plain(await reopened.readLog(-1, everything))).toEqual(plain(log));
    });

    it("keeps a batch's last write to a document, regardless of sequence numbers", async () => {
      const { store, documentOf } = await setUp();
      await store.apply(batchOf({ documents: [documentOf("a", 9)] }));
      const documents = [documentOf("a", 7), markerOf("a", 8), documentOf("a", 3)];
      await store.apply(batchOf({ documents }));
      expect(plain(await store.scan("", everything))).toEqual(plain([documents[2]]));
      expect(store.sizes.documentsCount).toBe(1);
    });

    it("applies deletes before writes within one batch", async () => {
      const { store, documentOf } = await setUp();
      const old = [documentOf("a", 0), markerOf("b", 1), markerOf("c", 2), documentOf("d", 0)];
      await store.apply(batchOf({ documents: old, log: [0, 1, 2].map((at) => recordOf(at)) }));
      const documents = [documentOf("a", 5), markerOf("e", 0)];
      const log = [recordOf(2, "new")];
      const drops = { dropLogAfter: 1, dropLogThrough: 0, dropMarkersThrough: 1 };
      await store.apply(batchOf({ ...drops, removedIds: ["a", "x"], documents, log }));
      expect(plain(await store.scan("", everything))).toEqual(
        plain([documents[0], old[2], old[3], documents[1]]),
      );
      expect(plain(await store.readLog(-1, everything))).toEqual(plain([recordOf(1), ...log]));
      expect(await store.findRequests(["request-0", "request-2"])).toEqual([]);
    });

    it("scans IDs in the order of their UTF-8 bytes", async () => {
      const { store, documentOf } = await setUp();
      await store.apply(batchOf({ documents: ids.toReversed().map((id) => documentOf(id, 0)) }));
      for (const [position, afterId] of ["", ...ids].entries()) {
        const found = await store.scan(afterId, everything);
        expect(found.map(({ id }) => id)).toEqual(ids.slice(position));
      }
    });

    it("returns each unchanged document and marker from scanStored, if it has that method", async () => {
      const { store, documentOf } = await setUp();
      if (store.scanStored === undefined) return;
      const random = createRandom(1);
      const model = new Model();
      const apply = (batch: StoreBatch): Promise<void> => {
        model.apply(batch);
        return store.apply(batch);
      };
      const steady = ids.map((id, at) => (at % 3 ? documentOf : markerOf)(`${id}!`, 100 + at));
      for (const document of steady) {
        await apply(batchOf({ documents: [document] }));
        await apply(randomBatch(random, model, documentOf));
      }
      const pages: (readonly StoredDocument[])[] = [];
      for (let cursor: string | undefined = ""; cursor !== undefined;) {
        const page = await store.scanStored(cursor, 30);
        const current = page.documents.map(({ id }) => model.documents.get(id));
        expect(plain(page.documents)).toEqual(plain(current));
        if (pages.push(page.documents) === 2) await store.convert?.();
        await apply(randomBatch(random, model, documentOf));
        cursor = page.cursor;
      }
      expect(pages.length).toBeGreaterThan(2);
      expect(plain(pages.flat())).toEqual(expect.arrayContaining(plain(steady)));
    });

    it("stops read, scan and readLog once the result reaches the byte limit", async () => {
      const { store, documentOf } = await setUp();
      const positions = [0, 1, 2, 3, 4];
      const documents = positions.map((at) => documentOf(`${at}`, at, { text: "x".repeat(1000) }));
      const log = positions.map((at) => ({ ...recordOf(at), bytes: new Uint8Array(1000) }));
      await store.apply(batchOf({ documents, log }));
      expect(await store.read(["none", "0", "1"], 1)).toHaveLength(2);
      expect(await store.read(["0", "1", "2", "3"], 2500)).toHaveLength(3);
      expect(await store.scan("", 1)).toHaveLength(1);
      expect(await store.scan("", 2500)).toHaveLength(3);
      expect(await store.readLog(0, 1)).toHaveLength(1);
      expect(await store.readLog(0, 2500)).toHaveLength(3);
    });

    it("shows a batch to concurrent reads completely or not at all", async () => {
      const { store, documentOf } = await setUp();
      for (let sequence = 0; sequence < 10; sequence++) {
        const documents = ids.map((id) => documentOf(id, sequence));
        const before = store.read(ids, everything);
        const applied = store.apply(batchOf({ documents }));
        const reads = [before, store.read(ids, everything), store.read(ids, everything)];
        await applied;
        for (const found of await Promise.all(reads)) {
          expect(new Set(found.map((document) => document?.sequence)).size).toBe(1);
        }
        expect(plain(await store.read(ids, everything))).toEqual(plain(documents));
      }
    });

    it("lets running calls finish when it is closed", async () => {
      const { store, reopen, documentOf } = await setUp();
      const running = [
        store.apply(batchOf({ documents: [documentOf("a", 0)] })),
        store.read(ids, everything),
      ];
      const [reopened] = await Promise.all([reopen(), ...running]);
      expect(reopened.sizes.documentsCount).toBe(1);
    });

    it.each([1, 2, 3])("matches a reference model after random writes (seed %i)", async (seed) => {
      const { store: first, reopen, documentOf } = await setUp();
      const random = createRandom(seed);
      const model = new Model();
      const requestIds: string[] = [];
      let store = first;
      for (let step = 0; step < 60; step++) {
        const batch = randomBatch(random, model, documentOf);
        requestIds.push(...batch.log.map(({ requestId }) => requestId));
        model.apply(batch);
        await store.apply(batch);
        if (random.below(15) === 0) store = await reopen();
        const live = model.after("").filter(({ body }) => body !== undefined);
        expect(store.sizes.documentsCount).toBe(live.length);
        expect(await store.progress()).toBe(batch.progress);
        expect(plain(await store.read(ids, everything))).toEqual(
          plain(ids.map((id) => model.documents.get(id))),
        );
        const afterId = ids[random.below(2 * ids.length)] ?? "";
        expect(plain(await store.scan(afterId, everything))).toEqual(plain(model.after(afterId)));
        expect(plain(await store.readLog(-1, everything))).toEqual(plain(model.log));
        const found = (await store.findRequests(requestIds)).toSorted(
          (a, b) => a.position - b.position,
        );
        expect(plain(found)).toEqual(plain(model.log));
      }
    });
  });
}
