/**
 * One shard copy of the reference data node (quidditch-devnode). It has three parts:
 *
 * - A record on disk: index, allocation ID, role and state.
 * - The documents.
 * - State that ends with the process: the authority to act as primary, and a running recovery.
 *
 * Masters change a copy with shard requests: the calls CreateShard, UpdateShard and DeleteShard,
 * which shard-requests.ts handles.
 */
import { basename, dirname, join } from "node:path";

import { status } from "@grpc/grpc-js";

import { Mutex } from "../library/async.js";
import { CallError } from "../library/call-error.js";
import {
  type Authority,
  ControlledCopy,
  parseRecord,
  type ShardRecord,
} from "../library/copies/controlled-copy.js";
import { trashPrefix } from "../library/copies/copy-registry.js";
import {
  jsonBytes,
  type NodeFiles,
  type OpenFile,
  readJsonFile,
  writeJsonFile,
} from "../library/files.js";
import { DamagedFileError, DocumentLog, fileHeader, type StoredDocument } from "./document-log.js";
import type { RecoveryPace } from "./simulated-hardware.js";
import { sequenceGapCount } from "./limits.js";
import type { NewCopies } from "./new-copies.js";

interface DevRecord extends ShardRecord {
  /**
   * Upper limit for the sequence numbers of writes that this copy has assigned before the last
   * restart of the node, or undefined if there was no restart.
   */
  readonly formerSequenceMax?: number;
}

export class ShardCopy extends ControlledCopy {
  readonly folder: string;
  /**
   * IDs of the documents that the primary has sent since the running recovery began, as part of the
   * recovery or as new writes.
   */
  recoveredIds: Set<string> | undefined;
  pace: RecoveryPace | undefined;
  /** True while a record with another allocation ID is being written. */
  isBeingReplaced = false;
  readonly #files: NodeFiles;
  readonly #recordWrites = new Mutex();
  readonly #persistRecord = this.#recordWrites.shared(() => this.#writeRecord(this.#record));
  /** The shared file that stores the record while the copy has no folder. */
  #newCopies: NewCopies | undefined;
  /** True if the record must be written before the next document is acknowledged. */
  #isRecordDirty = false;
  #record: DevRecord;
  #log: DocumentLog | undefined;
  #lastSequence = 0;
  #authority: Authority | undefined;
  #hasBeenPrimary = false;
  /** Resolves when the copy may act as primary. Created by the first write that waits. */
  #firstRequest: PromiseWithResolvers<undefined> | undefined;

  private constructor(files: NodeFiles, folder: string, record: ShardRecord) {
    super();
    this.#files = files;
    this.folder = folder;
    this.#record = record;
  }

  static async createNew(
    files: NodeFiles,
    folder: string,
    { record, list }: { readonly record: ShardRecord; readonly list: NewCopies },
  ): Promise<ShardCopy> {
    const copy = new ShardCopy(files, folder, record);
    copy.#storeInNewCopies(list);
    await copy.change({});
    return copy;
  }

  /** Loads a copy without a folder, or returns undefined if its record is invalid. */
  static loadNew(
    files: NodeFiles,
    folder: string,
    { value, list }: { readonly value: unknown; readonly list: NewCopies },
  ): ShardCopy | undefined {
    const record = parseRecord(value);
    if (record === undefined) return undefined;
    const copy = new ShardCopy(files, folder, record);
    copy.storedRecord = record;
    copy.#storeInNewCopies(list);
    copy.#skipSequences();
    return copy;
  }

  /** Creates a copy in an existing folder, and keeps the documents there. */
  static async create(files: NodeFiles, folder: string, record: ShardRecord): Promise<ShardCopy> {
    const copy = new ShardCopy(files, folder, record);
    await copy.#makeLog();
    await copy.change({});
    return copy;
  }

