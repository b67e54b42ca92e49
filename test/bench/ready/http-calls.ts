/** JSON over HTTP on kept connections, for systems that have the same REST API. */
import { Agent, request } from "node:http";

const agent = new Agent({ keepAlive: true });

/**
 * Sends a request and reads its whole answer. A buffer is sent as it is, and other values as JSON.
 *
 * @throws Error if the status is not 2xx.
 */
export function callHttp(
  method: string,
  url: string,
  body?: unknown,
  further: Readonly<Record<string, string>> = {},
): Promise<string> {
  const text = body === undefined || Buffer.isBuffer(body) ? body : JSON.stringify(body);
  const headers = text === undefined ? further : { ...further, "content-type": "application/json" };
  return new Promise((resolve, reject) => {
    const sent = request(url, { agent, method, headers }, (response) => {
      const pieces: Buffer[] = [];
      response.on("data", (piece: Buffer) => pieces.push(piece));
      response.on("error", reject);
      response.on("end", () => {
        const answer = Buffer.concat(pieces).toString();
        const { statusCode = 0 } = response;
        if (statusCode >= 200 && statusCode < 300) resolve(answer);
        else reject(new Error(`${method} ${url} returned ${String(statusCode)}: ${answer}`));
      });
    });
    sent.on("error", reject);
    sent.end(text);
  });
}
