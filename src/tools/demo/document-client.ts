/** The HTTP client of the demo, which stores and finds some documents on a data node. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type IncomingMessage, request as plainRequest } from "node:http";
import { request as tlsRequest } from "node:https";
import { text } from "node:stream/consumers";

import type { HolderFiles } from "./children.js";
import { demoIndex, httpDeadlineMs } from "./plan.js";

const books = [
  { title: "Treasure Island", author: "Robert Louis Stevenson", year: 1883 },
  { title: "The Mysterious Island", author: "Jules Verne", year: 1875 },
  { title: "Frankenstein", author: "Mary Shelley", year: 1818 },
  { title: "Pride and Prejudice", author: "Jane Austen", year: 1813 },
  { title: "The Time Machine", author: "H. G. Wells", year: 1895 },
];
const word = "island";

export const exampleSearch: object = { query: { match: { title: word } } };

interface Hits {
  readonly hits: { readonly hits: readonly { readonly _source: { readonly title: unknown } }[] };
}

/** Each method throws if its request fails, and can be repeated. */
export class DocumentClient {
  readonly #target: { readonly host: string; readonly port: number };
  readonly #tls: object | undefined;

  /** @param files Undefined for plain text. */
  constructor(host: string, port: number, files: HolderFiles | undefined) {
    this.#target = { host, port };
    this.#tls = files && {
      ca: readFileSync(files.ca),
      cert: readFileSync(files.cert),
      key: readFileSync(files.key),
    };
  }

  /** With the default percentages, a large disk that is 90 % full would get no shard. */
  async lowerWatermarks(): Promise<void> {
    const watermark = { low: "500mb", high: "200mb", flood_stage: "100mb" };
    const persistent = { cluster: { routing: { allocation: { disk: { watermark } } } } };
    await this.#send("PUT", "/_cluster/settings", JSON.stringify({ persistent }));
  }

  /** Returns the lines that describe the result. */
  async storeAndFind(): Promise<readonly string[]> {
    const lines = books.flatMap((book, at) => [{ index: { _id: String(at + 1) } }, book]);
    const body = lines.map((line) => `${JSON.stringify(line)}\n`).join("");
    const stored = await this.#send("POST", `/${demoIndex}/_bulk`, body);
    if ((JSON.parse(stored) as { readonly errors: boolean }).errors) throw new Error(stored);
    const path = `/${demoIndex}/_search?allow_partial_search_results=false`;
    const found = await this.#send("POST", path, JSON.stringify(exampleSearch));
    const titles = (JSON.parse(found) as Hits).hits.hits.map((hit) => String(hit._source.title));
    return [
      `stored ${books.length} books in the index ${demoIndex}`,
      `a search for "${word}" finds: ${titles.sort().join(", ")}`,
    ];
  }

  async #send(method: string, path: string, body: string): Promise<string> {
    const request = (this.#tls === undefined ? plainRequest : tlsRequest)({
      ...this.#target,
      ...this.#tls,
      method,
      path,
      agent: false,
      headers: { "content-type": "application/json" },
      signal: AbortSignal.timeout(httpDeadlineMs),
    });
    // After the response has started, its stream reports the error.
    request.on("error", () => undefined).end(body);
    const [response] = (await once(request, "response")) as [IncomingMessage];
    const result = await text(response);
    if (response.statusCode !== 200) throw new Error(`${method} ${path}: ${result}`);
    return result;
  }
}
