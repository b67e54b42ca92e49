/** Indexes the recent rows of a view in memory, so that each write is searchable at once. */
import type { Mapping } from "../fields/mapping.js";
import { type BlockSizes, recentStepBytesMax } from "../limits.js";
import { bufferOf } from "./bytes.js";
import { MarkedSegment, markIn } from "./marked-segment.js";
import type { Page } from "./page.js";
import { buildSegment, type KeptPage } from "./segment-builder.js";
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
    const pages: Page[] = [];
    let share = 0;
    while (share < 1 && firstNewKey + pages.length < view.root.recentEnd) {
      const page = view.recent.page(firstNewKey + pages.length);
      pages.push(page);
      share += Math.max(
        page.numbers.length / sizes.blockChangesCount,
        page.bytes / sizes.blockBytes,
      );
    }
    for (let last = this.#runs.at(-1); last !== undefined; last = this.#runs.at(-1)) {
      if (last.share > 2 * share || last.share + share > joinedShareMax) break;
      share += last.share;
      this.#dropLast();
    }
    const startKey = this.#endKey;
    for (let key = firstNewKey - 1; key >= startKey; key--) pages.unshift(view.recent.page(key));
    // Removed documents stay, so that all threads compute the same scores.
    const { segment: built, rest } = buildSegment(
      allDocumentsIn(pages, startKey, onPage),
      mapping,
      {
        ...sizes,
        sampleBytes: 0,
        segmentCostBytesMax: Math.min(sizes.segmentCostBytesMax, recentStepBytesMax),
      },
    );
    const segments = (built === undefined ? [] : [built]).map(
      (one) =>
        new MarkedSegment(new Segment(SegmentBytes.inMemory(view.cache, bufferOf(one.bytes)), one)),
    );
    for (const number of view.recent.removed) markIn(segments, number);
    // A full segment must never be indexed again, or the next call would end at the same row.
    if (rest !== undefined) share = 1;
    this.#runs.push({ startKey, share, segments, bytes: built?.bytes.length ?? 0 });
    this.#endKey = rest?.key ?? startKey + pages.length;
  }

  #dropLast(): void {
    const run = this.#runs.pop();
    if (run === undefined) return;
    for (const { segment } of run.segments) segment.bytes.clear();
    this.#endKey = run.startKey;
  }
}

function* allDocumentsIn(
  pages: readonly Page[],
  startKey: number,
  onPage: () => void,
): Generator<KeptPage & { readonly key: number }> {
  for (const [at, page] of pages.entries()) {
    onPage();
    yield { page, documents: page.documents(), key: startKey + at };
  }
}
