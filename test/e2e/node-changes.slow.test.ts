/** Changes by query and their tasks with real processes, also with scrolls under kill -9. */
import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { runningTasksCountMax } from "../../src/node/server/changes/limits.js";
import type { ChangeResponse } from "../../src/node/server/changes/query-change.js";
import { runAdminInProcess } from "../support/cli/admin-in-process.js";
import { bulk, holderOf, idsFrom, untilGreen } from "../support/node/cluster-requests.js";
import { type JsonResponse, send, untilReady } from "../support/node/http-requests.js";
import { ProcessCluster, type StartedNode } from "../support/process-cluster.js";
import { addSecuredNode, startSecured, sendAs } from "../support/node/credentials.js";
import { eventually } from "../support/processes.js";

interface Page {
  readonly _scroll_id: string;
  readonly hits: { readonly hits: readonly { readonly _id: string }[] };
}

const ids = idsFrom(0, 30);
const all = { query: { match_all: {} } };
/** Pauses for 100 s after the first document. */
const slowly = "scroll_size=1&requests_per_second=0.01";
let cluster: ProcessCluster;

beforeAll(async () => {
  cluster = await ProcessCluster.start(1, 2);
  const persistent = { "cluster.routing.rebalance.enable": "none" };
  await send(cluster.masterHttp(), "PUT /_cluster/settings", { persistent });
});

afterAll(() => cluster.close());

function call(line: string, body?: unknown): Promise<JsonResponse> {
  return send(cluster.node(), line, body);
}

async function fill(index: string): Promise<void> {
  await cluster.createIndex(index, {
    settings: { number_of_shards: 2, number_of_replicas: 1 },
    mappings: { properties: { n: { type: "long" } } },
  });
  await bulk(
    cluster.node(),
    index,
    ids.map((id, n) => [id, { n, kind: n % 2 === 0 ? "even" : "odd" }]),
  );
}

function idsOf({ hits }: Page): string[] {
  return hits.hits.map(({ _id: id }) => id);
}

async function idsIn(index: string, node: StartedNode = cluster.node()): Promise<string[]> {
  const line = `GET /${index}/_search?size=100&allow_partial_search_results=false`;
  return idsOf((await send<Page>(node, line)).body).sort();
}

async function detach(node: StartedNode, path: string, body: object): Promise<string> {
  const sent = await send<{ task: string }>(node, `POST ${path}&wait_for_completion=false`, body);
  expect(sent.status, JSON.stringify(sent.body)).toBe(200);
  return sent.body.task;
}

async function resultOf(task: string, node: StartedNode = cluster.node()): Promise<ChangeResponse> {
  const line = `GET /_tasks/${task}?wait_for_completion=true&timeout=2m`;
  const { body } = await send<{ response: ChangeResponse }>(node, line);
  expect(body).toMatchObject({ completed: true });
  return body.response;
}

function failure(status: number, text: string): object {
  return { status, body: { error: { reason: expect.stringContaining(text) as unknown } } };
}

it("changes by query work on a data stream, and a copy follows its rollover", async () => {
  const template = { settings: { number_of_replicas: 0 } };
  const stream = { timestamp_field: { name: "n" } };
  await call("PUT /_index_template/events", {
    index_patterns: ["events"],
    data_stream: stream,
    template,
  });
  await fill("numbers");
  const copy = { source: { index: "numbers", size: 1 }, dest: { index: "events" } };
  expect(await call("POST /_reindex", copy)).toMatchObject({ status: 400, body: { created: 0 } });

  const creating = { ...copy, dest: { index: "events", op_type: "create" } };
  const task = await detach(cluster.node(), "/_reindex?requests_per_second=10", creating);
  expect((await call("POST /events/_rollover")).status).toBe(200);
  const block = { "index.blocks.write": true };
  expect((await call("PUT /.ds-events-000001/_settings", block)).status).toBe(200);
  expect(await resultOf(task)).toMatchObject({ created: ids.length, failures: [] });
  await call("PUT /.ds-events-000001/_settings", { "index.blocks.write": null });

  expect((await call("POST /events/_update_by_query")).body).toMatchObject({ updated: ids.length });
  await call("POST /events/_delete_by_query", { query: { match: { kind: "odd" } } });
  expect(await idsIn("events")).toEqual(ids.filter((_, n) => n % 2 === 0));
  await call("DELETE /_data_stream/events");
});

