/**
 * Routes of the dashboard, a web page for operators: its files and its data. All routes only read.
 * Lists are paged, so responses stay small in a large cluster. Identical requests within a second
 * share one response, so more viewers add little work.
 */
import type { FastifyInstance, FastifyReply } from "fastify";

import type { Permission } from "../../../common/security/access/callers.js";
import { Slicer } from "../slicer.js";
import { queryOf, type Query } from "../../../common/rest/parameters.js";
import { addRoutes, signalOf, type HttpDeps, type Route } from "../rest/route.js";
import { Dashboard } from "./dashboard.js";
import { onClusterTime } from "./overview.js";
import { pageName, protectiveHeaders } from "../../../common/rest/page-files.js";

/** Query parameters of the lists. Each list ignores those that it does not need. */
const listParameters: readonly string[] = [
  "from",
  "find",
  "order",
  "index",
  "shard",
  "node",
  "kind",
  "until",
];

export function addDashboard(app: FastifyInstance, deps: HttpDeps): void {
  const dashboard = new Dashboard(onClusterTime(deps));
  app.addHook("onClose", (_app, done) => {
    dashboard.close();
    done();
  });
  addRoutes(app, dashboardRoutes, dashboard);
}

/** The page and its files need no permission: they contain no data, and users sign in there. */
export const dashboardRoutes: readonly Route<Dashboard>[] = [
  route(
    "/_dashboard",
    "open",
    ({ files }) =>
      (request, reply) =>
        files.send(pageName, request, reply),
  ),
  route(
    "/_dashboard/files/:name",
    "open",
    ({ files }) =>
      (request, reply) =>
        files.send((request.params as { readonly name: string }).name, request, reply),
  ),
  route("/_dashboard/overview", "read", ({ overview }) => async (request, reply) => {
    const { after = "" } = queryOf(request.query, ["after"]);
    return sendJson(reply, JSON.stringify(await overview.after(after, signalOf(reply))));
  }),
  listRoute("nodes", (dashboard, query) => dashboard.nodes(query)),
  listRoute("map", (dashboard) => dashboard.map()),
  listRoute("node", (dashboard, query) => dashboard.node(query)),
  listRoute("index", (dashboard, query) => dashboard.index(query)),
  listRoute("fields", (dashboard, query) => dashboard.fields(query)),
  listRoute("explanation", (dashboard, query) => dashboard.explanation(query)),
  listRoute("timeline", (dashboard, query) => dashboard.timeline(query)),
  listRoute("settings", (dashboard, query) => dashboard.settings(query)),
  listRoute("deleted", (dashboard, query) => dashboard.deleted(query)),
  listRoute("indices", (dashboard, query) => dashboard.indices(query)),
  listRoute("streams", (dashboard, query) => dashboard.streams(query)),
  listRoute("lifecycle", (dashboard, query) => dashboard.lifecycle(query)),
  listRoute("shards", (dashboard, query) => dashboard.shards(query)),
  listRoute("moves", (dashboard) => dashboard.moves()),
  listRoute("unassigned", (dashboard) => dashboard.unassigned()),
  // The page shows the timeline instead. Scripts may read this route.
  listRoute("history", (dashboard, query) => dashboard.history(query)),
  listRoute("latency", (dashboard) => dashboard.latency()),
];

function route(
  path: string,
  permission: Permission,
  handler: Route<Dashboard>["handler"],
): Route<Dashboard> {
  return { methods: ["GET"], paths: [path], permission, handler };
}

function listRoute(
  name: string,
  respond: (dashboard: Dashboard, query: Query) => Promise<object> | object,
): Route<Dashboard> {
  return route(`/_dashboard/${name}`, "read", (dashboard) => async (request, reply) => {
    const query = queryOf(request.query, listParameters);
    const { clock } = dashboard.deps;
    const text = await dashboard.responses.get(`${name} ${JSON.stringify(query)}`, async () => {
      await new Slicer(clock).begin();
      return JSON.stringify({ nowMs: clock.wallMs(), ...(await respond(dashboard, query)) });
    });
    return sendJson(reply, text);
  });
}

function sendJson(reply: FastifyReply, text: string): FastifyReply {
  const headers = { ...protectiveHeaders, "cache-control": "no-store" };
  return reply.headers(headers).type("application/json; charset=utf-8").send(text);
}
