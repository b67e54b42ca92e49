/**
 * The points in time of one copy, in memory. Invariant: an ID names one state of one copy. No other
 * copy or later process ever knows it, so a search gets that state or an error.
 */
import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import { RequestError } from "../../search/request-error.js";
import { copyPointsCountMax, nodeNotesBytesMax, nodePointsCountMax } from "../limits.js";
import { encodeReply, missingPointText, missingPointType } from "./commands.js";
import type { PointCommand, PointName, Reply } from "./commands.js";
import type { WatchOwner } from "../owner-watch.js";

/** A state of a copy that later writes do not change. */
export interface FrozenCopy {
  search(query: Uint8Array): Promise<Uint8Array>;
  /** Called once. Running searches must still succeed. */
  release(): void;
}

/** The sums of all copies of a node. */
export interface PointTotals {
  count: number;
  notesBytes: number;
}

export interface HeldPointsDeps {
  readonly clock: Pick<Clock, "after">;
  readonly totals: PointTotals;
  readonly watchOwner?: WatchOwner | undefined;
  /** No client may be able to guess the result. */
  readonly newId: () => string;
  readonly freeze: () => Promise<FrozenCopy>;
}

interface Point {
  readonly id: string;
  readonly owner: string;
  readonly frozen: FrozenCopy;
  keepAliveMs: number;
  timer?: TimerHandle;
  unwatch?: (() => void) | undefined;
  /** The point does not expire while searches run. */
  searchesCount: number;
  /** The first shard of a scroll keeps its position here, so that each node can continue it. */
  note: Buffer;
  noteVersion: number;
}

const done = { kind: "done" } as const;

export class HeldPoints {
  readonly #deps: HeldPointsDeps;
  readonly #points = new Map<string, Point>();
  #isClosed = false;

  constructor(deps: HeldPointsDeps) {
    this.#deps = deps;
  }

  get isEmpty(): boolean {
    return this.#points.size === 0;
  }

  async run(command: PointCommand, payload: Buffer): Promise<Uint8Array> {
    try {
      if (command.is !== "search") return encodeReply(await this.#replyTo(command, payload));
      return await this.#search(command, payload);
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      return encodeReply({ kind: "rejected", type: error.type, reason: error.message });
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const point of this.#points.values()) this.#remove(point);
  }

  async #replyTo(command: PointCommand, payload: Buffer): Promise<Reply> {
    if (command.is === "open") return this.#open(command.owner, command.keepAliveMs);
    if (command.is === "list") {
      const listed = [...this.#points.values()].filter(
        ({ owner, noteVersion }) => owner === command.owner && noteVersion > 0,
      );
      return { ...done, ids: listed.map(({ id }) => id) };
    }
    const point = this.#find(command);
    if (command.is === "readNote") return { ...done, note: point.note.toString() };
    if (command.is === "writeNote") this.#writeNote(point, command.version, payload);
    else this.#remove(point);
    return done;
  }

  async #open(owner: string, keepAliveMs: number): Promise<Reply> {
    const { freeze, newId, totals } = this.#deps;
    const frozen = await freeze();
    if (this.#points.size >= copyPointsCountMax || totals.count >= nodePointsCountMax) {
      frozen.release();
      throw tooMany(`at most ${copyPointsCountMax} on a shard and ${nodePointsCountMax} on a node`);
    }
    const unused = { searchesCount: 0, note: Buffer.of(), noteVersion: 0 };
    const point: Point = { id: newId(), owner, frozen, keepAliveMs, ...unused };
    this.#points.set(point.id, point);
    totals.count++;
    point.unwatch = this.#deps.watchOwner?.(owner, () => {
      this.#remove(point);
    });
    if (this.#isClosed) this.#remove(point);
    this.#startTimer(this.#find(point));
    return { kind: "done", ids: [point.id] };
  }

  #writeNote(point: Point, version: number, note: Buffer): void {
    // The router repeats a call whose response was lost.
    if (version === point.noteVersion && note.equals(point.note)) return;
    if (version !== point.noteVersion + 1) {
      const reason = "another request has continued this scroll; read one page at a time";
      throw new RequestError("illegal_state_exception", reason);
    }
    const { totals } = this.#deps;
    const bytes = totals.notesBytes + note.length - point.note.length;
    if (version === 1 && bytes > nodeNotesBytesMax)
      throw tooMany(`their queries can have ${nodeNotesBytesMax} bytes on a node`);
    totals.notesBytes = bytes;
    // The payload can be a part of a much larger buffer.
    point.note = Buffer.alloc(note.length, note);
    point.noteVersion = version;
  }

  #find({ id, owner }: PointName): Point {
    const point = this.#points.get(id);
    if (point?.owner !== owner) throw new RequestError(missingPointType, missingPointText);
    return point;
  }

  async #search(name: PointName, query: Buffer): Promise<Uint8Array> {
    const point = this.#find(name);
    point.keepAliveMs = name.keepAliveMs ?? point.keepAliveMs;
    point.timer?.cancel();
    point.searchesCount++;
    try {
      return await point.frozen.search(query);
    } finally {
      point.searchesCount--;
      if (point.searchesCount === 0 && this.#points.has(point.id)) this.#startTimer(point);
    }
  }

  #startTimer(point: Point): void {
    point.timer = this.#deps.clock.after(point.keepAliveMs, () => {
      this.#remove(point);
    });
  }

  #remove({ id, timer, note, frozen, unwatch }: Point): void {
    unwatch?.();
    this.#points.delete(id);
    this.#deps.totals.count--;
    this.#deps.totals.notesBytes -= note.length;
    timer?.cancel();
    frozen.release();
  }
}

function tooMany(limit: string): RequestError {
  return new RequestError(
    "rejected_execution_exception",
    `too many scrolls and points in time are open (${limit}); delete those that are finished`,
  );
}
