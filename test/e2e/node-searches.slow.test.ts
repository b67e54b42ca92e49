/** Scrolls, points in time and the options of searches, over HTTP and through two nodes. */
import { afterAll, beforeAll, expect, it } from "vitest";

import { copyPointsCountMax } from "../../src/node/server/limits.js";
import { jsonLines, type JsonResponse, send } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";

interface Page {
  readonly _scroll_id: string;
  readonly pit_id: string;
  readonly hits: { total: unknown; hits: { _id: string; _score: number; sort: unknown }[] };
}

let cluster: ProcessCluster;
let callsCount = 0;
const ids = Array.from({ length: 10 }, (_, at) => String(at));

/** Uses the nodes in turn. */
const call = (route: string, body?: unknown): Promise<JsonResponse<Page>> =>
  send<Page>(cluster.node(callsCount++ % 2), route, body);
const idsOf = ({ body }: { body: Page }): string[] => body.hits.hits.map(({ _id }) => _id);

async function create(name: string): Promise<void> {
  await cluster.createIndex(name, { settings: { number_of_shards: 3, number_of_replicas: 1 } });
  const lines = ids.flatMap((_id, n) => [{ index: { _id } }, { n, text: `line ${n % 2}` }]);
  await call(`POST /${name}/_bulk`, jsonLines(lines));
}

beforeAll(async () => {
  cluster = await ProcessCluster.start(1, 2);
  await create("lines");
}, 60_000);

afterAll(() => cluster.close());

it("a scroll keeps its documents and options, until it is deleted", async () => {
  await create("scrolled");
  let page = await call("POST /scrolled/_search?scroll=1m&_source=n", { size: 4, sort: "n" });
  await call("DELETE /scrolled/_doc/7");
  const hits = [];
  while (idsOf(page).length > 0) {
    hits.push(...page.body.hits.hits);
    page = await call("POST /_search/scroll", { scroll: "1m", scroll_id: page.body._scroll_id });
  }
  expect(hits).toEqual(
    ids.map((_id, n) => ({ _index: "scrolled", _id, _score: null, sort: [n], _source: { n } })),
  );
  const path = `/_search/scroll/${page.body._scroll_id}`;
  expect((await call(`DELETE ${path}`)).body).toEqual({ succeeded: true, num_freed: 3 });
  for (const method of ["GET", "DELETE"])
    expect((await call(`${method} ${path}`)).status).toBe(404);
});

it("a point in time keeps the filter of its alias, and ends with its index", async () => {
  await create("pinned");
  await call("PUT /pinned/_alias/late", { filter: { range: { n: { gte: 8 } } } });
  const { pit_id } = (await call("POST /late/_search/point_in_time?keep_alive=1m")).body;
  await call("DELETE /pinned/_doc/8");
  const search = { pit: { id: pit_id }, sort: "n" };
  expect(idsOf(await call("POST /_search", search))).toEqual(["8", "9"]);
  expect((await call("GET /_search/point_in_time/_all")).body).toMatchObject({
    pits: [{ pit_id }],
  });
  await call("DELETE /pinned");
  await create("pinned");
  expect((await call("POST /_search", search)).status).toBe(404);
});

it("a scroll without indices has empty pages", async () => {
  const { _scroll_id } = (await call("GET /none*/_search?scroll=1m")).body;
  expect(idsOf(await call(`GET /_search/scroll/${_scroll_id}`))).toEqual([]);
});

it("too many scrolls get status 429, while searches continue", async () => {
  await call("PUT /busy/_doc/1", {});
  const open = (): Promise<JsonResponse> => call("GET /busy/_search?scroll=10m");
  for (let count = 0; count < copyPointsCountMax; count += ids.length)
    await Promise.all(ids.map(open));
  expect((await open()).status).toBe(429);
  expect(idsOf(await call("GET /busy/_search"))).toEqual(["1"]);
  expect((await call("DELETE /_search/scroll/_all")).status).toBe(200);
  expect((await open()).status).toBe(200);
});

it.each(["\n", "\r\n"])(
  "_msearch answers each search in order, with the line end %j",
  async (end) => {
    const lines = [
      "",
      '{"size":0}',
      '{"index":"none"}',
      "{}",
      '{"index":["lines"]}',
      '{"size":1,"sort":"n"}',
    ];
    expect((await call("POST /lines/_msearch", lines.join(end) + end)).body).toMatchObject({
      responses: [
        { status: 200, hits: { total: { value: 10 }, hits: [] } },
        { status: 404, error: { type: "index_not_found_exception" } },
        { status: 200, hits: { hits: [{ _id: "0" }] } },
      ],
    });
  },
);

it("min_score applies after indices_boost, and post_filter reduces the total", async () => {
  const should = [{ range: { n: { gte: 3 } } }, { range: { n: { lt: 6 } } }];
  const { body } = await call("POST /lines/_search", {
    query: { bool: { should } },
    indices_boost: [{ "l*": 2 }, { lines: 9 }],
    min_score: 3,
    post_filter: { match: { text: "0" } },
  });
  expect(body.hits).toMatchObject({ total: { value: 1 }, hits: [{ _id: "4", _score: 4 }] });
});

it.each([
  [{ term: { n: 1 } }, true],
  [{ term: { n: {} } }, false],
  [{ range: { text: { lt: "now-1d" } } }, false],
])("_validate/query checks %j", async (query, valid) => {
  expect((await call("POST /lines/_validate/query", { query })).body).toMatchObject({ valid });
});

it.each([
  ["POST /lines/_search?scroll=1m", { from: 1 }, "[from]"],
  ["POST /lines/_search?scroll=25h", {}, "too large"],
  ["POST /_search/scroll", { scroll_id: "x" }, "Cannot parse scroll id"],
  ["POST /lines/_search/point_in_time", undefined, "[keep_alive]"],
  ["POST /lines/_search?df=text", {}, "needs [q]"],
  ["POST /lines/_search", { script_fields: { a: {} } }, "[script_fields]"],
  ["POST /_msearch", "{}\n{}\n{}\n", "line 3: its body is missing"],
])("%s with %j names the mistake", async (route, sent, text) => {
  const { status, body } = await call(route, sent);
  expect([status, JSON.stringify(body)]).toEqual([400, expect.stringContaining(text)]);
});
