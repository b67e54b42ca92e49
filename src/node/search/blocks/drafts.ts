/**
 * A draft has the columns of some consecutive documents, unsorted. The thread that parses their
 * sources creates it, and a recent row stores it. Searches and the sealing copy from it, as a merge
 * does from a segment, so no source is parsed again. No result depends on a draft.
 *
 * Its bytes are the number of documents, the length of a head in JSON, that head, and the lists.
 */
import { Buffer } from "node:buffer";
import { parseJson } from "../../../common/base/exact-number.js";
import { columnIdOf } from "../fields/indexers.js";
import type { Mapping } from "../fields/mapping.js";
import type { BlockSizes } from "../limits.js";
import { sourceTextOf } from "./body.js";
import { ByteReader, ByteWriter, toGaps, toTypedSums, type TypedList } from "./bytes.js";
import { bytesPerKey } from "./codes.js";
import { type CollectedFields, FieldsBuilder } from "./fields-builder.js";
import type { ColumnValues, IndexedFields } from "./indexed-fields.js";
import { KeyList } from "./key-list.js";
import { bytesPerValue } from "./value-column.js";
import { bytesPerWord } from "./word-column.js";

interface DraftHead {
  readonly costBytes: number;
  readonly paths: CollectedFields["paths"];
  readonly columns: readonly (readonly [id: string, signature: string, lists: Lists | null])[];
}

interface Lists {
  readonly start: number;
  readonly keysCount: number;
  readonly valuesCount: number;
  readonly hasRepeats: boolean;
  /** Only for words. */
  readonly documentsCount?: number | undefined;
}

/** The sources must be valid. Returns undefined if they need too much memory. */
export function draftOfBodies(
  bodies: readonly Uint8Array[],
  mapping: Mapping,
  sizes: BlockSizes,
): Uint8Array | undefined {
  const cost = { bytes: 0 };
  const fields = new FieldsBuilder(mapping, cost, sizes);
  for (const [slot, body] of bodies.entries()) {
    fields.addValid(slot, sourceTextOf(body));
    if (cost.bytes > sizes.draftCostBytesMax) return undefined;
  }
  return encodeDraft(fields.collected(), bodies.length, cost.bytes);
}

/** The result has its own memory. It changes the lists of the columns. */
export function encodeDraft(
  { paths, columns }: CollectedFields,
  documentsCount: number,
  costBytes: number,
): Uint8Array {
  const lists = new ByteWriter(costBytes >> 2);
  const head: DraftHead = {
    costBytes,
    paths,
    columns: columns.map(({ id, signature, values }) => [
      id,
      signature,
      values === undefined ? null : writeLists(lists, values),
    ]),
  };
  const [start, text] = [new ByteWriter(), Buffer.from(JSON.stringify(head))];
  start.number(documentsCount);
  start.number(text.length);
  start.bytes(text);
  const draft = new Uint8Array(start.length + lists.length);
  draft.set(start.written);
  draft.set(lists.written, start.length);
  return draft;
}

function writeLists(writer: ByteWriter, values: ColumnValues): Lists {
  const { keys, codes, slots, words, hasRepeats = false } = values;
  const start = writer.length;
  const lengths = new Uint32Array(keys.count);
  for (let at = 0; at < keys.count; at++) lengths[at] = keys.startAt(at + 1) - keys.startAt(at);
  writer.list(lengths);
  writer.bytes(keys.bytes.subarray(0, keys.startAt(keys.count)));
  writer.list(codes);
  writer.list(toGaps(slots));
  if (words !== undefined) {
    writer.list(words.positions);
    writer.list(toGaps(words.documentSlots));
    writer.list(words.lengthCodes);
  }
  const documentsCount = words?.documentSlots.length;
  return { start, keysCount: keys.count, valuesCount: codes.length, hasRepeats, documentsCount };
}

function readLists(reader: ByteReader, lists: Lists): ColumnValues {
  const { keysCount, valuesCount, hasRepeats, documentsCount } = lists;
  const read = (count: number): TypedList & Uint32Array => reader.fill(new Uint32Array(count));
  const lengths = read(keysCount);
  const keys = KeyList.in(
    new Uint8Array(reader.buffer.buffer, reader.buffer.byteOffset + reader.at),
    lengths,
  );
  reader.at += keys.startAt(keysCount);
  const values = { keys, codes: read(valuesCount), slots: toTypedSums(read(valuesCount)) };
  if (documentsCount === undefined) return { ...values, hasRepeats };
  const positions = read(valuesCount);
  const documentSlots = toTypedSums(read(documentsCount));
  return { ...values, words: { positions, documentSlots, lengthCodes: read(documentsCount) } };
}

export function documentsCountOf(draft: Buffer): number {
  return new ByteReader(draft).number();
}

/** @param firstNumber That of its first document. */
export function indexedDraftOf(
  draft: Buffer,
  firstNumber: number,
  hasGaps: boolean,
): IndexedFields {
  const reader = new ByteReader(draft);
  const [slotsCount, headLength] = [reader.number(), reader.number()];
  const head = parseJson(reader.rest.toString("utf8", 0, headLength)) as DraftHead;
  const rest = reader.rest.subarray(headLength);
  const columns = new Map(head.columns.map((column) => [column[0], column]));
  return {
    slotsCount,
    costBytes: head.costBytes,
    hasGaps,
    isDraft: true,
    slotOf: (number) => number - firstNumber,
    paths: () => head.paths,
    column(name, wanted) {
      const [, signature, lists] = columns.get(columnIdOf(name)) ?? [];
      if (signature !== wanted || lists === undefined) return undefined;
      if (lists === null) return { costBytes: 0, hasRepeats: false, read: undefined };
      const valueBytes = name.kind === "text" ? bytesPerWord : bytesPerValue;
      return {
        costBytes: bytesPerKey * lists.keysCount + valueBytes * lists.valuesCount,
        hasRepeats: lists.hasRepeats,
        read: () => readLists(new ByteReader(rest.subarray(lists.start)), lists),
      };
    },
  };
}
