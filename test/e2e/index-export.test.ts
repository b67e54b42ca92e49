/** The export and import of docs/backup.md, against real nodes. */
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";

import { jsonLines, NodeCluster, send } from "../support/node/node-cluster.js";
import { type BlockOutput, runBlock } from "../support/page-commands.js";

const exact =
  '{"price":1.10,"serial":9007199254740993,"title":"\\u00e4\\n\\"","more":' +
  '[0.12345678901234567890123,123456789012345678901234567890,1E+2,-0,null,true,{"a":"7"}]}';
const oddId = 'ä/"😀 1';
/** More than two pages of the script. */
const plainCount = 1100;
let cluster: NodeCluster;
let directory: string;

beforeAll(async () => {
  cluster = await NodeCluster.start(1, 1);
  directory = join(cluster.masters.directory, "export");
  mkdirSync(directory);
  await runBlock("docs/backup.md", "cat > copy-index.py", { directory });
  await cluster.createIndex("books", {
    settings: { number_of_shards: 3, number_of_replicas: 0, max_result_window: 9000 },
    mappings: { properties: { serial: { type: "long" }, title: { type: "keyword" } } },
  });
  const plain = Array.from({ length: plainCount }, (_, at) => [
    { index: { _id: at } },
    { serial: at },
  ]);
  const body = `${jsonLines([...plain.flat(), { index: { _id: oddId } }])}${exact}\n`;
  expect((await send(cluster.node(), "POST /books/_bulk", body)).body).toMatchObject({
    errors: false,
  });
});

afterAll(() => cluster.close());

function copy(more: Readonly<Record<string, string>> = {}): Promise<BlockOutput> {
  const replaced = { "http://localhost:9200": cluster.node().url, ...more };
  return runBlock("docs/backup.md", "python3 copy-index.py export", { directory, replaced });
}

it("copy-index.py copies an index's mapping, settings and documents without losing numeric precision", async () => {
  const node = cluster.node();
  await send(node, "PUT /books/_settings", { "index.blocks.write": true });
  const { stdout } = await copy();
  expect(stdout).toBe(
    `exported ${plainCount + 1} documents\nimported ${plainCount + 1} documents\n`,
  );
  expect((await send(node, "GET /books-copy?flat_settings=true")).body).toMatchObject({
    "books-copy": {
      mappings: { properties: { serial: { type: "long" }, title: { type: "keyword" } } },
      settings: { "index.number_of_shards": "3", "index.max_result_window": "9000" },
    },
  });
  expect((await send(node, "GET /books-copy/_count")).body).toMatchObject({
    count: plainCount + 1,
  });
  const response = await fetch(`${node.url}/books-copy/_doc/${encodeURIComponent(oddId)}`);
  expect(await response.text()).toContain(`"_source":${exact}`);
});

it("copy-index.py fails if the target index already exists", async () => {
  await expect(copy({ "/books-copy": "/books" })).rejects.toThrow(
    "resource_already_exists_exception",
  );
});

it("copy-index.py writes no export file if a search fails", async () => {
  await cluster.createIndex("narrow", {
    settings: { number_of_replicas: 0, max_result_window: 5 },
  });
  const failing = copy({ "/books books.ndjson": "/narrow narrow.ndjson" });
  await expect(failing).rejects.toThrow("Result window is too large");
  expect(existsSync(join(directory, "narrow.ndjson"))).toBe(false);
});

it("copy-index.py imports values that the present mapping would reject", async () => {
  const node = cluster.node();
  const settings = { number_of_replicas: 0, "mapping.total_fields.limit": 3 };
  await cluster.createIndex("errors", { settings });
  await send(node, "PUT /errors/_doc/1", { client: { ip: "unknown" }, outside: 1 });
  const properties = { "client.ip": { type: "ip" }, extra: { type: "long" } };
  const changed = await send(node, "PUT /errors/_mapping", { dynamic: "strict", properties });
  expect(changed.status).toBe(200);
  const { stdout } = await copy({ "/books books": "/errors books", "/books-copy": "/restored" });
  expect(stdout).toContain("imported 1 documents");
  expect((await send(node, "PUT /restored/_doc/2", { other: 1 })).status).toBe(400);
});
