/**
 * Sends the messages (requests or responses) of an HTTP/2 connection within the flow-control
 * windows of the other side and the capacity of the socket. {@link Sender} stores data that must
 * wait with its stream, and {@link Output} combines frames into few socket writes.
 */
import type { Duplex } from "node:stream";

import {
  ConnectionError,
  emptyBuffer,
  errorCode,
  frameFlag,
  frameHeadBytes,
  frameType,
  FrameWriter,
} from "./frames.js";
import { dynamicTableSizeZero } from "./hpack.js";
import {
  responseUnreadMsMax,
  dataCopiedBytesMax,
  sentFrameBytesMax,
  windowBytesDefault,
  windowBytesMax,
  writeJoinedBytesMax,
  writeRoundBytesMax,
} from "./limits.js";

interface PendingWrite {
  readonly isData: boolean;
  readonly isLast: boolean;
  readonly bytes: Buffer;
  at: number;
  readonly onSent: (() => void) | undefined;
}

export interface SendingStream {
  readonly id: number;
  /** Number of bytes that may still be sent, negative if the other side has reduced its window. */
  sendWindow: number;
  /** Frames and data that could not be sent yet, in order. */
  waiting: PendingWrite[] | undefined;
  /** Time for which the other side has accepted no data although the whole response is queued. */
  unreadMs: number;
  /** Called after the last frame of the message has been passed to {@link Output}. */
  onSent(): void;
}

export interface HttpMessage {
  readonly head: Buffer;
  readonly body: readonly Buffer[];
  /**
   * Encoded trailers, which follow the encoded headers (`head`) and the body. If omitted, the body
   * must not be empty.
   */
  readonly tail?: Buffer;
}

interface SentCounts {
  sentData(framesCount: number): void;
}

interface SenderLimits {
  readonly unsentBytesMax: number;
  /**
   * Called if the other side reads too slowly, so that more than `unsentBytesMax` bytes wait to be
   * sent. Nothing is sent afterwards.
   */
  readonly onUnread: () => void;
}

export class Sender {
  readonly #output: Output;
  readonly #counts: SentCounts;
  readonly #limits: SenderLimits;
  readonly #waitingStreams = new Set<SendingStream>();
  #waitingBytes = 0;
  #window = windowBytesDefault;
  #initialStreamWindow = windowBytesDefault;
  #frameBytesMax = 16 * 1024;
  #isFirstBlock = true;

  constructor(output: Output, counts: SentCounts, limits: SenderLimits) {
    this.#output = output;
    this.#counts = counts;
    this.#limits = limits;
  }

  get streamWindow(): number {
    return this.#initialStreamWindow;
  }

