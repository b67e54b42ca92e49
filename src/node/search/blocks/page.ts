/** Some documents and markers, compressed together. */
import type { Buffer } from "node:buffer";
import type { StoredDocument } from "../../library/engine.js";
import { keyOfText, textOfKey } from "../fields/keys.js";
import { cachedPageBytesMax } from "../limits.js";
import { ByteReader, ByteWriter, startAt, toSums } from "./bytes.js";
import { compressed, decompressed } from "./compression.js";
import { keepShapeOf } from "./kept-shapes.js";

export interface NumberedDocument extends StoredDocument {
  /** Local to the copy. Each write gets a higher number, and keeps it. */
  readonly number: number;
}

export function bytesOf({ id, body }: StoredDocument): number {
  return 8 + id.length + (body?.length ?? 0);
}

export function encodePage(documents: readonly NumberedDocument[], sample?: Buffer): Buffer {
  const writer = new ByteWriter(documents.reduce((sum, one) => sum + bytesOf(one), 64));
  const ids = documents.map(({ id }) => keyOfText(id));
  writer.number(documents.length);
  writer.list(documents.map(({ number }) => number));
  writer.list(documents.map(({ sequence }) => sequence));
  writer.list(documents.map(({ term }) => term));
  writer.list(documents.map(({ version }) => version));
  writer.list(ids.map(({ length }) => length));
  writer.list(documents.map(({ body }) => body?.length ?? 0));
  for (const id of ids) writer.key(id);
  for (const { body } of documents) if (body !== undefined) writer.bytes(body);
  return compressed(writer.written, sample);
}

export class Page {
  readonly numbers: readonly number[];
  readonly sequences: readonly number[];
  /** The size without compression. */
  readonly bytes: number;
  readonly #terms: readonly number[];
  readonly #versions: readonly number[];
  readonly #idEnds: readonly number[];
  readonly #bodyEnds: readonly number[];
  readonly #ids: string;
  readonly #bodies: Buffer;
  readonly #plain: Buffer;
  /** Undefined if it can need the sample of its segment. */
  readonly #encoded: Buffer | undefined;

  constructor(encoded: Buffer, sample?: Buffer) {
    const reader = new ByteReader(decompressed(encoded, sample));
    const count = reader.number();
    this.#plain = reader.buffer;
    this.#encoded = sample === undefined ? encoded : undefined;
    this.bytes = reader.buffer.length;
    this.numbers = reader.list(count);
    this.sequences = reader.list(count);
    this.#terms = reader.list(count);
    this.#versions = reader.list(count);
    this.#idEnds = toSums(reader.list(count));
    this.#bodyEnds = toSums(reader.list(count));
    const bodiesStart = reader.at + startAt(this.#idEnds, count);
    this.#ids = reader.buffer.toString("latin1", reader.at, bodiesStart);
    this.#bodies = reader.buffer.subarray(bodiesStart);
  }

  /** For a cache. A page with a large document would displace more useful parts. */
  get cachedBytes(): number {
    if (this.bytes > cachedPageBytesMax) return Infinity;
    return (
      this.#plain.buffer.byteLength +
      (this.#encoded?.buffer.byteLength ?? 0) +
      64 * this.numbers.length
    );
  }

  /** A large page gains too little from a sample. Without one, it can be read with any sample. */
  encodedWith(sample: Buffer | undefined): Buffer {
    const usesSample = sample !== undefined && this.bytes <= cachedPageBytesMax;
    return usesSample
      ? compressed(this.#plain, sample)
      : (this.#encoded ?? compressed(this.#plain));
  }

  idAt(at: number): string {
    return textOfKey(this.#ids.slice(startAt(this.#idEnds, at), this.#idEnds[at]));
  }

  isMarkerAt(at: number): boolean {
    return startAt(this.#bodyEnds, at) === this.#bodyEnds[at];
  }

  /** The body shares the memory of the page. */
  documentAt(at: number): NumberedDocument {
    return {
      number: this.numbers[at] ?? 0,
      id: this.idAt(at),
      sequence: this.sequences[at] ?? 0,
      term: this.#terms[at] ?? 0,
      version: this.#versions[at] ?? 0,
      body: this.isMarkerAt(at)
        ? undefined
        : this.#bodies.subarray(startAt(this.#bodyEnds, at), this.#bodyEnds[at]),
    };
  }

  documents(): NumberedDocument[] {
    return this.numbers.map((_, at) => this.documentAt(at));
  }
}

keepShapeOf(Page, () => new Page(encodePage([])));
