/** An HTTP client for JSON APIs. It keeps connections alive, and never retries a request. */
import { Agent, request } from "node:http";
import { text } from "node:stream/consumers";

import type { JsonResponse } from "./http-requests.js";

export class JsonClient {
  readonly #agent = new Agent({ keepAlive: true });
  readonly #timeoutMs: number;
  /** Sent with each request. */
  headers: Readonly<Record<string, string>> = {};

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Sends a request. Returns undefined if the connection was refused, and thus nothing was sent.
   * @param route Method and path, such as `GET /books/_count`.
   */
  send<Body>(url: string, route: string, body?: object): Promise<JsonResponse<Body> | undefined> {
    const [method, path = ""] = route.split(" ");
    const headers = { ...this.headers, ...(body && { "content-type": "application/json" }) };
    const signal = AbortSignal.timeout(this.#timeoutMs);
    return new Promise((resolve, reject) => {
      const options = { method, headers, signal, agent: this.#agent };
      request(`${url}${path}`, options, (response) => {
        text(response)
          .then((json) => ({ status: response.statusCode ?? 0, body: JSON.parse(json) as Body }))
          .then(resolve, reject);
      })
        .on("error", (error: NodeJS.ErrnoException) => {
          if (error.code === "ECONNREFUSED") resolve(undefined);
          else reject(error);
        })
        .end(body === undefined ? undefined : JSON.stringify(body));
    });
  }

  close(): void {
    this.#agent.destroy();
  }
}
