/** A waiting master names only a leader that has responded during its current wait. */
import { afterEach, expect, it } from "vitest";

import { createDisk } from "../../../../../src/master/storage/disk.js";
import { planRevival, readOfflineMemberData } from "../../../../../src/master/storage/set-aside.js";
import { createIndexAt } from "../../../../support/cluster/member-operations.js";
import { SimCluster } from "../../../../support/cluster/sim-cluster.js";

let members: SimCluster;

afterEach(() => members.close());

async function add(at: number): Promise<void> {
  await members.startJoining(at);
  await members.pass(2000);
  expect(members.member(at).reachedLeaderId).toBe("m1");
  const operation = { kind: "add", peerAddress: members.addressOf(at), suffrage: "voter" } as const;
  await members.settle(members.admin(0).administer(operation, { budgetMs: 8000 }));
  await members.settle(members.joined(at));
}

it("a master stops reporting that it waits for a leader once it has joined the cluster", async () => {
  members = await SimCluster.formed({ size: 1 });
  await createIndexAt(members, 0, "first");
  members.network.drops = () => true;
  await add(1);
  expect(members.member(1).reachedLeaderId).toBeUndefined();
});

it("a master stops reporting the old cluster's leader after a disaster recovery", async () => {
  members = await SimCluster.formed({ size: 1 });
  await createIndexAt(members, 0, "first");
  await add(1);
  await members.pass(5000);
  members.isolate(1);
  await members.stop(0);
  const disk = createDisk();
  const { directory } = members.paths(0);
  const next = { newMemberId: 1_000_001, nowMs: Math.floor(members.clock.wallMs()) };
  planRevival(disk, directory, { ...readOfflineMemberData(disk, directory), ...next });
  await members.restart(0);
  await members.leader([0]);
  members.network.heal();
  await members.until("the old master is superseded", () => members.member(1).isSuspect);
  await members.stop(0);
  await members.pass(10_000);
  expect(members.member(1).reachedLeaderId).toBeUndefined();
});
