/** Changes a copy at random, and compares it with a plain scan after each step. */
import { deepStrictEqual } from "node:assert";
import type { StoredDocument } from "../../../../../src/node/library/engine.js";
import type { PlacedDraft } from "../../../../../src/node/search/blocks/batches.js";
import { draftOfBodies } from "../../../../../src/node/search/blocks/drafts.js";
import { Mapping } from "../../../../../src/node/search/fields/mapping.js";
import { bodyOf } from "../../../../../src/node/search/blocks/body.js";
import { type BlockSizes, defaultBlockSizes } from "../../../../../src/node/search/limits.js";
import type {
  Hit,
  ShardRequest,
  SortValue,
} from "../../../../../src/node/search/queries/messages.js";
import type { Goal } from "../../../../../src/node/server/format-2/rebuilding.js";
import { type Dice, diceOf } from "../../../../support/node/dice.js";
import { LocalShard } from "../../../../support/node/local-shard.js";
import { tinyBlocks } from "../../../../support/node/tiny-blocks.js";
import { changedMapping, randomQuery, randomSort, randomSource } from "./inputs.js";
import { compareSortValues, Rejection, sortValueReader, testOf } from "./plain-scan.js";
import type { PlainDocument, PlainSortKey, PlainSortValue } from "./plain-scan.js";
import { valuesOf, withTypedDigits } from "./plain-values.js";

interface Scale {
  readonly sizes: BlockSizes;
  /** The limit of memory on every second node to which the shard moves. */
  readonly otherCostBytesMax?: number;
  readonly idsCount: number;
  readonly batchLengthMax: number;
  readonly stepsCount: number;
}

const tiny: Scale = { sizes: tinyBlocks, idsCount: 50, batchLengthMax: 8, stepsCount: 80 };
const scales: readonly Scale[] = [
  tiny,
  {
    ...tiny,
    sizes: { ...tinyBlocks, segmentCostBytesMax: 50_000, outsidePathsMax: 2 },
    otherCostBytesMax: 6250,
  },
  {
    ...tiny,
    sizes: { ...tinyBlocks, blockChangesCount: 100, blockBytes: 1e6, pageBytesTarget: 900 },
    idsCount: 20,
  },
  // Segments of this size have several chunks, and several groups in their dictionaries and lists.
  {
    sizes: { ...defaultBlockSizes, mergedSegmentsCount: 2, outsidePathsMax: 0 },
    idsCount: 500,
    batchLengthMax: 250,
    stepsCount: 25,
  },
];
export const goals: readonly Goal[] = [
  { is: "sealing" },
  { is: "sealing" },
  { is: "compaction" },
  { is: "compaction" },
  { is: "conversion" },
  { is: "update", belowNumber: Infinity },
  { is: "cleanup", belowNumber: Infinity, shareMax: 0 },
];
const searchesPerStepCount = 4;

/** @throws AssertionError at the first difference */
export function checkHistory(seed: number): void {
  const scale = scales[seed % scales.length] ?? tiny;
  const shard = new LocalShard();
  shard.sizes = scale.sizes;
  shard.checksBuilds = true;
  const history = new History(shard, diceOf(seed), scale);
  try {
    for (let step = 0; step < scale.stepsCount; step++) {
      history.step();
      history.checkReads();
      history.checkSearches();
    }
  } finally {
    shard.remove();
  }
}

class History {
  readonly #shard: LocalShard;
  readonly #dice: Dice;
  readonly #scale: Scale;
  /** A marker has no source. */
  readonly #stored = new Map<string, { sequence: number; source: object | undefined }>();
  #sequence = 0;
  #commitRebuild: (() => void) | undefined;

  constructor(shard: LocalShard, dice: Dice, scale: Scale) {
    this.#shard = shard;
    this.#dice = dice;
    this.#scale = scale;
  }

