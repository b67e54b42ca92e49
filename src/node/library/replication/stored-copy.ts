/**
 * A shard copy in a storage engine. Its folder has the file `shard.json` with its record, the file
 * `index.json` with the record of its index, and the folder `store` of the engine.
 *
 * In disk format 2, a copy can lack its store until the first change of its log. Its record then
 * has `hasStore: false`. Invariant: the store is durable before the record loses that field, and
 * that record is durable before the log changes. So a copy with the field has never had a
 * document, and a missing store is damage in each other copy.
 *
 * New copies share the syncs of folders. A shared journal of their records would save more syncs,
 * but one damaged file would affect many copies.
 */
import { dirname, join } from "node:path";

import { status } from "@grpc/grpc-js";

import { assert } from "../../../common/base/assert.js";
import { Mutex } from "../async.js";
import { CallError, textOf } from "../call-error.js";
import {
  type Authority,
  ControlledCopy,
  type LogEnd,
  parseRecord,
  type ShardRecord,
} from "../copies/controlled-copy.js";
import { IndexFile, type StoredIndex } from "../copies/index-file.js";
import {
  DamagedStoreError,
  type EmptyStore,
  type Engine,
  type ShardStore,
  type StoreContext,
} from "../engine.js";
import {
  type NodeFiles,
  readCheckedFile,
  replaceCheckedFile,
  unlessMissing,
  writeCheckedFile,
} from "../files.js";
import type { Slots } from "../slots.js";
import { emptyHistory } from "./history.js";
import { isConsistent, type Progress, ShardLog } from "./shard-log.js";
import type { DirectoryFormat } from "./directory-format.js";

export interface CopyDeps {
  readonly files: NodeFiles;
  readonly engine: Engine;
  /** Default: format 1. */
  readonly directory?: DirectoryFormat;
  /** Called when the copy gains or loses its authority as primary. */
  readonly onAuthority: (copy: StoredCopy) => void;
  /** Called after an error of the engine has closed the copy. */
  readonly onFailed: (copy: StoredCopy) => void;
}

export interface SharedCopyDeps extends CopyDeps {
  /** One request can be the first write of all copies, and each creation needs file descriptors. */
  readonly storeCreations: Slots;
}

interface RecordOnDisk extends ShardRecord {
  readonly hasStore?: false;
}

const recordFile = "shard.json";
const storeName = "store";

/** Requires the mark of format 2, because release 0.6 takes each missing store for damage. */
export function defersStores({ engine, directory }: CopyDeps): boolean {
  return engine.openEmpty !== undefined && directory?.format === 2;
}

export class StoredCopy extends ControlledCopy {
  readonly folder: string;
  readonly isReloaded: boolean;
  override readonly indexFile: IndexFile;
  /** True if the files have failed a check, so that opening them again is useless. */
  isDamaged = false;
  /** True from the call Join of a recovery until that recovery restarts. */
  isJoining = false;
  /** True from a restart until the copy has had the whole log of a primary. */
  mayBeReset: boolean;
  readonly #deps: SharedCopyDeps;
  readonly #recordWrites = new Mutex();
  #record: ShardRecord;
  #authority: Authority | undefined;
  #log: ShardLog | undefined;
  #closing: Promise<void> = Promise.resolve();
  /** Aborted when the log closes, so that it does not wait for the stores of other copies. */
  #creationWait: AbortController | undefined;
  /** True once an initialized store has been durable, even if it is lost now. */
  #hasStore: boolean;
  /** The value of `#hasStore` in the last record that became durable. */
  #isStoreRecorded: boolean;

  constructor(deps: SharedCopyDeps, folder: string, given: RecordOnDisk, isReloaded: boolean) {
    super();
    const { hasStore, ...record } = given;
    this.#hasStore = isReloaded && hasStore !== false;
    this.#isStoreRecorded = this.#hasStore;
    this.#deps = deps;
    this.folder = folder;
    this.indexFile = new IndexFile(deps.files, folder);
    this.#record = record;
    this.storedRecord = isReloaded ? record : undefined;
    this.isReloaded = isReloaded;
    this.mayBeReset = isReloaded;
  }

  static async recordIn(files: NodeFiles, folder: string): Promise<RecordOnDisk | undefined> {
    return parseRecord(await readCheckedFile(files, join(folder, recordFile)));
  }

  get record(): ShardRecord {
    return this.#record;
  }

  get authority(): Authority | undefined {
    return this.#authority;
  }

