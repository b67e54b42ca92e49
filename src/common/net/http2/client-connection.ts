/**
 * The client side of an HTTP/2 connection (RFC 9113), for the gRPC client. If a request fails, the
 * connection reports whether the server may have processed it.
 */
import type { Duplex } from "node:stream";

import { assert } from "../../base/assert.js";
import { Endpoint, type EndpointOwner, OpenStreams } from "./endpoint.js";
import {
  ConnectionError,
  errorCode,
  type ErrorCode,
  type Frame,
  frameFlag,
  goAwayFrame,
  greeting,
  type HeaderBlock,
  type PeerSettings,
  preface,
  resetFrame,
  settingId,
  windowUpdateFrame,
  withoutPadding,
} from "./frames.js";
import { ResponseBlocks, type ResponseBlock } from "./headers.js";
import type { HeaderField } from "./hpack.js";
import { responseWindowBytes, requestsAssumedMax, requestsUnsentBytesMax } from "./limits.js";
import { readBytesMax, streamIdMax } from "./limits.js";
import type { HttpMessage, SendingStream } from "./sender.js";

/**
 * The end of a request without a complete response.
 *
 * - `unserved`: the server has not processed the request, so it can be sent again.
 * - `reset`: the server has cancelled the request.
 * - `broken`: the response violates HTTP/2.
 * - `lost`: the connection has ended.
 */
export type RequestFailure =
  | { readonly kind: "unserved" | "broken" | "lost"; readonly text: string }
  | { readonly kind: "reset"; readonly code: number };

/**
 * A request ends with one of these callbacks: `onHead` or `onData` with `isLast`, `onTrailers`, or,
 * if it has failed, `onConnectionFailure`.
 */
export interface ResponseListener {
  onHead(status: number, fields: readonly HeaderField[], isLast: boolean): void;
  /** A part of the body. The next read from a socket overwrites `bytes`. */
  onData(bytes: Buffer, isLast: boolean): void;
  onTrailers(fields: readonly HeaderField[]): void;
  onConnectionFailure(failure: RequestFailure): void;
}

/** `connect` of node:net accepts this object as options. */
export interface ConnectCallbacks {
  /** The function that connects must call this when data can be sent. */
  readonly onOpen: () => void;
  /** All reads use one buffer; see `connect` of node:net. */
  readonly onread: { readonly buffer: Uint8Array; callback(bytesCount: number): boolean };
}

export interface ClientConnectionOwner {
  /**
   * Called when the connection can take a request: when it opens, and whenever it has capacity
   * again.
   */
  onRoom(connection: ClientConnection): void;
  /** No more requests can be sent. `problem` is set if the connection attempt has failed. */
  onGone(connection: ClientConnection, problem: string | undefined): void;
}

export class ClientStream implements SendingStream {
  readonly id: number;
  readonly listener: ResponseListener;
  /** Only the connection and its sender change this field and the mutable fields below. */
  sendWindow: number;
  waiting: SendingStream["waiting"];
  unreadMs = 0;
  receiveWindow: number = responseWindowBytes;
  hasHead = false;
  isSent = false;
  /**
   * Number of flushes to the socket before the request was written: as long as there has been no
   * further one, the request has not left this process.
   */
  readonly roundsCount: number;

  constructor(id: number, listener: ResponseListener, { sender, output }: Endpoint<ClientStream>) {
    this.id = id;
    this.listener = listener;
    this.sendWindow = sender.streamWindow;
    this.roundsCount = output.roundsCount;
  }

  onSent(): void {
    this.isSent = true;
  }
}

/**
 * Shared by all connections, which never read at the same time. A connection must copy any data
 * that it needs after the read.
 */
const readBuffer = Buffer.allocUnsafeSlow(readBytesMax);

export class ClientConnection implements EndpointOwner<ClientStream> {
  readonly streams: OpenStreams<ClientStream> = new OpenStreams<ClientStream>();
  readonly #socket: Duplex;
  readonly #owner: ClientConnectionOwner;
  readonly #endpoint: Endpoint<ClientStream>;
  readonly #blocks = new ResponseBlocks();
  /** Undefined until the settings of the server arrive. */
  #streamsCountMax: number | undefined;
  #nextStreamId = 1;
  #readsCount = 0;
  #isOpen = false;
  #isGone = false;
  #isClosed = false;
  #problem = "the connection was closed";

