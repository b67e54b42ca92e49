/** `index export` and `index import` against a real node. */
import { once } from "node:events";
import { appendFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { createServer, request as sendRequest } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";

import { exitCode } from "../../src/common/base/errors.js";
import { batchDocumentsCountMax } from "../../src/cli/transfer/limits.js";
import { type AdminRun, startAdmin } from "../support/admin-program.js";
import { runAdminInProcess } from "../support/cli/admin-in-process.js";
import { jsonLines, send } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { addSecuredNode, startSecured } from "../support/node/credentials.js";
import { runBlock } from "../support/page-commands.js";

const exact =
  '{"price": 1.10,"serial":9007199254740993,"title":"\\u00e4\\n\\"}\u2028","2":1,"more":' +
  '[0.12345678901234567890123,123456789012345678901234567890,1E+2,-0,null,true,{"_source":"7"}]}';
const oddId = 'ä/"😀 1';
const booksCount = batchDocumentsCountMax + 100;
const small = jsonLines([
  { documents: 2, settings: { index: { number_of_replicas: 0 } } },
  { index: { _id: "1" } },
  { title: "Käse" },
  { create: {} },
  { title: "Brot" },
]);
let cluster: ProcessCluster;

beforeAll(async () => {
  cluster = await ProcessCluster.start(1, 1);
  await cluster.createIndex("books", {
    settings: { number_of_shards: 3, number_of_replicas: 0, max_result_window: 900 },
    mappings: { properties: { serial: { type: "long" }, title: { type: "keyword" } } },
  });
  const plain = Array.from({ length: booksCount - 1 }, (_, at) => [
    { index: { _id: at } },
    { serial: at },
  ]);
  const body = `${jsonLines([...plain.flat(), { index: { _id: oddId } }])}${exact}\n`;
  expect(await call("POST /books/_bulk", body)).toMatchObject({ errors: false });
});

afterAll(() => cluster.close());

async function call(route: string, body?: unknown): Promise<unknown> {
  return (await send(cluster.node(), route, body)).body;
}

function pathOf(file: string): string {
  return join(cluster.directory, file);
}

/** `line` has the form `export INDEX FILE`. */
function argumentsOf(line: string, url: string): string[] {
  const [command = "", index = "", file = ""] = line.split(" ");
  return ["index", command, index, pathOf(file), "--url", url];
}

function run(line: string): Promise<AdminRun> {
  return runAdminInProcess(...argumentsOf(line, cluster.node().url));
}

/** Ends the program when the node has handled the second request whose path contains `part`. */
async function interrupt(line: string, part: string): Promise<void> {
  let count = 0;
  const proxy = createServer((request, reply) => {
    const { url = "", method, headers } = request;
    const forwarded = sendRequest(cluster.node().url + url, { method, headers }, (response) => {
      if (url.includes(part) && ++count === 2) {
        response.resume();
        admin.interrupt();
      } else response.pipe(reply.writeHead(response.statusCode ?? 0));
    });
    request.pipe(forwarded);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const admin = startAdmin(argumentsOf(line, `127.0.0.1:${(proxy.address() as AddressInfo).port}`));
  const { stderr } = await admin.done;
  proxy.close();
  expect(stderr).toContain("interrupted: to resume, repeat the command");
}

it("the commands in docs/backup.md copy the mapping, the settings and the exact sources", async () => {
  const { url } = cluster.node();
  await call("PUT /books/_settings", { "index.blocks.write": true });
  const { stdout } = await runBlock("docs/backup.md", "index export books", {
    directory: cluster.directory,
    replaced: { "http://localhost:9200": url },
  });
  expect(stdout).toContain(`imported ${booksCount} documents into books-copy`);
  expect(await call("GET /books-copy?flat_settings=true")).toMatchObject({
    "books-copy": {
      mappings: { properties: { serial: { type: "long" }, title: { type: "keyword" } } },
      settings: { "index.number_of_shards": "3", "index.max_result_window": "900" },
    },
  });
  expect(await call("GET /books-copy/_count")).toMatchObject({ count: booksCount });
  const response = await fetch(`${url}/books-copy/_doc/${encodeURIComponent(oddId)}`);
  expect(await response.text()).toContain(`"_source":${exact}`);
  expect((await run("import books-copy books.ndjson")).stderr).toContain("already exists");
});

it("both commands resume, and the export keeps the documents of its start", async () => {
  await call("PUT /books/_settings", { "index.blocks.write": false });
  await run("export books whole");
  await interrupt("export books resumed", "_search?");
  expect(existsSync(pathOf("resumed"))).toBe(false);
  expect((await run("import early resumed.part")).stderr).toContain("the export is incomplete");
  appendFileSync(pathOf("resumed.part"), '{"index":{"_i');
  await call("DELETE /books/_doc/999");
  expect((await run("export books resumed")).stderr).toContain("resuming the export");
  expect(readFileSync(pathOf("resumed")).equals(readFileSync(pathOf("whole")))).toBe(true);

  await interrupt("import resumed resumed", "_bulk");
  const { stderr } = await run("import resumed resumed");
  expect(stderr).toContain(`resuming the import after ${batchDocumentsCountMax} documents`);
  expect(await call("GET /resumed/_count")).toMatchObject({ count: booksCount });
});

it("an export continues with a warning after its point in time has ended", async () => {
  await interrupt("export books-copy late", "_search?");
  await call("DELETE /_search/point_in_time/_all");
  const { stdout, stderr } = await run("export books-copy late");
  expect(stderr).toContain("the point in time has ended");
  expect(stdout).toContain(`exported ${booksCount} documents`);
});

it("an import rejects custom routing before it creates the index", async () => {
  writeFileSync(pathOf("routed"), small.replace('"_id"', '"routing"'));
  expect((await run("import routed routed")).stderr).toContain("line 2: [routing] is not");
  expect(await call("GET /routed")).toMatchObject({ status: 404 });
});

it("an export writes no file if the index cannot be read", async () => {
  await cluster.createIndex("shut", { settings: { number_of_replicas: 0, "blocks.read": true } });
  expect((await run("export shut shut")).stderr).toContain("cluster_block_exception");
  expect(existsSync(pathOf("shut"))).toBe(false);
});

it("an import accepts values that the present mapping would reject", async () => {
  const settings = { number_of_replicas: 0, "mapping.total_fields.limit": 5 };
  await cluster.createIndex("errors", { settings });
  await call("PUT /errors/_doc/1", { client: { ip: "unknown" }, a: 1, b: 2, c: 3, outside: 1 });
  await call("PUT /errors/_doc/2", { client: { ip: "10.0.0.1" } });
  const properties = {
    "client.ip": { type: "ip" },
    a: { type: "object" },
    ip: { type: "alias", path: "client.ip" },
  };
  const changed = await call("PUT /errors/_mapping", { dynamic: "strict", properties });
  expect(changed).toEqual({ acknowledged: true });
  await run("export errors errors");
  expect(await run("import restored errors")).toMatchObject({ code: 0 });
  const { errors } = (await call("GET /errors/_mapping")) as { errors: unknown };
  expect(await call("GET /restored/_mapping")).toEqual({ restored: errors });
  for (const term of [{ ip: "10.0.0.0/8" }, { _ignored: "client.ip" }]) {
    expect(await call("POST /restored/_count", { query: { term } })).toMatchObject({ count: 1 });
  }
});

it.each([
  ["fits", ["serial"], true],
  ["misfit", "client.ip", false],
  ["sibling", ["serial", "client.port"], false],
])(
  "an import reads a sorted index from the script of release 0.6: %s",
  async (name, field, isKept) => {
    const client = { properties: { ip: { type: "ip" }, port: { type: "long" } } };
    const mappings = { properties: { client, serial: { type: "long" } } };
    const header = { settings: { "index.sort.field": field }, mappings };
    writeFileSync(
      pathOf(name),
      jsonLines([header, { index: { _id: "1" } }, { client: { ip: "-" } }]),
    );
    const { code, stderr } = await run(`import ${name} ${name}`);
    expect(code, stderr).toBe(0);
    expect(stderr.includes("index.sort.field")).toBe(!isKept);
    expect(await call(`GET /${name}/_mapping`)).toMatchObject({ [name]: { mappings } });
    expect(await call(`GET /${name}/_source/1`)).toEqual({ client: { ip: "-" } });
  },
);

it("an import notices each truncation before it creates the index", async () => {
  for (const bytes of [Buffer.from(small.trimEnd()), gzipSync(small)]) {
    for (let length = 0; length < bytes.length; length++) {
      writeFileSync(pathOf("cut"), bytes.subarray(0, length));
      expect((await run("import cut cut")).code, `${length} bytes`).toBe(exitCode.dataRefused);
    }
  }
  expect(await call("GET /cut")).toMatchObject({ status: 404 });
});

it.each([
  ["windows", `\uFEFF${small.replaceAll("\n", "\r\n\r\n").trimEnd()}`],
  ["utf-16", Buffer.from(`\uFEFF${small}`, "utf16le")],
  ["gzip", gzipSync(small)],
  ["plain-bulk", small.replace(/.*/, "// no header")],
])("an import reads a file in the form %s", async (name, content) => {
  writeFileSync(pathOf(name), content);
  expect((await run(`import ${name} ${name}`)).stdout).toContain("imported 2 documents");
  expect(await call(`GET /${name}/_doc/1`)).toMatchObject({ _source: { title: "Käse" } });
});

it("an import reports omitted settings and rejected documents", async () => {
  const settings = { "version.created": "136408127", default_pipeline: "p", "some.plugin": 1 };
  const lines = [{ settings }, { index: { _id: "bad" } }, { "": 1 }, { index: {} }, { a: 1 }];
  writeFileSync(pathOf("foreign"), jsonLines(lines));
  const { code, stdout, stderr } = await run("import foreign foreign");
  expect(stderr).toContain("old cluster: index.default_pipeline, index.some.plugin");
  expect(stderr).toContain("line 3, document [bad]: mapper_parsing_exception");
  expect([code, stdout]).toEqual([1, "imported 1 document into foreign"]);
});

it("both commands work with TLS, certificates and tokens", async () => {
  const secured = await startSecured("required");
  onTestFinished(() => secured.cluster.close());
  const url = (await addSecuredNode(secured, "n1", true)).url.replace("http:", "https:");
  const { ca, cert, key } = secured.credentials.issue("admin", "importer");
  const reader = secured.credentials.tokenClients(true).find(({ role }) => role === "reader");
  const secret = reader?.headers["authorization"]?.replace("Bearer ", "") ?? "";
  writeFileSync(pathOf("token"), secret, { mode: 0o600 });
  writeFileSync(pathOf("small"), small);
  const runWith = (line: string, ...flags: string[]): Promise<AdminRun> =>
    runAdminInProcess(...argumentsOf(line, url), ...flags);
  const imported = await runWith("import logs small", "--ca", ca, "--cert", cert, "--key", key);
  expect(imported).toMatchObject({ code: 0 });
  expect((await runWith("export logs logs")).stderr).toContain("check --ca");
  expect((await runWith("export logs logs", "--ca", ca)).stderr).toContain("status 401");
  const { stdout } = await runBlock("docs/backup.md", "index export logs", {
    directory: cluster.directory,
    replaced: {
      "https://opensearch:9200": url,
      "root-ca.pem --user admin --password-file password.txt": `${ca} --token-file token`,
      "http://localhost:9200": cluster.node().url,
    },
  });
  expect(stdout).toContain("imported 2 documents");
}, 180_000);
