/** A cluster moves between Raft masters and a model of the Kubernetes API, and back, under load. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { assertDefined } from "../../../../../src/common/base/assert.js";
import { MasterError } from "../../../../../src/common/base/errors.js";
import { hashText } from "../../../../../src/master/cluster/machine/machine-codec.js";
import { leasePath } from "../../../../../src/master/kubernetes/client/paths.js";
import { raftSideOf } from "../../../../../src/master/kubernetes/moving/raft-side.js";
import { hashState } from "../../../../../src/master/state/encoding/hash.js";
import type { ClusterState } from "../../../../../src/common/model/model.js";
import type { PlaneWithTimeouts } from "../../../../support/cluster/with-timeouts.js";
import { TwoBackends } from "../../../../support/kubernetes/moving/two-backends.js";
import { indexCreate, nodeRegister } from "../../../../support/state/commands.js";

let homes: TwoBackends;

beforeEach(async () => {
  homes = await TwoBackends.start();
});

afterEach(async () => {
  await homes.close();
});

/** Everything but where it lives, and the versions that moves took. */
function contentOf(state: ClusterState): string {
  return hashState({ ...state, home: undefined, backendMove: undefined, version: 0 }, hashText);
}

async function kubernetesPlane(): Promise<PlaneWithTimeouts> {
  return homes.kubernetes.plane(await homes.kubernetes.leader());
}

describe("moving the cluster state from Raft to Kubernetes", () => {
  it("preserves the whole state", async () => {
    const plane = await homes.raftPlane();
    for (let n = 0; n < 5; n += 1) await homes.commit(plane, indexCreate(`before-${String(n)}`));
    await homes.commit(plane, { kind: "cluster.backedUp", version: 1 });
    const before = plane.local();
    await homes.moveToKubernetes();
    const there = await kubernetesPlane();
    const after = there.local();
    expect(contentOf(after.state)).toBe(contentOf(before.state));
    expect(after.state).toMatchObject({ clusterUuid: "moving", home: "kubernetes" });
    expect(after.state.backups).toMatchObject([{ version: 1 }]);
    // One version for the request, and one for closing Raft.
    expect(after.state.version).toBe(before.state.version + 2);
    expect(after.leader.epoch).toBe(before.leader.epoch + 1);
    expect(await homes.commit(there, indexCreate("after"))).toBe(after.state.version + 1);
    await homes.kubernetes.untilAgreed();
    expect(plane.leader().movedTo).toBe("kubernetes");
  });

  it("loses no acknowledged write, even if the state then moves back", async () => {
    const writers = homes.startWriters(2);
    await homes.pass(500);
    await homes.moveToKubernetes();
    await homes.pass(500);
    const waits: string[] = [];
    await homes.startTakeover(5, (why) => waits.push(why));
    await homes.until("it follows the log", () => waits.some((why) => why.includes("position")));
    const at = await homes.kubernetes.leader();
    const left = homes.kubernetes.plane(at).local();
    const view = await homes.raft.settle(
      homes.kubernetes.member(at).move.move("raft", { deadlineMs: undefined }),
    );
    expect(view.backend).toBe("raft");
    await homes.raft.settle(homes.raft.joined(5));
    const back = homes.raft.plane(await homes.raft.leader([5]));
    await homes.pass(500);
    const acknowledged = await homes.stopWriters(writers);
    const { state, leader } = back.local();
    expect(state.indices.sortedKeys()).toEqual(expect.arrayContaining(acknowledged));
    expect(acknowledged.length).toBeGreaterThan(20);
    expect([state.clusterUuid, state.home]).toEqual(["moving", undefined]);
    expect(leader.epoch).toBeGreaterThan(left.leader.epoch);
    const read = homes.kubernetes.plane(at).read("linearizable", { budgetMs: 8000 });
    await expect(homes.raft.settle(read)).rejects.toMatchObject({ code: "wrong_state" });
  });

  it("can be reversed without leaving the leader election Lease held", async () => {
    const { kubernetes, raft, server } = homes;
    await homes.moveToKubernetes();
    await homes.startTakeover(5, () => undefined);
    await homes.pass(5000);
    const { move } = kubernetes.member(await kubernetes.leader());
    await raft.settle(move.move("raft", { deadlineMs: undefined }));
    await raft.settle(raft.joined(5));
    for (const at of kubernetes.masterNumbers) {
      await raft.settle(kubernetes.member(at).handOver(1000));
      await kubernetes.stop(at);
    }
    const lease = server.respond("GET", `${leasePath("default")}/${kubernetes.name}`);
    expect(lease.body.spec).toMatchObject({ holderIdentity: "" });
  });

  it("causes under 3 s of downtime, even if the leader on the Kubernetes side has stopped", async () => {
    const { kubernetes, raft } = homes;
    const killed = await kubernetes.leader();
    await kubernetes.stop(killed);
    let closedMs = Number.NaN;
    raft.plane(0).onLeaderChange(({ movedTo }) => {
      if (movedTo !== undefined) closedMs = homes.clock.monotonicMs();
    });
    await homes.moveToKubernetes();
    expect(homes.clock.monotonicMs() - closedMs).toBeLessThan(3000);
  });

  it("is rejected if another cluster has data there", async () => {
    await homes.commit(await kubernetesPlane(), nodeRegister("n1"));
    await expect(homes.moveToKubernetes()).rejects.toMatchObject({ code: "wrong_state" });
    await homes.commit(await homes.raftPlane(), indexCreate("logs"));
    await homes.commit(await kubernetesPlane(), indexCreate("logs"));
  });

  it("does not erase another cluster's data during the cleanup after a cancellation", async () => {
    await homes.commit(await kubernetesPlane(), nodeRegister("n1"));
    await homes.commit(await homes.raftPlane(), { kind: "cluster.move", to: "kubernetes" });
    const move = assertDefined(homes.moves[homes.raftLeader()], "somebody leads the masters");
    const cancelled = homes.raft.settle(move.cancel({ deadlineMs: undefined }));
    await expect(cancelled).rejects.toThrow("newer or other data");
    const { cluster } = await homes.raft.settle(homes.openLog(0).read());
    expect(cluster.nodes.sortedKeys()).toEqual(["n1"]);
  });

  // 520 writes go once around the ring.
  it.each([1, 520])(
    "aborts if another master writes to the destination (concurrent writes: %i)",
    async (count) => {
      const [log, there] = [homes.openLog(0), await kubernetesPlane()];
      await homes.pass(500);
      const before = await homes.raft.settle(log.read());
      for (let n = 0; n < count; n += 1) await homes.commit(there, nodeRegister("n1"));
      const state = raftSideOf(homes.raft.member(homes.raftLeader())).state();
      const begun = homes.raft.settle(log.begin(before, state));
      await expect(begun).rejects.toMatchObject({ code: "version_conflict" });
    },
  );
});

