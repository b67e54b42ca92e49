/** Sets of code points. */
import { classOf } from "./automaton.js";

/** Each range has its first code point, and the one after its last. */
export type CharacterSet = readonly (readonly [start: number, end: number])[];

const codePointCount = 0x110000;

/** @param ranges The first and the last character of each range, such as `azAZ`. */
export function setOf(ranges: string): CharacterSet {
  return Array.from({ length: ranges.length / 2 }, (_, at) => [
    ranges.charCodeAt(2 * at),
    ranges.charCodeAt(2 * at + 1) + 1,
  ]);
}

export function complementOf(set: CharacterSet): CharacterSet {
  const gaps: [number, number][] = [];
  let covered = 0;
  for (const [start, end] of set.toSorted(([one], [other]) => one - other)) {
    if (start > covered) gaps.push([covered, start]);
    covered = Math.max(covered, end);
  }
  return covered < codePointCount ? [...gaps, [covered, codePointCount]] : gaps;
}

/** Adds the other case of each ASCII letter. */
export function withBothCases(set: CharacterSet): CharacterSet {
  const shifted = (first: number, shift: number): CharacterSet =>
    set
      .map(([start, end]) => [Math.max(start, first), Math.min(end, first + 26)] as const)
      .filter(([start, end]) => start < end)
      .map(([start, end]) => [start + shift, end + shift]);
  return [...set, ...shifted(0x41, 0x20), ...shifted(0x61, -0x20)];
}

/** Returns the code points at which membership changes, and a test for membership. */
export function lookupOf(set: CharacterSet): {
  readonly edges: readonly number[];
  readonly has: (codePoint: number) => boolean;
} {
  const edges = [0, ...complementOf(set).flat()];
  return { edges, has: (codePoint) => classOf(edges, codePoint) % 2 === 0 };
}