  static async load(files: NodeFiles, folder: string): Promise<ShardCopy | undefined> {
    const record = parseRecord(await readJsonFile(files, join(folder, recordFile)));
    if (record === undefined) return undefined;
    const copy = new ShardCopy(files, folder, record);
    copy.storedRecord = record;
    await copy.#openLog((path) => DocumentLog.reopen(files, path));
    copy.#skipSequences();
    return copy;
  }

  get record(): DevRecord {
    return this.#record;
  }

  get isReloaded(): boolean {
    return this.#record.formerSequenceMax !== undefined;
  }

  get documentsCount(): number {
    return this.#log?.count ?? 0;
  }

  get authority(): Authority | undefined {
    return this.#authority;
  }

  set authority(authority: Authority | undefined) {
    this.#authority = authority;
    if (authority === undefined) return;
    this.#hasBeenPrimary = true;
    this.#firstRequest?.resolve(undefined);
    this.#firstRequest = undefined;
  }

  /**
   * Resolves when this copy may act as primary. Undefined if it is not a started primary, or has
   * already acted as primary in this process.
   */
  get firstRequest(): Promise<undefined> | undefined {
    const { role, state } = this.#record;
    if (this.#hasBeenPrimary || role !== "primary" || state !== "STARTED") return undefined;
    this.#firstRequest ??= Promise.withResolvers();
    return this.#firstRequest.promise;
  }

  /** @throws CallError `DATA_LOSS` if the document file is damaged. */
  get documents(): DocumentLog {
    if (this.#log === undefined) throw new CallError(status.DATA_LOSS, this.failure);
    return this.#log;
  }

  /**
   * True while the copy has no documents and no folder, and its record is in the file that all such
   * copies share (new-copies.ts).
   */
  get isNew(): boolean {
    return this.#newCopies !== undefined;
  }

  get readable(): boolean {
    return this.#log !== undefined;
  }

  nextSequence(): number {
    this.#lastSequence = Math.max(this.#lastSequence, this.documents.lastSequence) + 1;
    return this.#lastSequence;
  }

  change(patch: Partial<ShardRecord>): Promise<void> {
    const { allocationId = this.#record.allocationId } = patch;
    if (allocationId !== this.#record.allocationId) return this.#replaceRecord(patch);
    this.#record = { ...this.#record, ...patch };
    return this.#persistRecord();
  }

  changeWithNextDocument(patch: Partial<ShardRecord>): void {
    this.#record = { ...this.#record, ...patch };
    this.#isRecordDirty = true;
  }

  /** Resolves when the document and the record of the copy are durable. */
  async put(document: StoredDocument): Promise<void> {
    const durable = this.documents.put(document);
    // A copy without a folder needs no separate write, because creating the folder writes the
    // record.
    if (this.#isRecordDirty && this.#newCopies === undefined) {
      await Promise.all([durable, this.#persistRecord()]);
      return;
    }
    await durable;
    // The record may have changed during the creation of the folder.
    if (this.#isRecordDirty) await this.#persistRecord();
  }

  async createFolder(): Promise<void> {
    if (this.#newCopies !== undefined && !this.removed) await this.#log?.createFile();
  }

  override stopRecovery(): void {
    super.stopRecovery();
    this.recoveredIds = undefined;
    this.pace = undefined;
  }

  async clear(): Promise<void> {
    await this.#log?.close();
    if (this.#newCopies !== undefined) {
      this.#storeInNewCopies(this.#newCopies);
      return;
    }
    this.#log = undefined;
    await this.#files.remove(join(this.folder, documentFile));
    await this.#makeLog();
  }

  async replaceDamaged(): Promise<void> {
    if (this.#log !== undefined) return;
    const path = join(this.folder, documentFile);
    const exists = (await this.#files.sizeBytes(path)) !== undefined;
    if (exists) await this.#files.rename(path, `${path}.damaged`);
    await this.#makeLog();
  }

  async close(): Promise<void> {
    this.standDown();
    this.stopRecovery();
    await this.#recordWrites.idle();
    await this.#log?.close();
    this.#log = undefined;
  }

  /**
   * Skips a range of sequence numbers in a new process, because replicas may have writes that the
   * previous process numbered but did not sync here. The first request of a master makes the new
   * `formerSequenceMax` durable, before any write.
   */
  #skipSequences(): void {
    const { formerSequenceMax = 0 } = this.#record;
    const syncedMax = Math.max(this.#log?.lastSequence ?? 0, formerSequenceMax);
    this.#lastSequence = syncedMax + sequenceGapCount;
    this.#record = { ...this.#record, formerSequenceMax: this.#lastSequence };
  }

  #replaceRecord(patch: Partial<ShardRecord>): Promise<void> {
    this.isBeingReplaced = true;
    return this.#recordWrites.run(async () => {
      const record = { ...this.#record, ...patch };
      try {
        await this.#writeRecord(record);
        this.#record = record;
        this.#isRecordDirty = false;
      } finally {
        this.isBeingReplaced = false;
      }
    });
  }

  async #writeRecord(record: DevRecord): Promise<void> {
    if (this.#newCopies !== undefined) await this.#newCopies.put(basename(this.folder), record);
    else await writeJsonFile(this.#files, join(this.folder, recordFile), record);
    this.storedRecord = record;
    if (record === this.#record) this.#isRecordDirty = false;
  }

  #storeInNewCopies(list: NewCopies): void {
    this.#newCopies = list;
    const make = (): Promise<OpenFile> => this.#recordWrites.run(() => this.#makeFolder(list));
    this.#log = new DocumentLog(this.#files, join(this.folder, documentFile), make);
  }

  async #makeFolder(list: NewCopies): Promise<OpenFile> {
    const record = this.#record;
    const documents = await createShardFolder(this.#files, this.folder, record);
    // The returned `sync` also waits for the removal from `NewCopies`, because a copy that is still
    // listed there would be loaded as empty if its folder were lost.
    const dropped = list.drop(basename(this.folder));
    dropped.catch(() => undefined);
    this.#newCopies = undefined;
    this.storedRecord = record;
    if (record === this.#record) this.#isRecordDirty = false;
    return {
      ...documents,
      sync: async () => {
        await Promise.all([documents.sync(), dropped]);
      },
    };
  }

  #makeLog(): Promise<void> {
    return this.#openLog((path) => DocumentLog.open(this.#files, path));
  }

  async #openLog(open: (path: string) => Promise<DocumentLog>): Promise<void> {
    this.failure = "";
    try {
      this.#log = await open(join(this.folder, documentFile));
    } catch (error) {
      if (!(error instanceof DamagedFileError)) throw error;
      this.failure = error.message;
    }
  }
}

const recordFile = "shard.json";

export const documentFile = "documents.log";

/**
 * Creates a folder without documents, and returns its document file. After a crash, the folder is
 * either complete or missing.
 */
async function createShardFolder(
  files: NodeFiles,
  folder: string,
  record: object,
): Promise<OpenFile> {
  const parent = dirname(folder);
  const temporary = join(parent, `${trashPrefix}new-${basename(folder)}`);
  await files.makeFolder(temporary);
  try {
    const [documents, recordHandle] = await Promise.all([
      write(files, join(temporary, documentFile), fileHeader),
      write(files, join(temporary, recordFile), jsonBytes(record)),
    ]);
    // Concurrent syncs allow a file system with a journal to commit once.
    await Promise.all([documents.sync(), recordHandle.sync(), files.syncDirectory(temporary)]);
    await recordHandle.close();
    await files.rename(temporary, folder);
    await files.syncDirectory(parent);
    return documents;
  } catch (error) {
    await files.remove(temporary);
    throw error;
  }
}

async function write(files: NodeFiles, path: string, bytes: Uint8Array): Promise<OpenFile> {
  const file = await files.open(path);
  await file.write(bytes, 0);
  return file;
}
