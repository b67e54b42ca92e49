/**
 * Routes of the dashboard, a web page for operators: its files and its data. All routes only read.
 * Lists are paged, so responses stay small in a large cluster. Identical requests within a second
 * share one response, so more viewers add little work.
 */
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import { MasterError } from "../../base/errors.js";
import type { Permission } from "../../security/access/callers.js";
import { indexNotFound } from "../operations/convert.js";
import { Slicer } from "../slicer.js";
import { Cache } from "../../base/cache.js";
import { choiceOf, queryOf, type Query } from "../rest/parameters.js";
import { addRoutes, signalOf, type HttpDeps, type Route } from "../rest/route.js";
import type { DataNodeRow, IndexRow, Page, ShardGrid, UnassignedGroup } from "./responses.js";
import { dataNodeRows, orderedNodes } from "./data-nodes.js";
import { LatencySamples } from "./latency.js";
import { DashboardStats } from "./dashboard-stats.js";
import {
  responseTtlMs,
  cachedResponsesCountMax,
  filterTextLengthMax,
  gridShardsCount,
  reasonsExplainedMax,
  reasonsListedMax,
  rowsPerPageCount,
  rowsSkippedMax,
} from "./limits.js";
import {
  historyPage,
  indexPage,
  movePage,
  shardGrid,
  unassignedGroups,
  type ListSelection,
} from "./lists.js";
import { LeadersSeen, onClusterTime, OverviewFeed } from "./overview.js";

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
  listRoute("indices", (dashboard, query) => dashboard.indices(query)),
  listRoute("shards", (dashboard, query) => dashboard.shards(query)),
  listRoute("moves", (dashboard) => dashboard.moves()),
  listRoute("unassigned", (dashboard) => dashboard.unassigned()),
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
    const query = queryOf(request.query, ["from", "find", "order", "index"]);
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

class Dashboard {
  readonly deps: HttpDeps;
  readonly files: PageFiles = new PageFiles();
  readonly overview: OverviewFeed;
  readonly responses: Cache<string>;
  readonly #stats: DashboardStats;
  readonly #leaders: LeadersSeen;
  readonly #samples: LatencySamples;

