/** An index with small writes and searches at a fixed rate, and the times of these requests. */
import { setTimeout as sleep } from "node:timers/promises";

import { assert } from "../../../src/common/base/assert.js";
import {
  documentText,
  mappings,
  matchesCount,
  searchedWord,
  wordCounts,
} from "../documents/corpus.js";
import { callHttp } from "../ready/http-calls.js";
import { listOf } from "../stalls/shapes.js";
import { bulkBodyOf, type LoneNode } from "./lone-node.js";

const index = "quiet";
const loadedCount = 5000;
/** With these two values, the index fills a block about every 8 s, and the node must seal it. */
const intervalMs = 40;
const writtenCount = 20;
const warmUpMs = 2000;
/** A request without a response after this time has failed. */
const responseMsMax = 30_000;

export interface QuietTimes {
  readonly writesMs: readonly number[];
  readonly searchesMs: readonly number[];
  readonly failures: readonly string[];
}

interface SearchResponse {
  readonly timed_out: boolean;
  readonly hits: { readonly total: { readonly value: number } };
}

export class QuietIndex {
  readonly #node: LoneNode;
  #stepsCount = 0;

  constructor(node: LoneNode) {
    this.#node = node;
  }

  async prepare(): Promise<void> {
    await this.#node.create(index, mappings);
    await this.#node.load(index, loadedCount, documentText);
    const { failures } = await this.run(warmUpMs);
    assert(failures.length === 0, `the warm-up has no failures: ${failures[0]}`);
  }

  /**
   * Sends each request when it is due, also while earlier ones have no response, and counts its
   * time from then. So a stall counts for each request that it delays.
   */
  async run(durationMs: number): Promise<QuietTimes> {
    const failures: string[] = [];
    const timeOf = async (request: Promise<void>, dueMs: number): Promise<number> => {
      const late = sleep(responseMsMax, `no response in ${responseMsMax} ms`, { ref: false });
      const failure = await Promise.race([request.catch(String), late]);
      if (failure !== undefined) failures.push(failure);
      return performance.now() - dueMs;
    };
    const startMs = performance.now();
    const atRate = async (
      offsetMs: number,
      send: (step: number) => Promise<void>,
    ): Promise<number[]> => {
      const times: Promise<number>[] = [];
      for (let dueMs = startMs + offsetMs; dueMs < startMs + durationMs; dueMs += intervalMs) {
        await sleep(Math.max(0, dueMs - performance.now()));
        times.push(timeOf(send(this.#stepsCount + times.length), dueMs));
      }
      return Promise.all(times);
    };
    const [writesMs, searchesMs] = await Promise.all([
      atRate(0, (step) => this.#write(step)),
      atRate(intervalMs / 2, (step) => this.#search(step)),
    ]);
    this.#stepsCount += writesMs.length;
    return { writesMs, searchesMs, failures };
  }

  #write(step: number): Promise<void> {
    const first = loadedCount + step * writtenCount;
    const sources = listOf(writtenCount, (at) => documentText(first + at));
    return this.#node.bulk(index, bulkBodyOf(sources));
  }

  /** Each step has another pair of words, so no cache has its result. */
  async #search(step: number): Promise<void> {
    const medium = step + Math.floor(step / wordCounts.rare);
    const body = `${searchedWord("rare", step)} ${searchedWord("medium", medium)}`;
    const url = `${this.#node.url}/${index}/_search`;
    const text = await callHttp("POST", url, { query: { match: { body } } });
    const { timed_out: isPartial, hits } = JSON.parse(text) as SearchResponse;
    const isComplete = hits.total.value >= matchesCount("medium", medium, loadedCount);
    assert(isComplete && !isPartial, `a search finds the loaded documents: ${text.slice(0, 300)}`);
  }
}
