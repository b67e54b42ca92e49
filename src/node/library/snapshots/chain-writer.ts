/**
 * Uploads the log of a primary to one chain. It writes an object only after the one before it, so
 * a hole in a chain is always damage. A new primary finds the end of the chain in a listing.
 */
import { BadObjectError } from "../../../common/repository/object-store.js";
import { Mutex } from "../async.js";
import { type Mark, runAt, endMark } from "../replication/history.js";
import { decodeHead, noBytes } from "../replication/messages.js";
import type { LogReader, TimedMark } from "../replication/upload-source.js";
import {
  type ChainEnd,
  type ChainHead,
  decodeChainHead,
  decodeItems,
  encodeItems,
  headName,
  logName,
  type LogObject,
  markName,
  pointOf,
  runTag,
} from "./chain-format.js";
import { ChainListing } from "./chain-listing.js";
import { clockStepMsMin } from "./limits.js";
import { Retries, type UploadContext, type Uploaded } from "./upload-context.js";
import { ClockCorrections } from "./clock-corrections.js";

export class ChainWriter implements LogReader {
  readonly name: string;
  readonly folder: string;
  logObjectsCount = 0;
  flushedId = "";
  /** True while it waits for the uploads of other shards. */
  isQueued = false;
  readonly #context: UploadContext;
  readonly #stopping = new AbortController();
  readonly #signal = this.#stopping.signal;
  readonly #turns = new Mutex();
  readonly #retries: Retries;
  readonly #corrections: ClockCorrections;
  /** The last uploaded entry. Undefined before the first listing. */
  #end: ChainEnd | undefined;
  /** True if no object in `marks` names that entry. */
  #isUnmarked = false;
  #isBroken = false;
  #isFollowing = false;
  /** The size of the log, and the monotonic time, at the last complete upload. */
  #caughtUp = { bytes: 0, atMs: -Infinity };
  /** The wall clock and the monotonic clock at the time up to which the chain is complete. */
  #complete = { timeMs: 0, atMs: 0 };

