/**
 * Fills an empty store from a chain: the base, the log up to the mark of the snapshot, and for a
 * later moment more of the log. Each batch stores a cursor, so a restore resumes after a restart.
 */
import { status } from "@grpc/grpc-js";

import { assertDefined } from "../../../common/base/assert.js";
import type { SnapshotSource__Output } from "../../../common/generated/quidditch/data/SnapshotSource.js";
import { chainFolder, clusterOfKey, damagedName } from "../../../common/repository/keys.js";
import { readStoredShard, type StoredShard } from "../../../common/repository/manifest.js";
import { BadObjectError } from "../../../common/repository/object-store.js";
import { ended } from "../async.js";
import { CallError, invalid } from "../call-error.js";
import type { Run } from "../replication/history.js";
import { decodeEntry, endOf, noBytes, type WireDocument } from "../replication/messages.js";
import {
  isConsistent,
  type LogChange,
  type RestoreCursor,
  type ShardLog,
} from "../replication/shard-log.js";
import {
  decodeChainHead,
  decodeItems,
  decodePage,
  headName,
  logName,
  partName,
  pointOf,
  type ClockCorrection,
  parseCorrectionName,
  withdrawalName,
  type ChainPoint,
} from "./chain-format.js";
import { ChainListing, type PathStep } from "./chain-listing.js";
import { partsPerTurnMax, restoreBatchBytesTarget } from "./limits.js";
import type { ReadObject, Repository } from "./repository.js";
import { correctedMsOf } from "./clock-corrections.js";

interface RestoreJob {
  readonly source: SnapshotSource__Output;
  readonly repository: Repository;
  readonly shard: number;
  readonly log: ShardLog;
  /** Begins the history of the restored copy. */
  readonly run: Omit<Run, "first">;
  readonly signal: AbortSignal;
  readonly onProgress: () => void;
}

export class DamagedSnapshotError extends CallError {
  constructor(reason: string) {
    super(status.DATA_LOSS, reason);
  }
}

/** @throws DamagedSnapshotError after it has tried to mark the chain as damaged. */
export async function restoreShard(job: RestoreJob): Promise<void> {
  const { source, repository, shard, log, signal } = job;
  // A cancelled attempt can still be storing a batch.
  await log.exclusively(() => Promise.resolve());
  if (isConsistent(log.progress) && log.progress.end.position > 0) return;
  const { manifest_folder: manifest, index_uuid: indexUuid } = source;
  const read = async (key: string): Promise<Uint8Array> =>
    (await repository.read(key, signal)).content;
  const stored = await repository.slots.restores
    .run(signal, () => readStoredShard(read, manifest, indexUuid, shard))
    .catch(rethrow);
  if (stored === undefined) throw invalid(`${manifest} lacks shard ${shard} of ${indexUuid}`);
  const clusterUuid = clusterOfKey(manifest);
  const folder = chainFolder({ clusterUuid, indexUuid, shard, chain: stored.chain });
  try {
    await new ShardRestore(job, stored, folder).run().catch(rethrow);
  } catch (error) {
    // The write is rejected in a read-only repository, and for a chain of another cluster.
    if (error instanceof DamagedSnapshotError)
      await ended(repository.write(folder + damagedName, noBytes, signal));
    throw error;
  }
}

/** Gives the error about a bad object a status that ends the attempts of a recovery. */
function rethrow(error: unknown): never {
  if (!(error instanceof BadObjectError)) throw error;
  if (error.fault !== "from a newer release") throw new DamagedSnapshotError(error.message);
  throw new CallError(status.UNIMPLEMENTED, `${error.message}; upgrade the data nodes`);
}

class ShardRestore {
  readonly #job: RestoreJob;
  readonly #stored: StoredShard;
  readonly #folder: string;
  #corrections: readonly ClockCorrection[] = [];

  constructor(job: RestoreJob, stored: StoredShard, folder: string) {
    this.#job = job;
    this.#stored = stored;
    this.#folder = folder;
  }

  get #cursor(): RestoreCursor {
    return assertDefined(this.#job.log.progress.restore, "the restore has begun");
  }