  constructor(dial: (callbacks: ConnectCallbacks) => Duplex, owner: ClientConnectionOwner) {
    this.#owner = owner;
    const socket = dial({
      onOpen: () => {
        this.#onOpen();
      },
      onread: {
        buffer: readBuffer,
        callback: (bytesCount) => {
          this.#onChunk(readBuffer.subarray(0, bytesCount));
          return true;
        },
      },
    });
    this.#socket = socket;
    this.#endpoint = new Endpoint(socket, requestsUnsentBytesMax, this);
    // For streams other than sockets, which ignore `onread`.
    socket.on("data", (chunk: Buffer) => {
      this.#onChunk(chunk);
    });
    // If the server has closed its side, no response can follow.
    socket.on("end", () => {
      this.#close();
    });
    socket.on("error", (error: Error) => {
      this.#problem = textOf(error);
    });
    socket.on("close", () => {
      this.#close();
    });
  }

  get hasRoom(): boolean {
    return this.#isOpen && !this.#isGone && !this.#isFull;
  }

  get #isFull(): boolean {
    return this.streams.size >= (this.#streamsCountMax ?? requestsAssumedMax);
  }

  get isConnecting(): boolean {
    return "connecting" in this.#socket && this.#socket.connecting === true;
  }

  /** Number of reads from the socket so far, which shows whether the server has sent anything. */
  get heardCount(): number {
    return this.#readsCount;
  }

  request(message: HttpMessage, listener: ResponseListener): ClientStream {
    assert(this.hasRoom, "the connection must have capacity for another request");
    const { sender, output, counts } = this.#endpoint;
    // The client has no timer that refills the rate limits for received frames, so each request
    // refills them.
    counts.forgive();
    const stream = new ClientStream(this.#nextStreamId, listener, this.#endpoint);
    this.#nextStreamId += 2;
    this.streams.add(stream);
    // The only open stream has no other data to share a socket write with, so its frames are
    // collected (`isHeld`) and then flushed immediately.
    const isAlone = this.streams.size === 1;
    output.isHeld = isAlone;
    sender.message(stream, message);
    output.isHeld = false;
    if (isAlone) output.flush();
    if (this.#nextStreamId > streamIdMax) this.leave();
    return stream;
  }

  /** Resets the stream. Its listener is not called again. */
  cancel(stream: ClientStream): void {
    if (this.streams.get(stream.id) !== stream) return;
    this.#endpoint.output.write(resetFrame(stream.id, errorCode.cancel));
    this.#end(stream);
  }

  /** Sends no more requests, and closes the connection when those in progress have ended. */
  leave(): void {
    if (this.#isGone) return;
    this.#isGone = true;
    this.#owner.onGone(this, undefined);
    this.#closeIfDone();
  }

  reset(stream: ClientStream, code: ErrorCode, text = "the response violates HTTP/2"): void {
    this.#endpoint.control(resetFrame(stream.id, code));
    this.#failStream(stream, { kind: "broken", text });
  }

  onData(frame: Frame): void {
    const { streamId, flags, bytes } = frame;
    const stream = this.streams.get(streamId);
    if (stream === undefined) {
      this.#onLateFrame(streamId);
      return;
    }
    const { start, end } = withoutPadding(frame);
    const isLast = (flags & frameFlag.endStream) !== 0;
    if (start === end && !isLast) this.#endpoint.counts.add("emptyData");
    stream.receiveWindow -= frame.end - frame.start;
    if (!stream.hasHead || stream.receiveWindow < 0) {
      this.reset(stream, stream.hasHead ? errorCode.flowControl : errorCode.protocol);
      return;
    }
    if (isLast) this.#onResponseEnd(stream);
    else this.#replenishWindow(stream);
    stream.listener.onData(bytes.subarray(start, end), isLast);
  }

  onBlock({ streamId, isLast, bytes, start, end }: HeaderBlock): void {
    // Each block must be decoded, because later blocks refer to it.
    const block = this.#blocks.read(bytes, start, end);
    const stream = this.streams.get(streamId);
    if (stream === undefined) {
      this.#onLateFrame(streamId);
    } else if (block === undefined) {
      this.reset(stream, errorCode.enhanceYourCalm, "the response has too many header fields");
    } else if (stream.hasHead) {
      this.#onTrailers(stream, block, isLast);
    } else {
      this.#onHead(stream, block, isLast);
    }
  }

  onReset(streamId: number, code: number): void {
    const stream = this.streams.get(streamId);
    if (stream === undefined) return;
    const isRefused = code === errorCode.refusedStream;
    const text = "Stream refused by server";
    this.#failStream(stream, isRefused ? { kind: "unserved", text } : { kind: "reset", code });
  }

  onGoAway(lastStreamId: number): void {
    this.leave();
    for (const stream of this.streams.all()) {
      if (stream.id <= lastStreamId) continue;
      this.#failStream(stream, { kind: "unserved", text: "the server has closed the connection" });
    }
  }

  onSettings({ streamsCountMax }: PeerSettings): void {
    // Without this setting, HTTP/2 has no limit. A later SETTINGS frame without it keeps the
    // previous limit.
    this.#streamsCountMax = streamsCountMax ?? this.#streamsCountMax ?? Infinity;
    if (this.hasRoom) this.#owner.onRoom(this);
  }

  isIdle(streamId: number): boolean {
    return streamId >= this.#nextStreamId;
  }

  /**
   * Closes the connection because the server does not read. The requests fail later, in the `close`
   * event, because this method can be called while a request is being sent.
   */
  onUnread({ message }: ConnectionError): void {
    this.#problem = message;
    this.#socket.destroy();
  }

  #onOpen(): void {
    if (this.#isClosed || this.#isOpen) return;
    this.#isOpen = true;
    const settings = [
      [settingId.enablePush, 0],
      [settingId.initialWindowBytes, responseWindowBytes],
    ] as const;
    this.#endpoint.output.write(Buffer.concat([preface, greeting(settings)]));
    if (this.hasRoom) this.#owner.onRoom(this);
  }

  #onChunk(chunk: Buffer): void {
    if (this.#isClosed) return;
    this.#readsCount += 1;
    // The preface must come before any other frame.
    this.#onOpen();
    try {
      this.#endpoint.reader.read(chunk, 0);
    } catch (thrown) {
      if (!(thrown instanceof ConnectionError)) throw thrown;
      this.#fail(thrown);
    }
  }

  #onHead(stream: ClientStream, block: ResponseBlock, isLast: boolean): void {
    const { status, fields, isLegal } = block;
    if (status === undefined || !isLegal || (status < 200 && isLast)) {
      this.reset(stream, errorCode.protocol);
    } else if (status < 200) {
      this.#endpoint.counts.add("other");
    } else {
      stream.hasHead = true;
      if (isLast) this.#onResponseEnd(stream);
      stream.listener.onHead(status, fields, isLast);
    }
  }

  #onTrailers(stream: ClientStream, block: ResponseBlock, isLast: boolean): void {
    const { status, fields, isLegal } = block;
    if (!isLast || status !== undefined || !isLegal) {
      this.reset(stream, errorCode.protocol);
      return;
    }
    this.#onResponseEnd(stream);
    stream.listener.onTrailers(fields);
  }

  /** Handles a frame that the server sent before it knew that the request had ended. */
  #onLateFrame(streamId: number): void {
    if (streamId === 0 || this.isIdle(streamId)) {
      throw new ConnectionError(errorCode.protocol, "frame on unopened stream");
    }
    this.#endpoint.counts.add("reset");
  }

