/** `_refresh` and `_flush`. */
import { selectionParameters } from "../../rest/index-expressions.js";
import type { Route, RouteDeps, RouteRequest, RouteResponse } from "./route.js";

export const refreshRoutes: readonly Route[] = [
  {
    methods: ["GET", "POST"],
    paths: ["/_refresh", "/:index/_refresh"],
    permission: "read",
    parameters: selectionParameters,
    respond: countCopies,
  },
  {
    methods: ["GET", "POST"],
    paths: ["/_flush", "/:index/_flush"],
    permission: "read",
    parameters: [...selectionParameters, "force", "wait_if_ongoing"],
    respond: countCopies,
  },
];

/** An acknowledged document is on disk and searchable, so there is no other work. */
async function countCopies(
  request: RouteRequest,
  { names, view }: RouteDeps,
): Promise<RouteResponse> {
  const counts = { total: 0, successful: 0, failed: 0 };
  for (const index of await names.select(request.index || "_all", request.query)) {
    counts.total += index.shardsCount * (index.replicasCount + 1);
    for (let shard = 0; shard < index.shardsCount; shard += 1) {
      counts.successful += view.activeNodeIds(index.name, shard).length;
    }
  }
  return { text: JSON.stringify({ _shards: counts }) };
}
