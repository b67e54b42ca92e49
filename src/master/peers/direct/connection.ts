/**
 * One side of a direct connection, which links two members without gRPC (see link.ts). It batches
 * outgoing records (Raft messages, forwarded proposals, their results and keepalives) into frames
 * and decodes incoming ones. Invalid data closes the connection.
 */
import type { Duplex } from "node:stream";
import { crc32 } from "node:zlib";

import { MasterError } from "../../../common/base/errors.js";
import type { Message } from "../../raft/types.js";
import {
  frameFullBytes,
  frameMessagesMax,
  outboxBytesMax,
  directFrameBytesMax,
} from "../limits.js";
import { malformed } from "../message-codec.js";
import {
  bytesOf,
  decodeBody,
  encodeFrame,
  type Ends,
  frameHeadBytes,
  type DirectRecord,
} from "./records.js";

export type ForwardRecord = Extract<DirectRecord, { kind: "forward" | "forwardResult" }>;

/** Methods throw a MasterError `invalid_argument` to reject an unexpected record. */
export interface ConnectionEvents {
  onAlive(): void;
  onMessages(messages: readonly Message[]): void;
  onForwardRecord(record: ForwardRecord): void;
  /**
   * The connection has ended, but not by `close`. `isFault` is true if the other side has sent
   * invalid data.
   */
  onEnd(reason: string, isFault: boolean): void;
}

export class DirectConnection {
  readonly #socket: Duplex;
  readonly #ends: Ends;
  readonly #events: ConnectionEvents;
  readonly #splitter = new DirectFrameSplitter();
  #records: DirectRecord[] = [];
  #recordsBytes = 0;
  #isCallbackFlushDue = false;
  #isIterationFlushDue = false;
  #isClosed = false;

  /** `ends` contains the sender and the receiver of incoming messages. */
  constructor(socket: Duplex, ends: Ends, events: ConnectionEvents) {
    this.#socket = socket;
    this.#ends = ends;
    this.#events = events;
    socket.on("data", (chunk: Buffer) => {
      this.#onData(chunk);
    });
    socket.on("error", (error) => {
      this.#end(error.message, false);
    });
    socket.on("close", () => {
      this.#end("closed by the other end", false);
    });
  }

  get isFull(): boolean {
    return this.#socket.writableLength + this.#recordsBytes > outboxBytesMax;
  }

  /**
   * Sends a record when the running callback has ended, in one frame with other waiting records.
   */
  send(record: DirectRecord): void {
    this.#add(record);
    if (this.#isCallbackFlushDue) return;
    this.#isCallbackFlushDue = true;
    process.nextTick(this.#onCallbackEnd);
  }

  /** Sends records immediately, so that they do not wait for the rest of the current callback. */
  sendNow(records: readonly DirectRecord[]): void {
    for (const record of records) this.#add(record);
    this.#flush();
  }

  /**
   * Sends a record at the end of the current iteration of the event loop. Proposals come from many
   * clients in separate callbacks, and this delay lets them share one write.
   */
  sendWithOthers(record: DirectRecord): void {
    this.#add(record);
    if (this.#isIterationFlushDue) return;
    this.#isIterationFlushDue = true;
    setImmediate(this.#onIterationEnd);
  }

  close(): void {
    if (this.#isClosed) return;
    this.#flush();
    this.#isClosed = true;
    this.#socket.destroy();
  }

  abort(reason: string): void {
    this.#end(reason, false);
  }

  readonly #onCallbackEnd = (): void => {
    this.#isCallbackFlushDue = false;
    this.#flush();
  };

  readonly #onIterationEnd = (): void => {
    this.#isIterationFlushDue = false;
    this.#flush();
  };

  #add(record: DirectRecord): void {
    if (this.#isClosed) return;
    this.#records.push(record);
    this.#recordsBytes += bytesOf(record);
    if (this.#recordsBytes >= frameFullBytes || this.#records.length >= frameMessagesMax) {
      this.#flush();
    }
  }

  #flush(): void {
    if (this.#isClosed || this.#records.length === 0) return;
    const frame = encodeFrame(this.#records, this.#recordsBytes);
    this.#records = [];
    this.#recordsBytes = 0;
    this.#socket.write(frame);
  }

  #onData(chunk: Buffer): void {
    if (this.#isClosed) return;
    try {
      const messages: Message[] = [];
      for (const body of this.#splitter.push(chunk)) {
        for (const record of decodeBody(body, this.#ends)) this.#dispatch(record, messages);
      }
      if (messages.length > 0) this.#events.onMessages(messages);
    } catch (thrown) {
      const error = MasterError.from(thrown);
      if (error.code !== "invalid_argument") throw thrown;
      this.#end(error.message, true);
    }
  }

  #dispatch(record: DirectRecord, messages: Message[]): void {
    switch (record.kind) {
      case "alive":
        this.#events.onAlive();
        return;
      case "forward":
      case "forwardResult":
        this.#events.onForwardRecord(record);
        return;
      default:
        messages.push(record);
    }
  }

  #end(reason: string, isFault: boolean): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#records = [];
    this.#socket.destroy();
    this.#events.onEnd(reason, isFault);
  }
}

/** Splits received bytes into frames, and copies only the frames that span several reads. */
export class DirectFrameSplitter {
  readonly #head = Buffer.alloc(frameHeadBytes);
  #headFilled = 0;
  #body: Buffer | undefined;
  #bodyFilled = 0;

  /**
   * Returns the bodies of the frames that `chunk` completes.
   *
   * @throws MasterError `invalid_argument` if a frame is too long, empty or damaged.
   */
  push(chunk: Buffer): Buffer[] {
    const bodies: Buffer[] = [];
    for (let at = 0; at < chunk.length;) {
      if (this.#body === undefined && this.#headFilled < frameHeadBytes) {
        const taken = chunk.copy(this.#head, this.#headFilled, at);
        this.#headFilled += taken;
        at += taken;
        continue;
      }
      const length = this.#length();
      if (this.#body === undefined && chunk.length - at >= length) {
        bodies.push(this.#finishFrame(chunk.subarray(at, at + length)));
        at += length;
        continue;
      }
      this.#body ??= Buffer.allocUnsafeSlow(length);
      const taken = chunk.copy(this.#body, this.#bodyFilled, at);
      this.#bodyFilled += taken;
      at += taken;
      if (this.#bodyFilled === length) bodies.push(this.#finishFrame(this.#body));
    }
    return bodies;
  }

  #length(): number {
    const length = this.#head.readUInt32LE(0);
    if (length === 0 || length > directFrameBytesMax) throw malformed("frame length", length);
    return length;
  }

  #finishFrame(body: Buffer): Buffer {
    this.#headFilled = 0;
    this.#body = undefined;
    this.#bodyFilled = 0;
    const checksum = crc32(body);
    if (checksum !== this.#head.readUInt32LE(4)) throw malformed("frame checksum", checksum);
    return body;
  }
}
