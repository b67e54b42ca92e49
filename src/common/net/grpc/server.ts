/**
 * The gRPC server for the API of a master and for the reference data node. It needs a fraction of
 * the processor time of grpc-js. It accepts the service definitions and handlers of grpc-js, and
 * has those methods of the grpc-js class `Server` that this program uses.
 */
import { Duplex } from "node:stream";

import {
  type Metadata,
  type ServiceDefinition,
  status as grpcCodes,
  type UntypedServiceImplementation,
} from "@grpc/grpc-js";

import type { Clock } from "../../base/clock.js";
import { SharedTimer } from "../../base/shared-timer.js";
import { ConnectionError } from "../http2/frames.js";
import type { RequestHead } from "../http2/headers.js";
import { encodeHeaders } from "../http2/hpack.js";
import type { ConnectionLimits, Http2Stream, StreamListener } from "../http2/server-connection.js";
import { Http2Server } from "../http2/server.js";
import { EqualCallFinder } from "./equal-calls.js";
import { prefixBytes } from "./messages.js";
import { fieldOf } from "./request-fields.js";
import { Call, type CallServer, type CallListener, type Method } from "./server-call.js";
import { type CallStatus, statusOf, tailOf } from "./status.js";

export interface GrpcServerOptions {
  readonly clock: Clock;
  readonly connection: Omit<ConnectionLimits, "streamWindowBytes">;
  /** Maximum size of a request message, also after decompression. */
  readonly requestBytesMax: number;
  readonly responseBytesMax: number;
  readonly onMisbehaviour: (peer: string, text: string) => void;
  /** Identifies the caller before its request is read. Throws a status to reject the call. */
  readonly admit: (call: ArrivingCall) => unknown;
  /**
   * Called after an unexpected error has ended a call or a connection; `where` is the method path
   * or the peer.
   */
  readonly onThrown: (where: string, thrown: unknown) => void;
}

export interface ArrivingCall {
  readonly path: string;
  readonly socket: Duplex;
  readonly field: (name: string) => string | undefined;
}

type Handler = (call: unknown, respond?: (error: unknown, message?: unknown) => void) => void;

/** Flag on a method definition that lets identical unary calls share one run of the handler. */
export interface SharedResponses {
  readonly isShared?: boolean;
}

/** Check on a method definition that runs before a request is decoded. */
export interface RequestCheck {
  /** Returns the message with which the request is rejected, or undefined. */
  readonly requestProblem?: (bytes: Buffer) => string | undefined;
}

const notGrpc = Buffer.from("This port speaks gRPC.\n");
const notGrpcHead = encodeHeaders([
  [":status", "415"],
  ["content-type", "text/plain"],
  ["content-length", String(notGrpc.length)],
]);

export class GrpcServer {
  readonly #methods = new Map<string, Method>();
  readonly #http2: Http2Server;
  readonly #callServer: CallServer;
  readonly #admit: GrpcServerOptions["admit"];

