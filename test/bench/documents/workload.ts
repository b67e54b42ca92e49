/** Sends the loads to the index of one system, and verifies each response. */
import { assert } from "../../../src/common/base/assert.js";
import { callHttp } from "../ready/http-calls.js";
import { figuresOf, type RoundFigures } from "../statistics.js";
import { documentText, matchesCount, searchedWord, type WordKind } from "./corpus.js";
import { processorMsOf, type System, untilIdle, urlOf } from "./systems.js";

export const indexName = "documents";
export const bulkDocumentsCount = 1000;
const bulkClientsCount = 2;
const warmUpClientsCount = 4;
/** Both systems report no higher total by default. */
const totalMax = 10_000;

export interface LoadFigures extends RoundFigures {
  /** For one request, in all processes of the system, including the background work after it. */
  readonly processorMs: number;
}

interface BulkResponse {
  readonly errors: boolean;
  readonly items: readonly { readonly index: { readonly _id: string } }[];
}

interface SearchResponse {
  readonly hits: { readonly total: { readonly value: number }; readonly hits: unknown[] };
}

/** The system generates the IDs, which is the fastest way to write to OpenSearch. */
export class Workload {
  readonly system: System;
  /** While true, loads use more clients and do not wait for background work. */
  isWarmingUp = true;
  readonly #ids: string[] = [];
  #requestsCount = 0;
  #refreshedCount = 0;

  constructor(system: System) {
    this.system = system;
  }

  get documentsCount(): number {
    return this.#ids.length;
  }

  async bulk(count: number): Promise<LoadFigures> {
    const bodies = Array.from({ length: count }, (_, at) => {
      const texts = this.#nextTexts(bulkDocumentsCount, at * bulkDocumentsCount);
      return Buffer.from(texts.map((text) => `{"index":{}}\n${text}\n`).join(""));
    });
    const { figures, responses } = await this.#measure(count, bulkClientsCount, (url, at) =>
      callHttp("POST", `${url}/_bulk`, bodies[at]),
    );
    for (const text of responses) {
      const { errors, items } = JSON.parse(text) as BulkResponse;
      assert(!errors && items.length === bulkDocumentsCount, "a bulk request stores all documents");
      this.#ids.push(...items.map(({ index }) => index["_id"]));
    }
    return figures;
  }

  async write(count: number): Promise<LoadFigures> {
    const bodies = this.#nextTexts(count, 0).map((text) => Buffer.from(text));
    const { figures, responses } = await this.#measure(count, 1, (url, at) =>
      callHttp("POST", `${url}/_doc`, bodies[at]),
    );
    for (const text of responses) {
      const written = JSON.parse(text) as { _id: string; _shards: { successful: number } };
      assert(written["_shards"].successful === 2, "a write reaches both copies");
      this.#ids.push(written["_id"]);
    }
    return figures;
  }

  async read(count: number): Promise<LoadFigures> {
    await this.#refresh();
    const first = this.#requestsCount;
    const idOf = (at: number): string => this.#ids[((first + at) * 7919) % this.#ids.length] ?? "";
    // A missing document has status 404, which fails the call.
    const get = (url: string, at: number): Promise<string> =>
      callHttp("GET", `${url}/_doc/${idOf(at)}`);
    return (await this.#measure(count, 1, get)).figures;
  }

  async search(kind: WordKind, count: number): Promise<LoadFigures> {
    await this.#refresh();
    const first = this.#requestsCount;
    const { figures, responses } = await this.#measure(count, 1, (url, at) => {
      const query = { match: { body: searchedWord(kind, first + at) } };
      return callHttp("POST", `${url}/_search`, { query });
    });
    for (const [at, text] of responses.entries()) {
      const { total, hits } = (JSON.parse(text) as SearchResponse).hits;
      const expected = Math.min(matchesCount(kind, first + at, this.#ids.length), totalMax);
      const isComplete = total.value === expected && hits.length === Math.min(expected, 10);
      assert(isComplete, "a search finds all documents with its word");
    }
    return figures;
  }

  async #refresh(): Promise<void> {
    if (this.#refreshedCount === this.#ids.length) return;
    this.#refreshedCount = this.#ids.length;
    await callHttp("POST", `${urlOf(this.system)}/${indexName}/_refresh`);
    await this.#settle();
  }

  async #settle(): Promise<void> {
    if (!this.isWarmingUp) await untilIdle(this.system);
  }

  #nextTexts(length: number, offset: number): string[] {
    return Array.from({ length }, (_, at) => documentText(this.#ids.length + offset + at));
  }

  async #measure(
    count: number,
    clientsCount: number,
    send: (indexUrl: string, at: number) => Promise<string>,
  ): Promise<{ figures: LoadFigures; responses: string[] }> {
    const responses: string[] = [];
    const timesMs: number[] = [];
    let next = 0;
    const client = async (): Promise<void> => {
      for (let at = next++; at < count; at = next++) {
        const sentMs = performance.now();
        responses[at] = await send(`${urlOf(this.system, this.#requestsCount++)}/${indexName}`, at);
        timesMs.push(performance.now() - sentMs);
      }
    };
    const [beforeMs, startMs] = [processorMsOf(this.system), performance.now()];
    const length = this.isWarmingUp ? warmUpClientsCount : clientsCount;
    await Promise.all(Array.from({ length }, client));
    const figures = figuresOf(timesMs, performance.now() - startMs);
    await this.#settle();
    const processorMs = (processorMsOf(this.system) - beforeMs) / count;
    return { figures: { ...figures, processorMs }, responses };
  }
}
