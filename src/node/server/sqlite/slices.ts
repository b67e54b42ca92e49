/**
 * Lets several threads evaluate the aggregations of one copy, each for some of its segments. In
 * case of any doubt, one thread repeats the whole search, so the result never depends on slices.
 */
import type { Slice } from "../../search/aggregations/evaluate.js";
import { bufferOf } from "../../search/blocks/bytes.js";
import { decodeResult, encodeResult, type ShardResult } from "../../search/queries/messages.js";
import { slicedResultBytesMax } from "../limits.js";

type Hits = Extract<ShardResult, { kind: "hits" }>;

export async function searchInSlices(
  count: number,
  search: (slice?: Slice) => Promise<Uint8Array>,
): Promise<Uint8Array> {
  const others = Promise.all(
    Array.from({ length: count - 1 }, (_, at) => search({ position: at + 1, count })),
  );
  others.catch(() => undefined);
  const firstBytes = await search({ position: 0, count });
  if (firstBytes.length > slicedResultBytesMax) return isSlice(firstBytes) ? search() : firstBytes;
  const first = decodeResult(firstBytes);
  if (first.kind === "rejected") return first.type === "timeout_exception" ? firstBytes : search();
  if (first.slice === undefined) return firstBytes;
  const rest = await others;
  if (rest.some(({ length }) => length > slicedResultBytesMax)) return search();
  const all = [first, ...rest.map(decodeResult)];
  const { slice, ...common } = first;
  const isFitting = (one: ShardResult): one is Hits =>
    one.kind === "hits" && one.slice?.state === slice.state;
  if (!all.every(isFitting)) return search();
  const matchesCount = all.reduce((sum, { total }) => sum + total, 0);
  const summaries = `[${all.map((one) => one.summaries).join()}]`;
  return encodeResult({
    ...common,
    total: Math.min(matchesCount, slice.totalMax ?? Infinity),
    summaries,
  });
}

/** The text of a summary has no unescaped quotes. */
function isSlice(result: Uint8Array): boolean {
  return bufferOf(result).includes('"slice":{');
}
