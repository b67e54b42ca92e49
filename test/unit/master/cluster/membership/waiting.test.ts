/** A member that cannot answer for its cluster reports that at once, with the reason and advice. */
import { afterEach, describe, expect, it } from "vitest";

import { createDisk } from "../../../../../src/master/storage/disk.js";
import { writeSuspicion } from "../../../../../src/master/storage/set-aside.js";
import { SimCluster } from "../../../../support/cluster/sim-cluster.js";
import { indexCreate } from "../../../../support/state/commands.js";

/** Far more than a member needs that does not wait for anything. */
const budgetMs = 60_000;
const atOnceMs = 2000;

let cluster: SimCluster | undefined;

afterEach(async () => {
  const last = cluster;
  cluster = undefined;
  await last?.close();
});

/** The reason why a member does not list the members; "none" when it does. */
async function refusalOf(members: SimCluster, at: number): Promise<string> {
  const startMs = members.clock.monotonicMs();
  const asked = members.admin(at).members({ budgetMs });
  const said = await members.settle(
    asked.then(
      () => "none",
      (thrown: unknown) => (thrown instanceof Error ? thrown.message : String(thrown)),
    ),
  );
  expect(members.clock.monotonicMs() - startMs).toBeLessThan(atOnceMs);
  return said;
}

describe("the error of a failed member list request", () => {
  it("suggests `member add` if the queried master is not yet a cluster member", async () => {
    cluster = await SimCluster.formed({ size: 3 });
    await cluster.startJoining(3);
    expect(await refusalOf(cluster, 3)).toContain(
      "has not added this member; add it with `quidditch-admin member add 10.0.0.4:9300`",
    );
  });

  it("names the unreachable peers if the cluster has not formed", async () => {
    cluster = SimCluster.create({ size: 3 });
    await cluster.restart(0);
    await cluster.restart(2);
    await cluster.pass(1000);
    const said = await refusalOf(cluster, 0);
    expect(said).toBe("this member is in no cluster yet: no response from 10.0.0.2:9300");
  });

  it("gives the reason if the queried master has damaged data and no reachable peer", async () => {
    cluster = await SimCluster.formed({ size: 3 });
    for (const at of cluster.founderIndexes) await cluster.stop(at);
    const suspicion = { reason: "state-diverged", detail: "for a test" } as const;
    writeSuspicion(createDisk(), cluster.paths(0).directory, suspicion);
    await cluster.restart(0);
    await cluster.pass(1000);
    const said = await refusalOf(cluster, 0);
    expect(said).toContain("this member's data is not trusted (state-diverged)");
    expect(said).toContain("no member of its cluster responds");
  });

  it("gives the reason if the queried master was removed from its cluster", async () => {
    cluster = await SimCluster.formed({ size: 3 });
    const members = cluster;
    const leader = await members.leader();
    const [gone = 0] = members.others(leader);
    const removal = { kind: "remove", memberId: members.idOf(gone) } as const;
    await members.settle(members.admin(leader).administer(removal, { budgetMs }));
    await members.until("it knows", () => members.takeFatal().length > 0);
    expect(await refusalOf(members, gone)).toContain("was removed from its cluster");
  });
});

it("a member that has no cluster yet explains why reads and writes time out", async () => {
  cluster = SimCluster.create({ size: 3 });
  await cluster.restart(0);
  const reason = "this member is in no cluster yet: no response from 10.0.0.2:9300, 10.0.0.3:9300";
  const plane = cluster.plane(0);
  const read = plane.read("linearizable", { budgetMs: 2000 });
  await expect(cluster.settle(read)).rejects.toThrow(reason);
  const write = plane.propose(indexCreate("logs"), { origin: "test", budgetMs: 2000 });
  await expect(cluster.settle(write)).rejects.toThrow(`${reason}; nothing was proposed`);
});

it("a member answers a member list request even if its disk is full", async () => {
  cluster = await SimCluster.formed({ size: 3 });
  const leader = await cluster.leader();
  const [full = 0] = cluster.others(leader);
  cluster.freeBytes.set(full, 1000);
  await cluster.until(
    "it falls behind",
    () => cluster?.status(full).selfCheck.fallsBehind === true,
  );
  expect(await refusalOf(cluster, full)).toBe("none");
});
