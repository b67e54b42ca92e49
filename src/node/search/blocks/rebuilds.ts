/**
 * Seals recent rows, merges small segments, and rewrites those with many marks or old rules. Only
 * these rebuilds change the layout, and a copy runs one at a time. Batches continue meanwhile: they
 * remove documents by number, so their marks also apply to the new segments.
 *
 * A rebuild ends when its one new segment is full. So it delays the other copies only briefly, and
 * its progress is durable: the remaining rows stay recent, and the remaining documents stay in
 * their old segment, where the moved ones get marks.
 */
import { Buffer } from "node:buffer";
import { assert } from "../../../common/base/assert.js";
import type { Mapping } from "../fields/mapping.js";
import type { BlockSizes } from "../limits.js";
import { indexedFieldsOf } from "./copied-columns.js";
import type { BlockWriter, Root, SealedSegment } from "./layout.js";
import type { MarkedSegment } from "./marked-segment.js";
import type { BuiltSegment, KeptPage, BuildResult } from "./segment-builder.js";
import type { PlacedPage } from "./segment.js";
import { SegmentFields } from "./segment-fields.js";
import type { ShardView } from "./shard-view.js";

/** Replaces the segments from `start` up to `end`. If there are none, it seals the recent rows. */
export interface Task {
  readonly start: number;
  readonly end: number;
}

export interface Rebuilt {
  /** The root from which it was built. */
  readonly root: Root;
  /** The new segment, if there is one, replaces those from `start` up to `end`. */
  readonly start: number;
  readonly end: number;
  readonly segment: BuiltSegment | undefined;
  /** The key of the first row that stays recent. */
  readonly recentStart: number;
  /** By the position of a segment that stays. */
  readonly changes: ReadonlyMap<number, SegmentChange>;
}

type Builder = <Kept extends KeptPage>(pages: Iterable<Kept>) => BuildResult<Kept>;

interface SegmentChange {
  readonly bits: Uint8Array;
  readonly count: number;
  readonly firstNumber: number;
}

export const markedShareMax: number = 1 / 4;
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
export function updateOf(view: ShardView, mapping: Mapping, belowNumber: number): Task | undefined {
  return rewriteOf(
    view,
    belowNumber,
    ({ segment }) => !new SegmentFields(segment, mapping, () => undefined).isCurrent(),
  );
}

/** Like {@link updateOf}, for a segment whose marked documents have more than a share of its bytes. */
export function cleanupOf(
  view: ShardView,
  shareMax: number,
  belowNumber: number,
): Task | undefined {
  return rewriteOf(view, belowNumber, (part) =>
    shareMax === 0 ? part.marksCount > 0 : part.markedBytesShare() > shareMax,
  );
}

/** Returns a rewrite of the newest segment in format 2. */
export function conversionOf(view: ShardView): Task | undefined {
  return rewriteOf(view, Infinity, ({ segment }) => segment.facts.format === undefined);
}

function rewriteOf(
  { sealed }: ShardView,
  belowNumber: number,
  isDue: (part: MarkedSegment) => boolean,
): Task | undefined {
  const start = sealed.findLastIndex(
    (part) => part.segment.facts.firstNumber < belowNumber && isDue(part),
  );
  return start < 0 ? undefined : { start, end: start + 1 };
}

/**
 * Returns the next `belowNumber` after a rewrite. The rest of its segment stays below it, even if a
 * merge then takes more documents from its start.
 */
export function uncheckedEndOf({ sealed }: ShardView, task: Task, rebuilt: Rebuilt): number {
  const rest = rebuilt.end < task.end ? sealed[rebuilt.end]?.segment : undefined;
  if (rest === undefined) return sealed[task.start]?.segment.facts.firstNumber ?? 0;
  return rest.numberAt(rest.facts.slotsCount - 1) + 1;
}

/** Changes nothing. */
export function rebuild(view: ShardView, task: Task, build: Builder): Rebuilt {
  const { root, sealed } = view;
  if (task.start === task.end) return seal(view, build);
  function* pages(): Generator<KeptPage & PlacedPage & { at: number; part: MarkedSegment }> {
    for (const [offset, part] of sealed.slice(task.start, task.end).entries()) {
      const indexed = indexedFieldsOf(part);
      for (const kept of part.keptPages())
        yield { ...kept, indexed, part, at: task.start + offset };
    }
  }
  const { segment, rest } = build(pages());
  const changes = new Map<number, SegmentChange>();
  if (rest !== undefined && rest.firstSlot > 0) {
    const { at, part, firstSlot } = rest;
    const firstNumber = part.segment.numberAt(firstSlot);
    changes.set(at, { ...part.marksWithStart(firstSlot), firstNumber });
  }
  const { recentStart } = root;
  return { root, start: task.start, end: rest?.at ?? task.end, segment, recentStart, changes };
}

/** The marks can also come from rows that stay recent. Such rows mark the same slots again. */
function seal(view: ShardView, build: Builder): Rebuilt {
  const { root, sealed, layout } = view;
  const { segment, rest } = build(view.recent.keptPages());
  const changes = new Map<number, SegmentChange>();
  for (const [at, part] of sealed.entries()) {
    if (part.marksCount === layout[at]?.marksCount) continue;
    changes.set(at, { ...part.marksWithStart(0), firstNumber: part.segment.facts.firstNumber });
  }
  const recentStart = rest?.key ?? root.recentEnd;
  return { root, start: sealed.length, end: sealed.length, segment, recentStart, changes };
}

/** Returns the new root. */
export function writeRebuilt(
  { root, layout }: ShardView,
  writer: BlockWriter,
  rebuilt: Rebuilt,
): Root {
  const { start, end, recentStart, changes } = rebuilt;
  assert(root.layout?.key === rebuilt.root.layout?.key, "a copy runs one rebuild at a time");
  // Removing comes first, so that the new bytes can use the free space.
  writer.removeRecentRows(root.recentStart, recentStart);
  const replaced = layout.slice(start, end).flatMap(({ extent, marks }) => [extent, marks]);
  const oldMarks = [...changes.keys()].map((at) => layout[at]?.marks);
  for (const extent of [root.layout, ...replaced, ...oldMarks]) {
    if (extent !== undefined) writer.remove(extent);
  }
  const built = rebuilt.segment === undefined ? [] : [rebuilt.segment];
  const added = built.map(({ bytes, ...facts }): SealedSegment => ({
    ...facts,
    extent: writer.add(bytes),
    marksCount: 0,
  }));
  const marked = layout.map((segment, at): SealedSegment => {
    const change = changes.get(at);
    if (change === undefined) return segment;
    const { bits, count: marksCount, firstNumber } = change;
    return { ...segment, marks: writer.add(bits), marksCount, firstNumber };
  });
  const text = JSON.stringify(marked.toSpliced(start, end - start, ...added));
  return { ...root, recentStart, layout: writer.add(Buffer.from(text)) };
}