  #replenishWindow(stream: ClientStream): void {
    const missing = responseWindowBytes - stream.receiveWindow;
    if (missing * 2 < responseWindowBytes) return;
    stream.receiveWindow += missing;
    this.#endpoint.control(windowUpdateFrame(stream.id, missing));
  }

  #onResponseEnd(stream: ClientStream): void {
    // The server has responded before it received the complete request.
    if (!stream.isSent) {
      this.#endpoint.output.write(resetFrame(stream.id, errorCode.cancel));
    }
    this.#end(stream);
  }

  #failStream(stream: ClientStream, failure: RequestFailure): void {
    this.#end(stream);
    stream.listener.onConnectionFailure(failure);
  }

  #end(stream: ClientStream): void {
    const wasFull = this.#isFull;
    this.streams.delete(stream.id);
    this.#endpoint.sender.forget(stream);
    if (this.#isGone) this.#closeIfDone();
    else if (wasFull && this.hasRoom) this.#owner.onRoom(this);
  }

  #closeIfDone(): void {
    if (this.streams.size > 0 || this.#isClosed) return;
    this.#isClosed = true;
    this.#endpoint.reader.stop();
    this.#endpoint.output.flush();
    this.#socket.destroy();
  }

  #fail({ code, message }: ConnectionError): void {
    if (this.#isClosed) return;
    this.#problem = `the server violates HTTP/2: ${message}`;
    this.#endpoint.output.write(goAwayFrame(0, code, message));
    this.#endpoint.output.flush();
    this.#close();
  }

  #close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#endpoint.reader.stop();
    this.#socket.destroy();
    if (!this.#isGone) {
      this.#isGone = true;
      this.#owner.onGone(this, this.#isOpen ? undefined : this.#problem);
    }
    const { roundsCount } = this.#endpoint.output;
    const text = this.#problem;
    for (const stream of this.streams.all()) {
      const isUnsent = stream.roundsCount === roundsCount;
      this.#failStream(stream, { kind: isUnsent ? "unserved" : "lost", text });
    }
  }
}

function textOf(error: Error): string {
  if (error instanceof AggregateError) return error.errors.map(String).join(", ");
  const isDnsError = "syscall" in error && error.syscall === "getaddrinfo";
  return isDnsError ? `Name resolution failed: ${error.message}` : error.message;
}
