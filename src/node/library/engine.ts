/**
 * The interface of a storage engine. The library decides what is stored and in which order. An
 * engine only stores it durably, and searches it.
 */

/** The newest version of a document. */
export interface StoredDocument {
  /** Well-formed Unicode, not empty. */
  readonly id: string;
  /** Number of the operation that wrote this version. The first operation of a shard has 0. */
  readonly sequence: number;
  /** Primary term of that operation. */
  readonly term: number;
  /** A safe integer from 0 on. It increases with each operation on this ID, unless a client sets it. */
  readonly version: number;
  /** The result of {@link Prepare}, never empty. Undefined in the marker of a deleted document. */
  readonly body: Uint8Array | undefined;
}

/** The effects of one request. An engine does not interpret the bytes. */
export interface LogRecord {
  /** Positions in a log are consecutive. */
  readonly position: number;
  /** Unique within a log. Later requests usually have higher IDs. */
  readonly requestId: string;
  readonly bytes: Uint8Array;
}

/** The parts of a batch apply in the order of these fields. */
export interface StoreBatch {
  /** Removes the log records with a higher position. */
  readonly dropLogAfter?: number;
  /** Removes the log records up to and including this position. */
  readonly dropLogThrough?: number;
  /** Removes the markers of deleted documents up to and including this sequence number. */
  readonly dropMarkersThrough?: number;
  readonly log: readonly LogRecord[];
  /** Removes these documents without leaving a marker. They need not exist. */
  readonly removedIds: readonly string[];
  /** Each replaces the document with its ID, even a newer one. An ID can occur several times. */
  readonly documents: readonly StoredDocument[];
  /**
   * Only for a store with an `imageKind`, in a batch without other changes. Each batch without a
   * part, and each first part, discards the earlier parts of an incomplete image.
   */
  readonly imagePart?: ReceivedPart;
  /** Replaces the result of {@link ShardStore.progress}. */
  readonly progress: string;
}

/** The store stays empty until the last part. Then it has the documents and the log of the image. */
export interface ReceivedPart {
  readonly bytes: Uint8Array;
  readonly isFirst: boolean;
  readonly isLast: boolean;
}

/** The documents, markers and log records of a store at one moment, in a form of the engine. */
export interface StoreImage {
  /** An estimate for all parts. */
  readonly totalBytes: number;
  /** The first cursor is empty. Until `release`, each cursor can be read again. */
  read(cursor: string, bytesTarget: number): Promise<ImagePage>;
  release(): void;
}

export interface ImagePage {
  readonly bytes: Uint8Array;
  /** Not empty. Undefined after the last part. */
  readonly cursor: string | undefined;
}

export interface StoreSizes {
  /** Without the markers of deleted documents. */
  readonly documentsCount: number;
  readonly diskBytes: number;
}

/**
 * The files of one shard copy. Calls of `apply` never overlap with each other, but other calls can
 * overlap with them. A read sees each batch completely or not at all. It sees all batches whose
 * `apply` resolved before the read began, and no batch that a power failure could still remove.
 *
 * Each method throws a {@link DamagedStoreError} instead of returning damaged data.
 */
export interface ShardStore {
  /** The values after the last batch. */
  readonly sizes: StoreSizes;
  /** The text of the last batch, or an empty text in a new store. */
  progress(): Promise<string>;
  /** Atomic, and durable when it resolves. After a rejection, the library only calls `close`. */
  apply(batch: StoreBatch): Promise<void>;
  /**
   * Returns a document, a marker or undefined for each of the first IDs. It stops when the bodies
   * have reached `bytesTarget`.
   */
  read(
    ids: readonly string[],
    bytesTarget: number,
  ): Promise<readonly (StoredDocument | undefined)[]>;
  /**
   * Returns the documents and markers after `afterId`, ordered by the UTF-8 bytes of their IDs. It
   * stops when their IDs and bodies have reached `bytesTarget`, so only the end gives an empty
   * list.
   */
  scan(afterId: string, bytesTarget: number): Promise<readonly StoredDocument[]>;
  /**
   * Like {@link scan}, in the order that is best for reading the documents and storing them again.
   * The first cursor is empty. The pages must have each document and marker that no batch changes
   * between the first call and the last one. They can have others, and repetitions. A lifecycle
   * policy takes its last snapshot again if an unchanged store has repeated a document.
   */
  scanStored?(cursor: string, bytesTarget: number): Promise<StoredPage>;
  /** The kind of image that this store can receive. Undefined if it has documents or records. */
  readonly imageKind?: string | undefined;
  /**
   * Returns undefined if the store has no images of this kind. No batch runs during this call, and
   * none removes a log record of the image before its release.
   */
  pinImage?(kind: string): Promise<StoreImage | undefined>;
  /** Returns the records after a position in order, and stops like {@link scan}. */
  readLog(afterPosition: number, bytesTarget: number): Promise<readonly LogRecord[]>;
  /** Returns the log records that have one of these request IDs, in any order. */
  findRequests(requestIds: readonly string[]): Promise<readonly LogRecord[]>;
  /** The engine defines the format of queries and results. It throws for an invalid query. */
  search(query: Uint8Array, index: IndexIdentity): Promise<Uint8Array>;
  /** True while a scroll or a point in time is open here. A move for balance then waits. */
  readonly hasPoints?: boolean;
  /** Disk format of these files. Default: 1. */
  readonly format?: number;
  /** Defined while {@link convert} runs. */
  readonly conversion?: Conversion | undefined;
  /**
   * Converts the files to {@link Engine.formatMax}, while all other calls continue. Once `format`
   * has changed, the change is durable. It rejects if the disk lacks space or the store is closed.
   * Unless it reports damage, the store then keeps working, and a later call tries again.
   */
  convert?(): Promise<void>;
  /** Returns what the mapping of the index lacks for the documents in this store. */
  newFields?(): Promise<readonly NewField[]>;
  /** Resolves when the files no longer have the documents that were removed or replaced before. */
  expunge?(): Promise<void>;
  /** Lets running calls finish. */
  close(): Promise<void>;
}

