/** A shard copy of format 2 that gets its database before its first batch. */
import { assertDefined } from "../../../common/base/assert.js";
import type {
  EmptyStore,
  IndexIdentity,
  LogRecord,
  NewField,
  StoreBatch,
  StoredDocument,
  StoredPage,
  StoreImage,
  StoreSizes,
} from "../../library/engine.js";
import { monotonicMs } from "../database/deadline.js";
import { errorOf } from "../database/failures.js";
import { imageKind } from "../format-2/images.js";
import { decodeCommand } from "../points/commands.js";
import type { FrozenCopy, HeldPoints } from "../points/held-points.js";
import type { DatabaseDeps } from "./copy-database.js";
import type { ParsedRules } from "./parsed-rules.js";
import { pointsOf, runCommand, SqliteStore } from "./store.js";

/** The disk block of its record. For the masters, a size of 0 is unknown. */
const emptyCopyBytes = 4096;

export class DeferredStore implements EmptyStore {
  readonly #folder: string;
  readonly #deps: DatabaseDeps;
  /** All points are here, so that a scroll continues after the first batch. */
  readonly #points: HeldPoints;
  #store: SqliteStore | undefined;
  #creation: Promise<SqliteStore> | undefined;

  constructor(folder: string, deps: DatabaseDeps) {
    this.#folder = folder;
    this.#deps = deps;
    this.#points = pointsOf(deps, () => this.#freeze());
    // A first write would wait for this on the primary, and then on the replicas.
    deps.threads.writer.startInAdvance();
  }

  get hasPoints(): boolean {
    return !this.#points.isEmpty;
  }

  get format(): number {
    return this.#store?.format ?? 2;
  }

  get sizes(): StoreSizes {
    return this.#store?.sizes ?? { documentsCount: 0, diskBytes: emptyCopyBytes };
  }

  get imageKind(): string | undefined {
    if (this.#store !== undefined) return this.#store.imageKind;
    return this.#deps.maintenance.format > 2 ? imageKind : undefined;
  }

  async pinImage(kind: string): Promise<StoreImage | undefined> {
    return this.#store?.pinImage(kind);
  }

  async createFiles(): Promise<void> {
    this.#store = await (this.#creation ??= SqliteStore.open(this.#folder, 2, this.#deps));
  }

  apply(batch: StoreBatch): Promise<void> {
    return assertDefined(this.#store, "the files are created before a batch").apply(batch);
  }

  progress(): Promise<string> {
    return this.#store?.progress() ?? Promise.resolve("");
  }

  read(
    ids: readonly string[],
    bytesTarget: number,
  ): Promise<readonly (StoredDocument | undefined)[]> {
    return this.#store?.read(ids, bytesTarget) ?? Promise.resolve(ids.map(() => undefined));
  }

  scan(afterId: string, bytesTarget: number): Promise<readonly StoredDocument[]> {
    return this.#store?.scan(afterId, bytesTarget) ?? Promise.resolve([]);
  }

  scanStored(cursor: string, bytesTarget: number): Promise<StoredPage> {
    const page = this.#store?.scanStored(cursor, bytesTarget);
    return page ?? Promise.resolve({ documents: [], cursor: undefined });
  }

  readLog(afterPosition: number, bytesTarget: number): Promise<readonly LogRecord[]> {
    return this.#store?.readLog(afterPosition, bytesTarget) ?? Promise.resolve([]);
  }

  findRequests(requestIds: readonly string[]): Promise<readonly LogRecord[]> {
    return this.#store?.findRequests(requestIds) ?? Promise.resolve([]);
  }

  newFields(): Promise<readonly NewField[]> {
    return this.#store?.newFields() ?? Promise.resolve([]);
  }

  expunge(): Promise<void> {
    return this.#store?.expunge() ?? Promise.resolve();
  }

  async search(query: Uint8Array, index: IndexIdentity): Promise<Uint8Array> {
    const decoded = decodeCommand(query);
    const isForFiles = decoded === undefined || decoded.command.is === "ranges";
    if (isForFiles && this.#store !== undefined) return this.#store.search(query, index);
    if (decoded !== undefined) return runCommand(this.#points, decoded.command, decoded.payload);
    return this.#searchEmpty(query, await this.#deps.rulesOf(index));
  }

  async close(): Promise<void> {
    this.#points.close();
    const store = await this.#creation?.catch(() => undefined);
    await store?.close();
  }

  async #freeze(): Promise<FrozenCopy> {
    if (this.#store !== undefined) return this.#store.freeze();
    const rules = await this.#deps.rulesOf(this.#deps.index());
    return { search: (query) => this.#searchEmpty(query, rules), release: () => undefined };
  }

  /** Runs in a thread, because even the validation of a query can take long. */
  async #searchEmpty(query: Uint8Array, { text }: ParsedRules): Promise<Uint8Array> {
    const { threads, times } = this.#deps;
    const reply = await threads.searcher.callOnce({
      name: "searchEmpty",
      path: "an empty copy",
      rest: [query, text, monotonicMs() + times.searchMsMax],
    });
    if ("failure" in reply) throw errorOf(reply.failure);
    return reply.result as Uint8Array;
  }
}
