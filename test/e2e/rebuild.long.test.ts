/** Real masters lose all their data, and are rebuilt from the data nodes or from an old backup. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterEach, describe, expect, it } from "vitest";

import { type AdminRun, runAdmin } from "../support/admin-program.js";
import { jsonLines, send, untilReady } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { type BlockOptions, runBlock } from "../support/page-commands.js";
import { eventually } from "../support/processes.js";

let cluster: ProcessCluster;

afterEach(() => cluster.close());

function admin(line: string): Promise<AdminRun> {
  return runAdmin(...line.split(" "), "--endpoint", cluster.grpcAddress(0));
}

async function succeed(line: string): Promise<string> {
  const { code, stdout, stderr } = await admin(line);
  expect({ code, stderr: code === 0 ? "" : stdout + stderr }).toEqual({ code: 0, stderr: "" });
  return stdout + stderr;
}

/** Runs the commands of the manual against the first master. */
function manualOptions(replaced: Readonly<Record<string, string>> = {}): BlockOptions {
  const { dataDir, nodeId } = cluster.config(0);
  const before = `
quidditch-admin() { command quidditch-admin "$@" --endpoint ${cluster.grpcAddress(0)}; }
runuser() { shift 3; "$@"; }`;
  return {
    before,
    replaced,
    variables: { QUIDDITCH_DATA_DIR: dataDir, QUIDDITCH_NODE_ID: nodeId },
  };
}

async function ok<Body>(route: string, body?: unknown, nodeNumber = 0): Promise<Body> {
  const response = await send<Body>(cluster.node(nodeNumber), route, body);
  if (response.status >= 300) throw new Error(`${route}: ${JSON.stringify(response.body)}`);
  return response.body;
}

async function eraseMasters(): Promise<void> {
  await Promise.all(cluster.masters.map((master) => master.kill()));
  for (const { dataDir } of cluster.configs) rmSync(dataDir, { recursive: true });
}

function untilStatusHas(text: RegExp): Promise<string> {
  const check = async (): Promise<string | undefined> => {
    const { stdout } = await admin("status");
    return text.test(stdout) ? stdout : undefined;
  };
  return eventually(`status shows ${text.source}`, check, 90_000);
}

async function untilHealth(color: string, nodesCount = cluster.nodes.length): Promise<void> {
  const check = async (): Promise<true | undefined> => {
    const { body } = await send<Record<string, unknown>>(
      cluster.masterHttp(),
      "GET /_cluster/health",
    );
    return (body["status"] === color && body["number_of_data_nodes"] === nodesCount) || undefined;
  };
  await eventually(`the cluster is ${color}`, check, 120_000);
}

async function idsOf(
  target: string,
  query: object = { match_all: {} },
  nodeNumber = 0,
): Promise<string[]> {
  const route = `POST /${target}/_search?allow_partial_search_results=false`;
  const search = { query, size: 10_000, sort: ["_id"], _source: false };
  const { hits } = await ok<{ hits: { hits: { _id: string; _index: string }[] } }>(
    route,
    search,
    nodeNumber,
  );
  return hits.hits.map((hit) => `${hit._index}/${hit._id}`).sort();
}

const mappings = { properties: { tag: { type: "keyword" }, at: { type: "date" } } };

/** Writes new documents through all nodes, by name and through an alias, until it is stopped. */
function startWriters(targets: readonly string[]): { stop(): Promise<string[]> } {
  const acknowledged: string[] = [];
  const stopping = new AbortController();
  const loops = cluster.nodes.map(async (node) => {
    for (let count = 0; !stopping.signal.aborted; count += 1) {
      const [target, id] = [targets[count % targets.length] ?? "", `${node.nodeId}-${count}`];
      const route = `PUT /${target}/_doc/${id}`;
      const { status, body } = await send<{ _index: string }>(node, route, { tag: "Live Write" });
      if (status < 300) acknowledged.push(`${body._index}/${id}`);
      await sleep(20);
    }
  });
  return {
    stop: async () => {
      stopping.abort();
      await Promise.all(loops);
      return acknowledged;
    },
  };
}

