/**
 * One shard copy. It has one database, which a conversion replaces. Invariant: as soon as the
 * folder has a database of format 2, that one has all batches, and the old one gets no further batch.
 */
import { join } from "node:path";
import { errorText } from "../../base/errors.js";
import { ended, Mutex } from "../../node-library/async.js";
import { DamagedStoreError } from "../../node-library/engine.js";
import type {
  IndexIdentity,
  LogRecord,
  NewField,
  ShardStore,
  StoreBatch,
} from "../../node-library/engine.js";
import type { StoredDocument, StoredPage, StoreSizes } from "../../node-library/engine.js";
import { errorOf } from "../database/failures.js";
import { conversionName, databaseNameOf } from "../database/files.js";
import { Conversion, requireSpace } from "./conversion.js";
import { CopyDatabase, type DatabaseDeps } from "./copy-database.js";

/** The new files usually have a quarter of the size of the old ones. */
const convertedShare = 1 / 2;

export class SqliteStore implements ShardStore {
  conversion: Conversion | undefined;
  readonly #folder: string;
  readonly #deps: DatabaseDeps;
  readonly #turns = new Mutex();
  #database: CopyDatabase;
  #converting: Promise<void> | undefined;
  /** Set if it is unknown which database the next start will find. */
  #failure: Error | undefined;

  /** @param format For a new store. */
  static async open(folder: string, format: number, deps: DatabaseDeps): Promise<SqliteStore> {
    const name = databaseNameOf((await findFormat(folder, deps)) ?? format);
    return new SqliteStore(folder, deps, await CopyDatabase.open(join(folder, name), deps));
  }

  private constructor(folder: string, deps: DatabaseDeps, database: CopyDatabase) {
    this.#folder = folder;
    this.#deps = deps;
    this.#database = database;
  }

  get sizes(): StoreSizes {
    return this.#database.sizes;
  }

  get format(): number {
    return this.#database.format;
  }

  progress(): Promise<string> {
    return this.#database.inWriter("progress");
  }

  apply(batch: StoreBatch): Promise<void> {
    return this.#turns.run(async () => {
      if (this.#failure !== undefined) throw this.#failure;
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

  scanStored(cursor: string, bytesTarget: number): Promise<StoredPage> {
    return this.#database.inWriter("scanStored", cursor, bytesTarget);
  }

  readLog(afterPosition: number, bytesTarget: number): Promise<readonly LogRecord[]> {
    return this.#database.inWriter("readLog", afterPosition, bytesTarget);
  }

  findRequests(requestIds: readonly string[]): Promise<readonly LogRecord[]> {
    return this.#database.inWriter("findRequests", requestIds);
  }

  async search(query: Uint8Array, index: IndexIdentity): Promise<Uint8Array> {
    const rules = await this.#deps.rulesOf(index);
    const database = this.#database;
    return database.search(query, rules).catch((error: unknown) => {
      if (database === this.#database) throw error;
      return this.#database.search(query, rules);
    });
  }

  async newFields(): Promise<readonly NewField[]> {
    const rules = await this.#deps.rulesOf(this.#deps.index());
    return this.format === 1 || rules.rules.format === 1 ? [] : this.#database.newFields(rules);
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
    if (this.#failure !== undefined) throw this.#failure;
    if (this.format === 1)
      this.#converting ??= this.#convert().finally(() => (this.#converting = undefined));
    await this.#converting;
  }

  async close(): Promise<void> {
    // The next step of a conversion then fails.
    await this.#turns.run(() => this.#database.close());
    if (this.#converting !== undefined) await ended(this.#converting);
  }

  async #convert(): Promise<void> {
    const old = this.#database;
    let draft: CopyDatabase | undefined;
    await old.inWriter("findFormat");
    try {
      await requireSpace(old, convertedShare);
      const path = join(this.#folder, conversionName, databaseNameOf(2));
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
      if (old !== this.#database) await old.close();
      // If this fails, the next start removes the unused files.
      if (this.#failure === undefined) await ended(findFormat(this.#folder, this.#deps));
    }
  }

  async #replaceWith(draft: CopyDatabase): Promise<void> {
    const path = join(this.#folder, databaseNameOf(2));
    this.conversion = undefined;
    await draft.inWriter("resetWal");
    await draft.close();
    try {
      await this.#database.inWriter("move", draft.path, path);
      this.#database = await CopyDatabase.open(path, this.#deps);
    } catch (error) {
      this.#failure = new Error(`the last step of a conversion has failed: ${errorText(error)}`);
      throw this.#failure;
    }
  }
}

/** Returns all paths that the threads use for the store in a folder. */
export function pathsIn(folder: string): string[] {
  return [1, 2]
    .map(databaseNameOf)
    .concat(join(conversionName, databaseNameOf(2)))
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
