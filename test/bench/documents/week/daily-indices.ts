/** Loads the same daily indices into each system, and sends them the same searches in turns. */
import { setTimeout as sleep } from "node:timers/promises";
import { assert } from "../../../../src/common/base/assert.js";
import { forEachLimited } from "../../../../src/common/host/for-each-limited.js";
import { callHttp } from "../../ready/http-calls.js";
import type { Values } from "../large-index.js";
import { endOfWorkMs, type System, untilGreen, untilIdle, urlOf } from "../systems.js";
import { disagreementsOf, type SearchResponse } from "./agreement.js";
import { daysCount, type Week, weekMappings } from "./lines.js";

const loadingClientsCount = 4;
const bulkCount = 1000;
/** This gives 2000 lines per second. */
const arrivals = { count: 200, intervalMs: 100 };

export class DailyIndices {
  readonly #systems: readonly System[];
  readonly #week: Week;
  readonly #replicasCount: number;
  readonly #arrivedCounts = new Map<System, number>();
  #turnsCount = 0;

  constructor(systems: readonly System[], week: Week, replicasCount = 0) {
    this.#replicasCount = replicasCount;
    this.#systems = systems;
    this.#week = week;
  }

  /** Returns the seconds until the first lines of a day are stored, with all later work. */
  async load(day: number, countMax: number = Infinity): Promise<Values> {
    const startOf = (at: number): number => Math.ceil((at * this.#week.linesCount) / daysCount);
    const end = Math.min(startOf(day + 1), startOf(day) + countMax);
    const bodies = this.#week.bodiesOf(startOf(day), end, bulkCount);
    // Creating the bodies takes seconds, in which a server can have closed a connection.
    await sleep(100);
    return this.inTurns(async (system) => {
      const [url, startMs] = [dayUrlOf(system, day), performance.now()];
      const settings = { number_of_shards: 1, number_of_replicas: this.#replicasCount };
      await callHttp("PUT", url, { settings, mappings: weekMappings });
      if (this.#replicasCount > 0) await untilGreen(system);
      await forEachLimited(bodies, loadingClientsCount, (body) => store(url, body));
      for (const step of ["_refresh", "_flush"]) await callHttp("POST", `${url}/${step}`);
      return ((countMax < Infinity ? startMs : await endOfWorkMs(system)) - startMs) / 1000;
    });
  }

  /** Returns the ms of each search, for each system. @throws Error if the results differ */
  async search(bodies: readonly object[], clientsCount: number): Promise<number[][]> {
    const all = await this.inTurns((system) => timeSearches(system, bodies, clientsCount));
    for (const [at, body] of bodies.entries()) {
      const [own, peer] = all.map((one) => JSON.parse(one[at]?.text ?? "") as SearchResponse);
      const found = own === undefined || peer === undefined ? [] : disagreementsOf(own, peer);
      if (found.length === 0) continue;
      const texts = [body, own?.aggregations, peer?.aggregations].map((one) =>
        JSON.stringify(one ?? {}).slice(0, 3000),
      );
      throw new Error(`the responses differ in ${found.join(", ")}:\n${texts.join("\n")}`);
    }
    return all.map((one) => one.map(({ ms }) => ms));
  }

  /** The newest index gets further lines meanwhile, so the results cannot be compared. */
  searchDuringWrites(bodies: readonly object[]): Promise<number[][]> {
    return this.inTurns(async (system) => {
      const ending = new AbortController();
      const [responses] = await Promise.all([
        // OpenSearch shows new lines only after a second.
        sleep(1000)
          .then(() => timeSearches(system, bodies, 1))
          .finally(() => {
            ending.abort();
          }),
        this.#writeUntil(system, ending.signal),
      ]);
      return responses.map(({ ms }) => ms);
    });
  }

  /** Measures one system after the other. The order changes with each call. */
  async inTurns<Result>(measure: (system: System) => Promise<Result>): Promise<Result[]> {
    const sides = [...this.#systems.entries()];
    const results: Result[] = [];
    for (const [at, system] of this.#turnsCount++ % 2 === 0 ? sides : sides.toReversed()) {
      results[at] = await measure(system);
      await untilIdle(system);
    }
    return results;
  }

  /** A slow response does not lower the rate, because the next request then follows at once. */
  async #writeUntil(system: System, signal: AbortSignal): Promise<void> {
    for (let dueMs = performance.now(); !signal.aborted; dueMs += arrivals.intervalMs) {
      const start = this.#arrivedCounts.get(system) ?? this.#week.linesCount;
      this.#arrivedCounts.set(system, start + arrivals.count);
      const [body] = this.#week.bodiesOf(start, start + arrivals.count, arrivals.count);
      await sleep(Math.max(0, dueMs - performance.now()));
      await store(dayUrlOf(system, daysCount - 1), body);
    }
  }
}

export function dayUrlOf(system: System, day: number): string {
  return `${urlOf(system)}/day-${1000 + day}`;
}

async function store(url: string, body: Buffer | undefined): Promise<void> {
  const text = await callHttp("POST", `${url}/_bulk?filter_path=errors`, body);
  assert(text === '{"errors":false}', "a bulk request stores all documents");
}

async function timeSearches(
  system: System,
  bodies: readonly object[],
  clientsCount: number,
): Promise<{ ms: number; text: string }[]> {
  const query = "request_cache=false&allow_partial_search_results=false";
  const responses: { ms: number; text: string }[] = [];
  await forEachLimited([...bodies.entries()], clientsCount, async ([at, body]) => {
    const startMs = performance.now();
    const text = await callHttp("POST", `${urlOf(system)}/day-*/_search?${query}`, body);
    responses[at] = { ms: performance.now() - startMs, text };
  });
  return responses;
}
