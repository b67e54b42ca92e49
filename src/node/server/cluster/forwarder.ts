/**
 * Sends the request of a client to the HTTP port of a master. The master identifies the client
 * itself, so the request gains no permission of this node.
 */
import { once } from "node:events";
import {
  Agent,
  type ClientRequest,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  request as send,
} from "node:http";
import { TLSSocket } from "node:tls";

import { isFromThisHost } from "../../../common/rest/origins.js";
import {
  clientAddressField,
  clientChainField,
  nodeClusterField,
  nodeVersionField,
} from "../../../common/rest/request-origin.js";
import { RestError } from "../../../common/rest/errors.js";
import { MasterError } from "../../../common/base/errors.js";
import { hostPortText, peerNameOf, splitAddress } from "../../../common/base/host-port.js";
import { pause } from "../../../common/host/pause.js";
import type { AssembledNode } from "../../library/assembly.js";
import { nodeClock } from "../../library/async.js";
import { textOf } from "../../library/call-error.js";
import { ConnectionError } from "../../library/network/connection-problems.js";
import type { GrpcMasterLink } from "../../library/network/connections.js";
import { openFilesMax } from "../../library/open-files.js";
import { chainOfPeer } from "../../../common/security/tls/client-chain.js";
import {
  forwardedCountMax,
  forwardIdleMs,
  masterCallMs,
  masterChecksCountMax,
  replacementCheckMs,
  replacedMasterCallMs,
  forwardPatienceMs,
} from "../limits.js";

export interface Forwarded {
  /** The request from which the identity of the client is taken. */
  readonly client: IncomingMessage;
  readonly method: string;
  readonly path: string;
  /** None that identifies the client. */
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: Uint8Array;
  readonly signal?: AbortSignal;
}

interface HttpPort {
  readonly host: string;
  readonly port: number;
  readonly hasTls: boolean;
  readonly link: GrpcMasterLink;
  /** Duration of the call that has returned the port. */
  readonly roundTripMs: number;
}

/** Idle connections end long before a master would close them, so no request meets that moment. */
const agentOptions = { keepAlive: true, timeout: 5000, maxFreeSockets: 8 };

export class Forwarder {
  readonly #node: Pick<AssembledNode, "masters" | "security" | "stopping" | "fence" | "barrier">;
  readonly #plainAgent = new Agent(agentOptions);
  readonly #tlsAgent: Agent | undefined;
  #runningCount = 0;

  constructor(
    node: Pick<AssembledNode, "masters" | "security" | "stopping" | "fence" | "barrier">,
  ) {
    this.#node = node;
    const dialer = node.security?.masters;
    if (dialer === undefined) return;
    this.#tlsAgent = new Agent(agentOptions);
    this.#tlsAgent.createConnection = ({ host, port }) =>
      dialer.connect({ host: String(host), port: Number(port), ALPNProtocols: ["http/1.1"] });
  }

