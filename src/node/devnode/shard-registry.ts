/**
 * Finds, creates, loads and deletes the shard copies of the reference data node
 * (quidditch-devnode). The folder of a copy is named after the index UUID and the shard number,
 * because an index name could point outside the data directory.
 */
import { basename, join } from "node:path";

import { status } from "@grpc/grpc-js";

import type { Clock, TimerHandle } from "../../common/base/clock.js";
import type { Logger } from "../../common/base/log.js";
import { CallError, textOf } from "../library/call-error.js";
import {
  CopyRegistry,
  folderName,
  type FoundDocuments,
  nothingToOpen,
  trashPrefix,
} from "../library/copies/copy-registry.js";
import type { ShardRecord } from "../library/copies/controlled-copy.js";
import type { NodeFiles } from "../library/files.js";
import type { WireShardName } from "../library/network/calls.js";
import { fileHeader } from "./document-log.js";
import { folderDelayMs, foldersAtOnceCount } from "./limits.js";
import { NewCopies } from "./new-copies.js";
import { documentFile, ShardCopy } from "./shard-copy.js";

export class ShardRegistry extends CopyRegistry<ShardCopy> {
  readonly #files: NodeFiles;
  readonly #directory: string;
  readonly #newCopies: NewCopies;
  /** Names of folders without a valid record, and of folders that could not be deleted. */
  readonly #invalidFolders = new Set<string>();

  private constructor(files: NodeFiles, directory: string, newCopies: NewCopies) {
    super();
    this.#files = files;
    this.#directory = directory;
    this.#newCopies = newCopies;
  }

  /** Loads all copies, and completes deletions that a crash interrupted. */
  static async open(files: NodeFiles, dataDir: string, logger: Logger): Promise<ShardRegistry> {
    const directory = join(dataDir, "shards");
    await files.makeDirectory(directory);
    const newCopies = await NewCopies.open(files, join(dataDir, "new-copies.log"));
    const registry = new ShardRegistry(files, directory, newCopies);
    for (const name of await files.list(directory)) {
      const folder = join(directory, name);
      if (name.startsWith(trashPrefix)) await files.remove(folder);
      else await registry.#load(folder, logger);
    }
    await registry.#loadNew(logger);
    return registry;
  }

  /** Finds a copy for a client, which may omit the index UUID. */
  requested(request: WireShardName & { readonly index_uuid?: string }): ShardCopy {
    const { index_name: name, index_uuid: uuid, shard_id: shard } = request;
    if (uuid === undefined) return this.named(request);
    const copy = this.find(uuid, shard);
    if (copy?.record.indexName === name) return copy;
    throw new CallError(status.NOT_FOUND, `shard ${name}:${shard} of index ${uuid} not found`);
  }

