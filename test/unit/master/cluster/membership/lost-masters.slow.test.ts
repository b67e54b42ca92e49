/** Spares take the votes of lost members, in whole clusters. */
import { existsSync } from "node:fs";
import { afterEach, describe, expect, it } from "vitest";

import type { MemberOperation, MembersView } from "../../../../../src/master/cluster/member.js";
import type { Command } from "../../../../../src/master/state/commands.js";
import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import type { OpenKeyValue } from "../../../../../src/common/host/key-value.js";
import { openLevel } from "../../../../../src/common/host/level-key-value.js";
import { backUpDirectory, damageTail } from "../../../../support/cluster/damage.js";
import { SimCluster } from "../../../../support/cluster/sim-cluster.js";
import { indexCreate } from "../../../../support/state/commands.js";

const call = { budgetMs: 20_000 } as const;
const replaceLostAfter = "cluster.masters.replace_lost_after";

let cluster: SimCluster | undefined;

afterEach(async () => {
  const last = cluster;
  cluster = undefined;
  await last?.close();
});

/** A named cluster whose lost members are replaced after 3 s. */
async function formed(featureVersion = featureVersionMax): Promise<SimCluster> {
  cluster = await SimCluster.formed({ size: 3 });
  const members = cluster;
  const clusterUuid = members.member(0).clusterUuid;
  await propose({ kind: "cluster.init", clusterName: "c", clusterUuid, featureVersion });
  await propose({ kind: "cluster.settings", changes: { [replaceLostAfter]: "3s" } });
  return members;
}

async function propose(command: Command): Promise<void> {
  const members = running();
  const [at = 0] = members.running();
  const { result } = await members.settle(
    members.plane(at).propose(command, { origin: "test", ...call }),
  );
  expect(result.ok).toBe(true);
}

function running(): SimCluster {
  if (cluster === undefined) throw new Error("no cluster runs");
  return cluster;
}

async function administer(at: number, operation: MemberOperation): Promise<void> {
  const members = running();
  await members.settle(members.admin(at).administer(operation, call));
}

async function addSpare(at: number): Promise<void> {
  const members = running();
  await members.startJoining(at);
  const peerAddress = members.addressOf(at);
  await administer(0, { kind: "add", peerAddress, suffrage: "learner", spare: true });
  await members.settle(members.joined(at));
}

/** Voters and spares, by the last digit of their names. */
function roles(at: number): string {
  const { members }: Pick<MembersView, "members"> = running().admin(at).known() ?? { members: [] };
  const names = (isVoter: boolean): string =>
    members
      .filter(({ suffrage }) => (suffrage === "voter") === isVoter)
      .map(({ nodeId, spare, promotes }) => `${nodeId.slice(1)}${spare && promotes ? "d" : ""}`)
      .sort()
      .join("");
  return `${names(true)}|${names(false)}`;
}

async function become(expected: string, at: number): Promise<void> {
  await running().until(`the members are ${expected}`, () => roles(at) === expected);
}

describe("a voter that goes offline", () => {
  it("swaps roles with a spare (a non-voting standby master)", async () => {
    const members = await formed();
    await addSpare(3);
    await become("123|4", 0);
    const leader = await members.leader();
    const lost = members.others(leader)[0] ?? 0;
    const left = members.others(lost);
    const name = (at: number): string => String(at + 1);
    const voters = [...left, 3].map(name).join("");
    await members.stop(lost);
    await become(`${voters}|${name(lost)}`, leader);
    await propose(indexCreate("meanwhile"));
    await members.restart(lost);
    await members.waitForAgreement([...left, 3, lost]);
    await become(`${voters}|${name(lost)}`, lost);
    // The new voters are enough.
    await members.stop(left[0] ?? 0);
    const rest = [left[1] ?? 0, 3];
    await members.leader(rest);
    await propose(indexCreate("after"));
  });

  it("remains a voter if it returns before the replacement timeout", async () => {
    const members = await formed();
    await addSpare(3);
    const leader = await members.leader();
    const [lost = 0] = members.others(leader);
    await members.stop(lost);
    await members.pass(2000);
    await members.restart(lost);
    await members.pass(8000);
    expect(roles(leader)).toBe("123|4");
  });

  it("remains a voter if the rest of the cluster was frozen for most of the outage", async () => {
    const members = await formed();
    await propose({ kind: "cluster.settings", changes: { [replaceLostAfter]: "30s" } });
    await addSpare(3);
    await members.pass(6000);
    const leader = await members.leader();
    const [lost = 0, other = 0] = members.others(leader);
    await members.stop(lost);
    for (const at of [leader, other, 3]) members.pause(at);
    await members.pass(40_000);
    for (const at of [leader, other, 3]) members.resume(at);
    await members.pass(20_000);
    expect(roles(leader)).toBe("123|4");
  });

  it("is listed with the time since its last contact, even if it was the leader", async () => {
    const members = await formed();
    const former = await members.leader();
    const formerId = members.idOf(former);
    // The contact ends at once. Closing the files takes real time, which is far more virtual time.
    const stoppedMs = members.clock.monotonicMs();
    await members.stop(former);
    const leader = await members.leader(members.others(former));
    await members.pass(4000);
    const view = await members.settle(members.admin(leader).members(call));
    const { lastContactMs = 0 } = view.members.find((one) => one.memberId === formerId) ?? {};
    expect(Math.abs(members.clock.monotonicMs() - stoppedMs - lastContactMs)).toBeLessThan(1000);
  });

  it("is replaced by a standby master even if it was the leader", async () => {
    const members = await formed();
    await addSpare(3);
    const lost = await members.leader();
    await members.pass(6000);
    await members.stop(lost);
    const left = members.others(lost);
    const voters = [...left, 3].map((at) => String(at + 1)).join("");
    await become(`${voters}|${String(lost + 1)}`, left[0] ?? 0);
  });
});

