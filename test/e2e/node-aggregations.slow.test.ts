/** Aggregations over HTTP, together with the other options of a search. */
import { afterAll, beforeAll, expect, it } from "vitest";

import { jsonLines, send } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";

type Body = Record<string, unknown>;

let cluster: ProcessCluster;
const call = async (route: string, body?: unknown): Promise<Body> =>
  (await send<Body>(cluster.node(0), route, body)).body;
const aggs = { sum: { sum: { field: "n" } } };

beforeAll(async () => {
  cluster = await ProcessCluster.start(1, 2);
  const settings = { number_of_shards: 3, number_of_replicas: 0 };
  const aliases = { late: { filter: { range: { n: { gte: 3 } } } } };
  await cluster.createIndex("lines", { settings, aliases });
  await cluster.createIndex("other", { settings });
  const lines = [1, 2, 3, 4].flatMap((n) => [{ index: {} }, { n, text: `line ${n}` }]);
  await call("POST /lines/_bulk", jsonLines(lines));
  await call("POST /other/_doc", { n: 5 });
}, 60_000);

afterAll(() => cluster.close());

it("aggregations ignore post_filter", async () => {
  const body = { aggs, post_filter: { term: { n: 1 } } };
  expect(await call("POST /lines/_search?typed_keys", body)).toMatchObject({
    hits: { total: { value: 1 } },
    aggregations: { "sum#sum": { value: 10 } },
  });
});

it("global ignores the query, but not the filter of an alias", async () => {
  const all = { global: {}, aggs: { ...aggs, top: { top_hits: {} } } };
  const body = { query: { match: { text: "4" } }, aggs: { all } };
  expect(await call("POST /late/_search", body)).toMatchObject({
    hits: { total: { value: 1 } },
    aggregations: { all: { sum: { value: 7 }, top: { hits: { hits: [{}, {}] } } } },
  });
});

it("top_hits sorts by score, and has the parts of ordinary hits", async () => {
  const top_hits = { size: 1, _source: "n", highlight: { fields: { text: {} } } };
  const body = { query: { match: { text: "line 2" } }, aggs: { top: { top_hits } } };
  const hit = { _source: { n: 2 }, highlight: { text: ["<em>line</em> <em>2</em>"] } };
  expect(await call("POST /lines/_search", body)).toMatchObject({
    aggregations: { top: { hits: { total: { value: 4 }, hits: [hit] } } },
  });
});

it.each(["late", "late>_count", "late._count"])("the path %s names a count", async (path) => {
  const inner = {
    late: { filter: { range: { n: { gte: 3 } } } },
    total: { cumulative_sum: { buckets_path: path } },
  };
  const body = { aggs: { a: { histogram: { field: "n", interval: 2 }, aggs: inner } } };
  const buckets = [0, 1, 2].map((value) => ({ total: { value } }));
  expect(await call("POST /lines/_search", body)).toMatchObject({
    aggregations: { a: { buckets } },
  });
});

it("only the first page of a scroll has aggregations", async () => {
  const first = await call("POST /lines/_search?scroll=1m", { size: 1, aggs });
  expect(first["aggregations"]).toEqual({ sum: { value: 10 } });
  const next = await call("POST /_search/scroll", { scroll_id: first["_scroll_id"] });
  expect(next).toMatchObject({ hits: { hits: [{}] } });
  expect(next).not.toHaveProperty("aggregations");
});

it("terms counts indices, and search.max_buckets limits it", async () => {
  const search = (): Promise<Body> =>
    call("POST /_search", { aggs: { a: { terms: { field: "_index" } } } });
  const buckets = [
    { key: "lines", doc_count: 4 },
    { key: "other", doc_count: 1 },
  ];
  expect(await search()).toMatchObject({ aggregations: { a: { buckets } } });
  await call("PUT /_cluster/settings", { persistent: { "search.max_buckets": 1 } });
  const error = { type: "too_many_buckets_exception" };
  await expect.poll(search, { timeout: 20_000 }).toMatchObject({ status: 400, error });
});
