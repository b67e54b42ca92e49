/** A request changes only the documents and the indices that it names. */
import { afterAll, beforeAll, expect, it } from "vitest";

import { RemoteWorld } from "../compatibility/opensearch/names/remote-world.js";
import { caseOf, selectedBy, worldOf } from "../compatibility/opensearch/names/world.js";
import { diceOf } from "../support/node/dice.js";
import { JsonClient } from "../support/node/json-client.js";
import { ProcessCluster } from "../support/process-cluster.js";

const client = new JsonClient(30_000);
let cluster: ProcessCluster;
let url: string;

beforeAll(async () => {
  cluster = await ProcessCluster.start(1, 1);
  url = cluster.nodes[0]?.url ?? "";
});

afterAll(async () => {
  client.close();
  await cluster.close();
});

it.each([1, 2, 3])(
  "each change by query writes exactly the documents of a plain model (seed %i)",
  async (seed) => {
    const dice = diceOf(seed);
    const world = worldOf(dice);
    const remote = new RemoteWorld(url, world);
    await remote.create();
    for (let count = 0; count < 90; count++) {
      const kind = dice.pick(["delete", "update", "reindex"] as const);
      const drawn = caseOf(world, dice);
      const given = { ...drawn, skipsMissing: drawn.skipsMissing && kind !== "reindex" };
      const expected = selectedBy(world, given);
      const { status, ids } = await remote.change(kind, given);
      expect({ isAccepted: status === 200, ids }, JSON.stringify({ kind, given })).toEqual({
        isAccepted: expected !== undefined,
        ids: expected ?? [],
      });
    }
    await remote.remove();
  },
  120_000,
);

it("a change whose index name is empty changes no index", async () => {
  await client.send(url, "PUT /kept/_doc/1", { n: 1 });
  const stateOf = async (): Promise<unknown> => [
    (await client.send(url, "GET /kept"))?.body,
    (await client.send(url, "GET /kept/_doc/1"))?.body,
  ];
  await expect.poll(async () => JSON.stringify(await stateOf())).toContain('"long"');
  const before = await stateOf();
  const all = { query: { match_all: {} } };
  for (const [route, body] of [
    ["POST //_delete_by_query", all],
    ["POST //_update_by_query", all],
    ["PUT //_settings", { number_of_replicas: 5 }],
    ["PUT /_settings?index=", { number_of_replicas: 5 }],
    ["PUT //_mapping", { properties: { added: { type: "ip" } } }],
    ["PUT //_block/write"],
    ["POST //_close"],
    ["POST //_open"],
    ["PUT //_alias/added"],
    ["DELETE //_alias/added"],
  ] as const) {
    expect((await client.send(url, route, body))?.status, route).toBe(400);
  }
  expect(await stateOf()).toEqual(before);
  // A base address that ends with a slash gives such paths, too.
  expect((await client.send(url, "GET //_count"))?.body).toMatchObject({ count: 1 });
});

it("the table of all shards has the documents of a data stream", async () => {
  await client.send(url, "PUT /_index_template/logs", {
    index_patterns: ["logs"],
    data_stream: {},
  });
  await client.send(url, "POST /logs/_doc", { "@timestamp": "2027-01-01" });
  const rows = async (): Promise<unknown> =>
    (await client.send(url, "GET /_cat/shards?format=json&h=index,docs"))?.body;
  await expect
    .poll(rows, { timeout: 20_000 })
    .toContainEqual({ index: expect.stringContaining(".ds-logs") as string, docs: "1" });
});
