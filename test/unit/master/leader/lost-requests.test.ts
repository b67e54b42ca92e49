/** An order that never reaches its node is repeated after its deadline. */
import { expect, it } from "vitest";

import type { Command } from "../../../../src/master/state/commands.js";
import { LeaderFixture } from "../../../support/data-nodes/leader-fixture.js";

const blocks: Record<string, Command> = {
  "the whole cluster": {
    kind: "cluster.settings",
    changes: { "cluster.blocks.read_only": "true" },
  },
  "an index": {
    kind: "index.settings",
    name: "logs",
    patch: { custom: { "index.blocks.write": "true" } },
  },
};

it.each(Object.entries(blocks))(
  "a write block on %s reaches a data node even if the first request is lost",
  async (_, command) => {
    const harness = await LeaderFixture.start({ capable: 1, isUpgraded: true });
    await harness.createIndex("logs", { numberOfShards: 1, numberOfReplicas: 0 });
    await harness.clock.advance(5_000);
    const node = harness.node("n1");
    node.requestsToLoseCount = 1;
    await harness.propose(command);
    await harness.clock.advance(9_000);
    expect(node.fullShardRequests.at(-1)).toMatchObject({ kind: "update", writeBlocked: false });
    await harness.clock.advance(4_000);
    expect(node.fullShardRequests.at(-1)).toMatchObject({ kind: "update", writeBlocked: true });
  },
);

it("the leader resends a lost request to create a shard copy after 30 s", async () => {
  const harness = await LeaderFixture.start({ capable: 1 });
  await harness.clock.advance(5_000);
  harness.node("n1").requestsToLoseCount = 1;
  await harness.createIndex("logs", { numberOfShards: 1, numberOfReplicas: 0 });
  await harness.clock.advance(29_000);
  expect(harness.shardRequests()).toEqual([]);
  await harness.clock.advance(3_000);
  expect(harness.node("n1").loadedShardKeys).toEqual(["logs/0"]);
});
