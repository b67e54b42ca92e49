/** A proxy for a real Kubernetes API server. It records all requests and can reject some. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { Agent, request as sendRequest } from "node:https";
import type { AddressInfo } from "node:net";
import type { Clock } from "../../../src/common/base/clock.js";
import { KubeClient } from "../../../src/master/kubernetes/client/client.js";
import type { KubeAccess } from "../../../src/master/kubernetes/client/credentials.js";

export interface RecordedRequest {
  /** Method and resource, such as `PUT leases`. A watch has `WATCH` instead of `GET`. */
  readonly kind: string;
  readonly path: string;
  /** Arrival time, from `performance.now()`. */
  readonly atMs: number;
}

export class RejectingProxy {
  readonly requests: RecordedRequest[] = [];
  /** Requests for which this returns true get status 429 with `Retry-After: 5`. */
  shouldReject: (request: RecordedRequest) => boolean = () => false;
  readonly #access: KubeAccess;
  readonly #agent: Agent;
  readonly #server: Server;

  private constructor(access: KubeAccess) {
    this.#access = access;
    this.#agent = new Agent({ keepAlive: true, ca: readFileSync(access.caFile) });
    this.#server = createServer((request, response) => {
      this.#onRequest(request, response);
    });
  }

  static async open(access: KubeAccess): Promise<RejectingProxy> {
    const proxy = new RejectingProxy(access);
    await once(proxy.#server.listen(0, "127.0.0.1"), "listening");
    return proxy;
  }

  get url(): string {
    const { port } = this.#server.address() as AddressInfo;
    return `http://127.0.0.1:${String(port)}`;
  }

  /** Returns a client without credentials, because the proxy adds them. */
  connect(clock: Clock): KubeClient {
    return new KubeClient({ server: this.url, caFile: "", tokenFile: "" }, clock);
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
    this.#agent.destroy();
  }

  #onRequest(request: IncomingMessage, response: ServerResponse): void {
    const { method = "", url = "" } = request;
    const recorded = toRecordedRequest(method, url);
    this.requests.push(recorded);
    if (!this.shouldReject(recorded)) {
      this.#forward(request, response);
      return;
    }
    const errorBody = { kind: "Status", code: 429, message: "the API server is shutting down" };
    request.resume(); // Discards the request body.
    response.writeHead(429, { "retry-after": "5", connection: "close" });
    response.end(JSON.stringify(errorBody));
  }

  #forward(request: IncomingMessage, response: ServerResponse): void {
    const { server, tokenFile } = this.#access;
    const authorization = `Bearer ${readFileSync(tokenFile, "utf8").trim()}`;
    const { method, url = "", headers } = request;
    const upstreamHeaders = { ...headers, host: new URL(server).host, authorization };
    const options = { method, agent: this.#agent, headers: upstreamHeaders };
    const upstreamRequest = sendRequest(server + url, options, (upstreamResponse) => {
      response.writeHead(upstreamResponse.statusCode ?? 502, upstreamResponse.headers);
      // A watch needs its headers before the first event.
      response.flushHeaders();
      upstreamResponse.on("error", () => response.destroy());
      upstreamResponse.pipe(response);
    });
    upstreamRequest.on("error", () => response.destroy());
    response.on("close", () => upstreamRequest.destroy());
    request.pipe(upstreamRequest);
  }
}

function toRecordedRequest(method: string, url: string): RecordedRequest {
  const [path = "", query = ""] = url.split("?", 2);
  // The resource follows the namespace, as in `/namespaces/default/leases/NAME`.
  const resource = /\/namespaces\/[^/]+\/(\w+)/.exec(path)?.[1] ?? "";
  const isWatch = query.includes("watch=1");
  return { kind: `${isWatch ? "WATCH" : method} ${resource}`, path, atMs: performance.now() };
}
