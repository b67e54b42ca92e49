import { expect, it } from "vitest";

import type { ClusterView } from "../../../../src/node/library/routing/cluster-view.js";
import { ReturnedCopies } from "../../../../src/node/server/cluster/returned-copies.js";

interface Scene {
  activeIds: readonly string[];
  uuid?: string;
  isHealthy?: boolean;
}

/** The node n1 has files of a shard with one replica. */
function copiesIn(scene: Scene): ReturnedCopies {
  const view = {
    nodes: { get: () => ({ isHealthy: scene.isHealthy ?? true }) },
    indices: { get: () => ({ uuid: scene.uuid ?? "u", state: "open", replicasCount: 1 }) },
    activeNodeIds: () => scene.activeIds,
  };
  return new ReturnedCopies({
    view: view as unknown as ClusterView,
    handle: { nodeId: "n1" },
    barrier: { onThisNode: () => Promise.resolve() },
    copies: { all: () => [{ record: { indexName: "books", indexUuid: "u", shard: 0 } }] },
  });
}

it.each<[string, Scene]>([
  ["the node has already recovered", { activeIds: ["n1"] }],
  ["now has all its copies on other nodes", { activeIds: ["n2", "n3"] }],
  ["has no active copy on any node", { activeIds: [] }],
  ["is left over from a deleted index", { activeIds: ["n2"], uuid: "later" }],
])("a restarted node's readiness does not wait for a shard that %s", async (_title, scene) => {
  expect(await copiesIn(scene).whyNotBack()).toBeUndefined();
});

it("a restarted node stays ready once it has become ready", async () => {
  const scene: Scene = { activeIds: ["n1", "n2"], isHealthy: false };
  const copies = copiesIn(scene);
  expect(await copies.whyNotBack()).toContain("healthy");
  Object.assign(scene, { activeIds: ["n2"], isHealthy: true });
  expect(await copies.whyNotBack()).toContain("[books][0]");
  scene.activeIds = ["n1", "n2"];
  expect(await copies.whyNotBack()).toBeUndefined();
  Object.assign(scene, { activeIds: ["n2"], isHealthy: false });
  expect(await copies.whyNotBack()).toBeUndefined();
});
