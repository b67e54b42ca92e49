/** Tests the `health` command with a daemon that is ready, not ready, silent, or absent. */
import { createServer, type RequestListener } from "node:http";
import { once } from "node:events";
import { expect, it, onTestFinished } from "vitest";

import { probeHealth } from "../../../../src/common/host/health-probe.js";

async function listening(answer: RequestListener): Promise<number> {
  const server = createServer(answer).listen(0, "127.0.0.1");
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  await once(server, "listening");
  const address = server.address();
  return typeof address === "object" && address !== null ? address.port : 0;
}

const ask = (port: number, timeoutMs = 3000): Promise<string | undefined> =>
  probeHealth({ http: { host: "127.0.0.1", port }, timeoutMs });

it("the health command succeeds if /ready answers with status 200", async () => {
  const asked: (string | undefined)[] = [];
  const port = await listening((request, response) => {
    asked.push(request.url);
    response.end('{"ready":true}');
  });
  expect(await ask(port)).toBeUndefined();
  expect(asked).toEqual(["/ready"]);
});

it("the health command reports why a master is not ready if /ready returns 503", async () => {
  const port = await listening((_, response) => {
    response.writeHead(503).end('{"ready":false,"reasons":["no leader is known"]}');
  });
  expect(await ask(port)).toMatch(/^127\.0\.0\.1:\d+ is not ready: .*no leader is known/);
});

it("the health command names the address after a timeout or a refused connection", async () => {
  const silent = await listening(() => undefined);
  expect(await ask(silent, 20)).toBe(
    `no response from 127.0.0.1:${String(silent)}: timeout. To wait longer, use --timeout`,
  );
  expect(await ask(1)).toMatch(/no response from 127\.0\.0\.1:1: connection refused/);
});
