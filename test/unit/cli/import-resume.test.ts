/** `index import` resumes after failures of its first and last requests. */
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";

import { runAdminInProcess } from "../../support/cli/admin-in-process.js";

type Reply = readonly [status: number, body: object];

const found: Reply = [200, { logs: { settings: { "index.uuid": "u" } } }];
const missing: Reply = [404, {}];
const exists: Reply = [400, { error: { type: "resource_already_exists_exception" } }];
const success: Reply = [200, { count: 0, items: [] }];

/** Returns true for each run that succeeds. `script` has the first replies for the index. */
async function importTwice(script: Readonly<Record<string, Reply[]>>): Promise<boolean[]> {
  const server = createServer(({ url = "", method = "" }, reply) => {
    const isForIndex = /^\/logs(\?|$)/.test(url);
    const [status, body] = isForIndex ? (script[method]?.shift() ?? found) : success;
    reply.writeHead(status).end(JSON.stringify(body));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const directory = mkdtempSync(join(tmpdir(), "import-"));
  onTestFinished(() => {
    server.close();
    rmSync(directory, { recursive: true });
  });
  const file = join(directory, "logs");
  writeFileSync(file, '{"index":{"_id":"1"}}\n{}\n');
  const url = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const run = async (): Promise<boolean> =>
    (await runAdminInProcess("index", "import", "logs", file, "--url", url)).code === 0;
  return [await run(), await run()];
}

it("resumes if the last check of the index has failed", async () => {
  expect(await importTwice({ GET: [missing, found, [500, {}]] })).toEqual([false, true]);
});

it("resumes if the request of the previous run creates the index late", async () => {
  const results = await importTwice({ GET: [missing, missing], PUT: [[503, {}], exists] });
  expect(results).toEqual([false, true]);
});

it("rejects an index that another client has just created", async () => {
  expect(await importTwice({ GET: [missing], PUT: [exists] })).toEqual([false, false]);
});
