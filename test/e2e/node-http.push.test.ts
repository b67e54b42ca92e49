/** The HTTP port of quidditch-node, with real masters. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { promisify } from "node:util";
import { deflateSync, gzipSync } from "node:zlib";

import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { jsonLines, send, untilReady } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { blockText } from "../support/page-commands.js";

let cluster: ProcessCluster;

beforeAll(async () => {
  cluster = await ProcessCluster.start(1, 3);
});

afterAll(() => cluster.close());

interface Hits {
  readonly hits: { readonly hits: readonly { readonly _id: string }[] };
}

async function idsOf(line: string, body?: object): Promise<string[]> {
  const { status, body: result } = await send<Hits>(cluster.node(2), line, body);
  expect(status, JSON.stringify(result)).toBe(200);
  return result.hits.hits.map(({ _id }) => _id);
}

describe("a document", () => {
  it("is visible on every node right after a write that auto-creates its index", async () => {
    const template = { settings: { number_of_shards: 3 } };
    await send(cluster.node(), "PUT /_index_template/t", { index_patterns: ["auto*"], template });
    const writes = cluster.nodes.map((node, at) => send(node, `PUT /auto/_doc/${at}`, { at }));
    expect((await Promise.all(writes)).map(({ status }) => status)).toEqual([201, 201, 201]);
    for (const node of cluster.nodes) {
      expect((await send(node, "GET /auto/_count")).body).toMatchObject({
        count: 3,
        _shards: { total: 3, successful: 3 },
      });
    }
  });

  it("is returned with its original JSON text, preserving whitespace and numeric precision", async () => {
    const source = '{ "big": 12345678901234567890, "one": 1.0 }';
    await send(cluster.node(), "PUT /exact/_doc/a%2Fb", source);
    const response = await fetch(`${cluster.node(1).url}/exact/_doc/a%2Fb`);
    expect(await response.text()).toContain(`"_id":"a/b","_version":1`);
    expect(await (await fetch(`${cluster.node(1).url}/exact/_search`)).text()).toContain(source);
  });

  it("is indexed with the latest mapping, whichever node received the mapping update", async () => {
    await cluster.createIndex("mapped", { settings: { number_of_shards: 3 } });
    for (let round = 0; round < 10; round += 1) {
      const field = `f${round}`;
      const properties = { [field]: { type: "keyword" } };
      await send(cluster.node(0), "PUT /mapped/_mapping", { properties });
      await send(cluster.node(1), `PUT /mapped/_doc/${round}`, { [field]: "Two Words" });
      const query = { term: { [field]: "Two Words" } };
      expect(await idsOf("POST /mapped/_search", { query })).toEqual([String(round)]);
    }
  });

  it.each([
    ["an array", ["other"]],
    ["an object", { name: "other" }],
  ])("cannot be read by an _mget request that gives the index name as %s", async (_, name) => {
    const docs = [{ _index: name, _id: "1" }];
    expect((await send(cluster.node(), "POST /exact/_mget", { docs })).status).toBe(400);
  });

  it("is rejected while index.blocks.write is set, and accepted once it is cleared", async () => {
    await cluster.createIndex("blocked", {});
    for (const isBlocked of [true, false, true, false]) {
      await send(cluster.node(0), "PUT /blocked/_settings", { "index.blocks.write": isBlocked });
      const { status } = await send(cluster.node(1), "POST /blocked/_doc", {});
      expect(status).toBe(isBlocked ? 403 : 201);
    }
  });
});

describe("concurrent updates of a new document", () => {
  interface Updated {
    readonly _version: number;
    readonly get?: { readonly _source: object };
  }

  it.each([
    ["upsert", {}],
    ["_source", { _source: true }],
    ["detect_noop", { _source: true, detect_noop: false }],
  ])("create it once and lose no field, with %s", async (id, options) => {
    const docs = Array.from({ length: 12 }, (_, at) => ({ [`f${at}`]: at }));
    const responses = await Promise.all(
      docs.map((doc, at) => {
        const update = { doc, upsert: doc, ...options };
        return send<Updated>(cluster.node(at % 3), `POST /raced/_update/${id}`, update);
      }),
    );
    expect(responses.map(({ status }) => status).filter((one) => one !== 200)).toEqual([201]);
    expect(responses.map(({ body }) => Object.keys(body.get?._source ?? {}).length)).toEqual(
      responses.map(({ body }) => ("_source" in options ? body._version : 0)),
    );
    const { body } = await send(cluster.node(), `GET /raced/_source/${id}`);
    expect(body).toEqual(Object.assign({}, ...docs));
  });
});

describe("a bulk request", () => {
  const text = jsonLines([{ index: { _id: "1" } }, { name: "Zoë" }, { create: {} }, { n: 1 }]);
  const forms: readonly (readonly [string, Uint8Array])[] = [
    ["a byte order mark", Buffer.from(`\ufeff${text}`)],
    ["CRLF line endings", Buffer.from(`${text}\n`.replaceAll("\n", "\r\n"))],
    ["UTF-16", Buffer.from(`\ufeff${text}`, "utf16le")],
    ["UTF-16 BE", Buffer.from(`\ufeff${text}`, "utf16le").swap16()],
    ["gzip", gzipSync(text)],
    ["deflate", deflateSync(text)],
  ];

  it.each(forms)("is accepted if its body uses %s", async (form, bytes) => {
    const headers = ["gzip", "deflate"].includes(form) ? { "content-encoding": form } : {};
    const { body } = await send(cluster.node(), "POST /forms/_bulk", bytes, headers);
    expect(body).toMatchObject({ errors: false, items: [{ index: {} }, { create: {} }] });
    const { body: found } = await send(cluster.node(), "GET /forms/_doc/1");
    expect(found).toMatchObject({ _source: { name: "Zoë" } });
  });

  it.each([
    ["two concatenated deflate streams", "deflate", [deflateSync(text), deflateSync(text)]],
    ["data after gzip padding", "gzip", [gzipSync(text), Buffer.alloc(1), gzipSync(text)]],
    [
      "invalid UTF-16",
      "identity",
      [Buffer.from(`\ufeff${text.replace("ë", "\ud800")}`, "utf16le")],
    ],
  ])("gets status 400 if its body has %s", async (_, coding, parts) => {
    const headers = { "content-encoding": coding };
    const response = await send(cluster.node(), "POST /lossy/_bulk", Buffer.concat(parts), headers);
    expect(response).toMatchObject({ status: 400, body: { error: { type: "parse_exception" } } });
  });

  it("rejects only its oversized and malformed documents", async () => {
    const sources = [JSON.stringify({ text: "x".repeat(5 * 2 ** 20) }), "{no", "[]", '{"ok":1}'];
    const body = sources.map((source) => `{"index":{}}\n${source}\n`).join("");
    const { body: result } = await send(cluster.node(), "POST /partly/_bulk", body);
    const items = [400, 400, 400, 201].map((status) => ({ index: { status } }));
    expect(result).toMatchObject({ errors: true, items });
  });
});

describe("a search", () => {
  beforeAll(async () => {
    const settings = { number_of_shards: 3 };
    for (const [name, parity] of Object.entries({ even: 0, odd: 1 })) {
      const aliases = { small: { filter: { range: { n: { lt: 4 } } } } };
      await cluster.createIndex(`numbers-${name}`, { settings, aliases });
      const numbers = [0, 2, 4, 6].map((n) => n + parity);
      const lines = numbers.flatMap((n) => [{ index: { _id: n } }, { n }]);
      await send(cluster.node(), `POST /numbers-${name}/_bulk`, jsonLines(lines));
    }
  });

  it("sorts and paginates hits across the shards of several indices", async () => {
    const sort = { n: "desc" };
    expect(await idsOf("POST /numbers-*/_search", { sort, from: 1, size: 3 })).toEqual([
      "6",
      "5",
      "4",
    ]);
    expect(await idsOf("POST /numbers-*/_search", { sort, search_after: [2] })).toEqual(["1", "0"]);
  });

  it("applies an alias filter only to indices that are not requested directly by name", async () => {
    expect(await idsOf("GET /small/_search?sort=n")).toEqual(["0", "1", "2", "3"]);
    expect(await idsOf("GET /small,numbers-odd/_search?sort=n")).toEqual("0 1 2 3 5 7".split(" "));
  });

  it("expands a wildcard to hidden indices and aliases only if expand_wildcards asks for them", async () => {
    const aliases = {
      logs: { filter: { term: { n: 1 } } },
      "logs-secret": { filter: { term: { n: 2 } }, is_hidden: true },
    };
    await cluster.createIndex("logs-1", { settings: { hidden: true }, aliases });
    const lines = [1, 2, 3].flatMap((n) => [{ index: { _id: n } }, { n }]);
    await send(cluster.node(), "POST /logs-1/_bulk", jsonLines(lines));
    expect(await idsOf("GET /logs*/_search?sort=n")).toEqual(["1"]);
    expect(await idsOf("GET /logs*,logs-secret/_search?sort=n")).toEqual(["1", "2"]);
    expect(await idsOf("GET /logs*,logs-1/_search?sort=n")).toEqual(["1", "2", "3"]);
    expect(await idsOf("GET /logs*/_search?sort=n&expand_wildcards=all")).toEqual(["1", "2", "3"]);
  });
});

