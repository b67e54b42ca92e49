/** gRPC connections of a data node to masters and other data nodes. They never repeat a call. */
import { type ChannelOptions, type MethodDefinition, status } from "@grpc/grpc-js";

import type { Logger } from "../../base/log.js";
import type { DocumentServiceClient } from "../../net/protocol/gen/quidditch/devnode/DocumentService.js";
import type { RecoverChunk__Output } from "../../net/protocol/gen/quidditch/devnode/RecoverChunk.js";
import type { RecoverRequest } from "../../net/protocol/gen/quidditch/devnode/RecoverRequest.js";
import type { ReplicateDocumentRequest } from "../../net/protocol/gen/quidditch/devnode/ReplicateDocumentRequest.js";
import type { ReplicateDocumentResponse__Output } from "../../net/protocol/gen/quidditch/devnode/ReplicateDocumentResponse.js";
import type { MasterServiceClient } from "../../net/protocol/gen/quidditch/master/MasterService.js";
import { FreshConnection, unaryCall } from "../../net/protocol/grpc-client.js";
import { wire } from "../../net/protocol/load.js";
import { credentialsOf, type OutgoingSecurity } from "../../net/protocol/security.js";
import { nodeClock } from "../async.js";
import { CallError, statusOf, textOf } from "../call-error.js";
import type { CallLimits, MasterCalls, MasterLink, PeerLinks } from "./calls.js";
import {
  ConnectionError,
  ConnectionProblems,
  explainFailure,
  type Target,
} from "./connection-problems.js";
import { reconnectBackoffMaxMs, reconnectBackoffMinMs } from "../../devnode/limits.js";
import { Masters } from "./masters.js";
import type { NodeSecurity } from "./node-tls.js";
import type { DevNodeOptions } from "../../devnode/options.js";

async function withProblemTracking<T>(
  target: Target,
  problems: ConnectionProblems,
  call: () => Promise<T>,
): Promise<T> {
  try {
    const answer = await call();
    problems.resolve(target.address);
    return answer;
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

  call<M extends keyof MasterCalls>(
    method: M,
    request: MasterCalls[M]["request"],
    limits: CallLimits,
  ): Promise<MasterCalls[M]["response"]> {
    const definition = wire.MasterService.service[method] as unknown as MethodDefinition<
      MasterCalls[M]["request"],
      MasterCalls[M]["response"]
    >;
    const { deadlineMs, signal } = limits;
    const send = (client: MasterServiceClient): Promise<MasterCalls[M]["response"]> =>
      unaryCall(client, definition, { request, deadline: Date.now() + deadlineMs, signal });
    return withProblemTracking(this.#target, this.#problems, () =>
      this.#connection.call(deadlineMs, send),
    );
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

export class GrpcPeerLinks implements PeerLinks {
  readonly #callerId: string;
  readonly #security: OutgoingSecurity | undefined;
  readonly #problems: ConnectionProblems;
  readonly #connections = new Map<string, FreshConnection<DocumentServiceClient>>();

  constructor(
    callerId: string,
    security: OutgoingSecurity | undefined,
    problems: ConnectionProblems,
  ) {
    this.#callerId = callerId;
    this.#security = security;
    this.#problems = problems;
  }

  replicate(
    address: string,
    request: ReplicateDocumentRequest,
    limits: CallLimits,
  ): Promise<ReplicateDocumentResponse__Output> {
    const { deadlineMs, signal } = limits;
    const { ReplicateDocument: method } = wire.DocumentService.service;
    const send = (client: DocumentServiceClient): Promise<ReplicateDocumentResponse__Output> =>
      unaryCall(client, method, { request, deadline: Date.now() + deadlineMs, signal });
    return withProblemTracking(this.#targetAt(address), this.#problems, () =>
      this.#connectionTo(address).call(deadlineMs, send),
    );
  }

  async *recover(
    address: string,
    request: RecoverRequest,
    signal: AbortSignal,
  ): AsyncIterable<RecoverChunk__Output> {
    signal.throwIfAborted();
    const client = await this.#connectionTo(address).ready(Infinity);
    signal.throwIfAborted();
    const stream = client.Recover(request);
    const cancel = (): void => {
      stream.cancel();
    };
    signal.addEventListener("abort", cancel);
    try {
      yield* stream as AsyncIterable<RecoverChunk__Output>;
      this.#problems.resolve(address);
    } catch (thrown) {
      // replica.ts aborts a silent stream with a `CallError`, which describes the real failure.
      const isTimedOut = signal.aborted && signal.reason instanceof CallError;
      const cause: unknown = isTimedOut ? signal.reason : thrown;
      throw recordFailure(cause, this.#targetAt(address), this.#problems);
    } finally {
      signal.removeEventListener("abort", cancel);
    }
  }

  /** Later calls open new connections. */
  close(): void {
    for (const connection of this.#connections.values()) connection.close();
    this.#connections.clear();
  }

  #targetAt(address: string): Target {
    const isSecured = this.#security !== undefined;
    return { role: "data node", address, callerId: this.#callerId, isSecured };
  }

  #connectionTo(address: string): FreshConnection<DocumentServiceClient> {
    const known = this.#connections.get(address);
    if (known !== undefined) return known;
    const connection = new FreshConnection(
      address,
      () => new wire.DocumentService(address, credentialsOf(this.#security), clientOptions),
    );
    this.#connections.set(address, connection);
    return connection;
  }
}

/**
 * The pauses between connection attempts are short, because a master restarts in about a second.
 */
export const clientOptions: ChannelOptions = {
  "grpc.initial_reconnect_backoff_ms": reconnectBackoffMinMs,
  "grpc.min_reconnect_backoff_ms": reconnectBackoffMinMs,
  "grpc.max_reconnect_backoff_ms": reconnectBackoffMaxMs,
  "grpc.use_local_subchannel_pool": 1,
  "grpc.enable_retries": 0,
  "grpc.enable_http_proxy": 0,
  "grpc.enable_channelz": 0,
  "grpc.service_config_disable_resolution": 1,
};

export interface NodeLinks {
  readonly masters: Masters<GrpcMasterLink>;
  readonly peers: GrpcPeerLinks;
  readonly problems: ConnectionProblems;
  /**
   * Receives true if the masters accept plain text, and false if they require TLS. A node with TLS
   * then applies this rule to its own server and its calls to other data nodes.
   */
  readonly onPlainTextRule: (acceptsPlainText: boolean) => void;
}

export function createLinks(
  { nodeId: callerId, masters }: Pick<DevNodeOptions, "nodeId" | "masters">,
  security: NodeSecurity | undefined,
  logger: Logger,
): NodeLinks {
  const problems = new ConnectionProblems(nodeClock);
  const links = masters.map(
    (address) => new GrpcMasterLink({ address, callerId }, security?.masters, problems),
  );
  const peers = new GrpcPeerLinks(callerId, security?.own?.peers, problems);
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
