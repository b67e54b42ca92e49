/**
 * Tests the feature version of a cluster: which members must support it, which one raises it, and
 * which are kept out.
 */
import { afterEach, describe, expect, it } from "vitest";

import { assertDefined } from "../../../../../src/common/base/assert.js";
import { exitCode, FatalError, MasterError } from "../../../../../src/common/base/errors.js";
import type { UpgradeView } from "../../../../../src/master/cluster/member.js";
import { LeaderAdmin } from "../../../../../src/master/cluster/raft-backend/membership/leader-admin.js";
import { Upgrades } from "../../../../../src/master/cluster/raft-backend/membership/upgrades.js";
import { nameCluster } from "../../../../../src/master/cluster/name-cluster.js";
import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import { SimCluster } from "../../../../support/cluster/sim-cluster.js";
import { silentLogger } from "../../../../support/cluster/silent-logger.js";
import { indexCreate } from "../../../../support/state/commands.js";

let cluster: SimCluster | undefined;

afterEach(async () => {
  const last = cluster;
  cluster = undefined;
  await last?.close();
});

/** Three members; those at `older` say that they know feature version 1 only. */
async function formed(older: readonly number[] = []): Promise<SimCluster> {
  const members = SimCluster.create({ size: 3 });
  cluster = members;
  for (const at of members.founderIndexes) {
    await members.restart(at, older.includes(at) ? { featureVersion: 1 } : {});
  }
  await members.leader();
  return members;
}

/** The same with a name, which a founder of the first release gave it. */
async function named(older: readonly number[] = []): Promise<SimCluster> {
  const members = await formed(older);
  const leader = await members.leader();
  const { clusterUuid } = members.member(leader);
  const command = { kind: "cluster.init", clusterName: "c", clusterUuid } as const;
  await members.settle(members.plane(leader).propose(command, { budgetMs: 8000, origin: "" }));
  await members.waitForAgreement();
  return members;
}

function finish(members: SimCluster, at: number): Promise<UpgradeView> {
  const deadlineMs = members.clock.monotonicMs() + 8000;
  return members.settle(members.member(at).upgrade.finishUpgrade({ deadlineMs, origin: "test" }));
}

async function refusal(outcome: Promise<unknown>): Promise<string> {
  const thrown = await outcome.catch((error: unknown) => error);
  return thrown instanceof MasterError ? `${thrown.code}: ${thrown.message}` : "done";
}

/** Waits until `at` sees as much of the others as there is. */
async function sees(members: SimCluster, at: number, waitsFor: readonly string[]): Promise<void> {
  await members.until("the others are known", () => {
    const view = members.member(at).upgrade.upgrade();
    return view?.waitsFor.map(({ nodeId }) => nodeId).join() === waitsFor.join();
  });
}

function versions(members: SimCluster): number[] {
  return members.founderIndexes.map((at) => members.plane(at).local().state.featureVersion);
}

