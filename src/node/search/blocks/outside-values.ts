/**
 * The values of all paths outside the mapping, in the columns of a few stand-ins. Each pair of a
 * document and a path has its own slot there. So words from different paths never form one match.
 */
import { assertDefined } from "../../../common/base/assert.js";
import type { JsonObject } from "../../../common/base/canonical-json.js";
import type { Steps } from "../../../common/base/steps.js";
import { distinctIndexersOf, type Shape } from "../fields/indexers.js";
import type { Mapping } from "../fields/mapping.js";
import { isDate, type Rule } from "../fields/rule.js";
import { type Receiver, SourceWalker } from "../fields/source-walker.js";
import { StandIns } from "../fields/stand-ins.js";
import { keyOf } from "../fields/values.js";
import { recentStepBytesMax, slotsMax } from "../limits.js";
import type { Cost } from "./collections.js";
import { ColumnsBuilder, type DerivedColumns } from "./columns-builder.js";
import type { PartCache } from "./part-cache.js";
import type { Segment } from "./segment.js";
import { sourcesIn } from "./sources.js";

/**
 * Bits that describe a pair. Only the whole shard shows if digits are a number or a text, so a pair
 * with digits gets one slot for each case.
 */
export const pairTraits = { hasNumber: 1, hasDate: 2, ifNumber: 4, ifText: 8 } as const;

/** The lists have one item for each pair. */
export interface Pairs extends DerivedColumns {
  readonly documentSlots: Uint16Array;
  readonly paths: readonly string[];
  readonly traits: Uint8Array;
}

export interface OutsideValues {
  readonly parts: readonly Pairs[];
  readonly memoryBytes: number;
}

interface Value {
  readonly given: unknown;
  readonly shape: Shape;
  readonly rule: Rule;
}

const bytesPerPair = 50;

export function* outsideValuesOf(
  segment: Segment,
  mapping: Mapping,
  cost: Cost,
): Steps<OutsideValues> {
  const standIns = new StandIns(mapping);
  /** For the present document. */
  const byPath = new Map<string, Value[]>();
  const walker = new SourceWalker(mapping, (path, shape) => {
    const candidates = mapping.isOutside(path) ? standIns.candidatesFor(path, shape) : [];
    return (given) => {
      const rule = candidates.find((one) => keyOf(one, given) !== undefined);
      if (rule === undefined) return;
      const values = byPath.get(path) ?? [];
      values.push({ given, shape, rule });
      byPath.set(path, values);
    };
  });
  const builder = new PairsBuilder(mapping, segment.bytes.cache, cost);
  for (const [slot, source] of sourcesIn(segment)) {
    if (source === undefined) continue;
    walker.walk(source);
    for (const [path, values] of byPath) {
      for (const variant of variantsOf(values, standIns.number))
        builder.add({ slot, path, source }, variant);
    }
    byPath.clear();
    yield;
  }
  const parts = builder.finish();
  return { parts, memoryBytes: parts.reduce((sum, { memoryBytes }) => sum + memoryBytes, 0) };
}

interface Variant {
  readonly values: readonly Value[];
  readonly traits: number;
}

function variantsOf(values: readonly Value[], number: Rule): Variant[] {
  let traits = 0;
  for (const { rule } of values) {
    if (rule.kind === "number") traits |= pairTraits.hasNumber;
    if (isDate(rule)) traits |= pairTraits.hasDate;
  }
  const isOpen = ({ given, shape, rule }: Value): boolean =>
    shape === "digits" && rule.kind === "text" && keyOf(number, given) !== undefined;
  if (!values.some(isOpen)) return [{ values, traits }];
  const numbers = values.map((one) => (isOpen(one) ? { ...one, rule: number } : one));
  return [
    { values, traits: traits | pairTraits.ifText },
    { values: numbers, traits: traits | pairTraits.ifNumber },
  ];
}

/** Begins another part whenever one is full. */
class PairsBuilder {
  readonly #mapping: Mapping;
  readonly #cache: PartCache;
  readonly #cost: Cost;
  readonly #parts: Pairs[] = [];
  readonly #receivers = new Map<Rule, Receiver>();
  readonly #documentSlots: number[] = [];
  readonly #paths: string[] = [];
  readonly #traits: number[] = [];
  #columns: ColumnsBuilder | undefined;
  #startBytes = 0;

  constructor(mapping: Mapping, cache: PartCache, cost: Cost) {
    this.#mapping = mapping;
    this.#cache = cache;
    this.#cost = cost;
  }

  add(
    { slot, path, source }: { slot: number; path: string; source: JsonObject },
    { values, traits }: Variant,
  ): void {
    const columns = (this.#columns ??= new ColumnsBuilder(this.#cost));
    columns.slot = this.#paths.length;
    this.#documentSlots.push(slot);
    this.#paths.push(path);
    this.#traits.push(traits);
    this.#cost.bytes += bytesPerPair;
    for (const { given, shape, rule } of values) {
      const receive =
        this.#receivers.get(rule) ??
        columns.receiverOf(distinctIndexersOf(this.#mapping, [rule], shape));
      this.#receivers.set(rule, receive);
      receive(given, source);
    }
    const isLarge = this.#cost.bytes - this.#startBytes > recentStepBytesMax;
    if (isLarge || this.#paths.length === slotsMax) this.#endPart();
  }

  finish(): Pairs[] {
    if (this.#columns !== undefined) this.#endPart();
    return this.#parts;
  }

  #endPart(): void {
    const paths = this.#paths.splice(0);
    const builder = assertDefined(this.#columns, "a part has a pair");
    const { columns, memoryBytes } = builder.inMemory(this.#cache, paths.length);
    const part = {
      columns,
      paths,
      documentSlots: Uint16Array.from(this.#documentSlots.splice(0)),
      traits: Uint8Array.from(this.#traits.splice(0)),
      memoryBytes: memoryBytes + bytesPerPair * paths.length,
    };
    this.#parts.push(part);
    this.#columns = undefined;
    this.#receivers.clear();
    this.#cost.bytes = this.#startBytes += part.memoryBytes;
  }
}
