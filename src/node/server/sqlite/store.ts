/**
 * One shard copy. It has one database, which a conversion replaces. Invariant: as soon as the
 * folder has a database of format 2, that one has all batches, and the old one gets no more.
 */
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { ended, Mutex, nodeClock } from "../../library/async.js";
import { DamagedStoreError } from "../../library/engine.js";
import type {
  IndexIdentity,
  LogRecord,
  NewField,
  ShardStore,
  StoreBatch,
} from "../../library/engine.js";
import type { StoredDocument, StoredPage, StoreImage, StoreSizes } from "../../library/engine.js";
import { cancelSearch } from "../database/cancellation.js";
import { errorOf } from "../database/failures.js";
import { conversionName, databaseNameOf } from "../database/files.js";
import {
  type Command,
  decodeCommand,
  encodeReply,
  type RangesCommand,
} from "../points/commands.js";
import { type FrozenCopy, HeldPoints } from "../points/held-points.js";
import { Conversion, requireSpace } from "./conversion.js";
import { CopyDatabase, type DatabaseDeps } from "./copy-database.js";
import { unpacked } from "./packed-documents.js";

/** The new files usually have a quarter of the size of the old ones. */
const convertedShare = 1 / 2;
const draftName = join(conversionName, databaseNameOf(2));
const idCursorStart = "after ";

export class SqliteStore implements ShardStore {
  conversion: Conversion | undefined;
  readonly #folder: string;
  readonly #deps: DatabaseDeps;
  readonly #turns = new Mutex();
  readonly #points: HeldPoints;
  #database: CopyDatabase;
  #converting: Promise<void> | undefined;
  /** True while the next start could find either database. Neither may get a batch meanwhile. */
  #isReplacing = false;
  #oldFilesRemoved: Promise<void> | undefined;

  /** @param format For a new store. */
  static async open(folder: string, format: number, deps: DatabaseDeps): Promise<SqliteStore> {
    const name = databaseNameOf((await findFormat(folder, deps)) ?? format);
    return new SqliteStore(folder, deps, await CopyDatabase.open(join(folder, name), deps));
  }

  private constructor(folder: string, deps: DatabaseDeps, database: CopyDatabase) {
    this.#folder = folder;
    this.#deps = deps;
    this.#database = database;
    this.#points = pointsOf(deps, () => this.freeze());
  }

  get sizes(): StoreSizes {
    return this.#database.sizes;
  }

  get hasPoints(): boolean {
    return !this.#points.isEmpty;
  }

  get format(): number {
    return this.#database.format;
  }

  get imageKind(): string | undefined {
    return this.#database.imageKind;
  }

  pinImage(kind: string): Promise<StoreImage | undefined> {
    return this.#database.pinImage(kind);
  }

  progress(): Promise<string> {
    return this.#database.inWriter("progress");
  }

