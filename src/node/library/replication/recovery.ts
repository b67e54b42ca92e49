/**
 * Brings a copy up to date with its primary, in steps that each survive a restart.
 *
 * An empty copy first asks for an image: the stored bytes of the primary's documents and log at one
 * moment. It then has a common position, and indexes only the later writes.
 *
 * If both logs have a common position, the copy drops its later entries and reads those of the
 * primary. Otherwise, it reads the primary's log and a snapshot of its documents. An empty copy
 * reads them in the primary's order of storage, and any other in the order of their IDs. Writes
 * continue meanwhile, so a repair or a part of the snapshot can be ahead of the copy's log.
 * Replaying an entry overwrites its documents, so both agree once the log has caught up.
 */
import { crc32 } from "node:zlib";

import { status } from "@grpc/grpc-js";

import { assertDefined } from "../../../common/base/assert.js";
import { CallError } from "../call-error.js";
import type { RecoveryAttempt } from "../copies/recoveries.js";
import type { StoredDocument } from "../engine.js";
import { commonPosition, contains, endMark, type History, truncated } from "./history.js";
import { commitWaitMsMax, fetchDeadlineMs } from "./limits.js";
import {
  bytesOf,
  historyOf,
  type ImagePart,
  noBytes,
  type Request,
  type Response,
} from "./messages.js";
import { consecutiveAfter } from "./replica.js";
import { type ReplicationDeps, targetOf } from "./replication-deps.js";
import { compareIds, isConsistent, type LogChange, type ShardLog } from "./shard-log.js";
import type { SpeedLimit } from "./speed-limit.js";
import type { StoredCopy } from "./stored-copy.js";

type Fetched = Omit<Response<"Fetch">, "history"> & { readonly history: History };

export class Recovery {
  readonly #deps: ReplicationDeps;
  readonly #limit: SpeedLimit;
  readonly #copy: StoredCopy;
  readonly #log: ShardLog;
  readonly #attempt: RecoveryAttempt;
  /** The end of the primary's log in its first response. */
  #backlogPosition: number | undefined;

  constructor(
    deps: ReplicationDeps,
    limit: SpeedLimit,
    copy: StoredCopy,
    attempt: RecoveryAttempt,
  ) {
    this.#deps = deps;
    this.#limit = limit;
    this.#copy = copy;
    this.#log = copy.log;
    this.#attempt = attempt;
  }

