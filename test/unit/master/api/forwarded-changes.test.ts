/** Changes that a data node forwards to masters that may have replaced its own. */
import { beforeEach, expect, it, onTestFinished } from "vitest";

import {
  changeVersionField,
  clientAddressField,
  nodeClusterField,
  nodeVersionField,
} from "../../../../src/common/rest/request-origin.js";
import { HttpHarness } from "../../../support/api/http-harness.js";
import { indexCreate, nodeOffline, nodeRegister } from "../../../support/state/commands.js";

let harness: HttpHarness;

beforeEach(async () => {
  harness = new HttpHarness();
  await harness.start();
  onTestFinished(() => harness.stop());
  harness.controlPlane.accept(nodeRegister("e1", { engineKind: "sqlite-1" }));
});

const older = { [clientAddressField]: "127.0.0.1:1" };
const own = { ...older, [nodeClusterField]: "cluster-uuid", [nodeVersionField]: "1" };
const unbound = { ...older, [nodeVersionField]: "0" };
const nothing = (): void => undefined;

function reportDangling(): void {
  const dangling = [{ indexName: "old", indexUuid: "u", shard: 0 }];
  harness.controlPlane.accept({ kind: "node.dangling", epoch: 1, nodeId: "e1", dangling });
}

it.each<readonly [string, number, Record<string, string>, () => void]>([
  ["a node of this cluster", 200, own, nothing],
  ["an empty node", 200, unbound, nothing],
  ["a node of another cluster", 503, { ...own, [nodeClusterField]: "other" }, nothing],
  ["a node with a newer state", 503, { ...own, [nodeVersionField]: "500" }, nothing],
  ["a node, while only dangling indices exist", 503, own, reportDangling],
  ["a node of release 0.6, while only dangling indices exist", 503, older, reportDangling],
  ["a client, while only dangling indices exist", 200, {}, reportDangling],
  [
    "a node, while dangling and other indices exist",
    200,
    own,
    () => {
      reportDangling();
      harness.controlPlane.accept(indexCreate("logs"));
    },
  ],
  [
    "an empty node, while another node has a different cluster",
    503,
    unbound,
    () => {
      harness.controlPlane.accept(nodeOffline("e1", { reason: "wrong_cluster: other" }));
    },
  ],
  [
    "an empty node, during a takeover",
    503,
    unbound,
    () => {
      harness.controlPlane.accept({ kind: "cluster.adopt", clusterUuid: "old", highestKnown: 9 });
    },
  ],
])("a new index from %s gets status %i", async (_, status, headers, arrange) => {
  arrange();
  const url = `http://127.0.0.1:${String(harness.port)}/books?wait_for_active_shards=0`;
  const response = await fetch(url, { method: "PUT", headers });
  expect([response.status, harness.controlPlane.state.indices.has("books")]).toEqual([
    status,
    status === 200,
  ]);
});

it("only a data node gets the version that has its new index", async () => {
  const create = async (name: string, headers: Record<string, string>): Promise<string | null> => {
    const url = `http://127.0.0.1:${String(harness.port)}/${name}?wait_for_active_shards=0`;
    return (await fetch(url, { method: "PUT", headers })).headers.get(changeVersionField);
  };
  expect(await create("books", own)).toBe(String(harness.controlPlane.state.version));
  expect(await create("books", own)).toBeNull();
  expect(await create("films", older)).toBeNull();
  expect(await create("songs", {})).toBeNull();
});