/** A store that responds like a new one, without using its folder. */
export interface EmptyStore extends ShardStore {
  /**
   * Does the work of {@link Engine.open}, while other calls continue. The library calls it once,
   * before the first `apply`. After a rejection, it only calls `close`.
   */
  createFiles(): Promise<void>;
}

export interface StoredPage {
  readonly documents: readonly StoredDocument[];
  /** Not empty. Undefined after the last page. */
  readonly cursor: string | undefined;
}

export interface Conversion {
  /** Number of the documents that are converted so far. */
  readonly documentsCount: number;
}

/** An addition to a mapping, which an engine has derived from a document. */
export interface NewField {
  /** The full name, with dots. */
  readonly name: string;
  /** The guessed mapping of the field as JSON, such as `{"type":"long"}`, without `properties`. */
  readonly mappingJson: string;
  /** True if the field has a value that does not fit this mapping. It can be known already. */
  readonly isMixed: boolean;
}

export interface StoreContext {
  /** Returns the index of the copy. Its name can change. */
  readonly index: () => IndexIdentity;
  /** Disk format for a new store. An existing store keeps its format. */
  readonly format: number;
}

export interface IndexIdentity {
  readonly name: string;
  readonly uuid: string;
}

export interface Proposal {
  readonly id: string;
  readonly source: Uint8Array;
  /** For a partial update: the present body, into which the source must be merged. */
  readonly mergeInto: Uint8Array | undefined;
}

export type Prepared =
  | { readonly kind: "body"; readonly body: Uint8Array; readonly newFields?: readonly NewField[] }
  /** A partial update would change nothing. */
  | { readonly kind: "unchanged" }
  | { readonly kind: "invalid"; readonly type: string; readonly reason: string };

/**
 * Validates a document on the primary, and returns the body that all copies store. Replicas must be
 * able to index the body without further information.
 */
export interface Prepare {
  (proposal: Proposal): Prepared;
  /** If it returns a promise, that result counts. Use it for work that would block the event loop. */
  readonly inBackground?: (proposal: Proposal) => Promise<Prepared> | undefined;
  /** See {@link PreparedSources.rules}. */
  readonly rules?: unknown;
}

export interface PreparedSources {
  /** The results count only in a batch whose {@link Prepare} has the same value. */
  readonly rules: unknown;
  /** For each source: the result for a whole document, or undefined to leave it to `Prepare`. */
  readonly results: readonly (Prepared | undefined)[];
}

/** Reports damage that an open store has found outside a call, as in a background check. */
export type OnDamage = (error: DamagedStoreError) => void;

export interface Engine {
  /** A name such as `sqlite-1`. Only nodes of the same kind share shards. */
  readonly kind: string;
  /** The newest disk format that the engine can create and convert to. Default: 1. */
  readonly formatMax?: number;
  /**
   * Lets the stores of format 2 write bytes that release 0.7 cannot read. The library calls it when
   * the masters have allowed that, and the data directory has a durable mark for format 3.
   */
  useFormat3?(): void;
  /**
   * Opens the store in an existing folder, or creates it durably if the folder is empty. The
   * library deletes a store by removing its folder.
   */
  open(folder: string, onDamage?: OnDamage, context?: StoreContext): Promise<ShardStore>;
  /**
   * Replaces {@link open} in disk format 2, for a copy that was never written. The folder need not
   * exist yet. If omitted, each new copy gets its files at once.
   */
  openEmpty?(folder: string, onDamage: OnDamage, context: StoreContext): EmptyStore;
  /**
   * Called for each batch of writes, which fails if this takes more than 30 s. If omitted, a body
   * is the source, and updates replace it.
   */
  preparerOf?(index: IndexIdentity): Promise<Prepare>;
  /**
   * Prepares the whole documents of a request in other threads, while it waits for its batch. The
   * library can drop the result, and call again. An error or undefined leaves them to `Prepare`.
   */
  prepareAll?(
    index: IndexIdentity,
    sources: readonly Uint8Array[],
  ): Promise<PreparedSources> | undefined;
  /**
   * Called each second while a call for the store in this folder runs. Returns false if that call
   * waits for a disk that makes no progress. The copy fails if this lasts for `tuning.stallMsMax`.
   * If omitted, only the end of an earlier call of any store counts as progress.
   */
  isWorking?(folder: string): boolean;
}

/**
 * Makes the library report the copy as failed, so that the masters rebuild it from another copy.
 */
export class DamagedStoreError extends Error {
  override readonly name = "DamagedStoreError";
}
