/**
 * Encodes the outcomes and documents of a log entry in the format of Protobuf. The library would
 * create about twenty objects for each document, in the main thread.
 */

export interface Numbers {
  readonly sequence: number;
  readonly term: number;
  readonly version: number;
}

export interface Outcome extends Numbers {
  readonly result: string;
  readonly error_type: string;
  readonly reason: string;
}

export interface Document extends Numbers {
  readonly id: string;
  readonly body: Buffer;
}

/** The numbers of the fields in proto/replication.proto. Both items have theirs in 2 to 4. */
export const fields = {
  outcomes: 6,
  documents: 7,
  name: 1,
  body: 5,
  errorType: 5,
  reason: 6,
} as const;
export const delimited = 2;

/** @param head The other fields of the entry. No number of the lists may be negative. */
export function withLists(
  head: Uint8Array,
  outcomes: readonly Outcome[],
  documents: readonly Document[],
): Buffer {
  const lengths = [...outcomes.map(outcomeLength), ...documents.map(documentLength)];
  const writer = new Writer(lengths.reduce((sum, one) => sum + 1 + sizeOf(one) + one, head.length));
  writer.raw(head);
  let at = 0;
  for (const outcome of outcomes) {
    writer.start(fields.outcomes, lengths[at++] ?? 0);
    writer.text(fields.name, outcome.result);
    writer.numbers(outcome);
    writer.text(fields.errorType, outcome.error_type);
    writer.text(fields.reason, outcome.reason);
  }
  for (const document of documents) {
    writer.start(fields.documents, lengths[at++] ?? 0);
    writer.text(fields.name, document.id);
    writer.numbers(document);
    writer.start(fields.body, document.body.length);
    writer.raw(document.body);
  }
  return writer.bytes;
}

function outcomeLength(outcome: Outcome): number {
  const { result, error_type: type, reason } = outcome;
  return textLength(result) + numbersLength(outcome) + textLength(type) + textLength(reason);
}

function documentLength(document: Document): number {
  const { length } = document.body;
  return textLength(document.id) + numbersLength(document) + 1 + sizeOf(length) + length;
}

function numbersLength({ sequence, term, version }: Numbers): number {
  return 3 + sizeOf(sequence) + sizeOf(term) + sizeOf(version);
}

function textLength(text: string): number {
  if (text === "") return 0;
  const length = Buffer.byteLength(text);
  return 1 + sizeOf(length) + length;
}

function sizeOf(number: number): number {
  let size = 1;
  for (let limit = 128; number >= limit; limit *= 128) size++;
  return size;
}

class Writer {
  readonly bytes: Buffer;
  #at = 0;

  constructor(length: number) {
    this.bytes = Buffer.allocUnsafe(length);
  }

  start(field: number, length: number): void {
    this.bytes[this.#at++] = (field << 3) | delimited;
    this.#number(length);
  }

  raw(bytes: Uint8Array): void {
    this.bytes.set(bytes, this.#at);
    this.#at += bytes.length;
  }

  text(field: number, text: string): void {
    if (text === "") return;
    const length = Buffer.byteLength(text);
    this.start(field, length);
    if (length > text.length) this.bytes.write(text, this.#at);
    else for (let at = 0; at < length; at++) this.bytes[this.#at + at] = text.charCodeAt(at);
    this.#at += length;
  }

  numbers({ sequence, term, version }: Numbers): void {
    this.bytes[this.#at++] = 2 << 3;
    this.#number(sequence);
    this.bytes[this.#at++] = 3 << 3;
    this.#number(term);
    this.bytes[this.#at++] = 4 << 3;
    this.#number(version);
  }

  #number(number: number): void {
    let rest = number;
    for (; rest >= 128; rest = Math.floor(rest / 128)) this.bytes[this.#at++] = (rest % 128) | 128;
    this.bytes[this.#at++] = rest;
  }
}
