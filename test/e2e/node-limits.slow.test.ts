/** Requests that quidditch-node rejects although OpenSearch does not, and large requests. */
import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { jsonLines, send } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";

let cluster: ProcessCluster;

beforeAll(async () => {
  cluster = await ProcessCluster.start(1, 1);
  const settings = { number_of_shards: 1, number_of_replicas: 0 };
  await cluster.createIndex("a", { settings });
  await cluster.createIndex("piped", { settings: { ...settings, "search.default_pipeline": "p" } });
});

afterAll(() => cluster.close());

const match = (options: object): object => ({
  query: { match: { t: { query: "a", ...options } } },
});
const fields = (count: number): string[] => Array.from({ length: count }, (_, at) => `f${at}`);

describe("an unsupported or oversized request", () => {
  type Row = readonly [name: string, words: string, line: string, body: unknown];
  const requests: readonly Row[] = [
    ["preference=_shards:0", "_shards:0", "GET /a/_search?preference=_shards:0", undefined],
    ["preference=_only_local", "_only_local", "GET /a/_doc/1?preference=_only_local", undefined],
    ["an unknown sort order", "[asc] or [desc]", "GET /a/_search?sort=n:down", undefined],
    ["search_type=scan", "[search_type]", "GET /a/_search?search_type=scan", undefined],
    [
      "a search pipeline (unsupported) that comes from the index settings",
      "[index.search.default_pipeline]",
      "GET /piped/_search",
      undefined,
    ],
    [
      "wait_for_active_shards=all",
      "[wait_for_active_shards]",
      "PUT /a/_doc/1?wait_for_active_shards=all",
      {},
    ],
    [
      "custom routing in _mget",
      "[routing]",
      "POST /a/_mget",
      { docs: [{ _id: "1", routing: "r" }] },
    ],
    ["explain=true in a search", "[explain]", "POST /a/_search", { explain: true }],
    [
      "the unsupported option 'cutoff_frequency' in a match query",
      "[cutoff_frequency]",
      "POST /a/_search",
      match({ cutoff_frequency: 1 }),
    ],
    ["an invalid fuzziness", "[fuzziness]", "POST /none*/_search", match({ fuzziness: "x" })],
    [
      "both from and search_after",
      "[from]",
      "POST /a/_search",
      { sort: "n", search_after: [1], from: 1 },
    ],
    [
      "a bulk action without its document",
      "next line",
      "POST /a/_bulk",
      jsonLines([{ index: {} }, {}, { index: {} }]),
    ],
    [
      "a bulk action line longer than 16 KiB",
      "more than 16384 bytes",
      "POST /a/_bulk",
      `{"delete":{"_id":"1"}}${" ".repeat(20_000)}\n`,
    ],
    [
      "a terms query with 250,000 values",
      "too many values",
      "POST /a/_search",
      { query: { terms: { n: Array(250_000).fill(1) } } },
    ],
    [
      "a long multi_match query on 1000 fields",
      "so many [fields]",
      "POST /a/_search",
      { query: { multi_match: { query: "x".repeat(10_000), fields: fields(1000) } } },
    ],
  ];

  it.each(requests)("gets status 400 if it has %s", async (_, words, line, body) => {
    const response = await send(cluster.node(), line, body);
    expect([response.status, JSON.stringify(response.body)]).toEqual([
      400,
      expect.stringContaining(words),
    ]);
  });

  it.each([
    ["_bulk", jsonLines([{ delete: { _id: "1" } }])],
    ["_mget", { ids: ["1"] }],
  ])("gets status 400 if the index name in the path of %s is too long", async (endpoint, body) => {
    const response = await send(cluster.node(), `POST /${"x".repeat(301)}/${endpoint}`, body);
    expect([response.status, JSON.stringify(response.body)]).toEqual([
      400,
      expect.stringContaining("too long"),
    ]);
  });
});

it("a bulk request rejects only the items with an invalid update or an overlong ID", async () => {
  const large = JSON.stringify({ doc: {}, more: "x".repeat(9 * 2 ** 20) });
  const updates = ["{no", "{}", '{"script":""}', large].map(
    (one) => `{"update":{"_id":"1"}}\n${one}\n`,
  );
  const others = jsonLines([{ index: { _id: "x".repeat(513) } }, {}, { index: {} }, {}]);
  const { body } = await send(cluster.node(), "POST /a/_bulk", updates.join("") + others);
  const failed = { update: { status: 400 } };
  const tooLarge = { update: { error: { reason: expect.stringContaining("maximum") as string } } };
  expect(body).toMatchObject({
    items: [
      failed,
      failed,
      failed,
      tooLarge,
      { index: { status: 400 } },
      { index: { status: 201 } },
    ],
  });
});

it("a query on a field name with a million dotted parts returns a count of 0", async () => {
  const query = { term: { [`${"a.".repeat(1_000_000)}a`]: 1 } };
  expect((await send(cluster.node(), "POST /a/_count", { query })).body).toMatchObject({
    count: 0,
  });
});
