import { expect, it, onTestFinished } from "vitest";

import type { HttpDeps } from "../../../../src/node/server/http/http-deps.js";
import { startHttpServer } from "../../../../src/node/server/http/server.js";
import { VirtualClock } from "../../../support/virtual-clock.js";
import { silentLogger } from "../../../support/cluster/silent-logger.js";
import { JsonClient } from "../../../support/node/json-client.js";

it("a stopping HTTP server serves existing connections but refuses new ones", async () => {
  const host = "127.0.0.1";
  const options = { host, port: 0, advertiseHost: host, corsOrigins: [], security: undefined };
  const metrics = { httpRequest: () => undefined };
  const deps = { clock: new VirtualClock(), log: silentLogger, metrics } as unknown as HttpDeps;
  const server = await startHttpServer(options, deps);
  const probe = async (client: JsonClient): Promise<number | undefined> =>
    (await client.send(`http://${host}:${server.port}`, "GET /livez"))?.status;
  const [connected, late] = [new JsonClient(20_000), new JsonClient(20_000)];
  onTestFinished(() => {
    for (const client of [connected, late]) client.close();
  });
  expect(await probe(connected)).toBe(200);
  const stopped = server.stop();
  await new Promise(setImmediate);
  expect(await probe(late)).toBeUndefined();
  expect(await probe(connected)).toBe(200);
  await stopped;
});
