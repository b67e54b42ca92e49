/** Sends the requests of a sequence to OpenSearch or to our nodes, and keeps the responses. */
import { Agent, request } from "node:http";
import { text } from "node:stream/consumers";

import { assertDefined } from "../../../../src/common/base/assert.js";
import { parseJson } from "../../../../src/common/base/exact-number.js";
import { comparableText } from "./comparable.js";

export interface Exchange {
  readonly request: string;
  /** The status and the comparable part of the body, in one line. */
  readonly response: string;
}

export interface Described {
  readonly _index?: string;
  readonly _id?: string;
  readonly _seq_no?: number;
  readonly _primary_term?: number;
  readonly sort?: readonly unknown[];
}

export interface Body extends Described {
  readonly items?: readonly Readonly<Record<string, Described>>[];
  readonly hits?: { readonly hits?: readonly Described[] };
}

function jsonText(body: unknown): string {
  return body === undefined ? "" : JSON.stringify(body);
}

export class SequenceClient {
  readonly exchanges: Exchange[] = [];
  readonly #urls: readonly string[];
  readonly #comparable: typeof comparableText;
  readonly #agent = new Agent({ keepAlive: true });

  /** The requests go to the addresses in turn. */
  constructor(urls: readonly string[], comparable: typeof comparableText = comparableText) {
    this.#urls = urls;
    this.#comparable = comparable;
  }

  /**
   * @param line Method and path. The path is sent as it is.
   * @param body A string is sent as it is, and other values as JSON.
   */
  async compare(line: string, body?: unknown): Promise<Body> {
    const sent = typeof body === "string" ? body : jsonText(body);
    const { status, received } = await this.#send(line, sent);
    const response = `${status} ${this.#comparable(received)}`.trim();
    this.exchanges.push({ request: `${line} ${sent}`.trim(), response });
    return received === "" ? {} : (parseJson(received) as Body);
  }

  /** Sends a request that must succeed, and whose response is not compared. */
  async prepare(line: string, body?: object): Promise<void> {
    const { status, received } = await this.#send(line, jsonText(body));
    if (status !== 200) throw new Error(`${line}: ${received}`);
  }

  close(): void {
    this.#agent.destroy();
  }

  #send(line: string, body: string): Promise<{ status: number; received: string }> {
    const [method, path] = line.split(" ");
    const url = assertDefined(this.#urls[this.exchanges.length % this.#urls.length], "an address");
    const headers = {
      "content-type": "application/json",
      "content-length": Buffer.byteLength(body),
    };
    return new Promise((resolve, reject) => {
      const call = request(url, { method, path, headers, agent: this.#agent }, (response) => {
        resolve(
          text(response).then((received) => ({ status: response.statusCode ?? 0, received })),
        );
      });
      call.on("error", reject).end(body);
    });
  }
}
