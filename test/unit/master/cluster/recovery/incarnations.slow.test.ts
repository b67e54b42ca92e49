/** Masters of different revivals meet. The older side stops, keeps its data, and rejoins. */
import { readdirSync } from "node:fs";
import { afterEach, describe, expect, it } from "vitest";

import { assertDefined } from "../../../../../src/common/base/assert.js";
import type { PeerAddress } from "../../../../../src/master/peers/types.js";
import { createDisk } from "../../../../../src/master/storage/disk.js";
import { planRevival, readOfflineMemberData } from "../../../../../src/master/storage/set-aside.js";
import {
  indexNamesAt,
  untilAllVote,
  createIndexAt,
} from "../../../../support/cluster/member-operations.js";
import { SimCluster } from "../../../../support/cluster/sim-cluster.js";
import { greetAsOlderRelease } from "../../../../support/cluster/older-release.js";
import { indexCreate } from "../../../../support/state/commands.js";

let members: SimCluster;
let nextId = 1_000_000;

afterEach(() => members.close());

async function formAndStop(size = 3): Promise<void> {
  members = await SimCluster.formed({ size });
  await createIndexAt(members, 0, "first");
  await members.waitForAgreement();
  for (const at of members.founderIndexes) await members.stop(at);
}

async function revive(at: number): Promise<void> {
  const disk = createDisk();
  const { directory } = members.paths(at);
  nextId += 1;
  const nowMs = Math.floor(members.clock.wallMs());
  const data = readOfflineMemberData(disk, directory);
  planRevival(disk, directory, { ...data, newMemberId: nextId, nowMs });
  await members.restart(at);
  await members.leader([at]);
}

function acknowledges(at: number): Promise<boolean> {
  const proposing = members
    .plane(at)
    .propose(indexCreate("late"), { origin: "test", budgetMs: 500 });
  return members.settle(
    proposing.then(
      () => true,
      () => false,
    ),
  );
}

describe("two disaster recoveries from different masters", () => {
  async function reviveTwice(wallOffsetMs: number): Promise<void> {
    await formAndStop();
    await revive(0);
    await members.restart(2);
    await untilAllVote(members, [0, 2]);
    await createIndexAt(members, 0, "first-revival");
    await members.waitForAgreement([0, 2]);
    for (const at of [0, 2]) await members.stop(at);
    members.clock.wallOffsetMs = wallOffsetMs;
    await revive(1);
    await createIndexAt(members, 1, "second-revival");
    for (const at of [0, 2]) await members.restart(at);
  }

  it("leave every master with the data of the later recovery", async () => {
    await reviveTwice(0);
    await untilAllVote(members);
    for (const at of members.founderIndexes) {
      expect(indexNamesAt(members, at)).toEqual(["first", "second-revival"]);
    }
    expect(readdirSync(members.paths(2).setAside)).toHaveLength(2);
  });

  it("are resolved in favor of the higher timestamp, even if one clock is wrong", async () => {
    await reviveTwice(-3_600_000);
    await untilAllVote(members);
    for (const at of members.founderIndexes) {
      expect(indexNamesAt(members, at)).toEqual(["first", "first-revival"]);
    }
    expect(readdirSync(members.paths(1).setAside).join()).toContain("superseded");
  });
});

describe("an old cluster that outlives a disaster recovery", () => {
  async function split(size: number): Promise<void> {
    await formAndStop(size);
    await revive(0);
    members.isolate(0);
    for (const at of members.others(0)) await members.restart(at);
    await createIndexAt(members, await members.leader(members.others(0)), "old-side");
  }

  it("joins the recovered cluster once the two can communicate", async () => {
    await split(3);
    members.network.heal();
    const oldMasters = (): readonly unknown[] => members.status(0).selfCheck.oldMasters ?? [];
    await members.until("both are reported", () => oldMasters().length === 2);
    expect(oldMasters()).toContainEqual({
      nodeId: "m2",
      address: members.addressOf(1),
      rejoins: true,
    });
    for (const at of [1, 2]) expect(members.member(at).waitsBecause).toContain("was revived");
    await untilAllVote(members);
    expect(indexNamesAt(members, 1)).toEqual(["first"]);
    expect(oldMasters()).toEqual([]);
  });

  it("stops serving permanently once one old master learns of the recovery", async () => {
    await split(5);
    const { lineage, memberId } = members.transport(0).handlers.describe();
    const { clusterUuid } = members.member(0);
    const sender = lineage && {
      ...lineage,
      clusterUuid,
      memberId,
      nodeId: "m1",
      address: members.addressOf(0),
    };
    await members.transport(1).probe(members.addressOf(1), 1000, { sender });
    const old = members.others(0);
    await members.until("all have stopped", () => old.every((at) => members.member(at).isSuspect));
    for (const at of old) await members.stop(at);
    for (const at of old) await members.restart(at);
    await members.pass(4000);
    for (const at of old) {
      expect(await acknowledges(at)).toBe(false);
      expect(members.member(at).waitsBecause).toContain("quidditch-admin cluster revive");
    }
  });

  it("can be the source of a second recovery, even with the clock set back", async () => {
    await split(3);
    members.network.heal();
    await members.until("m2 has stopped", () => members.member(1).isSuspect);
    for (const at of members.founderIndexes) await members.stop(at);
    members.clock.wallOffsetMs = -3_600_000;
    await revive(1);
    for (const at of [0, 2]) await members.restart(at);
    await untilAllVote(members);
    expect(indexNamesAt(members, 0)).toEqual(["first", "old-side"]);
  });
});