/** The moment at which the leader's process ends: before the nth write to the API that fits. */
const crashes: readonly (readonly [string, number, "open" | "closed"])[] = [
  ["before its first API write", 1, "open"],
  ["before uploading the snapshot data", 2, "open"],
  ["before it publishes the snapshot", 3, "open"],
  ["while it copies log entries", 6, "open"],
  ["before it copies the final log entries", 1, "closed"],
];

describe("moving the cluster state to Kubernetes", () => {
  it.each(crashes)("completes if the Raft leader crashes %s", async (_, nth, side) => {
    const writers = homes.startWriters(1);
    let count = 0;
    homes.crashesBeforeWrite = (at) => {
      const { home } = homes.raft.plane(at).local().state;
      if ((home === undefined) === (side === "open")) count += 1;
      return count === nth;
    };
    await homes.moveToKubernetes();
    expect(count).toBe(nth);
    await homes.raft.settle(homes.restarted);
    const acknowledged = await homes.stopWriters(writers);
    const { state } = (await kubernetesPlane()).local();
    expect(state.clusterUuid).toBe("moving");
    expect(state.indices.sortedKeys()).toEqual(expect.arrayContaining(acknowledged));
    await homes.pass(3000);
    for (const at of homes.raft.founderIndexes) {
      expect(homes.raft.plane(at).leader().movedTo).toBe("kubernetes");
    }
    await homes.commit(await kubernetesPlane(), indexCreate("after"));
  });
});

describe("a migration of the cluster state", () => {
  const takeBack = async (): Promise<unknown> => {
    await homes.until("the masters have a leader", () => homes.raftLeader() >= 0);
    const move = assertDefined(homes.moves[homes.raftLeader()], "each master has its part");
    return homes.raft.settle(move.cancel({ deadlineMs: undefined }));
  };

  it("leaves the Raft cluster writable after a cancellation", async () => {
    const writers = homes.startWriters(1);
    // The caller that requested the move keeps polling and gets the result.
    const moving = homes.moveToKubernetes().then(
      () => "moved",
      (thrown: unknown) => MasterError.from(thrown).code,
    );
    for (const at of homes.raft.founderIndexes) {
      homes.raft.plane(at).onLeaderChange(({ movedTo }) => {
        // They do not receive the last entries, and cannot start.
        if (movedTo === undefined) return;
        for (const there of homes.kubernetes.masterNumbers) homes.kubernetes.cut(there);
      });
    }
    const isClosed = (): boolean =>
      homes.raft.founderIndexes.every((at) => homes.raft.plane(at).leader().movedTo !== undefined);
    await homes.until("the masters are closed", isClosed);
    await homes.pass(2000);
    await takeBack();
    homes.kubernetes.heal();
    const plane = await homes.raftPlane();
    await homes.commit(plane, indexCreate("after"));
    await homes.pass(20_000);
    const acknowledged = await homes.stopWriters(writers);
    expect(plane.local().state.indices.sortedKeys()).toEqual(expect.arrayContaining(acknowledged));
    for (const at of homes.kubernetes.masterNumbers) {
      expect(homes.kubernetes.plane(at).leader().isSelf).toBe(false);
    }
    expect(await homes.raft.settle(moving)).toBe("wrong_state");
  });

  it("cannot be cancelled once the Kubernetes side has taken over", async () => {
    await homes.moveToKubernetes();
    await expect(takeBack()).rejects.toMatchObject({ code: "wrong_state" });
    await homes.commit(await kubernetesPlane(), indexCreate("after"));
  });

  it("is cancelled if no Raft master takes over from Kubernetes", async () => {
    await homes.moveToKubernetes();
    const { move } = homes.kubernetes.member(await homes.kubernetes.leader());
    const ask = (): Promise<unknown> =>
      homes.raft.settle(move.move("raft", { deadlineMs: undefined }));
    expect(await ask()).toMatchObject({ backend: "raft", isDone: false });
    await homes.pass(12_000);
    await homes.commit(await kubernetesPlane(), indexCreate("after"));
    await expect(ask()).rejects.toMatchObject({ code: "wrong_state" });
  });
});
