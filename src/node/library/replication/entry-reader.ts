/** Decodes the lists that entry-writer.ts has encoded, for the same reason. */
import { delimited, type Document, fields, type Outcome } from "./entry-writer.js";

export interface EntryLists {
  /** The other fields of the entry. */
  readonly head: Buffer;
  readonly outcomes: Outcome[];
  /** Their bodies share the memory of the entry. */
  readonly documents: Document[];
}

/** The fields 1 to 5, of which 3 and 5 are numbers. */
const headTags: ReadonlySet<number | undefined> = new Set([0x0a, 0x12, 0x18, 0x22, 0x28]);
const noBody = Buffer.alloc(0);

/** Returns undefined for any other order of fields, for unknown ones, and for invalid bytes. */
export function listsIn(bytes: Buffer): EntryLists | undefined {
  const reader = new Reader(bytes);
  while (headTags.has(bytes[reader.at])) reader.skip();
  const head = bytes.subarray(0, reader.at);
  const [outcomes, documents]: [Outcome[], Document[]] = [[], []];
  while (reader.enter(fields.outcomes)) {
    const result = reader.text(fields.name, outcomes.at(-1)?.result);
    const [sequence, term, version] = [reader.number(2), reader.number(3), reader.number(4)];
    const [type, reason] = [reader.text(fields.errorType), reader.text(fields.reason)];
    outcomes.push({ result, sequence, term, version, error_type: type, reason });
    reader.leave();
  }
  while (reader.enter(fields.documents)) {
    const id = reader.text(fields.name);
    const [sequence, term, version] = [reader.number(2), reader.number(3), reader.number(4)];
    documents.push({ id, sequence, term, version, body: reader.part(fields.body) });
    reader.leave();
  }
  return reader.at === bytes.length ? { head, outcomes, documents } : undefined;
}

class Reader {
  /** Infinity after a failure. */
  at = 0;
  readonly #bytes: Buffer;
  /** The end of the present item. */
  #end: number;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#end = bytes.length;
  }

  skip(): void {
    const type = (this.#bytes[this.at++] ?? 0) & 7;
    const value = this.#varint();
    if (type === delimited) this.at += value;
  }

  enter(field: number): boolean {
    if (!this.#take((field << 3) | delimited)) return false;
    const length = this.#varint();
    this.#end = Math.min(this.at + length, this.#bytes.length + 1);
    return true;
  }

  leave(): void {
    if (this.at !== this.#end) this.at = Infinity;
    this.#end = this.#bytes.length;
  }

  number(field: number): number {
    return this.#take(field << 3) ? this.#varint() : 0;
  }

  /** @param likely Returned instead of an equal new string. */
  text(field: number, likely = ""): string {
    const start = this.#pass(field);
    if (this.at > this.#end) return "";
    let isSame = this.at - start === likely.length;
    for (let at = 0; isSame && at < likely.length; at++)
      isSame = this.#bytes[start + at] === likely.charCodeAt(at) && likely.charCodeAt(at) < 128;
    return isSame ? likely : this.#bytes.toString("utf8", start, this.at);
  }

  part(field: number): Buffer {
    const start = this.#pass(field);
    return start === this.at ? noBody : this.#bytes.subarray(start, this.at);
  }

  /** Moves to the end of a field with a length, and returns the start of its bytes. */
  #pass(field: number): number {
    const length = this.#take((field << 3) | delimited) ? this.#varint() : 0;
    return (this.at += length) - length;
  }

  #take(tag: number): boolean {
    if (this.at >= this.#end || this.#bytes[this.at] !== tag) return false;
    this.at++;
    return true;
  }

  /** Fails above the safe integers. */
  #varint(): number {
    for (let value = 0, factor = 1; factor < 2 ** 56 && this.at < this.#end; factor *= 128) {
      const byte = this.#bytes[this.at++] ?? 0;
      value += (byte & 127) * factor;
      if (value > Number.MAX_SAFE_INTEGER) break;
      if (byte < 128) return value;
    }
    this.at = Infinity;
    return 0;
  }
}
