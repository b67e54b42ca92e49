import { expect, it } from "vitest";

import { assertDefined } from "../../../../src/common/base/assert.js";
import type { ReadResult } from "../../../../src/node/library/documents.js";
import { shardOf } from "../../../../src/node/library/routing/routing.js";
import { readRoutes } from "../../../../src/node/server/http/read-routes.js";
import type { RouteDeps, RouteRequest } from "../../../../src/node/server/http/route.js";
import { multiGetPartCount } from "../../../../src/node/server/limits.js";

it("_mget waits for an unavailable shard once per request, not once per batch of IDs", async () => {
  const index = { name: "books", uuid: "u", shardsCount: 3 };
  const isLost = (id: string): boolean => shardOf(id, index.shardsCount) === 1;
  let waitsCount = 0;
  const read = (_: string, ids: readonly string[]): Promise<ReadResult[]> => {
    if (ids.some(isLost)) waitsCount += 1;
    const failure = { result: "unavailable", reason: "no primary" } as const;
    return Promise.resolve(ids.map((id) => (isLost(id) ? failure : { result: "missing" })));
  };
  const deps = {
    names: { forRead: () => Promise.resolve(index) },
    router: { read },
    clock: { monotonicMs: () => 0 },
  } as unknown as RouteDeps;
  const ids = Array.from({ length: 3 * multiGetPartCount }, (_, at) => String(at));
  const request: RouteRequest = {
    ...{ index: index.name, id: "", query: {}, body: Buffer.from(JSON.stringify({ ids })) },
    ...{
      create: () => Promise.resolve(),
      getFromMaster: () => Promise.reject(new Error("there is no master")),
      hold: () => undefined,
      tookMs: () => 0,
    },
    caller: { name: "", via: "plain", roles: [] },
    signal: new AbortController().signal,
  };
  const route = readRoutes.find(({ paths }) => paths.includes("/_mget"));
  const { text } = await assertDefined(route, "the route exists").respond(request, deps);
  const error = { type: "unavailable_shards_exception" };
  const docs = ids.map((_id) => (isLost(_id) ? { _id, error } : { _id, found: false }));
  expect(JSON.parse(text)).toMatchObject({ docs });
  expect(waitsCount).toBe(1);
});
