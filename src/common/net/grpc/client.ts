/**
 * Makes unary gRPC calls to a data node, with much less processor time than the client of grpc-js.
 * Errors have the same status codes as in grpc-js.
 *
 * - The connection opens with the first call.
 * - A request is repeated once if the server has certainly not processed it, and never otherwise.
 * - If a call times out and the connection has received nothing in that time, the next call uses a
 *   new connection. The reason is that after a network failure, TCP retransmits with increasing
 *   pauses, up to minutes, while a new connection works immediately.
 * - If a new connection is established but silent as well, the server itself hangs. That connection
 *   is kept for at least {@link firstResponseMsMax}.
 */
import type { Duplex } from "node:stream";

import { status as grpcCodes } from "@grpc/grpc-js";

import { Bag, type BagMember } from "../../base/shared-timer.js";
import type { Clock, TimerHandle } from "../../base/clock.js";
import {
  type ResponseListener,
  type RequestFailure,
  ClientConnection,
  type ClientConnectionOwner,
  type ClientStream,
  type ConnectCallbacks,
} from "../http2/client-connection.js";
import { ownBytes } from "../http2/headers.js";
import { encodeHeaders, type HeaderField } from "../http2/hpack.js";
import type { ClientMethod } from "../protocol/grpc-client.js";
import { connectMsMax, firstResponseMsMax } from "./limits.js";
import { MessageError, MessageReader, type MessageRules, prefixOf } from "./messages.js";
import { type CallStatus, refusalIn, statusIn, statusOfRequestFailure, okCode } from "./status.js";

export interface UnaryClientOptions<Failure> {
  /** Address of the server for requests, as `host:port`. */
  readonly authority: string;
  readonly scheme: "http" | "https";
  readonly dial: (dialling: ConnectCallbacks) => Duplex;
  /** With many calls, pass a SharedTimer, so that their deadlines share one system timer. */
  readonly clock: Clock;
  readonly responseBytesMax: number;
  /** Called when an established connection ends. */
  readonly onDisconnect?: (() => void) | undefined;
  readonly failureOf: (status: CallStatus, stage: CallStage) => Failure;
}

/** A call is `connecting` until its connection has received any data. */
export type CallStage = "connecting" | "waiting" | "answered";

export type UnaryResult<Response, Failure> =
  | { readonly ok: true; readonly value: Response }
  | { readonly ok: false; readonly failure: Failure };

interface DialledConnection {
  readonly connection: ClientConnection;
  readonly dialledAtMs: number;
}

export class UnaryClient<Failure> implements ClientConnectionOwner {
  readonly #options: UnaryClientOptions<Failure>;
  readonly #heads: CallHeads;
  readonly #waiting = new Set<ClientCall>();
  #current: DialledConnection | undefined;
  #isClosed = false;

  constructor(options: UnaryClientOptions<Failure>) {
    this.#options = options;
    this.#heads = new CallHeads(options.scheme, options.authority);
  }