  /** @param start Only for a new chain. */
  constructor(context: UploadContext, name: string, start?: Mark) {
    this.#context = context;
    this.name = name;
    this.folder = context.folderOf(name);
    this.#retries = new Retries(context, this.#signal);
    this.#corrections = new ClockCorrections(context.clock, context.leaderMs);
    this.#end = start && { ...pointOf(start), term: 0 };
    this.#caughtUp.bytes = start?.bytes ?? 0;
    context.source.hold(this, this.#signal);
  }

  /**
   * The chain has each write that was acknowledged before this time. 0 means unknown. The time
   * follows a clock that is set back, or it would cover the writes after the last upload.
   */
  get completeMs(): number {
    const { clock } = this.#context;
    const { timeMs, atMs } = this.#complete;
    const correctedMs = Math.floor(clock.wallMs() - (clock.monotonicMs() - atMs));
    return timeMs - correctedMs >= clockStepMsMin ? correctedMs : timeMs;
  }

  /** True if the chain is damaged, or the log of this primary does not continue it. */
  get hasGap(): boolean {
    const { floor } = this.#context.source.history;
    return this.#isBroken || (this.#end ?? floor).position < floor.position;
  }

  get neededPosition(): number {
    return this.hasGap ? Infinity : (this.#end?.position ?? 0);
  }

  get isFarBehind(): boolean {
    const { source, tuning } = this.#context;
    return source.history.end.bytes - this.#caughtUp.bytes >= tuning.uploadBytesMin;
  }

  /** The last error of {@link follow}, or empty. */
  get problem(): string {
    return this.#retries.problem;
  }

  stop(): void {
    this.#stopping.abort();
  }

  /** Keeps a correction of {@link completeMs}, so that a later jump forwards cannot revert it. */
  noteClock(): void {
    this.#complete.timeMs = this.completeMs;
  }

  /** Starts an upload in the background if `flushId` is new, or if a regular one is due. */
  follow(isRegular: boolean, flushId = ""): void {
    const { clock, tuning, repository, source, onDone } = this.#context;
    this.noteClock();
    this.#corrections.watch(() => pointOf(endMark(source.history)));
    const isFlush = flushId !== "" && flushId !== this.flushedId;
    const intervalMs = repository.uploadIntervalMs ?? tuning.uploadIntervalMs;
    const isOld = clock.monotonicMs() - this.#caughtUp.atMs >= intervalMs;
    const isDue =
      isRegular && !this.hasGap && (isOld || this.isFarBehind || this.#corrections.isDue);
    if (this.#isFollowing || !(isFlush || isDue)) return;
    this.#isFollowing = true;
    const finish = (): void => {
      this.#isFollowing = false;
      if (!isFlush) return;
      this.flushedId = flushId;
      onDone();
    };
    // Only `stop` makes the retries fail.
    this.#retries.run(() => this.catchUp({ isMarked: isFlush })).then(finish, () => undefined);
  }

  /** Lists the chain again. Returns undefined if it cannot be continued. */
  inspect(): Promise<ChainHead | undefined> {
    return this.#turns.run(() => this.#inSlot(() => this.#inspect()));
  }

  /** Takes a mark, and uploads the log up to it. Returns undefined at a gap. */
  catchUp(options: { isMarked: boolean; uploaded?: Uploaded }): Promise<TimedMark | undefined> {
    const { source, clock } = this.#context;
    const { isMarked, uploaded } = options;
    return this.#turns.run(async () => {
      if (this.#end === undefined) await this.#inSlot(() => this.#inspect());
      const atMs = clock.monotonicMs();
      const mark = await source.takeMark();
      while (this.neededPosition < mark.position) {
        await this.#inSlot(() => this.#uploadNext(mark.position, uploaded));
      }
      const end = this.#end;
      if (end !== undefined && isMarked && this.#isUnmarked) {
        await this.#inSlot(() => this.upload(markName(end), noBytes, uploaded));
        this.#isUnmarked = false;
      }
      if (this.#isBroken || end?.position !== mark.position) return undefined;
      this.#corrections.noteTime(end, mark.timeMs);
      if (this.#corrections.isDue) await this.#inSlot(() => this.#storeCorrections());
      if (!this.#corrections.isDisputed) this.#complete = { timeMs: mark.timeMs, atMs };
      this.#caughtUp = { bytes: mark.bytes, atMs };
      return mark;
    });
  }

  /** Returns the stored size. */
  async upload(name: string, content: Uint8Array, uploaded?: Uploaded): Promise<number> {
    const bytes = await this.#context.repository.upload(this.folder + name, content, this.#signal);
    if (uploaded !== undefined) {
      uploaded.bytes += bytes;
      uploaded.objectsCount += 1;
    }
    return bytes;
  }

  /** Format 1 has no such objects. */
  #storeCorrections(): Promise<void> {
    return this.#corrections.store(async (name) => {
      if (this.#context.repository.hasId) await this.upload(name, noBytes);
    });
  }

  async #inspect(): Promise<ChainHead | undefined> {
    try {
      const head = decodeChainHead(await this.#read(headName));
      await this.#findEnd(head);
      return this.hasGap ? undefined : head;
    } catch (error) {
      if (!(error instanceof BadObjectError)) throw error;
      this.#isBroken = true;
      return undefined;
    }
  }

  async #findEnd(head: ChainHead): Promise<void> {
    const { repository, source } = this.#context;
    const listing = new ChainListing(await repository.namesIn(this.folder, this.#signal));
    const path = listing.intactPath(head);
    if (path === undefined) {
      this.#isBroken = true;
      return;
    }
    const last = path.at(-1)?.object;
    const end = last ?? { ...pointOf(head.start), term: 0 };
    const { history } = source;
    const isInLog =
      end.position >= history.floor.position &&
      end.position <= history.end.position &&
      end.run === runTag(runAt(history, end.position)?.id ?? "");
    if (!isInLog && last !== undefined && this.completeMs === 0) await this.#noteCompleteAt(last);
    if (isInLog && this.#end === undefined) await this.#noteTimeOf(end);
    this.#isBroken = !isInLog;
    this.#end = end;
    this.#isUnmarked = last !== undefined && !listing.has(markName(last));
    this.logObjectsCount = path.length;
  }

  /** The former primary can have had a clock that was ahead. */
  async #noteTimeOf(end: ChainEnd): Promise<void> {
    const [entry] = await this.#context.source.readEntries(end.position - 1, 1);
    if (entry !== undefined) this.#corrections.noteTime(end, decodeHead(entry).time_ms);
  }

  /** The next entry can have the same time as the last one. A time in the future proves nothing. */
  async #noteCompleteAt(object: LogObject): Promise<void> {
    const { clock } = this.#context;
    const last = decodeItems(await this.#read(logName(object))).at(-1);
    if (last === undefined) return;
    const timeMs = decodeHead(last).time_ms - 1;
    const ageMs = clock.wallMs() - timeMs;
    if (ageMs > -clockStepMsMin) this.#complete = { timeMs, atMs: clock.monotonicMs() - ageMs };
  }

  /** Uploads nothing if the log was trimmed meanwhile. */
  async #uploadNext(throughPosition: number, uploaded?: Uploaded): Promise<void> {
    const { source, tuning } = this.#context;
    const { history } = source;
    const before = this.#end;
    const run = before && runAt(history, before.position + 1);
    if (before === undefined || run === undefined) return;
    const nextRunStart = history.runs.find(({ first }) => first > run.first)?.first ?? Infinity;
    const countMax = Math.min(throughPosition, nextRunStart - 1) - before.position;
    const read = await source.readEntries(before.position, tuning.objectBytesTarget);
    const entries = read.slice(0, countMax);
    if (entries.length === 0) return;
    const end = { position: before.position + entries.length, term: run.term, run: runTag(run.id) };
    for (const [at, entry] of entries.entries()) {
      const point = { position: before.position + at + 1, run: end.run };
      this.#corrections.noteTime(point, decodeHead(entry).time_ms);
    }
    // A later primary looks only at the last entry, so the corrections come first.
    await this.#storeCorrections();
    await this.upload(logName({ ...end, before }), encodeItems(entries), uploaded);
    this.#end = end;
    this.#isUnmarked = true;
    this.logObjectsCount += 1;
  }

  async #read(name: string): Promise<Uint8Array> {
    return (await this.#context.repository.read(this.folder + name, this.#signal)).content;
  }

  #inSlot<Result>(step: () => Promise<Result>): Promise<Result> {
    this.isQueued = true;
    return this.#context.repository.slots.logs.run(this.#signal, () => {
      this.isQueued = false;
      return step();
    });
  }
}
