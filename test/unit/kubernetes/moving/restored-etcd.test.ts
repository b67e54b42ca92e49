/** Raft masters do not trust a restored log before the masters with its lost entries have reported. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { featureVersionMax } from "../../../../src/state/versions.js";
import type { Backup } from "../../../support/kubernetes/model-server.js";
import {
  acknowledges,
  closeWithoutLeader,
  leaderMove,
  noDeadline,
  outcomeOf,
} from "../../../support/kubernetes/moving/move-scenes.js";
import { TwoHomes } from "../../../support/kubernetes/moving/two-homes.js";

let homes: TwoHomes;

beforeEach(async () => {
  homes = await TwoHomes.start();
});

afterEach(async () => {
  await homes.close();
});

/** Leaves the API server down. */
async function writeAndRestore(backup: Backup): Promise<void> {
  expect(await acknowledges(homes, homes.kubernetes.plane(0), "precious")).toBe(true);
  await homes.pass(2000);
  homes.server.stop();
  homes.server.restore(backup);
}

function indicesInKubernetes(): readonly string[] {
  return homes.kubernetes.plane(0).local().state.indices.sortedKeys();
}

describe.each([10_000, 10_300, 10_600])("a restore of etcd that takes %i ms", (downMs) => {
  it("does not let a master take over a move that was cancelled after the backup", async () => {
    const { server, kubernetes, raft } = homes;
    const identity = { clusterUuid: "own", clusterName: "c", featureVersion: featureVersionMax };
    const leader = kubernetes.plane(await kubernetes.leader());
    await homes.change(leader, { kind: "cluster.init", ...identity });
    await raft.settle(kubernetes.member(0).move.move("raft", noDeadline));
    const backup = server.backup();
    await raft.settle(kubernetes.member(0).move.cancel(noDeadline));
    await writeAndRestore(backup);
    await homes.pass(downMs);
    server.start();
    await homes.startArriving(4);
    await homes.pass(8000);
    expect(raft.member(4).running).toBeUndefined();
    expect(indicesInKubernetes()).toEqual(["precious"]);
  });

  it("does not let a pending cancellation undo a move that finished after the backup", async () => {
    const { server, kubernetes, raft } = homes;
    await closeWithoutLeader(homes);
    const backup = server.backup();
    homes.interfere = () => "fail";
    kubernetes.heal();
    await homes.pass(12_000);
    await writeAndRestore(backup);
    const move = await leaderMove(homes);
    await raft.settle(outcomeOf(move.cancel({ deadlineMs: homes.clock.monotonicMs() + 3000 })));
    await homes.pass(downMs);
    server.start();
    homes.interfere = undefined;
    await homes.pass(40_000);
    expect(await acknowledges(homes, raft.plane(0), "fork")).toBe(false);
    expect(indicesInKubernetes()).toContain("precious");
  });
});