  constructor(deps: HttpDeps) {
    const { clock, controlPlane } = deps;
    this.deps = deps;
    this.#stats = new DashboardStats(deps);
    this.#leaders = new LeadersSeen(controlPlane, clock);
    this.overview = new OverviewFeed(deps, this.#stats, this.#leaders);
    this.#samples = new LatencySamples(deps);
    this.#samples.start();
    const bounds = { ttlMs: responseTtlMs, countMax: cachedResponsesCountMax };
    this.responses = new Cache(clock, bounds);
  }

  close(): void {
    for (const part of [this.#stats, this.#leaders, this.overview, this.#samples]) part.close();
  }

  async nodes(query: Query): Promise<Omit<Page<DataNodeRow>, "nowMs">> {
    const { from, find } = selectionOf(query);
    const order = choiceOf(query, "order", ["trouble", "disk", "shards", "name"]) ?? "trouble";
    const stats = this.#stats;
    const [nodes, intents] = await Promise.all([stats.of(stats.nodes), stats.of(stats.intents)]);
    const { state } = this.deps.controlPlane.local();
    const all = dataNodeRows(state, nodes?.value ?? new Map<string, never>(), intents?.value ?? []);
    const rows = all.filter((row) => `${row.nodeId} ${row.address} ${row.tier}`.includes(find));
    const page = orderedNodes(rows, order).slice(from, from + rowsPerPageCount);
    return { from, size: rowsPerPageCount, count: rows.length, rows: page };
  }

  indices(query: Query): Promise<Omit<Page<IndexRow>, "nowMs">> {
    return this.#runSliced(indexPage(this.deps.controlPlane.local().state, selectionOf(query)));
  }

  async shards(query: Query): Promise<Omit<ShardGrid, "nowMs">> {
    const { state } = this.deps.controlPlane.local();
    const { from } = selectionOf(query);
    const { index: selected = "" } = query;
    // Without a selected index, shows the one with the worst health.
    const first = { from: 0, find: "" };
    const name =
      selected === "" ? (await this.#runSliced(indexPage(state, first))).rows[0]?.name : selected;
    if (name === undefined)
      return { indexName: "", from, size: gridShardsCount, count: 0, rows: [] };
    const index = state.indices.get(name);
    if (index === undefined) throw indexNotFound(name);
    return shardGrid(index, from);
  }

  history(query: Query): Promise<object> {
    return this.#runSliced(historyPage(this.deps.controlPlane.local().state, selectionOf(query)));
  }

  async unassigned(): Promise<Omit<Page<UnassignedGroup>, "nowMs">> {
    const { state } = this.deps.controlPlane.local();
    const groups = await this.#runSliced(unassignedGroups(state));
    const { advisor } = this.deps;
    // Advice is expensive in a large cluster, so only the first groups get it.
    const explainedCount = advisor.isSlow ? 1 : reasonsExplainedMax;
    const rows = groups.slice(0, reasonsListedMax).map(async (group, position) => {
      const [example] = group.examples;
      if (position >= explainedCount || example === undefined) return { ...group, advice: null };
      const explained = await advisor.of(example);
      if (explained === undefined) return { ...group, advice: null };
      const { advice: text, commands } = explained;
      return { ...group, advice: { text, commands } };
    });
    return { from: 0, size: reasonsListedMax, count: groups.length, rows: await Promise.all(rows) };
  }

  async moves(): Promise<object> {
    const report = await this.#stats.of(this.#stats.recoveries);
    return movePage(report?.value, this.deps.controlPlane.local().state);
  }

  latency(): object {
    const measuredBy = this.deps.memberAdmin?.known()?.seenBy ?? "";
    return { measuredBy, samples: this.#samples.shown() };
  }

  #runSliced<Result>(steps: Generator<undefined, Result>): Promise<Result> {
    return new Slicer(this.deps.clock).runAll(steps);
  }
}

/** @throws MasterError `invalid_argument` */
function selectionOf({ from = "0", find = "" }: Query): ListSelection {
  const position = /^\d{1,6}$/.test(from) ? Number(from) : Infinity;
  if (position > rowsSkippedMax) {
    const text = `invalid value [${from}] for [from]; use a number from 0 to ${String(rowsSkippedMax)}`;
    throw new MasterError("invalid_argument", text);
  }
  if (find.length > filterTextLengthMax) {
    const text = `[find] can have at most ${String(filterTextLengthMax)} characters`;
    throw new MasterError("invalid_argument", text);
  }
  return { from: position, find };
}

/** Folder with the built files of the page, whether this module runs from src/ or from dist/. */
const folder = fileURLToPath(new URL("../../../dist/dashboard/", import.meta.url));

const pageName = "index.html";

const types: Readonly<Record<string, string>> = {
  html: "text/html; charset=utf-8",
  js: "text/javascript; charset=utf-8",
  css: "text/css; charset=utf-8",
  svg: "image/svg+xml",
};

/** The page only loads its own files, and only sends requests to this server. */
const contentSecurityPolicy = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join("; ");

const protectiveHeaders: Readonly<Record<string, string>> = {
  "x-content-type-options": "nosniff",
  "referrer-policy": "no-referrer",
  "cross-origin-resource-policy": "same-origin",
};

/**
 * Serves the static files of the page from memory. The build compresses them, and adds a hash to
 * all names except `pageName`.
 */
class PageFiles {
  #files: Promise<ReadonlyMap<string, Buffer>> | undefined;

  async send(name: string, request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    const { "accept-encoding": acceptEncoding = "" } = request.headers;
    this.#files ??= readAll().catch((thrown: unknown) => {
      this.#files = undefined;
      throw thrown;
    });
    const files = await this.#files;
    const plain = files.get(name);
    const type = types[name.split(".").at(-1) ?? ""];
    if (plain === undefined || type === undefined) {
      const error = `the dashboard has no file [${name}]: load the page again`;
      return reply.code(404).send({ error, status: 404 });
    }
    const isPage = name === pageName;
    reply.headers({
      ...protectiveHeaders,
      "content-type": type,
      // The names of the other files change with their content.
      "cache-control": isPage ? "no-cache" : "public, max-age=31536000, immutable",
      vary: isPage ? "accept, accept-encoding" : "accept-encoding",
      ...(isPage && {
        "content-security-policy": contentSecurityPolicy,
        "cross-origin-opener-policy": "same-origin",
      }),
    });
    for (const [encoding, suffix] of encodingsByPreference) {
      const compressed = files.get(`${name}${suffix}`);
      if (compressed === undefined || !acceptEncoding.includes(encoding)) continue;
      return reply.header("content-encoding", encoding).send(compressed);
    }
    return reply.send(plain);
  }
}

const encodingsByPreference = [
  ["br", ".br"],
  ["gzip", ".gz"],
] as const;

async function readAll(): Promise<ReadonlyMap<string, Buffer>> {
  const names = await readdir(folder);
  const files = names.map(async (name) => [name, await readFile(join(folder, name))] as const);
  return new Map(await Promise.all(files));
}
