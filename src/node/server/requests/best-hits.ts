/** Merges the hits of shards, and keeps only those that can still be in the response. */
import { illegalArgument } from "../../../common/rest/errors.js";
import type { Hit, SortOrder } from "../../search/queries/messages.js";
import { itemBytes, responseBytesMax, textBytesPerCharacter } from "../limits.js";
import { commonOrder, compareHits, inOrder } from "./hit-order.js";
import type { Hold } from "./memory-budget.js";
import type { ShardHits } from "./shard-requests.js";

export interface FoundHit extends Hit {
  readonly indexName: string;
  /** Position of its shard in the search, which orders equal hits. */
  readonly shardRank: number;
  /** Set while the hit lacks its document. */
  readonly origin?: string | undefined;
}

export class BestHits {
  hits: FoundHit[] = [];
  readonly #countMax: number;
  readonly #hold: Hold;
  #order: readonly SortOrder[] = [];
  #heldBytes = 0;

  constructor(countMax: number, hold: Hold) {
    this.#hold = hold;
    this.#countMax = countMax;
  }

  /** A shard that has a sorted field decides the missing value, even if it has no hits. */
  inOrder(order: readonly SortOrder[]): readonly FoundHit[] {
    return inOrder(this.hits, this.#order, order);
  }

  add(
    { hits, order: own = [], origin }: ShardHits,
    { indexName, shardRank }: Pick<FoundHit, "indexName" | "shardRank">,
  ): void {
    if (hits.length === 0) return;
    const order = commonOrder(this.#order, own);
    const added = inOrder(hits, own, order).map((hit) =>
      Object.assign(hit, { indexName, shardRank, origin }),
    );
    const all = [...inOrder(this.hits, this.#order, order), ...added];
    // The sort is stable, so equal hits of one shard keep their order.
    if (this.hits.length > 0)
      all.sort((one, other) => compareHits(one, other, order) || one.shardRank - other.shardRank);
    this.#order = order;
    this.hits = all.slice(0, this.#countMax);
    const bytes = heldBytesOf(this.hits);
    this.#hold(bytes - this.#heldBytes);
    this.#heldBytes = bytes;
  }
}

/** @throws RestError if the hits are too large for a response */
export function heldBytesOf(hits: readonly Hit[]): number {
  const length = lengthOfHits(hits);
  requireFewBytes(length);
  return textBytesPerCharacter * length + itemBytes * hits.length;
}

export function lengthOfHits(hits: readonly Hit[]): number {
  return hits.reduce((sum, hit) => sum + lengthOf(hit), 0);
}

/** @throws RestError */
export function requireFewBytes(hitsLength: number): void {
  if (hitsLength <= responseBytesMax) return;
  throw illegalArgument(`the hits have more than ${responseBytesMax} bytes; use a lower [size]`);
}

function lengthOf({ source = "", details = "", sort }: Hit): number {
  const texts = sort.filter((value) => typeof value === "string");
  return texts.reduce((sum, { length }) => sum + length, source.length + details.length);
}
