/**
 * Clients of `quidditch-node` that create indices with mappings, and create, replace and delete
 * documents through all nodes. They repeat each request until it is acknowledged.
 */
import { setTimeout as pause } from "node:timers/promises";

import { JsonClient } from "../../support/node/json-client.js";
import type { JsonResponse } from "../../support/node/http-requests.js";
import type { StartedNode } from "../../support/process-cluster.js";
import { storedContents } from "../../support/node/stored-contents.js";
import { eventually } from "../../support/processes.js";
import type { Writers } from "./writers.js";

const clientsCount = 3;
/** Each client creates an index after this many documents. */
const documentsPerIndexCount = 200;
/** Longest time until a request is acknowledged while nodes restart. */
const patienceMs = 90_000;
const pauseMs = 10;
const indexBody = {
  settings: { number_of_shards: 2, number_of_replicas: 1 },
  mappings: { properties: { state: { type: "keyword" } } },
};

interface Hits {
  readonly hits: { readonly hits: readonly { readonly _id: string }[] };
}

type DocumentState = "created" | "replaced" | "deleted";

export class HttpWriters implements Writers {
  readonly #nodes: readonly StartedNode[];
  readonly #client = new JsonClient(patienceMs);
  /** The last acknowledged write, by index and document ID. */
  readonly #acknowledged = new Map<string, Map<string, DocumentState>>();
  readonly #problems: string[] = [];
  readonly #done: Promise<unknown>;
  #requestsCount = 0;
  #isStopped = false;

  constructor(nodes: readonly StartedNode[]) {
    this.#nodes = nodes;
    const clients = Array.from({ length: clientsCount }, () =>
      this.#run().catch((error: unknown) => this.#problems.push(String(error))),
    );
    this.#done = Promise.all(clients);
  }

  get indicesCount(): number {
    return this.#acknowledged.size;
  }

  get documentsCount(): number {
    return [...this.#acknowledged.values()].reduce((sum, { size }) => sum + size, 0);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#done;
  }

  async judge(): Promise<readonly string[]> {
    const problems = [...this.#problems];
    for (const [index, documents] of this.#acknowledged) {
      for (const state of ["created", "replaced"]) {
        const query = { query: { term: { state } }, size: documentsPerIndexCount };
        const route = `POST /${index}/_search?allow_partial_search_results=false`;
        const { body } = await this.#insist<Hits>(route, query);
        const found = new Set(body.hits.hits.map(({ _id }) => _id));
        for (const [id, expected] of documents) {
          if (found.has(id) === (expected === state)) continue;
          problems.push(`${index}/${id} was ${expected}, but a search for "${state}" disagrees`);
        }
      }
    }
    return [...problems, ...(await this.#compareCopies())];
  }

  close(): void {
    this.#client.close();
  }

  async #compareCopies(): Promise<readonly string[]> {
    await Promise.all(this.#nodes.map((node) => node.process.kill()));
    const dataDirs = this.#nodes.map(({ dataDir }) => dataDir);
    const copies = await storedContents(dataDirs, () => true);
    const byShard = Map.groupBy(copies, ({ index, shard }) => `${index}/${shard}`);
    // A third copy can be the outdated source or the incomplete target of a move.
    return [...byShard]
      .filter(([, all]) => new Set(all.map(({ hash }) => hash)).size === all.length)
      .map(([shard]) => `${shard} has no two equal copies`);
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      const index = `index-${this.#acknowledged.size + 1}`;
      const documents = new Map<string, DocumentState>();
      this.#acknowledged.set(index, documents);
      await this.#insist(`PUT /${index}`, indexBody);
      for (let n = 0; n < documentsPerIndexCount && this.#isRunning(); n += 1) {
        await this.#write(index, `d${n}`, "created");
        if (n % 4 === 3) await this.#write(index, `d${n - 3}`, "replaced");
        if (n % 10 === 9) await this.#write(index, `d${n - 8}`, "deleted");
        await pause(pauseMs);
      }
    }
  }

  #isRunning(): boolean {
    return !this.#isStopped;
  }

  async #write(index: string, id: string, state: DocumentState): Promise<void> {
    if (state === "deleted") await this.#insist(`DELETE /${index}/_doc/${id}`);
    else await this.#insist(`PUT /${index}/_doc/${id}`, { state, text: `text of ${id}` });
    this.#acknowledged.get(index)?.set(id, state);
  }

  /** Tries one node after the other. */
  #insist<Body>(route: string, body?: object): Promise<JsonResponse<Body>> {
    const attempt = async (): Promise<JsonResponse<Body> | undefined> => {
      this.#requestsCount += 1;
      const url = this.#nodes[this.#requestsCount % this.#nodes.length]?.url ?? "";
      const response = await this.#client.send<Body>(url, route, body);
      if (response === undefined || response.status < 300) return response;
      const text = JSON.stringify(response.body);
      // An earlier attempt has succeeded, but its response was lost.
      if (/resource_already_exists_exception|"result":"not_found"/.test(text)) return response;
      throw new Error(text);
    };
    return eventually(`${route} is acknowledged`, attempt, patienceMs);
  }
}
