/** The parts of a node that searches and changes by query need, over the simulated network. */
import { status } from "@grpc/grpc-js";

import { CallError } from "../../../../src/node/library/call-error.js";
import type { ReplicationLinks } from "../../../../src/node/library/replication/messages.js";
import type { IndexView } from "../../../../src/node/library/routing/cluster-view.js";
import { Router } from "../../../../src/node/library/routing/router.js";
import type { ChangeDeps } from "../../../../src/node/server/changes/query-change.js";
import { IndexNames } from "../../../../src/node/server/requests/index-names.js";
import { MemoryBudget } from "../../../../src/node/server/requests/memory-budget.js";
import type { IndexRecord } from "../../../../src/common/model/model.js";
import { linksOver, routingIn } from "../../../support/node-library/simulated-links.js";
import { chance } from "../../seeded.js";
import type { Scene } from "../scene.js";

/** Shards are skipped only in a search on several indices. Only the coordinators know this one. */
export const emptyIndex = "unwritten";

/** The faults of the network treat it like the client with the same number. */
export function coordinatorOf(scene: Scene, number: number, routingAgeMsMax: number): ChangeDeps {
  const { cluster, config } = scene;
  const { clock } = cluster;
  let known = { state: scene.state, atMs: -Infinity };
  const routing = routingIn(() => {
    const { state, nowMs } = scene;
    if (nowMs - known.atMs >= routingAgeMsMax) known = { state, atMs: nowMs };
    return known.state;
  });
  const links = withLostOutcomes(linksOver(cluster.networkOf(`c${number}`), clock), scene);
  const stopping = new AbortController().signal;
  const routerDeps = { routing, links, clock, stopping, engine: { kind: "memory-1" } };
  const router = new Router(routerDeps, scene.newProcessUuid(), config.tuning.batchBytesTarget);
  const empty = { ...viewOf(scene.index), name: emptyIndex, uuid: emptyIndex, shardsCount: 1 };
  // No index is created or deleted in the storm, so the names need no updates.
  const view: Partial<ChangeDeps["view"]> = {
    indices: new Map(
      [...scene.state.indices.sortedValues().map(viewOf), empty].map((one) => [one.name, one]),
    ),
    isKnown: true,
    find: (name) => routing.find(name),
    settings: {},
    activeNodeIds: () => [],
    indexNamesOf: () => [],
  };
  const barrier: Partial<ChangeDeps["barrier"]> = { untilCurrent: () => Promise.resolve(true) };
  const node = { view, barrier } as Pick<ChangeDeps, "view" | "barrier">;
  return { ...node, router, clock, names: new IndexNames(node), budget: new MemoryBudget() };
}

/** Other faults mostly fail the next page, so they rarely leave the outcome of a write unknown. */
function withLostOutcomes(links: ReplicationLinks, scene: Scene): ReplicationLinks {
  let lossEndMs = 0;
  return {
    ...links,
    call: async (address, method, request, limits) => {
      const response = await links.call(address, method, request, limits);
      if (method !== "Write") return response;
      if (scene.nowMs < lossEndMs) throw new CallError(status.UNAVAILABLE, "connection reset");
      if (scene.faultsCount > 0 && chance(scene.cluster.random, 0.02))
        lossEndMs = scene.nowMs + 3000;
      return response;
    },
  };
}

export function viewOf({ name, uuid, shards }: IndexRecord): IndexView {
  return {
    name,
    uuid,
    version: 0,
    declaredVersion: 0,
    format: 2,
    createdFormat: 2,
    state: "open",
    shardsCount: shards.length,
    replicasCount: 1,
    settings: { custom: {} },
    aliases: new Map(),
  };
}