  /** Sends a complete message, in one write if possible. */
  message(stream: SendingStream, message: HttpMessage): void {
    const { head, body, tail } = message;
    let bytes = 0;
    for (const part of body) bytes += part.length;
    const fits =
      bytes <= Math.min(stream.sendWindow, this.#window, writeJoinedBytesMax) &&
      stream.waiting === undefined &&
      this.#output.hasRoom;
    if (!fits) {
      this.#messageInParts(stream, message);
      return;
    }
    const first = this.#takeBlockPrefix();
    const dataFramesCount = Math.ceil(bytes / this.#frameBytesMax);
    const blocksCount = tail === undefined ? 1 : 2;
    const blocksBytes = first.length + head.length + (tail?.length ?? 0);
    const framesBytes = (blocksCount + dataFramesCount) * frameHeadBytes;
    const writer = new FrameWriter(framesBytes + blocksBytes + bytes)
      .head(first.length + head.length, frameType.headers, frameFlag.endHeaders, stream.id)
      .bytes(first)
      .bytes(head);
    this.#writeBody(writer, stream.id, message, bytes);
    if (tail !== undefined) {
      const flags = frameFlag.endHeaders | frameFlag.endStream;
      writer.head(tail.length, frameType.headers, flags, stream.id).bytes(tail);
    }
    this.#window -= bytes;
    this.#counts.sentData(dataFramesCount);
    this.#output.write(writer.done());
    stream.onSent();
  }

  #messageInParts(stream: SendingStream, { head, body, tail }: HttpMessage): void {
    this.headers(stream, head, false);
    for (const [at, part] of body.entries()) {
      this.data(stream, part, tail === undefined && at === body.length - 1);
    }
    if (tail !== undefined) this.headers(stream, tail, true);
  }

  headers(stream: SendingStream, block: Buffer, isLast: boolean): void {
    const first = this.#takeBlockPrefix();
    const whole = first.length === 0 ? block : Buffer.concat([first, block]);
    const bytes = this.#headerFrames(stream.id, whole, isLast);
    this.#enqueue(stream, { isData: false, isLast, bytes, at: 0, onSent: undefined });
  }

  /** Calls `onSent` after the last byte, unless the stream ends earlier. */
  data(stream: SendingStream, bytes: Buffer, isLast: boolean, onSent?: () => void): void {
    this.#enqueue(stream, { isData: true, isLast, bytes, at: 0, onSent });
  }

  /** Discards waiting data of a stream that has ended. */
  forget(stream: SendingStream): void {
    for (const { bytes } of stream.waiting ?? []) this.#waitingBytes -= bytes.length;
    stream.waiting = undefined;
    this.#waitingStreams.delete(stream);
  }

  widen(bytes: number): void {
    this.#window += bytes;
    if (this.#window > windowBytesMax) throw overflow();
    this.pump();
  }

  /** Returns false if the window exceeds the maximum of the protocol. */
  widenStream(stream: SendingStream, bytes: number): boolean {
    stream.sendWindow += bytes;
    if (stream.sendWindow > windowBytesMax) return false;
    if (stream.waiting !== undefined) this.pump();
    return true;
  }

  /** @throws ConnectionError */
  resizeWindows(bytes: number, open: Iterable<SendingStream>): void {
    const change = bytes - this.#initialStreamWindow;
    this.#initialStreamWindow = bytes;
    for (const stream of open) {
      stream.sendWindow += change;
      if (stream.sendWindow > windowBytesMax) throw overflow();
    }
    this.pump();
  }

  resizeFrames(bytesMax: number): void {
    this.#frameBytesMax = Math.min(bytesMax, sentFrameBytesMax);
  }

  /**
   * Call it every `ms` milliseconds. Returns the streams whose `unreadMs` has exceeded the limit.
   */
  findUnread(ms: number): SendingStream[] {
    const unread: SendingStream[] = [];
    for (const stream of this.#waitingStreams) {
      if (stream.waiting?.at(-1)?.isLast !== true) continue;
      stream.unreadMs += ms;
      if (stream.unreadMs > responseUnreadMsMax) unread.push(stream);
    }
    return unread;
  }

  /**
   * Sends waiting data, one frame per stream in turn, until the flow-control windows are used up or
   * the socket is full.
   */
  pump(): void {
    // A stream that has sent a frame moves to the end of the set, where this loop visits it again.
    for (const stream of this.#waitingStreams) {
      if (!this.#output.hasRoom) return;
      const hasSent = this.#trySendNext(stream);
      if (stream.waiting === undefined) continue;
      if (stream.waiting.length === 0) {
        stream.waiting = undefined;
        this.#waitingStreams.delete(stream);
      } else if (hasSent) {
        this.#waitingStreams.delete(stream);
        this.#waitingStreams.add(stream);
      }
    }
  }

  /** Writes the body, which has `bytes` in total, as DATA frames that can span several parts. */
  #writeBody(writer: FrameWriter, streamId: number, message: HttpMessage, bytes: number): void {
    const { body, tail } = message;
    let left = bytes;
    let frameLeftBytes = 0;
    for (const part of body) {
      for (let at = 0; at < part.length;) {
        if (frameLeftBytes === 0) {
          frameLeftBytes = Math.min(left, this.#frameBytesMax);
          left -= frameLeftBytes;
          const isLast = tail === undefined && left === 0;
          const flags = isLast ? frameFlag.endStream : frameFlag.none;
          writer.head(frameLeftBytes, frameType.data, flags, streamId);
        }
        const count = Math.min(frameLeftBytes, part.length - at);
        writer.bytes(count === part.length ? part : part.subarray(at, at + count));
        at += count;
        frameLeftBytes -= count;
      }
    }
  }

  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  #enqueue(stream: SendingStream, waiting: PendingWrite): void {
    this.#waitingBytes += waiting.bytes.length;
    if (this.#waitingBytes > this.#limits.unsentBytesMax) {
      this.#limits.onUnread();
      return;
    }
    if (stream.waiting === undefined) {
      stream.waiting = [waiting];
      this.#waitingStreams.add(stream);
    } else {
      stream.waiting.push(waiting);
    }
    this.pump();
  }

  #trySendNext(stream: SendingStream): boolean {
    const next = stream.waiting?.[0];
    if (next === undefined) return false;
    if (next.isData) {
      const left = next.bytes.length - next.at;
      const count = Math.min(left, this.#frameBytesMax, this.#window, stream.sendWindow);
      if (count <= 0 && left > 0) return false;
      this.#sendData(stream, next, count);
    } else {
      this.#output.write(next.bytes);
      next.at = next.bytes.length;
    }
    stream.unreadMs = 0;
    if (next.at < next.bytes.length) return true;
    stream.waiting?.shift();
    this.#waitingBytes -= next.bytes.length;
    next.onSent?.();
    if (next.isLast) stream.onSent();
    return true;
  }

  #sendData(stream: SendingStream, waiting: PendingWrite, count: number): void {
    const end = waiting.at + count;
    const bytes = waiting.bytes.subarray(waiting.at, end);
    const isLast = waiting.isLast && end === waiting.bytes.length;
    const isCopied = count <= dataCopiedBytesMax;
    const writer = new FrameWriter(frameHeadBytes + (isCopied ? count : 0));
    const flags = isLast ? frameFlag.endStream : frameFlag.none;
    writer.head(count, frameType.data, flags, stream.id);
    if (isCopied) writer.bytes(bytes);
    this.#output.write(writer.done());
    if (!isCopied) this.#output.write(bytes);
    waiting.at = end;
    this.#window -= count;
    stream.sendWindow -= count;
    this.#counts.sentData(1);
  }

  #headerFrames(streamId: number, block: Buffer, isLast: boolean): Buffer {
    const endStream = isLast ? frameFlag.endStream : frameFlag.none;
    const framesCount = Math.max(1, Math.ceil(block.length / this.#frameBytesMax));
    const writer = new FrameWriter(framesCount * frameHeadBytes + block.length);
    for (let frame = 0; frame < framesCount; frame += 1) {
      const part = block.subarray(frame * this.#frameBytesMax, (frame + 1) * this.#frameBytesMax);
      const type = frame === 0 ? frameType.headers : frameType.continuation;
      const endHeaders = frame === framesCount - 1 ? frameFlag.endHeaders : frameFlag.none;
      const flags = endHeaders | (frame === 0 ? endStream : frameFlag.none);
      writer.head(part.length, type, flags, streamId).bytes(part);
    }
    return writer.done();
  }

  /**
   * Returns the HPACK table size update for the first header block of the connection, and no bytes
   * for later blocks.
   */
  #takeBlockPrefix(): Buffer {
    if (!this.#isFirstBlock) return emptyBuffer;
    this.#isFirstBlock = false;
    return dynamicTableSizeZero;
  }
}

function overflow(): ConnectionError {
  return new ConnectionError(errorCode.flowControl, "a window exceeds the maximum");
}

/**
 * Collects frames until the running callback ends (`process.nextTick`), and writes them together.
 * Reports when the socket accepts no more, so that further data waits in {@link Sender}, where it
 * can be limited and discarded.
 */
export class Output {
  readonly #socket: Duplex;
  readonly #onRoom: () => void;
  #parts: Buffer[] = [];
  #bytes = 0;
  #isFull = false;
  #roundsCount = 0;
  /** While true, `write` schedules no flush, and the caller must call `flush`. */
  isHeld = false;

  /** `onRoom` is called when `hasRoom` becomes true again. */
  constructor(socket: Duplex, onRoom: () => void) {
    this.#socket = socket;
    this.#onRoom = onRoom;
    socket.on("drain", () => {
      this.#isFull = false;
      this.#onRoom();
    });
  }

  get hasRoom(): boolean {
    return !this.#isFull && this.#bytes < writeRoundBytesMax;
  }

  /**
   * Number of successful flushes ("rounds"). Data that was passed to `write` since the last flush
   * has not left this process.
   */
  get roundsCount(): number {
    return this.#roundsCount;
  }

  /** Number of bytes that the operating system has not accepted yet. */
  get unsentBytes(): number {
    return this.#bytes + this.#socket.writableLength;
  }

  /** `bytes` must not change after the call. */
  write(bytes: Buffer): void {
    if (this.#parts.length === 0 && !this.isHeld) process.nextTick(flush, this);
    this.#parts.push(bytes);
    this.#bytes += bytes.length;
  }

  end(): void {
    this.flush();
    if (!this.#socket.writableEnded) this.#socket.end();
  }

  flush(): void {
    const [parts, bytes, socket] = [this.#parts, this.#bytes, this.#socket];
    const [first] = parts;
    if (first === undefined) return;
    this.#parts = [];
    this.#bytes = 0;
    if (socket.destroyed || socket.writableEnded) return;
    if (parts.length === 1) {
      this.#isFull = !socket.write(first);
    } else if (bytes <= writeJoinedBytesMax) {
      this.#isFull = !socket.write(Buffer.concat(parts, bytes));
    } else {
      socket.cork();
      for (const part of parts) this.#isFull = !socket.write(part);
      socket.uncork();
    }
    // The operating system rejects a write immediately if the other side has reset the connection.
    if (socket.errored === null) this.#roundsCount += 1;
    if (bytes >= writeRoundBytesMax && !this.#isFull) this.#onRoom();
  }
}

function flush(output: Output): void {
  output.flush();
}
