/** Reads the documents of hits. Consecutive ones, as in an export, need less work. */
import { assertDefined } from "../../../common/base/assert.js";
import { sourceOf, sourceTextOf } from "../blocks/body.js";
import type { NumberedDocument } from "../blocks/page.js";
import type { PlacedPage } from "../blocks/segment.js";
import type { Hit, ShardRequest } from "../queries/messages.js";
import type { Part } from "./plan.js";
import type { Candidate } from "./top-hits.js";

interface PartHits {
  readonly slots: readonly number[];
  readCount: number;
  pages: readonly PlacedPage[];
}

const jumpsCountMax = 8;
/** The pages of so many hits of one segment can be read together. */
const batchHitsCount = 100;

export class HitReader {
  readonly #request: ShardRequest;
  readonly #areConsecutive: boolean;
  readonly #parts = new Map<Part, PartHits>();
  #last: (PlacedPage & { readonly part: Part }) | undefined;

  constructor(hits: readonly Candidate[], request: ShardRequest) {
    const jumps = hits.filter(
      ({ part, slot }, at) =>
        at > 0 && (hits[at - 1]?.part !== part || hits[at - 1]?.slot !== slot - 1),
    );
    for (const [part, some] of Map.groupBy(hits, (hit) => hit.part))
      this.#parts.set(part, { slots: some.map(({ slot }) => slot), readCount: 0, pages: [] });
    this.#request = request;
    this.#areConsecutive = jumps.length <= jumpsCountMax;
  }

  /** Must get the hits in their order. A scroll needs each page only once, and would displace all other parts from the cache. */
  documentOf({ part, slot }: Candidate): NumberedDocument {
    const { segment } = part.marked;
    if (!this.#areConsecutive || this.#request.afterSequence === undefined)
      return this.#nextIn(part, slot);
    let last = this.#last;
    if (last?.part !== part || last.page.numbers[slot - last.firstSlot] === undefined) {
      const [placed] = segment.pages(slot);
      last = this.#last = { part, ...assertDefined(placed, "each slot is in a page") };
    }
    return last.page.documentAt(slot - last.firstSlot);
  }

  /** A raw source keeps its whole page in memory, so it suits only consecutive hits. */
  sourceOf(body: Uint8Array): Pick<Hit, "source" | "rawSource"> {
    const { includesSources, acceptsPieces } = this.#request;
    if (!includesSources) return {};
    const isRaw = this.#areConsecutive && acceptsPieces === true;
    return isRaw ? { rawSource: sourceOf(body) } : { source: sourceTextOf(body) };
  }

  #nextIn(part: Part, slot: number): NumberedDocument {
    const own = assertDefined(this.#parts.get(part), "the reader knows all hits");
    const hasSlot = ({ page, firstSlot }: PlacedPage): boolean =>
      slot >= firstSlot && slot < firstSlot + page.numbers.length;
    if (!own.pages.some(hasSlot))
      own.pages = part.marked.segment.pagesOf(
        own.slots.slice(own.readCount, own.readCount + batchHitsCount),
      );
    const { page, firstSlot } = assertDefined(own.pages.find(hasSlot), "the hits keep their order");
    if (++own.readCount === own.slots.length) own.pages = [];
    return page.documentAt(slot - firstSlot);
  }
}
