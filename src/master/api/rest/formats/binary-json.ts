/** Shared parts of CBOR and Smile, the binary forms of JSON that OpenSearch clients can use. */
import { isUtf8 } from "node:buffer";

import { ExactNumber } from "../../../../common/base/exact-number.js";
import { longNumberText } from "../../../../common/base/json-fault.js";
import { bodyLevelsCountMax, bodyNumberLengthMax } from "../../limits.js";
import { httpBodyBytesMax } from "../../../../common/rest/limits.js";
import { type Decimal, decimalOf, decimalText, floatText } from "./binary-numbers.js";
import { bodyTooLarge, parseError } from "../../../../common/rest/errors.js";
import { collectionOf, withoutRuns, type Piece } from "../../../../common/rest/lazy-json.js";

export interface BinaryEncoding {
  readonly header: Uint8Array;
  readonly brackets: Readonly<Record<"{}" | "[]", readonly [start: Uint8Array, end: Uint8Array]>>;
  readonly literals: Readonly<Record<"true" | "false" | "null", Uint8Array>>;
  readonly name: (text: string) => Uint8Array;
  readonly text: (text: string) => Uint8Array;
  readonly integer: (value: bigint) => Uint8Array;
  readonly double: (value: number) => Uint8Array;
  readonly decimal: (value: Decimal) => Uint8Array;
}

/**
 * Encodes a value in pieces, one for each bracket, name and scalar. An empty piece marks a point at
 * which the caller can pause, so that other work can run.
 */
export function* binaryPieces(
  value: unknown,
  encoding: BinaryEncoding,
): Generator<Piece, undefined> {
  yield encoding.header;
  yield* piecesOf(value, encoding);
}

function* piecesOf(value: unknown, encoding: BinaryEncoding): Generator<Piece, undefined> {
  const collection = collectionOf(value);
  if (collection === undefined) {
    yield scalarBytes(value, encoding);
    return undefined;
  }
  const [start, end] = encoding.brackets[collection.brackets];
  yield start;
  for (const step of withoutRuns(collection.members)) {
    if (step === undefined) {
      yield "";
      continue;
    }
    const [name, member] = step;
    if (collection.brackets === "{}") yield encoding.name(name);
    yield* piecesOf(member, encoding);
  }
  yield end;
}

function scalarBytes(value: unknown, encoding: BinaryEncoding): Uint8Array {
  if (typeof value === "string") return encoding.text(value);
  if (typeof value === "boolean") return encoding.literals[`${value}`];
  if (typeof value !== "number" && !(value instanceof ExactNumber)) return encoding.literals.null;
  const text = String(value);
  if (/^-?\d+$/.test(text)) return encoding.integer(BigInt(text));
  const decimal = typeof value === "number" ? undefined : decimalOf(text);
  return decimal === undefined ? encoding.double(Number(text)) : encoding.decimal(decimal);
}

const quotedPartLength = 32_768;
const endsEarly = "unexpected end of data; send the whole body";

/** Reads a binary request body, and throws a RestError if it is invalid or ends early. */
export class ByteReader {
  readonly #bytes: Buffer;
  readonly #formatName: string;
  #at = 0;
  /** Number of characters that escapes have added to the strings. */
  #escapesLength = 0;

  constructor(bytes: Uint8Array, formatName: string) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.#formatName = formatName;
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  peek(): number | undefined {
    return this.#bytes[this.#at];
  }

  byte(): number {
    const byte = this.#bytes[this.#at];
    if (byte === undefined) throw this.fault(endsEarly);
    this.#at += 1;
    return byte;
  }

  take(count: number): Buffer {
    const end = this.#at + count;
    if (end > this.#bytes.length) throw this.fault(endsEarly);
    const taken = this.#bytes.subarray(this.#at, end);
    this.#at = end;
    return taken;
  }

  /** Returns the bytes before the next `end`, and skips `end`. */
  takeUntil(end: number): Buffer {
    const found = this.#bytes.indexOf(end, this.#at);
    const taken = this.take((found < 0 ? this.#bytes.length + 1 : found) - this.#at);
    this.#at += 1;
    return taken;
  }

  checkLevel(level: number): void {
    if (level > bodyLevelsCountMax) {
      throw this.fault(`it nests deeper than ${String(bodyLevelsCountMax)} levels`);
    }
  }

  /** Returns a parse error that names the position of the last byte read. */
  fault(reason: string): Error {
    const at = String(Math.max(this.#at - 1, 0));
    const text = `the request body is not ${this.#formatName}: byte ${at}: ${reason}`;
    return parseError(text);
  }

  decode(bytes: Buffer): string {
    if (!isUtf8(bytes)) throw this.fault("a string is not UTF-8; encode all strings as UTF-8");
    return bytes.toString();
  }

  /** Returns the JSON text of a string. A control character takes up to six characters there. */
  quoted(text: string): string {
    const parts: string[] = [];
    for (let at = 0; at < text.length;) {
      // The two halves of a character outside the BMP must stay in one part.
      const end = at + quotedPartLength;
      const part = text.slice(at, (text.codePointAt(end - 1) ?? 0) > 0xffff ? end + 1 : end);
      const escaped = JSON.stringify(part).slice(1, -1);
      this.#escapesLength += escaped.length - part.length;
      if (this.#escapesLength > httpBodyBytesMax / 2) throw bodyTooLarge(" when written as JSON");
      parts.push(escaped);
      at += part.length;
    }
    return `"${parts.join("")}"`;
  }

  /** Returns the JSON text of a floating-point number, which is never written as an integer. */
  floatText(value: number, bitsCount: 32 | 64): string {
    if (!Number.isFinite(value)) throw this.fault(`${String(value)} is not a valid JSON number`);
    return floatText(value, bitsCount);
  }

  /** Converts big-endian bytes to an integer without a sign. */
  magnitudeOf(bytes: Buffer): bigint {
    this.#checkNumberLength(bytes.length);
    return BigInt(`0x0${bytes.toString("hex")}`);
  }

  decimalText(value: Decimal): string {
    const text = decimalText(value);
    this.#checkNumberLength(text.length);
    return text;
  }

  #checkNumberLength(length: number): void {
    if (length > bodyNumberLengthMax) throw this.fault(longNumberText(bodyNumberLengthMax));
  }
}

const partsPerStepCount = 256;

/** Collects a JSON text from many short parts. Joining all of them at the end would be slow. */
export class JsonWriter {
  readonly #joined: string[] = [];
  #parts: string[] = [];

  write(part: string): void {
    this.#parts.push(part);
  }

  /** Joins the latest parts if there are enough for a step. If so, the caller should pause. */
  endsStep(): boolean {
    if (this.#parts.length < partsPerStepCount) return false;
    this.#joined.push(this.#parts.join(""));
    this.#parts = [];
    return true;
  }

  text(): string {
    return [...this.#joined, ...this.#parts].join("");
  }
}
