/**
 * Fills a database of format 2 from one of format 1, which keeps serving. The steps take turns with
 * the batches of the copy, and each batch also changes the new database. So a document that was
 * copied once stays equal in both.
 *
 * A conversion restarts after a crash, so it stores no progress. It compares all documents before
 * the file is renamed. Until its index switches, a converted copy rejects the searches that format
 * 1 rejects.
 */
import type { Mutex } from "../../library/async.js";
import type { StoreBatch, StoredDocument } from "../../library/engine.js";
import { conversionReserveBytesMax, conversionReserveBytesMin } from "../limits.js";
import type { CopyDatabase } from "./copy-database.js";
import { unpacked } from "./packed-documents.js";

const nothing: StoreBatch = { log: [], removedIds: [], documents: [], progress: "" };
/** A step of the log is larger than any batch, so that it catches up. */
const pagesPerStep = { documents: 32, log: 512 };

export class Conversion {
  documentsCount = 0;
  readonly #old: CopyDatabase;
  readonly #new: CopyDatabase;
  readonly #turns: Mutex;
  /** The last position that was copied, and that the old log still has. */
  #logPosition = -1;
  #failure: { readonly error: unknown } | undefined;

  constructor(from: CopyDatabase, to: CopyDatabase, turns: Mutex) {
    this.#old = from;
    this.#new = to;
    this.#turns = turns;
  }

  /** Must follow each batch of the old database in the same turn. A failure only ends the conversion. */
  async repeat(batch: StoreBatch): Promise<void> {
    this.#logPosition = Math.min(this.#logPosition, batch.dropLogAfter ?? Infinity);
    if (this.#failure !== undefined) return;
    await this.#new.apply({ ...batch, log: [] }).catch((error: unknown) => {
      this.cancel(error);
    });
  }

  cancel(error: unknown): void {
    this.#failure ??= { error };
  }

  /** @param replace Runs in the turn in which both databases have become equal. */
  async run(replace: () => Promise<void>): Promise<void> {
    await this.#forEachPage(async (documents) => {
      await this.#new.apply({ ...nothing, documents });
      this.documentsCount = this.#new.sizes.documentsCount;
    });
    await this.#forEachPage(async (documents) => {
      const copies = await this.#new.inWriter(
        "read",
        documents.map(({ id }) => id),
        Infinity,
      );
      const lost = documents.find((document, at) => !isEqual(document, copies[at]));
      if (lost !== undefined) throw new Error(`the converted document [${lost.id}] differs`);
    });
    const isComplete = (): Promise<boolean> =>
      Promise.resolve(this.#old.sizes.documentsCount === this.#new.sizes.documentsCount);
    if (!(await this.#step(isComplete))) {
      // A damaged page can hide rows without an error.
      await this.#old.check();
      throw new Error("the converted files have another number of documents");
    }
    for (let isDone = false; !isDone;) {
      isDone = await this.#step(async () => {
        if (!(await this.#copyLog())) return false;
        await replace();
        return true;
      });
    }
  }

  async #forEachPage(use: (documents: readonly StoredDocument[]) => Promise<void>): Promise<void> {
    const bytesTarget = pagesPerStep.documents * this.#new.blockSizes.pageBytesTarget;
    for (let cursor: string | undefined = ""; cursor !== undefined;) {
      const from: string = cursor;
      cursor = await this.#step(async () => {
        const page = await this.#old.inWriter("scanStored", from, bytesTarget);
        await use(unpacked(page.documents));
        return page.cursor;
      });
    }
  }

  /** Returns true at the end of the log. */
  async #copyLog(): Promise<boolean> {
    const bytesTarget = pagesPerStep.log * this.#new.blockSizes.pageBytesTarget;
    const log = await this.#old.inWriter("readLog", this.#logPosition, bytesTarget);
    await this.#new.apply({ ...nothing, log, progress: await this.#old.inWriter("progress") });
    this.#logPosition = log.at(-1)?.position ?? this.#logPosition;
    return (await this.#old.inWriter("readLog", this.#logPosition, 1)).length === 0;
  }

  async #step<Result>(work: () => Promise<Result>): Promise<Result> {
    // Waiting within the turn would delay the batches of the copy.
    await this.#new.maintenance.untilSealed();
    await requireSpace(this.#old, 0);
    return this.#turns.run(() => {
      if (this.#failure !== undefined) throw this.#failure.error;
      return work();
    });
  }
}

/** A conversion leaves a reserve, because a full disk would fail the writes of all copies. */
export async function requireSpace(old: CopyDatabase, shareOfOldFiles: number): Promise<void> {
  const { diskBytes } = old.sizes;
  const reserveBytes = Math.min(
    conversionReserveBytesMin + diskBytes / 2,
    conversionReserveBytesMax,
  );
  const missingBytes =
    shareOfOldFiles * diskBytes + reserveBytes - (await old.inWriter("freeBytes"));
  if (missingBytes <= 0) return;
  throw new Error(
    `the disk lacks space for the new files; free at least ${Math.ceil(missingBytes / 2 ** 20)} MiB`,
  );
}

function isEqual(
  { sequence, term, version, body }: StoredDocument,
  other: StoredDocument | undefined,
): boolean {
  if (sequence !== other?.sequence || term !== other.term || version !== other.version)
    return false;
  return body && other.body ? Buffer.compare(body, other.body) === 0 : body === other.body;
}
