/**
 * Wraps gRPC handlers with what all calls need: deadline, cancellation, limits, error conversion,
 * metrics and logs.
 */
import {
  type handleUnaryCall,
  Metadata,
  type sendUnaryData,
  type ServerErrorResponse,
  type ServerUnaryCall,
  type ServerWritableStream,
  type ServiceError,
  status as grpcCodes,
} from "@grpc/grpc-js";

import { unicodeEscape } from "../../../common/base/text.js";
import { type Caller, nobody, mayActAsNode } from "../../../common/security/access/callers.js";
import { Cancellation, type CancelSignal } from "../../../common/base/cancel-signal.js";
import {
  type ErrorCode,
  type ErrorDetails,
  errorTable,
  MasterError,
} from "../../../common/base/errors.js";
import type { ServerDeps } from "../deps.js";
import { crashIfAssertion } from "../failed-assertion.js";
import {
  callBudgetDefaultMs,
  callBudgetMarginMs,
  callBudgetMaxMs,
  errorDetailsBytesMax,
  metadataBytesMax,
  tokenCheckIntervalMs,
} from "../limits.js";
import { auditedHandler, auditRule } from "../audited-requests.js";
import type { ChangeFacts } from "../../../common/security/audit/audited-change.js";
import {
  forwardedMarker,
  givenRequestId,
  internalErrorText,
  originOf,
  requestIdField,
} from "../../../common/rest/request-origin.js";
import { errorForClient } from "../retirement.js";
import { isLarge, type LargeResponses } from "./large-responses.js";
import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import type { Admission } from "../admission.js";
import { statusText } from "../../../common/base/status-text.js";
import { hostOf } from "../../../common/base/host-port.js";
import { bytesOfLongRequest } from "./bounded-requests.js";
import { nextIteration } from "../slicer.js";
import type { StreamMethod, UnaryMethod } from "../../../common/net/protocol/methods.js";
import type { CallContext } from "../call-context.js";
import { StaleResponse } from "../operations/cluster-state.js";
import type { BoundHandler } from "../operations/handlers.js";
import { cancelledError, stoppingError } from "../call-errors.js";

/** State of the server that all calls share, and that decides if and when they may proceed. */
export interface Gate {
  stopping: boolean;
  readonly largeResponses: Pick<LargeResponses, "waitToSend">;
  /** Ends a streaming call if the client's token becomes invalid: see {@link tokenExpiryGuard}. */
  readonly endOnTokenExpiry?: TokenGuard;
}

/**
 * `metadataBytes` is the size of the metadata, which `GrpcServer` (net/grpc/server.ts) provides
 * so that the size can be checked without decoding the metadata.
 */
interface MetadataCall {
  readonly metadata: Metadata;
  readonly metadataBytes?: number;
}

/** One call that `GrpcServer` has combined from `callsCount` concurrent identical calls. */
interface SharedCall<Response> extends CancellableCall {
  readonly callsCount?: number;
  /** Returns a separate call for each client that still waits. */
  apart?(): readonly (CancellableCall & { readonly respond: sendUnaryData<Response> })[];
}

interface CancellableCall {
  getPeer(): string;
  on(event: "cancelled", listener: () => void): unknown;
}

type IncomingCall = Pick<
  ServerUnaryCall<unknown, unknown> | ServerWritableStream<unknown, unknown>,
  "getPeer" | "getDeadline" | "metadata" | "on"
> & { readonly caller?: unknown; field?(name: string): string | undefined };

export function unary(
  method: UnaryMethod,
  handler: BoundHandler,
  deps: ServerDeps,
  gate: Gate,
): handleUnaryCall<object, unknown> {
  const checked: BoundHandler = (request, context) => {
    requireOwnNode(request, context.caller);
    return handler(request, context);
  };
  const audited = auditedHandler(method, checked, deps);
  const isRecorded = deps.audit !== undefined && auditRule(method)?.lines === "all";
  return (call, callback) => {
    const startedMs = deps.clock.monotonicMs();
    const context = new ServedContext(call, deps);
    const done = (status: number, count: number): void => {
      const seconds = (deps.clock.monotonicMs() - startedMs) / 1000;
      deps.metrics.grpcCall({ method, status: statusName(status), seconds, count });
    };
    runHandler(call, context, audited).then(
      (response) => {
        // Reading `requestId` creates an ID if the client sent none, so only audited calls read it.
        const requestId = isRecorded ? context.requestId : context.givenRequestId;
        const isStale = response instanceof StaleResponse;
        const message = isStale ? response.bytes : response;
        const trailer = trailerOf(isStale, requestId);
        deliver(message, { call, context, gate, respond: callback }, (respond, count) => {
          done(0, count);
          respond(null, message, trailer);
        });
      },
      (thrown: unknown) => {
        const status = respondWithError({ method, thrown, deps, context }, callback);
        done(status, callsCountOf(call));
      },
    );
  };
}