  set authority(authority: Authority | undefined) {
    if (authority === this.#authority) return;
    this.#authority = authority;
    this.#deps.onAuthority(this);
  }

  get readable(): boolean {
    return this.#log !== undefined;
  }

  get documentsCount(): number {
    return this.#log?.sizes.documentsCount ?? 0;
  }

  override get logEnd(): LogEnd | undefined {
    const progress = this.#log?.progress;
    if (progress === undefined || !isConsistent(progress)) return undefined;
    return { term: progress.runs.at(-1)?.term ?? 0, position: progress.end.position };
  }

  override get hasPoints(): boolean {
    return this.#log?.hasPoints ?? false;
  }

  get diskBytes(): number {
    return this.#log?.sizes.diskBytes ?? 0;
  }

  /** @throws CallError `DATA_LOSS` if the copy has failed. */
  get log(): ShardLog {
    if (this.#log !== undefined) return this.#log;
    throw new CallError(status.DATA_LOSS, `${this.key} cannot be used: ${this.failure}`);
  }

  get #storeFolder(): string {
    return join(this.folder, storeName);
  }

  change(patch: Partial<ShardRecord>): Promise<void> {
    const { allocationId = this.#record.allocationId } = patch;
    if (allocationId !== this.#record.allocationId) return this.#replaceRecord(patch);
    this.changeWithNextDocument(patch);
    return this.storeRecord();
  }

  changeWithNextDocument(patch: Partial<ShardRecord>): void {
    const { primaryTerm = Infinity } = patch;
    assert(primaryTerm >= this.#record.primaryTerm, "the term of a copy never decreases");
    this.#record = { ...this.#record, ...patch };
  }

  /** A copy on a full disk must stay readable, so that it can move to another node. */
  override changeIfPossible(patch: Partial<ShardRecord>): Promise<void> {
    this.changeWithNextDocument(patch);
    return this.#recordWrites.run(async () => {
      if (!this.removed) await this.#write(this.#record).catch(() => undefined);
    });
  }

  /**
   * Resolves when all changes of the record are durable. An error fails the copy, because the
   * masters have already seen the changes in its statistics.
   */
  storeRecord(): Promise<void> {
    return this.#recordWrites.run(async () => {
      const record = this.#record;
      const isStored = record === this.storedRecord && this.#isStoreRecorded === this.#hasStore;
      if (isStored || this.removed) return;
      try {
        await this.#write(record);
      } catch (error) {
        this.fail(error);
        throw new CallError(status.INTERNAL, textOf(error));
      }
    });
  }

  /**
   * Makes a new folder and its two records durable, with one sync for both names. Concurrent calls
   * share the sync of the parent. The copy must not be visible before this resolves.
   */
  async storeNewFolder(index: StoredIndex | undefined): Promise<void> {
    const { files } = this.#deps;
    const results = await Promise.allSettled([
      this.#write(this.#record, replaceCheckedFile),
      // The masters send the record of the index again if the copy does not report it.
      index && this.indexFile.write(index, replaceCheckedFile).catch(() => undefined),
      files.syncDirectory(dirname(this.folder)),
    ]);
    for (const result of results) if (result.status === "rejected") throw result.reason;
    await files.syncDirectory(this.folder);
  }

  /** Never throws. After an error, the copy is not `readable`. */
  async open({ mayCreate }: { readonly mayCreate: boolean }): Promise<void> {
    await this.#closing;
    try {
      this.#log = await this.#openLog(mayCreate);
      this.failure = "";
      this.isDamaged = false;
    } catch (error) {
      this.#noteError(error);
    }
  }

  fail(error: unknown): void {
    if (this.#log === undefined) return;
    this.#noteError(error);
    this.#closeLog();
    this.#deps.onFailed(this);
  }

  async clear(): Promise<void> {
    await this.close();
    await this.#deps.files.remove(this.#storeFolder);
    await this.#openOrThrow();
  }

  async replaceDamaged(): Promise<void> {
    if (!this.readable && !this.isDamaged) await this.open({ mayCreate: true });
    if (this.readable) return;
    if (this.isDamaged) {
      const { files } = this.#deps;
      await this.#closing;
      await files.remove(`${this.#storeFolder}.damaged`);
      await files.makeDirectory(this.#storeFolder);
      await files.rename(this.#storeFolder, `${this.#storeFolder}.damaged`);
    }
    await this.#openOrThrow();
  }

  override stopRecovery(): void {
    super.stopRecovery();
    this.isJoining = false;
  }

  async close(): Promise<void> {
    this.#closeLog();
    await this.#closing;
    await this.#recordWrites.idle();
  }

  /**
   * A new allocation ID is visible only when it is durable. The masters forget the old one as soon
   * as the statistics omit it. If a crash brought it back, it would be a dangling shard.
   */
  #replaceRecord(patch: Partial<ShardRecord>): Promise<void> {
    return this.#recordWrites.run(async () => {
      const record = { ...this.#record, ...patch };
      await this.#write(record);
      const { primaryTerm } = this.#record;
      this.#record = primaryTerm > record.primaryTerm ? { ...record, primaryTerm } : record;
    });
  }

  async #write(record: ShardRecord, writeFile = writeCheckedFile): Promise<void> {
    const hasStore = this.#hasStore;
    const onDisk: RecordOnDisk = hasStore ? record : { ...record, hasStore };
    await writeFile(this.#deps.files, join(this.folder, recordFile), onDisk);
    this.#isStoreRecorded = hasStore;
    this.storedRecord = record;
  }

  async #openOrThrow(): Promise<void> {
    await this.open({ mayCreate: true });
    if (!this.readable) throw new CallError(status.INTERNAL, this.failure);
  }