it.each(["reindex", "update_by_query", "delete_by_query"])(
  "_%s with a pattern finds an index that a master has just undeleted",
  async (kind) => {
    const endpoint = ["--endpoint", cluster.grpcAddress(0)];
    // In about half of the rounds, the request arrives before the new state.
    for (let round = 0; round < 8; round++) {
      const name = `${kind}-${round}`;
      await call(`POST /${name}/_doc`, { round });
      await call(`DELETE /${name}`);
      const undelete = ["index", "undelete", name, "--as", `${name}.old`];
      expect(await runAdminInProcess(...endpoint, ...undelete)).toMatchObject({ code: 0 });
      const response = await (kind === "reindex"
        ? call("POST /_reindex", { source: { index: `${name}.*` }, dest: { index: "undeleted" } })
        : call(`POST /${name}.*/_${kind}`, all));
      expect(response, JSON.stringify(response.body)).toMatchObject({
        status: 200,
        body: { total: 1, failures: [] },
      });
      await call(`DELETE /${name}.old`);
    }
  },
);

describe("changes by query", () => {
  beforeAll(() => fill("books"));

  it("deletes the matching documents, within max_docs and the filter of an alias", async () => {
    await fill("old");
    await call("PUT /old/_alias/low", { filter: { range: { n: { lt: 20 } } } });
    expect(await call("POST /low/_delete_by_query?scroll_size=7", all)).toMatchObject({
      status: 200,
      body: { total: 20, deleted: 20, batches: 3, failures: [], requests_per_second: -1 },
    });
    const line = "POST /old/_delete_by_query?q=kind:odd&max_docs=3&scroll_size=2&sort=n:desc";
    expect((await call(line)).body).toMatchObject({ total: 3, deleted: 3 });
    expect(await idsIn("old")).toEqual([20, 21, 22, 23, 24, 26, 28].map((n) => ids[n]));
    expect((await call("POST /none-*/_delete_by_query", all)).body).toMatchObject({ total: 0 });
  });

  it("rewrites and copies a source without changing its text", async () => {
    const source = '{ "n": 9007199254740993,  "x": 1.50, "t": "é😀" }';
    await call("PUT /exact/_doc/1", source);
    expect((await call("POST /exact/_update_by_query")).body).toMatchObject({ updated: 1 });
    expect((await call("GET /exact/_doc/1")).body).toMatchObject({ _version: 2 });
    await call("POST /_reindex", { source: { index: "exact" }, dest: { index: "exact-2" } });
    expect(await (await fetch(`${cluster.node().url}/exact-2/_doc/1`)).text()).toContain(source);
  });

  it("copies large documents in smaller batches", async () => {
    const mappings = { dynamic: false };
    for (const name of ["large", "large-2"]) await cluster.createIndex(name, { mappings });
    const text = "x".repeat(400_000);
    await bulk(
      cluster.node(),
      "large",
      ids.map((id) => [id, { text }]),
    );
    const request = { source: { index: "large" }, dest: { index: "large-2" } };
    const { body } = await call("POST /_reindex", request);
    expect(body).toMatchObject({ created: 30, batches: 2, failures: [] });
  });

  it("copies selected fields, and stops at conflicts unless it may proceed", async () => {
    const source = { index: ["books"], sort: "n", size: 4, _source: ["n"] };
    const request = { source, dest: { index: "part", op_type: "create" }, max_docs: 5 };
    expect((await call("POST /_reindex", request)).body).toMatchObject({ created: 5 });
    expect((await call(`GET /part/_doc/${ids[1]}`)).body).toHaveProperty("_source", { n: 1 });
    const failures = ids.slice(0, 4).map((id) => ({ index: "part", id, status: 409 }));
    expect(await call("POST /_reindex", request)).toMatchObject({
      status: 409,
      body: { failures },
    });
    const { body } = await call("POST /_reindex", { ...request, conflicts: "proceed" });
    expect(body).toMatchObject({ created: 5, version_conflicts: 5, failures: [] });
    expect(await idsIn("part")).toEqual(ids.slice(0, 10));
  });

  it("reports the documents that the destination rejects", async () => {
    await cluster.createIndex("strict", { mappings: { dynamic: "strict" } });
    const request = { source: { index: "books", size: 1 }, dest: { index: "strict" } };
    expect(await call("POST /_reindex", { ...request, conflicts: "proceed" })).toMatchObject({
      status: 400,
      body: { created: 0, failures: [{ cause: { type: "strict_dynamic_mapping_exception" } }] },
    });
  });

  const deletion = "/books/_delete_by_query";
  it.each([
    [deletion, {}, 400, "query is missing"],
    [deletion, { query: null }, 400, "query"],
    [deletion, { query: {} }, 400, "query"],
    [`${deletion}?q=*`, all, 400, "[q]"],
    [`${deletion}?wait_for_completion=false`, { query: { nope: {} } }, 400, "nope"],
    [
      `${deletion}?wait_for_completion=false`,
      { query: { term: { n: "x" } } },
      400,
      "all shards failed",
    ],
    [`${deletion}?conflicts=maybe`, all, 400, "[conflicts]"],
    [`${deletion}?max_docs=0`, all, 400, "[max_docs]"],
    [`${deletion}?max_docs=1`, { ...all, max_docs: 2 }, 400, "[max_docs]"],
    [`${deletion}?scroll_size=0`, all, 400, "[scroll_size]"],
    [`${deletion}?requests_per_second=0`, all, 400, "[requests_per_second]"],
    [`${deletion}?requests_per_second=1e-9`, all, 400, "[requests_per_second]"],
    [`${deletion}?slices=2`, all, 400, "[slices]"],
    ["/absent/_delete_by_query", all, 404, "absent"],
    ["/books/_update_by_query", { script: "x" }, 400, "[script]"],
    ["/_reindex", { dest: { index: "x" } }, 400, "[source.index]"],
    ["/_reindex", { source: { index: "books" } }, 400, "[dest.index]"],
    ["/_reindex", { source: { remote: {} } }, 400, "[source.remote]"],
    ["/_reindex", { source: { index: "boo*" }, dest: { index: "books" } }, 400, "[books]"],
    ["/_reindex/n1:1/_rethrottle", {}, 501, "_rethrottle"],
  ])("rejects %s with %j, and changes nothing", async (path, body, status, text) => {
    expect(await call(`POST ${path}`, body)).toMatchObject(failure(status, text));
    expect(await idsIn("books")).toEqual(ids);
  });
});

