/** Data streams over HTTP. test/compatibility/opensearch/documents compares the responses with OpenSearch. */
import { afterEach, beforeEach, expect, it } from "vitest";

import { HttpHarness } from "../../../../support/api/http-harness.js";
import { snapshotNode } from "../../../../support/state/snapshot-commands.js";

const [first, second] = [".ds-logs-000001", ".ds-logs-000002"];
let http: HttpHarness;

async function ok(request: string, body?: object): Promise<object> {
  const { status, json } = await http.sendJson(request, body);
  expect(status, JSON.stringify(json)).toBe(200);
  return json as object;
}

beforeEach(async () => {
  http = new HttpHarness();
  await http.start();
  http.controlPlane.accept(snapshotNode("n3"));
  // Without allocation, no request waits for shards.
  await ok("PUT /_cluster/settings", {
    persistent: { "cluster.routing.allocation.enable": "none" },
  });
  const template = { aliases: { all: {} } };
  await ok("PUT /_index_template/logs", { index_patterns: ["logs"], data_stream: {}, template });
  await ok("PUT /_data_stream/logs");
  await ok("POST /logs/_rollover");
  await ok("PUT /books");
});

afterEach(() => http.stop());

it("an expression includes or excludes all indices of a stream", async () => {
  const selections = {
    _all: [first, second, "books"],
    "*": [first, second, "books"],
    "l*": [first, second],
    "*,-l*": ["books"],
    "*,-logs": ["books"],
    [`l*,-${first}`]: [second],
    "*01": [],
  };
  for (const [expression, names] of Object.entries(selections)) {
    expect(Object.keys(await ok(`GET /${expression}/_settings`)), expression).toEqual(names);
  }
});

it("patterns neither close nor delete a stream, and do not remove its alias", async () => {
  await ok("DELETE /.ds-*/_alias/*");
  for (const pattern of ["*", "_all", "l*"]) {
    await ok(`POST /${pattern}/_close`);
    await ok(`DELETE /${pattern}`);
  }
  const indices = http.controlPlane.state.indices.sortedValues();
  expect(indices.map(({ name, state, aliases }) => [name, state, aliases])).toEqual([
    [first, "open", { logs: "" }],
    [second, "open", { logs: "" }],
  ]);
});

it("a rejected request changes no index of the stream", async () => {
  const rejects = async (request: string, text: string): Promise<void> => {
    const { version } = http.controlPlane.state;
    expect((await http.send(request)).text).toContain(text);
    expect(http.controlPlane.state.version).toBe(version);
  };
  await rejects("DELETE /logs", "use /_data_stream/logs");
  await rejects("DELETE /*?expand_wildcards=all", "is the write index");
  await rejects("POST /all/_close", "is the write index");
  await rejects("PUT /logs", "creates data streams only");
  await ok(`PUT /${first}/_settings`, { "index.blocks.delete": true });
  await rejects("DELETE /_data_stream/logs", "cluster_block_exception");
  await ok("PUT /_cluster/settings", { persistent: { "action.destructive_requires_name": true } });
  await rejects("DELETE /_data_stream/*", "not allowed");
});

it("as in release 0.6, each name that is not a stream gets 404", async () => {
  for (const name of ["books", "all", "missing"]) {
    for (const suffix of ["", "/_stats", "/_stats?ignore_unavailable=true"]) {
      expect((await http.send(`GET /_data_stream/${name}${suffix}`)).status).toBe(404);
    }
  }
});

it("as in release 0.6, a template can have an invalid timestamp field", async () => {
  for (const field of ["at", {}, { name: 3 }, { name: "" }, null]) {
    const body = { index_patterns: ["bad"], data_stream: { timestamp_field: field } };
    await ok("PUT /_index_template/bad", body);
    await ok("POST /_index_template/_simulate_index/bad");
    expect((await http.send("PUT /_data_stream/bad")).text).toContain("[bad] has an invalid");
  }
});
