/** The gRPC connections over which a member forwards calls and heartbeats to the leader. */
import { Metadata, type MethodDefinition } from "@grpc/grpc-js";

import type { Clock } from "../../../common/base/clock.js";
import { MasterError } from "../../../common/base/errors.js";
import {
  freshAddressOptions,
  FreshConnection,
  SilentPeerError,
  unaryCall,
} from "../../../common/net/protocol/grpc-client.js";
import { wire } from "../../../common/net/protocol/load.js";
import { type HandlerRequest, methodDefinitions } from "../../../common/net/protocol/methods.js";
import { credentialsOf, type OutgoingSecurity } from "../../../common/net/protocol/security.js";
import { responseBytesMax, heartbeatForwardMs, heartbeatsForwardedMax } from "../limits.js";
import { forwardedMarker, requestIdField } from "../../../common/rest/request-origin.js";
import { fromStatus } from "./call.js";
import { bytesOfLongRequest } from "./bounded-requests.js";
import type { ForwardedCall, HeartbeatForwarder, LeaderLink } from "../operations/leader-calls.js";
import type { ServerDeps } from "../deps.js";
import type { Reader } from "../read-policy.js";
import { type AllocationDeps, withSharedCalls } from "../operations/allocation-deps.js";

/** Like {@link withSharedCalls}. Without `security`, calls to the leader use plain text. */
export function withLeaderLink<Deps extends ServerDeps & { readonly reader: Reader }>(
  deps: Deps,
  security: OutgoingSecurity | undefined,
): AllocationDeps & Deps {
  return withSharedCalls(deps, new GrpcLeaderLink(deps.clock, security));
}

class GrpcLeaderLink implements LeaderLink {
  readonly #clock: Clock;
  readonly #connection: LeaderConnection;

  constructor(clock: Clock, security: OutgoingSecurity | undefined) {
    this.#clock = clock;
    this.#connection = new LeaderConnection(security);
  }

  async ask<Request, Response>(
    address: string,
    { method, request, context, decode }: ForwardedCall<Request, Response>,
  ): Promise<Response> {
    const definition = methodDefinitions[method] as unknown as MethodDefinition<Request, Response>;
    const metadata = new Metadata();
    metadata.set(forwardedMarker, context.origin.replace(/[^ -~]/g, "?"));
    if (context.requestId !== "") metadata.set(requestIdField, context.requestId);
    const leftMs = Math.max(0, context.deadlineMs - this.#clock.monotonicMs());
    const deadline = this.#clock.wallMs() + leftMs;
    const { signal } = context;
    const encoding = {
      ...definition,
      requestSerialize: (one: Request) =>
        bytesOfLongRequest(one) ?? definition.requestSerialize(one),
      responseDeserialize: decode ?? definition.responseDeserialize,
    };
    const send = (client: LeaderClient): Promise<Response> =>
      unaryCall(client, encoding, { request, deadline, signal, metadata });
    try {
      return await this.#connection.to(address).call(leftMs, send);
    } catch (thrown) {
      if (!(thrown instanceof SilentPeerError)) throw fromStatus(thrown, address);
      // Nothing was sent, so the call can be repeated.
      throw new MasterError("no_leader", thrown.message);
    }
  }

  close(): void {
    this.#connection.close();
  }
}

type LeaderClient = InstanceType<typeof wire.MasterService>;

/** Connects lazily, to one master at a time. */
export class LeaderConnection {
  readonly #security: OutgoingSecurity | undefined;
  #connection: FreshConnection<LeaderClient> | undefined;
  #address = "";

  constructor(security: OutgoingSecurity | undefined) {
    this.#security = security;
  }

  to(address: string): FreshConnection<LeaderClient> {
    if (this.#connection !== undefined && this.#address === address) return this.#connection;
    this.close();
    this.#address = address;
    this.#connection = new FreshConnection(address, () => clientOf(address, this.#security));
    return this.#connection;
  }

  close(): void {
    this.#connection?.close();
    this.#connection = undefined;
    this.#address = "";
  }
}

function clientOf(address: string, security: OutgoingSecurity | undefined): LeaderClient {
  return new wire.MasterService(address, credentialsOf(security), {
    ...freshAddressOptions,
    "grpc.use_local_subchannel_pool": 1,
    "grpc.enable_channelz": 0,
    "grpc.enable_retries": 0,
    "grpc.enable_http_proxy": 0,
    "grpc.service_config_disable_resolution": 1,
    "grpc.max_receive_message_length": responseBytesMax,
    "grpc.initial_reconnect_backoff_ms": 100,
    "grpc.max_reconnect_backoff_ms": 2_000,
  });
}

/**
 * Forwards heartbeats to the leader, which monitors the data nodes. Heartbeats that cannot be sent
 * immediately are dropped: the next one follows soon, and the leader also probes the nodes.
 */
export class GrpcHeartbeatForwarder implements HeartbeatForwarder {
  readonly #clock: Clock;
  readonly #connection: LeaderConnection;
  #pendingCount = 0;

  constructor(clock: Clock, security: OutgoingSecurity | undefined) {
    this.#clock = clock;
    this.#connection = new LeaderConnection(security);
  }

  forward(request: HandlerRequest<"NodeHeartbeat">, address: string): void {
    if (address === "" || this.#pendingCount >= heartbeatsForwardedMax) return;
    const metadata = new Metadata();
    // The marker keeps the receiver from forwarding the heartbeat again if it is not the leader.
    metadata.set(forwardedMarker, "1");
    this.#pendingCount += 1;
    const deadline = this.#clock.wallMs() + heartbeatForwardMs;
    const send = (client: LeaderClient): Promise<unknown> =>
      unaryCall(client, methodDefinitions.NodeHeartbeat, { request, deadline, metadata });
    const done = (): void => {
      this.#pendingCount -= 1;
    };
    this.#connection.to(address).call(heartbeatForwardMs, send).then(done, done);
  }

  close(): void {
    this.#connection.close();
  }
}
