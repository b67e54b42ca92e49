/**
 * `_flush` and `_refresh`, which restart scripts call before they stop a node. Data nodes have no
 * such calls, so the routes count the copies. `_refresh` also updates the statistics.
 */
import { indexHealth } from "../../../state/health.js";
import type { IndexRecord } from "../../../../common/model/model.js";
import { invalidRequest } from "../../../../common/rest/errors.js";
import { selectionParameters } from "../../../../common/rest/index-expressions.js";
import { selectedIndices, withoutClosed } from "../requests/index-selection.js";
import { flagOf } from "../../../../common/rest/parameters.js";
import {
  readRoute,
  type ApiRoute,
  type HttpDeps,
  type ReadRequest,
  type RouteResponse,
} from "../../rest/route.js";
import { object, outcomeCountsSchema, responseBody } from "../../rest/schema.js";

const response = responseBody("CopiesCounted", object({ _shards: outcomeCountsSchema }));

function flushRoute(path: string, parameters: readonly string[] = []): ApiRoute {
  return readRoute({
    methods: ["GET", "POST"],
    paths: [path, `/:index${path}`],
    summary: "Count the active copies. Has no effect, because data nodes decide when they write",
    parameters: [...selectionParameters, ...parameters],
    response,
    respond: flush,
  });
}

export const flushRoutes: readonly ApiRoute[] = [
  flushRoute("/_flush", ["force", "wait_if_ongoing"]),
  flushRoute("/_flush/synced"),
  readRoute({
    methods: ["GET", "POST"],
    paths: ["/_refresh", "/:index/_refresh"],
    summary: "Update the document counts and sizes, and count the active copies",
    parameters: selectionParameters,
    response,
    respond: refresh,
  }),
];

async function refresh(request: ReadRequest, { stats }: HttpDeps): Promise<RouteResponse> {
  const indices = await openIndices(request);
  const names = indices.map(({ name }) => name);
  await stats.refresh(names, request.context);
  return { body: await countCopies(indices, request) };
}

async function flush(request: ReadRequest): Promise<RouteResponse> {
  const { query } = request;
  const waits = query["wait_if_ongoing"] === undefined || flagOf(query, "wait_if_ongoing");
  if (flagOf(query, "force") && !waits) {
    throw invalidRequest("wait_if_ongoing must be true for a force flush");
  }
  const warning = "this request has no effect: data nodes decide when they flush";
  return { body: await countCopies(await openIndices(request), request), warnings: [warning] };
}

async function openIndices(request: ReadRequest): Promise<readonly IndexRecord[]> {
  const indices = await selectedIndices(request, "none", { expand_wildcards: "open" });
  return withoutClosed(indices, request.query);
}

async function countCopies(
  indices: readonly IndexRecord[],
  { slicer }: ReadRequest,
): Promise<object> {
  const counts = { total: 0, successful: 0, failed: 0 };
  for (const index of indices) {
    counts.total += index.shards.length * (index.settings.numberOfReplicas + 1);
    counts.successful += indexHealth(index).activeShards;
    if (slicer.due()) await slicer.pause();
  }
  return { _shards: counts };
}