  async create(record: ShardRecord, treatment: FoundDocuments): Promise<ShardCopy> {
    const name = folderName(record.indexUuid, record.shard);
    const folder = join(this.#directory, name);
    // Usually, no folder exists, and the record goes into the file that all empty copies share.
    if (!this.#invalidFolders.has(name)) {
      if (treatment === "stale") throw nothingToOpen(record);
      const list = this.#newCopies;
      const copy = await ShardCopy.createNew(this.#files, folder, { record, list });
      this.copies.set(name, copy);
      return copy;
    }
    const hasDocuments = await this.#holdsDocuments(folder);
    if (hasDocuments && treatment === "empty") {
      const text = `${folder} has documents of another copy, without a valid record`;
      throw new CallError(status.ALREADY_EXISTS, text);
    }
    if (!hasDocuments && treatment === "stale") throw nothingToOpen(record);
    if (hasDocuments && treatment === "replace")
      await this.#files.remove(join(folder, documentFile));
    await this.#files.makeDirectory(folder);
    const copy = await ShardCopy.create(this.#files, folder, record);
    this.copies.set(name, copy);
    this.#invalidFolders.delete(name);
    return copy;
  }

  async delete(copy: ShardCopy): Promise<void> {
    copy.removed = true;
    const name = folderName(copy.record.indexUuid, copy.record.shard);
    this.copies.delete(name);
    await copy.close();
    if (copy.isNew) {
      await this.#newCopies.drop(name);
      return;
    }
    const trash = join(this.#directory, `${trashPrefix}${name}`);
    // Marks the folder as invalid first, because it stays on disk if the deletion fails.
    this.#invalidFolders.add(name);
    await this.#files.remove(trash);
    await this.#files.rename(copy.folder, trash);
    this.#invalidFolders.delete(name);
    await this.#files.syncDirectory(this.#directory);
    await this.#files.remove(trash);
  }

  async replaceWithEmpty(copy: ShardCopy, record: ShardRecord): Promise<void> {
    await copy.clear();
    await copy.change(record);
  }

  async close(): Promise<void> {
    await Promise.all(this.all().map((copy) => copy.close()));
    await this.#newCopies.close();
  }

  /**
   * Loads the empty copies that have no folder yet (see new-copies.ts). If a copy has a folder,
   * only the folder counts, even if it is damaged.
   */
  async #loadNew(logger: Logger): Promise<void> {
    const list = this.#newCopies;
    const drops: Promise<void>[] = [];
    for (const [name, value] of list.all()) {
      const folder = join(this.#directory, name);
      const hasFolder = this.copies.has(name) || this.#invalidFolders.has(name);
      const copy = hasFolder ? undefined : ShardCopy.loadNew(this.#files, folder, { value, list });
      if (copy === undefined) drops.push(list.drop(name));
      else this.copies.set(name, copy);
    }
    await Promise.all(drops);
    if (list.unreadableCount === 0) return;
    logger.warn(
      { event: "new-copies-unreadable", linesCount: list.unreadableCount },
      "Lines of new-copies.log are torn or damaged; copies without documents may be missing",
    );
  }

  async #holdsDocuments(folder: string): Promise<boolean> {
    const sizeBytes = await this.#files.sizeBytes(join(folder, documentFile));
    return sizeBytes !== undefined && sizeBytes > fileHeader.length;
  }

  async #load(folder: string, logger: Logger): Promise<void> {
    let copy: ShardCopy | undefined;
    let why = "there is no valid record";
    try {
      copy = await ShardCopy.load(this.#files, folder);
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      why = error.message;
    }
    if (copy === undefined) {
      this.#invalidFolders.add(basename(folder));
      logger.error(
        { event: "shard-not-loaded", folder, why },
        "ignored a folder that is not a valid shard copy",
      );
      return;
    }
    const { indexUuid, shard } = copy.record;
    this.copies.set(folderName(indexUuid, shard), copy);
    if (copy.failure !== "") {
      logger.error({ event: "shard-damaged", shard: copy.key, why: copy.failure }, "Damaged shard");
    }
  }
}

interface FolderCreationDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly copies: () => readonly ShardCopy[];
  /** Runs a step while no call of a master changes or deletes the copy. */
  readonly inTurn: (copy: ShardCopy, step: () => Promise<void>) => Promise<void>;
}

/**
 * Creates the folders of copies without documents, some seconds after the copies were created and
 * when the node stops. Older releases only find copies with a folder.
 */
export class FolderCreation {
  readonly #deps: FolderCreationDeps;
  #timer: TimerHandle | undefined;
  #run: Promise<void> = Promise.resolve();
  #isClosed = false;

  constructor(deps: FolderCreationDeps) {
    this.#deps = deps;
  }

  /** Call it for each new copy. */
  schedule(): void {
    if (this.#isClosed) return;
    this.#timer ??= this.#deps.clock.after(folderDelayMs, () => {
      this.#timer = undefined;
      this.#run = this.createAll();
    });
  }

  /** Copies whose folder cannot be created stay in new-copies.log. */
  async createAll(): Promise<void> {
    const copies = this.#deps.copies().filter((copy) => copy.isNew);
    const rest = copies.values();
    const createSome = async (): Promise<void> => {
      for (const copy of rest) {
        if (this.#isClosed) return;
        await this.#deps.inTurn(copy, () => copy.createFolder());
      }
    };
    const workers = Array.from({ length: foldersAtOnceCount }, createSome);
    for (const outcome of await Promise.allSettled(workers)) {
      if (outcome.status === "fulfilled") continue;
      this.#deps.logger.warn(
        { event: "folder-not-created", why: textOf(outcome.reason) },
        "Cannot create the folder of an empty copy; an older release would not find this copy",
      );
    }
  }

  /** Stops creating folders, and resolves when those in progress are complete. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    await this.#run;
  }
}