  constructor(options: GrpcServerOptions) {
    this.#admit = options.admit;
    const { clock, requestBytesMax, onThrown, onMisbehaviour } = options;
    // Almost all calls end before their deadline, so they share a timer.
    const timer = new SharedTimer(clock);
    this.#callServer = { ...options, clock: timer, equalCallFinder: new EqualCallFinder() };
    // A complete request must fit into the window of a stream.
    const streamWindowBytes = requestBytesMax + prefixBytes;
    const limits = { ...options.connection, streamWindowBytes };
    this.#http2 = new Http2Server(clock, limits, {
      onRequest: (stream, head) => this.#onRequest(stream, head),
      onFailure: (peer, thrown) => {
        if (thrown instanceof ConnectionError) onMisbehaviour(peer, thrown.message);
        else onThrown(peer, thrown);
      },
    });
  }

  addService(definition: ServiceDefinition, implementation: UntypedServiceImplementation): void {
    for (const [name, method] of Object.entries(definition)) {
      const { path, requestStream, responseStream, originalName = name } = method;
      const { isShared = false }: SharedResponses = method as SharedResponses;
      const handler = implementation[name] ?? implementation[originalName];
      if (handler === undefined) continue;
      if (requestStream && !responseStream) {
        throw new TypeError(
          `${path} has a stream of requests and a single response, which this server does not support`,
        );
      }
      this.#methods.set(path, {
        path,
        decode: method.requestDeserialize,
        requestProblem: (method as RequestCheck).requestProblem,
        encode: method.responseSerialize,
        hasOneRequest: !requestStream,
        isShared: isShared && !requestStream && !responseStream,
        begin: starterOf((handler as Handler).bind(implementation), requestStream, responseStream),
      });
    }
  }

  createConnectionInjector(): {
    injectConnection(connection: Duplex): void;
    drain(graceMs: number): void;
    destroy(): void;
  } {
    return {
      injectConnection: (connection) => {
        this.#http2.accept(connection);
      },
      drain: (graceMs) => {
        this.#http2.drain(graceMs);
      },
      destroy: () => {
        this.#http2.drain(0);
      },
    };
  }

  /** See {@link Http2Server.drainConnections}. */
  drainConnections(ageMsMin: number, graceMs: number): void {
    this.#http2.drainConnections(ageMsMin, graceMs);
  }

  tryShutdown(callback: (error?: Error) => void): void {
    this.#http2.whenClosed(callback);
  }

  #onRequest(stream: Http2Stream, head: RequestHead): StreamListener {
    if (!(fieldOf(head, "content-type") ?? "").startsWith("application/grpc")) {
      return rejectNonGrpc(stream, head);
    }
    const method = this.#methods.get(head.path);
    if (method !== undefined) return this.#begin(stream, head, method);
    stream.sendHeaders(tailOf(this.#unknownMethod(head.path), true), true);
    return ignored;
  }

  /** A server without methods is still starting. UNAVAILABLE makes the callers repeat the call. */
  #unknownMethod(path: string): CallStatus {
    if (this.#methods.size === 0) {
      return { code: grpcCodes.UNAVAILABLE, details: "The server is starting" };
    }
    const details = `The server does not implement the method ${path}`;
    return { code: grpcCodes.UNIMPLEMENTED, details };
  }

  #begin(stream: Http2Stream, head: RequestHead, method: Method): StreamListener {
    let caller: unknown;
    try {
      const field = (name: string): string | undefined => fieldOf(head, name);
      caller = this.#admit({ path: method.path, socket: stream.socket, field });
    } catch (thrown) {
      stream.sendHeaders(tailOf(statusOf(thrown), true), true);
      return ignored;
    }
    stream.isOpenEnded = !method.hasOneRequest;
    return new Call(stream, head, { method, caller }, this.#callServer);
  }
}

function rejectNonGrpc(stream: Http2Stream, { method }: RequestHead): StreamListener {
  return {
    onData: (_bytes, isLast) => {
      if (!isLast) return;
      const hasBody = method !== "HEAD";
      stream.sendHeaders(notGrpcHead, !hasBody);
      if (hasBody) stream.sendData(notGrpc, true);
    },
    onClosed: () => undefined,
  };
}

const ignored: StreamListener = { onData: () => undefined, onClosed: () => undefined };

function starterOf(
  handler: Handler,
  requestStream: boolean,
  responseStream: boolean,
): Method["begin"] {
  if (!responseStream) {
    return (_call, served) => {
      handler(served, served.respond);
    };
  }
  return (call) => {
    handler(new StreamingCall(call, !requestStream));
  };
}

const ok: CallStatus = { code: grpcCodes.OK, details: "" };

/**
 * A streaming call, as a Node.js stream with backpressure. If the client sends one message, it is
 * in `request`, and the stream is not readable.
 */
class StreamingCall extends Duplex implements CallListener {
  readonly request: unknown;
  readonly #call: Call;
  #status = ok;
  cancelled = false;

  constructor(call: Call, hasOneRequest: boolean) {
    // The types of Node lack the option `readable`.
    const options = { objectMode: true, readable: !hasOneRequest };
    super(options);
    this.#call = call;
    this.request = call.request;
    call.surface = this;
    // A handler emits an error to end the call with a status.
    this.on("error", (error: unknown) => {
      this.#status = statusOf(error);
      this.end();
    });
  }

  get caller(): unknown {
    return this.#call.caller;
  }

  get metadata(): Metadata {
    return this.#call.metadata;
  }

  getPeer(): string {
    return this.#call.getPeer();
  }

  getDeadline(): number {
    return this.#call.getDeadline();
  }

  sendMetadata(metadata: Metadata): void {
    this.#call.sendMetadata(metadata);
  }

  /** Ends the call when all messages were sent. `metadata` is sent with the status. */
  override end(metadata?: unknown): this {
    if (metadata !== undefined) this.#status = { ...ok, metadata: metadata as Metadata };
    return super.end();
  }

  override _read(): void {
    this.#call.resume();
  }

  override _write(message: unknown, _encoding: string, callback: () => void): void {
    this.#call.sendMessage(message, callback);
  }

  override _final(callback: () => void): void {
    callback();
    this.#call.sendStatus(this.#status);
  }

  onMessage(message: unknown): boolean {
    return this.push(message);
  }

  onHalfClose(): void {
    this.push(null);
  }

  onOver(): void {
    this.cancelled = true;
    this.emit("cancelled", "cancelled");
    this.destroy();
  }
}
