/** Reads the documents of hits. Consecutive ones, as in an export, need less work. */
import { assertDefined } from "../../../common/base/assert.js";
import { sourceOf, sourceTextOf } from "../blocks/body.js";
import type { NumberedDocument } from "../blocks/page.js";
import type { PlacedPage } from "../blocks/segment.js";
import type { Hit, ShardRequest } from "../queries/messages.js";
import type { Part } from "./plan.js";
import type { Candidate } from "./top-hits.js";

const jumpsCountMax = 8;

export class HitReader {
  readonly #request: ShardRequest;
  readonly #areConsecutive: boolean;
  #last: (PlacedPage & { readonly part: Part }) | undefined;

  constructor(hits: readonly Candidate[], request: ShardRequest) {
    const jumps = hits.filter(
      ({ part, slot }, at) =>
        at > 0 && (hits[at - 1]?.part !== part || hits[at - 1]?.slot !== slot - 1),
    );
    this.#request = request;
    this.#areConsecutive = jumps.length <= jumpsCountMax;
  }

  /** A scroll needs each page only once, and would displace all other parts from the cache. */
  documentOf({ part, slot }: Candidate): NumberedDocument {
    const { segment } = part.marked;
    if (!this.#areConsecutive || this.#request.afterSequence === undefined)
      return segment.documentAt(slot);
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
}