describe("tasks", () => {
  it("another node shows and cancels a task", async () => {
    await fill("slow");
    const task = await detach(cluster.node(1), `/slow/_delete_by_query?${slowly}`, all);
    const info = { action: "indices:data/write/delete/byquery", status: { total: 30, deleted: 1 } };
    await eventually("the first batch is written", async () => {
      expect((await call(`GET /_tasks/${task}`)).body).toMatchObject({
        completed: false,
        task: info,
      });
      return true;
    });
    const { body } = await call("GET /_tasks?detailed&actions=*byquery&nodes=n2");
    expect(body).toMatchObject({ nodes: { n2: { tasks: { [task]: info } } } });
    for (const others of ["actions=*reindex", "nodes=_local"]) {
      expect((await call(`POST /_tasks/_cancel?${others}`)).body).toEqual({ nodes: {} });
    }
    const waited = await call(`GET /_tasks/${task}?wait_for_completion&timeout=10ms`);
    expect(waited).toMatchObject(failure(408, "still running"));
    await call(`POST /_tasks/${task}/_cancel`);
    expect(await resultOf(task)).toMatchObject({ deleted: 1, canceled: "by user request" });
    expect(await idsIn("slow")).toHaveLength(29);
  });

  it("a node limits the number of its tasks", async () => {
    await fill("busy");
    const path = `/busy/_update_by_query?conflicts=proceed&${slowly}`;
    for (let count = 0; count < runningTasksCountMax; count++)
      await detach(cluster.node(), path, all);
    expect(await call(`POST ${path}`)).toMatchObject(failure(429, "GET /_tasks"));
    const { body } = await call("POST /_tasks/_cancel?wait_for_completion&group_by=none");
    expect(body).toHaveProperty("tasks.length", runningTasksCountMax);
    expect((await call("POST /busy/_update_by_query")).body).toMatchObject({ updated: 30 });
  });

  it.each([
    "GET /_tasks?format=yaml",
    "GET /_tasks?group_by=nope",
    "GET /_tasks?nope=1",
    "GET /_tasks/n1:1",
    "GET /_tasks/nope",
    "POST /_tasks/nope:1/_cancel",
    "DELETE /_tasks/n1:1",
  ])("without tasks, %s has the response of a master", async (line) => {
    expect(await call(line)).toEqual(await send(cluster.masterHttp(), line));
  });

  it("only a reader sees a task, and only a writer cancels it", async ({ onTestFinished }) => {
    const secured = await startSecured("required");
    onTestFinished(() => secured.cluster.close());
    const [first, second] = [
      await addSecuredNode(secured, "n1", true),
      await addSecuredNode(secured, "n2", true),
    ];
    const writer = secured.credentials.client("writer", true, "coordination");
    await sendAs(writer, first, "PUT /a/_doc/1", {});
    const start = "POST /_reindex?wait_for_completion=false&requests_per_second=0.01";
    const request = { source: { index: "a", size: 1 }, dest: { index: "b" } };
    const { task } = JSON.parse((await sendAs(writer, first, start, request)).text) as {
      task: string;
    };
    const lines = [
      "GET /_tasks",
      `GET /_tasks/${task}`,
      `POST /_tasks/${task}/_cancel`,
      "POST /_tasks/_cancel",
    ];
    for (const [role, statuses] of [
      [undefined, [401, 401, 401, 401]],
      ["metrics", [403, 403, 403, 403]],
      ["node", [200, 403, 403, 403]],
      ["reader", [200, 200, 403, 403]],
      ["coordination", [200, 200, 200, 200]],
    ] as const) {
      const client = secured.credentials.client(`a-${role}`, true, role);
      const responses = await Promise.all(lines.map((line) => sendAs(client, second, line)));
      expect(
        responses.map(({ status }) => status),
        role,
      ).toEqual(statuses);
    }
  }, 180_000);
});