  async run(): Promise<void> {
    const { source, signal } = this.#attempt;
    // After the entries that it is storing, the copy accepts no more, so only this class changes
    // it.
    signal.throwIfAborted();
    this.#copy.isJoining = false;
    await this.#log.exclusively(() => Promise.resolve());
    while (!(await this.#step())) signal.throwIfAborted();
    signal.throwIfAborted();
    // A primary that restarts must find the copy following, even if its response is still under
    // way.
    this.#copy.isJoining = true;
    const limits = { deadlineMs: commitWaitMsMax, signal };
    await this.#deps.links.call(source.address, "Join", this.#names(), limits);
  }

  /** Returns true if the copy has all that the primary had a moment ago. */
  async #step(): Promise<boolean> {
    const { history, entries, image } = await this.#fetch(this.#imageRequest());
    if (image) {
      await this.#copyImage(image);
      return false;
    }
    const position = this.#positionIn(history);
    this.#backlogPosition ??= history.end.position;
    if (position === undefined) await this.#startSnapshot(history);
    else if (position < this.#log.progress.end.position) await this.#dropAfter(position, history);
    else {
      await this.#replay(position, entries);
      const { end, snapshotAfterId } = this.#log.progress;
      if (end.position < history.end.position) return false;
      if (snapshotAfterId === undefined) return isConsistent(this.#log.progress);
      await this.#copyPage(snapshotAfterId);
    }
    return false;
  }

  #imageRequest(cursor = this.#log.progress.image?.cursor ?? ""): Partial<Request<"Fetch">> {
    const { imageKind, progress } = this.#log;
    // After an image without documents and entries, the store could receive it again forever.
    return imageKind === undefined || progress.end.position > 0
      ? {}
      : { image_kind: imageKind, image_cursor: cursor };
  }

  /** The primary reads each part while this copy stores the one before it. */
  async #copyImage(first: ImagePart): Promise<void> {
    for (let next: ImagePart | null = first; next !== null;) {
      const part: ImagePart = next;
      if (crc32(part.bytes) !== part.checksum)
        throw new CallError(status.UNAVAILABLE, "a part of the image was damaged on its way");
      const { next_cursor: cursor } = part;
      const fetching = cursor === "" ? undefined : this.#fetch(this.#imageRequest(cursor));
      fetching?.catch(() => undefined);
      await this.#exclusively(() => this.#log.addImagePart(part));
      if (cursor === "") {
        const fields = { event: "image-received", shard: this.#copy.key, bytes: part.total_bytes };
        this.#deps.logger.info(fields, "A new copy has the segments of its primary");
      }
      await this.#slowDown(part.bytes.length);
      next = (await fetching)?.image ?? null;
    }
  }

  /** Returns the common position, or undefined if only a snapshot can update the documents. */
  #positionIn(history: History): number | undefined {
    const { progress } = this.#log;
    if (progress.ahead !== undefined && !contains(history, progress.ahead)) return undefined;
    return commonPosition(progress, history);
  }

  async #replay(position: number, sent: readonly Buffer[]): Promise<void> {
    const entries = consecutiveAfter(position, sent);
    if (entries.length === 0) return;
    await this.#change({ entries });
    // With a limit on new writes, a recovery might never catch up.
    if (position >= (this.#backlogPosition ?? 0)) return;
    await this.#slowDown(entries.reduce((sum, { bytes }) => sum + bytes.length, 0));
  }

  /** The old documents stay until the snapshot replaces them: they may be the last ones. */
  async #startSnapshot(history: History): Promise<void> {
    const restart = truncated(history, history.floor);
    await this.#change({ restart, recovery: { snapshotAfterId: "" } });
  }

  async #dropAfter(position: number, known: History): Promise<void> {
    const divergence = await this.#log.divergenceAfter(position, this.#deps.tuning.repairBytesMax);
    if (divergence === undefined) return this.#startSnapshot(known);
    const { start: truncate, ids } = divergence;
    if (ids.length === 0) return this.#change({ truncate });
    const { history, repair } = await this.#fetch({
      after_position: position,
      diverged_ids: [...ids],
    });
    if (this.#positionIn(history) !== position) return;
    if (repair === null) return this.#startSnapshot(history);
    const { snapshotAfterId } = this.#log.progress;
    await this.#change({
      truncate,
      repair,
      recovery: { snapshotAfterId, ahead: endMark(history) },
    });
  }

  async #copyPage(afterId: string): Promise<void> {
    const cursor = afterId === "" ? await this.#storedCursor() : undefined;
    const page = await this.#fetch({
      after_id: afterId,
      ...(cursor !== undefined && { stored_cursor: cursor }),
    });
    const { history, documents } = page;
    if (this.#positionIn(history) !== this.#log.progress.end.position) return;
    if (page.stored_cursor !== undefined) return this.#addStoredPage(page);
    const lastId = documents.at(-1)?.id;
    const changed = new Map(documents.map((document) => [document.id, document]));
    for await (const own of this.#ownDocuments(afterId, lastId)) {
      const extraIds = own.map(({ id }) => id).filter((id) => !changed.has(id));
      if (extraIds.length > 0) await this.#change({ repair: { ids: extraIds, documents: [] } });
      for (const one of own) if (isSameDocument(one, changed.get(one.id))) changed.delete(one.id);
    }
    await this.#change({
      repair: { ids: [...changed.keys()], documents: [...changed.values()] },
      recovery: { snapshotAfterId: lastId, ahead: endMark(history) },
    });
    await this.#slowDown(bytesOf(documents));
  }

  /** Returns undefined if the copy has old documents: only a snapshot by ID finds the extra ones. */
  async #storedCursor(): Promise<string | undefined> {
    const { storedCursor } = this.#log.progress;
    if (storedCursor !== undefined) return storedCursor;
    return this.#log.use(async (store) => {
      const isEmpty = store.scanStored !== undefined && (await store.scan("", 1)).length === 0;
      return isEmpty ? "" : undefined;
    });
  }

  async #addStoredPage({
    history,
    documents,
    stored_cursor: storedCursor,
  }: Fetched): Promise<void> {
    const rest = storedCursor === "" ? {} : { snapshotAfterId: "", storedCursor };
    await this.#change({
      repair: { ids: [], documents },
      recovery: { ...rest, ahead: endMark(history) },
    });
    await this.#slowDown(bytesOf(documents));
  }

  /** Yields the documents of this copy up to and including `lastId`, or up to the end. */
  async *#ownDocuments(
    afterId: string,
    lastId: string | undefined,
  ): AsyncGenerator<readonly StoredDocument[]> {
    const { batchBytesTarget } = this.#deps.tuning;
    for (let id = afterId; id !== lastId;) {
      const from = id;
      const page = await this.#log.use((store) => store.scan(from, batchBytesTarget));
      const within = page.filter((one) => lastId === undefined || compareIds(one.id, lastId) <= 0);
      yield within;
      if (page.length === 0 || within.length < page.length) return;
      id = assertDefined(page.at(-1), "the page is not empty").id;
    }
  }

  async #fetch(wanted: Partial<Request<"Fetch">>): Promise<Fetched> {
    const { source, signal } = this.#attempt;
    const { position } = this.#log.progress.end;
    const request = { ...this.#names(), after_position: position, diverged_ids: [], ...wanted };
    const limits = { deadlineMs: fetchDeadlineMs, signal };
    const response = await this.#deps.links.call(source.address, "Fetch", request, limits);
    signal.throwIfAborted();
    return { ...response, history: historyOf(response.history) };
  }

  #change(change: LogChange): Promise<void> {
    return this.#exclusively(() => this.#log.change(change));
  }

  #exclusively(change: () => Promise<void>): Promise<void> {
    return this.#log.exclusively(async () => {
      this.#attempt.signal.throwIfAborted();
      await change();
      this.#attempt.onProgress();
    });
  }

  async #slowDown(bytes: number): Promise<void> {
    await this.#limit.take(bytes, this.#attempt.signal);
    this.#attempt.onProgress();
  }

  #names(): Request<"Join"> {
    const { record } = this.#copy;
    const target = targetOf(this.#deps, record, "");
    return { target, allocation_id: record.allocationId, term: this.#attempt.source.term };
  }
}

function isSameDocument(
  { sequence, term, version, body }: StoredDocument,
  other: StoredDocument | undefined,
): boolean {
  const hasSameNumbers =
    sequence === other?.sequence && term === other.term && version === other.version;
  return hasSameNumbers && Buffer.compare(body ?? noBytes, other.body ?? noBytes) === 0;
}
