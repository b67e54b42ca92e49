/** What each role may do within its indices. Each function fails if a check is missing. */
import { expect } from "vitest";

import { jsonLines, send } from "../../support/node/http-requests.js";
import { eventually } from "../../support/processes.js";
import type { Found } from "../programs/target.js";
import type { Scene } from "./scene.js";

type Case = readonly [status: number, route: string, body?: unknown];

async function expectStatuses(scene: Scene, token: string, cases: readonly Case[]): Promise<void> {
  for (const [status, route, body] of cases) {
    const response = await scene.as(token, { route, body });
    expect(response.status, `${token}: ${route}: ${JSON.stringify(response.body)}`).toBe(status);
  }
}

export async function checkShipper(scene: Scene): Promise<void> {
  await expectStatuses(scene, "shipper", [
    [201, "PUT /shop-shipped/_doc/1", { note: "first" }],
    [409, "PUT /shop-shipped/_doc/1", { note: "second" }],
    [403, "PUT /shop-shipped/_doc/1?version=9&version_type=external", {}],
    [200, "PUT /shop-empty"],
    [403, "PUT /shop-defined", { mappings: {} }],
    [200, "GET /_index_template/shops"],
    [403, "GET /_index_template/hush-shared"],
  ]);
  const id = { _id: "1" };
  const changes = [{ index: id }, {}, { update: id }, { doc: { note: "third" } }, { delete: id }];
  const body = jsonLines([...changes, { index: { _index: "hush" } }, {}, { index: {} }, {}]);
  const bulk = await scene.as("shipper", { route: "POST /shop-shipped/_bulk", body });
  const statuses = JSON.stringify(bulk.body).match(/(?<="status":)\d+/g);
  expect(statuses).toEqual(["409", "403", "403", "403", "201"]);
  expect(await scene.asAdmin("GET /shop-shipped/_source/1")).toEqual({ note: "first" });

  const setAutoCreation = (value: string | null): Promise<unknown> =>
    scene.asAdmin("PUT /_cluster/settings", { transient: { "action.auto_create_index": value } });
  await setAutoCreation("-shop-no*,+*");
  await expectStatuses(scene, "shipper", [[404, "PUT /shop-not"]]);
  await setAutoCreation(null);
}

export async function checkWriter(scene: Scene): Promise<void> {
  const reserved = [
    { "routing.allocation.require._name": "n1" },
    { "index.plugins.index_state_management.policy_id": "kept" },
    { index: { blocks: { delete: true } } },
    ...["read_only_allow_delete", "read_only", "metadata"].map((name) => ({
      [`blocks.${name}`]: true,
    })),
  ];
  await expectStatuses(scene, "writer", [
    ...reserved.flatMap((settings): Case[] => [
      [403, "PUT /shop-a/_settings", settings],
      [403, "PUT /shop-placed", { settings }],
    ]),
    [403, "PUT /shop-a/_settings", { "index.*": null }],
    [403, "PUT /shop-a/_block/delete"],
    [200, "PUT /shop-r-1", { aliases: { "shop-r": {} }, settings: { refresh_interval: "5s" } }],
    [403, "POST /shop-r/_rollover/other"],
    [403, "POST /shop-r/_rollover", { settings: reserved[0] }],
    [403, "POST /shop-r/_rollover", { aliases: { other: {} } }],
    [200, "POST /shop-r/_rollover"],
    [403, "PUT /shop-b", { aliases: { other: {} } }],
    [403, "PUT /shop-a/_alias/other"],
    [403, "PUT /other"],
    [403, "PUT /_data_stream/other"],
    [200, "POST /logs/_rollover"],
    [403, "POST /_reindex", { source: { index: "shop-r" }, dest: { index: "other" } }],
    [200, "POST /_reindex", { source: { index: "orders" }, dest: { index: "shop-r" } }],
    [200, "DELETE /shop-r-*"],
  ]);
}

