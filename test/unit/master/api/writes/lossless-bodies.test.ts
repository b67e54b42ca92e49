/** Bodies over HTTP: what a client sends is stored and returned completely, or rejected. */
import { once } from "node:events";
import { request, type IncomingMessage } from "node:http";
import { json } from "node:stream/consumers";
import { deflateRawSync, deflateSync, gzipSync } from "node:zlib";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { httpBodyBytesMax } from "../../../../../src/common/rest/limits.js";
import { itemsOf } from "../../../../../src/master/state/encoding/items.js";
import { HttpHarness } from "../../../../support/api/http-harness.js";

const now = "wait_for_active_shards=0";
/** Numbers that a JavaScript number rounds or shortens. */
const numbers =
  "[1524753829371840599,12345678901234567890,1.0,0.1000,-0,1e400,3.14159265358979323846]";

let http: HttpHarness;

beforeEach(async () => {
  http = new HttpHarness();
  await http.start();
});

afterEach(async () => {
  await http.stop();
});

async function accepted(request: string, body?: string): Promise<string> {
  const { status, text } = await http.send(request, body);
  expect([request, status, text]).toEqual([request, 200, expect.any(String)]);
  return text;
}

/** Status and reason of an error. */
async function refusal(
  request: string,
  body: string | Uint8Array<ArrayBuffer>,
  headers?: Record<string, string>,
): Promise<string> {
  const { status, text } = await http.send(request, body, headers);
  const { error } = JSON.parse(text) as { error?: { reason: string } };
  return `${String(status)} ${error?.reason ?? text}`;
}

