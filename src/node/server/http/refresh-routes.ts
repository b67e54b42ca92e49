/** `_refresh` and `_flush`. */
import { once } from "node:events";

import { selectionParameters } from "../../../common/rest/index-expressions.js";
import { refreshPauseMs, refreshWaitMs } from "../limits.js";
import type { Route, RouteDeps, RouteRequest, RouteResponse } from "./route.js";

export const refreshRoutes: readonly Route[] = [
  {
    methods: ["GET", "POST"],
    paths: ["/_refresh", "/:index/_refresh"],
    permission: "read",
    parameters: selectionParameters,
    respond: refresh,
  },
  {
    methods: ["GET", "POST"],
    paths: ["/_flush", "/:index/_flush"],
    permission: "read",
    parameters: [...selectionParameters, "force", "wait_if_ongoing"],
    respond: countCopies,
  },
];

/** For each node, the monotonic time until which `_refresh` skips the masters. */
const pausedUntilMs = new WeakMap<RouteDeps["view"], number>();

/** Lets the masters update their document counts, but also succeeds without masters. */
async function refresh(request: RouteRequest, deps: RouteDeps): Promise<RouteResponse> {
  const response = await countCopies(request, deps);
  if (deps.clock.monotonicMs() < (pausedUntilMs.get(deps.view) ?? -Infinity)) return response;
  const selection = new URLSearchParams();
  for (const name of selectionParameters) {
    const value = request.query[name];
    if (value !== undefined) selection.set(name, value);
  }
  const path = `/${encodeURIComponent(request.index || "_all")}/_refresh?${selection.toString()}`;
  const signal = AbortSignal.timeout(refreshWaitMs);
  const updated = request.getFromMaster(path, signal).then((reply) => reply.toArray());
  // The signal does not end the search for a master that responds.
  await Promise.race([updated.catch(() => undefined), once(signal, "abort")]);
  if (signal.aborted) pausedUntilMs.set(deps.view, deps.clock.monotonicMs() + refreshPauseMs);
  return response;
}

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
