/** A restore to a later moment has documents with fields that the snapshot's mapping lacks. */
import { expect, it, onTestFinished } from "vitest";

import { send } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";

it("guesses the fields that are newer than the snapshot again", async () => {
  const cluster = await ProcessCluster.start(1, 1);
  onTestFinished(() => cluster.close());
  const call = async (route: string, body?: object): Promise<unknown> => {
    const response = await send(cluster.node(), route, body);
    expect(response.status, JSON.stringify(response.body)).toBeLessThan(300);
    return response.body;
  };
  await cluster.createIndex("books", { settings: { number_of_shards: 1, number_of_replicas: 0 } });
  await call("PUT /books/_doc/1", { title: "one" });
  await call("PUT /_snapshot/backups", { type: "fs", settings: { location: "backups" } });
  await call("PUT /_snapshot/backups/first?wait_for_completion=true");
  await call("PUT /books/_doc/2", { pages: 100 });
  await call("POST /_snapshot/backups/first/_restore?wait_for_completion=true", {
    point_in_time: "latest",
    rename_pattern: "books",
    rename_replacement: "copy",
  });
  const query = { range: { pages: { gt: 20 } } };
  expect(await call("POST /copy/_count", { query })).toMatchObject({ count: 1 });
  await expect
    .poll(() => call("GET /copy/_mapping"), { timeout: 60_000 })
    .toMatchObject({ copy: { mappings: { properties: { pages: { type: "long" } } } } });
});
