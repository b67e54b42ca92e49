/**
 * A copy while it acts as primary: it serves writes, reads, searches and recoveries. It ends when
 * the copy loses its authority. The next authority starts a new primary, even in the same term.
 */
import { status } from "@grpc/grpc-js";

import type { TimerHandle } from "../../../common/base/clock.js";
import { CallError, overloadedNode, textOf } from "../call-error.js";
import type { Authority } from "../copies/controlled-copy.js";
import type { ShardStore } from "../engine.js";
import { commitWaitMsMax, objectBytes, termAgeMsMax, trimIntervalMs } from "./limits.js";
import {
  bufferOf,
  bytesOf,
  type Request,
  type Response,
  wireDocument,
  wireHistory,
} from "./messages.js";
import { PinnedImages } from "./pinned-images.js";
import { ReadQueue } from "./read-queue.js";
import { RecoveringCopies } from "./recovering-copies.js";
import { notPrimary, ReplicaGroup } from "./replica-group.js";
import type { ReplicationDeps } from "./replication-deps.js";
import { Retention } from "./retention.js";
import { isConsistent, type ShardLog } from "./shard-log.js";
import type { StoredCopy } from "./stored-copy.js";
import { UploadSource } from "./upload-source.js";
import { refusalOf, WriteQueue } from "./write-queue.js";

export class Primary {
  readonly #deps: ReplicationDeps;
  readonly #copy: StoredCopy;
  readonly #log: ShardLog;
  readonly #authority: Authority;
  readonly #runId: string;
  readonly #group: ReplicaGroup;
  readonly #recovering: RecoveringCopies;
  readonly #images: PinnedImages;
  readonly #uploads: UploadSource;
  readonly #retention: Retention;
  readonly #reads: ReadQueue;
  readonly #searches: ReadQueue;
  /** Undefined until the changes that began before this primary have ended. */
  #writes: WriteQueue | undefined;
  readonly #started: Promise<void>;
  #timer: TimerHandle | undefined;

