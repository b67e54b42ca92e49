/**
 * Sends response bodies, and generates them between other work. A small body is sent as a whole. A
 * large one is streamed while it is generated, so it does not have to fit into memory. The number
 * and the duration of streams are limited.
 */
import { pipeline, Readable } from "node:stream";
import type { FastifyReply } from "fastify";

import type { Clock } from "../../base/clock.js";
import { MasterError } from "../../base/errors.js";
import { Slicer } from "../grpc/slicer.js";
import {
  answerPortionLength,
  compressedLengthMin,
  longAnswerMs,
  longAnswersMax,
  longAnswersWaitingCountMax,
  portionSpareLength,
  portionTextLength,
} from "../limits.js";
import { acceptedCoding, compressed, compressor } from "./compression.js";
import type { Piece } from "./lazy-json.js";

export interface ResponseText {
  readonly type: string;
  readonly pieces: Iterable<Piece>;
}

export class LongResponses {
  readonly #clock: Clock;
  #underWayCount = 0;
  /** Starts a response that waits for another one to end. */
  readonly #waiting = new Set<() => void>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @throws MasterError `overloaded` */
  async send(reply: FastifyReply, { type, pieces }: ResponseText): Promise<FastifyReply> {
    const portions = portionsOf(pieces, this.#clock);
    const { value: first = "" } = await portions.next();
    const second = await portions.next();
    reply.type(type);
    if (second.done === true && first.length < compressedLengthMin) return reply.send(first);
    const { method, headers } = reply.request;
    const coding = method === "HEAD" ? undefined : acceptedCoding(headers["accept-encoding"]);
    if (coding !== undefined) reply.header("content-encoding", coding);
    if (second.done === true) {
      return reply.send(coding === undefined ? first : await compressed(first, coding));
    }
    await this.#turn(reply);
    const stream = Readable.from(joined([first, second.value], portions), { objectMode: false });
    const timer = this.#clock.after(longAnswerMs, () => {
      stream.destroy(
        new MasterError("deadline", "the client did not receive the response in time"),
      );
    });
    stream.once("close", () => {
      timer.cancel();
      this.#underWayCount -= 1;
      const [next] = this.#waiting;
      next?.();
    });
    if (coding === undefined) return reply.send(stream);
    // An error of one stream also ends the other one, so nothing else has to handle it.
    return reply.send(pipeline(stream, compressor(coding), () => undefined));
  }

  /** Resolves when a stream may start, or when the client has disconnected. */
  #turn({ raw }: FastifyReply): Promise<void> {
    if (this.#underWayCount < longAnswersMax) {
      this.#underWayCount += 1;
      return Promise.resolve();
    }
    if (this.#waiting.size >= longAnswersWaitingCountMax) {
      const most = String(longAnswersMax);
      const text = `too many large responses at the same time (${most}); try again, or use another master`;
      throw new MasterError("overloaded", text);
    }
    return new Promise((resolve) => {
      const go = (): void => {
        if (!this.#waiting.delete(go)) return;
        this.#underWayCount += 1;
        resolve();
      };
      this.#waiting.add(go);
      raw.once("close", go);
    });
  }
}

async function* joined(
  begun: readonly Piece[],
  rest: AsyncIterable<Piece>,
): AsyncGenerator<Piece, undefined> {
  yield* begun;
  yield* rest;
  return undefined;
}

async function* portionsOf(
  pieces: Iterable<Piece>,
  clock: Clock,
): AsyncGenerator<Piece, undefined> {
  const slicer = new Slicer(clock);
  const portion = new ChunkBuffer();
  for (const piece of pieces) {
    portion.add(piece);
    if (portion.isFull) yield portion.take();
    if (slicer.due()) await slicer.pause();
  }
  if (!portion.isEmpty) yield portion.take();
  return undefined;
}

/**
 * Collects the bytes that are sent together. V8 would move strings that wait for a long time to the
 * old generation, because many responses are generated concurrently.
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
    return this.#bytesLength + this.#text.length >= answerPortionLength;
  }

  add(piece: Piece): void {
    if (typeof piece === "string") {
      this.#text += piece;
      if (this.#text.length >= portionTextLength) this.#writeText();
      return;
    }
    this.#writeText();
    this.#room(piece.length).set(piece, this.#bytesLength);
    this.#bytesLength += piece.length;
  }

  /** Returns the collected chunk and starts a new one. A small text is not encoded. */
  take(): Piece {
    if (this.#bytes === undefined) {
      const text = this.#text;
      this.#text = "";
      return text;
    }
    this.#writeText();
    const portion = this.#bytes.subarray(0, this.#bytesLength);
    this.#bytes = undefined;
    this.#bytesLength = 0;
    return portion;
  }

  #writeText(): void {
    if (this.#text === "") return;
    const bytes = this.#room(Buffer.byteLength(this.#text));
    this.#bytesLength += bytes.write(this.#text, this.#bytesLength);
    this.#text = "";
  }

  #room(count: number): Buffer {
    const needed = this.#bytesLength + count;
    if (this.#bytes !== undefined && needed <= this.#bytes.length) return this.#bytes;
    const larger = Buffer.allocUnsafeSlow(
      Math.max(answerPortionLength + portionSpareLength, needed),
    );
    this.#bytes?.copy(larger, 0, 0, this.#bytesLength);
    this.#bytes = larger;
    return larger;
  }
}
