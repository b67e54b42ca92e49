/** Dangling shards that become an index again or go, as OpenSearch's clients ask for it. */
import { expect, it, onTestFinished } from "vitest";

import { HttpHarness } from "../../../../support/api/http-harness.js";

async function start(featureVersion?: number): Promise<HttpHarness> {
  const server = new HttpHarness();
  await server.start(featureVersion);
  onTestFinished(() => server.stop());
  server.reportDanglingIndex("lost", "n1");
  return server;
}

it.each([
  ["UUID", "lost-uuid"],
  ["name", "lost"],
])("POST /_dangling imports a dangling index by its %s", async (_case, name) => {
  const server = await start();
  const { status, json } = await server.sendJson(`POST /_dangling/${name}?accept_data_loss=true`);
  expect([status, json]).toEqual([200, { acknowledged: true }]);
  const index = server.controlPlane.state.indices.get("lost");
  expect(index?.uuid).toBe("lost-uuid");
  expect(index?.shards.map(({ inSync }) => inSync)).toEqual([["a"]]);
  expect(index?.shards[0]?.primaryTerm).toBeGreaterThanOrEqual(1_000_003);
});

it.each([
  ["UUID", "lost-uuid"],
  ["name", "lost"],
])("DELETE /_dangling discards a dangling index by its %s", async (_case, name) => {
  const server = await start();
  const { status, json } = await server.sendJson(`DELETE /_dangling/${name}?accept_data_loss=true`);
  expect([status, json]).toEqual([202, { acknowledged: true }]);
  const { tombstones, indices } = server.controlPlane.state;
  expect(tombstones.get("lost-uuid")).toMatchObject({ indexName: "lost", holders: { n1: [0] } });
  expect(indices.size).toBe(0);
});

it.each([
  [
    "POST /_dangling is rejected without accept_data_loss",
    "POST /_dangling/lost-uuid",
    400,
    /accept_data_loss must be set to true/,
  ],
  [
    "POST /_dangling is rejected for an unknown index",
    "POST /_dangling/none?accept_data_loss=true",
    400,
    /GET \/_dangling lists them/,
  ],
  [
    "DELETE /_dangling is rejected without accept_data_loss",
    "DELETE /_dangling/lost-uuid",
    400,
    /illegal_argument.*accept_data_loss must be set to true/,
  ],
  [
    "DELETE /_dangling is rejected with accept_data_loss=false",
    "DELETE /_dangling/lost-uuid?accept_data_loss=false",
    400,
    /must be set to true/,
  ],
  [
    "DELETE /_dangling is rejected for an unknown index",
    "DELETE /_dangling/none?accept_data_loss=true",
    400,
    /illegal_argument_exception.*No dangling index found for UUID \[none\]/,
  ],
] as const)("%s", async (_case, request, status, text) => {
  const server = await start();
  const answer = await server.sendJson(request);
  expect([answer.status, JSON.stringify(answer.json)]).toEqual([
    status,
    expect.stringMatching(text),
  ]);
  const { indices, tombstones } = server.controlPlane.state;
  expect([indices.size, tombstones.size]).toEqual([0, 0]);
});

it("DELETE /_dangling is rejected until the cluster is upgraded to a version that supports it", async () => {
  const server = await start(1);
  const answer = await server.sendJson("DELETE /_dangling/lost?accept_data_loss=true");
  expect(answer.status).toBe(400);
  expect(JSON.stringify(answer.json)).toContain("deleting dangling shards needs feature version 6");
});
