/**
 * The log and the documents of one copy. Each change writes both, and the history that describes
 * them, in one batch of the engine.
 *
 * Outside a recovery, the documents are exactly the result of all entries up to the end of the log.
 */
import { status } from "@grpc/grpc-js";

import { assert, assertDefined } from "../../../common/base/assert.js";
import { Mutex } from "../async.js";
import { CallError, textOf } from "../call-error.js";
import { HangingDiskError } from "../disk/disk-watch.js";
import {
  DamagedStoreError,
  type IndexIdentity,
  type ShardStore,
  type StoredDocument,
} from "../engine.js";
import {
  contains,
  emptyHistory,
  extended,
  type History,
  type LogPoint,
  type Mark,
  trimmed,
  truncated,
} from "./history.js";
import {
  bytesOf,
  decodeEntry,
  type EncodedEntry,
  endOf,
  historyOf,
  type ImagePart,
  recordOf,
  type Repair,
  storedDocument,
  wireDocument,
} from "./messages.js";

export interface Progress extends History {
  /** During a snapshot: the documents after this ID are still those of an earlier copy. */
  readonly snapshotAfterId?: string | undefined;
  /**
   * Set during a snapshot in the primary's order of storage. The copy then has only documents from
   * this recovery. `snapshotAfterId` is empty, so a snapshot by ID can take over at any time.
   */
  readonly storedCursor?: string | undefined;
  /** During a recovery: some documents already have their state at this later point. */
  readonly ahead?: Mark | undefined;
  /** Set while the copy receives an image. It has no documents and no log until the last part. */
  readonly image?: ImageCursor | undefined;
  /** Set during a restore from a repository. */
  readonly restore?: RestoreCursor | undefined;
}

export interface ImageCursor {
  readonly cursor: string;
  /** Size of the stored parts, and of all parts. */
  readonly bytes: number;
  readonly totalBytes: number;
}

export interface RestoreCursor {
  /** The copy has this many parts of the base of a chain, and its log up to the mark. */
  readonly partsCount: number;
  readonly mark: Mark;
  /** Stored size of the objects that were read, and of the shard in the snapshot. */
  readonly bytes: number;
  readonly totalBytes: number;
}

/** The parts of a change apply in the order of these fields. */
export interface LogChange {
  /** Drops the whole log, and continues at the end of this history. */
  readonly restart?: History;
  /** Drops the entries after this point. */
  readonly truncate?: LogPoint;
  readonly entries?: readonly EncodedEntry[];
  /** Trims the log to this point, if it is within the log. */
  readonly floor?: LogPoint;
  /** Replaces these documents, after those of the entries. */
  readonly repair?: Repair;
  readonly recovery?: Omit<Progress, keyof History | "image">;
}

/** The entries of a copy that its primary lacks. */
export interface Divergence {
  /** The point before these entries. */
  readonly start: LogPoint;
  readonly ids: readonly string[];
}

export interface LogHooks {
  /** Awaited before each batch. */
  readonly beforeChange: () => Promise<void>;
  /** Called if the store throws. */
  readonly onError: (error: unknown) => void;
}

export class ShardLog {
  readonly #store: ShardStore;
  readonly #hooks: LogHooks;
  readonly #changes = new Mutex();
  #progress: Progress;
  #visiblePosition: number;
  #isChanging = false;
  #isClosed = false;

  constructor(store: ShardStore, progress: Progress, hooks: LogHooks) {
    this.#store = store;
    this.#hooks = hooks;
    this.#progress = progress;
    this.#visiblePosition = progress.end.position;
  }

  /** Returns undefined for a store that was never initialized. */
  static async progressOf(store: ShardStore): Promise<Progress | undefined> {
    const text = await store.progress();
    return text === "" ? undefined : (JSON.parse(text) as Progress);
  }

  /** Distinguishes an empty copy from one whose files are lost. */
  static async initialize(store: ShardStore): Promise<Progress> {
    const progress = JSON.stringify(emptyHistory);
    await store.apply({ log: [], removedIds: [], documents: [], progress });
    return emptyHistory;
  }

  /** Durable. Each change creates a new object. */
  get progress(): Progress {
    return this.#progress;
  }