  /**
   * A read is repeated if its master turns silent. A change is sent only once, even an idempotent
   * one: the silent master could apply it later, and so revert the client's next change.
   *
   * @throws MasterError if there is no response, or RestError if too many requests are running.
   */
  async send(forwarded: Forwarded): Promise<IncomingMessage> {
    const { method, signal } = forwarded;
    const { masters } = this.#node;
    const first = await masters.tryEach((link) => this.#portOf(link)).catch(throwNoMaster);
    if (method !== "GET" && method !== "HEAD") return this.#sendTo(first, forwarded);
    return masters.repeatIfSilent(first.link, async (link, superseded) => {
      const master = link === first.link ? first : await this.#portOf(link).catch(throwNoMaster);
      const ended = signal === undefined ? superseded : AbortSignal.any([signal, superseded]);
      return this.#sendTo(master, { ...forwarded, signal: ended });
    });
  }

  async #sendTo(master: HttpPort, forwarded: Forwarded): Promise<IncomingMessage> {
    const { client, method, path, body, signal } = forwarded;
    if (this.#runningCount >= Math.min(forwardedCountMax, openFilesMax("forwarding"))) {
      const text = `this node is forwarding ${this.#runningCount} requests to the masters; wait, and repeat this one`;
      throw new RestError(429, "rejected_execution_exception", text);
    }
    const address = hostPortText(master);
    const { clusterUuid } = this.#node.fence.record;
    const cluster = {
      [nodeVersionField]: String(this.#node.barrier.version),
      ...(clusterUuid !== "" && { [nodeClusterField]: clusterUuid }),
    };
    const headers = { ...forwarded.headers, ...identityOf(client), ...cluster, host: address };
    const { host, port, hasTls } = master;
    const agent = (hasTls ? this.#tlsAgent : undefined) ?? this.#plainAgent;
    const request = send({ host, port, agent, method, path, headers, signal });
    request.setTimeout(idleMsOf(path), () => request.destroy(new Error("it is silent")));
    request.on("error", () => undefined);
    this.#watch(request, master).catch(() => undefined);
    if (body !== undefined && body.length > 0) request.setHeader("content-length", body.length);
    request.end(body);
    try {
      const [response] = (await once(request, "response")) as [IncomingMessage];
      return response;
    } catch (error) {
      const needsTls = hasTls && this.#node.security === undefined;
      const advice = needsTls
        ? "if it requires TLS, give this node a certificate"
        : "a change may or may not have been applied";
      const text = `no response from the master at ${address}: ${textOf(error)}; ${advice}`;
      throw new MasterError("leader_lost", text);
    }
  }

  /**
   * A request can wait for hours, but only for a master that responds to other calls. One check is
   * enough after an election, or after this node has turned to another master.
   */
  async #watch(request: ClientRequest, master: HttpPort): Promise<void> {
    const { link } = master;
    const ended = new AbortController();
    const { signal } = ended;
    this.#runningCount += 1;
    request.once("close", () => {
      this.#runningCount -= 1;
      ended.abort();
    });
    const isSilent = (deadlineMs: number): Promise<boolean> =>
      link.call("GetAccess", {}, { deadlineMs, signal }).then(
        () => false,
        (error: unknown) => error instanceof ConnectionError,
      );
    const untilSilent = async (): Promise<void> => {
      for (let failedCount = 0; failedCount < masterChecksCountMax;) {
        await pause(nodeClock, masterCallMs, signal);
        if (signal.aborted) return;
        failedCount = (await isSilent(masterCallMs)) ? failedCount + 1 : 0;
      }
    };
    await Promise.race([untilSilent(), this.#untilReplaced(master, isSilent, signal)]);
    if (!signal.aborted) request.destroy(new Error("it has stopped responding"));
  }

  async #untilReplaced(
    { link, roundTripMs }: HttpPort,
    isSilent: (deadlineMs: number) => Promise<boolean>,
    signal: AbortSignal,
  ): Promise<void> {
    const { fence, masters } = this.#node;
    let known = { epoch: fence.record.epoch, link };
    await pause(nodeClock, forwardPatienceMs, signal);
    while (!signal.aborted) {
      await pause(nodeClock, replacementCheckMs, signal);
      if (fence.record.epoch === known.epoch && masters.current === known.link) continue;
      known = { epoch: fence.record.epoch, link: masters.current };
      if (await isSilent(replacedMasterCallMs + 3 * roundTripMs)) return;
    }
  }

  /** The call also shows that the master runs. */
  async #portOf(link: GrpcMasterLink): Promise<HttpPort> {
    const limits = { deadlineMs: masterCallMs, signal: this.#node.stopping };
    const startMs = nodeClock.monotonicMs();
    const { http_port: port, http_has_tls: hasTls } = await link.call("GetAccess", {}, limits);
    const roundTripMs = nodeClock.monotonicMs() - startMs;
    return { host: splitAddress(link.address).host, port, hasTls, link, roundTripMs };
  }
}

function throwNoMaster(error: unknown): never {
  throw new MasterError("no_leader", `no master responds to this data node: ${textOf(error)}`);
}

/** Returns 0 (no limit) for a request that waits for the end of a snapshot or a restore. */
function idleMsOf(path: string): number {
  return /^\/_snapshot\/.*[?&]wait_for_completion(=true|=)?(&|$)/.test(path) ? 0 : forwardIdleMs;
}

function identityOf({ socket, headers }: IncomingMessage): OutgoingHttpHeaders {
  const peer = socket.remoteAddress ?? "";
  const { authorization } = headers;
  return {
    [clientAddressField]: peerNameOf(socket),
    ...(authorization !== undefined && { authorization }),
    ...(socket instanceof TLSSocket && { [clientChainField]: chainOfPeer(socket) }),
    // A master accepts changes from its own host only without this header.
    ...(!isFromThisHost({ peer, headers }) && { "x-forwarded-for": peer }),
  };
}
