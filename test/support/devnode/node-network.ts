/**
 * The interface of the network between simulated data nodes and masters. A test or a simulator
 * implements it, and can lose, delay or reject calls. Requests and responses are plain objects, as
 * in grpc-js. A failure is an error with a gRPC status in `code`.
 */
import type { CancelSignal } from "../../../src/common/base/cancel-signal.js";
import type { Clock } from "../../../src/common/base/clock.js";
import type { PeerLinks } from "../../../src/node/devnode/document-calls.js";
import type { DialedLink } from "../../../src/node/devnode/go-registration.js";
import type { RecoverChunk__Output } from "../../../src/common/generated/quidditch/devnode/RecoverChunk.js";
import { limitedCall, type DeadlineAndSignal } from "../limited-call.js";

export interface NetworkCall {
  /** `host:port` of the receiver. */
  readonly to: string;
  readonly method: string;
  readonly request: object;
  /** Timeout of the call as a duration, or Infinity. */
  readonly deadlineMs: number;
  /** Aborted when the caller stops waiting for the response. */
  readonly signal: CancelSignal;
}

export interface NodeNetwork {
  /** Calls a method of MasterService. */
  callMaster(call: NetworkCall): Promise<object>;
  /** Calls a gRPC method of a data node, or {@link nextPartMethod}. */
  callNode(call: NetworkCall): Promise<object>;
}

/** Part of the documents that a primary streams to a recovering copy. Each part is one call. */
export interface StreamPart {
  /** ID of the stream at its sender. */
  readonly stream: number;
  /** Number of the part, from 0. Lets the sender detect a repeated request. */
  readonly part: number;
  /** The documents. Undefined marks the end of the stream. */
  readonly chunk: RecoverChunk__Output | undefined;
}

/** The network has no streams, so `Recover` returns the first part, and this method the others. */
export const nextPartMethod = "RecoverNext";

/** Calls a method of the data node at `to`, with a deadline and cancellation. */
export type NodeCaller = (
  to: string,
  method: string,
  request: object,
  limits: DeadlineAndSignal,
) => Promise<object>;

export function nodeCallerOver(network: Pick<NodeNetwork, "callNode">, clock: Clock): NodeCaller {
  return (to, method, request, limits) => {
    const { deadlineMs } = limits;
    return limitedCall(clock, limits, (signal) =>
      network.callNode({ to, method, request, deadlineMs, signal }),
    );
  };
}

/** Returns the connection of a simulated data node to one master. */
export function masterLinkOver(network: NodeNetwork, clock: Clock, to: string): DialedLink {
  return {
    call: (method, request, limits) =>
      limitedCall(clock, limits, async (signal) => {
        const call = { to, method, request, deadlineMs: limits.deadlineMs, signal };
        return (await network.callMaster(call)) as never; // Fits any response type.
      }),
    // The simulated masters have no health service. GetAccess needs no leader either.
    probe: (limits) =>
      limitedCall(clock, limits, (signal) =>
        network.callMaster({ to, method: "GetAccess", request: {}, ...limits, signal }),
      ),
    // Always true: a simulated partition loses calls, but never closes the connection.
    reachable: () => Promise.resolve(true),
    close: () => undefined,
  };
}

/** Returns the connections of a simulated data node to other data nodes. */
export function peerLinksOver(network: NodeNetwork, clock: Clock): PeerLinks {
  const call = nodeCallerOver(network, clock);
  return {
    replicate: async (address, request, limits) =>
      (await call(address, "ReplicateDocument", request, limits)) as never, // Fits any type.
    async *recover(address, request, signal) {
      const limits = { deadlineMs: Infinity, signal };
      let reply = (await call(address, "Recover", request, limits)) as StreamPart;
      while (reply.chunk !== undefined) {
        yield reply.chunk;
        const nextRequest = { stream: reply.stream, part: reply.part + 1 };
        reply = (await call(address, nextPartMethod, nextRequest, limits)) as StreamPart;
      }
    },
    close: () => undefined,
  };
}
