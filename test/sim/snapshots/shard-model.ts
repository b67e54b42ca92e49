/**
 * The model of one shard: a tree of all entries that any copy has ever stored. It observes the
 * engines and the responses to writes, and uses no code for snapshots.
 */
import { assertDefined } from "../../../src/common/base/assert.js";
import type { StoredDocument } from "../../../src/node/library/engine.js";
import { endMark, type History, runAt } from "../../../src/node/library/replication/history.js";
import { type LogEntry, storedDocument } from "../../../src/node/library/replication/messages.js";
import { documentLinesOf } from "../../support/node-library/memory-engine.js";
import type { Findings } from "../violation.js";
import { minuteMs } from "./config.js";

interface Place {
  readonly position: number;
  readonly runId: string;
}

/** The state of the shard after an entry, or at the start of a history. */
export interface Point extends Place {
  readonly parent: Point | undefined;
  readonly term: number;
  readonly timeMs: number;
  /** True if the entry has a later time. Only the next right one proves that it was wrong. */
  readonly isAhead?: boolean;
  /** The changes since the parent. */
  readonly documents: readonly StoredDocument[];
}

const origin: Point = {
  position: 0,
  runId: "",
  parent: undefined,
  term: 0,
  timeMs: 0,
  documents: [],
};

export class ShardModel {
  readonly #findings: Findings;
  readonly #points = new Map([[nameOf(origin), origin]]);
  #acknowledged: { readonly point: Point; readonly wallMs: number }[] = [];
  #committed: Point | undefined;
  #forcedTerm = 1;

  constructor(findings: Findings) {
    this.#findings = findings;
  }

  find(place: Place): Point | undefined {
    return this.#points.get(nameOf(place));
  }

  /** `history` is that of the copy which has stored the entry. */
  addEntry(entry: LogEntry, history: History, nowMs: number): void {
    const { position } = entry.start;
    const before = this.find({ position, runId: runAt(history, position)?.id ?? "" });
    const parent = assertDefined(before, "an entry continues a known history");
    const leadMs = minuteMs * Math.max(0, Math.round((entry.time_ms - nowMs) / minuteMs));
    const documents = entry.documents.map(storedDocument);
    const point = {
      ...placeOf(entry),
      parent,
      term: entry.term,
      timeMs: entry.time_ms - leadMs,
      isAhead: leadMs > 0,
      documents,
    };
    this.#points.set(nameOf(point), point);
  }

  /** A restored or forced primary begins a history with the documents that it has. */
  addRoot(history: History, documents: readonly StoredDocument[]): Point {
    const point = { ...origin, ...endMark(history), documents };
    this.#points.set(nameOf(point), point);
    return point;
  }

  /** The operator has accepted the loss of any write from an earlier term. */
  force(term: number): void {
    this.#forcedTerm = term;
    this.#acknowledged = [];
    this.#committed = undefined;
  }

  acknowledge(point: Point, wallMs: number): void {
    if (point.term >= this.#forcedTerm) this.#acknowledged.push({ point, wallMs });
    this.commit(point);
  }

  /** All acknowledged writes, uploaded entries and marks must be on one path. */
  commit(point: Point): void {
    if (point.term < this.#forcedTerm) return;
    const known = this.#committed ?? point;
    if (continues(point, known)) this.#committed = point;
    else if (!continues(known, point)) {
      this.#findings.add("commit", `${nameOf(point)} and ${nameOf(known)} exclude each other`);
    }
  }

  /** Returns a write that was acknowledged before this time, and that `state` lacks. */
  lackedBy(state: Point, beforeMs: number): Point | undefined {
    const path = new Set(pathTo(state));
    return this.#acknowledged.find(
      (one) => one.wallMs < beforeMs && one.point.isAhead !== true && !path.has(one.point),
    )?.point;
  }

  /** Returns `start` and its successors up to this time. */
  statesFrom(start: Point, untilMs: number): Point[] {
    const isLater = (point: Point): boolean => point.timeMs <= untilMs && continues(point, start);
    return [...this.#points.values()].filter((point) => point === start || isLater(point));
  }
}

export function nameOf({ position, runId }: Place): string {
  return `${runId}@${position}`;
}

export function placeOf(entry: LogEntry): Place {
  return { position: entry.start.position + 1, runId: entry.run_id };
}

/** Begins at the root. */
export function pathTo(end: Point): Point[] {
  const path = [];
  for (let point: Point | undefined = end; point; point = point.parent) path.push(point);
  return path.reverse();
}

export function linesAt(point: Point): string[] {
  return linesAfter(pathTo(point).flatMap(({ documents }) => documents));
}

/** Returns a line for each document that remains after these writes. */
export function linesAfter(writes: readonly StoredDocument[]): string[] {
  return documentLinesOf(new Map(writes.map((one) => [one.id, one])).values());
}

function continues(later: Point, earlier: Point): boolean {
  let point: Point | undefined = later;
  while (point !== undefined && point.position > earlier.position) point = point.parent;
  return point === earlier;
}