  apply(batch: StoreBatch): Promise<void> {
    return this.#turns.run(async () => {
      if (this.#isReplacing) await this.#finishReplacing();
      await this.#database.apply(batch).catch((error: unknown) => {
        this.conversion?.cancel(error);
        throw error;
      });
      await this.conversion?.repeat(batch);
    });
  }

  read(
    ids: readonly string[],
    bytesTarget: number,
  ): Promise<readonly (StoredDocument | undefined)[]> {
    return this.#database.inWriter("read", ids, bytesTarget);
  }

  scan(afterId: string, bytesTarget: number): Promise<readonly StoredDocument[]> {
    return this.#database.inWriter("scan", afterId, bytesTarget);
  }

  async scanStored(cursor: string, bytesTarget: number): Promise<StoredPage> {
    if (this.format > 1) {
      const page = await this.#database.inWriter("scanStored", cursor, bytesTarget);
      return { ...page, documents: unpacked(page.documents) };
    }
    // In format 1, only a scan by ID detects the rows that a damaged page hides.
    const documents = await this.scan(cursor.slice(idCursorStart.length), bytesTarget);
    const last = documents.at(-1);
    return { documents, cursor: last && idCursorStart + last.id };
  }

  readLog(afterPosition: number, bytesTarget: number): Promise<readonly LogRecord[]> {
    return this.#database.inWriter("readLog", afterPosition, bytesTarget);
  }

  findRequests(requestIds: readonly string[]): Promise<readonly LogRecord[]> {
    return this.#database.inWriter("findRequests", requestIds);
  }

  async search(query: Uint8Array, index: IndexIdentity): Promise<Uint8Array> {
    const decoded = decodeCommand(query);
    if (decoded?.command.is === "ranges") return this.#checkRanges(decoded.command, index);
    if (decoded !== undefined) return runCommand(this.#points, decoded.command, decoded.payload);
    const rules = await this.#deps.rulesOf(index);
    const database = this.#database;
    return database.search(query, rules).catch((error: unknown) => {
      if (database === this.#database) throw error;
      return this.#database.search(query, rules);
    });
  }

  async freeze(): Promise<FrozenCopy> {
    if (this.format === 1) throw new Error("the files of this copy must be converted first");
    return this.#database.freeze(await this.#deps.rulesOf(this.#deps.index()));
  }

  async newFields(): Promise<readonly NewField[]> {
    const rules = await this.#deps.rulesOf(this.#deps.index());
    return this.format === 1 || rules.rules.format === 1 ? [] : this.#database.newFields(rules);
  }

  /** In format 1, SQLite frees the pages of a document when it is removed. */
  async expunge(): Promise<void> {
    if (this.format > 1) await this.#database.expunge();
  }

  /** Checks the whole copy now, without pauses. @throws DamagedStoreError */
  check(): Promise<void> {
    return this.#database.check();
  }

  /** Resolves when no rebuild is running or due. */
  settled(): Promise<void> {
    return this.#database.maintenance.untilIdle();
  }

  async convert(): Promise<void> {
    if (this.#isReplacing) await this.#turns.run(() => this.#finishReplacing());
    if (this.format === 1)
      this.#converting ??= this.#convert().finally(() => (this.#converting = undefined));
    await this.#converting;
    await this.#oldFilesRemoved;
  }

  async close(): Promise<void> {
    this.#points.close();
    // The next step of a conversion then fails.
    await this.#turns.run(() => this.#database.close());
    if (this.#converting !== undefined) await ended(this.#converting);
    await this.#oldFilesRemoved;
  }

  async #checkRanges(command: RangesCommand, index: IndexIdentity): Promise<Uint8Array> {
    const rules = await this.#deps.rulesOf(index);
    if (this.format === 1 || rules.rules.format === 1) return encodeReply({ kind: "done" });
    const facts = {
      kind: "done",
      digest: rules.mapping.digest,
      isEmpty: this.sizes.documentsCount === 0,
    } as const;
    for (const range of rules.rangesOf(command)) {
      if (await this.#database.excludes(range, rules))
        return encodeReply({ ...facts, isExcluded: true });
    }
    return encodeReply(facts);
  }

  async #convert(): Promise<void> {
    const old = this.#database;
    let draft: CopyDatabase | undefined;
    await old.inWriter("findFormat");
    try {
      await requireSpace(old, convertedShare);
      const path = join(this.#folder, draftName);
      const opened = (draft = await CopyDatabase.open(path, {
        ...this.#deps,
        onDamage: undefined,
      }));
      this.conversion = new Conversion(old, opened, this.#turns);
      await this.conversion.run(() => this.#replaceWith(opened));
    } catch (error) {
      // Damage in the new files is no reason to give up the old ones.
      throw error instanceof DamagedStoreError && !old.isDamaged ? new Error(error.message) : error;
    } finally {
      this.conversion = undefined;
      await draft?.close();
      if (old === this.#database && !this.#isReplacing) await this.#removeUnusedFiles();
    }
  }

  async #replaceWith(draft: CopyDatabase): Promise<void> {
    this.conversion = undefined;
    await draft.inWriter("resetWal");
    await draft.close();
    await this.#database.inWriter("prepareMove", draft.path);
    this.#isReplacing = true;
    await this.#finishReplacing();
  }

  /** Must run in a turn. It can be repeated after a failure, such as a full disk. */
  async #finishReplacing(): Promise<void> {
    if (!this.#isReplacing) return;
    const [old, path] = [this.#database, join(this.#folder, databaseNameOf(2))];
    await old.inWriter("move", join(this.#folder, draftName), path);
    this.#database = await CopyDatabase.open(path, this.#deps);
    this.#isReplacing = false;
    this.#oldFilesRemoved = old.close().then(() => this.#removeUnusedFiles());
  }

  /** If this fails, the next start removes them. */
  #removeUnusedFiles(): Promise<void> {
    return ended(findFormat(this.#folder, this.#deps));
  }
}

export function pointsOf(deps: DatabaseDeps, freeze: () => Promise<FrozenCopy>): HeldPoints {
  const newId = (): string => randomBytes(12).toString("base64url");
  const { pointTotals: totals, watchOwner } = deps;
  return new HeldPoints({ clock: nodeClock, totals, watchOwner, newId, freeze });
}

export async function runCommand(
  points: HeldPoints,
  command: Command,
  payload: Buffer,
): Promise<Uint8Array> {
  if (command.is === "cancel") cancelSearch(command.searchId);
  else if (command.is !== "ranges") return points.run(command, payload);
  return encodeReply({ kind: "done" });
}

/** Returns all paths that the threads use for the store in a folder. */
export function pathsIn(folder: string): string[] {
  return [1, 2]
    .map(databaseNameOf)
    .concat(draftName)
    .map((name) => join(folder, name));
}

async function findFormat(folder: string, { threads }: DatabaseDeps): Promise<number | undefined> {
  const reply = await threads.writer.callOnce({
    name: "findFormat",
    path: join(folder, databaseNameOf(2)),
    rest: [],
  });
  if ("failure" in reply) throw errorOf(reply.failure);
  return reply.result as number | undefined;
}