describe("number precision in request bodies", () => {
  const meta = `"_meta":{"n":${numbers}}`;
  const aliases = `{"tenant":{"filter":{"terms":{"id":${numbers}}}}}`;
  const part = `{"mappings":{${meta}},"aliases":${aliases}}`;

  it("numbers in mappings and alias filters are returned as sent, in JSON and YAML", async () => {
    await accepted(`PUT /docs?${now}`, part);
    await accepted("PUT /docs/_mapping", '{"properties":{"a":{"type":"long","null_value":5.0}}}');
    const paths = ["/docs", "/docs/_mapping", "/_cluster/state/metadata", "/docs?pretty"];
    for (const path of paths) {
      const text = (await accepted(`GET ${path}`)).replace(/\s/g, "");
      expect([path, text]).toEqual([path, expect.stringContaining(`{"n":${numbers}}`)]);
    }
    expect(await accepted("GET /_alias/tenant")).toContain(`{"id":${numbers}}`);
    const yaml = await accepted("GET /docs?format=yaml");
    expect(yaml).toMatch(/id: *\n +- 1524753829371840599\n +- 12345678901234567890\n +- 1\.0\n/);
    expect(yaml).toMatch(/null_value: 5\.0\n/);
    expect(await accepted("GET /docs/_mapping?filter_path=*.mappings._meta.n")).toContain(numbers);
  });

  it("numbers in a template keep their digits in new indices and in all responses", async () => {
    await accepted("PUT /_component_template/c", `{"template":${part},"version":9007199254740993}`);
    await accepted(
      "PUT /_index_template/i",
      `{"index_patterns":"a*","composed_of":["c"],"priority":7.0,${meta}}`,
    );
    await accepted("PUT /_template/old", `{"index_patterns":"b*","order":1.0,${part.slice(1)}`);
    const component = await accepted("GET /_component_template/c");
    expect(component).toContain('"version":9007199254740993');
    expect(await accepted("GET /_index_template/i")).toMatch(/"n":\[15.*"priority":7[,}]/);
    await accepted(`PUT /a1?${now}`, "{}");
    await accepted(`PUT /b1?${now}`, "{}");
    const requests = [
      ...["GET /_component_template/c", "GET /_template/old", "GET /a1", "GET /b1"],
      ...["POST /_index_template/_simulate/i", "POST /_index_template/_simulate_index/a2"],
      "GET /_cluster/state/metadata",
    ];
    for (const request of requests) {
      const text = await accepted(request);
      expect([request, text]).toEqual([request, expect.stringContaining(`{"n":${numbers}}`)]);
      if (!request.includes("_cluster")) expect(text).toContain(`{"id":${numbers}}`);
    }
  });

  it("numbers in settings and routing values keep their digits", async () => {
    const key = "cluster.routing.allocation.disk.watermark.low";
    await accepted("PUT /_cluster/settings", `{"persistent":{"${key}":0.850}}`);
    expect(await accepted("GET /_cluster/settings?flat_settings")).toContain(`"${key}":"0.850"`);
    await accepted(`PUT /docs?${now}`);
    await accepted("PUT /docs/_alias/t", '{"routing":1524753829371840599}');
    expect(await accepted("GET /_alias/t")).toContain('"search_routing":"1524753829371840599"');
  });

  it("numbers in a YAML body keep their digits, as values and as keys", async () => {
    const yaml = { "content-type": "application/yaml", accept: "application/json" };
    const filter =
      "{terms: {1524753829371840599: [1524753829371840599, 1.0, +5, .5, 0xff, 1e400]}}";
    const { status } = await http.send(`PUT /y?${now}`, `aliases: {t: {filter: ${filter}}}`, yaml);
    expect(status).toBe(200);
    expect(await accepted("GET /_alias/t")).toContain(
      '{"terms":{"1524753829371840599":[1524753829371840599,1.0,5,0.5,255,1e400]}}',
    );
    const text = "aliases:\n  t: {filter: {term: {id: .inf}}}";
    expect(await refusal(`PUT /z?${now}`, text, yaml)).toMatch(
      /^400 .*line 2, column 27: .*`\.inf`/,
    );
  });

  it("numbers that an older release would round are rejected until the rolling upgrade is finished", async () => {
    await http.stop();
    http = new HttpHarness();
    await http.start(6);
    await accepted(`PUT /docs?${now}`, '{"aliases":{"a":{"filter":{"term":{"id":5}}}}}');
    const requests = [
      [`PUT /b?${now}`, `{"aliases":${aliases}}`],
      [`PUT /b?${now}`, `{"mappings":{${meta}}}`],
      ["PUT /docs/_alias/t", '{"filter":{"term":{"id":1524753829371840599}}}'],
      ["PUT /docs/_mapping", `{${meta}}`],
      ["PUT /_component_template/c", `{"template":${part}}`],
      ["PUT /_template/c", '{"index_patterns":"a","version":1524753829371840599}'],
    ] as const;
    const before = [...itemsOf(http.controlPlane.state)];
    for (const [request, body] of requests) {
      expect([request, await refusal(request, body)]).toEqual([
        request,
        expect.stringMatching(
          /^400 the number 1524753829371840599 needs feature version 7.*quidditch-admin upgrade finish/,
        ),
      ]);
    }
    expect([...itemsOf(http.controlPlane.state)]).toEqual(before);
  });

  it("1.0 is stored as 1, as in older releases, until the rolling upgrade is finished", async () => {
    await http.stop();
    http = new HttpHarness();
    await http.start(6);
    const given = "[1.0,100.50,0.0000001,2.5e3,-0]";
    await accepted(`PUT /docs?${now}`, `{"mappings":{"_meta":{"n":${given}}}}`);
    const { mappings } = http.controlPlane.state.indices.get("docs") ?? {};
    expect(mappings).toBe('{"_meta":{"n":[1,100.5,1e-7,2500,0]}}');
  });
});

describe("a duplicate key in a JSON object", () => {
  it.each([
    [`PUT /a?${now}`, '{"settings":{},"settings":{}}', 16, "settings"],
    [`PUT /a?${now}`, '{"mappings":{"properties":{"f":{"type":"long"},"f":{}}}}', 48, "f"],
    ["PUT /docs/_settings", '{"index":{"a":1,"a":1}}', 17, "a"],
    ["PUT /docs/_mapping", '{"dynamic":true,"dynamic":false}', 17, "dynamic"],
    ["PUT /docs/_alias/a", '{"routing":1,"routing":2}', 14, "routing"],
    ["POST /_aliases", '{"actions":[],"actions":[]}', 15, "actions"],
    ["PUT /_index_template/t", '{"priority":1,"priority":2}', 15, "priority"],
    ["PUT /_component_template/t", '{"template":{"a":{},"a":{}}}', 21, "a"],
    ["PUT /_template/t", '{"order":1,"order":2}', 12, "order"],
    ["POST /_index_template/_simulate", '{"priority":1,"priority":2}', 15, "priority"],
    ["PUT /_cluster/settings", '{"transient":{},"transient":{}}', 17, "transient"],
    ["POST /_cluster/reroute", '{"commands":[],"commands":[]}', 16, "commands"],
    ["POST /_cluster/allocation/explain", '{"index":"a","index":"b"}', 14, "index"],
    ["POST /_search", '{"size":0,"size":0}', 11, "size"],
  ])('is rejected by %s (duplicate key: "$3")', async (request, body, column, key) => {
    const place = `line 1, column ${String(column)}: the key [${key}] appears twice`;
    expect(await refusal(request, body)).toContain(`400 the request body is not JSON: ${place}`);
  });
});