  step(): void {
    const [shard, choice] = [this.#shard, this.#dice.below(20)];
    if (choice < 8) this.#write();
    else if (choice < 11)
      shard.change({ mapping: { ...changedMapping(this.#dice, shard.rules.mapping) } });
    else if (choice < 12) shard.proposeFields();
    else if (choice < 13) {
      if (this.#dice.below(2) === 0) shard.restart();
      else this.#moveToOtherNode();
      this.#commitRebuild = undefined;
    } else {
      this.#commitRebuild?.();
      this.#commitRebuild = shard.build(this.#dice.pick(goals));
    }
  }

  #moveToOtherNode(): void {
    const shard = this.#shard;
    const { sizes, otherCostBytesMax = sizes.segmentCostBytesMax } = this.#scale;
    shard.moveByImage(sizes.pageBytesTarget);
    shard.sizes =
      shard.sizes === sizes ? { ...sizes, segmentCostBytesMax: otherCostBytesMax } : sizes;
  }

  checkReads(): void {
    const expected = (id: string): unknown => {
      const stored = this.#stored.get(id);
      const body = stored?.source && new Uint8Array(encoded(stored.source));
      return stored && { id, sequence: stored.sequence, term: 1, version: 1, body };
    };
    const [ids, afterId] = [this.#dice.some(1, 5, this.#anyId), this.#anyId()];
    deepStrictEqual(this.#shard.read(ids), ids.map(expected));
    deepStrictEqual(
      this.#shard.scan(afterId),
      [...this.#stored.keys()]
        .filter((id) => id > afterId)
        .sort()
        .map(expected),
    );
  }

  checkSearches(): void {
    const { mapping } = this.#shard.rules;
    const present = [...this.#stored]
      .flatMap(([id, { sequence, source }]) =>
        source === undefined ? [] : { id, sequence, values: valuesOf(mapping, source) },
      )
      .sort((one, other) => one.sequence - other.sequence);
    const all = withTypedDigits(mapping, present);
    for (let count = 0; count < searchesPerStepCount; count++) {
      const [query, keys] = [
        randomQuery(this.#dice, this.#sequence, this.#anyId),
        randomSort(this.#dice),
      ];
      const sort = keys.map(({ name, ...options }) => ({
        [name]: { ...options, unmapped_type: "long" },
      }));
      try {
        const matches = all.filter(testOf(mapping, query));
        this.#checkScored(query, matches);
        this.#checkSorted({ query, sort }, keys, all, matches);
      } catch (error) {
        if (!(error instanceof Rejection)) throw error;
        this.#expect({ query, sort }, this.#shard.search({ query, sort }).kind, "rejected");
      }
    }
  }

  readonly #anyId = (): string => `é${this.#dice.below(this.#scale.idsCount)}`;

  #write(): void {
    const { below, some } = this.#dice;
    const drop = below(5) === 0 ? { dropMarkersThrough: below(this.#sequence + 1) - 1 } : undefined;
    for (const [id, { sequence, source }] of this.#stored) {
      if (source === undefined && sequence <= (drop?.dropMarkersThrough ?? -1))
        this.#stored.delete(id);
    }
    const removedIds = below(4) === 0 ? some(1, 3, this.#anyId) : [];
    for (const id of removedIds) this.#stored.delete(id);
    const sequences = some(0, this.#scale.batchLengthMax, () => this.#sequence++);
    // A recovery does not write in the order of sequence numbers.
    if (below(4) === 0) sequences.reverse();
    // A batch with a repeated ID gets no drafts, and a marker ends one.
    const firstId = below(2) === 0 ? below(this.#scale.idsCount) : undefined;
    const documents = sequences.map((sequence, at) => {
      const [id, source] = [
        firstId === undefined ? this.#anyId() : `é${(firstId + at) % this.#scale.idsCount}`,
        firstId === undefined && below(5) === 0 ? undefined : randomSource(this.#dice, sequence),
      ];
      this.#stored.set(id, { sequence, source });
      return { id, sequence, term: 1, version: 1, body: source && encoded(source) };
    });
    this.#shard.apply({ ...drop, removedIds, documents, drafts: this.#draftsOf(documents) });
  }

  /** The rules of a draft can be older or newer than those of the next build. */
  #draftsOf(documents: readonly StoredDocument[]): PlacedDraft[] {
    const { below } = this.#dice;
    const { rules, sizes } = this.#shard;
    const drafts: PlacedDraft[] = [];
    for (let start = below(2), end; start < documents.length; start = end + below(2)) {
      end = start + 1 + below(documents.length - start);
      const bodies = documents.slice(start, end).flatMap(({ body }) => body ?? []);
      const mapping =
        below(8) === 0 ? { ...changedMapping(this.#dice, rules.mapping) } : rules.mapping;
      const bytes = draftOfBodies(bodies, new Mapping({ ...rules, mapping }), sizes);
      if (bytes !== undefined && bodies.length === end - start) drafts.push({ start, end, bytes });
    }
    return drafts;
  }

  #checkScored(query: object, matches: readonly PlainDocument[]): void {
    const sort = this.#dice.pick([undefined, undefined, ["_score", "_id"], { _score: "asc" }]);
    const hits = this.#hitsOf({ query, sort }, matches.length);
    const found = hits
      .toSorted((one, other) => one.sequence - other.sequence)
      .map(({ id, ignored = [] }) => [id, ...ignored]);
    const expected = matches.map(({ id, values }) => [
      id,
      ...new Set(
        values.flatMap(({ name, value }) => (name === "_ignored" ? String(value) : [])).sort(),
      ),
    ]);
    this.#expect({ query }, found, expected);
    const start = Array.isArray(sort) ? this.#dice.below(hits.length + 1) : 0;
    const page = { query, sort, searchAfter: hits[start - 1]?.sort, ...this.#limits() };
    this.#expect(page, this.#hitsOf(page, matches.length), hits.slice(start, start + page.size));
  }

  #checkSorted(
    request: Partial<ShardRequest>,
    keys: readonly PlainSortKey[],
    all: readonly PlainDocument[],
    matches: readonly PlainDocument[],
  ): void {
    const readers = keys.map((key) => sortValueReader(this.#shard.rules.mapping, all, key));
    const expected = matches
      .map((document) => ({ id: document.id, sort: readers.map((read) => read(document)) }))
      .sort((one, other) => compareSortValues(one.sort, other.sort, keys));
    const plain = ({ id, sort }: Hit): object => ({ id, sort: sort.map(plainValueOf) });
    const hits = this.#hitsOf(request, matches.length);
    this.#expect(request, hits.map(plain), expected);
    for (const searchAfter of [undefined, hits[this.#dice.below(hits.length + 1)]?.sort]) {
      const page = { ...request, searchAfter, ...this.#limits() };
      const after = searchAfter?.map(plainValueOf);
      const rest = expected.filter(
        ({ sort }) => after === undefined || compareSortValues(sort, after, keys) > 0,
      );
      this.#expect(page, this.#hitsOf(page, matches.length).map(plain), rest.slice(0, page.size));
    }
  }

  #limits(): { size: number; totalMax: number | undefined } {
    return { size: this.#dice.below(6), totalMax: this.#dice.pick([undefined, 0, 1, 7]) };
  }

  /** Also checks the total. The second searcher misses several steps between its searches. */
  #hitsOf(request: Partial<ShardRequest>, total: number): readonly Hit[] {
    const result = this.#shard.search(request, this.#dice.below(60) === 0 ? "second" : "searcher");
    this.#expect(
      request,
      result.kind === "hits" ? result.total : result,
      Math.min(total, request.totalMax ?? Infinity),
    );
    return result.kind === "hits" ? result.hits : [];
  }

  #expect(request: object, found: unknown, expected: unknown): void {
    const { mapping } = this.#shard.rules;
    if (JSON.stringify(found) === JSON.stringify(expected)) return;
    deepStrictEqual(found, expected, JSON.stringify({ request, mapping, found, expected }));
  }
}

function encoded(source: object): Uint8Array {
  return bodyOf(Buffer.from(JSON.stringify(source)));
}

function plainValueOf(value: SortValue): PlainSortValue {
  return typeof value === "object" || /^-?(Infinity|214748364[78])$/.test(String(value))
    ? null
    : value;
}
