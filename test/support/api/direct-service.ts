/**
 * Calls the real gRPC handlers of one master as plain functions, in virtual time.
 * Simulated clients and data nodes use it in place of gRPC. Streams (watches) are not supported.
 */
import { Admission } from "../../../src/master/api/admission.js";
import type { CancelSignal } from "../../../src/common/base/cancel-signal.js";
import { EventEmitter } from "node:events";

import { Metadata, status, type ServiceError } from "@grpc/grpc-js";

import { CallError } from "../../../src/node/library/call-error.js";
import type { ServerDeps } from "../../../src/master/api/deps.js";
import { Fragments } from "../../../src/master/api/operations/encoded-records.js";
import { forwardedMarker } from "../../../src/common/rest/request-origin.js";
import { withSharedCalls } from "../../../src/master/api/operations/allocation-deps.js";
import { LateCapabilities } from "../../../src/master/api/operations/node-registration.js";
import type { LeaderLink, ForwardedCall } from "../../../src/master/api/operations/leader-calls.js";
import { StateResponses } from "../../../src/master/api/operations/cluster-state.js";
import { Watches } from "../../../src/master/api/grpc/watch.js";
import { heartbeatForwardMs } from "../../../src/master/api/limits.js";
import { Reader } from "../../../src/master/api/read-policy.js";
import { errorOf } from "../limited-call.js";
import { receivedRequest, receivedResponse } from "../wire-messages.js";
import { inlineWhatIf } from "./inline-what-if.js";
import { fromStatus } from "../../../src/master/api/grpc/call.js";
import { DrainWatches } from "../../../src/master/api/grpc/drain-watches.js";
import { serviceImplementation } from "../../../src/master/api/grpc/services.js";
import { methodDefinitions } from "../../../src/common/net/protocol/methods.js";
import type { NetworkCall } from "../devnode/node-network.js";
import type { Caller } from "../../../src/common/security/access/callers.js";

export interface DirectServiceDeps extends Omit<ServerDeps, "whatIf" | "self"> {
  /** Host name that this master advertises. */
  readonly advertiseHost: string;
  /** Software version that this master reports. */
  readonly release?: string;
  /** Delivers a call to the leader at `address`. The promise may never settle. */
  readonly forwardToLeader: (call: CallToLeader, address: string) => Promise<object>;
}

export type CallToLeader = Omit<NetworkCall, "to">;

export interface DirectCaller {
  /** The caller's `host:port`, as this master sees it. */
  readonly peerAddress: string;
  /** Aborted when the caller disconnects. */
  readonly signal: CancelSignal;
  /** Time until the caller's deadline. Absent or Infinity if it has none. */
  readonly deadlineMs?: number;
  /** True if the caller is a master that forwards the heartbeat of a data node. */
  readonly forwarded?: boolean;
  /** Only the handlers that limit a request by its role read it. */
  readonly identity?: Caller;
}

/** Calls the handler of a gRPC method. @throws CallError with the gRPC status. */
export type DirectCall = (method: string, request: object, caller: DirectCaller) => Promise<object>;

type Handler = (call: object, done: (error: ServiceError | null, value?: object) => void) => void;

/** Creates the handlers of one simulated master. They need no cleanup. */
export function createDirectService(options: DirectServiceDeps): DirectCall {
  const self = { nodeId: "", version: options.release ?? "", grpcAddress: "", httpAddress: "" };
  const deps = { ...options, whatIf: inlineWhatIf, self: { ...self, dataDirectory: undefined } };
  // This server never stops, and sends large responses without delay.
  const serverState = { stopping: false, largeResponses: { waitToSend: () => undefined } };
  const encodedRecords = new Fragments();
  const stateReader = new Reader(deps, () => {
    deps.metrics.staleRead();
  });
  const heartbeatForwarder = {
    forward: (request: object, address: string): void => {
      if (address === "") return; // The leader's address is unknown.
      const { signal } = new AbortController();
      const call = { method: "NodeHeartbeat", request, deadlineMs: heartbeatForwardMs, signal };
      // Errors are ignored, because the node soon sends another heartbeat.
      deps.forwardToLeader(call, address).catch(() => undefined);
    },
  };
  const handlerDeps = {
    ...withSharedCalls({ ...deps, reader: stateReader }, leaderLinkOf(deps)),
    fragments: encodedRecords,
    forwarder: heartbeatForwarder,
    lateCapabilities: new LateCapabilities(),
    watches: new Watches(deps, serverState),
    admission: new Admission({ plainRoles: ["admin"] }), // Roles of callers without TLS.
    responses: new StateResponses({ ...deps, fragments: encodedRecords }),
  };
  const drains = new DrainWatches(handlerDeps, serverState);
  const handlers = serviceImplementation({ ...handlerDeps, drains }, serverState);
  return (method, request, caller) => {
    // Encodes and decodes the request, as gRPC would. The same happens to the response below.
    const received = receivedRequest(methodDefinitions, method, request);
    const handler = handlers[method] as Handler;
    return new Promise((resolve, reject) => {
      const call = fakeServerCall(received, caller, deps);
      handler(call, (error, value) => {
        call.close();
        if (error === null && value !== undefined) {
          resolve(receivedResponse(methodDefinitions, method, value));
        } else {
          const { code = status.UNKNOWN, details = "neither response nor error" } = error ?? {};
          reject(Object.assign(new CallError(code, details), { metadata: error?.metadata }));
        }
      });
    });
  };
}

/** Sends calls to the leader with `forwardToLeader`, and enforces deadlines like a gRPC client. */
function leaderLinkOf(deps: DirectServiceDeps): LeaderLink {
  return {
    ask: <Request, Response>(
      address: string,
      { method, request, context }: ForwardedCall<Request, Response>,
    ) => {
      const remainingMs = Math.max(0, context.deadlineMs - deps.clock.monotonicMs());
      const { signal } = context;
      const call = { method, request: request as object, deadlineMs: remainingMs, signal };
      return new Promise<Response>((resolve, reject) => {
        const fail = (thrown: unknown): void => {
          timer.cancel();
          reject(fromStatus(asServiceError(thrown), address));
        };
        const timer = deps.clock.after(remainingMs, () => {
          fail(new CallError(status.DEADLINE_EXCEEDED, "no answer in time"));
        });
        deps.forwardToLeader(call, address).then((response) => {
          timer.cancel();
          resolve(response as Response);
        }, fail);
      });
    },
    close: () => undefined,
  };
}

function asServiceError(thrown: unknown): Error {
  const error = errorOf(thrown);
  const metadata =
    "metadata" in error && error.metadata instanceof Metadata ? error.metadata : new Metadata();
  return Object.assign(error, { details: error.message, metadata });
}

/** Fakes the parts of a gRPC call that handlers use. `close` detaches the caller's signal. */
function fakeServerCall(
  request: object,
  caller: DirectCaller,
  deps: DirectServiceDeps,
): { close(): void } {
  const events = new EventEmitter();
  const metadata = new Metadata();
  if (caller.forwarded === true) metadata.set(forwardedMarker, "1");
  const deadline = deps.clock.wallMs() + (caller.deadlineMs ?? Infinity);
  const cancel = (): void => {
    events.emit("cancelled");
  };
  caller.signal.addEventListener("abort", cancel, { once: true });
  return Object.assign(events, {
    request,
    metadata,
    caller: caller.identity,
    getPeer: () => caller.peerAddress,
    getDeadline: () => deadline,
    close: () => {
      caller.signal.removeEventListener("abort", cancel);
    },
  });
}
