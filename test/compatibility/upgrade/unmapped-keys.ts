/**
 * An index with keys beyond the limit of its mapping, and a copy on each node. Releases store
 * different columns for such keys, and each release must find the documents of the other one.
 */
import { bulk, idsFrom } from "../../support/node/cluster-requests.js";
import { send } from "../../support/node/http-requests.js";
import { untilSealed } from "../../support/node/stored-rows.js";
import type { ProcessCluster, StartedNode } from "../../support/process-cluster.js";

const index = "unmapped-keys";
/** Few enough for release 0.7 to search all fields, which needs a clause for each key. */
const keysCount = 300;
/** A copy seals a block of this many documents at once. */
const sealedCount = 4096;
const recentCount = 50;

/** Key number N has the kind at position N, modulo their number. */
const kinds: readonly { readonly value: unknown; readonly queryOf: (field: string) => object }[] = [
  { value: "green tea", queryOf: (field) => ({ match: { [field]: "tea" } }) },
  { value: "Black", queryOf: (field) => ({ term: { [`${field}.keyword`]: "Black" } }) },
  { value: 42, queryOf: (field) => ({ range: { [field]: { gt: 9 } } }) },
  { value: true, queryOf: (field) => ({ term: { [field]: true } }) },
  { value: "2021-03-04", queryOf: (field) => ({ range: { [field]: { gte: "2021-03-01" } } }) },
  { value: ["a", 1], queryOf: (field) => ({ exists: { field } }) },
];

interface Hits {
  readonly hits?: { readonly hits: readonly { readonly _id: string }[] };
}

export class UnmappedKeys {
  readonly #cluster: ProcessCluster;
  readonly #ids: string[] = [];

  private constructor(cluster: ProcessCluster) {
    this.#cluster = cluster;
  }

  /** Leaves a sealed segment and recent rows in each copy. */
  static async write(cluster: ProcessCluster): Promise<UnmappedKeys> {
    const settings = {
      number_of_shards: 1,
      number_of_replicas: cluster.nodes.length - 1,
      "index.mapping.total_fields.limit": 10,
    };
    await cluster.createIndex(index, { settings });
    const keys = new UnmappedKeys(cluster);
    await keys.#add(sealedCount);
    await untilSealed(
      cluster.nodes.map(({ dataDir }) => dataDir),
      index,
    );
    await keys.#add(recentCount);
    return keys;
  }

  /** Searches for each key, and in all fields. Throws if a search has wrong hits. */
  async requireFound(node: StartedNode): Promise<void> {
    await this.#requireHits(node, { range: { n: { gte: 0 } } }, () => true);
    const inAllFields = { query_string: { query: "tea" } };
    await this.#requireHits(node, inAllFields, (n) => n % kinds.length === 0);
    for (const [position, { queryOf }] of kinds.entries()) {
      for (let key = position; key < keysCount; key += kinds.length) {
        await this.#requireHits(node, queryOf(`seen.user${key}`), (n) => n % keysCount === key);
      }
    }
  }

  async #add(count: number): Promise<void> {
    const first = this.#ids.length;
    const ids = idsFrom(first, count);
    const sourceOf = (n: number): object => ({
      n,
      seen: { [`user${n % keysCount}`]: kinds[n % kinds.length]?.value },
    });
    await bulk(
      this.#cluster.node(),
      index,
      ids.map((id, at) => [id, sourceOf(first + at)]),
    );
    this.#ids.push(...ids);
  }

  async #requireHits(
    node: StartedNode,
    query: object,
    isExpected: (n: number) => boolean,
  ): Promise<void> {
    const request = { query, size: this.#ids.length, _source: false };
    const { body } = await send<Hits>(node, `POST /${index}/_search`, request);
    const found = body.hits?.hits.map(({ _id }) => _id).sort();
    const expected = this.#ids.filter((_, n) => isExpected(n));
    if (found?.join() === expected.join()) return;
    const actual = found === undefined ? JSON.stringify(body) : `${found.length} other hits`;
    throw new Error(
      `${JSON.stringify(query)} on ${node.nodeId}: expected ${expected.length} hits, got ${actual}`,
    );
  }
}