  /** The last entry whose documents a read can have seen. It can be in a running change. */
  get visiblePosition(): number {
    return this.#visiblePosition;
  }

  get sizes(): ShardStore["sizes"] {
    return this.#store.sizes;
  }

  get format(): number {
    return this.#store.format ?? 1;
  }

  get imageKind(): string | undefined {
    return this.#store.imageKind;
  }

  get hasPoints(): boolean {
    return this.#store.hasPoints ?? false;
  }

  get conversion(): ShardStore["conversion"] {
    return this.#store.conversion;
  }

  /** Runs a step during which only that step changes the copy. */
  exclusively<Result>(step: () => Promise<Result>): Promise<Result> {
    return this.#changes.run(async () => {
      this.#isChanging = true;
      try {
        return await step();
      } finally {
        this.#isChanging = false;
      }
    });
  }

  /** Must be called within {@link exclusively}. */
  async change(change: LogChange): Promise<void> {
    assert(this.#isChanging, "a change has exclusive access");
    const { restart, truncate, entries = [], repair } = change;
    const before = this.#progress;
    const progress = progressAfter(before, change);
    const repaired = new Set(repair?.ids);
    const isSkipped = (id: string): boolean => repaired.has(id) || isAfterSnapshot(id, progress);
    const all = entries.flatMap(({ entry }) => entry.documents);
    const skipsNone = repaired.size === 0 && progress.snapshotAfterId === undefined;
    const written = skipsNone ? all : all.filter(({ id }) => !isSkipped(id));
    const { floor } = progress;
    const isTrimmed = restart === undefined && floor.position > before.floor.position;
    const present = new Set(repair?.documents.map(({ id }) => id));
    await this.#hooks.beforeChange();
    this.#visiblePosition = progress.end.position;
    await this.use((store) =>
      store.apply({
        ...(restart !== undefined && { dropLogAfter: 0 }),
        ...(truncate !== undefined && { dropLogAfter: truncate.position }),
        ...(isTrimmed && { dropLogThrough: floor.position }),
        ...(isTrimmed && { dropMarkersThrough: floor.sequence - 1 }),
        log: entries.map(recordOf).filter(({ position }) => position > floor.position),
        removedIds: [...repaired].filter((id) => !present.has(id)),
        documents: [...written, ...(repair?.documents ?? [])].map(storedDocument),
        progress: JSON.stringify(progress),
      }),
    );
    this.#progress = progress;
  }

  /** Must be called within {@link exclusively}. Any other change discards an incomplete image. */
  async addImagePart(part: ImagePart): Promise<void> {
    assert(this.#isChanging, "a change has exclusive access");
    const { bytes, is_first: isFirst, next_cursor: cursor, total_bytes: totalBytes } = part;
    const before = isFirst ? 0 : assertDefined(this.#progress.image, "parts are in order").bytes;
    const imagePart = { bytes, isFirst, isLast: cursor === "" };
    const image = { cursor, bytes: before + bytes.length, totalBytes };
    // If no primary continues the image, a snapshot of the documents takes over.
    const progress: Progress = imagePart.isLast
      ? historyOf(part.history)
      : { ...emptyHistory, snapshotAfterId: "", image };
    await this.#hooks.beforeChange();
    this.#visiblePosition = progress.end.position;
    const batch = { log: [], removedIds: [], documents: [], imagePart };
    await this.use((store) => store.apply({ ...batch, progress: JSON.stringify(progress) }));
    this.#progress = progress;
  }

  /** Calls the store. An error fails the copy. */
  async use<Result>(call: (store: ShardStore) => Promise<Result>): Promise<Result> {
    this.#requireOpen();
    try {
      return await call(this.#store);
    } catch (error) {
      this.#hooks.onError(error);
      throw new CallError(status.INTERNAL, textOf(error));
    }
  }

  /** Like {@link use}, for work that can be repeated later. Only damage fails the copy. */
  async attempt<Result>(
    call: (store: ShardStore) => Promise<Result> | undefined,
  ): Promise<Result | undefined> {
    this.#requireOpen();
    try {
      return await call(this.#store);
    } catch (error) {
      if (error instanceof DamagedStoreError) this.#hooks.onError(error);
      throw error;
    }
  }

  /** Like {@link use}, but other errors than damage and a hang can come from the query. */
  async search(query: Uint8Array, index: IndexIdentity): Promise<Uint8Array> {
    this.#requireOpen();
    try {
      return await this.#store.search(query, index);
    } catch (error) {
      // A copy that has just moved is no reason to reject the query: its new node can run it.
      this.#requireOpen();
      const isFault = error instanceof DamagedStoreError || error instanceof HangingDiskError;
      if (isFault) this.#hooks.onError(error);
      throw new CallError(isFault ? status.INTERNAL : status.INVALID_ARGUMENT, textOf(error));
    }
  }

  /** Returns at least one entry. The position must be within the log, and before its end. */
  entriesAfter(position: number, bytesTarget: number): Promise<readonly Uint8Array[]> {
    return this.use(async (store) => {
      const records = await store.readLog(position, bytesTarget);
      if (records.length === 0 || records.some((one, at) => one.position !== position + 1 + at)) {
        throw new DamagedStoreError(`the log has a gap after position ${position}`);
      }
      return records.map(({ bytes }) => bytes);
    });
  }

  /** Returns all entries after a position, or undefined if they are too large. */
  async tail(position: number, bytesMax: number): Promise<readonly Uint8Array[] | undefined> {
    const count = this.#progress.end.position - position;
    const entries = count === 0 ? [] : await this.entriesAfter(position, bytesMax);
    return entries.length < count ? undefined : entries;
  }

  /** Returns undefined if the entries after the position are too large. */
  async divergenceAfter(position: number, bytesMax: number): Promise<Divergence | undefined> {
    const entries = (await this.tail(position, bytesMax))?.map((one) => decodeEntry(one).entry);
    if (entries === undefined) return undefined;
    const ids = new Set(entries.flatMap(({ documents }) => documents.map(({ id }) => id)));
    return {
      start: assertDefined(entries[0], "a diverged copy has an entry").start,
      ids: [...ids],
    };
  }

  /** Returns undefined if the documents are too large. */
  async repairOf(ids: readonly string[], bytesMax: number): Promise<Repair | undefined> {
    const results = ids.length === 0 ? [] : await this.use((store) => store.read(ids, bytesMax));
    const documents = results.filter((one): one is StoredDocument => one !== undefined);
    if (results.length < ids.length || bytesOf(documents) > bytesMax) return undefined;
    return { ids: [...ids], documents: documents.map(wireDocument) };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#changes.idle();
    await this.#store.close();
  }

  #requireOpen(): void {
    if (this.#isClosed) throw new CallError(status.INTERNAL, "the copy was closed");
  }
}

/** False while a recovery has left the documents in another state than the log describes. */
export function isConsistent({ snapshotAfterId, ahead }: Progress): boolean {
  return snapshotAfterId === undefined && ahead === undefined;
}

/** The order of {@link ShardStore.scan}. */
export function compareIds(one: string, other: string): number {
  return Buffer.compare(Buffer.from(one), Buffer.from(other));
}

/** A snapshot copies such a document later, so an entry need not write it. */
function isAfterSnapshot(id: string, { snapshotAfterId, storedCursor }: Progress): boolean {
  if (storedCursor !== undefined) return false;
  return snapshotAfterId !== undefined && compareIds(id, snapshotAfterId) > 0;
}

function progressAfter(before: Progress, change: LogChange): Progress {
  const { restart, truncate, entries = [], floor } = change;
  let history: History = restart ?? before;
  if (truncate !== undefined) history = truncated(history, truncate);
  for (const { entry } of entries) {
    history = extended(history, { id: entry.run_id, term: entry.term }, endOf(entry));
  }
  const { snapshotAfterId, storedCursor, ahead, restore } = change.recovery ?? before;
  const isReached = ahead === undefined || contains(history, ahead);
  const position = floor?.position ?? 0;
  if (
    floor !== undefined &&
    position > history.floor.position &&
    position <= history.end.position
  ) {
    history = trimmed(history, floor);
  }
  const { end, runs } = history;
  return {
    floor: history.floor,
    end,
    runs,
    snapshotAfterId,
    storedCursor,
    ahead: isReached ? undefined : ahead,
    restore,
  };
}
