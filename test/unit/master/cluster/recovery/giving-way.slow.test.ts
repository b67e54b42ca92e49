/**
 * A cluster of one that was founded without configured peers yields to founders that list its
 * member, provided that it was always empty. A member that meets one that stays reports how to join
 * it.
 */
import { readdirSync } from "node:fs";
import { afterEach, describe, expect, it } from "vitest";

import { SimCluster } from "../../../../support/cluster/sim-cluster.js";
import { indexCreate } from "../../../../support/state/commands.js";

const caller = { origin: "test", budgetMs: 20_000 } as const;

let cluster: SimCluster | undefined;

afterEach(async () => {
  const last = cluster;
  cluster = undefined;
  await last?.close();
});

function prepared(): SimCluster {
  cluster = SimCluster.create({ size: 3 });
  return cluster;
}

/** Starts a member without peers, which founds a separate cluster, and returns its id. */
async function foundsAlone(members: SimCluster, at: number): Promise<number> {
  await members.restart(at, { peers: [] });
  await members.settle(members.joined(at));
  await members.leader([at]);
  return members.idOf(at);
}

async function write(members: SimCluster, name: string, at = 0): Promise<void> {
  const { result } = await members.settle(members.plane(at).propose(indexCreate(name), caller));
  expect(result.ok).toBe(true);
}

/** All three are in one cluster, and each yielded as often as `gaveWay` specifies. */
async function areOne(members: SimCluster, gaveWay: readonly number[]): Promise<void> {
  await members.until("they are one cluster", () =>
    members.founderIndexes.every((at) => members.probeResponse(at)?.members.length === 3),
  );
  await members.leader();
  for (const at of members.founderIndexes) await write(members, `by-${String(at)}`, at);
  await members.waitForAgreement();
  const events = members.logFields.filter(({ event }) => event === "gave-way");
  expect(events.map(({ at }) => Number(at)).sort()).toEqual(gaveWay);
}

describe("a single-member cluster without data", () => {
  it("is replaced by a three-master cluster when two new masters list the existing master in `peers`", async () => {
    const members = prepared();
    const former = await foundsAlone(members, 0);
    for (const at of [1, 2]) await members.restart(at);
    await areOne(members, [0]);
    expect(members.idOf(0)).not.toBe(former);
    expect(readdirSync(members.paths(0).setAside)).toEqual([
      expect.stringContaining("founded-alone"),
    ]);
  });

  it("is replaced by a three-master cluster when its master restarts with peers configured", async () => {
    const members = prepared();
    await foundsAlone(members, 0);
    await members.stop(0);
    for (const at of members.founderIndexes) await members.restart(at);
    await areOne(members, [0]);
  });

  it("merges with two other such clusters when one master lists all three masters as peers", async () => {
    const members = prepared();
    for (const at of members.founderIndexes) await foundsAlone(members, at);
    await members.stop(2);
    await members.restart(2);
    await areOne(members, [0, 1, 2]);
  });

  it("keeps accepting writes while an expansion to three masters is incomplete", async () => {
    const members = prepared();
    await foundsAlone(members, 0);
    await members.restart(1);
    await members.pass(5000);
    await write(members, "kept");
    expect(members.member(1).waitsBecause).toContain("no response from 10.0.0.3:9300");
  });

  it("is not recreated once its master has left to join other masters", async () => {
    const members = prepared();
    await foundsAlone(members, 0);
    await members.stop(0);
    await members.restart(0);
    await members.until("it waits", () => members.member(0).waitsBecause !== undefined);
    await members.stop(0);
    await members.restart(0, { peers: [] });
    await members.pass(3000);
    expect(members.member(0).clusterUuid).toBe("");
    for (const at of [1, 2]) await members.restart(at);
    await areOne(members, [0]);
  });

  it.each(["address", "name"])(
    "stays with `join` and its own %s as the only peer",
    async (kind) => {
      const members = prepared();
      members.network.addressesByName.set("own:9300", members.addressOf(0));
      const peers = [kind === "name" ? "own:9300" : members.addressOf(0)];
      const id = await foundsAlone(members, 0);
      await members.stop(0);
      await members.restart(0, { peers, join: true });
      await members.leader([0]);
      expect(members.idOf(0)).toBe(id);
      await write(members, "kept");
    },
  );

  it("is discarded if its member is configured to join another cluster", async () => {
    const members = prepared();
    const peers = [members.addressOf(0), members.addressOf(1)];
    for (const at of [0, 1]) await members.restart(at, { peers });
    await members.leader([0, 1]);
    await foundsAlone(members, 2);
    await members.stop(2);
    await members.startJoining(2);
    await members.until("it waits", () => members.member(2).waitsBecause !== undefined);
    const add = { kind: "add", peerAddress: members.addressOf(2), suffrage: "voter" } as const;
    await members.settle(members.admin(0).administer(add, { budgetMs: 20_000 }));
    await areOne(members, [2]);
  });
});

describe("a single-member cluster with data", () => {
  it.each(["is contacted by peers", "is started with peers"])(
    "keeps its data if its only master %s that try to form a new cluster",
    async (how) => {
      const members = prepared();
      const id = await foundsAlone(members, 0);
      await write(members, "kept");
      if (how === "is started with peers") {
        await members.stop(0);
        await members.restart(0);
      }
      for (const at of [1, 2]) await members.restart(at);
      await members.until("the others are told how to become members", () =>
        [1, 2].every((at) => {
          const why = members.member(at).waitsBecause ?? "";
          const command = `\`quidditch-admin member add ${members.addressOf(at)}\``;
          return why.includes("m1 at 10.0.0.1:9300") && why.includes(command);
        }),
      );
      for (const at of [1, 2]) {
        const add = { kind: "add", peerAddress: members.addressOf(at), suffrage: "voter" } as const;
        await members.settle(members.admin(0).administer(add, { budgetMs: 20_000 }));
        await members.settle(members.joined(at));
      }
      await areOne(members, []);
      expect(members.idOf(0)).toBe(id);
      expect(members.plane(2).local().state.indices.has("kept")).toBe(true);
    },
  );

  it("is not discarded as unused after its only index is deleted", async () => {
    const members = prepared();
    const id = await foundsAlone(members, 0);
    await write(members, "gone");
    const deletion = { kind: "index.delete", name: "gone" } as const;
    await members.settle(members.plane(0).propose(deletion, caller));
    await members.stop(0);
    await members.restart(0);
    await members.settle(members.joined(0));
    expect(members.idOf(0)).toBe(id);
  });
});
