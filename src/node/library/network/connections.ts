/** gRPC connections of a data node to masters and other data nodes. They apply no call twice. */
import {
  type ChannelCredentials,
  type ChannelOptions,
  type Client,
  type MethodDefinition,
  status,
} from "@grpc/grpc-js";

import type { Logger } from "../../../common/base/log.js";
import type { ClusterStateEvent__Output } from "../../../common/generated/quidditch/master/ClusterStateEvent.js";
import type { MasterServiceClient } from "../../../common/generated/quidditch/master/MasterService.js";
import type { WatchClusterStateRequest } from "../../../common/generated/quidditch/master/WatchClusterStateRequest.js";
import {
  freshAddressOptions,
  FreshConnection,
  probeMaster,
  unaryCall,
} from "../../../common/net/protocol/grpc-client.js";
import { wire } from "../../../common/net/protocol/load.js";
import { credentialsOf, type OutgoingSecurity } from "../../../common/net/protocol/security.js";
import { nodeClock } from "../async.js";
import { statusOf, textOf } from "../call-error.js";
import {
  heartbeatDeadlineMs,
  reconnectBackoffMaxMs,
  reconnectBackoffMinMs,
  requestBytesMax,
} from "../limits.js";
import type { NodeOptions } from "../node-options.js";
import type { CallLimits, MasterCalls, MasterLink, MasterReads } from "./calls.js";
import {
  ConnectionError,
  ConnectionProblems,
  explainFailure,
  type Target,
} from "./connection-problems.js";
import { Masters } from "./masters.js";
import type { NodeSecurity } from "./node-tls.js";
import { createPeerClient, type PeerClient } from "./peer-client.js";

async function withProblemTracking<T>(
  target: Target,
  problems: ConnectionProblems,
  call: () => Promise<T>,
): Promise<T> {
  try {
    const response = await call();
    problems.resolve(target.address);
    return response;
  } catch (thrown) {
    throw recordFailure(thrown, target, problems);
  }
}

function recordFailure(thrown: unknown, target: Target, problems: ConnectionProblems): unknown {
  const explained = explainFailure(thrown, target);
  const code = statusOf(thrown);
  if (explained instanceof ConnectionError) problems.add(target, explained.explanation);
  else if (code === status.PERMISSION_DENIED || code === status.UNAUTHENTICATED) {
    const reason = `${target.address} denies the calls of ${target.callerId}: ${textOf(thrown)}`;
    problems.add(target, {
      reason,
      remedy: "correct its certificate or security.plain_text_roles",
    });
  } else if (code !== status.CANCELLED) problems.resolve(target.address);
  return explained;
}

type AllCalls = MasterCalls & MasterReads;

export class GrpcMasterLink implements MasterLink {
  readonly #target: Target;
  readonly #problems: ConnectionProblems;
  readonly #connection: FreshConnection<MasterServiceClient>;

  constructor(
    target: Pick<Target, "address" | "callerId">,
    security: OutgoingSecurity | undefined,
    problems: ConnectionProblems,
  ) {
    const { address } = target;
    this.#target = { ...target, role: "master", isSecured: security !== undefined };
    this.#problems = problems;
    this.#connection = new FreshConnection(
      address,
      () => new wire.MasterService(address, credentialsOf(security), clientOptions),
    );
  }

  get address(): string {
    return this.#target.address;
  }

  call<M extends keyof AllCalls>(
    method: M,
    request: AllCalls[M]["request"],
    limits: CallLimits,
  ): Promise<AllCalls[M]["response"]> {
    const definition = wire.MasterService.service[method] as unknown as MethodDefinition<
      AllCalls[M]["request"],
      AllCalls[M]["response"]
    >;
    const { deadlineMs, signal } = limits;
    const send = (client: MasterServiceClient): Promise<AllCalls[M]["response"]> =>
      unaryCall(client, definition, { request, deadline: Date.now() + deadlineMs, signal });
    return withProblemTracking(this.#target, this.#problems, () =>
      this.#connection.call(deadlineMs, send),
    );
  }

  probe({ deadlineMs, signal }: CallLimits): Promise<void> {
    return this.#connection.call(deadlineMs, (client) =>
      probeMaster(client, { deadline: Date.now() + deadlineMs, signal }),
    );
  }

  /**
   * Ends with an error when the signal is aborted, or soon after other calls have replaced a silent
   * connection.
   */
  async *watch(
    request: WatchClusterStateRequest,
    signal: AbortSignal,
  ): AsyncIterable<ClusterStateEvent__Output> {
    const client = await this.#connection.ready(heartbeatDeadlineMs);
    signal.throwIfAborted();
    const stream = client.WatchClusterState(request);
    // Cancelling emits an error, even if the stream is no longer read.
    stream.on("error", () => undefined);
    const cancel = (): void => {
      stream.cancel();
    };
    const timer = setInterval(() => {
      if (!this.#connection.isCurrent(client)) cancel();
    }, reconnectBackoffMinMs).unref();
    signal.addEventListener("abort", cancel);
    try {
      yield* stream as AsyncIterable<ClusterStateEvent__Output>;
    } finally {
      clearInterval(timer);
      signal.removeEventListener("abort", cancel);
      cancel();
    }
  }

  async reachable(deadlineMs: number, signal: AbortSignal): Promise<boolean> {
    const client = await this.#connection.ready(deadlineMs);
    return new Promise((resolve) => {
      const giveUp = (): void => {
        resolve(false);
      };
      signal.addEventListener("abort", giveUp, { once: true });
      client.waitForReady(Date.now() + deadlineMs, (error) => {
        signal.removeEventListener("abort", giveUp);
        resolve(error === undefined);
      });
    });
  }

  close(): void {
    this.#connection.close();
  }
}