/** Returns undefined if a page fails. */
async function scrolledIds(node: StartedNode, first: Page): Promise<string[] | undefined> {
  const found: string[] = [];
  for (let page = first; page.hits.hits.length > 0;) {
    found.push(...idsOf(page));
    const { _scroll_id: id } = page;
    const next = await send<Page>(node, "POST /_search/scroll", { scroll_id: id, scroll: "5m" });
    if (next.status !== 200) return undefined;
    page = next.body;
  }
  return found.sort();
}

describe("kill -9 of a node with a primary", () => {
  it("loses its tasks, and other work fails or is complete", { timeout: 300_000 }, async () => {
    await Promise.all(["source", "doomed"].map(fill));
    const victim = await holderOf(cluster, "source", "p");
    const other = cluster.node(victim === cluster.node(0) ? 1 : 0);
    const open = async (): Promise<Page> =>
      (await send<Page>(other, "GET /source/_search?scroll=5m&size=4")).body;
    const page = await open();
    const lost = await detach(victim, `/source/_update_by_query?${slowly}`, all);
    const copy = { source: { index: "source", size: 2 }, dest: { index: "copy" } };
    const copying = await detach(other, "/_reindex?requests_per_second=10", copy);
    const deletion = "/doomed/_delete_by_query?q=kind:odd&sort=n&scroll_size=1&conflicts=proceed";
    const deleting = await detach(other, `${deletion}&requests_per_second=5`, {});
    await bulk(
      other,
      "doomed",
      ids.slice(20).map((id) => [id, { kind: "kept" }]),
    );

    await victim.process.kill();
    expect(await send(other, `GET /_tasks/${lost}`)).toMatchObject(failure(503, "lost"));
    victim.process.start();
    await untilReady(victim);
    for (const node of cluster.nodes) {
      await eventually("the task is reported as lost", async () => {
        expect(await send(node, `GET /_tasks/${lost}`)).toMatchObject(failure(404, "is lost"));
        return true;
      });
    }
    expect(await scrolledIds(other, page)).toBeUndefined();
    const kept = ids.filter((_, n) => n % 2 === 0 || n >= 20);
    for (const [task, line, body, index, expected] of [
      [copying, "POST /_reindex", copy, "copy", ids],
      [deleting, `POST ${deletion}`, {}, "doomed", kept],
    ] as const) {
      const { failures } = await resultOf(task, victim);
      await untilGreen(cluster, `source,${index}`);
      if (failures.length > 0) expect((await send(other, line, body)).status).toBe(200);
      expect(await idsIn(index, other)).toEqual(expected);
    }
    expect(await scrolledIds(victim, await open())).toEqual(ids);
  });
});