describe("index adopt --all", () => {
  const names = Array.from({ length: 50 }, (_, number) => `shop-${number}`);

  async function createIndices(): Promise<void> {
    for (const [number, name] of names.entries()) {
      const aliases = {
        all: { is_write_index: number === 7 },
        [`red-${number % 5}`]: { filter: { term: { tag: "Deep Red" } } },
      };
      const settings = { number_of_shards: 1 + (number % 2), number_of_replicas: 1 };
      await cluster.createIndex(name, { settings, aliases, ...(number % 2 === 0 && { mappings }) });
      if (number % 2 === 1) await ok(`PUT /${name}/_mapping`, mappings);
    }
    const documents = names.flatMap((name) =>
      ["Deep Red", "Blue", "Deep Red"].flatMap((tag, id) => [
        { index: { _index: name, _id: String(id) } },
        { tag, at: `2026-01-0${id + 1}T00:00:00Z` },
      ]),
    );
    expect(await ok("POST /_bulk", jsonLines(documents))).toMatchObject({ errors: false });
  }

  async function results(nodeNumber: number): Promise<unknown[]> {
    return [
      await idsOf("all", { term: { tag: "Deep Red" } }, nodeNumber),
      await idsOf("shop-*", { range: { at: { gte: "2026-01-02" } } }, nodeNumber),
      await idsOf("red-3", undefined, nodeNumber),
      await ok("GET /_all", undefined, nodeNumber),
      (await ok<{ cluster_uuid: string }>("GET /", undefined, nodeNumber)).cluster_uuid,
    ];
  }

  it("restores 50 indices under writes after all three masters were erased", async () => {
    cluster = await ProcessCluster.start(3, 3);
    await createIndices();
    await cluster.createIndex("deleted", {});
    await ok("DELETE /deleted");
    await ok("PUT /shop-3/_settings", { "index.blocks.write": true });
    const writers = startWriters(["all", ...names.slice(10, 20)]);
    const before = await results(0);
    expect(before.slice(0, 3).map((ids) => (ids as string[]).length)).toEqual([100, 100, 20]);
    await sleep(1000);

    await eraseMasters();
    cluster.startAll();
    // A replacement for a lost machine joins the new masters first.
    await untilReady(await cluster.launch("n4"));
    await untilStatusHas(/n1, n2 and n3 .*wrong_cluster[^]*index adopt --all/);
    const created = await send(cluster.node(), "PUT /missing/_doc/1?timeout=1s", {});
    expect(created.status).toBe(503);
    const plan = await runBlock("docs/backup.md", "index adopt --all --dry-run", manualOptions());
    expect(plan.stdout).toContain("These masters will take over");
    const output = await succeed("index adopt --all");
    expect(output).toMatch(/templates, access tokens[^]*shop-7 +2 +1 +\d+ +all, red-2/);
    expect(output).toMatch(/\[deleted\] was deleted[^]*adopted 50 indices/);

    await untilHealth("green");
    const acknowledged = await writers.stop();
    for (const nodeNumber of [0, 3]) expect(await results(nodeNumber)).toEqual(before);
    expect(await idsOf("all", { term: { tag: "Live Write" } })).toEqual(
      expect.arrayContaining(acknowledged),
    );
    expect(acknowledged.length).toBeGreaterThan(30);
    await ok("PUT /missing/_doc/1", {});
    expect(await succeed("index adopt --all")).toContain("adopted 0 indices");
  }, 300_000);

  // Faster: contract/grpc/adopt-all, the mode `documents` of npm run sim
  it("is refused by masters that have an index, and works again after a later restore", async () => {
    cluster = await ProcessCluster.start(1, 2);
    await ok("PUT /books/_doc/1", {});
    await untilHealth("green");
    await eraseMasters();
    cluster.startAll();
    await untilStatusHas(/n1 and n2 .*wrong_cluster/);
    for (let count = 0; count < 30; count += 1) {
      await send(cluster.masterHttp(), `PUT /_index_template/t${count}`, {
        index_patterns: [`t${count}`],
      });
    }
    // The masters' version is now higher than that of the nodes, which must ignore it.
    expect((await send(cluster.node(), "GET /missing/_doc/1")).status).toBe(404);
    expect(await idsOf("books")).toEqual(["books/1"]);
    await succeed("index create other");
    const refused = await admin("index adopt --all");
    expect(refused.stderr).toContain("only masters without indices");
    await succeed("index delete other");
    await succeed("index adopt --all");
    await untilHealth("green");

    const backup = join(cluster.directory, "backup");
    await succeed(`backup create ${backup}`);
    await ok("PUT /books/_doc/2", {});
    await eraseMasters();
    await succeed(`backup restore ${backup} ${cluster.config(0).dataDir}`);
    cluster.startAll();
    await untilHealth("green");
    await ok("PUT /books/_doc/3", {});
    expect(await idsOf("books")).toEqual(["books/1", "books/2", "books/3"]);
  }, 240_000);
});

