/**
 * elasticdump and Curator against real masters and data nodes. With `OPENSEARCH=URL`, the same tests
 * run against a real OpenSearch with two nodes and without indices.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "vitest";

import { send } from "../compatibility/opensearch/requests.js";
import { skipWithoutClients, tools } from "../support/opensearch-clients.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { freePorts } from "../support/processes.js";

let cluster: ProcessCluster;
let urls: readonly string[];
let turn = 0;

/** Returns the address of each master in turn. */
function nextUrl(): string {
  turn += 1;
  return urls[turn % urls.length] ?? "";
}

async function call<Body = unknown>(method: string, path: string, json?: object): Promise<Body> {
  const body = json === undefined ? undefined : JSON.stringify(json);
  const { status, text } = await send(nextUrl(), { method, path, body, differs: undefined });
  expect(status, `${method} ${path}: ${text}`).toBe(200);
  return JSON.parse(text) as Body;
}

beforeAll(async () => {
  cluster = await ProcessCluster.create();
  const realUrls = globalThis.process.env["OPENSEARCH"]?.split(",");
  urls = realUrls ?? cluster.configs.map(({ httpPort }) => `http://127.0.0.1:${String(httpPort)}`);
  if (realUrls !== undefined) return;
  cluster.startAll();
  await cluster.ignoreDiskUsage();
  for (const [at, port] of (await freePorts(2)).entries()) {
    cluster.addNode(`n${String(at + 1)}`, port);
  }
  await cluster.untilNodesReported(2);
});

afterAll(() => cluster.close());

const analysis = {
  filter: { short: { type: "length", max: 20 } },
  analyzer: { folded: { tokenizer: "standard", filter: ["lowercase", "short"] } },
};
const mappings = {
  dynamic: "strict",
  _meta: { owner: "library" },
  dynamic_templates: [{ texts: { match_mapping_type: "string", mapping: { type: "keyword" } } }],
  properties: {
    title: { type: "text", analyzer: "folded", fields: { raw: { type: "keyword" } } },
    author: { type: "nested", properties: { born: { type: "date", format: "yyyy" } } },
    name: { type: "alias", path: "title" },
  },
};

/** Runs elasticdump for each type and path, and returns a function that imports the files again. */
async function dump(parts: Readonly<Record<string, string>>): Promise<() => Promise<void>> {
  const copy = (type: string, input: string, output: string): Promise<unknown> =>
    tools.elasticdump([`--type=${type}`, `--input=${input}`, `--output=${output}`]);
  const fileOf = (type: string): string => join(cluster.directory, `${type}.json`);
  for (const [type, path] of Object.entries(parts))
    await copy(type, nextUrl() + path, fileOf(type));
  return async () => {
    for (const [type, path] of Object.entries(parts)) {
      await copy(type, fileOf(type), nextUrl() + path);
    }
  };
}

it("elasticdump restores the settings, mappings and aliases of an index", async (context) => {
  skipWithoutClients(context, "elasticdump");
  const settings = { number_of_shards: 2, refresh_interval: "5s", analysis };
  const aliases = {
    library: { is_write_index: true },
    novels: { filter: { term: { "title.raw": "novel" } }, routing: "1" },
  };
  await call("PUT", "/books", { settings, mappings, aliases });
  const path = "/books?filter_path=-*.settings.index.uuid,-*.settings.index.creation_date";
  const before = await call("GET", path);
  expect(before).toMatchObject({ books: { mappings, aliases: { library: aliases.library } } });

  const restore = await dump({ settings: "/books", mapping: "/books", alias: "/books" });
  await call("DELETE", "/books");
  await restore();
  expect(await call("GET", path)).toEqual(before);

  const addresses = [`--input=${nextUrl()}/books`, `--output=${nextUrl()}/copy`];
  await tools.elasticdump(["--type=analyzer", ...addresses]);
  const analysisPath = "_settings?filter_path=*.settings.index.analysis";
  const { books } = await call<{ readonly books: object }>("GET", `/books/${analysisPath}`);
  expect(await call("GET", `/copy/${analysisPath}`)).toEqual({ copy: books });
  await call("DELETE", "/books,copy");
});

