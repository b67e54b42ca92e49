/** A random world on a running cluster, which can be OpenSearch. */
import { JsonClient } from "../../../support/node/json-client.js";
import { type Case, documentsOf, type World } from "./world.js";

export type Change = "delete" | "update" | "reindex";

interface Hits {
  readonly hits: { readonly hits: readonly { _id: string; _version: number }[] };
}

const settings = { number_of_replicas: 0, number_of_shards: 1 };
const mappings = { properties: { tenant: { type: "keyword" } } };
/** No pattern of a case matches this index, because it is hidden. */
const destination = "copies";

export class RemoteWorld {
  readonly #client = new JsonClient(60_000);
  readonly #url: string;
  readonly #world: World;

  constructor(url: string, world: World) {
    this.#url = url;
    this.#world = world;
  }

  async create(): Promise<void> {
    const { indices, streams, aliases } = this.#world;
    const template = { index_patterns: streams, data_stream: {}, template: { settings, mappings } };
    await this.#must("PUT /_index_template/names", template);
    await this.#must(`PUT /${destination}`, { settings: { ...settings, hidden: true } });
    for (const name of indices) await this.#must(`PUT /${name}`, { settings, mappings });
    const actions = aliases.map(({ name: alias, index, tenant }) => ({
      add: { index, alias, filter: tenant === undefined ? undefined : { term: { tenant } } },
    }));
    await this.#must("POST /_aliases", { actions });
    await this.#write(documentsOf(this.#world));
  }

  async remove(): Promise<void> {
    await this.#must(`DELETE /${[...this.#world.indices, destination].join()}`);
    await this.#must(`DELETE /_data_stream/${this.#world.streams.join()}`);
    await this.#must("DELETE /_index_template/names");
    this.#client.close();
  }

  /** Returns the sorted IDs of the hits, or undefined if the request is rejected. */
  async search(given: Case): Promise<string[] | undefined> {
    const route = `POST ${pathOf(given, "_search")}`;
    const response = await this.#client.send<Hits>(this.#url, route, { size: 100 });
    if (response?.status !== 200) return undefined;
    return response.body.hits.hits.map(({ _id }) => _id).sort();
  }

  /** Returns the sorted IDs of the documents that the change has written, and reverts it. */
  async change(kind: Change, given: Case): Promise<{ status: number; ids: string[] }> {
    const all = `n-*,${destination}`;
    const before = await this.#versionsIn(all);
    const source = { index: given.expression };
    const response = await (kind === "reindex"
      ? this.#client.send(this.#url, "POST /_reindex", { source, dest: { index: destination } })
      : this.#client.send(this.#url, `POST ${pathOf(given, `_${kind}_by_query`)}`, matchAll));
    const after = await this.#versionsIn(kind === "reindex" ? destination : all);
    const ids =
      kind === "reindex"
        ? [...after.keys()]
        : [...before.keys()].filter((id) => before.get(id) !== after.get(id));
    if (kind === "delete") await this.#write(ids);
    if (kind === "reindex") await this.#must(`POST /${destination}/_delete_by_query`, matchAll);
    return { status: response?.status ?? 0, ids: ids.sort() };
  }

  async #versionsIn(expression: string): Promise<Map<string, number>> {
    const body = { size: 100, version: true };
    const { hits } = await this.#must<Hits>(`POST /${expression}/_search`, body);
    return new Map(hits.hits.map(({ _id, _version }) => [_id, _version]));
  }

  async #write(ids: readonly string[]): Promise<void> {
    for (const id of ids) {
      const [place, tenant] = id.split("/");
      const route = `PUT /${place}/_create/${encodeURIComponent(id)}`;
      await this.#must(route, { tenant, "@timestamp": "2027-01-01" });
    }
    await this.#must("POST /n-*/_refresh");
  }

  async #must<Body>(route: string, body?: object): Promise<Body> {
    const response = await this.#client.send<Body>(this.#url, route, body);
    if (response !== undefined && response.status < 300) return response.body;
    throw new Error(`${route}: ${JSON.stringify(response)}`);
  }
}

const matchAll = { query: { match_all: {} } };

function pathOf({ expression, skipsMissing }: Case, action: string): string {
  return `/${expression}/${action}${skipsMissing ? "?ignore_unavailable=true" : ""}`;
}