describe("an unsupported OpenSearch feature", () => {
  const requests: readonly (readonly [string, string, object | undefined, number, string])[] = [
    ["a suggester", "POST /_search", { suggest: { a: {} } }, 400, "[suggest] is not supported"],
    ["a pipeline", "PUT /a/_doc/1?pipeline=p", {}, 400, "[pipeline] is not supported"],
    ["custom routing", "PUT /a/_doc/1?routing=r", {}, 400, "[routing] is not supported"],
    ["a scripted update", "POST /a/_update/1", { script: "" }, 400, "[script] is not supported"],
    ["_rethrottle", "POST /_reindex/n1:1/_rethrottle", {}, 501, "cancel the task"],
    ["a search template", "POST /a/_search/template", {}, 501, "[_search]"],
    [
      "an unknown character filter",
      "POST /_analyze",
      { text: "a", char_filter: ["x"] },
      400,
      "char_filter [x]",
    ],
  ];

  it.each(requests)("gets an explanatory error: %s", async (...row) => {
    const [, line, body, status, words] = row;
    const response = await send(cluster.node(), line, body);
    expect([response.status, JSON.stringify(response.body)]).toEqual([
      status,
      expect.stringContaining(words),
    ]);
  });

  const indices: Readonly<Record<string, object>> = {
    "_routing.required": { mappings: { _routing: { required: true } } },
    "_source.enabled": { mappings: { _source: { enabled: false } } },
    "index.default_pipeline": { settings: { default_pipeline: "p" } },
  };

  it.each(Object.entries(indices))(
    "gets an error on indexing or search: the index option %s",
    async (key, body) => {
      const name = `has${key}`;
      await cluster.createIndex(name, body);
      const written = await send(cluster.node(), `PUT /${name}/_doc/1`, { t: "word" });
      const query = { match: { t: "word" } };
      const found = await send(cluster.node(), `POST /${name}/_search`, { query });
      const rejected = written.status === 400 ? written : found;
      expect([rejected.status, JSON.stringify(rejected.body)]).toEqual([
        400,
        expect.stringContaining(`[${key}`),
      ]);
    },
  );
});