describe("the cluster version (which gates new features)", () => {
  it("is raised on all members by one upgrade request to a follower", async () => {
    const members = await named();
    const follower = members.others(await members.leader())[0] ?? 0;
    await sees(members, follower, []);
    expect(versions(members)).toEqual([1, 1, 1]);
    const after = { featureVersion: featureVersionMax, newest: featureVersionMax, waitsFor: [] };
    expect(await finish(members, follower)).toEqual(after);
    await members.waitForAgreement();
    expect(versions(members)).toEqual(members.founderIndexes.map(() => featureVersionMax));
    const { version } = members.plane(0).local().state;
    expect(await finish(members, follower)).toEqual(after);
    expect(members.plane(0).local().state.version).toBe(version);
  });

  it("is not raised while members are down or run too old a release", async () => {
    const members = await named([2]);
    await members.settle(
      members.plane(0).propose(indexCreate("logs"), { budgetMs: 8000, origin: "" }),
    );
    await members.stop(1);
    const leader = await members.leader([0, 2]);
    await sees(members, 0, ["m2", "m3"]);
    const text = await refusal(finish(members, 0));
    expect(text).toContain(
      `wrong_state: cannot activate feature version ${String(featureVersionMax)}`,
    );
    expect(text).toContain("m2 is not connected");
    expect(text).toContain("m3 supports up to 1");
    expect(members.plane(leader).local().state.featureVersion).toBe(1);
  });

  it("is not raised beyond what the leader's own release supports", async () => {
    const members = await named();
    const leader = await members.leader();
    const newer = members.others(leader)[0] ?? 0;
    await members.stop(newer);
    await members.restart(newer, { featureVersion: featureVersionMax + 1 });
    await members.until("it is known", () => {
      const view = members.member(leader).upgrade.upgrade();
      return view?.newest === featureVersionMax + 1;
    });
    expect(await refusal(finish(members, leader))).toContain(
      "wrong_state: cannot activate feature version",
    );
    await members.waitForAgreement();
    expect(members.fatal).toEqual([]);
  });

  it("must be supported by a joining master", async () => {
    const members = await named();
    await sees(members, 0, []);
    await finish(members, 0);
    await members.startJoining(3, { featureVersion: 1 });
    const operation = {
      kind: "add",
      peerAddress: members.addressOf(3),
      suffrage: "voter",
    } as const;
    const adding = members.admin(0).administer(operation, { budgetMs: 8000 });
    expect(await refusal(members.settle(adding))).toContain(
      "m4 at 10.0.0.4:9300 supports feature versions up to 1",
    );
  });

  it("is still required of joining masters after a request for a lower version", async () => {
    const members = await named();
    const leader = await members.leader();
    await sees(members, leader, []);
    const { replica } = assertDefined(members.member(leader).running, "it takes part");
    const upgrades = new Upgrades({
      replica: () => replica,
      transport: members.transport(leader),
      isChanging: () => false,
      logger: silentLogger,
    });
    for (const version of [featureVersionMax, featureVersionMax - 1]) {
      expect(upgrades.refuse(version)).toBeUndefined();
      expect(upgrades.required).toBe(featureVersionMax);
    }
  });

  it("takes effect only after the upgrade's log entry is applied", async () => {
    const members = await named();
    const leader = await members.leader();
    await members.startJoining(3);
    const { replica } = assertDefined(members.member(leader).running, "it takes part");
    const { clock } = members;
    const admin = new LeaderAdmin({
      ...{ replica, clock, logger: silentLogger, electionTimeoutMs: 1000 },
      upgrades: { required: featureVersionMax },
      clusterUuid: members.member(leader).clusterUuid,
      transport: members.transport(leader),
      disks: { diskOf: () => ({}) },
    });
    const peerAddress = members.addressOf(3);
    const request = { kind: "add", peerAddress, suffrage: "learner", spare: true } as const;
    const adding = admin.execute(request, clock.monotonicMs() + 8000);
    const message = "a spare needs feature version 9, and the cluster has 1";
    expect(await members.settle(adding)).toMatchObject({
      accepted: false,
      message: expect.stringContaining(message) as unknown,
    });
  });

  it("must be supported by a restarting member, or that member exits", async () => {
    const members = await named();
    await sees(members, 0, []);
    await finish(members, 0);
    await members.waitForAgreement();
    await members.stop(2);
    await members.restart(2, { featureVersion: 1 });
    await members.until("it ends", () => members.fatal.length > 0);
    const [thrown] = members.takeFatal();
    expect(thrown).toBeInstanceOf(FatalError);
    expect(thrown).toMatchObject({ exit: exitCode.dataRefused });
    expect(String(thrown)).toContain("start this member with their release");
    const refused = members.logFields.filter(({ event }) => event === "member-outdated");
    expect(refused.map(({ at, member }) => [at, member])).toContainEqual([0, "m3"]);
  });
});

describe("a new cluster", () => {
  it("reports no pending upgrade before it is initialized", async () => {
    const members = await formed();
    await members.until("the others are known", () =>
      members.founderIndexes.every((at) => members.member(at).foundingFeatureVersion > 1),
    );
    for (const at of members.founderIndexes) {
      const view = { featureVersion: 1, newest: 1, waitsFor: [] };
      expect(members.member(at).upgrade.upgrade()).toEqual(view);
    }
  });

  it.each([
    ["the newest feature version that all initial members support", [], featureVersionMax],
    ["feature version 1 if one initial member supports only that version", [1], 1],
  ] as const)("starts with %s", async (_, older, expected) => {
    const members = await formed(older);
    for (const at of members.founderIndexes) {
      const member = members.member(at);
      expect(member.foundingFeatureVersion).toBe(expected);
      nameCluster(member.controlPlane, {
        clusterName: "c",
        clusterUuid: () => member.clusterUuid,
        log: silentLogger,
        clock: members.clock,
        featureVersion: () => member.foundingFeatureVersion,
      });
    }
    const leader = await members.leader();
    await members.settle(members.member(leader).handOver(5000));
    await members.until("it has a name", () => members.plane(0).local().state.clusterName !== "");
    await members.waitForAgreement();
    expect(versions(members)).toEqual([expected, expected, expected]);
  });

  it("accepts commands for version-gated features while it is still initializing", async () => {
    const members = await formed();
    const leader = await members.leader();
    const changes = members.founderIndexes.map((at) =>
      members.plane(at).propose(
        {
          ...({ kind: "token.set", role: "reader", createdBy: "" } as const),
          ...{
            name: `token-${String(at)}`,
            hash: String(at).repeat(64),
            expiresAtMs: 0,
            formerUntilMs: 0,
          },
        },
        { budgetMs: 8000, origin: "" },
      ),
    );
    const { clusterUuid } = members.member(leader);
    const name = { clusterName: "c", clusterUuid, featureVersion: featureVersionMax };
    changes.push(
      members
        .plane(leader)
        .propose({ kind: "cluster.init", ...name }, { budgetMs: 8000, origin: "" }),
    );
    const proposed = await members.settle(Promise.all(changes));
    expect(proposed.filter(({ result }) => !result.ok)).toEqual([]);
  });
});
