/** `_refresh` on a data node while the masters hang. */
import { expect, it, vi } from "vitest";

import { refreshRoutes } from "../../../../src/node/server/http/refresh-routes.js";
import type { RouteDeps, RouteRequest } from "../../../../src/node/server/http/route.js";
import { refreshPauseMs } from "../../../../src/node/server/limits.js";

it("waits for silent masters once, and then only after a pause", async () => {
  let nowMs = 0;
  const getFromMaster = vi.fn(() => new Promise(() => undefined));
  const request = { index: "", query: {}, getFromMaster } as unknown as RouteRequest;
  const deps = { view: {}, names: { select: () => [] }, clock: { monotonicMs: () => nowMs } };
  const refresh = (): unknown => refreshRoutes[0]?.respond(request, deps as unknown as RouteDeps);
  await refresh();
  await refresh();
  expect(getFromMaster).toHaveBeenCalledTimes(1);
  nowMs += refreshPauseMs;
  await refresh();
  expect(getFromMaster).toHaveBeenCalledTimes(2);
});
