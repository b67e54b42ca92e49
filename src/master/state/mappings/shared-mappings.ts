/**
 * The large mappings of a state, each with the number of indices that use it. Thousands of indices
 * can come from one template, and then share one mapping in memory. Sharing changes no value, so
 * the hash of the state stays the same.
 *
 * A new index names the index whose mapping it gets, so the log does not repeat it either.
 */
import { assertDefined } from "../../../common/base/assert.js";
import { lastResult } from "../../../common/base/last-result.js";
import { hashOf, PersistentMap } from "../../../common/base/persistent-map.js";
import type { FieldMapping, Mappings } from "../../../common/model/model.js";

type Fields = Readonly<Record<string, FieldMapping>>;

/** A smaller mapping needs less memory than the other fields of its index. */
const sharedBytesMin = 512;
/**
 * Each further use of a shared mapping counts with this fraction of its size. It needs no memory,
 * but snapshots repeat it, and take longer.
 */
const repeatedShare = 1 / 32;
/** For a field in gRPC's format, in addition to its texts. */
const fieldBytes = 96;

export interface SharedMapping {
  readonly mappings: Mappings;
  readonly usesCount: number;
  /** The index that got this mapping last. It may have lost it since. */
  readonly indexName: string;
}

export class MappingPool {
  static readonly empty: MappingPool = new MappingPool(PersistentMap.empty(), 0);

  /** Each list is sorted by {@link sortKeyOf}. */
  readonly #bySize: PersistentMap<readonly SharedMapping[]>;
  /** Estimate for all mappings that were added, including those that are too small to share. */
  readonly bytes: number;

  private constructor(bySize: PersistentMap<readonly SharedMapping[]>, bytes: number) {
    this.#bySize = bySize;
    this.bytes = bytes;
  }

  find(mappings: Mappings): SharedMapping | undefined {
    const size = bytesOfMappings(mappings);
    if (size < sharedBytesMin) return undefined;
    const all = this.#bySize.get(String(size)) ?? [];
    for (let at = firstAtOrAfter(all, mappings); at < all.length; at += 1) {
      const one = assertDefined(all[at], "the position is in the list");
      if (sortKeyOf(one.mappings) !== sortKeyOf(mappings)) break;
      if (areEqual(one.mappings, mappings)) return one;
    }
    return undefined;
  }

  addedBytes(mappings: Mappings): number {
    return countedBytes(mappings, this.find(mappings) !== undefined);
  }

  with(mappings: Mappings, indexName: string): MappingPool {
    if (bytesOfMappings(mappings) === 0) return this;
    const known = this.find(mappings);
    const usesCount = (known?.usesCount ?? 0) + 1;
    const next = { mappings: known?.mappings ?? mappings, usesCount, indexName };
    return this.#replace(known, next, countedBytes(mappings, known !== undefined));
  }

  without(mappings: Mappings): MappingPool {
    const known = this.find(mappings);
    const next = { indexName: "", mappings, ...known, usesCount: (known?.usesCount ?? 1) - 1 };
    return this.#replace(known, next, -countedBytes(mappings, next.usesCount > 0));
  }

  #replace(known: SharedMapping | undefined, next: SharedMapping, addedBytes: number): MappingPool {
    const bytes = this.bytes + addedBytes;
    const size = bytesOfMappings(next.mappings);
    if (size < sharedBytesMin)
      return addedBytes === 0 ? this : new MappingPool(this.#bySize, bytes);
    const key = String(size);
    const all = [...(this.#bySize.get(key) ?? [])];
    const at = known === undefined ? firstAtOrAfter(all, next.mappings) : all.indexOf(known);
    all.splice(at, known === undefined ? 0 : 1, ...(next.usesCount > 0 ? [next] : []));
    const bySize = all.length === 0 ? this.#bySize.delete(key) : this.#bySize.set(key, all);
    return new MappingPool(bySize, bytes);
  }
}

function firstAtOrAfter(all: readonly SharedMapping[], mappings: Mappings): number {
  let low = 0;
  for (let high = all.length; low < high;) {
    const middle = (low + high) >>> 1;
    const one = assertDefined(all[middle], "the position is in the list");
    if (sortKeyOf(one.mappings) < sortKeyOf(mappings)) low = middle + 1;
    else high = middle;
  }
  return low;
}

const sortKeys = new WeakMap<Fields, string>();

/** Equal mappings have equal keys. A text is its own key, because hashing it would take longer. */
function sortKeyOf(mappings: Mappings): string {
  if (typeof mappings === "string") return mappings;
  const key = sortKeys.get(mappings) ?? String(hashOfFields(mappings));
  sortKeys.set(mappings, key);
  return key;
}

/** Does not depend on the order of the fields. */
function hashOfFields(fields: Fields): number {
  let sum = 0;
  for (const [name, { type, index, store, analyzer, properties }] of Object.entries(fields)) {
    sum += hashOf([name, type, index, store, analyzer, hashOfFields(properties)].join());
  }
  return sum;
}

function countedBytes(mappings: Mappings, isRepeated: boolean): number {
  const bytes = bytesOfMappings(mappings);
  return isRepeated ? Math.ceil(bytes * repeatedShare) : bytes;
}

/** V8 stores the whole text with two bytes for each character if one of them needs that. */
export function bytesOfText(text: string): number {
  return /[\u0100-\uffff]/.test(text) ? 2 * text.length : text.length;
}

const lastTextBytes = lastResult<number>();
const sizes = new WeakMap<Fields, number>();

export function bytesOfMappings(mappings: Mappings): number {
  if (typeof mappings === "string") return lastTextBytes([mappings], () => bytesOfText(mappings));
  const bytes = sizes.get(mappings) ?? bytesOfFields(mappings);
  if (bytes >= sharedBytesMin) sizes.set(mappings, bytes);
  return bytes;
}

function bytesOfFields(fields: Fields): number {
  let bytes = 0;
  for (const name of Object.keys(fields)) {
    const { type, analyzer, properties } = assertDefined(fields[name], "the name is a key");
    bytes +=
      fieldBytes + bytesOfText(name) + type.length + analyzer.length + bytesOfFields(properties);
  }
  return bytes;
}

function areEqual(a: Mappings, b: Mappings): boolean {
  if (a === b) return true;
  if (typeof a === "string" || typeof b === "string") return false;
  const fields = Object.entries(a);
  if (fields.length !== Object.keys(b).length) return false;
  return fields.every(([name, one]) => {
    const other = Object.hasOwn(b, name) ? b[name] : undefined;
    return (
      other?.type === one.type &&
      other.index === one.index &&
      other.store === one.store &&
      other.analyzer === one.analyzer &&
      areEqual(one.properties, other.properties)
    );
  });
}
