/** Indexes the recent rows of a view in memory, so that each write is searchable at once. */
import type { Mapping } from "../fields/mapping.js";
import { type BlockSizes, recentStepBytesMax } from "../limits.js";
import { bufferOf } from "./bytes.js";
import { MarkedSegment, markIn } from "./marked-segment.js";
import type { RecentPage } from "./recent-documents.js";
import { buildSegment } from "./segment-builder.js";
import { SegmentBytes } from "./segment-bytes.js";
import { Segment } from "./segment.js";
import type { ShardView } from "./shard-view.js";

/** Consecutive rows, which have one segment unless they only remove documents. */
interface Run {
  readonly startKey: number;
  /** The share of a block that the rows fill. */
  readonly share: number;
  readonly bytes: number;
  readonly segments: readonly MarkedSegment[];
}

/** Small runs are indexed again with the next rows, up to this share of a block. */
const joinedShareMax = 1 / 8;

export class RecentSegments {
  readonly #view: ShardView;
  readonly #runs: Run[] = [];
  #digest = "";
  #endKey: number;
  /** Number of the removals of the view that the runs have as marks. */
  #removalsCount = 0;

  constructor(view: ShardView) {
    this.#view = view;
    this.#endKey = view.root.recentStart;
  }

  get memoryBytes(): number {
    return this.#runs.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /**
   * Returns the sealed segments and the recent ones. If `checkTime` throws, the progress stays.
   *
   * @param onPage Called more often. If it throws, the last run is lost.
   */
  all(
    mapping: Mapping,
    sizes: BlockSizes,
    checkTime: () => void,
    onPage: () => void,
  ): MarkedSegment[] {
    const { root, sealed, recent } = this.#view;
    if (mapping.digest !== this.#digest) this.clear();
    this.#digest = mapping.digest;
    while (this.#endKey < root.recentEnd) {
      checkTime();
      this.#addRun(mapping, sizes, onPage);
    }
    const segments = this.#runs.flatMap((run) => run.segments);
    if (recent.removed.size > this.#removalsCount) {
      for (const number of [...recent.removed].slice(this.#removalsCount)) markIn(segments, number);
    }
    this.#removalsCount = recent.removed.size;
    return [...sealed, ...segments];
  }

  clear(): void {
    while (this.#runs.length > 0) this.#dropLast();
  }

  #addRun(mapping: Mapping, sizes: BlockSizes, onPage: () => void): void {
    const view = this.#view;
    const firstNewKey = this.#endKey;
    const { pages, share: newShare } = nextBlockOf(view.recent.pagesFrom(firstNewKey), sizes);
    let share = newShare;
    for (let last = this.#runs.at(-1); last !== undefined; last = this.#runs.at(-1)) {
      if (last.share > 2 * share || last.share + share > joinedShareMax) break;
      share += last.share;
      this.#dropLast();
    }
    const startKey = this.#endKey;
    function* allPages(): Generator<RecentPage> {
      for (const earlier of startKey < firstNewKey ? view.recent.pagesFrom(startKey) : []) {
        onPage();
        yield earlier;
        if (earlier.endKey >= firstNewKey) break;
      }
      for (const page of pages) {
        onPage();
        yield page;
      }
    }
    const { segment: built, rest } = buildSegment(allPages(), mapping, {
      ...sizes,
      sampleBytes: 0,
      segmentCostBytesMax: Math.min(sizes.segmentCostBytesMax, recentStepBytesMax),
    });
    const segments = (built === undefined ? [] : [built]).map(
      (one) =>
        new MarkedSegment(new Segment(SegmentBytes.inMemory(view.cache, bufferOf(one.bytes)), one)),
    );
    for (const number of view.recent.removed) markIn(segments, number);
    // A full segment must never be indexed again, or the next call would end at the same row.
    if (rest !== undefined) share = 1;
    this.#runs.push({ startKey, share, segments, bytes: built?.bytes.length ?? 0 });
    this.#endKey = rest?.key ?? pages.at(-1)?.endKey ?? view.root.recentEnd;
  }

  #dropLast(): void {
    const run = this.#runs.pop();
    if (run === undefined) return;
    for (const { segment } of run.segments) segment.bytes.clear();
    this.#endKey = run.startKey;
  }
}

/** Removed documents stay, so that all threads compute the same scores. */
function nextBlockOf(
  all: Iterable<RecentPage>,
  sizes: BlockSizes,
): { pages: RecentPage[]; share: number } {
  const pages: RecentPage[] = [];
  let share = 0;
  for (const next of all) {
    const { numbers, bytes } = next.page;
    pages.push(next);
    share += Math.max(numbers.length / sizes.blockChangesCount, bytes / sizes.blockBytes);
    if (share >= 1 && !next.isWithinDraft) break;
  }
  return { pages, share };
}
