/** The calls of DataService for documents, as Go coordination nodes send them. */
import { credentials, type MethodDefinition, status } from "@grpc/grpc-js";
import { afterAll, beforeAll, expect, it } from "vitest";

import { unaryCall } from "../../src/common/net/protocol/grpc-client.js";
import { wire } from "../../src/common/net/protocol/load.js";
import { shardOf } from "../../src/node/library/routing/routing.js";
import { jsonLines, send } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { plainStructOf } from "../support/node/structs.js";

let cluster: ProcessCluster;

beforeAll(async () => {
  cluster = await ProcessCluster.start(1, 2);
  await cluster.createIndex("books", { settings: { number_of_shards: 2 } });
});

afterAll(() => cluster.close());

/** Uses the default limits of a gRPC client. */
async function call<Response>(
  name: keyof typeof wire.DataService.service,
  request: object,
  at = 0,
): Promise<Response> {
  const client = new wire.DataService(cluster.node(at).grpcAddress, credentials.createInsecure());
  const method = wire.DataService.service[name] as unknown as MethodDefinition<object, Response>;
  const { signal } = new AbortController();
  return unaryCall(client, method, { request, deadline: Date.now() + 20_000, signal }).finally(
    () => {
      client.close();
    },
  );
}

function placeOf(id: string): object {
  return { index_name: "books", shard_id: shardOf(id, 2), doc_id: id };
}

function queryOf(query: object): Buffer {
  return Buffer.from(JSON.stringify(query));
}

it("a document can be stored, replaced, read and deleted over gRPC through any node", async () => {
  const source = { flags: [true, false, null], nested: { empty: "", zero: 0 }, title: "Zoë" };
  const document = plainStructOf(JSON.stringify(source));
  expect(await call("GetNodeStats", {})).not.toHaveProperty("coordination_call_age_ms");
  for (const at of [0, 1]) {
    expect(await call("IndexDocument", { ...placeOf("a"), document }, at)).toMatchObject({
      acknowledged: true,
      version: at + 1,
    });
  }
  expect(await call("GetNodeStats", {})).toHaveProperty("coordination_call_age_ms");
  expect((await send(cluster.node(), "GET /books/_doc/a")).body).toMatchObject({ _source: source });
  expect(await call("GetDocument", placeOf("a"), 1)).toMatchObject({ found: true, document });
  expect(await call("DeleteDocument", placeOf("a"))).toMatchObject({ found: true });
  expect(await call("DeleteDocument", placeOf("a"))).toMatchObject({ found: false });
  expect(await call("GetDocument", placeOf("a"))).toMatchObject({ found: false });
});

it("a bulk write sent to one shard rejects only the documents whose IDs route to another shard", async () => {
  const ids = ["b", "c", "d", "e"];
  const items = ids.map((id) => ({ doc_id: id, document: plainStructOf(`{"n":"${id}"}`) }));
  const response = await call("BulkIndex", { index_name: "books", shard_id: 0, items });
  const own = ids.filter((id) => shardOf(id, 2) === 0);
  expect(response).toMatchObject({
    has_errors: true,
    items: ids.map((id) => ({ acknowledged: own.includes(id) })),
  });
  const shard = { index_name: "books", shard_id: 0 };
  const query = { exists: { field: "n" } };
  expect(await call("Count", { ...shard, query: queryOf({ query }) })).toEqual({
    count: own.length,
  });
  expect(
    await call("Search", { ...shard, query: queryOf(query), sort: ["n.keyword:desc"], size: 1 }),
  ).toMatchObject({
    hits: { total: { value: own.length }, hits: [{ id: own.at(-1) }] },
  });
});

it("a search omits hits that exceed the gRPC message limit, but counts them all", async () => {
  await cluster.createIndex("large", { mappings: { dynamic: false } });
  const source = { numbers: Array.from({ length: 20_000 }, () => 1) };
  const lines = Array.from({ length: 30 }, () => [{ index: {} }, source]).flat();
  await send(cluster.node(), "POST /large/_bulk", jsonLines(lines));
  type Found = { hits: { total: { value: number }; hits: unknown[] } };
  const { hits } = await call<Found>("Search", { index_name: "large" });
  expect([hits.total.value, hits.hits.length]).toEqual([30, 19]);
});

it("a query error never says 'not found', which Go clients read as a missing document", async () => {
  const query = queryOf({ "not found": {} });
  await expect(call("Search", { index_name: "books", query })).rejects.toMatchObject({
    code: status.INVALID_ARGUMENT,
    details: expect.stringContaining("query [missing] is not supported") as unknown,
  });
});

it.each([
  ["objects", '{"a":', "}"],
  ["arrays", "[", "]"],
])("gRPC returns a document's deeply nested %s as JSON text", async (name, open, close) => {
  const nested = (count: number): string => `${open.repeat(count)}1${close.repeat(count)}`;
  await cluster.createIndex(name, {});
  expect((await send(cluster.node(), `PUT /${name}/_doc/1`, `{"a":${nested(99)}}`)).status).toBe(
    201,
  );
  for (const method of ["GetDocument", "Search"] as const) {
    const response = await call(method, { index_name: name, doc_id: "1" });
    expect(JSON.stringify(response)).toContain(`"stringValue":${JSON.stringify(nested(70))}`);
  }
});