  /** No other primary of any shard may ever have the same `runId`. */
  constructor(deps: ReplicationDeps, copy: StoredCopy, authority: Authority, runId: string) {
    this.#deps = deps;
    this.#copy = copy;
    this.#log = copy.log;
    this.#authority = authority;
    this.#runId = runId;
    this.#group = new ReplicaGroup(deps, copy, authority);
    this.#images = new PinnedImages(this.#group, runId);
    this.#recovering = new RecoveringCopies(this.#group, this.#images);
    this.#uploads = new UploadSource(this.#group, () => this.#isActive());
    this.#retention = new Retention(this.#group, this.#recovering, this.#uploads);
    this.#reads = new ReadQueue(deps.clock, deps.tuning.runningReadsCountMax);
    this.#searches = new ReadQueue(deps.clock, deps.tuning.runningReadsCountMax);
    this.#started = this.#start(runId).catch((error: unknown) => {
      this.#group.onReplaced(textOf(error));
    });
  }

  /** Undefined until the primary knows its replicas. */
  get uploads(): UploadSource | undefined {
    return this.#writes && this.#uploads;
  }

  /** Must be called after each change of the peers in the authority. */
  update(): void {
    if (this.#writes !== undefined) this.#group.update();
    this.#images.update();
  }

  end(): void {
    this.#images.end();
    this.#timer?.cancel();
    this.#group.end();
  }

  async write(request: Request<"Write">): Promise<Response<"Write">> {
    await this.#started;
    if (this.#writes === undefined) return refusalOf("REFUSAL_NOT_PRIMARY", -1);
    this.#uploads.noteWrite();
    return this.#writes.write(request);
  }

  async read({ ids, replica }: Request<"Read">): Promise<Response<"Read">> {
    await this.#requireActive();
    // A newer primary's write need only be seen if it was acknowledged before this call began.
    const isConfirmed = replica ? this.#group.isConfirmedBy(replica) : false;
    const confirmation = isConfirmed ? undefined : this.#group.confirmed(0, commitWaitMsMax);
    confirmation?.catch(() => undefined);
    const read = (): ReturnType<ShardStore["read"]> =>
      this.#deps.stats.timeSearch(this.#copy, () =>
        this.#log.use((store) => store.read(ids, this.#deps.tuning.batchBytesTarget)),
      );
    const results = await this.#reading(ids.length * objectBytes, () =>
      this.#reads.run(read, (found) => bytesOf(found.filter((one) => one !== undefined))),
    );
    const documents = results.flatMap((one) => (one?.body === undefined ? [] : wireDocument(one)));
    await this.#reading(bytesOf(documents), async () => {
      await confirmation;
      // The documents can be from writes that a promotion would still drop.
      await this.#group.committed(this.#log.visiblePosition, commitWaitMsMax);
    });
    return { ids_count: results.length, documents };
  }

  async search({ query, ...flags }: Request<"Search">): Promise<Response<"Search">> {
    await this.#requireActive();
    const { indexName: name, indexUuid: uuid } = this.#copy.record;
    const result = await this.#reading(objectBytes + query.length, async () => {
      if (flags.skips_queue === true) return this.#log.search(query, { name, uuid });
      if (flags.is_linearizable === true) await this.#group.confirmed(-1, commitWaitMsMax);
      if (this.#hasOldTerm) await this.#group.confirmed(-1, commitWaitMsMax);
      return this.#searches.run(
        () =>
          this.#deps.stats.timeSearch(this.#copy, () => this.#log.search(query, { name, uuid })),
        ({ length }) => length,
      );
    });
    if (flags.is_linearizable === true) {
      const { visiblePosition } = this.#log;
      await this.#group.committed(visiblePosition, commitWaitMsMax);
    }
    return { result: bufferOf(result) };
  }

  /** Like {@link search}, without the queue and the statistics. */
  async ask(query: Uint8Array): Promise<Buffer> {
    await this.#requireActive();
    if (this.#hasOldTerm) await this.#group.confirmed(-1, commitWaitMsMax);
    const { indexName: name, indexUuid: uuid } = this.#copy.record;
    return bufferOf(await this.#log.search(query, { name, uuid }));
  }

  /** A primary that cannot reach the masters learns of its successor only from its replicas. */
  get #hasOldTerm(): boolean {
    return this.#group.termAgeMs > termAgeMsMax;
  }

  async fetch(request: Request<"Fetch">): Promise<Response<"Fetch">> {
    await this.#requirePeer(request);
    const { allocation_id: id, after_position: position, image_kind: kind } = request;
    const empty = { entries: [], documents: [], repair: null, image: null };
    const image =
      kind === undefined
        ? undefined
        : await this.#images.partFor(id, kind, request.image_cursor ?? "");
    if (image !== undefined) return { ...empty, image, history: wireHistory(this.#log.progress) };
    return this.#log.exclusively(async () => {
      if (!this.#isActive()) throw notPrimary(this.#copy.key);
      const part = await this.#partFor(request);
      this.#recovering.noteFetch(id, position, part.entries?.length ?? 0);
      this.#images.release(id);
      return { ...empty, ...part, history: wireHistory(this.#log.progress) };
    });
  }

  async join(request: Request<"Join">): Promise<Response<"Join">> {
    await this.#requirePeer(request);
    await this.#group.join(request.allocation_id, commitWaitMsMax);
    return {};
  }

  #reading<Result>(bytes: number, work: () => Promise<Result>): Promise<Result> {
    const { reads } = this.#deps.budgets;
    if (reads.hasSpaceFor(bytes)) return reads.holding(bytes, work);
    throw overloadedNode();
  }

  async #partFor(request: Request<"Fetch">): Promise<Partial<Response<"Fetch">>> {
    const { after_id: afterId, after_position: position, diverged_ids: ids } = request;
    const { batchBytesTarget, repairBytesMax } = this.#deps.tuning;
    const log = this.#log;
    if (ids.length > 0) return { repair: (await log.repairOf(ids, repairBytesMax)) ?? null };
    const page =
      request.stored_cursor === undefined
        ? undefined
        : await this.#storedPage(request.stored_cursor);
    if (page !== undefined) return page;
    if (afterId !== undefined) {
      const documents = await log.use((store) => store.scan(afterId, batchBytesTarget));
      return { documents: documents.map(wireDocument) };
    }
    const { floor, end } = log.progress;
    if (position < floor.position || position >= end.position) return {};
    return { entries: (await log.entriesAfter(position, batchBytesTarget)).map(bufferOf) };
  }

  /** A cursor of the engine is valid only for one store, so this one begins with the ID of the run. */
  async #storedPage(given: string): Promise<Partial<Response<"Fetch">> | undefined> {
    const start = `${this.#runId} `;
    const cursor = given.startsWith(start) ? given.slice(start.length) : "";
    const page = await this.#log.use(async (store) =>
      store.scanStored?.(cursor, this.#deps.tuning.batchBytesTarget),
    );
    if (page === undefined) return undefined;
    const next = page.cursor === undefined ? "" : start + page.cursor;
    return { documents: page.documents.map(wireDocument), stored_cursor: next };
  }

  async #start(runId: string): Promise<void> {
    await this.#log.exclusively(async () => {
      if (this.#isActive() && !isConsistent(this.#log.progress)) await this.#adoptDocuments(runId);
    });
    if (!this.#isActive()) return;
    this.#writes = new WriteQueue(this.#group, this.#recovering, runId, () => this.#isActive());
    this.#group.update();
    this.#scheduleTrim();
  }

  /**
   * An operator has forced a copy with an unfinished recovery to become primary. No log describes
   * its documents, so it starts a history that it shares with no other copy.
   */
  async #adoptDocuments(runId: string): Promise<void> {
    const { end, ahead = end } = this.#log.progress;
    const sequence = Math.max(end.sequence, ahead.sequence);
    const point = { position: Math.max(end.position, ahead.position) + 1, sequence, bytes: 0 };
    const runs = [{ id: runId, term: this.#authority.term, first: point.position }];
    await this.#log.change({ restart: { floor: point, end: point, runs }, recovery: {} });
  }

  #scheduleTrim(): void {
    this.#timer = this.#deps.clock.after(trimIntervalMs, () => {
      this.#trim().catch((error: unknown) => {
        this.#group.onReplaced(textOf(error));
      });
    });
  }

  async #trim(): Promise<void> {
    this.#images.update();
    const step = async (): Promise<boolean> => this.#isActive() && this.#retention.trimSome();
    while (await this.#log.exclusively(step)) this.#group.wake();
    if (this.#isActive()) this.#scheduleTrim();
  }

  #isActive(): boolean {
    return this.#copy.authority === this.#authority;
  }

  async #requireActive(): Promise<void> {
    await this.#started;
    if (!this.#isActive()) throw notPrimary(this.#copy.key);
  }

  async #requirePeer({ allocation_id: id, term }: Request<"Join">): Promise<void> {
    await this.#requireActive();
    const { peers, term: ownTerm } = this.#authority;
    if (term === ownTerm && peers.some(({ allocationId }) => allocationId === id)) return;
    const text = `the primary of ${this.#copy.key} does not know copy ${id} in term ${term}`;
    throw new CallError(status.UNAVAILABLE, text);
  }
}
