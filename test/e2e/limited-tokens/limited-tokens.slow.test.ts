/** Tokens that are limited to some indices, on a real master and two data nodes. */
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";

import { limitedRoles } from "../../../src/common/base/access-role.js";
import { limitedRoutes, routeKeyOf } from "../../../src/common/security/access/limited-routes.js";
import { type AdminRun, runAdmin } from "../../support/admin-program.js";
import { send } from "../../support/node/http-requests.js";
import { ProcessCluster } from "../../support/process-cluster.js";
import { sendRandomRequests } from "./random-requests.js";
import { checkOwners, checkReader, checkShipper, checkWriter } from "./rights.js";
import { deniedRoutes, routesOfMasters, routesOfNodes, walkRoutes } from "./route-walk.js";
import { Scene } from "./scene.js";
import { mutate, sourceOf } from "../../sim/mutants/mutant.js";
import { mutants } from "./mutants.js";
import { runBlock } from "../../support/page-commands.js";
import { lifetimeMs } from "../../bench/processor-time.js";

const timeout = 240_000;
let scene: Scene;

beforeAll(async () => {
  scene = new Scene(await ProcessCluster.start(1, 2));
  await scene.prepare();
}, timeout);

afterAll(() => scene.cluster.close());

it("each route is either in the table of allowed routes or in denied-routes.txt", () => {
  const all = new Set([...routesOfMasters, ...routesOfNodes].map(routeKeyOf));
  expect([...limitedRoutes.keys(), ...deniedRoutes()].sort()).toEqual([...all].sort());
});

it("each mutant still fits the source", () => {
  expect(
    mutants.map((one) => mutate(one, sourceOf(one))).filter((one) => "problem" in one),
  ).toEqual([]);
});

describe("within its indices", { timeout }, () => {
  it("a reader finds documents, and a forbidden name fails only its own item", () =>
    checkReader(scene));

  it("a shipper adds documents, but changes none", () => checkShipper(scene));

  it("a writer cannot use the settings of operators, or create a forbidden name", () =>
    checkWriter(scene));

  it("a token has its own scrolls and tasks, which end when it is changed or revoked", () =>
    checkOwners(scene));
});

describe("no forbidden index is revealed or changed", { timeout }, () => {
  it.each(limitedRoles)("by any route with a %s", (role) => walkRoutes(scene, role));

  it("by random names while aliases change", () => sendRandomRequests(scene, 1, 200));
});

it("token create warns while anonymous clients have a role, and token list has the indices", async () => {
  const flags = ["--role", "reader", "--index", "a*", "--endpoint", scene.cluster.grpcAddress(0)];
  expect((await runAdmin("token", "create", "warned", ...flags)).stderr).toContain("tls.mode");
  expect(await scene.admin("token list")).toMatch(/^shipper +shipper .* logs,orders,shop-\*$/m);
});

it("the commands of docs/security.md create and change a token", async () => {
  const variables = { QUIDDITCH_ADMIN_ENDPOINT: scene.cluster.grpcAddress(0) };
  await runBlock("docs/security.md", "token update", { variables });
  expect(await scene.admin("token list")).toMatch(/^shop +writer .* shop-\*$/m);
});

it("a second token create cannot give the old secret other indices", async () => {
  const create = (...flags: string[]): Promise<AdminRun> =>
    runAdmin(
      "token",
      "create",
      "twice",
      "--role",
      "reader",
      ...flags,
      "--endpoint",
      scene.cluster.grpcAddress(0),
    );
  for (const flags of [["--index", "a"], ["--index", "a"], []])
    expect((await create(...flags)).stderr).toContain(" for a");
  expect((await create("--index", "b")).stderr).toContain("token update");
  expect(await create("--index", "b", "--overlap", "0s")).toMatchObject({ code: 0 });
});

it.each(["", "/shop-*"])(
  "a request that waits for /_cluster/health%s leaves the master idle",
  async (path) => {
    await scene.asAdmin("PUT /shop-a/_settings", { number_of_replicas: 9 });
    onTestFinished(async () => {
      await scene.asAdmin("PUT /shop-a/_settings", { number_of_replicas: 0 });
    });
    const { pid } = scene.cluster.master(0);
    const beforeMs = lifetimeMs(pid);
    const route = `GET /_cluster/health${path}?wait_for_status=green&timeout=3s`;
    expect(await scene.as("shipper", { route })).toMatchObject({ status: 408 });
    // A loop without a pause would use most of the 3 s.
    expect(lifetimeMs(pid) - beforeMs).toBeLessThan(1000);
  },
);

it("a data node counts all denials, and logs few of them", async () => {
  const node = scene.cluster.node(1);
  for (let count = 0; count < 500; count++)
    await scene.as("reader", { route: "GET /other/_count" }, node);
  const metrics = (await send<string>(node, "GET /metrics")).body;
  const counted = /^quidditch_node_denials_total\{reason="index"\} (\d+)/m.exec(metrics)?.[1];
  expect(Number(counted)).toBeGreaterThanOrEqual(500);
  const linesCount = node.process.log().split('"access-denied"').length - 1;
  expect(linesCount).toBeGreaterThan(0);
  expect(linesCount).toBeLessThan(250);
});

it("masters and nodes ignore other passwords, and challenge a page only with Bearer", async () => {
  for (const { url } of [scene.cluster.masterHttp(), scene.cluster.node()]) {
    const get = (password: string, headers = {}): Promise<Response> =>
      fetch(`${url}/_cat/indices`, {
        headers: { authorization: `Basic ${btoa(`ann:${password}`)}`, ...headers },
      });
    expect(await (await get("other")).text()).toContain("hush");
    const unknown = `qm_${"x".repeat(43)}`;
    const responses = [await get(unknown), await get(unknown, { "x-requested-with": "page" })];
    expect(responses.map((one) => `${one.status} ${one.headers.get("www-authenticate")}`)).toEqual([
      '401 Basic realm="quidditch", Bearer',
      "401 Bearer",
    ]);
  }
});
