/**
 * Checks that a location is the repository. A missing mount looks like an empty repository, or like
 * another one. So a folder is checked before each change. A bucket cannot be exchanged unnoticed,
 * and each request costs money, so its check counts for a minute.
 */
import type { Clock } from "../../../common/base/clock.js";
import type { Repository__Output } from "../../../common/generated/quidditch/data/Repository.js";
import { formatKey, formatOf, idsFolder } from "../../../common/repository/keys.js";
import { BadObjectError, type SealedStore } from "../../../common/repository/object-store.js";
import { textOf } from "../call-error.js";
import { bucketCheckMs } from "./limits.js";

export interface CheckedFolder {
  readonly settings: Repository__Output;
  readonly store: SealedStore;
  readonly clusterUuid: string;
  /** Undefined for format 1, for a read-only repository, and for the folder of another cluster. */
  readonly id: string | undefined;
}

export class FolderChecks {
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** Aborts the checks of buckets, which several calls share. */
  readonly #stopping: AbortSignal;
  readonly #recent = new Map<string, { readonly atMs: number; readonly check: Promise<void> }>();

  constructor(clock: Pick<Clock, "monotonicMs">, stopping: AbortSignal) {
    this.#clock = clock;
    this.#stopping = stopping;
  }

  async require(folder: CheckedFolder, signal: AbortSignal): Promise<void> {
    const { type, client, bucket, base_path: basePath } = folder.settings;
    if (type !== "s3") return check(folder, signal);
    const nowMs = this.#clock.monotonicMs();
    for (const [key, { atMs }] of this.#recent) {
      if (nowMs - atMs >= bucketCheckMs) this.#recent.delete(key);
    }
    const key = JSON.stringify([client, bucket, basePath, folder.clusterUuid, folder.id]);
    const known = this.#recent.get(key);
    if (known !== undefined) return unlessAborted(known.check, signal);
    const entry = { atMs: nowMs, check: check(folder, this.#stopping) };
    this.#recent.set(key, entry);
    entry.check.catch(() => this.#recent.get(key) === entry && this.#recent.delete(key));
    return unlessAborted(entry.check, signal);
  }
}

async function unlessAborted(work: Promise<void>, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted();
  const aborted = Promise.withResolvers<never>();
  const abort = (): void => {
    aborted.reject(signal.reason);
  };
  signal.addEventListener("abort", abort);
  try {
    await Promise.race([work, aborted.promise]);
  } finally {
    signal.removeEventListener("abort", abort);
  }
}

async function check(
  { store, clusterUuid, id }: CheckedFolder,
  signal: AbortSignal,
): Promise<void> {
  const read = async (key: string, conclusion: string): Promise<Uint8Array> => {
    try {
      return (await store.read(key, signal)).content;
    } catch (error) {
      if (!(error instanceof BadObjectError)) throw error;
      const advice = error.fault === "missing" ? `${conclusion}; ${mountAdvice}` : repairAdvice;
      throw new Error(textOf(error) + advice, { cause: error });
    }
  };
  const format = formatKey(clusterUuid);
  if (formatOf(await read(format, "")) === undefined) {
    throw new Error(`the object ${format} is from a newer release; upgrade this node`);
  }
  if (id !== undefined) await read(idsFolder(clusterUuid) + id, ", so this is another repository");
}

const mountAdvice =
  "check that all data nodes mount the same storage, or register it again if it was erased";
const repairAdvice = "; register the repository again";
