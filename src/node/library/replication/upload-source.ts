/** The documents and the log of a primary, as snapshots read them. */
import { pause } from "../../../common/host/pause.js";
import type { ControlledCopy } from "../copies/controlled-copy.js";
import type { StoredPage } from "../engine.js";
import { endMark, type History, type Mark } from "./history.js";
import {
  commitWaitMsMax,
  idlePageBytes,
  pageBytesPerWriteMs,
  pagePauseMs,
  writesIdleMs,
} from "./limits.js";
import { notPrimary, type ReplicaGroup } from "./replica-group.js";

/** The state of a shard at one moment. */
export interface TimedMark extends Mark {
  readonly documentsCount: number;
  readonly timeMs: number;
}

export interface LogReader {
  /** It needs the entries after this position. Infinity if it needs none. */
  readonly neededPosition: number;
  /** Called before each write, which may get the time of a clock that was just set back. */
  noteClock(): void;
}

/** The asynchronous methods throw when the primary has ended. */
export class UploadSource {
  readonly #group: ReplicaGroup;
  readonly #isActive: () => boolean;
  readonly #readers = new Set<LogReader>();
  /** Until then, an order can arrive for entries that the former primary has not uploaded. */
  #orderDueMs = -Infinity;

  constructor(group: ReplicaGroup, isActive: () => boolean) {
    this.#group = group;
    this.#isActive = isActive;
    this.awaitOrder();
  }

  /** Keeps the whole log for `orderWaitMs`, or until a reader arrives. */
  awaitOrder(): void {
    const { clock, unsentLog } = this.#group.deps;
    if (unsentLog !== undefined && this.history.end.position > 0)
      this.#orderDueMs = clock.monotonicMs() + unsentLog.orderWaitMs;
  }

  get history(): History {
    return this.#group.log.progress;
  }

  get documentsCount(): number {
    return this.#group.copy.documentsCount;
  }

  /** The log should keep the entries after this position. */
  get neededPosition(): number {
    if (this.#group.deps.clock.monotonicMs() < this.#orderDueMs) return 0;
    return Math.min(...[...this.#readers].map(({ neededPosition }) => neededPosition));
  }

  /** Keeps the log for a reader until the signal is aborted. */
  hold(reader: LogReader, signal: AbortSignal): void {
    if (signal.aborted) return;
    this.#orderDueMs = -Infinity;
    this.#readers.add(reader);
    signal.addEventListener("abort", () => this.#readers.delete(reader), { once: true });
  }

  noteWrite(): void {
    for (const reader of this.#readers) reader.noteClock();
  }

  /** Returns a committed mark after all writes that any primary had acknowledged at its time. */
  async takeMark(): Promise<TimedMark> {
    const { log, deps } = this.#group;
    const mark = await log.exclusively(() => {
      this.#requireActive();
      const { documentsCount } = log.sizes;
      const timeMs = Math.floor(deps.clock.wallMs());
      return Promise.resolve({ ...endMark(log.progress), documentsCount, timeMs });
    });
    await this.#group.confirmed(mark.position, commitWaitMsMax);
    return mark;
  }

  /**
   * Returns a mark after which the shard accepts no write, unless a state after `fence` lifts its
   * block. A batch checks the block while it holds the log, so the mark includes a running one.
   */
  async takeFinalMark(term: number, fence: ControlledCopy["blockFence"]): Promise<TimedMark> {
    const { copy } = this.#group;
    if (term !== this.#group.term) throw notPrimary(copy.key);
    if (!copy.writeBlocked) throw new Error("the primary has not received the write block");
    copy.blockFence = fence;
    return await this.takeMark();
  }

  /** The first cursor is empty. A page can have writes that are not committed yet. */
  readPage(cursor: string, bytesMax: number): Promise<StoredPage> {
    return this.#betweenWrites(bytesMax, (bytesTarget) =>
      this.#group.log.use(async (store) => {
        if (store.scanStored !== undefined) return store.scanStored(cursor, bytesTarget);
        const documents = await store.scan(cursor, bytesTarget);
        return { documents, cursor: documents.at(-1)?.id };
      }),
    );
  }

  /** The position must be before the end of the log. Returns nothing if it is before its floor. */
  readEntries(afterPosition: number, bytesTarget: number): Promise<readonly Uint8Array[]> {
    const { log } = this.#group;
    return log.exclusively(async () => {
      this.#requireActive();
      if (afterPosition < log.progress.floor.position) return [];
      return log.entriesAfter(afterPosition, bytesTarget);
    });
  }

  /**
   * A write can have to wait for one read. So while the node has writes, the size of a read follows
   * their duration: small writes stay fast, and large ones cannot starve a snapshot.
   */
  async #betweenWrites<Result>(
    bytesMax: number,
    read: (bytesTarget: number) => Promise<Result>,
  ): Promise<Result> {
    const { log, deps } = this.#group;
    const { lastWrite } = deps.stats;
    let bytesTarget = idlePageBytes;
    if (lastWrite !== undefined && deps.clock.monotonicMs() - lastWrite.endMs < writesIdleMs) {
      bytesTarget = Math.ceil(lastWrite.durationMs || 1) * pageBytesPerWriteMs;
      await pause(deps.clock, pagePauseMs);
    }
    return log.exclusively(() => {
      this.#requireActive();
      return read(Math.min(bytesTarget, bytesMax, deps.tuning.batchBytesTarget));
    });
  }

  #requireActive(): void {
    if (!this.#isActive()) throw notPrimary(this.#group.copy.key);
  }
}
