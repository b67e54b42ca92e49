/**
 * `_flush` and `_refresh`, which restart scripts call before they stop a node. Data nodes have no
 * such calls, so the routes only count the copies, and warn that they have no effect.
 */
import { indexHealth } from "../../../state/health.js";
import { invalidRequest } from "../../../rest/errors.js";
import { selectionParameters } from "../../../rest/index-expressions.js";
import { selectedIndices, withoutClosed } from "../requests/index-selection.js";
import { flagOf } from "../../../rest/parameters.js";
import {
  readRoute,
  type ApiRoute,
  type ReadRequest,
  type RouteResponse,
} from "../../rest/route.js";
import { object, outcomeCountsSchema, responseBody } from "../../rest/schema.js";

function countingRoute(path: string, parameters: readonly string[] = []): ApiRoute {
  return readRoute({
    methods: ["GET", "POST"],
    paths: [path, `/:index${path}`],
    summary: "Count the active copies. Has no effect, because data nodes decide when they write",
    parameters: [...selectionParameters, ...parameters],
    response: responseBody("CopiesCounted", object({ _shards: outcomeCountsSchema })),
    respond: countCopies,
  });
}

export const flushRoutes: readonly ApiRoute[] = [
  countingRoute("/_flush", ["force", "wait_if_ongoing"]),
  countingRoute("/_flush/synced"),
  countingRoute("/_refresh"),
];

async function countCopies(request: ReadRequest): Promise<RouteResponse> {
  const { query, slicer } = request;
  const waits = query["wait_if_ongoing"] === undefined || flagOf(query, "wait_if_ongoing");
  if (flagOf(query, "force") && !waits) {
    throw invalidRequest("wait_if_ongoing must be true for a force flush");
  }
  const counts = { total: 0, successful: 0, failed: 0 };
  const indices = await selectedIndices(request, "none", { expand_wildcards: "open" });
  for (const index of withoutClosed(indices, query)) {
    counts.total += index.shards.length * (index.settings.numberOfReplicas + 1);
    counts.successful += indexHealth(index).activeShards;
    if (slicer.due()) await slicer.pause();
  }
  const warning = "this request has no effect: data nodes decide when they flush and refresh";
  return { body: { _shards: counts }, warnings: [warning] };
}