/** Returns the gRPC handler of a method whose function `send` writes a stream until it resolves. */
export function streaming<Call extends ServerWritableStream<unknown, unknown>>(
  method: StreamMethod,
  send: (call: Call, context: CallContext) => Promise<void>,
  deps: ServerDeps,
  gate: Gate,
): (call: Call) => void {
  return (call) => {
    const startedMs = deps.clock.monotonicMs();
    const context = new ServedContext(call, deps);
    gate.endOnTokenExpiry?.(call, context);
    const done = (status: number): void => {
      const seconds = (deps.clock.monotonicMs() - startedMs) / 1000;
      deps.metrics.grpcCall({ method, status: statusName(status), seconds });
    };
    // Without a listener, a broken connection would end the process.
    call.on("error", () => undefined);
    const run = async (): Promise<void> => {
      admitStream(call, gate);
      await send(call, context);
    };
    const audited = auditedHandler(method, run, deps);
    audited(call.request, context).then(
      () => {
        done(0);
        call.end();
      },
      (thrown: unknown) => {
        const failure = { method, thrown, deps, context };
        done(respondWithError(failure, (status) => call.emit("error", status)));
      },
    );
  };
}

export function admitStream(call: MetadataCall, gate: Gate): void {
  if (gate.stopping) throw stoppingError("stopping");
  checkMetadata(call);
}

function checkMetadata(call: MetadataCall): void {
  const bytes = call.metadataBytes ?? metadataBytes(call.metadata);
  if (bytes > metadataBytesMax) {
    throw new MasterError(
      "limit_exceeded",
      `the metadata has ${String(bytes)} bytes, the maximum is ${String(metadataBytesMax)}`,
    );
  }
}

/** Computes each field only when it is read, because most handlers need few of them. */
export class ServedContext implements CallContext {
  readonly changeFacts: ChangeFacts = {};
  readonly signal: CancelSignal;
  readonly deadlineMs: number;
  readonly callerDeadlineMs: number | undefined;
  readonly #call: IncomingCall;
  readonly #newRequestId: (() => string) | undefined;
  #requestId: string | undefined;

  constructor(call: IncomingCall, deps: Pick<ServerDeps, "clock" | "newRequestId">) {
    this.#call = call;
    this.#newRequestId = deps.newRequestId;
    this.signal = signalOf(call);
    const deadline = call.getDeadline();
    const deadlineMs = deadline instanceof Date ? deadline.getTime() : deadline;
    const hasDeadline = Number.isFinite(deadlineMs);
    const requestedMs = deadlineMs - deps.clock.wallMs() - callBudgetMarginMs;
    const leftMs = hasDeadline ? Math.min(requestedMs, callBudgetMaxMs) : callBudgetDefaultMs;
    const startMs = deps.clock.monotonicMs();
    this.deadlineMs = startMs + leftMs;
    this.callerDeadlineMs = hasDeadline ? startMs + requestedMs : undefined;
  }

