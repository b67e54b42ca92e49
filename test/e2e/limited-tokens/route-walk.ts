/** Sends each route of masters and data nodes with each kind of limited token. */
import { readFileSync } from "node:fs";

import { expect } from "vitest";

import type { LimitedRole } from "../../../src/common/base/access-role.js";
import { limitedRoutes, routeKeyOf } from "../../../src/common/security/access/limited-routes.js";
import { dashboardRoutes } from "../../../src/master/api/dashboard/routes.js";
import { routes as masterRoutes } from "../../../src/master/api/http/routes.js";
import { routes as nodeRoutes } from "../../../src/node/server/http/routes.js";
import { requestsFor } from "./requests.js";
import type { Scene, Server } from "./scene.js";

interface TableEntry {
  readonly methods: readonly string[];
  readonly paths: readonly string[];
  readonly permission: string;
}

const names = [
  ...["hush", "hush-closed", "logs-hush", ".ds-logs-hush-000001", "alias-hush"],
  ...["shop-mixed", "shop-trap", "shop-a,orders-hush", "*", "_all", ".ds-*", "shop-a"],
];

function routesIn(table: readonly TableEntry[]): string[] {
  return table
    .filter(({ permission }) => permission !== "open")
    .flatMap(({ methods, paths }) =>
      [...methods, ...(methods.includes("GET") ? ["HEAD"] : [])].flatMap((method) =>
        paths.map((path) => `${method} ${path}`),
      ),
    );
}

export const routesOfMasters: readonly string[] = routesIn([...masterRoutes, ...dashboardRoutes]);
export const routesOfNodes: readonly string[] = routesIn(nodeRoutes);

export function deniedRoutes(): string[] {
  return readFileSync(new URL("denied-routes.txt", import.meta.url), "utf8")
    .trim()
    .split("\n");
}

export async function walkRoutes(scene: Scene, role: LimitedRole): Promise<void> {
  const { cluster } = scene;
  const before = await scene.forbiddenContents();
  for (const route of routesOfMasters) await tryRoute(scene, role, route, cluster.masterHttp());
  for (const route of routesOfNodes) await tryRoute(scene, role, route, cluster.node());
  // A node forwards these, or responds to them outside its table.
  for (const route of routesOfMasters.filter((one) => /_tasks|_cat\/|metrics$/.test(one)))
    await tryRoute(scene, role, route, cluster.node());
  expect(await scene.forbiddenContents(), "a forbidden index has changed").toEqual(before);
}

async function tryRoute(
  scene: Scene,
  role: LimitedRole,
  route: string,
  server: Server,
): Promise<void> {
  if (limitedRoutes.get(routeKeyOf(route))?.includes(role) !== true) {
    const [request = expect.fail()] = requestsFor(route, "shop-a");
    const response = await scene.as(role, request, server);
    expect(response.status, `${role}: ${route} is not denied`).toBe(403);
    return;
  }
  const sent = new Set<string>();
  for (const request of names.flatMap((name) => requestsFor(route, name))) {
    if (sent.has(JSON.stringify(request))) continue;
    sent.add(JSON.stringify(request));
    const response = await scene.asWithTwin(role, request, server);
    const isHarmful = /^DELETE|_close|_block|_by_query|POST \/_aliases$/.test(route);
    if (isHarmful && response.status < 300) await scene.restoreAllowed();
  }
}
