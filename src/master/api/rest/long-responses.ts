/**
 * Sends response bodies, and pauses for other work while it generates them. A small body is sent as
 * a whole. A large one is streamed while it is generated, so it does not have to fit into memory.
 * The number and the duration of streams are limited.
 */
import { pipeline, Readable } from "node:stream";
import type { FastifyReply } from "fastify";

import type { Clock } from "../../../common/base/clock.js";
import { MasterError } from "../../../common/base/errors.js";
import { Slicer } from "../slicer.js";
import {
  responsePortionLength,
  compressedLengthMin,
  longResponseMs,
  longResponsesMax,
  longResponsesWaitingCountMax,
  portionSpareLength,
  portionTextLength,
} from "../limits.js";
import { acceptedCoding, compressed, compressor } from "./compression.js";
import type { Piece } from "../../../common/rest/lazy-json.js";
import { addVary } from "./vary.js";

export interface ResponseText {
  readonly type: string;
  readonly pieces: Iterable<Piece>;
}

export class LongResponses {
  readonly #clock: Clock;
  #streamsCount = 0;
  /** One callback for each response that waits for a free stream slot. */
  readonly #waiting = new Set<() => void>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @throws MasterError `overloaded` */
  async send(reply: FastifyReply, { type, pieces }: ResponseText): Promise<FastifyReply> {
    const chunks = chunksOf(pieces, this.#clock);
    // The body is streamed only if it has a second chunk.
    const { value: first = "" } = await chunks.next();
    const second = await chunks.next();
    reply.type(type);
    if (second.done === true && first.length < compressedLengthMin) return reply.send(first);
    addVary(reply, "Accept-Encoding");
    const { method, headers } = reply.request;
    const coding = method === "HEAD" ? undefined : acceptedCoding(headers["accept-encoding"]);
    // This comes before the header, because the body of its error is not compressed.
    if (second.done !== true) await this.#acquireSlot(reply);
    if (coding !== undefined) reply.header("content-encoding", coding);
    if (second.done === true) {
      return reply.send(coding === undefined ? first : await compressed(first, coding));
    }
    const stream = Readable.from(joined([first, second.value], chunks), { objectMode: false });
    const timer = this.#clock.after(longResponseMs, () => {
      stream.destroy(
        new MasterError("deadline", "the client did not receive the response in time"),
      );
    });
    stream.once("close", () => {
      timer.cancel();
      this.#streamsCount -= 1;
      const [next] = this.#waiting;
      next?.();
    });
    if (coding === undefined) return reply.send(stream);
    // On an error, `pipeline` destroys both the body and the compressor, so its callback is empty.
    return reply.send(pipeline(stream, compressor(coding), () => undefined));
  }

  /**
   * Waits until one of the `longResponsesMax` slots for streamed responses is free or the client
   * disconnects, then takes a slot.
   */
  #acquireSlot({ raw }: FastifyReply): Promise<void> {
    if (this.#streamsCount < longResponsesMax) {
      this.#streamsCount += 1;
      return Promise.resolve();
    }
    if (this.#waiting.size >= longResponsesWaitingCountMax) {
      const max = String(longResponsesMax);
      const text = `too many large responses at the same time (${max}); try again, or use another master`;
      throw new MasterError("overloaded", text);
    }
    return new Promise((resolve) => {
      const start = (): void => {
        if (!this.#waiting.delete(start)) return;
        this.#streamsCount += 1;
        resolve();
      };
      this.#waiting.add(start);
      // A disconnected client takes a slot beyond the limit, until its stream closes.
      raw.once("close", start);
    });
  }
}

async function* joined(
  firstChunks: readonly Piece[],
  rest: AsyncIterable<Piece>,
): AsyncGenerator<Piece, undefined> {
  yield* firstChunks;
  yield* rest;
}

async function* chunksOf(pieces: Iterable<Piece>, clock: Clock): AsyncGenerator<Piece, undefined> {
  const slicer = new Slicer(clock);
  const chunk = new ChunkBuffer();
  for (const piece of pieces) {
    chunk.add(piece);
    if (chunk.isFull) yield chunk.take();
    if (slicer.due()) await slicer.pause();
  }
  if (!chunk.isEmpty) yield chunk.take();
}

/**
 * Collects the pieces of one chunk of a response (a "portion" in the names of the limits), and
 * converts text to bytes early, whenever `portionTextLength` characters are pending. Otherwise,
 * with many concurrent responses, the strings would live so long that V8 moves them to the old
 * generation of its heap.
 */
export class ChunkBuffer {
  /** First part of the chunk. Undefined while all of it is text. */
  #bytes: Buffer | undefined;
  #bytesLength = 0;
  /** Last part of the chunk, not encoded yet. */
  #text = "";

  get isEmpty(): boolean {
    return this.#bytesLength === 0 && this.#text === "";
  }

  get isFull(): boolean {
    return this.#bytesLength + this.#text.length >= responsePortionLength;
  }

  add(piece: Piece): void {
    if (typeof piece === "string") {
      this.#text += piece;
      if (this.#text.length >= portionTextLength) this.#writeText();
      return;
    }
    this.#writeText();
    this.#reserve(piece.length).set(piece, this.#bytesLength);
    this.#bytesLength += piece.length;
  }

  /** A short chunk of text stays a string. */
  take(): Piece {
    if (this.#bytes === undefined) {
      const text = this.#text;
      this.#text = "";
      return text;
    }
    this.#writeText();
    const chunk = this.#bytes.subarray(0, this.#bytesLength);
    this.#bytes = undefined;
    this.#bytesLength = 0;
    return chunk;
  }

  #writeText(): void {
    if (this.#text === "") return;
    const bytes = this.#reserve(Buffer.byteLength(this.#text));
    this.#bytesLength += bytes.write(this.#text, this.#bytesLength);
    this.#text = "";
  }

  #reserve(count: number): Buffer {
    const needed = this.#bytesLength + count;
    if (this.#bytes !== undefined && needed <= this.#bytes.length) return this.#bytes;
    const larger = Buffer.allocUnsafeSlow(
      Math.max(responsePortionLength + portionSpareLength, needed),
    );
    this.#bytes?.copy(larger, 0, 0, this.#bytesLength);
    this.#bytes = larger;
    return larger;
  }
}
