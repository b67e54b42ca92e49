/**
 * Seals recent rows, merges small segments, and rewrites those with many marks or old rules. Only
 * these rebuilds change the layout, and a copy runs one at a time. Batches continue meanwhile: they
 * remove documents by number, so their marks also apply to the new segments.
 */
import { Buffer } from "node:buffer";
import { assert } from "../../../common/base/assert.js";
import type { Mapping } from "../fields/mapping.js";
import type { BlockSizes } from "../limits.js";
import type { BlockWriter, Root, SealedSegment } from "./layout.js";
import type { MarkedSegment } from "./marked-segment.js";
import { buildSegments, type BuiltSegment, type KeptPage } from "./segment-builder.js";
import { SegmentFields } from "./segment-fields.js";
import type { ShardView } from "./shard-view.js";

/** Replaces the segments from `start` up to `end`. If there are none, it seals the recent rows. */
export interface Task {
  readonly start: number;
  readonly end: number;
}

export interface Rebuilt extends Task {
  /** The root from which it was built. */
  readonly root: Root;
  readonly segments: readonly BuiltSegment[];
  /** By the position of a segment: its marks, if the sealed rows have added some. */
  readonly marks: ReadonlyMap<number, { readonly bits: Uint8Array; readonly count: number }>;
}

const markedShareMax = 1 / 4;
/** So a merge enlarges each of its segments by half, which limits the merges of a document. */
const largestShareMax = 2 / 3;

/** Returns the size of the recent rows, in blocks. */
export function recentBlocksOf({ recent }: ShardView, sizes: BlockSizes): number {
  return Math.max(recent.changesCount / sizes.blockChangesCount, recent.bytes / sizes.blockBytes);
}

export function sealingOf({ sealed }: ShardView): Task {
  return { start: sealed.length, end: sealed.length };
}

/** Returns a merge or a rewrite, if one is due. */
export function compactionOf({ sealed }: ShardView, sizes: BlockSizes): Task | undefined {
  const shares = sealed.map((part) => shareOf(part, sizes));
  for (let start = 0; start < shares.length; start++) {
    let [end, total, largest] = [start, 0, 0];
    for (; total + (shares[end] ?? Infinity) <= 1; end++) {
      total += shares[end] ?? 0;
      largest = Math.max(largest, shares[end] ?? 0);
    }
    const isComplete = end < shares.length || end - start >= sizes.mergedSegmentsCount;
    if (isComplete && end - start > 1 && largest <= largestShareMax * total) return { start, end };
  }
  const start = sealed.findIndex(
    ({ marksCount, segment }) => marksCount > markedShareMax * segment.facts.slotsCount,
  );
  return start < 0 ? undefined : { start, end: start + 1 };
}

/** Returns the part of a full segment that the unmarked documents would fill. */
function shareOf({ segment, marksCount }: MarkedSegment, sizes: BlockSizes): number {
  const { slotsCount, costBytes } = segment.facts;
  const share = Math.max(slotsCount / sizes.segmentSlotsMax, costBytes / sizes.segmentCostBytesMax);
  return share * (1 - marksCount / slotsCount);
}

/** Returns a rewrite of the newest outdated segment among those that begin below this number. */
export function updateOf(
  { sealed }: ShardView,
  mapping: Mapping,
  belowNumber: number,
): Task | undefined {
  const start = sealed.findLastIndex(
    ({ segment }) =>
      segment.facts.firstNumber < belowNumber &&
      !new SegmentFields(segment, mapping, () => undefined).isCurrent(),
  );
  return start < 0 ? undefined : { start, end: start + 1 };
}

/** Changes nothing. */
export function rebuild(view: ShardView, task: Task, mapping: Mapping, sizes: BlockSizes): Rebuilt {
  const isSealing = task.start === task.end;
  function* pages(): Generator<KeptPage> {
    for (const part of view.sealed.slice(task.start, task.end)) yield* part.keptPages();
    if (isSealing) yield* view.recent.keptPages();
  }
  const marked = [...view.sealed.entries()].filter(
    ([at, { marksCount }]) => isSealing && marksCount !== view.layout[at]?.marksCount,
  );
  return {
    ...task,
    root: view.root,
    segments: buildSegments(pages(), mapping, sizes),
    marks: new Map(
      marked.map(([at, part]) => [at, { bits: part.marks.slice(), count: part.marksCount }]),
    ),
  };
}

/** Returns the new root. */
export function writeRebuilt(
  { root, layout }: ShardView,
  writer: BlockWriter,
  rebuilt: Rebuilt,
): Root {
  const { start, end } = rebuilt;
  assert(root.layout?.key === rebuilt.root.layout?.key, "a copy runs one rebuild at a time");
  const recentStart = start === end ? rebuilt.root.recentEnd : root.recentStart;
  // Removing comes first, so that the new bytes can use the free space.
  writer.removeRecentRows(root.recentStart, recentStart);
  const replaced = layout.slice(start, end).flatMap(({ extent, marks }) => [extent, marks]);
  const oldMarks = [...rebuilt.marks.keys()].map((at) => layout[at]?.marks);
  for (const extent of [root.layout, ...replaced, ...oldMarks]) {
    if (extent !== undefined) writer.remove(extent);
  }
  const added = rebuilt.segments.map(({ bytes, ...facts }): SealedSegment => ({
    ...facts,
    extent: writer.add(bytes),
    marksCount: 0,
  }));
  const marked = layout.map((segment, at): SealedSegment => {
    const marks = rebuilt.marks.get(at);
    return marks === undefined
      ? segment
      : { ...segment, marks: writer.add(marks.bits), marksCount: marks.count };
  });
  const text = JSON.stringify(marked.toSpliced(start, end - start, ...added));
  return { ...root, recentStart, layout: writer.add(Buffer.from(text)) };
}
