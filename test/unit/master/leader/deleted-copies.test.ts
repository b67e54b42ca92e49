import { expect, it, vi } from "vitest";

import type { ReportedShard } from "../../../../src/master/leader/requests/data-node.js";
import { deletedCopiesOn } from "../../../../src/master/leader/restore/deleted-copies.js";
import { HeldShards } from "../../../../src/master/leader/health/held-shards.js";
import type { ClusterView } from "../../../../src/master/placement/view/cluster-view.js";

it("the leader finds a node's copies of 100 deleted indices in a single lookup", () => {
  const uuids = Array.from({ length: 100 }, (_, at) => `deleted-${String(at)}`);
  const shards = [...uuids, "live"].map(
    (indexUuid) =>
      ({ indexName: "logs", shard: 0, indexUuid, allocationId: indexUuid }) as ReportedShard,
  );
  const held = new HeldShards();
  held.applyReport({ shards, requestedAtVersion: 1, isBinding: true });
  const view = {
    load: () => ({ deleted: new Map([["logs", new Set(uuids)]]) }),
    state: { tombstones: new Map(uuids.map((uuid) => [uuid, { holders: { n1: [0] } }])) },
  } as unknown as ClusterView;
  const reads = vi.spyOn(held, "of");
  expect(deletedCopiesOn(view, "n1", held).map(({ indexUuid }) => indexUuid)).toEqual(uuids);
  expect(reads).toHaveBeenCalledOnce();
});
