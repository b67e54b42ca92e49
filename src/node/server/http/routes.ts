/** The routes that a node serves itself, and the paths for documents that it rejects. */
import { analyzeRoute } from "./analyze-route.js";
import { bulkRoute } from "./bulk-route.js";
import { changeRoutes } from "./change-routes.js";
import { countRoutes } from "./count-routes.js";
import { fieldCapsRoute } from "./field-caps-route.js";
import { maintenanceRoutes } from "./maintenance-routes.js";
import { multiSearchRoute } from "./multi-search-route.js";
import { readRoutes } from "./read-routes.js";
import { refreshRoutes } from "./refresh-routes.js";
import type { Route } from "./route.js";
import { scrollRoutes } from "./scroll-routes.js";
import { searchRoute } from "./search-route.js";
import { streamStatsRoute } from "./stream-stats-route.js";
import { writeRoutes } from "./write-routes.js";

export const routes: readonly Route[] = [
  ...writeRoutes,
  bulkRoute,
  ...changeRoutes,
  ...readRoutes,
  fieldCapsRoute,
  analyzeRoute,
  ...maintenanceRoutes,
  searchRoute,
  multiSearchRoute,
  ...countRoutes,
  ...scrollRoutes,
  ...refreshRoutes,
  streamStatsRoute,
];

/** Each path is also rejected below the name of an index, and with further segments. */
export const unsupportedPaths: readonly (readonly [path: string, advice: string])[] = [
  ["_search/template", "send the query to [_search]"],
  ["_msearch/template", "send the queries to [_msearch]"],
  ...["_delete_by_query", "_update_by_query", "_reindex"].map(
    (path) => [`${path}/:task/_rethrottle`, "cancel the task, and start a new one"] as const,
  ),
  ["_bulk/stream", "use [_bulk]"],
  ["_search_shards", "use [_cat/shards]"],
  ...["_explain", "_termvectors", "_mtermvectors", "_rank_eval"].map(
    (path) => [path, "see docs/documents.md for its requests"] as const,
  ),
];
