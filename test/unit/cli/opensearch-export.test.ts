/** `index export` from a server that responds like OpenSearch with basic authentication. */
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";

import { runAdminInProcess } from "../../support/cli/admin-in-process.js";

const settings = { "index.number_of_shards": "2", "index.uuid": "u", "index.version.created": "1" };
const definition = JSON.stringify({ logs: { settings, mappings: {} } });

function page(hit: string, successful = 1): string {
  return `{"_shards":{"total":1,"successful":${successful}},"hits":{"hits":[${hit}]}}`;
}

/** The end of each expected path, with its response. */
const exchanges = [
  ["/", "{}"],
  ["/logs?flat_settings=true", definition],
  ["/_refresh", "{}"],
  ["/_count", '{"count":2}'],
  ["_shards:0", page('{"_id":"a","_source":\n{/* } */"n":\r\n1.0,"u":"//\\\\"}\n,"sort":[0]}')],
  ["_shards:0", page("")],
  ["_shards:1", page("", 0)],
  ["_shards:1", page('{"_id":"b","_routing":"r","_source":{},"sort":[0]}')],
  ["_shards:1", page("")],
  ["/logs?flat_settings=true", definition],
];

it("reads each shard, repeats an incomplete page, and writes each source in one line", async () => {
  const server = createServer(({ url = "", headers }, reply) => {
    const [end = "", body] = exchanges.shift() ?? [];
    const isExpected = url.endsWith(end) && headers.authorization === `Basic ${btoa("ann:a b")}`;
    reply.writeHead(isExpected ? 200 : 401).end(body);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const directory = mkdtempSync(join(tmpdir(), "export-"));
  onTestFinished(() => {
    server.close();
    rmSync(directory, { recursive: true });
  });
  const [file, password] = [join(directory, "logs"), join(directory, "password")];
  writeFileSync(password, "a b\r\n", { mode: 0o600 });
  const url = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const flags = ["--url", url, "--user", "ann", "--password-file", password];
  expect((await runAdminInProcess("index", "export", "logs", file, ...flags)).code).toBe(0);
  expect(readFileSync(file, "utf8").replace(/ +/, "").trim().split("\n")).toEqual([
    '{"documents":2,"settings":{"index.number_of_shards":"2"},"mappings":{}}',
    '{"index":{"_id":"a"}}',
    '{"n":1.0,"u":"//\\\\"}',
    '{"index":{"_id":"b","routing":"r"}}',
    "{}",
  ]);
});
