/**
 * The documents of a copy as one thread knows them: the segments of one layout, and the recent rows
 * up to some batch. Invariant: each ID has at most one document or marker that is not removed.
 */
import { assert } from "../../../common/base/assert.js";
import { type BlockReader, type Root, type SealedSegment, segmentsOf } from "./layout.js";
import { MarkedSegment, markIn } from "./marked-segment.js";
import { decodeRecentRow } from "./recent-row.js";
import type { PartCache } from "./part-cache.js";
import { RecentDocuments } from "./recent-documents.js";
import { SegmentBytes } from "./segment-bytes.js";
import { Segment } from "./segment.js";

const bytesPerSegment = 12_000;

export class ShardView {
  root: Root;
  readonly cache: PartCache;
  readonly layout: readonly SealedSegment[];
  readonly sealed: readonly MarkedSegment[];
  readonly recent: RecentDocuments;
  readonly #reader: BlockReader;

  /** Takes over the unchanged segments of an earlier view, and closes it. */
  constructor(reader: BlockReader, cache: PartCache, root: Root, earlier?: ShardView) {
    this.#reader = reader;
    this.recent = new RecentDocuments(reader, cache, root.recentStart);
    this.cache = cache;
    this.root = { ...root, recentEnd: root.recentStart };
    this.layout = segmentsOf(reader, root);
    const known = new Map(
      earlier?.layout.map(({ extent }, at) => [extent.key, earlier.sealed[at]]),
    );
    this.sealed = this.layout.map((facts) =>
      markedSegmentOf(reader, cache, facts, known.get(facts.extent.key)?.segment),
    );
    earlier?.close(new Set(this.sealed.map(({ segment }) => segment)));
    this.advanceTo(root);
  }

  get memoryBytes(): number {
    return this.recent.memoryBytes + bytesPerSegment * this.sealed.length;
  }

  canAdvanceTo({ layout, recentEnd }: Root): boolean {
    return layout?.key === this.root.layout?.key && recentEnd >= this.root.recentEnd;
  }

  /** After an error, the view must be closed. */
  advanceTo(root: Root): void {
    assert(this.canAdvanceTo(root), "a view has one layout");
    for (let key = this.root.recentEnd; key < root.recentEnd; key++) {
      const row = decodeRecentRow(this.#reader.recentRow(key));
      for (const number of row.removedNumbers) {
        if (number < this.recent.firstNumber) markIn(this.sealed, number);
        else this.recent.remove(number);
      }
      this.recent.add(row);
    }
    this.root = root;
  }

  /** Frees the cached parts. */
  close(kept: ReadonlySet<Segment> = new Set()): void {
    this.recent.close();
    for (const { segment } of this.sealed) if (!kept.has(segment)) segment.bytes.clear();
  }
}

/** A function within the constructor would keep the earlier view in memory. */
function markedSegmentOf(
  reader: BlockReader,
  cache: PartCache,
  facts: SealedSegment,
  known: Segment | undefined,
): MarkedSegment {
  const { extent, marks, marksCount } = facts;
  const isSame = known?.facts.firstNumber === facts.firstNumber;
  const segment = isSame
    ? known
    : new Segment(new SegmentBytes(cache, (span) => reader.read(extent, span)), facts);
  return new MarkedSegment(segment, marksCount, () => marks && reader.read(marks));
}
