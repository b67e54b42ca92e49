import { expect, it } from "vitest";

import { assertDefined } from "../../../../../src/common/base/assert.js";
import { Packer } from "../../../../../src/master/placement/balancer/cells.js";
import { Model } from "../../../../../src/master/placement/balancer/model.js";
import { limits } from "../../../../../src/master/placement/limits.js";
import { PlannedCluster } from "../../../../support/placement/planned-cluster.js";

it("the balancer prunes expired entries from its history of shard moves", () => {
  const model = new Model();
  const packer = new Packer();
  for (const item of new PlannedCluster().addIndex("logs", 3)) {
    for (const packed of packer.pack(item)) model.apply(packed);
  }
  const index = assertDefined(model.indices[0], "the model has the index");
  const move = { kind: "moved", indexName: "logs", indexUuid: index.uuid, toNode: "n1" } as const;
  const atMs = limits.movedShardRestMs + 10;
  model.apply({ ...move, shard: 0, atMs: 5 });
  model.apply({ ...move, shard: 1, atMs: 15 });
  for (let count = 0; count < limits.movesPerSweepCount; count += 1) {
    model.apply({ ...move, indexUuid: "deleted", shard: 2, atMs });
  }
  expect([0, 1, 2].map((shard) => index.movedAtMs(shard))).toEqual([-Infinity, 15, -Infinity]);
});
