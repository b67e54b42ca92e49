/** Requests for current document counts while primaries fail. */
import { expect, it } from "vitest";

import { LeaderFixture } from "../../../support/data-nodes/leader-fixture.js";

it("a request gets a report from a replica that is promoted while it waits", async () => {
  const leader = await LeaderFixture.start({ capable: 3, isUpgraded: true });
  await leader.createIndex("logs", { numberOfShards: 1, numberOfReplicas: 1 });
  await leader.clock.advance(5000);
  await leader.createIndex("slow", { numberOfShards: 1, numberOfReplicas: 0 });
  await leader.clock.advance(5000);
  const primaryNodeOf = (name: string): string =>
    `n${leader.primariesPerNode(name).indexOf(1) + 1}`;
  const failed = primaryNodeOf("logs");
  for (const nodeId of ["n1", "n2", "n3"]) leader.node(nodeId).bytesOf = () => 7;
  // The promotion takes 500 ms. The slow node responds before the new primary has reported.
  leader.node(primaryNodeOf("slow")).responseDelayMs = 600;
  const replica = leader.copies("logs").find(({ nodeId }) => nodeId !== failed);
  leader.node(replica?.nodeId ?? "").responseDelayMs = 150;
  const stats = leader.controller
    .refreshShardStats(["logs", "slow"])
    .then(() => [...leader.controller.shardStats(["logs"])].flat());
  leader.node(failed).kill();
  await leader.clock.advance(1000);
  expect(primaryNodeOf("logs")).not.toBe(failed);
  expect(await stats).toMatchObject([{ sizeBytes: 7 }]);
});
