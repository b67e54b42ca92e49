/**
 * Sends the request of a client to the HTTP port of a master. The master identifies the client
 * itself, so the request gains no permission of this node.
 */
import { once } from "node:events";
import { Agent, type IncomingMessage, type OutgoingHttpHeaders, request as send } from "node:http";
import { TLSSocket } from "node:tls";

import { isFromThisHost } from "../../api/http/access.js";
import { clientAddressField, clientChainField } from "../../api/request-origin.js";
import { MasterError } from "../../base/errors.js";
import { hostPortText, peerNameOf, splitAddress } from "../../base/host-port.js";
import type { AssembledNode } from "../../node-library/assembly.js";
import { textOf } from "../../node-library/call-error.js";
import { chainOfPeer } from "../../security/tls/client-chain.js";
import { forwardIdleMs, masterCallMs } from "../limits.js";

export interface Forwarded {
  /** The request from which the identity of the client is taken. */
  readonly client: IncomingMessage;
  readonly method: string;
  readonly path: string;
  /** Only those that describe the body and the format of the response. */
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: Uint8Array;
  readonly signal?: AbortSignal;
}

interface HttpPort {
  readonly host: string;
  readonly port: number;
  readonly hasTls: boolean;
}

/** Idle connections end long before a master would close them, so no request meets that moment. */
const agentOptions = { keepAlive: true, timeout: 5000, maxFreeSockets: 8 };

export class Forwarder {
  readonly #node: Pick<AssembledNode, "masters" | "security" | "stopping">;
  readonly #plainAgent = new Agent(agentOptions);
  readonly #tlsAgent: Agent | undefined;

  constructor(node: Pick<AssembledNode, "masters" | "security" | "stopping">) {
    this.#node = node;
    const dialer = node.security?.masters;
    if (dialer === undefined) return;
    this.#tlsAgent = new Agent(agentOptions);
    this.#tlsAgent.createConnection = ({ host, port }) =>
      dialer.connect({ host: String(host), port: Number(port), ALPNProtocols: ["http/1.1"] });
  }

  /**
   * A request is sent only once, because it can be a change.
   *
   * @throws MasterError if there is no response.
   */
  async send(forwarded: Forwarded): Promise<IncomingMessage> {
    const { client, method, path, body, signal } = forwarded;
    const master = await this.#findMaster();
    const address = hostPortText(master);
    const headers = { ...forwarded.headers, ...identityOf(client), host: address };
    const { host, port, hasTls } = master;
    const agent = (hasTls ? this.#tlsAgent : undefined) ?? this.#plainAgent;
    const request = send({ host, port, agent, method, path, headers, signal });
    request.setTimeout(forwardIdleMs, () => request.destroy(new Error("it is silent")));
    request.on("error", () => undefined);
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

  /** The call also shows that the master runs. */
  async #findMaster(): Promise<HttpPort> {
    const { masters, stopping } = this.#node;
    const limits = { deadlineMs: masterCallMs, signal: stopping };
    try {
      return await masters.tryEach(async (link) => {
        const { http_port: port, http_has_tls: hasTls } = await link.call("GetAccess", {}, limits);
        return { host: splitAddress(link.address).host, port, hasTls };
      });
    } catch (error) {
      throw new MasterError("no_leader", `no master responds to this data node: ${textOf(error)}`);
    }
  }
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
