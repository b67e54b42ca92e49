/** Tests Raft masters after their cluster has moved away, and after the move was cancelled. */
import { afterEach, describe, expect, it } from "vitest";

import type { Command } from "../../../../../src/master/state/commands.js";
import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import type { Proposed } from "../../../../../src/master/cluster/control-plane.js";
import { SimCluster } from "../../../../support/cluster/sim-cluster.js";
import { indexCreate } from "../../../../support/state/commands.js";

const options = { budgetMs: 8000, origin: "test" };
let members: SimCluster;

afterEach(async () => {
  await members.close();
});

function propose(at: number, command: Command): Promise<Proposed> {
  return members.settle(members.plane(at).propose(command, options));
}

async function founded(featureVersion: number): Promise<number> {
  members = await SimCluster.formed({ size: 3 });
  const leader = await members.leader();
  const uuid = { clusterUuid: "c", clusterName: "c", featureVersion };
  expect((await propose(leader, { kind: "cluster.init", ...uuid })).result.ok).toBe(true);
  await propose(leader, indexCreate("logs"));
  return leader;
}

describe("moving the cluster state from Raft to Kubernetes", () => {
  it("makes the Raft masters reject writes and linearizable reads", async () => {
    const leader = await founded(featureVersionMax);
    const seen: (string | undefined)[] = [];
    members.plane(leader).onLeaderChange(({ isSelf, movedTo }) => {
      seen.push(isSelf ? "self" : movedTo);
    });
    const { version } = await propose(leader, { kind: "cluster.move", to: "kubernetes" });
    await members.waitForAgreement();
    expect(seen).toEqual(["kubernetes"]);
    for (const at of members.founderIndexes) {
      const plane = members.plane(at);
      const { result } = await propose(at, indexCreate("late"));
      expect(result).toMatchObject({ ok: false, code: "wrong_state" });
      const read = members.settle(plane.read("linearizable", options));
      await expect(read).rejects.toMatchObject({ code: "wrong_state" });
      expect(plane.leader()).toMatchObject({ nodeId: "", isSelf: false, movedTo: "kubernetes" });
      const { state, leader: told } = await plane.read("local", options);
      expect(state.version).toBe(version);
      expect(told.movedTo).toBe("kubernetes");
    }
    for (const at of members.founderIndexes) await members.stop(at);
    for (const at of members.founderIndexes) await members.restart(at);
    await members.until("all remember it", () =>
      members.founderIndexes.every((at) => members.plane(at).leader().movedTo === "kubernetes"),
    );
    await propose(0, { kind: "cluster.move", to: "raft" });
    const next = await members.leader();
    expect((await propose(next, indexCreate("late"))).result.ok).toBe(true);
    const after = await members.settle(members.plane(0).read("linearizable", options));
    expect(after.state.indices.sortedKeys()).toEqual(["late", "logs"]);
  });

  it("is rejected if the cluster's feature version is too old", async () => {
    const leader = await founded(1);
    for (const at of [leader, ...members.others(leader)]) {
      const moved = propose(at, { kind: "cluster.move", to: "kubernetes" });
      await expect(moved).rejects.toMatchObject({ code: "wrong_state" });
    }
    const { lastLogIndex, appliedLogIndex } = members.status(leader);
    expect(lastLogIndex).toBe(appliedLogIndex);
    expect((await propose(leader, indexCreate("more"))).result.ok).toBe(true);
  });
});