  #openLog(mayCreate: boolean): Promise<ShardLog> {
    const isKnownEmpty = this.storedRecord !== undefined && !this.#hasStore;
    const mayLackStore = isKnownEmpty || (mayCreate && !this.#hasStore);
    if (mayLackStore && defersStores(this.#deps)) return this.#openUnwritten(isKnownEmpty);
    return this.#openStore(mayCreate || isKnownEmpty);
  }

  /** An existing store is tried first: it can be newer than the record, as in a file backup. */
  async #openUnwritten(isKnownEmpty: boolean): Promise<ShardLog> {
    const names = await unlessMissing(this.#deps.files.list(this.folder));
    if (names?.includes(storeName) === false) return this.#openEmpty();
    return this.#openStore(true).catch((error: unknown) => {
      if (!isKnownEmpty || error instanceof DamagedStoreError) throw error;
      // A full disk can have interrupted the creation. The copy must stay readable.
      return this.#openEmpty();
    });
  }

  #openEmpty(): ShardLog {
    const onError = (error: unknown): void => {
      if (this.#log === log) this.fail(error);
    };
    const store = this.#deps.engine.openEmpty?.(this.#storeFolder, onError, this.#storeContext);
    assert(store !== undefined, "the engine has stores without files");
    const createInTurn = (): Promise<void> => {
      const { signal } = (this.#creationWait = new AbortController());
      return this.#deps.storeCreations.run(signal, () => this.#createStore(store));
    };
    const beforeChange = async (): Promise<void> => {
      if (!this.#hasStore) await log.use(createInTurn);
      await this.storeRecord();
      assert(this.#isStoreRecorded || this.removed, "the record has the store before a change");
    };
    const log: ShardLog = new ShardLog(store, emptyHistory, { beforeChange, onError });
    return log;
  }

  async #createStore(store: EmptyStore): Promise<void> {
    await this.#deps.files.makeDirectory(this.#storeFolder);
    await store.createFiles();
    const { end } = await this.#initialize(store, true);
    if (end.position > 0) throw new Error("its files are newer than its record");
    await this.storeRecord();
  }

  async #openStore(mayCreate: boolean): Promise<ShardLog> {
    await this.#deps.files.makeDirectory(this.#storeFolder);
    let log: ShardLog | undefined;
    const onError = (error: unknown): void => {
      if (this.#log === log) this.fail(error);
    };
    const { engine, directory } = this.#deps;
    // Existing files must open on a full disk, too, where the mark cannot be written.
    if (mayCreate && directory?.needsMark === true) await directory.mark();
    const store = await engine.open(this.#storeFolder, onError, this.#storeContext);
    try {
      log = new ShardLog(store, await this.#initialize(store, mayCreate), {
        beforeChange: () => this.storeRecord(),
        onError,
      });
      return log;
    } catch (error) {
      await store.close();
      throw error;
    }
  }

  get #storeContext(): StoreContext {
    return {
      index: () => ({ name: this.#record.indexName, uuid: this.#record.indexUuid }),
      format: this.#deps.directory?.format ?? 1,
    };
  }

  async #initialize(store: ShardStore, mayCreate: boolean): Promise<Progress> {
    // The engine may have found files that a killed process had not synced.
    await this.#deps.files.syncDirectory(this.#storeFolder);
    const found = await ShardLog.progressOf(store);
    if (found === undefined && !mayCreate) throw new DamagedStoreError("its files are missing");
    const progress = found ?? (await ShardLog.initialize(store));
    this.#hasStore = true;
    return progress;
  }

  #noteError(error: unknown): void {
    this.failure = `${this.#storeFolder}: ${textOf(error)}`;
    this.isDamaged = error instanceof DamagedStoreError;
  }

  #closeLog(): void {
    const log = this.#log;
    this.#log = undefined;
    this.#creationWait?.abort();
    this.standDown();
    this.stopRecovery();
    // Each batch was durable before, so an error while closing loses nothing.
    if (log !== undefined) this.#closing = log.close().catch(() => undefined);
  }
}
