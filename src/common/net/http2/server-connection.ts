/**
 * The server side of an HTTP/2 connection (RFC 9113), for the gRPC server. A client that violates a
 * limit receives the reason in a GOAWAY frame before the connection ends.
 */
import type { Duplex } from "node:stream";

import { AssertionError } from "../../base/assert.js";
import { peerNameOf } from "../../base/host-port.js";
import { Endpoint, type EndpointOwner, OpenStreams } from "./endpoint.js";
import {
  ConnectionError,
  emptyBuffer,
  errorCode,
  type ErrorCode,
  type Frame,
  frameFlag,
  goAwayFrame,
  greeting,
  type HeaderBlock,
  pingFrame,
  preface,
  resetFrame,
  settingId,
  windowUpdateFrame,
  withoutPadding,
} from "./frames.js";
import { type RequestHead, RequestHeads } from "./headers.js";
import * as limits from "./limits.js";
import { endedStreamsMax, resetStreamsMax } from "./limits.js";
import type { HttpMessage, Output, Sender, SendingStream } from "./sender.js";

export interface ConnectionLimits extends AgeLimits {
  readonly streamsCountMax: number;
  /** Maximum size of unprocessed data of a request. */
  readonly streamWindowBytes: number;
  /**
   * Maximum size of the held data of all requests: data that is received, but not yet processed.
   */
  readonly heldBytesMax: number;
  /** Maximum size of all responses that wait for the client to open its flow-control window. */
  readonly unsentBytesMax: number;
  /** Maximum of both sizes for all connections of a server together. Default: no limit. */
  readonly serverBytesMax?: number;
  /** Time for requests to end after the connection has reached its maximum age. */
  readonly ageGraceMs: number;
}

export interface ConnectionOwner {
  onRequest(stream: Http2Stream, head: RequestHead): StreamListener;
  /**
   * Called when an error ends the connection. A ConnectionError means that the client has violated
   * the protocol or a limit, and any other error is a bug.
   */
  onFailure(peer: string, thrown: unknown): void;
  onClosed(connection: Connection): void;
}

export class Connection implements EndpointOwner<Http2Stream> {
  readonly peer: string;
  readonly socket: Duplex;
  readonly streams: OpenStreams<Http2Stream> = new OpenStreams<Http2Stream>();
  readonly #limits: ConnectionLimits;
  readonly #owner: ConnectionOwner;
  readonly #endpoint: Endpoint<Http2Stream>;
  readonly #heads = new RequestHeads();
  readonly #age: ConnectionAge;
  readonly #ended = new EndedStreams();
  #prefaceBytes = 0;
  #lastStreamId = 0;
  #heldBytes = 0;
  /**
   * Time left for running requests before the connection is closed. Undefined until `drain` is
   * called.
   */
  #drainMs: number | undefined;
  /** Time since the first of the two GOAWAY frames that {@link drain} sends. */
  #sinceGoAwayMs = 0;
  /** True after the second GOAWAY frame. Requests with an ID above `#lastStreamId` are ignored. */
  #refusesRequests = false;
  /** Time since this side ended its output. Undefined while the connection is open. */
  #closingMs: number | undefined;

