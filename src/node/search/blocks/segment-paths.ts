/** Reads the list of paths of a segment. */
import { parseJson } from "../../../common/base/exact-number.js";
import { type KeyRange, keysWithStart, textOfKey } from "../fields/keys.js";
import type { Sample } from "./samples.js";
import type { Segment } from "./segment.js";
import { dictionaryOf } from "./value-column.js";

export const allPaths: readonly KeyRange[] = [keysWithStart("")];

/** Yields each path in these ranges once, with its samples. */
export function* pathsOf(
  { bytes, head }: Segment,
  ranges: readonly KeyRange[] = allPaths,
): Generator<readonly [string, readonly Sample[]]> {
  const paths = dictionaryOf(bytes, head.paths);
  let ordinal = 0;
  for (const [start, end] of ranges
    .map((range) => paths.ordinalsOf(range))
    .sort(([a], [b]) => a - b)) {
    for (ordinal = Math.max(ordinal, start); ordinal < end; ordinal++) {
      const samples = parseJson(bytes.read(paths.entryAt(ordinal).payload).toString());
      yield [textOfKey(paths.keyAt(ordinal)), samples as Sample[]];
    }
  }
}
