/** An index with one shard, which has the same documents in each system. The systems take turns. */
import { hash } from "node:crypto";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";

import { assert } from "../../../src/common/base/assert.js";
import { forEachLimited } from "../../../src/common/host/for-each-limited.js";
import { eventually } from "../../support/processes.js";
import { callHttp } from "../ready/http-calls.js";
import { median } from "../statistics.js";
import { type Corpus, properties, searchesOf, sourceOf } from "./large-corpora.js";
import { endOfWorkMs, patienceMs, type System, untilIdle, urlOf } from "./systems.js";

/** One value for each system. */
export type Values = readonly number[];

interface Hits {
  readonly total?: object;
  readonly hits: readonly { readonly _id: string; readonly _score: number | null }[];
}

const clientsCount = 2;
const bulkCount = 1000;
/** While documents arrive, a bulk request of this size is sent at this interval. */
const arrivals = { count: 100, intervalMs: 100 };
const nodeSetting = "index.routing.allocation.require._name";

export class LargeIndex {
  documentsCount = 0;
  readonly #systems: readonly System[];
  readonly #corpus: Corpus;
  readonly #name: string;
  #node = 0;
  #hasReplacements = false;
  #turnsCount = 0;

  /** The index `random` has IDs without an order. */
  constructor(systems: readonly System[], corpus: Corpus, name: string) {
    this.#systems = systems;
    this.#corpus = corpus;
    this.#name = name;
  }

