/** All routes of the HTTP API, except those of the dashboard. */
import { lazyIfLarge } from "./lazy-json.js";
import { openApiDocument } from "./openapi.js";
import type { Query } from "./parameters.js";
import { responseFormat } from "./response-format.js";
import { apiRoute, PlainText, responseText, type ApiRoute } from "./route.js";
import { aliasRoutes } from "./routes/aliases.js";
import { allocationExplainRoutes } from "./routes/allocation-explain.js";
import { awarenessRoutes } from "./routes/awareness.js";
import { catAliases } from "./routes/cat-aliases.js";
import { catAllocation } from "./routes/cat-allocation.js";
import { catEmptyRoutes } from "./routes/cat-empty.js";
import { catHealth } from "./routes/cat-health.js";
import { catCount, catIndices } from "./routes/cat-indices.js";
import { catMaster, catNodeAttributes, catNodes } from "./routes/cat-nodes.js";
import { catRecovery } from "./routes/cat-recovery.js";
import { catShards } from "./routes/cat-shards.js";
import { catTemplates } from "./routes/cat-templates.js";
import { catThreadPool } from "./routes/cat-thread-pool.js";
import { clusterHealthRoutes } from "./routes/cluster-health.js";
import { rerouteRoutes } from "./routes/cluster-reroute.js";
import { clusterSettingsRoutes } from "./routes/cluster-settings.js";
import { clusterStateRoutes } from "./routes/cluster-state.js";
import { clusterStatsRoutes } from "./routes/cluster-stats.js";
import { danglingRoutes } from "./routes/dangling.js";
import { emptyRoutes } from "./routes/empty.js";
import { flushRoutes } from "./routes/flush.js";
import { indexSettingsRoutes } from "./routes/index-settings.js";
import { indexStatsRoutes } from "./routes/index-stats.js";
import { indexBlockRoutes } from "./routes/index-blocks.js";
import { indexRoutes } from "./routes/indices.js";
import { listPageRoutes } from "./routes/list-pages.js";
import { mappingRoutes } from "./routes/mappings.js";
import { nodeActionRoutes } from "./routes/node-actions.js";
import { nodeStatsRoutes } from "./routes/node-stats.js";
import { nodeRoutes } from "./routes/nodes.js";
import { probeRoutes } from "./routes/probes.js";
import { recoveryRoutes } from "./routes/recovery.js";
import { resolveIndexRoutes } from "./routes/resolve-index.js";
import { rolloverRoutes } from "./routes/rollover.js";
import { rootRoutes } from "./routes/root.js";
import { searchRoutes } from "./routes/search.js";
import { shardStoreRoutes } from "./routes/shard-stores.js";
import { taskRoutes } from "./routes/tasks.js";
import { templateRoutes } from "./routes/templates.js";
import { undeleteRoutes } from "./routes/undelete.js";
import { votingExclusionRoutes } from "./routes/voting-exclusions.js";
import { open, plainText, responseBody } from "./schema.js";

function tableListRoute(path: string): ApiRoute {
  return apiRoute({
    methods: ["GET"],
    paths: [path],
    permission: "read",
    summary: "List the table endpoints",
    parameters: [],
    response: plainText,
    respond: () => () => {
      const all = routes.flatMap(({ paths }) => paths);
      const tables = all.filter((one) => one.startsWith(`${path}/`)).sort();
      const lines = tables.map((one) => `${one.replace(/:(\w+)/, "{$1}")}\n`);
      return Promise.resolve({ body: new PlainText(lines) });
    },
  });
}

const openApi: ApiRoute = {
  methods: ["GET"],
  paths: ["/_openapi.json"],
  permission: "read",
  summary: "This document",
  parameters: [],
  response: responseBody("OpenApi", open),
  handler: ({ self, responses }) => {
    const document = openApiDocument(routes, self.version);
    return (request, reply) => {
      const query = request.query as Query;
      const format = responseFormat(query["format"], request.headers);
      return responses.send(reply, responseText(lazyIfLarge(document), query, format));
    };
  },
};

export const routes: readonly ApiRoute[] = [
  ...[...rootRoutes, ...probeRoutes, openApi],
  ...[
    tableListRoute("/_cat"),
    tableListRoute("/_list"),
    catAliases,
    catAllocation,
    catCount,
    catHealth,
    catIndices,
    catMaster,
  ],
  ...[catNodeAttributes, catNodes, catRecovery, catShards, catTemplates, catThreadPool],
  ...[...catEmptyRoutes, ...listPageRoutes],
  ...[...clusterHealthRoutes, ...clusterStateRoutes, ...clusterStatsRoutes],
  ...[...clusterSettingsRoutes, ...rerouteRoutes, ...allocationExplainRoutes],
  ...[...votingExclusionRoutes, ...awarenessRoutes, ...danglingRoutes, ...taskRoutes],
  ...[...nodeRoutes, ...nodeStatsRoutes, ...nodeActionRoutes],
  ...[...resolveIndexRoutes, ...indexBlockRoutes, ...rolloverRoutes, ...shardStoreRoutes],
  ...[...undeleteRoutes, ...flushRoutes],
  ...[...indexRoutes, ...indexSettingsRoutes, ...mappingRoutes, ...aliasRoutes],
  ...[...templateRoutes, ...indexStatsRoutes, ...recoveryRoutes, ...searchRoutes, ...emptyRoutes],
];
