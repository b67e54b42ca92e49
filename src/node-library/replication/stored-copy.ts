/**
 * A shard copy in a storage engine. Its folder has the file `shard.json` with its record, the file
 * `index.json` with the record of its index, and the folder `store` of the engine.
 */
import { join } from "node:path";

import { status } from "@grpc/grpc-js";

import { assert } from "../../base/assert.js";
import { Mutex } from "../async.js";
import { CallError, textOf } from "../call-error.js";
import {
  type Authority,
  ControlledCopy,
  type LogEnd,
  parseRecord,
  type ShardRecord,
} from "../copies/controlled-copy.js";
import { IndexFile } from "../copies/index-file.js";
import { DamagedStoreError, type Engine } from "../engine.js";
import { type NodeFiles, readCheckedFile, writeCheckedFile } from "../files.js";
import { isConsistent, ShardLog } from "./shard-log.js";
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

const recordFile = "shard.json";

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
  readonly #deps: CopyDeps;
  readonly #recordWrites = new Mutex();
  #record: ShardRecord;
  #authority: Authority | undefined;
  #log: ShardLog | undefined;
  #closing: Promise<void> = Promise.resolve();

  constructor(deps: CopyDeps, folder: string, record: ShardRecord, isReloaded: boolean) {
    super();
    this.#deps = deps;
    this.folder = folder;
    this.indexFile = new IndexFile(deps.files, folder);
    this.#record = record;
    this.storedRecord = isReloaded ? record : undefined;
    this.isReloaded = isReloaded;
    this.mayBeReset = isReloaded;
  }

  static async recordIn(files: NodeFiles, folder: string): Promise<ShardRecord | undefined> {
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

  get diskBytes(): number {
    return this.#log?.sizes.diskBytes ?? 0;
  }

  /** @throws CallError `DATA_LOSS` if the copy has failed. */
  get log(): ShardLog {
    if (this.#log !== undefined) return this.#log;
    throw new CallError(status.DATA_LOSS, `${this.key} cannot be used: ${this.failure}`);
  }

  get #storeFolder(): string {
    return join(this.folder, "store");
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
      if (record === this.storedRecord || this.removed) return;
      try {
        await this.#write(record);
      } catch (error) {
        this.fail(error);
        throw new CallError(status.INTERNAL, textOf(error));
      }
    });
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

  async #write(record: ShardRecord): Promise<void> {
    await writeCheckedFile(this.#deps.files, join(this.folder, recordFile), record);
    this.storedRecord = record;
  }

  async #openOrThrow(): Promise<void> {
    await this.open({ mayCreate: true });
    if (!this.readable) throw new CallError(status.INTERNAL, this.failure);
  }

  async #openLog(mayCreate: boolean): Promise<ShardLog> {
    await this.#deps.files.makeDirectory(this.#storeFolder);
    let log: ShardLog | undefined;
    const onError = (error: unknown): void => {
      if (this.#log === log) this.fail(error);
    };
    const { engine, directory } = this.#deps;
    // Existing files must open on a full disk, too, where the mark cannot be written.
    if (mayCreate && directory?.needsMark === true) await directory.mark();
    const store = await engine.open(this.#storeFolder, onError, {
      index: () => ({ name: this.#record.indexName, uuid: this.#record.indexUuid }),
      format: directory?.format ?? 1,
    });
    try {
      // The engine may have found files that a killed process had not synced.
      await this.#deps.files.syncDirectory(this.#storeFolder);
      const found = await ShardLog.progressOf(store);
      if (found === undefined && !mayCreate) throw new DamagedStoreError("its files are missing");
      log = new ShardLog(store, found ?? (await ShardLog.initialize(store)), {
        beforeChange: () => this.storeRecord(),
        onError,
      });
      return log;
    } catch (error) {
      await store.close();
      throw error;
    }
  }

  #noteError(error: unknown): void {
    this.failure = `${this.#storeFolder}: ${textOf(error)}`;
    this.isDamaged = error instanceof DamagedStoreError;
  }

  #closeLog(): void {
    const log = this.#log;
    this.#log = undefined;
    this.standDown();
    this.stopRecovery();
    // Each batch was durable before, so an error while closing loses nothing.
    if (log !== undefined) this.#closing = log.close().catch(() => undefined);
  }
}