type ClientClass<Peer> = new (
  address: string,
  credentials: ChannelCredentials,
  options: ChannelOptions,
) => Peer;

/** Connections to one service of other data nodes. */
export abstract class PeerConnections<Peer extends Client> {
  readonly #callerId: string;
  readonly #security: OutgoingSecurity | undefined;
  readonly #problems: ConnectionProblems;
  readonly #connections = new Map<string, FreshConnection<Peer>>();
  readonly #clients = new Map<string, PeerClient>();
  protected abstract readonly service: ClientClass<Peer>;

  constructor(
    callerId: string,
    security: OutgoingSecurity | undefined,
    problems: ConnectionProblems,
  ) {
    this.#callerId = callerId;
    this.#security = security;
    this.#problems = problems;
  }

  /** Later calls open new connections. */
  close(): void {
    for (const connection of this.#connections.values()) connection.close();
    this.#connections.clear();
    for (const client of this.#clients.values()) client.close();
    this.#clients.clear();
  }

  protected unary<Req, Res>(
    address: string,
    method: MethodDefinition<Req, Res>,
    request: Req,
    { deadlineMs, signal }: CallLimits,
  ): Promise<Res> {
    const send = (client: Peer): Promise<Res> =>
      unaryCall(client, method, { request, deadline: Date.now() + deadlineMs, signal });
    return withProblemTracking(this.#targetAt(address), this.#problems, () =>
      this.connectionTo(address).call(deadlineMs, send),
    );
  }

  /** Like {@link unary}, but faster. */
  protected async nativeUnary<Req, Res>(
    address: string,
    method: MethodDefinition<Req, Res>,
    request: Req,
    limits: CallLimits,
  ): Promise<Res> {
    // Only grpc-js can fall back to plain text, while a cluster switches to TLS.
    if (this.#security?.allowsPlainText === true)
      return this.unary(address, method, request, limits);
    const client = this.#clients.get(address) ?? createPeerClient(address, this.#security);
    this.#clients.set(address, client);
    const result = await client.call(method, request, limits);
    if (!result.ok) throw this.noteFailure(address, result.failure);
    this.noteSuccess(address);
    return result.value;
  }

  protected noteSuccess(address: string): void {
    this.#problems.resolve(address);
  }

  /** Returns the error with an explanation, if there is one. */
  protected noteFailure(address: string, thrown: unknown): unknown {
    return recordFailure(thrown, this.#targetAt(address), this.#problems);
  }

  protected connectionTo(address: string): FreshConnection<Peer> {
    const known = this.#connections.get(address);
    if (known !== undefined) return known;
    const connection = new FreshConnection(
      address,
      () => new this.service(address, credentialsOf(this.#security), clientOptions),
    );
    this.#connections.set(address, connection);
    return connection;
  }

  #targetAt(address: string): Target {
    const isSecured = this.#security !== undefined;
    return { role: "data node", address, callerId: this.#callerId, isSecured };
  }
}

/**
 * The pauses between connection attempts are short, because a master restarts in about a second.
 */
export const clientOptions: ChannelOptions = {
  ...freshAddressOptions,
  "grpc.initial_reconnect_backoff_ms": reconnectBackoffMinMs,
  "grpc.min_reconnect_backoff_ms": reconnectBackoffMinMs,
  "grpc.max_reconnect_backoff_ms": reconnectBackoffMaxMs,
  "grpc.use_local_subchannel_pool": 1,
  "grpc.max_receive_message_length": requestBytesMax,
  "grpc.enable_retries": 0,
  "grpc.enable_http_proxy": 0,
  "grpc.enable_channelz": 0,
  "grpc.service_config_disable_resolution": 1,
};

export type PeerLinksClass<Peers> = new (
  callerId: string,
  security: OutgoingSecurity | undefined,
  problems: ConnectionProblems,
) => Peers;

export interface NodeLinks<Peers> {
  readonly masters: Masters<GrpcMasterLink>;
  readonly peers: Peers;
  readonly problems: ConnectionProblems;
  /**
   * Receives true if the masters accept plain text, and false if they require TLS. A node with TLS
   * then applies this rule to its own server and its calls to other data nodes.
   */
  readonly onPlainTextRule: (acceptsPlainText: boolean) => void;
}

export function createLinks<Peers extends { close(): void }>(
  { nodeId: callerId, masters }: Pick<NodeOptions, "nodeId" | "masters">,
  security: NodeSecurity | undefined,
  logger: Logger,
  peerLinks: PeerLinksClass<Peers>,
): NodeLinks<Peers> {
  const problems = new ConnectionProblems(nodeClock);
  const links = masters.map(
    (address) => new GrpcMasterLink({ address, callerId }, security?.masters, problems),
  );
  const peers = new peerLinks(callerId, security?.own?.peers, problems);
  return {
    masters: new Masters(links, nodeClock),
    peers,
    problems,
    onPlainTextRule: (isAllowed) => {
      if (security?.own?.plainText.set(isAllowed) !== true) return;
      const text = isAllowed
        ? "The masters accept plain text, so data nodes without TLS can connect to this node"
        : "The masters require TLS, so this node accepts only TLS connections from now on";
      logger.info({ event: "plain-text-rule", isAllowed }, text);
      // Existing plain text connections must end, too.
      if (!isAllowed) peers.close();
    },
  };
}