  async create(): Promise<void> {
    for (const system of this.#systems) {
      const settings = { number_of_shards: 1, number_of_replicas: 0, ...this.#placeIn(system) };
      await callHttp("PUT", this.#urlIn(system), { settings, mappings: { properties } });
    }
  }

  async remove(): Promise<void> {
    for (const system of this.#systems) await callHttp("DELETE", this.#urlIn(system));
  }

  /** Returns the seconds until the documents are searchable, and the work in the background has ended. */
  add(count: number): Promise<Values> {
    return this.#load(this.#bodiesOf(this.#nextNumbers(count), 0, bulkCount));
  }

  /** Replaces documents of a range, by default each third one. */
  replace(start: number, count: number, step = 3): Promise<Values> {
    this.#hasReplacements = true;
    const numbers = Array.from({ length: Math.floor(count / step) }, (_, at) => start + step * at);
    return this.#load(this.#bodiesOf(numbers, 1, bulkCount));
  }

  /** Moves the shard to the second node, and returns the seconds of that recovery. */
  move(): Promise<Values> {
    this.#node = 1;
    return this.timeWork(async (system) => {
      const place = this.#placeIn(system);
      await callHttp("PUT", `${this.#urlIn(system)}/_settings`, place);
      const hasMoved = async (): Promise<true | undefined> => {
        await sleep(200);
        const text = await callHttp(
          "GET",
          `${urlOf(system)}/_cat/shards/${this.#name}?h=state,node`,
        );
        return text.trim() === `STARTED ${place[nodeSetting]}` || undefined;
      };
      await eventually("the shard has moved", hasMoved, 20 * patienceMs);
    });
  }

  /** Returns the median ms of each search, and checks that all systems have the same hits. */
  async search(durationMs: number, hasArrivals = false): Promise<[string, Values][]> {
    const results: [string, Values][] = [];
    for (const [name, body] of searchesOf(this.#corpus, this.documentsCount)) {
      const count = hasArrivals ? (durationMs / arrivals.intervalMs) * arrivals.count : 0;
      const bodies = this.#bodiesOf(this.#nextNumbers(count), 0, arrivals.count);
      // The first search can fill a cache, such as OpenSearch's for sorting by ID.
      await this.inTurns(async (system) => (await this.#find(system, body)).length);
      const timesMs = await this.inTurns(async (system) => {
        const [medianMs] = await Promise.all([
          this.#repeat(system, body, durationMs),
          this.#trickle(system, bodies),
        ]);
        return medianMs;
      });
      await this.#requireSameHits(name, body);
      results.push([name, timesMs]);
    }
    // With millions of IDs, that cache would take the heap that OpenSearch needs for the next load.
    for (const peer of this.#systems.slice(1))
      await callHttp("POST", `${this.#urlIn(peer)}/_cache/clear?fielddata=true`);
    return results;
  }

  diskMib(): Promise<Values> {
    return this.inTurns(async (system) => {
      // OpenSearch removes its log of operations after a flush.
      await callHttp("POST", `${this.#urlIn(system)}/_flush`);
      await untilIdle(system, patienceMs);
      const uuid = await callHttp("GET", `${urlOf(system)}/_cat/indices/${this.#name}?h=uuid`);
      const folder = system.nodes[this.#node]?.dataDir ?? "";
      const files = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((name) =>
        name.includes(uuid.trim()),
      );
      assert(files.length > 0, "the folder of an index has its UUID");
      return (
        files.reduce(
          (sum, name) => sum + (statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0),
          0,
        ) /
        2 ** 20
      );
    });
  }

  #urlIn(system: System): string {
    return `${urlOf(system, this.#node)}/${this.#name}`;
  }

  #placeIn({ nodes }: System): { [nodeSetting]: string } {
    return { [nodeSetting]: nodes[this.#node]?.process.name ?? "" };
  }

  #nextNumbers(length: number): number[] {
    return Array.from({ length }, () => this.documentsCount++);
  }

  #bodiesOf(numbers: readonly number[], version: number, count: number): Buffer[] {
    const linesOf = (number: number): string => {
      const id = this.#name === "random" ? hash("sha1", String(number)).slice(0, 20) : number;
      return `{"index":{"_id":"${id}"}}\n${sourceOf(this.#corpus, number, version)}\n`;
    };
    return Array.from({ length: Math.ceil(numbers.length / count) }, (_, at) =>
      Buffer.from(
        numbers
          .slice(at * count, (at + 1) * count)
          .map(linesOf)
          .join(""),
      ),
    );
  }

  async #load(bodies: readonly Buffer[]): Promise<Values> {
    // Creating the bodies takes seconds, in which a server can have closed a connection.
    await sleep(100);
    return this.timeWork((system) =>
      forEachLimited(bodies, clientsCount, (body) => this.#bulk(system, body)),
    );
  }

  /** Returns the seconds of the work, including what follows it in the background. */
  timeWork(work: (system: System) => Promise<unknown>): Promise<Values> {
    return this.inTurns(async (system) => {
      const startMs = performance.now();
      await work(system);
      await callHttp("POST", `${this.#urlIn(system)}/_refresh`);
      return ((await endOfWorkMs(system)) - startMs) / 1000;
    });
  }

  async #bulk(system: System, body: Buffer): Promise<void> {
    const text = await callHttp("POST", `${this.#urlIn(system)}/_bulk?filter_path=errors`, body);
    assert(text === '{"errors":false}', "a bulk request stores all documents");
  }

  async #trickle(system: System, bodies: readonly Buffer[]): Promise<void> {
    for (const body of bodies)
      await Promise.all([this.#bulk(system, body), sleep(arrivals.intervalMs)]);
    if (bodies.length > 0) await callHttp("POST", `${this.#urlIn(system)}/_refresh`);
  }

  #find(system: System, body: object): Promise<string> {
    const query = "request_cache=false&allow_partial_search_results=false";
    return callHttp("POST", `${this.#urlIn(system)}/_search?${query}`, body);
  }

  async #repeat(system: System, body: object, durationMs: number): Promise<number> {
    const timesMs: number[] = [];
    for (
      const endMs = performance.now() + durationMs;
      performance.now() < endMs || timesMs.length < 3;
    ) {
      const startMs = performance.now();
      await this.#find(system, body);
      timesMs.push(performance.now() - startMs);
    }
    return median(timesMs);
  }

  /** Hits with equal scores can differ, and so can the scores after replacements. */
  async #requireSameHits(name: string, body: object): Promise<void> {
    const texts = await Promise.all(this.#systems.map((system) => this.#find(system, body)));
    const [own, other = own] = texts.map((text) => (JSON.parse(text) as { hits: Hits }).hits);
    const isSame = own?.hits.every((hit, at) => {
      if (hit._score === null) return isDeepStrictEqual(hit, other?.hits[at]);
      return (
        this.#hasReplacements || Math.abs((other?.hits[at]?._score ?? 0) / hit._score - 1) < 0.01
      );
    });
    const hasSameCounts = isDeepStrictEqual(
      [own?.total, own?.hits.length],
      [other?.total, other?.hits.length],
    );
    if (isSame === true && hasSameCounts) return;
    throw new Error(
      `the hits of "${name}" differ:\n${texts.map((text) => text.slice(0, 2000)).join("\n")}`,
    );
  }

  /** Measures one system after the other. The order changes with each call. */
  async inTurns(measure: (system: System) => Promise<number>): Promise<Values> {
    const sides = [...this.#systems.entries()];
    const values: number[] = [];
    for (const [at, system] of this.#turnsCount++ % 2 === 0 ? sides : sides.toReversed()) {
      values[at] = await measure(system);
      await untilIdle(system);
    }
    return values;
  }
}