  async run(): Promise<void> {
    const { repository, source, run, signal } = this.#job;
    const partsCount = await this.#inSlot(() => this.#begin());
    while (this.#cursor.partsCount < partsCount)
      await this.#inSlot(() => this.#applyParts(partsCount));
    const names = await this.#inSlot(() => repository.namesIn(this.#folder, signal));
    const listing = new ChainListing(names);
    const untilMs = source.until_ms ?? Infinity;
    this.#corrections = correctionsOf(untilMs, names, this.#stored);
    const hasMark = await this.#replayToMark(listing, untilMs);
    if (hasMark && (source.is_latest || source.until_ms !== undefined))
      await this.#replay(listing.newestPath(pointOf(this.#cursor.mark)), untilMs);
    // The history begins above position 0, so an empty replica must copy the documents.
    const { position, sequence } = this.#cursor.mark;
    const point = { position: position + 1, sequence, bytes: 0 };
    const runs = [{ ...run, first: point.position }];
    await this.#change({ restart: { floor: point, end: point, runs }, recovery: {} });
  }

  /** Returns false if the moment is before the mark, which only a chain without a base allows. */
  async #replayToMark(listing: ChainListing, untilMs: number): Promise<boolean> {
    const { mark, timeMs, docsCount: expected, hasWholeLog } = this.#stored;
    if (this.#cursor.mark.position > mark.position) return true;
    const path = listing.path(pointOf(this.#cursor.mark), pointOf(mark));
    if (path === undefined) throw this.#damage("does not lead to the position of the snapshot");
    await this.#replay(path, hasWholeLog && untilMs < timeMs ? untilMs : Infinity);
    if (this.#cursor.mark.position < mark.position) return false;
    const found = this.#job.log.sizes.documentsCount;
    if (found !== expected) throw this.#damage(`has ${found} documents instead of ${expected}`);
    return true;
  }

  /** Returns the number of parts of the base. */
  async #begin(): Promise<number> {
    const { start, partsCount } = decodeChainHead((await this.#download(headName)).content);
    if (this.#job.log.progress.restore === undefined) {
      const { totalBytes } = this.#stored;
      await this.#store([], { partsCount: 0, mark: start, bytes: 0, totalBytes });
    }
    return partsCount;
  }

  /** Downloads each part while the one before it is stored. */
  async #applyParts(partsCount: number): Promise<void> {
    const first = this.#cursor.partsCount;
    const end = Math.min(partsCount, first + partsPerTurnMax);
    let next = this.#download(partName(first));
    for (let number = first + 1; number <= end; number++) {
      const part = await next;
      if (number < end) next = this.#download(partName(number));
      next.catch(() => undefined);
      await this.#applyPart(part);
    }
  }

  /** After a restart, the first batches of a part are applied again, which changes nothing. */
  async #applyPart({ content, storedBytes }: ReadObject): Promise<void> {
    const before = this.#cursor;
    const after = {
      ...before,
      partsCount: before.partsCount + 1,
      bytes: before.bytes + storedBytes,
    };
    for (const { items, isLast } of batchesOf(decodeItems(content))) {
      await this.#store(items.flatMap(decodePage), isLast ? after : before);
    }
  }

  async #replay(path: readonly PathStep[], untilMs: number): Promise<void> {
    const corrections = this.#corrections.filter((one) => path.some((step) => isIn(step, one)));
    for (const step of path) {
      await this.#inSlot(() => this.#applyEntries(step, untilMs, corrections));
      if (this.#cursor.mark.position < step.throughPosition) return;
    }
  }

  /** Stops before the first entry that is later than `untilMs`. */
  async #applyEntries(
    { object, throughPosition }: PathStep,
    untilMs: number,
    corrections: readonly ClockCorrection[],
  ): Promise<void> {
    const name = logName(object);
    const { content, storedBytes } = await this.#download(name);
    const all = decodeItems(content);
    const start = object.before.position;
    if (all.length !== object.position - start) throw this.#damage(`lacks entries in ${name}`);
    const bytes = this.#cursor.bytes + storedBytes;
    const needed = all.slice(this.#cursor.mark.position - start, throughPosition - start);
    for (const { items } of batchesOf(needed)) {
      const decoded = items.map((item) => decodeEntry(item).entry);
      const laterAt = decoded.findIndex((entry) => correctedMsOf(entry, corrections) > untilMs);
      const entries = laterAt < 0 ? decoded : decoded.slice(0, laterAt);
      const last = entries.at(-1);
      if (last === undefined) return;
      const mark = { ...endOf(last), runId: last.run_id };
      const documents = entries.flatMap((entry) => entry.documents);
      await this.#store(documents, { ...this.#cursor, mark, bytes });
      if (laterAt >= 0) return;
    }
  }

  /** To a peer recovery, the copy looks like any unfinished one. */
  #store(documents: WireDocument[], restore: RestoreCursor): Promise<void> {
    const { mark } = restore.mark.position > this.#stored.mark.position ? restore : this.#stored;
    return this.#change({
      repair: { ids: [], documents },
      recovery: { snapshotAfterId: "", ahead: mark, restore },
    });
  }

  #change(change: LogChange): Promise<void> {
    const { log, signal, onProgress } = this.#job;
    return log.exclusively(async () => {
      signal.throwIfAborted();
      await log.change(change);
      onProgress();
    });
  }

  #download(name: string): Promise<ReadObject> {
    return this.#job.repository.download(this.#folder + name, this.#job.signal);
  }

  /** Shards take turns, so that all of them make progress. */
  #inSlot<Result>(step: () => Promise<Result>): Promise<Result> {
    return this.#job.repository.slots.restores.run(this.#job.signal, step);
  }

  #damage(text: string): DamagedSnapshotError {
    return new DamagedSnapshotError(`the chain ${this.#folder} ${text}`);
  }
}

/** A clock that was set back to before a plausible mark has become wrong, and not right. */
function correctionsOf(
  untilMs: number,
  names: readonly string[],
  { timeMs: markMs }: StoredShard,
): ClockCorrection[] {
  return names
    .flatMap((name) => parseCorrectionName(name) ?? [])
    .filter((one) => !names.includes(withdrawalName(one)))
    .filter(({ timeMs }) => timeMs >= markMs || markMs > untilMs);
}

function isIn({ object, throughPosition }: PathStep, { position, run }: ChainPoint): boolean {
  return run === object.run && position > object.before.position && position <= throughPosition;
}

/** Yields at least one batch. */
export function* batchesOf(
  all: readonly Uint8Array[],
): Generator<{ items: Uint8Array[]; isLast: boolean }> {
  let items: Uint8Array[] = [];
  let bytes = 0;
  for (const item of all) {
    if (bytes >= restoreBatchBytesTarget) {
      yield { items, isLast: false };
      items = [];
      bytes = 0;
    }
    items.push(item);
    bytes += item.length;
  }
  yield { items, isLast: true };
}
