/** Ordinary inputs that need more than the defaults of quidditch-node. */
import { afterAll, beforeAll, expect, it } from "vitest";

import { bulk, idsFrom } from "../support/node/cluster-requests.js";
import { send } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";

let cluster: ProcessCluster;

beforeAll(async () => {
  cluster = await ProcessCluster.start(1, 1);
});

afterAll(() => cluster.close());

it.each(["utf8", "utf16le"] as const)("joined files in %s keep their lines", async (encoding) => {
  const post = async (path: string, ...files: string[][]): Promise<unknown> => {
    const texts = files.map((lines) => `\ufeff${lines.map((line) => `${line}\r\n`).join("")}`);
    const body = Buffer.from(texts.join(""), encoding);
    const headers = { "content-type": "application/x-ndjson" };
    return (await fetch(cluster.node().url + path, { method: "POST", headers, body })).json();
  };
  const write = ['{"index":{}}', '{"n":1}'];
  const written = await post(`/${encoding}/_bulk`, write, [], write, ['{"index":{}}'], ['{"n":2}']);
  expect(written).toMatchObject({ errors: false, items: [{}, {}, {}] });
  const search = ["{}", '{"size":0}'];
  const found = { hits: { total: { value: 3 } } };
  expect(await post(`/${encoding}/_msearch`, search, search)).toMatchObject({
    responses: [found, found],
  });
});

it("a higher result window allows larger and deeper pages", async () => {
  const node = cluster.node();
  await cluster.createIndex("pages", { settings: { number_of_replicas: 0 } });
  await bulk(
    node,
    "pages",
    idsFrom(0, 10_500).map((id) => [id, {}]),
  );
  const countOf = async (page: object): Promise<number> => {
    type Found = { readonly hits?: { readonly hits: readonly object[] } };
    const { status, body } = await send<Found>(node, "POST /pages/_search", page);
    return body.hits?.hits.length ?? status;
  };
  expect(await countOf({ size: 10_001 })).toBe(400);
  await send(node, "PUT /pages/_settings", { max_result_window: 2 ** 31 - 1 });
  expect(await countOf({ size: 2 ** 31 - 1 })).toBe(10_500);
  expect(await countOf({ from: 10_490, size: 20, sort: "_id" })).toBe(10);
}, 60_000);

it("a search on a large new column waits for the rebuild, and others do not", async () => {
  const node = cluster.node();
  const analysis = { analyzer: { grams: { tokenizer: "ngram" } } };
  const text = { type: "keyword", ignore_above: 1 };
  const mappings = { properties: { text } };
  await cluster.createIndex("books", { settings: { number_of_replicas: 0, analysis }, mappings });
  const source = { text: "quidditch".repeat(130) };
  await bulk(
    node,
    "books",
    idsFrom(0, 4096).map((id) => [id, source]),
  );
  await send(node, "POST /books/_forcemerge?only_expunge_deletes=true");
  const fields = { parts: { type: "text", analyzer: "grams" } };
  await send(node, "PUT /books/_mapping", { properties: { text: { ...text, fields } } });
  const order: string[] = [];
  const count = async (query: string): Promise<unknown> => {
    const { body } = await send(node, `GET /books/_count?q=${query}`);
    order.push(query);
    return body;
  };
  const queries = [...Array<string>(4).fill("text.parts:dd"), "*"];
  expect(await Promise.all(queries.map(count))).toMatchObject(queries.map(() => ({ count: 4096 })));
  expect(order[0]).toBe("*");
}, 120_000);