  /** `deadlineMs` is the time that the call may take from now. The promise never rejects. */
  call<Request, Response>(
    { path, requestSerialize, responseDeserialize }: ClientMethod<Request, Response>,
    request: Request,
    { deadlineMs, signal }: { readonly deadlineMs: number; readonly signal: AbortSignal },
  ): Promise<UnaryResult<Response, Failure>> {
    return new Promise((resolve) => {
      const settle = (end: CallResult, stage: CallStage): void => {
        resolve(this.#resultOf(responseDeserialize, end, stage));
      };
      const message = this.#refusalOf(signal) ?? encoded(requestSerialize, request);
      if (!Buffer.isBuffer(message)) {
        settle(message, "waiting");
        return;
      }
      const { clock, responseBytesMax } = this.#options;
      const deadlineAtMs = clock.monotonicMs() + deadlineMs;
      const group = cancelGroupOf(signal);
      const parts = { path, message, responseBytesMax, deadlineAtMs, group, settle };
      this.#begin(new ClientCall(parts, this), deadlineMs);
    });
  }

  /** Accepts no more calls. The connection closes when those in progress have ended. */
  close(): void {
    this.#isClosed = true;
    for (const call of [...this.#waiting]) call.end(closed);
    this.#current?.connection.leave();
  }

  onRoom(connection: ClientConnection): void {
    if (connection !== this.#current?.connection) return;
    for (const call of this.#waiting) {
      if (!connection.hasRoom) return;
      this.#waiting.delete(call);
      this.#send(call, connection);
    }
  }

  onGone(connection: ClientConnection, problem: string | undefined): void {
    if (connection !== this.#current?.connection) return;
    this.#current = undefined;
    if (connection.heardCount > 0 && !this.#isClosed) this.#options.onDisconnect?.();
    for (const call of [...this.#waiting]) {
      if (problem === undefined) this.#retryOnce(call, "the connection was closed");
      else call.end({ code: grpcCodes.UNAVAILABLE, details: problem });
    }
  }

  onUnserved(call: ClientCall, failure: RequestFailure): void {
    this.#retryOnce(call, failure.kind === "reset" ? "refused" : failure.text);
  }

  onOver(call: ClientCall): void {
    this.#waiting.delete(call);
  }

  #resultOf<Response>(
    decode: (bytes: Buffer) => Response,
    end: CallResult,
    stage: CallStage,
  ): UnaryResult<Response, Failure> {
    if (!Buffer.isBuffer(end)) return { ok: false, failure: this.#options.failureOf(end, stage) };
    try {
      return { ok: true, value: decode(end) };
    } catch (thrown) {
      const details = `the response cannot be decoded: ${String(thrown)}`;
      const failure = this.#options.failureOf({ code: grpcCodes.INTERNAL, details }, stage);
      return { ok: false, failure };
    }
  }

  #refusalOf(signal: AbortSignal): CallStatus | undefined {
    if (signal.aborted) return cancelled;
    return this.#isClosed ? closed : undefined;
  }

  #begin(call: ClientCall, deadlineMs: number): void {
    const initial = this.#current?.connection;
    const initialReads = initial?.heardCount;
    call.timer = this.#options.clock.after(deadlineMs, () => {
      const details = `no answer within ${String(Math.round(deadlineMs))} ms`;
      call.end({ code: grpcCodes.DEADLINE_EXCEEDED, details });
      const current = this.#current?.connection;
      const hasReceivedData = current?.heardCount !== (current === initial ? initialReads : 0);
      if (!hasReceivedData) this.#replaceSilentConnection();
    });
    this.#sendOrQueue(call);
  }

  #sendOrQueue(call: ClientCall): void {
    const connection = this.#current?.connection;
    if (connection?.hasRoom === true && this.#waiting.size === 0) {
      this.#send(call, connection);
      return;
    }
    this.#waiting.add(call);
    if (connection === undefined) this.#dial();
  }

  #retryOnce(call: ClientCall, details: string): void {
    if (call.wasRetried || this.#isClosed) {
      call.end({ code: grpcCodes.UNAVAILABLE, details });
      return;
    }
    call.wasRetried = true;
    this.#sendOrQueue(call);
  }

  #dial(): void {
    const { dial, clock } = this.#options;
    try {
      const connection = new ClientConnection(dial, this);
      this.#current = { connection, dialledAtMs: clock.monotonicMs() };
    } catch (thrown) {
      // The address or a certificate is invalid.
      const failure = { code: grpcCodes.UNAVAILABLE, details: String(thrown) };
      for (const call of [...this.#waiting]) call.end(failure);
    }
  }

  #send(call: ClientCall, connection: ClientConnection): void {
    const { path, message, deadlineAtMs } = call.parts;
    const head = this.#heads.of(path, deadlineAtMs - this.#options.clock.monotonicMs());
    call.connection = connection;
    call.stream = connection.request({ head, body: [prefixOf(message), message] }, call);
  }

  #replaceSilentConnection(): void {
    if (this.#current === undefined) return;
    const { connection, dialledAtMs } = this.#current;
    const ageMs = this.#options.clock.monotonicMs() - dialledAtMs;
    const timeoutMs = connection.isConnecting ? connectMsMax : firstResponseMsMax;
    if (connection.heardCount === 0 && ageMs < timeoutMs) return;
    this.#current = undefined;
    connection.leave();
    if (this.#waiting.size > 0) this.#dial();
  }
}

const cancelled: CallStatus = { code: grpcCodes.CANCELLED, details: "Cancelled on client" };
const closed: CallStatus = {
  code: grpcCodes.UNAVAILABLE,
  details: "Channel closed before call started",
};

function encoded<Request>(
  encode: (request: Request) => Buffer,
  request: Request,
): Buffer | CallStatus {
  try {
    return encode(request);
  } catch (thrown) {
    return {
      code: grpcCodes.INTERNAL,
      details: `the request cannot be encoded: ${String(thrown)}`,
    };
  }
}

type CallResult = Buffer | CallStatus;

interface CallParts {
  readonly path: string;
  readonly message: Buffer;
  readonly responseBytesMax: number;
  readonly deadlineAtMs: number;
  readonly group: CancelGroup;
  readonly settle: (end: CallResult, stage: CallStage) => void;
}

/** A call ends once: with the response, at the deadline, on abort, or when its connection fails. */
class ClientCall implements ResponseListener, BagMember {
  readonly parts: CallParts;
  readonly #owner: UnaryClient<unknown>;
  /** {@link UnaryClient} sets `timer`, `connection`, `stream` and `wasRetried`. */
  timer: TimerHandle | undefined;
  connection: ClientConnection | undefined;
  stream: ClientStream | undefined;
  wasRetried = false;
  isOver = false;
  bagPosition = -1;
  #hasResponse = false;
  #reader: MessageReader | undefined;
  #response: Buffer | undefined;

  constructor(parts: CallParts, owner: UnaryClient<unknown>) {
    this.parts = parts;
    this.#owner = owner;
    parts.group.add(this);
  }

  end(end: CallResult): void {
    if (this.isOver) return;
    this.isOver = true;
    this.timer?.cancel();
    this.parts.group.delete(this);
    if (this.stream !== undefined) this.connection?.cancel(this.stream);
    this.#owner.onOver(this);
    const isConnected = (this.connection?.heardCount ?? 0) > 0;
    this.parts.settle(end, this.#hasResponse ? "answered" : isConnected ? "waiting" : "connecting");
  }

  onHead(httpStatus: number, fields: readonly HeaderField[], isLast: boolean): void {
    this.#hasResponse = true;
    const status = isLast ? statusIn(fields) : undefined;
    const refusal = status ?? refusalIn(httpStatus, fields);
    if (refusal !== undefined) this.#finish(refusal);
    else if (isLast) this.#finish(noStatus);
  }

  onData(bytes: Buffer, isLast: boolean): void {
    try {
      this.#reader ??= new MessageReader(rulesOf(this.parts.responseBytesMax));
      for (const message of this.#reader.read(bytes)) {
        if (this.#response !== undefined) {
          throw new MessageError(grpcCodes.UNIMPLEMENTED, "Too many responses received");
        }
        // The buffer of the connection is used again, so the message must be copied.
        this.#response = message.buffer === bytes.buffer ? Buffer.from(message) : message;
      }
    } catch (thrown) {
      if (!(thrown instanceof MessageError)) throw thrown;
      this.end(thrown.status);
    }
    if (isLast) this.#finish(noStatus);
  }

  onTrailers(fields: readonly HeaderField[]): void {
    this.#finish(statusIn(fields) ?? noStatus);
  }

  onConnectionFailure(failure: RequestFailure): void {
    this.stream = undefined;
    if (failure.kind === "unserved") this.#owner.onUnserved(this, failure);
    else this.end(statusOfRequestFailure(failure));
  }

  #finish(status: CallStatus): void {
    if (status.code !== okCode) this.end(status);
    else if (this.#reader?.isWithinMessage === true) this.end(cutOff);
    else this.end(this.#response ?? noMessage);
  }
}

const noStatus: CallStatus = {
  code: grpcCodes.INTERNAL,
  details: "the response has no grpc-status",
};
const cutOff: CallStatus = { code: grpcCodes.INTERNAL, details: "the response is incomplete" };
const noMessage: CallStatus = { code: grpcCodes.UNIMPLEMENTED, details: "No message received" };

let lastRules: MessageRules | undefined;

function rulesOf(bytesMax: number): MessageRules {
  if (lastRules?.bytesMax !== bytesMax) {
    lastRules = { name: "answer", bytesMax, inflate: refuseCompressed };
  }
  return lastRules;
}

function refuseCompressed(): never {
  const text = "the response is compressed, but the call does not allow that";
  throw new MessageError(grpcCodes.INTERNAL, text);
}

/** `grpc-timeout` has at most eight digits. */
const timeoutMsMax = 99_999_990;
/** Timeouts are rounded up to a multiple of this value, or of a larger one for long timeouts. */
const timeoutStepMs = 10;

interface MethodHead {
  readonly start: Buffer;
  timeoutMs: number;
  block: Buffer;
}

/**
 * Header blocks for calls to one server. Only the method and the timeout differ, and the timeout is
 * rounded, so most calls can use an existing block.
 */
export class CallHeads {
  readonly #scheme: "http" | "https";
  readonly #authority: string;
  readonly #methods = new Map<string, MethodHead>();

  constructor(scheme: "http" | "https", authority: string) {
    this.#scheme = scheme;
    this.#authority = authority;
  }

  /**
   * Returns the header block for a call, with `callLeftMs` rounded up as its timeout. If
   * `callLeftMs` is 0 or less, the timeout is the shortest possible, and if it is Infinity, the
   * longest.
   */
  of(path: string, callLeftMs: number): Buffer {
    const leftMs = callLeftMs > 0 ? Math.min(callLeftMs, timeoutMsMax) : 0;
    const stepMs = Math.max(timeoutStepMs, 2 ** Math.floor(Math.log2(leftMs / 16)));
    const steps = Math.max(1, Math.ceil(leftMs / stepMs));
    const timeoutMs = Math.min(steps * stepMs, timeoutMsMax);
    let head = this.#methods.get(path);
    if (head === undefined) {
      head = { start: ownBytes(this.#startOf(path)), timeoutMs: 0, block: Buffer.alloc(0) };
      this.#methods.set(path, head);
    }
    if (head.timeoutMs !== timeoutMs) {
      head.timeoutMs = timeoutMs;
      const time = encodeHeaders([["grpc-timeout", `${String(timeoutMs)}m`]]);
      head.block = ownBytes(Buffer.concat([head.start, time]));
    }
    return head.block;
  }

  #startOf(path: string): Buffer {
    return encodeHeaders([
      [":method", "POST"],
      [":scheme", this.#scheme],
      [":path", path],
      [":authority", this.#authority],
      ["te", "trailers"],
      ["content-type", "application/grpc"],
      ["user-agent", "grpc-node-quidditch-master"],
      ["grpc-accept-encoding", "identity"],
    ]);
  }
}

/**
 * Cancels the calls that share one signal, of which there can be thousands. A separate listener for
 * each call would take more time than the rest of a short call.
 */
class CancelGroup {
  readonly #signal: AbortSignal;
  readonly #calls = new Bag<ClientCall>();
  readonly #cancelAll = (): void => {
    groups.delete(this.#signal);
    for (const call of this.#calls.all()) call.end(cancelled);
  };

  constructor(signal: AbortSignal) {
    this.#signal = signal;
    signal.addEventListener("abort", this.#cancelAll, { once: true });
  }

  get isEmpty(): boolean {
    return this.#calls.size === 0;
  }

  add(call: ClientCall): void {
    this.#calls.add(call);
  }

  delete(call: ClientCall): void {
    this.#calls.delete(call);
  }

  close(): void {
    groups.delete(this.#signal);
    this.#signal.removeEventListener("abort", this.#cancelAll);
  }
}

const groups = new Map<AbortSignal, CancelGroup>();
let sweptGroupsCount = 0;

function cancelGroupOf(signal: AbortSignal): CancelGroup {
  const known = groups.get(signal);
  if (known !== undefined) return known;
  // A master uses a new signal each time it becomes the leader, and a data node for each request.
  // Empty groups are removed whenever the number of groups has doubled.
  if (groups.size >= 2 * sweptGroupsCount) {
    for (const group of [...groups.values()]) if (group.isEmpty) group.close();
    sweptGroupsCount = groups.size;
  }
  const created = new CancelGroup(signal);
  groups.set(signal, created);
  return created;
}
