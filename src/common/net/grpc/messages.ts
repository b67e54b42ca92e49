/**
 * Splits the body of a gRPC request or response into its length-prefixed messages, decompresses
 * them, and builds the prefix for outgoing messages.
 */
import { gunzipSync, inflateSync } from "node:zlib";

import { Metadata, status as grpcCodes } from "@grpc/grpc-js";

import { emptyBuffer } from "../http2/frames.js";
import type { CallStatus } from "./status.js";

export const prefixBytes = 5;

export class MessageError extends Error {
  override readonly name = "MessageError";
  readonly status: CallStatus;

  constructor(code: number, details: string, metadata?: Metadata) {
    super(details);
    this.status = { code, details, metadata };
  }
}

export interface MessageRules {
  readonly name: "request" | "answer";
  readonly bytesMax: number;
  /** @throws MessageError */
  readonly inflate: (message: Buffer) => Buffer;
}

export class MessageReader {
  readonly #rules: MessageRules;
  /** An incomplete message, in the first `#partBytes` bytes of this buffer. */
  #part: Buffer = emptyBuffer;
  #partBytes = 0;

  constructor(rules: MessageRules) {
    this.#rules = rules;
  }

  get isWithinMessage(): boolean {
    return this.#partBytes > 0;
  }

  /**
   * Returns the messages that these bytes complete.
   *
   * @throws MessageError
   */
  read(bytes: Buffer): readonly Buffer[] {
    const all = this.#partBytes === 0 ? bytes : this.#append(bytes);
    const messages: Buffer[] = [];
    let at = 0;
    while (all.length - at >= prefixBytes) {
      const length = all.readUInt32BE(at + 1);
      if (length > this.#rules.bytesMax) throw tooLarge(this.#rules, length);
      const end = at + prefixBytes + length;
      if (end > all.length) break;
      const message = all.subarray(at + prefixBytes, end);
      messages.push(all[at] === 0 ? message : this.#rules.inflate(message));
      at = end;
    }
    if (at > 0 || this.#partBytes === 0) this.#keep(all.subarray(at));
    return messages;
  }

  /**
   * The buffer doubles its size when it is full, so that many small frames do not cause many
   * copies.
   */
  #append(bytes: Buffer): Buffer {
    const size = this.#partBytes + bytes.length;
    if (size > this.#part.length) {
      const larger = Buffer.allocUnsafe(Math.max(size, 2 * this.#part.length));
      this.#part.copy(larger, 0, 0, this.#partBytes);
      this.#part = larger;
    }
    bytes.copy(this.#part, this.#partBytes);
    this.#partBytes = size;
    return this.#part.subarray(0, size);
  }

  /**
   * Copies the start of an incomplete message to a new buffer, because its old buffer also contains
   * the messages that `read` returns.
   */
  #keep(rest: Buffer): void {
    this.#part = rest.length === 0 ? emptyBuffer : Buffer.from(rest);
    this.#partBytes = rest.length;
  }
}

export function prefixOf({ length }: Buffer): Buffer {
  const prefix = Buffer.allocUnsafe(prefixBytes);
  prefix[0] = 0;
  prefix.writeUInt32BE(length, 1);
  return prefix;
}

/** `length` is undefined for a compressed message that is too large after decompression. */
function tooLarge(
  { name, bytesMax }: Pick<MessageRules, "name" | "bytesMax">,
  length: number | undefined,
): MessageError {
  const sizeText = length === undefined ? "inflated" : String(length);
  const text = `the ${name} message is larger than max (${sizeText} vs ${String(bytesMax)})`;
  return new MessageError(grpcCodes.RESOURCE_EXHAUSTED, text);
}

/** @throws MessageError */
export function inflate(message: Buffer, encoding: string, bytesMax: number): Buffer {
  const options = { maxOutputLength: bytesMax };
  try {
    if (encoding === "gzip") return gunzipSync(message, options);
    if (encoding === "deflate") return inflateSync(message, options);
  } catch (thrown) {
    if (thrown instanceof RangeError) throw tooLarge({ name: "request", bytesMax }, undefined);
    throw new MessageError(grpcCodes.INTERNAL, "the request cannot be decompressed");
  }
  if (encoding === "identity") {
    throw new MessageError(
      grpcCodes.INTERNAL,
      "a compressed request lacks the header grpc-encoding",
    );
  }
  const metadata = new Metadata();
  metadata.set("grpc-accept-encoding", "identity,deflate,gzip");
  const text = `requests compressed with ${encoding} are not supported`;
  throw new MessageError(grpcCodes.UNIMPLEMENTED, text, metadata);
}
