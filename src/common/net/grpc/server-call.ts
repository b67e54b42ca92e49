/**
 * One call on the gRPC server of server.ts: decodes its requests, enforces its deadline, and sends
 * its responses and status, with HTTP/2 headers (`head`) and trailers (`tail`).
 *
 * The handler of a unary call receives a {@link Call} instead of the call object of grpc-js.
 * Metadata and other parts are only created when the handler reads them.
 */
import { type Metadata, status as grpcCodes } from "@grpc/grpc-js";

import type { Clock, TimerHandle } from "../../base/clock.js";
import type { RequestHead } from "../http2/headers.js";
import type { Http2Stream, StreamListener } from "../http2/server-connection.js";
import type { EqualCalls, EqualCallFinder, ServedCall } from "./equal-calls.js";
import { inflate, MessageError, MessageReader, prefixOf } from "./messages.js";
import { fieldOf, metadataBytesOf, metadataOf, timeoutMsOf } from "./request-fields.js";
import {
  responseHead,
  type CallStatus,
  headWith,
  okTail,
  type Outcome,
  statusOf,
  tailOf,
} from "./status.js";

export interface Method {
  readonly path: string;
  readonly decode: (bytes: Buffer) => unknown;
  readonly requestProblem?: ((bytes: Buffer) => string | undefined) | undefined;
  readonly encode: (message: unknown) => Buffer;
  /**
   * True if the client sends one message. Then `begin`, which starts the handler, is called after
   * that message has arrived.
   */
  readonly hasOneRequest: boolean;
  /** True if identical calls may share one run of the handler (see equal-calls.ts). */
  readonly isShared: boolean;
  readonly begin: (call: Call, served: ServedCall) => void;
}

export interface CallServer {
  readonly clock: Pick<Clock, "wallMs" | "after">;
  readonly requestBytesMax: number;
  readonly responseBytesMax: number;
  readonly equalCallFinder: EqualCallFinder;
  readonly onThrown: (method: string, thrown: unknown) => void;
}

export interface CallListener {
  /** Returns false to stop refilling the flow-control window until {@link Call.resume}. */
  onMessage(message: unknown): boolean;
  onHalfClose(): void;
  onOver(): void;
}

/** Maximum delay of a timer in Node. */
const timerMsMax: number = 2 ** 31 - 1;

export class Call implements StreamListener, ServedCall {
  readonly head: RequestHead;
  readonly callsCount = 1;
  /** Identity of the client, as returned by the option `admit` in server.ts. */
  readonly caller: unknown;
  readonly #stream: Http2Stream;
  readonly #method: Method;
  readonly #server: CallServer;
  readonly #deadlineMs: number;
  /** The decoded request if the client sends only one, set before the handler starts. */
  request: unknown;
  /** True if the call has ended. grpc-js uses the same name. */
  cancelled = false;
  /** The stream that the handler of a streaming call uses. */
  surface: CallListener | undefined;
  /** The encoded request, kept only if identical calls may share one run of the handler. */
  #body: Buffer | undefined;
  #equalCalls: EqualCalls | undefined;
  #reader: MessageReader | undefined;
  #metadata: Metadata | undefined;
  #timer: TimerHandle | undefined;
  #listeners: (() => void)[] | undefined;
  /** Received bytes that {@link resume} has not yet returned to the flow-control window. */
  #unreleasedWindowBytes = 0;
  #isPaused = false;
  #hasRequest = false;
  #hasSentHead = false;
  #isDoneSending = false;