describe("a restore from an older backup", () => {
  it("keeps newer mappings, lists lost changes, and does not wait for a lost node", async () => {
    cluster = await ProcessCluster.start(1, 3);
    await cluster.createIndex("books", {
      settings: { number_of_shards: 3, number_of_replicas: 2 },
    });
    const backup = join(cluster.directory, "backup");
    await succeed(`backup create ${backup}`);
    await ok("PUT /books/_mapping", mappings);
    await ok("PUT /books/_alias/library");
    await cluster.createIndex("late", {
      mappings,
      aliases: { recent: {} },
      settings: { number_of_replicas: 2 },
    });
    for (const id of ["1", "2", "3"]) await ok(`PUT /books/_doc/${id}`, { tag: "Deep Red" });
    await ok("PUT /late/_doc/1", { tag: "Deep Red" });

    await eraseMasters();
    await cluster.nodes.pop()?.process.kill();
    const names = { "/var/lib/quidditch/backups/NAME.backup": backup, "data-2,data-3": "n3" };
    await runBlock("docs/backup.md", "--lost-node", manualOptions(names));
    cluster.startAll();
    await untilStatusHas(/index books had the alias library/);
    await untilStatusHas(/index adopt late/);
    expect(await succeed("shard explain books")).toContain("shard promote-remaining n3 --dry-run");
    const lost = manualOptions({ "data-2 data-3": "n3" });
    const { stdout } = await runBlock("docs/backup.md", "shard promote-remaining", lost);
    expect(stdout).toMatch(/would promote .* 1 shard[^]*promoted .* 1 shard/);
    expect((await admin("index adopt late")).stderr).toMatch(
      /\[n3\], which does not answer|last primary/,
    );
    await succeed("index adopt late --accept-data-loss");
    await untilStatusHas(/accepted the loss of documents in books/);

    const red = { term: { tag: "Deep Red" } };
    await expect
      .poll(() => idsOf("books,recent", red).catch(String), { timeout: 30_000 })
      .toHaveLength(4);
    expect(await ok("GET /books/_mapping")).toEqual({ books: { mappings } });
    await ok("PUT /books/_alias/library");
    await expect
      .poll(async () => (await admin("status")).stdout, { timeout: 30_000 })
      .not.toContain("alias library");
  }, 240_000);
});

describe("index undelete --as", () => {
  it("restores a deleted index beside a new one with its name", async () => {
    cluster = await ProcessCluster.start(1, 2);
    await cluster.createIndex("books", { mappings, settings: { number_of_shards: 2 } });
    await ok("PUT /books/_doc/old", { tag: "Deep Red" });
    await ok("DELETE /books");
    await ok("PUT /books/_doc/new", {});
    expect((await admin("index undelete books")).stderr).toContain("--as NAME");
    expect(await succeed("index undelete books --as books-old")).toContain(
      "restored index books-old",
    );
    await ok("PUT /books-old/_doc/later", { tag: "Deep Red" });
    await untilHealth("green");

    await Promise.all(cluster.nodes.map(({ process }) => process.kill()));
    for (const { process } of cluster.nodes) process.start();
    await Promise.all(cluster.nodes.map(untilReady));
    await untilHealth("green");
    expect(await idsOf("books*")).toEqual(["books-old/later", "books-old/old", "books/new"]);
    expect(await idsOf("books-old", { term: { tag: "Deep Red" } })).toHaveLength(2);
  });
});
