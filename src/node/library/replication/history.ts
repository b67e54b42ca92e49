/**
 * Compares the logs of two copies without reading them.
 *
 * A run is a sequence of entries that one primary wrote without an interruption, and has a unique
 * ID. A primary only appends, and a copy accepts an entry only after all earlier ones. So two logs
 * that have the same run at a position are equal up to that position.
 */
import { assert } from "../../../common/base/assert.js";

/** The end of an entry. All numbers count from the creation of the shard. */
export interface LogPoint {
  readonly position: number;
  /** Sequence number of the next operation. */
  readonly sequence: number;
  readonly bytes: number;
}

export interface Run {
  readonly id: string;
  readonly term: number;
  /** Position of the first entry. */
  readonly first: number;
}

export interface History {
  /** The entries up to this point are no longer stored. */
  readonly floor: LogPoint;
  /** The local checkpoint: the copy has applied all entries up to this point. */
  readonly end: LogPoint;
  /** The runs from `floor` to `end`, the oldest first. */
  readonly runs: readonly Run[];
}

/** Names the entries up to a point, in any copy. */
export interface Mark extends LogPoint {
  readonly runId: string;
}

const origin: LogPoint = { position: 0, sequence: 0, bytes: 0 };
export const emptyHistory: History = { floor: origin, end: origin, runs: [] };

export function runAt({ runs }: History, position: number): Run | undefined {
  return runs.findLast(({ first }) => first <= position);
}

/** Returns the last position up to which two logs are equal, if both still have that position. */
export function commonPosition(one: History, other: History): number | undefined {
  const floor = Math.max(one.floor.position, other.floor.position);
  let position = Math.min(one.end.position, other.end.position);
  while (position >= floor) {
    const [run, otherRun] = [runAt(one, position), runAt(other, position)];
    if (run?.id === otherRun?.id) return position;
    position = Math.max(run?.first ?? 0, otherRun?.first ?? 0) - 1;
  }
  return undefined;
}

/** True if the last write of `one` has a higher term, or the same term and a higher position. */
export function endsLater(one: History, other: History): boolean {
  const termsApart = (one.runs.at(-1)?.term ?? 0) - (other.runs.at(-1)?.term ?? 0);
  return termsApart === 0 ? one.end.position > other.end.position : termsApart > 0;
}

export function endMark(history: History): Mark {
  return { ...history.end, runId: runAt(history, history.end.position)?.id ?? "" };
}

export function contains(history: History, { position, runId }: Mark): boolean {
  const isInRange = position >= history.floor.position && position <= history.end.position;
  return isInRange && (runAt(history, position)?.id ?? "") === runId;
}

export function extended(history: History, run: Omit<Run, "first">, end: LogPoint): History {
  assert(end.position === history.end.position + 1, "a log has no gaps");
  const { floor, runs } = history;
  if (runs.at(-1)?.id === run.id) return { floor, end, runs };
  return { floor, end, runs: [...runs, { id: run.id, term: run.term, first: end.position }] };
}

export function truncated({ floor, runs }: History, end: LogPoint): History {
  assert(end.position >= floor.position, "only stored entries are dropped");
  return { floor, end, runs: runs.filter(({ first }) => first <= end.position) };
}

export function trimmed({ end, runs }: History, floor: LogPoint): History {
  assert(floor.position <= end.position, "only stored entries are trimmed");
  const oldest = runs.findLastIndex(({ first }) => first <= floor.position);
  return { floor, end, runs: runs.slice(Math.max(0, oldest)) };
}