describe("a master with an erased disk", () => {
  /** Erases the disk of a member that does not run, and starts it again. */
  async function reinstall(at: number): Promise<void> {
    running().wipe(at);
    await running().restart(at);
  }

  it("rejoins under a new member ID after a timeout", async () => {
    const members = await formed();
    const leader = await members.leader();
    const [lost = 0] = members.others(leader);
    const oldId = members.idOf(lost);
    await members.stop(lost);
    await reinstall(lost);
    await members.settle(members.joined(lost));
    const isReplaced = (): boolean =>
      members.admin(leader).known()?.removed.includes(oldId) === true;
    await members.until("the old identity is removed", isReplaced);
    await become("123|", leader);
    await members.waitForAgreement();
  });

  it.each(["is stopped", "has rejoined"])(
    "is no longer listed as waiting to rejoin once it %s",
    async (end) => {
      const members = await formed();
      await propose({ kind: "cluster.settings", changes: { [replaceLostAfter]: "20s" } });
      const leader = await members.leader();
      const [lost = 0, follower = 0] = members.others(leader);
      const listedAt = (at: number): Promise<MembersView> =>
        members.settle(members.admin(at).members(call));
      const nodeId = `m${String(lost + 1)}`;
      await members.stop(lost);
      const stoppedMs = members.clock.wallMs();
      await reinstall(lost);
      await members.pass(6000);
      const { waitingMasters = [] } = await listedAt(leader);
      expect(waitingMasters).toMatchObject([{ nodeId }]);
      expect(Math.abs((waitingMasters[0]?.untilMs ?? 0) - stoppedMs - 20_000)).toBeLessThan(4000);
      expect((await listedAt(follower)).automaticChanges).toEqual([
        expect.stringMatching(`^${nodeId} has an empty disk and replaces .* at .*stop ${nodeId}.$`),
      ]);
      if (end === "is stopped") await members.stop(lost);
      else await members.settle(members.joined(lost));
      await members.pass(end === "is stopped" ? 11_000 : 2000);
      const after = await listedAt(leader);
      expect(after.waitingMasters).toBeUndefined();
      expect(after.automaticChanges?.join()).not.toContain("If the disk is only unmounted");
    },
  );

  it("rejoins at once, without --join, if an operator runs `member replace`", async () => {
    const members = await formed();
    await propose({ kind: "cluster.settings", changes: { [replaceLostAfter]: "1h" } });
    const leader = await members.leader();
    const [lost = 0] = members.others(leader);
    const memberId = members.idOf(lost);
    await members.stop(lost);
    await reinstall(lost);
    await members.pass(2500);
    expect(members.probeResponse(lost)?.joining).toBe(false);
    await administer(leader, { kind: "replace", memberId, peerAddress: members.addressOf(lost) });
    await members.settle(members.joined(lost));
    await members.until(
      "the old identity is removed",
      () => members.admin(leader).known()?.removed.includes(memberId) === true,
    );
    expect(members.status(leader).votersCount).toBe(3);
  });

  it("rejoins as a non-voting standby if another master has taken over its vote", async () => {
    const members = await formed();
    await addSpare(3);
    const leader = await members.leader();
    const [lost = 0] = members.others(leader);
    await members.stop(lost);
    const expected = `${[...members.others(lost), 3].map((at) => String(at + 1)).join("")}|${String(lost + 1)}`;
    await become(expected, leader);
    await reinstall(lost);
    await members.settle(members.joined(lost));
    await become(expected, leader);
    expect(members.admin(leader).known()?.removed).toHaveLength(1);
  });

  it("does not count as a healthy voter during another member's repair", async () => {
    const members = await formed();
    const leader = await members.leader();
    const [erased = 0, damaged = 0] = members.others(leader);
    await Promise.all([members.stop(erased), members.stop(damaged)]);
    const paths = members.paths(damaged);
    const restore = backUpDirectory(paths.directory);
    damageTail(paths);
    expect(members.probeResponse(leader)?.leaderEpoch).toBeGreaterThan(0);
    await reinstall(erased);
    await members.restart(damaged);
    await members.pass(8000);
    expect(existsSync(paths.setAside)).toBe(false);
    await members.stop(damaged);
    restore();
    await members.restart(damaged);
    await members.settle(members.joined(erased));
    await become("123|", leader);
    await members.waitForAgreement();
  });

  it("waits to rejoin while another member is still starting", async () => {
    const members = await formed();
    const [at = 0, starting = 0] = members.others(await members.leader());
    for (const one of members.founderIndexes) await members.stop(one);
    let open = (): void => undefined;
    const opening = new Promise<void>((resolve) => {
      open = resolve;
    });
    const openKeyValue: OpenKeyValue = async (path, ...rest) => {
      if (!path.endsWith("lock")) await opening;
      return openLevel(path, ...rest);
    };
    await members.restart(starting, {}, { openKeyValue });
    await reinstall(at);
    await members.pass(5000);
    expect(members.member(at).waitsBecause).toMatch(/does not know the members of cluster/);
    open();
    for (const one of members.founderIndexes) {
      if (one !== at && one !== starting) await members.restart(one);
    }
    await members.settle(members.joined(at));
    await become("123|", starting);
  });

  it("is rejected if automatic replacement of lost masters is off", async () => {
    const members = await formed();
    await propose({ kind: "cluster.settings", changes: { [replaceLostAfter]: "0" } });
    const [lost = 0] = members.others(await members.leader());
    await members.stop(lost);
    await reinstall(lost);
    await expect(members.settle(members.joined(lost))).rejects.toThrow(
      "the data directory is empty",
    );
  });

  it("rejoins the surviving masters even if all three initial members were erased", async () => {
    const members = await formed();
    for (const at of [3, 4]) await addSpare(at);
    for (const at of members.founderIndexes) {
      await members.pass(6000);
      await members.stop(at);
      await members.pass(10_000);
    }
    await members.leader([3, 4]);
    const { clusterUuid } = members.member(3);
    for (const at of members.founderIndexes) await reinstall(at);
    for (const at of members.founderIndexes) await members.settle(members.joined(at));
    for (const at of members.founderIndexes)
      expect(members.member(at).clusterUuid).toBe(clusterUuid);
    await members.until("three members vote again", () => /^\d{3}\|\d{2}$/.test(roles(3)));
    await members.waitForAgreement([0, 1, 2, 3, 4]);
  });
});