  /** A call on which the gRPC server has not stored a caller counts as unauthenticated. */
  get caller(): Caller {
    return (this.#call.caller as Caller | undefined) ?? nobody;
  }

  get peer(): string {
    return this.#call.getPeer();
  }

  get peerHost(): string {
    return hostOf(this.#call.getPeer());
  }

  get origin(): string {
    return originOf(this.caller, this.#call.getPeer(), this.#field(forwardedMarker));
  }

  get givenRequestId(): string | undefined {
    return givenRequestId((name) => this.#field(name));
  }

  get requestId(): string {
    return (this.#requestId ??= this.givenRequestId ?? this.#newRequestId?.() ?? "");
  }

  #field(name: string): string | undefined {
    const call = this.#call;
    return call.field === undefined ? call.metadata.get(name)[0]?.toString() : call.field(name);
  }

  get forwardedFor(): string | undefined {
    return this.#call.metadata.get(forwardedMarker)[0]?.toString();
  }
}

interface FailedCall {
  readonly method: string;
  readonly thrown: unknown;
  readonly deps: Pick<ServerDeps, "log" | "controlPlane">;
  readonly context: CallContext;
}

export function toMasterError({ method, thrown, deps: { log }, context }: FailedCall): MasterError {
  const { origin, requestId } = context;
  crashIfAssertion(thrown);
  const error = errorForClient(thrown);
  const fields = { event: "grpc-call-failed", method, code: error.code, origin, requestId };
  if (error.code === "internal" || error.code === "corrupt") {
    log.error({ ...fields, error: thrown }, "a call failed because of an internal error");
  } else {
    log.debug({ ...fields, reason: error.message }, "a call was rejected");
  }
  return error;
}

/** The event `cancelled`, and so the signal, fires when the call ends for any reason. */
function signalOf(call: CancellableCall): CancelSignal {
  const signal = new Cancellation();
  call.on("cancelled", () => {
    signal.abort();
  });
  return signal;
}

function callsCountOf({ callsCount = 1 }: SharedCall<never>): number {
  return callsCount;
}

/**
 * Calls `send` once for all clients that share the call. A large response is sent to each client
 * separately, within the limits of {@link LargeResponses}.
 */
function deliver<Response>(
  message: Response,
  to: {
    readonly call: SharedCall<Response>;
    readonly context: CallContext;
    readonly gate: Gate;
    readonly respond: sendUnaryData<Response>;
  },
  send: (respond: sendUnaryData<Response>, count: number) => void,
): void {
  const { call, context, gate, respond } = to;
  const count = callsCountOf(call);
  if (!isLarge(message)) {
    send(respond, count);
    return;
  }
  const apart = count > 1 ? call.apart?.() : undefined;
  const callers = apart?.map((one) => ({ respond: one.respond, signal: signalOf(one) }));
  for (const caller of callers ?? [{ respond, signal: context.signal }]) {
    const { signal } = caller;
    const ready = gate.largeResponses.waitToSend(message, { origin: call.getPeer(), signal });
    const sendNow = (): void => {
      send(caller.respond, 1);
    };
    if (ready === undefined) sendNow();
    // The promise never rejects: it resolves when the response can be sent, or when the call ends.
    else ready.then(sendNow, () => undefined);
  }
}

async function runHandler(
  call: MetadataCall & { readonly request: object },
  context: CallContext,
  handler: BoundHandler,
): Promise<unknown> {
  checkMetadata(call);
  if (bytesOfLongRequest(call.request) !== undefined) await nextIteration();
  return handler(call.request, context);
}

function requireOwnNode(request: unknown, caller: Caller): void {
  const { node_id: nodeId = "" } = request as { readonly node_id?: string };
  if (nodeId === "" || mayActAsNode(caller, nodeId)) return;
  const text = `${caller.name} may act only for data node ${String(caller.nodeId)}, not for ${nodeId}`;
  throw new MasterError("permission_denied", text);
}

function respondWithError(
  failure: FailedCall,
  callback: (status: ServerErrorResponse) => void,
): number {
  const error = toMasterError(failure);
  const leader = failure.deps.controlPlane.leader().grpcAddress;
  callback(toStatus(error, leader, failure.context.requestId));
  return errorTable[error.code].grpc;
}

function metadataBytes(metadata: Metadata): number {
  let bytes = 0;
  for (const key of Object.keys(metadata.getMap())) {
    for (const value of metadata.get(key)) bytes += key.length + value.length;
  }
  return bytes;
}

type TokenGuard = (call: ServerWritableStream<unknown, unknown>, context: CallContext) => void;

/**
 * Ends long calls when the token of the client expires or is revoked. Calls that use a certificate
 * are not checked here, and end when their connection closes.
 */
export function tokenExpiryGuard(
  admission: Pick<Admission, "isValid">,
  clock: Pick<Clock, "after">,
): TokenGuard {
  return (call, context) => {
    const { caller, signal } = context;
    if (caller.via !== "token") return;
    let timer: TimerHandle;
    const scheduleCheck = (): void => {
      timer = clock.after(tokenCheckIntervalMs, () => {
        if (admission.isValid(caller)) {
          scheduleCheck();
          return;
        }
        const text = `the token ${caller.name} has expired or was revoked`;
        call.emit(
          "error",
          toStatus(new MasterError("unauthenticated", text), "", context.requestId),
        );
      });
    };
    scheduleCheck();
    signal.addEventListener(
      "abort",
      () => {
        timer.cancel();
      },
      { once: true },
    );
  };
}

const errorCodeTrailer = "quidditch-error-code";
const errorDetailsTrailer = "quidditch-error-details";
const leaderTrailer = "quidditch-leader";
/** Marks a response from this member's local state, which no leader has confirmed as current. */
const staleTrailer = "quidditch-stale";

function trailerOf(isStale: boolean, requestId = ""): Metadata | undefined {
  if (!isStale && requestId === "") return undefined;
  const trailer = new Metadata();
  if (isStale) trailer.set(staleTrailer, "true");
  if (requestId !== "") trailer.set(requestIdField, requestId);
  return trailer;
}

/**
 * `leaderAddress` is empty if there is no leader. The text of internal errors is not sent to
 * clients.
 */
export function toStatus(
  error: MasterError,
  leaderAddress: string,
  requestId = "",
): ServerErrorResponse {
  const hidden = error.code === "internal";
  const metadata = new Metadata();
  if (requestId !== "") metadata.set(requestIdField, requestId);
  metadata.set(errorCodeTrailer, error.code);
  if (leaderAddress !== "") metadata.set(leaderTrailer, headerText(leaderAddress));
  const details = headerText(JSON.stringify(error.details));
  if (!hidden && details !== "{}" && details.length <= errorDetailsBytesMax) {
    metadata.set(errorDetailsTrailer, details);
  }
  const text = hidden ? internalErrorText(requestId) : error.message;
  return {
    name: "MasterError",
    message: text,
    code: grpcCodes[statusName(errorTable[error.code].grpc)],
    details: statusText(text),
    metadata,
  };
}

/**
 * Converts the failure of a call to the leader at `address` into a MasterError. It is the error
 * that the leader has sent or, if there is none, an error derived from the gRPC status.
 */
export function fromStatus(thrown: unknown, address: string): MasterError {
  if (!isServiceError(thrown)) return MasterError.from(thrown);
  const code = thrown.metadata.get(errorCodeTrailer)[0]?.toString() ?? "";
  if (isErrorCode(code)) return new MasterError(code, thrown.details, detailsOf(thrown));
  const noResponse = `the leader at ${address} did not answer`;
  switch (thrown.code) {
    case grpcCodes.CANCELLED:
      return cancelledError();
    case grpcCodes.DEADLINE_EXCEEDED:
      return new MasterError("deadline", `${noResponse} in time`);
    case grpcCodes.RESOURCE_EXHAUSTED:
      return new MasterError(
        "limit_exceeded",
        `the leader's answer is too large: ${thrown.details}`,
      );
    case grpcCodes.UNIMPLEMENTED: {
      const text =
        `the leader at ${address} does not support this call: it runs an older release; ` +
        "upgrade all masters, then run `quidditch-admin upgrade finish`";
      return new MasterError("unimplemented", text);
    }
    default:
      return new MasterError("leader_lost", `${noResponse}: ${thrown.details}`);
  }
}

export function statusName(code: number): keyof typeof grpcCodes {
  return (grpcCodes[code] as keyof typeof grpcCodes | undefined) ?? "UNKNOWN";
}

function isServiceError(thrown: unknown): thrown is ServiceError {
  return thrown instanceof Error && "metadata" in thrown && thrown.metadata instanceof Metadata;
}

function isErrorCode(code: string): code is ErrorCode {
  return Object.hasOwn(errorTable, code);
}

function detailsOf(error: ServiceError): ErrorDetails {
  try {
    const parsed: unknown = JSON.parse(
      error.metadata.get(errorDetailsTrailer)[0]?.toString() ?? "",
    );
    if (typeof parsed !== "object" || parsed === null) return {};
    const isPlain = ([, value]: readonly [string, unknown]): boolean =>
      ["string", "number", "boolean"].includes(typeof value);
    return Object.fromEntries(Object.entries(parsed).filter(isPlain));
  } catch {
    return {};
  }
}

/** Headers are limited to printable ASCII, so other characters are written as JSON escapes. */
function headerText(text: string): string {
  return text.replace(/[^\x20-\x7e]/g, unicodeEscape);
}
