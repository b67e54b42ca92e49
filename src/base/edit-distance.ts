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

function distanceOfEnds(a: string, b: string, countMax: number): number {
  let rowBeforeLast: number[] = [];
  let last = Array.from({ length: b.length + 1 }, (_, at) => at);
  for (let i = 1; i <= a.length; i += 1) {
    const row = [i];
    for (let j = 1; j <= b.length; j += 1) {
      const isSame = a[i - 1] === b[j - 1];
      const isSwapped = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      const least = Math.min(
        (last[j] ?? 0) + 1,
        (row[j - 1] ?? 0) + 1,
        (last[j - 1] ?? 0) + (isSame ? 0 : 1),
      );
      row.push(isSwapped ? Math.min(least, (rowBeforeLast[j - 2] ?? 0) + 1) : least);
    }
    if (row.every((count) => count > countMax)) return Infinity;
    rowBeforeLast = last;
    last = row;
  }
  const distance = last[b.length] ?? 0;
  return distance > countMax ? Infinity : distance;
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