describe("a spare (non-voting standby master)", () => {
  it("is rejected until the cluster is upgraded to a version that supports spares", async () => {
    const members = await formed(8);
    await expect(addSpare(3)).rejects.toThrow("a spare needs feature version 9");
    await members.stop(3);
  });

  it("joins without an operator's command if it is configured to join as a spare", async () => {
    const members = await formed();
    await members.startJoining(3, { joinsAsSpare: true, zone: "z" });
    await members.settle(members.joined(3));
    await become("123|4", 0);
    const spare = members
      .admin(0)
      .known()
      ?.members.find(({ nodeId }) => nodeId === "m4");
    expect(spare).toMatchObject({ spare: true, promotes: false, zone: "z" });
  });

  it("evicts the longest-offline spare in order to join a full cluster", async () => {
    const members = await formed();
    for (const at of [3, 4, 5, 6, 7, 8]) await addSpare(at);
    await expect(addSpare(9)).rejects.toThrow("the cluster already has 9 members, the maximum");
    await members.stop(5);
    await members.pass(1500);
    await members.stop(4);
    await members.pass(5000);
    const peerAddress = members.addressOf(9);
    await administer(0, { kind: "add", peerAddress, suffrage: "learner", spare: true });
    await members.settle(members.joined(9));
    await become("123|1045789", 0);
  });

  it("becomes an ordinary voter if an operator promotes it", async () => {
    const members = await formed();
    await addSpare(3);
    await members.pass(2000);
    await administer(0, { kind: "promote", memberId: members.idOf(3) });
    await become("1234|", 0);
  });
});

describe("the availability zones of masters", () => {
  it("are updated in the member list when a master restarts in another zone", async () => {
    const members = await formed();
    const zones = (): (string | undefined)[] =>
      members
        .admin(0)
        .known()
        ?.members.map(({ zone }) => zone) ?? [];
    for (const at of members.founderIndexes) {
      await members.stop(at);
      await members.restart(at, { zone: "a" });
      await members.leader();
    }
    await members.until("all have a zone", () => String(zones()) === "a,a,a");
    await members.stop(1);
    await members.restart(1, { zone: "b" });
    await members.until("it is in the other zone", () => zones().includes("b"));
  });
});
