/** Finds the known word that is most similar to a mistyped one. */
import { assertDefined } from "./assert.js";

/**
 * Counts the edits that turn `a` into `b`: each adds, removes or replaces a letter, or swaps two
 * adjacent letters. Returns Infinity as soon as it is clear that more than `countMax` are needed.
 */
export function editDistance(a: string, b: string, countMax: number = Infinity): number {
  if (Math.abs(a.length - b.length) > countMax) return Infinity;
  let start = 0;
  while (start < a.length && a.charCodeAt(start) === b.charCodeAt(start)) start += 1;
  return distanceOfEnds(a.slice(start), b.slice(start), countMax);
}

/** Computes only the cells within `countMax` of the diagonal, because the others exceed it. */
function distanceOfEnds(a: string, b: string, countMax: number): number {
  const width = Math.floor(countMax);
  let rowBeforeLast: number[] = [];
  let last: number[] = [];
  for (let j = 0; j <= Math.min(b.length, width); j += 1) last.push(j);
  for (let i = 1; i <= a.length; i += 1) {
    const row = [i];
    let fewest = i;
    for (let j = Math.max(1, i - width); j <= Math.min(b.length, i + width); j += 1) {
      const isSwapped = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      const count = Math.min(
        cell(last, j) + 1,
        cell(row, j - 1) + 1,
        cell(last, j - 1) + (a[i - 1] === b[j - 1] ? 0 : 1),
        isSwapped ? cell(rowBeforeLast, j - 2) + 1 : Infinity,
      );
      row[j] = count;
      fewest = Math.min(fewest, count);
    }
    if (fewest > countMax) return Infinity;
    rowBeforeLast = last;
    last = row;
  }
  const distance = cell(last, b.length);
  return distance > countMax ? Infinity : distance;
}

function cell(row: readonly number[], position: number): number {
  return row[position] ?? Infinity;
}

export interface NearestWord {
  readonly word: string;
  readonly distance: number;
}

/**
 * Returns the candidate that is most similar to `word` (the first in a tie), and requires at least
 * one candidate. The distance is Infinity if all candidates need more than `countMax` edits.
 */
export function nearestWord(
  word: string,
  candidates: Iterable<string>,
  countMax: number = Infinity,
): NearestWord {
  let nearest: NearestWord | undefined;
  for (const candidate of candidates) {
    const distance = editDistance(
      word,
      candidate,
      Math.min(countMax, nearest?.distance ?? countMax),
    );
    if (nearest === undefined || distance < nearest.distance) {
      nearest = { word: candidate, distance };
    }
  }
  return assertDefined(nearest, "candidates must be non-empty");
}

const editsCountMax = 2;

/**
 * Returns the most similar known key, or undefined if all differ too much. Also compares keys
 * without their prefix: `election_timeout` matches `raft.election_timeout`.
 */
export function nearestKey(written: string, known: Iterable<string>): string | undefined {
  const word = normalized(written);
  let nearest: string | undefined;
  // Allows at most one edit for every three letters, so that short words do not match by chance.
  let fewest = Math.min(editsCountMax, Math.floor(lastPart(word).length / 3)) + 1;
  for (const key of known) {
    const whole = editDistance(word, normalized(key));
    const part = editDistance(lastPart(word), normalized(lastPart(key)));
    // A match without the prefix costs half an edit more, so a key with the same prefix wins.
    const count = Math.min(whole, part + (whole === part ? 0 : 0.5));
    if (count < fewest) [nearest, fewest] = [key, count];
  }
  return nearest;
}

function normalized(key: string): string {
  return key.toLowerCase().replace(/[-_ ]/g, "");
}

function lastPart(key: string): string {
  return key.slice(key.lastIndexOf(".") + 1);
}
