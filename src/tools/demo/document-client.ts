/** The HTTP client of the demo, which stores and finds some documents on a data node. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type IncomingMessage, request as plainRequest } from "node:http";
import { request as tlsRequest } from "node:https";
import { text } from "node:stream/consumers";

import type { HolderFiles } from "./children.js";
import { demoIndex, httpDeadlineMs } from "./plan.js";
import { logIndex, logLines, logLinesCount } from "./log-lines.js";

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
  async storeAndFind(replicasCount: number): Promise<readonly string[]> {
    const settings = JSON.stringify({ settings: { number_of_replicas: replicasCount } });
    await this.#send("PUT", `/${logIndex}?wait_for_active_shards=all`, settings).catch(
      (error: unknown) => {
        if (!String(error).includes("resource_already_exists_exception")) throw error;
      },
    );
    await this.#store(demoIndex, books);
    await this.#store(logIndex, logLines(Date.now()));
    const path = `/${demoIndex}/_search?allow_partial_search_results=false`;
    const found = await this.#send("POST", path, JSON.stringify(exampleSearch));
    const titles = (JSON.parse(found) as Hits).hits.hits.map((hit) => String(hit._source.title));
    return [
      `stored ${books.length} books in the index ${demoIndex}`,
      `a search for "${word}" finds: ${titles.sort().join(", ")}`,
      `stored ${logLinesCount} log lines with an incident in the index ${logIndex}`,
    ];
  }

  /** A later run replaces the documents. */
  async #store(index: string, documents: readonly object[]): Promise<void> {
    const lines = documents.flatMap((one, at) => [{ index: { _id: String(at + 1) } }, one]);
    const body = lines.map((line) => `${JSON.stringify(line)}\n`).join("");
    const stored = await this.#send("POST", `/${index}/_bulk?filter_path=items.*.error`, body);
    if (stored !== "{}") throw new Error(stored.slice(0, 1000));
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
