/** Founders whose disks were erased do not found a second cluster beside the first. */
import { afterEach, describe, expect, it } from "vitest";

import { FatalError } from "../../../../../src/common/base/errors.js";
import type { OpenDeps } from "../../../../../src/master/cluster/raft-backend/member-options.js";
import { createDisk } from "../../../../../src/master/storage/disk.js";
import { planRevival, readOfflineMemberData } from "../../../../../src/master/storage/set-aside.js";
import { initWithoutSpares } from "../../../../support/cluster/member-operations.js";
import { damageTail } from "../../../../support/cluster/damage.js";
import { SimCluster } from "../../../../support/cluster/sim-cluster.js";

const call = { budgetMs: 20_000 } as const;

let cluster: SimCluster | undefined;

afterEach(async () => {
  const last = cluster;
  cluster = undefined;
  await last?.close();
});

/** Three founders, and two more voters. */
async function fiveVoters(): Promise<SimCluster> {
  cluster = await SimCluster.formed({ size: 3 });
  const members = cluster;
  await initWithoutSpares(members);
  for (const at of [3, 4]) {
    await members.startJoining(at);
    const peerAddress = members.addressOf(at);
    const added = members
      .admin(0)
      .administer({ kind: "add", peerAddress, suffrage: "voter" }, call);
    await members.settle(added);
    await members.settle(members.joined(at));
    await members.until("it votes", () => votersOf(members).includes(members.idOf(at)));
  }
  return members;
}

function votersOf(members: SimCluster): readonly number[] {
  const known = members.probeResponse(members.running().at(-1) ?? 0)?.members ?? [];
  return known.filter((one) => one.suffrage === "voter").map((one) => one.memberId);
}

/** Starts all founders with empty disks. Returns the exit code of each process. */
async function reinstallFounders(members: SimCluster): Promise<(number | undefined)[]> {
  for (const at of members.founderIndexes) members.wipe(at);
  for (const at of members.founderIndexes) await members.restart(at);
  const exits: (number | undefined)[] = [];
  for (const at of members.founderIndexes) {
    const joined = members.joined(at).catch((thrown: unknown) => thrown);
    const thrown = await members.settle(joined);
    exits.push(thrown instanceof FatalError ? thrown.exit : undefined);
  }
  return exits;
}

describe("wiped initial members", () => {
  it("form no second cluster while other voters are still running", async () => {
    const members = await fiveVoters();
    for (const at of members.founderIndexes) await members.stop(at);
    expect(await reinstallFounders(members)).toEqual([79, 79, 79]);
  });

  it("form no second cluster after their removal from the first", async () => {
    const members = await fiveVoters();
    for (const at of members.founderIndexes) {
      const memberId = members.idOf(at);
      await members.settle(members.admin(4).administer({ kind: "remove", memberId }, call));
      await members.until("it stops", () => members.takeFatal().length > 0);
      await members.stop(at);
    }
    await members.leader([3, 4]);
    expect(await reinstallFounders(members)).toEqual([79, 79, 79]);
  });
});

/** Starts the first member so that it does not take part for 20 s. */
const slowStarts: Readonly<Record<string, (members: SimCluster) => Promise<void>>> = {
  "is loading its state": async (members) => {
    const openWal = async (): Promise<never> => {
      await passed(members, 20_000);
      throw new Error("the test has ended");
    };
    await members.restart(0, {}, { openWal });
  },
  "has damaged data": async (members) => {
    damageTail(members.paths(0));
    await members.restart(0);
  },
  "performs a disaster recovery": async (members) => {
    const disk = createDisk();
    const { directory } = members.paths(0);
    const remains = readOfflineMemberData(disk, directory);
    planRevival(disk, directory, { ...remains, newMemberId: 5, nowMs: 1 });
    const compareWithDataNodes: OpenDeps["compareWithDataNodes"] = async (state, { epoch }) => {
      await passed(members, 10_000);
      return { cluster: state, epoch };
    };
    await members.restart(0, {}, { compareWithDataNodes });
  },
};

function passed({ clock }: SimCluster, ms: number): Promise<void> {
  return new Promise((resolve) => {
    clock.after(ms, resolve);
  });
}

describe("two wiped masters out of three", () => {
  it.each(Object.entries(slowStarts))(
    "form no new cluster when the third master %s",
    async (_, start) => {
      cluster = await SimCluster.formed({ size: 3 });
      const members = cluster;
      for (const at of members.founderIndexes) await members.stop(at);
      await start(members);
      const peers = [1, 2].map((at) => members.addressOf(at));
      for (const at of [1, 2]) {
        members.wipe(at);
        await members.restart(at, { peers });
      }
      await members.pass(18_000);
      expect([1, 2].map((at) => members.member(at).clusterUuid)).toEqual(["", ""]);
    },
  );
});

describe("a master with an empty disk and no `peers` setting", () => {
  it("exits with status 79 instead of creating a cluster if it was a member before", async () => {
    cluster = await SimCluster.formed({ size: 3 });
    const members = cluster;
    await initWithoutSpares(members);
    await members.stop(2);
    members.wipe(2);
    await members.restart(2, { peers: [] });
    const joined = members.joined(2).catch((thrown: unknown) => thrown);
    expect(await members.settle(joined)).toMatchObject({
      exit: 79,
      message: expect.stringContaining("To found a new cluster here") as string,
    });
  });
});

describe("a new cluster", () => {
  it("has a leader before an election timeout has passed", async () => {
    cluster = SimCluster.create({ size: 3 });
    // Ten minutes. The test fails after one.
    const electionTimeoutTicks = 6000;
    for (const at of cluster.founderIndexes) await cluster.restart(at, { electionTimeoutTicks });
    await cluster.leader();
  });
});
