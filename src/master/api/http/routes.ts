/** All routes of the HTTP API, except those of the dashboard. */
import { lazyIfLarge } from "../../../common/rest/lazy-json.js";
import { openApiDocument } from "./openapi.js";
import type { Query } from "../../../common/rest/parameters.js";
import { responseFormat } from "../rest/response-format.js";
import { apiRoute, PlainText, responseText, type ApiRoute } from "../rest/route.js";
import { aliasRoutes } from "../opensearch/routes/aliases.js";
import { allocationExplainRoutes } from "../opensearch/routes/allocation-explain.js";
import { awarenessRoutes } from "../opensearch/routes/awareness.js";
import { catAliases } from "../opensearch/routes/cat-aliases.js";
import { catAllocation } from "../opensearch/routes/cat-allocation.js";
import { catEmptyRoutes } from "../opensearch/routes/cat-empty.js";
import { catHealth } from "../opensearch/routes/cat-health.js";
import { catCount, catIndices } from "../opensearch/routes/cat-indices.js";
import { catMaster, catNodeAttributes, catNodes } from "../opensearch/routes/cat-nodes.js";
import { catRecovery } from "../opensearch/routes/cat-recovery.js";
import { catShards } from "../opensearch/routes/cat-shards.js";
import { catRepositories, catSnapshots } from "../opensearch/routes/cat-snapshots.js";
import { catTemplates } from "../opensearch/routes/cat-templates.js";
import { catThreadPool } from "../opensearch/routes/cat-thread-pool.js";
import { clusterHealthRoutes } from "../opensearch/routes/cluster-health.js";
import { rerouteRoutes } from "../opensearch/routes/cluster-reroute.js";
import { clusterSettingsRoutes } from "../opensearch/routes/cluster-settings.js";
import { clusterStateRoutes } from "../opensearch/routes/cluster-state.js";
import { clusterStatsRoutes } from "../opensearch/routes/cluster-stats.js";
import { danglingRoutes } from "../opensearch/routes/dangling.js";
import { dataStreamRoutes } from "../opensearch/routes/data-streams.js";
import { emptyRoutes } from "../opensearch/routes/empty.js";
import { flushRoutes } from "../opensearch/routes/flush.js";
import { indexSettingsRoutes } from "../opensearch/routes/index-settings.js";
import { indexStatsRoutes } from "../opensearch/routes/index-stats.js";
import { indexBlockRoutes } from "../opensearch/routes/index-blocks.js";
import { indexRoutes } from "../opensearch/routes/indices.js";
import { lifecyclePolicyRoutes } from "../opensearch/routes/lifecycle-policies.js";
import { listPageRoutes } from "../opensearch/routes/list-pages.js";
import { managedIndexRoutes } from "../opensearch/routes/managed-indices.js";
import { mappingRoutes } from "../opensearch/routes/mappings.js";
import { nodeActionRoutes } from "../opensearch/routes/node-actions.js";
import { nodeStatsRoutes } from "../opensearch/routes/node-stats.js";
import { nodeRoutes } from "../opensearch/routes/nodes.js";
import { probeRoutes } from "./probes.js";
import { recoveryRoutes } from "../opensearch/routes/recovery.js";
import { repositoryRoutes } from "../opensearch/routes/repositories.js";
import { resolveIndexRoutes } from "../opensearch/routes/resolve-index.js";
import { rolloverRoutes } from "../opensearch/routes/rollover.js";
import { rootRoutes } from "../opensearch/routes/root.js";
import { searchRoutes } from "../opensearch/routes/search.js";
import { shardStoreRoutes } from "../opensearch/routes/shard-stores.js";
import { snapshotPolicyRoutes } from "../opensearch/routes/snapshot-policies.js";
import { snapshotRoutes } from "../opensearch/routes/snapshots.js";
import { taskRoutes } from "../opensearch/routes/tasks.js";
import { templateRoutes } from "../opensearch/routes/templates.js";
import { undeleteRoutes } from "../opensearch/routes/undelete.js";
import { votingExclusionRoutes } from "../opensearch/routes/voting-exclusions.js";
import { open, plainText, responseBody } from "../rest/schema.js";

function tableListRoute(path: string): ApiRoute {
  return apiRoute({
    methods: ["GET"],
    paths: [path],
    permission: "read",
    summary: "List the table endpoints",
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
  ...rootRoutes,
  ...probeRoutes,
  openApi,
  tableListRoute("/_cat"),
  tableListRoute("/_list"),
  catAliases,
  catAllocation,
  catCount,
  catHealth,
  catIndices,
  catMaster,
  catNodeAttributes,
  catNodes,
  catRecovery,
  catRepositories,
  catShards,
  catSnapshots,
  catTemplates,
  catThreadPool,
  ...catEmptyRoutes,
  ...listPageRoutes,
  ...clusterHealthRoutes,
  ...clusterStateRoutes,
  ...clusterStatsRoutes,
  ...clusterSettingsRoutes,
  ...rerouteRoutes,
  ...allocationExplainRoutes,
  ...votingExclusionRoutes,
  ...awarenessRoutes,
  ...danglingRoutes,
  ...taskRoutes,
  ...nodeRoutes,
  ...nodeStatsRoutes,
  ...nodeActionRoutes,
  ...resolveIndexRoutes,
  ...indexBlockRoutes,
  ...rolloverRoutes,
  ...shardStoreRoutes,
  ...undeleteRoutes,
  ...flushRoutes,
  ...indexRoutes,
  ...indexSettingsRoutes,
  ...mappingRoutes,
  ...aliasRoutes,
  ...templateRoutes,
  ...indexStatsRoutes,
  ...recoveryRoutes,
  ...searchRoutes,
  ...repositoryRoutes,
  ...snapshotRoutes,
  ...snapshotPolicyRoutes,
  ...dataStreamRoutes,
  ...lifecyclePolicyRoutes,
  ...managedIndexRoutes,
  ...emptyRoutes,
];
