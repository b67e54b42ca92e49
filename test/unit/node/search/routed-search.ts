/** Calls the route of a search with a fake router. Each index has one shard, and a number as name. */
import { noFilter } from "../../../../src/common/rest/index-expressions.js";
import { nodeClock } from "../../../../src/node/library/async.js";
import type { Router } from "../../../../src/node/library/routing/router.js";
import { piecesOf } from "../../../../src/node/server/http/responses.js";
import type { RouteDeps, RouteRequest } from "../../../../src/node/server/http/route.js";
import { searchRoute } from "../../../../src/node/server/http/search-route.js";

export async function respondThrough(
  router: Partial<Router>,
  indicesCount: number,
  body: object,
  hold: RouteRequest["hold"] = () => undefined,
): Promise<{ _shards: { skipped: number } }> {
  const indices = Array.from({ length: indicesCount }, (_, at) => ({
    index: { name: String(at), shardsCount: 1, format: 2, settings: { custom: {} } },
    filter: noFilter,
  }));
  const names = { forSearch: () => Promise.resolve(indices) };
  const deps: unknown = {
    router,
    names,
    clock: nodeClock,
    view: { settings: {}, indices: new Map() },
  };
  const request: Partial<RouteRequest> = {
    index: "*",
    query: {},
    body: Buffer.from(JSON.stringify(body)),
    hold,
    tookMs: () => 0,
  };
  const response = await searchRoute.respond(request as RouteRequest, deps as RouteDeps);
  return JSON.parse([...piecesOf(response)].join("")) as { _shards: { skipped: number } };
}
