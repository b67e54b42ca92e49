/** Tests the operator's view of masters without votes, and the few actions on them. */
import { afterEach, describe, expect, it } from "vitest";
import type { MemberOperation } from "../../../../../src/master/cluster/member.js";
import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import { codeOf } from "../../../../integration/contract/control-plane.suite.js";
import {
  adminWithTimeouts,
  type AdminWithTimeouts,
} from "../../../../support/cluster/with-timeouts.js";
import { KubernetesCluster } from "../../../../support/kubernetes/kubernetes-cluster.js";
import { ModelEnvironment } from "../../../../support/kubernetes/environments.js";
import { indexCreate } from "../../../../support/state/commands.js";

type Cluster = KubernetesCluster<ModelEnvironment>;

const caller = { origin: "test", budgetMs: 8000 } as const;
const mastersPath = "/apis/quidditch.io/v1/namespaces/default/quidditchmasters";
let cluster: Cluster | undefined;

async function start(size = 3): Promise<Cluster> {
  cluster = await KubernetesCluster.start(new ModelEnvironment(), { size });
  await cluster.leader();
  await cluster.environment.until(
    "all have joined",
    () => cluster?.masterNumbers.every((at) => cluster?.member(at).status() !== undefined) === true,
  );
  return cluster;
}

function adminOf(masters: Cluster, at: number): AdminWithTimeouts {
  return adminWithTimeouts(masters.member(at).admin, masters.environment.clock);
}

function idOf(masters: Cluster, at: number): number {
  return masters.status(at).memberId;
}

afterEach(async () => {
  const open = cluster;
  cluster = undefined;
  await open?.close();
});

describe("the member list in Kubernetes mode", () => {
  it("shows the same masters and the same leader on every master", async () => {
    const masters = await start();
    const leader = await masters.leader();
    await masters.settle(masters.plane(0).propose(indexCreate("one"), caller));
    // Each reports its position every ten seconds.
    await masters.environment.pass(11_000);
    for (const at of masters.masterNumbers) {
      const view = await masters.settle(adminOf(masters, at).members(caller));
      expect(view.members.map(({ nodeId }) => nodeId).sort()).toEqual(["m0", "m1", "m2"]);
      expect(view.members.filter(({ isLeader }) => isLeader)).toMatchObject([
        {
          nodeId: `m${String(leader)}`,
          memberId: idOf(masters, leader),
          lagEntriesCount: 0,
          lastContactMs: 0,
        },
      ]);
      expect(adminOf(masters, at).known()).toMatchObject({ seenBy: `m${String(at)}` });
    }
  });

  it("drops a stopped master at once, and a killed master within 45 s", async () => {
    const masters = await start();
    await masters.stop(2);
    const after = async (): Promise<string[]> => {
      const view = await masters.settle(adminOf(masters, 0).members(caller));
      return view.members.map(({ nodeId }) => nodeId).sort();
    };
    expect(await after()).toEqual(["m0", "m1"]);
    masters.kill(1);
    expect(await after()).toEqual(["m0", "m1"]);
    await masters.environment.pass(45_000);
    expect(await after()).toEqual(["m0"]);
    await masters.environment.pass(15 * 60_000);
    const { items = [] } = masters.environment.server.respond("GET", mastersPath).body;
    expect(items).toHaveLength(1);
  });
});

describe("master administration in Kubernetes mode", () => {
  it("transfers leadership to the named master, whichever master gets the request", async () => {
    const masters = await start();
    const leader = await masters.leader();
    const [heir = 0, other = 0] = masters.others(leader);
    const operation = { kind: "transfer", memberId: idOf(masters, heir) } as const;
    const moved = await masters.settle(adminOf(masters, other).administer(operation, caller));
    expect(moved.memberId).toBe(operation.memberId);
    expect(await masters.leader()).toBe(heir);
    const anybody = { kind: "transfer", memberId: 0 } as const;
    await masters.settle(adminOf(masters, heir).administer(anybody, caller));
    expect(masters.plane(heir).leader().isSelf).toBe(false);
    const nobody = adminOf(masters, 0).administer({ kind: "transfer", memberId: 42 }, caller);
    expect(await masters.settle(codeOf(nobody))).toBe("node_not_found");
  });

  it("rejects membership changes and leadership transfers in a single-master cluster", async () => {
    const masters = await start(1);
    const operations: MemberOperation[] = [
      { kind: "add", peerAddress: "10.0.0.9:9300", suffrage: "voter" },
      { kind: "promote", memberId: 1 },
      { kind: "remove", memberId: 1 },
      { kind: "replace", memberId: 1, peerAddress: "10.0.0.9:9300" },
      { kind: "update", memberId: 1, peerAddress: "10.0.0.9:9300" },
    ];
    for (const operation of operations) {
      const asked = adminOf(masters, 0).administer(operation, caller);
      await expect(asked).rejects.toMatchObject({ code: "wrong_state" });
      await expect(asked).rejects.toThrow(/Kubernetes mode/);
    }
    const alone = adminOf(masters, 0).administer({ kind: "transfer", memberId: 0 }, caller);
    expect(await masters.settle(codeOf(alone))).toBe("wrong_state");
  });

  it("does not transfer leadership to a master that is shutting down", async () => {
    const masters = await start(2);
    const leader = await masters.leader();
    const [other = 0] = masters.others(leader);
    await masters.settle(masters.member(other).handOver(1500));
    await masters.settle(masters.member(leader).handOver(1500));
    expect(masters.plane(other).leader().isSelf).toBe(false);
  });

  it("transfers leadership from a stopping leader to another master within 1.5 s", async () => {
    const masters = await start();
    const leader = await masters.leader();
    const beforeMs = masters.environment.clock.monotonicMs();
    await masters.settle(masters.member(leader).handOver(1500));
    await masters.leader(masters.others(leader));
    expect(masters.environment.clock.monotonicMs() - beforeMs).toBeLessThan(1500);
    expect(masters.plane(leader).leader()).toMatchObject({ isSelf: false });
    expect(masters.plane(leader).leader().nodeId).not.toBe("");
  });
});

describe("the cluster-wide feature version", () => {
  it("is not raised while a master does not support the target version", async () => {
    const masters = await start(2);
    const { upgrade } = masters.member(0);
    const current = upgrade.upgrade()?.featureVersion ?? 0;
    const options = { deadlineMs: masters.environment.clock.monotonicMs() + 5000 };
    const path = `${mastersPath}/${masters.name}-m1`;
    const setKnown = (featureVersion: number): void => {
      const patch = JSON.stringify({ spec: { featureVersionMax: featureVersion } });
      expect(masters.environment.server.respond("PATCH", path, patch).status).toBe(200);
    };
    setKnown(featureVersionMax + 1);
    const refused = upgrade.finishUpgrade(options);
    await expect(masters.settle(refused)).rejects.toThrow(
      /cannot activate feature version \d+: m0 supports/,
    );
    setKnown(featureVersionMax);
    const raised = await masters.settle(upgrade.finishUpgrade(options));
    expect(raised).toEqual({
      featureVersion: featureVersionMax,
      newest: featureVersionMax,
      waitsFor: [],
    });
    expect(current).toBeLessThan(featureVersionMax);
  });
});
