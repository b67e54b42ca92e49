/**
 * Answers that grow with nodes or indices are built in slices, between other work. The tests count
 * event loop iterations, with a clock that advances 1 ms per read. An answer built in one step
 * takes few iterations, however large the cluster is.
 */
import { afterAll, beforeAll, expect, it } from "vitest";

import { createHttpServer, type HttpServer } from "../../../../src/master/api/http/server.js";
import { surfacesState } from "../../../bench/surfaces/large-state.js";
import { FakeControlPlane } from "../../../support/fake-control-plane.js";
import { testDeps } from "../../../support/api/grpc-harness.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

const nodesCount = 100;
/** The round trip always takes a few iterations. */
const turnsCountMin = 40;

const state = surfacesState(nodesCount, 9_000);
const [nodeId = ""] = state.nodes.keys();

let server: HttpServer;
let url: string;
const clock = new VirtualClock();

beforeAll(async () => {
  const controlPlane = new FakeControlPlane(clock);
  controlPlane.state = state;
  const deps = testDeps(controlPlane, clock);
  Object.assign(deps.nodeReports, {
    *shardStats(names: Iterable<string> = controlPlane.state.indices.keys()) {
      for (const indexName of names) yield [{ indexName, shard: 0, docsCount: 1, sizeBytes: 2 }];
    },
  });
  server = createHttpServer({ host: "127.0.0.1", port: 0 }, deps);
  url = `http://127.0.0.1:${String(await server.bind())}`;
  await fetch(`${url}/livez`);
  clock.ticksOnRead = true;
});

afterAll(() => {
  clock.ticksOnRead = false;
  return server.stop(0);
});

async function turnsOf(path: string): Promise<number> {
  let count = 0;
  let isAnswered = false;
  const turn = (): void => {
    count += 1;
    if (!isAnswered) setImmediate(turn);
  };
  setImmediate(turn);
  const response = await fetch(`${url}${path}`);
  await response.arrayBuffer();
  isAnswered = true;
  expect(response.status).toBe(200);
  return count;
}

it.each([
  ...["/_nodes", "/_nodes/stats", "/_cat/nodes", "/_cat/nodes?s=name", "/_cat/allocation"],
  ...["/_cat/indices", "/_cat/indices?s=index", "/_cat/shards", "/_cat/recovery"],
  ...["/_cluster/health?level=indices", "/_cluster/health?level=shards", "/_cluster/stats"],
  ...["/_cluster/state/metadata", "/_cluster/state/routing_table", "/_cluster/state/routing_nodes"],
  ...[
    "/_stats",
    "/_stats?level=shards",
    "/_alias",
    "/_all/_settings",
    "/_all/_mapping",
    "/metrics",
  ],
  ...["/_cluster/allocation/explain", "/_dashboard/indices", "/_dashboard/unassigned"],
  ...["/_dashboard/map", `/_dashboard/node?node=${nodeId}`, "/_dashboard/timeline"],
])("GET %s yields to the event loop on a large cluster", async (path) => {
  expect(await turnsOf(path)).toBeGreaterThan(turnsCountMin);
});
