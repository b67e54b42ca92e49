/** Requests to an index with a block are rejected, except those that remove the block. */
import { afterEach, beforeEach, expect, it } from "vitest";

import { HttpHarness } from "../../../../support/api/http-harness.js";
import { indexCreate } from "../../../../support/state/commands.js";

let http: HttpHarness;

beforeEach(async () => {
  http = new HttpHarness();
  await http.start();
  for (const name of ["a", "b"]) http.controlPlane.accept(indexCreate(name));
});

afterEach(async () => {
  await http.stop();
});

it.each([
  [
    "changes but not reads",
    "read_only",
    ["DELETE /a", "DELETE /*", "POST /a/_close", "PUT /a/_alias/x"],
    "GET /a",
  ],
  [
    "changes and reads",
    "metadata",
    ["DELETE /a", "GET /a", "GET /a/_alias", "GET /_cat/indices"],
    "GET /b",
  ],
])("an index with a $1 block rejects %s", async (_case, block, rejected, allowed) => {
  expect((await http.sendJson(`PUT /a/_block/${block}`)).json).toEqual({
    acknowledged: true,
    shards_acknowledged: true,
    indices: [{ name: "a", blocked: true }],
  });
  const { state } = http.controlPlane;
  for (const request of rejected) {
    const { status, json } = await http.sendJson(request);
    expect({ request, status, json }).toMatchObject({
      status: 403,
      json: { error: { type: "cluster_block_exception" } },
    });
  }
  expect(http.controlPlane.state).toBe(state);
  expect((await http.sendJson(allowed)).status).toBe(200);
  const removal = { [`index.blocks.${block}`]: null };
  expect((await http.sendJson("PUT /a/_settings", removal)).status).toBe(200);
});

it("an index with a write block accepts metadata reads, alias changes and deletion", async () => {
  expect((await http.sendJson("PUT /a/_block/write")).status).toBe(200);
  const { custom } = http.controlPlane.state.indices.get("a")?.settings ?? {};
  expect(custom).toMatchObject({ "index.blocks.write": "true" });
  for (const request of ["GET /a", "PUT /a/_alias/x", "DELETE /a"]) {
    expect([request, (await http.sendJson(request)).status]).toEqual([request, 200]);
  }
});