describe("a search for words", () => {
  const text = { properties: { t: { type: "text" } } };
  const analysis = { analyzer: { default: { type: "whitespace" } } };
  const templates = [{ all: { match: "*", mapping: { type: "keyword" } } }];
  const indices = {
    dynamic_templates: { mappings: { dynamic_templates: templates } },
    "index.analysis": { settings: { analysis }, mappings: text },
  };

  it.each(Object.entries(indices))("obeys the index option %s", async (key, body) => {
    const name = `has${key}`;
    await cluster.createIndex(name, body);
    await send(cluster.node(), `PUT /${name}/_doc/1`, { t: "Two-Words" });
    for (const [t, count] of [
      ["Two-Words", 1],
      ["words", 0],
    ]) {
      const found = await send(cluster.node(), `POST /${name}/_count`, { query: { match: { t } } });
      expect(found.body).toMatchObject({ count });
    }
  });
});

it("a data node forwards cluster-level requests to a master, but not /metrics", async () => {
  expect((await send(cluster.node(), "GET /_cluster/health")).body).toMatchObject({
    number_of_data_nodes: 3,
  });
  expect((await send(cluster.node(), "HEAD /missing")).status).toBe(404);
  expect((await send(cluster.node(), "GET /metrics")).body).toContain("quidditch_node_ready 1");
});

it("the example and metric list in docs/documents.md match a running data node", async () => {
  const example = blockText("docs/documents.md", "curl -X PUT");
  const script = example.replaceAll("localhost:9200", cluster.node().url);
  const { stdout } = await promisify(execFile)("bash", ["-ec", script]);
  expect(stdout).toContain('"total":{"value":1,"relation":"eq"}');
  const { body } = await send<string>(cluster.node(), "GET /metrics");
  const served = body.match(/(?<=# TYPE )quidditch_node_\w+/g) ?? [];
  const listed =
    readFileSync("docs/documents.md", "utf8").match(/quidditch_node_(?!tls)\w+/g) ?? [];
  expect(served.sort()).toEqual(listed.sort());
});

it("every data node serves document requests while the only master is down", async () => {
  await untilReady(await cluster.launch("unused"));
  await cluster.createIndex("alone", { settings: { number_of_shards: 3 } });
  // Each node fetches the mappings of its copies once a second.
  await new Promise((resolve) => setTimeout(resolve, 2500));
  await cluster.master(0).kill();
  for (const node of cluster.nodes) {
    expect((await send(node, "POST /alone/_doc", { word: "yes" })).status).toBe(201);
    expect((await send(node, "GET /ready")).status).toBe(200);
  }
  expect(await idsOf("POST /alone/_search", { query: { match: { word: "yes" } } })).toHaveLength(4);
  expect((await send(cluster.node(), "GET /_cluster/health")).status).toBe(503);
});