describe("a disaster recovery", () => {
  it("cancels a pending replacement of the surviving member", async () => {
    members = await SimCluster.formed({ size: 1 });
    await createIndexAt(members, 0, "first");
    await members.startJoining(1, { nodeId: "m1" });
    const route = { memberId: members.idOf(0), peerAddress: members.addressOf(1) };
    await members.settle(
      members.admin(0).administer({ kind: "replace", ...route }, { budgetMs: 8000 }),
    );
    for (const at of [1, 0]) await members.stop(at);
    await revive(0);
    expect(members.probeResponse(0)?.members).toMatchObject([{ address: members.addressOf(0) }]);
  });
});

describe("after a disaster recovery, an old master", () => {
  it("rejoins under a new ID even if its log is empty", async () => {
    members = await SimCluster.formed({ size: 1 });
    await createIndexAt(members, 0, "first");
    members.network.drops = () => true;
    await members.startJoining(1);
    const add = { kind: "add", peerAddress: members.addressOf(1), suffrage: "voter" } as const;
    await members.settle(members.admin(0).administer(add, { budgetMs: 8000 }));
    await members.settle(members.joined(1));
    const memberId = members.idOf(1);
    for (const at of [0, 1]) await members.stop(at);
    members.network.drops = undefined;
    await revive(0);
    await members.startJoining(1);
    await untilAllVote(members, [0, 1]);
    expect(members.idOf(1)).not.toBe(memberId);
  });

  it("rejoins the recovered cluster even if its address has changed", async () => {
    await formAndStop();
    await revive(0);
    const peerAddress = members.addressOf(7);
    await members.restart(1, { peerAddress, listenAddress: peerAddress });
    await untilAllVote(members, [0, 1]);
    expect(members.probeResponse(0)?.members).toContainEqual(
      expect.objectContaining({ nodeId: "m2", address: peerAddress }),
    );
  });
});

describe("the status warning about leftover masters on old releases", () => {
  async function remove({ memberId }: PeerAddress, at: number): Promise<void> {
    await members.settle(
      members.admin(at).administer({ kind: "remove", memberId }, { budgetMs: 8000 }),
    );
  }

  async function reviveWithLearner(): Promise<PeerAddress> {
    await formAndStop();
    await revive(0);
    const learner = members.probeResponse(0)?.members.find(({ nodeId }) => nodeId === "m2");
    return assertDefined(learner, "a revival keeps the other masters as learners");
  }

  it("includes a removed master that missed a disaster recovery", async () => {
    const old = await reviveWithLearner();
    await remove(old, 0);
    expect(greetAsOlderRelease(members, 0, old)).toBe("removed");
    expect(members.status(0).selfCheck.oldMasters).toEqual([
      { nodeId: "m2", address: old.address, rejoins: false },
    ]);
  });

  it("omits a removed master that had reconnected after a disaster recovery", async () => {
    const old = await reviveWithLearner();
    expect(greetAsOlderRelease(members, 0, old)).toBeUndefined();
    await remove(old, 0);
    expect(greetAsOlderRelease(members, 0, old)).toBe("removed");
    expect(members.status(0).selfCheck.oldMasters).toEqual([]);
  });

  it("omits a removed master if there was no disaster recovery", async () => {
    members = await SimCluster.formed({ size: 3 });
    const old = { memberId: members.idOf(2), nodeId: "m3", address: members.addressOf(2) };
    await members.stop(2);
    await remove(old, await members.leader([0, 1]));
    await members.waitForAgreement([0, 1]);
    await members.startJoining(3);
    const addition = {
      kind: "add",
      peerAddress: members.addressOf(3),
      suffrage: "learner",
    } as const;
    await members.settle(members.admin(0).administer(addition, { budgetMs: 8000 }));
    await members.until(
      "the removal is applied",
      () => members.probeResponse(3)?.removed.length === 1,
    );
    expect(greetAsOlderRelease(members, 3, old)).toBe("removed");
    expect(members.status(3).selfCheck.oldMasters).toEqual([]);
  });
});