  constructor(
    stream: Http2Stream,
    head: RequestHead,
    { method, caller }: { readonly method: Method; readonly caller: unknown },
    server: CallServer,
  ) {
    this.caller = caller;
    this.#stream = stream;
    this.head = head;
    this.#method = method;
    this.#server = server;
    const timeoutMs = timeoutMsOf(head);
    this.#deadlineMs =
      timeoutMs === undefined || timeoutMs === Infinity
        ? Infinity
        : server.clock.wallMs() + timeoutMs;
    if (timeoutMs === undefined) {
      const text = `Invalid grpc-timeout value "${fieldOf(head, "grpc-timeout") ?? ""}"`;
      this.sendStatus({ code: grpcCodes.INTERNAL, details: text });
    } else if (timeoutMs <= timerMsMax) {
      this.#timer = server.clock.after(timeoutMs, () => {
        this.sendStatus({ code: grpcCodes.DEADLINE_EXCEEDED, details: "Deadline exceeded" });
      });
    }
    if (!method.hasOneRequest && !this.#isDoneSending) this.#begin();
  }

  get metadata(): Metadata {
    return (this.#metadata ??= metadataOf(this.head));
  }

  get metadataBytes(): number {
    return metadataBytesOf(this.head);
  }

  field(name: string): string | undefined {
    return fieldOf(this.head, name);
  }

  /** Size of the unfinished requests and the unread responses on the connection of this call. */
  get bufferedBytes(): number {
    return this.#stream.bufferedBytes;
  }

  getPeer(): string {
    return this.#stream.peer;
  }

  /** In milliseconds since the Unix epoch, or Infinity. */
  getDeadline(): number {
    return this.#deadlineMs;
  }

  /** Supports only the event `cancelled`, which fires when the call has ended for any reason. */
  on(event: string, listener: () => void): this {
    if (event !== "cancelled") return this;
    if (this.#listeners === undefined) this.#listeners = [listener];
    else this.#listeners.push(listener);
    return this;
  }

  sendMetadata(metadata: Metadata): void {
    if (this.#hasSentHead || this.#isDoneSending) return;
    this.#hasSentHead = true;
    this.#stream.sendHeaders(headWith(metadata), false);
  }

  sendMessage(message: unknown, onSent: () => void): void {
    if (this.#isDoneSending) return;
    const bytes = this.#encode(message);
    if (!Buffer.isBuffer(bytes)) {
      this.sendStatus(bytes);
      return;
    }
    if (!this.#hasSentHead) {
      this.#hasSentHead = true;
      this.#stream.sendHeaders(responseHead, false);
    }
    this.#stream.sendData(prefixOf(bytes), false);
    this.#stream.sendData(bytes, false, onSent);
  }

  sendStatus(status: CallStatus): void {
    if (this.#isDoneSending) return;
    this.#isDoneSending = true;
    this.#stream.sendHeaders(tailOf(status, !this.#hasSentHead), true);
  }

  /** A getter, so that the closure is only created for calls that reach a handler. */
  get respond(): ServedCall["respond"] {
    return (error, message, trailer) => {
      if (!this.#isDoneSending) this.end(this.outcomeOf(error, message, trailer));
    };
  }

  apart(): readonly ServedCall[] {
    return [this];
  }

  outcomeOf(error: unknown, message: unknown, trailer: Metadata | undefined): Outcome {
    if (error !== null && error !== undefined) return statusOf(error, trailer);
    const bytes = this.#encode(message);
    if (!Buffer.isBuffer(bytes)) return bytes;
    const tail =
      trailer === undefined
        ? okTail
        : tailOf({ code: grpcCodes.OK, details: "", metadata: trailer }, false);
    return { head: responseHead, body: [prefixOf(bytes), bytes], tail };
  }

  end(outcome: Outcome): void {
    if (this.#isDoneSending) return;
    if ("code" in outcome) {
      this.sendStatus(outcome);
      return;
    }
    this.#isDoneSending = true;
    if (!this.#hasSentHead) {
      this.#stream.respond(outcome);
      return;
    }
    for (const part of outcome.body) this.#stream.sendData(part, false);
    this.#stream.sendHeaders(outcome.tail, true);
  }

  resume(): void {
    this.#isPaused = false;
    const bytes = this.#unreleasedWindowBytes;
    this.#unreleasedWindowBytes = 0;
    if (bytes > 0) this.#stream.consumed(bytes);
  }

  onData(bytes: Buffer, isLast: boolean): void {
    if (this.#isDoneSending) return;
    if (isLast && this.#reader === undefined && this.#method.isShared) {
      // The whole request is in these bytes, so the call can join an identical one and share its
      // response.
      this.#equalCalls = this.#server.equalCallFinder.join(this, bytes);
      if (this.#equalCalls !== undefined) return;
      this.#body = bytes;
    }
    this.#read(bytes, isLast);
  }

  #read(bytes: Buffer, isLast: boolean): void {
    try {
      this.#reader ??= this.#newReader();
      this.#unreleasedWindowBytes += bytes.length;
      for (const message of this.#reader.read(bytes)) this.#onMessage(message);
      if (!this.#method.hasOneRequest && !this.#isPaused) this.resume();
      if (isLast) this.#onHalfClose(this.#reader.isWithinMessage);
    } catch (thrown) {
      if (!(thrown instanceof MessageError)) throw thrown;
      this.sendStatus(thrown.status);
    }
  }

  #newReader(): MessageReader {
    const { requestBytesMax: bytesMax } = this.#server;
    return new MessageReader({
      name: "request",
      bytesMax,
      inflate: (message) =>
        inflate(message, fieldOf(this.head, "grpc-encoding") ?? "identity", bytesMax),
    });
  }

  /** Without a status, clients report INTERNAL, after which they do not try another master. */
  onCutOff(): void {
    const details = "the server closed the connection before the call ended; the result is unknown";
    this.sendStatus({ code: grpcCodes.UNAVAILABLE, details });
  }

  onClosed(): void {
    this.#isDoneSending = true;
    this.cancelled = true;
    this.#timer?.cancel();
    this.#equalCalls?.onCallOver();
    if (this.#listeners === undefined && this.surface === undefined) return;
    // Deferred, because the code that has ended the call may not expect callbacks.
    process.nextTick(() => {
      for (const listener of this.#listeners ?? []) listener();
      this.surface?.onOver();
    });
  }

  #onMessage(bytes: Buffer): void {
    const message = this.#decode(bytes);
    if (!this.#method.hasOneRequest) {
      this.#isPaused = this.surface?.onMessage(message) === false;
      return;
    }
    if (this.#hasRequest)
      throw new MessageError(grpcCodes.UNIMPLEMENTED, "unexpected second request message");
    this.#hasRequest = true;
    this.request = message;
  }

  #onHalfClose(isCutOff: boolean): void {
    if (isCutOff) throw new MessageError(grpcCodes.INTERNAL, "the request is incomplete");
    if (!this.#method.hasOneRequest) {
      this.surface?.onHalfClose();
      return;
    }
    if (!this.#hasRequest) throw new MessageError(grpcCodes.UNIMPLEMENTED, "no request");
    this.#begin();
  }

  #begin(): void {
    if (this.#body !== undefined)
      this.#equalCalls = this.#server.equalCallFinder.begin(this, this.#body);
    const served = this.#equalCalls ?? this;
    try {
      this.#method.begin(this, served);
    } catch (thrown) {
      served.respond({ code: grpcCodes.UNKNOWN, details: "Unknown error" });
      this.#server.onThrown(this.#method.path, thrown);
    }
  }

  #decode(bytes: Buffer): unknown {
    let problem: string | undefined;
    try {
      problem = this.#method.requestProblem?.(bytes);
      if (problem === undefined) return this.#method.decode(bytes);
    } catch {
      throw new MessageError(grpcCodes.INTERNAL, "Error deserializing request");
    }
    throw new MessageError(grpcCodes.INVALID_ARGUMENT, problem);
  }

  #encode(message: unknown): Buffer | CallStatus {
    let bytes: Buffer;
    try {
      bytes = this.#method.encode(message);
    } catch (thrown) {
      this.#server.onThrown(this.#method.path, thrown);
      return { code: grpcCodes.INTERNAL, details: "Error serializing response" };
    }
    const bytesMax = this.#server.responseBytesMax;
    if (bytes.length <= bytesMax) return bytes;
    const sizes = `${String(bytes.length)} vs ${String(bytesMax)}`;
    const details = `the response is larger than max (${sizes})`;
    return { code: grpcCodes.RESOURCE_EXHAUSTED, details };
  }
}
