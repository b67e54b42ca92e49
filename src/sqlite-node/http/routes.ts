/** The routes that a node serves itself, and the paths for documents that it rejects. */
import { bulkRoute } from "./bulk-route.js";
import { countRoutes } from "./count-routes.js";
import { multiSearchRoute } from "./multi-search-route.js";
import { readRoutes } from "./read-routes.js";
import { refreshRoutes } from "./refresh-routes.js";
import type { Route } from "./route.js";
import { scrollRoutes } from "./scroll-routes.js";
import { searchRoute } from "./search-route.js";
import { writeRoutes } from "./write-routes.js";

export const routes: readonly Route[] = [
  ...writeRoutes,
  bulkRoute,
  ...readRoutes,
  searchRoute,
  multiSearchRoute,
  ...countRoutes,
  ...scrollRoutes,
  ...refreshRoutes,
];

const separately = "search for the documents, and send the changes to [_bulk]";

/** Each path is also rejected below the name of an index, and with further segments. */
export const unsupportedPaths: readonly (readonly [path: string, advice: string])[] = [
  ["_search/template", "send the query to [_search]"],
  ["_msearch/template", "send the queries to [_msearch]"],
  ["_delete_by_query", separately],
  ["_update_by_query", separately],
  ["_reindex", separately],
  ["_bulk/stream", "use [_bulk]"],
  ["_source", "use [_doc]"],
  ["_field_caps", "use [_mapping]"],
  ["_search_shards", "use [_cat/shards]"],
  ...["_analyze", "_explain", "_termvectors", "_mtermvectors", "_rank_eval"].map(
    (path) => [path, "it stores documents, and has only basic searches"] as const,
  ),
];
