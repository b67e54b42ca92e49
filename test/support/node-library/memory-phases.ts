/** The parts of an open store in memory that a search in several phases needs. */
import type { StoredDocument } from "../../../src/node/library/engine.js";
import {
  keyBoundsOf,
  requiredRangesOf,
} from "../../../src/node/search/matching/required-ranges.js";
import { encodeReply, type RangesCommand } from "../../../src/node/server/points/commands.js";
import { ValueBounds } from "../../../src/node/server/sqlite/value-bounds.js";
import { searchDocuments, stateOf } from "./memory-points.js";
import { mapping, segmentsOf } from "./memory-segments.js";

export class MemoryPhases {
  readonly bounds: ValueBounds = new ValueBounds();
  readonly #documents: () => Iterable<StoredDocument>;
  readonly #storeId: string | undefined;
  readonly #numbers = new Map<StoredDocument, number>();

  /** Without an ID, it sends whole hits, like release 0.7. */
  constructor(documents: () => Iterable<StoredDocument>, storeId: string | undefined) {
    this.#documents = documents;
    this.#storeId = storeId;
  }

  /** Each opening gives the documents other numbers, and a replaced one is gone at once. */
  search(query: Uint8Array): Uint8Array {
    const numbers = this.#numbers;
    const numbered = [...this.#documents()].map((document) => {
      const number = numbers.get(document) ?? numbers.size;
      numbers.set(document, number);
      return { ...document, number };
    });
    numbered.sort((one, other) => one.number - other.number);
    const isReal = /"(aggregations|fetched)":/.test(Buffer.from(query).toString());
    return searchDocuments(isReal ? numbered : [...this.#documents()], query, this.#storeId);
  }

  /** A reply that excludes the copy has a second line, with the state for which that must hold. */
  async checkRanges(
    { queries, nowMs }: RangesCommand,
    wait: () => Promise<unknown>,
  ): Promise<Uint8Array> {
    for (const range of requiredRangesOf(queries, mapping, nowMs)) {
      let state = stateOf([...this.#documents()]);
      const isExcluded = await this.bounds.excludes(range, mapping, async (column) => {
        state = stateOf([...this.#documents()]);
        const bounds = keyBoundsOf([...segmentsOf(state)], column, mapping, () => undefined);
        await wait();
        return bounds;
      });
      if (!isExcluded) continue;
      const reply = encodeReply({ kind: "done", isExcluded });
      return Buffer.concat([reply, Buffer.from(`\n${JSON.stringify(state)}`)]);
    }
    return encodeReply({ kind: "done" });
  }
}
