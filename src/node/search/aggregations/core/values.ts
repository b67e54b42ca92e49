/** The values of one field in one segment, in a form that can be read by slot. */
import { firstNotBefore, toTypedSums, type TypedList, typedListOf } from "../../blocks/bytes.js";
import { byteLengthOf, type Column } from "../../blocks/value-column.js";
import { type Key, keyOfNumber, numberOfKey } from "../../fields/keys.js";
import { hashOf, hashOfBytes } from "./hashes.js";

export interface Values {
  readonly slotsCount: number;
  readonly keysCount: number;
  readonly isMultiValued: boolean;
  readonly ordinals: TypedList;
  /** The position of each slot's first ordinal, and the end. Undefined if each slot has one. */
  readonly starts: Uint32Array | undefined;
  readonly keyAt: (ordinal: number) => Key;
  readonly numberAt: (ordinal: number) => number;
  /** Returns the hash of each key. */
  readonly hashes: () => Float64Array;
  /** Keeps a list that depends only on these values. */
  readonly cached: <List extends ArrayBufferView>(name: string, load: () => List) => List;
}

/** Up to this number, the keys of a column are cached as strings, which maps find faster. */
const listedKeysCountMax = 4096;
const bytesPerKey = 40;

export function valuesOfColumn(column: Column, slotsCount: number, isNanos: boolean): Values {
  const { head, keys, bytes } = column;
  const local = localCache();
  const cached: Values["cached"] = (name, load) =>
    local(name, () => bytes.get(`${head.values[0]} ${name}`, load, byteLengthOf));
  const adjusted = isNanos ? inMilliseconds : (key: Key): Key => key;
  const slots = column.slots();
  let read: Values["keyAt"] | undefined;
  let readNumber: Values["numberAt"] | undefined;
  const keyAt: Values["keyAt"] = (ordinal) => adjusted((read ??= keyReaderOf(column))(ordinal));
  const numberReader = (): Values["numberAt"] => {
    if (head.keys.kind === "numbers" && !isNanos) return keys.numberReader();
    const numbers = cached("numbers", () => {
      const uncachedKeyAt = keys.reader("uncached");
      return new Float64Array(head.keys.count).map((_, at) =>
        Number(numberOfKey(adjusted(uncachedKeyAt(at)))),
      );
    });
    return (ordinal) => numbers[ordinal] ?? 0;
  };
  return {
    slotsCount,
    keysCount: head.keys.count,
    isMultiValued: head.length > head.documentsCount,
    ordinals: column.ordinals(),
    starts: slots && cached("starts", () => startsOf(slots, slotsCount)),
    keyAt,
    numberAt: (ordinal) => (readNumber ??= numberReader())(ordinal),
    hashes: () =>
      cached("hashes", () => {
        const hashes = new Float64Array(head.keys.count);
        if (isNanos) return hashes.map((_, at) => hashOf(keyAt(at)));
        keys.scan(0, hashes.length, (key, _shared, length, ordinal) => {
          hashes[ordinal] = hashOfBytes(key, length);
        });
        return hashes;
      }),
    cached,
  };
}

function inMilliseconds(key: Key): Key {
  return keyOfNumber(BigInt(numberOfKey(key)) / 1_000_000n);
}

function keyReaderOf({ head, keys, bytes }: Column): Values["keyAt"] {
  const { count, index, kind } = head.keys;
  // The index has each 64th key, so its size shows if the keys are long.
  if (kind === "numbers" || count > listedKeysCountMax || index[1] > listedKeysCountMax)
    return keys.reader("cached");
  const keyAt = keys.reader("uncached");
  const list = bytes.get(
    `${head.values[0]} keys`,
    () => Array.from({ length: count }, (_, ordinal) => keyAt(ordinal)),
    (all) => all.reduce((sum, key) => sum + bytesPerKey + key.length, 0),
  );
  return (ordinal) => list[ordinal] ?? "";
}

function startsOf(slots: Uint16Array, slotsCount: number): Uint32Array {
  const counts = new Uint32Array(slotsCount + 1);
  for (const slot of slots) counts[slot + 1] = (counts[slot + 1] ?? 0) + 1;
  return toTypedSums(counts);
}

function localCache(): Values["cached"] {
  const lists = new Map<string, ArrayBufferView>();
  return <List extends ArrayBufferView>(name: string, load: () => List): List => {
    if (!lists.has(name)) lists.set(name, load());
    return lists.get(name) as List;
  };
}

export function constantValues(key: Key, slotsCount: number): Values {
  return {
    slotsCount,
    keysCount: 1,
    isMultiValued: false,
    ordinals: new Uint8Array(slotsCount),
    starts: undefined,
    keyAt: () => key,
    numberAt: () => Number(numberOfKey(key)),
    hashes: () => Float64Array.of(hashOf(key)),
    cached: localCache(),
  };
}

/** Gives a key to each document that has none. */
export function withMissing(values: Values, key: Key): Values {
  const { starts, keysCount, keyAt, slotsCount } = values;
  if (starts === undefined) return values;
  const ordinal = firstNotBefore(keysCount, (at) => keyAt(at) < key);
  const added: number[] = [];
  for (let slot = 0; slot < slotsCount; slot++) {
    if (starts[slot] === starts[slot + 1]) added.push(slot, ordinal);
  }
  if (added.length === 0) return values;
  const isKnown = ordinal < keysCount && keyAt(ordinal) === key;
  const result = withAdded(isKnown ? values : withKey(values, key, ordinal), added);
  return values.isMultiValued ? result : { ...result, isMultiValued: false, starts: undefined };
}

function withKey(values: Values, key: Key, ordinal: number): Values {
  const cached = localCache();
  return {
    ...values,
    keysCount: values.keysCount + 1,
    ordinals: new Uint32Array(values.ordinals).map((old) => old + Number(old >= ordinal)),
    keyAt: (at) => (at === ordinal ? key : values.keyAt(at - Number(at > ordinal))),
    numberAt: (at) =>
      at === ordinal ? Number(numberOfKey(key)) : values.numberAt(at - Number(at > ordinal)),
    hashes: () =>
      cached("hashes", () => {
        const list = new Float64Array(values.keysCount + 1);
        list.set(values.hashes());
        list.copyWithin(ordinal + 1, ordinal)[ordinal] = hashOf(key);
        return list;
      }),
  };
}

/** @param added Pairs of a slot and an ordinal. The slots must not fall. */
export function withAdded(values: Values, added: ArrayLike<number>): Values {
  const ordinals = typedListOf(values.ordinals.length + added.length / 2, values.keysCount);
  const starts = new Uint32Array(values.slotsCount + 1);
  for (let slot = 0, from = 0, to = 0, at = 0; slot < values.slotsCount; slot++) {
    const end = values.starts?.[slot + 1] ?? slot + 1;
    while (from < end) ordinals[to++] = values.ordinals[from++] ?? 0;
    for (; at < added.length && added[at] === slot; at += 2) ordinals[to++] = added[at + 1] ?? 0;
    starts[slot + 1] = to;
  }
  return { ...values, ordinals, starts, isMultiValued: true, cached: localCache() };
}