it("elasticdump restores legacy, component and composable index templates", async (context) => {
  skipWithoutClients(context, "elasticdump");
  const part = { settings: { analysis }, mappings, aliases: { "{index}-all": {} } };
  const templates = {
    "/_template/shelf": { index_patterns: ["old-*"], order: 2, version: 3, ...part },
    "/_component_template/shelf": { template: part, version: 4, _meta: { owner: "library" } },
    "/_index_template/shelf": { index_patterns: ["new-*"], composed_of: ["shelf"], priority: 5 },
  };
  const paths = Object.keys(templates);
  const stored = (): Promise<unknown> => Promise.all(paths.map((path) => call("GET", path)));
  const deleteAll = async (): Promise<void> => {
    for (const path of paths.toReversed()) await call("DELETE", path);
  };
  for (const [path, body] of Object.entries(templates)) await call("PUT", path, body);
  const before = await stored();

  const restore = await dump({ template: "", component_template: "", index_template: "" });
  await deleteAll();
  await restore();
  expect(await stored()).toEqual(before);
  await deleteAll();
});

it("Curator rolls over, moves, closes and deletes indices", async (context) => {
  skipWithoutClients(context, "curator");
  for (const day of ["01", "02", "03", "04"]) {
    const aliases = day === "03" ? { recent: {} } : { all: {} };
    await call("PUT", `/logs-2020.01.${day}`, { settings: { number_of_shards: 2 }, aliases });
  }
  await call("GET", "/_cluster/health?wait_for_status=green");
  const shardsPath = "/_cat/shards/logs-2020.01.04?format=json&h=node,state";
  const [{ node }] = await call<readonly [{ readonly node: string }]>("GET", shardsPath);

  const config = join(cluster.directory, "curator.yml");
  const actions = join(cluster.directory, "actions.yml");
  const source = new URL(
    "../compatibility/opensearch/clients/curator-actions.yml",
    import.meta.url,
  );
  writeFileSync(
    config,
    JSON.stringify({
      client: { hosts: urls },
      logging: { loglevel: "INFO", blacklist: ["opensearch", "curator.utils"] },
    }),
  );
  writeFileSync(actions, readFileSync(source, "utf8").replaceAll("NODE", node));
  const log = await tools.curator(["--config", config, actions]);
  expect(log.filter((line) => line.includes(" ERROR "))).toEqual([]);
  expect(log.at(-1)).toContain("Job completed");

  const firstAudit = expect.stringMatching(/^audit-\d{4}\.\d\d\.\d\d-000001$/) as unknown;
  const indicesPath = "/_cat/indices?format=json&h=index,status,rep&s=index&expand_wildcards=all";
  expect(await call("GET", indicesPath)).toEqual([
    { index: firstAudit, status: "open", rep: "0" },
    { index: "audit-next", status: "open", rep: "1" },
    { index: "logs-2020.01.02", status: "close", rep: "0" },
    { index: "logs-2020.01.03", status: "open", rep: "0" },
    { index: "logs-2020.01.04", status: "open", rep: "0" },
  ]);
  const aliasesPath = "/_cat/aliases?format=json&h=alias,index,is_write_index&s=alias,index";
  expect(await call("GET", aliasesPath)).toEqual([
    { alias: "all", index: "logs-2020.01.04", is_write_index: "-" },
    { alias: "audit", index: firstAudit, is_write_index: "false" },
    { alias: "audit", index: "audit-next", is_write_index: "true" },
    { alias: "recent", index: "logs-2020.01.04", is_write_index: "-" },
  ]);
  const started = { node, state: "STARTED" };
  expect(await call("GET", shardsPath)).toEqual([started, started]);
  expect(await call("GET", "/logs-*/_settings/index.blocks.*,index.refresh_interval")).toEqual({
    "logs-2020.01.03": {
      settings: { index: { blocks: { write: "true" }, refresh_interval: "30s" } },
    },
  });
  expect(await call("GET", "/_cluster/settings?flat_settings")).toMatchObject({
    transient: { "cluster.routing.rebalance.enable": "none" },
  });
});
