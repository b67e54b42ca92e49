/**
 * A dictionary of any keys, in groups. Its index is a group with the first key and the span of each
 * other one. In format 2, the payloads of a group precede it. In format 3, all payloads come first,
 * so that a scan reads only keys, and each group begins with the end of its payloads.
 */
import { type Key, numberOfKey } from "../fields/keys.js";
import { bloomFilterOf, hashesOf, hashOfKey, passes } from "./bloom-filter.js";
import { ByteReader, type SegmentWriter, type Span, startAt } from "./bytes.js";
import {
  boundsOf,
  Dictionary,
  type DictionaryEntry,
  type DictionaryHead,
  type KeyVisitor,
} from "./dictionary.js";
import { alphabetOf, type Entries, groupWriterOf, KeyGroup } from "./key-groups.js";
import { KeyList } from "./key-list.js";
import { KeyScanner } from "./key-scanner.js";
import { letterBitOf } from "../patterns/letters.js";

const groupLength = 64;
const filterBytesPerKey = 1.25;

/**
 * @param writeEntry Writes the payload of a key, and returns its number.
 * @param hasFilter True to write a Bloom filter in format 3.
 */
export function writeDictionary(
  writer: SegmentWriter,
  keys: KeyList,
  writeEntry: (ordinal: number) => number,
  hasFilter = false,
): DictionaryHead {
  const isOld = writer.format === 2;
  const alphabet = isOld ? undefined : alphabetOf(keys);
  const groupsCount = Math.ceil(keys.count / groupLength);
  const [entries, index] = [entriesOf(keys, keys.count), entriesOf(new KeyList(), groupsCount)];
  const writeKeys = groupWriterOf(writer, alphabet, entries);
  const endOf = (group: number): number => Math.min((group + 1) * groupLength, keys.count);
  const writeGroup = (group: number, payloadsEnd?: number): void => {
    const start = writer.length;
    if (payloadsEnd !== undefined) writer.number(payloadsEnd);
    writeKeys(group * groupLength, endOf(group));
    index.keys.addFrom(keys, group * groupLength);
    index.numbers[group] = start;
    index.lengths[group] = writer.length - start;
  };
  const payloadEnds: number[] = [];
  for (let group = 0, at = 0; group < groupsCount; group++) {
    for (const end = endOf(group); at < end; at++) {
      const start = writer.length;
      entries.numbers[at] = writeEntry(at);
      entries.lengths[at] = writer.length - start;
    }
    if (isOld) writeGroup(group);
    else payloadEnds.push(writer.length);
  }
  for (const [group, end] of payloadEnds.entries()) writeGroup(group, end);
  const span = writer.spanOf(() => {
    groupWriterOf(writer, alphabet, index)(0, groupsCount);
  });
  if (isOld) return { ...boundsOf(keys), index: span };
  const writeLetters = (): void => {
    writer.list(payloadEnds.map((_, group) => lettersOf(keys, group * groupLength, endOf(group))));
  };
  const writeFilter = (): void => {
    writer.bytes(bloomFilterOf(hashesOf(keys), filterBytesPerKey));
  };
  const letters = groupsCount > 1 ? writer.spanOf(writeLetters) : undefined;
  const filter = groupsCount > 1 && hasFilter ? writer.spanOf(writeFilter) : undefined;
  return { ...boundsOf(keys), index: span, kind: "keys", alphabet, letters, filter };
}

function entriesOf(keys: KeyList, count: number): Entries {
  return { keys, numbers: new Uint32Array(count), lengths: new Uint32Array(count) };
}

const letterBits = new Int32Array(256).map((_, byte) => letterBitOf(byte));

function lettersOf(keys: KeyList, first: number, end: number): number {
  const { bytes } = keys;
  let letters = 0;
  for (let at = keys.startAt(first), last = keys.startAt(end); at < last; at++)
    letters |= letterBits[bytes[at] ?? 0] ?? 0;
  return letters;
}

export class KeyDictionary extends Dictionary {
  mayHave(key: Key): boolean {
    const { filter, min, max } = this.head;
    if (key < min || key > max) return false;
    if (filter === undefined) return true;
    const copy = ({ buffer }: ByteReader): Uint8Array => new Uint8Array(buffer);
    return passes(
      this.bytes.decoded(filter, copy, ({ length }) => length, "guide"),
      hashOfKey(key),
    );
  }

  keyAt(ordinal: number): Key {
    return this.#groupOf(ordinal).keyAt(ordinal % groupLength);
  }

  entryAt(ordinal: number): DictionaryEntry {
    const group = this.#groupOf(ordinal);
    const at = ordinal % groupLength;
    const start = group.payloadsEnd - (group.ends.at(-1) ?? 0) + startAt(group.ends, at);
    return { number: group.numbers[at] ?? 0, payload: [start, group.lengthAt(at)] };
  }

  reader(mode: "cached" | "uncached"): (ordinal: number) => Key {
    let group: KeyGroup | undefined;
    let first = 0;
    return (ordinal) => {
      if (group === undefined || ordinal < first || ordinal >= first + groupLength) {
        first = ordinal - (ordinal % groupLength);
        group = this.#groupOf(ordinal, mode === "cached");
      }
      return group.keyAt(ordinal - first);
    };
  }

  numberReader(): (ordinal: number) => number {
    const keyAt = this.reader("cached");
    return (ordinal) => Number(numberOfKey(keyAt(ordinal)));
  }

  scan(start: number, end: number, visit: KeyVisitor, letters = 0): void {
    const { count, kind, alphabet } = this.head;
    const [index, scanner] = [this.#index, new KeyScanner(alphabet, start, end, visit)];
    const present = letters === 0 ? undefined : this.#letters;
    for (let first = start - (start % groupLength); first < end; first += groupLength) {
      if (((present?.[first / groupLength] ?? letters) & letters) !== letters) continue;
      const reader = new ByteReader(this.bytes.read(spanIn(index, first / groupLength)));
      if (kind !== undefined) reader.number();
      scanner.scan(reader, first, Math.min(groupLength, count - first));
    }
  }

  protected countBeforeInner(key: Key): number {
    const first = Math.max(0, this.#index.countBefore(key) - 1) * groupLength;
    return first + this.#groupOf(first).countBefore(key);
  }

  get #letters(): Uint32Array | undefined {
    const { count, letters } = this.head;
    const decode = (reader: ByteReader): Uint32Array =>
      reader.fill(new Uint32Array(Math.ceil(count / groupLength)));
    return letters && this.bytes.decoded(letters, decode, ({ byteLength }) => byteLength);
  }

  get #index(): KeyGroup {
    const { count, index, alphabet } = this.head;
    return this.bytes.decoded(
      index,
      (reader) => new KeyGroup(reader, Math.ceil(count / groupLength), alphabet),
      KeyGroup.bytesOf,
      count > groupLength ? "data" : "guide",
    );
  }

  #groupOf(ordinal: number, isCached = true): KeyGroup {
    const { kind, alphabet } = this.head;
    const at = Math.floor(ordinal / groupLength);
    const count = Math.min(groupLength, this.head.count - at * groupLength);
    const span = spanIn(this.#index, at);
    const decode = (reader: ByteReader): KeyGroup =>
      new KeyGroup(reader, count, alphabet, kind === undefined ? span[0] : reader.number());
    if (!isCached) return decode(new ByteReader(this.bytes.read(span)));
    return this.bytes.decoded(span, decode, KeyGroup.bytesOf);
  }
}

function spanIn(index: KeyGroup, at: number): Span {
  return [index.numbers[at] ?? 0, index.lengthAt(at)];
}
