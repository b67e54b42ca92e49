/** Finds, creates, loads and deletes the copies in the folder `shards` of a data directory. */
import { join } from "node:path";

import { status } from "@grpc/grpc-js";

import type { Logger } from "../../../common/base/log.js";
import { forEachLimited } from "../../../common/host/for-each-limited.js";
import { CallError, textOf } from "../call-error.js";
import {
  CopyRegistry,
  folderName,
  type FoundDocuments,
  nothingToOpen,
  trashPrefix,
} from "../copies/copy-registry.js";
import type { ShardRecord } from "../copies/controlled-copy.js";
import type { StoredIndex } from "../copies/index-file.js";
import { unlessMissing } from "../files.js";
import { Slots } from "../slots.js";
import { openingCopiesCountMax } from "./limits.js";
import { type CopyDeps, defersStores, type SharedCopyDeps, StoredCopy } from "./stored-copy.js";
import { isUnfinishedCopy } from "./unfinished-copy.js";

export class StoredCopies extends CopyRegistry<StoredCopy> {
  readonly #deps: SharedCopyDeps;
  readonly #directory: string;

  constructor(deps: CopyDeps, dataDir: string) {
    super();
    this.#deps = { ...deps, storeCreations: new Slots(openingCopiesCountMax) };
    this.#directory = join(dataDir, "shards");
  }

  /**
   * Opens all copies, and completes deletions that a crash interrupted. A killed process can leave
   * names that are not durable yet, so each folder is synced before anything relies on it.
   */
  async load(logger: Logger): Promise<void> {
    const { files } = this.#deps;
    await files.makeDirectory(this.#directory);
    await files.syncDirectory(this.#directory);
    const names = await files.list(this.#directory);
    const trash = names.filter((name) => name.startsWith(trashPrefix));
    const folders = names.filter((name) => name.startsWith("i-"));
    for (const name of trash) await files.remove(join(this.#directory, name));
    await forEachLimited(folders, openingCopiesCountMax, (name) => this.#load(name, logger));
  }

  /** The folder can already have documents, if its record was lost. */
  async create(
    record: ShardRecord,
    treatment: FoundDocuments,
    index?: StoredIndex,
  ): Promise<StoredCopy> {
    const name = folderName(record.indexUuid, record.shard);
    const copy = new StoredCopy(this.#deps, join(this.#directory, name), record, false);
    try {
      const mayDefer = this.#deps.engine.openEmpty !== undefined && treatment !== "stale";
      const isDeferred = mayDefer && (await this.#prepareFolder(copy).catch(asInternal));
      await copy.open({ mayCreate: treatment !== "stale" });
      await treat(copy, treatment);
      await (isDeferred ? copy.storeNewFolder(index).catch(asInternal) : storeRecords(copy, index));
    } catch (error) {
      copy.removed = true;
      await copy.close();
      throw error;
    }
    this.copies.set(name, copy);
    return copy;
  }

  async delete(copy: StoredCopy): Promise<void> {
    const { files } = this.#deps;
    const name = folderName(copy.record.indexUuid, copy.record.shard);
    const trash = join(this.#directory, `${trashPrefix}${name}`);
    copy.removed = true;
    await copy.close();
    // If a step fails, the copy stays listed, and the masters repeat their request.
    copy.failure = "its deletion has not finished";
    await files.remove(trash);
    // A rename that has hung in an earlier attempt can have succeeded since.
    await unlessMissing(files.rename(copy.folder, trash));
    // The masters forget a copy that is not listed, so a crash must not bring it back.
    await files.syncDirectory(this.#directory);
    this.copies.delete(name);
    await files.remove(trash);
  }

  /** Deletes the old record together with its documents, because the creation can fail. */
  async replaceWithEmpty(copy: StoredCopy, record: ShardRecord): Promise<void> {
    await this.delete(copy);
    await this.create(record, "empty");
  }

  ofIndex(indexUuid: string): StoredCopy[] {
    return this.all().filter(({ record }) => record.indexUuid === indexUuid);
  }

  /** Returns the newest intact record of the index with at least this version. */
  async storedIndex(indexUuid: string, versionMin = 1): Promise<StoredIndex | undefined> {
    const files = this.ofIndex(indexUuid).map(({ indexFile }) => indexFile);
    for (const file of files.sort((a, b) => b.version - a.version)) {
      const index = file.version < versionMin ? undefined : await file.read();
      if (index !== undefined) return index;
    }
    return undefined;
  }

  async close(): Promise<void> {
    await Promise.all(this.all().map((copy) => copy.close()));
  }

  /** Returns false if the copy needs its store at once. */
  async #prepareFolder(copy: StoredCopy): Promise<boolean> {
    const { files, directory } = this.#deps;
    if (directory?.needsMark === true) await directory.mark();
    if (!defersStores(this.#deps)) return false;
    await files.makeFolder(copy.folder);
    return true;
  }

  async #load(name: string, logger: Logger): Promise<void> {
    const folder = join(this.#directory, name);
    await this.#deps.files.syncDirectory(folder);
    const record = await StoredCopy.recordIn(this.#deps.files, folder);
    if (record === undefined) {
      if (await isUnfinishedCopy(this.#deps, folder)) return this.#discard(name);
      const text = "ignored a folder whose file shard.json is missing or damaged";
      logger.error({ event: "shard-not-loaded", folder }, text);
      return;
    }
    const copy = new StoredCopy(this.#deps, folder, record, true);
    await copy.indexFile.read();
    await copy.open({ mayCreate: false });
    this.copies.set(folderName(record.indexUuid, record.shard), copy);
  }

  /** Renames the folder first, because a part of a store would look like damage. */
  async #discard(name: string): Promise<void> {
    const trash = join(this.#directory, `${trashPrefix}${name}`);
    await this.#deps.files.rename(join(this.#directory, name), trash);
    await this.#deps.files.remove(trash);
  }
}

function storeRecords(copy: StoredCopy, index: StoredIndex | undefined): Promise<void> {
  // The masters send the record of the index again if the copy does not report it.
  const storing = index && copy.indexFile.write(index).catch(() => undefined);
  return copy.storeRecord().finally(() => storing);
}

function asInternal(error: unknown): never {
  throw new CallError(status.INTERNAL, textOf(error));
}

async function treat(copy: StoredCopy, treatment: FoundDocuments): Promise<void> {
  if (treatment === "peer") return copy.replaceDamaged();
  if (treatment === "replace") return copy.clear();
  if (treatment === "stale" && !copy.readable) throw nothingToOpen(copy.record);
  const { end, snapshotAfterId } = copy.log.progress;
  if (treatment === "stale" || (end.position === 0 && snapshotAfterId === undefined)) return;
  const text = `${copy.folder} has documents of another copy, without a valid record`;
  throw new CallError(status.ALREADY_EXISTS, text);
}