it("the body of a GET request is parsed and checked like any other body", async () => {
  await accepted(`PUT /docs?${now}`, '{"settings":{"number_of_shards":2}}');
  const path = "/_cluster/allocation/explain";
  const explained = async (body: string): Promise<unknown> => {
    const headers = { "content-type": "application/json", "content-length": body.length };
    const sent = request({ port: http.port, path, headers }).end(body);
    const [answer] = (await once(sent, "response")) as [IncomingMessage];
    return json(answer);
  };
  const asked = { index: "docs", shard: 1, primary: true };
  expect(await explained('{"index":"docs","shard":1.0,"primary":true}')).toMatchObject(asked);
  expect(await explained('{"shard":1,"shard":2}')).toMatchObject({ status: 400 });
  expect(await explained("x".repeat(2 * httpBodyBytesMax))).toMatchObject({ status: 413 });
});

it("the error for an oversized body states the size limit", async () => {
  const reason = await refusal("PUT /docs", " ".repeat(httpBodyBytesMax + 1));
  expect(reason).toMatch(/^413 .*more than 1048576 bytes; split it/);
});

describe("a request body", () => {
  const body = '{"settings":{"number_of_shards":2}}';
  const encoded = (encoding: string): Record<string, string> => ({ "content-encoding": encoding });

  it.each([
    ["gzip", "gzip", gzipSync(body)],
    ["gzip", "GZIP", gzipSync(body)],
    ["zlib", "deflate", deflateSync(body)],
    ["raw deflate", "deflate", deflateRawSync(body)],
    ["uncompressed", "identity", Buffer.from(body)],
  ])("is accepted in %s format with Content-Encoding: %s", async (_format, encoding, bytes) => {
    const { status } = await http.send(`PUT /a?${now}`, bytes, encoded(encoding));
    expect(status).toBe(200);
    expect(http.controlPlane.state.indices.get("a")?.settings.numberOfShards).toBe(2);
  });

  it.each([
    [
      "too large after decompression",
      "gzip",
      gzipSync(Buffer.alloc(200 * httpBodyBytesMax)),
      /^413 .*1048576 bytes/,
    ],
    [
      "truncated gzip",
      "gzip",
      gzipSync(body).subarray(0, -9),
      /^400 .*not valid gzip: unexpected end/,
    ],
    [
      "labeled as gzip but not compressed",
      "gzip",
      Buffer.from(body),
      /^400 .*not valid gzip: incorrect header/,
    ],
    ["in an unsupported Content-Encoding", "br", Buffer.from(body), /^415 .*\[br\].*use \[gzip\]/],
    ["compressed twice", "gzip, gzip", gzipSync(gzipSync(body)), /^415 .*use \[gzip\]/],
  ])("is rejected if it is %s", async (_what, encoding, bytes, reason) => {
    expect(await refusal(`PUT /a?${now}`, bytes, encoded(encoding))).toMatch(reason);
    expect(http.controlPlane.state.indices.has("a")).toBe(false);
  });
});

it.each([",", "a, b,", " ", '[","]'])(
  "an index.analysis setting keeps the string value %j unchanged",
  async (text) => {
    const analysis = {
      tokenizer: { t: { type: "pattern", pattern: text } },
      char_filter: { c: { type: "pattern_replace", pattern: "x", replacement: text } },
      filter: { f: { type: "stop", stopwords: [] }, g: { type: "stop", stopwords: ["a"] } },
    };
    const settings = { analysis };
    await accepted(`PUT /a?${now}`, JSON.stringify({ settings }));
    await accepted("PUT /_template/t", JSON.stringify({ index_patterns: ["b"], settings }));
    await accepted(`PUT /b?${now}`);
    const shown = { settings: { index: settings } };
    expect(JSON.parse(await accepted("GET /a,b/_settings"))).toMatchObject({ a: shown, b: shown });
    expect(JSON.parse(await accepted("GET /a/_settings?flat_settings"))).toMatchObject({
      a: { settings: { "index.analysis.tokenizer.t.pattern": text } },
    });
  },
);