export async function checkReader(scene: Scene): Promise<void> {
  const found = await scene.as<Found>("reader", { route: "GET /*/_search?q=note:public" });
  const indices = JSON.stringify(found.body).match(/(?<="_index":")[^"]+/g);
  expect(indices).toEqual(expect.arrayContaining(["shop-a", "orders", ".ds-logs-000001"]));
  await expectStatuses(scene, "reader", [
    [200, "GET /.ds-logs-000001/_doc/1"],
    [200, "GET /shop-all/_count"],
    [403, "GET /shop-mixed/_count"],
    ...["_count", "_mapping"].map((one): Case => [200, `GET /*,-hush,-missing/${one}`]),
    [200, "GET /_alias/*,-other"],
    [403, "GET /orders-hush/_doc/1"],
    [403, "GET /_cat/aliases/other"],
    [403, "GET /_data_stream/other"],
    [403, "GET /other/_mapping?ignore_unavailable"],
  ]);
  const denied = await scene.as("reader", { route: "GET /other/_search" });
  expect(JSON.stringify(denied.body)).toMatch(/token \[reader\].*\[logs, orders, shop-\*\]/);
  const mixed = await scene.as("reader", { route: "GET /shop-mixed/_search" });
  expect(JSON.stringify(mixed.body)).toContain("that alias has an index that the token lacks");
  const docs = ["orders", "hush"].map((name) => ({ _index: name, _id: "1" }));
  const read = await scene.as("reader", { route: "POST /_mget", body: { docs } });
  const error = { type: "security_exception" };
  expect(read.body).toMatchObject({ docs: [{ found: true }, { error }] });
  const body = jsonLines([{ index: "hush" }, {}, { index: "orders" }, {}]);
  const searched = await scene.as("reader", { route: "POST /_msearch", body });
  expect(searched.body).toMatchObject({ responses: [{ status: 403 }, { status: 200 }] });
  const nodes = await scene.as("reader", { route: "GET /_nodes" });
  expect(JSON.stringify(nodes.body)).toContain("publish_address");
  expect(JSON.stringify(nodes.body)).not.toContain('"settings"');
}

/** Starts a scroll and a slow task through an alias, which then gets a forbidden index. */
async function startWork(scene: Scene, token: string): Promise<{ scroll: string; task: string }> {
  const name = `shop-${token}`;
  const lines = Array.from({ length: 300 }, (_, number) => [{ index: {} }, { number }]);
  await scene.asAdmin(`POST /${name}/_bulk`, jsonLines(lines.flat()));
  await scene.asAdmin(`PUT /${name}/_alias/${name}-alias`);
  await scene.createToken(token, "writer");
  const scroll = await scene.as<Record<string, string>>(token, {
    route: `POST /${name}-alias/_search?scroll=5m&size=1`,
  });
  const slowly = "wait_for_completion=false&requests_per_second=1&scroll_size=1";
  const task = await scene.as<Record<string, string>>(token, {
    route: `POST /${name}-alias/_delete_by_query?${slowly}`,
    body: { query: { match_all: {} } },
  });
  await scene.asAdmin(`PUT /hush/_alias/${name}-alias`);
  return { scroll: scroll.body["_scroll_id"] ?? "", task: task.body["task"] ?? "" };
}

export async function checkOwners(scene: Scene): Promise<void> {
  const other = scene.cluster.nodes.at(-1);
  const works = new Map<string, Awaited<ReturnType<typeof startWork>>>();
  for (const token of ["kept", "changed", "revoked"]) {
    const { scroll, task } = await startWork(scene, token);
    works.set(token, { scroll, task });
    const next = { route: "POST /_search/scroll", body: { scroll: "5m", scroll_id: scroll } };
    expect(await scene.as(token, next, other)).toMatchObject({ status: 200 });
    expect(await scene.as(token, { route: `GET /_tasks/${task}` })).toMatchObject({ status: 200 });
    expect((await scene.as("writer", next, other)).status).toBeGreaterThan(400);
    await scene.as("writer", { route: "POST /_tasks/_cancel" }, other);
    await expectStatuses(scene, "writer", [[404, `GET /_tasks/${task}`]]);
  }
  // A new secret keeps the indices and the work of a token.
  await scene.createToken("kept", "writer", "");
  await scene.admin("token update changed --index shop-changed");
  await scene.admin("token revoke revoked");
  const stateOf = async (token: string): Promise<unknown> =>
    scene.asAdmin(`GET /_tasks/${works.get(token)?.task}`);
  // Another node can end the scroll of a task before its own node ends the task.
  const ended = {
    completed: true,
    response: { failures: [{ status: expect.toBeOneOf([403, 404]) as unknown }] },
  };
  const haveEnded = async (): Promise<true> => {
    const states = [await stateOf("changed"), await stateOf("revoked")];
    expect(states, JSON.stringify(states)).toMatchObject([ended, ended]);
    expect((await scene.as("revoked", { route: "GET /orders/_count" })).status).toBe(401);
    await expectStatuses(scene, "changed", [[403, "GET /shop-a/_count"]]);
    return true;
  };
  await eventually("the tasks of changed tokens have ended", haveEnded, 25_000);
  expect(await stateOf("kept")).toMatchObject({ completed: false });
  const continued = (token: string): Case[2] => ({ scroll_id: works.get(token)?.scroll });
  await expectStatuses(scene, "kept", [[200, "POST /_search/scroll", continued("kept")]]);
  await expectStatuses(scene, "changed", [[404, "POST /_search/scroll", continued("changed")]]);
  await send(scene.cluster.node(), "POST /_tasks/_cancel?wait_for_completion");
  await scene.asAdmin("DELETE /hush/_alias/shop-*-alias");
  expect(await scene.asAdmin("GET /hush/_count")).toMatchObject({ count: 1 });
}