  constructor(socket: Duplex, connectionLimits: ConnectionLimits, owner: ConnectionOwner) {
    this.socket = socket;
    this.#limits = connectionLimits;
    this.#owner = owner;
    this.peer = peerNameOf(socket);
    this.#age = new ConnectionAge(connectionLimits);
    this.#endpoint = new Endpoint(socket, connectionLimits.unsentBytesMax, this);
    socket.on("data", (chunk: Buffer) => {
      this.#onChunk(chunk);
    });
    socket.on("end", () => {
      this.#output.end();
    });
    // Errors need no handling, because the event `close` follows each of them.
    socket.on("error", () => undefined);
    socket.on("close", () => {
      this.#endpoint.reader.stop();
      this.#endStreams();
      owner.onClosed(this);
    });
    const { streamsCountMax, streamWindowBytes } = connectionLimits;
    this.#output.write(
      greeting([
        [settingId.streamsCountMax, streamsCountMax],
        [settingId.initialWindowBytes, streamWindowBytes],
      ]),
    );
  }

  get sender(): Sender {
    return this.#endpoint.sender;
  }

  /** Size of the unfinished requests and the unread responses. */
  get bufferedBytes(): number {
    return this.#heldBytes + this.sender.waitingBytes + this.#output.unsentBytes;
  }

  get #output(): Output {
    return this.#endpoint.output;
  }

  /**
   * Closes the connection when all requests have ended, or after `graceMs`. The first GOAWAY frame
   * tells the client to send no new requests. The second one, a round trip later, contains the ID
   * of the last request. Requests that were sent in the meantime are processed, because many
   * proxies do not repeat them.
   */
  drain(graceMs: number): void {
    if (this.#closingMs !== undefined) return;
    if (this.#drainMs === undefined) {
      this.#output.write(goAwayFrame(limits.streamIdMax, errorCode.none, "no new requests"));
      this.#endpoint.afterRoundTrip(() => {
        this.#refuseRequests();
      });
    }
    this.#drainMs = Math.min(this.#drainMs ?? Infinity, graceMs);
  }

  destroy(): void {
    if (this.#drainMs !== undefined) this.#refuseRequests();
    for (const stream of this.streams.all()) stream.listener?.onCutOff?.();
    this.#output.flush();
    this.socket.destroy();
  }

  /**
   * Call it every {@link limits.sweepMs} milliseconds, to refill the rate limits of frames and
   * enforce all time limits.
   */
  sweep(): void {
    const ms = limits.sweepMs;
    this.#endpoint.counts.forgive();
    if (this.#closingMs !== undefined) {
      this.#closingMs += ms;
      if (this.#closingMs >= limits.closeMsMax) this.socket.destroy();
      return;
    }
    if (this.#drainMs !== undefined) {
      this.#drainMs -= ms;
      this.#sinceGoAwayMs += ms;
      if (this.#sinceGoAwayMs >= this.#limits.keepaliveTimeoutMs) this.#refuseRequests();
      if (this.#drainMs <= 0) this.destroy();
    }
    const late = this.#enforceTimeouts(ms);
    if (late !== undefined) {
      this.#fail(new ConnectionError(errorCode.enhanceYourCalm, late));
      return;
    }
    const action = this.#age.pass(ms, this.streams.size > 0);
    if (action === "ping") this.#output.write(pingFrame(Buffer.alloc(8), false));
    else if (action === "expired") this.drain(this.#limits.ageGraceMs);
    else if (action === "dead") this.socket.destroy();
  }

  reset(stream: Http2Stream, code: ErrorCode): void {
    this.#endpoint.control(resetFrame(stream.id, code));
    this.#end(stream, true);
  }

  responded(stream: Http2Stream): void {
    // The response is complete, so the client can stop sending the rest of its request.
    if (!stream.isRequestWhole) this.#output.write(resetFrame(stream.id, errorCode.none));
    this.#end(stream, !stream.isRequestWhole);
  }

  consumed(stream: Http2Stream, bytes: number): void {
    const used = Math.min(bytes, stream.heldBytes);
    stream.heldBytes -= used;
    this.#heldBytes -= used;
    const { streamWindowBytes } = this.#limits;
    // To send few WINDOW_UPDATE frames, the window is refilled only when half of it can be
    // restored.
    const missing = streamWindowBytes - stream.receiveWindow - stream.heldBytes;
    if (stream.isRequestWhole || missing * 2 < streamWindowBytes) return;
    stream.receiveWindow += missing;
    this.#output.write(windowUpdateFrame(stream.id, missing));
  }

  /** Resets overdue streams, and returns an error text if the whole connection is overdue. */
  #enforceTimeouts(ms: number): string | undefined {
    const late = this.#endpoint.findLate(ms);
    if (late !== undefined) return late;
    for (const stream of this.streams.all()) {
      if (stream.isRequestWhole || stream.isOpenEnded) continue;
      stream.incompleteMs += ms;
      if (stream.incompleteMs > limits.requestMsMax) this.reset(stream, errorCode.cancel);
    }
    // If the client does not read a response, only that stream is reset, because the client may
    // still read other responses.
    for (const { id } of this.sender.findUnread(ms)) {
      const stream = this.streams.get(id);
      if (stream !== undefined) this.reset(stream, errorCode.enhanceYourCalm);
    }
    return undefined;
  }

  #onChunk(chunk: Buffer): void {
    if (this.#closingMs !== undefined) return;
    this.#age.heard();
    try {
      const start = this.#prefaceBytes < preface.length ? this.#readPreface(chunk) : 0;
      this.#endpoint.reader.read(chunk, start);
    } catch (thrown) {
      if (thrown instanceof AssertionError) throw thrown;
      this.#fail(thrown);
    }
  }

  #readPreface(chunk: Buffer): number {
    const at = this.#prefaceBytes;
    const count = Math.min(preface.length - at, chunk.length);
    if (chunk.compare(preface, at, at + count, 0, count) !== 0) {
      throw new ConnectionError(errorCode.protocol, "this is not HTTP/2");
    }
    this.#prefaceBytes += count;
    return count;
  }

  #fail(thrown: unknown): void {
    if (this.#closingMs !== undefined) return;
    const isClientFault = thrown instanceof ConnectionError;
    const code = isClientFault ? thrown.code : errorCode.internal;
    const text = isClientFault ? thrown.message : "internal error";
    this.#output.write(goAwayFrame(this.#lastStreamId, code, text));
    this.#close();
    this.#owner.onFailure(this.peer, thrown);
  }

  #refuseRequests(): void {
    if (this.#refusesRequests || this.#closingMs !== undefined) return;
    this.#refusesRequests = true;
    this.#output.write(goAwayFrame(this.#lastStreamId, errorCode.none, "no new requests"));
    this.#closeIfDrained();
  }

  #closeIfDrained(): void {
    if (this.#refusesRequests && this.streams.size === 0) this.#close();
  }

  /**
   * Ends the output and discards further input. The socket stays open, because destroying it could
   * send a TCP reset that overtakes the GOAWAY frame.
   */
  #close(): void {
    if (this.#closingMs !== undefined) return;
    this.#closingMs = 0;
    this.#endpoint.reader.stop();
    this.#output.end();
    this.#endStreams();
  }

  #endStreams(): void {
    for (const stream of this.streams.all()) this.#end(stream, false);
  }

  #end(stream: Http2Stream, isReset: boolean): void {
    if (stream.isClosed) return;
    stream.isClosed = true;
    this.streams.delete(stream.id);
    this.#heldBytes -= stream.heldBytes;
    this.sender.forget(stream);
    this.#ended.add(stream.id, isReset);
    stream.listener?.onClosed();
    this.#closeIfDrained();
  }

  onUnread(error: ConnectionError): void {
    this.#fail(error);
  }

  onData(frame: Frame): void {
    const { streamId, flags } = frame;
    const frameBytes = frame.end - frame.start;
    const stream = this.streams.get(streamId);
    if (stream === undefined) {
      this.#onDataWithoutStream(streamId);
      return;
    }
    if (stream.isRequestWhole) {
      this.reset(stream, errorCode.streamClosed);
      return;
    }
    const { start, end } = withoutPadding(frame);
    const isLast = (flags & frameFlag.endStream) !== 0;
    if (end === start && !isLast) this.#endpoint.counts.add("emptyData");
    const problem = this.#countHeld(stream, frameBytes) ?? checkLength(stream, end - start, isLast);
    if (problem !== undefined) {
      this.reset(stream, problem);
      return;
    }
    if (frameBytes > end - start) this.consumed(stream, frameBytes - (end - start));
    if (isLast) this.#onRequestEnd(stream);
    stream.listener?.onData(frame.bytes.subarray(start, end), isLast);
  }

  #countHeld(stream: Http2Stream, bytes: number): ErrorCode | undefined {
    stream.receiveWindow -= bytes;
    if (stream.receiveWindow < 0) return errorCode.flowControl;
    stream.heldBytes += bytes;
    this.#heldBytes += bytes;
    return this.#heldBytes > this.#limits.heldBytesMax ? errorCode.enhanceYourCalm : undefined;
  }

  /** A complete request no longer counts as held, because the listener processes it immediately. */
  #onRequestEnd(stream: Http2Stream): void {
    stream.isRequestWhole = true;
    this.#heldBytes -= stream.heldBytes;
    stream.heldBytes = 0;
  }

  #onDataWithoutStream(streamId: number): void {
    if (streamId === 0 || streamId > this.#lastStreamId) {
      if (streamId !== 0 && this.#refusesRequests) return;
      throw new ConnectionError(errorCode.protocol, "frame on unopened stream");
    }
    if (this.#ended.isReset(streamId)) return;
    this.#endpoint.counts.add("reset");
    this.#endpoint.control(resetFrame(streamId, errorCode.streamClosed));
  }

  onBlock(block: HeaderBlock): void {
    const { streamId, isLast, bytes, start, end } = block;
    const open = this.streams.get(streamId);
    if (open !== undefined) {
      const isLegal = this.#heads.readTrailers(bytes, start, end);
      this.#onTrailers(open, isLegal && isLast);
      return;
    }
    if (streamId <= this.#lastStreamId) {
      // The block is decoded only to keep the HPACK table in step with the client.
      this.#heads.readTrailers(bytes, start, end);
      if (this.#ended.isReset(streamId)) return;
      const code = this.#ended.has(streamId) ? errorCode.streamClosed : errorCode.protocol;
      throw new ConnectionError(code, "HEADERS on a closed stream");
    }
    const head = this.#heads.read(bytes, start, end);
    if (this.#refusesRequests) return;
    this.#lastStreamId = streamId;
    this.#open(head, block);
  }

  #onTrailers(stream: Http2Stream, isLegal: boolean): void {
    if (stream.isRequestWhole) {
      this.reset(stream, errorCode.streamClosed);
    } else if (!isLegal || checkLength(stream, 0, true) !== undefined) {
      this.reset(stream, errorCode.protocol);
    } else {
      this.#onRequestEnd(stream);
      stream.listener?.onData(emptyBuffer, true);
    }
  }

  #open(head: ReturnType<RequestHeads["read"]>, { streamId: id, isLast }: HeaderBlock): void {
    const isFull = this.streams.size >= this.#limits.streamsCountMax;
    if (isFull || typeof head !== "object") {
      this.#endpoint.counts.add("refused");
      this.#ended.add(id, true);
      const problem = head === "too-large" ? errorCode.enhanceYourCalm : errorCode.protocol;
      const code = typeof head === "object" ? errorCode.refusedStream : problem;
      this.#endpoint.control(resetFrame(id, code));
      return;
    }
    const stream = new Http2Stream(this, id, head, this.#limits.streamWindowBytes);
    this.streams.add(stream);
    if (isLast && checkLength(stream, 0, true) !== undefined) {
      this.reset(stream, errorCode.protocol);
      return;
    }
    stream.isRequestWhole = isLast;
    stream.listener = this.#owner.onRequest(stream, head);
    if (stream.isClosed) stream.listener.onClosed();
    else if (isLast) stream.listener.onData(emptyBuffer, true);
  }

  onReset(streamId: number): void {
    const stream = this.streams.get(streamId);
    if (stream !== undefined) this.#end(stream, false);
  }

  onGoAway(): void {
    // A GOAWAY frame from the client needs no action, because its open requests may finish.
  }

  onSettings(): void {
    // The settings of the client do not affect how requests are received.
  }

  /** True if the stream was never opened ("idle" in RFC 9113), unless requests are now ignored. */
  isIdle(streamId: number): boolean {
    return streamId > this.#lastStreamId && !this.#refusesRequests;
  }
}

/** Counts `bytes` of the body, and returns an error code if they contradict `content-length`. */
function checkLength(stream: Http2Stream, bytes: number, isLast: boolean): ErrorCode | undefined {
  if (stream.missingBytes === undefined) return undefined;
  stream.missingBytes -= bytes;
  const isWrong = stream.missingBytes < 0 || (isLast && stream.missingBytes > 0);
  return isWrong ? errorCode.protocol : undefined;
}

export interface StreamListener {
  /** A part of the body, which the listener may keep. `isLast` completes the request. */
  onData(bytes: Buffer, isLast: boolean): void;
  /** The server closes the connection now. This is the last chance to end the response. */
  onCutOff?(): void;
  /** The response was sent, or the request was cancelled. No more calls follow. */
  onClosed(): void;
}

/** After the stream is closed, methods that send have no effect. */
export class Http2Stream implements SendingStream {
  readonly id: number;
  readonly #owner: Connection;
  /** Only the connection and its sender change the fields from here to `incompleteMs`. */
  listener: StreamListener | undefined;
  isClosed = false;
  isRequestWhole = false;
  sendWindow: number;
  waiting: SendingStream["waiting"];
  unreadMs = 0;
  receiveWindow: number;
  heldBytes = 0;
  /** Bytes of the body that `content-length` has announced, but that have not arrived yet. */
  missingBytes: number | undefined;
  incompleteMs = 0;
  /** Set by `onRequest` for a streaming request, whose body has no time limit. */
  isOpenEnded = false;

  constructor(owner: Connection, id: number, head: RequestHead, receiveWindow: number) {
    this.#owner = owner;
    this.id = id;
    this.missingBytes = head.contentLength;
    this.receiveWindow = receiveWindow;
    this.sendWindow = owner.sender.streamWindow;
  }

  /** For the whole connection. */
  get bufferedBytes(): number {
    return this.#owner.bufferedBytes;
  }

  get peer(): string {
    return this.#owner.peer;
  }

  get socket(): Duplex {
    return this.#owner.socket;
  }

  respond(response: HttpMessage): void {
    if (!this.isClosed) this.#owner.sender.message(this, response);
  }

  sendHeaders(block: Buffer, isLast: boolean): void {
    if (!this.isClosed) this.#owner.sender.headers(this, block, isLast);
  }

  sendData(bytes: Buffer, isLast: boolean, onSent?: () => void): void {
    if (!this.isClosed) this.#owner.sender.data(this, bytes, isLast, onSent);
  }

  /**
   * Marks `bytes` of the body as processed, so that the client may send more. Only necessary for
   * bodies that exceed the flow-control window of the stream.
   */
  consumed(bytes: number): void {
    if (!this.isClosed) this.#owner.consumed(this, bytes);
  }

  onSent(): void {
    this.#owner.responded(this);
  }
}

interface AgeLimits {
  /** Time without received data after which a PING is sent. */
  readonly keepaliveIntervalMs: number;
  /** Maximum time for the response to the PING. */
  readonly keepaliveTimeoutMs: number;
  /** Time without requests after which the connection is closed. */
  readonly idleMsMax: number;
  /** Time after which the connection accepts no new requests. */
  readonly ageMsMax: number;
}

/**
 * `ping`: send a PING. `dead`: the PING had no response. `expired`: the connection is too old or
 * idle, and must close when its requests have ended.
 */
type AgeAction = "ping" | "dead" | "expired" | undefined;

/** Decides about keepalive PINGs and the expiry of a connection, from the time given to `pass`. */
export class ConnectionAge {
  readonly #limits: AgeLimits;
  #silentMs = 0;
  #idleMs = 0;
  #ageMs = 0;
  #isPingPending = false;

  constructor(limits: AgeLimits) {
    this.#limits = limits;
  }

  heard(): void {
    this.#silentMs = 0;
    this.#isPingPending = false;
  }

  pass(ms: number, isBusy: boolean): AgeAction {
    const { keepaliveIntervalMs, keepaliveTimeoutMs, idleMsMax, ageMsMax } = this.#limits;
    this.#silentMs += ms;
    this.#ageMs += ms;
    this.#idleMs = isBusy ? 0 : this.#idleMs + ms;
    if (this.#silentMs >= keepaliveIntervalMs + keepaliveTimeoutMs && this.#isPingPending)
      return "dead";
    if (this.#ageMs >= ageMsMax || this.#idleMs >= idleMsMax) return "expired";
    if (this.#silentMs < keepaliveIntervalMs || this.#isPingPending) return undefined;
    this.#isPingPending = true;
    return "ping";
  }
}

/**
 * Remembers streams that have ended recently. After this side has reset a stream, frames from the
 * client can still arrive. On other ended streams, a frame violates the protocol.
 */
class EndedStreams {
  readonly #reset = new Set<number>();
  readonly #ended = new Uint32Array(endedStreamsMax);
  #at = 0;

  /** `isReset` is true if this side has sent RST_STREAM for the stream. */
  add(streamId: number, isReset: boolean): void {
    this.#ended[this.#at] = streamId;
    this.#at = (this.#at + 1) % endedStreamsMax;
    if (!isReset) return;
    this.#reset.add(streamId);
    if (this.#reset.size <= resetStreamsMax) return;
    const [oldest] = this.#reset;
    if (oldest !== undefined) this.#reset.delete(oldest);
  }

  isReset(streamId: number): boolean {
    return this.#reset.has(streamId);
  }

  has(streamId: number): boolean {
    return this.#ended.includes(streamId);
  }
}
